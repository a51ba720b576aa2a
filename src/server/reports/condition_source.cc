#include "condition_source.h"

#include <algorithm>

#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/base/memory.h>
#include <skein/command/node_facts.h>
#include <skein/config/config.h>
#include <skein/keyspace/keyspace.h>
#include <skein/server/append_only/append_only.h>
#include <skein/server/clients/gate_mask.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/replication/replication.h>
#include <skein/server/restore_marker.h>
#include <skein/server/sentinel/sentinel_handover.h>
#include <skein/server/snapshots/loading.h>
#include <skein/server/snapshots/snapshots.h>
#include <skein/services/long_calls.h>
#include <skein/session/access.h>

#include "keyspace/active_defrag.h"
#include "keyspace/memory_limit.h"
#include "life/role.h"
#include "life/shutdown_state.h"
#include "ports/certificates.h"
#include "ports/client_acceptor.h"
#include "process_info.h"

namespace skein {

namespace {

// DOCTOR reports a failed shutdown for this long, which gives the operator enough time to notice it.
constexpr std::chrono::hours kReportRefusalFor{1};

milliseconds non_negative_ms(nanoseconds span) {
  return std::max(std::chrono::duration_cast<milliseconds>(span), milliseconds{0});
}

}  // namespace

NodeCondition ConditionSource::condition() {
  NodeCondition node;
  node.port = parts_.config->main_port();
  node.is_replica = parts_.role.is_replica();
  node.in_cluster = parts_.role.is_in_cluster();
  fill_persistence(node);
  fill_clients(node);
  fill_replication(node);
  fill_encryption(node);
  return node;
}

void ConditionSource::fill_persistence(NodeCondition& node) {
  node.folder = parts_.config->dir;
  const PersistenceFacts files = parts_.snapshots.persistence_facts();
  const AofStatus append_only = parts_.append_only.append_only_facts();
  node.aof_error = append_only.trouble;
  node.aof_unwritten_bytes = append_only.unwritten_told;
  node.kept_copies = files.kept;
  node.kept_copies.insert(node.kept_copies.end(), append_only.kept.begin(), append_only.kept.end());
  if (const Database& db = parts_.keyspace.db(0); db.peek(db.ref(backup::kRestoreMarker)) != nullptr)
    node.restore_marker = backup::kRestoreMarker;
  node.last_snapshot_failed = !files.last_background_ok;
  node.refuses_for_snapshots = parts_.snapshots.refuses_writes();
  node.cluster_state_unsaved = parts_.role.is_in_cluster() && !parts_.role.cluster().is_saved();
  if (const Fragmentation& memory = parts_.defrag.fragmentation();
      should_suggest_defrag(parts_.config.settings(), memory))
    node.fragmentation = {.allocated = memory.allocated, .wasted = memory.wasted};
  if (!parts_.memory_limit.refuses()) return;
  node.memory_shortage = {.used = allocated_bytes(),
                          .limit = parts_.config->maxmemory,
                          .policy = parts_.config.text("maxmemory-policy").value_or("")};
}

void ConditionSource::fill_clients(NodeCondition& node) {
  const MonoTime now = read_boot_clock();
  if (parts_.loading.shuts_gate()) {
    const PersistenceFacts files = parts_.snapshots.persistence_facts();
    const std::uint64_t total = std::max<std::uint64_t>(files.loading_total_bytes, 1);
    node.loading_percent = static_cast<int>(std::min(100 * files.loading_loaded_bytes / total, 100UL));
  }
  if (const bool of_all = parts_.gates.holds(GateCause::kAllPaused);
      of_all || parts_.gates.holds(GateCause::kWritesPaused)) {
    node.pause = {.of_all = of_all, .left = non_negative_ms(parts_.facts.pause_until - now)};
  }
  if (const LongWork* work = parts_.long_calls.work()) {
    node.script = {.name = std::string(work->name),
                   .client = work->call.session.address,
                   .runs_for = non_negative_ms(now - work->call.now.mono),
                   .kill_command = std::string(work->kill_command()),
                   .has_written = work->has_written,
                   .refuses = !parts_.facts.busy_refusal.empty()};
  }
  if (const IoThreadPlan& threads = parts_.process.io_threads; threads.is_capped())
    node.capped_io_threads = {.configured = threads.configured, .cores = threads.threads};
  node.is_failing_over = parts_.replication.is_failing_over();
  if (!parts_.acceptor.has_capacity()) node.max_clients = parts_.config->maxclients;
  if (parts_.access.refuses_strangers()) node.strangers_refused = parts_.acceptor.protected_refusals();
  node.is_requirepass_unused =
      overrules_requirepass(*parts_.access.users().default_user(), parts_.config.settings());
  if (parts_.stopping.ending.is_under_way())
    node.shutdown_in = non_negative_ms(parts_.stopping.ending.deadline() - now);
  if (parts_.stopping.refused_at && now - *parts_.stopping.refused_at < kReportRefusalFor)
    node.shutdown_refused_ago = non_negative_ms(now - *parts_.stopping.refused_at);
  node.shutdown_was_unsafe = parts_.stopping.was_unsafe;
}

void ConditionSource::fill_encryption(NodeCondition& node) const {
  const Settings& settings = parts_.config.settings();
  if (parts_.role.is_in_cluster()) {
    const ClusterRunner& cluster = parts_.role.cluster();
    node.bus_secret = cluster.secret_condition();
    cluster.note_links(node);
  }
  const TlsContext* const context = parts_.certificates.context();
  if (context == nullptr) return;
  const auto note = [&, now = read_wall_clock()](const CertificateInfo& certificate) {
    node.certificates.push_back({certificate.file, std::chrono::ceil<seconds>(certificate.valid_from - now),
                                 std::chrono::floor<seconds>(certificate.valid_until - now)});
  };
  note(context->server_certificate());
  note(context->client_certificate());
  if (const auto& authority = context->authority()) note(*authority);
  if (!context->client_certificate().may_call && (settings.tls_cluster || settings.tls_replication))
    node.server_only_certificate = context->client_certificate().file;
  node.tls_reload_error = parts_.certificates.error();
}

void ConditionSource::fill_replication(NodeCondition& node) {
  const Now now = parts_.facts.now;
  const ReplicationFacts facts = parts_.replication.replication_facts();
  node.replicas = facts.replicas.size();
  // If no maximum lag is configured, every connected replica counts as in sync.
  node.replicas_in_sync = parts_.replication.replicas_in_sync(now).value_or(node.replicas);
  if (const auto& until = parts_.sentinels.write_fence().refuses_until())
    node.resigned_for = non_negative_ms(*until - now.mono);
  if (const PeerAge found = parts_.config->oldest_peer_found; found != PeerAge::kCurrent) {
    node.lowered_peer = {.version = std::string(name_of(found)),
                         .by = facts.oldest_peer_lowered_by,
                         .is_connected = parts_.facts.oldest_replica >= found};
  }
  if (facts.refusal)
    node.refused_replica = {facts.refusal->replica, facts.refusal->reason, facts.refusal->cure};
  node.replicas_syncing = parts_.replication.replicas_syncing();
  if (!node.is_replica && !parts_.replication.has_enough_replicas(now))
    node.replicas_wanted = static_cast<std::uint64_t>(parts_.config->min_replicas_to_write);
  if (!node.is_replica || !facts.primary) return;
  node.lacking_writes = facts.primary->lacking_writes;
  if (parts_.replication.is_link_up()) return;
  node.lost_primary = {.address = fmt::format("{}:{}", facts.primary->host, facts.primary->port),
                       .down_seconds = facts.primary->link_down_seconds,
                       .trouble = parts_.replication.sync_trouble(),
                       .is_copying = parts_.replication.is_awaiting_data(),
                       .refuses_reads = !parts_.config->replica_serve_stale_data};
}

}  // namespace skein
