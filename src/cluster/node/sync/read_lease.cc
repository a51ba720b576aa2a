#include "read_lease.h"

#include <skein/base/assert.h>
#include <algorithm>
#include <utility>

namespace skein::member {

namespace {

// The lease is renewed for this long after the last command.
constexpr seconds kLeaseIdleTime{2};
constexpr seconds kLeaseOverdueTime{1};
// Commands are refused after the node timeout, but not before this.
constexpr milliseconds kMinLeaseWaitLimit{2000};
// After this many unanswered pings, a node gets only one per interval, so that they do not pile up.
constexpr int kMaxUnansweredLeasePings = 8;
constexpr seconds kSilentLeasePingInterval{1};

}  // namespace

const ReadLease::Exchange& ReadLease::exchange_with(const NodeId& node) const {
  static const Exchange kNotAsked;
  const auto found = exchanges_.find(node);
  return found == exchanges_.end() ? kNotAsked : found->second;
}

void ReadLease::on_heartbeat(const Arrival& arrival) {
  const auto found = exchanges_.find(arrival.packet.sender);
  if (found == exchanges_.end()) return;
  const PeerReports::Peer& sender = std::as_const(uses_.reports).peer(arrival.packet.sender);
  if (!sender.status || !sender.lease.answer) return;
  const insync::LeaseAnswer& answer = *sender.lease.answer;
  const MonoTime sent{nanoseconds{answer.request.sent}};
  Exchange& exchange = found->second;
  if (answer.request.term != term_ || sent <= exchange.answered || sent > asked_at_) return;
  exchange.answered = sent;
  exchange.unanswered = 0;
  if (answer.is_confirmed) exchange.confirmed = sent;
  if (!answer.is_granted) return;
  exchange.granted = sent;
  exchange.grantor = sender.status->incarnation;
}

MonoTime ReadLease::granted_until(const insync::Member& member) const {
  const Exchange& exchange = exchange_with(member.node);
  if (exchange.grantor != member.incarnation) return {};
  return exchange.granted > given_up_at_ ? exchange.granted + kReadLeaseTime : exchange.granted;
}

// Returns the latest time at which a quorum of the acceptors knew no successor to the record (rule L5).
MonoTime ReadLease::confirmed_until(MonoTime now) const {
  const insync::Record& record = *uses_.records.record();
  const MonoTime own = uses_.record_votes.knows_no_successor(record.id) ? now : MonoTime{};
  const auto confirmed = [&](const NodeId& id) {
    return id == self().id ? own : exchange_with(id).confirmed;
  };
  MonoTime latest{};
  for (const NodeId& acceptor : record.acceptors) {
    const MonoTime time = confirmed(acceptor);
    if (time > latest && record.is_quorum([&](const NodeId& id) { return confirmed(id) >= time; }))
      latest = time;
  }
  return latest;
}

MonoTime ReadLease::compute_end(MonoTime now) const {
  if (term_ == 0) return uses_.records.is_fenced() ? MonoTime{} : MonoTime::max();
  if (uses_.grants.awaits_predecessor()) return {};
  // If a sole member is also the only acceptor, its record cannot change without its knowledge.
  const insync::Record& record = *uses_.records.record();
  if (record.members.size() == 1 && uses_.records.mode() != FailoverMode::kRecord) return MonoTime::max();
  MonoTime end = MonoTime::max();
  uses_.in_sync.for_each_awaited(
      [&](const insync::Member& member) { end = std::min(end, granted_until(member)); });
  return now < end ? end : std::max(end, confirmed_until(now));
}

milliseconds ReadLease::waited() const {
  return kClusterTick * static_cast<std::int64_t>(wait_ ? shared_.ticks - wait_->first_tick : 0);
}

bool ReadLease::may_ask() const {
  return term_ != 0 && !uses_.grants.awaits_predecessor() && status_.end != MonoTime::max();
}

void ReadLease::update(Now now) {
  const insync::Term term = uses_.records.leads() && self().is_primary() ? uses_.records.record()->term : 0;
  if (std::exchange(term_, term) != term) {
    for (const auto& entry : std::exchange(exchanges_, {}))
      uses_.reports.peer(entry.first).lease_to_send.request.reset();
    wait_.reset();
    gives_up_ = false;
  }
  // In a manual failover this node gives its lease up, so that its successor need not wait.
  if (may_ask() && gives_up_ != uses_.mf_state.is_yielding()) ask(now);
  status_.end = compute_end(now.mono);
  // Rules L2 and L5: a lease counts from its request. Rule L3: there is none before the predecessor's has
  // ended.
  SKEIN_ASSERT(status_.end == MonoTime::max() ||
               status_.end <= std::max(now.mono, asked_at_ + kReadLeaseTime));
  SKEIN_ASSERT(term_ == 0 || !uses_.grants.awaits_predecessor() || status_.end == MonoTime{});

  if (wait_ && wait_->arrived < status_.end) wait_.reset();
  if (!wait_ && last_arrival_ && *last_arrival_ >= status_.end) wait_ = {*last_arrival_, shared_.ticks};
  // Commands that arrive while a request is under way share the next one.
  if (wait_ && may_ask() && (status_.end >= asked_at_ || asked_acceptors_of_ != uses_.records.record()->id))
    ask(now);
  status_.refuses = uses_.in_sync.refuses_clients(now.mono) ||
                    (term_ != 0 && waited() > std::max(settings_.node_timeout, kMinLeaseWaitLimit));
}

void ReadLease::on_tick(Now now) {
  if (!wait_ && last_arrival_ && now.mono - *last_arrival_ > kLeaseIdleTime) last_arrival_.reset();
  if (last_arrival_ && may_ask() && now.mono - asked_at_ >= kClusterTick / 2) ask(now);
  std::erase_if(exchanges_, [&](const auto& entry) { return topology_.find(entry.first).is_none(); });
}

ReadVerdict ReadLease::admit(MonoTime arrived, Now now) {
  last_arrival_ = std::max(last_arrival_.value_or(arrived), arrived);
  if (arrived >= status_.end && !wait_) update(now);
  if (arrived < status_.end) return ReadVerdict::kRun;
  return status_.refuses ? ReadVerdict::kRefuse : ReadVerdict::kWait;
}

void ReadLease::ask(Now now) {
  asked_at_ = std::max(now.mono, asked_at_ + nanoseconds{1});
  gives_up_ = uses_.mf_state.is_yielding();
  if (gives_up_) given_up_at_ = asked_at_;
  uses_.in_sync.for_each_awaited([&](const insync::Member& member) { send_request(member.node, now); });
  asked_acceptors_of_ = {};
  if (!wait_) return;
  asked_acceptors_of_ = uses_.records.record()->id;
  for (const NodeId& acceptor : uses_.records.record()->acceptors) send_request(acceptor, now);
}

// If no ping is sent here, the request leaves with the next regular heartbeat.
void ReadLease::send_request(const NodeId& node, Now now) {
  const NodeIndex index = topology_.find(node);
  if (index.is_none() || index == kSelf) return;
  uses_.reports.peer(node).lease_to_send.request = {term_, asked_at_.time_since_epoch().count(), gives_up_};
  Exchange& exchange = exchanges_[node];
  if (!links(index).can_send() || exchange.asked == asked_at_) return;
  if (const LinkId link = links(index).sending(); std::exchange(exchange.link, link) != link)
    exchange.unanswered = 0;
  if (exchange.unanswered >= kMaxUnansweredLeasePings && now.mono - exchange.asked < kSilentLeasePingInterval)
    return;
  exchange.asked = asked_at_;
  ++exchange.unanswered;
  uses_.heartbeats.send_gossip(MessageType::kPing, index, {}, now);
}

std::string_view ReadLease::state_name() const {
  if (status_.refuses) return "refusing";
  if (status_.end == MonoTime::max()) return "not-needed";
  if (wait_ || !may_ask()) return "waiting";
  return last_arrival_ ? "held" : "idle";
}

std::vector<NodeId> ReadLease::find_overdue_nodes() const {
  std::vector<NodeId> overdue;
  if (!may_ask() || waited() <= kLeaseOverdueTime) return overdue;
  const auto check = [&](const NodeId& node, MonoTime until) {
    if (until <= wait_->arrived && node != self().id && std::ranges::find(overdue, node) == overdue.end())
      overdue.push_back(node);
  };
  uses_.in_sync.for_each_awaited(
      [&](const insync::Member& member) { check(member.node, granted_until(member)); });
  for (const NodeId& acceptor : uses_.records.record()->acceptors)
    check(acceptor, exchange_with(acceptor).confirmed);
  return overdue;
}

}  // namespace skein::member
