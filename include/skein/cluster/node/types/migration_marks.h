// The replicated state of atomic slot migration, and the cluster bus message that reports it.
// docs/internals/slot-migration.md describes the protocol and both formats.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/ids.h>
#include <skein/cluster/topology/slot_bitmap.h>

namespace skein {

// Jobs and shards have random IDs in the form of a node ID.
using JobId = NodeId;
using ShardId = NodeId;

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
  // This is only an answer on the bus: the node does not belong to the shard in question.
  kOtherShard
};

// A primary sends its marks to its replicas in the replication stream, and every node saves them in
// nodes.conf. They describe the shard's latest job.
struct MigrationMarks {
  // Identifies this shard across failovers. It is empty until the shard's first job.
  ShardId shard;
  JobId job;
  MigrationPhase phase = MigrationPhase::kNone;
  SlotBitmap slots;
  ShardId other_shard;
  std::vector<NodeId> peers;  // The nodes of the other shard, with its primary first.
  // Any keys of these slots are garbage from earlier jobs. A slot stays listed until it returns, because a
  // restart from an old file can bring the keys back.
  SlotBitmap leftovers;
  friend bool operator==(const MigrationMarks&, const MigrationMarks&) = default;
};

// Marks without a shard ID are encoded as an empty string. The text contains no spaces.
[[nodiscard]] std::string encode(const MigrationMarks& marks);
[[nodiscard]] std::optional<MigrationMarks> parse_migration_marks(std::string_view text);

// The content of the heartbeat extension kMigration.
struct MigrationMessage {
  // Asks for the receiver's phase of a job, and gives the sender's.
  struct Question {
    JobId job;
    ShardId shard;                        // The receiver's shard.
    NodeId primary;                       // That shard's primary when the job began.
    std::optional<MigrationPhase> phase;  // It is unset until the phase can survive a failover.
    std::uint64_t nonce = 0;
    friend bool operator==(const Question&, const Question&) = default;
  };
  struct Answer {
    JobId job;
    MigrationPhase phase = MigrationPhase::kNone;
    std::uint64_t nonce = 0;  // Copied from the question.
    friend bool operator==(const Answer&, const Answer&) = default;
  };

  std::uint64_t digest = 0;  // A replica sends its primary the checksum of the marks that it has saved.
  std::optional<Question> question;
  std::optional<Answer> answer;
  friend bool operator==(const MigrationMessage&, const MigrationMessage&) = default;
};

[[nodiscard]] std::string encode(const MigrationMessage& message);
[[nodiscard]] std::optional<MigrationMessage> parse_migration_message(std::string_view text);

}  // namespace skein
