#include "long_brackets.h"

#include <algorithm>
#include <cstddef>
#include <optional>

#include "sandbox.h"

namespace skein::lua {

namespace {

// Returns the number of equals signs if `text` starts with a delimiter such as `[==[` or `]]`.
std::optional<std::size_t> delimiter_level(std::string_view text, char bracket) {
  if (!text.starts_with(bracket)) return std::nullopt;
  const std::size_t second = text.find_first_not_of('=', 1);
  if (second == std::string_view::npos || text[second] != bracket) return std::nullopt;
  return second - 1;
}

// Returns the length of the token that starts `text`. Only strings and comments are recognized, and anything
// else counts as one byte. The `--` of a long comment is a token of its own.
std::size_t token_length(std::string_view text) {
  if (text.starts_with("--"))
    return delimiter_level(text.substr(2), '[') ? 2 : std::min(text.find_first_of("\r\n"), text.size());
  if (const auto level = delimiter_level(text, '[')) {
    for (std::size_t at = text.find(']'); at != std::string_view::npos; at = text.find(']', at + 1)) {
      if (delimiter_level(text.substr(at), ']') == level) return at + *level + 2;
    }
    return text.size();
  }
  if (text[0] != '"' && text[0] != '\'') return 1;
  std::size_t at = 1;
  while (at < text.size() && text[at] != text[0]) at += text[at] == '\\' ? 2 : 1;
  return std::min(at + 1, text.size());
}

// Returns a number of equals signs for which the closing delimiter, such as `]==]`, does not occur in
// `token`.
std::size_t unused_level(std::string_view token) {
  std::size_t highest = 0;
  for (std::size_t at = token.find(']'); at != std::string_view::npos; at = token.find(']', at + 1))
    highest = std::max(highest, delimiter_level(token.substr(at), ']').value_or(0));
  return highest + 1;
}

void add_delimiter(Text& out, char bracket, std::size_t level) {
  out.add(bracket);
  std::fill_n(out.extend(level), level, '=');
  out.add(bracket);
}

}  // namespace

bool is_nested_bracket_error(std::string_view message) {
  return message.ends_with("nesting of [[...]] is deprecated near '['");
}

void rewrite_nested_brackets(lua_State* state, std::string_view source, Text& out) {
  // Yield to the event loop only for a source longer than kSourcePiece. Callers do not copy a shorter source,
  // so yielding could invalidate it (see Sandbox::load).
  const bool may_pause = source.size() > Sandbox::kSourcePiece;
  while (!source.empty()) {
    const std::string_view token = source.substr(0, token_length(source));
    source.remove_prefix(token.size());
    if (may_pause) Sandbox::of(state).spend(state, token.size());
    if (!token.starts_with("[[") || token.find("[[", 2) == std::string_view::npos) {
      out.add(token);
      continue;
    }
    const bool is_closed = token.ends_with("]]");
    const std::size_t level = unused_level(token);
    add_delimiter(out, '[', level);
    out.add(token.substr(2, token.size() - (is_closed ? 4 : 2)));
    if (is_closed) add_delimiter(out, ']', level);
  }
}

}  // namespace skein::lua
