#include <skein/config/edited_text.h>

#include <algorithm>

#include <fmt/format.h>

#include <skein/base/text.h>

#include "lines.h"

namespace skein {

namespace {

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
  if ((bytes.starts_with("REDIS0") || bytes.starts_with("VALKEY0")) && bytes.find('\0') != std::string::npos)
    return Error("this is an RDB file, not a text file; to load it, set 'dir' and 'dbfilename'");
  if (bytes.starts_with(kByteOrderMark)) bytes.erase(0, kByteOrderMark.size());
  if (has_cr_line_ends(bytes)) std::ranges::replace(bytes, '\r', '\n');
  std::string_view rest = bytes;
  for (int number = 1; !rest.empty(); ++number) {
    const std::string_view line = pop_trimmed_line(rest);
    if (line.contains('\0') && !line.starts_with('#'))
      return Error(fmt::format(
          "line {} contains a zero byte; if the file is UTF-16, save it as UTF-8. Otherwise it is damaged, as after a crash",
          number));
  }
  return bytes;
}

std::string describe_lookalike(std::string_view line) {
  const auto is_ascii = [](std::string_view text) {
    return std::ranges::all_of(text, [](unsigned char byte) { return byte < 0x80; });
  };
  line = trim(line);
  if (line.contains('\r'))
    return "the line contains a carriage return (CR), which does not end it; save the file with LF line ends";
  if (is_ascii(line) || line.starts_with('#') || is_ascii(line.substr(0, comment_start(line)))) return {};
  return "the line contains a non-ASCII character, such as a curly quote or a no-break space, which is read as "
         "part of the name or value; unless that is intended, retype the line";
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
