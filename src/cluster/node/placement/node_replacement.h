// Implements `cluster-replace-by-hostname`, with which a cache heals itself when its nodes come back without
// their files. Rule numbers refer to src/cluster/node/placement/README.md#replacing-the-nodes-of-a-cache.
#pragma once

#include <deque>

#include "commands/failover_command.h"
#include "links/heartbeats.h"
#include "members/departure.h"
#include "members/discovery.h"
#include "members/removal.h"
#include "members/removal_check.h"
#include "members/roll_call.h"
#include "members/seeds.h"

namespace skein::member {

class NodeReplacement final : public Part {
 public:
  struct Uses {
    const Bans& bans;
    Decisions& decisions;
    Departure& departure;
    Discovery& discovery;
    Epochs& epochs;
    FailoverCommand& failover_command;
    Forgetting& forgetting;
    Forming& forming;
    Heartbeats& heartbeats;
    ManualFailoverState& mf_state;
    Owners& owners;
    const NodeQuorum& quorum;
    ShardRecords& records;
    Removal& removal;
    const RemovalCheck& removal_check;
    RollCall& roll_call;
    Seeds& seeds;
  };
  NodeReplacement(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void on_tick(Now now);
  // Returns false if the sender or this node has been replaced. The heartbeat must then be ignored.
  bool on_heartbeat(const Arrival& arrival);

  // Returns what a repair has been waiting for, or an empty string.
  [[nodiscard]] const std::string& wait() const { return wait_; }
  // Returns how often this node has taken slots without a vote.
  [[nodiscard]] std::uint64_t takeovers() const { return takeovers_; }

 private:
  [[nodiscard]] bool is_retired(const NodeId& id) const { return std::ranges::count(retired_, id) > 0; }
  [[nodiscard]] bool has_lost_plan() const;
  void start_over(std::string_view reason, Now now);
  void retire(NodeIndex index, Now now);
  void contact_nodes(Now now);
  void repair(Now now);
  void claim_slots(const SlotBitmap& slots, Now now);
  void note_wait(std::string reason);

  const Uses uses_;
  std::deque<NodeId> retired_;  // The replaced nodes that this node has removed, oldest first.
  bool is_replaced_ = false;
  // The ticks for which a repair has been needed, and for which it has been possible with the same topology.
  std::int64_t needed_ticks_ = 0;
  std::int64_t stable_ticks_ = 0;
  std::uint64_t seen_slots_ = 0;
  std::string wait_;
  std::uint64_t takeovers_ = 0;
};

}  // namespace skein::member
