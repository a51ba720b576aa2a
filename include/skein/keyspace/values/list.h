// The encoding of long lists, similar to Redis's quicklist: a sequence of buffers of a few kilobytes. A
// buffer can have free space at both ends, so a push usually moves no data.
//
// Buffers hold listpack elements without the listpack header. Interior buffers may be LZF-compressed.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <utility>

#include <skein/keyspace/packed/listpack.h>
#include <skein/keyspace/values/list_piece.h>
#include <skein/keyspace/values/ring.h>
#include <skein/keyspace/values/value_object.h>

namespace skein {

class List final : public ValueObject {
 public:
  // The size limits of one buffer. An element that exceeds them gets a buffer of its own.
  struct Limits {
    std::size_t bytes = 8192;
    std::size_t elements = SIZE_MAX;
    // The number of buffers at each end that stay uncompressed. 0 disables compression.
    std::size_t compress_depth = 0;
  };

  using Piece = ListPiece;

  explicit List(const Limits& limits) : limits_(limits) {}
  ~List() override;

  [[nodiscard]] std::size_t size() const { return size_; }
  // Returns whether compression is enabled, even if no buffer is compressed yet.
  [[nodiscard]] bool compresses() const { return limits_.compress_depth > 0; }

  enum class End : std::uint8_t { kHead, kTail };
  void push(End end, std::string_view text) { push_all(end, {&text, 1}); }
  // Equivalent to calling push() for each string in order.
  void push_all(End end, std::span<const std::string_view> texts);
  // Appends already encoded elements to the tail.
  void append(const Piece& piece);

  // Indexes count from the head, and must be less than size(). An element is valid until the list changes.
  [[nodiscard]] packed::Element at(std::size_t index) const;
  void set(std::size_t index, std::string_view text);
  // Inserts before the element at `index`, or appends if `index` equals size().
  void insert(std::size_t index, std::string_view text);
  void erase(std::size_t index, std::size_t count);
  // `indexes` must be ascending and not empty.
  void erase_all(std::span<const std::size_t> indexes);

  // Calls `take` for up to `count` elements, starting at `index` and moving forwards or backwards. Stops
  // early if `take` returns false.
  template <typename Take>
  void walk(std::size_t index, std::size_t count, bool backwards, Take&& take) const {
    if (index >= size_) return;
    auto [buffer, inner] = locate(index);
    while (piece(buffer).walk(inner, count, backwards, take)) {
      if (backwards ? buffer-- == 0 : ++buffer == buffers_.size()) return;
      inner = backwards ? buffers_[buffer].count - 1 : 0;
    }
  }

  // Access to the buffers. The piece of a compressed buffer is valid only until another one is read.
  [[nodiscard]] Piece piece(std::size_t number) const {
    const Buffer& buffer = buffers_[number];
    return {buffer.is_compressed() ? decompressed(buffer) : buffer.view(), buffer.count};
  }
  [[nodiscard]] std::size_t pieces() const { return buffers_.size(); }
  [[nodiscard]] std::size_t compressed_pieces() const { return compressed_; }
  // A snapshot can call these two in the middle of a command, so they leave the result of piece() valid.
  template <typename Take>
  void each_piece(Take&& take) const {
    for (std::size_t i = 0; i < buffers_.size(); ++i) take(piece_to_save(buffers_[i]));
  }
  // Visits the pieces that have several elements and may exceed `bytes`, without reading the others.
  template <typename Take>
  void each_piece_above(std::size_t bytes, Take&& take) const {
    for (std::size_t i = 0; i < buffers_.size(); ++i) {
      const Buffer& buffer = buffers_[i];
      if (buffer.count > 1 && (buffer.is_compressed() ? limits_.bytes : buffer.size()) > bytes)
        take(piece_to_save(buffer));
    }
  }

  [[nodiscard]] std::unique_ptr<ValueObject> copy() const override;
  [[nodiscard]] std::size_t memory() const override;
  [[nodiscard]] std::size_t allocations() const override { return buffers_.size(); }
  void visit_parts(VisitPart visit) const override;
  [[nodiscard]] std::unique_ptr<FrozenValue> freeze(std::size_t& memory) override;
  bool defragment_step(DefragCursor& cursor, Relocator& relocator) override;
  [[nodiscard]] ValueObject* relocate(Relocator& relocator) override {
    return relocate_bytes(relocator, sizeof *this);
  }
  // Prefetches both ends of the list.
  bool fetch_part(std::span<const std::string_view> args, int step) const override;

 private:
  class Frozen;

  struct Buffer {
    static constexpr std::uint32_t kCompressed = UINT32_MAX;

    char* memory;
    std::uint32_t begin;
    std::uint32_t end;
    std::uint32_t capacity;
    std::uint32_t count;
    // While the list is frozen, this is the buffer's original number counting from 1, or 0 if the buffer is
    // new or has changed.
    std::uint32_t position = 0;
    // A compressed buffer is marked by setting `begin` to kCompressed. Its data always starts at offset 0.
    [[nodiscard]] bool is_compressed() const { return begin == kCompressed; }
    [[nodiscard]] std::string_view view() const { return {memory + begin, end - begin}; }
    [[nodiscard]] std::size_t size() const { return end - begin; }
  };

  [[nodiscard]] bool has_room(const Buffer& buffer, std::size_t size) const {
    return buffer.count < limits_.elements && buffer.size() + size <= limits_.bytes;
  }
  // The buffer that holds element `index`, and the element's index in that buffer.
  [[nodiscard]] std::pair<std::size_t, std::size_t> locate(std::size_t index) const;
  // Decompresses the buffer, and returns the offset of its element `inner` from its first element.
  [[nodiscard]] std::size_t seek_to_edit(std::size_t buffer, std::size_t inner);
  [[nodiscard]] static std::string_view decompressed(const Buffer& buffer);
  [[nodiscard]] static Piece piece_to_save(const Buffer& buffer);
  // Returns a buffer whose elements are about to change. Compressing or moving them is not a change.
  Buffer& edit(std::size_t number);

  // Returns a buffer that holds a copy of `piece` and has no more capacity than that needs.
  Buffer create(const Piece& piece);
  void release_memory(const Buffer& buffer);
  // Moves the elements to offset `begin`. Reallocates the buffer if `capacity`, a size class, is not its own.
  void reshape(Buffer& buffer, std::size_t capacity, std::size_t begin);
  // Returns how much spare capacity a buffer of `size` bytes gets when it grows.
  [[nodiscard]] std::size_t spare_for(std::size_t number, std::size_t size) const;
  // Opens a gap of `size` bytes at `offset` within the buffer's elements, and returns a pointer to it.
  char* open(std::size_t number, std::size_t offset, std::size_t size);
  // Removes `size` bytes at `offset`, which must not be all of the buffer's bytes.
  void close(std::size_t number, std::size_t offset, std::size_t size);
  // Reallocates the buffer if it has more than twice the spare capacity that it would get by growing.
  void shrink(std::size_t number);
  void shrink_ends();
  // Removes some, but not all, elements of a buffer.
  void erase_within(std::size_t buffer, std::size_t inner, std::size_t count);
  // Frees a buffer with all its elements. The caller removes it from `buffers_`.
  void drop(const Buffer& buffer);

  void compress(Buffer& buffer);
  void decompress(Buffer& buffer);
  // Reapplies list-compress-depth after an edit at buffer `changed`: decompresses the buffers at the ends,
  // and compresses the interior ones.
  void compress_middle(std::size_t changed);

  Limits limits_;
  Ring<Buffer> buffers_;  // No buffer is empty.
  std::size_t size_ = 0;
  std::size_t capacity_ = 0;    // The total capacity of the buffers.
  std::size_t compressed_ = 0;  // The number of compressed buffers.
};

}  // namespace skein
