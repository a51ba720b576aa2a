#include <skein/modules/json/printer.h>

#include <algorithm>
#include <charconv>
#include <cmath>

#include <fmt/compile.h>

#include <skein/base/text.h>

namespace skein::json {

namespace {

char* write_text(char* at, std::string_view text) { return std::copy(text.begin(), text.end(), at); }

// Writes the shortest digits that parse back to `value`, with an exponent below 1e-5 and from 1e16.
char* write_real(char* at, double value) {
  if (std::signbit(value)) *at++ = '-';
  value = std::abs(value);
  char* const end = fmt::format_to(at, FMT_COMPILE("{}"), value);
  if (value == 0 || (value >= 1e-4 && value < 1e16))
    return static_cast<double>(static_cast<std::int64_t>(value)) == value ? write_text(end, ".0") : end;
  // fmt has written an exponent with a sign and at least two digits.
  char* const e = std::find(at, end, 'e');
  if (value >= 1e16) return std::copy(e + 2, end, e + 1);
  if (value < 1e-5) return e[2] == '0' ? std::copy(e + 3, end, e + 2) : end;
  std::array<char, 20> digits;
  char* const digits_end = std::remove_copy(at, e, digits.data(), '.');
  return std::copy(digits.data(), digits_end, write_text(at, "0.0000"));
}

char* write_escape(char* at, char c) {
  constexpr std::string_view kCharacters = "\"\\\b\f\n\r\t";
  constexpr std::string_view kLetters = "\"\\bfnrt";
  *at++ = '\\';
  if (const std::size_t i = kCharacters.find(c); i != std::string_view::npos)
    return write_text(at, kLetters.substr(i, 1));
  at = write_text(at, c < 16 ? "u000" : "u001");
  *at++ = "0123456789abcdef"[c & 15];
  return at;
}

}  // namespace

// Returns an address at which kShortText bytes may be written.
inline char* Printer::spare() {
  if (!out_.has_spare(kShortText) && size() > keep_) [[unlikely]] {
    discarded_ = size();
    out_.truncate(0);
  }
  return out_.spare(kShortText);
}

inline void Printer::put(char c) {
  char* const at = spare();
  *at = c;
  out_.end_at(at + 1);
}

void Printer::put(std::string_view text) {
  if (size() + text.size() <= keep_) return out_.append(text);
  discarded_ += text.size();
}

[[gnu::always_inline]] inline void Printer::put_string(const Value& string) {
  const std::string_view text = string.bytes();
  if (string.form != Form::kPlainString || text.size() + 2 > kShortText) return put_long_string(string);
  char* const at = spare();
  at[0] = '"';
  copy_short(at + 1, text);
  at[text.size() + 1] = '"';
  out_.end_at(at + text.size() + 2);
}

void Printer::put_long_string(const Value& string) {
  put('"');
  const char* from = string.data;
  while (string.form == Form::kEscapedString && !exceeds_limit()) {
    const char* const special = std::find_if(from, string.end(), [](char c) { return needs_escape(c); });
    if (special == string.end()) break;
    put({from, special});
    out_.end_at(write_escape(spare(), *special));
    from = special + 1;
  }
  put({from, string.end()});
  put('"');
}

void Printer::start_line() {
  put(style_.newline);
  for (std::size_t i = 0; i < depth_ && !style_.indent.empty(); ++i) put(style_.indent);
}

void Printer::open(char bracket) {
  put(bracket);
  ++depth_;
  is_first_ = true;
}

[[gnu::always_inline]] inline void Printer::put_prefix(const Value& name) {
  if (!std::exchange(is_first_, false)) put(',');
  if (has_lines_) start_line();
  if (name.form == Form::kNull) return;
  put_string(name);
  put(':');
  if (!style_.space.empty()) put(style_.space);
}

void Printer::next(const Value& name) { put_prefix(name); }

void Printer::close(char bracket) {
  --depth_;
  if (!std::exchange(is_first_, false) && has_lines_) start_line();
  put(bracket);
}

void Printer::put_container(const Value& container) {
  const bool is_object = container.is_object();
  open(is_object ? '{' : '[');
  for (Children at = container.children(); at != Children::end() && !exceeds_limit(); ++at) {
    const Child& child = *at;
    put_prefix(child.name);
    child.value.form == Form::kPlainString ? put_string(child.value) : print(child.value);
  }
  close(is_object ? '}' : ']');
}

void Printer::print(const Value& value) {
  if (value.is_container()) return put_container(value);
  if (value.form >= Form::kPlainString) return put_string(value);
  char* const at = spare();
  switch (value.form) {
    case Form::kNull: return out_.end_at(write_text(at, "null"));
    case Form::kFalse: return out_.end_at(write_text(at, "false"));
    case Form::kTrue: return out_.end_at(write_text(at, "true"));
    case Form::kInteger: return out_.end_at(at + write_int64(at, static_cast<std::int64_t>(value.integer())));
    case Form::kUnsigned:
      return out_.end_at(std::to_chars(at, at + kShortText, load_as<std::uint64_t>(value.data)).ptr);
    default: return out_.end_at(write_real(at, value.real()));
  }
}

void Printer::print_array(std::span<const Value> elements) {
  open('[');
  for (const Value& element : elements) {
    if (exceeds_limit()) break;
    next();
    print(element);
  }
  close(']');
}

Printer printed(const Value& value) {
  Printer printer;
  printer.reserve(value.size + value.size / 2);
  printer.print(value);
  return printer;
}

std::size_t text_size(const Value& value) {
  Printer printer(0);
  printer.print(value);
  return printer.size();
}

}  // namespace skein::json
