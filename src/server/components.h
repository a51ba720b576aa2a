// Owns all components of one node and connects them. No port is opened and no timer runs until Daemon starts
// them, so a test can build a whole node in process.
//
// Members are declared in dependency order: each one receives references only to members above it. Calls in
// the other direction go through a callback or an adapter (adapters/adapter.h), and only after construction.
#pragma once

#include <memory>

#include <asio/io_context.hpp>

#include <skein/base/clock.h>
#include <skein/config/parse.h>
#include <skein/dispatch/dispatcher.h>
#include <skein/net/tls.h>
#include <skein/pubsub/channels.h>
#include <skein/pubsub/keyspace_notifier.h>
#include <skein/pubsub/monitors.h>
#include <skein/pubsub/tracking.h>
#include <skein/scripting/scripts.h>
#include <skein/server/append_only/append_only.h>
#include <skein/server/clients/client_turns.h>
#include <skein/server/clients/gates/gatekeeper.h>
#include <skein/server/clients/gates/lease_watch.h>
#include <skein/server/clients/gates/read_lease_gate.h>
#include <skein/server/clients/gates/sync_commit.h>
#include <skein/server/clients/wait_clock.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/log/log.h>
#include <skein/server/migrations/migrations.h>
#include <skein/server/process/tick_clock.h>
#include <skein/server/replication/replication.h>
#include <skein/server/sentinel/sentinel_handover.h>
#include <skein/server/sentinel/sentinel_runner.h>
#include <skein/services/services.h>
#include <skein/session/access.h>
#include <skein/session/session_registry.h>
#include <skein/session/watch.h>
#include <skein/stats/command_stats.h>
#include <skein/stats/slowlog.h>

#include "adapters/adapter.h"
#include "cron.h"
#include "kept_copies/copy_space.h"
#include "kept_copies/discarded_data.h"
#include "keyspace/active_defrag.h"
#include "keyspace/active_expiry.h"
#include "keyspace/lazy_free.h"
#include "keyspace/memory_limit.h"
#include "monitoring/dashboard.h"
#include "monitoring/http_endpoints.h"
#include "monitoring/http_server.h"
#include "monitoring/node_history.h"
#include "ports/certificates.h"
#include "ports/client_acceptor.h"
#include "ports/discovery_port.h"
#include "process_info.h"
#include "reports/fingerprints.h"
#include "reports/reports.h"
#include "resharding/dry_runs.h"
#include "resharding/rebalancer.h"
#include "resharding/slot_migrations.h"
#include "roles/group_gate.h"
#include "roles/replica_checks.h"
#include "roles/role.h"
#include "roles/role_changes.h"
#include "roles/seal_keeper.h"
#include "scripting/forked_debugging.h"
#include "scripting/function_copy.h"
#include "scripting/long_call.h"
#include "settings/open_node_guard.h"
#include "settings/process_tuning.h"
#include "settings/record_keeper.h"
#include "settings/restart_check.h"
#include "settings/retired_settings.h"
#include "settings/setting_effects.h"
#include "settings/shared_applier.h"
#include "settings/shared_requests.h"
#include "shutdown/final_save.h"
#include "shutdown/shutdown.h"
#include "shutdown/shutdown_state.h"
#include "startup/backlog_file.h"
#include "startup/crash_recovery.h"
#include "startup/loaded_files.h"
#include "startup/startup_loader.h"
#include "startup/sync_file.h"
#include "status/service_status.h"

namespace skein {

struct Components final : private ClosingListener {
  // The caller must have validated the rename-command directives and the ACL users in `loaded` (see
  // check_with_commands). The constructor asserts that they are valid.
  Components(LoadedConfig loaded, ProcessInfo process_info, ProcessEvents& process_events, Log& logger,
             std::span<const CommandSpec* const> specs);
  ~Components() override;

  // These functions start cluster mode or Sentinel mode. They are separate from the constructor because they
  // lock files and open ports.
  [[nodiscard]] Result<void> add_cluster_member();
  [[nodiscard]] Result<void> add_sentinel();
  // Closes all ports and connections and stops the event loop, without saving.
  void stop_serving();
  // Recomputes which commands must be refused or blocked. It runs after a change to the AOF, replication, the
  // cluster, the settings or a pause, and also periodically, because replica lag grows with time.
  void refresh_gates();
  // Reads the cgroup's memory limit, and applies it if it has changed.
  void read_container_limit();

  Log& log;
  ProcessEvents& events;
  ProcessInfo process;
  Config config;
  std::vector<ForeignLine> sentinel_lines;  // Holds the `sentinel` directives for `add_sentinel`.
  asio::io_context loop{1};
  JobThread jobs{loop};
  JobThread freeing{loop};  // Freeing a dataset takes seconds, which must not delay saving nodes.conf.
  TickClock tick_clock;
  Keyspace keyspace;
  Scripts scripts;

  // The constructor binds these adapters after it has built all other members.
  std::unique_ptr<Adapter<Turn>> node_turn = make_node_turn();
  std::unique_ptr<Adapter<Snapshots::Owner>> snapshot_owner = make_snapshot_owner();
  std::unique_ptr<Adapter<ReplicationOwner>> replication_owner = make_replication_owner();
  std::unique_ptr<Adapter<MemoryLimit::Owner>> memory_owner = make_memory_owner();
  std::unique_ptr<Adapter<ClusterOwner>> cluster_owner = make_cluster_owner();
  std::unique_ptr<Adapter<ProcessActions>> actions = make_node_actions();
  std::unique_ptr<Adapter<SlotMigrationActions>> resharding = make_resharding_actions();
  Turn& turn = *node_turn;

  // These components execute commands and keep the state of clients.
  CommandTable commands;
  CommandStats stats{commands.all().size()};
  Slowlog slowlog;
  SessionRegistry sessions;
  Channels channels{keyspace.context().rules.hash_seed};
  KeyspaceNotifier key_notices{keyspace.context().events, channels, &keyspace.context().hidden};
  CallListeners call_listeners;
  Tracking tracking{keyspace, sessions, call_listeners, config.settings()};
  Monitors monitors{call_listeners, read_wall_micros};
  WatchTable watch{keyspace};
  WaitingRoom waiting;
  NodeFacts facts;
  GateMask gates{facts};
  Access access;
  Dispatcher dispatcher{{commands, keyspace, stats, slowlog, facts, call_listeners}};
  ClientTurns turns;
  ReadLeaseGate read_lease{{config, facts, gates, turns, waiting}};
  WaitClock wait_clock{loop, waiting, std::bind_front(&ReadLeaseGate::admit_timeout, &read_lease)};
  Tls& tls = Tls::of(loop.get_executor());

  // These components persist, replicate, migrate, evict and expire data.
  Loading loading;
  Snapshots snapshots{loop, config, keyspace, loading, log, *snapshot_owner};
  Replication replication{{loop, config, keyspace, dispatcher, sessions, turns, waiting, snapshots, loading,
                           log, facts, turn},
                          *replication_owner};
  AppendOnly append_only;
  Migrations migrations{{loop, config, keyspace, dispatcher, turns, waiting, facts, gates, turn, log}};
  MemoryLimit memory_limit{{loop, config.settings(), keyspace, turn}, *memory_owner};
  LazyFree lazy_free{{keyspace, freeing}};
  ActiveExpiry expiry{{loop, config, keyspace, stats, turn, loading}};
  ActiveDefrag defrag{{loop, config, log, keyspace, stats, turn, loading, snapshots}};

  // These components manage the node as a whole: its role, ports and gates.
  SentinelHandover sentinels{loop, config.settings(), log};
  Role role{replication, process.command_line.sentinel};
  ShutdownState stopping;
  GroupGate group_gate{{config.settings(), log, role, facts, gates, turns}};
  LeaseWatch lease{{gates, turns, waiting}};
  SyncCommit sync_commit;
  BacklogFile backlog_file{{config.settings(), log, role, keyspace, replication}};
  SealKeeper seal{{loop, config.settings(), log, role, turn, loading, replication, append_only}};
  ClientAcceptor acceptor{{loop, config, log, role, facts, access, turns, tls}};
  HttpServer http{{loop, config.settings(), log, tls},
                  [this](const HttpRequest& request, const HttpPeer& peer) {
                    return endpoints.answer(request, peer);
                  }};
  ProcessTuning tuning{{config, log, jobs, freeing, role}};
  Certificates certificates{{loop, config, log, jobs}};
  FunctionCopy function_copy{{loop, config, log, keyspace, role, facts, dispatcher}};
  Gatekeeper gatekeeper;
  SyncFile sync_file{{config, log, keyspace, snapshots, replication, jobs}};
  RoleChanges role_changes{{loop, config, log, keyspace, role, key_notices, facts, turns, loading,
                            replication, sentinels, gatekeeper, stopping, sync_file}};

  // These components keep copies of data that the node discards.
  LoadedFiles loaded_files{{config.settings(), keyspace, role, snapshots, replication, append_only}};
  CopySpace copy_space{{config.settings(), log, snapshots, append_only}};
  DiscardedData discarded_data{{config.settings(), log, keyspace, role, snapshots, replication, append_only,
                                loaded_files, sync_file, copy_space}};

  // These components move slots with atomic slot migration.
  MigrationCheck migration_check{{config.settings(), keyspace, role, scripts.functions, snapshots,
                                  replication, append_only, memory_limit}};
  DryRuns dry_runs{{loop, config.settings(), role, turn, migration_check}};
  Rebalancer rebalancer{{loop, config.settings(), log, role, dry_runs}};
  LoadedKeys loaded_keys{{config.settings(), log, role, keyspace, snapshots, loaded_files, discarded_data}};
  LeftoverKeys leftover_keys{{loop, keyspace, facts, dispatcher, turn, loaded_keys}};
  ImportSaver import_saver{
      {loop, config.settings(), log, keyspace, loading, snapshots, replication, append_only}};
  MigrationGate migration_gate{
      {gates, dispatcher, turns, waiting, loading, replication, gatekeeper, role_changes}};
  JobLink job_link;
  SlotMigrations slot_migrations{{loop, config.settings(), role, turn, replication, migration_gate, job_link,
                                  import_saver, leftover_keys}};

  // These components start, stop, configure and monitor the node.
  StartupLoader loader{{config, log, keyspace, role, facts, turn, loading, snapshots, replication,
                        append_only, sentinels, loaded_files, loaded_keys, sync_file, backlog_file}};
  CrashRecovery crash_recovery{{loop,
                                {config, keyspace, snapshots, loading, log, jobs, *replication_owner, turn},
                                role,
                                sessions,
                                replication,
                                append_only,
                                sentinels,
                                loaded_files}};
  FinalSave final_save{{config, log, process, keyspace, role, loading, snapshots, replication, append_only,
                        loaded_keys, stopping}};
  ReplicaWait replica_wait{
      {config.settings(), log, keyspace, role, replication, gatekeeper, final_save, stopping, restart_check}};
  ReplicaChecks replica_checks{{loop, config.settings(), log, role, replication, sentinels}};
  HandoverInCluster cluster_handover{
      {loop, config, log, role, gatekeeper, role_changes, replica_wait, stopping, replica_checks}};
  HandoverViaSentinel sentinel_handover{{config, log, process, channels, replication, sentinels, role_changes,
                                         replica_wait, stopping, replica_checks,
                                         [this] { return leads_failover(); }}};
  Shutdown shutdown{{loop, log, waiting, acceptor, turns, turn, role, cluster_handover, sentinel_handover,
                     replica_wait, final_save, stopping},
                    [this] { finish_shutdown(); }};
  ServiceStatus status{{process, role, loading, replication, stopping, final_save}};
  Cron cron{{loop, config, facts, turns, turn}};
  Fingerprints fingerprints{
      {loop, config, keyspace, access, commands, [this] { turns.resume_later(SuspendReason::kSeeds); }}};
  RecordKeeper settings_record{{loop, config.settings(), log, turn}};
  SettingEffects settings_effects;
  RestartCheck restart_check;
  LibraryLoader library_loader{{config.settings(), keyspace, scripts.functions, role, facts, dispatcher}};
  OpenNodeGuard open_node_guard{{config.settings(), log, keyspace, commands, sessions, access, fingerprints}};
  SharedApplier shared_applier{{config, log, commands, facts, turn, sessions, access, settings_effects,
                                library_loader, settings_record, open_node_guard}};
  RetiredSettings retired_settings{
      {config, log, commands, access, settings_effects, shared_applier, settings_record}};
  SharedRequests shared_requests{
      {config, log, keyspace, commands, facts, access, dispatcher, settings_record}};
  std::unique_ptr<ClusterRunner> cluster;    // This is null outside cluster mode.
  std::unique_ptr<SentinelRunner> sentinel;  // This is null unless the node runs as a Sentinel.
  Services services{{config.settings(), access, facts, watch, waiting},
                    {config, commands, stats, slowlog, sessions, channels, tracking, monitors, dispatcher,
                     gatekeeper, settings_effects, *actions, replication, snapshots, append_only, migrations,
                     scripts}};
  DiscoveryPort discovery{{log, role, facts, turns, services}};
  ForkedDebugging debug_forks{{loop, log, sessions}};
  // `long_call` must be destroyed before the members above, because its destructor aborts a running script
  // that still uses them.
  LongCall long_call{{loop, config, log, keyspace, role, facts, gates, dispatcher, turns, wait_clock, turn,
                      loading, replication, stopping}};
  ProcessReport process_report{{process, facts, gates, long_call, sentinels, cron, status, stopping}};
  KeyspaceReport keyspace_report{
      {config, keyspace, memory_limit, lazy_free, expiry, defrag, loaded_keys, discarded_data}};
  NetworkReport network_report{{config, role, access, acceptor, turns, migrations, certificates}};
  DurabilityReport durability_report{
      {config, role, facts, loading, snapshots, replication, append_only, sync_commit, read_lease}};
  NodeHistory history{stats};
  Dashboard dashboard{{loop, services, keyspace, history, status}};
  HttpEndpoints endpoints{{services, keyspace, access, status, group_gate, dashboard}};

 private:
  void add_periodic_tasks();
  void finish_shutdown();
  [[nodiscard]] bool leads_failover() const;
  void update_role_causes();
  // Copies limits and thresholds from the settings into the components. It is cheap and safe to repeat.
  void apply_limits();
  void on_settings_applied(const SettingsChange& change);
  void on_closed(Session& session) override;
};

}  // namespace skein
