#include <skein/cluster/node/rules/dataset_rank.h>

namespace skein {

DatasetRank DatasetRank::of(ReplOffset offset, const std::optional<DatasetReport>& report) {
  if (offset <= ReplOffset{}) return {};
  DatasetRank rank{.fallback = Fallback{.offset = offset}};
  if (!report || report->stamp.id.is_none()) return rank;
  rank.position = DatasetPosition::of(report->stamp);
  // The former ID orders unversioned histories. The offset at which it ended does not matter for that.
  if (!report->former_id.is_none()) rank.position->ancestors.push_back({report->former_id, ReplOffset{-1}});
  rank.is_from_primary = report->is_from_primary;
  return rank;
}

DatasetOrder compare_positions(const DatasetRank& data, const DatasetRank& other) {
  if (!data.position || !other.position) return DatasetOrder::kUnrelated;
  const DatasetOrder order = compare_datasets(*data.position, *other.position);
  if (is_contained(order) || order == DatasetOrder::kAhead || data.is_from_primary == other.is_from_primary)
    return order;
  // A node whose promotion was overruled has a higher generation than the primary that kept serving.
  return data.is_from_primary ? DatasetOrder::kDivergedNewer : DatasetOrder::kDivergedOlder;
}

bool has_newer_data(const DatasetRank& data, const DatasetRank& other) {
  const DatasetOrder order = compare_positions(data, other);
  return order == DatasetOrder::kUnrelated ? data.fallback > other.fallback : is_newer(order);
}

std::weak_ordering compare_candidates(const DatasetRank& data, const DatasetRank& other) {
  if (has_newer_data(data, other)) return std::weak_ordering::greater;
  if (has_newer_data(other, data)) return std::weak_ordering::less;
  return data.fallback <=> other.fallback;
}

}  // namespace skein
