// INFO's replication section: the node's role, whom it follows, who follows it.
#include "info.h"

#include <set>

#include <skein/base/concat.h>
#include <skein/base/wire_words.h>
#include <skein/command/node_facts.h>
#include <skein/config/config.h>
#include <skein/services/followed_primary.h>
#include <skein/services/replication_actions.h>

namespace skein {

namespace {

using Primary = ReplicationFacts::Primary;

void write_primary(const InfoSource& from, const Primary& primary, InfoText& to) {
  const Settings& settings = from.services.config.settings();
  const bool up = primary.link == Primary::Link::kConnected;
  const bool syncing = primary.link == Primary::Link::kSyncing;
  const std::string labels =
      format_labels({{"master_host", primary.host}, {"master_port", std::to_string(primary.port)}});
  if (to.metrics() != nullptr) {
    to.metrics()->add(gauge("redis_slave_info"), "The replica's primary", 1,
                      labels + "," + format_labels({{"read_only", settings.replica_read_only ? "1" : "0"}}));
  }
  to.field("role", wire_words::kReplica);
  to.field("master_host", primary.host);
  to.field("master_port", primary.port);
  to.status("master_link_status", up ? "up" : "down", gauge("redis_master_link_up"), labels);
  to.field("master_last_io_seconds_ago", primary.seconds_since_io, gauge("redis_master_last_io_seconds_ago"),
           labels);
  to.field("master_sync_in_progress", syncing, gauge("redis_master_sync_in_progress"), labels);
  to.field("slave_read_repl_offset", primary.read_offset.value);
  to.field("slave_repl_offset", primary.offset.value, gauge("redis_slave_repl_offset"), labels);
  if (syncing) {
    const double share = primary.sync_total > 0 ? static_cast<double>(primary.sync_read) /
                                                      static_cast<double>(primary.sync_total)
                                                : 0;
    to.field("master_sync_total_bytes", std::max<std::int64_t>(primary.sync_total, 0));
    to.field("master_sync_read_bytes", primary.sync_read, gauge("skein_full_sync_received_bytes"));
    to.field("master_sync_left_bytes", primary.sync_total - primary.sync_read);
    to.decimals("master_sync_perc", share * 100);
    to.field("master_sync_last_io_seconds_ago", primary.seconds_since_sync_io);
  }
  if (!up)
    to.field("master_link_down_since_seconds", primary.link_down_seconds,
             gauge("skein_primary_link_down_seconds"));
  if (primary.sync_failures > 0) {
    to.field("master_sync_failures", primary.sync_failures, gauge("skein_full_sync_failures"));
    to.field("master_sync_last_failure", primary.sync_failure);
    if (primary.retry_seconds >= 0) to.field("master_sync_retry_in_seconds", primary.retry_seconds);
  }
  if (primary.lacking_writes > 0)
    to.field("master_writes_lacking", primary.lacking_writes, gauge("skein_writes_lacking"));
  if (primary.paused_for) to.field("master_stream_paused_seconds", primary.paused_for->count());
  to.field("slave_priority", settings.replica_priority, gauge("redis_slave_priority"));
  to.field("slave_read_only", settings.replica_read_only);
  to.field("replica_announced", settings.replica_announced);
}

void export_replicas(const ReplicationFacts& facts, MetricsText& to) {
  std::set<std::string> seen;
  for (const auto& replica : facts.replicas) {
    const std::string labels = format_labels({{"slave_ip", replica.ip},
                                              {"slave_port", std::to_string(replica.port)},
                                              {"slave_state", replica.state}});
    // Two replicas can announce the same address, and Prometheus rejects a repeated series.
    if (!seen.insert(labels).second) continue;
    to.add(gauge("redis_connected_slave_offset_bytes"), "The offset that a replica has acknowledged",
           static_cast<double>(replica.offset.value), labels);
    to.add(gauge("redis_connected_slave_lag_seconds"), "The time since a replica's last acknowledgement",
           static_cast<double>(replica.lag_seconds), labels);
    to.add(gauge("skein_replica_lag_bytes"),
           "The part of the replication stream that a replica has not acknowledged",
           static_cast<double>(facts.offset.value - replica.offset.value), labels);
  }
}

void write_replicas(const InfoSource& from, const ReplicationFacts& facts, InfoText& to) {
  to.field("connected_slaves", facts.replicas.size(), gauge("redis_connected_slaves"));
  const Settings& settings = from.services.config.settings();
  if (settings.min_replicas_to_write != 0 && settings.min_replicas_max_lag.count() != 0) {
    to.field("min_slaves_good_slaves", facts.good_replicas);
  }
  if (to.metrics() != nullptr) return export_replicas(facts, *to.metrics());
  for (std::size_t i = 0; i < facts.replicas.size(); ++i) {
    const auto& replica = facts.replicas[i];
    to.field(concat({"slave", i}),
             concat({"ip=", replica.ip, ",port=", replica.port, ",state=", replica.state,
                     ",offset=", replica.offset.value, ",lag=", replica.lag_seconds}));
  }
  for (std::size_t i = 0; i < from.facts.flawed_replicas.size(); ++i) {
    const auto& [ip, port, obstacle] = from.facts.flawed_replicas[i];
    to.field(concat({"unfit_replica", i}),
             concat({"ip=", ip, ",port=", port, ",reason=", describe(obstacle).name}));
  }
}

void write_peers(const InfoSource& from, const ReplicationFacts& facts, InfoText& to) {
  const PeerAge oldest = from.services.config->oldest_peer();
  if (oldest != PeerAge::kCurrent) to.field("oldest_peer", name_of(oldest));
  if (!facts.oldest_peer_lowered_by.empty()) to.field("oldest_peer_lowered_by", facts.oldest_peer_lowered_by);
  for (ModuleIndex module = 0; module < kBuiltinModules.size(); ++module) {
    const std::string& replica = from.services.facts.replica_without_module[module];
    if (!replica.empty() && !from.services.replication.follows_primary())
      to.field(fmt::format("replica_without_{}", kBuiltinModules[module].name), replica);
  }
  if (!facts.refusal) return;
  to.field("refused_replica", facts.refusal->replica);
  to.field("refused_replica_reason", facts.refusal->reason);
}

}  // namespace

void write_replication_section(const InfoSource& from, InfoText& to) {
  const ReplicationFacts facts = from.services.replication.replication_facts();
  if (const auto primary = followed_primary(facts, from.services)) {
    write_primary(from, *primary, to);
  } else {
    to.field("role", is_group_witness(from.services) ? kWitnessRole : wire_words::kPrimary);
    if (from.facts.resigned_seconds > 0)
      to.field("master_resigned_seconds_left", from.facts.resigned_seconds);
  }
  write_replicas(from, facts, to);
  write_peers(from, facts, to);
  to.field("master_failover_state", facts.failover_state);
  to.field("master_replid", facts.id.view());
  to.field("master_replid2", facts.former_id.view());
  to.field("master_repl_offset", facts.offset.value, gauge("redis_master_repl_offset"));
  to.field("second_repl_offset", facts.former_until, gauge("redis_second_repl_offset"));
  to.field("repl_backlog_active", facts.backlog_active, gauge("redis_repl_backlog_is_active"));
  to.field("repl_backlog_size", facts.backlog_size, gauge("redis_replication_backlog_bytes"),
           gauge("redis_config_repl_backlog_size"));
  to.field("repl_backlog_first_byte_offset", facts.backlog_first_byte,
           gauge("redis_repl_backlog_first_byte_offset"));
  to.field("repl_backlog_histlen", facts.backlog_length, gauge("redis_repl_backlog_history_bytes"));
}

}  // namespace skein
