#include "front.h"

#include <fmt/format.h>
#include <asio/post.hpp>

#include <skein/base/clock.h>
#include <skein/server/clients/client_room.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/log/log.h>
#include <skein/services/info_facts.h>

#include "listen_settings.h"
#include "node/role.h"

namespace skein {

namespace {

// So many lines about refused logins, and about refused commands, are written at once; then one a second.
constexpr int kAuditBurst = 10;

constexpr std::string_view kTooManyClients = "-ERR max number of clients reached\r\n";
constexpr std::string_view kTooManyWithCluster =
    "-ERR max number of clients + cluster connections reached\r\n";
constexpr std::string_view kProtectedMode =
    "-DENIED Redis is running in protected mode because protected mode is enabled and no password is set for the "
    "default user. In this mode connections are only accepted from the loopback interface. If you want to connect "
    "from external computers to Redis you may adopt one of the following solutions: 1) Just disable protected mode "
    "sending the command 'CONFIG SET protected-mode no' from the loopback interface by connecting to Redis from the "
    "same host the server is running, however MAKE SURE Redis is not publicly accessible from internet if you do so. "
    "Use CONFIG REWRITE to make this change permanent. 2) Alternatively you can just disable the protected mode by "
    "editing the Redis configuration file, and setting the protected mode option to 'no', and then restarting the "
    "server. 3) If you started the server manually just for testing, restart it with the '--protected-mode no' "
    "option. 4) Setup a an authentication password for the default user. NOTE: You only need to do one of the above "
    "things in order for the server to start accepting connections from the outside.\r\n";

// Handshakes take the descriptors that clients leave, and a few always.
constexpr std::size_t kFewestHandshakes = 8;
constexpr std::size_t kMostHandshakes = 4096;

ClientProof proof_of(TlsAuthClients setting) {
  return setting == TlsAuthClients::kYes        ? ClientProof::kRequired
         : setting == TlsAuthClients::kOptional ? ClientProof::kOptional
                                                : ClientProof::kNone;
}

// `tls-port 6379` without `port 0` is a slip, which would let in clients without a certificate.
void refuse(Accepted& accepted, std::string_view why) {
  asio::error_code ignored;
  accepted.stream.write(std::span(&why, 1), ignored);
}

}  // namespace

Front::Front(Parts parts, std::function<void()> pause_changed)
    : commands(parts.commands),
      stats(commands.all().size()),
      channels(parts.keyspace.context().rules.hash_seed),
      key_notices(parts.keyspace.context().events, channels),
      tracking(parts.keyspace, sessions, call_listeners),
      monitors(call_listeners, read_wall_micros),
      watch(parts.keyspace),
      access(parts.config.settings(), commands,
             [&log = parts.logger](std::string_view cause, std::string_view line) {
               log.outsider(cause, LogLevel::kNotice, line, kAuditBurst);
             }),
      dispatcher({.commands = commands,
                  .keyspace = parts.keyspace,
                  .stats = stats,
                  .slowlog = slowlog,
                  .facts = facts,
                  .listeners = call_listeners}),
      turns({.loop = parts.loop,
             .dispatcher = dispatcher,
             .keyspace = parts.keyspace,
             .sessions = sessions,
             .watch = watch,
             .waiting = waiting,
             .settings = parts.config.settings(),
             .facts = facts,
             .turn = parts.turn,
             .log = [&log = parts.logger](std::string_view cause, LogLevel level,
                                          std::string_view line) { log.outsider(cause, level, line); }}),
      wait_clock(parts.loop, waiting),
      listeners(
          parts.loop, [this](Accepted accepted) { accept(std::move(accepted)); },
          [this](const std::string& why) {
            parts_.logger.outsider("connections that cannot be taken", LogLevel::kWarning,
                                   fmt::format("Accepting client connection: accept: {}", why));
          }),
      tls(Tls::of(parts.loop.get_executor())),
      parts_(parts),
      pause_changed_(std::move(pause_changed)),
      pause_timer_(parts.loop) {
  turns.tell_of_closing(*this);
  tls.on_link_failed = [&log = parts.logger](std::string_view peer, std::string_view why) {
    log.outsider("TLS links to other servers that fail", LogLevel::kWarning,
                 fmt::format("No TLS link with {}: {}", peer, why));
  };
}

void Front::on_closed(Session& session) {
  channels.forget(session);
  tracking.stop(session);
  monitors.forget(session);
}

std::size_t Front::bus_links() const {
  return parts_.role.is_in_cluster() ? parts_.role.cluster().link_count() : 0;
}

Result<void> Front::listen() {
  const Settings& settings = parts_.config.settings();
  if (auto usable = check_listen_settings(settings); !usable) return usable;
  listeners.set_mark(settings.socket_mark_id);
  if (auto result = listen_as(settings); !result) {
    parts_.logger.warning("Warning: " + result.error().message());
    const std::uint16_t port = listeners.failed_port();
    return Error(fmt::format("Failed listening on port {} ({}), aborting.", port,
                             port == settings.port ? "TCP" : "TLS"));
  }
  if (settings.unixsocket.empty()) return {};
  return listeners.listen_unix(settings.unixsocket, settings.unixsocketperm, settings.tcp_backlog);
}

Result<void> Front::listen_as(const Settings& settings) {
  if (auto apart = check_distinct_ports(settings); !apart) return apart;
  return listeners.listen_tcp(settings.bind, {settings.port, settings.tls_port}, settings.tcp_backlog);
}

void Front::stop_listening() {
  listeners.close();
  has_stopped_ = true;
}

Result<void> Front::listen_anew(const Settings& before) {
  auto result = listen_as(parts_.config.settings());
  if (result) return result;
  (void)listen_as(before);
  parts_.logger.warning("Warning: " + result.error().message());
  return result;
}

void Front::apply_settings() {
  const Settings& settings = parts_.config.settings();
  // A threshold that is longer than the tick counter can tell is never met.
  const auto ticks_of = [&](double micros) {
    const double ticks = micros * facts.ticks_per_micro;
    return ticks < 0x1p63 ? static_cast<std::uint64_t>(ticks) : UINT64_MAX;
  };
  const auto slow = settings.slowlog_log_slower_than.count();
  facts.slow_ticks = slow < 0 ? UINT64_MAX : ticks_of(static_cast<double>(slow));
  slowlog.set_limit(settings.slowlog_max_len);
  const milliseconds threshold{settings.latency_monitor_threshold};
  stats.events.set_threshold(threshold);
  const double micros = std::chrono::duration<double, std::micro>(threshold).count();
  facts.event_ticks = threshold.count() == 0 ? UINT64_MAX : ticks_of(micros);
  turns.net().on_read = nullptr;
  if (threshold.count() != 0 && settings.tls_port != 0) {
    turns.net().on_read = [this](nanoseconds took) {
      stats.events.add("tls-read", std::chrono::duration_cast<microseconds>(took), facts.now.wall);
    };
  }
  listeners.set_keepalive(settings.tcp_keepalive);
  key_notices.set(settings.notify_keyspace_events);
  tracking.set_limit(settings.tracking_table_max_keys);
  turns.memory().set_limit(client_memory_limit(settings));
}

void Front::on_cron(MonoTime now) {
  rates_.operations.sample(stats.total_calls(), now);
  rates_.input.sample(turns.net().bytes_in, now);
  rates_.output.sample(turns.net().bytes_out, now);
  turns.check_limits(now);
  tracking.forget_some();
}

void Front::accept(Accepted accepted) {
  const Settings& settings = parts_.config.settings();
  if (accepted.unix_socket || accepted.port != settings.tls_port) [[likely]]
    return admit(std::move(accepted));
  // A full server also completes the handshake, so that `admit` can tell the client why it is refused.
  const std::size_t places =
      settings.maxclients - std::min<std::size_t>(settings.maxclients, turns.count() + bus_links());
  const auto caller = std::make_shared<Accepted>(std::move(accepted));
  tls.shake_hands(Tls::Lane::kClients, std::move(caller->stream),
                  {.proof = proof_of(settings.tls_auth_clients),
                   .may_be_plain = settings.port == settings.tls_port,
                   .most_waiting = std::clamp(places, kFewestHandshakes, kMostHandshakes)},
                  [this, caller](Shaken shaken) {
                    if (!shaken.why.empty()) {
                      parts_.logger.outsider(
                          "TLS handshakes that fail", LogLevel::kWarning,
                          fmt::format("Error accepting a client connection: {} (addr={} laddr={})",
                                      shaken.why, caller->address, caller->local_address));
                    }
                    // The port may have been closed to plain clients meanwhile.
                    const bool is_wanted = !shaken.stream.is_plain() || caller->port == parts_.config->port;
                    if (!shaken.stream.is_open() || !is_wanted || has_stopped_) return;
                    caller->stream = std::move(shaken.stream);
                    admit(std::move(*caller));
                  });
}

void Front::admit(Accepted accepted) {
  const Settings& settings = parts_.config.settings();
  if (judge_room(turns.count(), bus_links(), settings.maxclients, accepted.local) != RoomVerdict::kRoom) {
    ++connections_rejected_;
    refuse(accepted, parts_.role.is_in_cluster() ? kTooManyWithCluster : kTooManyClients);
    return;
  }
  if (access.refuses_strangers() && !accepted.local) {
    ++connections_rejected_;
    ++strangers_refused_;
    refuse(accepted, kProtectedMode);
    return;
  }
  ++connections_received_;
  Client& client = turns.adopt(std::move(accepted.stream));
  Session& session = client.session;
  session.address = std::move(accepted.address);
  session.local_address = std::move(accepted.local_address);
  session.local = accepted.local;
  session.unix_socket = accepted.unix_socket;
  session.uses_tls = !client.connection.is_plain();
  session.descriptor = client.connection.shown_number();
  session.created = session.last_active = read_boot_clock();
  access.admit(session);
  turns.start(client);
}

bool Front::has_room() const {
  return judge_room(turns.count(), bus_links(), parts_.config->maxclients, false) == RoomVerdict::kRoom;
}

void Front::close_session(Session& session, bool after_replies) { session.peer()->close(after_replies); }

void Front::pause_clients(PauseKind kind, MonoTime until) {
  if (kind == PauseKind::kNone) {
    end_pause();
    return;
  }
  // A longer or stricter pause is not cut short by another one.
  pause_ = std::max(pause_, kind);
  facts.pause_until = std::max(facts.pause_until, until);
  pause_changed_();
  pause_timer_.expires_after(facts.pause_until - read_boot_clock());
  pause_timer_.async_wait([this](const asio::error_code& error) {
    if (!error) end_pause();
  });
}

void Front::end_pause() {
  pause_timer_.cancel();
  pause_ = PauseKind::kNone;
  facts.pause_until = {};
  pause_changed_();
  resume_later(SuspendReason::kPaused);
}

void Front::resume_later(SuspendReason reason) {
  asio::post(parts_.loop, [this, reason] { turns.resume(reason); });
}

void Front::serve_key_waits_later() {
  if (!waiting.keys().has_ready()) [[likely]]
    return;
  asio::post(parts_.loop, [this] { turns.serve_waiting(); });
}

void Front::fill(InfoFacts& to) {
  const ClientNet& net = turns.net();
  to.connections_received = connections_received_;
  to.connections_rejected = connections_rejected_;
  const Tls::Figures handshakes = tls.figures();
  to.handshakes_waiting = handshakes.waiting;
  to.handshakes_made = handshakes.made;
  to.handshakes_failed = handshakes.failed;
  to.net_input_bytes = net.bytes_in;
  to.net_output_bytes = net.bytes_out;
  to.reads = net.reads;
  to.writes = net.writes;
  to.ops_per_second = rates_.operations.per_second();
  to.input_kbps = rates_.input.per_second() / 1024;
  to.output_kbps = rates_.output.per_second() / 1024;
  to.client_query_buffer_limit_disconnections = turns.query_limit_disconnections();
  to.client_output_buffer_limit_disconnections = turns.outputs().disconnections();
  to.evicted_clients = turns.memory().evicted();
}

void Front::reset_statistics() {
  ClientNet& net = turns.net();
  net.bytes_in = net.bytes_out = net.reads = net.writes = 0;
  rates_ = {};
  connections_received_ = connections_rejected_ = strangers_refused_ = 0;
  turns.reset_statistics();
  tls.reset_statistics();
}

}  // namespace skein
