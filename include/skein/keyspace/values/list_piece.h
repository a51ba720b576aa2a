// A run of encoded listpack elements without a header. A short list is one piece, and a long list has one per
// buffer, so both encodings share these functions.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include <skein/keyspace/packed/listpack.h>

namespace skein {

struct ListPiece {
  std::string_view elements;
  std::size_t count;

  [[nodiscard]] static ListPiece of(std::string_view listpack) {
    const packed::Listpack list(listpack);
    return {{listpack.data() + list.begin(), list.end() - list.begin()}, list.count()};
  }

  [[nodiscard]] const char* begin() const { return elements.data(); }
  [[nodiscard]] const char* end() const { return elements.data() + elements.size(); }
  // Returns the start of element `index`, or end() if `index` equals `count`. Searches from the nearer end.
  [[nodiscard]] const char* seek(std::size_t index) const {
    if (index == 0) return begin();
    if (index == count) return end();
    return index <= count / 2 ? packed::skip(begin(), index, end())
                              : packed::skip_back(end(), count - index, begin());
  }
  // Returns the bytes of `length` elements, starting at `index`.
  [[nodiscard]] std::string_view range(std::size_t index, std::size_t length) const {
    const char* const from = seek(index);
    return {from, ListPiece{{from, end()}, count - index}.seek(length)};
  }

  // Calls `take` for up to `left` elements, starting at `index`, and subtracts their number from `left`.
  // Returns false if the walk is over, because `take` returned false or `left` has reached 0.
  template <typename Take>
  bool walk(std::size_t index, std::size_t& left, bool backwards, Take& take) const {
    std::size_t steps = std::min(left, backwards ? index + 1 : count - index);
    left -= steps;
    for (const char* at = seek(backwards ? index + 1 : index); steps > 0; --steps) {
      if (backwards) at -= packed::size_before(at);
      const packed::Element element = packed::read_element(at);
      if (!backwards) at += packed::size_at(at);
      if (!take(element)) return false;
    }
    return left > 0;
  }
  // Calls `visit` with the text of each element.
  template <typename Visit>
  void each(Visit&& visit) const {
    packed::Element::Scratch scratch;
    for (const char* at = begin(); at != end(); at += packed::size_at(at))
      visit(packed::read_element(at).bytes(scratch));
  }
};

// Removes elements from `piece`, whose bytes are writable at `bytes`, and returns its new size. `indexes`
// must be ascending and not empty, and `first` is the index of the piece's first element.
std::size_t erase_elements(char* bytes, const ListPiece& piece, std::span<const std::size_t> indexes,
                           std::size_t first);

// Finds the elements of a list that equal a string. It is given the list's pieces in the order of the search.
class ListSearch {
 public:
  struct Options {
    bool backwards = false;
    std::size_t skipped = 0;          // The number of matches to ignore first.
    std::size_t matches = 1;          // The maximum number of matches to return.
    std::size_t compared = SIZE_MAX;  // The maximum number of elements to compare.
  };

  ListSearch(std::string_view text, std::size_t list_size, const Options& options);

  // Returns false if the search is complete.
  bool scan(const ListPiece& piece);
  // Returns the indexes of the matches, counted from the head, in the order in which they were found.
  [[nodiscard]] std::vector<std::size_t> take_indexes() { return std::move(indexes_); }

 private:
  template <bool kBackwards>
  bool scan_elements(const ListPiece& piece, std::size_t count);
  // Records a match after `distance` other elements. Returns false if it was the last one wanted.
  bool add_match(std::size_t distance);

  packed::SearchValue wanted_;
  std::size_t list_size_;
  Options options_;
  std::size_t scanned_ = 0;
  std::vector<std::size_t> indexes_;
  // These describe the wanted element's encoding. `size_` is 0 if it is too long for the fast comparison.
  std::size_t size_ = 0;
  char first_byte_ = 0;
  std::uint64_t last_bytes_ = 0;
};

}  // namespace skein
