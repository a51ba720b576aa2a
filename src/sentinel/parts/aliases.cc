#include "aliases.h"

#include <algorithm>

#include <fmt/format.h>

namespace skein::sentinel {

using Kind = Instance::Kind;

namespace {

bool contains(const Shard::Members& members, const std::shared_ptr<Instance>& one) {
  return std::find(members.begin(), members.end(), one) != members.end();
}

// Returns whether `one` should replace `known` as the server's main address. Clients and other Sentinels are
// given that address, so prefer the one that the primary listed most recently.
bool is_better(const Instance& one, const Instance& known) {
  return known.is_down || one.last_listed > known.last_listed;
}

}  // namespace

bool Aliases::merge_by_run_id(Instance& server, const std::string& run_id) {
  if (run_id.empty()) return false;
  Shard& shard = server.shard;
  const auto self = server.shared_from_this();
  const auto is_same = [&](const auto& other) {
    return other != nullptr && other != self && other->run_id == run_id;
  };
  const bool is_alias = contains(shard.aliases, self);
  const auto replica = std::find_if(shard.replicas.begin(), shard.replicas.end(), is_same);
  const auto known = is_same(shard.primary)            ? shard.primary
                     : is_same(shard.promoted)         ? shard.promoted
                     : replica != shard.replicas.end() ? *replica
                                                       : nullptr;
  if (known == nullptr) {
    // No other known instance has this run ID. If `server` was an alias (a second address of a known server),
    // a different server now has the address, so forget the alias. If the new server is a replica, it will be
    // rediscovered through the primary's INFO.
    if (is_alias) forget(self);
    return is_alias;
  }
  const bool is_fixed = known == shard.primary || known == shard.promoted;
  if (self == shard.primary || self == shard.promoted || (!is_fixed && is_better(server, *known))) {
    if (known == shard.primary) return false;
    make_alias(known, server);
    if (is_alias) {
      std::erase(shard.aliases, self);
      shard.replicas.push_back(self);
    }
    return false;
  }
  server.run_id = run_id;
  if (!is_alias) make_alias(self, *known);
  return true;
}

void Aliases::make_alias(const std::shared_ptr<Instance>& one, const Instance& known) {
  Shard& shard = one->shard;
  state_.warn(fmt::format("{} is the same server as {} {}:{}, so it is counted once", state_.describe(*one),
                          known.kind == Kind::kPrimary ? "the primary" : "the replica",
                          state_.shown(known.address), known.address.port));
  std::erase(shard.replicas, one);
  one->reconfiguration = Instance::Reconfiguration::kNone;
  one->is_down = false;
  shard.aliases.push_back(one);
  state_.save_soon();
}

void Aliases::forget(const std::shared_ptr<Instance>& alias) {
  links_.release(*alias);
  std::erase(alias->shard.aliases, alias);
}

void Aliases::maintain(Shard& shard) {
  const Shard::Members aliases = shard.aliases;
  for (const auto& alias : aliases) {
    links_.maintain(*alias);
    links_.close_if_silent(*alias);
    const bool is_silent = state_.since(alias->link->last_good) > shard.settings.down_after;
    // Keep an alias that the primary still lists, because the primary's next INFO would add the address
    // again.
    const bool is_listed = state_.since(alias->last_listed) < 3 * state_.periods.info;
    if (is_silent && !is_listed) forget(alias);
  }
}

}  // namespace skein::sentinel
