#include "sync/path_check.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include <skein/cluster/gossip/hosts.h>
#include <skein/cluster/topology/placement_rule.h>

namespace skein::member {

namespace {

constexpr std::size_t kMaxObservers = 3;
constexpr milliseconds kPathCheckInterval{1000};
constexpr milliseconds kOverdueVerdict{1000};
// After packet loss has ended, the member gets this long to retransmit or to reconnect.
constexpr milliseconds kTimeToCatchUp{3000};
// A member that has not taken over within the node timeout and this time is removed after all. It is long
// because the primary's own report has to get through the packet loss.
constexpr seconds kLongestPathWait{30};

}  // namespace

// A check goes on when the member has caught up, if the member was due for removal and this node has not been
// cleared. Under packet loss, the member would otherwise catch up before most verdicts arrive.
std::optional<NodeId> PathCheck::choose_other(const std::optional<Suspect>& suspect) const {
  if (suspect) return suspect->node;
  const ShardRecords& records = uses_.records;
  if (!records.is_synchronous()) return std::nullopt;
  if (!records.leads())
    return loses_packets_ ? std::optional(records.record()->primary().node) : std::nullopt;
  return loses_packets_ || (due_since_ && verdict_ == insync::PathVerdict::kUnknown) ? other_ : std::nullopt;
}

void PathCheck::update(const std::optional<Suspect>& suspect, Now now) {
  using enum insync::PathVerdict;
  if (const auto other = choose_other(suspect); std::exchange(other_, other) != other) {
    withdraw_request();
    verdict_ = kUnknown;
    due_since_.reset();
    has_given_up_ = false;
  }
  if (!other_) {
    loses_packets_ = allows_removal_ = false;
    return;
  }
  const NodeId other = *other_;
  if (suspect && suspect->is_due && !due_since_) due_since_ = now.mono;
  read_answers();
  const bool repeats = verdict_ == kOnlyAskerFails && now.mono >= asked_at_ + kPathCheckInterval;
  if (asked_.empty() && (verdict_ == kUnknown || repeats)) {
    ask(other, now);
  } else if (!asked_.empty() && std::exchange(extended_in_tick_, shared_.ticks) != shared_.ticks) {
    add_observers(other, now);
  }
  apply_verdict(now.mono);
}

void PathCheck::apply_verdict(MonoTime now) {
  using enum insync::PathVerdict;
  const bool is_cleared = verdict_ != kUnknown && verdict_ != kOnlyAskerFails;
  if (verdict_ == kOnlyAskerFails && due_since_) loses_packets_ = true;
  if (is_cleared && std::exchange(loses_packets_, false) && verdict_ == kAskerAnswers) cleared_at_ = now;
  const milliseconds limit = settings_.node_timeout + kLongestPathWait;
  if (!is_cleared && due_since_ && now - *due_since_ > limit && uses_.records.leads() &&
      !std::exchange(has_given_up_, true)) {
    log(EventLevel::kWarning,
        fmt::format(
            "No replica has taken over within {} s, so this primary may now remove its last replica on "
            "another host from the in-sync set. Check this node's network: if its host fails after that, "
            "the shard stays down until it returns",
            limit / seconds{1}));
  }
  const bool may_catch_up = cleared_at_ != MonoTime{} && now < cleared_at_ + kTimeToCatchUp;
  allows_removal_ = (is_cleared && !may_catch_up) || has_given_up_;
}

// Only FAIL rules a node out. This node's own suspicions and failed reconnects may be due to its packet loss.
bool PathCheck::can_answer(const NodeId& node) const {
  const PeerReports& reports = uses_.reports;
  const NodeIndex index = topology_.find(node);
  const auto& status = reports.peer(node).status;
  return !index.is_none() && !topology_.node(index).has_failed() && !reports.is_stopping(node) && status &&
         status->yours.shard == uses_.records.record()->id.shard;
}

// Returns nodes that share a host with neither this node nor `other`. Those in a third zone are preferred,
// because the fault may affect a whole zone.
std::vector<NodeId> PathCheck::choose_observers(const NodeId& other) const {
  const NodeIndex other_index = topology_.find(other);
  if (other_index.is_none() || other_index == kSelf) return {};
  const std::vector<Location> locations = HostNames(topology_, health_).locations();
  std::vector<std::tuple<int, bool, NodeId>> ranked;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    const int overlap =
        std::max(placement::risk_of_pair(locations[index.value], locations[kSelf.value]),
                 placement::risk_of_pair(locations[index.value], locations[other_index.value]));
    if (overlap < placement::kOneHost && can_answer(node.id))
      ranked.emplace_back(overlap, conditions_.is_unreachable(node.id), node.id);
  });
  std::ranges::sort(ranked);
  std::vector<NodeId> observers;
  for (const auto& [overlap, is_unreachable, id] : ranked) {
    if (observers.size() < kMaxObservers && overlap == std::get<0>(ranked.front())) observers.push_back(id);
  }
  return observers;
}

void PathCheck::ask(const NodeId& other, Now now) {
  asked_at_ = now.mono;
  request_ = random_.next() | 1;
  add_observers(other, now);
  if (asked_.empty()) verdict_ = insync::PathVerdict::kOtherFails;
}

// The nodes that were asked first may have failed, while others have only just learned of this shard.
void PathCheck::add_observers(const NodeId& other, Now now) {
  for (const NodeId& id : choose_observers(other)) {
    if (std::ranges::count(asked_, id) > 0) continue;
    asked_.push_back(id);
    uses_.reports.peer(id).links_to_send.request = insync::PathRequest{request_, other};
    uses_.proposals.ping(topology_.find(id), now);
  }
}

void PathCheck::read_answers() {
  for (const NodeId& id : asked_) {
    const insync::LinkReport& report = uses_.reports.links_of(id);
    if (report.answered != request_) continue;
    // A verdict that this release does not know, or none, must not keep the member or repeat the request.
    verdict_ =
        report.verdict == insync::PathVerdict::kUnknown ? insync::PathVerdict::kOtherFails : report.verdict;
    return withdraw_request();
  }
  if (std::ranges::none_of(asked_, [&](const NodeId& id) { return can_answer(id); })) withdraw_request();
}

void PathCheck::withdraw_request() {
  for (const NodeId& id : std::exchange(asked_, {})) uses_.reports.peer(id).links_to_send.request.reset();
}

std::vector<NodeId> PathCheck::find_overdue_nodes() const {
  const bool is_overdue = verdict_ == insync::PathVerdict::kUnknown && !has_given_up_ && due_since_ &&
                          shared_.last_tick - *due_since_ > kOverdueVerdict;
  return is_overdue ? asked_ : std::vector<NodeId>{};
}

}  // namespace skein::member
