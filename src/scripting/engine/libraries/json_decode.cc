// Implements cjson.decode. Input ends at the first NUL byte, and Lua's stack limit bounds the recursion.
#include <strings.h>

#include <charconv>
#include <cmath>
#include <cstdlib>
#include <cstring>
#include <optional>

#include "fast_errors.h"
#include "json.h"
#include "sandbox.h"
#include "stack.h"

namespace skein::lua {

namespace {

bool is_digit(char byte) { return byte >= '0' && byte <= '9'; }

// Returns whether `at` starts a number that strtod accepts but JSON forbids: one with a plus sign or a
// leading zero, hexadecimal, inf or nan.
bool is_lax_number(const char* at) {
  if (*at == '+') return true;
  if (*at == '-') ++at;
  if (*at == '0') return is_digit(at[1]) || at[1] == 'x' || at[1] == 'X';
  if (is_digit(*at)) return false;
  return strncasecmp(at, "inf", 3) == 0 || strncasecmp(at, "nan", 3) == 0;
}

// Parses a "\uXXXX" escape into a UTF-16 code unit. Returns -1 if the escape is missing or malformed.
std::int32_t read_code_unit(const char* at) {
  if (at[0] != '\\' || at[1] != 'u') return -1;
  const char* const end = at + 2 + strnlen(at + 2, 4);
  std::uint16_t unit = 0;
  return end == at + 6 && std::from_chars(at + 2, end, unit, 16).ptr == end ? unit : -1;
}

void add_utf8(Text& text, std::int32_t point) {
  constexpr unsigned kLeads[] = {0, 0xc0, 0xe0, 0xf0};
  const int more = point < 0x80 ? 0 : point < 0x800 ? 1 : point < 0x10000 ? 2 : 3;
  text.add(static_cast<char>(kLeads[more] | point >> 6 * more));
  for (int i = more - 1; i >= 0; --i) text.add(static_cast<char>(0x80 | (point >> 6 * i & 0x3f)));
}

struct JsonSyntaxError {
  const char* expected;
  const char* found;
  int position;
};

class JsonDecoder {
 public:
  JsonDecoder(lua_State* state, const JsonSettings& settings, std::string_view text)
      : state_(state),
        box_(Sandbox::of(state)),
        settings_(settings),
        text_(text.data()),
        end_(text_ + text.size()),
        at_(text_),
        unescaped_(state) {}

  std::optional<JsonSyntaxError> push_whole() {
    advance();
    push_value(0);
    if (error_) return error_;
    advance();
    if (kind_ != kEnd) refuse("the end");
    return error_;
  }

 private:
  // Token kinds. Punctuation tokens, such as '{', use their own character as their kind.
  enum : char {
    kEnd = '\0',
    kString = 's',
    kNumber = '1',
    kTrue = 't',
    kFalse = 'f',
    kNull = 'n',
    kFault = '!'
  };

  [[nodiscard]] const char* found() const {
    switch (kind_) {
      case '{': return "T_OBJ_BEGIN";
      case '}': return "T_OBJ_END";
      case '[': return "T_ARR_BEGIN";
      case ']': return "T_ARR_END";
      case ':': return "T_COLON";
      case ',': return "T_COMMA";
      case kEnd: return "T_END";
      case kString: return "T_STRING";
      case kNumber: return "T_NUMBER";
      case kNull: return "T_NULL";
      case kFault: return fault_;
      default: return "T_BOOLEAN";
    }
  }
  void refuse(const char* expected) { error_ = {expected, found(), static_cast<int>(token_ - text_ + 1)}; }
  void note_fault(const char* fault) {
    kind_ = kFault;
    fault_ = fault;
    token_ = at_;
  }

  void advance() {
    box_.spend(state_, 4);
    while (*at_ == ' ' || *at_ == '\n' || *at_ == '\t' || *at_ == '\r') ++at_;
    token_ = at_;
    kind_ = *at_;
    switch (kind_) {
      case kEnd: return;
      case '{':
      case '}':
      case '[':
      case ']':
      case ':':
      case ',': ++at_; return;
      case '"': return read_string();
      default: break;
    }
    const bool begins_number = kind_ == '-' || is_digit(kind_);
    for (const std::string_view word : {"true", "false", "null"}) {
      if (begins_number || std::strncmp(at_, word.data(), word.size()) != 0) continue;
      at_ += word.size();
      return;
    }
    const bool is_lax = is_lax_number(at_);
    if (is_lax ? settings_.decodes_invalid != 0 : begins_number) return read_number();
    note_fault(begins_number ? "invalid number" : "invalid token");
  }

  void read_number() {
    constexpr int kExactDigits = 15;
    kind_ = kNumber;
    std::int64_t whole = 0;
    const char* end = at_;
    while (is_digit(*end) && end - at_ < kExactDigits) whole = whole * 10 + (*end++ - '0');
    if (end != at_ && (*end == ',' || *end == '}' || *end == ']')) {
      number_ = static_cast<double>(whole);
      at_ = end;
      return;
    }
    // from_chars is faster than strtod, but rejects some forms, and stops at the x of a hexadecimal number.
    const auto [rest, error] = std::from_chars(at_, end_, number_);
    if (error == std::errc{} && std::isnormal(number_)) {
      at_ = rest;
      return;
    }
    char* after = nullptr;
    number_ = std::strtod(at_, &after);
    if (after == at_) return note_fault("invalid number");
    at_ = after;
  }

  void read_string() {
    kind_ = kString;
    unescaped_.clear();
    for (++at_;;) {
      string_ = {at_, std::strcspn(at_, "\"\\")};
      at_ += string_.size();
      box_.spend(state_, 1 + string_.size() / 16);
      if (*at_ == '\0') return note_fault("unexpected end of string");
      if (*at_ == '"') break;
      unescaped_.add(string_);
      if (!read_escape())
        return note_fault(at_[1] == 'u' ? "invalid unicode escape code" : "invalid escape code");
    }
    ++at_;
    if (unescaped_.view().empty()) return;
    unescaped_.add(string_);
    string_ = unescaped_.view();
  }

  bool read_escape() {
    constexpr std::string_view kNames = "btnfr\"\\/";
    constexpr std::string_view kNamed = "\b\t\n\f\r\"\\/";
    if (const std::size_t known = kNames.find(at_[1]); known != std::string_view::npos) {
      unescaped_.add(kNamed[known]);
      at_ += 2;
      return true;
    }
    std::int32_t point = read_code_unit(at_);
    const auto is_half = [](std::int32_t unit, std::int32_t first) {
      return unit >= first && unit < first + 0x400;
    };
    if (point < 0 || is_half(point, 0xdc00)) return false;
    if (is_half(point, 0xd800)) {
      const std::int32_t low = read_code_unit(at_ + 6);
      if (!is_half(low, 0xdc00)) return false;
      point = 0x10000 + ((point - 0xd800) << 10) + (low - 0xdc00);
      at_ += 6;
    }
    at_ += 6;
    add_utf8(unescaped_, point);
    return true;
  }

  // Parses the JSON value that starts at the current token, and pushes it on the Lua stack.
  void push_value(int depth) {
    switch (kind_) {
      case kString: return push(state_, string_);
      case kNumber: return lua_pushnumber(state_, number_);
      case kTrue:
      case kFalse: return lua_pushboolean(state_, kind_ == kTrue ? 1 : 0);
      case kNull: return lua_pushlightuserdata(state_, nullptr);
      case '{': return push_table(depth + 1, '}');
      case '[': return push_table(depth + 1, ']');
      default: refuse("value");
    }
  }

  void push_table(int depth, char closing) {
    const bool is_object = closing == '}';
    if (depth > settings_.decode_depth || lua_checkstack(state_, 3) == 0) {
      raise(state_, "Found too many nested data structures (%d) at character %d", depth,
            static_cast<int>(at_ - text_));
    }
    lua_newtable(state_);
    advance();
    if (kind_ == closing) return;
    for (int index = 1;; ++index) {
      if (is_object) push_key();
      if (!error_) push_value(depth);
      if (error_) return;
      is_object ? lua_rawset(state_, -3) : lua_rawseti(state_, -2, index);
      advance();
      if (kind_ == closing) return;
      if (kind_ != ',') return refuse(is_object ? "comma or object end" : "comma or array end");
      advance();
    }
  }

  void push_key() {
    if (kind_ != kString) return refuse("object key string");
    push(state_, string_);
    advance();
    if (kind_ != ':') return refuse("colon");
    advance();
  }

  lua_State* state_;
  Sandbox& box_;
  const JsonSettings& settings_;
  const char* text_;
  const char* end_;
  const char* at_;
  std::optional<JsonSyntaxError> error_;

  // These fields describe the current token.
  const char* token_ = nullptr;
  char kind_ = kEnd;
  const char* fault_ = "";
  double number_ = 0;
  std::string_view string_;
  Text unescaped_;
};

}  // namespace

void decode_json(lua_State* state, const JsonSettings& settings, std::string_view text) {
  if (text.size() >= 2 && (text[0] == '\0' || text[1] == '\0'))
    raise(state, "JSON parser does not support UTF-16 or UTF-32");
  // Scripts often catch syntax errors, so the decoder is destroyed first to allow a fast error.
  const auto error = JsonDecoder(state, settings, text).push_whole();
  if (!error) return;
  lua_settop(state, 0);
  allow_fast_error(state);
  raise(state, "Expected %s but found %s at character %d", error->expected, error->found, error->position);
}

}  // namespace skein::lua
