// Whether a call may make data that older servers cannot hold (`oldest-peer`).
//
// A handler asks before its first change. Each function writes the refusal. A call from the primary or from
// the append-only file is never refused.
#pragma once

#include <algorithm>
#include <string_view>

#include <skein/base/redis_version.h>
#include <skein/command/call.h>
#include <skein/command/node_facts.h>
#include <skein/resp/reply_errors.h>

namespace skein {

// A replica counts from its PSYNC on, before it has lowered the setting.
[[nodiscard]] inline PeerAge peer_limit(const Call& call) {
  if (call.origin == CallOrigin::kPrimary) return PeerAge::kCurrent;
  return std::max(call.node.settings.oldest_peer(), call.node.facts.oldest_replica);
}

// To be asked only where a field is to keep an expiry: deleting one, or taking its expiry away, is for all.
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
