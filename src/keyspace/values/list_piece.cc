#include <skein/keyspace/values/list_piece.h>

#include <array>
#include <cstring>

namespace skein {

namespace {

// Returns the last two, four or eight bytes of the encoded element of `size` bytes that ends at `end`.
[[gnu::always_inline]] inline std::uint64_t last_bytes_of(const char* end, std::size_t size) {
  const auto read = [end](auto word) -> std::uint64_t {
    std::memcpy(&word, end - sizeof word, sizeof word);
    return word;
  };
  return size >= 8 ? read(std::uint64_t{}) : size >= 4 ? read(std::uint32_t{}) : read(std::uint16_t{});
}

}  // namespace

std::size_t erase_elements(char* bytes, const ListPiece& piece, std::span<const std::size_t> indexes,
                           std::size_t first) {
  const char* at = piece.seek(indexes.front() - first);
  auto size = static_cast<std::size_t>(at - piece.begin());
  for (std::size_t i = 0; i < indexes.size(); ++i) {
    const char* const kept = at + packed::size_at(at);
    at = i + 1 < indexes.size() ? packed::skip(kept, indexes[i + 1] - indexes[i] - 1, piece.end())
                                : piece.end();
    const auto length = static_cast<std::size_t>(at - kept);
    std::memmove(bytes + size, kept, length);
    size += length;
  }
  return size;
}

ListSearch::ListSearch(std::string_view text, std::size_t list_size, const Options& options)
    : wanted_(text), list_size_(list_size), options_(options) {
  // The size of an integer or of a string up to this length follows from its first byte, and from its last.
  constexpr std::size_t kShortText = 63;
  if (text.size() > kShortText) return;
  std::array<char, kShortText + 2> encoded;
  packed::write_element(encoded.data(), text);
  size_ = packed::size_at(encoded.data());
  first_byte_ = encoded[0];
  last_bytes_ = last_bytes_of(encoded.data() + size_, size_);
}

bool ListSearch::add_match(std::size_t distance) {
  if (options_.skipped > 0) {
    --options_.skipped;
    return true;
  }
  indexes_.push_back(options_.backwards ? list_size_ - 1 - distance : distance);
  return indexes_.size() < options_.matches;
}

// Elements often have the same size as the wanted one. Such an element can match only if it has the same
// bytes, so one load rejects it. The step to the next element then does not wait for a load either.
template <bool kBackwards>
bool ListSearch::scan_elements(const ListPiece& piece, std::size_t count) {
  const std::size_t size = size_;
  const std::uint64_t last_bytes = last_bytes_;
  const int marker = size == 0    ? -1
                     : kBackwards ? static_cast<int>(size) - 1
                                  : static_cast<std::uint8_t>(first_byte_);
  const char* at = kBackwards ? piece.end() : piece.begin();
  for (std::size_t i = 0; i < count; ++i) {
    const char* const before = at;
    if (static_cast<std::uint8_t>(at[kBackwards ? -1 : 0]) == marker) {
      at = kBackwards ? at - size : at + size;
      if (last_bytes_of(kBackwards ? before : at, size) != last_bytes) continue;
    } else {
      at = kBackwards ? at - packed::size_before(at) : at + packed::size_at(at);
    }
    if (wanted_.is(packed::read_element(kBackwards ? at : before)) && !add_match(scanned_ + i)) return false;
  }
  return true;
}

bool ListSearch::scan(const ListPiece& piece) {
  const std::size_t count = std::min(piece.count, options_.compared - scanned_);
  const bool wants_more =
      options_.backwards ? scan_elements<true>(piece, count) : scan_elements<false>(piece, count);
  scanned_ += count;
  return wants_more && scanned_ < options_.compared;
}

}  // namespace skein
