#include <skein/base/text.h>
#include <skein/config/command_line.h>

#include <CLI/CLI.hpp>
#include <filesystem>

namespace skein {

namespace {

// The options that are not directives. redis knows them as the first word only, and so do
// we: behind a file, "--version" is a directive nobody knows.
struct FixedOptions {
  explicit FixedOptions(std::string_view program) : app("", std::string(program)) {
    app.set_help_flag("-h,--help", "Print this text and exit");
    app.add_flag("-v,--version", show_version, "Print the version and exit");
    app.add_flag("--check-system", check_system, "Check the machine's settings and exit");
    app.add_flag("--check-config")
        ->description("Validate the configuration file and directives that follow, and exit");
    app.add_option("--check-takeover",
                   "Check a Redis or Valkey server, and optionally its config file, for compatibility")
        ->type_name("<[user@]host:port>");
    app.add_option("--backup", "Write an RDB file for each shard of a cluster, and a manifest")
        ->type_name("<[user@]host:port> <directory>");
    app.add_option("--restore",
                   "Load a backup, an RDB file or an AOF into an empty cluster with any number of shards")
        ->type_name("<[user@]host:port> <path>");
    app.add_option("--copy", "Copy a running server, group or cluster into an empty one; SIGUSR1 cuts over")
        ->type_name("<[user@]source:port> <[user@]target:port>");
    app.add_option("--resize", "Make these nodes a balanced cluster with this many shards")
        ->type_name("<[user@]host:port,...> <shards>");
    app.add_option("--test-memory", test_megabytes, "Test this much memory and exit")
        ->type_name("<megabytes>");
    app.prefix_command();
  }

  [[nodiscard]] bool knows(const std::string& word) const {
    const auto options = app.get_options();
    return std::any_of(options.begin(), options.end(),
                       [&](const CLI::Option* option) { return option->check_name(word); });
  }

  CLI::App app;
  bool show_version = false;
  bool check_system = false;
  std::size_t test_megabytes = 0;
};

bool is_option(const std::string& word) { return word.starts_with("--"); }

// Joins options and their values to lines. Mind the values: a word that begins with "--"
// is one when its option still has none, so that passwords may begin with it.
class OptionLines {
 public:
  void add(std::span<const std::string> words) {
    for (std::size_t i = 0; i < words.size(); ++i) {
      if (is_option(words[i]) && !wants_value_) {
        start(words[i], i + 1 == words.size(), i + 1 < words.size() && is_option(words[i + 1]));
      } else {
        text_ += quote(words[i]) + " ";
        wants_value_ = false;
      }
    }
  }
  [[nodiscard]] std::string take() { return std::move(text_); }

 private:
  void start(const std::string& option, bool last, bool option_follows) {
    if (!text_.empty()) text_ += '\n';
    text_ += option.substr(2) + " ";
    // "--port 6380" may be one word; then whatever follows is not its value.
    const auto inside = split_words(option);
    if (!inside || inside->size() != 1) return;
    // Two options may have been left without a value by whatever generated the line.
    const bool is_save = equals_ignore_case(option, "--save");
    const bool may_be_bare = is_save || equals_ignore_case(option, "--sentinel");
    if (may_be_bare && (last || option_follows)) {
      if (is_save) text_ += "\"\"";
      return;
    }
    wants_value_ = true;
  }

  std::string text_;
  bool wants_value_ = false;
};

bool asks_for_sentinel(std::span<const std::string> words) {
  const std::string program = std::filesystem::path(words[0]).filename();
  return program.find("-sentinel") != std::string::npos ||
         std::find(words.begin() + 1, words.end(), "--sentinel") != words.end();
}

Result<CommandLine> parse_fixed(FixedOptions& fixed, std::span<const std::string> words) {
  CommandLine out;
  // CLI11 wants the words in reverse, as it takes them from the back.
  std::vector<std::string> reversed(words.rbegin(), words.rend() - 1);
  try {
    fixed.app.parse(std::move(reversed));
  } catch (const CLI::CallForHelp&) {
    out.task = CommandLine::Task::kShowHelp;
    return out;
  } catch (const CLI::ParseError& error) {
    return Error(error.what());
  }
  if (fixed.show_version) {
    out.task = CommandLine::Task::kShowVersion;
  } else if (fixed.check_system) {
    out.task = CommandLine::Task::kCheckSystem;
  } else {
    out.task = CommandLine::Task::kTestMemory;
    out.test_megabytes = fixed.test_megabytes;
  }
  return out;
}

Result<void> check_stall_timeout(std::size_t seconds) {
  constexpr std::size_t kLongestStall = 86400;
  if (seconds == 0 || seconds > kLongestStall)
    return Error("--stall-timeout needs a number of seconds, up to one day");
  return {};
}

Result<void> parse_copy_option(const std::string& name, const std::string& value, CommandLine& out) {
  constexpr std::uint64_t kMostKeysPerSecond = 1'000'000'000;
  const auto number = parse_uint64(value);
  if (name == "--source-config") {
    out.copy.source_config = value;
  } else if (name == "--source-db") {
    if (!number || *number > INT32_MAX) return Error("--source-db needs the number of a database");
    out.copy.source_db = static_cast<int>(*number);
  } else if (name == "--max-keys-per-second") {
    if (!number || *number == 0) return Error("--max-keys-per-second needs a number above 0");
    out.copy.keys_per_second = std::min(*number, kMostKeysPerSecond);
  } else {
    out.stall_seconds = number.value_or(0);
  }
  return check_stall_timeout(out.stall_seconds);
}

// Parses --copy, which is `words[1]`, and its options in any position. Returns the target's address, followed
// by the words that configure the connections to the target.
Result<std::vector<std::string>> parse_copy(std::span<const std::string> words, CommandLine& out) {
  std::vector<std::string> rest;
  for (std::size_t at = 2; at < words.size(); ++at) {
    const std::string& word = words[at];
    if (word == "--fence") {
      out.copy.fences = true;
    } else if (word == "--cutover") {
      out.copy.cuts_over_at_once = true;
    } else if (word == "--resume") {
      out.copy.resumes = true;
    } else if (word == "--source-config" || word == "--source-db" || word == "--max-keys-per-second" ||
               word == "--stall-timeout") {
      if (++at == words.size() || words[at].empty()) return Error(word + " needs a value");
      if (auto parsed = parse_copy_option(word, words[at], out); !parsed) return parsed.error();
    } else {
      rest.push_back(word);
    }
  }
  if (words[1] != "--copy" || rest.size() < 2 || is_option(rest[0]) || is_option(rest[1]))
    return Error("--copy needs the host:port of any node of the source, and then that of the target");
  out.task = CommandLine::Task::kCopy;
  out.copy.source = rest[0];
  out.checked_server = rest[1];
  rest.erase(rest.begin());
  return rest;
}

// Parses the arguments of --resize, which is `words[1]`. Returns the index of the last one.
Result<std::size_t> parse_resize(std::span<const std::string> words, CommandLine& out) {
  out.task = CommandLine::Task::kResize;
  if (words.size() >= 4 && words[1] == "--resize") out.shards = parse_uint64(words[3]).value_or(0);
  if (out.shards == 0)
    return Error(
        "--resize needs a comma-separated list of all nodes that stay, and then the number of shards");
  out.checked_server = words[2];
  std::size_t at = 4;
  for (; at < words.size() && (words[at] == "--remove" || words[at] == "--stall-timeout"); at += 2) {
    if (at + 1 == words.size()) return Error(words[at] + " needs a value");
    if (words[at] == "--remove") {
      out.removed_nodes += (out.removed_nodes.empty() ? "" : ",") + words[at + 1];
    } else {
      out.stall_seconds = parse_uint64(words[at + 1]).value_or(0);
    }
  }
  if (auto valid = check_stall_timeout(out.stall_seconds); !valid) return valid.error();
  return at - 1;
}

}  // namespace

Result<CommandLine> parse_command_line(std::span<const std::string> words) {
  CommandLine out;
  if (words.empty()) return out;
  FixedOptions fixed(words[0]);
  const std::string first = words.size() > 1 ? words[1] : "";
  out.sentinel = asks_for_sentinel(words);
  std::vector<std::string> without_flags;
  // Behind a check stand the words of a start.
  if (first == "--check-config") {
    out.task = CommandLine::Task::kCheckConfig;
    words = words.subspan(1);
  } else if (first == "--check-takeover" || first.starts_with("--check-takeover=")) {
    if (words.size() < 3 || first != "--check-takeover")
      return Error("--check-takeover needs a host:port argument");
    out.task = CommandLine::Task::kCheckTakeover;
    out.checked_server = words[2];
    words = words.subspan(2);
  } else if (const std::string name = first.substr(0, first.find('='));
             name == "--backup" || name == "--restore") {
    without_flags.assign(words.begin(), words.end());
    out.allow_incomplete = std::erase(without_flags, "--allow-incomplete") > 0;
    out.before_last_flush = std::erase(without_flags, "--before-last-flush") > 0;
    if (const auto option = std::ranges::find(without_flags, "--slots"); option != without_flags.end()) {
      if (name != "--restore") return Error("--slots is an option of --restore");
      if (option + 1 == without_flags.end()) return Error("--slots needs ranges, such as 0-5460,6000");
      out.restored_slots = *(option + 1);
      without_flags.erase(option, option + 2);
    }
    words = without_flags;
    if (out.before_last_flush && name != "--restore")
      return Error("--before-last-flush is an option of --restore");
    if (words.size() < 4 || first != name || words[3].empty() || words[3].starts_with("--"))
      return Error(name + " needs the host:port of any node, and then the path of the backup");
    out.task = name == "--backup" ? CommandLine::Task::kBackup : CommandLine::Task::kRestore;
    out.checked_server = words[2];
    out.backup_path = words[3];
    words = words.subspan(3);
  } else if (name == "--copy") {
    auto rest = parse_copy(words, out);
    if (!rest) return rest.error();
    words = without_flags = std::move(*rest);
  } else if (name == "--resize") {
    const auto last = parse_resize(words, out);
    if (!last) return last.error();
    words = words.subspan(*last);
  } else if (words.size() > 1 && fixed.knows(first)) {
    return parse_fixed(fixed, words);
  }
  words = words.subspan(1);
  if (!words.empty() && !words[0].starts_with('-')) {
    out.config_file = words[0];
    words = words.subspan(1);
  } else if (!words.empty() && words[0] == "-") {
    out.config_from_stdin = true;
    words = words.subspan(1);
  }
  if (!words.empty() && words[0] == "--check-config")
    return Error("--check-config must be the first argument");
  if (!words.empty() && words.back() == "-") {
    out.config_from_stdin = true;
    words = words.first(words.size() - 1);
  }
  OptionLines lines;
  lines.add(words);
  out.options = lines.take();
  return out;
}

std::string help_text(std::string_view program) {
  FixedOptions fixed(program);
  const std::string name(program);
  std::string text = "Usage: " + name + " [/path/to/skein.conf] [--directive value ...] [-]\n\n";
  text += "  A directive given here is treated as the last line of the file, and may have\n";
  text += "  several values. \"-\" as the first or last argument reads more configuration from\n";
  text += "  standard input.\n\n";
  text += "Options, as the first argument only:\n";
  for (const CLI::Option* option : fixed.app.get_options()) {
    std::string left = "  " + option->get_name(false, true);
    if (!option->get_type_name().empty()) left += " " + option->get_type_name();
    left.resize(std::max<std::size_t>(left.size() + 1, 32), ' ');
    text += left + option->get_description() + "\n";
  }
  text += "\nOptions of --backup and --restore:\n";
  text +=
      "  --allow-incomplete            Continue if a shard or other data is missing, and then exit with 2\n";
  text += "  --before-last-flush           Restore an AOF up to its last FLUSHALL or FLUSHDB\n";
  text += "  --slots <ranges>              Restore only these empty slots, such as 0-5460,6000\n";
  text += "\nOptions of --copy:\n";
  text += "  --fence                       Make the source refuse writes at the cutover\n";
  text += "  --cutover                     Cut over after the scan, without SIGUSR1\n";
  text += "  --resume                      Continue an interrupted copy\n";
  text += "  --source-db <number>          Copy only this database, into database 0\n";
  text += "  --source-config <file>        Read the source's password and TLS settings from this file\n";
  text += "  --max-keys-per-second <keys>  Limit the load before the cutover\n";
  text += "  --stall-timeout <seconds>     Fail if a node is unreachable for this long (default: 300)\n";
  text += "  The source's password is in SKEIN_SOURCE_PASSWORD, and the target's in REDISCLI_AUTH.\n";
  text += "\nOptions of --resize:\n";
  text += "  --remove <host:port,...>      Move all data off these nodes, and reset them\n";
  text += "  --stall-timeout <seconds>     Fail after this long without progress (default: 300)\n";
  text += "\nExamples:\n";
  text += "  " + name + "\n";
  text += "  " + name + " /etc/skein/6379.conf\n";
  text += "  " + name + " --port 7000 --cluster-enabled yes\n";
  text += "  " + name + " /etc/skein/6379.conf --loglevel verbose --save 900 1\n";
  text += "  echo 'maxclients 500' | " + name + " -\n";
  text += "  " + name + " /etc/skein/sentinel.conf --sentinel\n";
  text += "  " + name + " --check-takeover 127.0.0.1:6379 /etc/redis/redis.conf\n";
  text += "  " + name + " --backup 127.0.0.1:7000 /var/backups/monday\n";
  text += "  " + name + " --copy old.example:6379 127.0.0.1:7000 --fence\n";
  return text;
}

}  // namespace skein
