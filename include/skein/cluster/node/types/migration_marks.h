// The replicated state of atomic slot migration, and the cluster bus message that reports it.
// src/cluster/node/migration/README.md describes the protocol and both formats.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/ids.h>
#include <skein/cluster/topology/slot_bitmap.h>

namespace skein {

// Migration jobs and shards have random IDs in the form of a node ID.
using JobId = NodeId;
using MigrationShardId = NodeId;

enum class MigrationPhase : std::uint8_t {
  kNone,  // The job has ended at this shard.
  // The phases of the source.
  kExporting,
  kGranted,   // The source has stopped serving the slots, and the target may take them.
  kReleased,  // The target has taken the slots, and the source has given up its claim.
  // The phases of the target.
  kImporting,
  kImported,  // The snapshot is complete, and later writes are still arriving.
  kTaken,
  // Never stored. A node sends this answer on the bus if it does not belong to the shard that it was asked
  // about.
  kOtherShard
};

// The state of a shard's latest slot migration job, called its marks. A primary sends the marks to its
// replicas in the replication stream, and every node saves them in nodes.conf.
struct MigrationMarks {
  // Identifies this shard across failovers. It is empty until the shard's first job.
  MigrationShardId shard;
  JobId job;
  MigrationPhase phase = MigrationPhase::kNone;
  SlotBitmap slots;
  MigrationShardId other_shard;
  std::vector<NodeId> peers;  // The nodes of the other shard, with its primary first.
  // Slots in which any local keys are left over from earlier migrations and must be deleted. A slot stays
  // listed until this shard owns or imports it again, because a restart from an old file can bring the keys
  // back.
  SlotBitmap leftovers;
  friend bool operator==(const MigrationMarks&, const MigrationMarks&) = default;
};

// Encodes the migration state as text without spaces. The text is empty if `marks.shard` is not set.
[[nodiscard]] std::string encode(const MigrationMarks& marks);
[[nodiscard]] std::optional<MigrationMarks> parse_migration_marks(std::string_view text);

// The content of the heartbeat extension kMigration.
struct MigrationMessage {
  // The source or target of a slot migration sends this to the other shard, to ask which phase the job has
  // reached there and to report its own phase.
  struct Question {
    JobId job;
    MigrationShardId shard;  // The receiver's shard.
    NodeId primary;          // That shard's primary when the job began.
    // The sender's phase. Unset until the sender and its replicas have saved that phase.
    std::optional<MigrationPhase> phase;
    std::uint64_t nonce = 0;
    friend bool operator==(const Question&, const Question&) = default;
  };
  struct Answer {
    JobId job;
    MigrationPhase phase = MigrationPhase::kNone;
    std::uint64_t nonce = 0;  // Copied from the question.
    friend bool operator==(const Answer&, const Answer&) = default;
  };

  // A replica sends its primary the checksum of the MigrationMarks that it has saved.
  std::uint64_t digest = 0;
  std::optional<Question> question;
  std::optional<Answer> answer;
  friend bool operator==(const MigrationMessage&, const MigrationMessage&) = default;
};

[[nodiscard]] std::string encode(const MigrationMessage& message);
[[nodiscard]] std::optional<MigrationMessage> parse_migration_message(std::string_view text);

}  // namespace skein
