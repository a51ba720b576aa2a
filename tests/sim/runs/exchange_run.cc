#include "runs/exchange_run.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "runs/clients.h"
#include "runs/sync_run.h"

namespace skein::sim {

using namespace std::chrono_literals;

// A cluster with named hosts, and an observer that counts the moves and each shard's copies.
class ExchangeStage {
 public:
  ExchangeStage(Seed seed, const ClusterShape& shape, std::string_view hosts)
      : sim(seed, Witness::Depth::kLight),
        cluster(sim.cluster(shape)),
        clients(sim, seed.value, busy_slots(cluster)),
        fewest_copies(shape.primaries, hosts.size()),
        hosts_(hosts) {
    if (shape.is_synchronous()) await_in_sync(sim);
    require(sim.run_until([&] { return clients.write_to_each_slot(); }, 10s), "the first writes have failed");
    for (std::uint32_t i = 0; i < hosts.size(); ++i) {
      shard_of.push_back(i % shape.primaries);
      host(i).configure([&](NodeSettings& settings) {
        settings.host_name = hosts.substr(i, 1);
        settings.replica_exchange = true;
      });
    }
    observe();
  }

  [[nodiscard]] Host& host(std::uint32_t number) { return sim.host(HostId{number}); }
  void require(bool holds, std::string_view violation) {
    if (!holds && !sim.violation())
      sim.journal().violation(
          fmt::format("{}; the shards are on {}", violation, fmt::join(hosts_by_shard(), " ")));
  }
  void configure_all(const std::function<void(NodeSettings&)>& change) {
    for (const auto& each : sim.hosts()) each->configure(change);
  }
  bool moves_within(nanoseconds limit) {
    return sim.run_until([this, before = moves] { return moves > before; }, limit, 50ms);
  }
  void require_advice(const char* text) {
    require(host(0).node().views.doctor_text(host(0).now()).find(text) != std::string::npos,
            fmt::format("DOCTOR does not say '{}'", text));
  }
  void await_repair(nanoseconds limit) {
    require(sim.run_until([&] { return is_repaired(); }, limit), "a shard is not repaired");
  }

  Sim sim;
  Cluster cluster;
  Clients clients;
  std::vector<std::uint32_t> shard_of;
  std::vector<std::size_t> fewest_copies;
  std::ptrdiff_t most_single_copies = 0;  // The most shards that had one copy at the same time.
  std::uint64_t moves = 0;

 private:
  void observe() {
    std::vector<std::size_t> copies(fewest_copies.size());
    for (std::uint32_t i = 0; i < shard_of.size(); ++i) {
      if (!host(i).is_up()) continue;
      const Topology& view = host(i).node().topology();
      for (std::uint32_t shard = 0; shard < copies.size(); ++shard) {
        const NodeIndex owner = view.owner(cluster.slots(Shard{shard}).second);
        if (owner.is_none() || (owner != kSelf && owner != view.self().primary)) continue;
        moves += std::exchange(shard_of[i], shard) != shard ? 1 : 0;
        copies[shard] += owner == kSelf || host(i).data().is_in_sync() ? 1 : 0;
      }
    }
    for (std::size_t shard = 0; shard < copies.size(); ++shard)
      fewest_copies[shard] = std::min(fewest_copies[shard], copies[shard]);
    most_single_copies = std::max(most_single_copies, std::ranges::count(copies, 1U));
    sim.queue().after(50ms, [this] { observe(); });
  }

  // Returns the hosts of each shard's running nodes, with the primary's first.
  [[nodiscard]] std::vector<std::string> hosts_by_shard() {
    std::vector<std::string> shards(fewest_copies.size());
    for (std::uint32_t i = 0; i < shard_of.size(); ++i) {
      std::string& shard = shards[shard_of[i]];
      if (host(i).is_up())
        shard.insert(host(i).node().topology().self().is_primary() ? 0 : shard.size(), 1, hosts_[i]);
    }
    return shards;
  }

  [[nodiscard]] bool is_repaired() {
    const auto is_spread = [](const std::string& shard) {
      return shard.find_first_not_of(shard[0]) != std::string::npos;
    };
    const std::vector<std::string> shards = hosts_by_shard();
    for (const std::string& shard : shards) {
      if (shard.size() < 2) return false;
      if (is_spread(shard)) continue;
      for (const std::string& other : shards) {
        for (std::size_t i = 1; i < other.size(); ++i) {
          std::string swapped = other;
          if (std::exchange(swapped[i], shard[0]) != shard[0] && is_spread(swapped)) return false;
        }
      }
    }
    return true;
  }

  std::string hosts_;
};

namespace exchanging {
namespace {

// With these hosts, the only repair is that node 3 moves to node 1, and then node 4 moves to node 0.
constexpr std::string_view kOneRepair = "abcaca";

ClusterShape shape_for(std::uint64_t seed) {
  return {.sync_replication = yes_or_no(seed % 3 != 1),
          .quorum = seed % 3 == 0 ? ClusterQuorum::kNodes : ClusterQuorum::kPrimaries};
}

void await_departure(ExchangeStage& stage) {
  stage.require(stage.moves_within(60s) && stage.shard_of[3] == 1, "the exchange did not start");
}

void block_first_sync(ExchangeStage& stage) {
  stage.sim.network().cut(stage.host(3).data().machine(), stage.host(1).data().machine());
}

void restart(Host& host) {
  host.stop_cleanly();
  host.start();
}

void every_shard_is_on_one_host(ExchangeStage& stage) {
  stage.await_repair(70s);
  stage.require(stage.most_single_copies == 1, "two shards had one copy");
  stage.require(!stage.moves_within(40s) && stage.moves == 4, "there were needless moves");
  stage.require(stage.host(0).node().views.replica_exchange_state() == "balanced", "INFO shows no end");
}

void shards_have_two_replicas(ExchangeStage& stage) {
  stage.await_repair(70s);
  stage.sim.run_for(20s);
  stage.require(stage.most_single_copies == 0, "a shard had one copy");
  for (std::uint32_t shard = 0; shard < 3; ++shard)
    stage.require(std::ranges::count(stage.shard_of, shard) == 3, "the replicas are uneven");
}

void nodes_keep_restarting(ExchangeStage& stage) {
  for (int round = 0; round < 3; ++round) {
    stage.require(!stage.moves_within(20s), "a replica moved in a rollout");
    restart(stage.host(5));
  }
  stage.await_repair(60s);
  stage.require(stage.fewest_copies[1] == 2, "the partner had one copy");
}

void operator_moves_a_replica(ExchangeStage& stage) {
  stage.sim.run_for(40s);
  stage.host(3).operate([&](ClusterNode& node, Now now) {
    return node.commands.replicate(stage.host(1).node_id().view(), now);
  });
  stage.sim.run_for(1s);
  stage.require(!stage.moves_within(25s), "the operator got no time");
  stage.await_repair(30s);
}

// The other nodes reach node 8, so node 3 suspects it forever.
void node_is_never_marked_fail(ExchangeStage& stage) {
  stage.host(6).kill();
  stage.host(7).kill();
  stage.sim.cut(HostId{3}, HostId{8});
  stage.host(2).configure([](NodeSettings& settings) { settings.min_replicas_to_write = 2; });
  stage.await_repair(120s);
}

// Packets wait for the new epoch to be saved, and are dropped after the node timeout.
void full_disks_drop_pings(ExchangeStage& stage) {
  for (const std::uint32_t replica : {3U, 4U}) stage.host(replica).fill_disk(true);
  stage.require(stage.host(2).bump_epoch(), "the epoch did not change");
  stage.sim.run_for(14s);
  stage.sim.heal();
  stage.await_repair(150s);
}

void slot_is_being_moved(ExchangeStage& stage) {
  const Slot slot{100};
  stage.require(stage.sim.open_slot(slot, HostId{0}, HostId{2}), "the slot did not open");
  stage.require(!stage.moves_within(45s), "a replica moved in a migration");
  stage.require_advice("migrating slots");
  stage.sim.give_slot(slot, HostId{0}, HostId{2});
  stage.await_repair(60s);
}

void one_node_lacks_the_setting(ExchangeStage& stage) {
  stage.host(2).configure([](NodeSettings& settings) { settings.replica_exchange = false; });
  stage.require(!stage.moves_within(45s), "a replica moved without the setting");
  stage.require_advice("set cluster-replica-exchange yes on");
  stage.host(2).configure([](NodeSettings& settings) { settings.replica_exchange = true; });
  stage.await_repair(60s);
}

void writes_need_the_replica(ExchangeStage& stage) {
  const auto set_minimum = [&](std::size_t count) {
    stage.host(0).configure([&](NodeSettings& settings) {
      (settings.requires_sync() ? settings.min_sync_replicas : settings.min_replicas_to_write) = count;
    });
  };
  set_minimum(1);
  stage.require(!stage.moves_within(45s), "a needed replica moved");
  stage.require_advice("must keep its replicas");
  set_minimum(0);
  stage.await_repair(20s);
}

void partner_hangs_unnoticed(ExchangeStage& stage) {
  // The move must become due before repl-timeout reveals the silence.
  stage.sim.run_for(31s);
  stage.configure_all([](NodeSettings& settings) { settings.node_timeout = 60s; });
  stage.host(4).pause();
  stage.require(!stage.moves_within(12s), "a replica moved to a silent shard");
  stage.host(4).resume();
  stage.await_repair(60s);
}

void other_node_restarts_midway(ExchangeStage& stage) {
  await_departure(stage);
  restart(stage.host(5));
  stage.await_repair(15s);
}

void partner_fails_over_midway(ExchangeStage& stage) {
  block_first_sync(stage);
  await_departure(stage);
  stage.host(1).kill();
  stage.sim.run_for(15s);
  stage.require(stage.cluster.primary(Shard{1}) == HostId{4} && stage.moves == 1,
                "the partner did not fail over");
  stage.sim.heal();
  stage.await_repair(30s);
}

// The lent replica has the last copy, because the lender has not saved.
void crash_the_lender(ExchangeStage& stage, bool with_its_host) {
  block_first_sync(stage);
  await_departure(stage);
  stage.sim.run_for(1500ms);
  if (with_its_host) stage.host(3).kill();
  stage.host(0).kill();
  stage.host(0).lose_data();
  stage.host(0).start();
  stage.sim.run_for(4s);
  stage.sim.heal();
  stage.require(stage.sim.run_until([&] { return stage.cluster.primary(Shard{0}) == HostId{3}; }, 30s),
                "the lent replica did not take over");
}

// The failed replicas make node 0 a target for Redis's replica migration.
void first_sync_hangs(ExchangeStage& stage) {
  for (const std::uint32_t number : {6U, 7U, 8U}) stage.host(number).kill();
  block_first_sync(stage);
  await_departure(stage);
  stage.require(!stage.moves_within(50s), "a replica left the partner early");
  stage.require(stage.moves_within(20s) && stage.shard_of[3] == 0, "the replica did not go back");
  stage.sim.network().mend_all();
  stage.require(!stage.moves_within(280s), "the retry came early");
  stage.await_repair(60s);
}

void setting_is_turned_off_midway(ExchangeStage& stage) {
  await_departure(stage);
  stage.configure_all([](NodeSettings& settings) { settings.replica_exchange = false; });
  stage.sim.run_for(5s);
  stage.require(stage.host(0).node().shutdown.expects_replica(stage.host(0).now().mono),
                "a shutdown would not wait");
  stage.host(4).kill();
  stage.require(!stage.moves_within(75s), "the partner lost its last replica");
  stage.host(4).start();
  stage.require(stage.moves_within(20s) && stage.shard_of[3] == 0, "the replica did not go back");
}

void settle(ExchangeStage& stage) {
  Sim& sim = stage.sim;
  if (sim.violation() || !sim.await(Agreement::kHealth, 60s)) return;
  if (stage.cluster.shape().is_synchronous()) await_in_sync(sim);
  sim.await_data(30s);
}

void inject_faults(ExchangeStage& stage, Trouble& trouble, Random& random) {
  constexpr nanoseconds kSpan = 8s;
  Sim& sim = stage.sim;
  Clients& clients = stage.clients;
  sim.run_for(30s);
  clients.start(stage.cluster.shape().primaries);
  if (stage.cluster.shape().is_synchronous()) clients.start_readers(1);
  if (!random.one_in(4)) stage.moves_within(8s);
  trouble.plan(static_cast<std::uint32_t>(1 + random.below(6)), kSpan);
  // The last fault can take effect up to three seconds after it has begun.
  sim.run_for(kSpan + 3s);
  sim.heal();
  sim.run_until([&] { return std::ranges::none_of(sim.hosts(), &Host::is_shutting_down); }, 11s);
  if (!sim.violation()) calm_down(sim, trouble.moves());
  sim.run_for(5s);
  clients.stop();
}

}  // namespace
}  // namespace exchanging

std::optional<std::string> ExchangeScenario::run(std::uint64_t seed) const {
  ClusterShape shape = exchanging::shape_for(seed);
  shape.replicas_each = static_cast<std::uint32_t>(hosts.size() / shape.primaries) - 1;
  shape.node_timeout = 5s;
  ExchangeStage stage(Seed{seed}, shape, hosts);
  script(stage);
  stage.sim.heal();
  exchanging::settle(stage);
  stage.require(stage.sim.journal().tally().count(EventKind::kLostWrite) == 0, "a write is lost");
  return stage.sim.take_violation();
}

std::span<const ExchangeScenario> exchange_scenarios() {
  using namespace exchanging;
  static const ExchangeScenario kScenarios[] = {
      {"every_shard_is_on_one_host", "abcabc", every_shard_is_on_one_host},
      {"shards_have_two_replicas", "abcabcabc", shards_have_two_replicas},
      {"nodes_keep_restarting", kOneRepair, nodes_keep_restarting},
      {"operator_moves_a_replica", "abcbca", operator_moves_a_replica},
      {"node_is_never_marked_fail", "abaacbdda", node_is_never_marked_fail},
      {"full_disks_drop_pings", kOneRepair, full_disks_drop_pings},
      {"slot_is_being_moved", kOneRepair, slot_is_being_moved},
      {"one_node_lacks_the_setting", kOneRepair, one_node_lacks_the_setting},
      {"writes_need_the_replica", kOneRepair, writes_need_the_replica},
      {"partner_hangs_unnoticed", kOneRepair, partner_hangs_unnoticed},
      {"other_node_restarts_midway", kOneRepair, other_node_restarts_midway},
      {"partner_fails_over_midway", kOneRepair, partner_fails_over_midway},
      {"lender_crashes", kOneRepair, [](ExchangeStage& stage) { crash_the_lender(stage, false); }},
      {"host_of_the_lender_crashes", kOneRepair, [](ExchangeStage& stage) { crash_the_lender(stage, true); }},
      {"first_sync_hangs", "abcacaddd", first_sync_hangs},
      {"setting_is_turned_off_midway", kOneRepair, setting_is_turned_off_midway}};
  return kScenarios;
}

SeedRun run_exchange_seed(Seed seed, std::uint64_t& moves) {
  Random random((seed.value * 2) + 1);
  ClusterShape shape = exchanging::shape_for(seed.value);
  shape.primaries = static_cast<std::uint32_t>(shape.quorum == ClusterQuorum::kNodes ? 2 + random.below(3)
                                                                                     : 3 + random.below(2));
  shape.replicas_each = random.one_in(4) ? 2 : 1;
  if (shape.replicas_each == 2 && shape.is_synchronous()) shape.min_sync_replicas = random.below(2);
  if (random.one_in(2)) shape.failback = FailbackMode::kYes;
  const std::uint64_t host_count = 2 + random.below(3);
  std::string hosts;
  for (std::uint32_t i = 0; i < shape.nodes(); ++i)
    hosts += static_cast<char>(
        'a' + (random.one_in(4) ? random.below(host_count) : i % shape.primaries % host_count));
  ExchangeStage stage(seed, shape, hosts);
  if (random.one_in(3))
    stage.configure_all([](NodeSettings& settings) {
      settings.availability_zone = settings.host_name < "c" ? "east" : "west";
    });

  using enum FaultKind;
  std::vector<FaultKind> kinds{kKill, kFailover, kHandover};
  for (const FaultKind kind :
       {kPowerLoss, kPause, kCut, kOneWayCut, kPairCut, kBreakLinks, kStall, kSlow, kSlowDisk, kFullDisk,
        kLaggingReplica, kReplicationCut, kSlotMove, kWholeRestart}) {
    if (random.one_in(3)) kinds.push_back(kind);
  }
  Trouble trouble(stage.sim, random.next(), kinds);
  shape.is_synchronous() ? trouble.allow_takeover(false) : trouble.forbid_overrides();
  stage.sim.count_misses();
  exchanging::inject_faults(stage, trouble, random);
  stage.await_repair(10min);
  const std::uint64_t most_moves = 2 * hosts.size();
  while (stage.moves_within(45s) && !stage.sim.violation())
    stage.require(stage.moves <= most_moves, "the replicas keep moving");
  stage.await_repair(1min);
  exchanging::settle(stage);
  moves += stage.moves;
  Sim& sim = stage.sim;
  return {shape.nodes(), sim.elapsed(), sim.journal().tally(), sim.violation(), sim.journal().fingerprint()};
}

}  // namespace skein::sim
