// The bits that describe a command: redis's flags, our traits, ACL categories, and what becomes of a key.
//
// Apart from the spec that has them, because nearly every source asks one of these and few read a spec.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

namespace skein {

// With subcommands. A user's rights have a bit for each.
inline constexpr std::size_t kMostCommands = 512;

class NodeView;
struct Call;
using Handler = void (*)(Call&);
// The flags kWrite, kDenyOom and kStale as the script of a call declares them; nothing where it does not.
using DeclaredFlags = std::optional<std::uint32_t> (*)(NodeView& node,
                                                       std::span<const std::string_view> arguments);

// Redis's own, as COMMAND shows them.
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
};
}  // namespace flag

// The arguments of a command that a user needs the right to channels for.
enum class NamedChannels : std::uint8_t { kNone, kFirst, kAll, kAllPatterns };

// The properties of a command that are Skein's own, and no flags that COMMAND shows.
struct CommandTraits {
  // A connection that has become a replica says it by its original name, whatever clients have to call it
  // (REPLCONF).
  bool said_by_replicas = false;
  // A word of newer servers that only a primary's stream or an append-only file may say (XDELEX). For clients
  // there is no such command, or subcommand.
  bool said_by_primaries = false;
  // In a primary's stream it changes no data: whoever keeps the stream leaves it out (PING, PUBLISH).
  bool is_for_replicas = false;
  // The command's first argument may be the channel on which Sentinels greet each other (PUBLISH).
  bool carries_hello = false;
  // Later requests on the connection must not be parsed before this has run (AUTH, SELECT, HELLO...).
  bool changes_connection = false;
  // Executed at once inside MULTI instead of being queued (EXEC, DISCARD, WATCH...).
  bool runs_in_multi = false;
  // Runs the calls a transaction holds, and is judged by them at the gates (EXEC).
  bool executes = false;
  // Runs a script, which may use any key and may take long (EVAL, FCALL).
  bool runs_script = false;
  // Runs no script and may take as long: it compiles one (SCRIPT LOAD, FUNCTION LOAD).
  bool compiles = false;
  // Not paused by CLIENT PAUSE although it is no read.
  bool never_paused = false;
  // Works on what is here of a slot that is moving, wherever the rest of it is (MIGRATE).
  bool moves_slot = false;
  // Refused while snapshots fail, as writes are, so that whoever watches the server hears of it (PING).
  bool tells_disk_trouble = false;
  // Reads, and yet changes bytes of the value (PFCOUNT): replies that point to them must not wait for it.
  bool keeps_notes = false;
  // Reads keys that no argument names, as it finds them by what others hold (SORT).
  bool reads_by_pattern = false;
  // A client that speaks RESP2 and listens to channels may still call it: nothing else could be told from
  // messages.
  bool runs_while_listening = false;
  // A Sentinel takes it, too: about connections, and no data.
  bool in_sentinel = false;
  // In a replication stream this name means another command, which is `said_by_primaries`.
  bool differs_in_stream = false;
  // Guarded by enable-debug-command.
  bool is_debug = false;
  // No command but a word that is known: left out of everything that lists commands.
  bool hidden = false;
  // Leaving a channel takes no right, so UNSUBSCRIBE and its relatives name none.
  NamedChannels channels = NamedChannels::kNone;
};

// ACL categories, in redis's order of names in replies.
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
};
}  // namespace category

// The flags of COMMAND's key specs: how a command uses the keys of one key spec.
namespace key_use {
enum : std::uint32_t {
  kReadOnly = 1U << 0,    // RO: reads the value
  kReadWrite = 1U << 1,   // RW: changes the value
  kOverwrite = 1U << 2,   // OW: replaces the value
  kRemove = 1U << 3,      // RM: deletes the key
  kAccess = 1U << 4,      // returns or copies what is in the value
  kUpdate = 1U << 5,      // changes what is in the value
  kInsert = 1U << 6,      // adds to the value
  kDelete = 1U << 7,      // takes from the value
  kNotKey = 1U << 8,      // routed like a key, but is none
  kIncomplete = 1U << 9,  // this spec does not find all keys
  kVariable = 1U << 10,   // the use depends on other arguments
};
}  // namespace key_use

struct FoundKey {
  std::size_t position = 0;  // among the arguments
  std::uint32_t use = 0;
};

}  // namespace skein
