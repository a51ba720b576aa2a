// The types of values, and the ways to keep them: a row each.
//
// A value's type decides what its bytes mean. An entry (entry.h) only knows whether they are a number, bytes
// or an object of their own, and everybody else asks the rows: nothing switches on a type.
#pragma once

#include <skein/base/double_text.h>
#include <array>
#include <cstdint>
#include <initializer_list>
#include <string_view>

namespace skein {

class Entry;

// With redis's numbers, which DEBUG DIGEST mixes in.
enum class ValueType : std::uint8_t { kString, kList, kSet, kZset, kHash, kStream = 6 };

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
  return {};
}

// An entry has four bits for it.
enum class Encoding : std::uint8_t {
  kInt,
  kEmbstr,
  kRaw,
  kPackedHash,
  kHashTable,
  kIntset,
  kPackedSet,
  kSetTable,
  kPackedZset,
  kZsetTree,
  kPackedList,
  kListBuffers,
  kStream,
  // A hash while a field of it has an expiry. These come last: Entry tells them by one comparison.
  kExpiringPackedHash,
  kExpiringHashTable,
  kCount  // no encoding
};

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
  ValueType type;
  std::string_view word;  // as OBJECT ENCODING answers
  void (*digest)(const Entry& entry, ValueDigest& digest);
};

void digest_string(const Entry& entry, ValueDigest& digest);  // string_entry.cc
void digest_hash(const Entry& entry, ValueDigest& digest);    // hash_entry.cc
void digest_set(const Entry& entry, ValueDigest& digest);     // set_entry.cc
void digest_zset(const Entry& entry, ValueDigest& digest);    // zset_entry.cc
void digest_list(const Entry& entry, ValueDigest& digest);    // list_entry.cc
void digest_stream(const Entry& entry, ValueDigest& digest);  // stream_entry.cc

inline constexpr std::array kEncodings{
    EncodingRow{Encoding::kInt, ValueType::kString, "int", digest_string},
    EncodingRow{Encoding::kEmbstr, ValueType::kString, "embstr", digest_string},
    EncodingRow{Encoding::kRaw, ValueType::kString, "raw", digest_string},
    EncodingRow{Encoding::kPackedHash, ValueType::kHash, "listpack", digest_hash},
    EncodingRow{Encoding::kHashTable, ValueType::kHash, "hashtable", digest_hash},
    EncodingRow{Encoding::kIntset, ValueType::kSet, "intset", digest_set},
    EncodingRow{Encoding::kPackedSet, ValueType::kSet, "hashtable", digest_set},
    EncodingRow{Encoding::kSetTable, ValueType::kSet, "hashtable", digest_set},
    EncodingRow{Encoding::kPackedZset, ValueType::kZset, "listpack", digest_zset},
    EncodingRow{Encoding::kZsetTree, ValueType::kZset, "skiplist", digest_zset},
    EncodingRow{Encoding::kPackedList, ValueType::kList, "quicklist", digest_list},
    EncodingRow{Encoding::kListBuffers, ValueType::kList, "quicklist", digest_list},
    EncodingRow{Encoding::kStream, ValueType::kStream, "stream", digest_stream},
    EncodingRow{Encoding::kExpiringPackedHash, ValueType::kHash, "listpackex", digest_hash},
    EncodingRow{Encoding::kExpiringHashTable, ValueType::kHash, "hashtable", digest_hash},
};

[[nodiscard]] constexpr const EncodingRow& row_of(Encoding encoding) {
  return kEncodings[static_cast<std::size_t>(encoding)];
}

static_assert([] {
  for (std::size_t i = 0; i < kEncodings.size(); ++i) {
    if (static_cast<std::size_t>(kEncodings[i].encoding) != i) return false;
  }
  return kEncodings.size() == static_cast<std::size_t>(Encoding::kCount) && kEncodings.size() <= 16;
}());

}  // namespace skein
