// Runs Recovery on a restarted primary with asynchronous replication. The primary refuses clients and syncs
// while it collects its replicas' reports, and hands over if one of them has newer data.
// See src/replication/README.md#restart-recovery.
#pragma once

#include <map>

#include <skein/cluster/node/rules/recovery.h>

#include "state/data_origin.h"
#include "state/guard_state.h"
#include "state/member_part.h"
#include "state/recovery_log.h"
#include "state/versions.h"

namespace skein::member {

class Decisions;
class Heartbeats;
class Links;
class SlotMoves;
class ManualFailoverState;

class RestartGuard final : public Part {
 public:
  struct Uses {
    Links& bus_links;
    GuardState& guard_state;
    Decisions& decisions;
    Heartbeats& heartbeats;
    const SlotMoves& moves;
    ManualFailoverState& mf_state;
    ShardRecords& records;
    Versions& versions;
    const RecoveryLog& recovery_log;
    DataOrigin& data_origin;
  };
  RestartGuard(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  // Starts recovery when the server has loaded its files. `loaded` is unset if they had no data.
  void begin(const std::optional<DataPosition>& loaded, Now now);
  // A shard record replaces the guard. If the record turns out to be off before this node has served, the
  // guard starts after all.
  void follow_record(Now now);
  // Records that this node has already waited for its replicas under the record that is about to end.
  void skip_wait_for_silent_nodes() { has_waited_ = true; }
  void update(Now now);  // Called for each tick and each packet.
  void on_answer(const Arrival& arrival);
  void on_sync_request(const DataPosition& position, Now now);
  // Ends a wait because of CLUSTER FAILOVER TAKEOVER. Returns false if there is no wait, or if a replica is
  // ready to take over with newer data.
  bool stop_waiting(Now now);

  [[nodiscard]] bool refuses_replicas() const;
  [[nodiscard]] RecoveryProgress progress() const;
  // Returns the INFO field recovery_state.
  [[nodiscard]] std::string_view state_name() const;
  // Returns the state of the recovery for which this primary refuses clients, or null.
  [[nodiscard]] const RecoveryDecision* awaited_recovery() const;
  // Returns the state of the recovery if it is time to tell the operator that clients are still refused.
  [[nodiscard]] std::optional<RecoveryDecision> take_reminder() {
    return std::exchange(reminder_, std::nullopt);
  }
  // Returns whether `replica` may take over by manual failover. While the guard is active, only the replica
  // that this primary has chosen may.
  [[nodiscard]] bool may_yield_to(NodeIndex replica) const;
  // Returns the replica from which this primary is restoring its data, or kNoNode.
  [[nodiscard]] NodeIndex copies_from() const;

 private:
  // A node that may have this shard's data, with its last report.
  struct Peer {
    std::optional<HeldData> held;
    std::optional<DataPosition> position;
    LinkId link;  // The report came on this link. Once that closes, the node may have restarted.
    // Its last answer had offset 0. The offset in its other packets can be a tick old.
    bool has_answered_empty = false;
    MonoTime pinged_at{};
    std::optional<MonoTime> asked_since;
    int refusals = 0;  // The number of failover offers and sync requests that it has ignored.
  };
  using Copies = std::span<const ShardCopy>;

  // replica_reports.cc
  [[nodiscard]] bool is_of_other_shard(NodeIndex index) const;
  [[nodiscard]] bool may_be_predecessor(NodeIndex index) const;
  [[nodiscard]] bool may_be_of_shard(NodeIndex index) const;
  [[nodiscard]] bool has_left(NodeIndex index) const;
  [[nodiscard]] bool can_report(NodeIndex index) const;
  [[nodiscard]] std::optional<DataVersion> ranked_version(const DataPosition& position,
                                                          ReplOffset last_write) const;
  [[nodiscard]] ShardCopy own_copy() const;
  [[nodiscard]] ShardCopy copy_of(NodeIndex index, const Peer& peer, const ShardCopy& own,
                                  MonoTime now) const;
  [[nodiscard]] std::vector<ShardCopy> collect_copies(MonoTime now);
  void ask_replicas(Now now);

  // restart_guard.cc
  [[nodiscard]] bool has_slots() const;
  [[nodiscard]] bool expects_report() const;
  [[nodiscard]] std::string name(const NodeId& node) const;
  [[nodiscard]] milliseconds longest_silence(Copies copies) const;
  bool start_recovery(Now now);  // Returns false if no other node may have the data.
  void check_header(Now now);
  void hold_back(Copies copies, Now now);
  void start_serving(Now now);
  void enter(GuardPhase phase, Now now);  // Rejoins the cluster bus if this node was silent.
  void end(Now now);
  void schedule_reminder(MonoTime now);

  // failover_offers.cc
  void offer_failover(const NodeId& winner, Now now);
  void note_refusal(Now now);
  void update_restore(Copies copies, Now now);

  const Uses uses_;
  bool is_deferred_ = false;
  bool has_waited_ = false;
  bool awaits_header_ = true;         // The server may still begin to load its files at its startup.
  std::optional<Recovery> recovery_;  // Set in every phase except kInactive.
  std::map<NodeId, Peer> peers_;
  MonoTime begun_at_{};
  MonoTime rejoined_at_{};
  MonoTime next_offer_{};
  NodeId offered_to_;
  NodeId copies_from_;
  MonoTime copy_progressed_at_{};
  RecoveryWait logged_wait_ = RecoveryWait::kNone;
  MonoTime logged_at_{};
  std::optional<RecoveryDecision> reminder_;
};

}  // namespace skein::member
