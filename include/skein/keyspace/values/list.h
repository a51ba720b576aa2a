// A long list: packed elements in buffers of some kilobytes with room at both ends, so that a push moves
// nothing.
//
// Buffers hold elements as listpack.h packs them, without a header. Short lists are packed bytes in their
// entry. Buffers in the middle may be compressed: they are unpacked to be read, and packed again after a
// change.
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
  // A buffer holds no more than this, but for one element that is larger.
  struct Limits {
    std::size_t bytes = 8192;
    std::size_t elements = SIZE_MAX;
    std::size_t plain_ends = 0;  // buffers at each end that are never compressed; 0: none is
  };

  // Elements side by side.
  struct Piece {
    std::string_view elements;
    std::size_t count;
  };

  explicit List(const Limits& limits) : limits_(limits) {}
  ~List() override;

  [[nodiscard]] std::size_t size() const { return size_; }
  // Whether it would, if it were long enough.
  [[nodiscard]] bool compresses() const { return limits_.plain_ends > 0; }

  enum class End : std::uint8_t { kHead, kTail };
  void push(End end, std::string_view text);
  // Elements of a listpack, behind all others.
  void append(const Piece& piece);
  // Not of an empty list. Good until the list changes.
  [[nodiscard]] packed::Element peek(End end) const;
  void pop(End end);

  // Indexes from the head, all below `size`.
  [[nodiscard]] packed::Element at(std::size_t index) const;
  void set(std::size_t index, std::string_view text);
  // Before the one at `index`, or behind all at `size`.
  void insert(std::size_t index, std::string_view text);
  void erase(std::size_t index, std::size_t count);

  // Hands out `count` elements from `index` on, forwards or backwards, as long as there are any and `take`
  // says true.
  template <typename Take>
  void walk(std::size_t index, std::size_t count, bool backwards, Take&& take) const {
    if (index >= size_) return;
    for (Place place = find(index); count > 0; --count) {
      if (!take(packed::read_element(place.at)) || !(backwards ? step_back(place) : step(place))) return;
    }
  }

  // The buffers in order, each as elements side by side, for who writes them to a file. Good until the next.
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
  std::uint64_t defragment_step(std::uint64_t cursor, Relocator& relocator) override;
  [[nodiscard]] std::size_t relocatable_size() const override { return sizeof *this; }

 private:
  struct Buffer {
    static constexpr std::uint32_t kCompressed = UINT32_MAX;

    char* memory;
    std::uint32_t begin;
    std::uint32_t end;
    std::uint32_t capacity;
    std::uint32_t count;
    // A compressed buffer's bytes begin where its memory does.
    [[nodiscard]] bool is_compressed() const { return begin == kCompressed; }
    [[nodiscard]] std::string_view view() const { return {memory + begin, end - begin}; }
    [[nodiscard]] std::size_t size() const { return end - begin; }
  };
  struct Place {
    std::size_t buffer;
    std::string_view elements;  // of the buffer; of a compressed one good until the next is looked into
    const char* at;
  };

  [[nodiscard]] bool has_room(const Buffer& buffer, std::size_t size) const {
    return buffer.count < limits_.elements && buffer.size() + size <= limits_.bytes;
  }
  // The buffer that holds element `index`, and the element's index in that buffer.
  [[nodiscard]] std::pair<std::size_t, std::size_t> locate(std::size_t index) const;
  [[nodiscard]] Place find(std::size_t index) const;
  // As `find`, for a caller that changes the buffer there.
  [[nodiscard]] Place find_to_edit(std::size_t index);
  [[nodiscard]] static std::string_view elements_of(const Buffer& buffer);
  // False at the end.
  [[nodiscard]] bool step(Place& place) const;
  [[nodiscard]] bool step_back(Place& place) const;

  static Buffer create(std::size_t capacity, std::size_t begin);
  static void release_memory(const Buffer& buffer);
  static void reallocate(Buffer& buffer, std::size_t capacity, std::size_t begin);
  // Opens a gap for `size` bytes at an offset into the elements, and tells where it lies.
  char* open(Buffer& buffer, std::size_t offset, std::size_t size) const;
  static void close(Buffer& buffer, std::size_t offset, std::size_t size);
  // No more is pushed here: what was kept for it is given back.
  static void seal(Buffer& buffer);
  void drop(std::size_t buffer);

  void compress(Buffer& buffer);
  void decompress(Buffer& buffer);
  // After buffers came or went, or changed around this one: compressed is what lies between the plain ends.
  void compress_middle(std::size_t changed);

  Limits limits_;
  Ring<Buffer> buffers_;  // none is empty
  std::size_t size_ = 0;
  std::size_t compressed_ = 0;  // buffers
};

}  // namespace skein
