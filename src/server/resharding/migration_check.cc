#include "migration_check.h"

#include <unistd.h>

#include <fmt/format.h>

#include <skein/base/checksums.h>
#include <skein/base/text.h>
#include <skein/cluster/node/types/names.h>
#include <skein/disk/writable.h>
#include <skein/scripting/functions.h>
#include <skein/scripting/shared_libraries.h>
#include <skein/server/append_only/append_only.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/replication/replication.h>

#include "import_link.h"
#include "keyspace/memory_limit.h"
#include "roles/role.h"

namespace skein {

namespace {

double to_mebibytes(std::uint64_t bytes) { return static_cast<double>(bytes) / (1024 * 1024); }

}  // namespace

void CheckReport::write(ReplyWriter& reply) const {
  std::vector<std::pair<std::string_view, std::string>> fields{{"needed", std::to_string(needed_bytes)}};
  for (const std::string& text : problems) fields.emplace_back("problem", text);
  for (const std::string& text : warnings) fields.emplace_back("warning", text);
  for (const auto& [name, checksums] : names) {
    for (const std::string& checksum : checksums)
      fields.emplace_back("name", fmt::format("{} {}", checksum, name));
  }
  if (available_bytes) fields.emplace_back("available", std::to_string(*available_bytes));
  if (source_has_aof) fields.emplace_back("source-has-aof", "");
  if (target_lacks_aof) fields.emplace_back("target-lacks-aof", "");
  fields.emplace_back("source-modules", source_modules.names());
  fields.emplace_back("target-modules", target_modules.names());
  reply.array(2 * fields.size());
  for (const auto& [name, value] : fields) {
    reply.bulk(name);
    reply.bulk(value);
  }
}

void CheckReport::merge(const Reply& reply) {
  for (std::size_t at = 0; at + 1 < reply.parts.size(); at += 2) {
    const std::string& field = reply.parts[at].text;
    std::string_view value = reply.parts[at + 1].text;
    if (field == "needed") needed_bytes += parse_uint64(value).value_or(0);
    if (field == "problem") problems.emplace(value);
    if (field == "warning") warnings.emplace(value);
    if (field == "available") available_bytes = parse_uint64(value);
    if (field == "source-has-aof") source_has_aof = true;
    if (field == "target-lacks-aof") target_lacks_aof = true;
    if (field == "source-modules") source_modules = source_modules | ModuleSet::parse(value);
    if (field == "target-modules") target_modules = target_modules | ModuleSet::parse(value);
    if (field != "name") continue;
    const std::string_view checksum = take_until(' ', value);
    names[std::string(value)].emplace(checksum);
  }
}

void CheckReport::conclude(const std::string& target_name) {
  for (const auto& [name, checksums] : names) {
    if (checksums.size() < 2) continue;
    problems.insert(fmt::format(
        "{}: This node and its sources have different versions of the {}. Load the same libraries on all primaries",
        target_name, name));
  }
  if (available_bytes && needed_bytes > *available_bytes) {
    problems.insert(
        fmt::format("{}: The imported keys need about {:.1f} MiB, but maxmemory leaves {:.1f} MiB. Raise it",
                    target_name, to_mebibytes(needed_bytes), to_mebibytes(*available_bytes)));
  }
  if (const ModuleSet lacked = source_modules - target_modules; !lacked.empty()) {
    warnings.insert(fmt::format(
        "{}: This node or one of its replicas cannot load its source's {}, so slots that have any will not move. Upgrade this shard",
        target_name, lacked.values()));
  }
  if (source_has_aof && target_lacks_aof) {
    warnings.insert(fmt::format(
        "{}: This node has no AOF, unlike its source, so a crash can lose more writes. Set appendonly yes",
        target_name));
  }
}

void MigrationCheck::add_problem(std::string_view text, CheckReport& report) const {
  report.problems.insert(
      fmt::format("{}: {}", name_node(parts_.role.cluster().node().topology().self()), text));
}

void MigrationCheck::add_warning(std::string_view text, CheckReport& report) const {
  report.warnings.insert(
      fmt::format("{}: {}", name_node(parts_.role.cluster().node().topology().self()), text));
}

Result<void> MigrationCheck::check_nodes_file() const {
  constexpr std::uint64_t kMinFreeBytes = std::uint64_t{64} << 10;
  const std::string& path = parts_.settings.cluster_config_file;
  const auto failure = [&](std::string_view cause) {
    return Error(fmt::format("cannot save {} ({}). Free disk space there, or make the directory writable",
                             path, cause));
  };
  if (lacks_disk_space(path, kMinFreeBytes)) return failure("the disk is full");
  // Either a writable directory or a writable file is enough, because nodes.conf is overwritten in place if
  // it cannot be replaced.
  if (const auto creatable = check_creatable(path); !creatable && !check_writable(path))
    return failure(creatable.error().message());
  if (!parts_.role.cluster().is_saved()) return failure("see its log");
  return {};
}

void MigrationCheck::check_member(CheckReport& report) const {
  const auto disk = check_nodes_file();
  if (disk) return;
  // On a replica this error is only a warning, because the migration continues once the replica has been
  // marked FAIL.
  const std::string text = "This node " + disk.error().message();
  parts_.role.is_replica() ? add_warning(text, report) : add_problem(text, report);
}

void MigrationCheck::check_replicas(bool is_export, CheckReport& report) const {
  const Topology& topology = parts_.role.cluster().node().topology();
  const auto replicas = std::ranges::count_if(topology.replicas_of(kSelf), [&](NodeIndex replica) {
    return !topology.node(replica).has_failed();
  });
  if (parts_.replication.replicas().count() >= static_cast<std::size_t>(replicas)) return;
  // A synchronous source waits only for its in-sync set, from which the disconnected replica will be removed.
  const std::string_view text =
      "A replica of this node is not connected to it. See CLUSTER DOCTOR on that replica";
  const ClusterNode& node = parts_.role.cluster().node();
  const bool is_synchronous = node.sync.shard_record(topology.self().id) != nullptr;
  is_export&& is_synchronous ? add_warning(text, report) : add_problem(text, report);
}

void MigrationCheck::check_either_end(bool is_export, const NodeId& other, const SlotBitmap& slots,
                                      CheckReport& report) const {
  ClusterNode& node = parts_.role.cluster().node();
  const MigrationJob job{.id = {},
                         .is_export = is_export,
                         .slots = slots,
                         .source = is_export ? node.id() : other,
                         .target = is_export ? other : node.id()};
  for (const std::string& obstacle : node.migrator().check_job(job)) add_problem(obstacle, report);
  check_member(report);
  check_replicas(is_export, report);
  for (const auto& [name, library] : parts_.functions.libraries().all()) {
    if (enforced_library(parts_.settings, *library.code) != nullptr) continue;
    const std::string checksum = std::to_string(crc64(0, *library.code));
    report.names["library " + name].insert(checksum);
    for (const RegisteredFunction& function : library.functions)
      report.names["function " + to_lower(function.name)].insert(checksum);
  }
}

SlotSizes MigrationCheck::check_source(const NodeId& target, const SlotBitmap& slots,
                                       CheckReport& report) const {
  check_either_end(true, target, slots, report);
  report.source_has_aof = report.source_has_aof || parts_.settings.appendonly;
  report.source_modules = report.source_modules | ModuleSet::with_keys(parts_.keyspace.module_keys());
  return estimate_slot_sizes(parts_.keyspace.db(0), slots);
}

void MigrationCheck::check_target(const NodeId& source, const SlotBitmap& slots, const SlotSizes& sizes,
                                  CheckReport& report) const {
  check_either_end(false, source, slots, report);
  check_memory(sizes, report);
  const Settings& settings = parts_.settings;
  report.target_modules = ModuleSet::all() - parts_.replication.replicas().refused_modules();
  report.target_lacks_aof = !settings.appendonly;
  if (const std::string& error = parts_.append_only.write_error(); !error.empty())
    add_problem("This node cannot write its AOF: " + error, report);
  if (!settings.appendonly && !settings.save.empty() &&
      (!parts_.snapshots.persistence_facts().last_background_ok || ::access(settings.dir.c_str(), W_OK) != 0))
    add_problem("This node cannot save its RDB file. Check its log and its dir, and run BGSAVE", report);
  // Low disk space is only a warning, because `sizes` measures memory and keys usually take less space on
  // disk.
  if ((settings.appendonly || !settings.save.empty()) && lacks_disk_space(settings.dir, sizes.total))
    add_warning("The imported keys may not fit on this node's disk. Free disk space", report);
}

void MigrationCheck::check_memory(const SlotSizes& sizes, CheckReport& report) const {
  const Settings& settings = parts_.settings;
  if (!settings.has_memory_limit()) return;
  const std::size_t margin = ImportLink::memory_margin(settings);
  const std::uint64_t available = std::max(parts_.memory.free_bytes(), margin) - margin;
  const auto rule = eviction_rule(settings.maxmemory_policy, settings.maxmemory_samples);
  if (!rule) {
    report.needed_bytes = sizes.total;
    report.available_bytes = available;
    return;
  }
  const Topology& topology = parts_.role.cluster().node().topology();
  if (rule->expiring_only) {
    const SlotSizes own = estimate_slot_sizes(parts_.keyspace.db(0), topology.slots_of(kSelf));
    report.needed_bytes = sizes.without_ttl;
    report.available_bytes = available + own.total - std::min(own.total, own.without_ttl);
  }
  // The largest job (a batch of slots that move together) must fit in memory, because imported keys cannot be
  // evicted until their job has ended.
  if (!parts_.memory.fits(sizes.largest_job)) {
    add_problem(fmt::format("One job needs about {:.1f} MiB, which eviction cannot free. Raise maxmemory",
                            to_mebibytes(sizes.largest_job)),
                report);
  } else if (sizes.total > available) {
    add_warning("This node will evict keys to stay within maxmemory", report);
  }
}

void MigrationCheck::check_new_replica(CheckReport& report) const {
  if (parts_.keyspace.total_keys() > 0)
    add_problem("This node has keys, so it cannot become a replica", report);
}

}  // namespace skein
