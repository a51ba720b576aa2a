// Applies the ACL rules that belong to a selector: those for commands, keys and channels.
#pragma once

#include <skein/acl/rules.h>

namespace skein {

struct Command;

[[nodiscard]] Selector new_selector(const RuleContext& context);
[[nodiscard]] RuleError apply_selector_rule(Selector& selector, std::string_view rule,
                                            const RuleContext& context);

// Looks up a command by its built-in name. ACL rules use that name even if rename-command has changed it.
[[nodiscard]] const Command* find_by_original_name(const CommandTable& commands, std::string_view name);
// If the selector denies a command by name, also denies its newer equivalent: for example, -slowlog denies
// COMMANDLOG too. These extra denials are derived from `selector.command_rules`, which ACL SAVE writes, so a
// user has the same permissions after being saved and loaded.
void inherit_denials(Selector& selector, const CommandTable& commands);

}  // namespace skein
