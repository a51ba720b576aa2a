// Protects the replicas of a primary that crashed and restarted from an old save. If the primary returns
// before it is marked FAIL, the replicas would full-sync from it and lose every write since that save. So the
// primary sends its replication position in its pings and refuses clients until the replicas have answered.
// If a replica has newer data, the primary asks the most up-to-date one to take over (failover_offers.cc).
#include <fmt/format.h>

#include <algorithm>

#include <skein/cluster/node/doctor/doctor.h>

#include "restart_guard.h"
#include "state/decisions.h"
#include "state/guard_state.h"
#include "state/shard_records.h"

namespace skein::member {

namespace {

// How long to wait for the replicas' answers. A replica that is running and could request a full sync also
// connects to the cluster bus within this time.
constexpr milliseconds kAnswerLimit{2000};

}  // namespace

void RestartGuard::compare_data(const DataPosition& place, Now now) {
  has_loaded_ = true;
  if (self().is_primary()) uses_.records.set_loaded_position(place);
  is_deferred_ = uses_.records.is_on();
  if (is_deferred_) return;
  if (!self().is_voter() || uses_.guard_state.is_active()) return;
  if (topology_.replicas_of(kSelf).empty() && !waits_for_unheard()) return;
  uses_.guard_state.set_position(place);
  compared_at_ = now.mono;
  asked_at_ = {};
  first_asked_.clear();
  reports_.clear();
}

bool RestartGuard::is_replica_ahead() const {
  return std::any_of(reports_.begin(), reports_.end(), [](const Report& report) { return report.is_ahead; });
}

// Returns whether this restarted primary must wait for a node that may belong to its shard to report its
// role. The shard's previous primary and that node's replicas are awaited until they replicate from this
// node. They are then asked about their data like any replica. The wait for a node also ends if it is, or
// replicates from, a primary with a valid slot claim.
bool RestartGuard::waits_for_unheard() const {
  bool waits = false;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (!may_be_of_shard(index)) return;
    const NodeIndex primary = node.is_primary() ? index : node.primary;
    const bool has_final_role =
        primary == kSelf || (topology_.node(primary).is_primary() && links(primary).claim_stamp != 0);
    waits = waits || !has_final_role || health_.at(index).data_received <= shared_.started;
  });
  return waits;
}

bool RestartGuard::has_compared(NodeIndex replica) const {
  const auto report = std::ranges::find(reports_, topology_.node(replica).id, &Report::replica);
  return report != reports_.end() && report->has_compared;
}

// Returns whether to wait for a replica that is loading a file, which may be the shard's newest. After
// CautiousStart::longest_wait, the wait continues only if the replica has already loaded more keys than any
// other node of the shard has.
bool RestartGuard::waits_for_load(MonoTime now) const {
  if (shared_.state == ClusterState::kOk) return false;
  std::uint64_t most_keys = keys_.total_keys();
  std::optional<std::uint64_t> loading_keys;
  for (const Report& report : reports_) {
    const NodeIndex index = topology_.find(report.replica);
    if (!report.held || index.is_none() || topology_.node(index).primary != kSelf ||
        now - health_.at(index).data_received > settings_.node_timeout)
      continue;
    // Do not wait if a replica kept running with its data in memory, because that data is preferred to any
    // file.
    if (report.held->is_whole && report.held->is_current) return false;
    if (report.held->is_whole) most_keys = std::max(most_keys, report.held->keys);
    if (report.held->is_loading) loading_keys = std::max(loading_keys.value_or(0), report.held->keys);
  }
  return loading_keys && (*loading_keys > most_keys ||
                          now - compared_at_ < CautiousStart::longest_wait(settings_.node_timeout));
}

// Returns whether to keep waiting for replicas to report if they have newer data. A replica that is known to
// be running gets longer than kAnswerLimit, because a slow disk or a stall at either end can delay the
// question or the answer. The longer wait ends when the replica is silent for a node timeout, or when it
// answers a later ping without describing its data, as older versions do.
bool RestartGuard::waits_for_answers(MonoTime now) const {
  const MonoTime limit = compared_at_ + kAnswerLimit;
  if ((now < limit && waits_for_unheard()) || waits_for_load(now)) return true;
  const bool may_extend = shared_.state != ClusterState::kOk &&
                          now - compared_at_ < CautiousStart::longest_wait(settings_.node_timeout);
  return std::ranges::any_of(topology_.replicas_of(kSelf), [&](NodeIndex replica) {
    const Node& node = topology_.node(replica);
    const bool was_heard = health_.at(replica).data_received > shared_.started;
    // Do not wait for a Redis replica, which cannot report whether it has newer data.
    if (was_heard && !health_.at(replica).marks_packets) return false;
    if (has_compared(replica)) return false;
    const auto asked = first_asked_.find(node.id);
    const bool ignores_question =
        !settings_.mark_packets ||
        (asked != first_asked_.end() && lease_.answered(replica) >= std::max(limit, asked->second));
    const bool is_running = was_heard && now - health_.at(replica).data_received <= settings_.node_timeout;
    return now < limit || (may_extend && is_running && !ignores_question);
  });
}

bool RestartGuard::is_comparing(MonoTime now) const {
  return uses_.guard_state.has_position() && !uses_.guard_state.is_active() &&
         (is_replica_ahead() || waits_for_answers(now));
}

bool RestartGuard::refuses_replicas() const {
  return uses_.guard_state.is_active() || is_comparing(shared_.last_tick);
}

void RestartGuard::update_comparison(Now now) {
  if (!uses_.guard_state.has_position()) return;
  const bool waits = waits_for_answers(now.mono);
  if (self().is_voter() && !waits && is_replica_ahead()) return on_old_data(now);
  if (waits && now.mono - compared_at_ >= kAnswerLimit && logged_at_ <= compared_at_) {
    logged_at_ = now.mono;
    uses_.decisions.decide(
        EventLevel::kWarning, name_of(CautionVerdict::kHoldBack),
        waits_for_load(now.mono)
            ? kLoadWarning
            : "A running replica has not yet reported whether it has newer data. Refusing clients until it does, or is silent for the node timeout. Check the network and the disks of both nodes",
        now);
  }
  // Stop comparing once this node serves clients, because it then has writes that no replica has.
  if (!self().is_voter() || (!waits && shared_.state == ClusterState::kOk)) {
    uses_.guard_state.set_position(std::nullopt);
    reports_.clear();
  } else {
    ask_replicas(now);
  }
}

bool RestartGuard::has_missed_replica() const {
  if (!uses_.guard_state.has_position() || !self().is_voter() || !settings_.mark_packets) return false;
  return waits_for_unheard() || !std::ranges::all_of(topology_.replicas_of(kSelf), [&](NodeIndex replica) {
           return has_compared(replica);
         });
}

// Records this primary's replication IDs, from the first time that it serves clients without having heard
// from every replica. No later ID may be left out, or an up-to-date replica would count as diverged.
void RestartGuard::update_served_ids() {
  const bool serves = shared_.state == ClusterState::kOk;
  if (served_ids_.entries().empty() && !(serves && has_missed_replica())) return;
  if (!self().is_primary()) {
    served_ids_ = {};
    return save_lazily();
  }
  if (!has_loaded_ || data_.is_loading) return;
  if (served_ids_.add({data_.replication_id})) save_lazily();
  if (serves &&
      served_ids_.on_serving(data_.replication_id, data_.offset, data_.last_write.value_or(data_.offset)))
    save_lazily();
}

void RestartGuard::on_old_data(Now now) {
  const auto ahead =
      std::find_if(reports_.begin(), reports_.end(), [](const Report& report) { return report.is_ahead; });
  const NodeIndex replica = topology_.find(ahead->replica);
  if (replica.is_none()) {
    reports_.erase(ahead);
    return;
  }
  uses_.decisions.decide(
      EventLevel::kWarning, name_of(CautionVerdict::kHoldBack),
      fmt::format(
          "This node loaded older data than its replica {} has. Refusing clients and asking a replica to take over. To use the older data instead, run CLUSTER RESET on that replica",
          name_node(topology_.node(replica))),
      now);
  // Backdate the restart guard to the start of the comparison. Only replicas heard since the guard began can
  // be asked to take over, and those that have already answered must qualify.
  uses_.guard_state.start().begin({}, compared_at_);
  uses_.guard_state.start().speak_again();
  offered_to_ = {};
  copies_from_ = {};
  rejoined_at_ = logged_at_ = now.mono;
}

std::string RestartGuard::old_data_warning() const {
  return fmt::format(
      "A replica with newer data has not responded for {} ms: this node now serves its slots with the OLD data. When the replica returns, it will resync and lose the newer data. To keep that data, stop this node before starting the replica",
      CautiousStart::longest_wait(settings_.node_timeout).count());
}

}  // namespace skein::member
