#include <skein/server/clients/gates/lease_watch.h>

#include <skein/base/clock.h>
#include <skein/cluster/node/node.h>
#include <skein/resp/reply_errors.h>
#include <skein/server/clients/client_turns.h>
#include <skein/server/clients/gates/gate_mask.h>

namespace skein {

void LeaseWatch::update_gate(MonoTime now) {
  if (node_ == nullptr) return;
  parts_.gates.set(GateCause::kLeaseLapsed, now >= node_->write_lease_end());
}

bool LeaseWatch::may_acknowledge() const {
  if (node_ == nullptr) return true;
  const MonoTime end = node_->write_lease_end();
  return end == MonoTime::max() || read_boot_clock() < end;
}

// Handles two kinds of clients that wait for the write lease. If a client's write has already run, its reply
// is sent once the lease is valid. If the node loses its slots or the majority first, that client is
// disconnected without a reply. If a client's command was blocked before it ran, the command is dispatched
// again.
void LeaseWatch::update_clients() {
  if (node_ == nullptr) return;
  const Topology& topology = node_->topology();
  const bool owns_slots = topology.self().is_voter();
  const bool serves = node_->state() == ClusterState::kOk;
  update_gate(read_boot_clock());
  const bool held = !parts_.gates.holds(GateCause::kLeaseLapsed);
  // The primary of a dissolved group gives up its slots, but keeps its role and its writes.
  const auto is_dissolved = [&] {
    return node_->settings().is_group() && node_->group.group_state() == GroupState::kPlain;
  };
  if ((owned_slots_ && !owns_slots && !is_dissolved()) || (!held && !serves)) {
    parts_.turns.drop_unacknowledged();
  } else if (held) {
    parts_.turns.gate().release(Commit::kLease);
  }
  owned_slots_ = owns_slots;
  if (parts_.waiting.has(SuspendReason::kNoLease) &&
      (held || !serves || topology.slots_revision() != slots_seen_)) {
    parts_.turns.resume_later(SuspendReason::kNoLease);
  }
  slots_seen_ = topology.slots_revision();

  if (!parts_.waiting.has(SuspendReason::kEpoch)) return;
  if (held) return parts_.turns.resume_later(SuspendReason::kEpoch);
  // The lease has expired, so fail the commands that are waiting to raise the config epoch. If they were
  // retried after the cluster went down, they would count as an operator's repair and run without the lease.
  parts_.waiting.each(SuspendReason::kEpoch, [](SuspendedCall& call) {
    WaitingRoom::answer(call, [](ReplyWriter& reply) { reply.error(errors::kEpochNotRaised); });
  });
}

}  // namespace skein
