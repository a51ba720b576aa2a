// Replies that must not leave before a replica has what they promise: those to RESTORE-ASKING, and to
// a CLUSTER SETSLOT that Valkey replicas are sent.
//
// A node that brings a key here removes its own copy once it hears that the key has arrived. If this node
// died then, with the key on no replica yet, it would be gone. All of a turn's replies wait for one answer,
// and not for ever: a replica that is silent must not stop the move of a slot. A replica that was too late
// once is not waited for until it has caught up.
#include "replicas_state.h"

#include <algorithm>

#include <skein/base/clock.h>
#include <skein/server/clients/reply_gate.h>

namespace skein {

namespace {
constexpr milliseconds kHeldAtMost{500};
}

bool Replicas::State::is_in_sync(const Follower& follower) const {
  return !follower.doomed && follower.facts().has_data_set() && follower.caught_up &&
         follower.facts().acknowledged >= follower.too_late_for;
}

void Replicas::State::hold_replies(Session& session) {
  Client& client = Client::of(session);
  if ((client.held_for & ReplyGate::kReplica) == 0) {
    const bool any =
        std::any_of(followers_.begin(), followers_.end(), [&](const auto& one) { return is_in_sync(*one); });
    if (!any || owner_.follows_primary()) return;
  }
  parts_.turns.gate().hold_for_stream(client);
  asks_acknowledgements_ = true;
}

// The turn has ended, and its writes are in the log.
void Replicas::State::note_written() {
  ReplyGate& gate = parts_.turns.gate();
  if (!gate.holds_for_stream()) return;
  gate.note_stream_end(parts_.log.end(), read_boot_clock() + kHeldAtMost);
  arm_held_timer();
}

void Replicas::State::release_replies() {
  ReplyGate& gate = parts_.turns.gate();
  if (!gate.holds_for_stream()) return;
  ReplOffset safe;
  for (const auto& follower : followers_) {
    if (!follower->doomed && follower->facts().has_data_set())
      safe = std::max(safe, follower->facts().acknowledged);
  }
  gate.release_up_to(safe);
  if (const auto in_vain = gate.release_overdue(read_boot_clock())) {
    for (const auto& follower : followers_) follower->too_late_for = *in_vain;
  }
}

// Once set it is left alone: that it comes in vain costs less than setting it for each turn.
void Replicas::State::arm_held_timer() {
  if (held_timer_set_) return;
  held_timer_set_ = true;
  const MonoTime now = read_boot_clock();
  const MonoTime next = parts_.turns.gate().next_deadline(now + kHeldAtMost);
  held_timer_.expires_after(std::max<nanoseconds>(next - now, nanoseconds{0}));
  held_timer_.async_wait([this, alive = std::weak_ptr(alive_)](const asio::error_code& error) {
    if (error || alive.expired()) return;
    held_timer_set_ = false;
    release_replies();
    if (parts_.turns.gate().holds_for_stream()) arm_held_timer();
  });
}

}  // namespace skein
