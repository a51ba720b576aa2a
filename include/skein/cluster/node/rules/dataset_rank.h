// Decides which of two nodes has the better data for a promotion. Elections, manual failovers, handovers,
// recovery and DOCTOR's advice all use this rule. See src/replication/README.md#dataset-versions.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>

#include <skein/base/dataset_order.h>
#include <skein/cluster/topology/dataset_report.h>

namespace skein {

struct DatasetRank {
  // Ranks datasets whose positions are unknown or unrelated. The higher value wins.
  struct Fallback {
    int trust = 0;
    ReplOffset offset{};
    std::uint64_t keys = 0;

    friend auto operator<=>(const Fallback&, const Fallback&) = default;
  };

  std::optional<DatasetPosition> position{};
  std::optional<Fallback> fallback{};  // Unset if the node has no data.
  bool is_from_primary = false;        // As in DatasetReport.

  // Ranks a node by its heartbeats. Redis and Valkey send only the offset.
  [[nodiscard]] static DatasetRank of(ReplOffset offset, const std::optional<DatasetReport>& report = {});
};

// Returns kUnrelated if either position is unknown.
[[nodiscard]] DatasetOrder compare_positions(const DatasetRank& data, const DatasetRank& other);
// Returns whether the shard would lose writes by continuing from `other` instead of `data`.
[[nodiscard]] bool has_newer_data(const DatasetRank& data, const DatasetRank& other);
// Orders two candidates by their data. If they have the same writes, the one with the higher offset is
// greater, because the other can resync from it partially.
[[nodiscard]] std::weak_ordering compare_candidates(const DatasetRank& data, const DatasetRank& other);

}  // namespace skein
