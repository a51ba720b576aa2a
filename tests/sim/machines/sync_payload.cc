#include "sync_payload.h"

#include <skein/base/checksums.h>

#include <cstring>

namespace skein::sim {

namespace {

template <typename Value>
void append_raw(std::string& bytes, const Value& value) {
  bytes.resize(bytes.size() + sizeof(Value));
  std::memcpy(bytes.data() + bytes.size() - sizeof(Value), &value, sizeof(Value));
}

template <typename Value>
Value take_raw(std::string_view& bytes) {
  Value value{};
  std::memcpy(&value, bytes.data(), sizeof(Value));
  bytes.remove_prefix(sizeof(Value));
  return value;
}

// Each field of a change is written as letters, one for four bits.
constexpr int kValueLetters = 10;
constexpr int kKeyLetters = 8;
constexpr int kSlotLetters = 4;

}  // namespace

std::string encode_payload(const SyncPayload& payload) {
  const Dataset& data = payload.data;
  std::string body;
  append_raw(body, data.stamp());
  append_raw(body, data.database());
  append_raw(body, data.ids().former.value_or(History::Former{}));
  append_raw(body, data.ids().ancestry.size());
  for (const auto& [id, until, ended_by_promotion] : data.ids().ancestry) {
    append_raw(body, id);
    append_raw(body, until);
    append_raw(body, ended_by_promotion);
  }
  append_raw(body, payload.metadata.marks);
  append_raw(body, data.total_keys());
  for (const Change& change : data.contents()) append_raw(body, encode_change(change));
  body += payload.metadata.recovery_points;
  std::string checksum;
  append_raw(checksum, crc64(0, body));
  return checksum + body;
}

std::optional<SyncPayload> decode_payload(std::string_view bytes) {
  if (bytes.size() <= sizeof(std::uint64_t)) return std::nullopt;
  if (const auto checksum = take_raw<std::uint64_t>(bytes); checksum != crc64(0, bytes)) return std::nullopt;
  SyncPayload payload;
  Dataset& data = payload.data;
  const auto stamp = take_raw<DataStamp>(bytes);
  data.ids().id = stamp.id;
  data.set_position(stamp, take_raw<int>(bytes));
  if (const auto former = take_raw<History::Former>(bytes); !former.id.is_none()) data.ids().former = former;
  for (auto count = take_raw<std::size_t>(bytes); count > 0; --count)
    data.ids().add_ancestor(
        {take_raw<ReplicationId>(bytes), take_raw<ReplOffset>(bytes), take_raw<bool>(bytes)});
  payload.metadata.marks = take_raw<KeyValue>(bytes);
  for (auto keys = take_raw<std::uint64_t>(bytes); keys > 0; --keys) {
    const auto text = take_raw<ChangeText>(bytes);
    data.put(*decode_change({text.data(), text.size()}));
  }
  payload.metadata.recovery_points = bytes;
  return payload;
}

ChangeText encode_change(const Change& change) {
  ChangeText text{};
  char* next = text.data();
  const auto put = [&next](std::uint64_t number, int letters) {
    while (letters-- > 0) *next++ = static_cast<char>('a' + ((number >> (4 * letters)) & 15));
  };
  put(change.value, kValueLetters);
  put(change.key, kKeyLetters);
  put(change.slot.value, kSlotLetters);
  return text;
}

std::optional<Change> decode_change(std::string_view text) {
  if (text.size() != sizeof(ChangeText)) return std::nullopt;
  const char* next = text.data();
  bool is_valid = true;
  const auto take = [&](int letters) {
    std::uint64_t number = 0;
    while (letters-- > 0) {
      const auto digit = static_cast<unsigned>(*next++ - 'a');
      is_valid = is_valid && digit < 16;
      number = (number << 4) | digit;
    }
    return number;
  };
  const Change change{take(kValueLetters), static_cast<KeyNumber>(take(kKeyLetters)),
                      Slot{static_cast<std::uint16_t>(take(kSlotLetters))}};
  return is_valid ? std::optional(change) : std::nullopt;
}

}  // namespace skein::sim
