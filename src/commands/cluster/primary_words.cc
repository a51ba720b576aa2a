// The words by which newer primaries have their replicas drop all keys of some slots: Redis's TRIMSLOTS, when
// slots have moved away in one piece, and Valkey's CLUSTER FLUSHSLOT.
#include <fmt/format.h>

#include <skein/base/text.h>
#include <skein/cluster/topology/slot_bitmap.h>

#include "family.h"

namespace skein {

namespace {

// Adds the slots from the argument at `first` to that at `last`; false where these are no such range.
bool add_named_slots(const Call& call, std::size_t first, std::size_t last, SlotBitmap& slots) {
  const auto from = parse_uint64(call.arg(first));
  const auto to = parse_uint64(call.arg(last));
  if (!from || !to || *from > *to || *to >= kSlotCount) return false;
  for (std::uint64_t slot = *from; slot <= *to; ++slot) slots.set({static_cast<std::uint16_t>(slot)});
  return true;
}

void drop_keys_of_slots(Call& call, const SlotBitmap& slots) {
  if (!call.keyspace.context().rules.cluster_mode) {
    call.reply.error(fmt::format("ERR '{}' needs cluster-enabled", call.command.name));
    return;
  }
  slots.for_each([&](Slot slot) { call.keyspace.db(0).erase_slot(slot); });
  call.reply.ok();
}

// TRIMSLOTS RANGES count first last [first last ...]
void trimslots(Call& call) {
  constexpr std::size_t kRangesAt = 3;
  const std::size_t numbers = call.size() - kRangesAt;
  bool is_sound = call.is_word(1, "ranges") && numbers % 2 == 0 && parse_uint64(call.arg(2)) == numbers / 2;
  SlotBitmap slots;
  for (std::size_t at = kRangesAt; is_sound && at < call.size(); at += 2)
    is_sound = add_named_slots(call, at, at + 1, slots);
  is_sound ? drop_keys_of_slots(call, slots) : call.reply.error(errors::kSyntax);
}

// CLUSTER FLUSHSLOT slot [ASYNC | SYNC]
void flushslot(Call& call) {
  const bool has_mode = call.size() == 4 && (call.is_word(3, "async") || call.is_word(3, "sync"));
  SlotBitmap slots;
  const bool is_sound = (call.size() == 3 || has_mode) && add_named_slots(call, 2, 2, slots);
  is_sound ? drop_keys_of_slots(call, slots) : call.reply.error(errors::kSyntax);
}

}  // namespace

constexpr CommandSpec kTrimslots{
    .name = "TRIMSLOTS",
    .group = Group::kCluster,
    .arity = at_least(5),
    .flags = flag::kWrite,
    .traits = {.said_by_primaries = true},
    .handler = trimslots,
};

constexpr CommandSpec kClusterFlushslot{
    .name = "FLUSHSLOT",
    .group = Group::kCluster,
    .arity = at_least(3),
    .flags = flag::kWrite,
    .traits = {.said_by_primaries = true},
    .handler = flushslot,
};

}  // namespace skein
