#include <skein/keyspace/packed/field_times.h>

#include <algorithm>

namespace skein::packed {

std::optional<UnixMillis> FieldTimes::find(std::size_t offset) const {
  for (std::size_t low = 0, high = size(); low < high;) {
    const std::size_t middle = (low + high) / 2;
    const FieldTime time = at(middle);
    if (time.offset == offset) return time.expiry;
    if (time.offset < offset) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return std::nullopt;
}

std::vector<FieldTime> FieldTimes::all() const {
  std::vector<FieldTime> times;
  times.reserve(size() + 1);
  for (std::size_t i = 0; i < size(); ++i) times.push_back(at(i));
  return times;
}

void FieldTimes::append(char* bytes, std::size_t size, const FieldTime& time) {
  const std::int64_t earliest = std::min(FieldTimes({bytes, size}).earliest(), time.expiry).value;
  const auto offset = static_cast<std::uint32_t>(time.offset);
  char* const to = bytes + size - sizeof earliest;
  std::memcpy(to, &offset, sizeof offset);
  std::memcpy(to + sizeof offset, &time.expiry.value, sizeof time.expiry.value);
  std::memcpy(to + kRecordBytes, &earliest, sizeof earliest);
}

void FieldTimes::write(char* bytes, std::size_t listpack, std::span<const FieldTime> times) {
  const auto size = static_cast<std::uint32_t>(listpack);
  std::memcpy(bytes, &size, sizeof size);
  if (times.empty()) return;
  char* to = bytes + listpack;
  std::int64_t earliest = INT64_MAX;
  for (const FieldTime& time : times) {
    const auto offset = static_cast<std::uint32_t>(time.offset);
    std::memcpy(to, &offset, sizeof offset);
    std::memcpy(to + sizeof offset, &time.expiry.value, sizeof time.expiry.value);
    earliest = std::min(earliest, time.expiry.value);
    to += kRecordBytes;
  }
  std::memcpy(to, &earliest, sizeof earliest);
}

}  // namespace skein::packed
