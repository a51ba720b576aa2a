// Stream entry IDs, which consist of a time in milliseconds and a sequence number.
#pragma once

#include <algorithm>
#include <array>
#include <compare>
#include <cstdint>
#include <optional>
#include <string_view>

#include <fmt/format.h>

namespace skein {

struct StreamId {
  std::uint64_t ms = 0;
  std::uint64_t seq = 0;
  friend constexpr auto operator<=>(const StreamId&, const StreamId&) = default;
};
inline constexpr StreamId kLastStreamId{UINT64_MAX, UINT64_MAX};

// next_of and previous_of return the adjacent ID, or nullopt on overflow.
[[nodiscard]] constexpr std::optional<StreamId> next_of(StreamId id) {
  if (id == kLastStreamId) return std::nullopt;
  return id.seq == UINT64_MAX ? StreamId{id.ms + 1, 0} : StreamId{id.ms, id.seq + 1};
}
[[nodiscard]] constexpr std::optional<StreamId> previous_of(StreamId id) {
  if (id == StreamId{}) return std::nullopt;
  return id.seq == 0 ? StreamId{id.ms - 1, UINT64_MAX} : StreamId{id.ms, id.seq - 1};
}

// Formats an ID as "ms-seq". The string view is valid for the lifetime of this object.
class StreamIdText {
 public:
  explicit StreamIdText(StreamId id) {
    const fmt::format_int ms(id.ms);
    const fmt::format_int seq(id.seq);
    char* at = std::copy_n(ms.data(), ms.size(), text_.data());
    *at++ = '-';
    size_ = static_cast<std::size_t>(std::copy_n(seq.data(), seq.size(), at) - text_.data());
  }
  operator std::string_view() const { return {text_.data(), size_}; }

 private:
  std::array<char, 41> text_;
  std::size_t size_;
};

}  // namespace skein
