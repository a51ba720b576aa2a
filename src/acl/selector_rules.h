// Applies the ACL rules that belong to a selector: those for commands, keys and channels.
#pragma once

#include <skein/acl/rules.h>

namespace skein {

struct Command;

[[nodiscard]] Selector new_selector(const RuleContext& context);
[[nodiscard]] RuleError apply_selector_rule(Selector& selector, std::string_view rule,
                                            const RuleContext& context);

// Looks up a command while ignoring rename-command, because ACL rules use the original names.
[[nodiscard]] const Command* find_by_original_name(const CommandTable& commands, std::string_view name);
// Extends the denial of a command to its newer equivalent, for example from SLOWLOG to COMMANDLOG. The result
// depends only on the listed rules, so a saved user has the same permissions when it is loaded.
void inherit_denials(Selector& selector, const CommandTable& commands);

}  // namespace skein
