#include "runs/promotion_run.h"

#include <algorithm>

#include "runs/seed_settings.h"

namespace skein::sim {

namespace {

using namespace std::chrono_literals;

// Each round disables some replicas, hits the primary, and lets some nodes return. Clients write in bursts,
// because a recovery stays open only while they are silent.
class PromotionRounds {
 public:
  PromotionRounds(Sim& sim, const Cluster& cluster, Random& random)
      : sim_(sim), cluster_(cluster), random_(random) {
    for (std::uint32_t i = 0; i < cluster.shape().nodes(); i += cluster.shape().primaries)
      shard_.push_back(&sim.host(HostId{i}));
    for (int i = 0; i < 3; ++i) write(sim.host(HostId{1}), Shard{1}, 30);
    write_to_shard();
    for (const auto& host : sim.hosts()) host->save_snapshot();
    write_to_shard();
  }

  // An operator turns on sync-replication while the primary restarts, and two of three disks are slow.
  void restart_with_sync_replication() {
    for (const auto& host : sim_.hosts())
      host->configure([](NodeSettings& settings) { settings.sync_replication = SyncMode::kYes; });
    for (Host* host : shard_) {
      if (!random_.one_in(3)) host->slow_disk(200ms, draw_between(random_, 300ms, 1s));
    }
    if (primary() != nullptr) restart(*primary(), !random_.one_in(4));
    for (int i = 0; i < 2; ++i) wait();
  }

  // The primary restarts from an old snapshot while its replicas are paused and cannot see their links close.
  void restart_unnoticed() {
    Host* const owner = primary();
    if (owner == nullptr) return;
    for (auto left = random_.below(8); left > 0; --left) write_to_shard();
    cut_replication(*owner);
    for (Host* host : shard_) {
      if (host != owner) host->pause();
    }
    restart(*owner, false);
    sim_.run_for(draw_between(random_, 2s, 3s));
    maybe_write();
    let_nodes_return();
  }

  void run_round() {
    Host* const owner = primary();
    if (random_.one_in(5)) move_in_a_replica();
    if (random_.one_in(2)) cut_replication(*shard_[random_.below(shard_.size())]);
    for (Host* host : shard_) {
      if (host != owner && random_.one_in(replica_faults_)) disable(*host);
      if (has_slow_disks_ && random_.one_in(2)) host->slow_disk(100ms, 700ms);
    }
    maybe_write();
    if (owner != nullptr) hit_primary(*owner);
    maybe_write();
    wait();
    maybe_write();
    let_nodes_return();
  }

  // Most nodes return, and an operator may start a manual failover.
  void let_nodes_return() {
    for (Host* host : shard_) {
      if (!random_.one_in(4)) revive(*host);
    }
    if (random_.one_in(2)) {
      sim_.run_for(draw_between(random_, 0ms, 600ms));
      const std::size_t first = random_.below(shard_.size());
      if (!shard_[first]->fail_over("")) shard_[(first + 1) % shard_.size()]->fail_over("");
    }
    wait();
    if (random_.one_in(4)) sim_.network().mend_all();
  }

  // A moved replica that was promoted before its first sync can restart from a file of its former shard. An
  // operator must delete those keys.
  void delete_foreign_keys() {
    if (primary() == nullptr) return;
    for (KeyNumber key = 0; key < kKeys; ++key) primary()->data().erase(cluster_.slots(Shard{1}).first, key);
  }

 private:
  static constexpr KeyNumber kKeys = 4;

  [[nodiscard]] Host* primary() const {
    const HostId id = cluster_.primary(Shard{0});
    return id == kNobody ? nullptr : &sim_.host(id);
  }

  void write(Host& host, Shard shard, std::uint64_t most) {
    for (auto left = 1 + random_.below(most); left > 0; --left)
      host.take_request(
          {.slot = cluster_.slots(shard).first, .key = static_cast<KeyNumber>(random_.below(kKeys))});
  }
  void write_to_shard() {
    for (Host* host : shard_) write(*host, Shard{0}, random_.one_in(2) ? 2 : 20);
    sim_.run_for(30ms);
  }
  void maybe_write() {
    if (random_.one_in(write_rarity_)) write_to_shard();
  }

  // Waits until the shard has another primary, or for a random time.
  void wait() {
    const Host* const before = primary();
    const nanoseconds longest = 2 * cluster_.shape().node_timeout + 3s;
    sim_.run_until([&] { return primary() != nullptr && primary() != before; },
                   draw_between(random_, random_.one_in(3) ? 0ns : longest / 2, longest), 50ms);
    sim_.run_for(draw_between(random_, 0ms, 500ms));
  }

  void cut_replication(Host& victim) {
    sim_.journal().count(FaultKind::kReplicationCut);
    victim.note("has its replication links cut");
    for (const Host* other : shard_) {
      sim_.network().cut(victim.data().machine(), other->data().machine());
      sim_.network().cut(other->data().machine(), victim.data().machine());
    }
  }

  void move_in_a_replica() {
    Host& moved = sim_.host(HostId{cluster_.shape().primaries + 1});
    if (primary() == nullptr || std::ranges::count(shard_, &moved) > 0) return;
    const NodeId target = primary()->node_id();
    if (!moved.operate(
            [&](ClusterNode& node, Now now) { return node.commands.replicate(target.view(), now); }))
      return;
    sim_.journal().count(FaultKind::kReplicate);
    shard_.push_back(&moved);
  }

  void disable(Host& host) {
    constexpr FaultKind kKinds[] = {FaultKind::kKill, FaultKind::kPowerLoss, FaultKind::kPause,
                                    FaultKind::kCut};
    const FaultKind kind = kKinds[random_.below(std::size(kKinds))];
    sim_.journal().count(kind);
    switch (kind) {
      case FaultKind::kKill: return host.kill();
      case FaultKind::kPowerLoss: return host.lose_power();
      case FaultKind::kPause: return host.pause();
      default: host.note("is cut off"); return sim_.cut_off(host.id());
    }
  }

  void hit_primary(Host& host) {
    if (random_.one_in(10)) return host.shut_down();
    if (random_.one_in(2)) return disable(host);
    restart(host, random_.one_in(3));
  }

  void restart(Host& host, bool is_empty) {
    host.kill();
    sim_.journal().count(is_empty ? FaultKind::kEmptyRestart : FaultKind::kStaleRestart);
    is_empty ? host.lose_data() : host.revert_to_snapshot();
    host.start();
  }

  void revive(Host& host) {
    for (const auto& other : sim_.hosts()) {
      sim_.network().mend(host.machine(), other->machine());
      sim_.network().mend(other->machine(), host.machine());
    }
    host.note("is reachable");
    host.resume();
    if (random_.one_in(6)) host.revert_to_snapshot();
    host.start();
  }

  Sim& sim_;
  const Cluster& cluster_;
  Random& random_;
  std::vector<Host*> shard_;
  std::uint64_t write_rarity_ = 1 + random_.below(4);
  std::uint64_t replica_faults_ = random_.one_in(3) ? 10 : 2;
  bool has_slow_disks_ = random_.one_in(8);
};

}  // namespace

SeedRun run_promotion_seed(Seed seed, bool fails_test) {
  Random random((seed.value * 2) + 1);
  constexpr milliseconds kTimeouts[] = {1s, 2s, 2s, 4s};
  ClusterShape shape{.replicas_each = random.one_in(2) ? 1U : 2U,
                     .node_timeout = kTimeouts[random.below(std::size(kTimeouts))],
                     .has_all_slots = false};
  shape.validity_factor = random.one_in(3) ? 0 : 10;
  if (random.one_in(2)) shape.replication = draw_replication_settings(random);
  const bool turns_sync_on = shape.replicas_each == 2 && random.one_in(3);
  Sim sim(seed);
  if (turns_sync_on) sim.data().use_sync_rules();
  const Cluster cluster = sim.cluster(shape);
  sim.count_misses(shape.validity_factor == 0);
  for (const auto& host : sim.hosts()) {
    host->configure([&](NodeSettings& settings) { settings.allow_replica_migration = false; });
  }
  PromotionRounds rounds(sim, cluster, random);
  if (turns_sync_on) rounds.restart_with_sync_replication();
  if (!turns_sync_on && seed.value % 8 == 3) rounds.restart_unnoticed();
  for (auto left = 2 + random.below(4); left > 0 && !sim.violation(); --left) rounds.run_round();
  sim.heal();
  sim.run_until([&] { return std::ranges::none_of(sim.hosts(), &Host::is_shutting_down); }, 11s);
  sim.heal();
  if (sim.await(Agreement::kHealth, 60s)) {
    rounds.delete_foreign_keys();
    sim.await_data(90s);
  }
  SeedRun run{shape.nodes(), sim.elapsed(), sim.journal().tally(), sim.violation(),
              sim.journal().fingerprint()};
  if (!fails_test) static_cast<void>(sim.take_violation());
  return run;
}

}  // namespace skein::sim
