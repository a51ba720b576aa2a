#include "runs/group_run.h"

namespace skein::sim {

namespace {

using namespace std::chrono_literals;

void round_trip_without_faults(GroupStage& stage) {
  stage.start_standalone();
  const std::uint64_t syncs = stage.full_syncs();
  stage.bootstrap(stage.host(2));
  stage.await_state(stage.host(0), GroupState::kMember);
  stage.require(!stage.sim.run_until([&] { return stage.host(0).node().state() != ClusterState::kOk; }, 3s,
                                     1ms),
                "the adopted primary stops serving");
  stage.await_group();
  stage.dissolve_all();
  stage.adopt();
  stage.require(stage.full_syncs() == syncs, "a replica needed a full sync");
}

void run_until_accepted_by(GroupStage& stage, std::uint32_t index) {
  stage.start_standalone();
  stage.bootstrap(stage.host(1));
  stage.await_state(stage.host(index), GroupState::kAdopting);
}

void promoted_before_accepting(GroupStage& stage) {
  run_until_accepted_by(stage, 0);
  stage.require(stage.promote(stage.host(1)), "a replica has accepted before its primary");
  stage.sim.run_for(3s);
  stage.require(stage.host(0).node().group.group_state() == GroupState::kPlain,
                "the adoption was not aborted");
  stage.adopt();
}

// The replica's acceptance reaches the primary, but the outcome does not reach the replica.
void promoted_after_accepting(GroupStage& stage) {
  stage.start_standalone();
  stage.bootstrap(stage.host(0));
  stage.sim.run_until([&] { return stage.host(0).node().topology().self().is_voter(); }, 5s, 20us);
  stage.sim.cut_off({1});
  stage.sim.run_for(8s);
  stage.host(1).replica_of("");
  stage.sim.run_for(1s);
}

void unreachable_seed_aborts_adoption(GroupStage& stage) {
  run_until_accepted_by(stage, 0);
  stage.sim.cut_off({2});
  stage.sim.run_for(8s);
  stage.require(stage.host(0).node().group.group_state() == GroupState::kPlain &&
                    stage.host(1).node().group.group_state() == GroupState::kPlain,
                "the adoption was not aborted");
  stage.sim.heal();
  stage.adopt();
}

void primary_restarts_empty_before_deciding(GroupStage& stage) {
  run_until_accepted_by(stage, 0);
  stage.sim.cut_off({0});
  stage.await_saved(stage.host(0));
  stage.restart_empty(stage.host(0));
  stage.sim.run_for(7s);
}

void primary_restarts_empty_after_deciding(GroupStage& stage) {
  run_until_accepted_by(stage, 0);
  stage.sim.run_until([&] { return stage.host(0).node().topology().self().is_voter(); }, 5s, 20us);
  stage.sim.cut_off({0});
  stage.await_saved(stage.host(0));
  stage.restart_empty(stage.host(0));
  stage.sim.run_for(1s);
}

void seeds_have_files(GroupStage& stage) {
  stage.start_standalone();
  stage.host(1).kill();
  stage.sim.run_for(1s);
  stage.clients.stop();
  stage.sim.run_for(200ms);
  for (const auto& host : stage.sim.hosts()) host->kill();
  stage.host(0).lose_data();
  stage.set_seeds();
}

void new_primary_cannot_save_its_plan(GroupStage& stage) {
  stage.set_seeds();
  stage.sim.heal();
  stage.start_writers();
  Host& primary = stage.host(0);
  stage.require(stage.sim.run_until([&] { return primary.node().topology().self().is_voter(); }, 10s, 20us),
                "the first seed is not the primary");
  primary.fill_disk(true);
  stage.sim.run_for(1s);
  primary.kill();
}

void seed_has_another_name(GroupStage& stage) {
  stage.set_seeds();
  stage.sim.heal();
  stage.await_group();
  Host& old = stage.host((stage.primary().id().value + 1) % 3);
  old.kill();
  Host& other = stage.sim.replace_disk(old.id());
  other.configure([](NodeSettings& settings) { settings.wish.group = "other"; });
  other.start();
  stage.sim.run_for(6s);
  stage.require(other.node().topology().node_count() == 1, "a node of another group has joined");
  other.kill();
  other.configure([](NodeSettings& settings) { settings.wish.group = "mymaster"; });
}

void witness_is_replaced(GroupStage& stage) {
  stage.set_seeds();
  stage.sim.heal();
  stage.start_writers();
  stage.await_group();
  stage.host(2).kill();
  stage.sim.replace_disk({2}).start();
  stage.sim.run_for(8s);
  stage.primary().kill();
  stage.sim.run_for(1s);
  stage.require(stage.clients.write_to_each_slot(), "the new witness does not vote");
}

// The primary is partitioned after the others have answered its pings, and before it proposes the last
// record.
void primary_is_cut_off_while_dissolving(GroupStage& stage) {
  stage.start_standalone();
  stage.adopt();
  stage.dissolve(stage.host(0));
  stage.sim.run_for(90ms);
  stage.sim.cut_off({0});
  stage.sim.run_for(16s);
}

void node_misses_the_dissolution(GroupStage& stage) {
  stage.start_standalone();
  stage.adopt();
  stage.dissolve(stage.host(0));
  stage.sim.run_for(90ms);
  stage.host(2).kill();
  stage.sim.run_for(16s);
  // Two members would be a quorum, and could choose the last record again.
  stage.host(1).kill();
  stage.host(2).start();
  stage.await_state(stage.host(2), GroupState::kPlain);
  stage.sim.heal();
  stage.adopt();
}

void adopted_while_dissolve_waits(GroupStage& stage) {
  stage.start_standalone();
  stage.adopt();
  const auto poll = [&] {
    stage.sim.run_for(100ms);
    return stage.host(0).operate(
        [](ClusterNode& node, Now now) { return node.group.dissolve(now).value_or(Result<void>()); });
  };
  stage.require(poll() && poll(), "DISSOLVE is refused");
  stage.sim.run_for(1s);
  stage.adopt();
  stage.require(!poll() && !poll(), "a waiting DISSOLVE applies to the next group");
}

// The primary drops its pings while it cannot save nodes.conf, and the witness keeps their link from timing
// out.
void dissolved_after_dropped_pings(GroupStage& stage) {
  stage.start_standalone();
  stage.adopt();
  stage.await_group();
  Host& primary = stage.host(0);
  stage.host(1).kill();
  stage.sim.run_for(5s);
  const auto term = [&] { return primary.node().sync.shard_record()->term; };
  const auto former_term = term();
  primary.kill();
  primary.start();
  stage.require(stage.sim.run_until([&] { return term() != former_term; }, 20s, 20us), "no recovery");
  primary.fill_disk(true);
  for (int i = 0; i < 100; ++i) {
    stage.host(2).operate([](ClusterNode& node, Now) {
      node.pubsub.publish("channel", "message", Audience::kEverybody);
      return Result<void>();
    });
    stage.sim.run_for(200ms);
  }
  stage.sim.heal();
  stage.await_group();
  stage.dissolve_all();
  stage.adopt();
}
void all_restart_after_dissolving(GroupStage& stage) {
  stage.set_seeds();
  stage.sim.heal();
  stage.start_writers();
  stage.await_group();
  stage.dissolve_all();
  for (const auto& host : stage.sim.hosts()) host->kill();
  stage.sim.heal();
  stage.sim.run_for(5s);
  stage.require(stage.host(0).is_standalone(), "a dissolved group has formed again");
  stage.adopt();
}

void start_seeded_group(GroupStage& stage) {
  stage.set_seeds();
  stage.sim.heal();
  stage.start_writers();
  stage.await_group();
  stage.sim.run_for(2s);
}

void any_node_requests_a_failover(GroupStage& stage) {
  start_seeded_group(stage);
  for (const std::uint32_t receiver : {0U, 0U, 2U}) {
    const Host& before = stage.primary();
    stage.require(GroupStage::request_failover(stage.host(receiver)), "SENTINEL FAILOVER is refused");
    stage.sim.run_for(3s);
    stage.require(&stage.primary() != &before, "SENTINEL FAILOVER has no effect");
  }
}

// A witness asks the first replica of the record, but the second one takes over before the request arrives.
void failover_request_is_delayed(GroupStage& stage) {
  start_seeded_group(stage);
  if (stage.sim.violation()) return;
  const NodeId second = stage.primary().node().sync.shard_record()->members.back().node;
  stage.sim.cut_off({4});
  stage.require(GroupStage::request_failover(stage.host(4)), "SENTINEL FAILOVER is refused");
  for (const auto& host : stage.sim.hosts()) {
    if (host->node().id() == second) host->fail_over("");
  }
  stage.sim.run_for(1s);
  stage.sim.heal();
  stage.sim.run_for(5s);
  stage.require(stage.primary().node().id() == second, "a stale request has replaced the new primary");
}

constexpr GroupScenario kGroupScenarios[] = {
    {"round_trip_without_faults", round_trip_without_faults, {2, 1}},
    {"promoted_before_accepting", promoted_before_accepting},
    {"promoted_after_accepting", promoted_after_accepting},
    {"unreachable_seed_aborts_adoption", unreachable_seed_aborts_adoption},
    {"primary_restarts_empty_before_deciding", primary_restarts_empty_before_deciding},
    {"primary_restarts_empty_after_deciding", primary_restarts_empty_after_deciding},
    {"seeds_have_files", seeds_have_files},
    {"new_primary_cannot_save_its_plan", new_primary_cannot_save_its_plan},
    {"seed_has_another_name", seed_has_another_name},
    {"witness_is_replaced", witness_is_replaced, {2, 1}},
    {"primary_is_cut_off_while_dissolving", primary_is_cut_off_while_dissolving},
    {"node_misses_the_dissolution", node_misses_the_dissolution},
    {"any_node_requests_a_failover", any_node_requests_a_failover, {2, 1}},
    {"failover_request_is_delayed", failover_request_is_delayed, {3, 2, 10s}},
    {"adopted_while_dissolve_waits", adopted_while_dissolve_waits},
    {"dissolved_after_dropped_pings", dissolved_after_dropped_pings, {2, 1}},
    {"all_restart_after_dissolving", all_restart_after_dissolving},
};

}  // namespace

std::span<const GroupScenario> group_scenarios() { return kGroupScenarios; }

std::optional<std::string> GroupScenario::run(std::uint64_t seed) const {
  GroupStage stage(seed, shape);
  script(stage);
  stage.sim.heal();
  stage.await_group();
  stage.check_data();
  return stage.sim.take_violation();
}

}  // namespace skein::sim
