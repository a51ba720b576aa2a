// The types of values, and the ways to keep them: a row each.
//
// A value's type decides what its bytes mean. An entry (entry.h) only knows whether they are a number, bytes
// or an object of their own, and everybody else asks the rows: nothing switches on a type.
#pragma once

#include <array>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string_view>

#include <skein/base/builtin_modules.h>
#include <skein/base/double_text.h>

namespace skein {

class Entry;

// The core types have Redis's numbers, which DEBUG DIGEST mixes in. The type of a built-in module is
// kModuleTypeBit plus the module's index.
enum class ValueType : std::uint8_t { kString, kList, kSet, kZset, kHash, kStream = 6 };
inline constexpr unsigned kModuleTypeBit = 8;
static_assert(kBuiltinModules.size() <= kModuleTypeBit);

[[nodiscard]] constexpr bool is_module_type(ValueType type) {
  return (static_cast<unsigned>(type) & kModuleTypeBit) != 0;
}
// Requires is_module_type(type).
[[nodiscard]] constexpr ModuleIndex module_of(ValueType type) {
  return static_cast<unsigned>(type) % kModuleTypeBit;
}
[[nodiscard]] consteval ValueType module_value_type(std::string_view module) {
  return static_cast<ValueType>(kModuleTypeBit + find_module(&BuiltinModule::name, module).value());
}

// As TYPE answers.
[[nodiscard]] constexpr std::string_view name_of(ValueType type) {
  switch (type) {
    case ValueType::kString: return "string";
    case ValueType::kList: return "list";
    case ValueType::kSet: return "set";
    case ValueType::kZset: return "zset";
    case ValueType::kHash: return "hash";
    case ValueType::kStream: return "stream";
  }
  return kBuiltinModules[module_of(type)].type_name;
}
// The inverse of name_of(), which ignores case.
[[nodiscard]] std::optional<ValueType> parse_type_name(std::string_view name);

// An encoding is the first byte of an entry: the type in bits 0 to 3, a number within that type in bits 4 to
// 6, and a flag for a value whose fields expire.
inline constexpr unsigned kExpiringFieldsBit = 0x80;
// A hash with this bit in its number is a listpack whose names are coded (see packed/field_names.h).
inline constexpr unsigned kCodedNamesBit = 0x40;
[[nodiscard]] constexpr std::uint8_t encoding_byte(ValueType type, unsigned number) {
  return static_cast<std::uint8_t>(static_cast<unsigned>(type) | number << 4);
}

enum class Encoding : std::uint8_t {
  kInt = encoding_byte(ValueType::kString, 0),
  kEmbstr = encoding_byte(ValueType::kString, 1),
  kRaw = encoding_byte(ValueType::kString, 2),
  kPackedHash = encoding_byte(ValueType::kHash, 0),
  kHashTable = encoding_byte(ValueType::kHash, 1),
  // A listpack that has had an element above hash-max-listpack-value. Clients and files see a table.
  kWideHash = encoding_byte(ValueType::kHash, 2),
  kIntset = encoding_byte(ValueType::kSet, 0),
  kPackedSet = encoding_byte(ValueType::kSet, 1),
  kSetTable = encoding_byte(ValueType::kSet, 2),
  kPackedZset = encoding_byte(ValueType::kZset, 0),
  kZsetTree = encoding_byte(ValueType::kZset, 1),
  kPackedList = encoding_byte(ValueType::kList, 0),
  kListBuffers = encoding_byte(ValueType::kList, 1),
  kStream = encoding_byte(ValueType::kStream, 0),
  kExpiringPackedHash = kPackedHash | kExpiringFieldsBit,
  kExpiringHashTable = kHashTable | kExpiringFieldsBit,
  kCodedPackedHash = kPackedHash | kCodedNamesBit,
  kCodedWideHash = kWideHash | kCodedNamesBit,
  kCodedExpiringPackedHash = kExpiringPackedHash | kCodedNamesBit,
};

// These two require an encoding of a core type.
[[nodiscard]] constexpr bool has_coded_names(Encoding encoding) {
  return (static_cast<unsigned>(encoding) & kCodedNamesBit) != 0;
}
[[nodiscard]] constexpr Encoding with_coded_names(Encoding encoding, bool are_coded) {
  return static_cast<Encoding>((static_cast<unsigned>(encoding) & ~kCodedNamesBit) |
                               (are_coded ? kCodedNamesBit : 0));
}

// A built-in module declares its encodings in its own folder with this function. `number` is below 8.
[[nodiscard]] constexpr Encoding encoding_in(ValueType type, unsigned number) {
  return static_cast<Encoding>(encoding_byte(type, number));
}
[[nodiscard]] constexpr ValueType type_of_encoding(Encoding encoding) {
  return static_cast<ValueType>(static_cast<unsigned>(encoding) & 15);
}

// Takes what a value consists of, for DEBUG DIGEST.
class ValueDigest {
 public:
  virtual ~ValueDigest() = default;
  // Where the order of parts counts.
  virtual void mix(std::string_view part) = 0;
  // Where it does not: an element, of one part or several.
  virtual void add_element(std::initializer_list<std::string_view> parts) = 0;
  // A field with its value that has an expiry; when it expires does not count.
  virtual void add_expiring_field(std::string_view field, std::string_view value) {
    add_element({field, value, "expires"});
  }
  [[nodiscard]] virtual DoubleFormat score_format() const { return DoubleFormat::kSeventeenDigits; }
};

struct EncodingRow {
  Encoding encoding;
  std::string_view word;  // as OBJECT ENCODING answers
  void (*digest)(const Entry& entry, ValueDigest& digest);
};

void digest_string(const Entry& entry, ValueDigest& digest);  // string_entry.cc
void digest_hash(const Entry& entry, ValueDigest& digest);    // hash_entry.cc
void digest_set(const Entry& entry, ValueDigest& digest);     // set_entry.cc
void digest_zset(const Entry& entry, ValueDigest& digest);    // zset_entry.cc
void digest_list(const Entry& entry, ValueDigest& digest);    // list_entry.cc
void digest_stream(const Entry& entry, ValueDigest& digest);  // stream_entry.cc

// The encodings of the core types.
inline constexpr std::array kEncodings{
    EncodingRow{Encoding::kInt, "int", digest_string},
    EncodingRow{Encoding::kEmbstr, "embstr", digest_string},
    EncodingRow{Encoding::kRaw, "raw", digest_string},
    EncodingRow{Encoding::kPackedHash, "listpack", digest_hash},
    EncodingRow{Encoding::kHashTable, "hashtable", digest_hash},
    EncodingRow{Encoding::kWideHash, "hashtable", digest_hash},
    EncodingRow{Encoding::kIntset, "intset", digest_set},
    EncodingRow{Encoding::kPackedSet, "hashtable", digest_set},
    EncodingRow{Encoding::kSetTable, "hashtable", digest_set},
    EncodingRow{Encoding::kPackedZset, "listpack", digest_zset},
    EncodingRow{Encoding::kZsetTree, "skiplist", digest_zset},
    EncodingRow{Encoding::kPackedList, "quicklist", digest_list},
    EncodingRow{Encoding::kListBuffers, "quicklist", digest_list},
    EncodingRow{Encoding::kStream, "stream", digest_stream},
    EncodingRow{Encoding::kExpiringPackedHash, "listpackex", digest_hash},
    EncodingRow{Encoding::kExpiringHashTable, "hashtable", digest_hash},
    EncodingRow{Encoding::kCodedPackedHash, "listpack", digest_hash},
    EncodingRow{Encoding::kCodedWideHash, "hashtable", digest_hash},
    EncodingRow{Encoding::kCodedExpiringPackedHash, "listpackex", digest_hash},
};

inline constexpr auto kEncodingIndexes = [] {
  std::array<std::uint8_t, 256> indexes{};
  for (std::size_t i = 0; i < kEncodings.size(); ++i)
    indexes[static_cast<std::size_t>(kEncodings[i].encoding)] = static_cast<std::uint8_t>(i);
  return indexes;
}();

// Requires an encoding of a core type.
[[nodiscard]] constexpr const EncodingRow& row_of(Encoding encoding) {
  return kEncodings[kEncodingIndexes[static_cast<std::size_t>(encoding)]];
}

// Returns whether clients and files see the value as one listpack.
[[nodiscard]] constexpr bool is_listpack(Encoding encoding) {
  return encoding == Encoding::kPackedHash || encoding == Encoding::kCodedPackedHash ||
         encoding == Encoding::kPackedZset;
}

// As OBJECT ENCODING answers.
[[nodiscard]] constexpr std::string_view name_of(Encoding encoding) {
  return is_module_type(type_of_encoding(encoding)) ? "raw" : row_of(encoding).word;
}

}  // namespace skein
