#include "client_acceptor.h"

#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/config/config.h>
#include <skein/net/tls.h>
#include <skein/resp/reply_errors.h>
#include <skein/server/clients/client_room.h>
#include <skein/server/clients/client_turns.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/log/log.h>
#include <skein/services/info_facts.h>
#include <skein/session/access.h>

#include "listen_settings.h"
#include "roles/role.h"

namespace skein {

namespace {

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

// Pending TLS handshakes may use the connections that maxclients leaves free, within these bounds.
constexpr std::size_t kMinHandshakes = 8;
constexpr std::size_t kMaxHandshakes = 4096;
constexpr std::size_t kReserveForReplicas = 8;

ClientAuth proof_of(TlsAuthClients setting) {
  return setting == TlsAuthClients::kYes        ? ClientAuth::kRequired
         : setting == TlsAuthClients::kOptional ? ClientAuth::kOptional
                                                : ClientAuth::kNone;
}

CertificateField field_of(TlsUserField setting) {
  return setting == TlsUserField::kCommonName ? CertificateField::kCommonName
         : setting == TlsUserField::kUri      ? CertificateField::kUri
                                              : CertificateField::kNone;
}

void refuse(Accepted& accepted, std::string_view why) {
  asio::error_code ignored;
  accepted.stream.write(std::span(&why, 1), ignored);
}

}  // namespace

ClientAcceptor::ClientAcceptor(Parts parts)
    : parts_(parts),
      listeners_(
          parts.loop, [this](Accepted accepted) { accept(std::move(accepted)); },
          [this](const std::string& why) {
            failed_at_ = read_boot_clock();
            parts_.log.rate_limited("failures to accept a connection", LogLevel::kWarning,
                                    fmt::format("Accepting client connection: accept: {}", why));
          }) {}

std::size_t ClientAcceptor::bus_links() const {
  return parts_.role.is_on_bus() ? parts_.role.cluster().link_count() : 0;
}

Result<void> ClientAcceptor::listen() {
  const Settings& settings = parts_.config.settings();
  if (auto usable = check_listen_settings(settings); !usable) return usable;
  has_stopped_ = false;
  listeners_.set_mark(settings.socket_mark_id);
  if (auto result = listen_as(settings); !result) {
    parts_.log.warning("Warning: " + result.error().message());
    const std::uint16_t port = listeners_.failed_port();
    return Error(fmt::format("Failed listening on port {} ({}), aborting.", port,
                             port == settings.port       ? "TCP"
                             : port == settings.tls_port ? "TLS"
                                                         : "discovery"));
  }
  if (settings.unixsocket.empty()) return {};
  return listeners_.listen_unix(settings.unixsocket, settings.unixsocketperm, settings.tcp_backlog);
}

Result<void> ClientAcceptor::listen_as(const Settings& settings) {
  if (auto apart = check_distinct_ports(settings); !apart) return apart;
  return listeners_.listen_tcp(settings.bind,
                               {settings.port, settings.tls_port, settings.group_discovery_port},
                               settings.tcp_backlog);
}

void ClientAcceptor::stop_listening() {
  listeners_.close();
  has_stopped_ = true;
}

Result<void> ClientAcceptor::reopen_ports(const Settings& before) {
  auto result = listen_as(parts_.config.settings());
  if (result) return result;
  (void)listen_as(before);
  parts_.log.warning("Warning: " + result.error().message());
  return result;
}

// The listeners retry while a connection is waiting, so an old failure means that none is.
bool ClientAcceptor::is_failing() const { return failed_at_ && read_boot_clock() - *failed_at_ < seconds{2}; }

// A replica cannot be told from a client until it has sent PSYNC. Clients cannot hold on to the reserve,
// because it is cleared whenever it is full.
bool ClientAcceptor::take_reserve() {
  if (!parts_.role.is_in_cluster() || !parts_.role.cluster().node().sync.awaits_replica()) return false;
  if (reserve_used_++ % kReserveForReplicas == 0)
    parts_.turns.close_clients([](const Session& session) { return session.is_over_limit(); });
  return true;
}

void ClientAcceptor::accept(Accepted accepted) {
  failed_at_.reset();
  const Settings& settings = parts_.config.settings();
  // A connection to a discovery port that has just been closed must not become a client of the data port.
  const bool is_discovery = settings.has_group_name() && !accepted.unix_socket &&
                            accepted.port != settings.port && accepted.port != settings.tls_port;
  // While the data port takes both kinds of clients, so does the discovery port.
  const bool is_shared = settings.tls_port != 0 && settings.port == settings.tls_port;
  const bool uses_tls = is_discovery ? settings.tls_replication || is_shared
                                     : !accepted.unix_socket && accepted.port == settings.tls_port;
  if (!uses_tls) [[likely]]
    return admit(std::move(accepted), is_discovery);
  // A full server also completes the handshake, so that `admit` can tell the client why it is refused.
  const std::size_t places =
      settings.maxclients - std::min<std::size_t>(settings.maxclients, parts_.turns.count() + bus_links());
  const auto caller = std::make_shared<Accepted>(std::move(accepted));
  parts_.tls.shake_hands(
      Tls::Lane::kClients, std::move(caller->stream),
      {.proof = proof_of(settings.tls_auth_clients),
       .may_be_plain = is_shared,
       .most_waiting = std::clamp(places, kMinHandshakes, kMaxHandshakes),
       .name_field = field_of(settings.tls_auth_clients_user)},
      [this, caller, is_discovery](HandshakeResult shaken) {
        if (!shaken.why.empty()) {
          parts_.log.rate_limited("failed TLS handshakes", LogLevel::kWarning,
                                  fmt::format("Error accepting a client connection: {} (addr={} laddr={})",
                                              shaken.why, caller->address, caller->local_address));
        }
        // The port may have been closed to plain clients meanwhile.
        const bool is_wanted =
            !shaken.stream.is_plain() ||
            (is_discovery ? parts_.config->port != 0 : caller->port == parts_.config->port);
        if (!shaken.stream.is_open() || !is_wanted || has_stopped_) return;
        caller->stream = std::move(shaken.stream);
        admit(std::move(*caller), is_discovery, shaken.peer_names);
      });
}

void ClientAcceptor::admit(Accepted accepted, bool is_discovery,
                           std::span<const std::string> certificate_names) {
  if (is_discovery && parts_.facts.discovery != DiscoveryState::kOpen) return;
  const Settings& settings = parts_.config.settings();
  const bool is_full = judge_room(parts_.turns.count(), bus_links(), settings.maxclients, accepted.local) !=
                       RoomVerdict::kRoom;
  if (is_full && (is_discovery || accepted.unix_socket || !take_reserve())) {
    ++connections_rejected_;
    refuse(accepted, parts_.role.is_in_cluster() ? std::string(kTooManyWithCluster)
                                                 : fmt::format("-{}\r\n", errors::kTooManyClients));
    return;
  }
  if (!accepted.local && parts_.access.is_protected_from(accepted.address)) {
    ++connections_rejected_;
    if (++protected_refusals_ == 1 && settings.admits_private_addresses) {
      parts_.log.warning(fmt::format(
          "Refused the client {}, because it has a public address and no password is set. Set SKEIN_PASSWORD, or pass --protected-mode no if only trusted hosts can reach this port",
          accepted.address));
    }
    refuse(accepted, kProtectedMode);
    return;
  }
  ++connections_received_;
  Client& client = parts_.turns.adopt(std::move(accepted.stream));
  Session& session = client.session;
  session.address = std::move(accepted.address);
  session.local_address = std::move(accepted.local_address);
  session.local = accepted.local;
  session.unix_socket = accepted.unix_socket;
  session.uses_tls = !client.connection.is_plain();
  session.descriptor = client.connection.shown_number();
  session.created = session.last_active = read_boot_clock();
  session.shut(gate::kDiscovery, is_discovery);
  session.shut(gate::kOverLimit, is_full);
  parts_.access.admit(session);
  if (!certificate_names.empty())
    parts_.access.log_in_by_certificate(session, certificate_names, read_clocks());
  parts_.turns.start(client);
}

bool ClientAcceptor::has_capacity() const {
  return judge_room(parts_.turns.count(), bus_links(), parts_.config->maxclients, false) ==
         RoomVerdict::kRoom;
}

void ClientAcceptor::fill(InfoFacts& to) {
  to.connections_received = connections_received_;
  to.connections_rejected = connections_rejected_;
  const Tls::Stats handshakes = parts_.tls.stats();
  to.handshakes_waiting = handshakes.waiting;
  to.handshakes_made = handshakes.made;
  to.handshakes_failed = handshakes.failed;
}

void ClientAcceptor::reset_statistics() {
  connections_received_ = connections_rejected_ = protected_refusals_ = 0;
  parts_.tls.reset_statistics();
}

}  // namespace skein
