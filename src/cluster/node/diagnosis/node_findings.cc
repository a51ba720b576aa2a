#include "node_findings.h"

#include <fmt/format.h>

namespace skein::member {

std::vector<Diagnosis> NodeFindings::collect(MonoTime now) const {
  if (shared_.group_state != GroupState::kMember) return check_forming();
  // The other checks would mistake the effects of the removal for network faults and a lost shard.
  if (uses_.removal_check.is_removed()) return {describe_removal()};
  std::vector<Diagnosis> all = uses_.examination.findings(now);
  for (const auto& more :
       {check_drift(now), check_settings(now), uses_.outages.findings(now), check_sickness(),
        uses_.sync_report.findings(now), uses_.sync_report.find_asynchronous_shards(), check_handover(now),
        check_migration(now), check_last_copy(now), check_forming(), check_repair(), check_successors()}) {
    all.insert(all.end(), more.begin(), more.end());
  }
  return all;
}

void NodeFindings::log_waits(Now now) {
  const std::set<std::string> before = std::exchange(logged_, {});
  const auto is_new = [&](std::string_view wait) { return !before.contains(*logged_.emplace(wait).first); };
  const auto with_fix = [](const Diagnosis& found) {
    return fmt::format("{}. Fix: {}", found.text, found.cure);
  };

  if (const auto& obstacle = uses_.forming.obstacle();
      uses_.forming.has_lasting_obstacle(now.mono) && is_new(obstacle->reason)) {
    if (uses_.forming.is_waiting_spare()) {
      uses_.decisions.decide(EventLevel::kNotice, "kSpareWaiting", with_fix(check_forming().front()), now);
    } else {
      uses_.decisions.decide(EventLevel::kWarning, "kNotFormed",
                             fmt::format("The {} is not formed yet: {}. Fix: {}", settings_.kind_name(),
                                         obstacle->reason, obstacle->cure),
                             now);
    }
  }
  if (uses_.removal_check.is_removed() && is_new(finding_name(FindingId::kRemovedFromCluster)))
    log(EventLevel::kWarning, with_fix(describe_removal()));
  for (const Diagnosis& found : check_last_copy(now.mono)) {
    if (is_new(found.name())) log(EventLevel::kWarning, fmt::format("{}. {}", found.text, found.cure));
  }
  for (const Diagnosis& found : check_handover(now.mono)) {
    if (is_new(found.name()))
      uses_.decisions.decide(EventLevel::kWarning, found.name(), with_fix(found), now);
  }
  for (const Diagnosis& found : check_repair()) {
    if (is_new(found.text)) log(EventLevel::kNotice, with_fix(found));
  }
  // The causes of a job's wait can alternate, so they are remembered until it ends.
  if (uses_.migration_jobs.current_job() == nullptr) logged_for_migration_.clear();
  for (const Diagnosis& found : check_migration(now.mono)) {
    if (logged_for_migration_.insert(found.text).second) log(EventLevel::kNotice, with_fix(found));
  }
  constexpr std::uint64_t kTicksPerSettingsCheck = 20;
  if (shared_.ticks % kTicksPerSettingsCheck == 0) log_settings(now.mono);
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
