// The commands of replicas and of clients that wait for them: REPLCONF, PSYNC, SYNC, WAIT. REPLICAOF and the
// commands that describe replication are elsewhere.
#include <algorithm>

#include <skein/acl/verdict.h>
#include <skein/base/host_text.h>
#include <skein/base/successor_check.h>
#include <skein/base/text.h>
#include <skein/base/wire_words.h>
#include <skein/command/handling/blocking.h>
#include <skein/commands/replication/specs.h>
#include <skein/services/process_actions.h>
#include <skein/services/replication_actions.h>
#include <skein/services/services.h>
#include <skein/services/slot_migration_actions.h>
#include <skein/session/access.h>
#include <skein/session/waiting_room.h>
#include <skein/stats/command_stats.h>

namespace skein {

namespace {

constexpr std::size_t kLongestFilter = 4096;
constexpr std::size_t kShownOfFilter = 128;

ReplicaSession& introduced(Call& call) {
  if (call.session.replica == nullptr) call.session.replica = std::make_unique<ReplicaSession>();
  return *call.session.replica;
}

// The outcome of reading one option.
enum class Option : std::uint8_t { kTaken, kRefused, kEndsCall };

Option read_port(Call& call, std::size_t at) {
  const auto port = call.integer(at);
  if (!port) return Option::kRefused;
  introduced(call).listening_port =
      *port > 0 && *port <= 65535 ? static_cast<std::uint16_t>(*port) : std::uint16_t{0};
  return Option::kTaken;
}

Option read_address(Call& call, std::size_t at) {
  const std::string_view address = call.arg(at);
  if (address.size() > kLongestHost) {
    call.reply.error(fmt::format("ERR REPLCONF ip-address provided by replica instance is too long: {} bytes",
                                 address.size()));
    return Option::kRefused;
  }
  if (!address.empty() && !is_host_text(address)) {
    call.reply.error("ERR REPLCONF ip-address provided by replica instance is invalid");
    return Option::kRefused;
  }
  introduced(call).announced_ip = address;
  return Option::kTaken;
}

std::optional<PeerAge> parse_oldest_peer(std::string_view word) {
  if (!word.starts_with(wire_words::kOldestPeerIs)) return std::nullopt;
  word.remove_prefix(wire_words::kOldestPeerIs.size());
  const auto* found = std::find(kPeerAgeWords.begin(), kPeerAgeWords.end(), word);
  if (found == kPeerAgeWords.end()) return std::nullopt;
  return static_cast<PeerAge>(found - kPeerAgeWords.begin());
}

// Words we do not know are of later versions: what they offer is not used.
Option read_capability(Call& call, std::size_t at) {
  SlotMigrationActions* const migrations = services_of(call).slot_migrations;
  if (call.origin == CallOrigin::kPrimary && migrations != nullptr &&
      call.arg(at).starts_with(wire_words::kMigrationMarksAre))
    migrations->follow_marks(call.arg(at).substr(wire_words::kMigrationMarksAre.size()));
  if (call.is_word(at, "eof")) introduced(call).capable_of_eof = true;
  if (call.is_word(at, "psync2")) introduced(call).capable_of_psync2 = true;
  if (call.is_word(at, wire_words::kSkeinCapability)) introduced(call).is_skein = true;
  if (call.is_word(at, wire_words::kSuccessorCheck)) introduced(call).is_checkable = true;
  if (call.arg(at).starts_with(wire_words::kListenerKeyIs))
    introduced(call).listener_key =
        call.arg(at).substr(wire_words::kListenerKeyIs.size(), kListenerKeyDigits);
  if (call.is_word(at, wire_words::kRecovery)) introduced(call).offers_recovery = true;
  if (call.is_word(at, wire_words::kIdOffsetCapability)) introduced(call).wants_id_offset = true;
  if (call.arg(at).starts_with(wire_words::kSourceIs))
    introduced(call).source =
        NodeId::parse(call.arg(at).substr(wire_words::kSourceIs.size())).value_or(NodeId{});
  if (call.arg(at).starts_with(wire_words::kNodeIs))
    introduced(call).node = NodeId::parse(call.arg(at).substr(wire_words::kNodeIs.size())).value_or(NodeId{});
  if (call.arg(at).starts_with(wire_words::kModulesAre))
    introduced(call).modules = ModuleSet::parse(call.arg(at).substr(wire_words::kModulesAre.size()));
  if (call.session.is_primary_link && call.arg(at).starts_with(wire_words::kModulePeersAre))
    services_of(call).replication.on_primary_module_peers(
        call.arg(at).substr(wire_words::kModulePeersAre.size()));
  if (call.session.is_primary_link && call.arg(at).starts_with(wire_words::kCommittedIs)) {
    const auto offset = parse_int64(call.arg(at).substr(wire_words::kCommittedIs.size()));
    services_of(call).replication.on_primary_commit_offset(
        offset.transform([](std::int64_t value) { return ReplOffset{value}; }));
  }
  if (const auto age = parse_oldest_peer(call.arg(at)); age && call.session.is_primary_link)
    services_of(call).replication.on_primary_oldest_peer(*age);
  return Option::kTaken;
}

// Valkey's: major.minor.patch, each a byte.
Option read_version(Call& call, std::size_t at) {
  const std::string_view version = call.arg(at);
  const auto major = parse_uint64(version.substr(0, version.find('.')));
  if (!major || *major > UINT8_MAX || std::count(version.begin(), version.end(), '.') != 2) {
    call.reply.error(fmt::format("ERR Unrecognized version format: {}", errors::shown(version)));
    return Option::kRefused;
  }
  introduced(call).valkey_major = static_cast<int>(*major);
  const std::string_view rest = version.substr(version.find('.') + 1);
  introduced(call).valkey_minor =
      static_cast<std::uint8_t>(parse_uint64(rest.substr(0, rest.find('.'))).value_or(0));
  return Option::kTaken;
}

// The token is two decimal numbers joined by a hyphen.
Option read_sync_token(Call& call, std::size_t at) {
  const std::string_view text = call.arg(at);
  const std::size_t hyphen = text.find('-');
  const auto source = parse_uint64(text.substr(0, hyphen));
  const auto replica =
      hyphen == std::string_view::npos ? std::nullopt : parse_uint64(text.substr(hyphen + 1));
  if (!source || !replica || introduced(call).is_replica()) {
    call.reply.error("ERR REPLCONF sync-token is malformed, or was sent after PSYNC");
    return Option::kRefused;
  }
  introduced(call).token = {*source, *replica};
  return Option::kTaken;
}

// Returns the number after the word `name`, if that word is at position `at`.
std::optional<ReplOffset> read_named_offset(Call& call, std::size_t at, std::string_view name) {
  if (at + 1 >= call.size() || !call.is_word(at, name)) return std::nullopt;
  const auto offset = parse_int64(call.arg(at + 1));
  return offset ? std::optional(ReplOffset{*offset}) : std::nullopt;
}

// Never answered: it stands between a replica's reads of the stream.
Option read_acknowledgement(Call& call, std::size_t at) {
  const auto offset = parse_int64(call.arg(at));
  if (!offset || call.session.replica == nullptr || !call.session.replica->is_replica())
    return Option::kEndsCall;
  const auto aof = read_named_offset(call, at + 1, "fack");
  const std::size_t next = at + (aof ? 3 : 1);
  const auto safe = read_named_offset(call, next, "sack");
  call.session.replica->sync_acknowledged = safe <= ReplOffset{*offset} ? safe : std::nullopt;
  call.session.replica->sync_received = read_named_offset(call, next + 2, "recv");
  call.session.replica->lacked_behind = {};
  for (const std::string_view word : call.arguments.subspan(at)) {
    if (word.starts_with(wire_words::kReplicasLack))
      call.session.replica->lacked_behind = ModuleSet::parse(word.substr(wire_words::kReplicasLack.size()));
  }
  call.session.replica->oldest_behind = parse_oldest_peer(call.arguments.back()).value_or(PeerAge::kCurrent);
  services_of(call).replication.on_acknowledged(call.session, ReplOffset{*offset}, aof);
  return Option::kEndsCall;
}

Option read_question(Call& call) {
  if (services_of(call).replication.follows_primary()) services_of(call).replication.acknowledge_to_primary();
  return Option::kEndsCall;
}

// Nothing once it was refused.
std::optional<bool> read_switch(Call& call, std::size_t at) {
  const auto value = call.integer(at);
  if (!value) return std::nullopt;
  if (*value < 0 || *value > 1) {
    call.reply.error(errors::kNeitherZeroNorOne);
    return std::nullopt;
  }
  return *value == 1;
}

Option read_rdb_only(Call& call, std::size_t at) {
  const auto value = read_switch(call, at);
  if (!value) return Option::kRefused;
  introduced(call).rdb_only = *value;
  return Option::kTaken;
}

Option refuse_filter(Call& call, std::string_view word) {
  call.reply.error(fmt::format("ERR Unsupported rdb-filter-only option: {}", word));
  return Option::kRefused;
}

// The words say what is wanted; none of them, nothing but the frame.
Option read_filter(Call& call, std::size_t at) {
  // One word is known: what is longer than people write holds another one, and would be
  // cut into millions of pieces.
  if (call.arg(at).size() > kLongestFilter) {
    return refuse_filter(call, call.arg(at).substr(0, kShownOfFilter));
  }
  const auto words = split_words(call.arg(at));
  if (!words || call.arg(at).find('\0') != std::string_view::npos) {
    call.reply.error("ERR Missing rdb-filter-only values");
    return Option::kRefused;
  }
  ReplicaSession& replica = introduced(call);
  replica.wants_keys = replica.wants_functions = false;
  for (const std::string& word : *words) {
    if (!equals_ignore_case(word, "functions")) {
      return refuse_filter(call, word);
    }
    replica.wants_functions = true;
  }
  return Option::kTaken;
}

// Returns whether the client's user may run PSYNC, and replies with an error if it may not.
bool check_may_replicate(Call& call) {
  static constexpr std::string_view kPsync[] = {"psync", "?", "-1"};
  const Services& services = services_of(call);
  const Command* const psync = services.commands.resolve_original(kPsync);
  if (psync == nullptr ||
      check_permissions(services.access.effective_user(call.session), *psync, kPsync).allows())
    return true;
  call.reply.error("NOPERM this user has no permissions to run the 'psync' command");
  return false;
}

// The asking primary would need PSYNC after a failover.
Option answer_successor_check(Call& call) {
  if (check_may_replicate(call)) call.reply.status(services_of(call).process.successor_report().encode());
  return Option::kEndsCall;
}

Option read_recovery_offer(Call& call, std::size_t at) {
  if (!check_may_replicate(call)) return Option::kRefused;
  if (call.origin != CallOrigin::kClient ||
      !services_of(call).process.on_recovery_offer(call.session, call.arg(at)))
    return Option::kTaken;
  call.reply.status(wire_words::kSendDataset);
  return Option::kEndsCall;
}

Option read_recovery_data(Call& call, std::size_t at) {
  if (call.origin != CallOrigin::kClient ||
      !services_of(call).process.on_recovery_data(call.session, call.arg(at))) {
    call.reply.error(errors::kNoRecoveryCopy);
    return Option::kRefused;
  }
  return call.arg(at).empty() ? Option::kTaken : Option::kEndsCall;
}

Option read_option(Call& call, std::size_t at) {
  if (call.is_word(at, "listening-port")) return read_port(call, at + 1);
  if (call.is_word(at, "ip-address")) return read_address(call, at + 1);
  if (call.is_word(at, "capa")) return read_capability(call, at + 1);
  if (call.is_word(at, "ack")) return read_acknowledgement(call, at + 1);
  if (call.is_word(at, "getack")) return read_question(call);
  if (call.is_word(at, "rdb-only")) return read_rdb_only(call, at + 1);
  if (call.is_word(at, "rdb-filter-only")) return read_filter(call, at + 1);
  if (call.is_word(at, "sync-token")) return read_sync_token(call, at + 1);
  if (call.is_word(at, "version")) return read_version(call, at + 1);
  if (call.is_word(at, wire_words::kSuccessorCheck)) return answer_successor_check(call);
  if (call.is_word(at, wire_words::kRecoveryOffer)) return read_recovery_offer(call, at + 1);
  if (call.is_word(at, wire_words::kRecoveryData)) return read_recovery_data(call, at + 1);
  // Redis 8 would do without compression and checksum, and takes a snapshot that has them.
  if (call.is_word(at, "rdb-no-compress") || call.is_word(at, "rdb-no-checksum"))
    return read_switch(call, at + 1) ? Option::kTaken : Option::kRefused;
  // Valkey 9 names its node; a replica is known by its address here.
  if (call.is_word(at, "set-cluster-node-id")) return Option::kTaken;
  call.reply.error(fmt::format("ERR Unrecognized REPLCONF option: {}", call.arg(at)));
  return Option::kRefused;
}

void replconf(Call& call) {
  if (call.origin != CallOrigin::kPrimary) ++services_of(call).stats.replication_calls;
  if (call.size() % 2 == 0) {
    call.reply.error(errors::kSyntax);
    return;
  }
  for (std::size_t i = 1; i < call.size(); i += 2) {
    if (read_option(call, i) != Option::kTaken) return;
  }
  const auto lists_modules = [](std::string_view word) { return word.starts_with(wire_words::kModulesAre); };
  if (std::ranges::none_of(call.arguments, lists_modules)) return call.reply.ok();
  std::string answer = fmt::format("OK {}{}", wire_words::kModulesAre, ModuleSet::all().names());
  if (services_of(call).replication.stream_keeps_emptied_root())
    answer += fmt::format(" {}", wire_words::kKeepsEmptiedRoot);
  if (services_of(call).process.is_recovering()) answer += fmt::format(" {}", wire_words::kRecovery);
  call.reply.status(answer);
}

constexpr CommandSpec kReplconf{
    .name = "REPLCONF",
    .summary = "Internal: exchanges replica settings and replication offsets.",
    .complexity = "O(1)",
    .since = "3.0.0",
    .group = Group::kServer,
    .arity = at_least(1),
    .flags = flag::kAdmin | flag::kNoScript | flag::kLoading | flag::kStale | flag::kAllowBusy,
    .traits = {.said_by_replicas = true, .is_for_replicas = true, .never_paused = true, .skips_audit = true},
    .doc_flags = doc_flag::kSysCmd,
    .handler = replconf,
};

void psync(Call& call) {
  const auto next_byte = call.integer(2);
  if (!next_byte) return;
  const bool takes_over = call.size() > 3 && call.is_word(3, "failover");
  services_of(call).replication.serve_replica(call.session, {.old_protocol = false,
                                                             .id = call.arg(1),
                                                             .next_byte = *next_byte,
                                                             .takes_over = takes_over});
}

constexpr ArgSpec kPsyncArgs[] = {{.name = "replicationid"}, {.name = "offset", .type = ArgType::kInteger}};
constexpr CommandSpec kPsync{
    .name = "PSYNC",
    .summary = "Internal: starts replication, resuming from an offset if possible.",
    .since = "2.8.0",
    .group = Group::kServer,
    .arity = at_least(3),
    .flags = flag::kAdmin | flag::kNoScript | flag::kNoAsyncLoading | flag::kNoMulti,
    .traits = {.changes_connection = true, .skips_audit = true},
    .args = kPsyncArgs,
    .handler = psync,
};

void sync(Call& call) {
  services_of(call).replication.serve_replica(call.session,
                                              {.old_protocol = true, .id = "?", .next_byte = -1});
}

constexpr CommandSpec kSync{
    .name = "SYNC",
    .summary = "Internal: starts replication with a full sync.",
    .since = "1.0.0",
    .group = Group::kServer,
    .arity = exactly(1),
    .flags = flag::kAdmin | flag::kNoScript | flag::kNoAsyncLoading | flag::kNoMulti,
    .traits = {.changes_connection = true, .skips_audit = true},
    .handler = sync,
};

void wait(Call& call) {
  ReplicationActions& replication = services_of(call).replication;
  if (replication.follows_primary()) {
    call.reply.error(
        "ERR WAIT cannot be used with replica instances. Please also note that since Redis 4.0 if a replica "
        "is configured to be writable (which is not the default) writes to replicas are just local and are "
        "not propagated.");
    return;
  }
  const auto wanted = call.integer(1);
  if (!wanted) return;
  const auto until = read_timeout_millis(call, 2);
  if (!until) return;
  const std::uint64_t acknowledged = replication.acknowledged_by(call.session);
  const bool enough = *wanted <= 0 || acknowledged >= static_cast<std::uint64_t>(*wanted);
  if (enough || call.origin != CallOrigin::kClient) {
    call.reply.integer(static_cast<std::int64_t>(acknowledged));
    return;
  }
  SuspendedCall& wait = call.suspend(SuspendReason::kReplicas);
  wait.wanted = static_cast<std::uint64_t>(*wanted);
  call.node.waiting.limit(wait, *until, [&replication, &session = call.session](ReplyWriter& reply) {
    reply.integer(static_cast<std::int64_t>(replication.acknowledged_by(session)));
  });
  replication.ask_for_offsets();
}

constexpr ArgSpec kWaitArgs[] = {
    {.name = "numreplicas", .type = ArgType::kInteger},
    {.name = "timeout", .type = ArgType::kInteger},
};
constexpr CommandSpec kWait{
    .name = "WAIT",
    .summary = "Waits until the given number of replicas acknowledge this connection's writes.",
    .complexity = "O(1)",
    .since = "3.0.0",
    .group = Group::kGeneric,
    .arity = exactly(3),
    .traits = {.changes_connection = true},
    .acl_also = category::kConnection,
    .args = kWaitArgs,
    .tips = {"request_policy:all_shards", "response_policy:agg_min"},
    .handler = wait,
};

// How it ends, at once, when enough disks have it or when the time is over.
void tell_keepers(ReplyWriter& reply, const ReplicationActions::Keepers& keepers, bool wants_own) {
  if (wants_own && !keepers.has_own_file) {
    reply.error("ERR WAITAOF cannot be used when numlocal is set but appendonly is disabled.");
    return;
  }
  reply.array(2);
  reply.integer(keepers.own ? 1 : 0);
  reply.integer(static_cast<std::int64_t>(keepers.replicas));
}

void waitaof(Call& call) {
  const auto own = call.integer(1);
  if (!own) return;
  if (*own < 0 || *own > 1) return call.reply.error(errors::kNeitherZeroNorOne);
  const auto wanted = call.integer(2);
  if (!wanted) return;
  if (*wanted < 0) return call.reply.error(errors::kNotPositive);
  const auto until = read_timeout_millis(call, 3);
  if (!until) return;
  ReplicationActions& replication = services_of(call).replication;
  if (replication.follows_primary()) {
    call.reply.error(
        "ERR WAITAOF cannot be used with replica instances. Please also note that writes to replicas are just "
        "local and are not propagated.");
    return;
  }
  const bool wants_own = *own == 1;
  const auto keepers = replication.kept_by(call.session);
  const bool enough = (keepers.own || !wants_own) && keepers.replicas >= static_cast<std::uint64_t>(*wanted);
  if (enough || (wants_own && !keepers.has_own_file) || call.origin != CallOrigin::kClient)
    return tell_keepers(call.reply, keepers, wants_own);
  SuspendedCall& wait = call.suspend(SuspendReason::kDisks);
  wait.wanted = static_cast<std::uint64_t>(*wanted);
  wait.wants_own = wants_own;
  call.node.waiting.limit(wait, *until,
                          [&replication, &session = call.session, wants_own](ReplyWriter& reply) {
                            tell_keepers(reply, replication.kept_by(session), wants_own);
                          });
  if (*wanted > 0) replication.ask_for_offsets();
}

constexpr ArgSpec kWaitaofArgs[] = {
    {.name = "numlocal", .type = ArgType::kInteger},
    {.name = "numreplicas", .type = ArgType::kInteger},
    {.name = "timeout", .type = ArgType::kInteger},
};
constexpr CommandSpec kWaitaof{
    .name = "WAITAOF",
    .summary = "Waits until this connection's writes are fsynced to the AOF locally, on replicas, or both.",
    .complexity = "O(1)",
    .since = "7.2.0",
    .group = Group::kGeneric,
    .arity = exactly(4),
    .traits = {.changes_connection = true},
    .acl_also = category::kConnection,
    .args = kWaitaofArgs,
    .tips = {"request_policy:all_shards", "response_policy:agg_min"},
    .handler = waitaof,
};

}  // namespace

SpecList replication_stream_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kPsync, &kReplconf, &kSync, &kWait, &kWaitaof};
  return kSpecs;
}

}  // namespace skein
