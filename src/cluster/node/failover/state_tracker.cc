#include <fmt/format.h>

#include "state/guard_state.h"
#include "state/versions.h"
#include "state_tracker.h"
#include "sync/in_sync_set.h"

namespace skein::member {

namespace {

// A primary waits this long after startup before serving clients, so that it can first learn of any failover
// that happened while it was down.
constexpr milliseconds kStartDelay{2000};

}  // namespace

bool StateTracker::is_starting(MonoTime now) const {
  return now - shared_.started < kStartDelay && uses_.quorum.record() == nullptr &&
         shared_.promoted == MonoTime{} && shared_.unchallenged_at < shared_.started;
}

bool StateTracker::is_rejoining(MonoTime now) const {
  return self().is_primary() && shared_.minority_at != MonoTime{} &&
         now - shared_.minority_at < rejoin_delay(settings_.node_timeout) &&
         shared_.unchallenged_at < shared_.minority_at && uses_.quorum.record() == nullptr;
}

// Always false for a node on its first start: such a node cannot have been replaced, and it needs the full
// startup delay to open its links.
bool StateTracker::is_unconfirmed(MonoTime now) const {
  const Census& all = topology_.census();
  const bool is_new = shared_.restarted == MonoTime{} && !shared_.has_served;
  return shared_.state == ClusterState::kFail && self().is_voter() && !is_new &&
         all.reachable_voters >= all.voters / 2 + 1 && (is_starting(now) || is_rejoining(now));
}

void StateTracker::refresh_state(MonoTime now) {
  const ClusterState next = compute_state(now);
  if (next == shared_.state) return;
  edit<ServiceFacts>({}).state = next;
  edit<ServiceFacts>({}).has_served = shared_.has_served || next == ClusterState::kOk;
  if (!is_standalone(shared_.group_state))
    log(EventLevel::kWarning,
        fmt::format("Cluster state changed: {}", next == ClusterState::kOk ? "ok" : "fail"));
  outbox_.push(StateChanged{next});
}

bool StateTracker::may_be_outdated(MonoTime now) const {
  return uses_.guard_state.refuses_clients() || uses_.in_sync.refuses_clients(now);
}

ClusterState StateTracker::compute_state(MonoTime now) {
  if (may_be_outdated(now)) return ClusterState::kFail;
  // Skip the startup delay on a new node that has no slots and has just learned every slot's owner through
  // its seeds, because its view cannot be stale. Nodes that are joined by hand keep the delay, because
  // scripts written for Redis rely on it.
  const bool only_redirects = !settings_.wish.seeds.empty() && shared_.restarted == MonoTime{} &&
                              self().slot_count == 0 && topology_.assigned_slots() == kSlotCount;
  if (self().is_primary() && !only_redirects && shared_.state == ClusterState::kFail && is_starting(now))
    return shared_.state;

  const Census& all = topology_.census();
  const bool covered = all.assigned_slots == kSlotCount && all.failed_owners == 0;
  const bool minority = !uses_.quorum.reaches_quorum();
  if (minority) edit<ServiceFacts>({}).minority_at = now;
  if (uses_.versions.refuses_clients()) return ClusterState::kFail;
  if (minority || (settings_.require_full_coverage && !covered)) return ClusterState::kFail;

  return is_rejoining(now) ? shared_.state : ClusterState::kOk;
}

}  // namespace skein::member
