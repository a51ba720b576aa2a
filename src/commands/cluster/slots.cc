// CLUSTER subcommands about slots: who owns them, where they move, which keys are in them.
#include <algorithm>

#include <skein/base/checksums.h>
#include <skein/base/text.h>
#include <skein/command/handling/key_filter.h>
#include <skein/command/table/grammar.h>
#include <skein/services/cluster_actions.h>
#include <skein/services/migration_actions.h>
#include <skein/services/replication_actions.h>

#include "family.h"

namespace skein {

namespace {

constexpr ArgSpec kSlotsArgs[] = {{.name = "slot", .type = ArgType::kInteger, .flags = arg_flag::kMultiple}};
constexpr ArgSpec kRangeArgs[] = {{.name = "start-slot", .type = ArgType::kInteger},
                                  {.name = "end-slot", .type = ArgType::kInteger}};
constexpr ArgSpec kRangesArgs[] = {{.name = "start-slot_end-slot",
                                    .type = ArgType::kBlock,
                                    .flags = arg_flag::kMultiple,
                                    .arguments = kRangeArgs}};

// redis-cli gives, takes and moves slots one by one: each is noted before it is answered,
// and saved behind that.
void conclude_slots(Call& call, const Result<void>& result) {
  services_of(call).cluster_actions->carry_out_slot_move();
  if (result) hold_for_claim(call);
  answer_carried_out(call, result, [&] { call.reply.ok(); });
}

void addslots(Call& call, ClusterNode& member) {
  conclude_slots(call, member.commands.add_slots(own_arguments(call), call.now));
}

void delslots(Call& call, ClusterNode& member) {
  conclude_slots(call, member.commands.del_slots(own_arguments(call), call.now));
}

bool has_whole_ranges(Call& call) {
  if (call.size() % 2 == 0) return true;
  call.reply.error(errors::wrong_arity(call.command.name));
  return false;
}

void addslotsrange(Call& call, ClusterNode& member) {
  if (!has_whole_ranges(call)) return;
  conclude_slots(call, member.commands.add_slot_ranges(own_arguments(call), call.now));
}

void delslotsrange(Call& call, ClusterNode& member) {
  if (!has_whole_ranges(call)) return;
  conclude_slots(call, member.commands.del_slot_ranges(own_arguments(call), call.now));
}

void flushslots(Call& call, ClusterNode& member) {
  conclude(call, member.commands.flush_slots(call.now));
  hold_for_claim(call);
}

void setslot(Call& call, ClusterNode& member) {
  const bool takes_slot = call.size() > 4 && call.is_word(3, "node") && call.arg(4) == member.id().view();
  if (waits_in_doubt(call, member, takes_slot)) return;
  const auto done = member.commands.set_slot(own_arguments(call), call.now);
  // Keys on their way were sent by what the slot's state was.
  const auto slot = parse_int64(call.arg(2));
  if (done && slot) services_of(call).migrations.end_flights(Slot{static_cast<std::uint16_t>(*slot)});
  if (done && member.commands.replicas_want_set_slot()) {
    call.tell_replicas();
    // On the answer the operator goes on to the other end, which an heir without this word would contradict.
    if (call.origin == CallOrigin::kClient) services_of(call).replication.hold_replies(call.session);
  }
  conclude_slots(call, done);
}

// In a primary's stream the word is news, and no order.
void setslot_by_origin(Call& call) {
  if (call.origin != CallOrigin::kPrimary) return on_member<setslot>(call);
  if (ClusterNode* const member = following_member(call))
    member->commands.follow_set_slot(own_arguments(call));
  call.reply.ok();
}

bool is_slot(std::int64_t number) { return number >= 0 && number < kSlotCount; }

void countkeysinslot(Call& call, ClusterNode&) {
  const auto slot = call.integer(2);
  if (!slot) return;
  if (!is_slot(*slot)) {
    call.reply.error("ERR Invalid slot");
    return;
  }
  const Slot which{static_cast<std::uint16_t>(*slot)};
  const bool is_hidden = call.keyspace.context().hidden.has(which);
  call.reply.integer(is_hidden ? 0 : static_cast<std::int64_t>(call.keyspace.db(0).count_in_slot(which)));
}

void getkeysinslot(Call& call, ClusterNode&) {
  const auto slot = call.integer(2);
  if (!slot) return;
  const auto count = call.integer(3);
  if (!count) return;
  if (!is_slot(*slot) || *count < 0) {
    call.reply.error("ERR Invalid slot or number of keys");
    return;
  }
  const Slot which{static_cast<std::uint16_t>(*slot)};
  if (call.keyspace.context().hidden.has(which)) return call.reply.array(0);
  const auto entries = call.keyspace.db(0).entries_in_slot(which, static_cast<std::size_t>(*count));
  // A filtered list would make a resharding tool leave keys behind.
  if (hides_keys(call) &&
      !std::ranges::all_of(entries, [&](const Entry* entry) { return may_be_told(call, entry->key()); }))
    return call.reply.error("NOPERM This slot has keys that the user may not read. Listing them needs %R~*");
  call.reply.array(entries.size());
  for (const Entry* entry : entries) call.reply.bulk(entry->key());
}

void keyslot(Call& call, ClusterNode&) { call.reply.integer(slot_of_key(call.arg(2)).value); }

constexpr ArgSpec kSlotArg[] = {{.name = "slot", .type = ArgType::kInteger}};
constexpr ArgSpec kSlotCountArgs[] = {{.name = "slot", .type = ArgType::kInteger},
                                      {.name = "count", .type = ArgType::kInteger}};
constexpr ArgSpec kKeyArg[] = {{.name = "key", .type = ArgType::kString}};
constexpr ArgSpec kSetslotActions[] = {{.name = "node-id", .token = "IMPORTING"},
                                       {.name = "node-id", .token = "MIGRATING"},
                                       {.name = "node-id", .token = "NODE"},
                                       {.name = "stable", .type = ArgType::kPureToken, .token = "STABLE"}};
constexpr ArgSpec kSetslotArgs[] = {{.name = "slot", .type = ArgType::kInteger},
                                    {.name = "subcommand",
                                     .type = ArgType::kOneOf,
                                     .arguments = kSetslotActions}};

}  // namespace

constexpr CommandSpec kClusterAddslots{
    .name = "ADDSLOTS",
    .summary = "Makes this node the owner of unassigned slots.",
    .complexity = "O(N) where N is the total number of hash slot arguments",
    .since = "3.0.0",
    .group = Group::kCluster,
    .arity = at_least(3),
    .flags = kEditFlags,
    .args = kSlotsArgs,
    .handler = on_member<addslots>,
};

constexpr CommandSpec kClusterAddslotsrange{
    .name = "ADDSLOTSRANGE",
    .summary = "Makes this node the owner of unassigned slot ranges.",
    .complexity =
        "O(N) where N is the total number of the slots between the start slot and end slot arguments.",
    .since = "7.0.0",
    .group = Group::kCluster,
    .arity = at_least(4),
    .flags = kEditFlags,
    .args = kRangesArgs,
    .handler = on_member<addslotsrange>,
};

constexpr CommandSpec kClusterCountkeysinslot{
    .name = "COUNTKEYSINSLOT",
    .summary = "Reports how many keys of a slot this node holds.",
    .complexity = "O(1)",
    .since = "3.0.0",
    .group = Group::kCluster,
    .arity = exactly(3),
    .flags = flag::kStale,
    .traits = {.reads_by_pattern = true},
    .args = kSlotArg,
    .handler = on_member<countkeysinslot>,
};

constexpr CommandSpec kClusterDelslots = kClusterAddslots.variant({
    .name = "DELSLOTS",
    .summary = "Marks slots as unassigned on this node.",
    .handler = on_member<delslots>,
});

constexpr CommandSpec kClusterDelslotsrange = kClusterAddslotsrange.variant({
    .name = "DELSLOTSRANGE",
    .summary = "Marks slot ranges as unassigned on this node.",
    .handler = on_member<delslotsrange>,
});

constexpr CommandSpec kClusterFlushslots{
    .name = "FLUSHSLOTS",
    .summary = "Gives up all slots of a node that holds no keys.",
    .complexity = "O(1)",
    .since = "3.0.0",
    .group = Group::kCluster,
    .arity = exactly(2),
    .flags = kEditFlags,
    .handler = on_member<flushslots>,
};

constexpr CommandSpec kClusterGetkeysinslot{
    .name = "GETKEYSINSLOT",
    .summary = "Lists keys of a slot that this node holds.",
    .complexity = "O(log(N)) where N is the number of requested keys",
    .since = "3.0.0",
    .group = Group::kCluster,
    .arity = exactly(4),
    .flags = flag::kStale,
    .traits = {.reads_by_pattern = true},
    .args = kSlotCountArgs,
    .tips = {"nondeterministic_output"},
    .handler = on_member<getkeysinslot>,
};

constexpr CommandSpec kClusterKeyslot{
    .name = "KEYSLOT",
    .summary = "Reports which slot a key is in.",
    .complexity = "O(N) where N is the number of bytes in the key",
    .since = "3.0.0",
    .group = Group::kCluster,
    .arity = exactly(3),
    .flags = flag::kStale,
    .args = kKeyArg,
    .handler = on_member<keyslot>,
};

constexpr CommandSpec kClusterSetslot{
    .name = "SETSLOT",
    .summary = "Assigns a slot to a node, or starts or cancels its migration.",
    .complexity = "O(1)",
    .since = "3.0.0",
    .group = Group::kCluster,
    .arity = at_least(4),
    .flags = kEditFlags,
    .traits = {.is_for_replicas = true},
    .args = kSetslotArgs,
    .handler = setslot_by_origin,
};

}  // namespace skein
