#include "rooms.h"

#include <cstdlib>

#include <fmt/format.h>

#include <skein/base/assert.h>
#include <skein/base/clock.h>
#include <skein/base/memory.h>
#include <skein/commands/renaming.h>

namespace skein {

Rooms::Rooms(LoadedConfig loaded, ProcessFacts facts, ProcessEvents& process_events, Log& logger,
             std::span<const CommandSpec* const> commands)
    : log(logger),
      events(process_events),
      process(std::move(facts)),
      config(loaded.config),
      sentinel_lines(std::move(loaded.sentinel_lines)),
      keyspace(config->databases, config->cluster_enabled, Random::from_system().next()),
      scripts(config.settings(), keyspace, Random::from_system().next(),
              [this](std::string_view line) { log.warning(line); }),
      role(replication, cluster, process.command_line.sentinel),
      lease({role, front}),
      lazy_free({keyspace, jobs}),
      tuning({config, log, jobs, role}),
      certificates({loop, config, log, jobs}),
      expiry({config, keyspace}),
      turn({keyspace, role, front, replication, append_only, memory_limit, lease, lazy_free, long_call}),
      gatekeeper({config, log, keyspace, role, front, loading, snapshots, replication, append_only,
                  migrations, memory_limit, sentinels, lease, tuning, expiry}),
      writers({loop, front, replication, gatekeeper}),
      role_changes(
          {loop, config, log, keyspace, role, front, loading, replication, sentinels, gatekeeper, departure}),
      data_at_start({config, log, keyspace, role, front, turn, loading, snapshots, replication, append_only,
                     sentinels}),
      last_save(
          {config, log, process, keyspace, role, loading, snapshots, replication, append_only, departure}),
      shutdown({loop, config, log, process, keyspace, role, front, turn, replication, sentinels, gatekeeper,
                writers, role_changes, last_save, departure}),
      memory_owner({config, role, front, loading, replication, lazy_free, gatekeeper, scripts}),
      snapshot_owner({keyspace, front, snapshots, replication, tuning, gatekeeper}),
      shard_owner({config, keyspace, role, append_only, lazy_free, gatekeeper, writers, shutdown}),
      member_owner({loop, config, log, keyspace, role, front, loading, replication, lease, gatekeeper,
                    writers, role_changes, shutdown}),
      settings_effects({config, log, process, events, keyspace, tick_clock, role, front, snapshots,
                        replication, append_only, memory_limit, memory_owner, tuning, gatekeeper,
                        role_changes, certificates},
                       {std::move(loaded.as_read), loaded.renamed_commands, loaded.files}),
      status({process, role, loading, replication, departure, last_save}),
      cron({loop,       config,       log,         tick_clock,       front,       turn,         loading,
            snapshots,  replication,  append_only, sentinel,         tuning,      lease,        expiry,
            gatekeeper, role_changes, shutdown,    settings_effects, debug_forks, certificates, status}),
      info({config, process, keyspace, role, front, snapshots, replication, migrations, memory_limit,
            memory_owner, sentinels, lazy_free, expiry, cron, status, departure, certificates}),
      condition({config, role, front, loading, snapshots, replication, append_only, memory_limit, sentinels,
                 departure, long_call, certificates}),
      actions({log, front, sentinels, lazy_free, expiry, role_changes, shutdown, departure, cron, info,
               condition}),
      front({loop, config, keyspace, log, commands, turn, role}, [this] { gatekeeper.refresh(); }),
      loading(loop, config.settings(), keyspace, log, [this] { role_changes.on_loading_changed(); }),
      snapshots(loop, config, keyspace, loading, log, snapshot_owner),
      replication({loop, config, keyspace, front.dispatcher, front.sessions, front.turns, front.waiting,
                   snapshots, loading, log, front.facts, turn},
                  shard_owner),
      append_only({loop, config, keyspace, front.dispatcher, front.facts, front.turns, front.stats, snapshots,
                   loading, replication, jobs, log},
                  [this] { gatekeeper.refresh(); }),
      migrations({loop, config, keyspace, front.dispatcher, front.turns, front.waiting, front.facts,
                  front.gates, turn}),
      memory_limit({loop, config.settings(), keyspace, turn}, memory_owner),
      sentinels(loop, config.settings(), log),
      services({config.settings(), front.access, front.facts, front.watch, front.waiting},
               {config, front.commands, front.stats, front.slowlog, front.sessions, front.channels,
                front.tracking, front.monitors, front.dispatcher, front, settings_effects, actions,
                replication, snapshots, append_only, migrations, scripts}),
      debug_forks({loop, log, front}),
      long_call({loop, config, log, keyspace, role, front, turn, loading, replication, departure}) {
  services.long_calls = &long_call;
  services.debug_forks = &debug_forks;
  keyspace.context().owed.collects_discarded = true;
  front.dispatcher.set_node(services);
  front.facts.is_memory_short = [this] {
    memory_limit.hold();
    return memory_limit.refuses();
  };
  front.facts.shows_unwritten = [this](int db, const Command& command,
                                       std::span<const std::string_view> arguments) {
    return front.turns.gate().keys().used_by(db, command, arguments);
  };
  front.facts.lacks_room = [this](std::size_t bytes, std::size_t in_one_piece) {
    return !memory_limit.fits(bytes) || !can_allocate(in_one_piece);
  };
  process.run_id = Random::from_system().hex(40);
  const bool renamed = rename_commands(front.commands, loaded.renamed_commands).has_value();
  SKEIN_ASSERT(renamed);
  auto users = users_at_start(loaded, front.commands);
  SKEIN_ASSERT(users.has_value());
  if (const std::string notice = requirepass_notice(*users, config.settings()); !notice.empty())
    log.warning(notice);
  front.access.users().replace_all(std::move(*users));
  replication.name_commands(front.commands);
  front.facts.now = read_clocks();
  settings_effects.apply_limits();
  gatekeeper.refresh();
}

Rooms::~Rooms() = default;

Result<void> Rooms::add_cluster_member() {
  auto runner = ClusterRunner::start(loop, config, keyspace, jobs, member_owner);
  if (!runner) return runner.error();
  cluster = std::move(*runner);
  services.cluster = &cluster->node();
  services.cluster_actions = cluster.get();
  front.facts.router = &cluster->router();
  front.facts.served_slots = cluster->router().served_slots();
  gatekeeper.refresh();
  return {};
}

Result<void> Rooms::add_sentinel() {
  if (process.config_file.empty())
    return Error("Sentinel needs config file on disk to save state. Exiting...");
  sentinel = std::make_unique<SentinelRunner>(
      loop, config.settings(), log, process.config_file,
      SentinelRunner::Hooks{.publish =
                                [this](std::string_view channel, std::string_view text) {
                                  (void)front.channels.publish(channel, text);
                                },
                            .crash = [] { std::_Exit(99); },
                            .with_users =
                                [this](std::string text) {
                                  return front.access.users().have_changed()
                                             ? settings_effects.with_users(text)
                                             : std::move(text);
                                }});
  if (auto read = sentinel->read(std::move(sentinel_lines)); !read) return read;
  services.sentinel = sentinel.get();
  if (auto started = sentinel->start(); !started) {
    return Error(fmt::format("Sentinel config file {} is not writable, nor is its folder: {}. Exiting...",
                             process.config_file, started.error().message()));
  }
  return {};
}

}  // namespace skein
