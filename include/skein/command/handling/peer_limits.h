// Stops commands from creating data that an older Redis replica could not load (see `oldest-peer`).
//
// A handler must call these checks before it modifies anything. A failed check writes the error reply.
// Commands from the primary or the AOF always pass.
#pragma once

#include <algorithm>
#include <string_view>

#include <skein/base/redis_version.h>
#include <skein/command/call.h>
#include <skein/command/node_facts.h>
#include <skein/resp/reply_errors.h>

namespace skein {

// Returns the oldest Redis version that new data must be compatible with. An old replica counts as soon as it
// sends PSYNC, even before `oldest-peer` has been lowered for it.
[[nodiscard]] inline PeerAge peer_limit(const Call& call) {
  if (call.origin == CallOrigin::kPrimary) return PeerAge::kCurrent;
  return std::max(call.node.settings.oldest_peer(), call.node.facts.oldest_replica);
}

// Returns whether all peers support TTLs on hash fields, and replies with an error if they do not. Call this
// before storing such a TTL. Deleting a field or removing its TTL needs no check.
[[nodiscard]] inline bool may_expire_fields(Call& call) {
  if (holds_field_expiries(peer_limit(call))) return true;
  call.reply.error(errors::too_new_for_peer("hash fields that expire", name_of(peer_limit(call))));
  return false;
}

[[nodiscard]] inline bool may_add_functions(Call& call) {
  if (holds_functions(peer_limit(call))) return true;
  call.reply.error(errors::too_new_for_peer("functions", name_of(peer_limit(call))));
  return false;
}

}  // namespace skein
