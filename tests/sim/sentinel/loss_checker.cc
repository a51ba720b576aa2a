#include "loss_checker.h"

#include <algorithm>

#include <fmt/format.h>

#include "world.h"

namespace skein::sim {

LossChecker::Write LossChecker::on_write(std::size_t server) {
  return terms_[server].last_write = tree_.add(world_.server(server).last_write(), server);
}

bool LossChecker::has_all_writes(std::size_t server, std::size_t other) const {
  return tree_.contains(world_.server(server).last_write(), world_.server(other).last_write());
}

void LossChecker::on_event(std::size_t machine, const sentinel::Event& event) {
  if (event.type == "+switch-master") switched_at_[machine] = world_.now();
}

// A promotion counts once the leader has saved it. If the leader crashes before it logs +promoted-slave, it
// still announces the new config epoch after its restart.
void LossChecker::on_saved(std::size_t machine) {
  const sentinel::Shard& shard = world_.shard(machine);
  if (shard.step < sentinel::FailoverStep::kReconfigureReplicas || shard.config_epoch.value <= epoch_) return;
  epoch_ = shard.config_epoch.value;
  on_decision(world_.machine_of(*shard.promoted));
}

void LossChecker::on_decision(std::size_t server) { current_ = server; }

void LossChecker::on_became_primary(std::size_t server) {
  terms_[server] = {world_.now(), world_.server(server).last_write()};
  promoted_with_.insert(world_.server(server).last_write());
}

void LossChecker::on_killed(std::size_t server) {
  Term& term = terms_[server];
  term.killed_at = world_.now();
  term.killed_id = world_.server(server).replication_id();
  term.observers.clear();
  for (std::size_t machine = world_.servers(); machine < world_.machines(); ++machine) {
    if (!world_.runs(machine) || world_.machine_of(*world_.shard(machine).primary) != server) continue;
    if (world_.now() - std::max(switched_at_[machine], world_.visible_since(machine, server)) >=
        kRediscoveryTime)
      term.observers.insert(machine);
  }
}

void LossChecker::on_started(std::size_t server) {
  Term& term = terms_[server];
  const Write loaded = world_.server(server).last_write();
  if (!tree_.contains(loaded, term.last_write)) {
    term.lost_in_restarts.push_back(term.last_write);
    term.last_loss = world_.now();
  }
  term.last_write = loaded;
}

void LossChecker::on_demotion(std::size_t machine, std::size_t server) {
  demoted_in_[server] = world_.shard(machine).config_epoch.value;
}

// The newest history is that of the failed primary. It has several branches if the primary has lost writes in
// a restart, or if `chosen` was promoted after it. A dataset is ahead only if it is behind in none of them.
bool LossChecker::is_ahead(Write data, std::size_t chosen, std::size_t failed) {
  const Write own = world_.server(chosen).last_write();
  if (own == 0) return data != 0;
  std::vector<Write> branches = terms_[failed].lost_in_restarts;
  branches.push_back(terms_[failed].last_write);
  if (world_.server(chosen).is_primary() && terms_[chosen].promoted_at > terms_[failed].promoted_at)
    branches.push_back(own);
  const auto leads = [&](Write one, Write other) {
    return std::ranges::any_of(branches, [&](Write end) {
      return tree_.last_common(one, end) > tree_.last_common(other, end);
    });
  };
  // Lost writes stop being the newest ones once the restarted primary has served for 10 s, or has failed too.
  const Write last = terms_[failed].last_write;
  const bool is_restart = world_.runs(failed) && world_.now() - terms_[failed].last_loss < seconds{10};
  if (!is_restart && tree_.last_common(data, last) <= tree_.last_common(own, last)) return false;
  return leads(data, own) && !leads(own, data);
}

void LossChecker::on_flush(std::size_t server, Write incoming, Replacement verdict) {
  const std::size_t source = world_.machine_at(world_.server(server).primary_ip()).value();
  flushes_[{server, source}] = world_.now();
  if (tree_.contains(incoming, world_.server(server).last_write())) return;
  if (!world_.server(server).is_redis) check_last_copy(server, incoming, verdict);
  if (source == current_) check_resync(server, incoming);
  if (server != current_ || tree_.contains(incoming, terms_[server].last_write)) return;
  if (demoted_in_[server] >= epoch_)
    return world_.miss(fmt::format("lost writes: the primary {} is overwritten", world_.ip(server)));
  world_.checker().count(sentinel_exception::kUnannouncedFailover);
  terms_[server].last_write = incoming;
}

void LossChecker::check_last_copy(std::size_t server, Write incoming, Replacement verdict) {
  const Write old = world_.server(server).last_write();
  // Writes without a replication history have no fork point, and are reported as a tail.
  const bool is_tail =
      !world_.server(server).has_history() || promoted_with_.contains(tree_.last_common(old, incoming));
  if (verdict != Replacement::kNoCopy && (verdict != Replacement::kTail || is_tail)) kept_.insert(old);
  if (std::ranges::any_of(kept_, [&](Write copy) { return tree_.contains(copy, old); })) return;
  for (std::size_t other = 0; other < world_.servers(); ++other) {
    if (other != server && has_all_writes(other, server)) return;
  }
  world_.fail(fmt::format("last copy erased: {} discards write {} {}", world_.ip(server), old,
                          verdict == Replacement::kTail ? "as a tail" : "silently"));
}

// A replica is about to lose writes to the primary. If the primary has lost them in its last restart, every
// Sentinel that has seen the restart must be asking for a failover.
void LossChecker::check_resync(std::size_t replica, Write incoming) {
  constexpr seconds kDetectionWindow{9};
  const Term& term = terms_[current_];
  if (term.lost_in_restarts.empty()) return;
  const Write lost = term.lost_in_restarts.back();
  const std::size_t missing =
      tree_.count_missing(tree_.last_common(world_.server(replica).last_write(), lost), incoming);
  if (missing == 0) return;
  world_.checker().count(sentinel_exception::kResyncBeforeFailover);
  // A primary with an AOF stays once it has accepted as much as it has lost. Its pings count too.
  constexpr std::size_t kPingsAsWrites = 5;
  if (world_.server(current_).has_aof &&
      tree_.count_missing(term.last_write, lost) + kPingsAsWrites >= missing)
    return;
  if (term.last_loss != world_.started_at(current_) || world_.now() - term.last_loss > kDetectionWindow)
    return;
  for (const std::size_t machine : term.observers) {
    if (!world_.runs(machine) || world_.process(machine).tilt_since()) continue;
    if (std::max(world_.started_at(machine), switched_at_[machine]) >= term.killed_at) continue;
    const WorldTime since =
        std::max({world_.visible_since(machine, current_), world_.visible_since(machine, replica),
                  world_.server(replica).was_primary_at()});
    if (world_.now() - since < kRediscoveryTime ||
        !world_.checker().can_relate(machine, replica, term.killed_id))
      continue;
    if (!world_.shard(machine).primary->is_down)
      world_.miss(fmt::format("lost writes: {} has not noticed that {} restarted with less data than {}",
                              world_.ip(machine), world_.ip(current_), world_.ip(replica)));
  }
}

void LossChecker::on_agreed() {
  if (!tree_.contains(world_.server(world_.primary()).last_write(), terms_[current_].last_write))
    world_.miss(
        fmt::format("lost writes: {} lacks writes of {}", world_.primary_shown(), world_.ip(current_)));
}

}  // namespace skein::sim
