#include "runs/group_run.h"

#include <algorithm>

#include "runs/sync_run.h"

namespace skein::sim {

namespace {

using namespace std::chrono_literals;

Host& draw_any_host(Sim& sim, Random& random) { return *sim.hosts()[random.below(sim.hosts().size())]; }

// Each step of these protocols saves nodes.conf, so a fault is placed at the start or the end of a random
// save.
void run_to_random_step(Sim& sim, Random& random) {
  const auto count_saving = [&] { return std::ranges::count_if(sim.hosts(), &Host::is_saving); };
  for (auto steps = 1 + random.below(random.one_in(2) ? 8 : 24); steps > 0; --steps) {
    if (!sim.run_until([&, before = count_saving()] { return count_saving() != before; }, 1200ms, 200us))
      break;
  }
  if (random.one_in(2)) sim.run_for(draw_between(random, 0ms, 8ms));
}

// None of these faults destroys data, so no write may be lost even while replication is asynchronous.
void interrupt_membership_change(GroupStage& stage, Random& random, bool has_sentinel) {
  Sim& sim = stage.sim;
  for (auto faults = 1 + random.below(3); faults > 0; --faults) {
    run_to_random_step(sim, random);
    Host& victim = random.one_in(3) ? stage.primary() : draw_any_host(sim, random);
    if (has_sentinel && stage.promote(victim)) continue;
    switch (random.below(8)) {
      case 0: sim.cut_off(victim.id()); break;
      case 1: sim.cut_one_way(victim.id(), draw_any_host(sim, random).id()); break;
      case 2: victim.pause(); break;
      case 3: victim.fill_disk(true); break;
      case 4:
        if (!victim.fail_over("")) GroupStage::request_failover(victim);
        break;
      case 5:
        for (const auto& host : sim.hosts()) host->kill();
        break;
      default:
        victim.seal().is_fsync_always() ? victim.lose_power() : victim.kill();
        if (random.one_in(2)) victim.start();
    }
  }
  sim.run_for(draw_between(random, 0s, random.one_in(2) ? 1s : 12s));
  sim.heal();
}

void replace_random_node(GroupStage& stage, Random& random) {
  stage.set_seeds();
  stage.sim.run_for(2s);
  Host& old = draw_any_host(stage.sim, random);
  old.kill();
  stage.sim.run_for(draw_between(random, 0s, 3s));
  stage.sim.replace_disk(old.id()).start();
  stage.await_group();
}

}  // namespace

SeedRun run_group_seed(Seed seed, bool fails_test) {
  Random random((seed.value * 2) + 1);
  constexpr std::pair<std::uint32_t, std::uint32_t> kSizes[] = {{3, 0}, {3, 0}, {2, 1}, {2, 1},
                                                                {3, 2}, {4, 0}, {2, 3}};
  const auto [data_nodes, witnesses] = kSizes[random.below(std::size(kSizes))];
  GroupStage stage(seed.value, {data_nodes, witnesses, random.one_in(2) ? 1s : 2s});
  Sim& sim = stage.sim;
  sim.count_misses();
  const bool fsyncs = random.one_in(3);
  for (const auto& host : sim.hosts()) host->seal().set_fsync_always(fsyncs);
  if (random.one_in(3)) {
    stage.set_seeds();
    sim.heal();
    stage.start_writers();
    sim.run_for(2400ms);
    interrupt_membership_change(stage, random, false);
    stage.await_group();
  } else if (random.one_in(5)) {
    stage.start_standalone();
    stage.bootstrap(draw_any_host(sim, random));
    stage.await_state(stage.host(0), GroupState::kAdopting);
    stage.await_saved(stage.host(0));
    run_to_random_step(sim, random);
    stage.restart_empty(stage.host(0));
    stage.await_group();
  } else {
    stage.start_standalone();
    stage.bootstrap(draw_any_host(sim, random));
    if (random.one_in(5)) stage.bootstrap(draw_any_host(sim, random));
    interrupt_membership_change(stage, random, random.one_in(8));
    stage.adopt();
  }
  if (!random.one_in(3)) {
    // Until a replica has rewritten its AOF after the first sync, even a kill would destroy data.
    sim.run_until([&] { return std::ranges::none_of(sim.hosts(), &Host::is_rewriting_aof); }, 2s);
    if (random.one_in(2)) draw_any_host(sim, random).fail_over("");
    sim.run_for(draw_between(random, 0s, 1s));
    stage.dissolve(stage.primary());
    interrupt_membership_change(stage, random, false);
    stage.dissolve_all();
    stage.adopt();
  }
  if (random.one_in(3) && !sim.violation()) replace_random_node(stage, random);
  stage.check_data();
  return summarize_run(sim, fails_test);
}

// A cluster with one replica for each shard and one or two witnesses forms from its seeds.
SeedRun run_witness_seed(Seed seed) {
  using enum FaultKind;
  Random random((seed.value * 2) + 1);
  ClusterShape shape;
  use_node_quorum(shape, random);
  shape.replicas_each = 1;
  shape.wish = {.replicas_vote = true};
  ClusterShape machines = shape;
  machines.primaries = 1;
  machines.replicas_each = shape.nodes() + static_cast<std::uint32_t>(random.below(2));
  machines.wish.shards = shape.primaries;
  for (std::uint32_t i = 0; i < machines.nodes(); ++i)
    machines.wish.seeds.push_back(*parse_seed(address_of(i) + ":6379"));
  Sim sim(seed, Witness::Depth::kLight);
  sim.set_up_hosts(machines);
  sim.count_misses();
  // The witnesses have the lowest addresses, which a plan would otherwise prefer for primaries.
  for (std::uint32_t i = 0; i < machines.nodes() - shape.nodes(); ++i)
    sim.host({i}).configure([](NodeSettings& settings) { settings.is_witness = true; });
  sim.heal();
  await_in_sync(sim);
  Clients clients(sim, random.next(), busy_slots(Cluster(sim, shape)));
  clients.start(2 * shape.primaries);
  clients.start_readers(shape.primaries);
  Trouble trouble(sim, random.next(),
                  {kKill, kFailover, kPause, kCut, kOneWayCut, kHandover, kMinority, kFlapping, kSlowDisk});
  trouble.allow_takeover(false);
  trouble.plan(static_cast<std::uint32_t>(4 + random.below(8)), 10s);
  sim.run_for(13s);
  sim.heal();
  sim.run_until([&] { return std::ranges::none_of(sim.hosts(), &Host::is_shutting_down); }, 11s);
  if (!sim.violation()) calm_down(sim, trouble.moves());
  if (!sim.violation() && await_in_sync(sim)) {
    if (!sim.run_until([&] { return clients.write_to_each_slot(); }, 30s))
      sim.journal().violation("a shard accepts no writes");
    clients.stop();
    sim.run_for(200ms);
    sim.await_data(30s);
  }
  return summarize_run(sim);
}

}  // namespace skein::sim
