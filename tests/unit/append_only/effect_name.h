// The name of a RewriteEffect's type, for tests and traces.
#pragma once

#include <string_view>
#include <variant>

#include <skein/append_only/rewrite_effects.h>

namespace skein::append_only {

template <typename Asked>
std::string_view effect_name() {
  constexpr std::string_view kBefore = "rewrite_effect::";
  std::string_view name = __PRETTY_FUNCTION__;
  name.remove_prefix(name.find(kBefore) + kBefore.size());
  return name.substr(0, name.find_first_of(";]"));
}

inline std::string_view name_of(const RewriteEffect& effect) {
  return std::visit([]<typename Asked>(const Asked&) { return effect_name<Asked>(); }, effect);
}

}  // namespace skein::append_only
