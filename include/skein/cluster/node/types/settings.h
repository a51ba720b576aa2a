// What a member of the cluster is told by its owner: configuration, not state.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/cluster_quorum.h>
#include <skein/base/failback_mode.h>
#include <skein/base/sync_mode.h>
#include <skein/base/time.h>
#include <skein/cluster/forming/plan.h>
#include <skein/cluster/topology/topology.h>

namespace skein {

struct NodeSettings {
  // Where this node listens.
  std::uint16_t port = 6379;  // of clients, without TLS; 0 when there is none
  std::uint16_t tls_port = 0;
  std::uint16_t bus_port = 0;  // cluster-port; 0 means the client port + 10000
  bool tls_cluster = false;
  bool tls_replication = false;
  // The only addresses it can be reached at; empty where it listens on all of them.
  std::vector<std::string> bound_ips;
  // The machine's host name and the addresses of all its interfaces.
  std::string machine_name;
  std::vector<std::string> machine_ips;

  // What it tells the others instead; empty or 0 for the real one.
  std::string announce_ip;  // or a name that the others look up
  std::string announce_hostname;
  std::uint16_t announce_port = 0;
  std::uint16_t announce_tls_port = 0;
  std::uint16_t announce_bus_port = 0;
  PublicIdentity identity;

  milliseconds node_timeout{15000};
  bool require_full_coverage = true;
  bool replica_no_failover = false;
  bool allow_replica_migration = true;
  FailbackMode failback = FailbackMode::kRestart;
  std::string availability_zone;
  std::string host_name;
  bool replica_exchange = false;
  std::size_t min_replicas_to_write = 0;
  SyncMode sync_replication = SyncMode::kNo;
  ClusterQuorum quorum = ClusterQuorum::kPrimaries;
  std::size_t min_sync_replicas = 0;
  milliseconds sync_recovery_timeout{0};
  milliseconds sync_script_timeout{0};
  int migration_barrier = 1;         // replicas a primary keeps before one may migrate away
  int replica_validity_factor = 10;  // of the node timeout; 0: data of any age may be promoted
  seconds replica_ping_period{10};   // repl-ping-replica-period
  EndpointType endpoint_type = EndpointType::kIp;
  forming::ClusterSpec wish;
  bool is_witness = false;
  bool replaces_by_hostname = false;

  // Marks outgoing packets with a checksum that Skein nodes verify and redis ignores.
  bool mark_packets = true;
  bool checks_replicas = false;  // The server calls ClusterNode::set_replica_obstacles().
  bool shares_settings = false;  // cluster-settings

  [[nodiscard]] bool requires_sync() const { return sync_replication == SyncMode::kYes; }
  // Returns min-sync-replicas, which applies only with `sync-replication yes`.
  [[nodiscard]] std::size_t min_replicas_in_sync() const { return requires_sync() ? min_sync_replicas : 0; }
  [[nodiscard]] std::size_t min_replicas_for_writes() const {
    return std::max(min_replicas_to_write, min_replicas_in_sync());
  }
  [[nodiscard]] bool is_group() const { return !wish.group.empty(); }
  [[nodiscard]] std::string_view kind_name() const { return is_group() ? "group" : "cluster"; }
  // Other programs take the base port for one of the kind that the bus is of.
  [[nodiscard]] bool is_base_tls() const { return tls_port != 0 && (tls_cluster || port == 0); }
  [[nodiscard]] bool has_tls() const { return tls_port != 0 || tls_replication || tls_cluster; }
  [[nodiscard]] std::uint16_t base_port() const { return is_base_tls() ? tls_port : port; }
  [[nodiscard]] PortKind replication_port_kind() const { return port_kind(tls_replication); }
  // The port that is announced as the base one, the one of the other kind, and the bus's.
  [[nodiscard]] NodeAddress announced_ports() const;
};

}  // namespace skein
