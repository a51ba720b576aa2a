// Promotes this replica to primary, after it wins an election (elections.h), by a shard record, or on CLUSTER
// FAILOVER TAKEOVER.
#pragma once

#include "state/member_part.h"
#include "state/own_claim.h"
#include "state/shard_records.h"

namespace skein::member {

class Elections;
class Epochs;
class SyncSource;
class Heartbeats;
class MarkStore;
class Owners;
class Roles;
class StateTracker;
class SlotMoves;
class ManualFailoverState;
class StreamedMoves;

class Promotion final : public Part {
 public:
  struct Uses {
    Elections& elections;
    Epochs& epochs;
    SyncSource& following;
    Heartbeats& heartbeats;
    SlotMoves& moves;
    Owners& owners;
    Roles& roles;
    StateTracker& service;
    ManualFailoverState& mf_state;
    MarkStore& marks;
    OwnClaim& own_claim;
    ShardRecords& records;
  };
  Promotion(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void on_vote(const Arrival& arrival);  // Handles a voter's FAILOVER_AUTH_ACK on a replica.
  // Promotes this node. `epoch` is the epoch that it won, or nullopt if there was no election.
  void replace_primary(std::optional<Epoch> epoch, Now now);
  // Takes the role, epoch and slots that the shard record gives this node (rule 13). Called after each input.
  void follow_record(Now now);

 private:
  void promote_by_record(Epoch epoch, Now now);
  void renew_claim(Epoch epoch, Now now);
  void give_up_released_slots();
  [[nodiscard]] bool is_given_up(Slot slot) const;
  void drop_keys_of_others(const StreamedMoves& streamed, bool holds_data_of_others);

  const Uses uses_;
};

}  // namespace skein::member
