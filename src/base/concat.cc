#include <skein/base/concat.h>

#include <array>
#include <charconv>

#include <skein/base/short_copy.h>
#include <skein/base/text.h>

namespace skein {

void append_all(std::string& to, std::initializer_list<TextPiece> pieces) {
  // The longest number has a sign, 309 digits, a point and 255 decimals.
  constexpr std::size_t kMaxPiece = 576;
  std::array<char, 2 * kMaxPiece> buffer;
  char* at = buffer.data();
  const auto flush = [&] {
    if (at != buffer.data()) to.append(buffer.data(), static_cast<std::size_t>(at - buffer.data()));
    at = buffer.data();
  };
  for (const TextPiece& piece : pieces) {
    if (at > buffer.data() + kMaxPiece) flush();
    if (piece.is_text() && piece.text_.size() <= kMaxPiece) {
      copy_short(at, piece.text_);
      at += piece.text_.size();
    } else if (piece.kind_ == TextPiece::Kind::kUnsigned) {
      at = std::to_chars(at, at + kMaxPiece, piece.unsigned_).ptr;
    } else if (piece.kind_ == TextPiece::Kind::kSigned) {
      at += write_int64(at, piece.signed_);
    } else if (piece.kind_ == TextPiece::Kind::kDecimals) {
      at = std::to_chars(at, at + kMaxPiece, piece.decimals_.value, std::chars_format::fixed,
                         piece.decimals_.digits)
               .ptr;
    } else {
      flush();
      to.append(piece.text_);
    }
  }
  flush();
}

std::string concat(std::initializer_list<TextPiece> pieces) {
  std::string text;
  append_all(text, pieces);
  return text;
}

}  // namespace skein
