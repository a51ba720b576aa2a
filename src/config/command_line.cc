#include <skein/base/server_address.h>
#include <skein/base/text.h>
#include <skein/config/command_line.h>
#include <skein/config/directives.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <filesystem>
#include <functional>
#include <utility>

#include <fmt/format.h>

namespace skein {

namespace {

// Adds an option with one value, and calls `take` for each occurrence. If `take` returns false, the error
// says what the option `needs`. It omits the value, which may be a misplaced password.
void add_value_option(CLI::App& app, const std::string& name, const char* value_name, const char* description,
                      const char* needs, std::function<bool(const std::string&)> take) {
  const auto on_value = [name, needs, take = std::move(take)](const std::string& value) {
    if (!take(value)) throw CLI::ValidationError(name + " needs " + needs);
  };
  app.add_option_function<std::string>(name, on_value, description)
      ->type_name(value_name)
      ->trigger_on_parse();
}

void add_switch(CLI::App& app, const char* name, bool& is_set, const char* description) {
  app.add_flag_callback(name, [&is_set] { is_set = true; }, description)->disable_flag_override();
}

void add_stall_timeout(CLI::App& app, CommandLine& out, const char* description) {
  add_value_option(app, "--stall-timeout", "<seconds>", description, "a number of seconds, up to one day",
                   [&out](const std::string& value) {
                     constexpr std::size_t kLongestStall = 86400;
                     out.stall_seconds = parse_uint64(value).value_or(0);
                     return out.stall_seconds > 0 && out.stall_seconds <= kLongestStall;
                   });
}

void add_connection_options(CLI::App& app, CommandLine& out) {
  add_value_option(app, "--cacert", "<file>", "Trust these CAs for rediss://, not the system's (repeatable)",
                   "the path of a file", [&out](const std::string& value) {
                     // Loading the configuration changes the working directory.
                     std::error_code failed;
                     out.verify.ca_files.push_back(std::filesystem::absolute(value, failed));
                     return !value.empty() && !failed && !value.contains("://");
                   });
  add_switch(app, "--insecure", out.verify.is_insecure, "Do not verify certificates for rediss://");
}

constexpr const char* kAddressForms =
    "An address is [user@]host:port, or redis[s]://[user[:password]@]host[:port][/database].";

void add_backup_options(CLI::App& app, CommandLine& out) {
  add_switch(app, "--allow-incomplete", out.allow_incomplete,
             "Continue if a shard or other data is missing, and then exit with 2");
}

void add_restore_options(CLI::App& app, CommandLine& out) {
  add_backup_options(app, out);
  add_switch(app, "--before-last-flush", out.before_last_flush,
             "Restore an AOF up to its last FLUSHALL or FLUSHDB");
  add_value_option(app, "--slots", "<ranges>", "Restore only these empty slots, such as 0-5460,6000",
                   "ranges, such as 0-5460,6000", [&out](const std::string& value) {
                     out.restored_slots = out.restored_slots ? *out.restored_slots + "," + value : value;
                     return !value.empty();
                   });
}

void add_copy_options(CLI::App& app, CommandLine& out) {
  add_switch(app, "--dry-run", out.copy.is_dry_run,
             "Print the plan, and exit with 1 if anything blocks the copy");
  add_switch(app, "--fence", out.copy.fences, "Make the source refuse writes at the cutover");
  app.add_flag_callback(
         "--fence-all", [&out] { out.copy.fences = out.copy.fences_all = true; },
         "Fence the source although some keys stay behind")
      ->disable_flag_override();
  add_switch(app, "--cutover", out.copy.cuts_over_at_once, "Cut over after the scan, without a request");
  add_switch(app, "--resume", out.copy.resumes, "Continue an interrupted copy");
  add_switch(app, "--allow-incomplete", out.allow_incomplete,
             "Continue if keys lose details, and then exit with 2");
  add_value_option(app, "--source-db", "<number,...>", "Copy only these databases, into database 0",
                   "the number of a database, or one list such as 0,2,5", [&out](const std::string& value) {
                     // A repetition could mean both databases or only the last, so it is refused.
                     if (!out.copy.source_dbs.empty()) return false;
                     for (std::string_view rest = value; !rest.empty();) {
                       const std::uint64_t number = parse_uint64(take_until(',', rest)).value_or(UINT64_MAX);
                       if (number > INT32_MAX) return false;
                       out.copy.source_dbs.insert(static_cast<int>(number));
                     }
                     return !value.empty() && !value.ends_with(',');
                   });
  const auto add_globs = [&](const char* name, const char* description, std::set<std::string>& globs) {
    // Without this check, a forgotten glob would swallow the next option.
    add_value_option(app, name, "<glob>", description, "a glob, such as 'user:*'",
                     [&globs](const std::string& value) {
                       globs.insert(value);
                       return !value.empty() && !value.starts_with("--");
                     });
  };
  add_globs("--match", "Copy only the keys that match a glob (repeatable)", out.copy.matches);
  add_globs("--exclude", "Leave the keys that match a glob behind (repeatable)", out.copy.excludes);
  add_value_option(app, "--source-config", "<file>",
                   "Read the source's password and TLS settings from this file", "the path of a file",
                   [&out](const std::string& value) {
                     out.copy.source_config = value;
                     return !value.empty();
                   });
  add_value_option(app, "--max-keys-per-second", "<keys>", "Limit the load before the cutover",
                   "a number above 0", [&out](const std::string& value) {
                     constexpr std::uint64_t kMostKeysPerSecond = 1'000'000'000;
                     out.copy.keys_per_second = std::min(parse_uint64(value).value_or(0), kMostKeysPerSecond);
                     return *out.copy.keys_per_second > 0;
                   });
  add_stall_timeout(app, out,
                    "Fail if a node is unreachable, or --cutover waits, for this long (default: 300)");
  app.footer("The source's password is in SKEIN_SOURCE_PASSWORD, and the target's in REDISCLI_AUTH.");
}

void add_resize_options(CLI::App& app, CommandLine& out) {
  add_value_option(app, "--remove", "<host:port,...>", "Move all data off these nodes, and reset them",
                   "a comma-separated list of nodes", [&out](const std::string& value) {
                     out.removed_nodes += (out.removed_nodes.empty() ? "" : ",") + value;
                     return true;
                   });
  add_stall_timeout(app, out, "Fail after this long without progress (default: 300)");
}

// A tool is selected by the first argument. Its operands follow, and then a configuration in the server's
// syntax. Its own options may appear anywhere among them.
struct ToolSpec {
  CommandLine::Task task;
  const char* name;
  std::string_view operands;  // Each operand is in angle brackets.
  const char* description;
  const char* needs;  // Completes the error for missing operands.
  void (*add_options)(CLI::App&, CommandLine&) = nullptr;
};

constexpr const char* kNeedsBackupPath = "the host:port of any node, and then the path of the backup";
constexpr ToolSpec kToolSpecs[] = {
    {CommandLine::Task::kCheckConfig, "--check-config", "",
     "Validate the configuration file and directives that follow, and exit",
     "a space before the file's name"},
    {CommandLine::Task::kCheckTakeover, "--check-takeover", "<address>",
     "Check a Redis or Valkey server, and optionally its config file, for compatibility",
     "a host:port argument"},
    {CommandLine::Task::kBackup, "--backup", "<address> <directory>",
     "Write an RDB file for each shard of a cluster, and a manifest", kNeedsBackupPath, add_backup_options},
    {CommandLine::Task::kRestore, "--restore", "<address> <path>",
     "Load a backup, an RDB file or an AOF into an empty cluster with any number of shards", kNeedsBackupPath,
     add_restore_options},
    {CommandLine::Task::kCopy, "--copy", "<source> <target>",
     "Copy a running server, group or cluster into an empty one; type cutover or send SIGUSR1 to cut over",
     "the host:port of any node of the source, and then that of the target", add_copy_options},
    {CommandLine::Task::kResize, "--resize", "<address,...> <shards>",
     "Make these nodes a balanced cluster with this many shards",
     "a comma-separated list of all nodes that stay, and then the number of shards", add_resize_options},
};

// The options that are not directives. redis knows them as the first word only, and so do
// we: behind a file, "--version" is a directive nobody knows.
struct FixedOptions {
  explicit FixedOptions(std::string_view program) : app("", std::string(program)) {
    app.set_help_flag("-h,--help", "Print this text and exit");
    app.add_flag("-v,--version", show_version, "Print the version and exit");
    app.add_flag("--check-system", check_system, "Check the machine's settings and exit");
    for (const ToolSpec& tool : kToolSpecs)
      app.add_option(tool.name)->description(tool.description)->type_name(std::string(tool.operands));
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

// Lists the options in two columns, followed by the footer.
std::string describe_options(const CLI::App& app) {
  std::string text;
  for (const CLI::Option* option : app.get_options()) {
    std::string left = option->get_name(false, true);
    if (!option->get_type_name().empty()) left += " " + option->get_type_name();
    text += fmt::format("  {:29} {}\n", left, option->get_description());
  }
  return app.get_footer().empty() ? text : text + "  " + app.get_footer() + "\n";
}

std::string describe_program(const CLI::App& app) {
  std::string text = fmt::format(R"(Usage: {} [/path/to/skein.conf] [--directive value ...] [-]

  A directive given here is treated as the last line of the file, and may have
  several values. "-" as the first or last argument reads more configuration from
  standard input.

Options, as the first argument only:
{})",
                                 app.get_name(), describe_options(app));
  for (const ToolSpec& tool : kToolSpecs) {
    if (tool.add_options == nullptr) continue;
    CommandLine unused;
    CLI::App options;
    options.set_help_flag();
    tool.add_options(options, unused);
    text += fmt::format("\nOptions of {}:\n{}", tool.name, describe_options(options));
  }
  CommandLine unused;
  CLI::App connection;
  connection.set_help_flag();
  add_connection_options(connection, unused);
  connection.footer(kAddressForms);
  text += "\nOptions of all tools that connect:\n" + describe_options(connection);
  return text + fmt::format(R"(
Examples:
  {0}
  {0} /etc/skein/6379.conf
  {0} --port 7000 --cluster-enabled yes
  {0} /etc/skein/6379.conf --loglevel verbose --save 900 1
  echo 'maxclients 500' | {0} -
  {0} /etc/skein/sentinel.conf --sentinel
  {0} --check-takeover 127.0.0.1:6379 /etc/redis/redis.conf
  {0} --backup 127.0.0.1:7000 /var/backups/monday
  {0} --copy old.example:6379 127.0.0.1:7000 --fence
)",
                            app.get_name());
}

// Parses `words` with `app`. Sets the task to kShowHelp if they ask for help.
Result<void> parse_options(CLI::App& app, std::span<const std::string> words, CommandLine& out) {
  try {
    // CLI11 wants the words in reverse, as it takes them from the back.
    app.parse(std::vector<std::string>(words.rbegin(), words.rend()));
  } catch (const CLI::CallForHelp&) {
    out.task = CommandLine::Task::kShowHelp;
  } catch (const CLI::ParseError& error) {
    return Error(error.what());
  }
  return {};
}

Result<CommandLine> parse_fixed(FixedOptions& fixed, std::span<const std::string> words) {
  CommandLine out;
  if (auto parsed = parse_options(fixed.app, words.subspan(1), out); !parsed) return parsed.error();
  if (out.task == CommandLine::Task::kShowHelp) {
    out.help = describe_program(fixed.app);
  } else if (fixed.show_version) {
    out.task = CommandLine::Task::kShowVersion;
  } else if (fixed.check_system) {
    out.task = CommandLine::Task::kCheckSystem;
  } else {
    out.task = CommandLine::Task::kTestMemory;
    out.test_megabytes = fixed.test_megabytes;
  }
  return out;
}

// Parses the options and operands of the tool that `words[1]` names. Returns the configuration arguments.
Result<std::vector<std::string>> parse_tool(const ToolSpec& tool, std::span<const std::string> words,
                                            CommandLine& out) {
  CLI::App app;
  app.set_help_flag();
  app.allow_extras();
  if (!tool.operands.empty())
    app.footer(
        "The password is in REDISCLI_AUTH. The file and directives can also supply it, and TLS settings.");
  if (tool.add_options != nullptr) tool.add_options(app, out);
  if (!tool.operands.empty()) {
    add_connection_options(app, out);
    app.footer(fmt::format("{}\n  {}", kAddressForms, app.get_footer()));
  }
  // After a directive, "--help" is its value. There is no -h, because CLI11 would find it in "-hunter2".
  const auto is_value = [&](const std::string& before, const std::string& word) {
    return word == "--help" && is_option(before) && app.get_option_no_throw(before) == nullptr;
  };
  if (std::adjacent_find(words.begin() + 2, words.end(), is_value) == words.end())
    app.set_help_flag("--help", "Print this text and exit");
  out.task = tool.task;
  if (auto parsed = parse_options(app, words.subspan(2), out); !parsed) return parsed.error();
  if (out.task == CommandLine::Task::kShowHelp) {
    out.help =
        fmt::format("Usage: {} {} {}{}[options] [file] [--directive value ...]\n\n  {}\n\nOptions:\n{}",
                    words[0], tool.name, tool.operands, tool.operands.empty() ? "" : " ", tool.description,
                    describe_options(app));
    return std::vector<std::string>();
  }
  // The operands are not CLI11 positionals, which would also match the value of a misplaced --requirepass.
  const std::vector<std::string> rest = app.remaining();
  const auto count = std::ranges::count(tool.operands, '<');
  const auto is_missing = [](const std::string& word) { return word.empty() || is_option(word); };
  const Error usage(fmt::format("{} needs {}", tool.name, tool.needs));
  if (words[1] != tool.name || std::ssize(rest) < count ||
      std::any_of(rest.begin(), rest.begin() + count, is_missing))
    return usage;
  if (count > 0) out.checked_server = rest[0];
  if (tool.task == CommandLine::Task::kCopy) {
    out.copy.source = std::exchange(out.checked_server, rest[1]);
  } else if (tool.task == CommandLine::Task::kResize) {
    out.shards = parse_uint64(rest[1]).value_or(0);
    if (out.shards == 0) return usage;
  } else if (count == 2) {
    out.backup_path = rest[1];
  }
  // Without this check, a user who expects TLS would send the password in plaintext.
  const auto uses_tls = [](std::string_view address) {
    return equals_ignore_case(take_until(':', address), "rediss") && address.starts_with("//");
  };
  if ((out.verify.is_insecure || !out.verify.ca_files.empty()) && !uses_tls(out.checked_server) &&
      !uses_tls(out.copy.source))
    return Error("--cacert and --insecure need an address that starts with rediss://");
  return std::vector<std::string>(rest.begin() + count, rest.end());
}

}  // namespace

Result<CommandLine> parse_command_line(std::span<const std::string> words) {
  CommandLine out;
  if (words.empty()) return out;
  const std::string first = words.size() > 1 ? words[1] : "";
  out.sentinel = asks_for_sentinel(words);
  std::vector<std::string> configuration(words.begin() + 1, words.end());
  const auto* const tool = std::ranges::find(kToolSpecs, first.substr(0, first.find('=')), &ToolSpec::name);
  if (tool != std::end(kToolSpecs)) {
    auto rest = parse_tool(*tool, words, out);
    if (!rest) return rest.error();
    configuration = std::move(*rest);
  } else if (FixedOptions fixed(words[0]); words.size() > 1 && fixed.knows(first)) {
    return parse_fixed(fixed, words);
  }
  words = configuration;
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

std::optional<std::string> title_without_secrets(std::span<const std::string> words) {
  std::string title;
  bool has_credentials = false;
  for (const std::string& word : words) {
    const std::string option = word.substr(0, word.find_first_of("= \t"));
    const Directive* const row = is_option(option) ? find_directive(option.substr(2)) : nullptr;
    const bool is_bare_last = &word == &words.back() && word == option;
    if (row != nullptr && !is_bare_last &&
        (row->is(kSensitive) || row->name == "user" || row->name == "sentinel" ||
         row->name == "rename-command"))
      return title + option + " ...";
    const std::string shown = word.contains("://") ? without_credentials(word) : word;
    has_credentials = has_credentials || shown != word;
    title += shown + " ";
  }
  if (!has_credentials) return std::nullopt;
  title.pop_back();
  return title;
}

}  // namespace skein
