// Joins strings and numbers. This is several times faster than fmt::format, so it is used for the texts that
// clients poll, such as INFO and CLIENT LIST.
#pragma once

#include <concepts>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>

namespace skein {

// A number that is printed with `digits` digits after the decimal point, as "%.*f" does.
struct Decimals {
  double value;
  std::uint8_t digits;
};

// An argument of `concat` and `append_all`. It does not own its string.
class TextPiece {
 public:
  TextPiece(std::string_view text) : kind_(Kind::kText), text_(text) {}
  TextPiece(const std::string& text) : TextPiece(std::string_view(text)) {}
  TextPiece(const char* text) : TextPiece(std::string_view(text)) {}
  TextPiece(char) = delete;
  TextPiece(std::signed_integral auto number) : kind_(Kind::kSigned), signed_(number) {}
  TextPiece(std::unsigned_integral auto number) : kind_(Kind::kUnsigned), unsigned_(number) {}
  TextPiece(Decimals number) : kind_(Kind::kDecimals), decimals_(number) {}

  [[nodiscard]] bool is_text() const { return kind_ == Kind::kText; }
  // Returns an upper bound for the bytes that write() writes.
  [[nodiscard]] std::size_t max_size() const {
    return is_text() ? text_.size() : kind_ == Kind::kDecimals ? kLongestDecimals : kLongestInteger;
  }
  // Returns the end of the text.
  char* write(char* to) const;

 private:
  // It has a sign, 309 digits, a point and 255 decimals.
  static constexpr std::size_t kLongestDecimals = 576;
  static constexpr std::size_t kLongestInteger = 20;

  friend void append_all(std::string& to, std::initializer_list<TextPiece> pieces);

  enum class Kind : std::uint8_t { kText, kSigned, kUnsigned, kDecimals };
  Kind kind_;
  union {
    std::string_view text_;
    std::int64_t signed_;
    std::uint64_t unsigned_;
    Decimals decimals_;
  };
};

// No piece may point into `to`.
void append_all(std::string& to, std::initializer_list<TextPiece> pieces);
[[nodiscard]] std::string concat(std::initializer_list<TextPiece> pieces);

}  // namespace skein
