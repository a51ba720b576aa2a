// The rules about commands, keys and channels, which may also stand in parentheses.
#pragma once

#include <skein/acl/rules.h>

namespace skein {

[[nodiscard]] Selector new_selector(const RuleContext& context);
[[nodiscard]] RuleFault apply_selector_rule(Selector& selector, std::string_view rule,
                                            const CommandTable& commands);

}  // namespace skein
