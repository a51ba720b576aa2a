#include <skein/keyspace/packed/field_names.h>

#include <atomic>
#include <cstring>
#include <mutex>

#include <skein/base/hash.h>
#include <skein/base/short_copy.h>

namespace skein::packed {

constinit std::array<detail::FieldNameElement, kMaxFieldNames> detail::field_name_elements{};

namespace {

// A search compares these first. They have the size and the last byte, because names often share a prefix.
constinit std::array<std::uint16_t, kMaxFieldNames> name_tags{};

std::uint16_t tag_of_name(std::string_view name) {
  return static_cast<std::uint16_t>(name.size() << 8 | static_cast<std::uint8_t>(name.back()));
}

bool is_name(std::size_t id, std::uint16_t tag, std::string_view name) {
  return name_tags[id] == tag &&
         std::memcmp(detail::field_name_elements[id].bytes + 1, name.data(), name.size()) == 0;
}

// Finds the ID of a name. A name whose bucket is full stays out, so no choice of names slows down a lookup.
class NameIndex {
 public:
  [[nodiscard]] int find(std::string_view name, std::uint64_t hash) const {
    const std::uint16_t tag = tag_of_name(name);
    for (std::uint64_t ids = bucket_of(hash).load(std::memory_order_acquire); ids != 0; ids >>= kIdBits) {
      if (const std::size_t id = (ids & UINT16_MAX) - 1; is_name(id, tag, name)) return static_cast<int>(id);
    }
    return kNoFieldName;
  }

  [[nodiscard]] std::size_t size() const { return size_.load(std::memory_order_acquire); }

  [[nodiscard]] bool has_room(std::uint64_t hash) const {
    return size_.load(std::memory_order_relaxed) < kMaxFieldNames &&
           bucket_of(hash).load(std::memory_order_relaxed) >> (64 - kIdBits) == 0;
  }

  int add(std::string_view name, std::uint64_t hash) {
    const std::scoped_lock lock(mutex_);
    if (const int id = find(name, hash); id != kNoFieldName || !has_room(hash)) return id;
    const std::size_t id = size_;
    write_element(detail::field_name_elements[id].bytes, name);
    name_tags[id] = tag_of_name(name);
    size_ = id + 1;
    bucket_of(hash) = bucket_of(hash) << kIdBits | (id + 1);
    return static_cast<int>(id);
  }

 private:
  static constexpr int kIdBits = 16;

  [[nodiscard]] std::atomic<std::uint64_t>& bucket_of(std::uint64_t hash) const {
    return buckets_[hash % buckets_.size()];
  }

  // Each holds up to four IDs, to which 1 is added.
  mutable std::array<std::atomic<std::uint64_t>, kMaxFieldNames> buckets_{};
  std::atomic<std::size_t> size_ = 0;
  std::mutex mutex_;
};

// The name and the key are parts of their hashes.
struct alignas(8) NameCandidate {
  std::uint32_t name = 0;
  std::uint16_t last_key = 0;
  std::uint16_t keys = 0;
};

// Counts the keys that use a name. Names that share a counter wear down each other's count, so unique names
// never reach the limit, and the more frequent of two names does. A race between threads only loses a count.
class NameCandidates {
 public:
  // Returns whether the name is now common enough for the dictionary.
  bool count(std::uint64_t hash, std::string_view key) {
    std::atomic<NameCandidate>& slot = slots_[(hash >> 16) % slots_.size()];
    NameCandidate seen = slot.load(std::memory_order_relaxed);
    const auto name = static_cast<std::uint32_t>(hash >> 32);
    if (seen.name != name) {
      seen = seen.keys > 1
                 ? NameCandidate{seen.name, seen.last_key, static_cast<std::uint16_t>(seen.keys - 1)}
                 : NameCandidate{.name = name};
    } else if (const auto this_key = static_cast<std::uint16_t>(hash_key(key, 0));
               this_key != seen.last_key) {
      seen = {name, this_key, static_cast<std::uint16_t>(seen.keys + 1)};
    }
    const bool is_common = seen.keys >= kKeysPerFieldName;
    slot.store(is_common ? NameCandidate{} : seen, std::memory_order_relaxed);
    return is_common;
  }

 private:
  std::array<std::atomic<NameCandidate>, 2 * kMaxFieldNames> slots_;
};

constinit NameIndex name_index;
constinit NameCandidates name_candidates;

// Writes the header and the end marker of a listpack whose elements end at `end`.
std::string_view finish_copy(const Listpack& original, std::string& storage, char* end) {
  *end++ = original.bytes().back();
  const auto size = static_cast<std::uint32_t>(end - storage.data());
  std::memcpy(storage.data(), original.bytes().data(), kListpackHeader);
  std::memcpy(storage.data(), &size, sizeof size);
  return {storage.data(), size};
}

// Returns the start of the elements in a buffer of at least `size` bytes.
char* begin_copy(std::string& storage, std::size_t size) {
  if (storage.size() < size) storage.resize_and_overwrite(size, [](char*, std::size_t all) { return all; });
  return storage.data() + kListpackHeader;
}

char* copy_bytes(const char* from, const char* end, char* to) {
  copy_short(to, {from, end});
  return to + (end - from);
}

// Writes an ID as a listpack integer with its backlen, and returns the end.
char* write_id(char* to, std::size_t id) {
  if (id >= 0x80) *to++ = static_cast<char>(0xc0 | id >> 8);
  *to++ = static_cast<char>(id);
  *to++ = id >= 0x80 ? 2 : 1;
  return to;
}

}  // namespace

int use_field_name(std::string_view name, std::string_view key) {
  if (name.empty() || name.size() > kLongestFieldName) return kNoFieldName;
  const std::uint64_t hash = hash_key(name, 0);
  if (const int id = name_index.find(name, hash); id != kNoFieldName) return id;
  return name_index.has_room(hash) && name_candidates.count(hash, key) ? name_index.add(name, hash)
                                                                       : kNoFieldName;
}

[[gnu::flatten]] std::size_t find_coded(const Listpack& list, std::size_t from, std::string_view name) {
  // No name in the dictionary has the tag 0.
  const std::uint16_t tag = name.empty() || name.size() > kLongestFieldName ? 0 : tag_of_name(name);
  const char* const last = list.bytes().data() + list.end();
  const char* element = list.bytes().data() + from;
  for (; element != last; element += size_at(element)) {
    // Each branch knows the element's size, so the CPU can go on before the element is loaded.
    if (const auto first = static_cast<std::uint8_t>(*element); first < 0x80) {
      if (is_name(first, tag, name)) break;
      element += 2;
    } else if (const int id = id_at(element); id != kNoFieldName) {
      if (is_name(static_cast<std::size_t>(id), tag, name)) break;
      element += 3;
    } else {
      const std::string_view text = read_element(element).text;
      if (text.size() == name.size() && (name.empty() || (text.back() == name.back() && text == name))) break;
      element += size_at(element);
    }
  }
  return static_cast<std::size_t>(element - list.bytes().data());
}

bool has_numeric_name(const Listpack& plain) {
  for (std::size_t at = plain.begin(); at != plain.end(); at = plain.next(plain.next(at))) {
    if (plain.at(at).is_number) return true;
  }
  return false;
}

[[gnu::flatten]] std::string_view code_names(const Listpack& plain, std::string_view key,
                                             std::string& storage) {
  // An ID is never longer than its name.
  char* to = begin_copy(storage, plain.bytes().size());
  const char* const first = plain.bytes().data() + plain.begin();
  const char* const last = plain.bytes().data() + plain.end();
  const char* copied = first;
  // The names of a record enter the dictionary together, so the next ID is tried before any lookup.
  const std::size_t known = name_index.size();
  std::size_t id = known;
  for (const char* element = first; element != last; element += size_at(element)) {
    const auto head = static_cast<std::uint8_t>(*element);
    // A longer name is not in the dictionary, and decoding would not restore a needlessly long header.
    if ((head & 0xc0) != 0x80 || head == 0x80) [[unlikely]] {
      if (read_element(element).is_number) return {};
      element += size_at(element);
      continue;
    }
    const std::string_view name(element + 1, head & 0x3fU);
    const char* const value = element + name.size() + 2;
    if (++id >= known || !is_name(id, tag_of_name(name), name))
      id = static_cast<std::size_t>(use_field_name(name, key));
    if (id < kMaxFieldNames) {
      to = write_id(copy_bytes(copied, element, to), id);
      copied = value;
    }
    element = value;
  }
  return copied == first ? std::string_view() : finish_copy(plain, storage, copy_bytes(copied, last, to));
}

[[gnu::flatten]] std::string_view decode_names(const Listpack& coded, std::string& storage) {
  constexpr std::size_t kElement = sizeof(detail::FieldNameElement);
  char* to =
      begin_copy(storage, coded.bytes().size() + std::min(coded.count() / 2, kMaxFieldNames) * kElement);
  const char* const last = coded.bytes().data() + coded.end();
  const char* copied = coded.bytes().data() + coded.begin();
  for (const char* element = copied; element != last; element += size_at(element)) {
    const char* const value = element + size_at(element);
    if (const int id = id_at(element); id != kNoFieldName) {
      const char* const name = detail::field_name_elements[static_cast<std::size_t>(id)].bytes;
      to = static_cast<char*>(std::memcpy(copy_bytes(copied, element, to), name, kElement)) + size_at(name);
      copied = value;
    }
    element = value;
  }
  return finish_copy(coded, storage, copy_bytes(copied, last, to));
}

std::size_t decoded_size(const Listpack& coded) {
  std::size_t size = coded.bytes().size();
  for (std::size_t at = coded.begin(); at != coded.end(); at = coded.next(coded.next(at))) {
    if (const Element name = coded.at(at); name.is_number)
      size += field_name(name.number).size() + 2 - (coded.next(at) - at);
  }
  return size;
}

}  // namespace skein::packed
