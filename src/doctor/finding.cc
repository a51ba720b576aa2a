#include <skein/doctor/finding.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include <fmt/format.h>

namespace skein {

std::string_view severity_name(Severity severity) {
  switch (severity) {
    case Severity::kCritical: return "critical";
    case Severity::kWarning: return "warning";
    case Severity::kNotice: return "notice";
  }
  return "";
}

void FindingCounts::add(Severity severity) {
  ++all;
  critical += severity == Severity::kCritical ? 1 : 0;
  warning += severity == Severity::kWarning ? 1 : 0;
}

void FindingCounts::add(const FindingCounts& more) {
  all += more.all;
  critical += more.critical;
  warning += more.warning;
}

FindingCounts count_findings(std::span<const Diagnosis> findings) {
  FindingCounts counts;
  for (const Diagnosis& finding : findings) counts.add(finding.severity);
  return counts;
}

std::vector<Diagnosis> join_findings(std::vector<Diagnosis> first, std::vector<Diagnosis> then) {
  first.insert(first.end(), std::make_move_iterator(then.begin()), std::make_move_iterator(then.end()));
  std::stable_sort(first.begin(), first.end(),
                   [](const Diagnosis& a, const Diagnosis& b) { return a.severity < b.severity; });
  return first;
}

std::string format_findings(std::span<const Diagnosis> findings) {
  if (findings.empty()) return "\nNothing is wrong that this node could see.\n";
  std::string text;
  std::size_t number = 0;
  for (const Diagnosis& finding : findings) {
    fmt::format_to(std::back_inserter(text), "\n{}. {}: {} [{}]\n   cure: {}\n", ++number,
                   severity_name(finding.severity), finding.text, finding.name, finding.cure);
  }
  return text;
}

}  // namespace skein
