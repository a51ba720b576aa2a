// Reads, edits and validates listpacks.
//
// The format is Redis's (u32 LE size, u16 LE count, elements, 0xFF), so listpacks are copied to and from RDB
// files and DUMP payloads directly. Elements are addressed by byte offset, and an edit invalidates the
// offsets after it.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <string>
#include <string_view>

namespace skein::packed {

// A decoded element. As in Redis, a string that parses as an integer is stored as an integer.
struct Element {
  using Scratch = std::array<char, 20>;

  std::string_view text;  // Points into the listpack. It is empty for an integer.
  std::int64_t number = 0;
  bool is_number = false;

  // Returns the element as a string. An integer is formatted into `scratch`.
  [[nodiscard]] std::string_view bytes(Scratch& scratch) const {
    return is_number ? write_number(scratch) : text;
  }

 private:
  std::string_view write_number(Scratch& scratch) const;
};

// A value to search for. It is parsed once, so that integer elements can be compared without formatting them.
class SearchValue {
 public:
  explicit SearchValue(std::string_view text);
  [[nodiscard]] bool is_number() const { return number_.has_value(); }
  [[nodiscard]] bool is(const Element& element) const {
    if (element.is_number) return number_ && *number_ == element.number;
    // Names often share a prefix, so the last byte rules out most of them without a call to memcmp.
    return element.text.size() == text_.size() &&
           (text_.empty() || (element.text.back() == text_.back() && element.text == text_));
  }

 private:
  friend class Listpack;

  std::string_view text_;
  std::optional<std::int64_t> number_;
};

// element_size returns an element's encoded size, and append_element appends its encoding to `to`.
[[nodiscard]] std::size_t element_size(std::string_view text);
void append_element(std::string& to, std::string_view text);
void append_element(std::string& to, std::int64_t number);
// Encodes an element at `to`, which must have space for element_size(text) bytes.
void write_element(char* to, std::string_view text);

namespace detail {
// The slow paths of read_element, size_at and size_before. These paths handle every element encoding.
[[nodiscard, gnu::pure]] Element read_any_element(const char* at);
[[nodiscard, gnu::pure]] std::size_t any_size_at(const char* at);
[[nodiscard, gnu::pure]] std::size_t any_size_before(const char* end);
}  // namespace detail

// read_element decodes the element at `at`, and size_at returns its encoded size. size_before returns the
// encoded size of the element that ends at `end`. None of them validates the element. The common cases,
// strings of under 64 bytes and small integers, are handled inline.
[[nodiscard]] inline Element read_element(const char* at) {
  const auto first = static_cast<std::uint8_t>(*at);
  if ((first & 0xc0) == 0x80) [[likely]]
    return {.text = {at + 1, first & 0x3fU}};
  if (first < 0x80) return {.number = first, .is_number = true};
  return detail::read_any_element(at);
}
[[nodiscard]] inline std::size_t size_at(const char* at) {
  const auto first = static_cast<std::uint8_t>(*at);
  if ((first & 0xc0) == 0x80) [[likely]]
    return 2 + (first & 0x3fU);
  if (first < 0xe0) return 2U + (first >> 7U);
  return detail::any_size_at(at);
}
[[nodiscard]] inline std::size_t size_before(const char* end) {
  const auto last = static_cast<std::uint8_t>(end[-1]);
  if (last < 0x80) [[likely]]
    return std::size_t{last} + 1;
  return detail::any_size_before(end);
}

// Skip `count` elements forwards from `at`, or backwards from `end`. `limit` is the buffer's boundary in that
// direction, and the elements must lie within it.
[[nodiscard]] const char* skip(const char* at, std::size_t count, const char* limit);
[[nodiscard]] const char* skip_back(const char* end, std::size_t count, const char* limit);

inline constexpr std::size_t kListpackHeader = 6;
// The size in bytes of an empty listpack.
inline constexpr std::size_t kEmptyListpack = kListpackHeader + 1;
// As in Redis, listpacks are limited to 1 GiB, so that the 32-bit size in the header cannot overflow.
inline constexpr std::size_t kMaxListpackBytes = std::size_t{1} << 30;

// A read-only view of a valid listpack. Untrusted bytes must pass check_listpack first.
class Listpack {
 public:
  explicit Listpack(std::string_view bytes) : bytes_(bytes) {}

  // Takes linear time if the count has overflowed the header's 16-bit field.
  [[nodiscard]] std::size_t count() const;
  [[nodiscard]] bool empty() const { return bytes_.size() == kEmptyListpack; }

  // These functions return byte offsets of elements. end() is the offset just after the last element.
  [[nodiscard]] std::size_t begin() const { return kListpackHeader; }
  [[nodiscard]] std::size_t end() const { return bytes_.size() - 1; }
  [[nodiscard]] std::size_t next(std::size_t at) const { return at + size_at(bytes_.data() + at); }
  // `at` must not be begin().
  [[nodiscard]] std::size_t previous(std::size_t at) const { return at - size_before(bytes_.data() + at); }
  // Returns the offset of element `index`, or end() if it is out of range. A negative index counts from the
  // tail.
  [[nodiscard]] std::size_t seek(std::int64_t index) const;
  [[nodiscard]] Element at(std::size_t offset) const { return read_element(bytes_.data() + offset); }

  // Compares every `step`th element, starting at offset `from`. Returns the offset of the first match, or
  // end().
  [[nodiscard]] std::size_t find(std::size_t from, const SearchValue& wanted, std::size_t step = 1) const;

  [[nodiscard]] std::string_view bytes() const { return bytes_; }

 private:
  std::string_view bytes_;
};

// An edit that replaces a range of whole listpack elements with other elements.
struct Splice {
  std::size_t at = 0;
  std::size_t removed = 0;    // The number of bytes to remove.
  std::string_view inserted;  // The new elements, encoded by append_element.
  int elements = 0;           // The change in the element count, which may be negative.

  [[nodiscard]] std::size_t size_after(std::size_t size) const { return size - removed + inserted.size(); }
};

// Applies `change` in place to a listpack of `size` bytes. The buffer must be large enough for both the old
// and the new size.
void splice(char* bytes, std::size_t size, const Splice& change);
void splice(std::string& listpack, const Splice& change);

[[nodiscard]] std::string empty_listpack();
// Builds a listpack from `count` elements that were encoded by append_element.
[[nodiscard]] std::string make_listpack(std::string_view elements, std::size_t count);

// Validates an untrusted listpack, including its element count. Returns an error message, or null if it is
// valid.
[[nodiscard]] const char* check_listpack(std::string_view bytes);

// The steps of check_listpack, for a caller that reads the elements in the same pass.
class ListpackChecker {
 public:
  explicit ListpackChecker(std::string_view bytes);
  // Returns whether the end or an error has been reached.
  [[nodiscard]] bool is_done() const { return at_ == end_; }
  // Returns the start of the next element, or null if there is none or it is invalid.
  const char* next();
  // Validates the rest, and returns the result of check_listpack.
  [[nodiscard]] const char* finish();

 private:
  const char* header_;
  const char* at_ = nullptr;
  const char* end_ = nullptr;
  const char* problem_ = nullptr;
  std::size_t count_ = 0;
};

// Each element ends with its own size, the backlen. For strings of 16,378, 2,097,146 and 268,435,450 bytes,
// the backlen's width is ambiguous. Redis 8.8 and Valkey 9.1 write a minimal form, and older servers write a
// form padded by one byte. Each misreads the other's form. has_ambiguous_backlen and the with_*_backlens
// functions accept both forms, even in unvalidated bytes. All other functions in this file use the padded
// form.
inline constexpr std::size_t kShortestAmbiguousText = 16378;
[[nodiscard]] bool has_ambiguous_backlen(const Element& element);
[[nodiscard]] bool has_ambiguous_backlen(std::string_view listpack);
// These functions convert every ambiguous backlen to the padded or the minimal form. If nothing has to
// change, they return `listpack`. Otherwise the result points into `storage`.
[[nodiscard]] std::string_view with_padded_backlens(std::string_view listpack, std::string& storage);
[[nodiscard]] std::string_view with_minimal_backlens(std::string_view listpack, std::string& storage);

// Returns whether there are duplicates among every `step`th element. A step of 2 checks hash fields and skips
// their values.
[[nodiscard]] bool has_duplicates(const Listpack& list, std::size_t step, std::uint64_t hash_seed);

}  // namespace skein::packed
