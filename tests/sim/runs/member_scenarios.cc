#include "runs/member_scenarios.h"

#include <algorithm>
#include <array>

#include "rules/write_rules.h"
#include "runs/sync_run.h"

namespace skein::sim {

namespace membership {

namespace {

using namespace std::chrono_literals;

// The primary of shard i is node i on host i, and its replica is node i + 3 on the next host.
const ClusterShape kProductionCluster{.node_timeout = 5s,
                                      .zones = 3,
                                      .failback = FailbackMode::kYes,
                                      .has_all_slots = false,
                                      .quorum = ClusterQuorum::kNodes};

ClusterShape three_copies(ReplicationSettings replication = {}) {
  return {.primaries = 1,
          .replicas_each = 2,
          .min_sync_replicas = 1,
          .has_all_slots = false,
          .quorum = ClusterQuorum::kNodes,
          .replication = replication};
}

std::array<Host*, 2> nodes_on(SyncStage& stage, std::uint32_t host) {
  return {&stage.host(host), &stage.host(3 + ((host + 2) % 3))};
}

void set_loss(SyncStage& stage, std::uint32_t host, std::uint64_t percent) {
  for (const Host* node : nodes_on(stage, host))
    stage.sim.network().weather(node->machine()).loss_percent = percent;
}

void require(SyncStage& stage, bool holds, const char* violation) {
  if (!holds) stage.sim.journal().violation(violation);
}

bool reports(const Host& viewer, std::string_view text) {
  return viewer.node().views.doctor_text(viewer.now()).find(text) != std::string::npos;
}

bool leads_alone(const Host& node) {
  const insync::Record& record = *node.node().sync.shard_record();
  return record.members.size() == 1 && record.primary().node == node.node_id();
}

bool is_replaced(SyncStage& stage) { return stage.cluster.primary(Shard{0}) != stage.primary.id(); }

std::uint64_t count(SyncStage& stage, EventKind kind) { return stage.sim.journal().tally().count(kind); }

// Runs with clients until the condition holds, and returns whether it did within `limit`.
bool write_until(SyncStage& stage, const std::function<bool()>& condition, nanoseconds limit) {
  for (const nanoseconds end = stage.sim.elapsed() + limit; stage.sim.elapsed() < end;) {
    if (condition() || stage.sim.violation()) return true;
    stage.write(stage.primary, 50ms);
  }
  return false;
}

bool await_read(SyncStage& stage, Host& to, nanoseconds limit) {
  for (const nanoseconds end = stage.sim.elapsed() + limit; stage.sim.elapsed() < end;) {
    const auto reply = stage.request(to, true, 200ms);
    if (reply && reply->answer == WriteAnswer::kAcknowledged) return true;
    if (stage.sim.violation()) break;
  }
  return false;
}

// The replication link is cut as well, so that the member is due for removal in every seed.
void primary_loses_packets(SyncStage& stage) {
  set_loss(stage, 0, 25);
  stage.cut_replication(stage.primary, stage.replica);
  write_until(stage, [&] { return is_replaced(stage) || leads_alone(stage.primary); }, 25s);
  require(stage, !leads_alone(stage.primary), "the primary has removed its healthy replica");
  require(stage, is_replaced(stage), "the primary was not replaced");
  require(stage, stage.await_write(stage.replica, 5s), "the shard is down");
  require(stage, stage.sim.run_until([&] { return reports(stage.replica, "kSickNode"); }, 10s),
          "the node is not named");
  set_loss(stage, 0, 0);
  require(stage, stage.sim.run_until([&] { return !reports(stage.replica, "kSickNode"); }, 10s),
          "it is still named");
}

// The third host then takes each answer of the primary for that of an older ping.
void primary_has_skipped_an_answer(SyncStage& stage) {
  stage.primary.skip_one_answer_per_link(2s);
  stage.cut_replication(stage.primary, stage.replica);
  write_until(stage, [] { return false; }, 15s);
  require(stage, !reports(stage.replica, "loses packets"), "a healthy node is still named");
}

void lossy_primary_has_a_sick_replica(SyncStage& stage) {
  stage.replica.fill_disk(true);
  require(stage, stage.sim.run_until([&] { return reports(stage.primary, "cannot save"); }, 20s),
          "no report");
  set_loss(stage, 0, 10);
  stage.cut_replication(stage.primary, stage.replica);
  require(stage, stage.await_write(stage.primary, 15s), "writes did not resume");
}

// The healthy member answers late too, until just after the first probe would have ended.
void member_stalls_during_the_check(SyncStage& stage) {
  set_loss(stage, 0, 20);
  stage.cut_replication(stage.primary, stage.replica);
  stage.write(stage.primary, 400ms);
  for (int stall = 0; stall < 7; ++stall) {
    stage.replica.pause();
    stage.sim.run_for(290ms);
    stage.replica.resume();
    stage.sim.run_for(10ms);
  }
  write_until(stage, [&] { return is_replaced(stage) || leads_alone(stage.primary); }, 25s);
  require(stage, !leads_alone(stage.primary), "the primary has removed its healthy replica");
}

// Both nodes of the host stay in sync under the remaining loss, but only the former primary reports it.
void lossy_host_would_fail_back(SyncStage& stage) {
  set_loss(stage, 0, 25);
  stage.cut_replication(stage.primary, stage.replica);
  write_until(stage, [&] { return is_replaced(stage); }, 25s);
  set_loss(stage, 0, 0);
  stage.sim.network().weather(stage.primary.machine()).loss_percent = 20;
  stage.sim.network().mend_all();
  const Host& neighbor = *nodes_on(stage, 0)[1];
  stage.sim.run_until([&] { return neighbor.node().topology().self().is_primary(); }, 80s);
  require(stage, neighbor.node().topology().self().is_replica(), "the lossy host got a primary");
}

// The member may not be promoted, so only the time limit ends the wait.
void lossy_primary_has_no_successor(SyncStage& stage) {
  stage.replica.configure([](NodeSettings& settings) { settings.replica_no_failover = true; });
  set_loss(stage, 0, 20);
  stage.cut_replication(stage.primary, stage.replica);
  require(stage,
          !write_until(
              stage, [&] { return leads_alone(stage.primary); }, 30s),
          "the primary has removed its healthy replica");
  require(stage, stage.await_write(stage.primary, 25s), "writes did not resume");
}

void replica_loses_packets(SyncStage& stage) {
  set_loss(stage, 1, 40);
  require(stage, write_until(stage, [&] { return leads_alone(stage.primary); }, 60s), "the replica stayed");
  require(stage, !is_replaced(stage), "a needless failover");
}

void replica_freezes(SyncStage& stage) {
  stage.replica.pause();
  require(stage, stage.write(stage.primary, 2400ms), "writes waited too long");
}

void replica_dies(SyncStage& stage) {
  stage.replica.kill();
  require(stage, stage.write(stage.primary, 500ms), "writes waited too long");
}

// The primary's host and the replica's neighbor are still a quorum.
void third_host_fails_too(SyncStage& stage) {
  const insync::Record& record = *stage.primary.node().sync.shard_record();
  if (!record.has_acceptor(stage.host(1).node_id()) || !record.has_acceptor(stage.host(5).node_id())) return;
  for (Host* node : nodes_on(stage, 2)) node->lose_power();
  stage.cut_replication(stage.primary, stage.replica);
  stage.write(stage.primary, 3500ms);
  require(stage, reports(stage.primary, "until a third host"), "the wait is not reported");
  require(stage, stage.await_write(stage.primary, 7s), "writes did not resume");
}

void firewall_loses_its_state(SyncStage& stage) {
  stage.sim.run_for(2s);
  const std::uint64_t full_syncs = count(stage, EventKind::kFullCopy);
  stage.sim.network().silence_links(stage.primary.machine());
  stage.write(stage.primary);
  const auto serves = [&] { return stage.write(stage.sim.host(stage.cluster.primary(Shard{0}))); };
  bool has_served = false;
  for (const nanoseconds end = stage.sim.elapsed() + 6s; !has_served && stage.sim.elapsed() < end;)
    has_served = serves();
  require(stage, has_served, "writes did not resume");
  require(stage, count(stage, EventKind::kFullCopy) == full_syncs, "a needless full sync");
}

void idle_replica_stalls(SyncStage& stage) {
  stage.sim.run_for(3s);
  const auto link = [&] { return stage.primary.data().replication().replicas().rbegin()->first; };
  const ConnectionNumber newest = link();
  stage.replica.pause();
  stage.sim.run_for(1900ms);
  stage.sim.network().weather(
      stage.replica.machine()) = {.least_delay = 150ms, .most_delay = 151ms, .has_outliers = false};
  stage.replica.resume();
  stage.sim.run_for(5s);
  require(stage, link() == newest, "a needless reconnect");
}

void reads_follow_a_crash(SyncStage& stage) {
  stage.primary.kill();
  require(stage, await_read(stage, stage.replica, 5s), "reads did not resume");
  require(stage, !stage.await_write(stage.replica, 1s), "a write has only one copy");
}

// The new primary takes a write before it finds that its member is silent.
void write_precedes_the_reads(SyncStage& stage) {
  stage.cut_replication(stage.primary, stage.replica);
  stage.replica.fail_over("force");
  stage.sim.run_until([&] { return is_replaced(stage); }, 2s, 1ms);
  stage.sim.run_for(250ms);
  stage.primary.pause();
  const auto is_acknowledged = std::make_shared<bool>(false);
  stage.replica.take_request({.reply = [is_acknowledged](const WriteReply& reply) {
    *is_acknowledged = reply.answer == WriteAnswer::kAcknowledged;
  }});
  stage.sim.run_for(1500ms);
  require(stage, await_read(stage, stage.replica, 6s), "reads did not resume");
  require(stage, !*is_acknowledged, "a write has only one copy");
}

void member_answers_but_cannot_sync(SyncStage& stage) {
  stage.cut_replication(stage.primary, stage.replica);
  stage.replica.fail_over("force");
  stage.sim.run_for(1s);
  await_read(stage, stage.replica, 6s);
  require(stage, stage.members_at(stage.replica) == 2, "the complete replica was dropped");
}

// Each node stops a little after the previous one, while a client writes.
void group_restarts(SyncStage& stage) {
  const std::uint64_t full_syncs = count(stage, EventKind::kFullCopy);
  Random& random = stage.sim.random();
  const auto first = static_cast<std::uint32_t>(random.below(3));
  for (std::uint32_t i = 0; i < 3; ++i) {
    stage.host((first + i) % 3).shut_down();
    if (const HostId owner = stage.cluster.primary(Shard{0}); owner != kNobody)
      stage.write(stage.sim.host(owner), 20ms);
    stage.sim.run_for(draw_between(random, 0ms, 150ms));
  }
  stage.sim.run_until([&] { return std::ranges::none_of(stage.sim.hosts(), &Host::is_up); }, 20s);
  stage.sim.heal();
  await_in_sync(stage.sim, 5s);
  require(stage, count(stage, EventKind::kFullCopy) == full_syncs, "a needless full sync");
}

// The replicas restart with their seals, but the primary is lost before they have synced.
void restarted_primary_is_lost(SyncStage& stage) {
  for (const auto& host : stage.sim.hosts()) host->stop_cleanly();
  stage.sim.heal();
  for (const std::uint32_t replica : {1U, 2U}) stage.cut_replication(stage.primary, stage.host(replica));
  stage.sim.run_for(3s);
  stage.primary.lose_power();
  const auto serves = [&] { return stage.write(stage.host(1)) || stage.write(stage.host(2)); };
  bool has_served = false;
  for (const nanoseconds end = stage.sim.elapsed() + 15s; !has_served && stage.sim.elapsed() < end;)
    has_served = serves();
  require(stage, has_served, "the restarted replicas were dropped");
}

// One host is lost, and the other nodes stop before they have noticed that.
void nodes_stop_after_a_host_is_lost(SyncStage& stage) {
  stage.sim.run_for(2s);
  for (Host* node : nodes_on(stage, 1)) node->lose_power();
  const std::array stopping{0U, 2U, 4U, 5U};
  for (const std::uint32_t node : stopping) {
    stage.host(node).shut_down();
    stage.sim.run_for(500ms);
  }
  stage.sim.run_until([&] { return std::ranges::none_of(stage.sim.hosts(), &Host::is_up); }, 30s);
  for (const std::uint32_t node : stopping) stage.host(node).start();
  const auto serves = [&] {
    const HostId owner = stage.cluster.primary(Shard{2});
    return owner != kNobody && stage.sim.host(owner).node().state() == ClusterState::kOk;
  };
  require(stage, stage.sim.run_until(serves, 30s), "the lost host has most votes");
}

// The replica wins the shard but cannot save that, so its server goes on replicating.
void promote_without_saving(SyncStage& stage) {
  stage.sim.network().cut(stage.replica.machine(), stage.primary.machine());
  stage.replica.fail_over("force");
  stage.sim.run_until([&] { return stage.replica.node().topology().self().is_primary(); }, 2s, 10us);
  stage.replica.fill_disk(true);
}

// The primary has imported a slot of which the replica has not heard, and then takes the shard back.
void replaced_primary_returns(SyncStage& stage) {
  for (const auto& host : stage.sim.hosts())
    host->configure([](NodeSettings& settings) { settings.allow_replica_migration = false; });
  promote_without_saving(stage);
  stage.sim.network().mend_all();
  stage.sim.network().cut(stage.primary.machine(), stage.replica.machine());
  const std::uint64_t keys = stage.replica.data().total_keys();
  stage.sim.run_until([&] { return leads_alone(stage.primary); }, 15s);
  const Slot slot = stage.cluster.slots(Shard{1}).second;
  stage.sim.open_slot(slot, stage.host(1).id(), stage.primary.id());
  stage.sim.give_slot(slot, stage.host(1).id(), stage.primary.id());
  stage.sim.run_for(1s);
  stage.sim.network().mend_all();
  stage.sim.run_for(5s);
  require(stage, stage.replica.data().total_keys() >= keys, "the replica has deleted its keys");
}

// Another shard claims a slot while the promoted replica still replicates.
void member_loses_a_slot(SyncStage& stage) {
  constexpr Slot kLostSlot{1};
  stage.sim.data().on_operated(kLostSlot);
  // No client sees this write, so that the checks accept its loss.
  const KeyValue value = stage.sim.data().writes().on_write(stage.primary, kLostSlot, KeyNumber{});
  stage.primary.data().replication().write(Change{value, KeyNumber{}, kLostSlot});
  stage.sim.run_for(100ms);
  promote_without_saving(stage);
  const insync::Member before = stage.replica.node().sync.sync_identity();
  const std::uint64_t keys = stage.replica.data().total_keys();
  stage.primary.pause();
  stage.host(1).set_slot(kLostSlot, "importing", stage.primary.node_id());
  stage.host(1).set_slot(kLostSlot, "node", stage.host(1).node_id());
  for (int bump = 0; bump < 3; ++bump) {
    stage.sim.run_for(100ms);
    (bump % 2 == 0 ? stage.host(2) : stage.host(1)).bump_epoch();
  }
  stage.sim.run_for(1s);
  require(stage, stage.replica.data().total_keys() < keys, "the keys were not deleted");
  require(stage, stage.replica.node().sync.sync_identity() != before, "it is still a member");
}

}  // namespace

}  // namespace membership

SeedRun run_lossy_seed(Seed seed) {
  using namespace membership;
  Random random((seed.value * 2) + 1);
  ClusterShape shape = kProductionCluster;
  if (random.one_in(3)) shape.node_timeout = 2s;
  SyncStage stage(seed.value, shape, Witness::Depth::kLight);
  Sim& sim = stage.sim;
  Clients clients(sim, random.next(), busy_slots(stage.cluster));
  clients.start(shape.primaries);
  sim.run_for(1s);

  const auto host = static_cast<std::uint32_t>(random.below(3));
  const std::array<Host*, 2> nodes = nodes_on(stage, host);
  set_loss(stage, host, 20 + random.below(31));
  sim.run_until([&] { return leads_alone(*nodes[0]) || leads_alone(*nodes[1]); },
                draw_between(random, 3s, 25s), 10ms);
  for (Host* node : nodes) node->lose_power();
  sim.run_for(2 * shape.node_timeout + 2s);
  if (!clients.write_to_each_slot(3s)) sim.journal().violation("a shard is down after the loss of one host");
  clients.stop();
  if (!sim.violation()) stage.finish();
  return {shape.nodes(), sim.elapsed(), sim.journal().tally(), sim.violation(), sim.journal().fingerprint()};
}

std::span<const SyncScenario> member_scenarios() {
  using namespace membership;
  static const ClusterShape kTwoCopies{.min_sync_replicas = 1, .has_all_slots = false};
  static const ClusterShape kNodeQuorum{.has_all_slots = false, .quorum = ClusterQuorum::kNodes};
  static const ClusterShape kLongTimeouts = three_copies({.ping_period = 10s, .timeout = 60s});
  static const SyncScenario kScenarios[] = {
      {"primary_loses_packets", kProductionCluster, primary_loses_packets},
      {"lossy_primary_has_no_successor", kProductionCluster, lossy_primary_has_no_successor},
      {"lossy_host_would_fail_back", kProductionCluster, lossy_host_would_fail_back},
      {"member_stalls_during_the_check", kProductionCluster, member_stalls_during_the_check},
      {"replica_loses_packets", kProductionCluster, replica_loses_packets},
      {"primary_has_skipped_an_answer", kProductionCluster, primary_has_skipped_an_answer},
      {"lossy_primary_has_a_sick_replica", kProductionCluster, lossy_primary_has_a_sick_replica},
      {"replica_freezes", kProductionCluster, replica_freezes},
      {"replica_dies", kProductionCluster, replica_dies},
      {"third_host_fails_too", kProductionCluster, third_host_fails_too},
      {"firewall_loses_its_state", kLongTimeouts, firewall_loses_its_state},
      {"idle_replica_stalls", kLongTimeouts, idle_replica_stalls},
      {"reads_follow_a_crash", kTwoCopies, reads_follow_a_crash},
      {"write_precedes_the_reads", kTwoCopies, write_precedes_the_reads},
      {"member_answers_but_cannot_sync", kTwoCopies, member_answers_but_cannot_sync},
      {"group_restarts", three_copies(), group_restarts},
      {"restarted_primary_is_lost", three_copies(), restarted_primary_is_lost},
      {"nodes_stop_after_a_host_is_lost", kProductionCluster, nodes_stop_after_a_host_is_lost},
      {"replaced_primary_returns", kNodeQuorum, replaced_primary_returns},
      {"member_loses_a_slot", {.has_all_slots = false}, member_loses_a_slot}};
  return kScenarios;
}

bool restores_every_write(Seed seed, bool is_synchronous) {
  Sim sim(seed);
  const Cluster cluster =
      sim.cluster({.sync_replication = yes_or_no(is_synchronous), .has_all_slots = false});
  Host& primary = sim.host(cluster.primary(Shard{0}));
  Host& replica = sim.host(cluster.replicas(Shard{0}).front());
  replica.configure([](NodeSettings& settings) { settings.replica_no_failover = true; });
  if (is_synchronous && !await_in_sync(sim)) return false;
  const auto offset_of = [](Host& host) { return host.data().data().offset(); };
  Clients clients(sim, seed.value, {Slot{0}});
  clients.start(2);
  sim.run_for(milliseconds{3500});
  clients.stop();
  sim.run_for(milliseconds{20});
  const auto written = offset_of(replica);
  primary.lose_power();
  sim.network().weather(replica.machine()) = {milliseconds{1}, milliseconds{300}};
  primary.start();
  const auto is_restoring = [&] { return primary.data().facts().is_replicating; };
  if (!sim.run_until(is_restoring, seconds{20})) return false;
  const bool has_ended = sim.run_until([&] { return !is_restoring(); }, seconds{20}, milliseconds{1});
  return !sim.take_violation() && has_ended && offset_of(primary) >= written;
}

bool replaces_blank_primary(Seed seed) {
  Sim sim(seed);
  const Cluster cluster = sim.cluster({});
  const HostId primary = cluster.primary(Shard{0});
  const HostId replica = cluster.replicas(Shard{0}).front();
  sim.run_for(seconds{2});
  sim.cut_off(replica);
  sim.host(primary).kill();
  sim.replace_disk(primary).start();
  sim.run_for(seconds{8});
  // A reset discards the FAIL message, which would otherwise arrive when the partition ends.
  sim.network().break_links(sim.host(replica).machine());
  sim.network().mend_all();
  return sim.run_until([&] { return cluster.primary(Shard{0}) == replica; }, seconds{20});
}

}  // namespace skein::sim
