#include <skein/base/assert.h>
#include <skein/cluster/node/rules/own_stall.h>
#include <skein/cluster/node/sync/commit_tracker.h>

#include <algorithm>

namespace skein::insync {

namespace {

// An in-sync replica whose link has closed gets this long to reconnect.
constexpr milliseconds kReconnectGrace{200};
// update() is called at every tick, so a gap longer than this means that the primary itself was stalled. The
// excess time is not counted as replica lag.
constexpr milliseconds kOwnStall{500};
// The same for the time without progress, whose limit is much shorter. Ticks can be a little late.
constexpr milliseconds kLongestTick{150};
// A replica sends an acknowledgement at least once a second.
constexpr milliseconds kAckSilence{1400};
// An acknowledgement is delayed if it takes this long, and this many times as long as another replica's.
constexpr milliseconds kDelayedAck{150};
constexpr int kDelayFactor = 3;
// A replica is slow once its delays add up to this, and until it has had none for as long. Delays that take
// less than one part in kToleratedShare of the time, such as those of a slow command, do not add up.
constexpr milliseconds kSlowAfter{5000};
constexpr int kToleratedShare = 8;

}  // namespace

const CommitTracker::Replica* CommitTracker::find(Incarnation incarnation) const {
  const auto found = std::ranges::find(replicas_, incarnation, &Replica::incarnation);
  return found == replicas_.end() ? nullptr : &*found;
}

CommitTracker::Replica& CommitTracker::find_or_add(Incarnation incarnation, MonoTime now) {
  const auto found = std::ranges::find(replicas_, incarnation, &Replica::incarnation);
  return found != replicas_.end() ? *found : replicas_.emplace_back(Replica{incarnation, end_, now});
}

void CommitTracker::set_awaited(std::span<const Incarnation> awaited, MonoTime now) {
  for (Replica& replica : replicas_) replica.is_awaited = false;
  for (const Incarnation incarnation : awaited) find_or_add(incarnation, now).is_awaited = true;
}

void CommitTracker::advance(MonoTime now) {
  if (now <= advanced_) return;
  const nanoseconds gap = now - std::exchange(advanced_, now);
  for (Replica& replica : replicas_)
    replica.pace.on_time_passed(std::min<nanoseconds>(gap, kLongestTick), end_);
}

void CommitTracker::update(std::span<const ReplicaAck> links, ReplOffset end, ReplOffset sealed,
                           nanoseconds executed, MonoTime now) {
  advance(now);
  const nanoseconds stall = take_own_stall(updated_, now, kOwnStall);
  const ReplOffset previous_end = std::exchange(end_, end);
  if (!inherited_) inherited_ = end;
  for (Replica& replica : replicas_) replica.is_connected = false;
  live_links_.clear();
  for (const ReplicaAck& link : links) {
    if (link.heard >= now - kAckSilence) live_links_.push_back(link.token.replica);
    if (link.token.source != source_ || !link.offset) continue;
    Replica& replica = find_or_add(link.token.replica, now);
    replica.is_connected = true;
    replica.heard = std::max(replica.heard, link.heard);
    replica.acknowledged = std::max(replica.acknowledged, std::optional(std::min(*link.offset, end)));
    replica.pace.on_report(link);
  }
  std::erase_if(replicas_,
                [](const Replica& replica) { return !replica.is_awaited && !replica.is_connected; });

  std::optional<ReplOffset> furthest;
  for (const Replica& replica : replicas_) {
    if (replica.is_awaited) furthest = std::max(furthest, replica.acknowledged);
  }
  std::optional<ReplOffset> common = end;
  for (Replica& replica : replicas_) {
    if (replica.is_awaited) common = std::min(common, replica.acknowledged);
    replica.goal_since = std::min(now, replica.goal_since + stall);
    update_lag(replica, furthest);
    replica.pace.update(replica.acknowledged, previous_end, end, now);
    replica.pace.on_executed(executed, now - executed - replica.goal_since, end > replica.goal);
  }
  replicated_ = common;
  common = std::min(common, std::optional(sealed));
  if (common < inherited_ || common <= committed_) return;
  committed_ = common;
  // Rules 1 and 2: every awaited replica has the committed and the inherited writes.
  for (const Replica& replica : replicas_)
    SKEIN_ASSERT(!replica.is_awaited || has_committed_data(replica.incarnation));
}

void CommitTracker::update_lag(Replica& replica, std::optional<ReplOffset> furthest) const {
  if (!replica.acknowledged || *replica.acknowledged < replica.goal) {
    if (!replica.others_lag && furthest >= replica.goal) replica.others_lag = updated_ - replica.goal_since;
    return;
  }
  replica.last_lag = updated_ - std::exchange(replica.goal_since, updated_);
  replica.goal = end_;
  note_delay(replica);
  replica.pace.on_new_goal(*replica.acknowledged, end_);
}

nanoseconds CommitTracker::round_trip() const {
  nanoseconds largest{0};
  for (const Replica& replica : replicas_) {
    if (replica.is_awaited) largest = std::max(largest, replica.pace.round_trip());
  }
  return largest;
}

void CommitTracker::note_delay(Replica& replica) const {
  const auto others = std::exchange(replica.others_lag, std::nullopt);
  const nanoseconds since_last = updated_ - replica.delayed_at;
  const nanoseconds delay = replica.pace.own_delay(replica.last_lag);
  if (others && delay > kDelayedAck && delay > kDelayFactor * *others) {
    // One long wait, as for a full sync, is not persistent.
    replica.delays = std::max(replica.delays - since_last / kToleratedShare, nanoseconds{0}) +
                     std::min<nanoseconds>(delay, kSlowAfter / 3);
    replica.delayed_at = updated_;
    replica.is_slow = replica.is_slow || replica.delays >= kSlowAfter;
  } else if (since_last > kSlowAfter) {
    replica.delays = {};
    replica.is_slow = false;
  }
}

bool CommitTracker::is_slow(Incarnation replica) const {
  const Replica* found = find(replica);
  return found != nullptr && found->is_slow;
}

bool CommitTracker::is_unheard(Incarnation replica, nanoseconds limit) const {
  const Replica* found = find(replica);
  return is_overdue(replica, limit) || (found != nullptr && found->acknowledged &&
                                        (!found->is_connected || found->heard < updated_ - kAckSilence));
}

bool CommitTracker::is_connected(Incarnation replica) const {
  const Replica* found = find(replica);
  return found != nullptr && found->is_connected;
}

bool CommitTracker::has_live_link(Incarnation replica) const {
  return std::ranges::find(live_links_, replica) != live_links_.end();
}

bool CommitTracker::is_overdue(Incarnation replica, nanoseconds limit) const {
  const Replica* found = find(replica);
  if (found == nullptr) return false;
  if (found->acknowledged && !found->is_connected) limit = std::min<nanoseconds>(limit, kReconnectGrace);
  return updated_ - found->goal_since > limit;
}

bool CommitTracker::is_lagging(Incarnation replica, nanoseconds limit) const {
  const Replica* found = find(replica);
  return found != nullptr && is_overdue(replica, limit + found->pace.extra_lag(end_));
}

bool CommitTracker::is_stalled(Incarnation replica, nanoseconds limit) const {
  const Replica* found = find(replica);
  return found != nullptr && found->is_connected && found->pace.reports_progress() &&
         found->pace.stalled_for(end_) > limit;
}

bool CommitTracker::keeps_up(Incarnation replica, nanoseconds limit) const {
  const Replica* found = find(replica);
  return found != nullptr && found->is_connected && found->last_lag <= limit && !is_overdue(replica, limit);
}

bool CommitTracker::has_committed_data(Incarnation replica) const {
  const Replica* found = find(replica);
  return found != nullptr && inherited_ && found->acknowledged >= std::max(committed_, inherited_);
}

}  // namespace skein::insync
