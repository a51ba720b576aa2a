// A finding as operators are told it: what is wrong, how soon somebody has to look, and what cures it.
//
// The node itself and its cluster are examined apart (skein/doctor/condition.h, skein/cluster/node/doctor.h);
// CLUSTER DOCTOR and INFO tell the findings of both together.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace skein {

// How soon somebody has to look: clients or data are at stake now, would be with the next failure, or
// something might be better.
enum class Severity { kCritical, kWarning, kNotice };
[[nodiscard]] std::string_view severity_name(Severity severity);

struct ToldFinding {
  std::string name;  // a heading of docs/reference/doctor.md
  Severity severity = Severity::kWarning;
  std::string text;
  std::string cure;  // a command wherever there is one
};

// Of findings, by severity; the rest of `all` are notices.
struct FindingCounts {
  std::size_t all = 0;
  std::size_t critical = 0;
  std::size_t warning = 0;

  void add(Severity severity);
  void add(const FindingCounts& more);
};
[[nodiscard]] FindingCounts count_findings(std::span<const ToldFinding> findings);

// By severity, and within one those of `first` before those of `then`.
[[nodiscard]] std::vector<ToldFinding> join_findings(std::vector<ToldFinding> first,
                                                     std::vector<ToldFinding> then);
// For people: a numbered paragraph each, or that nothing is wrong.
[[nodiscard]] std::string format_findings(std::span<const ToldFinding> findings);

}  // namespace skein
