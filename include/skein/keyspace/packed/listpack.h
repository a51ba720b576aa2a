// Listpacks: a small collection as one run of bytes, numbers packed, to be walked from either end.
//
// The bytes are those of RDB files and DUMP (u32 LE size, u16 LE count, elements, 0xFF), so that they are
// loaded and written as they are. What elements mean, fields and values or members and scores, is the type's
// business. Places are offsets into the bytes: an edit moves those behind it.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <string>
#include <string_view>

namespace skein::packed {

// One element: a number where its text reads as one, as RDB's writers keep it, else text.
struct Element {
  using Scratch = std::array<char, 20>;

  std::string_view text;  // none of a number; lives as long as the bytes it was read from
  std::int64_t number = 0;
  bool is_number = false;

  // What was put in. A number is written into `scratch`.
  [[nodiscard]] std::string_view bytes(Scratch& scratch) const {
    return is_number ? write_number(scratch) : text;
  }

 private:
  std::string_view write_number(Scratch& scratch) const;
};

// What is looked for, so that a walk compares numbers as numbers.
class Wanted {
 public:
  explicit Wanted(std::string_view text);
  [[nodiscard]] bool is(const Element& element) const {
    if (element.is_number) return number_ && *number_ == element.number;
    return !number_ && element.text.size() == text_.size() &&
           std::memcmp(element.text.data(), text_.data(), text_.size()) == 0;
  }

 private:
  std::string_view text_;
  std::optional<std::int64_t> number_;
};

// What an element takes, and its bytes at the end of `to`.
[[nodiscard]] std::size_t element_size(std::string_view text);
void append_element(std::string& to, std::string_view text);
void append_element(std::string& to, std::int64_t number);
// The same to where there is room for its `element_size`.
void write_element(char* to, std::string_view text);

namespace detail {
// Of any kind and length.
[[nodiscard]] Element read_any_element(const char* at);
[[nodiscard]] std::size_t any_size_at(const char* at);
[[nodiscard]] std::size_t any_size_before(const char* end);
}  // namespace detail

// Sound elements, wherever they lie side by side: the one at `at`, the bytes it takes, and those of the one
// that ends before `end`. Texts of less than 64 bytes, which most are, have a byte in front that says how
// long they are, and one behind.
[[nodiscard]] inline Element read_element(const char* at) {
  const auto first = static_cast<std::uint8_t>(*at);
  if ((first & 0xc0) == 0x80) [[likely]]
    return {.text = {at + 1, first & 0x3fU}};
  return detail::read_any_element(at);
}
[[nodiscard]] inline std::size_t size_at(const char* at) {
  const auto first = static_cast<std::uint8_t>(*at);
  if ((first & 0xc0) == 0x80) [[likely]]
    return 2 + (first & 0x3fU);
  return detail::any_size_at(at);
}
[[nodiscard]] inline std::size_t size_before(const char* end) {
  const auto last = static_cast<std::uint8_t>(end[-1]);
  if (last < 0x80) [[likely]]
    return std::size_t{last} + 1;
  return detail::any_size_before(end);
}

// Over `count` elements: from the beginning of one to that of another, and from the end of one back to that
// of another. They lie between there and `limit`.
[[nodiscard]] const char* skip(const char* at, std::size_t count, const char* limit);
[[nodiscard]] const char* skip_back(const char* end, std::size_t count, const char* limit);

inline constexpr std::size_t kListpackHeader = 6;
// What one takes without an element.
inline constexpr std::size_t kEmptyListpack = kListpackHeader + 1;
// The header has 32 bits for the size: none is made longer than this, as in redis.
inline constexpr std::size_t kLongestListpack = std::size_t{1} << 30;

// Bytes that are a sound listpack: made here, or found sound by `check_listpack`.
class Listpack {
 public:
  explicit Listpack(std::string_view bytes) : bytes_(bytes) {}

  // Walks where the header does not say.
  [[nodiscard]] std::size_t count() const;
  [[nodiscard]] bool empty() const { return bytes_.size() == kEmptyListpack; }

  // Places of elements; `end` is behind the last.
  [[nodiscard]] std::size_t begin() const { return kListpackHeader; }
  [[nodiscard]] std::size_t end() const { return bytes_.size() - 1; }
  [[nodiscard]] std::size_t next(std::size_t at) const { return at + size_at(bytes_.data() + at); }
  // Not of the first.
  [[nodiscard]] std::size_t previous(std::size_t at) const { return at - size_before(bytes_.data() + at); }
  // Counted from the end below zero; `end` where there is none.
  [[nodiscard]] std::size_t seek(std::int64_t index) const;
  [[nodiscard]] Element at(std::size_t place) const { return read_element(bytes_.data() + place); }

  // The first that is `wanted` of those at `from` and every `step` elements behind it; `end` where there is
  // none.
  [[nodiscard]] std::size_t find(std::size_t from, const Wanted& wanted, std::size_t step = 1) const;

  [[nodiscard]] std::string_view bytes() const { return bytes_; }

 private:
  std::string_view bytes_;
};

// Some bytes of a listpack replaced by others, whole elements both.
struct Splice {
  std::size_t at = 0;
  std::size_t removed = 0;    // bytes
  std::string_view inserted;  // by `append_element`
  int elements = 0;           // more than before, or fewer below zero

  [[nodiscard]] std::size_t size_after(std::size_t size) const { return size - removed + inserted.size(); }
};

// Carries one out in place. `bytes` has room for the larger of the two sizes; `size` is that before it.
void splice(char* bytes, std::size_t size, const Splice& change);
void splice(std::string& listpack, const Splice& change);

[[nodiscard]] std::string empty_listpack();
// Of elements made by `append_element`.
[[nodiscard]] std::string make_listpack(std::string_view elements, std::size_t count);

// Whether bytes from outside are a sound one. Null, or what is wrong with them. The number of elements is
// exact then.
[[nodiscard]] const char* check_listpack(std::string_view bytes);

// Each element ends with its own size, the backlen. For three sizes (strings of 16,378, 2,097,146 and
// 268,435,450 bytes) servers disagree on the backlen's width: Redis 8.8 and Valkey 9.1 use the minimal width,
// older servers pad it with one byte, and each misreads the other's form. All other functions in this file
// use the padded form. These accept both forms, and also bytes that have not been validated.
inline constexpr std::size_t kShortestAmbiguousText = 16378;
[[nodiscard]] bool has_ambiguous_backlen(const Element& element);
[[nodiscard]] bool has_ambiguous_backlen(std::string_view listpack);
// The result is `listpack` if nothing has to change, and otherwise points into `storage`.
[[nodiscard]] std::string_view with_padded_backlens(std::string_view listpack, std::string& storage);
[[nodiscard]] std::string_view with_minimal_backlens(std::string_view listpack, std::string& storage);

// Whether two of the elements are equal, of which only every `step`th is looked at: fields, not their values.
[[nodiscard]] bool has_twins(const Listpack& list, std::size_t step, std::uint64_t hash_seed);

}  // namespace skein::packed
