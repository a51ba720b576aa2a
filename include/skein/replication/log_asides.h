// Stretches of the replication stream that are for replicas alone: pings, questions how far they are,
// published messages. A reader that writes the stream to a file leaves them out, or writes what they stand
// for: an effect that a script keeps from replicas.
#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>
#include <string>
#include <string_view>
#include <utility>

#include <skein/base/ids.h>

namespace skein {

class LogAsides {
 public:
  // Behind those that were added before.
  void add(ReplOffset begin, ReplOffset end, std::string instead = {}) {
    if (!ranges_.empty() && ranges_.back().end == begin && instead.empty()) {
      ranges_.back().end = end;
    } else {
      ranges_.push_back({begin, end, std::move(instead)});
    }
  }
  // The stream begins anew elsewhere.
  void clear() { ranges_.clear(); }
  void forget_before(ReplOffset at) {
    while (!ranges_.empty() && ranges_.front().end <= at) ranges_.pop_front();
  }

  // Hands out what of `piece`, which stands at `at`, is none of them.
  template <typename Take>
  void strip(ReplOffset at, std::string_view piece, Take&& take) const {
    auto aside = ranges_.begin();
    while (!piece.empty()) {
      while (aside != ranges_.end() && aside->end <= at) ++aside;
      const ReplOffset end = at + static_cast<std::int64_t>(piece.size());
      if (aside == ranges_.end() || aside->begin >= end) return take(piece);
      if (aside->begin > at) take(piece.substr(0, static_cast<std::size_t>(aside->begin - at)));
      if (aside->begin >= at && !aside->instead.empty()) take(std::string_view(aside->instead));
      const auto next = static_cast<std::size_t>(std::min(aside->end, end) - at);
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
