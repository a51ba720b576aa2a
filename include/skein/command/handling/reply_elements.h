// Buffers the elements that a view of a hash, set or sorted set visits, so that a command can reply with them
// later. The collection must not change meanwhile.
#pragma once

#include <cstddef>
#include <string_view>
#include <tuple>
#include <vector>

#include <skein/base/string_arena.h>

namespace skein {

template <typename View>
class ReplyElements {
 public:
  ReplyElements(const View& view, std::size_t expected) : copies_(view.is_packed()) {
    elements_.reserve(expected);
  }

  template <typename... Part>
  void add(const Part&... parts) {
    elements_.emplace_back(keep(parts)...);
  }
  [[nodiscard]] std::size_t size() const { return elements_.size(); }
  template <typename Visit>
  void visit_at(std::size_t index, Visit& visit) const {
    std::apply(visit, elements_[index]);
  }

 private:
  std::string_view keep(std::string_view text) { return copies_ ? arena_.add(text) : text; }
  static double keep(double score) { return score; }

  bool copies_;  // The strings of a listpack or intset are valid only while they are visited.
  std::vector<typename View::Visited> elements_;
  StringArena arena_;
};

}  // namespace skein
