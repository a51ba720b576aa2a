// Replies of another server, for who asks it as a client does. RESP2, which every server speaks first.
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
  std::string text;          // of a status, an error or a text
  std::int64_t number = 0;   // of a number
  std::vector<Reply> parts;  // of a list

  [[nodiscard]] bool is_text(std::string_view expected) const {
    return kind == Kind::kText && text == expected;
  }
  // Of a list of names and values in turn; empty where there is no such name.
  [[nodiscard]] std::string_view field(std::string_view name) const {
    for (std::size_t i = 0; i + 1 < parts.size(); i += 2) {
      if (parts[i].is_text(name)) return parts[i + 1].text;
    }
    return {};
  }
};

// Takes bytes as they come and gives whole replies. After an error the connection is of no more use.
class ReplyReader {
 public:
  // No reply may be larger than `most` bytes, or have more than `most_parts`: who asks for little holds
  // little, and one that comes byte by byte is looked at again each time.
  ReplyReader(std::size_t most, std::size_t most_parts) : most_(most), most_parts_(most_parts) {}

  Result<void> read(std::string_view bytes, const std::function<void(const Reply&)>& on_reply);

 private:
  std::string kept_;  // the beginning of a reply
  const std::size_t most_;
  const std::size_t most_parts_;
};

}  // namespace skein
