#include <skein/base/assert.h>
#include <skein/base/text.h>
#include <skein/config/directives.h>

#include <algorithm>
#include <array>

#include "rows_cluster.h"
#include "rows_data.h"
#include "rows_server.h"

namespace skein {

namespace {

template <std::size_t... Sizes>
constexpr auto table(const std::pair<std::string_view, const std::array<Row, Sizes>&>&... groups) {
  std::array<Directive, (Sizes + ...)> all{};
  std::size_t next = 0;
  const auto append = [&](std::string_view title, const auto& rows) {
    for (const Row& row : rows) {
      all[next] = row;
      all[next++].group = title;
    }
  };
  (append(groups.first, groups.second), ...);
  return all;
}

template <std::size_t Size>
constexpr std::pair<std::string_view, const std::array<Row, Size>&> group(std::string_view title,
                                                                          const std::array<Row, Size>& rows) {
  return {title, rows};
}

constexpr auto kDirectives =
    table(group("Network and clients", kNetworkRows), group("Process", kProcessRows),
          group("Access control", kAccessRows), group("Keyspace and periodic tasks", kKeyspaceRows),
          group("Memory", kMemoryRows), group("Encodings", kEncodingRows),
          group("JSON and Bloom filters", kModuleRows), group("Scripts", kScriptRows),
          group("Statistics", kStatisticsRows), group("RDB snapshots and AOF", kPersistenceRows),
          group("Replication", kReplicationRows), group("Cluster", kClusterRows),
          group("Sentinel", kSentinelRows), group("TLS", kTlsRows),
          group("Includes and obsolete directives", kFileRows));

}  // namespace

std::span<const Directive> all_directives() { return kDirectives; }

std::string_view nearest_directive(std::string_view name) {
  // Longer than any directive: nothing is near, and comparing would cost its length.
  if (name.size() > 64) return {};
  const std::string wanted = to_lower(name);
  // With more than a third of its letters wrong it is another word; two may be swapped.
  const std::size_t most = wanted.size() < 4 ? 1 : std::max<std::size_t>(2, wanted.size() / 3);
  std::size_t best = most + 1;
  std::string_view found;
  for (const auto& row : kDirectives) {
    if (row.is(kHidden) || row.standing == Standing::kIgnored || row.group == "Sentinel") continue;
    for (const std::string_view known : {row.name, row.alias}) {
      if (known.empty()) continue;
      const std::size_t distance = edit_distance(wanted, known);
      if (distance < best) {
        best = distance;
        found = known;
      }
    }
  }
  return found;
}

}  // namespace skein
