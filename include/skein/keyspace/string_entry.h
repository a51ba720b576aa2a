// How a string is kept: as a number where it reads as one, else as its bytes.
//
// Makes entries and changes them; which key they stand for, and who is told, is strings.h's business.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include <skein/base/owned_bytes.h>
#include <skein/base/text.h>
#include <skein/keyspace/entry.h>

namespace skein {

// Bytes up to here are embstr for OBJECT ENCODING, as in redis, unless they were written piece by piece.
inline constexpr std::size_t kEmbstrLimit = 44;

[[nodiscard]] constexpr Encoding encoding_of_text(std::size_t size) {
  return size <= kEmbstrLimit ? Encoding::kEmbstr : Encoding::kRaw;
}

// A whole number of 64 bits, if the text reads as one.
[[nodiscard]] inline std::optional<std::int64_t> as_integer(std::string_view text) {
  constexpr std::size_t kLongest = 20;
  if (text.empty() || text.size() > kLongest) return std::nullopt;
  if (text[0] != '-' && (text[0] < '0' || text[0] > '9')) return std::nullopt;
  return parse_int64(text);
}

// `own`, if there is any, is memory with just the string's bytes, which becomes the entry's: they are not
// copied.
[[nodiscard]] inline Entry* create_string(std::string_view key, std::string_view text,
                                          std::optional<UnixMillis> expiry, OwnedBytes&& own = {}) {
  if (auto number = as_integer(text)) return Entry::create_integer(key, *number, expiry);
  return Entry::create(key, encoding_of_text(text.size()), text, expiry, std::move(own));
}

// Each returns the entry to use from now on, as Entry's functions do.
[[nodiscard]] inline Entry* assign_string(Entry* entry, std::string_view text, bool keep_expiry,
                                          OwnedBytes&& own = {}) {
  if (auto number = as_integer(text)) return Entry::assign_integer(entry, *number, keep_expiry);
  return Entry::assign(entry, encoding_of_text(text.size()), text, keep_expiry, std::move(own));
}
// Text stays text even where it reads as a number. The expiry stays.
[[nodiscard]] inline Entry* assign_text(Entry* entry, std::string_view text) {
  return Entry::assign(entry, encoding_of_text(text.size()), text, true);
}

}  // namespace skein
