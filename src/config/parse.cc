#include <skein/base/server_address.h>
#include <skein/base/text.h>
#include <skein/config/command_line.h>
#include <skein/config/edited_text.h>
#include <skein/config/later_directives.h>
#include <skein/config/parse.h>
#include <skein/config/user_lines.h>

#include <algorithm>
#include <array>
#include <unordered_map>

#include "checks.h"
#include "group_rules.h"
#include "likely_mistakes.h"
#include "lines.h"
#include "module_directives.h"
#include "overrides.h"
#include "port_forms.h"
#include "values.h"

namespace skein {

namespace {

// Only a file that includes itself comes to so many.
constexpr int kMostIncludes = 500;

// The values of command-line options arrive escaped, so they are decoded first.
std::string describe_lookalike_in_option(std::string_view line) {
  const auto words = split_words(line);
  return words ? describe_lookalike(join_words(*words)) : "";
}

// Cuts a bad directive name at the first unusual byte, because a password may follow a no-break space.
// The text after "=" may be a password too.
std::string printable_name(std::string_view name) {
  constexpr std::size_t kLongest = 128;
  name = name.substr(0, name.find('='));
  std::size_t size = 0;
  while (size < std::min(name.size(), kLongest) && name[size] >= ' ' && name[size] <= '~') ++size;
  return std::string(name.substr(0, size)) + (size < name.size() ? "..." : "");
}

// Returns the first word of an invalid line for an error message. A word that does not look like a directive
// is left out, because it may be a password that an editor has wrapped onto its own line. The line number
// then identifies it.
std::string name_for_error(std::string_view word, bool has_values, const Origin& origin) {
  const std::size_t size = to_lower(word).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.");
  const std::string name(word.substr(0, size));
  const bool is_whole = size == std::string_view::npos;
  if (origin.line != 0 && origin.hint.empty() && !(is_whole && has_values) && nearest_directive(name).empty())
    return "(not shown, because it may be a password)";
  return is_whole || word[size] == '=' ? name : name + "...";
}

class Loader {
 public:
  Loader(ConfigFiles& files, bool sentinel) : files_(files), sentinel_(sentinel) {}

  // The lines that follow are not the file's any more; those of the directives in `overruled` do not count.
  void begin_options(Overrides overruled) {
    overruled_ = std::move(overruled);
    reads_options_ = true;
  }

  Result<void> read_text(std::string_view text, const std::string& name, bool numbered = true) {
    int number = 0;
    while (!text.empty()) {
      const std::size_t end = text.find('\n');
      const std::string_view line = trim(text.substr(0, end));
      ++number;
      const Origin origin = numbered ? Origin{name, number, describe_lookalike(line)}
                                     : Origin{name, 0, describe_lookalike_in_option(line)};
      if (!origin.hint.empty()) loaded_.warnings.push_back({origin, origin.hint});
      if (!line.empty() && line[0] != '#') {
        if (auto result = read_line(line, origin); !result) return result;
      } else if (sentinel_ && line.starts_with(kOwnStatement)) {
        if (auto words = sentinel_statement(line))
          loaded_.sentinel_lines.push_back({std::move(*words), {name, number}});
      }
      if (end == std::string_view::npos) break;
      text.remove_prefix(end + 1);
    }
    return {};
  }

  Result<LoadedConfig> finish(std::string_view file_text) {
    if (sentinel_) leave_out_data();
    if (auto result = port_forms_.resolve(loaded_.config); !result) return result.error();
    loaded_.has_port_forms = port_forms_.is_used();
    auto counting =
        effective_user_lines(std::move(loaded_.user_lines), file_text, loaded_.config->requirepass);
    loaded_.user_lines = std::move(counting.lines);
    loaded_.warnings.insert(loaded_.warnings.end(), counting.warnings.begin(), counting.warnings.end());
    if (auto result = read_user_file(); !result) return result.error();
    if (auto result = read_group(); !result) return result.error();
    imply_tls_cluster();
    if (loaded_.config->cluster_enabled && !loaded_.config->replicaof.host.empty()) {
      return config_error(set_at_[&directive("replicaof")], "replicaof",
                          "replicaof directive not allowed in cluster mode");
    }
    if (!loaded_.config->is_on_bus() && loaded_.config->sync_replication == SyncMode::kYes)
      return config_error(set_at_[&directive("sync-replication")], "sync-replication", kSyncNeedsCluster);
    if (auto result = read_bus_protection(); !result) return result.error();
    for (LikelyMistake& mistake : find_likely_mistakes(loaded_))
      loaded_.warnings.push_back({set_at_[&directive(mistake.directive)], std::move(mistake.text)});
    for (const auto& row : all_directives()) {
      const auto origin = set_at_.find(&row);
      if (origin == set_at_.end()) continue;
      if (row.has_value() && loaded_.config.is_default(row)) continue;
      if (auto idle = idle_notice(loaded_.config, row); !idle.empty()) {
        loaded_.warnings.push_back({origin->second, std::move(idle)});
      }
    }
    return std::move(loaded_);
  }

  Result<void> set_default_password(const std::string& password) {
    if (password.empty()) return {};
    for (const std::string_view name : kPasswordDirectives) {
      if (auto result = loaded_.config.set(directive(name), std::array{password}, false); !result)
        return result;
    }
    return {};
  }

  // The password is used as it is, because clients that read the same file send the same bytes. The container
  // image can pass the file's contents as SKEIN_PASSWORD, so both variables are checked.
  void warn_of_invisible_characters(std::string_view password) {
    const auto warn_if = [&](bool is_found, const char* cause) {
      if (!is_found) return;
      loaded_.warnings.push_back(
          {Origin{"SKEIN_PASSWORD or SKEIN_PASSWORD_FILE"},
           std::string("WARNING: the password has ") + cause +
               ". Clients that omit it get WRONGPASS. Remove it, unless it is intended"});
    };
    constexpr std::string_view kSpaces[] = {" ", "\t", "\xC2\xA0", "\xE2\x80\x8B"};
    warn_if(password.starts_with("\xEF\xBB\xBF"), "a UTF-8 byte order mark (BOM)");
    warn_if(std::ranges::any_of(kSpaces, [&](std::string_view blank) { return password.starts_with(blank); }),
            "a leading space or tab");
    warn_if(std::ranges::any_of(kSpaces, [&](std::string_view blank) { return password.ends_with(blank); }),
            "a trailing space or tab");
    warn_if(password.find_first_of("\r\n") != std::string_view::npos, "a line break");
  }

  void warn_if_overridden(const std::string& password) {
    const std::string& actual = loaded_.config->requirepass;
    if (password.empty() || actual == password) return;
    loaded_.warnings.push_back(
        {set_at_[&directive("requirepass")],
         std::string("WARNING: requirepass overrides SKEIN_PASSWORD or SKEIN_PASSWORD_FILE") +
             (actual.empty() ? ", and sets NO password" : "") + ". Remove it to use the variable"});
  }

  Config& config() { return loaded_.config; }

  void note_file(const std::string& path, std::string_view text) {
    loaded_.files.push_back({path, text.find_first_not_of(" \t\r\n") == std::string_view::npos});
  }

 private:
  Result<void> read_line(std::string_view line, const Origin& origin) {
    // Text behind a zero byte would never be read.
    if (line.find('\0') != std::string_view::npos) {
      const std::string_view name = line.substr(0, line.find_first_of(std::string_view(" \t\0", 3)));
      return config_error(origin, name_for_error(to_lower(name), line.contains(' '), origin),
                          "the line contains a zero byte");
    }
    const auto parts = split_config_line(line);
    if (!parts) {
      const std::string_view word = line.substr(0, line.find_first_of(" \t"));
      return config_error(origin, name_for_error(word, word != line, origin),
                          "Unbalanced quotes in configuration line");
    }
    const std::string name = to_lower(parts->words[0]);
    const std::span<const std::string> values(parts->words.begin() + 1, parts->words.end());
    if (parts->row == nullptr) {
      const LaterDirective* later = find_later_directive(name);
      return later != nullptr ? read_later(*later, values, origin) : unknown(name, !values.empty(), origin);
    }
    const Directive& row = *parts->row;
    if (depth_ == 0 && overruled_.contains(&row)) {
      loaded_.notices.push_back(
          {origin, name + ": overridden by a newer value that CONFIG REWRITE saved in the file"});
      return {};
    }
    if (!parts->comment.empty()) {
      loaded_.notices.push_back(
          {origin, name + ": '" + std::string(parts->comment) + "' is taken as a comment"});
    }
    auto result = row.has_value() ? set_value(row, values, origin) : read_file_directive(row, values, origin);
    if (!result)
      return stopped_inside_ ? result.error() : config_error(origin, name, result.error().message());
    return {};
  }

  Result<void> set_value(const Directive& row, std::span<const std::string> values, const Origin& origin) {
    if (const LaterValue* later = find_later_value(row.name, values)) {
      loaded_.warnings.push_back({origin, later->warning()});
      return set_value(row, std::array{std::string(later->read_as)}, origin);
    }
    if (!row.is(kRepeats))
      loaded_.lines.push_back({&row, join_words({values.begin(), values.end()}), origin});
    if (port_forms_.take(row, values, origin)) return {};
    const bool adding = set_at_.contains(&row);
    if (auto result = loaded_.config.set(row, values, adding); !result)
      return show_value(result.error(), row, values);
    set_at_[&row] = origin;
    if (std::string mistake = find_mistake_in_line(row, values); !mistake.empty())
      loaded_.warnings.push_back({origin, std::move(mistake)});
    if (row.name != "dir") return {};
    if (auto result = files_.enter_directory(loaded_.config->dir); !result)
      return show_value(result.error(), row, values);
    return {};
  }

  // How many words there are is told without them, and passwords are not told.
  static Error show_value(const Error& error, const Directive& row, std::span<const std::string> values) {
    constexpr std::size_t kShown = 64;
    if (row.is(kSensitive) || values.empty() || error.message() == "wrong number of arguments") return error;
    std::string text;
    for (const auto& value : values) text += (text.empty() ? "" : " ") + without_credentials(value);
    const bool cut = text.size() > kShown;
    std::string reason(error.message());
    if (reason.ends_with('.')) reason.pop_back();
    return Error(reason + ": " + quote(text.substr(0, kShown)) + (cut ? "..." : ""));
  }

  Result<void> read_file_directive(const Directive& row, std::span<const std::string> values,
                                   const Origin& origin) {
    const Error wrong_number("wrong number of arguments");
    if (row.name == "sentinel") return read_sentinel(values, origin);
    if (row.standing == Standing::kIgnored || row.name == "include") {
      if (values.size() != 1) return wrong_number;
      return row.name == "include" ? include(values[0]) : Result<void>();
    }
    if (values.size() < static_cast<std::size_t>(row.needed_words)) return wrong_number;
    if (row.name == "loadmodule") return read_loadmodule(values, origin);
    if (row.name == "rename-command") {
      if (values.size() != 2) return wrong_number;
      loaded_.renamed_commands.push_back({values[0], values[1], origin});
      return {};
    }
    if (row.name == "user")
      loaded_.user_lines.push_back({{values.begin(), values.end()}, origin, depth_ > 0 || reads_options_});
    set_at_[&row] = origin;
    return {};
  }

  Result<void> read_loadmodule(std::span<const std::string> values, const Origin& origin) {
    const auto index = module_of_library(values[0]);
    if (!index) {
      return Error("modules cannot be loaded, and only " + ModuleSet::all().names(" and ") +
                   " are built in; remove this line if no client or data file needs the module");
    }
    const BuiltinModule& module = kBuiltinModules[*index];
    loaded_.notices.push_back({origin, "loadmodule: using the built-in " + std::string(module.name) +
                                           " module, which has only the " + to_upper(module.command_prefix) +
                                           "* commands"});
    for (std::size_t i = 1; i < values.size(); i += 2) {
      const Directive* const row = directive_of_module_argument(values[i]);
      if (row == nullptr || i + 1 == values.size()) {
        loaded_.warnings.push_back(
            {origin, "loadmodule: ignoring the argument " + printable_name(values[i])});
      } else if (auto result = set_value(*row, values.subspan(i + 1, 1), origin); !result) {
        return result;
      }
    }
    return set_value(directive("builtin-modules"), std::array{std::string(module.name)}, origin);
  }

  Result<void> read_group() {
    Config& config = loaded_.config;
    for (const Directive& row : all_directives()) {
      const auto implied = config->has_group_name() ? value_implied_by_group(row) : std::nullopt;
      // `sync-replication auto` leaves the choice to the server, as a missing line does.
      if (implied && (!set_at_.contains(&row) || config.text(row) == "auto")) (void)config.set(row, *implied);
    }
    if (sentinel_ && config->has_group_name()) {
      return config_error(set_at_[&directive("group-name")], "group-name",
                          "a Sentinel cannot be part of a replica group. For a node that only votes, use "
                          "cluster-witness yes instead of --sentinel");
    }
    const auto found = find_group_contradiction(config);
    if (!found) return {};
    return config_error(set_at_[&directive(found->directive)], found->directive, found->reason);
  }

  // A node that uses only TLS for clients and replication also uses it on the bus, if it can. It still
  // accepts plaintext links, because older nodes with the same configuration open those.
  void imply_tls_cluster() {
    Config& config = loaded_.config;
    const bool is_tls_only = config->port == 0 && config->tls_port != 0 && config->tls_replication;
    if (!config->is_on_bus() || !is_tls_only || set_at_.contains(&directive("tls-cluster"))) return;
    if (config->tls_ca_cert_file.empty() && config->tls_ca_cert_dir.empty()) return;
    const std::string& certificate =
        config->tls_client_cert_file.empty() ? config->tls_cert_file : config->tls_client_cert_file;
    if (!files_.is_client_certificate(certificate)) return;
    config.imply_tls_cluster();
    if (!set_at_.contains(&directive("tls-cluster-accept-plain")))
      (void)config.set("tls-cluster-accept-plain", "yes");
  }

  Result<void> read_bus_protection() {
    if (auto result = check_cluster_settings(loaded_.config.settings()); !result)
      return config_error(set_at_[&directive("cluster-settings")], "cluster-settings",
                          result.error().message());
    const auto line = set_at_.find(&directive("cluster-bus-port-protected-mode"));
    if (line == set_at_.end() || !has_unauthenticated_bus(loaded_.config.settings())) return {};
    if (auto result = check_bus_protection(loaded_.config.settings()); !result)
      return config_error(line->second, line->first->name, result.error().message());
    loaded_.notices.push_back(
        {line->second,
         "cluster-bus-port-protected-mode is off, and the cluster bus accepts unauthenticated "
         "peers. Use cluster-secret or tls-cluster if untrusted hosts can reach it"});
    return {};
  }

  Result<void> read_user_file() {
    const std::string& path = loaded_.config->aclfile;
    if (path.empty()) return {};
    if (!loaded_.user_lines.empty()) {
      return config_error(loaded_.user_lines.front().origin, "user",
                          "`user` lines cannot be combined with an aclfile; move this line into " + path);
    }
    auto text = files_.read(path);
    if (!text) {
      return config_error(set_at_[&directive("aclfile")], "aclfile",
                          "Error loading ACLs, opening file '" + path + "': " + text.error().message());
    }
    note_file(path, *text);
    for (ConfigNotice& warning : find_lookalikes(*text, path)) loaded_.warnings.push_back(std::move(warning));
    loaded_.user_file = std::move(*text);
    return {};
  }

  // A file may be shared with servers.
  void leave_out_data() {
    constexpr std::array<std::pair<std::string_view, std::string_view>, 5> kNone{{{"appendonly", "no"},
                                                                                  {"cluster-enabled", "no"},
                                                                                  {"save", ""},
                                                                                  {"replicaof", "no one"},
                                                                                  {"builtin-modules", ""}}};
    for (const auto& [name, none] : kNone) {
      const Directive& row = directive(name);
      const auto line = set_at_.find(&row);
      if (line == set_at_.end()) continue;
      loaded_.notices.push_back({line->second, std::string(name) + ": a Sentinel keeps no data"});
      (void)loaded_.config.set(row, none);
      set_at_.erase(line);
    }
  }

  // Bare, it is what is left of the option --sentinel.
  Result<void> read_sentinel(std::span<const std::string> values, const Origin& origin) {
    if (values.empty()) return {};
    if (!sentinel_) return Error("sentinel directive while not in sentinel mode");
    ForeignLine line{{values.begin(), values.end()}, origin};
    if (const LaterDirective* later = find_later_directive("sentinel " + values[0]))
      line.words[0] = later->same_as.substr(later->same_as.find(' ') + 1);
    loaded_.sentinel_lines.push_back(std::move(line));
    return {};
  }

  Result<void> include(const std::string& path) {
    std::vector<std::string> paths{path};
    if (path.find_first_of("*?[") != std::string::npos) {
      paths = files_.expand(path);
      const std::size_t slash = path.rfind('/');
      loaded_.searched_directories.push_back(slash == std::string::npos ? "." : path.substr(0, slash + 1));
    }
    for (const auto& each : paths) {
      if (++included_ > kMostIncludes) return Error("too many files are included; one may include itself");
      const auto text = files_.read(each);
      if (!text) return Error("can't open config file '" + each + "': " + text.error().message());
      note_file(each, *text);
      ++depth_;
      auto result = read_text(*text, each);
      --depth_;
      if (!result) {
        stopped_inside_ = true;
        return result;
      }
    }
    return {};
  }

  Result<void> read_later(const LaterDirective& later, std::span<const std::string> values,
                          const Origin& origin) {
    if (values.empty()) return config_error(origin, later.name, "wrong number of arguments");
    const std::string whose = "a directive of " + std::string(later.seen_in);
    switch (judge_later_line(later, values)) {
      case LaterVerdict::kUsual: break;
      case LaterVerdict::kPassedOver:
        loaded_.warnings.push_back({origin, std::string(later.name) + " has no effect here: " + whose +
                                                (later.instead.empty() ? "" : ". ") +
                                                std::string(later.instead)});
        break;
      case LaterVerdict::kRefused:
        return config_error(origin, later.name,
                            whose + "; in Skein, " + std::string(later.lacking) +
                                ". Remove the line if that is acceptable");
    }
    return {};
  }

  static Error unknown(const std::string& name, bool has_values, const Origin& origin) {
    const std::string shown = name_for_error(name, has_values, origin);
    if (name.starts_with(shown + "="))
      return config_error(origin, shown, "unknown directive; put a space before a value, not '='");
    const std::string_view near = nearest_directive(name);
    std::string reason = "unknown directive";
    if (!near.empty()) reason += "; did you mean '" + std::string(near) + "'?";
    return config_error(origin, shown, reason);
  }

  ConfigFiles& files_;
  const bool sentinel_;
  LoadedConfig loaded_;
  std::unordered_map<const Directive*, Origin> set_at_;  // the last line of each
  Overrides overruled_;
  PortForms port_forms_;
  bool reads_options_ = false;
  int included_ = 0;
  int depth_ = 0;                // of files inside files
  bool stopped_inside_ = false;  // the error already names a line, in an included file
};

}  // namespace

std::string Origin::str() const { return line == 0 ? file : file + ":" + std::to_string(line); }

Error config_error(const Origin& origin, std::string_view directive, std::string_view reason) {
  const std::string hint = origin.hint.empty() ? "" : " (" + origin.hint + ")";
  return Error(std::string(reason) + hint).within(printable_name(directive)).within(origin.str());
}

Result<LoadedConfig> load_config(const CommandLine& command_line,
                                 const std::optional<std::string>& standard_input, ConfigFiles& files) {
  if (command_line.config_file.empty()) return load_config("", command_line, standard_input, files);
  const auto text = files.read(command_line.config_file);
  if (!text) {
    // A URL with a password may have been given in place of the file.
    const std::string& path = command_line.config_file;
    return Error("can't open config file '" + (path.contains("://") ? without_credentials(path) : path) +
                 "': " + text.error().message());
  }
  return load_config(*text, command_line, standard_input, files);
}

Result<LoadedConfig> load_config(std::string_view file_text, const CommandLine& command_line,
                                 const std::optional<std::string>& standard_input, ConfigFiles& files) {
  Loader loader(files, command_line.sentinel);
  if (command_line.sentinel) {
    // A Sentinel listens elsewhere and has to be reachable for the others.
    const auto port = loader.config().set("port", "26379");
    const auto open = loader.config().set("protected-mode", "no");
    const auto unsaved = loader.config().set("save", "");  // there are no data
    if (!port || !open || !unsaved) return Error("the defaults of Sentinel mode");
  }
  if (command_line.platform != CommandLine::Platform::kHost) {
    // Other containers have private addresses, but a pod may have a public one.
    const bool is_protected = command_line.platform == CommandLine::Platform::kImage;
    if (auto result = loader.config().set("protected-mode", is_protected ? "yes" : "no"); !result)
      return result.error();
    loader.config().admit_private_addresses(is_protected);
  }
  if (auto result = loader.read_text(command_line.defaults, "SKEIN_DEFAULTS"); !result) return result.error();
  if (auto result = loader.set_default_password(command_line.password); !result) return result.error();
  loader.note_file(command_line.config_file, file_text);
  if (auto result = loader.read_text(file_text, command_line.config_file); !result) return result.error();
  const std::string input = standard_input.value_or("");
  loader.begin_options(overruled_options(file_text, options_of(command_line, standard_input)));
  if (auto result = loader.read_text(input, "standard input"); !result) return result.error();
  if (auto result = loader.read_text(command_line.options, "command line", false); !result)
    return result.error();
  loader.warn_if_overridden(command_line.password);
  loader.warn_of_invisible_characters(command_line.password);
  return loader.finish(file_text);
}

Result<LoadedConfig> parse_config(std::string_view text, const std::string& name, ConfigFiles& files) {
  Loader loader(files, false);
  if (auto result = loader.read_text(text, name); !result) return result.error();
  return loader.finish(text);
}

}  // namespace skein
