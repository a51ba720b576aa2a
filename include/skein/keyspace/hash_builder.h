// Builds a hash with expiring fields in linear time, for loading it from an RDB file or a DUMP payload.
//
// HashEditor would search the whole listpack and move all expiry times for each field. This class appends to
// a buffer instead, and switches to HashEditor when the hash becomes a table or a field may be a duplicate.
#pragma once

#include <string>
#include <unordered_set>
#include <vector>

#include <skein/keyspace/hash_entry.h>

namespace skein {

class HashBuilder {
 public:
  // `rules` must outlive the builder.
  explicit HashBuilder(const ValueRules& rules) : rules_(rules) {}

  // Adds a field. If the field was added before, overwrites its value and expiry and returns false. All calls
  // must pass the same key.
  bool put(std::string_view key, std::string_view field, std::string_view value,
           std::optional<UnixMillis> expiry);
  // Returns the completed hash, or null if no field was added. The builder cannot be used afterwards.
  [[nodiscard]] OwnedEntry finish(std::string_view key);

 private:
  [[nodiscard]] bool fits_listpack(std::string_view field, std::string_view value) const;

  const ValueRules& rules_;
  NameCoder names_;
  std::string elements_;
  std::vector<packed::FieldTime> times_;
  std::unordered_set<std::uint64_t> field_hashes_;
  OwnedEntry entry_;  // It is null while the fields are in `elements_`.
};

}  // namespace skein
