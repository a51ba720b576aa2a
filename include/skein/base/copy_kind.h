// The kinds of kept copies (docs/reference/files.md#kept-copies). A copy's name ends with its kind, so the
// kind outlasts a restart.
#pragma once

#include <cstdint>
#include <string_view>

namespace skein {

// The kinds are in order of importance. A new copy displaces only copies of its own kind.
enum class CopyKind : std::uint8_t { kTail, kLastCopy, kPlacedFile };

[[nodiscard]] constexpr std::string_view suffix_of(CopyKind kind) {
  if (kind == CopyKind::kLastCopy) return "";
  return kind == CopyKind::kTail ? "-tail" : "-placed";
}

[[nodiscard]] constexpr CopyKind kind_of_copy(std::string_view name) {
  if (name.ends_with(suffix_of(CopyKind::kTail))) return CopyKind::kTail;
  return name.ends_with(suffix_of(CopyKind::kPlacedFile)) ? CopyKind::kPlacedFile : CopyKind::kLastCopy;
}

}  // namespace skein
