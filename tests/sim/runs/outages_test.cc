// Every node reports a shard that is down or has lost its quorum, and only for as long as that lasts.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "runs/sync_scenarios.h"

namespace skein::sim {

namespace {

using namespace std::chrono_literals;

// Expects each running node to have `count` findings with this name, which together contain all `parts`.
void expect_finding_everywhere(Sim& sim, std::string_view name, std::size_t count,
                               const std::vector<std::string>& parts) {
  for (const auto& host : sim.hosts()) {
    if (!host->is_running()) continue;
    auto findings = host->node().views.doctor_report(host->now()).findings;
    std::erase_if(findings, [&](const Diagnosis& finding) { return finding.name() != name; });
    const std::string text = format_findings(findings);
    EXPECT_EQ(findings.size(), count) << host->ip() << ": " << text;
    for (const std::string& part : parts) EXPECT_THAT(text, testing::HasSubstr(part)) << host->ip();
  }
}

bool any_node_reports_outage(Sim& sim) {
  return std::ranges::any_of(sim.hosts(), [](const auto& host) {
    if (!host->is_running()) return false;
    const ShardOutages outages = host->node().views.shard_outages(host->now().mono);
    return !outages.down.empty() || !outages.without_quorum.empty();
  });
}

void expect_outage_to_end(Sim& sim, nanoseconds limit) {
  EXPECT_TRUE(sim.run_until([&] { return !any_node_reports_outage(sim); }, limit, 100ms));
  EXPECT_FALSE(sim.run_until([&] { return any_node_reports_outage(sim); }, 10s, 100ms));
}

TEST(Outages, RoutineFailoversAndRestartsAreNotReported) {
  for (const bool is_synchronous : {false, true}) {
    for (const milliseconds timeout : {2s, 15s}) {
      Sim sim(Seed{1});
      sim.cluster({.node_timeout = timeout, .sync_replication = yes_or_no(is_synchronous)});
      const auto stays_quiet = [&] {
        return !sim.run_until([&] { return any_node_reports_outage(sim); }, 2 * timeout + 8s, 100ms);
      };
      EXPECT_TRUE(stays_quiet());
      sim.host(HostId{1}).kill();
      sim.host(HostId{1}).start();
      EXPECT_TRUE(stays_quiet());
      EXPECT_TRUE(sim.host(HostId{5}).fail_over(""));
      EXPECT_TRUE(stays_quiet());
      sim.host(HostId{0}).lose_power();
      EXPECT_TRUE(stays_quiet());
    }
  }
}

TEST(Outages, OnlyTheLostShardIsReportedAlthoughAllShardsRefuseClients) {
  Sim sim(Seed{2});
  sim.cluster({.replicas_each = 0});
  Host& lost = sim.host(HostId{0});
  lost.kill();
  sim.run_for(12s);
  expect_finding_everywhere(sim, "kShardDown", 1, {"Start " + lost.ip()});
  lost.start();
  expect_outage_to_end(sim, 2s);
}

TEST(Outages, AnAsynchronousPrimaryThatWaitsForItsReplicaIsReported) {
  Sim sim(Seed{3});
  sim.cluster({.node_timeout = 15s});
  Host& primary = sim.host(HostId{0});
  Host& replica = sim.host(HostId{3});
  replica.kill();
  primary.kill();
  primary.lose_data();
  primary.start();
  sim.run_for(30s);
  expect_finding_everywhere(sim, "kShardDown", 1, {"shard of " + primary.ip(), "kHoldingBack", replica.ip()});
  replica.start();
  expect_outage_to_end(sim, 5s);
}

TEST(Outages, EveryNodeNamesTheMemberThatRecoveryWaitsFor) {
  for (const bool primary_returns : {false, true}) {
    SyncStage stage(4, {});
    Host& missing = primary_returns ? stage.replica : stage.primary;
    stage.replica.lose_power();
    stage.primary.lose_power();
    Host& present = primary_returns ? stage.primary : stage.replica;
    present.lose_data();
    present.start();
    stage.sim.run_for(12s);
    expect_finding_everywhere(stage.sim, "kShardDown", 1, {"Bring back " + missing.ip(), "TAKEOVER"});
    missing.start();
    expect_outage_to_end(stage.sim, 8s);
  }
}

TEST(Outages, EveryNodeNamesTheMissingAcceptorsOfAShardThatStillServes) {
  SyncStage stage(5, {});
  for (const std::uint32_t lost : {1U, 2U}) stage.host(lost).kill();
  stage.sim.run_for(10s);
  expect_finding_everywhere(stage.sim, "kSyncNoQuorum", 3, {stage.host(1).ip(), stage.host(2).ip()});
  for (const std::uint32_t replica : {4U, 5U}) {
    ASSERT_TRUE(stage.host(replica).fail_over("takeover"));
    stage.sim.run_for(8s);
  }
  EXPECT_TRUE(stage.write(stage.primary));
  expect_finding_everywhere(stage.sim, "kShardDown", 0, {});
  expect_finding_everywhere(stage.sim, "kSyncNoQuorum", 1,
                            {stage.host(1).ip(), stage.host(2).ip(), "TAKEOVER on " + stage.primary.ip()});
  stage.replica.kill();
  stage.sim.run_for(10s);
  expect_finding_everywhere(stage.sim, "kShardDown", 1, {"kSyncNoQuorum"});
  ASSERT_TRUE(stage.primary.fail_over("takeover"));
  expect_outage_to_end(stage.sim, 2s);
}

TEST(Outages, LostNodesExplainEveryWarningOnBothSidesOfAPartition) {
  for (const bool is_synchronous : {false, true}) {
    // The second node is another primary, the first one's replica, or another replica.
    for (const std::uint32_t second : {1U, 3U, 4U}) {
      Sim sim(Seed{7});
      sim.cluster({.sync_replication = yes_or_no(is_synchronous)});
      sim.cut_apart({HostId{0}, HostId{second}});
      sim.run_for(12s);
      for (const auto& host : sim.hosts()) {
        const std::string text = host->node().views.doctor_text(host->now());
        EXPECT_EQ(text.find("cure: bring back"), text.find("cure: ")) << text;
        EXPECT_THAT(text, testing::HasSubstr("consequences:"));
        EXPECT_THAT(text, testing::Not(testing::ContainsRegex("\n2. (critical|warning)")));
      }
    }
  }
}

TEST(Outages, AMinorityCountsEveryShardButListsOnlySome) {
  Sim sim(Seed{6});
  sim.cluster({.primaries = 8, .replicas_each = 0});
  for (std::uint32_t lost = 1; lost < 8; ++lost) sim.host(HostId{lost}).kill();
  sim.run_for(12s);
  const Host& last = sim.host(HostId{0});
  EXPECT_EQ(last.node().views.shard_outages(last.now().mono).without_quorum.size(), 8U);
  expect_finding_everywhere(sim, "kShardDown", 6, {"kMinority", "2 more shards"});
}

}  // namespace

}  // namespace skein::sim
