// JSON's \uXXXX escapes, which paths and their patterns have too.
#pragma once

#include <charconv>
#include <cstdint>
#include <string>
#include <string_view>

namespace skein::json {

struct UnicodeEscape {
  std::size_t size = 0;  // 12 for a surrogate pair, or 0 if there is no escape.
  std::uint32_t code_point = 0;

  [[nodiscard]] bool is_unpaired_surrogate() const { return code_point >= 0xd800 && code_point <= 0xdfff; }
};

// Reads the escape at the start of `text`.
[[nodiscard]] inline UnicodeEscape read_unicode_escape(std::string_view text) {
  const auto read_unit = [](std::string_view from, std::uint32_t& unit) {
    return from.size() >= 6 && from.starts_with("\\u") &&
           std::from_chars(from.data() + 2, from.data() + 6, unit, 16).ptr == from.data() + 6;
  };
  std::uint32_t high = 0;
  std::uint32_t low = 0;
  if (!read_unit(text, high)) return {};
  if ((high & 0xfc00) != 0xd800 || !read_unit(text.substr(6), low) || (low & 0xfc00) != 0xdc00)
    return {6, high};
  return {12, 0x10000 + ((high & 0x3ff) << 10) + (low & 0x3ff)};
}

inline void append_utf8(std::string& out, std::uint32_t code_point) {
  constexpr unsigned kLeads[] = {0, 0xc0, 0xe0, 0xf0};
  int more = code_point < 0x80 ? 0 : code_point < 0x800 ? 1 : code_point < 0x10000 ? 2 : 3;
  out += static_cast<char>(kLeads[more] | code_point >> 6 * more);
  while (more-- > 0) out += static_cast<char>(0x80 | (code_point >> 6 * more & 0x3f));
}

// Removes the first character from a UTF-8 text, which must not be empty, and returns it.
inline std::string_view take_character(std::string_view& text) {
  const auto lead = static_cast<std::uint8_t>(text[0]);
  const std::string_view character = text.substr(0, lead < 0xc0 ? 1 : lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : 4);
  text.remove_prefix(character.size());
  return character;
}

}  // namespace skein::json
