// Maintains the write lease: a primary may acknowledge writes only while a majority of voters has recently
// answered its pings.
#pragma once

#include "state/member_part.h"
#include "state/shard_records.h"

namespace skein::member {

class GuardState;
class Confirmations;
class Decisions;
class Epochs;
class Heartbeats;
class RoleChecker;
class Links;
class StateTracker;
class ManualFailoverState;

class WriteLease final : public Part {
 public:
  struct Uses {
    Links& bus_links;
    const GuardState& guard_state;
    Confirmations& confirmations;
    Decisions& decisions;
    Epochs& epochs;
    Heartbeats& heartbeats;
    RoleChecker& role_checker;
    const StateTracker& service;
    const ManualFailoverState& mf_state;
    const ShardRecords& records;
  };
  WriteLease(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void note_answer(const Arrival& arrival);  // Records that a ping was answered.
  void expect_election(Now now);  // Called when another node has, or may have, marked this node FAIL.
  void renew_lease(Now now);      // Sends the pings that renew the lease. Called each tick.
  void update_lease(Now now);     // Recomputes whether the lease is held. Called after each input.
  // Gives up the lease after a manual failover timed out or was aborted, because the replica may still have
  // won.
  void give_up_lease(Epoch begun_in, Now now);
  // Returns the last epoch in which this node was sure to be the primary, if a replica may have won a later
  // one. It is saved in nodes.conf, because a restart would otherwise forget that the later epochs are
  // unaccounted for.
  [[nodiscard]] std::optional<Epoch> sure_epoch() const;

  [[nodiscard]] MonoTime write_lease_end() const;
  [[nodiscard]] bool may_assign_slots(bool holds_lease, MonoTime now) const;

 private:
  void replace_links_out_of_step(Now now);
  void expire_given_up_lease(Now now);
  void ping_for_lease(Now now, milliseconds next_look);
  void ping_without_gossip(NodeIndex index, Now now);
  void announce_awaited_epoch(Now now);
  void log_lease(LeaseVerdict before, Now now);

  const Uses uses_;
  // When the lease would have expired, if it was given up early after a manual failover.
  std::optional<MonoTime> given_up_end_;
  Epoch announced_epoch_;
  std::uint64_t announced_tick_ = 0;
  bool had_sure_epoch_ = false;
  bool logged_block_ = false;  // The log has reported that writes are blocked.
};

}  // namespace skein::member
