// One key with its value: a single allocation with a header of at most 20 bytes, the key, and the value if
// that is small.
//
// Owns its memory layout and nothing else: who may change an entry, and what must be told
// when it does, is database.h's business.
//
//   offset 0  u8  encoding, which includes the type
//          1  u8  flags: expiry present, long key, how the clock counts, copied number, frozen string, and
//                   where the value is
//          2  u8  allocation size in units of 16 bytes; 0 if that does not fit (then computed)
//          3  u8  key size; 0 with a long key
//          4  u24 access clock: LRU seconds, or LFU minutes and counter
//          7  u8  width of an integer, or the low byte of an embedded value's size
//          8  i64 expiry in Unix milliseconds, if present
//          .  u32 key size, if the key is longer than 255 bytes
//          .  key bytes
//          .  u8  high byte of an embedded value's size, if that is above 255
//          .  the value: embedded bytes, an integer of 1 to 8 bytes, a pointer to bytes with their sizes, or
//             a pointer to an object
//
// A key and a value of 16 bytes each take 48 bytes, with or without an expiry.
#pragma once

#include <array>
#include <bit>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include <skein/base/owned_bytes.h>
#include <skein/base/time.h>
#include <skein/keyspace/access_clock.h>
#include <skein/keyspace/encoding.h>
#include <skein/keyspace/values/value_object.h>

namespace skein {

class Entry {
 public:
  // The longest value that may be kept inside the entry. A value above 255 bytes is embedded only if that
  // takes no more memory than a separate allocation.
  static constexpr std::size_t kMaxEmbedded = 3584;

  // Returning this many bytes to the kernel takes several milliseconds.
  static constexpr std::size_t kHugeValue = 64UL * 1024 * 1024;

  using Scratch = std::array<char, 20>;

  // Bytes, whatever they mean. `own`, if there is any, is memory with just those, which becomes the entry's:
  // they are not copied.
  static Entry* create(std::string_view key, Encoding encoding, std::string_view bytes,
                       std::optional<UnixMillis> expiry, OwnedBytes&& own = {});
  static Entry* create_integer(std::string_view key, std::int64_t value, std::optional<UnixMillis> expiry);
  static Entry* create_object(std::string_view key, Encoding encoding, std::unique_ptr<ValueObject> object,
                              std::optional<UnixMillis> expiry);
  static void destroy(Entry* entry);
  // A copy under another key, value, expiry and encoding alike.
  static Entry* copy_as(const Entry& from, std::string_view key);

  // Each of these returns the entry to use from now on: `entry` itself, or a new one that
  // replaces it (the old one is gone then).
  //
  // They replace the value, and drop the expiry unless told to keep it.
  static Entry* assign(Entry* entry, Encoding encoding, std::string_view bytes, bool keep_expiry,
                       OwnedBytes&& own = {});
  static Entry* assign_integer(Entry* entry, std::int64_t value, bool keep_expiry);
  static Entry* assign_object(Entry* entry, Encoding encoding, std::unique_ptr<ValueObject> object,
                              bool keep_expiry);
  // The same value, expiry and clock under another key, without copying a large value.
  static Entry* with_key(Entry* entry, std::string_view key);
  static Entry* set_expiry(Entry* entry, std::optional<UnixMillis> expiry);
  // Makes the value bytes of `size`, the old ones kept (a number's digits, too) and new ones zero, so that
  // mutable_bytes can be written.
  enum class Room : std::uint8_t {
    kAhead,  // as much again is allocated where more is likely to follow: there was something already
    kTight,  // no more than the size needs, and what it no longer needs is given back
  };
  // New bytes from offset `written_from` on are not zeroed, because the caller writes them.
  static Entry* resize(Entry* entry, Encoding encoding, std::size_t size, Room room = Room::kAhead,
                       std::size_t written_from = SIZE_MAX);
  // Defragments the entry and the allocation that it points to, but not the parts of an object.
  static Entry* defragment(Entry* entry, Relocator& relocator);

  [[nodiscard]] ValueType type() const { return type_of_encoding(encoding()); }
  [[nodiscard]] Encoding encoding() const { return static_cast<Encoding>(kind_); }
  [[nodiscard]] bool has_expiring_fields() const { return (kind_ & kExpiringFieldsBit) != 0; }
  // Returns whether Database tracks this entry outside its table. It is one test, because SET runs it.
  [[nodiscard]] bool is_tracked() const { return (kind_ & (kExpiringFieldsBit | kModuleTypeBit)) != 0; }
  // The same bytes or object go by another encoding of their type.
  void relabel(Encoding encoding) { set_kind(encoding); }
  [[nodiscard]] bool has_expiry() const { return (flags_ & kExpiryFlag) != 0; }
  [[nodiscard]] UnixMillis expiry() const {
    return has_expiry() ? UnixMillis{load<std::int64_t>(body())} : UnixMillis{INT64_MAX};
  }
  [[nodiscard]] bool expired_at(UnixMillis now) const {
    return has_expiry() && load<std::int64_t>(body()) < now.value;
  }

  [[nodiscard]] std::string_view key() const {
    const char* at = body() + (has_expiry() ? 8 : 0);
    if ((flags_ & kLongKeyFlag) == 0) return {at, key_size_};
    return {at + 4, load<std::uint32_t>(at)};
  }
  [[nodiscard]] bool key_equals(std::string_view other) const {
    const std::string_view mine = key();
    return mine.size() == other.size() && __builtin_memcmp(mine.data(), other.data(), other.size()) == 0;
  }

  [[nodiscard]] bool is_integer() const { return storage() == Storage::kInteger; }
  // A number made by COPY, which redis would not share with other keys: OBJECT REFCOUNT tells.
  [[nodiscard]] bool is_copied_integer() const { return (flags_ & kCopiedFlag) != 0; }
  [[nodiscard]] std::int64_t integer() const {
    // The eight bytes that end with the integer always lie inside the entry, because the header has eight.
    static_assert(std::endian::native == std::endian::little);
    return load<std::int64_t>(value_area() + embedded_size_ - 8) >> (64 - 8 * embedded_size_);
  }
  // The value's bytes; none of an object. An integer is written into `scratch`; the view lives as long as
  // the shorter of entry and scratch.
  [[nodiscard]] std::string_view bytes(Scratch& scratch) const;
  [[nodiscard]] std::size_t size() const;
  // Returns the start of the value's bytes, of which the caller may overwrite `size` from `offset` on. The
  // value must be neither a number nor an object.
  [[nodiscard]] char* mutable_bytes(std::size_t offset = 0, std::size_t size = SIZE_MAX / 2);
  // Returns the value if it is a separate object, and otherwise null.
  [[nodiscard]] const ValueObject* object() const { return stored_object(); }
  [[nodiscard]] ValueObject* object() { return stored_object(); }
  // Returns whether the value is an object, a frozen string, or has at least kHugeValue bytes.
  [[nodiscard]] bool has_detachable_value() const {
    return storage() >= Storage::kExternal && (storage() == Storage::kObject || has_frozen_string() ||
                                               load<External>(value_area()).capacity >= kHugeValue);
  }
  // Leaves an empty value behind, which is to be replaced or destroyed. Bytes are returned in an object that
  // only frees them. A frozen value goes to its reader instead, and the result is null.
  [[nodiscard]] std::unique_ptr<ValueObject> take_object();

  // Like ValueObject::freeze(), for an object or for a string of more than kMaxEmbedded bytes.
  [[nodiscard]] std::unique_ptr<FrozenValue> freeze(std::size_t& memory);
  [[nodiscard]] bool is_frozen() const {
    return has_frozen_string() || (object() != nullptr && object()->frozen() != nullptr);
  }
  // Gives the frozen value to its reader, and leaves an empty one, which is to be replaced or destroyed.
  void give_up_frozen_value();

  // Whether a part of the value lies beyond the entry's first two lines, and begins to fetch it.
  [[nodiscard]] bool has_long_value() const {
    return units_ * 16 > 2 * kLine || storage() >= Storage::kExternal;
  }
  void prefetch_value() const {
    const char* from = reinterpret_cast<const char*>(this) + 2 * kLine;
    std::size_t size = std::size_t{units_} * 16;
    size = size > 2 * kLine ? size - 2 * kLine : 0;
    if (storage() == Storage::kExternal) {
      const auto external = load<External>(value_area());
      from = external.data;
      // A value of so many pages is sent from where it lies, and is fetched then.
      size = external.size < 256 * kLine ? external.size : 0;
    } else if (storage() == Storage::kObject) {
      from = load<const char*>(value_area());
      size = kLine;
    }
    // The rest of a longer one is fetched by the processor, which sees where this leads.
    for (std::size_t at = 0; at < size && at < 8 * kLine; at += kLine) __builtin_prefetch(from + at);
  }

  [[nodiscard]] AccessClock access_clock() const {
    return {static_cast<std::uint32_t>(clock_[0] | (clock_[1] << 8) | (clock_[2] << 16)),
            (flags_ & kCountsUsesFlag) != 0};
  }
  void set_access_clock(const AccessClock& clock) {
    clock_[0] = static_cast<std::uint8_t>(clock.value);
    clock_[1] = static_cast<std::uint8_t>(clock.value >> 8);
    clock_[2] = static_cast<std::uint8_t>(clock.value >> 16);
    flags_ =
        static_cast<std::uint8_t>((flags_ & ~kCountsUsesFlag) | (clock.counts_uses ? kCountsUsesFlag : 0));
  }

  // Bytes allocated for the entry and its value, in size classes.
  [[nodiscard]] std::size_t memory() const;

 private:
  enum class Storage : std::uint8_t { kEmbedded, kLongEmbedded, kInteger, kExternal, kObject };
  static constexpr std::uint8_t kExpiryFlag = 1;
  static constexpr std::uint8_t kLongKeyFlag = 2;
  static constexpr std::uint8_t kCountsUsesFlag = 4;
  static constexpr std::uint8_t kCopiedFlag = 8;
  static constexpr std::uint8_t kFrozenFlag = 16;
  static constexpr int kStorageShift = 5;
  static constexpr std::size_t kLine = 64;

  class FrozenString;

  // A value too large to embed, in an allocation of its own with room to grow.
  struct External {
    char* data;
    std::size_t size;
    union {
      std::size_t capacity;
      FrozenString* frozen;  // With kFrozenFlag. That object then has the capacity.
    };
  };
  struct Shape {
    std::size_t key_size;
    bool expiry;
    Storage storage;
    std::size_t embedded;  // The size of embedded bytes, or the width of an integer.
    [[nodiscard]] bool long_key() const { return key_size > 255; }
    [[nodiscard]] std::size_t key_offset() const { return 8U + (expiry ? 8 : 0) + (long_key() ? 4 : 0); }
    [[nodiscard]] std::size_t value_bytes() const;
    void embed(std::size_t size);
    // Chooses where a value of `size` bytes takes the least memory.
    void place_bytes(std::size_t size);
    [[nodiscard]] std::size_t total() const { return key_offset() + key_size + value_bytes(); }
    [[nodiscard]] std::uint8_t flags() const {
      return static_cast<std::uint8_t>((expiry ? kExpiryFlag : 0) | (long_key() ? kLongKeyFlag : 0) |
                                       (static_cast<unsigned>(storage) << kStorageShift));
    }
  };

  template <typename T>
  static T load(const char* at) {
    T value;
    __builtin_memcpy(&value, at, sizeof value);
    return value;
  }
  template <typename T>
  static void store(char* at, const T& value) {
    __builtin_memcpy(at, &value, sizeof value);
  }

  static External external_of(std::string_view bytes, OwnedBytes&& own);
  static External resized(const External& external, std::size_t size, std::size_t room);
  static Entry* allocate_shape(const Shape& shape);
  // The same with expiry and key written; the value is the caller's to write.
  static Entry* allocate_keyed(const Shape& shape, std::string_view key, std::optional<UnixMillis> expiry);
  static Entry* reshape(Entry* entry, const Shape& shape);
  // Frees the value, and makes room for an integer of `width` bytes or for an object's pointer.
  static Entry* reshape_for_word(Entry* entry, Storage storage, std::size_t width, bool keep_expiry);
  // Moves the value and the clock to a new entry, and frees this one.
  static Entry* move_value(Entry* entry, const Shape& shape, std::string_view key,
                           std::optional<UnixMillis> expiry);

  [[nodiscard]] const char* body() const { return reinterpret_cast<const char*>(this) + 8; }
  [[nodiscard]] char* body() { return reinterpret_cast<char*>(this) + 8; }
  [[nodiscard]] Storage storage() const { return static_cast<Storage>(flags_ >> kStorageShift); }
  [[nodiscard]] ValueObject* stored_object() const {
    return storage() == Storage::kObject ? load<ValueObject*>(value_area()) : nullptr;
  }
  [[nodiscard]] bool has_frozen_string() const { return (flags_ & kFrozenFlag) != 0; }
  [[nodiscard]] FrozenString& frozen_string() const { return *load<External>(value_area()).frozen; }
  // Tells a frozen string's reader that this is now its entry.
  void adopt_frozen_string();
  [[nodiscard]] std::unique_ptr<ValueObject> detach_value();
  void grow_frozen_string(std::size_t size);
  [[nodiscard]] Shape shape() const;
  // Returns the shape for a value of `size` bytes. The value stays where it is as long as it fits closely.
  [[nodiscard]] Shape shape_for_bytes(std::size_t size, bool expiry) const;
  [[nodiscard]] bool fits(const Shape& shape) const;
  // Writes the flags and sizes of a shape that fits. The key must already be at its offset.
  void set_shape(const Shape& shape);
  void store_integer(std::int64_t value);
  [[nodiscard]] std::size_t allocated() const;
  [[nodiscard]] const char* value_area() const {
    const std::string_view k = key();
    return k.data() + k.size();
  }
  [[nodiscard]] char* value_area() {
    return const_cast<char*>(static_cast<const Entry*>(this)->value_area());
  }
  void set_kind(Encoding encoding) {
    kind_ = static_cast<std::uint8_t>(encoding);
    flags_ = static_cast<std::uint8_t>(flags_ & ~kCopiedFlag);
  }
  // What does not depend on the shape: kind and clock.
  void resemble(const Entry& other) {
    kind_ = other.kind_;
    flags_ = static_cast<std::uint8_t>(flags_ | (other.flags_ & kCopiedFlag));
    set_access_clock(other.access_clock());
  }
  void free_value();

  std::uint8_t kind_;
  std::uint8_t flags_;
  std::uint8_t units_;
  std::uint8_t key_size_;
  std::uint8_t clock_[3];
  std::uint8_t embedded_size_;
};
static_assert(sizeof(Entry) == 8);

// An entry that is in no table yet.
struct EntryDestroyer {
  void operator()(Entry* entry) const { Entry::destroy(entry); }
};
using OwnedEntry = std::unique_ptr<Entry, EntryDestroyer>;

}  // namespace skein
