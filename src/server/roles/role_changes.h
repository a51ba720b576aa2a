// Carries out role changes. It replicates from the primary that the configuration or the cluster names, and
// temporarily refuses writes if a Sentinel may have replaced this primary.
#pragma once

#include <optional>

#include <asio/io_context.hpp>

#include <skein/cluster/node/types/group_state.h>

namespace skein {

class ClientTurns;
class Config;
class Gatekeeper;
class KeyspaceNotifier;
class Keyspace;
class Loading;
class Log;
class Replication;
class Role;
class SentinelHandover;
class SyncFile;
struct ShutdownState;
struct NodeFacts;

class RoleChanges {
 public:
  struct Parts {
    asio::io_context& loop;
    Config& config;
    Log& log;
    Keyspace& keyspace;
    Role& role;
    KeyspaceNotifier& key_notices;
    const NodeFacts& facts;
    ClientTurns& turns;
    Loading& loading;
    Replication& replication;
    SentinelHandover& sentinels;
    Gatekeeper& gatekeeper;
    const ShutdownState& stopping;
    SyncFile& sync_file;
  };
  explicit RoleChanges(Parts parts) : parts_(parts) {}

  // Starts acting as a primary or a replica, as the configuration or the cluster state requires. Call it at
  // startup, after the dataset has been loaded.
  void begin();
  [[nodiscard]] bool has_begun() const { return has_begun_; }
  // Starts or stops replication to match the cluster state. During loading, the change is deferred until
  // loading ends.
  void follow_cluster();
  // Applies GroupControl::group_state(), and returns true if it has changed. A cluster node calls it only
  // once.
  bool follow_group_state();
  void on_loading_changed();
  // Configures cluster-wide keyspace notifications for the current role, so that a subscriber on a replica
  // does not get an event from both the replica and its primary.
  void route_key_notices();

  // If this primary recently asked a Sentinel for a failover, starts refusing writes, because it may have
  // been replaced (see write_fence.h). Called at startup and after a cancelled shutdown.
  void apply_write_fence();
  void update_write_fence();
  void end_resignation();

 private:
  void guard_against_data_loss();
  void withdraw_resignation();
  void resume_standalone_role(bool was_member);

  Parts parts_;
  std::optional<GroupState> group_state_;
  bool has_begun_ = false;
  bool is_deferred_ = false;  // The primary changed during loading, so `follow_cluster` must run again.
};

}  // namespace skein
