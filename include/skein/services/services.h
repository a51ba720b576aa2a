// The parts of the node, by reference, shared by the families that are about the node itself.
//
// Built last, when all of them exist. Commands of data do with a NodeView. The parts are named here and no
// more: whoever uses one includes its header.
#pragma once

#include <string>
#include <vector>

#include <skein/command/call.h>
#include <skein/doctor/finding.h>
#include <skein/resp/cached_reply.h>

namespace skein {

class AppendOnlyActions;
class Channels;
class ClientActions;
class ClusterActions;
class ClusterNode;
class CommandStats;
class Config;
class ConfigActions;
class DebugForks;
class DiscoveryActions;
class Dispatcher;
class LongCalls;
class MigrationActions;
class Monitors;
class ProcessActions;
class ReplicationActions;
class Scripts;
class SentinelActions;
class SessionRegistry;
class SharedSettingsActions;
class SlotMigrationActions;
class Slowlog;
class SnapshotActions;
class Tracking;

struct ServiceParts {
  Config& config;
  CommandTable& commands;
  CommandStats& stats;
  Slowlog& slowlog;
  SessionRegistry& sessions;
  Channels& channels;
  Tracking& tracking;
  Monitors& monitors;
  Dispatcher& dispatcher;
  ClientActions& clients;
  ConfigActions& config_actions;
  ProcessActions& process;
  ReplicationActions& replication;
  SnapshotActions& snapshots;
  AppendOnlyActions& append_only;
  MigrationActions& migrations;
  Scripts& scripts;
};

class Services final : public NodeView, public ServiceParts {
 public:
  Services(const NodeView& view, const ServiceParts& parts) : NodeView(view), ServiceParts(parts) {}

  // Null where there is no event loop.
  LongCalls* long_calls = nullptr;
  DebugForks* debug_forks = nullptr;
  // The process is a copy in which a script is debugged: it has no other threads, and must change no file.
  bool is_copy = false;
  // Null outside cluster mode.
  ClusterNode* cluster = nullptr;
  ClusterActions* cluster_actions = nullptr;
  SharedSettingsActions* shared_settings = nullptr;
  SlotMigrationActions* slot_migrations = nullptr;
  // Null in everything that is no Sentinel.
  SentinelActions* sentinel = nullptr;
  // Null unless the command came through the discovery port of a replica group.
  DiscoveryActions* discovery = nullptr;

  // The rows of COMMAND INFO, by Command::index. They never change.
  std::vector<CachedReply> command_rows;
  // The replies to CLUSTER SLOTS for each kind of connection, and the NodeViews::slots_view_version that
  // they show.
  std::vector<CachedReply> slots_replies;
  std::string slots_version;
  // The reply to ACL LIST, and the Users::revision that it shows.
  CachedReply acl_list;
  std::uint64_t acl_list_revision = 0;
  // The figures of INFO that take a check of every node. A large cluster reuses them until `expires`.
  struct Health {
    std::size_t shards_down = 0;
    std::size_t shards_without_quorum = 0;
    FindingCounts findings;
    MonoTime expires{};
  };
  mutable Health health;
};

// Of the node that runs the call: whoever has these families in its table gives its dispatcher a Services.
[[nodiscard]] inline Services& services_of(const Call& call) { return static_cast<Services&>(call.node); }

// A witness of a replica group reports this role. Clients and load balancers would write to a "master", and
// read from a "slave".
inline constexpr std::string_view kWitnessRole = "witness";
[[nodiscard]] inline bool is_group_witness(const Services& services) {
  return services.settings.cluster_witness && services.settings.has_group_name();
}

// Returns whether clients see a cluster. A replica group also runs a ClusterNode, but looks standalone.
[[nodiscard]] inline bool shows_cluster(const Services& services) {
  return services.cluster != nullptr && !services.settings.has_group_name();
}

// The kind of process that answers, as clients are told.
[[nodiscard]] inline std::string_view mode_of(const Services& services, const Keyspace& keyspace) {
  if (services.sentinel != nullptr || services.discovery != nullptr) return "sentinel";
  return keyspace.context().rules.cluster_mode ? "cluster" : "standalone";
}
[[nodiscard]] inline std::string_view mode_of(const Call& call) {
  return mode_of(services_of(call), call.keyspace);
}

}  // namespace skein
