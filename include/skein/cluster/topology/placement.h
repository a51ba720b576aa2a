// Where a node runs, and its part in the exchange of replicas.
#pragma once

#include <cstdint>
#include <string>

#include <skein/base/successor_check.h>

namespace skein {

struct Location {
  std::string host;
  std::string zone{};  // Empty unless the cluster spans several zones.
  friend bool operator==(const Location&, const Location&) = default;
};

// A node announces this in its heartbeats. See src/cluster/node/placement/README.md.
struct ExchangeStatus {
  // The values are sent on the bus.
  enum class State : std::uint8_t {
    kOff,       // The node lacks `cluster-replica-exchange yes`.
    kStopping,  // The node is shutting down.
    kBusy,      // The node is in a failover or a slot migration, or it cannot serve.
    kSyncing,   // The replica, or one of the primary's replicas, is not in sync.
    kExcluded,  // The node is healthy, but takes no part. On a primary, this excludes the whole shard.
    kReady
  };
  State state = State::kOff;
  std::uint8_t min_replicas = 0;  // The number of replicas that this primary must keep.
  bool has_lent = false;          // This primary has released its last replica, and expects another.
  friend bool operator==(const ExchangeStatus&, const ExchangeStatus&) = default;
};

// A node announces this in its heartbeats. See src/replication/README.md#checking-successors.
struct Fitness {
  Obstacle obstacle = Obstacle::kNone;  // As the sender's primary has last reported it.
  bool would_not_restart = false;
  friend bool operator==(const Fitness&, const Fitness&) = default;
};

}  // namespace skein
