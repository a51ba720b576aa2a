// The secrets of the cluster bus as people write them: behind `cluster-secret`, or in its file.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <skein/base/result.h>

namespace skein {

// None, one or two words, between blanks or line ends. No error repeats anything of the text.
[[nodiscard]] Result<std::vector<std::string>> parse_bus_secrets(std::string_view text);
// Parses `cluster-secret-file`. The error names a wrong encoding, or the line with a pasted character.
[[nodiscard]] Result<std::vector<std::string>> parse_bus_secret_file(std::string bytes);

}  // namespace skein
