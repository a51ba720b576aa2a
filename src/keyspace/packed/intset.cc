#include <skein/keyspace/packed/intset.h>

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
  std::memcpy(numbers + index * width, &n, width);
}

// Widens all elements in place. It works backwards, so that no element is overwritten before it is read.
void widen(std::string& intset, std::size_t width, std::size_t wider, std::size_t count) {
  intset.resize(kIntsetHeader + count * wider);
  char* numbers = intset.data() + kIntsetHeader;
  for (std::size_t i = count; i-- > 0;) store_number(numbers, i, wider, load_number(numbers, i, width));
  store(intset.data(), static_cast<std::uint32_t>(wider));
}

}  // namespace

Intset::Intset(std::string_view bytes)
    : numbers_(bytes.data() + kIntsetHeader),
      width_(load<std::uint32_t>(bytes.data())),
      count_(load<std::uint32_t>(bytes.data() + 4)) {}

Intset::Found Intset::find(std::int64_t number) const {
  std::size_t from = 0;
  std::size_t to = count();
  while (from < to) {
    const std::size_t middle = from + (to - from) / 2;
    const std::int64_t there = at(middle);
    if (there == number) return {middle, true};
    if (there < number) {
      from = middle + 1;
    } else {
      to = middle;
    }
  }
  return {from, false};
}

std::string empty_intset() {
  std::string bytes(kIntsetHeader, '\0');
  store<std::uint32_t>(bytes.data(), 2);
  return bytes;
}

bool insert(std::string& intset, std::int64_t number) {
  const auto [index, exists] = Intset(intset).find(number);
  if (exists) return false;
  const std::size_t count = Intset(intset).count();
  std::size_t width = load<std::uint32_t>(intset.data());
  if (width_for(number) > width) {
    widen(intset, width, width_for(number), count);
    width = width_for(number);
  }
  intset.insert(kIntsetHeader + index * width, width, '\0');
  store_number(intset.data() + kIntsetHeader, index, width, number);
  store(intset.data() + 4, static_cast<std::uint32_t>(count + 1));
  return true;
}

bool erase(std::string& intset, std::int64_t number) {
  const auto [index, exists] = Intset(intset).find(number);
  if (!exists) return false;
  const std::size_t width = load<std::uint32_t>(intset.data());
  intset.erase(kIntsetHeader + index * width, width);
  store(intset.data() + 4, static_cast<std::uint32_t>(Intset(intset).count() - 1));
  return true;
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
