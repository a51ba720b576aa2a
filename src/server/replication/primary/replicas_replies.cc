// Holds the replies to RESTORE-ASKING, and to a CLUSTER SETSLOT that is propagated to Valkey replicas, until
// a replica has acknowledged the command.
//
// The source of a migration deletes its copy of a key when it gets the reply. If this node then died before
// any replica had the key, the key would be lost. All replies of an event loop iteration wait for the same
// acknowledgement. The wait has a timeout, because a silent replica must not stop a slot migration. After a
// timeout, replies do not wait for that replica again until it has caught up.
#include "replicas_state.h"

#include <algorithm>

#include <skein/base/clock.h>
#include <skein/server/clients/gates/reply_gate.h>

namespace skein {

namespace {
constexpr milliseconds kHeldAtMost{500};
}

bool Replicas::is_in_sync(const Follower& follower) const {
  return !follower.doomed && follower.facts().has_data_set() && follower.caught_up &&
         follower.facts().acknowledged >= follower.too_late_for;
}

void Replicas::hold_replies(Session& session) {
  const bool any = std::ranges::any_of(followers_, [&](const auto& one) { return is_in_sync(*one); });
  if (parts_.turns.gate().hold_for_replica(Client::of(session), any && !owner_.follows_primary()))
    asks_acknowledgements_ = true;
}

void Replicas::hold_for_claim(Session& session) {
  parts_.turns.gate().held().hold(Commit::kClaim, &Client::of(session), {}, read_boot_clock());
}

// Runs at the end of an event loop iteration, when its writes are in the replication log.
void Replicas::note_written() {
  ReplyGate::Held& held = parts_.turns.gate().held();
  if (held.empty(Commit::kAnyReplica)) return;
  held.assign_offset(Commit::kAnyReplica, parts_.log.end(), read_boot_clock());
  arm_held_timer();
}

void Replicas::release_replies() {
  ReplyGate& gate = parts_.turns.gate();
  if (gate.held().empty(Commit::kAnyReplica)) return;
  ReplOffset safe;
  for (const auto& follower : followers_) {
    if (!follower->doomed && follower->facts().has_data_set())
      safe = std::max(safe, follower->facts().acknowledged);
  }
  gate.release(Commit::kAnyReplica, safe);
  ReplOffset missed;
  for (const auto& hold : gate.held().expire(Commit::kAnyReplica, read_boot_clock() - kHeldAtMost)) {
    hold.client->wake();
    missed = std::max(missed, hold.offset);
    for (const auto& follower : followers_) follower->too_late_for = missed;
  }
}

// A running timer is not reset, because a spurious wake-up costs less than resetting it in every iteration.
void Replicas::arm_held_timer() {
  if (held_timer_set_) return;
  held_timer_set_ = true;
  const MonoTime now = read_boot_clock();
  const MonoTime next = parts_.turns.gate().held().oldest(Commit::kAnyReplica, now) + kHeldAtMost;
  held_timer_.expires_after(std::max<nanoseconds>(next - now, nanoseconds{0}));
  held_timer_.async_wait([this, alive = std::weak_ptr(alive_)](const asio::error_code& error) {
    if (error || alive.expired()) return;
    held_timer_set_ = false;
    release_replies();
    if (!parts_.turns.gate().held().empty(Commit::kAnyReplica)) arm_held_timer();
  });
}

}  // namespace skein
