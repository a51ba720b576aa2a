// The directives of the built-in modules that have their own syntax.
#pragma once

#include <span>
#include <string>
#include <vector>

#include <skein/config/directives.h>

namespace skein {

std::string print_builtin_modules(const Settings& settings);
Result<void> read_builtin_modules(Settings& settings, std::span<const std::string> words, bool adding);
std::vector<FileLine> builtin_modules_lines(const Settings& settings);
inline constexpr SpecialField kBuiltinModulesField{print_builtin_modules, read_builtin_modules,
                                                   builtin_modules_lines, "\"\""};

inline constexpr std::string_view kDefaultBloomErrorRate = "0.01";
std::string print_bloom_error_rate(const Settings& settings);
Result<void> read_bloom_error_rate(Settings& settings, std::span<const std::string> words, bool adding);
std::vector<FileLine> bloom_error_rate_lines(const Settings& settings);
inline constexpr SpecialField kBloomErrorRateField{print_bloom_error_rate, read_bloom_error_rate,
                                                   bloom_error_rate_lines};

// Returns the directive that an argument of a `loadmodule` line stands for, or null.
[[nodiscard]] const Directive* directive_of_module_argument(std::string_view name);

}  // namespace skein
