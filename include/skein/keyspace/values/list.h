// The encoding of long lists, similar to Redis's quicklist: a sequence of buffers of a few kilobytes. A
// buffer can have free space at both ends, so a push usually moves no data.
//
// Buffers hold listpack elements without the listpack header. Interior buffers may be LZF-compressed.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include <skein/keyspace/packed/listpack.h>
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

  // A run of encoded listpack elements, without a header.
  struct Piece {
    std::string_view elements;
    std::size_t count;
  };

  explicit List(const Limits& limits) : limits_(limits) {}
  ~List() override;

  [[nodiscard]] std::size_t size() const { return size_; }
  // Returns whether compression is enabled, even if no buffer is compressed yet.
  [[nodiscard]] bool compresses() const { return limits_.compress_depth > 0; }

  enum class End : std::uint8_t { kHead, kTail };
  void push(End end, std::string_view text);
  // Appends already encoded elements to the tail.
  void append(const Piece& piece);

  // Indexes count from the head, and must be less than size(). An element is valid until the list changes.
  [[nodiscard]] packed::Element at(std::size_t index) const;
  void set(std::size_t index, std::string_view text);
  // Inserts before the element at `index`, or appends if `index` equals size().
  void insert(std::size_t index, std::string_view text);
  void erase(std::size_t index, std::size_t count);

  // Calls `take` for up to `count` elements, starting at `index` and moving forwards or backwards. Stops
  // early if `take` returns false.
  template <typename Take>
  void walk(std::size_t index, std::size_t count, bool backwards, Take&& take) const {
    if (index >= size_) return;
    for (Position position = find(index); count > 0; --count) {
      if (!take(packed::read_element(position.at)) || !(backwards ? step_back(position) : step(position)))
        return;
    }
  }

  // Access to the buffers, for serialization. The data that each_piece passes to `take` is valid only during
  // that call.
  [[nodiscard]] std::size_t pieces() const { return buffers_.size(); }
  [[nodiscard]] std::size_t compressed_pieces() const { return compressed_; }
  template <typename Take>
  void each_piece(Take&& take) const {
    for (std::size_t i = 0; i < buffers_.size(); ++i)
      take(Piece{elements_of(buffers_[i]), buffers_[i].count});
  }

  [[nodiscard]] std::unique_ptr<ValueObject> copy() const override;
  [[nodiscard]] std::size_t memory() const override;
  [[nodiscard]] std::size_t allocations() const override { return buffers_.size(); }
  bool defragment_step(DefragCursor& cursor, Relocator& relocator) override;
  [[nodiscard]] ValueObject* relocate(Relocator& relocator) override {
    return relocate_bytes(relocator, sizeof *this);
  }

 private:
  struct Buffer {
    static constexpr std::uint32_t kCompressed = UINT32_MAX;

    char* memory;
    std::uint32_t begin;
    std::uint32_t end;
    std::uint32_t capacity;
    std::uint32_t count;
    // A compressed buffer is marked by setting `begin` to kCompressed. Its data always starts at offset 0.
    [[nodiscard]] bool is_compressed() const { return begin == kCompressed; }
    [[nodiscard]] std::string_view view() const { return {memory + begin, end - begin}; }
    [[nodiscard]] std::size_t size() const { return end - begin; }
  };
  struct Position {
    std::size_t buffer;
    // The buffer's elements. If it is compressed, they are valid only until another buffer is decompressed.
    std::string_view elements;
    const char* at;
  };

  [[nodiscard]] bool has_room(const Buffer& buffer, std::size_t size) const {
    return buffer.count < limits_.elements && buffer.size() + size <= limits_.bytes;
  }
  // The buffer that holds element `index`, and the element's index in that buffer.
  [[nodiscard]] std::pair<std::size_t, std::size_t> locate(std::size_t index) const;
  [[nodiscard]] Position find(std::size_t index) const;
  // Like find(), but first decompresses the buffer so that the caller can modify it.
  [[nodiscard]] Position find_to_edit(std::size_t index);
  [[nodiscard]] static std::string_view elements_of(const Buffer& buffer);
  // Move to the next or the previous element. Return false if there is none.
  [[nodiscard]] bool step(Position& position) const;
  [[nodiscard]] bool step_back(Position& position) const;

  static Buffer create(std::size_t capacity, std::size_t begin);
  static void release_memory(const Buffer& buffer);
  static void reallocate(Buffer& buffer, std::size_t capacity, std::size_t begin);
  // Opens a gap of `size` bytes at `offset` within the buffer's elements, and returns a pointer to it.
  char* open(Buffer& buffer, std::size_t offset, std::size_t size) const;
  static void close(Buffer& buffer, std::size_t offset, std::size_t size);
  // Frees the spare capacity of a buffer that will receive no more pushes.
  static void shrink_to_fit(Buffer& buffer);
  void drop(std::size_t buffer);

  void compress(Buffer& buffer);
  void decompress(Buffer& buffer);
  // Reapplies list-compress-depth after an edit at buffer `changed`: decompresses the buffers at the ends,
  // and compresses the interior ones.
  void compress_middle(std::size_t changed);

  Limits limits_;
  Ring<Buffer> buffers_;  // No buffer is empty.
  std::size_t size_ = 0;
  std::size_t compressed_ = 0;  // The number of compressed buffers.
};

}  // namespace skein
