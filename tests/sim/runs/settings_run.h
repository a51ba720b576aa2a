// Random and scripted runs of the settings record.
#pragma once

#include <span>

#include "machines/settings_store.h"
#include "rules/settings_rules.h"
#include "seed_run.h"

namespace skein::sim {

// A cluster in which every node has `cluster-settings yes`, but no record yet.
struct SettingsStage {
  SettingsStage(Seed seed, ClusterShape shape);

  [[nodiscard]] Host& host(std::uint32_t number) { return sim.host(HostId{number}); }
  [[nodiscard]] SettingsStore& store(std::uint32_t number) { return host(number).settings_store(); }
  void expect(bool condition, const char* otherwise);
  // Submits a change, and checks the verdict of its reply.
  settings_record::Outcome apply(std::uint32_t at,
                                 settings_record::Verdict verdict = settings_record::Verdict::kChosen,
                                 bool is_takeover = false);
  // Replaces a replica by a node with a blank disk, which repair_membership() then adds to the cluster.
  void replace(std::uint32_t number);
  // Sends the FORGET, MEET and REPLICATE commands that are due, and returns whether none was.
  bool repair_membership();
  // Ends all faults, and checks that the nodes converge and accept another change.
  void finish();

  Sim sim;
  Cluster cluster;
  SettingsRules rules{sim.hosts(), sim.journal()};
  std::vector<NodeId> departed;
};

// How often each reply occurred.
struct SettingsTotals {
  std::uint64_t confirmed = 0;
  std::uint64_t no_quorum = 0;
  std::uint64_t uncertain = 0;
  std::uint64_t seeds_with_takeover = 0;
};
[[nodiscard]] SeedRun run_settings_seed(Seed seed, SettingsTotals& totals, bool fails_test = true);

struct SettingsScenario {
  std::string_view name;
  std::uint32_t nodes;
  void (*script)(SettingsStage& stage);

  // Returns the violation, if there is one.
  [[nodiscard]] std::optional<std::string> run(std::uint64_t seed) const;
};
[[nodiscard]] std::span<const SettingsScenario> settings_scenarios();

}  // namespace skein::sim
