#include <skein/cluster/node/rules/replacement.h>

#include <algorithm>
#include <optional>

namespace skein {

namespace {

DatasetOrder compare_with_stream(const DatasetPosition& data, const ReplicationId& id, ReplOffset end) {
  return compare_datasets(data, DatasetPosition::of(DataStamp{id, end, end}));
}

// Returns the data's position in the stream that has its last client write. IDs that the node has taken since
// then add nothing that could be lost.
DatasetPosition last_written_position(const OutgoingData& outgoing, const IncomingData& incoming) {
  const DatasetPosition& held = outgoing.position;
  DataStamp stamp{held.id, held.offset, held.last_write};
  for (auto ancestor = held.ancestors.rbegin(); ancestor != held.ancestors.rend(); ++ancestor) {
    if (stamp.last_write <= ancestor->until) stamp = {ancestor->id, ancestor->until, stamp.last_write};
  }
  return DatasetPosition::of(incoming.recoveries.ranked(outgoing.recoveries.ranked(stamp)));
}

// Returns whether the recoveries since `data` was written have continued with all its writes, or nullopt if
// they do not show that.
std::optional<bool> has_survived_recoveries(const DatasetPosition& data, const RecoveryPoints& recoveries) {
  const auto points = recoveries.all();
  const auto is_later = [&](const RecoveryPoints::Point& point) {
    return !data.version || data.version->generation < point.next;
  };
  std::optional<bool> has_survived;
  // The point that would decide may have been dropped.
  if (points.size() == RecoveryPoints::kMaxPoints && is_later(points.front())) has_survived = false;
  for (const RecoveryPoints::Point& point : points) {
    const DatasetOrder order = compare_with_stream(data, point.id, point.offset);
    // A winner from a later generation may or may not descend from this data.
    const bool is_inconclusive =
        order == DatasetOrder::kDivergedOlder || (!data.version && VersionedId::decode(point.id));
    if (is_later(point) && !is_inconclusive) has_survived = is_contained(order);
  }
  return has_survived;
}

// Returns whether only proven recoveries have cut off writes of `data`, so that no client saw them
// acknowledged.
bool has_only_uncommitted_writes(const DatasetPosition& data, const RecoveryPoints& recoveries) {
  if (!data.version) return false;
  const auto points = recoveries.all();
  const auto first = std::ranges::find_if(points, [&](const RecoveryPoints::Point& point) {
    return data.version->generation < point.next;
  });
  const bool may_lack_points = first == points.begin() && points.size() == RecoveryPoints::kMaxPoints;
  if (first == points.end() || may_lack_points) return false;
  return compare_with_stream(data, first->id, first->offset) == DatasetOrder::kAhead &&
         std::all_of(first, points.end(), [&](const RecoveryPoints::Point& point) {
           return point.is_proven ||
                  compare_with_stream(data, point.id, point.offset) == DatasetOrder::kDivergedOlder;
         });
}

}  // namespace

Replacement decide_replacement(const OutgoingData& outgoing, const IncomingData& incoming) {
  if (outgoing.keys == 0 || outgoing.is_outdated_cache) return Replacement::kNoCopy;
  // A backup is older than the shard's data on purpose, so its history proves nothing.
  if (outgoing.is_placed_file) return Replacement::kPlacedFile;
  const DatasetOrder order = compare_datasets(outgoing.position, incoming.position);
  if (is_contained(order) || (order == DatasetOrder::kUnrelated && outgoing.is_held_elsewhere))
    return Replacement::kNoCopy;
  if (outgoing.position.id.is_none()) {
    if (outgoing.keys > incoming.keys) return Replacement::kLastCopy;
    // A primary that has restarted empty takes writes until it is demoted, and no other node has those.
    return outgoing.is_from_replica_start ? Replacement::kNoCopy : Replacement::kTail;
  }

  // Find the point at which the incoming history has left this data's stream.
  const DatasetPosition written = last_written_position(outgoing, incoming);
  if (is_contained(compare_datasets(written, incoming.position))) return Replacement::kNoCopy;
  const DatasetPosition::Ancestor* fork = nullptr;
  for (const DatasetPosition::Ancestor& ancestor : incoming.position.ancestors) {
    const DatasetOrder at_end = compare_with_stream(written, ancestor.id, ancestor.until);
    if (is_contained(at_end)) return Replacement::kNoCopy;
    if (at_end == DatasetOrder::kAhead) fork = &ancestor;
  }
  if (has_only_uncommitted_writes(written, incoming.recoveries)) return Replacement::kTail;
  const std::optional<bool> has_survived = has_survived_recoveries(written, incoming.recoveries);
  if (fork == nullptr) return has_survived.value_or(false) ? Replacement::kNoCopy : Replacement::kLastCopy;
  // Each restart of a shard with versions leaves a recovery point, so any other fork is a failover.
  const bool is_failover =
      (fork->ended_by_promotion || incoming.position.version) && !has_survived.has_value();
  return is_failover && !outgoing.is_from_stopped_primary ? Replacement::kTail : Replacement::kLastCopy;
}

}  // namespace skein
