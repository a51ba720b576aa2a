// Decides what a node must keep of the data that a full sync or the loss of slots removes. The rule is the
// same in and outside a cluster. See docs/reference/files.md#kept-copies.
#pragma once

#include <cstdint>

#include <skein/base/dataset_order.h>
#include <skein/cluster/node/rules/recovery_points.h>

namespace skein {

struct OutgoingData {
  DatasetPosition position{};  // Its ID is none if the data has no replication history.
  std::uint64_t keys = 0;
  RecoveryPoints recoveries{};
  bool is_placed_file = false;           // It was loaded from a file that an operator has put in place.
  bool is_from_stopped_primary = false;  // It was loaded from the files of a primary's clean shutdown.
  bool is_from_replica_start = false;    // It was loaded by a replica, and has not changed since.
  // It belongs to another shard, which is known to have it. This node or the slots have moved.
  bool is_held_elsewhere = false;
  bool is_outdated_cache = false;  // The data is from the outdated file of a full sync.
};

// The data of a full sync. Nothing replaces the keys of lost slots, so their IncomingData is empty.
struct IncomingData {
  DatasetPosition position{};
  std::uint64_t keys = 0;
  RecoveryPoints recoveries{};
};

enum class Replacement : std::uint8_t {
  kNoCopy,  // No client write is lost.
  // The lost writes are those that a failed primary had not sent to its successor. The node reports them, and
  // keeps its files if they have these writes and there is space.
  kTail,
  kLastCopy,    // This may be the last copy of other client writes. The node keeps it and warns.
  kPlacedFile,  // The node keeps the operator's file, and says how to finish the restore.
};

[[nodiscard]] Replacement decide_replacement(const OutgoingData& outgoing, const IncomingData& incoming);

}  // namespace skein
