// Converts JSON text to the packed form, with simdjson.
#include <charconv>
#include <cmath>
#include <cstdlib>
#include <string>

#include <simdjson.h>

#include <skein/modules/json/parser.h>

namespace skein::json {

namespace {

namespace ondemand = simdjson::ondemand;

constexpr char kExpectedValue[] = "expected a value";

// Validates and converts a number. simdjson would reject integers beyond 64 bits, and drop the sign of -0.
const char* add_number(std::string_view token, Builder& out) {
  constexpr const char* kInvalid = "invalid number";
  const char* const end = token.data() + token.size();
  const bool is_negative = token.front() == '-';
  const char* const digits = token.data() + (is_negative ? 1 : 0);
  const char* at = digits;
  std::uint64_t magnitude = 0;  // It may wrap around from 20 digits on.
  const auto read_digits = [&] {
    const char* const from = at;
    for (; at != end && *at >= '0' && *at <= '9'; ++at) magnitude = magnitude * 10 + (*at - '0');
    return static_cast<std::size_t>(at - from);
  };
  const std::size_t whole = read_digits();
  if (whole == 0 || (*digits == '0' && whole > 1)) return kInvalid;
  if (at == end) {
    const bool fits = whole < 20 || std::from_chars(digits, end, magnitude).ec == std::errc{};
    if (fits && !(is_negative && magnitude == 0)) {
      out.add_integer(is_negative ? -Integer{magnitude} : Integer{magnitude});
      return nullptr;
    }
  } else if (*at++ == '.') {
    const std::size_t decimals = read_digits();
    if (decimals == 0) return kInvalid;
    // With up to 15 digits, both operands are exact doubles, so the quotient is correctly rounded.
    static constexpr double kPowers[] = {1,   1e1, 1e2,  1e3,  1e4,  1e5,  1e6, 1e7,
                                         1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14};
    if (at == end && whole + decimals <= std::size(kPowers)) {
      out.add_real(static_cast<double>(magnitude) / (is_negative ? -kPowers[decimals] : kPowers[decimals]));
      return nullptr;
    }
  }
  double value = 0;
  const auto result = std::from_chars(token.data(), end, value);
  if (result.ptr != end) return kInvalid;
  // from_chars does not distinguish an underflow, which rounds to zero, from an overflow.
  if (result.ec != std::errc{}) value = std::strtod(std::string(token).c_str(), nullptr);
  if (!std::isfinite(value)) return "number out of range";
  out.add_real(value);
  return nullptr;
}

// simdjson's On-Demand interface validates only what is visited, so this class visits everything.
class TextReader {
 public:
  TextReader(std::size_t max_depth, Builder& out) : max_depth_(max_depth), out_(out) {}

  ParseOutcome read(std::string_view text, ondemand::parser& parser, Buffer& padded) {
    has_escapes_ = text.find('\\') != std::string_view::npos;
    // The text is wrapped in an array, because versions of simdjson differ in how they check a scalar at the
    // root.
    const std::size_t size = text.size() + 2;
    char* const copy = padded.spare(size + simdjson::SIMDJSON_PADDING);
    copy[0] = '[';
    copy_short(copy + 1, text);
    copy[size - 1] = ']';
    std::memset(copy + size, 0, simdjson::SIMDJSON_PADDING);
    ondemand::document document;
    ondemand::array wrapper;
    if (!ok(parser.iterate(copy, size, padded.capacity()).get(document)) ||
        !ok(document.get_array().get(wrapper)))
      return outcome_;
    std::size_t values = 0;
    for (auto element : wrapper) {
      if (++values > 1) break;
      if (!ok(element.error()) || !read_value(element.value_unsafe(), 0)) return outcome_;
    }
    if (values == 0) return {kExpectedValue};
    if (values > 1 || document.current_location().error() != simdjson::OUT_OF_BOUNDS)
      return {"trailing characters"};
    return outcome_;
  }

 private:
  bool ok(const char* error) {
    outcome_.error = error;
    return error == nullptr;
  }
  bool ok(simdjson::error_code code) {
    return code == simdjson::SUCCESS || ok(simdjson::error_message(code));
  }

  [[gnu::always_inline]] bool read_value(ondemand::value& value, std::size_t depth) {
    auto type = ondemand::json_type::null;
    if (value.type().get(type) != simdjson::SUCCESS) return ok(kExpectedValue);
    switch (type) {
      case ondemand::json_type::array: return enter(depth + 1) && read_array(value, depth + 1);
      case ondemand::json_type::object: return enter(depth + 1) && read_object(value, depth + 1);
      case ondemand::json_type::string: return read_string(value);
      case ondemand::json_type::number: return ok(add_number(token_of(value), out_));
      case ondemand::json_type::boolean:
      case ondemand::json_type::null: return read_word(token_of(value));
      default: return ok(kExpectedValue);
    }
  }

  bool enter(std::size_t depth) {
    outcome_.depth = std::max(outcome_.depth, depth);
    return depth <= max_depth_ || ok(kNestedTooDeeply);
  }

  static std::string_view token_of(ondemand::value& value) {
    std::string_view token = value.raw_json_token();
    while (token.back() == ' ' || token.back() == '\n' || token.back() == '\t' || token.back() == '\r')
      token.remove_suffix(1);
    return token;
  }

  [[nodiscard]] bool is_plain(std::string_view raw) const {
    return !has_escapes_ || raw.find('\\') == std::string_view::npos;
  }

  bool read_word(std::string_view word) {
    if (word != "true" && word != "false" && word != "null") return ok(kExpectedValue);
    out_.add(word[0] == 't' ? Form::kTrue : word[0] == 'f' ? Form::kFalse : Form::kNull);
    return true;
  }

  [[gnu::always_inline]] bool read_string(ondemand::value& value) {
    const std::string_view token = token_of(value);
    if (!is_plain(token)) return add_unescaped(value.get_string());
    out_.add(Form::kPlainString, {token.data() + 1, token.size() - 2});
    // If the string were not consumed, simdjson would skip it together with a colon after it.
    return ok(value.get_raw_json_string().error());
  }

  bool add_unescaped(simdjson::simdjson_result<std::string_view> text) {
    if (!ok(text.error())) return false;
    if (!is_utf8(text.value_unsafe())) return ok(simdjson::STRING_ERROR);
    out_.add(Value::of_string(text.value_unsafe()));
    return true;
  }

  [[gnu::noinline]] bool read_array(ondemand::value& value, std::size_t depth) {
    ondemand::array array;
    if (!ok(value.get_array().get(array))) return false;
    const std::size_t start = out_.open();
    for (auto element : array) {
      if (!ok(element.error()) || !read_value(element.value_unsafe(), depth)) return false;
    }
    out_.close_array(start);
    return true;
  }

  [[gnu::noinline]] bool read_object(ondemand::value& value, std::size_t depth) {
    ondemand::object object;
    if (!ok(value.get_object().get(object))) return false;
    const std::size_t start = out_.open();
    for (auto member : object) {
      if (!ok(member.error())) return false;
      ondemand::field& field = member.value_unsafe();
      const char* const name = field.key().raw();
      // Only a colon and white space are between the closing quote and the value.
      const char* end = field.value().raw_json_token().data() - 2;
      while (*end != '"') --end;
      if (is_plain({name, end})) {
        out_.add(Form::kPlainString, {name, end});
      } else if (!add_unescaped(member.unescaped_key())) {
        return false;
      }
      if (!read_value(field.value(), depth)) return false;
    }
    out_.close_object(start);
    return true;
  }

  std::size_t max_depth_;
  Builder& out_;
  ParseOutcome outcome_;
  bool has_escapes_ = false;
};

struct ParserMemory {
  ondemand::parser parser;
  Buffer padded;
};

}  // namespace

ParseOutcome parse_text(std::string_view text, std::size_t max_depth, Builder& out) {
  // Only the buffers for short texts are kept for the next call.
  constexpr std::size_t kShortText = 32 * 1024;
  thread_local ParserMemory kept;
  const auto temporary = text.size() > kShortText ? std::make_unique<ParserMemory>() : nullptr;
  ParserMemory& memory = temporary ? *temporary : kept;
  out.reserve(text.size() + 2 * kMaxHeader);
  return TextReader(max_depth, out).read(text, memory.parser, memory.padded);
}

bool is_utf8(std::string_view text) {
  return text.empty() || simdjson::validate_utf8(text.data(), text.size());
}

}  // namespace skein::json
