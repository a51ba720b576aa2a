// The member's own part of CLUSTER DOCTOR: it lays itself open to the examination, and words the outcome.
#include <skein/cluster/node/diagnosis/doctor_report.h>

#include <iterator>
#include <map>
#include <utility>

#include <fmt/format.h>

#include <skein/cluster/node/diagnosis/doctor.h>
#include <skein/doctor/condition.h>

#include "time_text.h"

namespace skein {

namespace {

// Returns one line for each group of shards that have the same state for the same reason.
std::string format_guarantees(const std::vector<ShardGuarantee>& shards) {
  std::map<std::pair<insync::Guarantee, std::string_view>, std::vector<std::string_view>> groups;
  for (const ShardGuarantee& shard : shards)
    groups[{shard.status.state, shard.reason}].push_back(shard.primary_name);
  std::string text = "The guarantee that no single fault loses an acknowledged write:\n";
  for (const auto& [key, primaries] : groups) {
    const auto& [state, reason] = key;
    const std::string where = groups.size() == 1
                                  ? "every shard"
                                  : fmt::format("the shard{} of {}", primaries.size() > 1 ? "s" : "",
                                                doctor::list(primaries, std::identity{}));
    fmt::format_to(std::back_inserter(text), "- It {} in {}, because {}.\n",
                   state == insync::Guarantee::kHolds ? "holds"
                   : state == insync::Guarantee::kOneHost
                       ? "holds for the failure of a process, but not of a host,"
                       : "is absent",
                   where, reason);
  }
  return text;
}

}  // namespace

std::string_view DoctorReport::role_name() const {
  if (is_witness) return "witness";
  if (!is_primary) return "replica";
  return slots == 0 && !group.empty() ? "waiting" : "primary";
}

DoctorReport diagnose(const NodeCondition& own, DoctorReport report) {
  std::vector<Diagnosis> all = examine(own);
  for (Diagnosis& finding : report.findings) {
    // Another node has adapted its advice itself, and may ignore a name that is shared here.
    if (finding.quoted_name.empty())
      finding.cure = adapt_to_shared_names(std::move(finding.cure), own.is_shared);
    all.push_back(std::move(finding));
  }
  report.findings = order_by_cause(std::move(all), report.viewpoint);
  return report;
}

std::string format_report(const DoctorReport& report) {
  const std::string_view state = report.state == ClusterState::kOk ? "ok" : "fail";
  const std::string_view role = report.role_name();
  std::string text =
      !report.group.empty()
          ? fmt::format("The group {} as {}:{} sees it ({}, {}): state {}, {} nodes, epoch {}\n",
                        report.group, report.ip, report.port, report.id.view(), role, state, report.nodes,
                        report.current_epoch.value)
          : fmt::format(
                "The cluster as {}:{} sees it ({}, {}): state {}, {} nodes, {} primaries with slots, epoch {}\n",
                report.ip, report.port, report.id.view(),
                role == "primary" ? fmt::format("primary of {} slots", report.slots) : std::string(role),
                state, report.nodes, report.primaries_with_slots, report.current_epoch.value);
  text += format_findings(report.findings);
  if (!report.survival.empty()) text += fmt::format("\n{}\n", report.survival);
  if (report.group.empty() && !report.guarantees.empty()) text += "\n" + format_guarantees(report.guarantees);
  if (report.decisions.empty()) return text;
  text += "\nLast decisions (UTC), the newest at the end:\n";
  for (const auto& decision : report.decisions) {
    fmt::format_to(std::back_inserter(text), "{} {}: {}\n", format_utc(decision.at), decision.verdict,
                   decision.text);
  }
  return text;
}

}  // namespace skein
