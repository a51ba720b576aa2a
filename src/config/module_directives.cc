#include "module_directives.h"

#include <fmt/format.h>

#include <skein/base/double_text.h>
#include <skein/base/text.h>

namespace skein {

std::string print_builtin_modules(const Settings& settings) { return settings.builtin_modules.names(" "); }

Result<void> read_builtin_modules(Settings& settings, std::span<const std::string> words, bool adding) {
  ModuleSet modules;
  for (const std::string& word : words) {
    if (word.empty()) continue;
    const auto module = find_module(&BuiltinModule::name, to_lower(word));
    if (!module) return Error("argument(s) must be one of the following: " + ModuleSet::all().names(", "));
    modules.add(*module);
  }
  settings.builtin_modules = adding && !modules.empty() ? settings.builtin_modules | modules : modules;
  return {};
}

std::vector<FileLine> builtin_modules_lines(const Settings& settings) {
  if (settings.builtin_modules.empty()) return {};
  return {{print_builtin_modules(settings)}};
}

std::string print_bloom_error_rate(const Settings& settings) {
  return fmt::format("{}", settings.bf_error_rate);
}

Result<void> read_bloom_error_rate(Settings& settings, std::span<const std::string> words, bool /*adding*/) {
  const auto rate = words.size() == 1 ? parse_double(words[0]) : std::nullopt;
  if (!rate || *rate <= 0 || *rate >= 1) return Error("argument must be a number above 0 and below 1");
  settings.bf_error_rate = *rate;
  return {};
}

std::vector<FileLine> bloom_error_rate_lines(const Settings& settings) {
  const std::string text = print_bloom_error_rate(settings);
  return {{text, text != kDefaultBloomErrorRate}};
}

const Directive* directive_of_module_argument(std::string_view name) {
  if (equals_ignore_case(name, "error_rate")) return &directive("bf-error-rate");
  if (equals_ignore_case(name, "initial_size")) return &directive("bf-initial-size");
  return to_lower(name).starts_with("bf-") ? find_directive(name) : nullptr;
}

}  // namespace skein
