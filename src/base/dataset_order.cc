#include <skein/base/dataset_order.h>

#include <algorithm>
#include <utility>

namespace skein {

namespace {

// Returns the offset up to which `data` has the given stream. IDs with one version name the same stream,
// because only one process writes in a generation.
std::optional<ReplOffset> held_part_of(const DatasetPosition& data, const ReplicationId& id,
                                       const std::optional<VersionedId>& version) {
  const bool has_id = id != ReplicationId{};
  if ((has_id && data.id == id) || (version && data.version == version)) return data.offset;
  std::optional<ReplOffset> held;
  for (const DatasetPosition::Ancestor& ancestor : data.ancestors) {
    if ((has_id && ancestor.id == id) || (version && VersionedId::decode(ancestor.id) == version))
      held = std::max(held, std::optional(std::min(ancestor.until, data.offset)));
  }
  return held;
}

bool has_all_writes_of(const DatasetPosition& data, const DatasetPosition& part) {
  if (held_part_of(data, part.id, part.version) >= part.last_write) return true;
  // A dataset that has had no write since it left a stream is still a prefix of that stream.
  return std::ranges::any_of(part.ancestors, [&](const DatasetPosition::Ancestor& ancestor) {
    return part.last_write <= ancestor.until &&
           held_part_of(data, ancestor.id, VersionedId::decode(ancestor.id)) >= part.last_write;
  });
}

}  // namespace

DatasetPosition DatasetPosition::of(const DataStamp& stamp, std::vector<Ancestor> ancestors) {
  return {stamp.id, VersionedId::decode(stamp.id), stamp.offset, std::min(stamp.last_write, stamp.offset),
          std::move(ancestors)};
}

DatasetPosition DatasetPosition::of(const DataVersion& version, ReplOffset last_write) {
  return {.version = VersionedId{0, version.generation},
          .offset = version.offset,
          .last_write = std::min(last_write, version.offset)};
}

DatasetOrder compare_datasets(const DatasetPosition& data, const DatasetPosition& other) {
  const bool has_other = has_all_writes_of(data, other);
  const bool is_in_other = has_all_writes_of(other, data);
  if (has_other) return is_in_other ? DatasetOrder::kSame : DatasetOrder::kAhead;
  if (is_in_other) return DatasetOrder::kBehind;
  if (data.version && other.version && data.version->shard_hash == other.version->shard_hash) {
    return data.version->generation > other.version->generation ? DatasetOrder::kDivergedNewer
                                                                : DatasetOrder::kDivergedOlder;
  }
  if (held_part_of(data, other.id, other.version)) return DatasetOrder::kDivergedNewer;
  if (held_part_of(other, data.id, data.version)) return DatasetOrder::kDivergedOlder;
  return DatasetOrder::kUnrelated;
}

}  // namespace skein
