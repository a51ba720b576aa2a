// When the fields of a small hash expire, as bytes behind its listpack.
//
// The listpack stays what a hash without expiries has, so that it is read by the same code. Behind it stand
// a u32 place and an i64 time for each field that expires, in the order of their places, and last the
// earliest of these times, which each lookup of the key asks for.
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
  std::size_t place = 0;  // of the field's name in the listpack
  UnixMillis expiry;
};

class FieldTimes {
 public:
  static constexpr std::size_t kEach = 12;  // The bytes of one field's place and time.

  FieldTimes() = default;
  // A listpack, with or without times behind it.
  explicit FieldTimes(std::string_view bytes) {
    std::uint32_t listpack = 0;
    std::memcpy(&listpack, bytes.data(), sizeof listpack);
    bytes_ = bytes.substr(listpack);
  }

  [[nodiscard]] std::size_t size() const { return bytes_.size() / kEach; }
  [[nodiscard]] std::size_t bytes() const { return bytes_.size(); }
  [[nodiscard]] FieldTime at(std::size_t index) const {
    std::uint32_t place = 0;
    std::memcpy(&place, bytes_.data() + index * kEach, sizeof place);
    return {place, time_at(index * kEach + sizeof place)};
  }
  // Where there is any.
  [[nodiscard]] UnixMillis earliest() const { return time_at(bytes_.size() - sizeof(UnixMillis)); }
  [[nodiscard]] std::optional<UnixMillis> find(std::size_t place) const;
  [[nodiscard]] std::vector<FieldTime> all() const;

  [[nodiscard]] static std::size_t bytes_for(std::size_t count) {
    return count == 0 ? 0 : count * kEach + sizeof(UnixMillis);
  }
  // Writes `times` behind the first `listpack` bytes, where there is room for them, and has the listpack's
  // header say where it ends.
  static void write(char* bytes, std::size_t listpack, std::span<const FieldTime> times);
  // Adds a time whose place follows all others. The `size` bytes must include at least one time, and kEach
  // more must be allocated after them.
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
