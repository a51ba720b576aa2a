#include <skein/doctor/catalog.h>

#include <algorithm>

namespace skein::doctor {

// This namespace keeps the short names away from the sources that are compiled with this one.
namespace catalog_rows {

using namespace symptom;
using enum Scope;
using enum Trait;
constexpr unsigned kMissingNode = kSilent | kUnsynced | kNoQuorum | kAbsence | kOutage;
constexpr FindingRow kRows[] = {
#define FINDING(name, severity, ...) {#name, Severity::severity, __VA_ARGS__},
#include <skein/doctor/findings.inc>
#undef FINDING
};

}  // namespace catalog_rows

std::span<const FindingRow> all_findings() { return catalog_rows::kRows; }

std::optional<FindingId> find_finding(std::string_view name) {
  const auto rows = all_findings();
  const auto found = std::ranges::find(rows, name, &FindingRow::name);
  return found != rows.end() ? std::optional(static_cast<FindingId>(found - rows.begin())) : std::nullopt;
}

}  // namespace skein::doctor
