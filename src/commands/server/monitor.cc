// Implements the MONITOR command. Its output is produced in pubsub/monitors.h.
#include <skein/pubsub/monitors.h>
#include <skein/services/services.h>

#include "family.h"

namespace skein {

namespace {

void monitor(Call& call) {
  if (call.origin == CallOrigin::kNested) {
    call.reply.error("ERR MONITOR isn't allowed for DENY BLOCKING client");
    return;
  }
  // Like Redis, send no reply if the client is already a monitor or is a replica.
  if (call.session.is_monitor || call.session.is_replica()) return;
  services_of(call).monitors.add(call.session);
  call.reply.ok();
}

}  // namespace

constexpr CommandSpec kMonitor{
    .name = "MONITOR",
    .summary = "Shows every command as it runs.",
    .since = "1.0.0",
    .group = Group::kServer,
    .arity = exactly(1),
    .flags = flag::kAdmin | flag::kNoScript | flag::kLoading | flag::kStale,
    .traits = {.skips_audit = true},
    .handler = monitor,
};

}  // namespace skein
