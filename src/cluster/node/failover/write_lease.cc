#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "elections/confirmations.h"
#include "failover/role_checker.h"
#include "failover/write_lease.h"
#include "links/heartbeats.h"
#include "links/links.h"
#include "state/decisions.h"
#include "state/epochs.h"
#include "state/guard_state.h"
#include "state/manual_failover_state.h"
#include "state_tracker.h"

namespace skein::member {

void WriteLease::note_answer(const Arrival& arrival) {
  lease_.on_answer(arrival.responder(), arrival.origin.link.value());
}

// Redis voters may elect a replica of this node until they clear its FAIL flag, even if they hear from it
// again. If there are such voters, the lease must wait out that period.
void WriteLease::expect_election(Now now) {
  bool has_redis_voter = false;
  each_other([&](NodeIndex index) {
    has_redis_voter = has_redis_voter || (topology_.node(index).is_voter() && !announced(index).is_skein());
  });
  if (has_redis_voter && !topology_.replicas_of(kSelf).empty()) lease_.on_called_failed(now.mono);
}

// After a lost ping or pong, each answer on a link is taken for that of an older ping. Handovers, exchanges
// and dissolutions also wait for a recent answer, so links that the lease does not need are replaced too.
// That can wait until this node's packets leave again, and until the peer stays reachable without the link.
void WriteLease::replace_links_out_of_step(Now now) {
  each_other([&](NodeIndex index) {
    const auto& link = links(index);
    const bool renews_lease = lease_.is_needed() && topology_.node(index).is_voter();
    const bool is_harmless = !outbox_.has_barrier() && !link.sends_inbound() && !link.in.is_none();
    if (!link.can_send() || !(renews_lease || is_harmless)) return;
    if (now.mono - (link.sends_inbound() ? link.in_created : link.out_created) <= settings_.node_timeout)
      return;
    if (!lease_.is_out_of_step(index, health(index).data_received)) return;
    log(EventLevel::kVerbose,
        fmt::format("Reconnecting the cluster bus link to node {} because pings or pongs were lost on it",
                    topology_.node(index).id.view()));
    if (link.sends_inbound()) return uses_.bus_links.close_in_link(index);
    uses_.bus_links.close_out_link(index, now.mono);
    uses_.bus_links.open_link(index, now.mono);
  });
}

void WriteLease::renew_lease(Now now) {
  update_lease(now);
  if (lease_.is_good(now.mono)) uses_.role_checker.remember_electorate();
  replace_links_out_of_step(now);
  if (!lease_.is_needed()) return;
  ping_for_lease(now, kClusterTick);
  uses_.confirmations.ask_to_be_confirmed(now);
}

// The replica may have won without this node knowing, or may still be saving nodes.conf before it announces
// that. If it started an election, fresh PONGs from the voters will show the new epoch.
void WriteLease::give_up_lease(Epoch begun_in, Now now) {
  if (lease_.verdict() == LeaseVerdict::kHeld) given_up_end_ = lease_.end();
  lease_.on_possible_heir(begun_in.next(), now.mono);
  update_lease(now);
}

// Giving up the lease early does not mean that the voters are unreachable. If they still have not answered
// when it would have expired, this treats it as an ordinary expiry.
void WriteLease::expire_given_up_lease(Now now) {
  if (!given_up_end_) return;
  if (!lease_.lapsed_in()) return given_up_end_.reset();
  if (lease_.verdict() != LeaseVerdict::kTooFewAnswers || now.mono < *given_up_end_) return;
  given_up_end_.reset();
  expect_election(now);
  log_lease(LeaseVerdict::kHeld, now);
}

// If the lease has expired, this also pings the voters immediately to renew it.
void WriteLease::update_lease(Now now) {
  uses_.epochs.update_unheard_epoch();
  expire_given_up_lease(now);
  const LeaseVerdict before = lease_.verdict();
  if (lease_.is_needed() && before != LeaseVerdict::kHeld)
    lease_.set_confirmable(uses_.confirmations.can_be_confirmed());
  LeaseVerdict verdict = lease_.judge(topology_, voter_.current_epoch, settings_.node_timeout, now.mono);
  const bool waits = verdict == LeaseVerdict::kElectionPossible || lease_.is_voted_out(kSelf) ||
                     (lease_.is_good(now.mono) && uses_.service.is_unconfirmed(now.mono));
  if (!waits) {
    uses_.role_checker.stop();
  } else if (uses_.role_checker.check_role(now)) {
    verdict = lease_.judge(topology_, voter_.current_epoch, settings_.node_timeout, now.mono);
  }
  // The server checks only the end of the lease, so that must block writes in exactly the lapsed states.
  SKEIN_ASSERT((now.mono >= lease_.end()) == lease_.lapsed_in().has_value());
  // When the lease expires, assume that this node was marked FAIL: the FAIL message may not have reached it.
  if (before == LeaseVerdict::kHeld && verdict == LeaseVerdict::kTooFewAnswers) expect_election(now);
  if (verdict != before) log_lease(before, now);
  if (const bool has = sure_epoch().has_value(); std::exchange(had_sure_epoch_, has) && !has) save_lazily();
  if (lease_.is_needed() && verdict != LeaseVerdict::kHeld) ping_for_lease(now, milliseconds{0});
  announce_awaited_epoch(now);
}

// A node that has answered without the epoch is pinged again at the next tick, because a ping to a replica
// can carry the last saved epoch instead.
void WriteLease::announce_awaited_epoch(Now now) {
  const Epoch epoch = uses_.epochs.awaited_epoch();
  const bool is_new = std::exchange(announced_epoch_, epoch) != epoch;
  const bool is_next_tick = std::exchange(announced_tick_, shared_.ticks) != shared_.ticks;
  if (!is_new && !(is_next_tick && uses_.epochs.awaits_epoch())) return;
  if (is_new) {
    uses_.decisions.decide(
        EventLevel::kNotice, "kAwaitEpoch",
        fmt::format(
            "Waiting for this node's replicas or the other primaries to acknowledge epoch {} before taking a new config epoch. If this takes over a second, check those nodes and the network",
            epoch.value),
        now);
  }
  each_other([&](NodeIndex index) {
    const bool counts = topology_.node(index).is_voter() || topology_.node(index).primary == kSelf;
    if (counts && links(index).can_send() && health(index).current_epoch < epoch &&
        (is_new || !health(index).ping_pending()))
      ping_without_gossip(index, now);
  });
}

std::optional<Epoch> WriteLease::sure_epoch() const {
  const Epoch current = voter_.current_epoch;
  const Epoch sure =
      std::min(lease_.lapsed_in().value_or(current), uses_.mf_state.yields_since().value_or(current));
  return sure < current ? std::optional(sure) : std::nullopt;
}

void WriteLease::log_lease(LeaseVerdict before, Now now) {
  const LeaseFigures lease = lease_.figures();
  const auto name = lease_verdict_name(lease.verdict);
  const auto say = [&](EventLevel level, std::string text) {
    logged_block_ = lease_.is_needed() && lease.verdict != LeaseVerdict::kHeld;
    uses_.decisions.decide(level, name, std::move(text), now);
  };
  // Nothing is logged when this node starts or stops needing a lease.
  if (lease.verdict == LeaseVerdict::kNotNeeded) logged_block_ = false;
  if (before == LeaseVerdict::kNotNeeded || before == LeaseVerdict::kAlone) return;
  switch (lease.verdict) {
    case LeaseVerdict::kTooFewAnswers:
      say(EventLevel::kWarning,
          fmt::format(
              "Writes are blocked: only {} of the {} other primaries needed for a majority answered within the node timeout, so a replica may have taken over. Check the other primaries and the network",
              lease.answering, lease.needed));
      break;
    case LeaseVerdict::kElectionPossible:
      say(EventLevel::kWarning,
          fmt::format(
              "Writes are blocked: a majority of primaries is reachable, but the cluster epoch rose to {}, so a replica may have been elected. Writes resume once every replica of this node has answered. If one is down, they resume after {} ms, or after the node timeout if most primaries have just started",
              voter_.current_epoch.value, rejoin_delay(settings_.node_timeout).count()));
      break;
    case LeaseVerdict::kCalledFailed:
      say(EventLevel::kWarning,
          fmt::format(
              "Writes are blocked for up to {} ms: a majority of primaries is reachable, but some may have marked this node FAIL and could still elect a replica",
              called_failed_delay(settings_.node_timeout).count()));
      break;
    case LeaseVerdict::kHeld:
      if (!logged_block_) break;
      say(EventLevel::kNotice,
          fmt::format(
              "Writes resumed after {} ms: a majority of primaries has answered and no replica has taken over",
              std::chrono::duration_cast<milliseconds>(now.mono - lease_.lapsed_at()).count()));
      break;
    case LeaseVerdict::kAlone:
      if (logged_block_)
        say(EventLevel::kNotice,
            "Writes resumed: no other primary has slots, so this node needs no majority");
      break;
    case LeaseVerdict::kNotNeeded: break;
  }
}

void WriteLease::ping_for_lease(Now now, milliseconds next_look) {
  // While the restart guard keeps this node silent, its pings are anonymous and cannot renew the lease. Each
  // PONG would only trigger another ping.
  if (uses_.guard_state.is_silent()) return;
  const auto usable = [&](NodeIndex index) { return topology_.contains(index) && links(index).can_send(); };
  for (const NodeIndex index : lease_.choose_pings(usable, now.mono, next_look)) {
    // While any node is PFAIL, include gossip so that the cluster agrees on FAIL sooner.
    if (topology_.census().suspected > 0 && !health(index).ping_pending()) {
      uses_.heartbeats.ping(index, now);
    } else {
      ping_without_gossip(index, now);
    }
  }
}

// Lease pings omit gossip because a large cluster sends many of them. The PONGs still carry gossip.
void WriteLease::ping_without_gossip(NodeIndex index, Now now) {
  uses_.heartbeats.send_heartbeat(MessageType::kPing, links(index).sending(), index, {}, {}, now);
}

MonoTime WriteLease::write_lease_end() const { return uses_.records.is_fenced() ? MonoTime{} : lease_.end(); }

bool WriteLease::may_assign_slots(bool holds_lease, MonoTime now) const {
  if (uses_.mf_state.is_yielding() || uses_.records.is_fenced()) return false;
  if (holds_lease) return true;
  return shared_.state == ClusterState::kFail && !uses_.service.is_starting(now) &&
         !uses_.guard_state.is_active();
}

}  // namespace skein::member
