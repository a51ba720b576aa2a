// Makes the nodes of a shard take turns with their automatic AOF rewrites and saves. They get the same
// writes, so they would otherwise all start, and reach their peak of memory and disk traffic, at the same
// time.
#pragma once

#include <skein/base/shard_peers.h>
#include <skein/base/time.h>

#include <cstdint>
#include <optional>

namespace skein::append_only {

class RewriteTurns {
 public:
  // This is enough for a node to start its rewrite and to tell the next one.
  static constexpr milliseconds kDelayPerRank{500};
  static constexpr seconds kLongestWait{600};

  // Call it periodically while a rewrite or save is due. The wait also ends when the AOF has grown by another
  // quarter.
  bool may_start(const ShardPeers& peers, std::uint64_t aof_size, MonoTime now,
                 seconds longest_wait = kLongestWait) {
    if (!wait_) wait_ = Wait{now, now, aof_size + (aof_size / 4)};
    if (peers.is_any_rewriting) {
      wait_->idle_since = now;
      wait_->has_seen_rewrite = true;
    }
    if (now - wait_->since >= longest_wait || aof_size > wait_->max_size) return true;
    return !peers.is_any_rewriting && now - wait_->idle_since >= kDelayPerRank * static_cast<int>(peers.rank);
  }
  // Returns whether a due rewrite has had to wait for that of another node.
  [[nodiscard]] bool awaits_peer() const { return wait_ && wait_->has_seen_rewrite; }
  // Call it while no rewrite is due.
  void reset() { wait_.reset(); }

 private:
  struct Wait {
    MonoTime since;
    MonoTime idle_since;
    std::uint64_t max_size = 0;
    bool has_seen_rewrite = false;
  };
  std::optional<Wait> wait_;
};

}  // namespace skein::append_only
