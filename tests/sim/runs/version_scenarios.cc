#include "runs/version_scenarios.h"

#include "sim.h"

namespace skein::sim {

// Three asynchronous shards. The named hosts are the original nodes of the first one.
struct VersionStage {
  Sim sim{Seed{1}};
  Cluster cluster = sim.cluster({});
  Host& primary = sim.host(HostId{0});
  Host& replica = sim.host(HostId{3});

  void expect(bool holds, const char* violation) {
    if (!holds) sim.journal().violation(violation);
  }
  // Retries a write to the shard until the host acknowledges one.
  void write(Host& to, Shard shard = {}) {
    const std::uint64_t before = sim.data().acknowledged();
    for (int i = 0; i < 100 && sim.data().acknowledged() == before; ++i) {
      to.take_request({.slot = cluster.slots(shard).first, .reply = {}});
      sim.run_for(milliseconds{200});
    }
    expect(sim.data().acknowledged() > before, "the shard does not serve");
  }
  void restart_and_write(Host& host, Shard shard = {}) {
    host.kill();
    host.start();
    write(host, shard);
  }
  void cut_replication(Host& a, Host& b) {
    sim.network().cut(a.data().machine(), b.data().machine());
    sim.network().cut(b.data().machine(), a.data().machine());
  }
  static Generation generation(const Host& host) {
    return VersionedId::decode(host.data().data().history()).value_or(VersionedId{}).generation;
  }
};

namespace {

// R1. A replica brings a high generation from another shard, and then the whole shard restarts.
void replica_has_generation_of_other_shard(VersionStage& stage) {
  Host& moved = stage.sim.host(HostId{4});
  stage.write(stage.sim.host(HostId{1}), Shard{1});
  stage.restart_and_write(stage.sim.host(HostId{1}), Shard{1});
  stage.sim.run_for(seconds{2});
  stage.cut_replication(stage.primary, moved);
  stage.cut_replication(stage.replica, moved);
  moved.operate([&](ClusterNode& node, Now now) {
    return node.commands.replicate(stage.primary.node_id().view(), now);
  });
  stage.sim.run_for(seconds{3});
  for (Host* host : {&stage.primary, &stage.replica, &moved}) host->kill();
  for (Host* host : {&moved, &stage.replica, &stage.primary}) host->start();
  stage.write(stage.primary);
}

// R2. The promoted replica has not heard of the primary's last two generations.
void promoted_replica_missed_generations(VersionStage& stage) {
  stage.replica.kill();
  stage.restart_and_write(stage.primary);
  stage.restart_and_write(stage.primary);
  stage.primary.kill();
  stage.replica.start();
  stage.sim.run_for(seconds{1});
  stage.replica.fail_over("takeover");
  stage.write(stage.replica);
  stage.expect(VersionStage::generation(stage.replica) > VersionStage::generation(stage.primary),
               "the replaced primary ranks higher");
}

// R2. The primary twice loses power right after its first write, and loads the same file.
void same_file_is_recovered_twice(VersionStage& stage) {
  const Dataset file = stage.primary.data().data().to_file();
  stage.replica.kill();
  stage.sim.run_for(seconds{5});
  stage.primary.slow_disk(milliseconds{400}, milliseconds{400});
  for (int i = 0; i < 2; ++i) {
    stage.primary.lose_power();
    stage.primary.restore_backup(file);
    stage.primary.start();
    stage.write(stage.primary);
  }
}

// R2. The shard turns synchronous replication on, fails over, and turns it off again.
void generations_rise_across_modes(VersionStage& stage) {
  const auto set_mode = [&](bool is_on) {
    for (const auto& host : stage.sim.hosts())
      host->configure([&](NodeSettings& settings) { settings.sync_replication = yes_or_no(is_on); });
    stage.sim.run_for(seconds{5});
  };
  stage.restart_and_write(stage.primary);
  stage.restart_and_write(stage.primary);
  set_mode(true);
  stage.write(stage.primary);
  stage.replica.fail_over("");
  stage.write(stage.replica);
  stage.expect(VersionStage::generation(stage.replica).is_synchronous(), "the record was not used");
  set_mode(false);
  stage.write(stage.replica);
  stage.expect(!VersionStage::generation(stage.replica).is_synchronous(), "the record is still used");
}

// R3. A stale primary restarts again before it has heard from its replica.
void recovery_is_interrupted(VersionStage& stage) {
  const Dataset file = stage.primary.data().data().to_file();
  stage.write(stage.primary);
  stage.replica.kill();
  stage.primary.kill();
  stage.primary.restore_backup(file);
  stage.primary.start();
  stage.sim.run_for(seconds{1});
  stage.primary.kill();
  stage.expect(stage.primary.data().data().is_at_position_of(file), "the stale primary ranks higher");
}

// R3. Each recovery takes a generation.
void primary_recovers_twice(VersionStage& stage) {
  stage.restart_and_write(stage.primary);
  stage.restart_and_write(stage.primary);
}

// R4. A replica takes over in a partition, and then loses the slots to a higher epoch.
void rival_becomes_replica(VersionStage& stage) {
  stage.sim.cut_off(stage.replica.id());
  stage.replica.fail_over("takeover");
  for (Host* host : {&stage.sim.host(HostId{1}), &stage.primary}) {
    stage.sim.run_for(seconds{2});
    stage.expect(host->bump_epoch(), "the epoch was not raised");
  }
  const Generation rival = VersionStage::generation(stage.replica);
  stage.sim.run_for(seconds{1});
  stage.sim.heal();
  stage.expect(stage.sim.run_until([&] { return stage.replica.data().is_in_sync(); }, seconds{20}),
               "the rival does not sync");
  stage.expect(VersionStage::generation(stage.primary) > rival, "the rival ranks higher");
}

// A primary that cannot save its generation serves without one, and takes it when the disk has space again.
void generation_cannot_be_saved(VersionStage& stage) {
  stage.primary.fill_disk(true);
  stage.restart_and_write(stage.primary);
  stage.expect(VersionStage::generation(stage.primary) == Generation{}, "an unsaved generation is used");
  stage.primary.fill_disk(false);
  stage.sim.run_for(seconds{1});
  stage.expect(VersionStage::generation(stage.primary) > Generation{}, "the saved generation is not used");
}

}  // namespace

std::optional<std::string> VersionScenario::run() const {
  VersionStage stage;
  stage.write(stage.primary);
  stage.sim.run_for(seconds{1});
  script(stage);
  stage.sim.heal();
  if (stage.sim.await(Agreement::kHealth, seconds{60})) stage.sim.await_data(seconds{30});
  return stage.sim.take_violation();
}

std::span<const VersionScenario> version_scenarios() {
  static constexpr VersionScenario kVersionScenarios[] = {
      {"other_shard", replica_has_generation_of_other_shard, &PlantedBugs::ignore_shard_hash,
       "does not serve"},
      {"missed_generations", promoted_replica_missed_generations, &PlantedBugs::generation_without_epoch,
       "ranks higher"},
      {"same_file_twice", same_file_is_recovered_twice, &PlantedBugs::forget_generation, "its previous one"},
      {"full_disk", generation_cannot_be_saved, &PlantedBugs::use_unsaved_generation, "unsaved generation"},
      {"new_series", generations_rise_across_modes, &PlantedBugs::series_ignores_generations, "its data's"},
      {"new_term", generations_rise_across_modes, &PlantedBugs::generation_ignores_term, "its data's"},
      {"interrupted_recovery", recovery_is_interrupted, &PlantedBugs::generation_at_start, "ranks higher"},
      {"finished_recovery", primary_recovers_twice, &PlantedBugs::keep_loaded_generation, "its data's"},
      {"rival", rival_becomes_replica, &PlantedBugs::ignore_rival_generation, "higher generation"}};
  return kVersionScenarios;
}

}  // namespace skein::sim
