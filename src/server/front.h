// The parts that serve clients, whatever node is behind them: listeners, sessions, commands with their
// statistics, turns.
//
// The rooms of the node say what it is at the moment (`facts`, `gates`).
#pragma once

#include <functional>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

#include <skein/command/access.h>
#include <skein/command/session_registry.h>
#include <skein/command/watch.h>
#include <skein/dispatch/dispatcher.h>
#include <skein/listening/channels.h>
#include <skein/listening/key_notices.h>
#include <skein/listening/monitors.h>
#include <skein/listening/tracking.h>
#include <skein/net/listeners.h>
#include <skein/net/tls.h>
#include <skein/server/clients/client_turns.h>
#include <skein/server/clients/gate_mask.h>
#include <skein/server/clients/wait_clock.h>
#include <skein/services/client_actions.h>
#include <skein/stats/command_stats.h>
#include <skein/stats/rates.h>
#include <skein/stats/slowlog.h>

namespace skein {

class Config;
class Keyspace;
class Log;
class Role;
struct InfoFacts;

class Front final : public ClientActions, private ClosingListener {
 public:
  struct Parts {
    asio::io_context& loop;
    const Config& config;
    Keyspace& keyspace;
    Log& logger;
    std::span<const CommandSpec* const> commands;
    Turn& turn;
    const Role& role;
  };
  // All must outlive it. `pause_changed`: CLIENT PAUSE has begun or ended.
  Front(Parts parts, std::function<void()> pause_changed);

  // Where the configuration says. The error is ready to be logged.
  [[nodiscard]] Result<void> listen();
  // As `listen`, after a change of settings; where that fails, the node listens again where it did before.
  [[nodiscard]] Result<void> listen_anew(const Settings& before);
  // Also those whose handshake is under way are not let in any more.
  void stop_listening();
  void apply_settings();
  void on_cron(MonoTime now);

  void pause_clients(PauseKind kind, MonoTime until) override;
  void close_session(Session& session, bool after_replies) override;
  [[nodiscard]] PauseKind pause() const { return pause_; }
  // Connections that protected-mode has refused.
  [[nodiscard]] std::uint64_t strangers_refused() const { return strangers_refused_; }
  [[nodiscard]] bool has_room() const;  // for a client of another host
  // Calls that waited for this go on, but not from inside the call that ended it.
  void resume_later(SuspendReason reason);
  // Clients that wait for a key that something else than a client's call has changed: the primary's stream,
  // or time.
  void serve_key_waits_later();

  // Clients and what they have sent and were sent.
  void fill(InfoFacts& facts);
  void reset_statistics();

  CommandTable commands;
  CommandStats stats;
  Slowlog slowlog;
  SessionRegistry sessions;
  Channels channels;
  KeyNotices key_notices;
  CallListeners call_listeners;
  Tracking tracking;
  Monitors monitors;
  WatchTable watch;
  WaitingRoom waiting;
  NodeFacts facts;
  GateMask gates{facts};
  Access access;
  Dispatcher dispatcher;
  ClientTurns turns;
  WaitClock wait_clock;
  Listeners listeners;
  Tls& tls;

 private:
  [[nodiscard]] Result<void> listen_as(const Settings& settings);
  void accept(Accepted accepted);
  void admit(Accepted accepted);
  void end_pause();
  void on_closed(Session& session) override;
  // Links of the cluster bus take places, too.
  [[nodiscard]] std::size_t bus_links() const;

  Parts parts_;
  std::function<void()> pause_changed_;
  asio::steady_timer pause_timer_;
  PauseKind pause_ = PauseKind::kNone;
  bool has_stopped_ = false;
  Rates rates_;
  std::uint64_t connections_received_ = 0;
  std::uint64_t connections_rejected_ = 0;
  std::uint64_t strangers_refused_ = 0;  // of these
};

}  // namespace skein
