#include <skein/keyspace/values/list.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <map>

#include <liblzf/lzf.h>

#include <skein/base/memory.h>
#include <skein/keyspace/values/frozen_value.h>

namespace skein {

namespace {

// Only buffers in this size range are compressed. Smaller ones save too little, and larger ones would be too
// slow to decompress on each read.
constexpr std::size_t kMinCompressBytes = 48;
constexpr std::size_t kMaxCompressBytes = 65536;

using Decompressed = std::array<char, kMaxCompressBytes>;

std::string_view decompress_into(Decompressed& space, std::string_view compressed) {
  return {space.data(), lzf_decompress(compressed.data(), static_cast<unsigned>(compressed.size()),
                                       space.data(), kMaxCompressBytes)};
}

}  // namespace

// Reads the buffers by their original positions. Each is either saved here, or still in the list.
class List::Frozen final : public FrozenValue {
 public:
  Frozen(List& list, std::size_t& total)
      : FrozenValue(&list, total), buffers_(list.buffers_), end_(buffers_.size() + 1) {
    for (std::size_t i = 0; i < buffers_.size(); ++i)
      list.buffers_[i].position = static_cast<std::uint32_t>(i + 1);
  }
  ~Frozen() override {
    for (const auto& [position, buffer] : saved_) release(buffer.memory, buffer.capacity);
  }

  [[nodiscard]] bool is_read() const override { return next_ == end_; }

  void read_some(std::size_t /*range_bytes*/, VisitPart visit) override {
    if (const auto read = saved_.extract(next_ - 1)) {
      count_freed(read.mapped().capacity);
      release(read.mapped().memory, read.mapped().capacity);
    }
    const auto saved = saved_.find(next_);
    if (const Buffer* const buffer = saved != saved_.end() ? &saved->second : find_next()) {
      const Piece piece = piece_to_save(*buffer);
      visit({.bytes = piece.elements, .count = piece.count});
    }
    ++next_;
  }

  [[nodiscard]] bool needs(const Buffer& buffer) const { return buffer.position >= next_; }
  // Takes over the buffer's memory.
  void save(const Buffer& buffer) {
    count_kept(buffer.capacity);
    saved_.emplace(buffer.position, buffer);
  }

 private:
  // Searches outwards from the previous buffer, because edits shift the buffers in either direction.
  const Buffer* find_next() {
    for (std::size_t distance = 0; distance <= std::max(hint_, buffers_.size()); ++distance) {
      for (const std::size_t i : {hint_ + distance, hint_ - distance}) {
        if (i < buffers_.size() && buffers_[i].position == next_) return &buffers_[hint_ = i];
      }
    }
    return nullptr;
  }

  const Ring<Buffer>& buffers_;
  std::size_t end_;
  std::size_t next_ = 1;
  std::size_t hint_ = 0;
  std::map<std::size_t, Buffer> saved_;
};

std::unique_ptr<FrozenValue> List::freeze(std::size_t& memory) {
  return std::make_unique<Frozen>(*this, memory);
}

void List::visit_parts(VisitPart visit) const {
  each_piece([&](const Piece& piece) { visit({.bytes = piece.elements, .count = piece.count}); });
}

List::Buffer& List::edit(std::size_t number) {
  Buffer& buffer = buffers_[number];
  if (auto* const reader = static_cast<Frozen*>(frozen()); reader != nullptr && reader->needs(buffer))
      [[unlikely]] {
    Buffer copy = buffer;
    copy.memory = static_cast<char*>(std::memcpy(allocate(buffer.capacity), buffer.memory, buffer.end));
    reader->save(copy);
    buffer.position = 0;
  }
  return buffer;
}

List::~List() {
  for (std::size_t i = 0; i < buffers_.size(); ++i) release_memory(buffers_[i]);
}

bool List::defragment_step(DefragCursor& cursor, Relocator& relocator) {
  if (cursor.position >= buffers_.size()) return false;
  if (cursor.position == 0) buffers_.defragment(relocator);
  relocator.relocate(buffers_[cursor.position].memory, buffers_[cursor.position].capacity);
  return ++cursor.position < buffers_.size();
}

bool List::fetch_part(std::span<const std::string_view> /*args*/, int step) const {
  if (buffers_.empty()) return false;
  const Buffer& head = buffers_.front();
  const Buffer& tail = buffers_.back();
  __builtin_prefetch(step == 0 ? static_cast<const void*>(&head) : head.memory + head.begin);
  __builtin_prefetch(step == 0 ? static_cast<const void*>(&tail) : tail.memory + tail.end - 1);
  return step == 0;
}

// Opens one gap for as many elements as the buffer at that end can take, and repeats.
void List::push_all(End end, std::span<const std::string_view> texts) {
  const bool to_head = end == End::kHead;
  std::array<std::size_t, 256> sizes;
  while (!texts.empty()) {
    std::size_t bytes = sizes[0] = packed::element_size(texts[0]);
    const bool is_new = buffers_.empty() || !has_room(to_head ? buffers_.front() : buffers_.back(), bytes);
    if (is_new) buffers_.insert(to_head ? 0 : buffers_.size(), {});
    const std::size_t number = to_head ? 0 : buffers_.size() - 1;
    Buffer& buffer = edit(number);
    std::size_t count = 1;
    for (++buffer.count; count < std::min(texts.size(), sizes.size()); ++count, ++buffer.count) {
      sizes[count] = packed::element_size(texts[count]);
      if (!has_room(buffer, bytes + sizes[count])) break;
      bytes += sizes[count];
    }
    char* gap = open(number, to_head ? 0 : buffer.size(), bytes);
    for (std::size_t i = 0; i < count; ++i) {
      const std::size_t next = to_head ? count - 1 - i : i;
      packed::write_element(gap, texts[next]);
      gap += sizes[next];
    }
    size_ += count;
    texts = texts.subspan(count);
    if (is_new && buffers_.size() > 1) {
      shrink(to_head ? 1 : number - 1);
      compress_middle(number);
    }
  }
}

void List::append(const Piece& piece) {
  if (piece.count == 0) return;
  if (!buffers_.empty() && has_room(buffers_.back(), piece.elements.size()) &&
      buffers_.back().count + piece.count <= limits_.elements) {
    Buffer& last = edit(buffers_.size() - 1);
    std::memcpy(open(buffers_.size() - 1, last.size(), piece.elements.size()), piece.elements.data(),
                piece.elements.size());
    last.count += static_cast<std::uint32_t>(piece.count);
    size_ += piece.count;
    return;
  }
  if (piece.count > 1 && (piece.elements.size() > limits_.bytes || piece.count > limits_.elements)) {
    piece.each([&](std::string_view text) { push(End::kTail, text); });
    return;
  }
  buffers_.push_back(create(piece));
  size_ += piece.count;
  if (buffers_.size() > 1) shrink(buffers_.size() - 2);
  compress_middle(buffers_.size() - 1);
}

packed::Element List::at(std::size_t index) const {
  const auto [buffer, inner] = locate(index);
  return packed::read_element(piece(buffer).seek(inner));
}

void List::set(std::size_t index, std::string_view text) {
  const std::size_t size = packed::element_size(text);
  const auto [at, inner] = locate(index);
  const std::size_t offset = seek_to_edit(at, inner);
  Buffer& buffer = buffers_[at];
  const std::size_t old = packed::size_at(buffer.memory + buffer.begin + offset);
  if (size > old && buffer.size() - old + size > limits_.bytes && buffer.count > 1) {
    erase(index, 1);
    insert(index, text);
    return;
  }
  if (size > old) {
    open(at, offset, size - old);
  } else if (size < old) {
    close(at, offset, old - size);
  }
  packed::write_element(buffer.memory + buffer.begin + offset, text);
  compress_middle(at);
}

void List::insert(std::size_t index, std::string_view text) {
  if (index == 0) return push(End::kHead, text);
  if (index == size_) return push(End::kTail, text);
  const std::size_t size = packed::element_size(text);
  auto [at, inner] = locate(index);
  std::size_t offset = seek_to_edit(at, inner);
  if (!has_room(buffers_[at], size)) {
    // The buffer is full, so split it at the insertion point. Append the element to the buffer before that
    // point, or give it a new buffer if it does not fit.
    if (offset > 0) {
      const Buffer right = create({buffers_[at].view().substr(offset), buffers_[at].count - inner});
      buffers_.insert(at + 1, right);
      buffers_[at].count -= right.count;
      close(at, offset, right.size());
    } else {
      --at;  // A previous buffer exists, because index 0 was handled above.
      offset = seek_to_edit(at, buffers_[at].count);
    }
    if (!has_room(buffers_[at], size)) {
      buffers_.insert(++at, {});
      offset = 0;
    }
  }
  packed::write_element(open(at, offset, size), text);
  ++buffers_[at].count;
  ++size_;
  compress_middle(at);
}

void List::erase(std::size_t index, std::size_t count) {
  count = std::min(count, size_ - index);
  if (count == 0) return;
  auto [at, inner] = locate(index);
  if (inner > 0) {
    const std::size_t here = std::min(count, buffers_[at].count - inner);
    erase_within(at++, inner, here);
    count -= here;
  }
  std::size_t whole = 0;
  for (; count > 0 && buffers_[at + whole].count <= count; ++whole) {
    count -= buffers_[at + whole].count;
    drop(buffers_[at + whole]);
  }
  if (whole > 0) buffers_.erase(at, whole);
  if (count > 0) erase_within(at, 0, count);
  if (whole > 0) shrink_ends();
  compress_middle(at);
}

void List::erase_within(std::size_t buffer, std::size_t inner, std::size_t count) {
  decompress(edit(buffer));
  const Piece all = piece(buffer);
  const std::string_view erased = all.range(inner, count);
  close(buffer, static_cast<std::size_t>(erased.data() - all.begin()), erased.size());
  buffers_[buffer].count -= static_cast<std::uint32_t>(count);
  size_ -= count;
}

void List::erase_all(std::span<const std::size_t> indexes) {
  auto [at, inner] = locate(indexes.front());
  std::size_t first = indexes.front() - inner;  // The original index of the first element of buffer `at`.
  std::size_t kept = at;
  for (; !indexes.empty(); ++at) {
    Buffer& buffer = buffers_[at];
    const std::size_t count = buffer.count;
    std::size_t here = 0;
    while (here < indexes.size() && indexes[here] < first + count) ++here;
    if (here == count) {
      drop(buffer);
    } else if (here > 0) {
      const bool was_compressed = buffer.is_compressed();
      decompress(edit(at));
      const std::size_t size =
          erase_elements(buffer.memory + buffer.begin, piece(at), indexes.first(here), first);
      close(at, size, buffer.size() - size);
      buffer.count -= static_cast<std::uint32_t>(here);
      size_ -= here;
      if (was_compressed) compress(buffer);
    }
    if (here < count) buffers_[kept++] = buffer;
    first += count;
    indexes = indexes.subspan(here);
  }
  buffers_.erase(kept, at - kept);
  shrink_ends();
  compress_middle(kept);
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

std::size_t List::seek_to_edit(std::size_t buffer, std::size_t inner) {
  decompress(edit(buffer));
  const Piece all = piece(buffer);
  return static_cast<std::size_t>(all.seek(inner) - all.begin());
}

std::string_view List::decompressed(const Buffer& buffer) {
  thread_local const auto space = std::make_unique<Decompressed>();
  return decompress_into(*space, {buffer.memory, buffer.end});
}

List::Piece List::piece_to_save(const Buffer& buffer) {
  if (!buffer.is_compressed()) return {buffer.view(), buffer.count};
  thread_local const auto space = std::make_unique<Decompressed>();
  return {decompress_into(*space, {buffer.memory, buffer.end}), buffer.count};
}

List::Buffer List::create(const Piece& piece) {
  const std::size_t size = piece.elements.size();
  const std::size_t capacity = allocation_size(size);
  capacity_ += capacity;
  auto* memory = static_cast<char*>(std::memcpy(allocate(capacity), piece.begin(), size));
  return {memory, 0, static_cast<std::uint32_t>(size), static_cast<std::uint32_t>(capacity),
          static_cast<std::uint32_t>(piece.count)};
}

void List::release_memory(const Buffer& buffer) {
  capacity_ -= buffer.capacity;
  release(buffer.memory, buffer.capacity);
}

void List::reshape(Buffer& buffer, std::size_t capacity, std::size_t begin) {
  char* const memory = capacity == buffer.capacity ? buffer.memory : static_cast<char*>(allocate(capacity));
  if (memory != buffer.memory) capacity_ += capacity;
  if (buffer.memory != nullptr) {
    std::memmove(memory + begin, buffer.memory + buffer.begin, buffer.size());
    if (memory != buffer.memory) release_memory(buffer);
  }
  buffer = {memory,
            static_cast<std::uint32_t>(begin),
            static_cast<std::uint32_t>(begin + buffer.size()),
            static_cast<std::uint32_t>(capacity),
            buffer.count,
            buffer.position};
}

// Size classes grow geometrically, so a buffer needs no spare capacity to grow in amortized constant time.
// The ends of a long list get some anyway, in proportion to the list's length, because that saves most
// reallocations.
std::size_t List::spare_for(std::size_t number, std::size_t size) const {
  const std::size_t last = buffers_.size() - 1;
  if (last < 2 || (number != 0 && number != last) || size >= limits_.bytes) return 0;
  return std::min(size * (last - 1) / 16, limits_.bytes - size);
}

char* List::open(std::size_t number, std::size_t offset, std::size_t size) {
  Buffer& buffer = buffers_[number];
  const std::size_t after = buffer.size() - offset;
  const bool forwards = offset == after ? number > 0 : offset > after;
  if ((forwards ? buffer.capacity - buffer.end : buffer.begin) < size) {
    const std::size_t needed = buffer.size() + size;
    // Spare capacity is useless if the buffer's limit leaves no space for another element like this one.
    const std::size_t spare = has_room(buffer, 2 * size) ? spare_for(number, needed) : 0;
    const std::size_t capacity =
        needed <= buffer.capacity ? buffer.capacity : allocation_size(needed + spare);
    // A list's only buffer may grow in both directions, so the other side keeps some of the free space.
    const std::size_t other_side = buffers_.size() == 1 ? (capacity - needed) / 4 : 0;
    reshape(buffer, capacity, forwards ? other_side : capacity - buffer.size() - other_side);
  }
  char* const from = buffer.memory + buffer.begin;
  if (forwards) {
    if (after > 0) std::memmove(from + offset + size, from + offset, after);
    buffer.end += static_cast<std::uint32_t>(size);
    return from + offset;
  }
  if (offset > 0) std::memmove(from - size, from, offset);
  buffer.begin -= static_cast<std::uint32_t>(size);
  return from - size + offset;
}

void List::close(std::size_t number, std::size_t offset, std::size_t size) {
  Buffer& buffer = buffers_[number];
  char* const from = buffer.memory + buffer.begin;
  const std::size_t after = buffer.size() - offset - size;
  if (offset >= after) {
    if (after > 0) std::memmove(from + offset, from + offset + size, after);
    buffer.end -= static_cast<std::uint32_t>(size);
  } else {
    if (offset > 0) std::memmove(from + size, from, offset);
    buffer.begin += static_cast<std::uint32_t>(size);
  }
  shrink(number);
}

void List::shrink(std::size_t number) {
  Buffer& buffer = buffers_[number];
  if (buffer.is_compressed()) return;
  const std::size_t spare = spare_for(number, buffer.size());
  if (!fits_smaller_allocation(buffer.size() + 2 * spare, buffer.capacity)) return;
  const std::size_t capacity = allocation_size(buffer.size() + spare);
  reshape(buffer, capacity, (capacity - buffer.size()) / 2);
}

void List::shrink_ends() {
  if (buffers_.empty()) return;
  shrink(0);
  shrink(buffers_.size() - 1);
}

void List::compress(Buffer& buffer) {
  const std::size_t size = buffer.size();
  if (buffer.is_compressed() || size < kMinCompressBytes || size > kMaxCompressBytes) return;
  std::array<char, kMaxCompressBytes> space;
  // A buffer that would shrink by less than an eighth stays as it is.
  const unsigned packed = lzf_compress(buffer.memory + buffer.begin, static_cast<unsigned>(size),
                                       space.data(), static_cast<unsigned>(size - size / 8));
  if (packed == 0) return;
  Buffer fresh = create({{space.data(), packed}, buffer.count});
  fresh.begin = Buffer::kCompressed;
  fresh.position = buffer.position;
  release_memory(buffer);
  buffer = fresh;
  ++compressed_;
}

void List::decompress(Buffer& buffer) {
  if (!buffer.is_compressed()) return;
  Buffer fresh = create({decompressed(buffer), buffer.count});
  fresh.position = buffer.position;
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

void List::drop(const Buffer& buffer) {
  if (buffer.is_compressed()) --compressed_;
  size_ -= buffer.count;
  auto* const reader = static_cast<Frozen*>(frozen());
  if (reader == nullptr || !reader->needs(buffer)) return release_memory(buffer);
  capacity_ -= buffer.capacity;
  reader->save(buffer);
}

std::unique_ptr<ValueObject> List::copy() const {
  auto other = std::make_unique<List>(limits_);
  each_piece([&](const Piece& piece) { other->append(piece); });
  return other;
}

std::size_t List::memory() const { return allocation_size(sizeof(List)) + buffers_.memory() + capacity_; }

}  // namespace skein
