// Collects port, connection, traffic and TLS statistics for INFO and DOCTOR.
#include <skein/acl/shared_users.h>
#include <skein/base/concat.h>
#include <skein/config/config.h>
#include <skein/net/loop_stats.h>
#include <skein/server/clients/client_turns.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/migrations/migrations.h>
#include <skein/session/access.h>

#include "ports/certificates.h"
#include "ports/client_acceptor.h"
#include "reports.h"
#include "roles/role.h"

#include "ports/listen_settings.h"

namespace skein {

void NetworkReport::sample(std::uint64_t total_calls, MonoTime now) {
  rates_.operations.sample(total_calls, now);
  rates_.input.sample(parts_.turns.net().bytes_in, now);
  rates_.output.sample(parts_.turns.net().bytes_out, now);
  const LoopStats& loop = loop_stats(parts_.turns.net().loop());
  rates_.loop_cycles.sample(loop.cycles, now);
  rates_.loop_busy_ticks.sample(loop.busy_ticks, now);
}

void NetworkReport::fill_listeners(InfoFacts& facts) const {
  const Settings& settings = parts_.config.settings();
  for (const auto& address : parts_.acceptor.listeners().tcp_addresses()) {
    if (settings.port != 0 || settings.tls_port == 0)
      facts.listeners.push_back(concat({"name=tcp,bind=", address, ",port=", settings.port}));
    if (settings.tls_port != 0)
      facts.listeners.push_back(concat({"name=tls,bind=", address, ",port=", settings.tls_port}));
  }
  if (!settings.unixsocket.empty())
    facts.listeners.push_back(concat({"name=unix,bind=", settings.unixsocket}));
}

void NetworkReport::fill(InfoFacts& facts, unsigned wanted) const {
  if ((wanted & info_part::kServer) != 0) {
    fill_listeners(facts);
    facts.uses_io_uring = parts_.turns.net().uses_io_uring();
  }
  // All three sections have fields about the I/O threads.
  if ((wanted & (info_part::kServer | info_part::kStats | info_part::kCpu)) != 0) fill_traffic(facts);
  if (parts_.role.is_on_bus()) {
    facts.cluster_connections = parts_.role.cluster().link_count();
    if ((wanted & info_part::kMemory) != 0)
      facts.cluster_links_memory = parts_.role.cluster().figures().links_memory;
    const Bus& bus = parts_.role.cluster().bus();
    if (!bus.secrets().empty()) facts.bus_secret = {bus.signers().size(), bus.packets_refused()};
  }
  const TlsContext* const context = parts_.certificates.context();
  if (context == nullptr) return;
  const auto note = [&, now = read_wall_clock()](std::string_view use, const CertificateInfo& certificate) {
    const seconds left = std::chrono::floor<seconds>(certificate.valid_until - now);
    facts.certificates.push_back({use, certificate.serial, std::max<std::int64_t>(left.count(), 0)});
  };
  note("server", context->server_certificate());
  note("client", context->client_certificate());
  if (const auto& authority = context->ca_certificate()) note("ca", *authority);
}

void NetworkReport::fill_traffic(InfoFacts& facts) const {
  parts_.acceptor.fill(facts);
  const ClientNet& net = parts_.turns.net();
  facts.net_input_bytes = net.bytes_in;
  facts.net_output_bytes = net.bytes_out;
  facts.reads = net.reads;
  facts.writes = net.writes;
  if (const IoThreads* const threads = parts_.turns.io_threads()) {
    for (const IoThreads::Figures& thread : threads->figures()) {
      facts.io_threads.push_back({thread.connections, thread.reads, thread.writes,
                                  std::chrono::duration<double>(thread.cpu).count()});
    }
  }
  const LoopStats& loop = loop_stats(parts_.turns.net().loop());
  facts.loop_cycles = loop.cycles;
  facts.loop_busy_ticks = loop.busy_ticks;
  facts.loop_cycles_per_second = rates_.loop_cycles.per_second();
  facts.loop_busy_ticks_per_second = rates_.loop_busy_ticks.per_second();
  facts.ops_per_second = rates_.operations.per_second();
  facts.input_kbps = rates_.input.per_second() / 1024;
  facts.output_kbps = rates_.output.per_second() / 1024;
  facts.client_query_buffer_limit_disconnections = parts_.turns.query_limit_disconnections();
  facts.client_output_buffer_limit_disconnections = parts_.turns.outputs().disconnections();
  facts.evicted_clients = parts_.turns.memory().evicted();
  facts.migrate_cached_sockets = parts_.migrations.cached_connections();
}

void NetworkReport::fill(NodeCondition& node) const {
  node.port = parts_.config->main_port();
  if (!parts_.acceptor.has_capacity()) node.max_clients = parts_.config->maxclients;
  if (parts_.access.is_protected_mode_active())
    node.protected_mode_refusals = parts_.acceptor.protected_refusals();
  node.is_requirepass_unused =
      !is_shared_user(parts_.config.settings(), kDefaultUserName) &&
      overrules_requirepass(*parts_.access.users().default_user(), parts_.config.settings());
  const Settings& settings = parts_.config.settings();
  if (parts_.role.is_on_bus()) {
    const ClusterRunner& cluster = parts_.role.cluster();
    node.bus_secret = cluster.secret_condition();
    if (!settings.tls_cluster && parts_.access.asks_for_password() && !binds_only_loopback(settings))
      node.open_bus = cluster.open_bus_condition();
    node.is_bound_away_from_seeds = is_bound_away_from_seeds(settings);
    cluster.note_links(node);
    node.is_shared = cluster.shared_names();
  }
  const TlsContext* const context = parts_.certificates.context();
  if (context == nullptr) return;
  const auto note = [&, now = read_wall_clock()](const CertificateInfo& certificate) {
    node.certificates.push_back({certificate.file, std::chrono::ceil<seconds>(certificate.valid_from - now),
                                 std::chrono::floor<seconds>(certificate.valid_until - now)});
  };
  note(context->server_certificate());
  note(context->client_certificate());
  if (const auto& authority = context->ca_certificate()) note(*authority);
  if (!context->client_certificate().is_valid_for_clients &&
      (settings.tls_cluster || settings.tls_replication))
    node.server_only_certificate = context->client_certificate().file;
  node.tls_reload_error = parts_.certificates.error();
}

void NetworkReport::reset_statistics() {
  ClientNet& net = parts_.turns.net();
  net.bytes_in = net.bytes_out = net.reads = net.writes = 0;
  loop_stats(net.loop()) = {};
  rates_ = {};
  parts_.turns.reset_statistics();
  parts_.acceptor.reset_statistics();
}

}  // namespace skein
