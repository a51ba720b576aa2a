#include <skein/commands/cluster/cluster_info.h>

#include <skein/base/concat.h>
#include <skein/cluster/node/node.h>
#include <skein/services/cluster_actions.h>
#include <skein/services/services.h>
#include <skein/services/slot_migration_actions.h>
#include <skein/stats/info_text.h>

namespace skein {

namespace {

void write_message_counts(InfoText& to, const std::array<std::uint64_t, kMessageTypes>& counts,
                          std::string_view direction, const Metric& total) {
  std::uint64_t sum = 0;
  for (std::size_t type = 0; type < counts.size(); ++type) {
    sum += counts[type];
    if (counts[type] == 0) continue;
    const std::string_view name = message_type_name(static_cast<MessageType>(type));
    to.field(concat({"cluster_stats_messages_", name, "_", direction}), counts[type]);
    if (to.metrics() == nullptr) continue;
    to.metrics()->add(counter("skein_cluster_messages_total"), "Cluster bus messages by type and direction",
                      static_cast<double>(counts[type]),
                      format_labels({{"type", name}, {"direction", direction}}));
  }
  to.field(concat({"cluster_stats_messages_", direction}), sum, total);
}

void write_migrations(const Services& services, const Keyspace& keyspace, InfoText& to) {
  const SlotMigrator& migrator = services.cluster->migrator();
  // Until the shard's first atomic slot migration, CLUSTER INFO omits these fields, which Redis does not
  // have. The Prometheus metrics always include them.
  if (to.metrics() == nullptr && migrator.marks().shard.is_none()) return;
  const MigrationJob* const job = migrator.current_job();
  to.state("cluster_slot_migration", job != nullptr ? job->state_name() : "none",
           gauge("skein_slot_migration_state"));
  to.field("cluster_slots_blocked", migrator.slot_access().blocked.count(), gauge("skein_slots_blocked"));
  const Database& db = keyspace.db(0);
  to.field("cluster_hidden_keys", db.size() - db.count_visible().keys, gauge("skein_hidden_keys"));
  if (to.metrics() == nullptr || services.slot_migrations == nullptr) return;
  const RebalanceStatus run = services.slot_migrations->rebalance_status();
  const std::string labels = format_labels({{"operation", run.operation}, {"state", run.state}});
  to.metrics()->add(gauge("skein_rebalance_slots_moved"), "The field slots_moved of CLUSTER REBALANCE STATUS",
                    static_cast<double>(run.slots_moved), labels);
  to.metrics()->add(gauge("skein_rebalance_slots_planned"),
                    "The field slots_total of CLUSTER REBALANCE STATUS", static_cast<double>(run.slots_total),
                    labels);
}

}  // namespace

void write_cluster_info(const Services& services, const Keyspace& keyspace, InfoText& to) {
  const ClusterInfo info = services.cluster->views.info();
  to.status("cluster_state", info.state == ClusterState::kOk ? "ok" : "fail", gauge("redis_cluster_state"));
  to.field("cluster_slots_assigned", info.slots_assigned, gauge("redis_cluster_slots_assigned"));
  to.field("cluster_slots_ok", info.slots_ok, gauge("redis_cluster_slots_ok"));
  to.field("cluster_slots_pfail", info.slots_pfail, gauge("redis_cluster_slots_pfail"));
  to.field("cluster_slots_fail", info.slots_fail, gauge("redis_cluster_slots_fail"));
  to.field("cluster_known_nodes", info.known_nodes, gauge("redis_cluster_known_nodes"));
  to.field("cluster_size", info.size, gauge("redis_cluster_size"));
  to.field("cluster_current_epoch", info.current_epoch.value, gauge("redis_cluster_current_epoch"));
  to.field("cluster_my_epoch", info.my_epoch.value, gauge("redis_cluster_my_epoch"));
  write_message_counts(to, info.messages.sent, "sent", counter("redis_cluster_messages_sent_total"));
  write_message_counts(to, info.messages.received, "received",
                       counter("redis_cluster_messages_received_total"));
  to.field("total_cluster_links_buffer_limit_exceeded", services.cluster_actions->links_over_limit(),
           counter("skein_cluster_links_over_limit_total"));
  if (const std::uint64_t dropped = services.cluster_actions->messages_dropped(); dropped != 0)
    to.field("cluster_stats_messages_dropped", dropped, counter("skein_cluster_messages_dropped_total"));
  write_migrations(services, keyspace, to);
}

}  // namespace skein
