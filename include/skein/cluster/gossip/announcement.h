// Holds the server type, settings and status that a node has last reported in its cluster bus packets.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <skein/base/cluster_quorum.h>
#include <skein/base/failback_mode.h>
#include <skein/base/ids.h>
#include <skein/base/time.h>
#include <skein/cluster/topology/dataset_report.h>
#include <skein/cluster/topology/placement.h>

namespace skein {

// Which server a peer runs. The kind follows the peer's newest packet, because a node ID can return as
// another server. Every kSkein peer supports all of Skein's extensions. Releases before 0.4.0 count as
// kRedis.
enum class PeerKind : std::uint8_t { kUnheard, kSkein, kValkey, kRedis };

struct Announcement {
  PeerKind kind = PeerKind::kUnheard;

  // From the header of any packet.
  std::optional<ClusterQuorum> quorum;  // Unset until the node is verified and has been heard.
  bool has_functions = false;
  bool disk_fails = false;
  bool rewrites_aof = false;

  // From heartbeats. A Skein broadcast omits most of these fields, and leaves them unchanged.
  bool hears_key_events = false;
  NodeId shard;  // A node that sends one also forwards CLUSTER FORGET.
  std::string zone;
  std::string host;  // Its cluster-host-name.
  FailbackMode failback = FailbackMode::kNo;
  ExchangeStatus exchange;
  Fitness fitness;
  std::string outage;  // Why its shard is down. Empty if it reports no outage.
  std::string fault;   // A problem that only that node can see, in the same format.
  // The report in its newest heartbeat that could have carried one, and when that heartbeat arrived.
  std::optional<DatasetReport> dataset;
  MonoTime dataset_at{};

  NodeId released_replica;  // The replica that may leave this primary, according to its newest answer.

  [[nodiscard]] bool is_skein() const { return kind == PeerKind::kSkein; }
  [[nodiscard]] bool is_valkey() const { return kind == PeerKind::kValkey; }
  // Unlike !is_skein(), this is false for a node that has not been heard.
  [[nodiscard]] bool is_redis_or_valkey() const { return kind == PeerKind::kRedis || is_valkey(); }
};

}  // namespace skein
