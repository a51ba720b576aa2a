#include <skein/doctor/finding.h>

#include <algorithm>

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

FindingCounts count_findings(std::span<const Diagnosis> findings) {
  FindingCounts counts;
  for (const Diagnosis& finding : findings) counts.add(finding.severity);
  return counts;
}

std::string format_findings(std::span<const Diagnosis> findings) {
  if (findings.empty()) return "\nNothing is wrong that this node could see.\n";
  std::string text;
  std::size_t number = 0;
  for (std::size_t i = 0; i < findings.size(); ++i) {
    const Diagnosis& finding = findings[i];
    const std::string line =
        fmt::format("{}: {} [{}]", severity_name(finding.severity), finding.text, finding.name());
    if (!finding.caused_by) {
      text += fmt::format("\n{}. {}\n   cure: {}\n", ++number, line, finding.cure);
      continue;
    }
    const bool is_first = *finding.caused_by + 1 == i;
    text += fmt::format("{}   - {}\n", is_first ? "   consequences:\n" : "", line);
    if (is_first && doctor::row_of(findings[i - 1].id).trait == doctor::Trait::kUnreachable)
      text += fmt::format("     if the nodes cannot be brought back: {}\n", finding.cure);
  }
  return text;
}

const Diagnosis* find_announced(std::span<const Diagnosis> findings) {
  const auto found = std::ranges::find(findings, doctor::Trait::kAnnounced, [](const Diagnosis& finding) {
    return doctor::row_of(finding.id).trait;
  });
  return found == findings.end() ? nullptr : &*found;
}

std::string adapt_to_shared_names(std::string advice, const IsShared& is_shared) {
  if (!is_shared) return advice;
  static constexpr std::string_view kApply = "CLUSTER APPLY ";
  const auto adapt = [&](std::string_view command, const std::string& prefix) {
    for (auto at = advice.find(command); at != std::string::npos; at = advice.find(command, at + 1)) {
      const std::size_t name = at + command.size();
      if (!std::string_view(advice).substr(0, at).ends_with(kApply) &&
          is_shared(prefix + advice.substr(name, advice.find_first_of(" ,;", name) - name)))
        advice.insert(at, kApply);
    }
  };
  adapt("CONFIG SET ", "");
  adapt("ACL SETUSER ", "user:");
  return advice;
}

}  // namespace skein
