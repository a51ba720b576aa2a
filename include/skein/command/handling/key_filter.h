// Decides which key names a command may show to its client (acl-filter-keys).
#pragma once

#include <string_view>

#include <skein/acl/verdict.h>
#include <skein/command/call.h>
#include <skein/command/node_facts.h>
#include <skein/command/table/gates.h>
#include <skein/session/session.h>

namespace skein {

// Returns whether there can be keys whose names the client must not see.
[[nodiscard]] inline bool hides_keys(const Call& call) {
  return call.session.shuts(gate::kRights) && call.node.settings.acl_filter_keys &&
         !may_read_all_keys(*call.session.user);
}

[[nodiscard]] inline bool may_be_told(const Call& call, std::string_view key) {
  return !hides_keys(call) || may_read_key(*call.session.user, key);
}

}  // namespace skein
