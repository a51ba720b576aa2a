// Moves a restarted primary through the phases of its recovery (GuardPhase).
//
// An empty primary is silent at first: it sends no packet under its own ID (heartbeats.h). It pings the known
// nodes anonymously instead, and so learns who owns its slots even if they cannot connect to it.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include <skein/cluster/node/types/names.h>

#include "links/heartbeats.h"
#include "links/links.h"
#include "restart_guard.h"
#include "slots/slot_moves.h"
#include "state/decisions.h"
#include "state/guard_state.h"
#include "state/manual_failover_state.h"
#include "state/shard_records.h"

namespace skein::member {

namespace {

// A silent primary has heard from its running replicas within this time.
constexpr milliseconds kReplicasAppear{3000};
constexpr seconds kWaitLogInterval{60};

}  // namespace

bool RestartGuard::has_slots() const { return self().is_voter() || uses_.moves.has_only_arrived_keys(); }

std::string RestartGuard::name(const NodeId& node) const {
  const NodeIndex index = topology_.find(node);
  return index.is_none() ? node.str() : name_node(topology_.node(index));
}

void RestartGuard::follow_record(Now now) {
  if (!uses_.records.is_synchronous()) {
    if (!std::exchange(is_deferred_, false)) return;
    if (const auto loaded = uses_.data_origin.loaded_position(); loaded || keys_.total_keys() == 0)
      begin(loaded, now);
    return;
  }
  is_deferred_ = (is_deferred_ || (recovery_ && !data_.is_loading)) && uses_.records.is_fenced();
  if (recovery_) end(now);
}

bool RestartGuard::start_recovery(Now now) {
  if (uses_.records.is_synchronous() || recovery_ || !has_slots()) return false;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (may_be_of_shard(index)) peers_.try_emplace(node.id);
  });
  if (peers_.empty()) return false;
  recovery_.emplace(now.mono);
  if (std::exchange(has_waited_, false))
    recovery_->count_earlier_wait(Recovery::long_wait(settings_.node_timeout));
  begun_at_ = logged_at_ = now.mono;
  return true;
}

// Starts recovery during the load. A replica that is ahead of an RDB file's header can then take over at
// once, and any synced replica after the node timeout.
void RestartGuard::check_header(Now now) {
  GuardState& state = uses_.guard_state;
  if (!self().is_primary() || uses_.versions.has_taken_generation()) awaits_header_ = false;
  if (!awaits_header_ || !data_.is_loading) return;
  if (start_recovery(now)) state.set_phase(GuardPhase::kLoading);
  if (!uses_.versions.own()) return;
  awaits_header_ = false;
  if (recovery_) state.set_position(state.own_position());
}

void RestartGuard::begin(const std::optional<DataPosition>& loaded, Now now) {
  awaits_header_ = false;
  // A recovery that has not known this node's position starts again, unless it is offering the role just now.
  const bool was_blind = recovery_ && !uses_.guard_state.position();
  if (was_blind && uses_.mf_state.is_yielding()) {
    uses_.guard_state.set_position(loaded);
  } else if (was_blind || uses_.guard_state.phase() == GuardPhase::kLoading) {
    end(now);
  }
  if (loaded && self().is_primary()) uses_.data_origin.set_loaded_position(loaded);
  is_deferred_ = uses_.records.is_synchronous();
  if (!start_recovery(now)) return;
  // A file can have a version but no keys, or only the keys of this node's former shard.
  const bool is_empty = !loaded || (uses_.versions.own() ? keys_.total_keys() == 0
                                                         : VersionedId::decode(loaded->history) &&
                                                               uses_.guard_state.count_shard_keys() == 0);
  uses_.guard_state.set_position(is_empty ? std::nullopt : loaded);
  uses_.guard_state.set_phase(is_empty ? GuardPhase::kSilent : GuardPhase::kComparing);
  if (!is_empty) return update(now);
  uses_.decisions.decide(
      EventLevel::kWarning, "kHoldBack",
      fmt::format(
          "This primary owns slots but starts without data, and {} other node(s) may have the data. Refusing clients and full syncs while waiting for one of them to take over",
          peers_.size()),
      now);
  update(now);
}

void RestartGuard::on_sync_request(const DataPosition& position, Now now) {
  if (!recovery_) return;
  if (const auto version = ranked_version(position, position.offset))
    recovery_->on_sync_request(*version, now.mono);
  update(now);
}

void RestartGuard::update(Now now) {
  check_header(now);
  if (!recovery_) return;
  const GuardState& state = uses_.guard_state;
  const bool is_loading = state.phase() == GuardPhase::kLoading;
  if (is_loading && !data_.is_loading) return end(now);
  const bool is_open = state.phase() == GuardPhase::kOpen;
  if (is_open && uses_.versions.has_taken_generation() && data_.has_client_writes) return end(now);
  if (!has_slots()) {
    // This node becomes a replica of the new owner only after nodes.conf is saved. Keep the guard until then,
    // or a replica could still full-sync from this node.
    if (outbox_.has_barrier()) return;
    if (state.is_active()) {
      uses_.decisions.decide(
          EventLevel::kNotice, "kReplaced",
          fmt::format("Another node has taken over the slots of this node, which started {}",
                      state.has_old_data() ? "with old data" : "without data"),
          now);
    }
    return end(now);
  }

  const std::vector<ShardCopy> copies = collect_copies(now.mono);
  const RecoveryDecision& decision =
      recovery_->update({.now = now.mono,
                         .node_timeout = settings_.node_timeout,
                         .has_majority = reaches_majority(),
                         .is_owner_loading = data_.is_loading && copies_from_.is_none()},
                        copies);
  if (!state.is_silent()) ask_replicas(now);
  if (!copies_from_.is_none()) return update_restore(copies, now);
  if (uses_.mf_state.is_yielding()) return;
  note_refusal(now);

  const bool is_best = decision.winner == self().id;
  if (is_loading && (is_best || decision.wait != RecoveryWait::kNone)) return;
  if (data_.is_loading && !state.position() && !decision.owner_is_slow) return;
  if (is_best && decision.wait == RecoveryWait::kNone) return start_serving(now);
  // Only evidence of newer data interrupts the service of an open recovery.
  const bool may_be_outdated =
      !is_best || decision.expects_newer ||
      (expects_report() && shared_.state != ClusterState::kOk && !data_.uses_granted_id);
  if (!is_open || may_be_outdated) hold_back(copies, now);
}

void RestartGuard::hold_back(Copies copies, Now now) {
  GuardState& state = uses_.guard_state;
  const RecoveryDecision& decision = recovery_->decision();
  if (!state.refuses_clients())
    state.set_phase(state.position() || data_.is_loading ? GuardPhase::kComparing : GuardPhase::kOffering);
  if (state.is_silent()) {
    if (now.mono - begun_at_ < longest_silence(copies)) return;
    uses_.decisions.decide(
        EventLevel::kNotice, "kSpeakAgain",
        "Not waiting any longer for an automatic failover: rejoining the cluster bus to ask a replica with data to take over. Clients are still refused",
        now);
    return enter(GuardPhase::kOffering, now);
  }
  if (state.phase() == GuardPhase::kComparing && decision.winner != self().id && !expects_report()) {
    state.set_phase(GuardPhase::kOffering);
    logged_at_ = now.mono;
    uses_.decisions.decide(
        EventLevel::kWarning, "kHoldBack",
        decision.owner_is_slow
            ? fmt::format(
                  "This node is still loading after the node timeout. Asking its replica {} to take over, which loses any writes that were not replicated",
                  name(decision.winner))
            : fmt::format(
                  "This node loaded older data than its replica {} has. Refusing clients and asking a replica to take over. To use the older data instead, run CLUSTER RESET on that replica, which deletes the newer data",
                  name(decision.winner)),
        now);
  }
  if (decision.wait == RecoveryWait::kNone) offer_failover(decision.winner, now);
  schedule_reminder(now.mono);
}

// Silence leads to an election after a node timeout, unless the replicas have restarted too. A handover is
// faster, but open votes do not protect its forced votes (lease.h). So silence is tried where it costs
// little.
milliseconds RestartGuard::longest_silence(Copies copies) const {
  bool has_electable = false;
  bool has_data = false;
  bool needs_election = false;
  bool has_unheard = false;
  for (const ShardCopy& copy : copies) {
    if (copy.is_owner) continue;
    const NodeIndex index = topology_.find(copy.node);
    has_electable = has_electable || copy.can_be_elected;
    has_unheard = has_unheard || !conditions_.was_heard(index);
    if (copy.state == ShardCopy::State::kSilent || !copy.has_data) continue;
    has_data = true;
    needs_election = needs_election || !can_report(index);
  }
  const Census& all = topology_.census();
  const bool can_elect =
      has_electable && all.reachable_voters > (all.voters / 2) + (self().is_voter() ? 1 : 0);
  const milliseconds timeout = settings_.node_timeout;
  const milliseconds most = can_elect ? Recovery::long_wait(timeout) : timeout;
  if (!has_data) return std::min(most, kReplicasAppear);
  if (needs_election) return most;
  if (timeout <= kReplicasAppear) return std::min(most, timeout + kReplicasAppear);
  return has_unheard ? kReplicasAppear : milliseconds{0};
}

void RestartGuard::enter(GuardPhase phase, Now now) {
  const bool was_silent = uses_.guard_state.is_silent();
  uses_.guard_state.set_phase(phase);
  if (!was_silent) return;
  rejoined_at_ = now.mono;
  each_other([&](NodeIndex index) {
    // Close the link so that a reply to an anonymous ping is not mistaken for a reply to a regular one.
    uses_.bus_links.close_out_link(index, now.mono);
    // Answer the peer's outstanding ping, which it will not repeat while it receives any traffic from this
    // node.
    uses_.heartbeats.send_heartbeat(MessageType::kPong, links(index).in, index, now);
  });
}

void RestartGuard::start_serving(Now now) {
  const GuardState& state = uses_.guard_state;
  const NodeId skipped = recovery_->decision().skipped;
  if (skipped.is_none()) {
    if (state.is_active()) {
      uses_.decisions.decide(
          EventLevel::kNotice, "kNobodyHasData",
          state.has_old_data()
              ? "No replica has newer data than this node any more, so this node starts serving its slots"
              : "This node started without data and its replicas have none either, so it starts serving its slots",
          now);
    }
    return end(now);
  }
  if (state.phase() == GuardPhase::kOpen) return;
  const auto waited = Recovery::long_wait(settings_.node_timeout).count();
  std::string event = "This node now serves its slots without having compared its data with every replica";
  if (state.has_old_data()) {
    event = fmt::format(
        "A replica with newer data has not responded for {} ms: this node now serves its slots with the OLD data",
        waited);
  } else if (state.is_active()) {
    event = fmt::format(
        "This node started without data, and no replica with data responded within {} ms: it now serves its slots EMPTY",
        waited);
  }
  uses_.decisions.decide(
      EventLevel::kWarning, state.is_active() ? "kTimeIsOver" : "kRecoveryOpen",
      fmt::format(
          "{}. If {} returns with newer data before a client has written, it takes over. Otherwise it resyncs and keeps a copy of its files",
          event, name(skipped)),
      now);
  enter(GuardPhase::kOpen, now);
}

bool RestartGuard::stop_waiting(Now now) {
  if (!uses_.guard_state.refuses_clients() || !copies_from_.is_none() || uses_.mf_state.is_yielding())
    return false;
  const RecoveryDecision& decision = recovery_->decision();
  const bool is_winner_loading = decision.wait == RecoveryWait::kLoad && decision.awaited == decision.winner;
  if (decision.winner != self().id && !is_winner_loading) return false;
  uses_.decisions.decide(
      EventLevel::kWarning, "kTakeover",
      fmt::format(
          "TAKEOVER ends the wait for {}. This node serves its own data, and writes that it lacks are lost",
          name(decision.awaited)),
      now);
  end(now);
  return true;
}

void RestartGuard::end(Now now) {
  enter(GuardPhase::kInactive, now);
  uses_.guard_state.set_position(std::nullopt);
  recovery_.reset();
  peers_.clear();
  offered_to_ = copies_from_ = {};
}

// Returns whether a running node is about to report data that may be the newest.
bool RestartGuard::expects_report() const {
  const RecoveryWait wait = recovery_ ? recovery_->decision().wait : RecoveryWait::kNone;
  return wait == RecoveryWait::kReport || wait == RecoveryWait::kLoad;
}

bool RestartGuard::refuses_replicas() const {
  return uses_.guard_state.refuses_clients() || expects_report();
}

RecoveryProgress RestartGuard::progress() const {
  if (!recovery_) return RecoveryProgress::kFinished;
  // A primary that has taken its generation keeps it while it refuses clients again.
  const bool is_open =
      uses_.guard_state.phase() == GuardPhase::kOpen || uses_.versions.has_taken_generation();
  return is_open ? RecoveryProgress::kOpen : RecoveryProgress::kWaiting;
}

std::string_view RestartGuard::state_name() const {
  if (!recovery_) return "none";
  return uses_.guard_state.phase() == GuardPhase::kOpen ? "open" : recovery_->decision().state_name();
}

const RecoveryDecision* RestartGuard::awaited_recovery() const {
  // A silent primary has not asked for any report.
  const bool has_not_asked = uses_.guard_state.is_silent() && expects_report();
  return uses_.guard_state.refuses_clients() && !has_not_asked ? &recovery_->decision() : nullptr;
}

// A reminder is due for each new cause of the wait, and then periodically.
void RestartGuard::schedule_reminder(MonoTime now) {
  const RecoveryDecision& decision = recovery_->decision();
  const bool is_new_cause = decision.wait != logged_wait_ && decision.wait != RecoveryWait::kNone;
  if (now - logged_at_ < (is_new_cause ? Recovery::kShortWait : kWaitLogInterval)) return;
  logged_at_ = now;
  logged_wait_ = decision.wait;
  reminder_ = decision;
}

}  // namespace skein::member
