// The rules about commands, keys and channels, which may also stand in parentheses.
#pragma once

#include <skein/acl/rules.h>

namespace skein {

struct Command;

[[nodiscard]] Selector new_selector(const RuleContext& context);
[[nodiscard]] RuleFault apply_selector_rule(Selector& selector, std::string_view rule,
                                            const RuleContext& context);

// Rules know a command by its original name, whatever clients have to call it.
[[nodiscard]] const Command* find_by_original_name(const CommandTable& commands, std::string_view name);
// Moves commands from `commands` to `inherited_denials`. The result depends only on the listed rules, so a
// saved user has the same permissions when it is loaded.
void inherit_denials(Selector& selector, const CommandTable& commands);

}  // namespace skein
