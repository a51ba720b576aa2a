#include <skein/config/edited_text.h>

#include <algorithm>
#include <bit>
#include <cstdint>

#include <fmt/format.h>

#include <skein/base/text.h>
#include <skein/config/later_directives.h>

#include "lines.h"

namespace skein {

namespace {

struct Lookalike {
  std::uint32_t first;
  std::uint32_t last;
  std::string_view name;
};

constexpr std::string_view kCurlyQuote = "a curly quote";
constexpr std::string_view kNoBreakSpace = "a no-break space";
constexpr std::string_view kOtherSpace = "a non-ASCII space";
constexpr std::string_view kLongDash = "a typographic dash";
constexpr std::string_view kInvisible = "an invisible character";

// Ranges of characters that are invisible or easily mistaken for ASCII. The first two rows are Windows-1252
// bytes, and the others are Unicode code points.
constexpr Lookalike kLookalikes[] = {
    {0x91, 0x94, kCurlyQuote},
    {0x96, 0x97, kLongDash},
    {0xA0, 0xA0, kNoBreakSpace},
    {0xAB, 0xAB, "an angle quote"},
    {0xAD, 0xAD, kInvisible},
    {0xBB, 0xBB, "an angle quote"},
    {0x2000, 0x200A, kOtherSpace},
    {0x200B, 0x200F, kInvisible},
    {0x2010, 0x2015, kLongDash},
    {0x2018, 0x201F, kCurlyQuote},
    {0x2028, 0x202E, kInvisible},
    {0x202F, 0x202F, kNoBreakSpace},
    {0x205F, 0x205F, kOtherSpace},
    {0x2060, 0x2069, kInvisible},
    {0x2212, 0x2212, kLongDash},
    {0x3000, 0x3000, kOtherSpace},
    {0xFEFF, 0xFEFF, "a byte order mark"},
};

struct DecodedCharacter {
  std::uint32_t code;
  std::size_t size;
};

// Decodes the first UTF-8 character of `text`. If the sequence is invalid, returns its first byte as the
// code.
DecodedCharacter decode_first_character(std::string_view text) {
  const auto lead = static_cast<unsigned char>(text[0]);
  const auto size = static_cast<std::size_t>(std::countl_one(lead));
  if (size < 2 || size > 4 || size > text.size()) return {lead, 1};
  std::uint32_t code = lead & (0x7FU >> size);
  for (const char next : text.substr(1, size - 1)) {
    const auto byte = static_cast<unsigned char>(next);
    if ((byte & 0xC0U) != 0x80U) return {lead, 1};
    code = code << 6U | (byte & 0x3FU);
  }
  return {code, size};
}

// Returns "UTF-16", "UTF-32" or "". UTF-16 without a byte order mark is recognized by its zero bytes.
std::string_view wide_encoding_of(std::string_view text) {
  using namespace std::string_view_literals;
  if (text.starts_with("\xff\xfe\0\0"sv) || text.starts_with("\0\0\xfe\xff"sv)) return "UTF-32";
  if (text.starts_with("\xff\xfe") || text.starts_with("\xfe\xff")) return "UTF-16";
  const std::string_view start = text.substr(0, 6);
  const auto are_alike = [](char a, char b) { return (a == '\0') == (b == '\0'); };
  return start.size() == 6 && std::ranges::adjacent_find(start, are_alike) == start.end() ? "UTF-16" : "";
}

// Returns whether the lines of `text` end in a bare CR. If the first CR is between quotes, it is part of a
// value and the result is false.
bool has_cr_line_ends(std::string_view text) {
  if (text.find('\n') != std::string_view::npos) return false;
  const std::string_view first = trim(text.substr(0, text.find('\r')));
  return first.starts_with('#') || split_words(first).has_value();
}

std::string_view pop_trimmed_line(std::string_view& text) {
  const std::string_view line = text.substr(0, text.find('\n'));
  text.remove_prefix(std::min(line.size() + 1, text.size()));
  return trim(line);
}

}  // namespace

Result<std::string> normalize_text(std::string bytes) {
  if (const std::string_view encoding = wide_encoding_of(bytes); !encoding.empty())
    return Error(fmt::format("the file is encoded as {}; save it as UTF-8", encoding));
  if ((bytes.starts_with("REDIS0") || bytes.starts_with("VALKEY0")) && bytes.find('\0') != std::string::npos)
    return Error("this is an RDB file, not a text file; to load it, set 'dir' and 'dbfilename'");
  if (bytes.starts_with(kByteOrderMark)) bytes.erase(0, kByteOrderMark.size());
  if (has_cr_line_ends(bytes)) std::ranges::replace(bytes, '\r', '\n');
  return bytes;
}

Result<void> check_head_of_large_file(std::string head) {
  constexpr std::size_t kLongestName = 128;
  const auto text = normalize_text(std::move(head));
  if (!text) return text.error();
  std::string_view rest = *text;
  for (int number = 1; !rest.empty(); ++number) {
    const std::string_view line = pop_trimmed_line(rest);
    const bool may_be_truncated = rest.empty() && line.size() < kLongestName;
    if (line.empty() || line[0] == '#' || may_be_truncated) continue;
    const auto name = split_config_line(line.substr(0, std::min(line.find_first_of(" \t"), kLongestName)));
    if (name && (name->row != nullptr || find_later_directive(name->words[0]) != nullptr)) continue;
    return Error(fmt::format(
        "the file is very large and line {} does not start with a directive; is it the right file?", number));
  }
  return {};
}

std::string describe_lookalike(std::string_view line) {
  line = trim(line);
  if (const std::string_view encoding = wide_encoding_of(line); !encoding.empty())
    return fmt::format("the line is encoded as {}; save the file as UTF-8", encoding);
  if (line.find('\r') != std::string_view::npos)
    return "the line contains a carriage return (CR), which does not end it; save the file with LF line ends";
  if (line.starts_with('#')) return {};
  if (std::ranges::all_of(line, [](unsigned char byte) { return byte < 0x80; })) return {};
  line = line.substr(0, comment_start(line));
  while (!line.empty()) {
    const DecodedCharacter character = decode_first_character(line);
    line.remove_prefix(character.size);
    for (const Lookalike& known : kLookalikes) {
      if (character.code < known.first || character.code > known.last) continue;
      return fmt::format(
          "the line contains {} ({}), which is read as part of the name or value; unless that is intended, "
          "retype the line in ASCII",
          known.name,
          character.size == 1 ? fmt::format("byte 0x{:02X}", character.code)
                              : fmt::format("U+{:04X}", character.code));
    }
  }
  return {};
}

std::vector<ConfigNotice> find_lookalikes(std::string_view text, const std::string& file) {
  constexpr std::size_t kMostFindings = 100;
  std::vector<ConfigNotice> found;
  for (int number = 1; !text.empty() && found.size() < kMostFindings; ++number) {
    if (std::string finding = describe_lookalike(pop_trimmed_line(text)); !finding.empty())
      found.push_back({{file, number}, std::move(finding)});
  }
  return found;
}

}  // namespace skein
