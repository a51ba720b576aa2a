// The catalogue of error replies that several places give; one that a single command gives stands with it. No
// text is written twice (tests/unit/error_texts_test.cc).
//
// The texts equal redis's to the byte, because clients and scripts match on them. Without
// the leading `-` and the line end.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include <skein/base/concat.h>

namespace skein::errors {

inline constexpr std::string_view kWrongType =
    "WRONGTYPE Operation against a key holding the wrong kind of value";
inline constexpr std::string_view kNotInteger = "ERR value is not an integer or out of range";
inline constexpr std::string_view kNotFloat = "ERR value is not a valid float";
inline constexpr std::string_view kSyntax = "ERR syntax error";
inline constexpr std::string_view kNoSuchKey = "ERR no such key";
inline constexpr std::string_view kSameObject = "ERR source and destination objects are the same";
inline constexpr std::string_view kOutOfRange = "ERR index out of range";
inline constexpr std::string_view kOverflow = "ERR increment or decrement would overflow";
inline constexpr std::string_view kDecrementOverflow = "ERR decrement would overflow";
inline constexpr std::string_view kNotFinite = "ERR increment would produce NaN or Infinity";
inline constexpr std::string_view kOffsetOutOfRange = "ERR offset is out of range";
inline constexpr std::string_view kStringTooLong =
    "ERR string exceeds maximum allowed size (proto-max-bulk-len)";
inline constexpr std::string_view kDbOutOfRange = "ERR DB index is out of range";
inline constexpr std::string_view kNotInt32 =
    "ERR value is out of range, value must between -2147483648 and 2147483647";
inline constexpr std::string_view kValueOutOfRange = "ERR value is out of range";
inline constexpr std::string_view kNeitherZeroNorOne =
    "ERR value is out of range, value must between 0 and 1";
inline constexpr std::string_view kNotPositive = "ERR value is out of range, must be positive";
inline constexpr std::string_view kNoKeys = "ERR numkeys should be greater than 0";
inline constexpr std::string_view kCountTooSmall = "ERR COUNT must be > 0";
inline constexpr std::string_view kNoCount = "ERR count should be greater than 0";
inline constexpr std::string_view kTooFewKeys = "ERR Number of keys can't be greater than number of args";
inline constexpr std::string_view kNegativeLimit = "ERR LIMIT can't be negative";
inline constexpr std::string_view kNotACount =
    "ERR value is out of range, value must between -9223372036854775807 and 9223372036854775807";
inline constexpr std::string_view kInvalidFirstDb = "ERR invalid first DB index";
inline constexpr std::string_view kInvalidSecondDb = "ERR invalid second DB index";
inline constexpr std::string_view kInvalidPort = "ERR Invalid port";
inline constexpr std::string_view kInvalidCursor = "ERR invalid cursor";
inline constexpr std::string_view kMoveInCluster = "ERR MOVE is not allowed in cluster mode";
inline constexpr std::string_view kCopyInCluster =
    "ERR Copying to another database is not allowed in cluster mode";
inline constexpr std::string_view kSwapdbInCluster = "ERR SWAPDB is not allowed in cluster mode";
inline constexpr std::string_view kNxExcludesOthers =
    "ERR NX and XX, GT or LT options at the same time are not compatible";
inline constexpr std::string_view kGtExcludesLt = "ERR GT and LT options at the same time are not compatible";
inline constexpr std::string_view kLcsNotStrings = "ERR The specified keys must contain string values";
inline constexpr std::string_view kLcsLenAndIdx =
    "ERR If you want both the length and indexes, please just use IDX.";
inline constexpr std::string_view kLcsTooLong = "ERR String too long for LCS";
inline constexpr std::string_view kLcsTooMuchMemory =
    "ERR Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len";
inline constexpr std::string_view kLcsNoMemory =
    "ERR Insufficient memory, failed allocating transient memory for LCS";
inline constexpr std::string_view kBusyKey = "BUSYKEY Target key name already exists.";
inline constexpr std::string_view kBadTtl = "ERR Invalid TTL value, must be >= 0";
inline constexpr std::string_view kBadIdleTime = "ERR Invalid IDLETIME value, must be >= 0";
inline constexpr std::string_view kBadFrequency = "ERR Invalid FREQ value, must be >= 0 and <= 255";
inline constexpr std::string_view kBadPayload = "ERR DUMP payload version or checksum are wrong";
inline constexpr std::string_view kBadValue = "ERR Bad data format";
inline constexpr std::string_view kNotLfu =
    "ERR An LFU maxmemory policy is not selected, access frequency not tracked. Please note that when switching "
    "between policies at runtime LRU and LFU data will take some time to adjust.";
inline constexpr std::string_view kNotLru =
    "ERR An LFU maxmemory policy is selected, idle time not tracked. Please note that when switching between "
    "policies at runtime LRU and LFU data will take some time to adjust.";
inline constexpr std::string_view kBadUserName = "ERR Usernames can't contain spaces or null characters";
inline constexpr std::string_view kDefaultUserStays = "ERR The 'default' user cannot be removed";
inline constexpr std::string_view kTooManyClients = "ERR max number of clients reached";
inline constexpr std::string_view kNoAuth = "NOAUTH Authentication required.";
inline constexpr std::string_view kWrongPass =
    "WRONGPASS invalid username-password pair or user is disabled.";
inline constexpr std::string_view kExecAbort = "EXECABORT Transaction discarded because of previous errors.";
inline constexpr std::string_view kLoading = "LOADING Redis is loading the dataset in memory";
inline constexpr std::string_view kReplicaHasNoData =
    "LOADING This replica has no data yet, because it has not synced with its primary";
inline constexpr std::string_view kNoRecoveryCopy = "ERR This server has not asked for the replica's dataset";
inline constexpr std::string_view kReadOnlyReplica = "READONLY You can't write against a read only replica.";
inline constexpr std::string_view kMasterDown =
    "MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.";
inline constexpr std::string_view kSnapshotsFail =
    "MISCONF Redis is configured to save RDB snapshots, but it's currently unable to persist to disk. Commands that may "
    "modify the data set are disabled, because this instance is configured to report errors during writes if RDB "
    "snapshotting fails (stop-writes-on-bgsave-error option). Please check the Redis logs for details about the RDB "
    "error.";
inline constexpr std::string_view kFewReplicas = "NOREPLICAS Not enough good replicas to write.";
inline constexpr std::string_view kUncommittedRead =
    "NOREPLICAS Not enough replicas are in sync to commit the data that this command would read.";
inline constexpr std::string_view kOutOfMemory = "OOM command not allowed when used memory > 'maxmemory'.";
inline std::string redirect_to(std::string_view primary) { return "REDIRECT " + std::string(primary); }
inline constexpr std::string_view kCrossSlot = "CROSSSLOT Keys in request don't hash to the same slot";
inline constexpr std::string_view kTryAgain = "TRYAGAIN Multiple keys request during rehashing of slot";
// A client's command waits instead of getting this error. Only a script's undeclared key causes it.
inline constexpr std::string_view kSlotHandover = "TRYAGAIN The slot is being handed over to another node";
inline constexpr std::string_view kHandoverStalled =
    "CLUSTERDOWN The migration of this hash slot is stalled. See CLUSTER DOCTOR on this node";
inline constexpr std::string_view kNoReadLease =
    "CLUSTERDOWN This node cannot confirm that it is the primary. See CLUSTER DOCTOR on this node";
inline constexpr std::string_view kEpochNotRaised =
    "CLUSTERDOWN The command was not executed, because this node lost its write lease and may have been replaced. See CLUSTER DOCTOR on this node";
inline constexpr std::string_view kGroupFenced =
    "READONLY This node cannot confirm that it is the primary of its group. See CLUSTER DOCTOR on this node";
inline constexpr std::string_view kGroupWaiting =
    "READONLY This node is waiting to join its group and serves no data yet. See CLUSTER DOCTOR on this node";
inline constexpr std::string_view kGroupWitness =
    "READONLY This node is a witness and has no data. Connect to the primary of its group";
inline constexpr std::string_view kRoleSetByGroup =
    "ERR The replica group chooses this node's role. To change the primary, send CLUSTER FAILOVER to a replica";
inline constexpr std::string_view kClusterDown = "CLUSTERDOWN The cluster is down";
inline constexpr std::string_view kClusterDownReadOnly =
    "CLUSTERDOWN The cluster is down and only accepts read commands";
inline constexpr std::string_view kSlotUnbound = "CLUSTERDOWN Hash slot not served";
inline constexpr std::string_view kClusterDisabled = "ERR This instance has cluster support disabled";
inline constexpr std::string_view kNoProto = "NOPROTO unsupported protocol version";
inline constexpr std::string_view kBadTimeout = "ERR timeout is not an integer or out of range";
inline constexpr std::string_view kNegativeTimeout = "ERR timeout is negative";
inline constexpr std::string_view kShutdownFailed = "ERR Errors trying to SHUTDOWN. Check logs.";

// As much of a client's word as redis's formatting shows: up to a zero byte, and not more than `limit`.
[[nodiscard]] inline std::string_view shown(std::string_view word,
                                            std::size_t limit = std::string_view::npos) {
  return word.substr(0, std::min(limit, word.find('\0')));
}

inline std::string file_fails(std::string_view trouble) {
  return fmt::format("MISCONF Errors writing to the AOF file: {}", trouble);
}

inline std::string file_lacks_change(std::string_view trouble) {
  return file_fails(trouble) + ". This command would read a change that is not in the AOF yet.";
}

inline std::string wrong_arity(std::string_view full_name) {
  return concat({"ERR wrong number of arguments for '", full_name, "' command"});
}

// A command that the configuration does not allow; `option` is the directive.
inline std::string not_allowed(std::string_view command, std::string_view option) {
  return fmt::format(
      "ERR {} command not allowed. If the {} option is set to \"local\", you can run it from a local connection, "
      "otherwise you need to set this option in the configuration file, and then restart the server.",
      command, option);
}

// To whoever names one that a container does not have.
inline std::string unknown_subcommand(std::string_view subcommand, std::string_view container) {
  return fmt::format("ERR unknown subcommand or wrong number of arguments for '{}'. Try {} HELP.", subcommand,
                     container);
}

// `what` is data that servers of this version cannot hold.
inline std::string too_new_for_peer(std::string_view what, std::string_view version) {
  return fmt::format(
      "ERR oldest-peer is {0}, and Redis {0} cannot hold {1}. After upgrading all replicas, run CONFIG SET oldest-peer none",
      version, what);
}

inline std::string unknown_client_type(std::string_view type) {
  return fmt::format("ERR Unknown client type '{}'", type);
}

inline std::string invalid_expire_time(std::string_view full_name) {
  return fmt::format("ERR invalid expire time in '{}' command", full_name);
}

// Shown up to a zero byte, where redis's formatting ends, and without line ends behind it.
inline std::string unsupported_option(std::string_view option) {
  option = option.substr(0, option.find('\0'));
  option = option.substr(0, option.find_last_not_of("\r\n") + 1);
  return fmt::format("ERR Unsupported option {}", option);
}

}  // namespace skein::errors
