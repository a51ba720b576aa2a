// Collects the findings for CLUSTER DOCTOR, and logs the waits among them. The protocol's components return
// only facts, and cannot include this folder.
#pragma once

#include <map>
#include <set>

#include "diagnosis/sync_report.h"
#include "examination.h"
#include "members/forming.h"
#include "members/removal_check.h"
#include "members/spare_search.h"
#include "migration/migration_jobs.h"
#include "migration/slot_transfer.h"
#include "outages.h"
#include "placement/node_replacement.h"
#include "settings/drift.h"
#include "settings/settings_exchange.h"
#include "state/decisions.h"
#include "state/mark_store.h"
#include "state/member_part.h"
#include "state/peer_reports.h"

namespace skein::member {

class NodeFindings final : public Part {
 public:
  struct Uses {
    Decisions& decisions;
    const Drift& drift;
    const Examination& examination;
    const Forming& forming;
    const MigrationJobs& migration_jobs;
    const Outages& outages;
    const RemovalCheck& removal_check;
    const SettingsExchange& settings_exchange;
    const SpareSearch& spare_search;
    const SyncReport& sync_report;
    const SlotTransfer& transfer;
    const PeerReports& reports;
    const NodeReplacement& replacement;
    const MarkStore& marks;
  };
  NodeFindings(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  [[nodiscard]] std::vector<Diagnosis> collect(MonoTime now) const;
  [[nodiscard]] DoctorReport doctor_report(MonoTime now) const;
  [[nodiscard]] ShardOutages shard_outages(MonoTime now) const;
  // Logs each wait once, with its fix. Call it each tick.
  void log_waits(Now now);

 private:
  // These are in component_findings.cc.
  [[nodiscard]] std::vector<Diagnosis> check_forming() const;
  [[nodiscard]] Diagnosis describe_removal() const;
  [[nodiscard]] std::vector<Diagnosis> check_last_copy(MonoTime now) const;
  [[nodiscard]] std::vector<Diagnosis> check_migration(MonoTime now) const;
  [[nodiscard]] std::vector<Diagnosis> check_handover(MonoTime now) const;
  [[nodiscard]] std::vector<Diagnosis> check_repair() const;
  [[nodiscard]] std::vector<Diagnosis> check_successors() const;
  [[nodiscard]] std::vector<Diagnosis> check_sickness() const;
  // These are in drift_findings.cc.
  using Sample = Drift::Sample;
  [[nodiscard]] std::vector<Diagnosis> check_drift(MonoTime now) const;
  [[nodiscard]] std::vector<Diagnosis> find_open_nodes(std::span<const Sample> nodes) const;
  [[nodiscard]] std::optional<Diagnosis> find_plaintext_nodes(std::span<const Sample> nodes) const;
  [[nodiscard]] std::string name_outliers(
      std::span<const Sample> nodes, const std::function<Fingerprint::Hash(const Sample&)>& hash_of) const;
  // These are in settings_findings.cc.
  [[nodiscard]] std::vector<Diagnosis> check_settings(MonoTime now) const;
  void log_settings(MonoTime now);

  const Uses uses_;
  std::set<std::string> logged_;                // The waits that the previous tick has found.
  std::set<std::string> logged_for_migration_;  // The causes for which the current job has waited.
  std::map<std::string, std::uint64_t>
      settings_sightings_;  // How many checks in a row have had each finding.
};

}  // namespace skein::member
