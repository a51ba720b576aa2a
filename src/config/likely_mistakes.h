// Finds combinations of settings that start a server, but are probably not what the operator wants.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <skein/config/parse.h>

namespace skein {

struct LikelyMistake {
  std::string_view directive;  // The warning names its line.
  std::string text;
};

// Returns a warning about one valid line, or an empty string.
[[nodiscard]] std::string find_mistake_in_line(const Directive& row, std::span<const std::string> values);
[[nodiscard]] std::vector<LikelyMistake> find_likely_mistakes(const LoadedConfig& loaded);

}  // namespace skein
