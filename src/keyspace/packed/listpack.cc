#include <skein/keyspace/packed/listpack.h>

#include <algorithm>
#include <bit>
#include <string>
#include <utility>
#include <vector>

#include <skein/base/hash.h>
#include <skein/base/text.h>

#include "bytes.h"

namespace skein::packed {

namespace {

constexpr std::uint8_t kEnd = 0xff;
// The header's count has this value if the real count does not fit in 16 bits.
constexpr std::uint16_t kUncounted = 0xffff;

// Returns the integer that `text` must be encoded as, if any. Searches rely on integers never being stored as
// strings.
std::optional<std::int64_t> as_number(std::string_view text) {
  constexpr std::size_t kLongest = 20;
  if (text.empty() || text.size() > kLongest) return std::nullopt;
  if (text[0] != '-' && (text[0] < '0' || text[0] > '9')) return std::nullopt;
  return parse_int64(text);
}

// The sizes in bytes of an element's encoding header and of its payload.
struct Head {
  std::size_t code;
  std::size_t data;
  [[nodiscard]] std::size_t size() const { return code + data; }
};

// Decodes the encoding header of the element at `at`. Reads at most five bytes.
Head read_head(const char* at) {
  const auto first = static_cast<std::uint8_t>(*at);
  if (first < 0x80) return {1, 0};
  if (first < 0xc0) return {1, first & 0x3fU};
  if (first < 0xe0) return {1, 1};
  if (first < 0xf0) return {2, ((first & 0x0fU) << 8) | static_cast<std::uint8_t>(at[1])};
  switch (first) {
    case 0xf0: return {5, load<std::uint32_t>(at + 1)};
    case 0xf1: return {1, 2};
    case 0xf2: return {1, 3};
    case 0xf3: return {1, 4};
    default: return {1, 8};
  }
}

// Returns the width of the backlen that follows an element of `size` bytes and allows backward traversal.
constexpr std::size_t backlen_size(std::size_t size) {
  if (size <= 127) return 1;
  if (size < 16383) return 2;
  if (size < 2097151) return 3;
  if (size < 268435455) return 4;
  return 5;
}

// Encodes the backlen of an element of `size` bytes, and passes it to `put(bytes, count)`.
template <typename Put>
void put_backlen(std::size_t size, Put&& put) {
  char bytes[5];
  const std::size_t count = backlen_size(size);
  for (std::size_t i = 0; i < count; ++i)
    bytes[count - 1 - i] = static_cast<char>(((size >> (7 * i)) & 0x7f) | (i + 1 < count ? 0x80 : 0));
  put(bytes, count);
}

std::int64_t read_number(const char* at) {
  const auto first = static_cast<std::uint8_t>(*at);
  if (first < 0x80) return first;
  if (first < 0xe0) {
    const auto value = static_cast<std::int32_t>(((first & 0x1fU) << 8) | static_cast<std::uint8_t>(at[1]));
    return value >= 4096 ? value - 8192 : value;
  }
  switch (first) {
    case 0xf1: return load<std::int16_t>(at + 1);
    case 0xf2: return load<std::int32_t>(at) >> 8;  // The shift drops the encoding byte.
    case 0xf3: return load<std::int32_t>(at + 1);
    default: return load<std::int64_t>(at + 1);
  }
}

bool is_text(std::uint8_t first) {
  return (first >= 0x80 && first < 0xc0) || (first >= 0xe0 && first <= 0xf0);
}

std::size_t number_size(std::int64_t n) {
  if (n >= 0 && n <= 127) return 1;
  if (n >= -4096 && n <= 4095) return 2;
  if (n >= INT16_MIN && n <= INT16_MAX) return 3;
  if (n >= -(1 << 23) && n < (1 << 23)) return 4;
  if (n >= INT32_MIN && n <= INT32_MAX) return 5;
  return 9;
}

void put_sizes(char* bytes, std::size_t size, std::size_t count) {
  store(bytes, static_cast<std::uint32_t>(size));
  store(bytes + 4, static_cast<std::uint16_t>(std::min<std::size_t>(count, kUncounted)));
}

}  // namespace

std::size_t detail::any_size_before(const char* end) {
  std::size_t size = 0;
  for (std::size_t i = 0; i < 5; ++i) {
    const auto byte = static_cast<std::uint8_t>(*(end - 1 - i));
    size |= std::size_t{byte & 0x7fU} << (7 * i);
    if ((byte & 0x80) == 0) return size + i + 1;
  }
  return size;
}

[[gnu::flatten]] std::size_t detail::any_size_at(const char* at) {
  const std::size_t size = read_head(at).size();
  return size + backlen_size(size);
}

[[gnu::flatten]] Element detail::read_any_element(const char* at) {
  if (!is_text(static_cast<std::uint8_t>(*at))) return {.number = read_number(at), .is_number = true};
  const Head head = read_head(at);
  return {.text = {at + head.code, head.data}};
}

std::string_view Element::write_number(Scratch& scratch) const {
  return {scratch.data(), write_int64(scratch.data(), number)};
}

SearchValue::SearchValue(std::string_view text) : text_(text), number_(as_number(text)) {}

std::size_t element_size(std::string_view text) {
  std::size_t size;
  if (auto number = as_number(text)) {
    size = number_size(*number);
  } else {
    size = text.size() + (text.size() < 64 ? 1 : text.size() < 4096 ? 2 : 5);
  }
  return size + backlen_size(size);
}

namespace {

template <typename Put>
void put_element(std::int64_t n, Put&& put) {
  const std::size_t size = number_size(n);
  char bytes[10];
  const auto bits = static_cast<std::uint64_t>(n);
  switch (size) {
    case 1: bytes[0] = static_cast<char>(n); break;
    case 2:
      bytes[0] = static_cast<char>(0xc0 | ((bits >> 8) & 0x1f));
      bytes[1] = static_cast<char>(bits);
      break;
    default:
      // The encodings 0xf1 to 0xf4 are integers of 2, 3, 4 and 8 bytes.
      bytes[0] = static_cast<char>(size == 9 ? 0xf4 : 0xf1 + (size - 3));
      std::memcpy(bytes + 1, &bits, sizeof bits);
  }
  bytes[size] = static_cast<char>(size);  // The backlen.
  put(bytes, size + 1);
}

template <typename Put>
void put_element(std::string_view text, Put&& put) {
  if (auto number = as_number(text)) return put_element(*number, put);
  char head[5];
  std::size_t size = 1;
  if (text.size() < 64) {
    head[0] = static_cast<char>(0x80 | text.size());
  } else if (text.size() < 4096) {
    head[0] = static_cast<char>(0xe0 | (text.size() >> 8));
    head[1] = static_cast<char>(text.size());
    size = 2;
  } else {
    head[0] = static_cast<char>(0xf0);
    store(head + 1, static_cast<std::uint32_t>(text.size()));
    size = 5;
  }
  put(head, size);
  put(text.data(), text.size());
  put_backlen(size + text.size(), put);
}

auto writing_to(char*& to) {
  return [&to](const char* bytes, std::size_t size) {
    if (size > 0) std::memcpy(to, bytes, size);
    to += size;
  };
}

}  // namespace

void append_element(std::string& to, std::int64_t number) {
  put_element(number, [&to](const char* bytes, std::size_t size) { to.append(bytes, size); });
}

void append_element(std::string& to, std::string_view text) {
  put_element(text, [&to](const char* bytes, std::size_t size) {
    if (size == 1) return to.push_back(*bytes);
    to.append(bytes, size);
  });
}

void write_element(char* to, std::string_view text) { put_element(text, writing_to(to)); }

std::size_t Listpack::count() const {
  const auto header_count = load<std::uint16_t>(bytes_.data() + 4);
  if (header_count != kUncounted) return header_count;
  std::size_t count = 0;
  for (std::size_t at = begin(); at != end(); at = next(at)) ++count;
  return count;
}

namespace {

constexpr std::size_t kSkipBatch = 8;

// Returns whether `count` bytes that are `step` apart, starting at `first`, are all equal.
bool all_bytes_equal(const char* first, std::size_t step, std::size_t count) {
  bool is = true;
  for (std::size_t i = 1; i < count; ++i) is &= first[i * step] == *first;
  return is;
}

}  // namespace

// Adjacent elements often have the same size, so try to skip eight at once by comparing the encoding bytes at
// the predicted offsets. The CPU can do these loads in parallel, unlike those of a sequential walk.
const char* skip(const char* at, std::size_t count, const char* limit) {
  for (; count >= kSkipBatch; count -= kSkipBatch) {
    const std::size_t size = size_at(at);
    const auto first = static_cast<std::uint8_t>(*at);
    // The first byte determines the size, except for strings of 64 bytes or more.
    const bool is_size_in_byte = first < 0xe0 || first > 0xf0;
    if (is_size_in_byte && static_cast<std::size_t>(limit - at) >= kSkipBatch * size &&
        all_bytes_equal(at, size, kSkipBatch)) {
      at += kSkipBatch * size;
    } else {
      for (std::size_t i = 0; i < kSkipBatch; ++i) at += size_at(at);
    }
  }
  for (; count > 0; --count) at += size_at(at);
  return at;
}

const char* skip_back(const char* end, std::size_t count, const char* limit) {
  for (; count >= kSkipBatch; count -= kSkipBatch) {
    const std::size_t size = size_before(end);
    const bool is_size_in_byte = static_cast<std::uint8_t>(end[-1]) < 0x80;
    if (is_size_in_byte && static_cast<std::size_t>(end - limit) >= kSkipBatch * size &&
        all_bytes_equal(end - 1 - (kSkipBatch - 1) * size, size, kSkipBatch)) {
      end -= kSkipBatch * size;
    } else {
      for (std::size_t i = 0; i < kSkipBatch; ++i) end -= size_before(end);
    }
  }
  for (; count > 0; --count) end -= size_before(end);
  return end;
}

std::size_t Listpack::seek(std::int64_t index) const {
  // Start from the tail if it is nearer.
  const std::int64_t total = load<std::uint16_t>(bytes_.data() + 4);
  if (total != kUncounted && index > total / 2 && index < total) index -= total;
  if (index >= 0) {
    std::size_t at = begin();
    for (; index > 0 && at != end(); --index) at = next(at);
    return at;
  }
  std::size_t at = end();
  for (; index < 0; ++index) {
    if (at == begin()) return end();
    at = previous(at);
  }
  return at;
}

[[gnu::flatten]] std::size_t Listpack::find(std::size_t from, const SearchValue& wanted,
                                            std::size_t step) const {
  const std::string_view text = wanted.text_;
  const int short_head = !text.empty() && text.size() < 64 ? static_cast<int>(0x80 | text.size()) : -1;
  const char* const last = bytes_.data() + end();
  const char* element = bytes_.data() + from;
  while (element != last) {
    if (static_cast<std::uint8_t>(*element) == short_head) {
      // The size is known here, so the CPU can go on to the next element before this one is loaded.
      if (wanted.is({.text = {element + 1, text.size()}})) break;
      element += text.size() + 2;
    } else {
      if (wanted.is(read_element(element))) break;
      element += size_at(element);
    }
    for (std::size_t i = 1; i < step && element != last; ++i) element += size_at(element);
  }
  return static_cast<std::size_t>(element - bytes_.data());
}

void splice(char* bytes, std::size_t size, const Splice& change) {
  const std::size_t after = change.at + change.removed;
  if (change.inserted.size() != change.removed) {
    std::memmove(bytes + change.at + change.inserted.size(), bytes + after, size - after);
  }
  if (!change.inserted.empty())
    std::memcpy(bytes + change.at, change.inserted.data(), change.inserted.size());
  const std::size_t now = change.size_after(size);
  std::size_t count = load<std::uint16_t>(bytes + 4);
  if (count != kUncounted) {
    count = static_cast<std::size_t>(static_cast<std::int64_t>(count) + change.elements);
  }
  put_sizes(bytes, now, count);
}

void splice(std::string& listpack, const Splice& change) {
  const std::size_t before = listpack.size();
  const std::size_t after = change.size_after(before);
  if (after > before) listpack.resize(after);
  splice(listpack.data(), before, change);
  listpack.resize(after);
}

std::string empty_listpack() {
  std::string bytes(kEmptyListpack, '\0');
  put_sizes(bytes.data(), bytes.size(), 0);
  bytes.back() = static_cast<char>(kEnd);
  return bytes;
}

std::string make_listpack(std::string_view elements, std::size_t count) {
  std::string bytes = empty_listpack();
  splice(bytes, {.at = kListpackHeader, .inserted = elements, .elements = static_cast<int>(count)});
  return bytes;
}

namespace {

// Validates the element at `at`, which must end within `left` bytes.
[[gnu::noinline, gnu::flatten]] const char* check_any_element(const char* at, std::size_t left) {
  const auto first = static_cast<std::uint8_t>(*at);
  if (first > 0xf4) return "a listpack has an unknown element encoding";
  const std::size_t needed = first == 0xf0 ? 5 : first >= 0xe0 && first < 0xf0 ? 2 : 1;
  if (needed > left) return "a listpack has a truncated element";
  const std::size_t size = read_head(at).size();
  if (size > left || size + backlen_size(size) > left) return "a listpack has a truncated element";
  // The backlen must match, so that backward traversal finds the same elements.
  if (size_before(at + size + backlen_size(size)) != size + backlen_size(size))
    return "a listpack has a wrong back-length";
  // Reject an integer that is encoded as a string, because searches would not find it.
  if (const Element element = read_element(at); !element.is_number && as_number(element.text))
    return "a listpack has an integer encoded as a string";
  return nullptr;
}

}  // namespace

ListpackChecker::ListpackChecker(std::string_view bytes) : header_(bytes.data()) {
  if (bytes.size() < kEmptyListpack) {
    problem_ = "a listpack that is too short for its header";
  } else if (load<std::uint32_t>(bytes.data()) != bytes.size()) {
    problem_ = "a listpack has a wrong size in its header";
  } else if (static_cast<std::uint8_t>(bytes.back()) != kEnd) {
    problem_ = "a listpack has no end marker";
  } else {
    at_ = bytes.data() + kListpackHeader;
    end_ = &bytes.back();
  }
}

const char* ListpackChecker::next() {
  if (is_done()) [[unlikely]]
    return nullptr;
  ++count_;
  const auto left = static_cast<std::size_t>(end_ - at_);
  const auto first = static_cast<std::uint8_t>(*at_);
  // Most elements are integers or short strings, with a one-byte backlen. Accept valid ones early.
  if (first < 0x80 && at_[1] == 1) [[likely]]
    return std::exchange(at_, at_ + 2);
  const auto has_size = [&](std::size_t whole) {
    return whole <= left && static_cast<std::uint8_t>(at_[whole - 1]) == whole - 1;
  };
  if ((first & 0xc0) == 0x80) {
    const std::size_t length = first & 0x3fU;
    if (has_size(length + 2) && !as_number({at_ + 1, length})) return std::exchange(at_, at_ + length + 2);
  } else if ((first & 0xe0) == 0xc0) {
    if (has_size(3)) return std::exchange(at_, at_ + 3);
  } else if (first >= 0xf1 && first <= 0xf3) {
    if (const std::size_t whole = first - 0xf1U + 4; has_size(whole)) return std::exchange(at_, at_ + whole);
  }
  problem_ = check_any_element(at_, left);
  if (problem_ == nullptr) return std::exchange(at_, at_ + size_at(at_));
  at_ = end_;
  return nullptr;
}

const char* ListpackChecker::finish() {
  while (!is_done()) next();
  if (problem_ != nullptr) return problem_;
  const auto count = load<std::uint16_t>(header_ + 4);
  return count != kUncounted && count != count_ ? "a listpack has a wrong element count" : nullptr;
}

[[gnu::flatten]] const char* check_listpack(std::string_view bytes) {
  return ListpackChecker(bytes).finish();
}

namespace {

// For three element sizes, older servers pad the backlen (the element's trailing size) by one byte, and newer
// servers use the minimal width (see listpack.h). These constants are the first bytes of a padded and a
// minimal backlen. The remaining bytes are 0xff.
constexpr std::string_view kPaddedStart{"\0\xff", 2};
constexpr std::string_view kMinimalStart = "\x7f";

constexpr bool is_ambiguous_size(std::size_t size) {
  return size > kShortestAmbiguousText && backlen_size(size) != backlen_size(size - 1);
}

// Calls `visit` with the offset of each backlen whose width differs between servers. Stops if an element
// extends past the end of the listpack.
template <typename Visit>
void each_ambiguous_backlen(std::string_view listpack, Visit&& visit) {
  for (std::size_t at = kListpackHeader; at + kShortestAmbiguousText < listpack.size();) {
    const std::size_t size = read_head(listpack.data() + at).size();
    const std::size_t backlen = at + size;
    at = backlen + backlen_size(size);
    if (backlen >= listpack.size() || !is_ambiguous_size(size)) continue;
    visit(backlen);
    if (listpack.substr(backlen).starts_with(kMinimalStart)) --at;
  }
}

std::string_view replace_backlens(std::string_view listpack, std::string_view from, std::string_view to,
                                  std::string& storage) {
  storage.clear();
  std::size_t copied = 0;
  each_ambiguous_backlen(listpack, [&](std::size_t at) {
    if (!listpack.substr(at).starts_with(from)) return;
    if (copied == 0) storage.reserve(listpack.size() + listpack.size() / kShortestAmbiguousText);
    storage.append(listpack.substr(copied, at - copied)).append(to);
    copied = at + from.size();
  });
  // A wrong size in the header is left for `check_listpack` to report.
  if (copied == 0 || load<std::uint32_t>(listpack.data()) != listpack.size()) return listpack;
  storage.append(listpack.substr(copied));
  store(storage.data(), static_cast<std::uint32_t>(storage.size()));
  return storage;
}

}  // namespace

bool has_ambiguous_backlen(const Element& element) {
  constexpr std::size_t kLongTextHead = 5;
  return is_ambiguous_size(kLongTextHead + element.text.size());
}

bool has_ambiguous_backlen(std::string_view listpack) {
  bool found = false;
  each_ambiguous_backlen(listpack, [&](std::size_t) { found = true; });
  return found;
}

std::string_view with_padded_backlens(std::string_view listpack, std::string& storage) {
  return replace_backlens(listpack, kMinimalStart, kPaddedStart, storage);
}

std::string_view with_minimal_backlens(std::string_view listpack, std::string& storage) {
  return replace_backlens(listpack, kPaddedStart, kMinimalStart, storage);
}

bool has_duplicates(const Listpack& list, std::size_t step, std::uint64_t hash_seed) {
  // An open-addressing set of element offsets, in which 0 marks a free slot. Its size is a power of two, and
  // doubles when it is half full.
  std::vector<std::uint32_t> offsets(std::bit_ceil(2 * std::min<std::size_t>(list.count() / step, 1024) + 4));
  std::size_t count = 0;
  // Returns the slot that holds `text`, or the free slot where it would be inserted.
  const auto slot_of = [&](std::string_view text) {
    Element::Scratch scratch;
    std::size_t slot = hash_key(text, hash_seed) & (offsets.size() - 1);
    while (offsets[slot] != 0 && list.at(offsets[slot]).bytes(scratch) != text)
      slot = (slot + 1) & (offsets.size() - 1);
    return slot;
  };
  const auto add = [&](std::size_t at) {
    Element::Scratch scratch;
    std::uint32_t& offset = offsets[slot_of(list.at(at).bytes(scratch))];
    return std::exchange(offset, static_cast<std::uint32_t>(at)) == 0;
  };
  std::size_t i = 0;
  for (std::size_t at = list.begin(); at != list.end(); at = list.next(at), ++i) {
    if (i % step != 0) continue;
    if (!add(at)) return true;
    if (2 * ++count < offsets.size()) continue;
    for (const std::uint32_t offset :
         std::exchange(offsets, std::vector<std::uint32_t>(2 * offsets.size()))) {
      if (offset != 0) add(offset);
    }
  }
  return false;
}

}  // namespace skein::packed
