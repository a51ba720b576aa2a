// Collects the findings of all components for CLUSTER DOCTOR.
#pragma once

#include "diagnosis/sync_report.h"
#include "examination.h"
#include "failover/shard_watch.h"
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
#include "state/member_part.h"
#include "sync/sickness_watch.h"

namespace skein::member {

class NodeFindings final : public Part {
 public:
  struct Uses {
    const Decisions& decisions;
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
    const SicknessWatch& sickness_watch;
    const NodeReplacement& replacement;
    const ShardWatch& shard_watch;
  };
  NodeFindings(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  [[nodiscard]] std::vector<Diagnosis> collect(MonoTime now) const;
  [[nodiscard]] DoctorReport doctor_report(MonoTime now) const;
  [[nodiscard]] ShardOutages shard_outages(MonoTime now) const;

 private:
  const Uses uses_;
};

}  // namespace skein::member
