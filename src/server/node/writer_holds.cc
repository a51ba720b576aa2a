#include "writer_holds.h"

#include <algorithm>

#include <skein/base/clock.h>
#include <skein/server/replication/replication.h>

#include "front.h"
#include "gatekeeper.h"

namespace skein {

void WriterHolds::hold(Holder holder, bool on) {
  if (holder == kTakeover) takeover_timer_.cancel();
  const std::uint8_t before = held_by_;
  held_by_ = static_cast<std::uint8_t>(on ? before | holder : before & ~holder);
  if (before == held_by_) return;
  // Keys that have expired until now belong to the stream before the pause.
  if (on) parts_.replication.tell_owed_removals();
  parts_.front.gates.set(GateCause::kWritersHeld, are_held());
  parts_.gatekeeper.refresh();
  if (!on) parts_.front.resume_later(SuspendReason::kPaused);
}

void WriterHolds::hold_for_takeover(MonoTime until) {
  hold(kTakeover, true);
  takeover_timer_.expires_after(std::max(until - read_boot_clock(), nanoseconds{0}));
  takeover_timer_.async_wait([this](const asio::error_code& cancelled) {
    if (!cancelled) hold(kTakeover, false);
  });
}

}  // namespace skein
