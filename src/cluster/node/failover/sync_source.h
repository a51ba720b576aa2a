// Instructs the server which node to replicate from, and tracks how stale this node's data is.
#pragma once

#include "state/data_origin.h"
#include "state/member_part.h"
#include "state/peer_reports.h"

namespace skein::member {

class RestartGuard;
class GuardState;
class ManualFailoverState;
class Views;
class WriteLease;
class ShardRecords;
class Succession;

class SyncSource final : public Part {
 public:
  struct Uses {
    const RestartGuard& guard;
    GuardState& guard_state;
    const ManualFailoverState& mf_state;
    const Views& views;
    const WriteLease& write_lease;
    ShardRecords& records;
    const Succession& succession;
    DataOrigin& data_origin;
    const PeerReports& reports;
  };
  SyncSource(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void refresh_replication();
  void note_data(MonoTime now);  // Called when the server has reported a new replication status.
  void on_taken(const Effects& effects);
  // Makes this replica reconnect if neither end of its link hears the other (rule H9). Called each tick.
  void replace_silent_link(MonoTime now);
  // Returns whether this node is a replica whose server still acts as a primary, usually because nodes.conf
  // is being saved. Its data may be empty or outdated, and no recovery protects the other replicas any more.
  [[nodiscard]] bool is_demotion_pending() const { return server_is_primary_ && self().is_replica(); }
  // Returns whether this node is a primary that restores its data from a replica.
  [[nodiscard]] bool is_restoring() const { return self().is_primary() && replicating_; }

  // Returns whether this replica must leave the stream of the link with this token unapplied, because another
  // node is replacing its source. A late write could put this node ahead of the successor, which costs a full
  // sync.
  [[nodiscard]] bool holds_stream(const SyncToken& token) const;

 private:
  [[nodiscard]] bool has_voted_for_successor() const;
  [[nodiscard]] SyncToken token_for(const NodeId& source) const;

  const Uses uses_;
  std::optional<ReplicateFrom> replicating_;
  std::optional<std::uint64_t> voted_at_;  // The tick since which has_voted_for_successor() is true.
  // The server has not received the latest ReplicateFrom effect, so it still replicates from the previous
  // primary.
  bool source_is_pending_ = false;
  bool server_is_primary_ = false;
  int silent_ticks_ = 0;
  MonoTime link_replaced_at_{};
};

}  // namespace skein::member
