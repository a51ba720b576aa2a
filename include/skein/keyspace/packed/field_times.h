// The field expiry times of a small hash, stored directly after its listpack.
//
// The listpack has the same format as without TTLs, so the same code reads it. It is followed by a u32
// listpack offset and an i64 time for each field with a TTL, sorted by offset. The earliest time is repeated
// at the end, because every lookup of the key needs it.
#pragma once

#include <cstdint>
#include <cstring>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include <skein/base/time.h>
#include <skein/keyspace/packed/listpack.h>

namespace skein::packed {

struct FieldTime {
  std::size_t offset = 0;  // The offset of the field's name in the listpack.
  UnixMillis expiry;
};

class FieldTimes {
 public:
  static constexpr std::size_t kRecordBytes = 12;  // The encoded size of one offset and expiry time.

  FieldTimes() = default;
  // `bytes` is a listpack, optionally followed by expiry times.
  explicit FieldTimes(std::string_view bytes) {
    std::uint32_t listpack = 0;
    std::memcpy(&listpack, bytes.data(), sizeof listpack);
    bytes_ = bytes.substr(listpack);
  }

  [[nodiscard]] std::size_t size() const { return bytes_.size() / kRecordBytes; }
  [[nodiscard]] std::size_t bytes() const { return bytes_.size(); }
  [[nodiscard]] FieldTime at(std::size_t index) const {
    std::uint32_t offset = 0;
    std::memcpy(&offset, bytes_.data() + index * kRecordBytes, sizeof offset);
    return {offset, time_at(index * kRecordBytes + sizeof offset)};
  }
  // Requires size() > 0.
  [[nodiscard]] UnixMillis earliest() const { return time_at(bytes_.size() - sizeof(UnixMillis)); }
  [[nodiscard]] std::optional<UnixMillis> find(std::size_t offset) const;
  // Returns the index of the first time whose field is at or after `offset`.
  [[nodiscard]] std::size_t lower_bound(std::size_t offset) const;

  [[nodiscard]] static std::size_t bytes_for(std::size_t count) {
    return count == 0 ? 0 : count * kRecordBytes + sizeof(UnixMillis);
  }
  // Appends `times` to a listpack.
  static void append(std::string& listpack, std::span<const FieldTime> times);
  // Removes the time at `index` if `removes` is set, and inserts `time` there if it is given. `size` covers
  // the listpack and its existing times. The buffer must be large enough for both the old and the new size.
  static void replace(char* bytes, std::size_t size, std::size_t index, bool removes,
                      std::optional<FieldTime> time);
  // Corrects the header and the offsets after `change` was applied to a listpack together with its times.
  // `size` is their new total size, and `listpack` is the new size of the listpack alone.
  static void after_splice(char* bytes, std::size_t size, std::size_t listpack, const Splice& change);

 private:
  [[nodiscard]] UnixMillis time_at(std::size_t offset) const {
    std::int64_t time = 0;
    std::memcpy(&time, bytes_.data() + offset, sizeof time);
    return {time};
  }

  std::string_view bytes_;
};

}  // namespace skein::packed
