#include <skein/keyspace/values/field_table.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>
#include <vector>

#include <skein/base/hash.h>
#include <skein/keyspace/table/prefetch_queue.h>
#include <skein/keyspace/values/frozen_value.h>

namespace skein {

// The first byte holds a TTL flag and a code. The code is either the length of a short name, and then one
// byte with the value's length follows, or it says that both lengths follow in two or in eight bytes each.
class FieldTable::Record {
 public:
  static Record* create(std::string_view name, std::string_view value, std::optional<UnixMillis> expiry) {
    const Sizes sizes = Sizes::of(name.size(), value.size());
    auto* record = static_cast<Record*>(allocate(sizes.total(expiry.has_value())));
    record->expires_ = expiry ? 1 : 0;
    record->write_sizes(sizes);
    char* at = record->body() + sizes.lengths;
    if (!name.empty()) std::memcpy(at, name.data(), name.size());
    if (!value.empty()) std::memcpy(at + name.size(), value.data(), value.size());
    if (expiry) std::memcpy(at + name.size() + value.size(), &expiry->value, sizeof expiry->value);
    return record;
  }
  static void destroy(Record* record) { release(record, record->read_sizes().total(record->expires_ != 0)); }

  [[nodiscard]] Field field() const {
    const Sizes sizes = read_sizes();
    const char* at = body() + sizes.lengths;
    return {{at, sizes.name}, {at + sizes.name, sizes.value}, expires_ != 0};
  }
  [[nodiscard]] ValuePart part() const {
    const Field own = field();
    return {.name = own.name, .bytes = own.value, .expiry = own.expiry()};
  }
  [[nodiscard]] std::size_t allocated() const { return allocation_size(read_sizes().total(expires_ != 0)); }
  // Overwrites the value in place. Returns false if the record has a TTL, or if the width of its lengths or
  // its allocator size class would change.
  bool set_value(std::string_view value) {
    const Sizes old = read_sizes();
    const Sizes sizes = Sizes::of(old.name, value.size());
    if (expires_ != 0 || sizes.lengths != old.lengths) return false;
    if (sizes.value != old.value && allocation_size(sizes.total(false)) != allocated()) return false;
    if (!value.empty()) std::memmove(body() + old.lengths + old.name, value.data(), value.size());
    write_sizes(sizes);
    return true;
  }

 private:
  static constexpr std::uint8_t kTwoBytes = 126;
  static constexpr std::uint8_t kEightBytes = 127;
  struct Sizes {
    std::size_t name;
    std::size_t value;
    std::size_t lengths;  // The number of bytes between the first byte and the name.

    static Sizes of(std::size_t name, std::size_t value) {
      return {name, value,
              name < kTwoBytes && value <= UINT8_MAX ? 1U
              : (name | value) <= UINT16_MAX         ? 4U
                                                     : 16U};
    }
    [[nodiscard]] std::size_t total(bool expires) const {
      return 1 + lengths + name + value + (expires ? sizeof(UnixMillis) : 0);
    }
  };
  template <typename Length>
  [[nodiscard]] Sizes read_lengths() const {
    Length lengths[2];
    std::memcpy(lengths, body(), sizeof lengths);
    return {lengths[0], lengths[1], sizeof lengths};
  }
  template <typename Length>
  void write_lengths(std::uint8_t code, const Sizes& sizes) {
    const Length lengths[] = {static_cast<Length>(sizes.name), static_cast<Length>(sizes.value)};
    code_ = code;
    std::memcpy(body(), lengths, sizeof lengths);
  }
  [[nodiscard]] Sizes read_sizes() const {
    if (code_ < kTwoBytes) [[likely]]
      return {code_, static_cast<std::uint8_t>(*body()), 1};
    return code_ == kTwoBytes ? read_lengths<std::uint16_t>() : read_lengths<std::uint64_t>();
  }
  void write_sizes(const Sizes& sizes) {
    if (sizes.lengths == 4) return write_lengths<std::uint16_t>(kTwoBytes, sizes);
    if (sizes.lengths == 16) return write_lengths<std::uint64_t>(kEightBytes, sizes);
    code_ = static_cast<std::uint8_t>(sizes.name);
    *body() = static_cast<char>(sizes.value);
  }
  [[nodiscard]] char* body() { return reinterpret_cast<char*>(this) + 1; }
  [[nodiscard]] const char* body() const { return reinterpret_cast<const char*>(this) + 1; }

  std::uint8_t code_ : 7;
  std::uint8_t expires_ : 1;
};

// The unread fields are the table's pending records, and those that have left the table while pending.
class FieldTable::Frozen final : public FrozenValue {
 public:
  Frozen(FieldTable& fields, std::size_t& total)
      : FrozenValue(&fields, total), table_(fields.table_), pending_(fields.size()) {
    table_.mark_pending();
  }
  ~Frozen() override {
    for (Record* const record : saved_) Record::destroy(record);
    if (last_saved_ != nullptr) Record::destroy(last_saved_);
  }

  [[nodiscard]] bool is_read() const override { return pending_ == 0 && saved_.empty(); }
  [[nodiscard]] bool may_thaw() const override { return pending_ == 0; }

  void read_some(std::size_t range_bytes, VisitPart visit) override {
    if (last_saved_ != nullptr) {
      count_freed(last_saved_->allocated());
      Record::destroy(std::exchange(last_saved_, nullptr));
    }
    if (!saved_.empty()) {
      last_saved_ = saved_.back();
      saved_.pop_back();
      return visit(last_saved_->part());
    }
    // Several buckets at once overlap their cache misses, but large fields would make that step too long.
    const std::size_t buckets = last_bytes_ < range_bytes / 2 ? buckets_ + 1 : buckets_ / 2;
    buckets_ = std::clamp<std::size_t>(buckets, 1, kMaxBuckets);
    last_bytes_ = 0;
    const auto take = [&](const auto& add) {
      for (std::size_t i = 0; i < buckets_ && pending_ > 0; ++i) {
        cursor_ = table_.take_pending_in(cursor_, [&](const Record& record) {
          --pending_;
          add(record);
        });
      }
    };
    visit_prefetched<const Record>(take, [&](const Record& record) {
      const ValuePart part = record.part();
      last_bytes_ += part.name.size() + part.bytes.size();
      visit(part);
    });
  }

  void save(Record* record) {
    --pending_;
    count_kept(record->allocated());
    saved_.push_back(record);
  }

 private:
  static constexpr std::size_t kMaxBuckets = 32;

  BucketTable<Record>& table_;
  std::size_t pending_;
  std::uint32_t cursor_ = 0;
  std::size_t buckets_ = 0;
  std::size_t last_bytes_ = 0;
  std::vector<Record*> saved_;
  Record* last_saved_ = nullptr;  // It has been read.
};

std::unique_ptr<FrozenValue> FieldTable::freeze(std::size_t& memory) {
  return std::make_unique<Frozen>(*this, memory);
}

void FieldTable::visit_parts(VisitPart visit) const {
  table_.walk([&](const Record& record) { visit(record.part()); });
}

void FieldTable::discard(Record* record, bool was_pending) {
  bytes_ -= record->allocated();
  untrack_expiry(*record);
  if (was_pending) [[unlikely]]
    return static_cast<Frozen*>(frozen())->save(record);
  Record::destroy(record);
}

std::optional<UnixMillis> FieldTable::Field::expiry() const {
  if (!expires) return std::nullopt;
  std::int64_t time = 0;
  std::memcpy(&time, value.data() + value.size(), sizeof time);
  return UnixMillis{time};
}

FieldTable::Field FieldTable::field_of(const ExpiryQueue::Item& item) {
  return static_cast<const Record*>(item.object)->field();
}

void FieldTable::track_expiry(const Record& record) {
  const auto expiry = record.field().expiry();
  if (!expiry) return;
  if (expiries_ == nullptr) expiries_ = std::make_unique<ExpiryQueue>();
  expiries_->insert({*expiry, &record});
}

void FieldTable::untrack_expiry(const Record& record) {
  const auto expiry = record.field().expiry();
  if (!expiry) return;
  expiries_->erase({*expiry, &record});
  if (expiries_->empty()) expiries_.reset();
}

FieldTable::~FieldTable() {
  table_.walk([](Record& record) { Record::destroy(&record); });
}

std::optional<FieldTable::Field> FieldTable::find(std::string_view name) const {
  const auto slot =
      table_.find(hash_key(name, seed_), [&](const Record& record) { return record.field().name == name; });
  if (!slot) return std::nullopt;
  return slot.get()->field();
}

bool FieldTable::fetch_part(std::span<const std::string_view> args, int step) const {
  const std::uint64_t hash = hash_key(args.front(), seed_);
  if (step == 0) {
    table_.prefetch_bucket(hash);
  } else {
    table_.prefetch_entry(hash);
  }
  return step == 0;
}

bool FieldTable::put(std::string_view name, std::string_view value, std::optional<UnixMillis> expiry) {
  const std::uint64_t hash = hash_key(name, seed_);
  const auto slot = table_.find(hash, [&](const Record& record) { return record.field().name == name; });
  if (slot && !expiry && !table_.is_pending(slot) && slot.get()->set_value(value)) return false;
  Record* record = Record::create(name, value, expiry);
  if (expiry) track_expiry(*record);
  bytes_ += record->allocated();
  if (slot) {
    Record* old = slot.get();
    discard(old, table_.replace(slot, record, !expiry));
    return false;
  }
  table_.insert(hash, record, !expiry,
                [this](const Record& other) { return hash_key(other.field().name, seed_); });
  return true;
}

bool FieldTable::erase(std::string_view name) {
  const std::uint64_t hash = hash_key(name, seed_);
  const auto slot = table_.find(hash, [&](const Record& record) { return record.field().name == name; });
  if (!slot) return false;
  Record* record = slot.get();
  discard(record, table_.erase(hash, record));
  return true;
}

void FieldTable::reserve(std::size_t total) {
  table_.reserve(total, [this](const Record& record) { return hash_key(record.field().name, seed_); });
}

void FieldTable::shrink_to_fit() { table_.shrink_to_fit(); }

FieldTable::Field FieldTable::pick(Random& random) const {
  return table_.pick([&random] { return random.next(); })->field();
}

void FieldTable::each(const std::function<void(const Field&)>& visit) const {
  table_.walk([&](const Record& record) { visit(record.field()); });
}

void FieldTable::each_unexpired(UnixMillis time, const std::function<void(const Field&)>& visit) const {
  if (table_.marked() > 0) table_.for_each_marked([&](const Record& record) { visit(record.field()); });
  if (expiries_ != nullptr)
    expiries_->walk_from(time, [&](const ExpiryQueue::Item& item) { visit(field_of(item)); });
}

bool FieldTable::defragment_step(DefragCursor& cursor, Relocator& relocator) {
  const auto bucket = static_cast<std::uint32_t>(cursor.position);
  if (bucket == 0) relocator.relocate(expiries_);
  cursor.position = table_.defragment_step(bucket, relocator, true, [&](Record* record) {
    const Record* const before = record;
    relocator.relocate(record, record->allocated());
    if (const auto expiry = record->field().expiry())
      expiries_->defragment({*expiry, before}, record, relocator);
    return record;
  });
  return cursor.position != 0;
}

void FieldTable::each_while(const std::function<bool(const Field&)>& visit) const {
  bool continues = true;
  table_.walk([&](const Record& record) { continues = continues && visit(record.field()); }, continues);
}

std::uint64_t FieldTable::scan_some(std::uint64_t cursor, std::size_t count,
                                    const std::function<void(const Field&)>& visit) const {
  std::size_t seen = 0;
  // As in Redis, take at most ten steps per requested field.
  std::size_t steps_left = count > SIZE_MAX / 10 ? SIZE_MAX : count * 10;
  // Each record is prefetched when the scan finds it, and visited kDelay records later.
  constexpr std::size_t kDelay = 16;
  std::array<const Record*, kDelay> pending{};
  do {
    cursor = table_.scan_step(cursor, [&](const Record& record) {
      __builtin_prefetch(&record);
      if (seen >= kDelay) visit(pending[seen % kDelay]->field());
      pending[seen++ % kDelay] = &record;
    });
  } while (cursor != 0 && seen < count && --steps_left > 0);
  for (std::size_t i = seen - std::min(seen, kDelay); i < seen; ++i) visit(pending[i % kDelay]->field());
  return cursor;
}

std::unique_ptr<ValueObject> FieldTable::copy() const {
  auto other = std::make_unique<FieldTable>(seed_);
  other->reserve(size());
  each([&](const Field& field) { other->put(field.name, field.value, field.expiry()); });
  return other;
}

std::size_t FieldTable::memory() const {
  return allocation_size(sizeof(FieldTable)) + bytes_ + table_.bucket_count() * sizeof(Bucket) +
         (expiries_ != nullptr ? expiries_->memory() : 0);
}

}  // namespace skein
