// The parts of a line of a configuration file, for the parser and CONFIG REWRITE alike.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/time.h>

namespace skein {

struct Directive;

// The mark with which some editors begin a file.
inline constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";

// Where an unquoted word beginning with '#' starts behind the words its directive needs;
// npos when there is none. Looks at quotes, so that a password may contain " #".
[[nodiscard]] std::size_t comment_start(std::string_view line);

struct ConfigLine {
  const Directive* row = nullptr;  // null: unknown
  std::vector<std::string> words;  // the directive's name first, never empty
  std::string_view comment;        // what was cut off, with its '#'
};

[[nodiscard]] std::string_view trim(std::string_view line);
// A line that is neither empty nor a comment, trimmed. Nothing when its quotes do not balance.
[[nodiscard]] std::optional<ConfigLine> split_config_line(std::string_view line);

// A Sentinel's statement that redis-sentinel and older versions do not know begins so: they take its line for
// a comment.
inline constexpr std::string_view kOwnStatement = "#skein:";
// The words behind `sentinel`, or all of such a line. Nothing: it is another line. Trimmed.
[[nodiscard]] std::optional<std::vector<std::string>> sentinel_statement(std::string_view line);

}  // namespace skein
