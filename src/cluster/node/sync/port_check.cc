#include "sync/port_check.h"

#include <algorithm>
#include <utility>

namespace skein::member {

namespace {

constexpr milliseconds kMinProbeLimit{300};
constexpr milliseconds kMaxProbeLimit{1000};
constexpr milliseconds kProbeAnswerTime{300};
constexpr milliseconds kProbeInterval{500};

}  // namespace

milliseconds PortCheck::probe_limit() const {
  return std::clamp(settings_.node_timeout / 2, kMinProbeLimit, kMaxProbeLimit);
}

void PortCheck::update(bool has_lost_members, Now now) {
  if (!asked_.empty()) return count_answers(now.mono);
  if (!has_lost_members) lost_since_.reset();
  is_blocked_ = is_blocked_ && uses_.records.is_synchronous();
  if (now.mono < asked_at_ + kProbeInterval) return;
  // A port that was found open is not checked again until the members have been heard.
  if (is_blocked_ || (has_lost_members && has_running_member(now) && asked_at_ < *lost_since_)) ask(now);
}

// Members that have failed explain the silence, so the port is suspected only if one still answers on the
// bus.
bool PortCheck::has_running_member(Now now) {
  const auto& members = uses_.records.record()->members;
  if (!lost_since_) {
    lost_since_ = now.mono;
    for (const insync::Member& member : members) uses_.proposals.ping(topology_.find(member.node), now);
  }
  return std::ranges::any_of(members, [&](const insync::Member& member) {
    const NodeIndex index = topology_.find(member.node);
    return !index.is_none() && index != kSelf && health(index).pong_received >= *lost_since_ &&
           !uses_.records.has_restarted(member) && !uses_.reports.is_stopping(member.node);
  });
}

void PortCheck::ask(Now now) {
  asked_at_ = now.mono;
  request_ = random_.next() | 1;
  const insync::Record& record = *uses_.records.record();
  each_other([&](NodeIndex index) {
    const NodeId& id = topology_.node(index).id;
    if ((!record.has_acceptor(id) && !uses_.records.is_in_shard(id)) || !uses_.reports.peer(id).status ||
        conditions_.is_unreachable(id))
      return;
    asked_.push_back(id);
    uses_.reports.peer(id).health_to_send.asks_probe = request_;
    uses_.proposals.ping(index, now);
  });
}

void PortCheck::count_answers(MonoTime now) {
  std::size_t open = 0;
  std::size_t blocked = 0;
  for (const NodeId& id : asked_) {
    if (const auto& report = uses_.reports.peer(id).health; report.probed == request_)
      ++(report.was_port_open ? open : blocked);
  }
  const bool is_complete =
      open + blocked == asked_.size() || now > asked_at_ + probe_limit() + kProbeAnswerTime;
  if (!is_complete && 2 * open < asked_.size()) return;
  // One node's failure to connect may be that node's own fault.
  if (open > 0 || blocked > 1) is_blocked_ = blocked > open;
  for (const NodeId& id : std::exchange(asked_, {})) uses_.reports.peer(id).health_to_send.asks_probe = 0;
}

void PortCheck::on_heartbeat(const Arrival& arrival) {
  if (arrival.packet.sync.empty()) return;
  const Node& node = topology_.node(arrival.sender);
  PeerReports::Peer& sender = uses_.reports.peer(node.id);
  const std::uint64_t request = sender.health.asks_probe;
  if (request == 0 || request == sender.started_probe || !node.address.is_known() ||
      arrival.now.mono < sender.probed_at + kProbeInterval / 2)
    return;
  sender.started_probe = request;
  sender.probed_at = arrival.now.mono;
  outbox_.push(ProbePort{node.id, request, node.address.ip,
                         node.address.port_for(settings_.replication_port_kind()), probe_limit()});
}

void PortCheck::on_probed(const ProbedPort& result, Now now) {
  insync::HealthReport& report = uses_.reports.peer(result.node).health_to_send;
  report.probed = result.request;
  report.was_port_open = result.is_open;
  uses_.proposals.ping(topology_.find(result.node), now);
}

}  // namespace skein::member
