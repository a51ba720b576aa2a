// The words after the program's name, in redis-server's own syntax:
// [file] [--directive value ...] [-].
//
// Turns them into a plain struct; reads no file and no standard input itself.
#pragma once

#include <skein/base/result.h>

#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

namespace skein {

// The directives whose default is CommandLine::password.
inline constexpr std::string_view kPasswordDirectives[] = {"requirepass", "masterauth"};

struct CopyOptions {
  std::string source;
  std::string source_config;       // --source-config
  bool fences = false;             // --fence or --fence-all
  bool fences_all = false;         // --fence-all
  bool is_dry_run = false;         // --dry-run
  bool cuts_over_at_once = false;  // --cutover
  bool resumes = false;            // --resume
  std::set<int> source_dbs;        // --source-db; all databases if it is empty
  std::set<std::string> matches;   // --match
  std::set<std::string> excludes;  // --exclude
  std::optional<std::uint64_t> keys_per_second;
};

// How a tool verifies the servers behind its rediss:// addresses.
struct VerifyOptions {
  std::vector<std::string> ca_files;  // --cacert, as absolute paths
  bool is_insecure = false;           // --insecure
};

struct CommandLine {
  enum class Task {
    kServe,
    kShowVersion,
    kShowHelp,
    kCheckSystem,
    kCheckConfig,
    kCheckTakeover,
    kBackup,
    kRestore,
    kCopy,
    kResize,
    kTestMemory
  };
  // Where the process runs, which decides the default of `protected-mode`.
  enum class Platform : std::uint8_t { kHost, kImage, kImageInKubernetes };
  Task task = Task::kServe;
  Platform platform = Platform::kHost;
  std::string help;                // the text to print for kShowHelp
  std::string config_file;         // empty: none given
  bool config_from_stdin = false;  // "-" was the first or last word
  std::string defaults;            // SKEIN_DEFAULTS: lines that are read before the file
  std::string password;            // from SKEIN_PASSWORD or SKEIN_PASSWORD_FILE; empty if neither is set
  std::string options;             // the other words as lines of configuration
  bool sentinel = false;           // --sentinel, or started under a name with "sentinel"
  std::size_t test_megabytes = 0;  // of --test-memory
  std::string checked_server;      // of --check-takeover, --backup and --restore; the target of --copy
  std::string backup_path;         // of --backup and --restore
  bool allow_incomplete = false;   // --allow-incomplete
  bool before_last_flush = false;  // --before-last-flush
  std::optional<std::string> restored_slots;  // --slots

  // The arguments of --resize. `checked_server` lists the nodes that stay.
  std::size_t shards = 0;
  std::string removed_nodes;
  std::size_t stall_seconds = 300;  // Also for --copy.

  CopyOptions copy;
  VerifyOptions verify;
};

// `words[0]` is the program as it was started. Checks a tool's operands and options, but not the directives.
[[nodiscard]] Result<CommandLine> parse_command_line(std::span<const std::string> words);

// Returns the arguments for the process list, up to the first directive that can contain a password, and
// without the credentials of URLs. Returns nothing if there is nothing to hide.
[[nodiscard]] std::optional<std::string> title_without_secrets(std::span<const std::string> words);

}  // namespace skein
