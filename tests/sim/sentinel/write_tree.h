// Records every acknowledged write, and the write that its server had applied before it. The writes form a
// tree, so a dataset's last write identifies its whole content, whatever its replication ID and offset are.
#pragma once

#include <vector>

#include "machines/dataset.h"

namespace skein::sim {

class WriteTree {
 public:
  // Later writes have higher numbers. 0 stands for an empty dataset.
  using Write = KeyValue;

  Write add(Write previous, std::size_t server) {
    writers_.push_back(server);
    previous_.push_back(previous);
    return previous_.size() - 1;
  }
  [[nodiscard]] Write last() const { return previous_.size() - 1; }
  [[nodiscard]] Write previous(Write write) const { return previous_[write]; }
  [[nodiscard]] std::size_t writer(Write write) const { return writers_[write]; }
  // Returns the last write that both datasets have.
  [[nodiscard]] Write last_common(Write one, Write other) const {
    while (one != other) {
      Write& later = one > other ? one : other;
      later = previous_[later];
    }
    return one;
  }
  [[nodiscard]] bool contains(Write data, Write part) const { return last_common(data, part) == part; }
  // Returns how many writes of `data` are missing from `other`.
  [[nodiscard]] std::size_t count_missing(Write data, Write other) const {
    std::size_t count = 0;
    for (const Write common = last_common(data, other); data != common; data = previous_[data]) ++count;
    return count;
  }

 private:
  std::vector<Write> previous_{0};
  std::vector<std::size_t> writers_{0};
};

}  // namespace skein::sim
