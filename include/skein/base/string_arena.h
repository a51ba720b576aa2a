// Holds copies of many strings in few allocations, until the arena is destroyed.
#pragma once

#include <algorithm>
#include <cstring>
#include <memory>
#include <string_view>
#include <vector>

namespace skein {

class StringArena {
 public:
  StringArena() = default;
  StringArena(const StringArena&) = delete;
  StringArena& operator=(const StringArena&) = delete;

  // Returns a copy of `text`, which is followed by a NUL byte for C functions.
  std::string_view add(std::string_view text) {
    if (left_ <= text.size()) add_chunk(text.size() + 1);
    char* const begin = at_;
    if (!text.empty()) std::memcpy(begin, text.data(), text.size());
    begin[text.size()] = '\0';
    at_ += text.size() + 1;
    left_ -= text.size() + 1;
    return {begin, text.size()};
  }

  struct Position {
    std::size_t chunks;
    char* at;
    std::size_t left;
  };
  [[nodiscard]] Position position() const { return {chunks_.size(), at_, left_}; }
  // Frees the strings that were added after position() returned `to`.
  void rewind(const Position& to) {
    chunks_.resize(to.chunks);
    at_ = to.at;
    left_ = to.left;
  }

 private:
  [[gnu::noinline]] void add_chunk(std::size_t needed) {
    // The first chunks are small enough for the allocator's thread cache.
    left_ = std::max<std::size_t>(chunks_.size() < 8 ? 4096 : 65536, needed);
    at_ = chunks_.emplace_back(std::make_unique_for_overwrite<char[]>(left_)).get();
  }

  std::vector<std::unique_ptr<char[]>> chunks_;
  char first_[256];
  char* at_ = first_;
  std::size_t left_ = sizeof first_;
};

}  // namespace skein
