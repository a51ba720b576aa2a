// Clusters that form themselves: one plan or none, whoever starts late, is cut off or loses power meanwhile.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "forming_stage.h"
#include "seed_run.h"
#include "sync_run.h"

namespace skein::sim {

namespace {

using namespace std::chrono_literals;

#ifdef SKEIN_SANITIZED
constexpr std::uint64_t kFormingSeeds = 10;
#else
constexpr std::uint64_t kFormingSeeds = 60;
#endif

bool is_as_wished(const Sim& sim, const ClusterShape& shape) {
  const Host& first = sim.host({0});
  if (!first.is_up() || first.node().topology().voter_count() != shape.primaries) return false;
  const Topology& topology = first.node().topology();
  bool is_so = true;
  topology.for_each_node([&](NodeIndex index, const Node& node) {
    is_so = is_so && (!node.is_voter() || topology.replicas_of(index).size() == shape.replicas_each);
  });
  return is_so && !find_disagreement(sim.hosts(), Agreement::kHealth);
}

void await_wished(Sim& sim, const ClusterShape& shape, nanoseconds limit) {
  if (sim.run_until([&] { return is_as_wished(sim, shape); }, limit) || sim.violation()) return;
  std::string told =
      find_disagreement(sim.hosts(), Agreement::kHealth).value_or("the roles are not as wished");
  for (const auto& host : sim.hosts()) told += "\n" + host->node().unsaved_state(host->now()).text();
  sim.journal().violation("the cluster has not formed: " + told);
}

// A plan is agreed on within milliseconds, so faults that come at any time would miss it: this one strikes
// when a node has promised, accepted, or taken its place.
void strike_in_the_middle(Sim& sim, Random& random, const ClusterShape& shape) {
  Host& watched = sim.host({static_cast<std::uint32_t>(random.below(shape.nodes()))});
  const auto moment = random.below(3);
  const auto has_come = [&] {
    if (!watched.is_up()) return false;
    const forming::FormingState memory = watched.node().unsaved_state(watched.now()).state.forming;
    return memory.stage != forming::Stage::kNone ||
           (moment == 0 ? memory.vote.promised : memory.vote.accepted).round > (moment == 2 ? 99 : 0);
  };
  (void)sim.run_until(has_come, 5s, 1ms);
  sim.run_for(draw_between(random, 0ms, 15ms));
  // The lowest id plans.
  Host* victim = &watched;
  for (const auto& host : sim.hosts()) {
    if (moment != 2 && host->is_up() && (!victim->is_up() || host->node().id() < victim->node().id()))
      victim = host.get();
  }
  random.one_in(2) ? sim.cut_off(victim->id()) : victim->lose_power();
}

void make_trouble(Sim& sim, Random& random, const ClusterShape& shape) {
  const auto any_host = [&]() -> Host& {
    return sim.host({static_cast<std::uint32_t>(random.below(shape.nodes()))});
  };
  for (std::uint64_t steps = 4 + random.below(12); steps > 0; --steps) {
    switch (random.below(10)) {
      case 0: any_host().kill(); break;
      case 1: any_host().lose_power(); break;
      case 2: sim.cut_one_way(any_host().id(), any_host().id()); break;
      case 3: sim.network().break_links(any_host().machine()); break;
      case 4: any_host().slow_disk(1ms, 300ms); break;
      case 5: {
        std::vector<HostId> half;
        for (const auto& host : sim.hosts()) {
          if (random.one_in(2)) half.push_back(host->id());
        }
        sim.cut_apart(half);
        break;
      }
      case 6: sim.heal(); [[fallthrough]];
      case 7: order_majority(any_host()); [[fallthrough]];
      case 8: strike_in_the_middle(sim, random, shape); break;
      default: start_all(sim);
    }
    // An operator on each side of a cut.
    for (std::uint64_t orders = random.below(3); orders > 0; --orders) order_majority(any_host());
    sim.run_for(random.one_in(2) ? draw_between(random, 0ms, 50ms) : draw_between(random, 1s, 6s));
  }
}

constexpr const char* kServiceName = "nodes.test";

void set_up_service(Sim& sim, ClusterShape shape, std::size_t shards) {
  shape.wish = {{*parse_seed(fmt::format("{}:6379", kServiceName))}, shards, shape.replicas_each};
  sim.set_up_hosts(shape);
}

// Each machine learns the service's addresses one by one within `span`, in an order of its own.
void grow_dns_answers(Sim& sim, nanoseconds span) {
  Random& random = sim.random();
  for (const auto& host : sim.hosts()) {
    std::vector<std::string> missing;
    for (const auto& other : sim.hosts()) missing.push_back(other->ip());
    const nanoseconds longest_step = span / std::ssize(missing);
    std::vector<std::string> known;
    for (nanoseconds at{}; !missing.empty(); at += draw_between(random, 1ms, longest_step)) {
      const bool is_own_first = known.empty() && random.one_in(2);
      std::swap(missing[is_own_first ? host->id().value : random.below(missing.size())], missing.back());
      known.insert(known.begin(), missing.back());
      missing.pop_back();
      sim.queue().after(at, [&host, known] { host->set_dns(kServiceName, known); });
    }
  }
}

}  // namespace

TEST(Forming, ThereIsOnePlanOrNone) {
  const std::uint64_t first = first_seed(1);
  for (std::uint64_t seed = first; seed < first + seeds_wanted(kFormingSeeds) && !HasFailure(); ++seed) {
    Sim sim{Seed{seed}};
    Random& random = sim.random();
    const ClusterShape shape{.primaries = static_cast<std::uint32_t>(1 + random.below(4)),
                             .replicas_each = static_cast<std::uint32_t>(1 + random.below(2)),
                             .elections = false,
                             .sync_replication = seed % 3 == 0 ? SyncMode::kNo : SyncMode::kAuto};
    // More than half of the seeds must be enough for the shards.
    set_up_seeds(sim, shape, random.one_in(3) ? std::max(2 * shape.primaries - 1, 2U) : shape.nodes());
    // The faults can orphan a primary, and a replica that migrates to it would change the planned roles.
    for (const auto& host : sim.hosts())
      host->configure([](NodeSettings& settings) { settings.allow_replica_migration = false; });
    const OnePlan one_plan(sim);
    for (const auto& host : sim.hosts()) {
      if (!random.one_in(8)) sim.queue().after(draw_between(random, 0ms, 500ms), [&host] { host->start(); });
    }
    if (random.one_in(2)) strike_in_the_middle(sim, random, shape);
    make_trouble(sim, random, shape);
    sim.heal();
    await_wished(sim, shape, 90s);
    if (shape.is_synchronous()) await_in_sync(sim);
    EXPECT_EQ(one_plan.primaries(), shape.primaries) << "seed " << seed;
  }
}

TEST(Forming, ThereIsOnePlanWhileTheDnsAnswerGrows) {
  const std::uint64_t first = first_seed(1);
  for (std::uint64_t seed = first; seed < first + seeds_wanted(kFormingSeeds / 2) && !HasFailure(); ++seed) {
    Sim sim{Seed{seed}};
    Random& random = sim.random();
    const ClusterShape shape{.primaries = static_cast<std::uint32_t>(2 + random.below(2)),
                             .elections = false};
    set_up_service(sim, shape, shape.primaries);
    const OnePlan one_plan(sim);
    grow_dns_answers(sim, random.one_in(2) ? 5s : 40s);
    start_all(sim);
    make_trouble(sim, random, shape);
    sim.heal();
    await_wished(sim, shape, 120s);
    EXPECT_EQ(one_plan.primaries(), shape.primaries) << "seed " << seed;
  }
}

TEST(Forming, AServiceOfUnknownSizeWaitsForAnOperator) {
  Sim sim{Seed{1}};
  const ClusterShape shape{.elections = false};
  set_up_service(sim, shape, 0);
  const OnePlan one_plan(sim);
  grow_dns_answers(sim, 60s);
  start_all(sim);
  sim.run_for(70s);
  EXPECT_EQ(one_plan.primaries(), 0U);
  order_majority(sim.host({2}));
  await_wished(sim, shape, 30s);
}

TEST(Forming, MembersFindEachOtherByAServiceNameAfterAllAddressesHaveChanged) {
  Sim sim{Seed{3}};
  const ClusterShape shape{.elections = false};
  set_up_service(sim, shape, shape.primaries);
  grow_dns_answers(sim, 1s);
  start_all(sim);
  await_wished(sim, shape, 30s);
  sim.run_for(20s);
  for (const auto& host : sim.hosts()) {
    host->kill();
    host->move(address_of(100 + host->id().value), 6379);
  }
  start_all(sim);
  sim.run_for(5s);
  grow_dns_answers(sim, 5s);
  EXPECT_TRUE(sim.await(Agreement::kHealth, 30s));
}

TEST(Forming, AStoppingPrimaryRecruitsExactlyOneSpare) {
  for (std::uint64_t seed = 1; seed <= seeds_up_to(10); ++seed) {
    Sim sim{Seed{seed}};
    ClusterShape shape{.elections = false, .wish = {.replicas = 0}};
    for (std::uint32_t i = 0; i < 3; ++i) shape.wish.seeds.push_back(*parse_seed(address_of(i) + ":6379"));
    sim.set_up_hosts(shape);
    for (std::uint32_t i = 0; i < 3; ++i) sim.host({i}).start();
    sim.run_for(15s);
    Host& primary = sim.host({0});
    EXPECT_FALSE(primary.node().shutdown.expects_replica(primary.now().mono));
    start_all(sim);
    sim.run_for(draw_between(sim.random(), 300ms, 3s));
    EXPECT_TRUE(primary.node().shutdown.expects_replica(primary.now().mono));
    primary.operate([](ClusterNode& node, Now now) {
      node.shutdown.start_spare_search(now);
      return Result<void>{};
    });
    sim.run_for(15s);
    EXPECT_EQ(primary.node().topology().replicas_of(kSelf).size(), 1U) << "seed " << seed;
    EXPECT_FALSE(primary.node().shutdown.expects_replica(primary.now().mono)) << "the search has timed out";
  }
}

TEST(Forming, AJoiningNodeRedirectsClientsAtOnceAndHasJoinedOnlyWithItsRole) {
  Sim sim{Seed{1}};
  set_up_seeds(sim, {.elections = false}, 3);
  for (std::uint32_t i = 0; i < 3; ++i) sim.host({i}).start();
  sim.run_for(15s);
  Host& host = sim.host({3});
  host.start();
  EXPECT_TRUE(sim.run_until([&] { return host.node().state() == ClusterState::kOk; }, 1s, 10ms));
  EXPECT_TRUE(sim.run_until([&] { return host.node().has_joined(); }, 10s, 10ms));
  EXPECT_TRUE(host.node().topology().self().is_replica());
}

TEST(Forming, ASpareWaitsForASlowReplicaButReplacesASilentOne) {
  for (const bool resumes : {true, false}) {
    const SpareRun run = join_while_replica_is_paused(resumes);
    EXPECT_EQ(run.is_replica, !resumes);
    EXPECT_NE(run.wait.find(address_of(5)), std::string::npos) << run.wait;
    EXPECT_NE(run.doctor.find(run.wait + " [kSpareWaiting]"), std::string::npos) << run.doctor;
    EXPECT_NE(run.doctor.find(run.wait + ". Fix: "), std::string::npos) << "the log: " << run.doctor;
    EXPECT_EQ(run.wait_at_end, "");
  }
}

TEST(Forming, AHugeDnsAnswerIsRefusedUntilItShrinks) {
  Sim sim{Seed{1}};
  const ClusterShape shape{.elections = false};
  set_up_service(sim, shape, shape.primaries);
  std::vector<std::string> ips;
  for (std::uint32_t i = 0; i < 5000; ++i) ips.push_back(address_of(i));
  Host& host = sim.host({0});
  host.set_dns(kServiceName, ips);
  host.start();
  sim.run_for(1s);
  EXPECT_NE(host.node().views.doctor_text(host.now()).find("more than 256 nodes"), std::string::npos);
  EXPECT_LE(sim.network().open_links(host.machine()), 17U);
  grow_dns_answers(sim, 1s);
  start_all(sim);
  await_wished(sim, shape, 30s);
}

TEST(Forming, SixNodesServeWithinTenSecondsAndKeepNothingOfIt) {
  for (const std::uint32_t seeds : {6, 3}) {
    Sim sim{Seed{seeds}};
    const ClusterShape shape{.node_timeout = 15s, .sync_replication = SyncMode::kAuto};
    set_up_seeds(sim, shape, seeds);
    start_all(sim);
    await_wished(sim, shape, 10s);
    await_in_sync(sim, 5s);
    sim.run_for(20s);
    for (const auto& host : sim.hosts())
      EXPECT_EQ(host->node().unsaved_state(host->now()).state.forming, forming::FormingState{});
  }
}

TEST(Forming, TheRestTakeOverThePlanOfOneThatIsCutOff) {
  for (std::uint64_t seed = 1; seed <= seeds_up_to(kRunsWithoutPlanner); ++seed)
    EXPECT_FALSE(plans_twice_without_the_planner(seed)) << seed;
}

TEST(Forming, AReplicaThatIsLateLeavesItsPlaceToTheNodeThatHasTakenIt) {
  // Five seeds leave a shard without a replica, and the sixth node sees two such shards.
  for (const std::uint32_t late : {3, 4}) {
    Sim sim{Seed{late}};
    const ClusterShape shape{.elections = false};
    set_up_seeds(sim, shape, 5);
    start_all(sim);
    Host& host = sim.host({late});
    const auto stage = [&] { return host.node().unsaved_state(host.now()).state.forming.stage; };
    ASSERT_TRUE(sim.run_until([&] { return stage() == forming::Stage::kPlanned; }, 10s, 1ms));
    sim.cut_off(host.id());
    sim.run_for(60s);
    sim.heal();
    await_wished(sim, shape, 30s);
  }
}

TEST(Forming, ReplicasThatHaveMetOnlyEachOtherComeIntoTheCluster) {
  Sim sim{Seed{1}};
  const ClusterShape shape{.elections = false};
  set_up_seeds(sim, shape, 6);
  start_all(sim);
  const auto has_plan = [&](std::uint32_t number) {
    const Host& host = sim.host({number});
    return host.node().unsaved_state(host.now()).state.forming.stage == forming::Stage::kPlanned;
  };
  ASSERT_TRUE(sim.run_until([&] { return has_plan(4) && has_plan(5); }, 10s, 1ms));
  sim.cut_apart({{4}, {5}});
  sim.run_for(60s);
  ASSERT_EQ(sim.host({4}).node().topology().assigned_slots(), 0U);
  sim.heal();
  await_wished(sim, shape, 30s);
}

TEST(Forming, APrimaryServesOnlyAfterSavingItsPlan) {
  Sim sim{Seed{1}};
  const ClusterShape shape{.primaries = 1, .replicas_each = 2, .elections = false};
  set_up_seeds(sim, shape, 3);
  start_all(sim);
  Host& primary = sim.host({0});
  ASSERT_TRUE(sim.run_until([&] { return primary.node().topology().self().is_voter(); }, 10s, 20us));
  primary.fill_disk(true);
  EXPECT_FALSE(sim.run_until([&] { return primary.node().state() == ClusterState::kOk; }, 10s));
  sim.heal();
  await_wished(sim, shape, 30s);
}

TEST(Forming, TwoHalvesMakeNoPlanEvenByOrder) {
  Sim sim{Seed{1}};
  const ClusterShape shape{.elections = false};
  set_up_seeds(sim, shape, 6);
  const OnePlan one_plan(sim);
  sim.cut_apart({{0}, {1}, {2}});
  start_all(sim);
  order_majority(sim.host({0}));
  order_majority(sim.host({5}));
  sim.run_for(60s);
  EXPECT_EQ(one_plan.primaries(), 0U);
  sim.heal();
  await_wished(sim, shape, 30s);
}

TEST(Forming, MembersFindEachOtherAtTheSeedsAfterAllAddressesHaveChanged) {
  Sim sim{Seed{2}};
  ClusterShape shape;
  // Two of the addresses that they will have.
  shape.wish.seeds = {*parse_seed(address_of(100) + ":6379"), *parse_seed(address_of(104) + ":6379")};
  (void)sim.cluster(shape);
  for (const auto& host : sim.hosts()) {
    host->kill();
    host->move(address_of(100 + host->id().value), 6379);
  }
  start_all(sim);
  EXPECT_TRUE(sim.await(Agreement::kHealth, 30s));
}

}  // namespace skein::sim
