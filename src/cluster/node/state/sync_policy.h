// Decides whether this node's shard follows the rules of `sync-replication auto`, which of its replicas may
// join the in-sync set under those rules, and which node keeps it asynchronous. Rules A1 to A6 are in
// src/cluster/node/sync/README.md#the-default-mode.
#pragma once

#include <optional>

#include "state/manual_failover_state.h"
#include "state/member_part.h"
#include "state/node_quorum.h"
#include "state/peer_reports.h"
#include "state/shard_records.h"

namespace skein::member {

class SyncPolicy final : public Part {
 public:
  struct Uses {
    const ManualFailoverState& mf_state;
    const NodeQuorum& quorum;
    const ShardRecords& records;
    PeerReports& reports;
  };
  SyncPolicy(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  // Measures the round trip to the sender. Call it after the write lease has matched the answer to its ping.
  void on_answer(const Arrival& arrival);
  // Called after each input, once NodeQuorum is up to date.
  void update();

  // Returns whether rules A2 to A6 apply: a node of this shard has `auto`, and the shard is not strict.
  [[nodiscard]] bool is_automatic() const { return is_automatic_; }
  // Returns why this primary's shard must be asynchronous, or nullopt if no node objects (rule A2).
  [[nodiscard]] const std::optional<insync::GuaranteeStatus>& objection() const { return objection_; }
  // Returns why the replica, which may be this node, must stay outside the in-sync set of an automatic
  // shard. Returns nullopt if no reason is known.
  [[nodiscard]] std::optional<insync::Guarantee> find_unsuitability(NodeIndex replica) const;
  [[nodiscard]] bool may_join(NodeIndex replica) const;
  // Returns a node whose answer this primary needs before it turns its shard on, or kNoNode.
  [[nodiscard]] NodeIndex find_unanswered_node() const;
  // Returns whether this primary of an automatic shard may turn synchronous replication on.
  [[nodiscard]] bool may_start() const;
  // Returns whether the shard is about to turn on, so that the server must keep the replication stream.
  [[nodiscard]] bool is_preparing() const { return preparation_.has_value(); }
  // Returns whether a node objects, and most voters may still refuse a candidate that no record has chosen.
  [[nodiscard]] bool is_turning_off() const;

  [[nodiscard]] insync::AutoReport report_for(NodeIndex to) const;
  // Returns whether the node is a replica of this one whose round trip or offset is needed now.
  [[nodiscard]] bool needs_measurement(NodeIndex index) const;

 private:
  [[nodiscard]] const PeerReports::Peer& peer(NodeIndex index) const;
  [[nodiscard]] bool is_near(NodeIndex index) const;
  [[nodiscard]] bool is_far(NodeIndex index) const;
  [[nodiscard]] bool decide_automatic() const;
  [[nodiscard]] bool is_ready_to_join(NodeIndex replica) const;
  [[nodiscard]] bool is_awaited(NodeIndex replica) const;
  void update_preparation();
  [[nodiscard]] std::optional<insync::GuaranteeStatus> find_objection() const;

  const Uses uses_;
  bool is_automatic_ = false;
  std::optional<insync::GuaranteeStatus> objection_;
  struct Preparation {
    std::uint64_t first_tick = 0;
    std::optional<ReplOffset> kept_from;  // The server has the stream from this offset on.
  };
  std::optional<Preparation> preparation_;
};

}  // namespace skein::member
