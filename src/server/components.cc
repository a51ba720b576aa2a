#include "components.h"

#include <cstdlib>

#include <fmt/format.h>

#include <skein/base/assert.h>
#include <skein/base/memory.h>
#include <skein/command/audit.h>
#include <skein/commands/renaming.h>
#include <skein/server/process/process.h>

namespace skein {

// Log messages about refused logins or commands are limited to a burst of this many, and then to one per
// second.
constexpr int kAuditBurst = 10;

Components::Components(LoadedConfig loaded, ProcessInfo process_info, ProcessEvents& process_events,
                       Log& logger, std::span<const CommandSpec* const> specs)
    : log(logger),
      events(process_events),
      process(std::move(process_info)),
      config(loaded.config),
      sentinel_lines(std::move(loaded.sentinel_lines)),
      keyspace(config->databases, config->cluster_enabled, Random::from_system().next()),
      scripts(config.settings(), keyspace, Random::from_system().next(),
              [this](std::string_view line) { log.warning(line); }),
      commands(specs, config->compat()),
      access(config.settings(), commands,
             [this](std::string_view cause, std::string_view line) {
               log.rate_limited(cause, LogLevel::kNotice, line, kAuditBurst);
             }),
      turns({loop, dispatcher, keyspace, call_listeners, sessions, watch, waiting, config.settings(), facts,
             turn,
             [this](std::string_view cause, LogLevel level, std::string_view line) {
               log.rate_limited(cause, level, line);
             }}),
      loading(loop, config.settings(), keyspace, log, [this] { role_changes.on_loading_changed(); }),
      append_only({loop, config, keyspace, dispatcher, facts, turns, stats, snapshots, loading, replication,
                   jobs, log},
                  [this] { refresh_gates(); }),
      sync_commit({config, log, keyspace, facts, gates, turns, replication.stream(), lease,
                   [this](std::vector<ReplicaAck>& links) {
                     replication.replicas().for_each_session([&](const ReplicaSession& replica) {
                       if (!replica.token.empty())
                         links.push_back({replica.token, replica.sync_acknowledged, replica.acknowledged_at,
                                          replica.acknowledged, replica.sync_received});
                     });
                     return replication.follows_primary();
                   }}),
      gatekeeper({loop, facts, gates, turns, [this] { replication.tell_owed_removals(); },
                  [this] { refresh_gates(); }}),
      job_link({loop, keyspace.context().events, role, migration_check, loaded_keys,
                [this](const MigrationJob& job) {
                  return std::make_shared<ExportLink>(ExportLink::Parts{loop, config.settings(), log,
                                                                        cluster->node(), keyspace, commands,
                                                                        snapshots, replication, job_link},
                                                      job);
                },
                [this](Session& client, const SlotBitmap& slots) {
                  return std::make_shared<ImportLink>(ImportLink::Parts{config.settings(), keyspace,
                                                                        dispatcher, memory_limit,
                                                                        import_saver, migration_gate,
                                                                        job_link},
                                                      client, slots, facts.now.mono);
                },
                [this] { slot_migrations.advance(); }}),
      settings_effects({config, log, process, role, acceptor, http, commands, stats, sessions, facts, access,
                        replication, append_only, memory_limit, tuning, certificates},
                       {std::move(loaded.as_read), loaded.renamed_commands, loaded.files, loaded.lines},
                       [this](const SettingsChange& change) { on_settings_applied(change); }),
      restart_check({loop, config.settings(), log, process, role, replication, settings_effects}, loaded) {
  const auto bind_all = [this](auto&... adapter) { (adapter->bind(*this), ...); };
  bind_all(node_turn, snapshot_owner, replication_owner, memory_owner, cluster_owner, actions, resharding);
  gatekeeper.set(GateCause::kInCluster, config->cluster_enabled);
  turns.tell_of_closing(*this);
  append_only.set_progress_listener([this] { seal.on_data_changed(); });
  append_only.set_id_listener([this] { loaded_files.record_ancestry(); });
  tls.on_link_failed = [this](std::string_view peer, std::string_view why) {
    log.rate_limited("failed TLS connections to other servers", LogLevel::kWarning,
                     fmt::format("Could not establish a TLS connection with {}: {}", peer, why));
  };
  services.long_calls = &long_call;
  services.debug_forks = &debug_forks;
  keyspace.context().owed.collects_discarded = true;
  dispatcher.set_node(services);
  facts.is_memory_short = [this] {
    memory_limit.hold();
    return memory_limit.refuses();
  };
  facts.shows_unwritten = [this](int db, const Command& command,
                                 std::span<const std::string_view> arguments) {
    return (gates.holds(GateCause::kFileLacksChanges) &&
            turns.gate().keys(Commit::kDurable).shown_by(db, command, arguments)) ||
           sync_commit.refuses_read(db, command, arguments);
  };
  facts.lacks_room = [this](std::size_t bytes, std::size_t in_one_piece) {
    return !memory_limit.admit(bytes) || !can_allocate(in_one_piece);
  };
  facts.admit_command = std::bind_front(&ReadLeaseGate::admit, &read_lease);
  facts.run_discovery = std::bind_front(&DiscoveryPort::run, &discovery);
  facts.run_import = std::bind_front(&JobLink::run_import, &job_link);
  facts.log_audited = [this](std::string_view command, std::string_view line, LogLevel level) {
    if (services.is_copy) return;
    // Each command has its own limit, so that a flood of one cannot hide another.
    constexpr int kBurst = 100;
    log.set_level(level);
    log.rate_limited(fmt::format("{} commands", command), LogLevel::kNotice, line, kBurst);
    log.set_level(config->loglevel);
  };
  commands.wrap_audited(run_audited);
  process.run_id = Random::from_system().hex(40);
  const bool renamed = rename_commands(commands, loaded.renamed_commands).has_value();
  SKEIN_ASSERT(renamed);
  auto users = users_at_start(loaded, commands);
  SKEIN_ASSERT(users.has_value());
  if (const std::string notice = requirepass_notice(*users, config.settings()); !notice.empty())
    log.warning(notice);
  access.users().replace_all(std::move(*users));
  replication.name_commands(commands);
  facts.now = read_clocks();
  stats.set_latency_tracking(config->latency_tracking);
  apply_limits();
  add_periodic_tasks();
}

Components::~Components() = default;

void Components::on_closed(Session& session) {
  session.is_discovery() ? discovery.on_closed(session) : channels.forget(session);
  tracking.stop(session);
  monitors.forget(session);
  dry_runs.on_closed(session);
  crash_recovery.on_closed(session);
  shared_requests.on_closed(session);
  slot_migrations.on_closed(session);
}

Result<void> Components::add_cluster_member() {
  auto runner = ClusterRunner::start(loop, config, keyspace, jobs, *cluster_owner);
  if (!runner) return runner.error();
  cluster = std::move(*runner);
  role.set_cluster(*cluster);
  role_changes.follow_group_state();
  lease.set_cluster(cluster->node());
  read_lease.set_cluster(cluster->node());
  sync_commit.set_cluster(cluster->node());
  seal.load();
  if (auto attached = settings_record.attach(*cluster); !attached) return attached;
  fingerprints.attach(*cluster);
  fingerprints.update();
  open_node_guard.attach(cluster->node());
  retired_settings.attach(cluster->node());
  services.cluster = &cluster->node();
  services.cluster_actions = cluster.get();
  services.shared_settings = &shared_requests;
  services.slot_migrations = resharding.get();
  facts.router = &cluster->router();
  facts.served_slots = cluster->router().served_slots();
  slot_migrations.advance();
  refresh_gates();
  return {};
}

Result<void> Components::add_sentinel() {
  if (process.config_file.empty())
    return Error("Sentinel needs config file on disk to save state. Exiting...");
  sentinel = std::make_unique<SentinelRunner>(
      loop, config.settings(), log, process.config_file,
      SentinelRunner::Hooks{.publish =
                                [this](std::string_view channel, std::string_view text) {
                                  (void)channels.publish(channel, text);
                                },
                            .crash = [] { std::_Exit(99); },
                            .with_users =
                                [this](std::string text) {
                                  return access.users().have_changed() ? settings_effects.with_users(text)
                                                                       : std::move(text);
                                },
                            .is_stopping = [this] { return stopping.ending.is_under_way(); }});
  sentinel->sentinel().settings().default_auth_pass = process.command_line.password;
  if (auto read = sentinel->read(std::move(sentinel_lines)); !read) return read;
  services.sentinel = sentinel.get();
  if (auto started = sentinel->start(); !started) {
    return Error(fmt::format("Sentinel config file {} is not writable, nor is its directory: {}. Exiting...",
                             process.config_file, started.error().message()));
  }
  return {};
}

bool Components::leads_failover() const {
  return sentinel != nullptr && sentinel->sentinel().leads_failover(read_boot_clock());
}

void Components::finish_shutdown() {
  notify_supervisor(process.supervised, "STOPPING=1\n");
  // If a replica has taken over, save nodes.conf before exiting, so that this node restarts as a replica of
  // the new primary.
  if (stopping.handed_over) role.cluster().carry_out_effects(true);
  seal.finish();
  if (!seal.is_stuck() && !append_only.is_stuck() && !loading.is_loading()) backlog_file.save();
  // A primary that is stopped during its recovery resumes it at the next start.
  loaded_files.on_shutdown(/*keeps_replica_note=*/crash_recovery.is_under_way());
  append_only.on_shutdown();
  stop_serving();
  if (!config->pidfile.empty()) log.notice("Removing the pid file.");
  log.warning(role.is_sentinel() ? "Sentinel is now ready to exit, bye bye..."
                                 : "Skein is now ready to exit, bye bye...");
}

void Components::stop_serving() {
  acceptor.stop_listening();
  crash_recovery.stop();
  replication.stop();
  turns.close_all();
  if (role.is_on_bus()) role.cluster().stop();
  loop.stop();
}

}  // namespace skein
