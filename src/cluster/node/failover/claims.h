// Applies other nodes' slot claims to the slot map, and reconfigures this node when its shard loses slots.
#pragma once

#include "state/member_part.h"
#include "state/shard_records.h"

namespace skein::member {

class GuardState;
class Epochs;
class Heartbeats;
class MarkStore;
class Owners;
class Roles;
class RestartGuard;
class SlotMoves;
class ManualFailoverState;
class WriteLease;

class Claims final : public Part {
 public:
  struct Uses {
    const GuardState& guard_state;
    Epochs& epochs;
    Heartbeats& heartbeats;
    SlotMoves& moves;
    Owners& owners;
    Roles& roles;
    ManualFailoverState& mf_state;
    const WriteLease& write_lease;
    const MarkStore& marks;
    const ShardRecords& records;
    RestartGuard& guard;
  };
  Claims(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  // Learns the sender's epoch, role and slots. Returns false if the heartbeat is outdated and must be
  // ignored.
  bool on_heartbeat(const Arrival& arrival);
  void learn_claim(const Arrival& arrival, NodeIndex former);
  // Returns whether the heartbeat dates from before its sender's promotion, which this node already knows of.
  [[nodiscard]] bool predates_promotion(const Arrival& arrival) const;
  // Moves the slots of a primary to its replica if the heartbeat shows that the two have swapped roles.
  void learn_role_swap(const Arrival& arrival);
  void on_update(const Arrival& arrival, const UpdateBody& body);
  // If the PING comes from a replaced primary that still claims its slots, sends that node an UPDATE on the
  // same link. Call this before sending the PONG.
  void update_replaced_primary(const Arrival& ping);
  // Handles a possible failover from `former` to `successor`. Called after the latter's claim is applied.
  void note_successor(NodeIndex former, NodeIndex successor, MonoTime now);

  // Handles a gossip entry about the known node `index`.
  void update_own_replica(const Arrival& arrival, const GossipEntry& entry, NodeIndex index);

 private:
  void take_claim(const Claim& claim, std::string_view slots);
  void resume_forgotten_role(const Arrival& arrival);
  void retake_returned_slots(const Arrival& arrival);
  void drop_old_claim(const Arrival& arrival);
  [[nodiscard]] bool was_just_assigned(NodeIndex owner, MonoTime now) const;
  void drop_unclaimed(NodeIndex owner, std::string_view slots);
  bool follow_winner(NodeIndex winner, bool took_ours_alone, MonoTime now);
  void announce_winner(NodeIndex winner, MonoTime now);
  bool follow_above(const Claim& claim, bool is_successor);
  [[nodiscard]] bool is_newer(const Claim& claim, Slot slot) const;
  [[nodiscard]] bool beats_former_primary(const Claim& claim) const;
  [[nodiscard]] bool is_disowned(const Claim& claim, Slot slot) const;
  void release_all_slots();
  [[nodiscard]] NodeIndex find_newer_owner(const Arrival& arrival) const;
  [[nodiscard]] bool may_have_been_replaced(MonoTime now) const;

  const Uses uses_;
};

}  // namespace skein::member
