#include <skein/keyspace/entry.h>

#include <cstring>
#include <new>
#include <utility>

#include <skein/base/assert.h>
#include <skein/base/memory.h>
#include <skein/base/text.h>
#include <skein/keyspace/values/frozen_bytes.h>

namespace skein {

namespace {

// An empty view may point nowhere, which memcpy must not be given.
void put(char* to, std::string_view bytes) {
  if (!bytes.empty()) [[likely]]
    std::memcpy(to, bytes.data(), bytes.size());
}

// Returns the capacity for a string that grows. A large one gets as much again, up to 1 MiB, because its
// spare pages need not be resident. For a small one, the geometric size classes make growth cheap enough.
std::size_t room_for(std::size_t size) {
  constexpr std::size_t kLargeString = 16 * 1024;
  constexpr std::size_t kMaxSpare = 1024 * 1024;
  return allocation_size(size <= kLargeString ? size : size + std::min(size, kMaxSpare));
}

// Returns whether `size` bytes fit into an allocation and waste no more of it than rounding up to a size
// class can.
bool fits_closely(std::size_t size, std::size_t capacity) {
  return capacity - size < 16 || (size < capacity && size * 5 > capacity * 4);
}

std::size_t width_of(std::int64_t value) {
  return static_cast<std::size_t>(std::bit_width(static_cast<std::uint64_t>(value ^ (value >> 63)))) / 8 + 1;
}

// Owns the bytes of a deleted value until they are freed.
class DeletedBytes final : public ValueObject {
 public:
  DeletedBytes(char* data, std::size_t capacity) : data_(data), capacity_(capacity) {}
  ~DeletedBytes() override { release(data_, capacity_); }

  // No key has this value, so nothing copies it.
  [[nodiscard]] std::unique_ptr<ValueObject> copy() const override { return nullptr; }
  [[nodiscard]] std::size_t memory() const override { return capacity_; }
  [[nodiscard]] std::size_t allocations() const override { return 1; }

 private:
  char* data_;
  std::size_t capacity_;
};

}  // namespace

// A string is not an object, so its entry points here in place of its capacity.
class Entry::FrozenString final : public FrozenBytes {
 public:
  FrozenString(Entry& owner, const std::string_view& bytes, std::size_t& total)
      : FrozenBytes(nullptr, {&bytes, 1}, total), entry(&owner) {
    auto external = load<External>(owner.value_area());
    capacity = external.capacity;
    external.frozen = this;
    store(owner.value_area(), external);
    owner.flags_ |= kFrozenFlag;
  }

  void disconnect() override {
    if (entry == nullptr) return;
    auto external = load<External>(entry->value_area());
    external.capacity = capacity;
    store(entry->value_area(), external);
    entry->flags_ = static_cast<std::uint8_t>(entry->flags_ & ~kFrozenFlag);
    entry = nullptr;
  }

  Entry* entry;  // Null once the entry has another value.
  std::size_t capacity = 0;
};

std::unique_ptr<FrozenValue> Entry::freeze(std::size_t& memory) {
  SKEIN_ASSERT(storage() >= Storage::kExternal && !is_frozen());
  if (ValueObject* const value = object()) return value->freeze(memory);
  Scratch unused;
  return std::make_unique<FrozenString>(*this, bytes(unused), memory);
}

void Entry::adopt_frozen_string() {
  flags_ |= kFrozenFlag;
  frozen_string().entry = this;
}

[[gnu::cold]] void Entry::give_up_frozen_value() {
  FrozenValue& reader = has_frozen_string() ? frozen_string() : *object()->frozen();
  if (has_frozen_string()) frozen_string().disconnect();
  reader.inherit(detach_value());
}

// The reader keeps the old bytes if they have to move.
[[gnu::cold]] void Entry::grow_frozen_string(std::size_t size) {
  auto external = load<External>(value_area());
  SKEIN_ASSERT(size >= external.size);
  if (std::size_t& capacity = external.frozen->capacity; size > capacity) {
    const std::size_t room = room_for(size);
    if (grow_in_place(external.data, capacity, room)) {
      capacity = room;
    } else {
      external.data = static_cast<char*>(std::memcpy(allocate(room), external.data, external.size));
      external.capacity = room;
      give_up_frozen_value();
      free_value();
    }
  }
  external.size = size;
  store(value_area(), external);
}

std::size_t Entry::Shape::value_bytes() const {
  switch (storage) {
    case Storage::kEmbedded:
    case Storage::kInteger: return embedded;
    case Storage::kLongEmbedded: return 1 + embedded;
    case Storage::kExternal: return sizeof(External);
    case Storage::kObject: return sizeof(ValueObject*);
  }
  return 0;
}

void Entry::Shape::embed(std::size_t size) {
  storage = size > UINT8_MAX ? Storage::kLongEmbedded : Storage::kEmbedded;
  embedded = size;
}

// A value that fills its size class, such as one of 1,024 bytes, would push the entry into the next class.
void Entry::Shape::place_bytes(std::size_t size) {
  embed(size);
  if (size <= UINT8_MAX) [[likely]]
    return;
  const Shape apart{key_size, expiry, Storage::kExternal, 0};
  if (size > kMaxEmbedded ||
      allocation_size(total()) > allocation_size(apart.total()) + allocation_size(size))
    *this = apart;
}

Entry::Shape Entry::shape() const {
  const std::size_t high = storage() == Storage::kLongEmbedded ? load<std::uint8_t>(value_area()) : 0;
  return {key().size(), has_expiry(), storage(), high << 8 | embedded_size_};
}

Entry::Shape Entry::shape_for_bytes(std::size_t size, bool expiry) const {
  Shape to{key().size(), expiry, Storage::kExternal, 0};
  if (size > kMaxEmbedded) return to;
  if (size > UINT8_MAX && storage() == Storage::kExternal &&
      fits_closely(size, load<External>(value_area()).capacity))
    return to;
  to.embed(size);
  if (size > UINT8_MAX && !fits(to)) to.place_bytes(size);
  return to;
}

std::size_t Entry::allocated() const {
  return units_ != 0 ? std::size_t{units_} * 16 : allocation_size(shape().total());
}

// An allocation whose size is computed from the shape must stay in its size class.
bool Entry::fits(const Shape& shape) const {
  return units_ != 0 ? fits_closely(shape.total(), allocated())
                     : allocation_size(shape.total()) == allocated();
}

void Entry::set_shape(const Shape& shape) {
  flags_ = static_cast<std::uint8_t>(shape.flags() | (flags_ & (kCountsUsesFlag | kCopiedFlag)));
  embedded_size_ = static_cast<std::uint8_t>(shape.embedded);
  if (shape.long_key()) store(body() + (shape.expiry ? 8 : 0), static_cast<std::uint32_t>(shape.key_size));
  if (shape.storage == Storage::kLongEmbedded) *value_area() = static_cast<char>(shape.embedded >> 8);
}

// Header and flags are set; expiry, key and value are the caller's to write.
Entry* Entry::allocate_shape(const Shape& shape) {
  const std::size_t room = allocation_size(shape.total());
  auto* entry = static_cast<Entry*>(allocate(room));
  entry->kind_ = 0;
  entry->flags_ = 0;
  entry->units_ = room / 16 > UINT8_MAX ? 0 : static_cast<std::uint8_t>(room / 16);
  entry->key_size_ = shape.long_key() ? 0 : static_cast<std::uint8_t>(shape.key_size);
  entry->set_access_clock({});
  entry->set_shape(shape);
  return entry;
}

// Changes what follows the key: in place when it fits closely, else in a new allocation. The value is
// undefined afterwards. The key and the clock are kept, and so is the expiry if the shape has one.
Entry* Entry::reshape(Entry* entry, const Shape& to) {
  if (!entry->fits(to)) {
    Entry* const fresh =
        allocate_keyed(to, entry->key(), to.expiry ? std::optional(entry->expiry()) : std::nullopt);
    fresh->resemble(*entry);
    release(entry, entry->allocated());
    return fresh;
  }
  if (entry->has_expiry() != to.expiry)
    std::memmove(reinterpret_cast<char*>(entry) + to.key_offset(), entry->key().data(), to.key_size);
  entry->set_shape(to);
  return entry;
}

void Entry::free_value() {
  if (is_frozen()) [[unlikely]]
    give_up_frozen_value();
  if (storage() == Storage::kExternal) {
    const auto external = load<External>(value_area());
    release(external.data, external.capacity);
  } else if (storage() == Storage::kObject) {
    delete object();
  }
}

Entry* Entry::allocate_keyed(const Shape& shape, std::string_view key, std::optional<UnixMillis> expiry) {
  Entry* entry = allocate_shape(shape);
  if (expiry) store(entry->body(), expiry->value);
  put(reinterpret_cast<char*>(entry) + shape.key_offset(), key);
  return entry;
}

Entry* Entry::create_integer(std::string_view key, std::int64_t value, std::optional<UnixMillis> expiry) {
  const Shape shape{key.size(), expiry.has_value(), Storage::kInteger, width_of(value)};
  Entry* entry = allocate_keyed(shape, key, expiry);
  entry->set_kind(Encoding::kInt);
  entry->store_integer(value);
  return entry;
}

// Writes the word that integer() reads, and keeps its bytes before the integer.
void Entry::store_integer(std::int64_t value) {
  char* const word = value_area() + embedded_size_ - 8;
  const int shift = 64 - 8 * embedded_size_;
  const std::uint64_t before = load<std::uint64_t>(word) & ((std::uint64_t{1} << shift) - 1);
  store(word, before | static_cast<std::uint64_t>(value) << shift);
}

Entry* Entry::create_object(std::string_view key, Encoding encoding, std::unique_ptr<ValueObject> object,
                            std::optional<UnixMillis> expiry) {
  const Shape shape{key.size(), expiry.has_value(), Storage::kObject, 0};
  Entry* entry = allocate_keyed(shape, key, expiry);
  entry->set_kind(encoding);
  store(reinterpret_cast<char*>(entry) + shape.key_offset() + key.size(), object.release());
  return entry;
}

Entry::External Entry::external_of(std::string_view bytes, OwnedBytes&& own) {
  if (own) {
    const std::size_t capacity = own.capacity();
    return {own.let_go(), bytes.size(), {capacity}};
  }
  const std::size_t room = allocation_size(bytes.size());
  const External external{static_cast<char*>(allocate(room)), bytes.size(), {room}};
  put(external.data, bytes);
  return external;
}

Entry* Entry::create(std::string_view key, Encoding encoding, std::string_view bytes,
                     std::optional<UnixMillis> expiry, OwnedBytes&& own) {
  Shape shape{key.size(), expiry.has_value(), Storage::kEmbedded, 0};
  shape.place_bytes(bytes.size());
  Entry* entry = allocate_keyed(shape, key, expiry);
  entry->set_kind(encoding);
  char* area = reinterpret_cast<char*>(entry) + shape.key_offset() + key.size();
  if (shape.storage != Storage::kExternal) {
    put(area + (shape.storage == Storage::kLongEmbedded ? 1 : 0), bytes);
  } else {
    store(area, external_of(bytes, std::move(own)));
  }
  return entry;
}

void Entry::destroy(Entry* entry) {
  const Storage storage = entry->storage();
  if (storage == Storage::kExternal || storage == Storage::kObject) entry->free_value();
  release(entry, entry->allocated());
}

std::unique_ptr<ValueObject> Entry::take_object() {
  if (!is_frozen()) return detach_value();
  give_up_frozen_value();
  return nullptr;
}

std::unique_ptr<ValueObject> Entry::detach_value() {
  if (storage() == Storage::kExternal) {
    const auto external = load<External>(value_area());
    store(value_area(), external_of({}, {}));
    return std::make_unique<DeletedBytes>(external.data, external.capacity);
  }
  std::unique_ptr<ValueObject> taken(object());
  if (taken != nullptr) store<ValueObject*>(value_area(), nullptr);
  return taken;
}

Entry* Entry::copy_as(const Entry& from, std::string_view key) {
  const auto expiry = from.has_expiry() ? std::optional(from.expiry()) : std::nullopt;
  Entry* copy = nullptr;
  if (from.is_integer()) {
    copy = create_integer(key, from.integer(), expiry);
  } else if (const ValueObject* object = from.object()) {
    copy = create_object(key, from.encoding(), object->copy(), expiry);
  } else {
    Scratch scratch;
    copy = create(key, from.encoding(), from.bytes(scratch), expiry);
  }
  copy->resemble(from);
  if (from.is_integer()) copy->flags_ = static_cast<std::uint8_t>(copy->flags_ | kCopiedFlag);
  return copy;
}

Entry* Entry::move_value(Entry* entry, const Shape& shape, std::string_view key,
                         std::optional<UnixMillis> expiry) {
  // With another header, a long embedded value may take less memory in its own allocation.
  const bool is_placed_again = shape.storage == Storage::kLongEmbedded;
  Scratch unused;
  Entry* const fresh = is_placed_again ? create(key, entry->encoding(), entry->bytes(unused), expiry)
                                       : allocate_keyed(shape, key, expiry);
  fresh->resemble(*entry);
  if (!is_placed_again) std::memcpy(fresh->value_area(), entry->value_area(), shape.value_bytes());
  if (entry->has_frozen_string()) fresh->adopt_frozen_string();
  release(entry, entry->allocated());
  return fresh;
}

Entry* Entry::with_key(Entry* entry, std::string_view key) {
  Shape to = entry->shape();
  to.key_size = key.size();
  return move_value(entry, to, key, to.expiry ? std::optional(entry->expiry()) : std::nullopt);
}

Entry* Entry::assign(Entry* entry, Encoding encoding, std::string_view bytes, bool keep_expiry,
                     OwnedBytes&& own) {
  const bool was_external = entry->storage() == Storage::kExternal;
  External external{};
  if (was_external) {
    if (entry->has_frozen_string()) [[unlikely]]
      entry->give_up_frozen_value();
    external = load<External>(entry->value_area());
  } else if (entry->storage() == Storage::kObject) [[unlikely]] {
    entry->free_value();
  }
  const Shape to = entry->shape_for_bytes(bytes.size(), entry->has_expiry() && keep_expiry);
  entry = reshape(entry, to);
  char* area = entry->value_area();
  if (to.storage != Storage::kExternal) {
    if (was_external) release(external.data, external.capacity);
    put(area + (to.storage == Storage::kLongEmbedded ? 1 : 0), bytes);
  } else {
    if (was_external && !own && fits_closely(bytes.size(), external.capacity)) {
      external.size = bytes.size();
      put(external.data, bytes);
    } else {
      if (was_external) release(external.data, external.capacity);
      external = external_of(bytes, std::move(own));
    }
    store(area, external);
  }
  entry->set_kind(encoding);
  return entry;
}

Entry* Entry::reshape_for_word(Entry* entry, Storage storage, std::size_t width, bool keep_expiry) {
  entry->free_value();
  return reshape(entry, {entry->key().size(), entry->has_expiry() && keep_expiry, storage, width});
}

Entry* Entry::assign_integer(Entry* entry, std::int64_t value, bool keep_expiry) {
  // A counter keeps its width unless it needs more, so most changes leave the shape alone.
  const std::size_t width = width_of(value);
  if (!entry->is_integer() || width > entry->embedded_size_ || (entry->has_expiry() && !keep_expiry))
    entry = reshape_for_word(entry, Storage::kInteger, width, keep_expiry);
  entry->store_integer(value);
  entry->set_kind(Encoding::kInt);
  return entry;
}

Entry* Entry::assign_object(Entry* entry, Encoding encoding, std::unique_ptr<ValueObject> object,
                            bool keep_expiry) {
  entry = reshape_for_word(entry, Storage::kObject, 0, keep_expiry);
  store(entry->value_area(), object.release());
  entry->set_kind(encoding);
  return entry;
}

Entry* Entry::set_expiry(Entry* entry, std::optional<UnixMillis> expiry) {
  if (entry->has_expiry() != expiry.has_value()) {
    Shape to = entry->shape();
    to.expiry = expiry.has_value();
    if (!entry->fits(to)) return move_value(entry, to, entry->key(), expiry);
    const std::size_t moved = to.total() - sizeof(Entry) - (expiry ? 8 : 0);
    std::memmove(entry->body() + (expiry ? 8 : 0), entry->body() + (expiry ? 0 : 8), moved);
    entry->flags_ ^= kExpiryFlag;
  }
  if (expiry) store(entry->body(), expiry->value);
  return entry;
}

Entry::External Entry::resized(const External& external, std::size_t size, std::size_t room) {
  if (grow_in_place(external.data, external.capacity, room)) return {external.data, size, {room}};
  const External fresh{static_cast<char*>(allocate(room)), size, {room}};
  std::memcpy(fresh.data, external.data, std::min(external.size, size));
  release(external.data, external.capacity);
  return fresh;
}

Entry* Entry::resize(Entry* entry, Encoding encoding, std::size_t size, Room room, std::size_t written_from) {
  SKEIN_ASSERT(entry->object() == nullptr);
  Scratch scratch;
  const std::string_view before = entry->bytes(scratch);
  const std::size_t kept = std::min(before.size(), size);
  const auto wanted_room = [&] {
    return room == Room::kAhead && !before.empty() ? room_for(size) : allocation_size(size);
  };
  const Storage from = entry->storage();
  const Shape to = entry->shape_for_bytes(size, entry->has_expiry());
  if (entry->has_frozen_string()) [[unlikely]] {
    entry->grow_frozen_string(size);
  } else if (from == Storage::kExternal && to.storage == from) {
    auto external = load<External>(entry->value_area());
    const bool is_loose = room == Room::kTight && fits_smaller_allocation(size, external.capacity);
    if (size > external.capacity || is_loose) external = resized(external, size, wanted_room());
    external.size = size;
    store(entry->value_area(), external);
  } else if (to.storage == from && entry->fits(to)) {
    entry->set_shape(to);
  } else {
    Entry* const fresh =
        allocate_keyed(to, entry->key(), to.expiry ? std::optional(entry->expiry()) : std::nullopt);
    fresh->resemble(*entry);
    if (to.storage == Storage::kExternal) {
      const std::size_t capacity = wanted_room();
      store(fresh->value_area(), External{static_cast<char*>(allocate(capacity)), size, {capacity}});
    }
    put(fresh->mutable_bytes(), before.substr(0, kept));
    destroy(std::exchange(entry, fresh));
  }
  if (const std::size_t end = std::min(size, written_from); end > kept)
    std::memset(entry->mutable_bytes(kept, end - kept) + kept, 0, end - kept);
  entry->set_kind(encoding);
  return entry;
}

Entry* Entry::defragment(Entry* entry, Relocator& relocator) {
  relocator.relocate(entry, entry->allocated());
  if (entry->storage() == Storage::kExternal) {
    auto external = load<External>(entry->value_area());
    if (relocator.relocate(external.data, external.capacity)) store(entry->value_area(), external);
  } else if (ValueObject* value = entry->object()) {
    if (ValueObject* moved = value->relocate(relocator); moved != value) store(entry->value_area(), moved);
  }
  return entry;
}

std::string_view Entry::bytes(Scratch& scratch) const {
  switch (storage()) {
    case Storage::kEmbedded: return {value_area(), embedded_size_};
    case Storage::kLongEmbedded:
      return {value_area() + 1, std::size_t{load<std::uint8_t>(value_area())} << 8 | embedded_size_};
    case Storage::kInteger: return {scratch.data(), write_int64(scratch.data(), integer())};
    case Storage::kObject: return {};
    case Storage::kExternal: break;
  }
  const auto external = load<External>(value_area());
  return {external.data, external.size};
}

std::size_t Entry::size() const {
  Scratch scratch;
  return bytes(scratch).size();
}

char* Entry::mutable_bytes(std::size_t offset, std::size_t size) {
  if (has_frozen_string()) [[unlikely]]
    frozen_string().before_write(0, offset, size);
  if (storage() == Storage::kExternal) return load<External>(value_area()).data;
  return value_area() + (storage() == Storage::kLongEmbedded ? 1 : 0);
}

std::size_t Entry::memory() const {
  if (const ValueObject* value = object()) return allocated() + value->memory();
  if (has_frozen_string()) return allocated() + frozen_string().capacity;
  return allocated() + (storage() == Storage::kExternal ? load<External>(value_area()).capacity : 0);
}

}  // namespace skein
