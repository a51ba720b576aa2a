// Commands that newer Redis and Valkey primaries send to their replicas during atomic slot migration. CLUSTER
// SYNCSLOTS reports progress. TRIMSLOTS (Redis) and CLUSTER FLUSHSLOT (Valkey) delete all keys in the given
// slots.
#include <string_view>

#include <fmt/format.h>

#include <skein/base/text.h>
#include <skein/cluster/topology/slot_ranges.h>

#include "family.h"

namespace skein {

namespace {

void record_atomic_move(Call& call, const AtomicMove& move) {
  if (ClusterNode* const member = following_member(call)) member->commands.follow_move(move);
  call.reply.ok();
}

void drop_keys_of_slots(Call& call, const SlotBitmap& slots) {
  if (!call.keyspace.context().rules.cluster_mode) {
    call.reply.error(fmt::format("ERR '{}' needs cluster-enabled", call.command.name));
    return;
  }
  slots.for_each([&](Slot slot) { call.keyspace.db(0).erase_slot(slot); });
  record_atomic_move(call, {AtomicMove::Step::kOver, {}, slots});
}

// TRIMSLOTS RANGES count first last [first last ...]
void trimslots(Call& call) {
  constexpr std::size_t kRangesAt = 3;
  const std::size_t numbers = call.size() - kRangesAt;
  bool is_valid = call.is_word(1, "ranges") && numbers % 2 == 0 && parse_uint64(call.arg(2)) == numbers / 2;
  SlotBitmap slots;
  for (std::size_t at = kRangesAt; is_valid && at < call.size(); at += 2)
    is_valid = add_slot_range(call.arg(at), call.arg(at + 1), slots);
  is_valid ? drop_keys_of_slots(call, slots) : call.reply.error(errors::kSyntax);
}

// CLUSTER FLUSHSLOT slot [ASYNC | SYNC]
void flushslot(Call& call) {
  const bool has_mode = call.size() == 4 && (call.is_word(3, "async") || call.is_word(3, "sync"));
  SlotBitmap slots;
  const bool is_valid = (call.size() == 3 || has_mode) && add_slot_range(call.arg(2), call.arg(2), slots);
  is_valid ? drop_keys_of_slots(call, slots) : call.reply.error(errors::kSyntax);
}

// Returns the value that follows the option `word` in a SYNCSLOTS command, or an empty string.
std::string_view syncslots_option(const Call& call, std::string_view word) {
  for (std::size_t at = 3; at + 1 < call.size(); at += 2) {
    if (call.is_word(at, word)) return call.arg(at + 1);
  }
  return {};
}

// A Valkey primary that starts importing slots sends this to its replicas:
// CLUSTER SYNCSLOTS ESTABLISH SOURCE id NAME job SLOTSRANGE first last [first last ...]
void establish_move(Call& call) {
  AtomicMove move{AtomicMove::Step::kCopying, syncslots_option(call, "name"), {}};
  std::size_t at = 3;
  while (at < call.size() && !call.is_word(at, "slotsrange")) at += 2;
  for (++at; at + 1 < call.size() && add_slot_range(call.arg(at), call.arg(at + 1), move.slots);) at += 2;
  record_atomic_move(call, move);
}

// CLUSTER SYNCSLOTS FINISH STATE SUCCESS|FAILED NAME job [MESSAGE text]
// On failure, the primary has already deleted the imported keys.
void finish_move(Call& call) {
  const bool has_arrived = equals_ignore_case(syncslots_option(call, "state"), "success");
  record_atomic_move(call, {has_arrived ? AtomicMove::Step::kArrived : AtomicMove::Step::kOver,
                            syncslots_option(call, "name"),
                            {}});
}

// In Redis, both the source and the target of a slot migration send this to their replicas:
// CLUSTER SYNCSLOTS CONF ASM-TASK "id:source:target:import|migrate:state:first-last ..."
void follow_task(Call& call) {
  std::string_view text = call.arg(4);
  for (int ids = 0; ids < 3; ++ids) take_until(':', text);
  const bool imports = take_until(':', text) == "import";
  const std::string_view state = take_until(':', text);
  SlotBitmap slots;
  while (!text.empty()) {
    const std::string_view first = take_until('-', text);
    static_cast<void>(add_slot_range(first, take_until(' ', text), slots));
  }
  if (!call.keyspace.context().rules.cluster_mode) return call.reply.ok();
  const bool is_completed = state == "completed";
  if (is_completed && imports) return record_atomic_move(call, {AtomicMove::Step::kArrived, {}, slots});
  if (!is_completed && state != "failed" && state != "canceled")
    return record_atomic_move(call, {AtomicMove::Step::kCopying, {}, slots});
  // If this shard still has keys of a slot that it does not own, the migration stays open until the primary
  // sends TRIMSLOTS.
  SlotBitmap over;
  slots.for_each([&](Slot slot) {
    if (imports == is_completed || call.keyspace.db(0).count_in_slot(slot) == 0) over.set(slot);
  });
  record_atomic_move(call, {AtomicMove::Step::kOver, {}, over});
}

constexpr CommandTraits kStepTraits{.replication_only = true, .is_for_replicas = true};
constexpr CommandSpec kEstablishStep{
    .name = "ESTABLISH",
    .group = Group::kCluster,
    .arity = at_least(3),
    .traits = kStepTraits,
    .handler = establish_move,
};
constexpr CommandSpec kFinishStep{
    .name = "FINISH",
    .group = Group::kCluster,
    .arity = at_least(3),
    .traits = kStepTraits,
    .handler = finish_move,
};
constexpr CommandSpec kTaskStep{
    .name = "ASM-TASK",
    .group = Group::kCluster,
    .arity = at_least(5),
    .traits = kStepTraits,
    .handler = follow_task,
};
constexpr const CommandSpec* kConfSteps[] = {&kTaskStep};
constexpr CommandSpec kConfStep{
    .name = "CONF",
    .group = Group::kCluster,
    .arity = at_least(4),
    .traits = kStepTraits,
    .subcommands = kConfSteps,
};
constexpr const CommandSpec* kMoveSteps[] = {&kConfStep, &kEstablishStep, &kFinishStep};

}  // namespace

// The spec of CLUSTER SYNCSLOTS as a replica receives it from its primary. It omits the subcommands that do
// not affect the replica's keys; see is_ignored_in_stream().
constexpr CommandSpec kClusterSyncslotsInStream{
    .name = "SYNCSLOTS",
    .group = Group::kCluster,
    .arity = at_least(3),
    .traits = kStepTraits,
    .subcommands = kMoveSteps,
};

constexpr CommandSpec kTrimslots{
    .name = "TRIMSLOTS",
    .group = Group::kCluster,
    .arity = at_least(5),
    .flags = flag::kWrite,
    .traits = {.replication_only = true},
    .handler = trimslots,
};

constexpr CommandSpec kClusterFlushslot{
    .name = "FLUSHSLOT",
    .group = Group::kCluster,
    .arity = at_least(3),
    .flags = flag::kWrite,
    .traits = {.replication_only = true},
    .handler = flushslot,
};

}  // namespace skein
