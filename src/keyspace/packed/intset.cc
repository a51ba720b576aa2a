#include <skein/keyspace/packed/intset.h>

#include <algorithm>
#include <cstring>

#include "bytes.h"

namespace skein::packed {

namespace {

std::size_t width_for(std::int64_t n) {
  if (n >= INT16_MIN && n <= INT16_MAX) return 2;
  return n >= INT32_MIN && n <= INT32_MAX ? 4 : 8;
}

std::int64_t load_number(const char* numbers, std::size_t index, std::size_t width) {
  return load_signed(numbers + index * width, width);
}

void store_number(char* numbers, std::size_t index, std::size_t width, std::int64_t n) {
  char* const at = numbers + index * width;
  if (width == 2) return store(at, static_cast<std::int16_t>(n));
  width == 4 ? store(at, static_cast<std::int32_t>(n)) : store(at, n);
}

// A binary search that does not branch on its comparisons, because the CPU could not predict them.
template <typename Number>
Intset::Found search_numbers(const char* numbers, std::size_t count, std::int64_t wanted) {
  const auto at = [numbers](std::size_t index) { return load<Number>(numbers + index * sizeof(Number)); };
  if (count == 0 || at(count - 1) < wanted) return {count, false};
  std::size_t from = 0;
  for (; count > 1; count -= count / 2)
    from += count / 2 * static_cast<std::size_t>(at(from + count / 2 - 1) < wanted);
  return {from, at(from) == wanted};
}

}  // namespace

Intset::Intset(std::string_view bytes)
    : numbers_(bytes.data() + kIntsetHeader),
      width_(load<std::uint32_t>(bytes.data())),
      count_(load<std::uint32_t>(bytes.data() + 4)) {}

Intset::Found Intset::find(std::int64_t number) const {
  if (width_ == 2) return search_numbers<std::int16_t>(numbers_, count_, number);
  if (width_ == 4) return search_numbers<std::int32_t>(numbers_, count_, number);
  return search_numbers<std::int64_t>(numbers_, count_, number);
}

std::string empty_intset() {
  std::string bytes(kIntsetHeader, '\0');
  store<std::uint32_t>(bytes.data(), 2);
  return bytes;
}

std::string make_intset(std::span<const std::int64_t> numbers) {
  if (numbers.empty()) return empty_intset();
  const std::size_t width = std::max(width_for(numbers.front()), width_for(numbers.back()));
  std::string bytes(kIntsetHeader + numbers.size() * width, '\0');
  char* const data = bytes.data();
  store(data, static_cast<std::uint32_t>(width));
  store(data + 4, static_cast<std::uint32_t>(numbers.size()));
  for (std::size_t i = 0; i < numbers.size(); ++i) store_number(data + kIntsetHeader, i, width, numbers[i]);
  return bytes;
}

bool insert(std::string& intset, std::int64_t number) {
  const auto [index, exists] = Intset(intset).find(number);
  if (exists) return false;
  intset.resize(size_with(intset, number));
  insert_at(intset.data(), index, number);
  return true;
}

std::size_t size_with(std::string_view intset, std::int64_t number) {
  const std::size_t width = load<std::uint32_t>(intset.data());
  return kIntsetHeader + (Intset(intset).count() + 1) * std::max(width, width_for(number));
}

void insert_at(char* intset, std::size_t index, std::int64_t number) {
  const std::size_t old_width = load<std::uint32_t>(intset);
  const std::size_t width = std::max(old_width, width_for(number));
  const std::size_t count = load<std::uint32_t>(intset + 4);
  char* const numbers = intset + kIntsetHeader;
  if (width > old_width) {
    // Widen from the end, so that no element is overwritten before it is read.
    for (std::size_t i = count; i-- > 0;) store_number(numbers, i, width, load_number(numbers, i, old_width));
    store(intset, static_cast<std::uint32_t>(width));
  }
  std::memmove(numbers + (index + 1) * width, numbers + index * width, (count - index) * width);
  store_number(numbers, index, width, number);
  store(intset + 4, static_cast<std::uint32_t>(count + 1));
}

std::size_t erase_at(char* intset, std::size_t index) {
  const std::size_t width = load<std::uint32_t>(intset);
  const std::size_t count = load<std::uint32_t>(intset + 4) - 1;
  char* const at = intset + kIntsetHeader + index * width;
  std::memmove(at, at + width, (count - index) * width);
  store(intset + 4, static_cast<std::uint32_t>(count));
  return kIntsetHeader + count * width;
}

const char* check_intset(std::string_view bytes) {
  if (bytes.size() < kIntsetHeader) return "an intset that is too short for its header";
  const std::uint32_t width = load<std::uint32_t>(bytes.data());
  if (width != 2 && width != 4 && width != 8) return "an intset has an invalid integer width";
  const std::uint64_t count = load<std::uint32_t>(bytes.data() + 4);
  if (bytes.size() != kIntsetHeader + count * width) return "an intset has a wrong element count";
  if (count == 0) return "an intset without elements";
  const Intset set(bytes);
  for (std::size_t i = 1; i < count; ++i) {
    if (set.at(i - 1) >= set.at(i)) return "an intset that is not sorted";
  }
  return nullptr;
}

}  // namespace skein::packed
