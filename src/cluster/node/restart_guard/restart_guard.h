// The restart guard keeps a primary that restarted with missing data from wiping its replicas. The primary
// refuses clients and full syncs so that a replica with the data can take over.
#pragma once

#include <map>

#include <skein/cluster/node/rules/cautious_start.h>
#include <skein/cluster/node/rules/served_ids.h>

#include "state/member_part.h"

namespace skein::member {

class GuardState;
class Decisions;
class Heartbeats;
class Links;
class SlotMoves;
class ManualFailoverState;
class ShardRecords;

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
  };
  RestartGuard(Knowledge& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void restore(const ServedIds& saved) { served_ids_ = saved; }
  [[nodiscard]] const ServedIds& served_ids() const { return served_ids_; }
  void update_served_ids();  // Call it after the cluster state is updated, before any client can write.

  void on_empty_start(Now now);
  // A shard record replaces the guard. If the record turns out to be off before this node has served, the
  // guard starts after all.
  void follow_record(Now now);
  // Starts asking the replicas whether they have newer data than this node loaded from disk (old_data.cc).
  void compare_data(const DataPosition& place, Now now);
  // Returns whether clients must be refused because a replica has newer data or has yet to answer.
  [[nodiscard]] bool is_comparing(MonoTime now) const;
  [[nodiscard]] bool refuses_replicas() const;
  void update(Now now);  // Advances the guard. Called for each tick and each packet.

  void learn_held_data(const Arrival& arrival);
  // Returns whether `replica` may take over by manual failover. While the guard is active, only the replica
  // that this primary has chosen may.
  [[nodiscard]] bool may_yield_to(NodeIndex replica) const;
  // Returns the replica from which this primary is restoring its data, or kNoNode.
  [[nodiscard]] NodeIndex copies_from() const;

 private:
  static constexpr const char* kLoadWarning =
      "A replica is still loading data that may be newer than this node's. Refusing clients until it has finished. To serve without that data, stop the replica";

  // What a replica reported about its data, and how many failover offers it has ignored.
  struct Report {
    NodeId replica;
    std::optional<HeldData> held;
    bool is_ahead = false;      // The replica has newer data than this primary loaded from disk.
    bool has_compared = false;  // It has answered a ping that carried the loaded position.
    std::optional<DataPosition> position{};
    int refusals = 0;
  };

  [[nodiscard]] bool may_be_predecessor(NodeIndex index) const;
  [[nodiscard]] bool may_be_of_shard(NodeIndex index) const;
  [[nodiscard]] std::vector<FormerReplica> former_replicas(Now now) const;
  [[nodiscard]] CautiousStart::Situation situation(std::span<const FormerReplica> known, Now now) const;
  void rejoin_bus(Now now);
  void end_guard(CautionVerdict verdict, Now now);
  [[nodiscard]] std::string old_data_warning() const;
  void update_comparison(Now now);
  [[nodiscard]] bool has_missed_replica() const;
  [[nodiscard]] bool has_compared(NodeIndex replica) const;
  void on_old_data(Now now);
  [[nodiscard]] bool is_replica_ahead() const;
  [[nodiscard]] bool waits_for_unheard() const;
  [[nodiscard]] bool waits_for_answers(MonoTime now) const;

  [[nodiscard]] bool waits_for_load(MonoTime now) const;
  [[nodiscard]] bool lacks_writes_of(const std::optional<DataPosition>& position,
                                     const std::optional<DataPosition>& other) const;
  [[nodiscard]] std::vector<FormerReplica> without_diverged(std::span<const FormerReplica> known) const;
  Report& report_of(const NodeId& replica);
  void ask_replicas(Now now);
  void offer_failover(std::span<const FormerReplica> known, Now now);
  void note_refusal(Now now);
  void copy_from(const FormerReplica& replica, Now now);
  void update_restore(std::span<const FormerReplica> known, Now now);
  [[nodiscard]] bool has_copied() const;
  void log_waiting(std::span<const FormerReplica> known, Now now);

  const Uses uses_;
  bool is_deferred_ = false;
  bool has_loaded_ = false;
  ServedIds served_ids_;
  MonoTime compared_at_{};
  std::map<NodeId, MonoTime> first_asked_;  // When each replica was first sent the loaded position.
  std::vector<Report> reports_;
  MonoTime rejoined_at_{};
  MonoTime asked_at_{};
  MonoTime next_offer_{};
  NodeId offered_to_;
  NodeId copies_from_;
  MonoTime logged_at_{};
  MonoTime updated_at_{};
};

}  // namespace skein::member
