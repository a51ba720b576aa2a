#include <fmt/format.h>

#include "manual_failover_state.h"

namespace skein::member {

void ManualFailoverState::offer_failover(NodeIndex replica, const DataStamp& reported, Now now) {
  offered_position_ = reported;
  yield_.begin(replica, false, voter_.current_epoch, now.mono);
}

// Completes a shutdown handover. From here on this node sends no packets, so the other nodes see a primary
// that shut down rather than a new replica. nodes.conf records this node as a replica, so that it restarts as
// one.
void ManualFailoverState::on_all_slots_lost_to(NodeIndex claimant) {
  SKEIN_ASSERT(yield_.is_handover() && self().slot_count == 0);
  successor_ = topology_.node(claimant).id;
  yield_.end();
  log(EventLevel::kNotice, fmt::format("Handed over to {}", successor_.view()));
  save_lazily();
  outbox_.push(HandoverEnded{true, {}, {}});
}

void ManualFailoverState::end_failover() {
  bid_.end();
  if (!yield_.is_under_way()) return;
  const bool was_handover = yield_.is_handover();
  yield_.end();
  outbox_.push(ResumeWriters{});
  if (was_handover) outbox_.push(HandoverEnded{false, "this node lost its slots for another reason", {}});
}

}  // namespace skein::member
