#include <skein/base/concat.h>

#include <array>
#include <charconv>

#include <skein/base/short_copy.h>
#include <skein/base/text.h>

namespace skein {

char* TextPiece::write(char* to) const {
  switch (kind_) {
    case Kind::kText: copy_short(to, text_); return to + text_.size();
    case Kind::kSigned: return to + write_int64(to, signed_);
    case Kind::kUnsigned: return std::to_chars(to, to + kLongestInteger, unsigned_).ptr;
    case Kind::kDecimals: break;
  }
  return std::to_chars(to, to + kLongestDecimals, decimals_.value, std::chars_format::fixed, decimals_.digits)
      .ptr;
}

[[gnu::flatten]] void append_all(std::string& to, std::initializer_list<TextPiece> pieces) {
  constexpr std::size_t kMaxPiece = TextPiece::kLongestDecimals;
  std::array<char, 2 * kMaxPiece> buffer;
  char* at = buffer.data();
  const auto flush = [&] {
    if (at != buffer.data()) to.append(buffer.data(), static_cast<std::size_t>(at - buffer.data()));
    at = buffer.data();
  };
  for (const TextPiece& piece : pieces) {
    if (at > buffer.data() + kMaxPiece) flush();
    if (!piece.is_text() || piece.text_.size() <= kMaxPiece) {
      at = piece.write(at);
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
