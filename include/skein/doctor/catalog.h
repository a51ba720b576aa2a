// Gives access to the table of findings in findings.inc.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

namespace skein {

enum class FindingId : std::uint8_t {
#define FINDING(name, ...) name,
#include <skein/doctor/findings.inc>
#undef FINDING
};

// kCritical means that clients or data are at risk now, kWarning that the next failure would put them at
// risk, and kNotice suggests an improvement.
enum class Severity { kCritical, kWarning, kNotice };

namespace doctor {

// The classes of findings that another finding can explain, as bits.
namespace symptom {
inline constexpr unsigned kNone = 0;
inline constexpr unsigned kStorage = 1;    // A file cannot be written.
inline constexpr unsigned kRejected = 2;   // A peer rejects bus connections.
inline constexpr unsigned kSilent = 4;     // A peer does not answer.
inline constexpr unsigned kUnsynced = 8;   // A replica lacks its primary's data.
inline constexpr unsigned kNoQuorum = 16;  // Too few nodes vote or confirm a role.
inline constexpr unsigned kAbsence = 32;   // Another result of a missing node.
inline constexpr unsigned kOutage = 64;    // Clients are refused.
inline constexpr unsigned kCrowded = 128;  // Copies share a host.
}  // namespace symptom

// The nodes that a finding concerns, unless it lists them itself. Only Sentinels report kSentinel findings.
enum class Scope : std::uint8_t { kNode, kShard, kVoters, kSentinel };

// A root cause that is not kPlain is at least as severe as its consequences.
enum class Trait : std::uint8_t {
  kPlain,
  kAnnounced,    // Only the affected node can see the problem, so its heartbeats report it.
  kUnreachable,  // The finding is listed only if it explains others, and may be impossible to fix.
};

struct FindingRow {
  std::string_view name;
  Severity severity = Severity::kWarning;
  std::string_view title;
  std::string_view definition;  // It is Markdown, for docs/reference/doctor.md.
  unsigned is = symptom::kNone;
  unsigned causes = symptom::kNone;
  Scope scope = Scope::kNode;
  Trait trait = Trait::kPlain;
};

// Returns the rows in the order of FindingId.
[[nodiscard]] std::span<const FindingRow> all_findings();
[[nodiscard]] inline const FindingRow& row_of(FindingId id) {
  return all_findings()[static_cast<std::size_t>(id)];
}
// Returns nullopt for an unknown name, such as one from a later release.
[[nodiscard]] std::optional<FindingId> find_finding(std::string_view name);

}  // namespace doctor

[[nodiscard]] inline std::string_view finding_name(FindingId id) { return doctor::row_of(id).name; }

}  // namespace skein
