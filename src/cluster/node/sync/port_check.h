// Finds out whether this node's client port is blocked, by asking other nodes to connect to it, and does the
// same for them (rule H3 in src/cluster/node/sync/README.md#sick-hosts).
#pragma once

#include "state/member_part.h"
#include "state/peer_reports.h"
#include "state/shard_records.h"
#include "sync/proposals.h"

namespace skein::member {

class PortCheck final : public Part {
 public:
  struct Uses {
    Proposals& proposals;
    const ShardRecords& records;
    PeerReports& reports;
  };
  PortCheck(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  // Called after each input. `has_lost_members` means that this primary hears no member on its replication
  // links.
  void update(bool has_lost_members, Now now);
  void on_heartbeat(const Arrival& arrival);
  void on_probed(const ProbedPort& result, Now now);

  [[nodiscard]] bool is_blocked() const { return is_blocked_; }
  // Returns whether the port is suspected, and the answers are still to come.
  [[nodiscard]] bool is_undecided() const { return !asked_.empty() && !is_blocked_; }

 private:
  [[nodiscard]] milliseconds probe_limit() const;
  [[nodiscard]] bool has_running_member(Now now);
  void ask(Now now);
  void count_answers(MonoTime now);

  const Uses uses_;
  std::optional<MonoTime> lost_since_;
  std::vector<NodeId> asked_;  // Empty unless a check is under way.
  std::uint64_t request_ = 0;
  MonoTime asked_at_{};
  bool is_blocked_ = false;
};

}  // namespace skein::member
