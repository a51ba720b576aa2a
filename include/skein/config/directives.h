// One row per directive: its name, type, default and range, whether it may change while
// the server runs, and whether it has its effect yet.
//
// Everything else that is said about directives is derived from these rows: CONFIG GET
// and SET, the file parser, CONFIG REWRITE and docs/reference/configuration.md.
#pragma once

#include <skein/base/result.h>
#include <skein/config/settings.h>

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace skein {

enum class ValueKind {
  kBool,             // yes or no
  kInteger,          // decimal
  kMemory,           // bytes, or with a unit: k, kb, m, mb, g, gb
  kMemoryOrPercent,  // the same, or a percentage
  kOctal,
  kEnum,      // one of `words`
  kEnumBits,  // several of `words`, the first of which stands for none
  kString,
  kSpecial,   // its own syntax, see SpecialField
  kFileOnly,  // means something to the file parser alone: include, rename-command, sentinel...
};

enum class Change { kWhileRunning, kAtStartOnly };

// The effect that setting a directive to other than its default has today.
enum class Standing {
  kActs,
  kAccepted,  // stored, shown and rewritten; named in a warning at start
  kIgnored,   // an old name that has no meaning any more; accepted in files, otherwise unknown
};

// The work that a running server has to do when a directive's value changes. `SettingEffects` in the server
// has a case for each, and does not compile without one.
enum class SettingAction : std::uint8_t {
  kNone,  // the value is read where it is needed, or taken with all others after each change
  kListen,
  kListenForHttp,
  kEnterDirectory,
  kLookAtDump,
  kAppendOnly,
  kLogLevel,
  kLocale,
  kMemoryLimit,
  kLatencyTracking,
  kClientLimit,
  kOomScore,
  kCrashReports,
  kAllocatorThread,
  kWatchdog,
  kOldestPeer,
  kCertificates,
  kBusSecret,
  kSyncReplication,
};

inline constexpr std::string_view kSyncNeedsCluster =
    "sync-replication requires cluster mode (cluster-enabled yes). Without a cluster, use WAIT or min-replicas-to-write";

enum DirectiveTrait : std::uint16_t {
  kHidden = 1,     // CONFIG GET shows it by its full name only
  kSensitive = 2,  // its value must not reach SLOWLOG, MONITOR or logs
  kProtected = 4,  // CONFIG SET needs enable-protected-configs
  kNotWhileLoading = 8,
  kManyWords = 16,      // takes several words on a line
  kUnsigned64 = 32,     // the whole unsigned range
  kRepeats = 64,        // several lines add up
  kEmptyIsValue = 128,  // an empty text is written by CONFIG REWRITE; otherwise it means "not set"
  kNoComment = 256,     // what begins with '#' in its line is a word, too
  kNamesFile = 512,     // CONFIG SET to the value that it has acts too: the file may have changed
  // CONFIG SET of this start-only directive succeeds if it gives the current value. Tools for Redis 7.0 set
  // back all that CONFIG GET lists, except the immutable names that they know. With an alias, only the alias
  // is new.
  kAcceptsCurrentValue = 1024,
  // CLUSTER APPLY refuses it, because it identifies the node or is needed to receive the next change.
  kNodeLocal = 2048,
};

// How a number-like member (bool, integer, span of time, enumeration) is reached.
struct NumberField {
  std::int64_t (*read)(const Settings&) = nullptr;
  void (*write)(Settings&, std::int64_t) = nullptr;
};
// A line CONFIG REWRITE writes, without the directive's name.
struct FileLine {
  std::string text;
  bool add = true;  // also to a file that has no line of this directive left to change
};
// A directive with a syntax of its own. `read` takes the words of one line: `adding` is
// true while a file is read and an earlier line of the same directive has been taken.
struct SpecialField {
  std::string (*print)(const Settings&) = nullptr;
  Result<void> (*read)(Settings&, std::span<const std::string> words, bool adding) = nullptr;
  std::vector<FileLine> (*lines)(const Settings&) = nullptr;
  // A line that takes back what lines before it have said, where a new value alone does not; without the
  // name.
  std::string_view reset = {};
};

struct Directive {
  std::string_view name;
  std::string_view alias = {};
  std::string_view group = {};  // the heading it stands under in docs/reference/configuration.md
  ValueKind kind = ValueKind::kString;
  std::string_view default_text = {};  // as CONFIG GET prints it
  std::int64_t lowest = 0;
  std::uint64_t highest = 0;
  std::span<const std::string_view> words = {};  // of an enumeration, in the order of its enumerators
  std::uint16_t traits = 0;                      // DirectiveTrait
  Change change = Change::kWhileRunning;
  Standing standing = Standing::kActs;
  SettingAction action = SettingAction::kNone;
  // While it does not act: the value by which the server behaves, besides the default no warning for it.
  std::optional<std::string_view> holds_anyway = {};
  std::string_view note = {};  // Why the directive has no effect; shown in docs and messages.
  // The words a line needs at least after the name; an unquoted #word behind them is a comment.
  int needed_words = 1;
  // A check that a text must pass beyond that of its type; the error is the reason to refuse it.
  Result<void> (*check)(std::string_view) = nullptr;
  // Where its value is: one of these three, by `kind`.
  NumberField number = {};
  std::string Settings::*string = nullptr;
  SpecialField special = {};

  [[nodiscard]] constexpr bool is(DirectiveTrait trait) const { return (traits & trait) != 0; }
  // Whether it has a value: CONFIG GET shows it.
  [[nodiscard]] constexpr bool has_value() const { return kind != ValueKind::kFileOnly; }
  // Returns whether CLUSTER APPLY may set the directive on all nodes.
  [[nodiscard]] constexpr bool can_be_shared() const {
    return change == Change::kWhileRunning && (traits & (kProtected | kNamesFile | kNodeLocal)) == 0;
  }
};

// In the order of docs/reference/configuration.md.
[[nodiscard]] std::span<const Directive> all_directives();

// By name, alias or the name that later versions have for it, in any case; null when there is none.
[[nodiscard]] const Directive* find_directive(std::string_view name);
// The row of the setting with this exact name; asserts that there is one.
[[nodiscard]] const Directive& directive(std::string_view name);

// The known name that was probably meant; empty when none is near.
[[nodiscard]] std::string_view nearest_directive(std::string_view name);

}  // namespace skein
