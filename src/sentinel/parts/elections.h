// Leader election: casts this Sentinel's votes and counts those of the others. A Sentinel votes once per
// epoch and primary, and saves the vote to disk before revealing it.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <skein/sentinel/hello.h>

#include "state.h"

namespace skein::sentinel {

class Elections {
 public:
  explicit Elections(State& state) : state_(state) {}

  struct Vote {
    std::string leader;  // Empty if no vote has been cast.
    Epoch epoch;
  };
  // Votes for `candidate` if that is allowed. Returns this Sentinel's latest vote, which may be an earlier
  // one.
  Vote vote(Shard& shard, Epoch epoch, const std::string& candidate);
  // Returns the Sentinel that has the votes of both a majority and the quorum, if any. If this Sentinel has
  // not voted yet, it votes for the candidate with the most votes, or for itself if there is none.
  [[nodiscard]] std::optional<std::string> leader(Shard& shard, Epoch epoch);

  // Returns whether an epoch received from another Sentinel is plausible. Adopting a huge epoch could leave
  // no higher epochs for later elections.
  [[nodiscard]] bool is_credible(Epoch epoch) const;
  void learn_epoch(Epoch epoch, const Shard& shard);
  // Removes a vote from the configuration file once it no longer keeps other candidates from being elected.
  void expire_vote(Shard& shard);

  // Ends the wait for a leader that this Sentinel has voted for.
  void on_withdrawal(Shard& shard, const Withdrawal& withdrawal);

 private:
  void grant(Shard& shard, const std::string& candidate, bool is_own);
  [[nodiscard]] bool has_other_leader(const Shard& shard, const std::string& candidate) const;
  [[nodiscard]] bool would_lose_data(const Shard& shard) const;

  State& state_;
};

}  // namespace skein::sentinel
