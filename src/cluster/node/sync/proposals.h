// Runs Paxos over the cluster bus to change this shard's record (its primary and in-sync set). Also pings the
// peers that must learn of a change before the next regular heartbeat.
#pragma once

#include "links/heartbeats.h"
#include "state/node_quorum.h"
#include "state/peer_reports.h"
#include "state/record_votes.h"
#include "state/shard_records.h"
#include "state/sync_policy.h"
#include "state/vote_release.h"

namespace skein::member {

class Proposals final : public Part {
 public:
  struct Uses {
    Heartbeats& heartbeats;
    ShardRecords& records;
    const NodeQuorum& quorum;
    RecordVotes& record_votes;
    PeerReports& reports;
    const VoteRelease& vote_release;
    const SyncPolicy& policy;
  };
  Proposals(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  // Returns whether a proposal can start: none is running, and the delay after a failed one has passed.
  [[nodiscard]] bool is_ready(MonoTime now) const { return !proposer_ && now >= retry_at_; }
  // Returns since when this node has been waiting for the acceptors to decide on a change to the current
  // shard record, or nullopt if it has proposed none.
  [[nodiscard]] std::optional<MonoTime> undecided_since() const { return since_; }
  [[nodiscard]] bool is_stalled(MonoTime now) const {
    return proposer_ && !is_prepared_ && since_ && now - *since_ >= seconds{1};
  }
  [[nodiscard]] bool is_forced() const { return proposer_ && is_forced_; }
  // Returns whether this node is still collecting promises, and for which record.
  [[nodiscard]] bool is_preparing() const { return proposer_ && !proposer_->value(); }
  [[nodiscard]] const insync::Record& wanted() const { return wanted_; }
  // Proposes `next` as the shard's next record. The caller must check is_ready() first. Paxos may choose a
  // competing proposal instead.
  void propose(insync::Record next, bool is_forced, Now now);
  // Returns whether a quorum has promised this primary's ballot. The primary may have changed its mind while
  // it waited, so its proposal continues only when it calls confirm() with the record that it wants now.
  [[nodiscard]] bool is_prepared() const { return is_prepared_; }
  void confirm(insync::Record next, Now now);
  void withdraw();
  // Counts the votes that have arrived, and announces the new shard record once it is chosen. Called after
  // each input.
  void update(Now now);
  void on_tick(Now now);

  // Returns the Paxos acceptors for a shard record with this node as primary and an in-sync set of `members`
  // nodes, under `cluster-quorum primaries`. Returns nullopt if too few acceptors are reachable for a quorum.
  [[nodiscard]] std::optional<std::vector<NodeId>> choose_acceptors(std::size_t members) const;
  // Pings the other nodes of the shard, at most once per tick.
  void ping_shard(Now now);
  void ping(NodeIndex index, Now now);
  // Pings the node, unless it was pinged within the last tick or a silent one within 2 s.
  void ping_if_due(NodeIndex index, Now now);

 private:
  void count_votes(Now now);
  void send_request(Now now);
  [[nodiscard]] bool needs_record(NodeIndex index) const;
  [[nodiscard]] bool needs_ping(NodeIndex index) const;

  const Uses uses_;
  insync::RecordId base_;
  std::optional<paxos::Proposer<insync::Incarnation, std::optional<insync::Record>>> proposer_;
  insync::Record wanted_;
  bool is_forced_ = false;
  bool is_prepared_ = false;
  bool used_nodes_ = false;
  bool has_switched_ =
      false;  // The current record has changed the quorum, which all nodes should learn at once.
  std::optional<MonoTime> since_;
  std::uint64_t highest_round_ = 0;
  std::uint64_t failures_ = 0;
  MonoTime retry_at_{};
};

}  // namespace skein::member
