// Converts errno into an Error after a failed system call.
#pragma once

#include <cerrno>
#include <cstring>
#include <string_view>

#include <fmt/format.h>

#include <skein/base/result.h>

namespace skein {

[[nodiscard]] inline Error system_error(std::string_view what) {
  return Error(fmt::format("{}: {}", what, std::strerror(errno)));
}

}  // namespace skein
