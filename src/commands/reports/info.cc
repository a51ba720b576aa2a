// INFO: which sections are wanted, and the small ones.
#include "info.h"

#include <algorithm>
#include <array>
#include <bitset>

#include <skein/base/concat.h>
#include <skein/base/text.h>
#include <skein/base/wire_words.h>
#include <skein/cluster/node/node.h>
#include <skein/command/node_facts.h>
#include <skein/commands/reports/metrics.h>
#include <skein/commands/reports/specs.h>
#include <skein/config/config.h>
#include <skein/doctor/condition.h>
#include <skein/services/process_actions.h>
#include <skein/session/access.h>
#include <skein/stats/command_stats.h>
#include <skein/stats/slowlog.h>

#include "family.h"

namespace skein {

namespace {

void write_modules_section(const InfoSource& from, InfoText& to) {
  for (ModuleIndex module = 0; module < kBuiltinModules.size(); ++module) {
    if (!from.services.settings.builtin_modules.has(module)) continue;
    to.field("module", fmt::format("name={},ver={},api=1,filters=0,usedby=[],using=[],options=[]",
                                   kBuiltinModules[module].listed_name, kBuiltinModuleVersion));
  }
}

void write_lease(const InfoSource& from, InfoText& to) {
  const LeaseFigures lease = from.services.cluster->views.lease_figures();
  const bool held = lease.verdict == LeaseVerdict::kHeld;
  const auto left = held ? std::max(lease.end - from.now.mono, nanoseconds{0}) : nanoseconds{0};
  to.state("cluster_write_lease", lease_verdict_name(lease.verdict), gauge("skein_write_lease_state"));
  // As a number: whether writes are executed now.
  const bool may_write =
      held || lease.verdict == LeaseVerdict::kAlone || lease.verdict == LeaseVerdict::kNotNeeded;
  to.field("cluster_write_lease_held", may_write ? 1 : 0, gauge("redis_cluster_write_lease_held"));
  to.field("cluster_write_lease_left_ms", std::chrono::duration_cast<milliseconds>(left).count(),
           gauge("skein_write_lease_left_seconds", Metric::Unit::kMilliseconds));
  to.field("cluster_write_lease_lapses", lease.lapses, counter("redis_cluster_write_lease_lapses"));
  to.field("cluster_epoch_wait", from.services.cluster->views.awaits_epoch() ? 1 : 0,
           gauge("redis_cluster_epoch_wait"));
  to.state("restart_guard_state", from.services.cluster->views.restart_guard_state(),
           gauge("skein_restart_guard_state"));
  to.state("recovery_state", from.services.cluster->views.recovery_state(), gauge("skein_recovery_state"));
}

void write_guarantee(const SyncInfo& sync, const Topology& topology, InfoText& to) {
  to.state("sync_guarantee", name_of(sync.guarantee.state), gauge("skein_sync_guarantee"));
  if (const NodeIndex index = sync.guarantee.node ? topology.find(*sync.guarantee.node) : kNoNode;
      !index.is_none()) {
    const Node& node = topology.node(index);
    const std::string address = fmt::format("{}:{}", node.address.ip, node.address.port);
    to.field("sync_guarantee_node", fmt::format("id={},addr={}", node.id.view(), address));
    if (to.metrics() != nullptr) {
      to.metrics()->add(gauge("skein_sync_guarantee_node"), "The node that prevents this shard's guarantee",
                        1, format_labels({{"id", node.id.view()}, {"address", address}}));
    }
  }
  to.field("sync_possible_losses", sync.possible_losses, counter("skein_sync_possible_losses_total"));
}

void write_sync_replication(const InfoSource& from, InfoText& to) {
  const SyncInfo sync = from.services.cluster->views.sync_info();
  to.state("sync_replication_state", name_of(sync.state), gauge("skein_sync_replication_state"));
  write_guarantee(sync, from.services.cluster->topology(), to);
  if (sync.state == SyncInfo::State::kOff) return;
  to.field("sync_replicas_in_sync", sync.replicas_in_sync, gauge("skein_sync_replicas_in_sync"));
  to.field("sync_replica_stalls", sync.stalls, counter("skein_sync_replica_stalls_total"));
  to.field("sync_unready_nodes", sync.unready_nodes, gauge("skein_sync_unready_nodes"));
  to.field("sync_record", sync.record_number);
  const QuorumInfo quorum = from.services.cluster->views.quorum_info();
  to.state("sync_quorum", quorum.uses_nodes ? "nodes" : "primaries", gauge("skein_sync_quorum"));
  to.field("sync_acceptors", quorum.acceptors.size(), gauge("skein_sync_acceptors"));
  to.field("sync_acceptors_reachable", quorum.reachable, gauge("skein_sync_acceptors_reachable"));
  to.state("sync_health", sync.health, gauge("skein_sync_health"));
  to.state("sync_seal_state", sync.seal_state, gauge("skein_sync_seal_state"));
  for (std::size_t i = 0; i < sync.nodes.size(); ++i) {
    const SyncInfo::Node& node = sync.nodes[i];
    to.field(fmt::format("sync_node{}", i),
             fmt::format("id={},addr={},state={}", node.id.view(), node.address, node.state));
    if (to.metrics() == nullptr) continue;
    to.metrics()->add(gauge("skein_sync_node_in_sync"), "Whether a node of this shard is in the in-sync set",
                      node.state == "primary" || node.state == "in-sync" ? 1 : 0,
                      format_labels(
                          {{"id", node.id.view()}, {"address", node.address}, {"state", node.state}}));
  }
  const std::optional<CommitFigures>& commit = from.facts.sync;
  if (!commit) return;
  to.field("sync_commit_offset", commit->offset);
  to.field("sync_commit_lag_bytes", commit->lag_bytes, gauge("skein_sync_commit_lag_bytes"));
  to.field("sync_commit_lag_ms", commit->lag.count(),
           gauge("skein_sync_commit_lag_seconds", Metric::Unit::kMilliseconds));
  to.field("sync_held_clients", commit->held_clients, gauge("skein_sync_held_clients"));
  to.field("sync_held_bytes", commit->held_bytes, gauge("skein_sync_held_bytes"));
  to.field("sync_throttled_clients", commit->throttled_clients, gauge("skein_sync_throttled_clients"));
  to.field("sync_dropped_clients", commit->dropped_clients, counter("skein_sync_dropped_clients_total"));
  to.state("sync_read_lease", sync.read_lease, gauge("skein_sync_read_lease"));
  to.field("sync_read_lease_waiting_clients", commit->lease_waiting_clients,
           gauge("skein_sync_read_lease_waiting_clients"));
  to.field("sync_read_lease_waits", commit->lease_waits, counter("skein_sync_read_lease_waits_total"));
}

// A group has no CLUSTER NODES, so operators and the backup tool find its nodes here.
void write_group(const InfoSource& from, InfoText& to) {
  const std::string_view name = from.services.settings.group_name;
  const std::string_view own_role = serving_role_name(from.services.facts.group_role);
  to.field("group_name", name);
  to.field("group_role", own_role);
  to.state("group_discovery", discovery_state_name(from.services.facts.discovery),
           gauge("skein_group_discovery"));
  if (to.metrics() != nullptr) {
    to.metrics()->add(gauge("skein_group_role"), "The node's replica group and its role there", 1,
                      format_labels({{"group", name}, {"role", own_role}}));
  }
  if (from.services.cluster == nullptr || !from.services.settings.follows_group) return;
  std::size_t count = 0;
  from.services.cluster->topology().for_each_node([&](NodeIndex index, const Node& node) {
    if (node.in_handshake()) return;
    const ServingRole role = node.is_replica()     ? ServingRole::kReplica
                             : node.is_witness     ? ServingRole::kWitness
                             : node.slot_count > 0 ? ServingRole::kPrimary
                                                   : ServingRole::kWaiting;
    const std::string_view health = index == kSelf        ? "myself"
                                    : node.has_failed()   ? "down"
                                    : node.is_suspected() ? "suspected"
                                                          : "up";
    to.field(fmt::format("group_node{}", count++),
             fmt::format("id={},ip={},port={},tls_port={},role={},health={}{}{}", node.id.view(),
                         node.address.ip, node.address.port_of(PortKind::kPlain),
                         node.address.port_of(PortKind::kTls), serving_role_name(role), health,
                         node.hostname.empty() ? "" : ",hostname=", node.hostname));
  });
}

Services::Health compute_health(const InfoSource& from) {
  constexpr std::size_t kMaxUncachedNodes = 16;
  const NodeCondition own = from.services.process.condition();
  const ClusterNode* const cluster = from.services.cluster;
  if (cluster == nullptr) return {.findings = count_findings(examine(own))};
  const ShardOutages outages = cluster->views.shard_outages(from.now.mono);
  return {.shards_down = outages.down.size(),
          .shards_without_quorum = outages.without_quorum.size(),
          .findings = count_findings(diagnose(own, cluster->views.doctor_report(from.now)).findings),
          .expires =
              cluster->topology().node_count() > kMaxUncachedNodes ? from.now.mono + seconds{1} : MonoTime{}};
}

void write_cluster_section(const InfoSource& from, InfoText& to) {
  Services::Health& health = from.services.health;
  if (from.now.mono >= health.expires) health = compute_health(from);
  to.field("cluster_enabled", from.keyspace.context().rules.cluster_mode, gauge("redis_cluster_enabled"));
  if (from.services.settings.has_group_name()) write_group(from, to);
  if (from.services.cluster != nullptr) {
    write_lease(from, to);
    to.field("cluster_inbound_only_peers", from.services.cluster->views.count_inbound_only_peers(),
             gauge("redis_cluster_inbound_only_peers"));
    to.state("cluster_failback_state", from.services.cluster->views.failback_state(),
             gauge("skein_failback_state"));
    to.state("cluster_replica_exchange_state", from.services.cluster->views.replica_exchange_state(),
             gauge("skein_replica_exchange_state"));
    if (const std::string wait = from.services.cluster->views.forming_wait(); !wait.empty())
      to.field("cluster_forming_wait", wait);
    if (from.services.settings.cluster_replace_by_hostname)
      to.field("cluster_replacement_takeovers", from.services.cluster->views.replacement_takeovers(),
               counter("skein_replacement_takeovers_total"));
    if (const auto wait = from.services.cluster->views.replacement_wait(); !wait.empty())
      to.field("cluster_replacement_wait", wait);
    if (from.services.cluster->shutdown.awaits_replacement(from.now.mono))
      to.field("cluster_shutdown_awaits_replica", 1);
    if (const std::string wait = from.services.cluster->migrator().describe_wait(); !wait.empty())
      to.field("cluster_slot_migration_wait", wait);
    to.field("cluster_settings_version", from.services.cluster->shared_settings.settings_version(),
             gauge("redis_cluster_settings_version"));
    if (const auto why = from.services.access.check_right(nullptr, ClusterRight::kChangeShared); !why.empty())
      to.field("cluster_settings_login_needed", why);
    write_sync_replication(from, to);
    to.field("cluster_shards_down", health.shards_down, gauge("redis_cluster_shards_down"));
    to.field("cluster_shards_without_quorum", health.shards_without_quorum,
             gauge("redis_cluster_shards_without_quorum"));
  }
  const FindingCounts& findings = health.findings;
  to.field("cluster_doctor_findings", findings.all, gauge("redis_cluster_doctor_findings"));
  to.field("cluster_doctor_critical", findings.critical, gauge("redis_cluster_doctor_critical"));
  to.field("cluster_doctor_warnings", findings.warning, gauge("redis_cluster_doctor_warnings"));
}

void write_keyspace_section(const InfoSource& from, InfoText& to) {
  const Keyspace& keyspace = from.keyspace;
  for (int i = 0; i < keyspace.count(); ++i) {
    const Database& db = keyspace.db(i);
    const auto [keys, expiring] = db.count_visible();
    if (MetricsText* const metrics = to.metrics(); metrics != nullptr && (keys > 0 || i == 0)) {
      const std::string labels = format_labels({{"db", concat({"db", i})}});
      metrics->add(gauge("redis_db_keys"), "The keys of a database", static_cast<double>(keys), labels);
      metrics->add(gauge("redis_db_keys_expiring"), "The keys of a database that have a TTL",
                   static_cast<double>(expiring), labels);
      metrics->add(gauge("redis_db_avg_ttl_seconds", Metric::Unit::kMilliseconds),
                   "The estimated mean TTL in a database", static_cast<double>(db.average_ttl()), labels);
    }
    if (keys == 0) continue;
    auto line = concat({"keys=", keys, ",expires=", expiring, ",avg_ttl=", db.average_ttl()});
    // Tools that are made for 7.0 see its line for as long as no field expires.
    if (db.expiring_hashes() > 0 || from.services.settings.compat().shows_zero_subexpiry)
      line += fmt::format(",subexpiry={}", db.expiring_hashes());
    to.field(concat({"db", i}), line);
  }
}

struct Section {
  std::string_view name;
  std::string_view title;
  bool usual;  // told when nothing is asked for
  void (*write)(const InfoSource&, InfoText&);
  enum class Where : std::uint8_t { kServer, kSentinel, kBoth } where = Where::kServer;
  unsigned parts = 0;  // The info_part bits that `write` needs.
};

constexpr Section kSections[] = {
    {"server", "Server", true, write_server_section, Section::Where::kBoth, info_part::kServer},
    {"clients", "Clients", true, write_clients_section, Section::Where::kBoth},
    {"memory", "Memory", true, write_memory_section, Section::Where::kServer, info_part::kMemory},
    {"persistence", "Persistence", true, write_persistence_section},
    {"stats", "Stats", true, write_stats_section, Section::Where::kBoth, info_part::kStats},
    {"replication", "Replication", true, write_replication_section},
    {"cpu", "CPU", true, write_cpu_section, Section::Where::kBoth, info_part::kCpu},
    {"modules", "Modules", true, write_modules_section},
    {"commandstats", "Commandstats", false, write_commandstats_section},
    {"errorstats", "Errorstats", true, write_errorstats_section},
    {"latencystats", "Latencystats", false, write_latencystats_section},
    {"cluster", "Cluster", true, write_cluster_section},
    {"keyspace", "Keyspace", true, write_keyspace_section},
    {"sentinel", "Sentinel", true, write_sentinel_section, Section::Where::kSentinel},
};

using SectionSet = std::bitset<std::size(kSections)>;

// Returns the sections that an argument of INFO selects. An unknown name selects none.
SectionSet sections_named(std::string_view argument) {
  const std::string lower = to_lower(argument.substr(0, 16));
  const std::string_view word = lower == "module_list" ? "modules" : std::string_view(lower);
  SectionSet sections;
  if (word == "all" || word == "everything") return sections.set();
  const bool is_default = word == "default";
  for (std::size_t i = 0; i < sections.size(); ++i) {
    if (is_default ? kSections[i].usual : word == kSections[i].name) sections.set(i);
  }
  return sections;
}

InfoFacts collect_facts(const Services& services, SectionSet selected) {
  unsigned parts = 0;
  for (std::size_t i = 0; i < selected.size(); ++i) parts |= selected[i] ? kSections[i].parts : 0;
  return services.process.collect_info(parts);
}

void write_sections(const InfoSource& source, InfoText& to, SectionSet selected) {
  const auto elsewhere =
      source.services.sentinel == nullptr ? Section::Where::kSentinel : Section::Where::kServer;
  for (std::size_t i = 0; i < selected.size(); ++i) {
    const Section& section = kSections[i];
    if (!selected[i] || section.where == elsewhere) continue;
    to.section(section.title);
    section.write(source, to);
  }
}

void export_slow_events(const Services& services, MetricsText& to) {
  const auto& slow = services.slowlog.calls();
  to.add(gauge("redis_slowlog_length"), "The number of entries in the slow log",
         static_cast<double>(slow.size()));
  to.add(gauge("redis_slowlog_last_id"), "The ID of the newest entry in the slow log",
         slow.empty() ? 0 : static_cast<double>(slow.front().id));
  to.add(gauge("redis_last_slow_execution_duration_seconds", Metric::Unit::kMicroseconds),
         "The duration of the newest entry in the slow log",
         slow.empty() ? 0 : static_cast<double>(slow.front().amount));
  for (const auto& [name, event] : services.stats.events.all()) {
    const std::string labels = format_labels({{"event_name", name}});
    to.add(gauge("redis_latency_spike_last"), "The Unix time of an event's latest latency spike",
           static_cast<double>(event.samples.back().unix_seconds), labels);
    to.add(gauge("redis_latency_spike_duration_seconds", Metric::Unit::kMilliseconds),
           "The duration of an event's latest latency spike",
           static_cast<double>(event.samples.back().millis), labels);
  }
}

void export_settings(const Services& services, MetricsText& to) {
  to.add(gauge("redis_config_maxmemory"), "The setting maxmemory",
         static_cast<double>(services.config->maxmemory));
  to.add(gauge("redis_config_io_threads"), "The setting io-threads", services.config->io_threads);
  constexpr std::array<std::string_view, 3> kClasses{"normal", wire_words::kReplica, "pubsub"};
  constexpr Metric kLimitBytes = gauge("redis_config_client_output_buffer_limit_bytes");
  constexpr std::string_view kLimitHelp = "The setting client-output-buffer-limit";
  for (std::size_t i = 0; i < kClasses.size(); ++i) {
    const OutputLimit& limit = services.config->client_output_buffer_limit[i];
    const std::string soft = format_labels({{"class", kClasses[i]}, {"limit", "soft"}});
    to.add(kLimitBytes, kLimitHelp, static_cast<double>(limit.hard),
           format_labels({{"class", kClasses[i]}, {"limit", "hard"}}));
    to.add(kLimitBytes, kLimitHelp, static_cast<double>(limit.soft), soft);
    to.add(gauge("redis_config_client_output_buffer_limit_overcome_seconds"), kLimitHelp,
           static_cast<double>(limit.soft_for.count()), soft);
  }
}

void info(Call& call) {
  SectionSet selected = call.size() == 1 ? sections_named("default") : SectionSet{};
  for (const std::string_view argument : call.arguments.subspan(1)) selected |= sections_named(argument);
  const Services& services = services_of(call);
  // The facts come first, so that used_memory does not include the buffer of this reply.
  const InfoFacts facts = collect_facts(services, selected);
  InfoText text;
  write_sections({.keyspace = call.keyspace, .now = call.now, .services = services, .facts = facts}, text,
                 selected);
  call.reply.verbatim("txt", text.text());
}

}  // namespace

void write_info_metrics(const Services& services, const Keyspace& keyspace, Now now, MetricsText& to) {
  to.add(gauge("redis_up"), "Always 1. Use Prometheus's own metric `up` to detect a server that is down", 1);
  const SectionSet all = SectionSet{}.set();
  const InfoFacts facts = collect_facts(services, all);
  InfoText text(to);
  write_sections({.keyspace = keyspace, .now = now, .services = services, .facts = facts}, text, all);
  if (services.sentinel != nullptr) return;
  export_slow_events(services, to);
  export_settings(services, to);
}

constexpr ArgSpec kInfoArgs[] = {{.name = "section", .flags = arg_flag::kOptional | arg_flag::kMultiple}};
constexpr HistoryEntry kInfoHistory[] = {
    {"7.0.0", "Several sections may be named."},
};
constexpr CommandSpec kInfo{
    .name = "INFO",
    .summary = "Reports the server's status and statistics.",
    .complexity = "O(1)",
    .since = "1.0.0",
    .group = Group::kServer,
    .arity = at_least(1),
    .flags = flag::kLoading | flag::kStale,
    .traits = {.in_sentinel = true},
    .acl_also = category::kDangerous,
    .args = kInfoArgs,
    .tips = {"nondeterministic_output", "request_policy:all_shards", "response_policy:special"},
    .history = kInfoHistory,
    .handler = info,
};

SpecList report_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kCommandlog, &kHotkeys,       &kInfo,
                                                  &kLatency,    &kMemoryCommand, &kSlowlog};
  return kSpecs;
}

}  // namespace skein
