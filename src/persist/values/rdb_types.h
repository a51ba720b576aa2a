// The value types of RDB files, one row each: its byte, its name, and who makes it: a function where it is
// one string, else a builder, of the parts it consists of. And how each encoding is written.
//
// A type that is not held here has a row, too. Where its shape is known its values are passed over and
// counted; else the first one ends the reading.
#pragma once

#include <memory>
#include <string_view>
#include <utility>

#include <skein/keyspace/entry.h>

#include "rdb_encoder.h"
#include "rdb_versions.h"
#include "value_reader.h"

namespace skein::rdb {

struct TypeRow {
  std::uint8_t type;
  std::string_view name;
  FromString from_string = nullptr;
  Shape shape = {};
  std::unique_ptr<ValueBuilder> (*make_builder)() = nullptr;
  bool is_held = true;

  [[nodiscard]] bool is_readable() const { return from_string != nullptr || make_builder != nullptr; }
};

// Type bytes are below this.
inline constexpr std::size_t kTypeBytes = 37;

// The row of a type, or null when no version of that lineage has such a type.
[[nodiscard]] const TypeRow* find_type(Lineage lineage, std::uint8_t type);

// The type byte that a value is written with, and the value behind it.
[[nodiscard]] std::uint8_t type_of(const Entry& entry);
void encode_value(Encoder& encoder, const Entry& entry);

// Writes the number of elements, and then the value's parts, which must have that many.
template <typename Write>
void write_elements(Encoder& encoder, const Entry& entry, std::size_t count, Write write) {
  encoder.length(count);
  write_parts(encoder.deferral(), entry, count, std::move(write));
}

// value_string.cc
[[nodiscard]] const char* make_string(const ValueTarget& target, const PartValue& string, Made& into);
void write_string(Encoder& encoder, const Entry& entry);

// value_hash.cc
[[nodiscard]] std::unique_ptr<ValueBuilder> make_hash_builder();
[[nodiscard]] const char* make_hash(const ValueTarget& target, const PartValue& listpack, Made& into);
[[nodiscard]] const char* make_hash_of_ziplist(const ValueTarget& target, const PartValue& ziplist,
                                               Made& into);
[[nodiscard]] const char* make_hash_of_zipmap(const ValueTarget& target, const PartValue& zipmap, Made& into);
void write_hash(Encoder& encoder, const Entry& entry);
void write_coded_hash(Encoder& encoder, const Entry& entry);

// value_set.cc
[[nodiscard]] std::unique_ptr<ValueBuilder> make_set_builder();
[[nodiscard]] const char* make_set(const ValueTarget& target, const PartValue& intset, Made& into);
[[nodiscard]] const char* make_set_of_listpack(const ValueTarget& target, const PartValue& listpack,
                                               Made& into);
void write_set(Encoder& encoder, const Entry& entry);

// value_list.cc
[[nodiscard]] std::unique_ptr<ValueBuilder> make_list_builder();
[[nodiscard]] std::unique_ptr<ValueBuilder> make_list_of_ziplists_builder();
[[nodiscard]] std::unique_ptr<ValueBuilder> make_list_of_listpacks_builder();
[[nodiscard]] const char* make_list_of_ziplist(const ValueTarget& target, const PartValue& ziplist,
                                               Made& into);
void write_list(Encoder& encoder, const Entry& entry);

// value_zset.cc
[[nodiscard]] std::unique_ptr<ValueBuilder> make_old_zset_builder();
[[nodiscard]] std::unique_ptr<ValueBuilder> make_zset_builder();
[[nodiscard]] const char* make_zset(const ValueTarget& target, const PartValue& listpack, Made& into);
[[nodiscard]] const char* make_zset_of_ziplist(const ValueTarget& target, const PartValue& ziplist,
                                               Made& into);
void write_zset(Encoder& encoder, const Entry& entry);

// value_module.cc
[[nodiscard]] std::unique_ptr<ValueBuilder> make_module_builder();
void write_module_value(Encoder& encoder, const Entry& entry);
// Returns the unpacked size of the value's compressed strings, as far as the value can be read.
[[nodiscard]] std::size_t measure_module_value(std::string_view bytes);

// value_string.cc; of every value that is kept as it is written
void write_packed(Encoder& encoder, const Entry& entry);

}  // namespace skein::rdb
