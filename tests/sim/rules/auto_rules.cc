#include "rules/auto_rules.h"

#include <algorithm>

#include "machines/host.h"

namespace skein::sim {

void AutoRules::after_step(const Host& host) {
  if (!host.settings().requires_sync()) not_always_strict_.insert(&host);
  has_had_redis_ = has_had_redis_ || host.runs_redis();
  has_had_unsuitable_node_ = has_had_unsuitable_node_ || host.settings().sync_replication == SyncMode::kNo ||
                             host.is_writable() || host.is_far();
}

milliseconds AutoRules::long_wait(const Host& host) {
  return (2 * host.settings().node_timeout) + seconds{10};
}

void AutoRules::observe(const Host& host, bool has_slow_path) {
  // A process that has only ever had slow answers from a replica takes it for a far one.
  has_had_unsuitable_node_ = has_had_unsuitable_node_ || has_slow_path || host.has_disk_fault();
  if (!host.is_up()) return;
  const Process process{&host, host.starts()};
  const MonoTime now = host.now().mono;
  MonoTime& since = majority_since_.try_emplace(process, now).first->second;
  const Topology& topology = host.node().topology();
  if (2 * topology.census().reachable_voters <= topology.voter_count()) since = now;
  // The second covers the intervals between the observations.
  if (now - since >= long_wait(host) - seconds{1}) had_long_majority_.insert(process);
}

// nodes.conf does not keep the settings of other nodes, so a process knows only those that it has heard.
bool AutoRules::is_strict(const Host& host, const insync::Record& record) const {
  return host.settings().requires_sync() || record.claim.has_value() ||
         std::ranges::any_of(record.members, [&](const insync::Member& member) {
           const Host* const other = cluster_.hosts().at(member.node);
           return !not_always_strict_.contains(other) && cluster_.recoveries().has_heard(host, *other);
         });
}

bool AutoRules::may_give_up(const Host& winner, const insync::Record& record) const {
  return !is_strict(winner, record) && had_long_majority_.contains({&winner, winner.starts()});
}

void AutoRules::check_turned_off(const insync::Record& record) {
  journal_.count(EventKind::kTurnedOff);
  if (!has_had_unsuitable_node_) {
    journal_.violation(cluster_.hosts().at(record.primary().node)->name() +
                       " turns its shard off although no node objects");
  }
}

void AutoRules::check_ended_series(const Host& host, const insync::Record& ended, const insync::RecordId& id,
                                   bool is_left_alone) {
  journal_.count(EventKind::kSeriesEnded);
  exits_.push_back(id);
  if (is_strict(host, ended)) journal_.violation(host.name() + " ends the series of a strict shard");
  const auto has_answered = [&](const NodeId& node) {
    const Host& acceptor = *cluster_.hosts().at(node);
    return &acceptor == &host ||
           cluster_.recoveries().longest_silence(host, acceptor) < host.settings().node_timeout * 9 / 10;
  };
  const bool is_owner_without_quorum = host.node().topology().self().is_voter() &&
                                       ended.primary() != host.node().sync.sync_identity() &&
                                       !ended.is_quorum(has_answered);
  if (ended.members.size() > 1 && !has_had_redis_ && !is_owner_without_quorum && !is_left_alone)
    journal_.violation(host.name() + " ends a series whose record has several members");
  if (host.node().views.sync_info().possible_losses == 0)
    journal_.violation(host.name() + " ends a series without reporting a possible loss");
}

}  // namespace skein::sim
