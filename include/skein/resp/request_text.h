// Encodes commands as RESP arrays of bulk strings, the format of client requests, the replication stream and
// the AOF.
#pragma once

#include <cstddef>
#include <cstring>
#include <initializer_list>
#include <string>
#include <string_view>

namespace skein::request_text {

// The maximum size of a "<sign><number>\r\n" header, and the size of the CRLF after an argument.
inline constexpr std::size_t kHeadRoom = 24;
inline constexpr std::size_t kTailRoom = 2;

char* write_long_head(char* to, std::size_t number);

inline char* write_line_end(char* to) {
  std::memcpy(to, "\r\n", kTailRoom);
  return to + kTailRoom;
}

// Writes an array header if `sign` is `*`, or a bulk string header if it is `$`. Like all write_ functions
// here, returns the end of the output.
inline char* write_head(char* to, char sign, std::size_t number) {
  *to++ = sign;
  if (number >= 100) [[unlikely]]
    return write_long_head(to, number);
  if (number >= 10) *to++ = static_cast<char>('0' + number / 10);
  *to++ = static_cast<char>('0' + number % 10);
  return write_line_end(to);
}
inline char* write_word(char* to, std::string_view word) {
  to = write_head(to, '$', word.size());
  if (!word.empty()) std::memcpy(to, word.data(), word.size());
  return write_line_end(to + word.size());
}

void append_head(std::string& to, char sign, std::size_t number);
void append_word(std::string& to, std::string_view word);
// Appends a complete command to `to`.
template <typename Words>
void append(std::string& to, const Words& words) {
  append_head(to, '*', words.size());
  for (const std::string_view word : words) append_word(to, word);
}
void append(std::string& to, std::initializer_list<std::string_view> words);

}  // namespace skein::request_text
