// Tracks the ranges of the replication stream that go to replicas but not to the AOF: PING, REPLCONF GETACK
// and Pub/Sub messages. The AOF writer skips each range, or writes its replacement text if it has one. A
// replacement carries a write that a script propagates only to the AOF.
#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>
#include <string>
#include <string_view>
#include <utility>

#include <skein/base/ids.h>

namespace skein {

class ReplicaOnlyRanges {
 public:
  // Adds a range, which must come after all earlier ones. The AOF gets `instead` in its place.
  void add(ReplOffset begin, ReplOffset end, std::string instead = {}) {
    if (!ranges_.empty() && ranges_.back().end == begin && instead.empty()) {
      ranges_.back().end = end;
    } else {
      ranges_.push_back({begin, end, std::move(instead)});
    }
  }
  // Forgets all ranges. It is called when the stream restarts at another offset.
  void clear() { ranges_.clear(); }
  void forget_before(ReplOffset at) {
    while (!ranges_.empty() && ranges_.front().end <= at) ranges_.pop_front();
  }

  // Calls `take` with the parts of `piece` that belong in the AOF, and with any replacement texts. `at` is
  // the replication offset at which `piece` starts.
  template <typename Take>
  void strip(ReplOffset at, std::string_view piece, Take&& take) const {
    auto range = ranges_.begin();
    while (!piece.empty()) {
      while (range != ranges_.end() && range->end <= at) ++range;
      const ReplOffset end = at + static_cast<std::int64_t>(piece.size());
      if (range == ranges_.end() || range->begin >= end) return take(piece);
      if (range->begin > at) take(piece.substr(0, static_cast<std::size_t>(range->begin - at)));
      if (range->begin >= at && !range->instead.empty()) take(std::string_view(range->instead));
      const auto next = static_cast<std::size_t>(std::min(range->end, end) - at);
      piece.remove_prefix(next);
      at = at + static_cast<std::int64_t>(next);
    }
  }

 private:
  struct Range {
    ReplOffset begin;
    ReplOffset end;
    std::string instead;
  };
  std::deque<Range> ranges_;
};

}  // namespace skein
