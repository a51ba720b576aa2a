// Votes: whom this Sentinel wants to lead a failover, and who has enough of them. One vote an epoch and
// primary, which is saved before anybody hears of it.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "state.h"

namespace skein::sentinel {

class Elections {
 public:
  explicit Elections(State& state) : state_(state) {}

  struct Vote {
    std::string leader;  // empty: none has been given
    Epoch epoch;
  };
  // Ours for `candidate`, or the one that was given in this epoch already.
  Vote vote(Shard& shard, Epoch epoch, const std::string& candidate);
  // The Sentinel that has the votes of most known Sentinels and of a quorum. We vote now if we have not: for
  // the candidate with the most votes, else for ourselves.
  [[nodiscard]] std::optional<std::string> leader(Shard& shard, Epoch epoch);

  // Whether there can be such an epoch. One message with the last one of all would end all elections for
  // good.
  [[nodiscard]] bool is_credible(Epoch epoch) const;
  void learn_epoch(Epoch epoch, const Shard& shard);

 private:
  [[nodiscard]] bool leads_another(const Shard& shard, const std::string& candidate) const;
  [[nodiscard]] bool would_lose_data(const Shard& shard) const;

  State& state_;
};

}  // namespace skein::sentinel
