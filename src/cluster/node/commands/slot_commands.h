// The CLUSTER subcommands that change the owners of slots or this node's config epoch, with Redis's errors.
#pragma once

#include "elections/roles.h"
#include "failover/state_tracker.h"
#include "links/heartbeats.h"
#include "links/unverified_nodes.h"
#include "members/forgetting.h"
#include "slots/owners.h"
#include "slots/slot_moves.h"
#include "state/decisions.h"
#include "state/epochs.h"
#include "state/mark_store.h"
#include "state/member_part.h"
#include "state/node_quorum.h"
#include "state/own_claim.h"

namespace skein::member {

class SlotCommands final : public Part {
 public:
  struct Uses {
    Decisions& decisions;
    Epochs& epochs;
    const Forgetting& forgetting;
    Heartbeats& heartbeats;
    MarkStore& marks;
    SlotMoves& moves;
    const OwnClaim& own_claim;
    Owners& owners;
    const NodeQuorum& quorum;
    Roles& roles;
    UnverifiedNodes& unverified;
    const StateTracker& service;
  };
  SlotCommands(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  enum class SlotEdit : std::uint8_t { kAdd, kDelete };
  Result<void> edit_slots(SlotEdit edit, Args slots);
  Result<void> edit_slot_ranges(SlotEdit edit, Args pairs);
  Result<void> flush_slots();
  Result<void> set_slot(Args args, Now now);
  void follow_set_slot(Args args);
  [[nodiscard]] bool replicas_want_set_slot() const;
  Result<void> set_config_epoch(std::string_view epoch);
  Result<std::string> bump_epoch();

 private:
  [[nodiscard]] Result<void> check_claim_can_change() const;
  Result<void> check_slot_edit(SlotEdit edit, Slot first, Slot last, SlotBitmap& seen) const;
  void apply_slot_edit(SlotEdit edit, const SlotBitmap& slots);
  Result<void> set_slot_migrating(Slot slot, std::string_view id);
  Result<void> set_slot_importing(Slot slot, std::string_view id);
  Result<void> set_slot_node(Slot slot, std::string_view id, Now now);

  const Uses uses_;
};

}  // namespace skein::member
