// Parses RESP2 replies, for connections on which Skein is a client of another server.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/result.h>

namespace skein {

struct Reply {
  enum class Kind : std::uint8_t { kStatus, kError, kNumber, kText, kNull, kList };
  Kind kind = Kind::kNull;
  std::string text;          // Set for kStatus, kError and kText (a bulk string).
  std::int64_t number = 0;   // Set for kNumber.
  std::vector<Reply> parts;  // The array's elements, for kList.

  [[nodiscard]] bool is_text(std::string_view expected) const {
    return kind == Kind::kText && text == expected;
  }
  // Looks up `name` in an array of alternating names and values. Returns an empty string if it is missing.
  [[nodiscard]] std::string_view field(std::string_view name) const {
    for (std::size_t i = 0; i + 1 < parts.size(); i += 2) {
      if (parts[i].is_text(name)) return parts[i + 1].text;
    }
    return {};
  }
};

// Buffers incoming bytes and yields complete replies. After an error, the caller must close the connection.
class ReplyReader {
 public:
  // Limits a reply to `max_bytes` buffered bytes and `max_parts` array elements. This bounds both memory and
  // CPU time, because an incomplete reply is parsed again on each read.
  ReplyReader(std::size_t max_bytes, std::size_t max_parts) : max_bytes_(max_bytes), max_parts_(max_parts) {}

  Result<void> read(std::string_view bytes, const std::function<void(const Reply&)>& on_reply);

 private:
  std::string buffer_;  // The bytes received so far of an incomplete reply.
  const std::size_t max_bytes_;
  const std::size_t max_parts_;
};

}  // namespace skein
