// Implements the SENTINEL subcommands that change state, such as MONITOR, SET and FAILOVER. Their syntax and
// errors match redis-sentinel's.
#include <array>

#include <fmt/format.h>

#include <skein/base/host_text.h>
#include <skein/base/text.h>

#include "family.h"

namespace skein {

namespace {

using sentinel::Shard;
using sentinel::ShardSettings;

constexpr std::string_view kDenied =
    "ERR Reconfiguration of scripts path is denied for security reasons. Check the deny-scripts-reconfig "
    "configuration directive in your Sentinel configuration";

void monitor(Call& call) {
  const auto quorum = parse_int64(call.arg(5));
  if (!quorum || *quorum > INT32_MAX) return call.reply.error("ERR Invalid quorum");
  const auto port = parse_int64(call.arg(4));
  if (!port) return call.reply.error(errors::kInvalidPort);
  if (*quorum <= 0) return call.reply.error("ERR Quorum must be 1 or greater.");
  const std::string host(call.arg(3));
  if (!is_host(host) || (!is_ip_address(host) && !sentinel_of(call).settings().resolve_hostnames))
    return call.reply.error("ERR Invalid IP address or hostname specified");
  sentinel::Effects effects;
  const int place = *port >= 0 && *port <= 65535 ? static_cast<int>(*port) : -1;
  const auto done = sentinel_of(call).monitor(std::string(call.arg(2)), host, place,
                                              static_cast<unsigned>(*quorum), call.now, effects);
  if (!done) return call.reply.error("ERR " + done.error().message());
  actions_of(call).carry_out(std::move(effects));
  reply_saved(call);
}

void remove(Call& call) {
  Shard* const shard = find_shard(call);
  if (shard == nullptr) return;
  sentinel::Effects effects;
  sentinel_of(call).remove(*shard, call.now, effects);
  actions_of(call).carry_out(std::move(effects));
  reply_saved(call);
}

void reset(Call& call) {
  sentinel::Effects effects;
  const std::size_t count = sentinel_of(call).reset(call.arg(2), call.now, effects);
  actions_of(call).carry_out(std::move(effects));
  call.reply.integer(static_cast<std::int64_t>(count));
}

void failover(Call& call) {
  Shard* const shard = find_shard(call);
  if (shard == nullptr) return;
  sentinel::Effects effects;
  const auto begun = sentinel_of(call).fail_over(*shard, call.now, effects);
  if (!begun) return call.reply.error(begun.error().message());
  actions_of(call).carry_out(std::move(effects));
  call.reply.ok();
}

void flushconfig(Call& call) { reply_saved(call); }

void simulate_failure(Call& call) {
  bool when_elected = false;
  bool after_promotion = false;
  for (std::size_t i = 2; i < call.size(); ++i) {
    if (call.is_word(i, "crash-after-election")) {
      when_elected = true;
    } else if (call.is_word(i, "crash-after-promotion")) {
      after_promotion = true;
    } else if (call.is_word(i, "help")) {
      call.reply.array(2);
      call.reply.bulk("crash-after-election");
      return call.reply.bulk("crash-after-promotion");
    } else {
      return call.reply.error("ERR Unknown failure simulation specified");
    }
  }
  sentinel_of(call).simulate_crash(when_elected, after_promotion);
  call.reply.ok();
}

// An option of SENTINEL SET. `take` parses and stores the value, and returns false if it is invalid.
struct SetOption {
  std::string_view name;
  bool (*take)(ShardSettings& settings, std::string_view value);
  bool calls_anew = false;  // True for credentials, whose change requires reconnecting to the servers.
  bool is_secret = false;
};

template <auto kMember, std::int64_t kLeast = 1>
bool take_number(ShardSettings& settings, std::string_view value) {
  const auto number = parse_int64(value);
  if (!number || *number < kLeast) return false;
  using Member = std::remove_reference_t<decltype(settings.*kMember)>;
  if constexpr (std::is_same_v<Member, milliseconds>) {
    settings.*kMember = std::min(milliseconds(*number), kLongestWait);
  } else {
    settings.*kMember = static_cast<Member>(std::min<std::int64_t>(*number, INT32_MAX));
  }
  return true;
}
template <auto kMember>
bool take_text(ShardSettings& settings, std::string_view value) {
  settings.*kMember = value;
  return true;
}

constexpr std::array kSetOptions{
    SetOption{"down-after-milliseconds", take_number<&ShardSettings::down_after>},
    SetOption{"failover-timeout", take_number<&ShardSettings::failover_timeout>},
    SetOption{"parallel-syncs", take_number<&ShardSettings::parallel_syncs>},
    SetOption{"quorum", take_number<&ShardSettings::quorum>},
    SetOption{"master-reboot-down-after-period", take_number<&ShardSettings::reboot_down_after, 0>},
    SetOption{"primary-reboot-down-after-period", take_number<&ShardSettings::reboot_down_after, 0>},
    SetOption{.name = "auth-pass",
              .take = take_text<&ShardSettings::password>,
              .calls_anew = true,
              .is_secret = true},
    SetOption{.name = "auth-user", .take = take_text<&ShardSettings::user>, .calls_anew = true},
};

struct ScriptOption {
  std::string_view name;
  std::string ShardSettings::*path;
  std::string_view refusal;
};
constexpr std::array kScriptOptions{
    ScriptOption{"notification-script", &ShardSettings::notification_script,
                 "ERR Notification script seems non existing or non executable"},
    ScriptOption{"client-reconfig-script", &ShardSettings::client_reconfig_script,
                 "ERR Client reconfiguration script seems non existing or non executable"},
};

class Setter {
 public:
  Setter(Call& call, Shard& shard) : call_(call), shard_(shard) {}

  // Applies the options in order. If one is invalid, the earlier ones stay applied and are saved.
  void run() {
    for (std::size_t i = 3; i < call_.size();) {
      const std::size_t taken = take(i);
      if (taken == 0) {
        if (has_changed_) (void)actions_of(call_).save_state();
        return;
      }
      tell(i, taken);
      i += taken;
    }
    if (has_changed_) reply_saved(call_);
  }

 private:
  // Applies the option at argument `at`. Returns the number of arguments consumed, or 0 after replying with
  // an error.
  std::size_t take(std::size_t at) {
    const std::size_t more = call_.size() - 1 - at;
    if (more > 0) {
      for (const SetOption& option : kSetOptions) {
        if (call_.is_word(at, option.name)) return take_plain(at, option);
      }
      for (const ScriptOption& option : kScriptOptions) {
        if (call_.is_word(at, option.name)) return take_script(at, option);
      }
    }
    if (more > 1 && call_.is_word(at, "rename-command")) return take_name(at);
    call_.reply.error(fmt::format("ERR Unknown option or number of arguments for SENTINEL SET '{}'",
                                  errors::shown(call_.arg(at), kShown)));
    return 0;
  }

  std::size_t take_plain(std::size_t at, const SetOption& option) {
    is_secret_ = option.is_secret;
    if (!option.take(shard_.settings, call_.arg(at + 1))) return refuse(at, at + 1);
    has_changed_ = true;
    if (option.calls_anew) {
      sentinel::Effects effects;
      sentinel_of(call_).reconnect_servers(shard_, effects);
      actions_of(call_).carry_out(std::move(effects));
    }
    return 2;
  }

  std::size_t take_script(std::size_t at, const ScriptOption& option) {
    const std::string path(call_.arg(at + 1));
    std::string_view refusal;
    if (sentinel_of(call_).settings().deny_scripts_reconfig) refusal = kDenied;
    if (refusal.empty() && !path.empty() && !actions_of(call_).can_run(path)) refusal = option.refusal;
    if (!refusal.empty()) {
      call_.reply.error(refusal);
      return 0;
    }
    shard_.settings.*option.path = path;
    has_changed_ = true;
    return 2;
  }

  std::size_t take_name(std::size_t at) {
    const std::string_view name = call_.arg(at + 1);
    const std::string_view renamed = call_.arg(at + 2);
    if (name.empty() || renamed.empty()) return refuse(at, renamed.empty() ? at + 2 : at + 1);
    auto& all = shard_.settings.renamed_commands;
    all.erase(to_upper(name));
    if (!equals_ignore_case(name, renamed)) all.emplace(to_upper(name), renamed);
    has_changed_ = true;
    return 3;
  }

  std::size_t refuse(std::size_t option, std::size_t value) {
    call_.reply.error(fmt::format("ERR Invalid argument '{}' for SENTINEL SET '{}'",
                                  errors::shown(call_.arg(value), kShown),
                                  errors::shown(call_.arg(option), kShown)));
    return 0;
  }

  void tell(std::size_t at, std::size_t words) {
    std::string text(call_.arg(at));
    for (std::size_t i = 1; i < words; ++i)
      text.append(" ").append(is_secret_ ? std::string_view("******") : call_.arg(at + i));
    is_secret_ = false;
    sentinel::Effects effects;
    sentinel_of(call_).emit_set_event(shard_, text, call_.now, effects);
    actions_of(call_).carry_out(std::move(effects));
  }

  static constexpr std::size_t kShown = 128;
  Call& call_;
  Shard& shard_;
  bool has_changed_ = false;
  bool is_secret_ = false;
};

void set(Call& call) {
  if (Shard* const shard = find_shard(call)) Setter(call, *shard).run();
}

// An option of SENTINEL CONFIG, which applies to the whole Sentinel instead of one primary.
struct GlobalOption {
  std::string_view name;
  std::string (*text)(const sentinel::Settings& settings);
  bool (*take)(sentinel::Settings& settings, std::string_view value);
  bool calls_anew = false;  // True for credentials, whose change requires reconnecting to other Sentinels.
};

template <auto kMember>
std::string yes_no(const sentinel::Settings& settings) {
  return settings.*kMember ? "yes" : "no";
}
template <auto kMember>
bool take_yes_no(sentinel::Settings& settings, std::string_view value) {
  const bool yes = equals_ignore_case(value, "yes");
  if (!yes && !equals_ignore_case(value, "no")) return false;
  settings.*kMember = yes;
  return true;
}
template <auto kMember>
std::string text(const sentinel::Settings& settings) {
  return settings.*kMember;
}
template <auto kMember>
bool take(sentinel::Settings& settings, std::string_view value) {
  settings.*kMember = value;
  return true;
}
bool take_port(sentinel::Settings& settings, std::string_view value) {
  const auto port = parse_int64(value);
  if (!port || *port < 0 || *port > 65535) return false;
  settings.announce_port = static_cast<int>(*port);
  return true;
}

using Global = sentinel::Settings;
constexpr std::array kGlobalOptions{
    GlobalOption{"resolve-hostnames", yes_no<&Global::resolve_hostnames>,
                 take_yes_no<&Global::resolve_hostnames>},
    GlobalOption{"announce-hostnames", yes_no<&Global::announce_hostnames>,
                 take_yes_no<&Global::announce_hostnames>},
    GlobalOption{"announce-ip", text<&Global::announce_ip>, take<&Global::announce_ip>},
    GlobalOption{"announce-port", [](const Global& all) { return fmt::format("{}", all.announce_port); },
                 take_port},
    GlobalOption{"sentinel-user", text<&Global::user>, take<&Global::user>, true},
    GlobalOption{"sentinel-pass", text<&Global::password>, take<&Global::password>, true},
};

void get_global(Call& call) {
  std::vector<const GlobalOption*> asked;
  for (const GlobalOption& option : kGlobalOptions) {
    if (glob_match(call.arg(3), option.name, true)) asked.push_back(&option);
  }
  call.reply.map(asked.size());
  for (const GlobalOption* option : asked) {
    call.reply.bulk(option->name);
    call.reply.bulk(option->text(sentinel_of(call).settings()));
  }
}

void set_global(Call& call) {
  constexpr std::size_t kShown = 128;
  const std::string name(errors::shown(call.arg(3), kShown));
  for (const GlobalOption& option : kGlobalOptions) {
    if (!call.is_word(3, option.name)) continue;
    if (!option.take(sentinel_of(call).settings(), call.arg(4))) {
      return call.reply.error(fmt::format("ERR Invalid value '{}' to SENTINEL CONFIG SET '{}'",
                                          errors::shown(call.arg(4), kShown), name));
    }
    reply_saved(call);
    sentinel::Effects effects;
    if (option.calls_anew) sentinel_of(call).reconnect_sentinels(effects);
    actions_of(call).carry_out(std::move(effects));
    return;
  }
  call.reply.error(fmt::format("ERR Invalid argument '{}' to SENTINEL CONFIG SET", name));
}

void config(Call& call) {
  if (call.is_word(2, "set") && call.size() == 5) return set_global(call);
  if (call.is_word(2, "get") && call.size() == 4) return get_global(call);
  call.reply.error("ERR Only SENTINEL CONFIG GET <option> / SET <option> <value> are supported.");
}

void debug(Call& call) {
  constexpr std::size_t kShown = 128;
  sentinel::Periods& periods = sentinel_of(call).periods();
  if (call.size() == 2) {
    call.reply.map(sentinel::kPeriodNames.size());
    for (const sentinel::PeriodName& one : sentinel::kPeriodNames) {
      call.reply.bulk(one.name);
      call.reply.bulk(fmt::format("{}", (periods.*one.value).count()));
    }
    return;
  }
  for (std::size_t i = 2; i < call.size(); i += 2) {
    const auto* const found =
        std::find_if(sentinel::kPeriodNames.begin(), sentinel::kPeriodNames.end(),
                     [&](const auto& one) { return equals_ignore_case(one.name, call.arg(i)); });
    if (found == sentinel::kPeriodNames.end() || i + 1 == call.size()) {
      return call.reply.error(fmt::format("ERR Unknown option or number of arguments for SENTINEL DEBUG '{}'",
                                          errors::shown(call.arg(i), kShown)));
    }
    const auto number = parse_int64(call.arg(i + 1));
    if (!number || *number <= 0) {
      return call.reply.error(fmt::format("ERR Invalid argument '{}' for SENTINEL DEBUG '{}'",
                                          errors::shown(call.arg(i + 1), kShown),
                                          errors::shown(call.arg(i), kShown)));
    }
    periods.*found->value = std::min(milliseconds(*number), kLongestWait);
  }
  call.reply.ok();
}

constexpr ArgSpec kMonitorArgs[] = {text_arg("name"), text_arg("ip"), int_arg("port"), int_arg("quorum")};
constexpr ArgSpec kPatternArgs[] = {pattern_arg("pattern")};
constexpr ArgSpec kOptionArgs[] = {text_arg("option"), text_arg("value")};
constexpr ArgSpec kSetArgs[] = {text_arg("master-name"), multiple(block_arg("data", kOptionArgs))};
constexpr ArgSpec kConfigArgs[] = {text_arg("get-or-set"), text_arg("option"), optional(text_arg("value"))};
constexpr ArgSpec kDebugArgs[] = {optional(multiple(block_arg("data", kOptionArgs)))};
constexpr ArgSpec kFailureArgs[] = {optional(multiple(text_arg("crash")))};

constexpr CommandSpec kMonitor =
    sentinel_sub("MONITOR", "Starts monitoring a primary.", exactly(6), monitor, kMonitorArgs);
constexpr CommandSpec kRemove =
    sentinel_sub("REMOVE", "Stops monitoring a primary.", exactly(3), remove, kShardArgs);
constexpr CommandSpec kReset = sentinel_sub("RESET", "Clears the discovered state of the matching primaries.",
                                            exactly(3), reset, kPatternArgs);
constexpr CommandSpec kFailover =
    sentinel_sub("FAILOVER", "Forces a failover without the votes of other Sentinels.", exactly(3), failover,
                 kShardArgs);
constexpr CommandSpec kFlushconfig =
    sentinel_sub("FLUSHCONFIG", "Saves the current state to the configuration file.", exactly(2),
                 flushconfig);
constexpr CommandSpec kSimulateFailure =
    sentinel_sub("SIMULATE-FAILURE", "Makes this Sentinel crash during its next failover.", at_least(3),
                 simulate_failure, kFailureArgs);
constexpr CommandSpec kSet =
    sentinel_sub("SET", "Changes the settings of a monitored primary.", at_least(5), set, kSetArgs);
constexpr CommandSpec kConfig = sentinel_sub("CONFIG", "Gets or sets the global settings of this Sentinel.",
                                             at_least(3), config, kConfigArgs);
constexpr CommandSpec kDebug = sentinel_sub("DEBUG", "Gets or sets the timing parameters of this Sentinel.",
                                            at_least(2), debug, kDebugArgs);

}  // namespace

SpecList sentinel_changes() {
  static constexpr const CommandSpec* kSpecs[] = {&kConfig, &kDebug, &kFailover, &kFlushconfig,    &kMonitor,
                                                  &kRemove, &kReset, &kSet,      &kSimulateFailure};
  return kSpecs;
}

}  // namespace skein
