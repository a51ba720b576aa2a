// The operator's commands, with redis's refusals.
#include <fmt/format.h>

#include <algorithm>

#include <skein/base/host_text.h>
#include <skein/base/text.h>
#include <skein/cluster/node/rules/epochs.h>

#include "commands.h"
#include "elections/roles.h"
#include "failover/sync_source.h"
#include "links/heartbeats.h"
#include "links/unverified_nodes.h"
#include "members/discovery.h"
#include "members/forgetting.h"
#include "members/forming.h"
#include "members/removal.h"
#include "slots/owners.h"
#include "slots/slot_moves.h"
#include "state/bans.h"
#include "state/decisions.h"
#include "state/epochs.h"
#include "state/mark_store.h"
#include "state/node_editor.h"
#include "state/recovery_log.h"
#include "state/shard_records.h"
#include "state/versions.h"
#include "state/views.h"
#include "types/node_lines.h"

namespace skein::member {

namespace {

template <typename... Parts>
Error refusal(fmt::format_string<Parts...> text, Parts&&... parts) {
  return Error("ERR " + fmt::format(text, std::forward<Parts>(parts)...));
}

Result<Slot> parse_slot(std::string_view text) {
  const auto number = parse_int64(text);
  if (!number || *number < 0 || *number >= kSlotCount) return refusal("Invalid or out of range slot");
  return Slot{static_cast<std::uint16_t>(*number)};
}

bool is_port(std::int64_t number) { return number > 0 && number <= 65535; }

Error witness_refusal(const Node& witness) {
  return refusal("Node {} is a witness, which holds no slots or data", witness.id.view());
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

Result<void> Commands::meet(Args args, Now now, std::string_view port_kind) {
  const auto port = parse_int64(args[1]);
  if (!port) return refusal("Invalid {}base port specified: {}", port_kind, args[1]);
  // Any number may come: one that is no port must not be added to.
  std::int64_t bus_port = is_port(*port) ? *port + kBusPortAbove : 0;
  if (args.size() > 2) {
    const auto given = parse_int64(args[2]);
    if (!given) return refusal("Invalid {}bus port specified: {}", port_kind, args[2]);
    bus_port = *given;
  }
  if (!is_ip_address(args[0]) || !is_port(*port) || !is_port(bus_port)) {
    return refusal("Invalid node address specified: {}:{}", args[0], args[1]);
  }
  uses_.discovery.meet({std::string(args[0]), static_cast<std::uint16_t>(*port), 0,
                        static_cast<std::uint16_t>(bus_port)},
                       now.mono);
  return {};
}

Result<void> Commands::check_claim_can_change() const {
  if (!uses_.own_claim.needs_record() || (uses_.own_claim.is_in_effect() && !uses_.quorum.is_cut_off()))
    return {};
  return Error(
      "CLUSTERDOWN The command was not executed, because this node cannot change its shard record. See CLUSTER DOCTOR on this node");
}

Result<void> Commands::check_slot_edit(SlotEdit edit, Slot first, Slot last, SlotBitmap& seen) const {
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

void Commands::apply_slot_edit(SlotEdit edit, const SlotBitmap& slots) {
  uses_.decisions.set_slot_verdict(edit == SlotEdit::kAdd ? "kAddedByOperator" : "kDeletedByOperator");
  slots.for_each([&](Slot slot) {
    if (edit == SlotEdit::kAdd) uses_.marks.delete_leftovers(slot);
    uses_.owners.move_slot(slot, edit == SlotEdit::kAdd ? kSelf : kNoNode);
    if (!topology_.importing_from(slot).is_none()) uses_.owners.set_importing(slot, kNoNode);
  });
}

Result<void> Commands::edit_slots(SlotEdit edit, Args texts) {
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

Result<void> Commands::edit_slot_ranges(SlotEdit edit, Args pairs) {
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

Result<void> Commands::flush_slots() {
  if (keys_.total_keys() > 0) return refusal("DB must be empty to perform CLUSTER FLUSHSLOTS.");
  if (auto allowed = check_claim_can_change(); !allowed) return allowed;
  uses_.decisions.set_slot_verdict("kDeletedByOperator");
  uses_.owners.move_all_slots(kSelf, kNoNode);
  return {};
}

Result<NodeIndex> Commands::find_named(std::string_view text, std::string_view unknown) const {
  const auto id = NodeId::parse(text);
  const NodeIndex index = id ? topology_.find(*id) : kNoNode;
  if (index.is_none()) return Error(fmt::format("ERR {} {}", unknown, text));
  return index;
}

Result<void> Commands::set_slot(Args args, Now now) {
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

void Commands::follow_set_slot(Args args) {
  const auto slot = parse_slot(args[0]);
  if (!slot) return;
  const bool arrives = equals_ignore_case(args[1], "importing");
  const auto other = args.size() > 2 ? NodeId::parse(args[2]) : std::nullopt;
  if (other && equals_ignore_case(args[1], "node")) return uses_.moves.note_told_owner(*slot, *other);
  uses_.moves.note_told_slot(*slot, other ? std::optional(ShownSlot{*slot, arrives, *other}) : std::nullopt);
}

bool Commands::replicas_want_set_slot() const {
  bool has_valkey = false;
  for (const NodeIndex replica : topology_.replicas_of(kSelf)) {
    const NodeHealth& heard = health_.at(replica);
    if (!heard.is_valkey && !heard.marks_packets) return false;
    has_valkey = has_valkey || heard.is_valkey;
  }
  return has_valkey;
}

Result<void> Commands::set_slot_migrating(Slot slot, std::string_view id) {
  if (topology_.owner(slot) != kSelf) return refusal("I'm not the owner of hash slot {}", slot.value);
  const auto to = find_named(id, "I don't know about node");
  if (!to) return to.error();
  if (!topology_.node(*to).is_primary()) return refusal("Target node is not a master");
  if (topology_.node(*to).is_witness) return witness_refusal(topology_.node(*to));
  uses_.unverified.mark_verified(*to);
  uses_.decisions.note_slot("kMigrating", slot, kSelf, *to);
  uses_.owners.set_migrating(slot, *to);
  save_lazily();
  return {};
}

Result<void> Commands::set_slot_importing(Slot slot, std::string_view id) {
  if (topology_.owner(slot) == kSelf) return refusal("I'm already the owner of hash slot {}", slot.value);
  const auto from = find_named(id, "I don't know about node");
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

Result<void> Commands::set_slot_node(Slot slot, std::string_view id, Now now) {
  const auto named = find_named(id, "Unknown node");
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

Result<void> Commands::replicate(std::string_view id, Now now) {
  const auto named = find_named(id, "Unknown node");
  if (!named) return named.error();
  if (*named == kSelf) return refusal("Can't replicate myself");
  if (self().is_witness) return witness_refusal(self());
  if (topology_.node(*named).is_witness) return witness_refusal(topology_.node(*named));
  if (!topology_.node(*named).is_primary()) return refusal("I can only replicate a master, not a replica.");
  if (self().is_primary() && (self().slot_count != 0 || keys_.total_keys() != 0)) {
    return refusal("To set a master the node must be empty and without assigned slots.");
  }
  uses_.roles.become_replica_of(*named, Successor::kStranger, now.mono);
  return {};
}

Result<void> Commands::forget(std::string_view text, Now now) {
  const auto id = NodeId::parse(text);
  // Another member may have passed the word on already; from now on it is this operator's.
  if (id && topology_.find(*id).is_none() && uses_.bans.has(*id, now.mono)) {
    uses_.bans.command(*id, now.mono);
    return {};
  }
  const auto named = find_named(text, "Unknown node");
  if (!named) return named.error();
  if (*named == kSelf) return Error("ERR I tried hard but I can't forget myself...");
  if (self().is_replica() && self().primary == *named) return Error("ERR Can't forget my master!");
  uses_.forgetting.forget(*named, now);
  return {};
}

Result<void> Commands::reset(Args args, Now) {
  bool hard = false;
  if (!args.empty()) {
    hard = equals_ignore_case(args[0], "hard");
    if (args.size() > 1 || (!hard && !equals_ignore_case(args[0], "soft"))) return refusal("syntax error");
  }
  if (self().is_primary() && keys_.total_keys() != 0 && (!settings_.is_group() || self().is_voter())) {
    return refusal("CLUSTER RESET can't be called with master nodes containing keys");
  }
  leave_cluster(hard ? Departure::kHardReset : Departure::kSoftReset);
  if (!hard) return {};
  log(EventLevel::kVerbose, "configEpoch set to 0 via CLUSTER RESET HARD");
  log(EventLevel::kNotice, fmt::format("Node hard reset, now I'm {}", self().id.view()));
  return {};
}

// State that belongs to the cluster ends here, and state that belongs to the node ID, such as votes, ends
// only with that ID. docs/reference/stored-files.md lists the result for every file.
void Commands::leave_cluster(Departure departure) {
  const bool hard = departure != Departure::kSoftReset;
  const bool was_replica = self().is_replica();
  const bool was_member = topology_.node_count() > 1 || topology_.assigned_slots() > 0;
  save_first();
  shared_.has_left_cluster = true;
  shared_.has_protected_peers = false;
  uses_.forming.on_reset();
  uses_.records.on_reset(hard);
  uses_.marks.set({});
  data_age_.on_lost();
  if (self().is_replica()) {
    uses_.roles.set_primary(kSelf);
    uses_.following.refresh_replication();
  }
  uses_.owners.close_all_slots();
  uses_.decisions.set_slot_verdict("kReset");
  for (std::uint16_t s = 0; s < kSlotCount; ++s) uses_.owners.move_slot({s}, kNoNode);
  each_other([&](NodeIndex index) { uses_.removal.remove_node(index); });
  uses_.bans.clear();
  // The shard that this node leaves may go on under this node's ID.
  shared_.shard_id = hard ? NodeId{} : *NodeId::parse(random_.hex(NodeId::kSize));
  shared_.shard_id_source = {};
  if (hard) {
    uses_.epochs.reset();
    uses_.rows.rename_self(*NodeId::parse(random_.hex(NodeId::kSize)));
  }
  uses_.versions.on_new_shard();
  uses_.recovery_log.replace({});
  if (departure != Departure::kDissolution && (was_replica || (was_member && keys_.total_keys() == 0)))
    outbox_.push(EmptyDataset{.only_dump = !was_replica});
}

Result<void> Commands::set_config_epoch(std::string_view text) {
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

// Told with the next heartbeats and not at once: redis-cli --cluster fix gives the slot's new owner an epoch
// before it takes the slot from those who also have keys of it, and they would delete them.
Result<std::string> Commands::bump_epoch() {
  if (auto allowed = check_claim_can_change(); !allowed) return allowed.error();
  const bool bumped = uses_.epochs.take_new_epoch().has_value();
  return fmt::format("{} {}", bumped ? "BUMPED" : "STILL", uses_.own_claim.next_epoch().value);
}

Result<std::int64_t> Commands::count_failure_reports(std::string_view id, Now now) {
  const auto named = find_named(id, "Unknown node");
  if (!named) return named.error();
  return static_cast<std::int64_t>(
      count_fail_reports(health(*named), topology_, now.mono, settings_.node_timeout));
}

Result<std::vector<std::string>> Commands::replicas(std::string_view id, Now now, ClientLink client) const {
  const auto named = find_named(id, "Unknown node");
  if (!named) return named.error();
  if (topology_.node(*named).is_replica()) return refusal("The specified node is not a master");
  std::vector<std::string> lines;
  for (const NodeIndex index : topology_.replicas_of(*named)) {
    lines.push_back(format_node_line(topology_, index, {}, uses_.views.line_facts(index, now), client));
  }
  return lines;
}

}  // namespace skein::member
