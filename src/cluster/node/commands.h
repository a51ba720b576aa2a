// The operator's commands, with redis's refusals. Taking over is failover/manual_failover.h's.
#pragma once

#include "state/bans.h"
#include "state/member_part.h"
#include "state/node_quorum.h"
#include "state/own_claim.h"

namespace skein::member {

class Decisions;
class Epochs;
class SyncSource;
class Forgetting;
class Forming;
class UnverifiedNodes;
class Heartbeats;
class MarkStore;
class Discovery;
class Owners;
class Removal;
class Roles;
class NodeEditor;
class SlotMoves;
class RecoveryLog;
class Versions;
class Views;
class ShardRecords;

class Commands final : public Part {
 public:
  struct Uses {
    Bans& bans;
    Decisions& decisions;
    Epochs& epochs;
    SyncSource& following;
    Forgetting& forgetting;
    Forming& forming;
    UnverifiedNodes& unverified;
    Heartbeats& heartbeats;
    SlotMoves& moves;
    Discovery& discovery;
    Owners& owners;
    Removal& removal;
    Roles& roles;
    NodeEditor& rows;
    const Views& views;
    ShardRecords& records;
    MarkStore& marks;
    const OwnClaim& own_claim;
    const NodeQuorum& quorum;
    Versions& versions;
    RecoveryLog& recovery_log;
  };
  Commands(Knowledge& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  Result<void> meet(Args args, Now now, std::string_view port_kind);
  enum class SlotEdit : std::uint8_t { kAdd, kDelete };
  Result<void> edit_slots(SlotEdit edit, Args slots);
  Result<void> edit_slot_ranges(SlotEdit edit, Args pairs);
  Result<void> flush_slots();
  Result<void> set_slot(Args args, Now now);
  void follow_set_slot(Args args);
  [[nodiscard]] bool replicas_want_set_slot() const;
  Result<void> replicate(std::string_view id, Now now);
  Result<void> forget(std::string_view text, Now now);
  Result<void> reset(Args args, Now now);
  enum class Departure : std::uint8_t { kSoftReset, kHardReset, kDissolution };
  // Forgets all other nodes and slots, and decides what becomes of the node's other stored state.
  void leave_cluster(Departure departure);
  Result<void> set_config_epoch(std::string_view epoch);
  Result<std::string> bump_epoch();
  Result<std::int64_t> count_failure_reports(std::string_view id, Now now);
  Result<std::vector<std::string>> replicas(std::string_view id, Now now, ClientLink client) const;

 private:
  [[nodiscard]] Result<void> check_claim_can_change() const;
  // The member of that id; the error begins with `unknown`.
  Result<NodeIndex> find_named(std::string_view id, std::string_view unknown) const;
  void apply_slot_edit(SlotEdit edit, const SlotBitmap& slots);
  Result<void> check_slot_edit(SlotEdit edit, Slot first, Slot last, SlotBitmap& seen) const;
  Result<void> set_slot_migrating(Slot slot, std::string_view id);
  Result<void> set_slot_importing(Slot slot, std::string_view id);
  Result<void> set_slot_node(Slot slot, std::string_view id, Now now);

  const Uses uses_;
};

}  // namespace skein::member
