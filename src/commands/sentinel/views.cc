// Implements the SENTINEL subcommands that report state, such as MASTERS, REPLICAS and
// IS-MASTER-DOWN-BY-ADDR.
#include <algorithm>

#include <fmt/format.h>

#include <skein/base/concat.h>
#include <skein/base/text.h>
#include <skein/session/session.h>

#include "family.h"

namespace skein {

namespace {

using sentinel::Instance;
using sentinel::Sentinel;

void reply_instance(Call& call, const Instance& instance) {
  const Sentinel::Fields fields = listing_of(call).fields_of(instance, call.now.mono);
  call.reply.map(fields.size());
  for (const auto& [name, value] : fields) {
    call.reply.bulk(name);
    call.reply.bulk(value);
  }
}

void reply_instances(Call& call, const sentinel::Shard::Members& members) {
  // Replicas with "replica-announced no" are left out.
  const auto is_shown = [](const auto& member) {
    return member->kind != Instance::Kind::kReplica || member->is_announced;
  };
  call.reply.array(static_cast<std::size_t>(std::count_if(members.begin(), members.end(), is_shown)));
  for (const auto& member : members) {
    if (is_shown(member)) reply_instance(call, *member);
  }
}

// Blocks the call while a restarted Sentinel may not know the current primary. Another Sentinel is answered
// at once, because its hello message may follow on the same connection.
bool waits_for_hello(Call& call, const sentinel::Shard& shard) {
  // An application may be named "sentinel-..." too, so the suffix counts as well.
  const bool is_of_sentinel =
      call.session.name.starts_with("sentinel-") && call.session.name.ends_with("-cmd");
  if (!shard.awaits_hello(call.now.mono) || is_of_sentinel) return false;
  call.suspend(SuspendReason::kPeerHello);
  return true;
}

void masters(Call& call) {
  const auto& shards = listing_of(call).shards();
  for (const auto& shard : shards) {
    if (waits_for_hello(call, *shard)) return;
  }
  call.reply.array(shards.size());
  for (const auto& shard : shards) reply_instance(call, *shard->primary);
}
void master(Call& call) {
  const sentinel::Shard* const shard = find_shard(call);
  if (shard != nullptr && !waits_for_hello(call, *shard)) reply_instance(call, *shard->primary);
}
void sentinel_replicas(Call& call) {
  if (const sentinel::Shard* shard = find_shard(call)) reply_instances(call, shard->replicas);
}
void sentinels(Call& call) {
  if (const sentinel::Shard* shard = find_shard(call)) reply_instances(call, shard->sentinels);
}

void get_master_addr_by_name(Call& call) {
  const sentinel::Shard* const shard = listing_of(call).find(call.arg(2));
  if (shard == nullptr) return call.reply.null_array();
  if (waits_for_hello(call, *shard)) return;
  const sentinel::Address& address = shard->current_address();
  call.reply.array(2);
  call.reply.bulk(listing_of(call).shown(address));
  call.reply.bulk(concat({address.port}));
}

void sentinel_myid(Call& call) { call.reply.bulk(listing_of(call).run_id()); }

// Replies with the age and the text of a server's cached INFO output.
void reply_cached(Call& call, const Instance& server) {
  call.reply.array(2);
  const auto age = server.info_at ? call.now.mono - *server.info_at : nanoseconds{0};
  call.reply.integer(std::chrono::duration_cast<milliseconds>(age).count());
  server.info.empty() ? call.reply.null() : call.reply.bulk(server.info);
}

void info_cache(Call& call) {
  std::vector<const sentinel::Shard*> selected;
  for (const auto& shard : listing_of(call).shards()) {
    const auto names = call.arguments.subspan(2);
    if (names.empty() || std::find(names.begin(), names.end(), shard->name) != names.end())
      selected.push_back(shard.get());
  }
  call.reply.array(2 * selected.size());
  for (const sentinel::Shard* shard : selected) {
    call.reply.bulk(shard->name);
    call.reply.array(shard->replicas.size() + 1);
    reply_cached(call, *shard->primary);
    for (const auto& replica : shard->replicas) reply_cached(call, *replica);
  }
}

void ckquorum(Call& call) {
  const sentinel::Shard* const shard = find_shard(call);
  if (shard == nullptr) return;
  const auto usable =
      static_cast<std::size_t>(1 + std::count_if(shard->sentinels.begin(), shard->sentinels.end(),
                                                 [](const auto& one) { return !one->is_down; }));
  std::string missing;
  if (usable < shard->settings.quorum)
    missing = "Not enough available Sentinels to reach the specified quorum for this master";
  if (usable < shard->voters() / 2 + 1) {
    missing += missing.empty() ? "" : ". ";
    missing += "Not enough available Sentinels to reach the majority and authorize a failover";
  }
  if (!missing.empty())
    return call.reply.error(fmt::format("NOQUORUM {} usable Sentinels. {}", usable, missing));
  reply_has_quorum(call, usable);
}

// Tells another Sentinel whether this one considers the primary down, and votes for a failover leader if a
// vote is requested.
void is_master_down_by_addr(Call& call) {
  const auto port = call.integer(3);
  const auto epoch = port ? call.integer(4) : std::nullopt;
  if (!epoch) return;
  const std::string host(call.arg(2));
  sentinel::Effects effects;
  const auto opinion =
      sentinel_of(call).ask({host, host, static_cast<int>(*port)}, {static_cast<std::uint64_t>(*epoch)},
                            std::string(call.arg(5)), call.now, effects);
  // Report the vote only if it was saved to disk. Otherwise this Sentinel could vote again in the same epoch
  // after a crash.
  const bool is_saved = actions_of(call).carry_out(std::move(effects));
  call.reply.array(3);
  call.reply.integer(opinion.is_down ? 1 : 0);
  call.reply.bulk(opinion.leader.empty() || !is_saved ? "*" : std::string_view(opinion.leader));
  call.reply.integer(static_cast<std::int64_t>(opinion.epoch.value));
}

void pending_scripts(Call& call) {
  const auto scripts = sentinel_of(call).scripts(call.now.mono);
  call.reply.array(scripts.size());
  for (const Sentinel::Script& script : scripts) {
    call.reply.map(5);
    call.reply.bulk("argv");
    call.reply.array(script.words.size());
    for (const std::string& word : script.words) call.reply.bulk(word);
    const std::pair<std::string_view, std::string> fields[] = {{"flags",
                                                                script.runs ? "running" : "scheduled"},
                                                               {"pid", concat({script.process})},
                                                               {script.runs ? "run-time" : "run-delay",
                                                                concat({script.time.count()})},
                                                               {"retry-num", concat({script.tries})}};
    for (const auto& [name, value] : fields) {
      call.reply.bulk(name);
      call.reply.bulk(value);
    }
  }
}

void sentinel_doctor(Call& call) { call.reply.verbatim("txt", sentinel_of(call).doctor_text(call.now.mono)); }

constexpr ArgSpec kIsMasterDownArgs[] = {text_arg("ip"), int_arg("port"), int_arg("current-epoch"),
                                         text_arg("runid")};
constexpr ArgSpec kNamesArgs[] = {optional(multiple(text_arg("master-name")))};

constexpr CommandSpec kMasters =
    sentinel_view("MASTERS", "Lists the monitored primaries.", exactly(2), masters);
constexpr CommandSpec kMaster =
    sentinel_view("MASTER", "Returns the state of a primary.", exactly(3), master, kPrimaryNameArgs);
constexpr CommandSpec kReplicas = sentinel_view("REPLICAS", "Lists the replicas of a primary.", exactly(3),
                                                sentinel_replicas, kPrimaryNameArgs);
constexpr CommandSpec kSlaves = sentinel_view("SLAVES", "Lists the replicas of a primary.", exactly(3),
                                              sentinel_replicas, kPrimaryNameArgs);
constexpr CommandSpec kSentinels =
    sentinel_view("SENTINELS", "Lists the other Sentinels that monitor a primary.", exactly(3), sentinels,
                  kPrimaryNameArgs);
constexpr CommandSpec kGetMasterAddrByName =
    sentinel_view("GET-MASTER-ADDR-BY-NAME", "Returns the address of a primary.", exactly(3),
                  get_master_addr_by_name, kPrimaryNameArgs);
constexpr CommandSpec kMyid =
    sentinel_view("MYID", "Returns the id of this Sentinel.", exactly(2), sentinel_myid);
constexpr CommandSpec kInfoCache =
    sentinel_view("INFO-CACHE", "Returns the cached INFO replies of the servers.", at_least(3), info_cache,
                  kNamesArgs);
constexpr CommandSpec kCkquorum =
    sentinel_view("CKQUORUM", "Checks whether there are enough Sentinels for a failover.", exactly(3),
                  ckquorum, kPrimaryNameArgs);
constexpr CommandSpec kDoctor = sentinel_view("DOCTOR", "Reports problems, their fixes and recent decisions.",
                                              exactly(2), sentinel_doctor);
constexpr CommandSpec kIsMasterDownByAddr =
    sentinel_view("IS-MASTER-DOWN-BY-ADDR", "Returns whether a primary is down, and votes for a leader.",
                  exactly(6), is_master_down_by_addr, kIsMasterDownArgs);
constexpr CommandSpec kPendingScripts =
    sentinel_view("PENDING-SCRIPTS", "Lists the running and queued scripts.", exactly(2), pending_scripts);

// Builds the spec of one of Valkey's aliases, such as PRIMARIES for MASTERS.
constexpr CommandSpec valkey_alias(std::string_view name, CommandSpec spec) {
  spec.name = name;
  spec.since = "8.0.0";
  return spec;
}
constexpr CommandSpec kPrimaries = valkey_alias("PRIMARIES", kMasters);
constexpr CommandSpec kPrimary = valkey_alias("PRIMARY", kMaster);
constexpr CommandSpec kGetPrimaryAddrByName = valkey_alias("GET-PRIMARY-ADDR-BY-NAME", kGetMasterAddrByName);
constexpr CommandSpec kIsPrimaryDownByAddr = valkey_alias("IS-PRIMARY-DOWN-BY-ADDR", kIsMasterDownByAddr);

}  // namespace

void reply_has_quorum(Call& call, std::size_t usable) {
  call.reply.status(
      fmt::format("OK {} usable Sentinels. Quorum and failover authorization can be reached", usable));
}

SpecList sentinel_views() {
  static constexpr const CommandSpec* kSpecs[] = {&kCkquorum,
                                                  &kDoctor,
                                                  &kGetMasterAddrByName,
                                                  &kGetPrimaryAddrByName,
                                                  &kInfoCache,
                                                  &kIsMasterDownByAddr,
                                                  &kIsPrimaryDownByAddr,
                                                  &kMaster,
                                                  &kMasters,
                                                  &kMyid,
                                                  &kPendingScripts,
                                                  &kPrimaries,
                                                  &kPrimary,
                                                  &kReplicas,
                                                  &kSentinels,
                                                  &kSlaves};
  return kSpecs;
}

}  // namespace skein
