// INFO's sections about work done: statistics and persistence.
#include <algorithm>

#include "info.h"

#include <skein/base/copy_kind.h>
#include <skein/command/node_facts.h>
#include <skein/config/config.h>
#include <skein/pubsub/channels.h>
#include <skein/pubsub/tracking.h>
#include <skein/scripting/scripts.h>
#include <skein/services/append_only_actions.h>
#include <skein/services/replication_actions.h>
#include <skein/services/snapshot_actions.h>
#include <skein/session/access.h>
#include <skein/stats/command_stats.h>

namespace skein {

namespace {

// Where no size is known (a full sync without a file) the memory it took at its origin has to do.
void write_loading(const PersistenceFacts& facts, std::int64_t now, InfoText& to) {
  to.field("loading_start_time", facts.loading_since);
  to.field("loading_total_bytes", facts.loading_total_bytes);
  to.field("loading_rdb_used_mem", facts.loading_rdb_used_memory);
  to.field("loading_loaded_bytes", facts.loading_loaded_bytes);
  const bool known = facts.loading_total_bytes > 0;
  const auto total = static_cast<double>(known ? facts.loading_total_bytes : facts.loading_rdb_used_memory);
  const auto loaded = static_cast<double>(facts.loading_loaded_bytes);
  double percent = total > 0 ? loaded / total * 100 : 0;
  if (!known) percent = std::min(percent, 99.99);
  const double remaining = total > 0 ? std::max(known ? 0.0 : 1.0, total - loaded) : 1;
  const std::int64_t elapsed = now - facts.loading_since;
  to.decimals("loading_loaded_perc", percent);
  to.field("loading_eta_seconds",
           elapsed <= 0 ? 1
                        : static_cast<std::int64_t>(static_cast<double>(elapsed) * remaining / (loaded + 1)));
}

std::string_view describe_shortage(SnapshotShortage shortage) {
  if (shortage == SnapshotShortage::kSlowsWrites) return "slowing writes. Raise the container's memory limit";
  return shortage == SnapshotShortage::kStalled ? "cancelled after a stall. Check the disk or the peer"
                                                : "cancelled. Raise the container's memory limit";
}

void write_append_only(const PersistenceFacts& snapshots, const AofStatus& facts, InfoText& to) {
  to.field("aof_enabled", facts.on, gauge("redis_aof_enabled"));
  to.field("aof_rewrite_in_progress", snapshots.rewriting || facts.is_rewriting_without_snapshot,
           gauge("redis_aof_rewrite_in_progress"));
  to.field("aof_rewrite_scheduled", facts.rewrite_scheduled, gauge("redis_aof_rewrite_scheduled"));
  to.field("aof_last_rewrite_time_sec", snapshots.last_rewrite_seconds,
           gauge("redis_aof_last_rewrite_duration_seconds"));
  to.field("aof_current_rewrite_time_sec", snapshots.rewriting_seconds,
           gauge("redis_aof_current_rewrite_duration_seconds"));
  to.status("aof_last_bgrewrite_status",
            snapshots.last_rewrite_ok && facts.rewrites_failed_in_a_row == 0 ? "ok" : "err",
            gauge("redis_aof_last_bgrewrite_status"));
  to.field("aof_rewrites", snapshots.rewrites);
  to.field("aof_rewrites_consecutive_failures", facts.rewrites_failed_in_a_row);
  to.status("aof_last_write_status", facts.trouble.empty() ? "ok" : "err",
            gauge("redis_aof_last_write_status"));
  to.field("aof_last_cow_size", snapshots.last_rewrite_memory, gauge("redis_aof_last_cow_size_bytes"));
  to.zeros({"module_fork_in_progress", "module_fork_last_cow_size"});
  if (!facts.on) return;
  to.field("aof_current_size", facts.size, gauge("redis_aof_current_size_bytes"));
  to.field("aof_base_size", facts.base_size, gauge("redis_aof_base_size_bytes"));
  to.field("aof_pending_rewrite", facts.rewrite_scheduled, gauge("redis_aof_pending_rewrite"));
  to.field("aof_buffer_length", facts.waiting, gauge("redis_aof_buffer_length"));
  to.field("aof_unwritten_acknowledged_bytes", facts.unwritten_acked,
           gauge("skein_aof_unwritten_acknowledged_bytes"));
  to.field("aof_pending_bio_fsync", facts.syncing, gauge("redis_aof_pending_bio_fsync"));
  to.field("aof_delayed_fsync", facts.delayed, counter("redis_aof_delayed_fsync"));
  to.field("aof_slow_syncs", facts.slow_syncs, counter("skein_aof_slow_syncs_total"));
  if (facts.rewrite_awaits_peer) to.field("aof_rewrite_awaits_peer", true);
  if (snapshots.save_awaits_peer) to.field("rdb_save_awaits_peer", true);
}

void write_event_loop(const InfoSource& from, InfoText& to) {
  const InfoFacts& facts = from.facts;
  const auto micros = [&](auto ticks) {
    return static_cast<std::uint64_t>(static_cast<double>(ticks) / from.services.facts.ticks_per_micro);
  };
  to.field("eventloop_cycles", facts.loop_cycles, counter("redis_eventloop_cycles_total"));
  to.field("eventloop_duration_sum", micros(facts.loop_busy_ticks),
           counter("redis_eventloop_duration_sum_usec_total"),
           counter("skein_eventloop_busy_seconds_total", Metric::Unit::kMicroseconds));
  to.field("eventloop_duration_cmd_sum", micros(from.services.stats.total_ticks()),
           counter("redis_eventloop_duration_cmd_sum_usec_total"));
  to.field("instantaneous_eventloop_cycles_per_sec", static_cast<std::uint64_t>(facts.loop_cycles_per_second),
           gauge("redis_instantaneous_eventloop_cycles_per_second"));
  to.field("instantaneous_eventloop_duration_usec",
           micros(facts.loop_busy_ticks_per_second / std::max(facts.loop_cycles_per_second, 1.0)),
           gauge("redis_instantaneous_eventloop_duration_usec"));
}

}  // namespace

void write_persistence_section(const InfoSource& from, InfoText& to) {
  const PersistenceFacts facts = from.services.snapshots.persistence_facts();
  to.field("loading", facts.loading, gauge("redis_loading_dump_file"));
  to.field("async_loading", facts.loading_beside, gauge("redis_async_loading"));
  to.field("current_cow_peak", facts.memory_peak);
  to.field("current_cow_size", facts.memory_now);
  to.field("current_cow_size_age", 0);
  to.decimals("current_fork_perc", facts.percent_done);
  to.field("current_save_keys_processed", facts.keys_processed);
  to.field("current_save_keys_total", facts.keys_total);
  to.field("rdb_changes_since_last_save", from.keyspace.context().unsaved.count(),
           gauge("redis_rdb_changes_since_last_save"));
  to.field("rdb_bgsave_in_progress", facts.saving, gauge("redis_rdb_bgsave_in_progress"));
  to.field("rdb_last_save_time", facts.last_save_unix, gauge("redis_rdb_last_save_timestamp_seconds"));
  to.status("rdb_last_bgsave_status", facts.last_background_ok ? "ok" : "err",
            gauge("redis_rdb_last_bgsave_status"));
  to.field("rdb_last_bgsave_time_sec", facts.last_background_seconds,
           gauge("redis_rdb_last_bgsave_duration_seconds"));
  to.field("rdb_current_bgsave_time_sec", facts.saving_seconds,
           gauge("redis_rdb_current_bgsave_duration_seconds"));
  to.field("rdb_saves", facts.saves, counter("redis_rdb_saves_total"));
  to.field("rdb_last_cow_size", facts.last_save_memory, gauge("redis_rdb_last_cow_size_bytes"));
  to.field("rdb_last_load_keys_expired", facts.last_load_expired, gauge("redis_rdb_last_load_expired_keys"));
  to.field("rdb_last_load_keys_loaded", facts.last_load_loaded, gauge("redis_rdb_last_load_loaded_keys"));
  const AofStatus append_only = from.services.append_only.aof_status();
  std::vector<std::string> kept = facts.kept;
  kept.insert(kept.end(), append_only.kept.begin(), append_only.kept.end());
  // Tails are counted apart, because alert rules watch kept_copies.
  const std::size_t tails =
      std::erase_if(kept, [](const std::string& copy) { return kind_of_copy(copy) == CopyKind::kTail; });
  to.field("kept_copies", kept.size(), gauge("skein_kept_copies"));
  if (!kept.empty()) to.field("kept_copy", kept.back());
  if (tails > 0) to.field("kept_tails", tails);
  if (const std::string& error = from.facts.kept_copy_error; !error.empty())
    to.field("kept_copy_error", error + ". Free disk space or make the directory writable");
  if (from.facts.keeps_copy_if_demoted) to.field("keeps_copy_if_demoted", 1);
  if (from.facts.has_outdated_dataset) to.field("dataset_outdated", 1);
  if (from.facts.awaits_first_sync) to.field("awaits_first_sync", 1);
  if (!from.facts.crash_recovery.empty()) to.field("crash_recovery", from.facts.crash_recovery);
  if (!from.services.config->is_on_bus()) {
    const ReplicationFacts stream = from.services.replication.replication_facts();
    to.field("dataset_last_write_offset", stream.last_write.value);
    if (!stream.origin_id.is_none()) {
      to.field("dataset_origin_replid", stream.origin_id.view());
      to.field("dataset_origin_offset", stream.origin_offset.value);
    }
  }
  write_append_only(facts, append_only, to);
  if (facts.seconds_left) to.field("current_fork_eta_seconds", *facts.seconds_left);
  if (facts.shortage != SnapshotShortage::kNone)
    to.field("snapshot_memory_shortage", describe_shortage(facts.shortage));
  if (facts.loading || facts.loading_beside) write_loading(facts, from.now.wall.value / 1000, to);
}

void write_stats_section(const InfoSource& from, InfoText& to) {
  const InfoFacts& facts = from.facts;
  const KeyspaceContext& keyspace = from.keyspace.context();
  to.field("total_connections_received", facts.connections_received,
           counter("redis_connections_received_total"));
  to.field("total_commands_processed", from.services.stats.total_calls(),
           counter("redis_commands_processed_total"));
  to.field("instantaneous_ops_per_sec", static_cast<std::int64_t>(facts.ops_per_second));
  to.field("total_net_input_bytes", facts.net_input_bytes, counter("redis_net_input_bytes_total"));
  to.field("total_net_output_bytes", facts.net_output_bytes, counter("redis_net_output_bytes_total"));
  const ReplicationFacts replication = from.services.replication.replication_facts();
  to.field("total_net_repl_input_bytes", replication.net_input_bytes,
           counter("redis_net_repl_input_bytes_total"));
  to.field("total_net_repl_output_bytes", replication.net_output_bytes,
           counter("redis_net_repl_output_bytes_total"));
  to.decimals("instantaneous_input_kbps", facts.input_kbps);
  to.decimals("instantaneous_output_kbps", facts.output_kbps);
  to.decimals("instantaneous_input_repl_kbps", replication.input_kbps);
  to.decimals("instantaneous_output_repl_kbps", replication.output_kbps);
  to.field("rejected_connections", facts.connections_rejected, counter("redis_rejected_connections_total"));
  if (!facts.certificates.empty()) {
    to.field("tls_handshakes_waiting", facts.handshakes_waiting, gauge("skein_tls_handshakes_waiting"));
    to.field("tls_handshakes_made", facts.handshakes_made, counter("skein_tls_handshakes_total"));
    to.field("tls_handshakes_failed", facts.handshakes_failed, counter("skein_tls_handshakes_failed_total"));
  }
  if (facts.bus_secret) {
    to.field("cluster_secret_signers", facts.bus_secret->signers, gauge("redis_cluster_secret_signers"));
    to.field("cluster_secret_packets_refused", facts.bus_secret->packets_refused,
             counter("skein_cluster_packets_refused_total"), gauge("redis_cluster_secret_packets_refused"));
  }
  to.field("sync_full", replication.full_syncs, counter("redis_replica_resyncs_full"));
  to.field("sync_partial_ok", replication.partial_syncs, counter("redis_replica_partial_resync_accepted"));
  to.field("sync_partial_err", replication.partial_refusals, counter("redis_replica_partial_resync_denied"));
  to.field("expired_keys", keyspace.counters.expired_keys, counter("redis_expired_keys_total"));
  to.field("expired_subkeys", keyspace.counters.expired_fields, counter("redis_expired_subkeys_total"));
  to.decimals("expired_stale_perc", facts.expired_stale_percent, 2, gauge("redis_expired_stale_percentage"));
  to.field("expired_time_cap_reached_count", facts.expire_time_cap_reached,
           counter("redis_expired_time_cap_reached_total"));
  to.field("expire_cycle_cpu_milliseconds", facts.expire_cycle_cpu_ms,
           counter("redis_expire_cycle_cpu_time_seconds_total", Metric::Unit::kMilliseconds));
  to.field("evicted_keys", keyspace.counters.evicted_keys, counter("redis_evicted_keys_total"));
  to.field("evicted_clients", from.facts.evicted_clients, counter("redis_evicted_clients_total"),
           counter("skein_evicted_clients_total"));
  to.field("evicted_scripts", from.services.scripts.cache.evicted(), counter("redis_evicted_scripts_total"));
  to.field("total_eviction_exceeded_time", facts.eviction_exceeded_ms,
           counter("redis_eviction_exceeded_time_seconds_total", Metric::Unit::kMilliseconds));
  to.field("current_eviction_exceeded_time", facts.eviction_exceeded_now_ms,
           gauge("redis_current_eviction_exceeded_time_seconds", Metric::Unit::kMilliseconds));
  to.field("keyspace_hits", keyspace.counters.hits, counter("redis_keyspace_hits_total"));
  to.field("keyspace_misses", keyspace.counters.misses, counter("redis_keyspace_misses_total"));
  const Channels& channels = from.services.channels;
  to.field("pubsub_channels", channels.count(ChannelKind::kPlain), gauge("redis_pubsub_channels"));
  to.field("pubsub_patterns", channels.count(ChannelKind::kPattern), gauge("redis_pubsub_patterns"));
  to.field("pubsubshard_channels", channels.count(ChannelKind::kShard), gauge("redis_pubsubshard_channels"));
  const PersistenceFacts persistence = from.services.snapshots.persistence_facts();
  to.field("latest_fork_usec", persistence.last_start_micros,
           gauge("redis_latest_fork_seconds", Metric::Unit::kMicroseconds));
  to.field("total_forks", persistence.started);
  to.field("migrate_cached_sockets", facts.migrate_cached_sockets,
           gauge("redis_migrate_cached_sockets_total"));
  to.zeros({"slave_expires_tracked_keys"});
  to.field("active_defrag_hits", facts.defrag.hits, counter("redis_defrag_hits"));
  to.field("active_defrag_misses", facts.defrag.misses, counter("redis_defrag_misses"));
  to.field("active_defrag_key_hits", facts.defrag.key_hits, counter("redis_defrag_key_hits"));
  to.field("active_defrag_key_misses", facts.defrag.key_misses, counter("redis_defrag_key_misses"));
  to.field("total_active_defrag_time", facts.defrag.total_time.count());
  to.field("current_active_defrag_time", facts.defrag.current_time.count());
  const Tracking::Stats tracking = from.services.tracking.stats();
  to.field("tracking_total_keys", tracking.keys, gauge("redis_tracking_total_keys"));
  to.field("tracking_total_items", tracking.items, gauge("redis_tracking_total_items"));
  to.field("tracking_total_prefixes", tracking.prefixes, gauge("redis_tracking_total_prefixes"));
  to.field("unexpected_error_replies", facts.unexpected_errors, counter("redis_unexpected_error_replies"));
  to.field("total_error_replies", from.services.stats.total_errors(), counter("redis_total_error_replies"));
  to.field("dump_payload_sanitizations", 0);
  to.field("total_reads_processed", facts.reads, counter("redis_total_reads_processed"));
  to.field("total_writes_processed", facts.writes, counter("redis_total_writes_processed"));
  IoThreadFigures threaded;
  for (const IoThreadFigures& thread : facts.io_threads) {
    threaded.reads += thread.reads;
    threaded.writes += thread.writes;
  }
  to.field("io_threaded_reads_processed", threaded.reads, counter("redis_io_threaded_reads_processed"));
  to.field("io_threaded_writes_processed", threaded.writes, counter("redis_io_threaded_writes_processed"));
  to.field("client_query_buffer_limit_disconnections", facts.client_query_buffer_limit_disconnections,
           counter("redis_client_query_buffer_limit_disconnections_total"));
  to.field("client_output_buffer_limit_disconnections", facts.client_output_buffer_limit_disconnections,
           counter("redis_client_output_buffer_limit_disconnections_total"));
  to.zeros({"reply_buffer_shrinks", "reply_buffer_expands"});
  write_event_loop(from, to);
  const AclLog& refusals = from.services.access.refusals();
  to.field("acl_access_denied_auth", refusals.total(AclLog::Reason::kAuth),
           counter("redis_acl_access_denied_auth_total"));
  to.field("acl_access_denied_cmd", refusals.total(AclLog::Reason::kCommand),
           counter("redis_acl_access_denied_cmd_total"));
  to.field("acl_access_denied_key", refusals.total(AclLog::Reason::kKey),
           counter("redis_acl_access_denied_key_total"));
  to.field("acl_access_denied_channel", refusals.total(AclLog::Reason::kChannel),
           counter("redis_acl_access_denied_channel_total"));
  to.field("acl_access_denied_tls_cert", refusals.total(AclLog::Reason::kCertificate),
           counter("redis_acl_access_denied_tls_cert_total"));
}

}  // namespace skein
