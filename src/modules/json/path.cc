#include <skein/modules/json/path.h>

#include <charconv>

#include <fmt/format.h>

#include <skein/base/text.h>
#include <skein/modules/json/parser.h>

#include "unicode_escape.h"

namespace skein::json {

namespace {

// These lists are part of Redis's error replies.
constexpr std::string_view kExpectName = "<string>, '*'";
constexpr std::string_view kExpectSubscript =
    "'<string>[,<string>,...]', '<number>', ['start:end:steps'], '*'";
constexpr std::string_view kExpectSlice = "['start:end:steps']";
constexpr std::string_view kExpectFilter = "single_filter";
constexpr std::string_view kExpectOperator = "ge, gt, le, lt, eq, ne, re, and, or, '..'";

constexpr std::pair<std::string_view, Condition::Type> kComparisons[] = {
    {"==", Condition::Type::kEqual},       {"!=", Condition::Type::kNotEqual},
    {"<=", Condition::Type::kLessOrEqual}, {">=", Condition::Type::kGreaterOrEqual},
    {"<", Condition::Type::kLess},         {">", Condition::Type::kGreater},
    {"=~", Condition::Type::kMatches}};

// A recursive descent parser. Each read function returns false after it has set the error.
class PathParser {
 public:
  PathParser(std::string_view text, Sender sender) : text_(text), sender_(sender) {}

  // The text starts with `$`.
  Result<Path> parse(bool is_legacy) {
    Path path{.is_legacy = is_legacy};
    path.selectors.reserve(4);
    if (read_selectors(path.selectors) && (at_ == text_.size() || expected("'.', '..', '['", at_)))
      return path;
    return Error(std::move(error_));
  }

 private:
  bool expected(std::string_view choices, std::size_t position) {
    // The ERR code makes a replica drop its link, instead of skipping the write (resp/key_errors.h).
    error_ = fmt::format(
        "{0}Error occurred at position {1}, Error at position {1}: expected one of the following: {2}",
        sender_ != Sender::kClient ? "ERR " : "", position, choices);
    return false;
  }

  // Skips white space, and returns the next character, or NUL at the end.
  char peek() {
    while (at_ < text_.size() && (text_[at_] == ' ' || (text_[at_] >= '\t' && text_[at_] <= '\r'))) ++at_;
    return at_ < text_.size() ? text_[at_] : '\0';
  }
  bool accept(std::string_view token) {
    if (peek() != token[0] || !text_.substr(at_).starts_with(token)) return false;
    at_ += token.size();
    return true;
  }
  bool is_at_quote() { return peek() == '"' || peek() == '\''; }

  // Takes characters up to white space or one of `delimiters`.
  std::string_view take_word(std::string_view delimiters) {
    const std::size_t start = at_;
    while (at_ < text_.size() && static_cast<std::uint8_t>(text_[at_]) > ' ' &&
           delimiters.find(text_[at_]) == std::string_view::npos)
      ++at_;
    return text_.substr(start, at_ - start);
  }

  // A backslash escapes a quote or a backslash, and in a client's string it also starts JSON's other escapes.
  // Elsewhere it stands for itself. A pattern keeps those escapes, because it gives them its own meaning. So
  // do the AOF and a primary's stream, which must mean the same as in version 0.2.0.
  bool take_string(std::string& out, bool is_pattern = false) {
    if (!is_at_quote()) return false;
    const char delimiter = text_[at_++];
    const bool decodes = sender_ == Sender::kClient && !is_pattern;
    while (at_ < text_.size() && text_[at_] != delimiter) {
      if (text_[at_] != '\\' || at_ + 1 == text_.size()) {
        out += text_[at_++];
      } else if (!take_escape(out, decodes)) {
        return false;
      }
    }
    return accept({&delimiter, 1});
  }

  bool take_escape(std::string& out, bool decodes_json) {
    if (const UnicodeEscape escape = read_unicode_escape(text_.substr(at_));
        decodes_json && escape.size > 0) {
      append_utf8(out, escape.code_point);
      at_ += escape.size;
      return !escape.is_unpaired_surrogate();
    }
    constexpr std::string_view kLetters = "\\\"'/bfnrt";
    constexpr std::string_view kCharacters = "\\\"'/\b\f\n\r\t";
    const std::size_t row = kLetters.find(text_[at_ + 1]);
    const bool is_escape = row < (decodes_json ? kLetters.size() : kLetters.find('/'));
    out += is_escape ? kCharacters[row] : '\\';
    at_ += is_escape ? 2 : 1;
    return true;
  }

  std::optional<std::int64_t> take_integer() {
    std::int64_t value = peek() == '-' ? INT64_MIN : INT64_MAX;  // The result if the number is out of range.
    const auto result = std::from_chars(text_.data() + at_, text_.data() + text_.size(), value);
    if (result.ec == std::errc::invalid_argument) return std::nullopt;
    at_ = static_cast<std::size_t>(result.ptr - text_.data());
    return value;
  }

  bool read_selectors(std::vector<Selector>& out) {
    while (peek() == '.' || peek() == '[') {
      Selector& selector = out.emplace_back();
      selector.is_recursive = accept("..");
      if (!selector.is_recursive) accept(".");
      if (accept("[")) {
        if (!read_subscript(selector)) return false;
      } else if (!accept("*")) {
        const std::string_view name = take_word(depth_ == 0 ? ".[]()'\",*" : ".[]()'\",*+=!<>&|");
        if (name.empty()) return expected(kExpectName, at_);
        selector.type = Selector::Type::kNames;
        selector.names.emplace_back(name);
      }
    }
    return true;
  }

  bool read_subscript(Selector& selector) {
    const std::size_t start = at_;
    if (accept("?")) {
      selector.type = Selector::Type::kFilter;
      selector.filter = std::make_unique<Condition>();
      return read_nested(*selector.filter, "]");
    }
    if (is_at_quote()) {
      selector.type = Selector::Type::kNames;
      do {
        if (!take_string(selector.names.emplace_back())) return expected(kExpectSubscript, start);
      } while (accept(","));
    } else if (!accept("*")) {
      const auto first = take_integer();
      if (!first && peek() != ':') return expected(kExpectSubscript, start);
      return (take_numbers(selector, first.value_or(0)) && accept("]")) || expected(kExpectSlice, start);
    }
    return accept("]") || expected(kExpectSubscript, start);
  }

  bool take_numbers(Selector& selector, std::int64_t first) {
    selector.numbers.push_back(first);
    if (accept(":")) {
      selector.type = Selector::Type::kSlice;
      selector.numbers.push_back(take_integer().value_or(INT64_MAX));
      selector.numbers.push_back(accept(":") ? take_integer().value_or(1) : 1);
      return selector.numbers.back() > 0;
    }
    selector.type = Selector::Type::kIndexes;
    while (accept(",")) {
      const auto index = take_integer();
      if (!index) return false;
      selector.numbers.push_back(*index);
    }
    return true;
  }

  // Reads the rest of a filter, or of an expression in parentheses.
  bool read_nested(Condition& out, std::string_view closer) {
    // The customary parenthesis in `[?(` belongs to the filter's own level.
    const std::size_t levels = text_.substr(at_ - 2, 2) == "?(" ? 0 : 1;
    // A primary's limit only protects the stack.
    const std::size_t limit = sender_ == Sender::kClient ? kMaxFilterDepth : 4 * kMaxFilterDepth;
    if ((depth_ += levels) > limit) {
      error_ = fmt::format("ERR JSON path has more than {} levels of filters or parentheses", limit);
      return false;
    }
    if (!read_list(out, Condition::Type::kAny)) return false;
    depth_ -= levels;
    return accept(closer) || expected(kExpectOperator, at_);
  }

  bool read_list(Condition& out, Condition::Type type) {
    const bool is_any = type == Condition::Type::kAny;
    std::vector<Condition> parts;
    do {
      Condition& part = parts.emplace_back();
      if (!(is_any ? read_list(part, Condition::Type::kAll) : read_test(part))) return false;
    } while (accept(is_any ? "||" : "&&"));
    if (parts.size() == 1) {
      out = std::move(parts[0]);
    } else {
      out.type = type;
      out.parts = std::move(parts);
    }
    return true;
  }

  bool read_test(Condition& out) {
    if (accept("(")) return read_nested(out, ")");
    if (!read_operand(out.left)) return false;
    for (const auto& [token, type] : kComparisons) {
      if (!accept(token)) continue;
      out.type = type;
      return read_operand(out.right, type == Condition::Type::kMatches);
    }
    return out.left.type != Operand::Type::kLiteral || expected(kExpectOperator, at_);
  }

  bool read_operand(Operand& out, bool is_pattern = false) {
    if (peek() == '@' || peek() == '$') {
      out.type = text_[at_++] == '@' ? Operand::Type::kCurrent : Operand::Type::kRoot;
      return read_selectors(out.selectors);
    }
    const std::size_t start = at_;
    Builder literal;
    if (is_at_quote()) {
      std::string text;
      if (!take_string(text, is_pattern)) return expected(kExpectFilter, start);
      literal.add(Value::of_string(text));
    } else if (parse_text(to_lower(take_word("[]()=!<>&|")), 0, literal).error != nullptr) {
      return expected(kExpectFilter, start);
    }
    out.literal = literal.bytes();
    return true;
  }

  std::string_view text_;
  Sender sender_;
  std::size_t at_ = 1;
  std::size_t depth_ = 0;
  std::string error_;
};

}  // namespace

Result<Path> parse_path(std::string_view text, Sender sender) {
  if (text == "$" || text == ".") return Path{.is_legacy = text == "."};
  if (sender == Sender::kClient && text.size() > kMaxPathSize)
    return Error(fmt::format("ERR JSON path is longer than {} bytes", kMaxPathSize));
  if (!is_utf8(text)) return Error("ERR JSON path is not valid UTF-8");
  if (text.starts_with('$')) return PathParser(text, sender).parse(false);
  return PathParser(std::string(text.starts_with('.') ? "$" : "$.").append(text), sender).parse(true);
}

std::string literal_path(Address address) {
  std::string path = "$";
  for (const Step& step : address) {
    if (!step.is_member()) {
      path.append("[").append(Digits(static_cast<std::int64_t>(step.index))).append("]");
      continue;
    }
    path += "[\"";
    for (const char c : step.name) {
      if (c == '"' || c == '\\') path += '\\';
      path += c;
    }
    path += "\"]";
  }
  return path;
}

}  // namespace skein::json
