#include "rules/promotion_rules.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "machines/host.h"

namespace skein::sim {

void PromotionRules::observe(const Network& network) {
  const WorldTime now = queue_.now();
  for (const auto& path : network.faulty_paths()) network_faults_[path] = now;
  for (auto& [host, state] : states_) {
    if (!host->is_running() || host->is_loading() || host->is_shutting_down() || host->has_disk_fault())
      state.unfit_at = now;
    if (!host->is_up()) continue;
    if (state.is_current) state.current_at = now;
    if (const std::pair seen(host->data().data().offset(), host->followed());
        std::exchange(state.seen, seen) != seen)
      state.changed_at = now;
    const Topology& topology = host->node().topology();
    if (topology.self().primary.is_none() || !topology.node(topology.self().primary).has_failed())
      state.primary_up_at = now;
  }
}

void PromotionRules::on_started(const Host& host) {
  State& state = states_[&host];
  state.is_current = state.has_served_full_sync = false;
  state.unfit_at = queue_.now();
}

void PromotionRules::on_synced(const Host& replica, const Host& source) {
  State& state = states_[&replica];
  // A restarted node that has refused all syncs so far has sent this one from its earlier process.
  const bool is_from_earlier_process =
      source.is_up() && source.node().recovery.refuses_replicas() && !states_[&source].has_served_full_sync;
  state.source = {&source, source.starts() - (is_from_earlier_process ? 1 : 0)};
  state.is_current = true;
  state.current_at = queue_.now();
}

void PromotionRules::on_replaced(const Host& primary, const Host& successor, bool has_consented,
                                 bool is_recovery) {
  states_[&successor].is_current = false;
  states_[&successor].unfit_at = queue_.now();
  states_[&primary].is_current = has_consented && !is_recovery;
  // A primary that has never synced from any node holds the data of this shard too.
  if (states_[&primary].source.first == nullptr) states_[&primary].source = {&successor, 0};
  for (auto& [host, state] : states_) {
    if (is_recovery && state.source == std::pair(&primary, primary.starts())) state.is_current = false;
  }
}

std::size_t PromotionRules::count_extra_writes(const Host& holder, const Host& other, const Host& winner,
                                               bool includes_abandoned) const {
  const WriteLedger::Set held = ledger_.held_in(holder.data().data());
  const WriteLedger::Set shared = ledger_.held_in(other.data().data());
  std::size_t count = 0;
  for (KeyValue value = 1; value <= ledger_.last(); ++value) {
    const WriteLedger::Write& write = ledger_.at(value);
    if (!held[value] || shared[value] || !write.is_acknowledged ||
        (!includes_abandoned && !write.exemption.empty()))
      continue;
    // MIGRATE deletes keys, so in a slot that an operator has opened, the older dataset can have more.
    if (winner.node().topology().owner(write.slot) == kSelf && !cluster_.operated().contains(write.slot))
      ++count;
  }
  return count;
}

bool PromotionRules::is_ahead(const Host& other, const Host& winner) const {
  return count_extra_writes(other, winner, winner, false) > 0 &&
         count_extra_writes(winner, other, winner, false) == 0;
}

bool PromotionRules::needs_no_sync(const Host& winner) const {
  if (winner.settings().replica_validity_factor == 0) return true;
  const WorldTime since = states_.at(&winner).primary_up_at - winner.settings().node_timeout - seconds{1};
  return std::ranges::any_of(states_, [&](const auto& entry) {
    const auto& [sibling, state] = entry;
    return sibling != &winner && state.current_at > since &&
           (sibling->followed() == winner.followed() || state.changed_at > since) &&
           state.source.first != nullptr &&
           cluster_.place_of(state.source.first->node_id()) == cluster_.place_of(winner.followed()) &&
           sibling->node_id() != winner.followed() && !is_ahead(*sibling, winner);
  });
}

bool PromotionRules::may_lack_writes(const Host& winner) const {
  return states_.at(&winner).is_current || needs_no_sync(winner);
}

bool PromotionRules::could_have_won(const Host& other, const Host& winner) const {
  const WorldTime begun = states_.at(&winner).primary_up_at - seconds{1};
  const Topology& topology = winner.node().topology();
  if (!other.is_running() || other.followed() != winner.followed() || other.settings().replica_no_failover ||
      states_.at(&other).changed_at > begun + milliseconds{750})
    return false;
  // `changed_at` does not show a change since the last observation.
  if (states_.at(&other).seen.first != other.data().data().offset()) return false;
  // A replica that has not synced is not allowed to take over during a slot migration.
  const bool may_be_migrating =
      cluster_.migrations().is_in_use() || !topology.migrating().empty() || !topology.importing().empty();
  if (!states_.at(&other).is_current && (may_be_migrating || !winner.settings().mark_packets)) return false;

  std::set<MachineId> involved;
  for (const auto& [id, host] : cluster_.hosts()) {
    const NodeIndex index = topology.find(id);
    if (host != &other && (index.is_none() || !topology.node(index).is_voter())) continue;
    if (!host->is_running() || host->has_disk_fault() || states_.at(host).unfit_at > begun) return false;
    involved.insert(host->machine());
  }
  // After a network fault, the nodes need up to a node timeout to replace their links.
  return std::ranges::none_of(network_faults_, [&](const auto& fault) {
    return involved.contains(fault.first.first) && involved.contains(fault.first.second) &&
           fault.second > begun - winner.settings().node_timeout;
  });
}

void PromotionRules::check_election(const Host& winner, const Host& failed) {
  if (!may_lack_writes(winner)) {
    if (const std::size_t missing = count_extra_writes(failed, winner, winner, true); missing > 0) {
      journal_.miss(fmt::format("{} is elected before it has synced, without {} acknowledged writes of {}",
                                winner.name(), missing, failed.name()));
    }
  }
  for (const auto& [id, other] : cluster_.hosts()) {
    if (other == &winner || !could_have_won(*other, winner) || !is_ahead(*other, winner)) continue;
    journal_.miss(fmt::format("{} is elected although {} is the best candidate, with {} more writes",
                              winner.name(), other->name(),
                              count_extra_writes(*other, winner, winner, false)));
  }
}

}  // namespace skein::sim
