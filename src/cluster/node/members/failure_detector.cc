#include <fmt/format.h>

#include <algorithm>

#include <skein/cluster/gossip/judgement.h>
#include <skein/cluster/node/rules/own_stall.h>

#include "discovery.h"
#include "elections/urgent_gossip.h"
#include "failover/write_lease.h"
#include "failure_detector.h"
#include "links/heartbeats.h"
#include "links/links.h"
#include "state/node_editor.h"

namespace skein::member {

namespace {

constexpr std::uint64_t kTicksPerRandomPing = 10;
// Limits new connections per tick, so that a node starting in a large cluster does not open them all at once.
constexpr std::size_t kLinksPerTick = 64;
// A pong time in gossip is ignored if it is more than this far ahead of the local clock.
constexpr milliseconds kClockTolerance{500};
// The reply to a ping is overdue after this time, or after a quarter of the node timeout if that is shorter.
// At that point the write lease is still valid for more than a third of the node timeout.
constexpr milliseconds kLongestAnswerTime{1000};

bool shows_failure(NodeFlags flags) { return flags.has_any(NodeFlag::kPfail | NodeFlag::kFail); }

}  // namespace

void FailureDetector::ping_members(Now now) {
  open_missing_links(now.mono);
  each_other([&](NodeIndex index) {
    if (topology_.node(index).in_handshake()) {
      uses_.discovery.expire_handshake(index, now.mono);
    } else if (health(index).hearsay) {
      uses_.discovery.expire_unverified(index, now.mono);
    } else if (links(index).meets_sent > 0) {
      uses_.discovery.repeat_meet(index, now);
    }
  });
  if (shared_.ticks % kTicksPerRandomPing == 0) {
    const auto has_link = [&](NodeIndex index) { return links(index).can_send(); };
    const NodeIndex oldest = choose_random_ping(topology_, health_, has_link, random_);
    if (!oldest.is_none()) uses_.heartbeats.ping(oldest, now);
  }
  each_other([&](NodeIndex index) { update_member(index, now); });
}

// If this process was stalled (SIGSTOP, a VM pause), the other nodes' replies may still be unread in its
// sockets. Restart the ping timeouts so that those nodes are not marked PFAIL.
void FailureDetector::detect_own_stall(MonoTime now) {
  const milliseconds longest = std::max(settings_.node_timeout / 2, 3 * kClusterTick);
  const bool is_first_tick = shared_.last_tick == MonoTime{};
  if (take_own_stall(edit<TickFacts>({}).last_tick, now, longest) == nanoseconds{0} || is_first_tick) return;
  edit<TickFacts>({}).stood_still_at = now;
  each_other([&](NodeIndex index) {
    if (health(index).ping_pending()) health(index).ping_sent = now;
  });
}

void FailureDetector::open_missing_links(MonoTime now) {
  // Go round-robin, so that many unreachable nodes cannot starve the others of connection attempts.
  const std::size_t places = topology_.index_limit();
  std::size_t opened = 0;
  for (std::size_t i = 0; i < places && opened < kLinksPerTick; ++i) {
    const NodeIndex index{static_cast<std::uint16_t>(next_to_open_++ % places)};
    if (topology_.contains(index) && uses_.bus_links.open_link(index, now)) ++opened;
  }
}

void FailureDetector::update_member(NodeIndex index, Now now) {
  if (topology_.node(index).in_handshake()) return;
  NodeHealth& heard = health(index);
  // A node without an address cannot be pinged. Start its timeout anyway, so that it is marked as failing and
  // a replica can take over.
  const bool is_nowhere = topology_.node(index).flags.has(NodeFlag::kNoAddress);
  if (is_nowhere && !heard.ping_pending()) heard.ping_sent = now.mono;
  const auto& link = links(index);
  probe_inbound_link(index, now);
  uses_.bus_links.detect_hung_reconnect(index, now.mono);
  const bool retries_out =
      link.out_failing_since &&
      now.mono - std::max(link.out_created, *link.out_failing_since) > settings_.node_timeout;
  if (!link.out.is_none() &&
      (retries_out || should_reopen_link(heard, link.out_created, now.mono, settings_.node_timeout))) {
    uses_.bus_links.close_out_link(index, now.mono);
    uses_.bus_links.open_link(index, now.mono);
  }
  if (link.can_send() &&
      (should_ping(heard, now.mono, settings_.node_timeout) || has_gone_quiet(index, now.mono)))
    return uses_.heartbeats.ping(index, now);
  // If the node sends packets but has not answered a ping, repeat the ping. It was probably lost, for example
  // because the node was not answering at the time.
  const bool is_lost = heard.ping_pending() && heard.data_received > heard.ping_sent &&
                       now.mono - heard.ping_sent > settings_.node_timeout / 2;
  if (link.can_send() && is_lost && shared_.ticks % kTicksPerRandomPing == 0)
    return uses_.heartbeats.ping(index, now);
  if (is_silent(heard, now.mono, settings_.node_timeout)) suspect(index, now);
}

// A synchronous primary with clients renews its read lease at every tick. If that stops, a ping starts the
// node timeout at once, instead of up to half a node timeout later.
bool FailureDetector::has_gone_quiet(NodeIndex index, MonoTime now) const {
  const NodeHealth& heard = health_.at(index);
  return index == self().primary && uses_.records.mode() == FailoverMode::kRecord && !heard.ping_pending() &&
         heard.data_received > heard.pong_received && now - heard.data_received > kClusterTick * 3 / 2;
}

bool FailureDetector::is_overdue(MonoTime ping_sent, MonoTime now) const {
  return ping_sent != MonoTime{} &&
         now - ping_sent > std::min(settings_.node_timeout / 4, kLongestAnswerTime);
}

// Repeats an overdue ping on the link that the peer opened. If only that ping is answered, this node sends on
// the inbound link until its outbound link works again (see on_pong). This handles a firewall that blocks
// only this node's outgoing connections: the peer would keep hearing this node and never mark it as failed,
// while this node would lose its write lease permanently.
void FailureDetector::probe_inbound_link(NodeIndex index, Now now) {
  NodeLinks& link = links(index);
  const NodeHealth& heard = health(index);
  if (link.in.is_none() || heard.hearsay || !is_overdue(heard.ping_sent, now.mono)) return;
  // Repeat the probe only if the peer has sent something since the last one, so that pings do not pile up for
  // a stopped process.
  const bool repeats = heard.data_received > link.in_probed && is_overdue(link.in_probed, now.mono);
  if (link.in_probed >= heard.ping_sent && !repeats) return;
  link.in_probed = now.mono;
  uses_.heartbeats.send_heartbeat(MessageType::kPing, link.in, index, now);
}

void FailureDetector::on_link_up(LinkId link, Now now) {
  const NodeIndex index = uses_.bus_links.note_link_up(link);
  if (index.is_none()) return;
  // Send the first packet immediately, because an established connection does not prove that the node is
  // alive.
  const bool meet = topology_.node(index).flags.has(NodeFlag::kMeet);
  uses_.heartbeats.send_heartbeat(meet ? MessageType::kMeet : MessageType::kPing, link, index, now);
  if (!meet) return;
  uses_.rows.note_meet_sent(index);
  links(index).meets_sent = 1;
}

void FailureDetector::on_link_down(LinkId link, Now now) {
  if (!link.is_inbound()) return uses_.bus_links.note_out_link_down(link, now.mono);
  for (const NodeIndex index : uses_.bus_links.note_inbound_link_down(link)) {
    // The peer's connection has closed, so ping it immediately to find out whether it is down.
    if (links(index).can_send() && !health(index).ping_pending()) uses_.heartbeats.ping(index, now);
  }
}

// A peer also sends unsolicited PONGs on the link that it opened. Skein flags the PONGs that answer a ping.
// Redis does not, but it sends unsolicited ones only when roles or slots change.
bool FailureDetector::is_answer(const Arrival& arrival) const {
  if (arrival.packet.type != MessageType::kPong) return false;
  if (!arrival.link_node.is_none()) return true;
  return arrival.sender_is_settled && (arrival.packet.answers_ping || !arrival.packet.marked) &&
         lease_.awaits_answer(arrival.sender, arrival.origin.link.value());
}

void FailureDetector::on_pong(const Arrival& arrival) {
  const NodeIndex member = arrival.responder();
  NodeHealth& heard = health(member);
  if (!arrival.origin.link.is_inbound()) {
    uses_.bus_links.set_out_failing(member, std::nullopt);
  } else if (!links(member).out_failing_since) {
    // If no ping is overdue any more, the outbound link has delivered its PONG and is still working.
    if (!is_overdue(heard.ping_sent, arrival.now.mono)) return;
    uses_.bus_links.set_out_failing(member, heard.ping_sent);
  }
  heard.pong_received = arrival.now.mono;
  heard.ping_sent = {};
  const Node& node = topology_.node(member);
  if (node.is_suspected()) {
    uses_.rows.set_suspected(member, false);
  } else if (node.has_failed()) {
    clear_fail_if_due(member, arrival.now.mono);
  }
}

void FailureDetector::on_fail(const Arrival& arrival) {
  SKEIN_ASSERT(arrival.sender_is_settled);
  const auto& body = std::get<FailBody>(arrival.packet.body);
  const NodeIndex failed = topology_.find(body.failed);
  if (failed == kSelf) {
    health(kSelf).failed_at = arrival.now.mono;
    uses_.write_lease.expect_election(arrival.now);
  }
  if (failed.is_none() || failed == kSelf || topology_.node(failed).has_failed()) return;
  log(EventLevel::kNotice, fmt::format("FAIL message received from {} about {}", arrival.packet.sender.view(),
                                       topology_.node(failed).label()));
  uses_.rows.mark_failed(failed, arrival.now.mono);
}

void FailureDetector::on_gossip(const Arrival& arrival, const GossipEntry& entry, NodeIndex index) {
  const MonoTime now = arrival.now.mono;
  const Node& sender = topology_.node(arrival.sender);
  const bool failing = shows_failure(entry.flags);
  NodeHealth& heard = health(index);
  if (index == kSelf && entry.flags.has(NodeFlag::kFail)) heard.failed_at = now;
  if (index != kSelf && arrival.sender != index &&
      (sender.is_primary() || uses_.quorum.record() != nullptr)) {
    if (failing) {
      if (add_fail_report(heard, arrival.sender, now)) {
        log(EventLevel::kVerbose,
            fmt::format("Node {} reported node {} as not reachable.", sender.id.view(), entry.id.view()));
      }
      // If the node has timed out here too, mark it PFAIL now instead of at the next tick.
      const bool silent = is_silent(heard, now, settings_.node_timeout);
      silent && !topology_.node(index).is_suspected() ? suspect(index, arrival.now)
                                                      : mark_failed_if_agreed(index, now);
    } else if (withdraw_fail_report(heard, arrival.sender)) {
      log(EventLevel::kVerbose,
          fmt::format("Node {} reported node {} is back online.", sender.id.view(), entry.id.view()));
    }
  }
  heard.named_at = now;

  // Adopt the gossiped pong time of a healthy node, which saves a ping. A node marked FAIL must answer this
  // node directly.
  if (!failing) drop_old_fail_reports(heard, now, settings_.node_timeout);
  if (!failing && !topology_.node(index).has_failed() && !heard.ping_pending() &&
      count_fail_reports(heard, topology_, now, settings_.node_timeout) == 0) {
    const auto ago = arrival.now.wall - UnixMillis{std::int64_t{entry.pong_received_seconds} * 1000};
    const MonoTime pong = now - ago;
    if (ago >= -kClockTolerance && pong > heard.pong_received && pong != MonoTime{})
      heard.pong_received = pong;
  }
}

void FailureDetector::suspect(NodeIndex index, Now now) {
  SKEIN_ASSERT(is_silent(health(index), now.mono, settings_.node_timeout));
  const Node& node = topology_.node(index);
  if (node.is_flagged()) return;
  log(EventLevel::kDebug, fmt::format("*** NODE {} possibly failing", node.id.view()));
  uses_.rows.set_suspected(index, true);
  mark_failed_if_agreed(index, now.mono);
  uses_.news.spread_pfail(index, now);
}

void FailureDetector::mark_failed_if_agreed(NodeIndex index, MonoTime now) {
  const auto is_agreed = [&](std::size_t reports) {
    return judge_fail(topology_, index, reports) == FailVerdict::kFail;
  };
  if (const insync::Record* record = uses_.quorum.record()) {
    if (!uses_.quorum.agrees_on_failure(*record, index, now)) return;
  } else {
    // Counting only the valid failure reports is slower, so return early if even the total number of reports
    // is below the quorum.
    if (!is_agreed(health(index).reports.size())) return;
    if (!is_agreed(count_fail_reports(health(index), topology_, now, settings_.node_timeout))) return;
  }
  log(EventLevel::kNotice,
      fmt::format("Marking node {} as failing (quorum reached).", topology_.node(index).label()));
  SKEIN_ASSERT(index != kSelf && topology_.node(index).is_suspected());
  uses_.rows.mark_failed(index, now);
  uses_.heartbeats.broadcast_fail(index, now);
}

void FailureDetector::clear_fail_if_due(NodeIndex index, MonoTime now) {
  const Node& node = topology_.node(index);
  // FAIL stays on a primary to give an election time, which a shard with `cluster-quorum nodes` does not
  // hold.
  const insync::Record* record = uses_.records.record_of(node.id);
  const auto& status = uses_.reports.peer(node.id).status;
  const bool serves_again = failover_mode(record) == FailoverMode::kRecord && status &&
                            record->primary() == insync::Member{node.id, status->incarnation};
  if (!may_clear_fail(node, health(index), now, settings_.node_timeout) && !serves_again) return;
  log(EventLevel::kNotice,
      node.is_voter()
          ? fmt::format("Clear FAIL state for node {}: is reachable again and nobody is serving its "
                        "slots after some time.",
                        node.label())
          : fmt::format("Clear FAIL state for node {}:{} is reachable again.", node.label(),
                        node.is_replica() ? "replica" : "master without slots"));
  uses_.rows.clear_fail(index);
}

}  // namespace skein::member
