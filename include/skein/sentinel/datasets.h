// Compares the datasets of a shard's servers with compare_datasets().
//
// Outside a cluster, replication IDs have no version. INFO shows only a server's last two IDs, and a full
// sync or a restart erases the older one. A Sentinel fills these gaps from the IDs that other servers report
// or have reported, and takes the newest history to be that of the monitored primary.
#pragma once

#include <string>

#include <skein/base/dataset_order.h>
#include <skein/sentinel/shard.h>

namespace skein::sentinel {

// Remembers the replication IDs that `server` has just reported. `is_primary` means the primary of the shard.
void note_history(Instance& server, bool is_primary);
// Returns whether a primary of the shard has reported this replication ID.
[[nodiscard]] bool is_known_history(const Shard& shard, const std::string& id);
// Returns whether `history` has such an ID, or continues one.
[[nodiscard]] bool continues_known_history(const Shard& shard, const History& history);
// Returns whether `history` has a stream in common with such an ID. Unlike continues_known_history(), this
// also accepts data from before the oldest ID that a primary has reported.
[[nodiscard]] bool shares_known_history(const Shard& shard, const History& history);

// Returns kUnrelated if either server reports no replication ID.
[[nodiscard]] DatasetOrder compare_servers(const Instance& server, const Instance& other);
// Returns whether `server` is known to have every write that `other` has.
[[nodiscard]] bool has_all_writes(const Instance& server, const Instance& other);
// Returns whether `server` had older data than `other` when each took its current replication ID. Both must
// report a previous ID.
[[nodiscard]] bool began_with_older_data(const Instance& server, const Instance& other);

// Returns whether `replica` has no keys, and its history is unrelated to the keys of `other`. Always
// false while the primary is up, because the replica then gets its data in the handover.
[[nodiscard]] bool was_emptied(const Instance& replica, const Instance& other);
// Returns whether the shard should rather continue from the data of `replica` than from that of `other`.
[[nodiscard]] bool has_better_data(const Instance& replica, const Instance& other);

// Returns whether a failover to `replica` would save writes that the primary has lost in a restart. Unless
// the primary `has_just_started` from a snapshot, they must outweigh the writes that it has accepted since.
[[nodiscard]] bool has_lost_writes(const Instance& replica, bool has_just_started);

}  // namespace skein::sentinel
