// The backlog that a synchronous node keeps across a clean restart. The nodes of a shard never stop at
// exactly the same offset, so without it each one that stopped before the primary would need a full sync.
//
// Only one process ever extends a replication ID, so a saved backlog is valid for any data with the same ID
// and offset, however old the file is. This code does no I/O.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/result.h>
#include <skein/replication/history.h>
#include <skein/replication/log.h>

namespace skein {

struct SavedBacklog {
  static constexpr std::size_t kMaxBytes = std::size_t{64} << 20;
  static constexpr std::size_t kMaxFileSize = kMaxBytes + 1024;

  ReplicationId id;
  ReplOffset end;
  std::vector<History::Former> former_ids;  // The IDs from which a replica may continue, oldest first.
  std::string bytes;                        // The stream up to `end`.

  friend bool operator==(const SavedBacklog&, const SavedBacklog&) = default;
};

// Returns the newest kMaxBytes of the backlog, or nullopt if the log has no backlog.
[[nodiscard]] std::optional<SavedBacklog> copy_backlog(const History& history, ReplicationLog& log);

// Gives the saved backlog to a node that has just loaded its data. Returns false, and changes nothing, unless
// the node is at the saved ID and offset. The log keeps all of it until its reserve is set again.
bool restore_backlog(const SavedBacklog& saved, History& history, ReplicationLog& log);

[[nodiscard]] std::string encode_backlog_file(const SavedBacklog& saved);
[[nodiscard]] Result<SavedBacklog> parse_backlog_file(std::string_view file);

}  // namespace skein
