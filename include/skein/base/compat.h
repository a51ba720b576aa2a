// The table of everything that `redis-compat-version` changes. Each member is one difference, with its value
// in Redis 7.0 and in Redis 7.4. Code reads the member that it needs, and never tests the version itself.
//
// docs/reference/differences.md#redis-versions lists the same differences for users. New commands and options
// do not belong here, because they work under both settings.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include <skein/base/double_text.h>

namespace skein {

enum class CompatVersion : std::uint8_t { kRedis70, kRedis74 };
inline constexpr auto kCompatVersionWords = std::to_array<std::string_view>({"7.0", "7.4"});

// The tips that COMMAND reports for one command instead of its default tips. Cluster clients use tips to
// choose the nodes to which they send the command.
struct CommandTips {
  std::string_view command;
  std::array<std::string_view, 3> tips;  // Unused entries are empty.
};

inline constexpr std::string_view kToAllNodes = "request_policy:all_nodes";
inline constexpr std::string_view kAllSucceeded = "response_policy:all_succeeded";
inline constexpr auto kTipsOfRedis74 = std::to_array<CommandTips>({
    {"acl|deluser", {kToAllNodes, kAllSucceeded}},
    {"acl|save", {kToAllNodes, kAllSucceeded}},
    {"acl|setuser", {kToAllNodes, kAllSucceeded}},
    {"client|setname", {kToAllNodes, kAllSucceeded}},
    {"config|resetstat", {kToAllNodes, kAllSucceeded}},
    {"config|rewrite", {kToAllNodes, kAllSucceeded}},
    {"hpttl", {}},
    {"httl", {}},
    {"latency|reset", {kToAllNodes, "response_policy:agg_sum"}},
    {"msetnx", {}},
    {"randomkey", {"request_policy:all_shards", "response_policy:special", "nondeterministic_output"}},
    {"scan", {"nondeterministic_output", "request_policy:special", "response_policy:special"}},
});

// The arity that one command has instead of its default arity.
struct CommandArity {
  std::string_view command;
  int arity;
};
inline constexpr auto kAritiesOfRedis74 =
    std::to_array<CommandArity>({{"command|getkeys", -3}, {"command|getkeysandflags", -3}});

// Format strings for an ACL denial. The arguments are the user and the command, key or channel.
struct DenialTexts {
  std::string_view command;
  std::string_view key;
  std::string_view channel;
};

class Compat {
  using Text = std::string_view;

  // Selects the value for the configured Redis version.
  template <typename T = bool>
  [[nodiscard]] constexpr T pick(T in_70, T in_74) const {
    return selected_ == CompatVersion::kRedis70 ? in_70 : in_74;
  }

  CompatVersion selected_;  // Must come first, because the other members are initialized from it.

 public:
  explicit constexpr Compat(CompatVersion selected) : selected_(selected) {}

  // The Redis version reported by HELLO, INFO, LOLWUT and scripts. `version_number` has one byte each for the
  // major, minor and patch version.
  Text version = pick<Text>("7.0.15", "7.4.7");
  int version_number = pick(0x07000f, 0x070407);
  std::span<const CommandTips> command_tips = pick<std::span<const CommandTips>>({}, kTipsOfRedis74);
  std::span<const CommandArity> command_arities = pick<std::span<const CommandArity>>({}, kAritiesOfRedis74);

  // Whether replies include these newer fields. Some client libraries fail on a field that they do not know.
  bool shows_client_watch = pick(false, true);
  bool shows_empty_client_library = pick(false, true);
  bool shows_consumer_activity = pick(false, true);
  bool shows_acl_log_entry_ids = pick(false, true);
  bool shows_zero_subexpiry = pick(false, true);
  bool shows_table_memory_stats = pick(false, true);
  bool shows_default_sanitize_flag = pick(false, true);
  bool shows_listpack_lists_and_sets = pick(false, true);
  // Whether an ACL user's description includes command rules that changed no permission. If so, command rules
  // are shown in lowercase.
  bool keeps_redundant_acl_rules = pick(false, true);

  // The format of scores, and of the Lua numbers that a script passes to a command.
  DoubleFormat doubles = pick(DoubleFormat::kSeventeenDigits, DoubleFormat::kShort);
  // The format in which DEBUG DIGEST hashes scores.
  DoubleFormat doubles_in_digest = pick(DoubleFormat::kSeventeenDigits, DoubleFormat::kShortWithoutIntegers);
  // Whether TIME and TTLs stand still during a script or transaction.
  bool freezes_time_in_scripts = pick(false, true);
  // Whether, once a script reads one key, client tracking covers all keys that the script declared.
  bool tracks_declared_keys = pick(true, false);
  // The maximum number of cached scripts that came from EVAL. 0 means that only their size is limited.
  std::size_t max_eval_scripts = pick<std::size_t>(0, 500);

  // Whether XREADGROUP, XCLAIM and XAUTOCLAIM create or touch their consumer even if they find nothing.
  bool empty_read_touches_consumer = pick(false, true);
  // If true, a blocked XREADGROUP whose key or group is deleted gets the same error as a new call would. If
  // false, it gets a special error, and a blocked XREAD or XREADGROUP returns at most 1,000 entries.
  bool blocked_read_restarts = pick(false, true);
  // Whether a group's `entries-read` is recomputed when entries since its last read were trimmed or deleted.
  bool recounts_entries_read = pick(false, true);
  // Whether HELLO checks all options before it applies any, and uses only its last AUTH option.
  bool hello_is_atomic = pick(false, true);
  bool reset_clears_no_evict = pick(false, true);
  // Whether SCAN with TYPE counts an expired key as a miss.
  bool scan_by_type_counts_misses = pick(true, false);

  bool refuses_setid_below_deleted = pick(false, true);
  bool refuses_minimum_in_lpos_and_lrem = pick(false, true);
  bool refuses_overflowing_timeouts = pick(false, true);
  bool checks_bit_ranges_of_missing_keys = pick(false, true);
  bool refuses_negative_and_empty_cursors = pick(false, true);

  // Whether COPY in cluster mode rejects a database other than 0 as out of range, instead of with a
  // cluster-specific error.
  bool cluster_has_one_database = pick(false, true);

  // These phrases are parts of error texts.
  Text hello_with_auth = pick<Text>("HELLO AUTH", "HELLO <proto> AUTH");
  Text why_sort_is_denied = pick<Text>("", " when keys formed by the pattern may be in different slots");
  Text meet_port_kind = pick<Text>("TCP ", "");

  // Format strings whose arguments are the command's name and the special ID that it takes.
  Text unbalanced_streams = pick<Text>(
      "ERR Unbalanced XREAD list of streams: for each stream key an ID or '$' must be specified.",
      "ERR Unbalanced '{0}' list of streams: for each stream key an ID or '{1}' must be specified.");
  DenialTexts denial_for_client = pick<DenialTexts>(
      {"NOPERM this user has no permissions to run the '{1}' command",
       "NOPERM this user has no permissions to access one of the keys used as arguments",
       "NOPERM this user has no permissions to access one of the channels used as arguments"},
      {"NOPERM User {0} has no permissions to run the '{1}' command", "NOPERM No permissions to access a key",
       "NOPERM No permissions to access a channel"});
  DenialTexts denial_in_script = pick<DenialTexts>(
      {"ERR The user executing the script can't run this command or subcommand",
       "ERR The user executing the script can't access at least one of the keys mentioned in the command arguments",
       "ERR The user executing the script can't publish to the channel mentioned in the command"},
      {"ERR ACL failure in script: User {0} has no permissions to run the '{1}' command",
       "ERR ACL failure in script: No permissions to access a key",
       "ERR ACL failure in script: No permissions to access a channel"});
  DenialTexts denial_in_dryrun =
      pick<DenialTexts>({"This user has no permissions to run the '{1}' command",
                         "This user has no permissions to access the '{1}' key",
                         "This user has no permissions to access the '{1}' channel"},
                        {"User {0} has no permissions to run the '{1}' command",
                         "User {0} has no permissions to access the '{1}' key",
                         "User {0} has no permissions to access the '{1}' channel"});
};

inline constexpr std::array kCompatTable{Compat(CompatVersion::kRedis70), Compat(CompatVersion::kRedis74)};

[[nodiscard]] constexpr const Compat& compat_of(CompatVersion version) {
  return kCompatTable[static_cast<std::size_t>(version)];
}

// The behavior if `redis-compat-version` is not set. Data files and `--version` always report this version.
inline constexpr const Compat& kDefaultCompat = compat_of(CompatVersion::kRedis70);

}  // namespace skein
