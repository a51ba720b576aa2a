// The member's own part of CLUSTER DOCTOR: it lays itself open to the examination, and words the outcome.
#include <skein/cluster/node/doctor/doctor_report.h>

#include <iterator>

#include <fmt/format.h>

#include <skein/cluster/node/doctor/doctor.h>

#include "time_text.h"

namespace skein {

std::string format_report(const DoctorReport& report) {
  std::string text = fmt::format(
      "The cluster as {}:{} sees it ({}, {}): state {}, {} nodes, {} primaries with slots, epoch {}\n",
      report.ip, report.port, report.id.view(),
      report.is_primary ? fmt::format("primary of {} slots", report.slots) : "replica",
      report.state == ClusterState::kOk ? "ok" : "fail", report.nodes, report.primaries_with_slots,
      report.current_epoch.value);
  text += format_findings(report.findings);
  if (report.decisions.empty()) return text;
  text += "\nLast decisions (UTC), the newest at the end:\n";
  for (const auto& decision : report.decisions) {
    fmt::format_to(std::back_inserter(text), "{} {}: {}\n", format_utc(decision.at), decision.verdict,
                   decision.text);
  }
  return text;
}

}  // namespace skein
