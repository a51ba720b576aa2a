// Parses the secrets that authenticate the cluster bus, from `cluster-secret` or `cluster-secret-file`.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <skein/base/result.h>

namespace skein {

// Parses up to two whitespace-separated secrets. Error messages never quote the input.
[[nodiscard]] Result<std::vector<std::string>> parse_bus_secrets(std::string_view text);
// Parses the contents of `cluster-secret-file`. The error points out a wrong encoding, or a line with a
// character such as a curly quote.
[[nodiscard]] Result<std::vector<std::string>> parse_bus_secret_file(std::string bytes);

}  // namespace skein
