// Finds out which side is at fault when a primary's last member on another host stops acknowledging, by
// asking nodes on a third host (rule H8 in src/cluster/node/sync/README.md#sick-hosts). A primary that
// removed a healthy member would keep the only copy of its new writes on the faulty host. PathProbes is the
// side that answers.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "state/member_part.h"
#include "state/peer_reports.h"
#include "state/shard_records.h"
#include "sync/proposals.h"

namespace skein::member {

class PathCheck final : public Part {
 public:
  struct Uses {
    Proposals& proposals;
    const ShardRecords& records;
    PeerReports& reports;
  };
  // This primary's last member on another host, which has begun to lag or seems to be down.
  struct Suspect {
    NodeId node;
    bool is_due = false;  // The primary would remove it now.
  };
  PathCheck(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  // Starts, repeats or ends the check. Called after each input.
  void update(const std::optional<Suspect>& suspect, Now now);

  // Returns whether this primary may remove the suspect of the last update().
  [[nodiscard]] bool allows_removal() const { return allows_removal_; }
  // Returns whether the fault is on this node's side. That lasts until a later check clears it, also after
  // this node has been replaced.
  [[nodiscard]] bool loses_packets() const { return loses_packets_; }
  // Returns the asked nodes if writes have been waiting for their answer for over a second.
  [[nodiscard]] std::vector<NodeId> find_overdue_nodes() const;

 private:
  [[nodiscard]] std::optional<NodeId> choose_other(const std::optional<Suspect>& suspect) const;
  [[nodiscard]] bool can_answer(const NodeId& node) const;
  [[nodiscard]] std::vector<NodeId> choose_observers(const NodeId& other) const;
  void ask(const NodeId& other, Now now);
  void add_observers(const NodeId& other, Now now);
  void read_answers();
  void withdraw_request();
  void apply_verdict(MonoTime now);

  const Uses uses_;
  std::optional<NodeId> other_;  // The node that this one is compared with. Unset while there is no check.
  std::vector<NodeId> asked_;    // Empty unless an answer is still to come.
  std::uint64_t request_ = 0;
  MonoTime asked_at_{};
  std::uint64_t extended_in_tick_ = 0;
  insync::PathVerdict verdict_ = insync::PathVerdict::kUnknown;
  std::optional<MonoTime> due_since_;
  MonoTime cleared_at_{};
  bool loses_packets_ = false;
  bool has_given_up_ = false;
  bool allows_removal_ = false;
};

}  // namespace skein::member
