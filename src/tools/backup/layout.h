// Finds the shards of a running cluster. A standalone server counts as one shard with all slots.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include <skein/cluster/topology/slot_bitmap.h>

#include "blocking_client.h"
#include "completeness.h"

namespace skein {

struct LiveShard {
  ServerAddress address;  // The client address that the primary announces.
  std::string node_id{};
  std::string config_epoch{};
  SlotBitmap slots{};
  std::size_t replicas = 0;  // The number of replicas that are not marked as failing.
  bool has_open_slots = false;
  bool is_named = false;   // This primary has answered at the address on the command line.
  std::string hostname{};  // The host name that the primary announces, if any.
  std::vector<AnnouncedNode> announced_replicas{};  // They are not marked as failing.
};

struct ShardConnection {
  std::unique_ptr<BlockingClient> client;
  LiveShard shard;  // The primary's current view of its shard.
};

struct NodesLine;

// Connects to `address` and returns its parsed CLUSTER NODES reply. A standalone server is described as one
// node that has all slots and no ID.
[[nodiscard]] Result<std::vector<NodesLine>> connect_and_list_nodes(BlockingClient& client,
                                                                    const Login& login,
                                                                    const ServerAddress& address,
                                                                    const std::string& alias = {});

// Returns the addresses at which the shard's primary may answer.
[[nodiscard]] Routes routes_to_primary(const Login& login, const LiveShard& shard);

// Connects to the shard's primary, and verifies its node ID on that connection.
[[nodiscard]] Result<ShardConnection> connect_to_primary(const Login& login, const LiveShard& shard,
                                                         seconds timeout = seconds{10});

// Asks each primary for its own slots, and sorts the shards by their lowest slot. Fails if a slot has two
// owners or is being migrated. A slot without a reachable owner is an error unless `completeness` allows it.
[[nodiscard]] Result<std::vector<LiveShard>> read_layout(const Login& login,
                                                         Completeness* completeness = nullptr);

// Returns whether these primaries still own the same slots in the same config epochs.
[[nodiscard]] Result<bool> is_layout_unchanged(const Login& login, const std::vector<LiveShard>& shards);

// The check for atomic slot migrations is optional, because Redis counts it as an error reply.
enum class LayoutCheck : std::uint8_t { kSlots, kMigrations };

// Fails if the primary on this connection has other slots or another config epoch than `shard`, or is
// migrating slots. Returns the number of its working replicas. Outside a cluster, it returns 0 at once.
[[nodiscard]] Result<std::size_t> recheck_shard(BlockingClient& client, const LiveShard& shard,
                                                LayoutCheck check);

// Returns host:port.
[[nodiscard]] std::string name_of(const LiveShard& shard);

}  // namespace skein
