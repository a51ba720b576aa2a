// Redis's intset format: a u32 element width (2, 4 or 8), a u32 count, and the sorted integers, all
// little-endian.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>
#include <string>
#include <string_view>

namespace skein::packed {

inline constexpr std::size_t kIntsetHeader = 8;

// A read-only view of a valid intset. Untrusted bytes must pass check_intset first.
class Intset {
 public:
  explicit Intset(std::string_view bytes);

  [[nodiscard]] std::size_t count() const { return count_; }
  [[nodiscard]] std::int64_t at(std::size_t index) const {
    const char* const address = numbers_ + index * width_;
    return width_ == 2   ? number_at<std::int16_t>(address)
           : width_ == 4 ? number_at<std::int32_t>(address)
                         : number_at<std::int64_t>(address);
  }
  struct Found {
    std::size_t index;  // The number's index, or its insertion point if it is missing.
    bool exists;
  };
  [[nodiscard]] Found find(std::int64_t number) const;
  [[nodiscard]] bool has(std::int64_t number) const { return find(number).exists; }

 private:
  template <typename Number>
  static std::int64_t number_at(const char* address) {
    Number number;
    std::memcpy(&number, address, sizeof number);
    return number;
  }

  const char* numbers_;
  std::uint32_t width_;
  std::uint32_t count_;
};

[[nodiscard]] std::string empty_intset();
// `numbers` must be distinct and in ascending order.
[[nodiscard]] std::string make_intset(std::span<const std::int64_t> numbers);
// Returns false if the number was already in the set.
bool insert(std::string& intset, std::int64_t number);

// Returns the size in bytes that the intset needs to hold one more number.
[[nodiscard]] std::size_t size_with(std::string_view intset, std::int64_t number);
// Inserts a number at the index that Intset::find returned. The buffer must have size_with() bytes.
void insert_at(char* intset, std::size_t index, std::int64_t number);
// Removes a number and returns the intset's new size in bytes. The element width never shrinks.
[[nodiscard]] std::size_t erase_at(char* intset, std::size_t index);

// Validates an untrusted intset. Returns an error message, or null if it is valid.
[[nodiscard]] const char* check_intset(std::string_view bytes);

}  // namespace skein::packed
