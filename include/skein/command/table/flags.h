// Command metadata: Redis's command flags, Skein's internal traits, ACL categories and key spec flags.
//
// They are separate from CommandSpec because most source files need only these definitions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

namespace skein {

// The maximum number of commands, including subcommands. This is the size of the ACL command bitmap.
inline constexpr std::size_t kMaxCommands = 512;

class NodeView;
struct Call;
using Handler = void (*)(Call&);
// A script can declare flags such as no-writes. This callback finds the script that a command would run, and
// converts its flags to command flags (kWrite, kDenyOom, kStale). Returns nullopt if the script declares
// none.
using DeclaredFlags = std::optional<std::uint32_t> (*)(NodeView& node,
                                                       std::span<const std::string_view> arguments);

// The Redis command flags, as reported by COMMAND.
namespace flag {
enum : std::uint32_t {
  kWrite = 1U << 0,
  kReadOnly = 1U << 1,
  kDenyOom = 1U << 2,
  kAdmin = 1U << 3,
  kPubsub = 1U << 4,
  kNoScript = 1U << 5,
  kBlocking = 1U << 6,
  kLoading = 1U << 7,
  kStale = 1U << 8,
  kSkipMonitor = 1U << 9,
  kSkipSlowlog = 1U << 10,
  kAsking = 1U << 11,
  kFast = 1U << 12,
  kNoAuth = 1U << 13,
  kMayReplicate = 1U << 14,
  kNoMandatoryKeys = 1U << 15,
  kNoAsyncLoading = 1U << 16,
  kAllowBusy = 1U << 17,
  kNoMulti = 1U << 18,
  kModule = 1U << 19,  // Derived from Group::kModule.
};
}  // namespace flag

// Specifies which arguments of a command are Pub/Sub channels that need an ACL check.
enum class NamedChannels : std::uint8_t { kNone, kFirst, kAll, kAllPatterns };

// Internal properties of a command, which COMMAND does not report.
struct CommandTraits {
  // Even if rename-command has renamed the command, replicas may send it by its built-in name (REPLCONF).
  bool said_by_replicas = false;
  // The command is accepted only from a primary or an AOF. Ordinary clients get an unknown command error.
  bool replication_only = false;
  // The command may appear in the replication stream but changes no data, so the AOF omits it (PING,
  // PUBLISH).
  bool is_for_replicas = false;
  // The command's first argument may be Sentinel's hello channel (PUBLISH).
  bool carries_hello = false;
  // The command changes the connection's state, so later requests must not be parsed until it has run (AUTH,
  // SELECT, HELLO...).
  bool changes_connection = false;
  // Executed at once inside MULTI instead of being queued (EXEC, DISCARD, WATCH...).
  bool runs_in_multi = false;
  // The command runs a transaction, so checks such as OOM and READONLY depend on the queued commands (EXEC).
  bool executes = false;
  // Runs a script, which may use any key and may take long (EVAL, FCALL).
  bool runs_script = false;
  // The command compiles a script, which can take as long as running one (SCRIPT LOAD, FUNCTION LOAD).
  bool compiles = false;
  // The command is exempt from CLIENT PAUSE ALL.
  bool never_paused = false;
  // The command runs locally on a migrating or importing slot, without an ASK redirection (MIGRATE).
  bool moves_slot = false;
  // Like a write, the command gets MISCONF while persistence fails, so that health checks notice (PING).
  bool tells_disk_trouble = false;
  // The command is read-only but updates a cache inside the value (PFCOUNT), so pending zero-copy replies
  // must not reference the value while it runs.
  bool updates_cached_value = false;
  // The command may read keys that its arguments do not list (SORT with BY or GET).
  bool reads_by_pattern = false;
  // The command uses the function libraries, which are replicated like keys (FUNCTION LIST, FCALL).
  bool reads_libraries = false;
  // The command is allowed while a RESP2 client is subscribed. Other commands are not, because the client
  // could confuse their replies with Pub/Sub messages.
  bool runs_while_subscribed = false;
  // The command is also available in Sentinel mode.
  bool in_sentinel = false;
  // When a primary sends this command name, it resolves to a separate, replication-only implementation.
  bool differs_in_stream = false;
  // Guarded by enable-debug-command.
  bool is_debug = false;
  // The command has kAdmin, but is not logged (command/audit.h), because it changes nothing beyond its own
  // connection or is part of a protocol between servers (CONFIG GET, PSYNC).
  bool skips_audit = false;
  // The name is recognized but omitted from command listings (such as POST, which detects HTTP requests).
  bool hidden = false;
  // The arguments that the ACL checks as channels. Unsubscribing needs no channel permission, so UNSUBSCRIBE
  // and its variants use kNone.
  NamedChannels channels = NamedChannels::kNone;
};

// ACL categories, in the order in which Redis lists them.
namespace category {
enum : std::uint32_t {
  kKeyspace = 1U << 0,
  kRead = 1U << 1,
  kWrite = 1U << 2,
  kSet = 1U << 3,
  kSortedSet = 1U << 4,
  kList = 1U << 5,
  kHash = 1U << 6,
  kString = 1U << 7,
  kBitmap = 1U << 8,
  kHyperLogLog = 1U << 9,
  kGeo = 1U << 10,
  kStream = 1U << 11,
  kPubsub = 1U << 12,
  kAdmin = 1U << 13,
  kFast = 1U << 14,
  kSlow = 1U << 15,
  kBlocking = 1U << 16,
  kDangerous = 1U << 17,
  kConnection = 1U << 18,
  kTransaction = 1U << 19,
  kScripting = 1U << 20,
  kFirstOfModules = 1U << 21,  // Each built-in module has a category.
};
}  // namespace category

// The flags of COMMAND's key specs: how a command uses the keys of one key spec.
namespace key_use {
enum : std::uint32_t {
  kReadOnly = 1U << 0,    // RO: reads the value
  kReadWrite = 1U << 1,   // RW: changes the value
  kOverwrite = 1U << 2,   // OW: replaces the value
  kRemove = 1U << 3,      // RM: deletes the key
  kAccess = 1U << 4,      // The command returns or copies data from the value.
  kUpdate = 1U << 5,      // The command modifies existing data in the value.
  kInsert = 1U << 6,      // The command adds data to the value.
  kDelete = 1U << 7,      // The command removes data from the value.
  kNotKey = 1U << 8,      // The argument is not a key, but determines the cluster slot.
  kIncomplete = 1U << 9,  // The command may use keys that this spec does not find.
  kVariable = 1U << 10,   // The key's flags depend on the other arguments.
};
}  // namespace key_use

struct FoundKey {
  std::size_t position = 0;  // The key's index in the command's arguments.
  std::uint32_t use = 0;
};

}  // namespace skein
