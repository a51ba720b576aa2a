#include <skein/pubsub/tracked_keys.h>

#include <algorithm>
#include <bit>
#include <vector>

#include <skein/base/hash.h>

namespace skein {

namespace {

std::size_t tracked_name_offset(std::size_t readers) {
  return sizeof(TrackedKeys::Record) + std::bit_ceil(readers) * sizeof(std::uint64_t);
}

}  // namespace

TrackedKeys::Record* TrackedKeys::Record::create(std::string_view key,
                                                 std::span<const std::uint64_t> readers) {
  const std::size_t offset = tracked_name_offset(readers.size());
  auto* record = static_cast<Record*>(allocate(offset + key.size()));
  record->key_size_ = static_cast<std::uint32_t>(key.size());
  record->count_ = static_cast<std::uint32_t>(readers.size());
  std::copy(readers.begin(), readers.end(), record->ids());
  key.copy(reinterpret_cast<char*>(record) + offset, key.size());
  return record;
}

void TrackedKeys::Record::Deleter::operator()(Record* record) const {
  release(record, tracked_name_offset(record->count_) + record->key_size_);
}

std::string_view TrackedKeys::Record::key() const {
  return {reinterpret_cast<const char*>(this) + tracked_name_offset(count_), key_size_};
}

TrackedKeys::~TrackedKeys() {
  table_.for_each([](Record& record) { Record::Deleter{}(&record); });
}

BucketTable<TrackedKeys::Record>::Place TrackedKeys::find(const KeyRef& key) const {
  return table_.find(key.hash, [&](const Record& record) { return record.key() == key.bytes; });
}

bool TrackedKeys::add(const KeyRef& key, std::uint64_t client,
                      const std::function<bool(std::uint64_t)>& is_gone) {
  constexpr std::size_t kManyReaders = 16;
  const auto slot = find(key);
  if (!slot) {
    table_.insert(key.hash, Record::create(key.bytes, {&client, 1}), false,
                  [this](const Record& other) { return hash_key(other.key(), seed_); });
    ++items_;
    return true;
  }
  Record* const record = slot.get();
  std::uint64_t* const end = record->ids() + record->count_;
  std::uint64_t* const at = std::lower_bound(record->ids(), end, client);
  if (at != end && *at == client) return false;
  ++items_;
  if (!std::has_single_bit(record->count_)) {
    std::copy_backward(at, end, end + 1);
    *at = client;
    ++record->count_;
    return true;
  }
  const OwnedRecord full(record);
  std::vector<std::uint64_t> readers(record->ids(), end);
  if (readers.size() >= kManyReaders) items_ -= std::erase_if(readers, is_gone);
  readers.insert(std::lower_bound(readers.begin(), readers.end(), client), client);
  table_.replace(slot, Record::create(key.bytes, readers), false);
  return true;
}

TrackedKeys::OwnedRecord TrackedKeys::take(std::uint64_t hash, Record* record) {
  table_.erase(hash, record);
  items_ -= record->count_;
  return OwnedRecord(record);
}

TrackedKeys::OwnedRecord TrackedKeys::take(const KeyRef& key) {
  const auto slot = find(key);
  return slot ? take(key.hash, slot.get()) : nullptr;
}

TrackedKeys::OwnedRecord TrackedKeys::take_random(Random& random) {
  Record* const chosen = table_.pick([&random] { return random.next(); });
  return take(hash_key(chosen->key(), seed_), chosen);
}

}  // namespace skein
