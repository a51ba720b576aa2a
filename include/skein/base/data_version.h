// Dataset versions, which order all copies of a shard's data. A version is a generation and a replication
// offset. The generation is part of the replication ID, so data files and replicas of any server carry it.
// See src/replication/README.md#dataset-versions.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <skein/base/ids.h>

namespace skein {

class Random;

// Identifies a period in which one primary wrote a shard's data. The fields are those of insync::RecordId,
// narrowed to fit into a replication ID. A value that does not fit becomes the field's maximum.
struct Generation {
  std::uint32_t epoch = 0;
  std::uint32_t series = 0;
  std::uint32_t founder = 0;  // Breaks ties. It is odd if the generation comes from a shard record.
  std::uint32_t number = 0;

  [[nodiscard]] static Generation of_record(std::uint64_t record_epoch, std::uint64_t record_series,
                                            std::uint64_t record_founder, std::uint64_t record_number);
  // Returns a higher generation for an asynchronous primary.
  [[nodiscard]] Generation next_series(Epoch config_epoch, Random& random) const;
  [[nodiscard]] Generation first_of_series() const { return {epoch, series, founder, 0}; }
  [[nodiscard]] bool is_synchronous() const { return (founder & 1) != 0; }

  // The text form has 24 hexadecimal digits, and sorts like the value.
  [[nodiscard]] std::string text() const;
  [[nodiscard]] static std::optional<Generation> parse(std::string_view digits);

  friend constexpr auto operator<=>(const Generation&, const Generation&) = default;
};

struct DataVersion {
  Generation generation;
  ReplOffset offset;

  friend constexpr auto operator<=>(const DataVersion&, const DataVersion&) = default;
};

// The position of a dataset in a replication stream. The ID is none if the position is unknown.
struct DataStamp {
  ReplicationId id{};
  ReplOffset offset{};
  ReplOffset last_write{};  // The stream has only pings and Pub/Sub messages between this and `offset`.

  friend bool operator==(const DataStamp&, const DataStamp&) = default;
};

// The fields of a versioned replication ID, without its marker and its random digits.
struct VersionedId {
  std::uint32_t shard_hash = 0;
  Generation generation;

  [[nodiscard]] ReplicationId encode(Random& random) const;
  [[nodiscard]] static std::optional<VersionedId> decode(const ReplicationId& id);

  friend bool operator==(const VersionedId&, const VersionedId&) = default;
};

[[nodiscard]] std::uint32_t hash_shard_id(const NodeId& shard_id);
[[nodiscard]] ReplicationId make_unversioned_id(Random& random);

// The replication ID that the cluster state machine has chosen for a primary's writes.
struct IdGrant {
  ReplicationId id;
  // If set, the primary keeps its present ID until its first write, expiry or sync.
  bool is_deferred = false;
};

}  // namespace skein
