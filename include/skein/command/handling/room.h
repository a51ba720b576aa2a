// Whether there is memory for what a call would make, where its arguments do not show how much that is.
#pragma once

#include <skein/base/memory.h>
#include <skein/command/call.h>
#include <skein/command/node_facts.h>

namespace skein {

// The most bytes of an argument or a string. A primary, and whoever wrote the append-only file, may have had
// a larger proto-max-bulk-len than this node.
[[nodiscard]] inline std::uint64_t longest_string(const Settings& settings, CallOrigin origin) {
  constexpr std::uint64_t kOfOthers = 4ULL * 1024 * 1024 * 1024;
  return std::max(settings.proto_max_bulk_len, origin == CallOrigin::kPrimary ? kOfOthers : 0);
}

// The keyspace would grow by `bytes`, and `in_one_piece` of them or more have to be had at once. A call from
// the primary is never refused.
[[nodiscard]] inline bool lacks_room(const Call& call, std::size_t bytes, std::size_t in_one_piece) {
  const NodeFacts& facts = call.node.facts;
  return std::max(bytes, in_one_piece) >= NodeFacts::kMuch && call.origin != CallOrigin::kPrimary &&
         facts.lacks_room && facts.lacks_room(bytes, in_one_piece);
}

// The opposite of lacks_room(), which also writes the error reply.
[[nodiscard]] inline bool has_room(Call& call, std::size_t bytes, std::size_t in_one_piece) {
  if (!lacks_room(call, bytes, in_one_piece)) return true;
  call.reply.error(errors::kOutOfMemory);
  return false;
}

// Whether a string, or none yet, can become so long. Where it has to move to grow it is there twice
// meanwhile.
[[nodiscard]] inline bool can_become(Call& call, const Entry* entry, std::size_t size) {
  const std::size_t before = entry != nullptr ? entry->size() : 0;
  const std::size_t memory = entry != nullptr ? entry->memory() : 0;
  return size <= before || has_room(call, size - before, size > memory ? size : 0);
}

// As has_room, for a value's payload (DUMP) and its compressed copy: that memory is needed for a moment only,
// so no limit counts it, but it has to be had. `size` is the value's dump_memory().
[[nodiscard]] inline bool has_room_for_payload(Call& call, std::size_t size) {
  const std::size_t copies = call.node.settings.rdbcompression ? 2 : 1;
  if (size < NodeFacts::kMuch || can_allocate(copies * size + size / 4)) return true;
  call.reply.error(errors::kOutOfMemory);
  return false;
}

}  // namespace skein
