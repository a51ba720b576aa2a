// A diagnosis as shown to operators: the problem, its severity and its fix. The node and its cluster are
// checked separately (skein/doctor/condition.h, skein/cluster/node/doctor/doctor.h). CLUSTER DOCTOR and INFO
// combine the results.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace skein {

// kCritical means that clients or data are at risk now, kWarning that the next failure would put them at
// risk, and kNotice suggests an improvement.
enum class Severity { kCritical, kWarning, kNotice };
[[nodiscard]] std::string_view severity_name(Severity severity);

struct Diagnosis {
  std::string name;  // The name must match a heading in docs/reference/doctor.md.
  Severity severity = Severity::kWarning;
  std::string text;
  std::string cure;  // The suggested fix, given as a command where possible.
};

// Counts findings by severity. Those that are neither critical nor warnings are notices.
struct FindingCounts {
  std::size_t all = 0;
  std::size_t critical = 0;
  std::size_t warning = 0;

  void add(Severity severity);
  void add(const FindingCounts& more);
};
[[nodiscard]] FindingCounts count_findings(std::span<const Diagnosis> findings);

// Merges two lists, most severe first. At equal severity, findings from `first` precede those from `then`.
[[nodiscard]] std::vector<Diagnosis> join_findings(std::vector<Diagnosis> first, std::vector<Diagnosis> then);
// Formats each finding as a numbered paragraph, or says that nothing is wrong.
[[nodiscard]] std::string format_findings(std::span<const Diagnosis> findings);

}  // namespace skein
