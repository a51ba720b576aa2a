// The packed form of a JSON value: a header with its form and its size in bytes, followed by the payload.
// It exists only in memory and is trusted. See src/modules/json/README.md.
#pragma once

#include <array>
#include <bit>
#include <cstdint>
#include <cstring>

namespace skein::json {

static_assert(std::endian::native == std::endian::little);

enum class Form : std::uint8_t {
  kNull,
  kFalse,
  kTrue,
  kInteger,        // 0 to 8 bytes in two's complement.
  kUnsigned,       // An integer above INT64_MAX.
  kReal,           // A float or a double.
  kPlainString,    // UTF-8 that can be printed as it is.
  kEscapedString,  // UTF-8 with a character that must be escaped when it is printed.
  // Each of the three forms of arrays can hold the elements of those before it.
  kFloats,   // Four bytes per element, without headers.
  kDoubles,  // Eight bytes per element, without headers.
  kArray,    // Packed values.
  kObject,   // Packed names and values in turns.
  kNode,     // A container in the tree form.
};

inline constexpr std::size_t kMaxHeader = 9;

// For each form, the number of payload sizes, from 0 up, that have their own tag. Four more tags per form say
// that the size follows in 1, 2, 4 or 8 bytes.
inline constexpr std::array<std::uint8_t, 13> kShortSizes{1, 1, 1, 9, 0, 9, 72, 0, 0, 0, 40, 64, 5};

struct TagTable {
  struct alignas(4) Tag {
    Form form;
    std::uint8_t size;
    std::uint8_t size_bytes;
  };
  std::array<Tag, 256> tags{};
  std::array<std::uint8_t, kShortSizes.size()> first_tag{};
};

inline constexpr TagTable kTagTable = [] {
  TagTable table;
  std::size_t tag = 0;
  for (std::size_t i = 0; i < kShortSizes.size(); ++i) {
    const auto form = static_cast<Form>(i);
    table.first_tag[i] = static_cast<std::uint8_t>(tag);
    for (std::uint8_t size = 0; size < kShortSizes[i]; ++size) table.tags[tag++] = {form, size, 0};
    for (std::uint8_t bytes = 1; bytes <= 8; bytes *= 2) table.tags[tag++] = {form, 0, bytes};
  }
  return table;
}();

template <typename T>
[[nodiscard]] T load_as(const char* at) {
  T value;
  std::memcpy(&value, at, sizeof value);
  return value;
}

[[nodiscard]] inline std::uint64_t load_unsigned(const char* at, std::size_t bytes) {
  std::uint64_t value = 0;
  while (bytes > 0) value = value << 8 | static_cast<std::uint8_t>(at[--bytes]);
  return value;
}

// A header is always the shortest possible, so its position follows from the payload's.
[[nodiscard]] inline std::size_t header_size(Form form, std::size_t size) {
  if (size < kShortSizes[static_cast<std::size_t>(form)]) return 1;
  return size <= UINT8_MAX ? 2 : size <= UINT16_MAX ? 3 : size <= UINT32_MAX ? 5 : kMaxHeader;
}

// Returns the end of the header.
inline char* write_header(char* at, Form form, std::size_t size) {
  const auto row = static_cast<std::size_t>(form);
  const std::size_t bytes = header_size(form, size) - 1;
  *at++ = static_cast<char>(kTagTable.first_tag[row] +
                            (bytes == 0 ? size : kShortSizes[row] + std::countr_zero(bytes)));
  for (std::size_t i = 0; i < bytes; ++i) *at++ = static_cast<char>(size >> 8 * i);
  return at;
}

// Returns the size of an element in an array without headers, or 0 for any other form.
[[nodiscard]] constexpr std::size_t element_size(Form form) {
  return form == Form::kFloats ? sizeof(float) : form == Form::kDoubles ? sizeof(double) : 0;
}

}  // namespace skein::json
