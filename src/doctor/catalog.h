// The table of all findings: each one's title, and which findings can cause which.
#pragma once

#include <cstdint>
#include <string_view>

namespace skein::doctor {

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

// The nodes that a finding concerns, unless it lists them itself.
enum class Scope : std::uint8_t { kNode, kShard, kVoters };

// A root cause that is not kPlain is at least as severe as its consequences.
enum class Trait : std::uint8_t {
  kPlain,
  kAnnounced,    // Only the affected node can see the problem, so its heartbeats report it.
  kUnreachable,  // The finding is listed only if it explains others, and may be impossible to fix.
};

struct FindingKind {
  std::string_view name;
  std::string_view title;
  unsigned is = symptom::kNone;
  unsigned causes = symptom::kNone;
  Scope scope = Scope::kNode;
  Trait trait = Trait::kPlain;
};

// Returns the row for `name`, or a last row without a name. Comparing the addresses of two rows gives their
// order in the table.
[[nodiscard]] const FindingKind& kind_of(std::string_view name);

}  // namespace skein::doctor
