// Runs this node's proposal for its shard's next record over the bus, and pings the peers that need news
// sooner than the regular heartbeats would bring it.
#pragma once

#include "links/heartbeats.h"
#include "state/shard_records.h"

namespace skein::member {

class Proposals final : public Part {
 public:
  struct Uses {
    Heartbeats& heartbeats;
    ShardRecords& records;
  };
  Proposals(Knowledge& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  // Returns whether a proposal can start: none is running, and the delay after a failed one has passed.
  [[nodiscard]] bool is_ready(MonoTime now) const { return !proposer_ && now >= retry_at_; }
  // Returns when this node first proposed a successor to the current record, if it has.
  [[nodiscard]] std::optional<MonoTime> undecided_since() const { return since_; }
  [[nodiscard]] bool is_stalled(MonoTime now) const {
    return proposer_ && since_ && now - *since_ >= seconds{1};
  }
  [[nodiscard]] bool is_forced() const { return proposer_ && is_forced_; }
  // Requires is_ready(). The record that is chosen may differ from `next`.
  void propose(insync::Record next, bool is_forced, Now now);
  void withdraw();
  // Counts the votes that have arrived, and announces a record that is chosen. Called after each input.
  void update(Now now);
  void on_tick(Now now);

  // Returns the acceptors for a record with this node as primary and `members` members, or nullopt if too few
  // of them are reachable.
  [[nodiscard]] std::optional<std::vector<NodeId>> choose_acceptors(std::size_t members) const;
  // Pings the other nodes of the shard, at most once per tick.
  void ping_shard(Now now);

 private:
  void count_votes(Now now);
  void send_request(Now now);
  [[nodiscard]] bool needs_record(NodeIndex index) const;
  [[nodiscard]] bool needs_ping(NodeIndex index) const;
  void ping(NodeIndex index, Now now);
  void ping_if_due(NodeIndex index, Now now);

  const Uses uses_;
  insync::RecordId base_;
  std::optional<paxos::Proposer<insync::Incarnation, std::optional<insync::Record>>> proposer_;
  insync::Record wanted_;
  bool is_forced_ = false;
  std::optional<MonoTime> since_;
  std::uint64_t highest_round_ = 0;
  std::uint64_t failures_ = 0;
  MonoTime retry_at_{};
};

}  // namespace skein::member
