#include "commands/slot_commands.h"

#include <algorithm>

#include <fmt/format.h>

#include <skein/base/text.h>
#include <skein/cluster/node/rules/epochs.h>

#include "commands/refusals.h"

namespace skein::member {

namespace {

Result<Slot> parse_slot(std::string_view text) {
  const auto number = parse_int64(text);
  if (!number || *number < 0 || *number >= kSlotCount) return refusal("Invalid or out of range slot");
  return Slot{static_cast<std::uint16_t>(*number)};
}

Error bad_set_slot() {
  return refusal("Invalid CLUSTER SETSLOT action or number of arguments. Try CLUSTER HELP");
}

// Valkey's TIMEOUT bounds the wait for replicas, which has a bound of its own here.
Result<void> drop_timeout(Args& args) {
  const std::size_t at = equals_ignore_case(args[1], "stable") ? 2 : 3;
  if (args.size() <= at || !equals_ignore_case(args[at], "timeout")) return {};
  if (args.size() == at + 1) return refusal("Missing timeout value");
  const auto timeout = parse_int64(args[at + 1]);
  if (!timeout) return refusal("timeout is not an integer or out of range");
  if (*timeout < 0) return refusal("timeout is negative");
  if (args.size() > at + 2) return bad_set_slot();
  args = args.first(at);
  return {};
}

}  // namespace

Result<void> SlotCommands::check_claim_can_change() const {
  if (!uses_.own_claim.needs_record() || (uses_.own_claim.is_in_effect() && !uses_.quorum.is_cut_off()))
    return {};
  return Error(
      "CLUSTERDOWN The command was not executed, because this node cannot change its shard record. See CLUSTER DOCTOR on this node");
}

Result<void> SlotCommands::check_slot_edit(SlotEdit edit, Slot first, Slot last, SlotBitmap& seen) const {
  if (edit == SlotEdit::kAdd && self().is_witness) return witness_refusal(self());
  if (edit == SlotEdit::kAdd && shared_.awaits_settings) return Error(kAwaitsSettings);
  // Redis lets a replica own slots in its own view, which nobody else ever sees.
  if (edit == SlotEdit::kAdd && self().is_replica() && uses_.forgetting.is_assignable(first)) {
    return refusal("Slots can only be added to masters");
  }
  for (std::uint16_t s = first.value; s <= last.value; ++s) {
    const bool owned = !topology_.owner({s}).is_none();
    if (edit == SlotEdit::kDelete && !owned) return refusal("Slot {} is already unassigned", s);
    if (edit == SlotEdit::kAdd && !uses_.forgetting.is_assignable({s}))
      return refusal("Slot {} is already busy", s);
    if (seen.has({s})) return refusal("Slot {} specified multiple times", s);
    if (auto allowed = check_claim_can_change();
        !allowed && (edit == SlotEdit::kAdd || topology_.owner({s}) == kSelf))
      return allowed;
    seen.set({s});
  }
  return {};
}

void SlotCommands::apply_slot_edit(SlotEdit edit, const SlotBitmap& slots) {
  uses_.decisions.set_slot_verdict(edit == SlotEdit::kAdd ? "kAddedByOperator" : "kDeletedByOperator");
  slots.for_each([&](Slot slot) {
    if (edit == SlotEdit::kAdd) uses_.marks.delete_leftovers(slot);
    uses_.owners.move_slot(slot, edit == SlotEdit::kAdd ? kSelf : kNoNode);
    if (!topology_.importing_from(slot).is_none()) uses_.owners.set_importing(slot, kNoNode);
  });
}

Result<void> SlotCommands::edit_slots(SlotEdit edit, Args texts) {
  std::vector<Slot> slots;
  for (const auto text : texts) {
    const auto slot = parse_slot(text);
    if (!slot) return slot.error();
    slots.push_back(*slot);
  }
  SlotBitmap seen;
  for (const Slot slot : slots) {
    if (auto checked = check_slot_edit(edit, slot, slot, seen); !checked) return checked;
  }
  apply_slot_edit(edit, seen);
  return {};
}

Result<void> SlotCommands::edit_slot_ranges(SlotEdit edit, Args pairs) {
  SlotBitmap seen;
  for (std::size_t i = 0; i + 1 < pairs.size(); i += 2) {
    const auto first = parse_slot(pairs[i]);
    if (!first) return first.error();
    const auto last = parse_slot(pairs[i + 1]);
    if (!last) return last.error();
    if (*last < *first) {
      return refusal("start slot number {} is greater than end slot number {}", first->value, last->value);
    }
    if (auto checked = check_slot_edit(edit, *first, *last, seen); !checked) return checked;
  }
  apply_slot_edit(edit, seen);
  return {};
}

Result<void> SlotCommands::flush_slots() {
  if (keys_.total_keys() > 0) return refusal("DB must be empty to perform CLUSTER FLUSHSLOTS.");
  if (auto allowed = check_claim_can_change(); !allowed) return allowed;
  uses_.decisions.set_slot_verdict("kDeletedByOperator");
  uses_.owners.move_all_slots(kSelf, kNoNode);
  return {};
}

Result<void> SlotCommands::set_slot(Args args, Now now) {
  if (self().is_replica()) return refusal("Please use SETSLOT only with masters.");
  const auto slot = parse_slot(args[0]);
  if (!slot) return slot.error();
  if (auto timeout = drop_timeout(args); !timeout) return timeout;
  const auto action = args[1];
  if (shared_.awaits_settings && (equals_ignore_case(action, "importing") || args.back() == self().id.view()))
    return Error(kAwaitsSettings);
  if (!equals_ignore_case(action, "node")) {
    if (auto allowed = uses_.marks.on_set_slot(*slot, kNoNode); !allowed) return allowed;
  }
  if (equals_ignore_case(action, "migrating") && args.size() == 3) return set_slot_migrating(*slot, args[2]);
  if (equals_ignore_case(action, "importing") && args.size() == 3) return set_slot_importing(*slot, args[2]);
  if (equals_ignore_case(action, "node") && args.size() == 3) return set_slot_node(*slot, args[2], now);
  if (!equals_ignore_case(action, "stable") || args.size() != 2) return bad_set_slot();
  uses_.owners.set_migrating(*slot, kNoNode);
  uses_.owners.set_importing(*slot, kNoNode);
  save_lazily();
  return {};
}

void SlotCommands::follow_set_slot(Args args) {
  const auto slot = parse_slot(args[0]);
  if (!slot) return;
  const bool arrives = equals_ignore_case(args[1], "importing");
  const auto other = args.size() > 2 ? NodeId::parse(args[2]) : std::nullopt;
  if (other && equals_ignore_case(args[1], "node")) return uses_.moves.note_told_owner(*slot, *other);
  uses_.moves.note_told_slot(*slot, other ? std::optional(ShownSlot{*slot, arrives, *other}) : std::nullopt);
}

bool SlotCommands::replicas_want_set_slot() const {
  bool has_valkey = false;
  for (const NodeIndex replica : topology_.replicas_of(kSelf)) {
    const Announcement& peer = announced(replica);
    if (!peer.is_valkey() && !peer.is_skein()) return false;
    has_valkey = has_valkey || peer.is_valkey();
  }
  return has_valkey;
}

Result<void> SlotCommands::set_slot_migrating(Slot slot, std::string_view id) {
  if (topology_.owner(slot) != kSelf) return refusal("I'm not the owner of hash slot {}", slot.value);
  const auto to = find_named(topology_, id, "I don't know about node");
  if (!to) return to.error();
  if (!topology_.node(*to).is_primary()) return refusal("Target node is not a master");
  if (topology_.node(*to).is_witness) return witness_refusal(topology_.node(*to));
  // MIGRATE is refused too, but a slot that is empty in the outdated data would move without it.
  if (uses_.service.may_be_outdated(shared_.last_tick))
    return Error(
        "CLUSTERDOWN The slot cannot be migrated yet, because another node may have newer data for it. Retry, or see CLUSTER DOCTOR on this node");
  uses_.unverified.mark_verified(*to);
  uses_.decisions.note_slot("kMigrating", slot, kSelf, *to);
  uses_.owners.set_migrating(slot, *to);
  save_lazily();
  return {};
}

Result<void> SlotCommands::set_slot_importing(Slot slot, std::string_view id) {
  if (topology_.owner(slot) == kSelf) return refusal("I'm already the owner of hash slot {}", slot.value);
  const auto from = find_named(topology_, id, "I don't know about node");
  if (!from) return from.error();
  if (!topology_.node(*from).is_primary()) return refusal("Target node is not a master");
  if (self().is_witness) return witness_refusal(self());
  uses_.unverified.mark_verified(*from);
  uses_.decisions.note_slot("kImporting", slot, *from, kSelf);
  uses_.marks.delete_leftovers(slot);
  uses_.owners.set_importing(slot, *from);
  save_lazily();
  return {};
}

Result<void> SlotCommands::set_slot_node(Slot slot, std::string_view id, Now now) {
  const auto named = find_named(topology_, id, "Unknown node");
  if (!named) return named.error();
  const NodeIndex to = *named;
  if (!topology_.node(to).is_primary()) return refusal("Target node is not a master");
  if (topology_.node(to).is_witness) return witness_refusal(topology_.node(to));
  const bool was_mine = topology_.owner(slot) == kSelf;
  const bool has_keys = keys_.keys_in(slot) > 0;
  if (was_mine && to != kSelf && has_keys) {
    return refusal("Can't assign hashslot {} to a different node while I still hold keys for this hash slot.",
                   slot.value);
  }
  if (auto allowed = check_claim_can_change(); !allowed && was_mine != (to == kSelf)) return allowed;
  if (auto allowed = uses_.marks.on_set_slot(slot, to); !allowed) return allowed;
  if (to == kSelf) uses_.marks.delete_leftovers(slot);
  if (!has_keys) uses_.owners.set_migrating(slot, kNoNode);
  // This node has reopened the import by itself, so no tool would close it.
  if (!has_keys && to != kSelf && std::ranges::count(uses_.owners.returned_slots(), slot) > 0)
    uses_.owners.set_importing(slot, kNoNode);
  uses_.decisions.set_slot_verdict("kAssignedByOperator");
  uses_.owners.move_slot(slot, to);
  links(to).assigned = now.mono;
  save_lazily();

  if (was_mine && to != kSelf && self().slot_count == 0 && settings_.allow_replica_migration) {
    uses_.roles.log_new_primary(to);
    uses_.roles.become_replica_of(to, Successor::kStranger, now.mono);
  }
  if (to == kSelf && !topology_.importing_from(slot).is_none()) {
    // A new epoch makes the change win over what the former owner still claims.
    if (uses_.epochs.take_new_epoch()) {
      log(EventLevel::kVerbose, fmt::format("configEpoch updated after importing slot {}", slot.value));
    }
    uses_.owners.note_taken(slot, topology_.node(topology_.importing_from(slot)).id);
    uses_.owners.set_importing(slot, kNoNode);
    uses_.heartbeats.broadcast_pong(now);
  }
  return {};
}

Result<void> SlotCommands::set_config_epoch(std::string_view text) {
  const auto epoch = parse_int64(text);
  if (!epoch) return refusal("value is not an integer or out of range");
  if (*epoch < 0 || static_cast<std::uint64_t>(*epoch) > kMaxEpoch) {
    return refusal("Invalid config epoch specified: {}", *epoch);
  }
  if (topology_.node_count() > 1) {
    return refusal("The user can assign a config epoch only when the node does not know any other node.");
  }
  if (self().config_epoch.value != 0) return refusal("Node config epoch is already non-zero");
  const Epoch given{static_cast<std::uint64_t>(*epoch)};
  uses_.epochs.assign_epoch(kSelf, given);
  log(EventLevel::kWarning, fmt::format("configEpoch set to {} via CLUSTER SET-CONFIG-EPOCH", given.value));
  return {};
}

// The new epoch is announced only by the next heartbeats. redis-cli --cluster fix bumps the new owner's epoch
// before it moves the slot's keys from the other nodes, which would otherwise delete them.
Result<std::string> SlotCommands::bump_epoch() {
  if (auto allowed = check_claim_can_change(); !allowed) return allowed.error();
  const bool bumped = uses_.epochs.take_new_epoch().has_value();
  return fmt::format("{} {}", bumped ? "BUMPED" : "STILL", uses_.own_claim.next_epoch().value);
}

}  // namespace skein::member
