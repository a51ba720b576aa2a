#include "node_findings.h"

namespace skein::member {

std::vector<Diagnosis> NodeFindings::collect(MonoTime now) const {
  if (shared_.group_state != GroupState::kMember) return uses_.forming.findings();
  // The other checks would mistake the effects of the removal for network faults and a lost shard.
  if (uses_.removal_check.is_removed()) return {uses_.removal_check.finding()};
  std::vector<Diagnosis> all = uses_.examination.findings(now);
  for (const auto& more :
       {uses_.drift.findings(now), uses_.settings_exchange.findings(now), uses_.outages.findings(now),
        uses_.sickness_watch.findings(), uses_.sync_report.findings(now), uses_.transfer.findings(now),
        uses_.migration_jobs.findings(now), uses_.spare_search.findings(now), uses_.forming.findings(),
        uses_.replacement.findings(), uses_.shard_watch.findings()}) {
    all.insert(all.end(), more.begin(), more.end());
  }
  return all;
}

ShardOutages NodeFindings::shard_outages(MonoTime now) const {
  return uses_.removal_check.is_removed() ? ShardOutages{} : uses_.outages.shards(now);
}

DoctorReport NodeFindings::doctor_report(MonoTime now) const {
  const Node& node = self();
  DoctorReport report{.id = node.id,
                      .ip = node.address.ip,
                      .port = node.address.port,
                      .is_primary = node.is_primary(),
                      .slots = node.slot_count,
                      .state = shared_.state,
                      .nodes = topology_.node_count(),
                      .primaries_with_slots = topology_.voter_count(),
                      .current_epoch = voter_.current_epoch,
                      .findings = collect(now),
                      .decisions = {},
                      .group = settings_.wish.group,
                      .is_witness = node.is_witness,
                      .viewpoint = uses_.examination.viewpoint(now)};
  for (const Decisions::Decision& decision : uses_.decisions.last())
    report.decisions.push_back({decision.at, decision.verdict, decision.text});
  return report;
}

}  // namespace skein::member
