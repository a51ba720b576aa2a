#include "takeover_check.h"

#include <algorithm>
#include <array>
#include <map>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <skein/acl/declarations.h>
#include <skein/acl/verdict.h>
#include <skein/base/text.h>
#include <skein/command/table/command.h>
#include <skein/command/table/later_commands.h>
#include <skein/commands/table.h>
#include <skein/config/config.h>
#include <skein/config/later_directives.h>
#include <skein/keyspace/encoding.h>
#include <skein/resp/reply_errors.h>

#include "library_check.h"
#include "takeover_options.h"

namespace skein {

namespace {

using InfoFields = std::map<std::string, std::string, std::less<>>;

InfoFields fields_in(std::string_view info) {
  InfoFields fields;
  while (!info.empty()) {
    const std::string_view line = info.substr(0, info.find_first_of("\r\n"));
    info.remove_prefix(std::min(line.size() + 1, info.size()));
    if (const auto colon = line.find(':'); colon != std::string_view::npos)
      fields.emplace(line.substr(0, colon), line.substr(colon + 1));
  }
  return fields;
}

// Returns the first value of an INFO field, such as "3" for "calls=3,usec=9".
std::string_view first_value_in(std::string_view pairs) {
  pairs = pairs.substr(0, pairs.find(','));
  return pairs.substr(pairs.find('=') + 1);
}

// Truncates and escapes text from the other server, so that it is safe to print on a terminal.
std::string shown_word(std::string_view text) { return quote(text.substr(0, 100)); }

class TakeoverCheck {
 public:
  TakeoverCheck(const Ask& ask, bool has_config_file) : ask_(ask), has_config_file_(has_config_file) {}

  Result<TakeoverReport> run() {
    const auto info = ask_({{"INFO", "everything"}});
    if (!info) return info.error();
    if (info->front().kind != Reply::Kind::kText)
      return Error("the server replied to INFO with " + shown_word(info->front().text));
    info_ = fields_in(info->front().text);
    const bool is_valkey = info_.contains("valkey_version");
    const std::string mode = info_[info_.contains("server_mode") ? "server_mode" : "redis_mode"];
    const std::string& version = info_[is_valkey ? "valkey_version" : "redis_version"];
    peer_ = {is_valkey, parse_release_number(version)};
    found_.server = fmt::format("{} {}, mode {}", is_valkey ? "Valkey" : "Redis", version, mode);
    found_.config_file = info_["config_file"];
    found_.is_sentinel = mode == "sentinel";
    check_options();
    if (found_.is_sentinel) return std::move(found_);
    found_.start_options = start_options_for(peer_);
    check_commands();
    check_settings();
    check_users();
    check_functions();
    const bool has_modules = check_modules();
    if (mode == "cluster") check_cluster();
    // Scan the keys only for streams or unsupported types, which come from modules or arrays (ARSET).
    const auto arrays = ask_one({"COMMAND", "INFO", "ARSET"}, "");
    if (has_modules || checks_streams_ || !arrays ||
        (!arrays->parts.empty() && arrays->parts[0].kind != Reply::Kind::kNull))
      check_keys();
    advise_modules();
    return std::move(found_);
  }

 private:
  // Sends one command. If it fails, returns nullopt and lists a non-empty `subject` as not checked.
  std::optional<Reply> ask_one(const AskedWords& words, std::string_view subject) {
    auto replies = ask_({words});
    if (replies && replies->front().kind != Reply::Kind::kError) return std::move(replies->front());
    if (!subject.empty()) {
      found_.unchecked.push_back(
          fmt::format("{}: {} failed with {}", subject, words[0],
                      shown_word(replies ? replies->front().text : replies.error().message())));
    }
    return std::nullopt;
  }

  [[nodiscard]] bool may_have_run(std::string_view command) const {
    if (found_.is_sentinel) return command.starts_with("sentinel|");  // A Sentinel has no command statistics.
    const auto figures = info_.find(fmt::format("cmdstat_{}", command));
    return figures != info_.end() && first_value_in(figures->second) != "0";
  }

  void check_options() {
    for (const UnsupportedOption& option : unsupported_options_of(peer_)) {
      if (!may_have_run(option.command)) continue;
      const std::string text =
          fmt::format("command {}: Skein rejects it {}", quote(option.command), option.form);
      switch (option.use) {
        case UnsupportedOption::Use::kByApplications:
          found_.unchecked.push_back(
              text + ". Clients use this command, so look for that form in their code or in MONITOR");
          break;
        case UnsupportedOption::Use::kByOperators:
          found_.notes.push_back(text + ". Check your administration scripts");
          break;
        case UnsupportedOption::Use::kShownByStreams:
          found_.notes.push_back(text + ". This report names such a stream only if it still exists");
          checks_streams_ = true;
          break;
      }
    }
  }

  // Some settings cannot be changed on a running server, so a corrected file must be enough to pass.
  void report_unsupported_setting(const std::string& text) {
    if (has_config_file_) {
      found_.notes.push_back(
          text +
          ". The running server has this value: make sure that nothing depends on it, and keep it out of Skein's command line");
    } else {
      found_.obstacles.push_back(
          text + ". If nothing depends on it, pass a configuration file without it after the address");
    }
  }

  void check_commands() {
    constexpr std::string_view kPrefix = "cmdstat_";
    for (const auto& [field, figures] : info_) {
      if (!field.starts_with(kPrefix)) continue;
      const std::string name = field.substr(kPrefix.size());
      const std::size_t bar = name.find('|');
      const std::string_view whole = name;
      const std::array words{whole.substr(0, bar), whole.substr(bar + 1)};
      if (first_value_in(figures) == "0") continue;
      if (const Command* known =
              commands_.resolve(std::span(words).first(bar == std::string::npos ? 1 : 2))) {
        if (known->module) used_modules_.add(*known->module);
        if (known->module && known->is(flag::kWrite)) written_modules_.add(*known->module);
        continue;
      }
      const LaterCommand* const later = find_later_command(name);
      const bool is_optional = later != nullptr && later->is_optional;
      (is_optional ? found_.notes : found_.obstacles)
          .push_back(fmt::format("command {}, with {} calls: {}{}", shown_word(name), first_value_in(figures),
                                 later != nullptr ? describe(*later) : "Skein does not support it",
                                 is_optional ? ". Most clients work without it" : ""));
    }
  }

  void check_settings() {
    const auto all = ask_one({"CONFIG", "GET", "*"}, "settings");
    if (!all) return;
    std::vector<std::string> unknown;
    for (std::size_t i = 0; i + 1 < all->parts.size(); i += 2) {
      const std::string& name = all->parts[i].text;
      const std::string& value = all->parts[i + 1].text;
      const Directive* const row = find_directive(name);
      const LaterDirective* const later = find_later_directive(name);
      if (value.empty() || (row != nullptr && (!row->has_value() || row->alias == name))) continue;
      if (row != nullptr) {
        if (const LaterValue* newer = find_later_value(row->name, std::span(&value, 1))) {
          found_.notes.push_back("setting " + newer->warning());
        } else if (auto set = config_.set(*row, value); !set) {
          report_unsupported_setting(fmt::format("setting {}{}: {}", name,
                                                 row->is(kSensitive) ? "" : " " + shown_word(value),
                                                 set.error().message()));
        }
      } else if (later == nullptr) {
        unknown.push_back(shown_word(name));
      } else if (judge_later_line(*later, std::span(&value, 1)) == LaterVerdict::kRefused) {
        report_unsupported_setting(
            fmt::format("setting {} {}: in Skein, {}", name, shown_word(value), later->lacking));
      }
    }
    if (!unknown.empty())
      found_.notes.push_back(
          fmt::format("unknown settings to omit from Skein's configuration: {}", fmt::join(unknown, ", ")));
    if (config_->cluster_enabled && parse_uint64(all->field("cluster-databases")).value_or(1) > 1)
      check_selected_databases();
    if (const std::string_view codec = all->field("rdbcompression"); codec == "lz4" || codec == "zstd") {
      found_.unchecked.push_back(fmt::format(
          "data files: Skein cannot load those written with rdbcompression {}. Set it to yes, and run SAVE and, with an AOF, BGREWRITEAOF",
          codec));
    }
  }

  // A database can be in use although it has no keys at the moment.
  void check_selected_databases() {
    const auto clients = ask_one({"CLIENT", "LIST", "TYPE", "normal", "NOT-DB", "0"}, "databases in use");
    if (!clients || clients->text.empty()) return;
    found_.obstacles.push_back(fmt::format(
        "{} clients have selected another database (CLIENT LIST NOT-DB 0): a Skein cluster has only database 0",
        std::ranges::count(clients->text, '\n')));
  }

  void check_users() {
    const auto users = ask_one({"ACL", "LIST"}, "users");
    if (!users) return;
    Config config;
    (void)config.set("aclfile", "ACL LIST");
    std::string text;
    for (const Reply& line : users->parts) text += line.text + "\n";
    const auto parsed = parse_user_file(text, config.settings(), commands_);
    if (parsed) return check_handover_user(parsed->users);
    const std::string& faults = parsed.error().message();
    found_.obstacles.push_back("users: " + faults.substr(0, faults.rfind(" WARNING: ACL errors")));
  }

  // Adds a note if `masteruser` may not run CLUSTER FAILOVER. A Skein primary that shuts down logs in to a
  // Redis replica as that user and sends this command.
  void check_handover_user(const std::vector<User>& users) {
    if (!config_->cluster_enabled) return;
    const std::string_view name = config_->masteruser.empty() ? kDefaultUserName : config_->masteruser;
    constexpr std::array<std::string_view, 2> kRequest{"CLUSTER", "FAILOVER"};
    const auto user = std::ranges::find(users, name, &User::name);
    if (user != users.end() && check_permissions(*user, *commands_.resolve(kRequest), kRequest).allows())
      return;
    found_.notes.push_back(fmt::format(
        "masteruser {} lacks +cluster|failover: a Skein primary that shuts down cannot hand over to this server, so its "
        "shard would be down until an automatic failover. Add the rule on every node",
        shown_word(name)));
  }

  // Checks that the server's function libraries work in Skein. Redis 6.2 has no functions, so its error for
  // FUNCTION LIST does not count as a skipped check.
  void check_functions() {
    const auto libraries = ask_one({"FUNCTION", "LIST", "WITHCODE"},
                                   info_["redis_version"].starts_with("6.") ? "" : "functions");
    if (!libraries) return;
    for (const Reply& library : libraries->parts) {
      const std::string name = shown_word(library.field("library_name"));
      const auto missing = check_library(std::string(library.field("library_code")), config_.settings());
      if (!missing) {
        found_.obstacles.push_back(
            fmt::format("library {} does not load in Skein: {}", name, quote(missing.error().message())));
      } else if (!missing->empty()) {
        found_.obstacles.push_back(
            fmt::format("library {} uses {}, which Skein does not have", name, fmt::join(*missing, ", ")));
      }
    }
  }

  // Reports the loaded modules, and returns whether the server may have keys of module types.
  bool check_modules() {
    const auto modules = ask_one({"MODULE", "LIST"}, "modules");
    if (!modules) return true;
    bool has_types = false;
    for (const Reply& module : modules->parts) {
      // Skip the built-in module that runs Valkey's Lua scripts.
      if (module.field("name") == "lua") continue;
      has_types = true;
      auto builtin = find_module(&BuiltinModule::listed_name, module.field("name"));
      if (!builtin) builtin = find_module(&BuiltinModule::name, module.field("name"));
      if (builtin) {
        used_modules_.add(*builtin);
        continue;
      }
      found_.notes.push_back(fmt::format(
          "module {}: Skein cannot load this module. This matters only if this report lists its keys or commands",
          shown_word(module.field("name"))));
    }
    return has_types;
  }

  void advise_modules() {
    if (peer_.is_valkey && !written_modules_.empty()) {
      found_.obstacles.push_back(fmt::format(
          "{}: Skein cannot replicate them from or to Valkey, whose commands have other effects than Redis's. Stop the "
          "writers, and start Skein on an RDB file of this server",
          written_modules_.values()));
    }
    if (const ModuleSet modules = used_modules_ | written_modules_; !modules.empty()) {
      found_.start_options.push_back(
          fmt::format("`--builtin-modules {}`, because this server has {}, whose commands are off by default",
                      modules.names(" "), modules.values()));
    }
    for (const Directive& row : all_directives()) {
      if (!row.name.starts_with("bf-") || config_.is_default(row)) continue;
      found_.start_options.push_back(
          fmt::format("`--{} {}`, because Redis does not propagate the defaults of a new filter", row.name,
                      config_.text(row)));
    }
  }

  void check_cluster() {
    for (const auto& [field, figures] : info_) {
      if (is_database(field) && field != "db0")
        found_.obstacles.push_back(fmt::format("{} keys in {}: a Skein cluster has only database 0",
                                               first_value_in(figures), field));
    }
    const auto nodes = ask_one({"CLUSTER", "NODES"}, "slots");
    if (nodes &&
        (nodes->text.find("->-") != std::string::npos || nodes->text.find("-<-") != std::string::npos))
      found_.obstacles.emplace_back(
          "slots are being migrated: finish that first (redis-cli --cluster check)");
  }

  static bool is_database(std::string_view field) {
    return field.starts_with("db") && parse_uint64(field.substr(2));
  }

  void check_keys() {
    (void)ask_one({"READONLY"}, "");  // Without READONLY, a cluster replica would reply with MOVED.
    // Maps each unsupported type to its key count and an example key.
    std::map<std::string, std::pair<std::uint64_t, std::string>> by_type;
    for (const auto& [field, figures] : info_) {
      if (!is_database(field)) continue;
      if (!ask_one({"SELECT", std::string_view(field).substr(2)}, "keys")) continue;
      std::string cursor = "0";
      do {
        const auto page = ask_one({"SCAN", cursor, "COUNT", "1000"}, "keys");
        if (!page || page->parts.size() != 2) return;
        cursor = page->parts[0].text;
        if (!count_types(page->parts[1].parts, by_type)) return;
      } while (cursor != "0");
    }
    for (const auto& [type, keys] : by_type) {
      found_.obstacles.push_back(fmt::format("{} keys of type {}, such as {}: Skein cannot load them",
                                             keys.first, shown_word(type), shown_word(keys.second)));
    }
  }

  bool count_types(const std::vector<Reply>& keys,
                   std::map<std::string, std::pair<std::uint64_t, std::string>>& by_type) {
    std::vector<AskedWords> requests;
    requests.reserve(keys.size());
    for (const Reply& key : keys) requests.push_back({"TYPE", key.text});
    const auto types = ask_(requests);
    for (std::size_t i = 0; i < keys.size(); ++i) {
      if (!types || (*types)[i].kind == Reply::Kind::kError) {
        found_.unchecked.push_back("keys: TYPE failed with " +
                                   shown_word(types ? (*types)[i].text : types.error().message()));
        return false;
      }
      const std::string& type = (*types)[i].text;
      if (const auto module = find_module(&BuiltinModule::type_name, type)) written_modules_.add(*module);
      if (type == "stream" && checks_streams_) check_producers(keys[i].text);
      if (type != "none" && !parse_type_name(type))
        ++by_type.try_emplace(type, 0, keys[i].text).first->second.first;
    }
    return true;
  }

  // Reports the first stream that has entries of an idempotent producer. The other streams are then skipped.
  void check_producers(const std::string& key) {
    const auto replies = ask_({{"XINFO", "STREAM", key}});
    if (!replies || replies->front().kind == Reply::Kind::kError) {
      const std::string& error = replies ? replies->front().text : replies.error().message();
      if (error == errors::kNoSuchKey) return;
      found_.unchecked.push_back("streams: XINFO failed with " + shown_word(error));
      checks_streams_ = false;
      return;
    }
    const std::vector<Reply>& fields = replies->front().parts;
    const auto has = [&](std::string_view name) {
      const auto field = std::ranges::find(fields, name, &Reply::text);
      return fields.end() - field > 1 && field[1].number > 0;
    };
    if (!has("iids-added")) return;
    // Redis tracks an ID only for the stream's IDMP-DURATION, but never resets the total.
    const bool is_recent = has("iids-tracked");
    (is_recent ? found_.obstacles : found_.unchecked)
        .push_back(fmt::format(
            "stream {} {} XADD with IDMP or IDMPAUTO, which Skein rejects. Check the producers of all streams",
            shown_word(key), is_recent ? "receives" : "once received"));
    checks_streams_ = false;
  }

  const Ask& ask_;
  const bool has_config_file_;
  PeerRelease peer_;
  bool checks_streams_ = false;
  const CommandTable commands_{all_command_specs()};
  Config config_;  // Holds the settings of the server that is being checked.
  InfoFields info_;
  ModuleSet used_modules_;     // The modules that the server lists, or whose commands it has run.
  ModuleSet written_modules_;  // Those that have keys, or whose write commands it has run.
  TakeoverReport found_;
};

}  // namespace

Result<TakeoverReport> check_takeover(const Ask& ask, bool has_config_file) {
  return TakeoverCheck(ask, has_config_file).run();
}

std::string TakeoverReport::text() const {
  std::string text = server + "\n";
  for (const auto& [title, lines] :
       {std::pair{"Blockers", &obstacles}, {"Not checked", &unchecked}, {"Notes", &notes}}) {
    if (!lines->empty()) text += fmt::format("\n{}:\n- {}\n", title, fmt::join(*lines, "\n- "));
  }
  if (!start_options.empty()) {
    text += fmt::format(
        "\nStart Skein with these command-line options:\n- {}\n"
        "Keep them out of the configuration file, because this server would reject it after a rollback. "
        "CONFIG REWRITE, which Sentinels also send, saves them there, so check the file before you roll back.\n",
        fmt::join(start_options, "\n- "));
  } else if (!is_sentinel) {
    text += "\nLeave redis-compat-version unset (7.0), so that clients get the replies they know.\n";
  }
  if (exit_code() == 0) text += "\nNothing was found that prevents Skein from replacing this server.\n";
  return text;
}

int TakeoverReport::exit_code() const { return !obstacles.empty() ? 1 : !unchecked.empty() ? 2 : 0; }

}  // namespace skein
