// Splits JSON text into parts that parse_text() can validate and convert, because simdjson needs its whole
// input in memory. Only the punctuation between those parts is checked here.
#include <skein/modules/json/parser.h>

#include "unicode_escape.h"
#include "windowed_parser.h"

namespace skein::json {

namespace {

class TextStreamParser final : public WindowedParser {
 public:
  using WindowedParser::WindowedParser;

 private:
  enum class State : std::uint8_t { kFirstChild, kChild, kColon, kValue, kInString, kInScalar, kAfterValue };

  const char* step() override {
    if (state_ == State::kInString) return continue_string();
    if (state_ == State::kInScalar) return continue_scalar();
    if (const std::size_t blanks = rest_.find_first_not_of(" \t\r\n"); blanks > 0) {
      rest_.remove_prefix(std::min(blanks, rest_.size()));
      return nullptr;
    }
    switch (state_) {
      case State::kFirstChild: return accept_closer() ? nullptr : read_children();
      case State::kChild: return read_children();
      case State::kColon: return accept(':', State::kValue) ? nullptr : "expected a colon";
      case State::kValue: return begin_value();
      default:
        if (document_.depth() == 0) return "trailing characters";
        return accept(',', State::kChild) || accept_closer() ? nullptr : "expected a comma";
    }
  }

  const char* end() override {
    if (document_.depth() == 0 && state_ == State::kInScalar) return end_scalar();
    return document_.depth() == 0 && state_ == State::kAfterValue ? nullptr : "unexpected end of the text";
  }

  bool accept(char token, State next) {
    if (!rest_.starts_with(token)) return false;
    rest_.remove_prefix(1);
    state_ = next;
    return true;
  }
  bool accept_closer() {
    if (!accept(document_.is_in_object() ? '}' : ']', State::kAfterValue)) return false;
    document_.close();
    return true;
  }

  // Consumes `size` bytes, and parses them between the two `delimiters`.
  const char* parse_part(std::string_view delimiters, std::size_t size, Builder& out) {
    part_.assign(1, delimiters[0]).append(rest_.substr(0, size)).push_back(delimiters[1]);
    rest_.remove_prefix(size);
    return parse_text(part_, options_.max_depth + 1 - document_.depth(), out).error;
  }

  // Returns the size of the children that end within the window, without the comma or bracket after them.
  std::size_t measure_batch() {
    const std::string_view window = batch_window();
    std::size_t size = 0;
    std::size_t at = 0;
    for (int depth = 0; at < window.size() && depth >= 0; ++at) {
      const char c = window[at];
      if (c == '"') {
        for (++at; at < window.size() && window[at] != '"'; ++at) {
          if (window[at] == '\\') [[unlikely]]
            ++at;
        }
      } else if (c == '[' || c == '{') {
        ++depth;
      } else if (c == ']' || c == '}' ? --depth < 0 : c == ',' && depth == 0) {
        size = at;
      }
    }
    searched_ += std::min(at, window.size());
    return size;
  }

  const char* read_children() {
    const std::size_t size = measure_batch();
    if (size == 0) return document_.expects_name() && rest_[0] != '"' ? "expected a name" : begin_value();
    Builder batch;
    if (const char* error = parse_part(document_.is_in_object() ? "{}" : "[]", size, batch)) return error;
    document_.add_children(batch.value());
    state_ = State::kAfterValue;
    return nullptr;
  }

  const char* begin_value() {
    if (accept('[', State::kFirstChild)) return open(false);
    if (accept('{', State::kFirstChild)) return open(true);
    if (!accept('"', State::kInString)) state_ = State::kInScalar;
    part_.clear();
    return nullptr;
  }

  const char* continue_string() {
    const std::string_view window = rest_.substr(0, options_.window);
    std::size_t size = 0;
    while (size < window.size() && window[size] != '"')
      size +=
          window[size] != '\\' ? 1 : std::max<std::size_t>(2, read_unicode_escape(rest_.substr(size)).size);
    Builder piece;
    if (const char* error = parse_part("\"\"", align_to_character(size), piece)) return error;
    document_.extend_string(piece.value());
    return accept('"', document_.expects_name() ? State::kColon : State::kAfterValue) ? end_string()
                                                                                      : nullptr;
  }

  // A number may have any number of digits, and is parsed whole.
  const char* continue_scalar() {
    const std::string_view token = rest_.substr(0, rest_.find_first_of(",]} \t\r\n"));
    if (options_.checks_memory && !can_allocate(kParserMemoryFactor * part_.size())) return kNoMemoryToParse;
    part_ += token;
    rest_.remove_prefix(token.size());
    return rest_.empty() ? nullptr : end_scalar();
  }
  const char* end_scalar() {
    Builder scalar;
    if (const char* error = parse_text(part_, 0, scalar).error) return error;
    document_.add(scalar.value());
    state_ = State::kAfterValue;
    return nullptr;
  }

  State state_ = State::kValue;
  std::string part_;
};

}  // namespace

std::unique_ptr<StreamParser> make_text_stream_parser(const StreamOptions& options) {
  return std::make_unique<TextStreamParser>(options);
}

}  // namespace skein::json
