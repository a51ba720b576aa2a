// Each scenario provokes the failure that one rule of src/cluster/settings/README.md prevents.
#include <algorithm>

#include "settings_run.h"

namespace skein::sim {

namespace settings_scripts {
namespace {

using namespace std::chrono_literals;
using enum settings_record::Verdict;

bool reports(SettingsStage& s, std::uint32_t at, std::string_view finding) {
  const DoctorReport report = s.host(at).node().views.doctor_report(s.host(at).now());
  return std::ranges::count(report.findings, finding, &Diagnosis::name) > 0;
}

// Submits a change on node 0, and runs until only that node has accepted it.
int strand_change(SettingsStage& s) {
  s.apply(0);
  const int change = s.store(0).submit();
  s.sim.run_until([&] { return s.store(0).machine().store().state().vote.value != nullptr; }, 1s, 10us);
  s.sim.cut_off(HostId{0});
  s.sim.network().break_links(s.host(0).machine());
  s.sim.run_for(50ms);
  return change;
}

void concurrent_changes(SettingsStage& s) {
  for (std::uint32_t i = 0; i < 30; ++i) s.store(i % 5).submit();
  s.sim.run_for(5s);
  s.expect(s.rules.count(kChosen) == 30, "a concurrent change failed");
}

void proposer_is_cut_off(SettingsStage& s) {
  const int change = strand_change(s);
  s.sim.run_for(6s);
  s.expect(s.rules.outcome(change) && s.rules.outcome(change)->verdict == kUncertain,
           "the reply is not UNCERTAIN");
}

void only_holder_is_down(SettingsStage& s) {
  strand_change(s);
  s.host(0).kill();
  s.sim.run_for(5s);
  const std::string settled = s.store(1).applied;
  s.host(2).kill();
  s.sim.network().mend_all();
  s.host(0).start();
  s.sim.run_for(20s);
  s.expect(s.store(1).applied == settled, "an uncertain change surfaced later");
}

void proposer_dies_after_accept(SettingsStage& s) {
  s.apply(0);
  s.store(0).submit();
  s.sim.run_until([&] { return s.store(1).machine().store().state().vote.value != nullptr; }, 1s, 10us);
  s.host(0).kill();
  s.sim.run_for(4s);
  s.expect(s.store(2).applied == "(1)(2)", "the round was not finished");
}

void first_change_needs_all(SettingsStage& s) {
  s.host(2).kill();
  s.apply(0, kNoQuorum);
  s.host(2).configure([](NodeSettings& settings) { settings.shares_settings = false; });
  s.host(2).start();
  s.apply(0, kOthersTurnedOff);
  s.host(2).configure([](NodeSettings& settings) { settings.shares_settings = true; });
}

void half_is_no_quorum(SettingsStage& s) {
  s.apply(0);
  s.sim.cut_off(HostId{0});
  s.apply(0, kNoQuorum);
  s.expect(reports(s, 0, "kSettingsNoQuorum"), "DOCTOR misses the lost quorum");
  s.apply(0, kChosen, true);
  s.expect(s.apply(0).nodes == std::vector{s.host(1).node_id()}, "the wrong nodes are pending");
}

void acceptors_are_replaced(SettingsStage& s) {
  s.apply(0);
  for (const std::uint32_t node : {1U, 2U}) {
    s.replace(node);
    s.sim.run_until([&] { return s.repair_membership(); }, 10s);
    s.sim.run_for(4s);
  }
  s.apply(2);
}

void link_stalls(SettingsStage& s) {
  s.apply(0);
  s.store(0).records_sent = 0;
  s.store(0).submit();
  s.sim.run_until([&] { return s.store(0).records_sent > 0; }, 1s, 10us);
  s.host(1).pause();
  s.sim.run_for(900ms);
  s.expect(s.store(0).records_sent == 1, "records pile up on a link");
}

void disk_is_full(SettingsStage& s) {
  s.apply(0);
  s.store(2).is_disk_full = true;
  const auto pending = s.apply(0).nodes;
  s.host(2).kill();
  s.host(2).start();
  s.expect(pending == std::vector{s.host(2).node_id()}, "the wrong nodes are pending");
  s.sim.run_for(1s);
  s.expect(s.host(2).node().shared_settings.is_behind_in_settings(), "a node is ready although it is behind");
  s.expect(reports(s, 0, "kSettingsBehind"), "DOCTOR misses the node that is behind");
}

void file_is_lost(SettingsStage& s) {
  s.apply(0);
  s.host(2).kill();
  s.host(2).start();
  s.expect(!settings_record::decide_start(std::nullopt, s.host(2).node_id(),
                                          s.host(2).node().shared_settings.has_settings_file()),
           "a node would start without its file");
  // Only nodes 1 and 2 know the next change. Node 2 then gets the older file of node 0.
  s.sim.cut_off(HostId{0});
  s.sim.run_for(3s);
  s.apply(1);
  s.host(1).lose_power();
  s.host(2).lose_power();
  s.store(2).file = s.store(0).file;
  s.rules.on_file_replaced(s.host(2));
  s.sim.network().mend_all();
  s.host(2).start();
  s.apply(0, kNoQuorum);
}

void all_files_are_lost(SettingsStage& s) {
  for (const auto& host : s.sim.hosts()) {
    host->kill();
    host->settings_store().file =
        settings_record::encode_file({.node = host->node_id(), .has_lost_votes = true});
    host->start();
  }
  s.sim.run_for(10s);
  s.apply(1);
}

void new_node_gets_no_data(SettingsStage& s) {
  s.apply(0);
  s.replace(2);
  s.store(2).is_disk_full = true;
  s.sim.run_until([&] { return s.repair_membership(); }, 10s);
  const auto has_synced = [&] {
    return s.host(2).data().data().history() == s.host(0).data().data().history();
  };
  s.expect(!s.sim.run_until(has_synced, 8s), "a new node got data before the record");
  s.store(2).is_disk_full = false;
  s.expect(s.sim.run_until(has_synced, 8s), "a new node does not sync");
}

void node_catches_up(SettingsStage& s) {
  s.apply(0);
  s.host(2).kill();
  s.apply(0);
  s.host(2).start();
  s.sim.run_for(1s);
  s.expect(s.store(2).was_late && !s.store(1).was_late, "the wrong nodes would disconnect clients");
}

void two_clusters_meet(SettingsStage& s) {
  s.apply(0);
  s.replace(2);
  SettingsRules other_cluster(s.sim.hosts(), s.sim.journal());
  s.host(2).share_settings(other_cluster);
  const std::string_view slot[] = {"100"};
  s.host(2).operate([&](ClusterNode& node, Now now) { return node.commands.add_slots(slot, now); });
  for (int i = 0; i < 5; ++i) s.store(2).submit();
  s.sim.run_for(1s);
  s.sim.run_until([&] { return s.repair_membership(); }, 10s);
  s.sim.run_for(2s);
  s.expect(s.store(0).applied == "(1)" && reports(s, 0, "kSettingsNotApplied"), "two records have merged");
  s.replace(2);
}

void set_sharing(SettingsStage& s, std::uint32_t node, bool is_on) {
  s.host(node).configure([=](NodeSettings& settings) { settings.shares_settings = is_on; });
  s.sim.run_for(300ms);
}

// Only nodes 1 and 2 know the second change. Node 2 then resumes with the older record of node 0.
void retired_record_resumes(SettingsStage& s) {
  s.apply(0);
  s.sim.cut_off(HostId{0});
  s.sim.run_for(3s);
  s.apply(1);
  s.host(1).lose_power();
  set_sharing(s, 2, false);
  set_sharing(s, 2, true);
  s.expect(s.store(2).applied.empty(), "a retired record applies by itself");
  s.sim.network().mend_all();
  s.sim.run_for(3s);
  s.apply(0);
}

void peer_does_not_sign(SettingsStage& s) {
  s.apply(0);
  s.store(0).is_bus_signed = false;
  s.sim.network().break_links(s.host(0).machine());
  s.apply(0, kNoQuorum);
  s.store(0).is_bus_signed = true;
}

void bus_lacks_tls(SettingsStage& s) {
  s.apply(0);
  s.host(2).kill();
  s.apply(0);
  const auto set_tls = [&](bool is_on) {
    for (const std::uint32_t node : {0U, 1U})
      s.host(node).configure([=](NodeSettings& settings) { settings.tls_replication = is_on; });
  };
  set_tls(true);
  s.apply(0, kNeedsTls);
  s.host(2).start();
  s.sim.run_for(2s);
  s.expect(s.store(2).applied == "(1)", "a record was sent without TLS");
  set_tls(false);
}

constexpr SettingsScenario kAll[] = {{"concurrent_changes", 5, concurrent_changes},
                                     {"proposer_is_cut_off", 3, proposer_is_cut_off},
                                     {"only_holder_is_down", 3, only_holder_is_down},
                                     {"proposer_dies_after_accept", 3, proposer_dies_after_accept},
                                     {"first_change_needs_all", 3, first_change_needs_all},
                                     {"half_is_no_quorum", 2, half_is_no_quorum},
                                     {"acceptors_are_replaced", 3, acceptors_are_replaced},
                                     {"link_stalls", 2, link_stalls},
                                     {"disk_is_full", 3, disk_is_full},
                                     {"file_is_lost", 3, file_is_lost},
                                     {"all_files_are_lost", 3, all_files_are_lost},
                                     {"new_node_gets_no_data", 3, new_node_gets_no_data},
                                     {"node_catches_up", 3, node_catches_up},
                                     {"two_clusters_meet", 3, two_clusters_meet},
                                     {"retired_record_resumes", 3, retired_record_resumes},
                                     {"peer_does_not_sign", 2, peer_does_not_sign},
                                     {"bus_lacks_tls", 3, bus_lacks_tls}};

}  // namespace
}  // namespace settings_scripts

std::span<const SettingsScenario> settings_scenarios() { return settings_scripts::kAll; }

std::optional<std::string> SettingsScenario::run(std::uint64_t seed) const {
  SettingsStage stage(
      Seed{seed}, {.primaries = 1, .replicas_each = nodes - 1, .elections = false, .has_all_slots = false});
  script(stage);
  if (!stage.sim.violation()) stage.finish();
  return stage.sim.take_violation();
}

}  // namespace skein::sim
