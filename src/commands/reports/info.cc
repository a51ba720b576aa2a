// INFO: which sections are wanted, and the small ones.
#include "info.h"

#include <algorithm>

#include <skein/base/text.h>
#include <skein/cluster/node/node.h>
#include <skein/commands/reports/specs.h>
#include <skein/doctor/condition.h>
#include <skein/services/process_actions.h>

#include "family.h"

namespace skein {

namespace {

void write_modules_section(const InfoSource&, InfoText&) {}

void write_lease(const InfoSource& from, InfoText& to) {
  const LeaseFigures lease = from.services.cluster->lease_figures();
  const bool held = lease.verdict == LeaseVerdict::kHeld;
  const auto left = held ? std::max(lease.end - from.call.now.mono, nanoseconds{0}) : nanoseconds{0};
  to.field("cluster_write_lease", lease_verdict_name(lease.verdict));
  // As a number: whether writes are executed now.
  const bool may_write =
      held || lease.verdict == LeaseVerdict::kAlone || lease.verdict == LeaseVerdict::kNotNeeded;
  to.field("cluster_write_lease_held", may_write ? 1 : 0);
  to.field("cluster_write_lease_left_ms", std::chrono::duration_cast<milliseconds>(left).count());
  to.field("cluster_write_lease_lapses", lease.lapses);
}

void write_sync_replication(const InfoSource& from, InfoText& to) {
  const SyncInfo sync = from.services.cluster->sync_info();
  to.field("sync_replication_state", name_of(sync.state));
  if (sync.state == SyncInfo::State::kOff) return;
  to.field("sync_replicas_in_sync", sync.replicas_in_sync);
  to.field("sync_unready_nodes", sync.unready_nodes);
  to.field("sync_record", sync.record_number);
  for (std::size_t i = 0; i < sync.nodes.size(); ++i) {
    const SyncInfo::Node& node = sync.nodes[i];
    to.field(fmt::format("sync_node{}", i),
             fmt::format("id={},addr={},state={}", node.id.view(), node.address, node.state));
  }
  const std::optional<CommitFigures>& commit = from.facts.sync;
  if (!commit) return;
  to.field("sync_commit_offset", commit->offset);
  to.field("sync_commit_lag_bytes", commit->lag_bytes);
  to.field("sync_commit_lag_ms", commit->lag.count());
  to.field("sync_held_clients", commit->held_clients);
  to.field("sync_held_bytes", commit->held_bytes);
  to.field("sync_dropped_clients", commit->dropped_clients);
}

void write_cluster_section(const InfoSource& from, InfoText& to) {
  to.field("cluster_enabled", from.call.keyspace.context().rules.cluster_mode);
  FindingCounts findings = count_findings(examine(from.services.process.condition()));
  if (from.services.cluster != nullptr) {
    write_lease(from, to);
    to.field("cluster_inbound_only_peers", from.services.cluster->count_inbound_only_peers());
    to.field("cluster_failback_state", from.services.cluster->failback_state());
    write_sync_replication(from, to);
    findings.add(from.services.cluster->count_findings(from.call.now));
  }
  to.field("cluster_doctor_findings", findings.all);
  to.field("cluster_doctor_critical", findings.critical);
  to.field("cluster_doctor_warnings", findings.warning);
}

void write_keyspace_section(const InfoSource& from, InfoText& to) {
  const Keyspace& keyspace = from.call.keyspace;
  for (int i = 0; i < keyspace.count(); ++i) {
    const Database& db = keyspace.db(i);
    const auto [keys, expiring] = db.count_visible();
    if (keys == 0) continue;
    auto line = fmt::format("keys={},expires={},avg_ttl={}", keys, expiring, db.average_ttl());
    // Tools that are made for 7.0 see its line for as long as no field expires.
    if (db.expiring_hashes() > 0) line += fmt::format(",subexpiry={}", db.expiring_hashes());
    to.field(fmt::format("db{}", i), line);
  }
}

struct Section {
  std::string_view name;
  std::string_view title;
  bool usual;  // told when nothing is asked for
  void (*write)(const InfoSource&, InfoText&);
  enum class Where : std::uint8_t { kServer, kSentinel, kBoth } where = Where::kServer;
};

constexpr Section kSections[] = {
    {"server", "Server", true, write_server_section, Section::Where::kBoth},
    {"clients", "Clients", true, write_clients_section, Section::Where::kBoth},
    {"memory", "Memory", true, write_memory_section},
    {"persistence", "Persistence", true, write_persistence_section},
    {"stats", "Stats", true, write_stats_section, Section::Where::kBoth},
    {"replication", "Replication", true, write_replication_section},
    {"cpu", "CPU", true, write_cpu_section, Section::Where::kBoth},
    {"modules", "Modules", true, write_modules_section},
    {"commandstats", "Commandstats", false, write_commandstats_section},
    {"errorstats", "Errorstats", true, write_errorstats_section},
    {"latencystats", "Latencystats", false, write_latencystats_section},
    {"cluster", "Cluster", true, write_cluster_section},
    {"keyspace", "Keyspace", true, write_keyspace_section},
    {"sentinel", "Sentinel", true, write_sentinel_section, Section::Where::kSentinel},
};

// Whether one of the call's words asks for the section. Words nobody knows ask for none.
bool is_wanted(const Call& call, const Section& section) {
  if (call.size() == 1) return section.usual;
  for (std::size_t i = 1; i < call.size(); ++i) {
    if (call.is_word(i, "all") || call.is_word(i, "everything") || call.is_word(i, section.name)) return true;
    if (call.is_word(i, "default") && section.usual) return true;
    if (call.is_word(i, "module_list") && section.name == "modules") return true;
  }
  return false;
}

void info(Call& call) {
  const InfoFacts facts = services_of(call).process.info_facts();
  const auto elsewhere =
      services_of(call).sentinel == nullptr ? Section::Where::kSentinel : Section::Where::kServer;
  const InfoSource source{.call = call, .services = services_of(call), .facts = facts};
  InfoText text;
  for (const Section& section : kSections) {
    if (section.where == elsewhere || !is_wanted(call, section)) continue;
    text.section(section.title);
    section.write(source, text);
  }
  call.reply.verbatim("txt", text.text());
}

}  // namespace

void InfoText::human(std::string_view name, std::uint64_t value) {
  constexpr std::string_view kUnits = "BKMGTPE";
  if (value < 1024) {
    field(name, fmt::format("{}B", value));
    return;
  }
  auto shown = static_cast<double>(value);
  std::size_t unit = 0;
  for (std::uint64_t rest = value; rest >= 1024 && unit + 1 < kUnits.size(); rest /= 1024) {
    shown /= 1024;
    ++unit;
  }
  field(name, fmt::format("{:.2f}{}", shown, kUnits[unit]));
}

void InfoText::bytes(std::string_view name, std::uint64_t value) {
  field(name, value);
  human(fmt::format("{}_human", name), value);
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
  static constexpr const CommandSpec* kSpecs[] = {&kInfo, &kLatency, &kMemoryCommand, &kSlowlog};
  return kSpecs;
}

}  // namespace skein
