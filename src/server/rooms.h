// Everything that one node consists of, built and joined. Rooms decides nothing and does nothing by itself:
// no port is open and no timer runs before Daemon starts them, so tests build one without a process.
//
// A room is given references to the rooms above it here, and to the parts below; its constructor only keeps
// them. The parts know the rooms by the interfaces of their owners, and are destroyed first.
#pragma once

#include <memory>

#include <asio/io_context.hpp>

#include <skein/config/parse.h>
#include <skein/scripting/scripts.h>
#include <skein/server/append_only/append_only.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/migrations/migrations.h>
#include <skein/server/process/tick_clock.h>
#include <skein/server/replication/replication.h>
#include <skein/server/sentinel/sentinel_handover.h>
#include <skein/server/sentinel/sentinel_runner.h>
#include <skein/services/services.h>

#include "cron.h"
#include "front.h"
#include "life/data_at_start.h"
#include "life/departure.h"
#include "life/last_save.h"
#include "life/role_changes.h"
#include "life/service_status.h"
#include "life/shutdown.h"
#include "node/active_expiry.h"
#include "node/certificates.h"
#include "node/forked_debugging.h"
#include "node/gatekeeper.h"
#include "node/lazy_free.h"
#include "node/lease_watch.h"
#include "node/long_call.h"
#include "node/memory_limit.h"
#include "node/node_turn.h"
#include "node/process_tuning.h"
#include "node/role.h"
#include "node/writer_holds.h"
#include "node_actions.h"
#include "owners/member_owner.h"
#include "owners/memory_owner.h"
#include "owners/shard_owner.h"
#include "owners/snapshot_owner.h"
#include "process_facts.h"
#include "reports/condition_source.h"
#include "reports/info_source.h"
#include "setting_effects.h"

namespace skein {

struct Rooms {
  // The commands that `loaded` renames exist, their new names are free, and its users are declared well.
  Rooms(LoadedConfig loaded, ProcessFacts facts, ProcessEvents& process_events, Log& logger,
        std::span<const CommandSpec* const> commands);
  ~Rooms();

  // The cluster member and the Sentinel come later, as they lock files and listen.
  [[nodiscard]] Result<void> add_cluster_member();
  [[nodiscard]] Result<void> add_sentinel();

  Log& log;
  ProcessEvents& events;
  ProcessFacts process;
  Config config;
  std::vector<ForeignLine> sentinel_lines;  // until the Sentinel starts
  asio::io_context loop{1};
  JobThread jobs{loop};
  TickClock tick_clock;
  Keyspace keyspace;
  Scripts scripts;

  Role role;
  Departure departure;
  LeaseWatch lease;
  LazyFree lazy_free;
  ProcessTuning tuning;
  Certificates certificates;
  ActiveExpiry expiry;
  NodeTurn turn;
  Gatekeeper gatekeeper;
  WriterHolds writers;
  RoleChanges role_changes;
  DataAtStart data_at_start;
  LastSave last_save;
  Shutdown shutdown;
  MemoryOwner memory_owner;
  SnapshotOwner snapshot_owner;
  ShardOwner shard_owner;
  MemberOwner member_owner;
  SettingEffects settings_effects;
  ServiceStatus status;
  Cron cron;
  InfoSource info;
  ConditionSource condition;
  NodeActions actions;

  Front front;
  Loading loading;
  Snapshots snapshots;
  Replication replication;
  AppendOnly append_only;
  Migrations migrations;
  MemoryLimit memory_limit;
  SentinelHandover sentinels;  // those that watch this node
  std::unique_ptr<ClusterRunner> cluster;
  std::unique_ptr<SentinelRunner> sentinel;  // where this node is one
  Services services;
  ForkedDebugging debug_forks;
  LongCall long_call;  // last: a call under way refers to the parts
};

}  // namespace skein
