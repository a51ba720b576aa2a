// The process's dictionary of common hash field names, and the listpacks that refer to it.
//
// In a *coded* listpack, a field name that is an integer is the ID of a dictionary name. Such a listpack
// therefore has no numeric names. Its other names are text, and one of them may have entered the dictionary
// since it was stored. Coded listpacks never leave the process.
//
// Names are never removed, and all functions may be called from any thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <skein/keyspace/packed/listpack.h>

namespace skein::packed {

// The IDs are the integers that take at most three bytes in a listpack.
inline constexpr std::size_t kMaxFieldNames = 4096;
// The listpack element of the longest name fills a cache line.
inline constexpr std::size_t kLongestFieldName = 62;
// A name enters the dictionary when it has been added to this many keys.
inline constexpr unsigned kKeysPerFieldName = 32;
inline constexpr int kNoFieldName = -1;

namespace detail {
struct alignas(64) FieldNameElement {
  char bytes[kLongestFieldName + 2];
};
extern std::array<FieldNameElement, kMaxFieldNames> field_name_elements;
}  // namespace detail

// Returns the ID in the name element at `at` of a coded listpack, or kNoFieldName for text.
[[nodiscard]] inline int id_at(const char* at) {
  const auto first = static_cast<std::uint8_t>(*at);
  if (first < 0x80) return first;
  return (first & 0xf0) == 0xc0 ? (first & 0x0f) << 8 | static_cast<std::uint8_t>(at[1]) : kNoFieldName;
}

// Returns the name for an ID. The view stays valid forever.
[[nodiscard]] inline std::string_view field_name(std::int64_t id) {
  const char* const element = detail::field_name_elements[static_cast<std::size_t>(id)].bytes;
  return {element + 1, static_cast<std::uint8_t>(*element) & 0x3fU};
}

// Returns the name at offset `at` of a listpack.
[[nodiscard]] inline std::string_view name_at(const Listpack& list, std::size_t at, bool is_coded,
                                              Element::Scratch& scratch) {
  const Element name = list.at(at);
  return is_coded && name.is_number ? field_name(name.number) : name.bytes(scratch);
}

// Returns the ID of a name that is being added to the hash `key`, or kNoFieldName. It counts that use, so the
// name may enter the dictionary now. Requires a name that is not numeric.
[[nodiscard]] int use_field_name(std::string_view name, std::string_view key);

// Like Listpack::find with a step of 2, for a coded listpack. Its speed does not depend on the other names in
// the dictionary.
[[nodiscard]] std::size_t find_coded(const Listpack& list, std::size_t from, std::string_view name);

[[nodiscard]] bool has_numeric_name(const Listpack& plain);
// Returns the coded form of the plain listpack of the hash `key`, in `storage`. Returns an empty view if it
// has a numeric name, or none that is in the dictionary.
[[nodiscard]] std::string_view code_names(const Listpack& plain, std::string_view key, std::string& storage);
// Returns the plain form of a coded listpack, in `storage`.
[[nodiscard]] std::string_view decode_names(const Listpack& coded, std::string& storage);
[[nodiscard]] std::size_t decoded_size(const Listpack& coded);

}  // namespace skein::packed
