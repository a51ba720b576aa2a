// Compares two copies of a dataset. Every decision that promotes a node or replaces its data uses this one
// comparison, because offsets mean nothing across histories. See src/replication/README.md#dataset-versions.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include <skein/base/data_version.h>
#include <skein/base/ids.h>

namespace skein {

// A dataset's position in the replication history of its shard.
struct DatasetPosition {
  // An earlier replication stream, whose writes up to `until` are part of this dataset's history.
  struct Ancestor {
    ReplicationId id;
    ReplOffset until;
    bool ended_by_promotion = false;  // A replica is known to have left the stream here to become a primary.

    friend bool operator==(const Ancestor&, const Ancestor&) = default;
  };

  ReplicationId id{};  // None if the replication ID is unknown.
  std::optional<VersionedId> version{};
  ReplOffset offset{};
  ReplOffset last_write{};  // The stream has no writes between this and `offset`.
  std::vector<Ancestor> ancestors{};

  // Takes the version from the replication ID, if that has one.
  [[nodiscard]] static DatasetPosition of(const DataStamp& stamp, std::vector<Ancestor> ancestors = {});
  // For reports that carry no replication ID. The result is comparable only with others of its kind.
  [[nodiscard]] static DatasetPosition of(const DataVersion& version, ReplOffset last_write);
};

// The relation of one dataset to another.
enum class DatasetOrder : std::uint8_t {
  kSame,    // Each has all writes of the other.
  kBehind,  // The other has all writes of this one, and more.
  kAhead,
  // Neither is known to have all writes of the other, and the other's history has replaced that of this one.
  kDivergedOlder,
  kDivergedNewer,
  kUnrelated,  // Nothing shows which is newer. They may belong to different shards.
};

[[nodiscard]] DatasetOrder compare_datasets(const DatasetPosition& data, const DatasetPosition& other);

// Returns whether a shard must rather continue from the first of the compared datasets.
[[nodiscard]] constexpr bool is_newer(DatasetOrder order) {
  return order == DatasetOrder::kAhead || order == DatasetOrder::kDivergedNewer;
}

// Returns whether the second of the compared datasets is known to have all writes of the first.
[[nodiscard]] constexpr bool is_contained(DatasetOrder order) {
  return order == DatasetOrder::kSame || order == DatasetOrder::kBehind;
}

}  // namespace skein
