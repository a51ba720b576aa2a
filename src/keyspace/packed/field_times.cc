#include <skein/keyspace/packed/field_times.h>

#include <algorithm>

#include "bytes.h"

namespace skein::packed {

std::size_t FieldTimes::lower_bound(std::size_t offset) const {
  std::size_t low = 0;
  for (std::size_t count = size(); count > 0; count /= 2)
    low += at(low + count / 2).offset < offset ? (count + 1) / 2 : 0;
  return low;
}

std::optional<UnixMillis> FieldTimes::find(std::size_t offset) const {
  const std::size_t index = lower_bound(offset);
  if (index == size() || at(index).offset != offset) return std::nullopt;
  return at(index).expiry;
}

void FieldTimes::replace(char* bytes, std::size_t size, std::size_t index, bool removes,
                         std::optional<FieldTime> time) {
  const FieldTimes old({bytes, size});
  UnixMillis earliest = time ? time->expiry : UnixMillis{INT64_MAX};
  if (removes && old.at(index).expiry == old.earliest()) {
    // Fields often share a time and are updated in order, so a search from the end usually stops at once.
    for (std::size_t i = old.size(); i-- > 0 && earliest > old.earliest();) {
      if (i != index) earliest = std::min(earliest, old.at(i).expiry);
    }
  } else if (old.size() > 0) {
    earliest = std::min(earliest, old.earliest());
  }
  char* const first = bytes + size - old.bytes();
  char* const record = first + index * kRecordBytes;
  const char* const from = record + (removes ? kRecordBytes : 0);
  char* const to = record + (time ? kRecordBytes : 0);
  const auto rest = static_cast<std::size_t>(first + old.size() * kRecordBytes - from);
  if (to != from) std::memmove(to, from, rest);
  if (time) {
    store(record, static_cast<std::uint32_t>(time->offset));
    store(record + sizeof(std::uint32_t), time->expiry.value);
  }
  if (to + rest != first) store(to + rest, earliest.value);
}

void FieldTimes::after_splice(char* bytes, std::size_t size, std::size_t listpack, const Splice& change) {
  store(bytes, static_cast<std::uint32_t>(listpack));
  if (change.inserted.size() == change.removed) return;
  const FieldTimes times({bytes, size});
  for (std::size_t i = times.lower_bound(change.at); i < times.size(); ++i)
    store(bytes + listpack + i * kRecordBytes,
          static_cast<std::uint32_t>(change.size_after(times.at(i).offset)));
}

void FieldTimes::append(std::string& listpack, std::span<const FieldTime> times) {
  if (times.empty()) return;
  const std::size_t size = listpack.size();
  listpack.resize(size + bytes_for(times.size()));
  char* to = listpack.data() + size;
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
