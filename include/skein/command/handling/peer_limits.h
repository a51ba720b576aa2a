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

// Returns whether all replicas can load a new key of this type, and replies with an error if they cannot.
[[nodiscard]] inline bool may_create(Call& call, ValueType type) {
  if (!is_module_type(type) || call.origin == CallOrigin::kPrimary) return true;
  const std::string& replica = call.node.facts.replica_without_module[module_of(type)];
  if (replica.empty()) return true;
  call.reply.error("ERR " + describe_module_refusal(ModuleSet::only(module_of(type)), replica));
  return false;
}

// Returns whether the key stays after JSON.DEL has emptied its root, as it does on Redis Stack 7.
[[nodiscard]] inline bool keeps_emptied_root(const Call& call) {
  const auto& keeps = call.node.facts.primary_keeps_emptied_root;
  return call.origin == CallOrigin::kPrimary && keeps && keeps(call.arg(1));
}

}  // namespace skein
