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
#include <string_view>
#include <vector>

#include <skein/base/time.h>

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
  [[nodiscard]] std::vector<FieldTime> all() const;

  [[nodiscard]] static std::size_t bytes_for(std::size_t count) {
    return count == 0 ? 0 : count * kRecordBytes + sizeof(UnixMillis);
  }
  // Writes `times` after the listpack at `bytes`. `listpack` is the listpack's size in bytes, and is also
  // written to its header. The caller must have allocated space for the times.
  static void write(char* bytes, std::size_t listpack, std::span<const FieldTime> times);
  // Appends the expiry time of a field that comes after all other fields with a TTL. `size` covers the
  // listpack and its existing times, of which there must be at least one. The caller must have allocated
  // kRecordBytes more.
  static void append(char* bytes, std::size_t size, const FieldTime& time);

 private:
  [[nodiscard]] UnixMillis time_at(std::size_t offset) const {
    std::int64_t time = 0;
    std::memcpy(&time, bytes_.data() + offset, sizeof time);
    return {time};
  }

  std::string_view bytes_;
};

}  // namespace skein::packed
