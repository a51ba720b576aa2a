// DEBUG: for tests of servers and clients. Guarded by enable-debug-command; its
// subcommands are no commands of their own, so they stand in a table of their own.
#include "debug_commands.h"

#include <cmath>

#include <skein/base/text.h>
#include <skein/command/handling/help.h>
#include <skein/commands/debug/specs.h>
#include <skein/scripting/scripts.h>
#include <skein/services/append_only_actions.h>
#include <skein/services/cluster_actions.h>
#include <skein/services/config_actions.h>
#include <skein/services/process_actions.h>
#include <skein/services/replication_actions.h>
#include <skein/services/services.h>
#include <skein/services/snapshot_actions.h>

#include "digest.h"

namespace skein {

namespace {

void debug_segfault(Call& call) { services_of(call).process.crash(false); }

void debug_panic(Call& call) { services_of(call).process.crash(true); }

void debug_log(Call& call) {
  services_of(call).process.log_warning(fmt::format("DEBUG LOG: {}", call.arg(2)));
  call.reply.ok();
}

// The text is the whole reply, which need not be one that errors are counted by.
void debug_error(Call& call) {
  std::string text = fmt::format("-{}", call.arg(2));
  for (char& c : text) {
    if (c == '\r' || c == '\n') c = ' ';
  }
  call.reply.raw(text + "\r\n");
}

void debug_digest(Call& call) {
  call.reply.status(digest_of(call.keyspace, call.compat().doubles_in_digest).hex());
}

// Of what is in the table, expired or not.
void debug_digest_value(Call& call) {
  call.reply.array(call.size() - 2);
  for (std::size_t i = 2; i < call.size(); ++i) {
    Digest digest(call.compat().doubles_in_digest);
    if (const Entry* entry = call.db().peek(call.key(i))) mix_value(digest, *entry);
    call.reply.status(digest.hex());
  }
}

void debug_sleep(Call& call) {
  constexpr double kLongest = 100.0 * 365 * 24 * 3600;
  const auto given = parse_double(call.arg(2));
  if (!given) {
    call.reply.error(errors::kNotFloat);
    return;
  }
  if (*given > 0) {
    services_of(call).process.sleep(
        microseconds{static_cast<std::int64_t>(std::min(*given, kLongest) * 1e6)});
  }
  call.reply.ok();
}

void debug_set_active_expire(Call& call) {
  const auto on = call.integer(2);
  if (!on) return;
  services_of(call).process.set_active_expire(*on != 0);
  call.reply.ok();
}

void debug_pause_cron(Call& call) {
  const auto on = call.integer(2);
  if (!on) return;
  services_of(call).process.pause_cron(*on != 0);
  call.reply.ok();
}

void debug_rewrite_config(Call& call) {
  const auto written = services_of(call).config_actions.rewrite_config(RewriteExtent::kEverything);
  if (!written) return call.reply.error("ERR CONFIG-REWRITE-FORCE-ALL failed");
  call.reply.ok();
}

// There is none that would grow and shrink.
void debug_reply_buffer(Call& call) {
  if (call.is_word(2, "resizing") || call.is_word(2, "peak-reset-time")) return call.reply.ok();
  refuse_subcommand(call);
}

void debug_skip_checksums(Call& call) {
  const auto on = call.integer(2);
  if (!on) return;
  services_of(call).process.skips_payload_sums = *on != 0;
  call.reply.ok();
}

void debug_allow_in_scripts(Call& call) {
  const auto on = call.integer(2);
  if (!on) return;
  services_of(call).scripts.allows_administration = *on != 0;
  call.reply.ok();
}

void debug_change_repl_id(Call& call) {
  services_of(call).replication.change_id();
  call.reply.ok();
}

void debug_ignore_packets(Call& call) {
  const auto type = call.integer(2);
  if (!type) return;
  if (ClusterActions* cluster = services_of(call).cluster_actions) cluster->ignore_packets_of(*type);
  call.reply.ok();
}

// The count of changes begins anew, which is no change for replicas.
void debug_reload(Call& call) {
  call.propagate_nothing();
  SnapshotActions::Reload how;
  for (std::size_t i = 2; i < call.size(); ++i) {
    if (call.is_word(i, "merge")) {
      how.merge = true;
    } else if (call.is_word(i, "noflush")) {
      how.flush = false;
    } else if (call.is_word(i, "nosave")) {
      how.save = false;
    } else {
      call.reply.error("ERR DEBUG RELOAD only supports the MERGE, NOFLUSH and NOSAVE options.");
      return;
    }
  }
  // Merged keys may replace keys that are in flight.
  call.keyspace.context().flying.before_flush(-1);
  if (const auto done = services_of(call).snapshots.reload(how); !done) {
    call.reply.error(done.error().message());
  } else {
    if (!how.save) services_of(call).replication.on_stale_reload();
    call.reply.ok();
  }
}

void debug_load_append_only(Call& call) {
  call.propagate_nothing();
  call.keyspace.context().flying.before_flush(-1);
  const auto done = services_of(call).append_only.reload_append_only();
  done ? call.reply.ok()
       : call.reply.error("ERR Error trying to load the AOF files: " + done.error().message());
}

void debug_help(Call& call);

struct DebugCommand {
  std::string_view name;
  std::size_t fewest;  // words, DEBUG and the name included
  std::size_t most;
  void (*run)(Call&);
  std::string_view syntax;
  std::string_view summary;
  bool skips_audit = false;
};

constexpr std::size_t kAny = SIZE_MAX;
constexpr bool kChangesNothing = true;
constexpr DebugCommand kCommands[] = {
    {"ASSERT", 2, kAny, debug_panic, "", "Crashes the server with a failed assertion."},
    {"CHANGE-REPL-ID", 2, 2, debug_change_repl_id, "", "Generates a new replication ID."},
    {"CONFIG-REWRITE-FORCE-ALL", 2, 2, debug_rewrite_config, "",
     "Writes each directive to the configuration file, including defaults."},
    {"DIGEST", 2, 2, debug_digest, "", "Returns a digest of the whole dataset.", kChangesNothing},
    {"DIGEST-VALUE", 2, kAny, debug_digest_value, "<key> [<key> ...]",
     "Returns a digest of each key's value.", kChangesNothing},
    {"DROP-CLUSTER-PACKET-FILTER", 3, 3, debug_ignore_packets, "<packet-type>",
     "Ignores packets of the cluster bus that have this type; -1 for none."},
    {"ERROR", 3, 3, debug_error, "<string>", "Replies with this error.", kChangesNothing},
    {"HELP", 2, 2, debug_help, "", "Lists the subcommands.", kChangesNothing},
    {"HTSTATS", 3, 3, debug_htstats, "<dbid>", "Returns the sizes of a database's hash tables.",
     kChangesNothing},
    {"HTSTATS-KEY", 3, 3, debug_htstats_key, "<key>", "Returns the hash table size of a hash or set.",
     kChangesNothing},
    {"LISTPACK", 3, 3, debug_listpack, "<key>", "Writes a packed value to the log, element by element.",
     kChangesNothing},
    {"LOADAOF", 2, 2, debug_load_append_only, "",
     "Empties the databases and reloads the data from the AOF on disk."},
    {"LOG", 3, 3, debug_log, "<message>", "Writes a line to the log.", kChangesNothing},
    {"MALLCTL", 3, 4, debug_allocator_number, "<name> [<value>]",
     "Reads or sets a numeric jemalloc control."},
    {"MALLCTL-STR", 3, 4, debug_allocator_text, "<name> [<value>|VOID]",
     "Reads or sets a jemalloc string; VOID triggers an action."},
    {"OBJECT", 3, 3, debug_object, "<key>", "Describes how a value is stored.", kChangesNothing},
    {"PANIC", 2, kAny, debug_panic, "", "Crashes the server with a failed assertion."},
    {"PAUSE-CRON", 3, 3, debug_pause_cron, "<0|1>", "Pauses or resumes periodic tasks."},
    {"POPULATE", 3, 5, debug_populate, "<count> [<prefix>] [<size>]",
     "Creates test keys in any slot, without replicating them."},
    {"PROTOCOL", 3, 3, debug_protocol, "<type>", "Replies with a value of this type.", kChangesNothing},
    {"QUICKLIST-PACKED-THRESHOLD", 3, 3, debug_packed_threshold, "<size>",
     "Has no effect; accepted for compatibility with Redis's tests."},
    {"RELOAD", 2, kAny, debug_reload, "[MERGE] [NOFLUSH] [NOSAVE]",
     "Saves the data, empties the databases and loads them again. MERGE overwrites existing keys."},
    {"REPLYBUFFER", 4, 4, debug_reply_buffer, "RESIZING|PEAK-RESET-TIME <value>",
     "Has no effect; accepted for compatibility with Redis's tests."},
    {"SEGFAULT", 2, kAny, debug_segfault, "", "Crashes the server with a segmentation fault."},
    {"SET-ACTIVE-EXPIRE", 3, 3, debug_set_active_expire, "<0|1>", "Enables or disables active key expiry."},
    {"SET-DISABLE-DENY-SCRIPTS", 3, 3, debug_allow_in_scripts, "<0|1>",
     "Lets scripts call administrative commands."},
    {"SET-SKIP-CHECKSUM-VALIDATION", 3, 3, debug_skip_checksums, "<0|1>",
     "Makes RESTORE accept payloads with a wrong checksum."},
    {"SLEEP", 3, 3, debug_sleep, "<seconds>", "Blocks the server for this many seconds, such as 0.5.",
     kChangesNothing},
};

void debug_help(Call& call) {
  call.reply.array(std::size(kCommands) * 2 + 1);
  call.reply.status("DEBUG <subcommand> [<arg> [value] [opt] ...]. Subcommands are:");
  for (const DebugCommand& command : kCommands) {
    call.reply.status(command.syntax.empty() ? std::string(command.name)
                                             : fmt::format("{} {}", command.name, command.syntax));
    call.reply.status(fmt::format("    {}", command.summary));
  }
}

void debug(Call& call) {
  for (const DebugCommand& command : kCommands) {
    if (!equals_ignore_case(command.name, call.arg(1))) continue;
    if (call.size() < command.fewest || call.size() > command.most) break;
    call.skips_audit = command.skips_audit;
    command.run(call);
    return;
  }
  refuse_subcommand(call);
}

}  // namespace

constexpr CommandSpec kDebugCommand{
    .name = "DEBUG",
    .summary = "Provides subcommands for testing the server.",
    .complexity = "Depends on the subcommand.",
    .since = "1.0.0",
    .group = Group::kServer,
    .arity = at_least(2),
    .flags = flag::kAdmin | flag::kNoScript | flag::kLoading | flag::kStale,
    .traits = {.is_debug = true},
    .doc_flags = doc_flag::kSysCmd,
    .handler = debug,
};

SpecList debug_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kDebugCommand};
  return kSpecs;
}

}  // namespace skein
