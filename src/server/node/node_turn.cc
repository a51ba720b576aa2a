#include "node_turn.h"

#include <skein/base/clock.h>
#include <skein/keyspace/keyspace.h>
#include <skein/server/append_only/append_only.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/replication/replication.h>

#include "front.h"
#include "lazy_free.h"
#include "lease_watch.h"
#include "long_call.h"
#include "memory_limit.h"
#include "role.h"

namespace skein {

// Clocks are read once a turn. A command's change for others (a pause, a role) acts
// from the next turn on, or at once where its action says so.
void NodeTurn::begin() {
  parts_.front.facts.now = read_clocks();
  // A key that a call has seen does not expire before that call ends.
  if (!is_held()) parts_.keyspace.context().now = parts_.front.facts.now.wall;
  parts_.keyspace.context().caller = 0;
  parts_.lease.judge(parts_.front.facts.now.mono);
  parts_.memory_limit.hold();
}

void NodeTurn::begin_batch() { parts_.memory_limit.hold(); }

void NodeTurn::end() {
  if (parts_.role.is_in_cluster()) parts_.role.cluster().carry_out_effects(false);
  parts_.replication.on_end_of_turn();
  parts_.append_only.on_end_of_turn();
  if (parts_.front.tracking.has_news()) [[unlikely]]
    parts_.front.tracking.tell_prefixes();
  // A takeover waits for data: it is told of them as they come, not with the next tick.
  if (parts_.role.is_in_cluster() && parts_.role.cluster().node().wants_data())
    parts_.role.cluster().tell_data();
  parts_.front.wait_clock.follow();
  if (!is_held()) parts_.front.serve_key_waits_later();
  if (!parts_.keyspace.context().owed.discarded.empty()) [[unlikely]]
    parts_.lazy_free.free_discarded();
}

bool NodeTurn::may_acknowledge() const { return parts_.lease.may_acknowledge(); }

bool NodeTurn::is_held() const { return parts_.keyspace.context().rules.is_held_by_call; }

void NodeTurn::postpone(std::function<void()> again) { parts_.long_call.postpone(std::move(again)); }

}  // namespace skein
