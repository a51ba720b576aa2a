#include <skein/keyspace/values/list.h>

#include <algorithm>
#include <array>
#include <cstring>

#include <liblzf/lzf.h>

#include <skein/base/memory.h>

namespace skein {

namespace {

constexpr std::size_t kFirstCapacity = 256;

// Only buffers in this size range are compressed. Smaller ones save too little, and larger ones would be too
// slow to decompress on each read.
constexpr std::size_t kMinCompressBytes = 48;
constexpr std::size_t kMaxCompressBytes = 65536;

}  // namespace

List::~List() {
  for (std::size_t i = 0; i < buffers_.size(); ++i) release_memory(buffers_[i]);
}

bool List::defragment_step(DefragCursor& cursor, Relocator& relocator) {
  if (cursor.position >= buffers_.size()) return false;
  if (cursor.position == 0) buffers_.defragment(relocator);
  relocator.relocate(buffers_[cursor.position].memory, buffers_[cursor.position].capacity);
  return ++cursor.position < buffers_.size();
}

void List::push(End end, std::string_view text) {
  const std::size_t size = packed::element_size(text);
  const bool to_head = end == End::kHead;
  if (buffers_.empty() || !has_room(to_head ? buffers_.front() : buffers_.back(), size)) {
    const std::size_t capacity = std::max(kFirstCapacity, size);
    const Buffer fresh = create(capacity, to_head ? capacity : 0);
    if (!buffers_.empty()) shrink_to_fit(to_head ? buffers_.front() : buffers_.back());
    if (to_head) {
      buffers_.push_front(fresh);
    } else {
      buffers_.push_back(fresh);
    }
    compress_middle(to_head ? 0 : buffers_.size() - 1);
  }
  Buffer& buffer = to_head ? buffers_.front() : buffers_.back();
  packed::write_element(open(buffer, to_head ? 0 : buffer.size(), size), text);
  ++buffer.count;
  ++size_;
}

void List::append(const Piece& piece) {
  if (piece.count == 0) return;
  if (!buffers_.empty() && has_room(buffers_.back(), piece.elements.size()) &&
      buffers_.back().count + piece.count <= limits_.elements) {
    Buffer& last = buffers_.back();
    std::memcpy(open(last, last.size(), piece.elements.size()), piece.elements.data(), piece.elements.size());
    last.count += static_cast<std::uint32_t>(piece.count);
    size_ += piece.count;
    return;
  }
  if (piece.count > 1 && (piece.elements.size() > limits_.bytes || piece.count > limits_.elements)) {
    packed::Element::Scratch scratch;
    for (const char* at = piece.elements.data(); at != piece.elements.data() + piece.elements.size();
         at += packed::size_at(at))
      push(End::kTail, packed::read_element(at).bytes(scratch));
    return;
  }
  if (!buffers_.empty()) shrink_to_fit(buffers_.back());
  Buffer fresh = create(piece.elements.size(), 0);
  std::memcpy(fresh.memory, piece.elements.data(), piece.elements.size());
  fresh.end = static_cast<std::uint32_t>(piece.elements.size());
  fresh.count = static_cast<std::uint32_t>(piece.count);
  buffers_.push_back(fresh);
  size_ += piece.count;
  compress_middle(buffers_.size() - 1);
}

packed::Element List::at(std::size_t index) const { return packed::read_element(find(index).at); }

void List::set(std::size_t index, std::string_view text) {
  const std::size_t size = packed::element_size(text);
  const Position position = find_to_edit(index);
  Buffer& buffer = buffers_[position.buffer];
  const std::size_t offset = static_cast<std::size_t>(position.at - buffer.memory) - buffer.begin;
  const std::size_t old = packed::size_at(position.at);
  if (size > old && buffer.size() - old + size > limits_.bytes && buffer.count > 1) {
    erase(index, 1);
    insert(index, text);
    return;
  }
  if (size > old) {
    open(buffer, offset, size - old);
  } else if (size < old) {
    close(buffer, offset, old - size);
  }
  packed::write_element(buffer.memory + buffer.begin + offset, text);
  compress_middle(position.buffer);
}

void List::insert(std::size_t index, std::string_view text) {
  if (index == 0) return push(End::kHead, text);
  if (index == size_) return push(End::kTail, text);
  const std::size_t size = packed::element_size(text);
  const Position position = find_to_edit(index);
  std::size_t at = position.buffer;
  std::size_t offset = static_cast<std::size_t>(position.at - buffers_[at].memory) - buffers_[at].begin;
  if (!has_room(buffers_[at], size)) {
    // The buffer is full, so split it at the insertion point. Append the element to the buffer before that
    // point, or give it a new buffer if it does not fit.
    if (offset > 0) {
      Buffer& left = buffers_[at];
      const std::size_t moved = left.size() - offset;
      Buffer right = create(moved, 0);
      std::memcpy(right.memory, left.memory + left.begin + offset, moved);
      right.end = static_cast<std::uint32_t>(moved);
      for (std::size_t i = 0; i < moved; i += packed::size_at(right.memory + i)) ++right.count;
      left.end -= static_cast<std::uint32_t>(moved);
      left.count -= right.count;
      buffers_.insert(at + 1, right);
    } else {
      --at;  // A previous buffer exists, because index 0 was handled above.
      decompress(buffers_[at]);
      offset = buffers_[at].size();
    }
    if (!has_room(buffers_[at], size)) {
      buffers_.insert(++at, create(size, 0));
      offset = 0;
    }
  }
  packed::write_element(open(buffers_[at], offset, size), text);
  ++buffers_[at].count;
  ++size_;
  compress_middle(at);
}

void List::erase(std::size_t index, std::size_t count) {
  count = std::min(count, size_ - index);
  std::size_t changed = 0;
  while (count > 0) {
    const auto [at, inner] = locate(index);
    changed = at;
    if (inner == 0 && buffers_[at].count <= count) {
      count -= buffers_[at].count;
      size_ -= buffers_[at].count;
      drop(at);
      continue;
    }
    const Position position = find_to_edit(index);
    Buffer& buffer = buffers_[position.buffer];
    const std::size_t offset = static_cast<std::size_t>(position.at - buffer.memory) - buffer.begin;
    std::size_t bytes = 0;
    for (; count > 0 && offset + bytes < buffer.size(); --count, --buffer.count, --size_) {
      bytes += packed::size_at(position.at + bytes);
    }
    close(buffer, offset, bytes);
  }
  compress_middle(changed);
}

// Searches from the nearer end of the list.
std::pair<std::size_t, std::size_t> List::locate(std::size_t index) const {
  if (index < size_ / 2) {
    std::size_t buffer = 0;
    for (; index >= buffers_[buffer].count; ++buffer) index -= buffers_[buffer].count;
    return {buffer, index};
  }
  std::size_t buffer = buffers_.size() - 1;
  std::size_t after = size_ - index;  // The number of elements from `index` to the tail.
  for (; after > buffers_[buffer].count; --buffer) after -= buffers_[buffer].count;
  return {buffer, buffers_[buffer].count - after};
}

List::Position List::find(std::size_t index) const {
  const auto [buffer, inner] = locate(index);
  const std::string_view elements = elements_of(buffers_[buffer]);
  const std::size_t count = buffers_[buffer].count;
  const char* const begin = elements.data();
  const char* const end = begin + elements.size();
  return {buffer, elements,
          inner <= count / 2 ? packed::skip(begin, inner, end)
                             : packed::skip_back(end, count - inner, begin)};
}

List::Position List::find_to_edit(std::size_t index) {
  if (compressed_ > 0) decompress(buffers_[locate(index).first]);
  return find(index);
}

std::string_view List::elements_of(const Buffer& buffer) {
  if (!buffer.is_compressed()) [[likely]]
    return buffer.view();
  thread_local const auto space = std::make_unique<std::array<char, kMaxCompressBytes>>();
  const unsigned size = lzf_decompress(buffer.memory, buffer.end, space->data(), kMaxCompressBytes);
  return {space->data(), size};
}

bool List::step(Position& position) const {
  position.at += packed::size_at(position.at);
  if (position.at != position.elements.data() + position.elements.size()) return true;
  if (++position.buffer == buffers_.size()) return false;
  position.elements = elements_of(buffers_[position.buffer]);
  position.at = position.elements.data();
  return true;
}

bool List::step_back(Position& position) const {
  if (position.at == position.elements.data()) {
    if (position.buffer == 0) return false;
    position.elements = elements_of(buffers_[--position.buffer]);
    position.at = position.elements.data() + position.elements.size();
  }
  position.at -= packed::size_before(position.at);
  return true;
}

List::Buffer List::create(std::size_t capacity, std::size_t begin) {
  const std::size_t whole = allocation_size(capacity);
  // `begin == capacity` means that the buffer will be filled backwards. Start it at the end of the
  // allocation, which may be larger than `capacity`, so that the extra bytes are usable.
  const auto from = static_cast<std::uint32_t>(begin == capacity ? whole : begin);
  return {static_cast<char*>(allocate(whole)), from, from, static_cast<std::uint32_t>(whole), 0};
}

void List::release_memory(const Buffer& buffer) { release(buffer.memory, buffer.capacity); }

void List::reallocate(Buffer& buffer, std::size_t capacity, std::size_t begin) {
  Buffer fresh = create(capacity, 0);
  // If the buffer grows towards the head, put any extra space from the allocator's rounding before the data.
  if (begin > 0) begin += fresh.capacity - capacity;
  std::memcpy(fresh.memory + begin, buffer.memory + buffer.begin, buffer.size());
  fresh.begin = static_cast<std::uint32_t>(begin);
  fresh.end = static_cast<std::uint32_t>(begin + buffer.size());
  fresh.count = buffer.count;
  release_memory(buffer);
  buffer = fresh;
}

char* List::open(Buffer& buffer, std::size_t offset, std::size_t size) const {
  const std::size_t after = buffer.size() - offset;
  const bool forwards = offset >= after;
  const std::size_t space = forwards ? buffer.capacity - buffer.end : buffer.begin;
  if (space < size) {
    const std::size_t needed = buffer.size() + size;
    // Grow by 50%, up to the buffer size limit.
    const std::size_t capacity = std::max(needed, std::min(needed + needed / 2, limits_.bytes));
    reallocate(buffer, capacity, forwards ? 0 : capacity - buffer.size());
  }
  char* const from = buffer.memory + buffer.begin;
  if (forwards) {
    std::memmove(from + offset + size, from + offset, after);
    buffer.end += static_cast<std::uint32_t>(size);
    return from + offset;
  }
  std::memmove(from - size, from, offset);
  buffer.begin -= static_cast<std::uint32_t>(size);
  return from - size + offset;
}

void List::close(Buffer& buffer, std::size_t offset, std::size_t size) {
  char* const from = buffer.memory + buffer.begin;
  const std::size_t after = buffer.size() - offset - size;
  if (offset >= after) {
    std::memmove(from + offset, from + offset + size, after);
    buffer.end -= static_cast<std::uint32_t>(size);
  } else {
    std::memmove(from + size, from, offset);
    buffer.begin += static_cast<std::uint32_t>(size);
  }
}

void List::shrink_to_fit(Buffer& buffer) {
  if (allocation_size(buffer.size()) < buffer.capacity) reallocate(buffer, buffer.size(), 0);
}

void List::compress(Buffer& buffer) {
  const std::size_t size = buffer.size();
  if (buffer.is_compressed() || size < kMinCompressBytes || size > kMaxCompressBytes) return;
  std::array<char, kMaxCompressBytes> space;
  // A buffer that would shrink by less than an eighth stays as it is.
  const unsigned packed = lzf_compress(buffer.memory + buffer.begin, static_cast<unsigned>(size),
                                       space.data(), static_cast<unsigned>(size - size / 8));
  if (packed == 0) return;
  Buffer fresh = create(packed, 0);
  std::memcpy(fresh.memory, space.data(), packed);
  fresh.end = packed;
  fresh.count = buffer.count;
  fresh.begin = Buffer::kCompressed;
  release_memory(buffer);
  buffer = fresh;
  ++compressed_;
}

void List::decompress(Buffer& buffer) {
  if (!buffer.is_compressed()) return;
  const std::string_view elements = elements_of(buffer);
  Buffer fresh = create(elements.size(), 0);
  std::memcpy(fresh.memory, elements.data(), elements.size());
  fresh.end = static_cast<std::uint32_t>(elements.size());
  fresh.count = buffer.count;
  release_memory(buffer);
  buffer = fresh;
  --compressed_;
}

void List::compress_middle(std::size_t changed) {
  if (limits_.compress_depth == 0) return;
  const std::size_t all = buffers_.size();
  const std::size_t plain = std::min(limits_.compress_depth, all);
  for (std::size_t i = 0; i < plain && compressed_ > 0; ++i) {
    decompress(buffers_[i]);
    decompress(buffers_[all - 1 - i]);
  }
  if (all <= 2 * plain) return;
  const auto compress_inner = [&](std::size_t i) {
    if (i >= plain && i < all - plain) compress(buffers_[i]);
  };
  compress_inner(plain);
  compress_inner(all - 1 - plain);
  // An edit splits a buffer into at most three, so only its neighbors need checking.
  for (std::size_t i = changed - std::min<std::size_t>(changed, 1); i <= changed + 2; ++i) compress_inner(i);
}

void List::drop(std::size_t buffer) {
  if (buffers_[buffer].is_compressed()) --compressed_;
  release_memory(buffers_[buffer]);
  buffers_.erase(buffer);
}

std::unique_ptr<ValueObject> List::copy() const {
  auto other = std::make_unique<List>(limits_);
  each_piece([&](const Piece& piece) { other->append(piece); });
  return other;
}

std::size_t List::memory() const {
  std::size_t bytes = allocation_size(sizeof(List)) + buffers_.memory();
  for (std::size_t i = 0; i < buffers_.size(); ++i) bytes += buffers_[i].capacity;
  return bytes;
}

}  // namespace skein
