// Implements the SENTINEL subcommands that change state, such as MONITOR, SET and FAILOVER. Their syntax and
// errors match redis-sentinel's.
#include <array>

#include <fmt/format.h>

#include <skein/base/host_text.h>
#include <skein/base/text.h>

#include "family.h"

namespace skein {

namespace {

using sentinel::ShardSettings;

constexpr std::string_view kScriptReconfigDenied =
    "ERR Reconfiguration of scripts path is denied for security reasons. Check the deny-scripts-reconfig "
    "configuration directive in your Sentinel configuration";

void sentinel_monitor(Call& call) {
  const auto quorum = parse_int64(call.arg(5));
  if (!quorum || *quorum > INT32_MAX) return call.reply.error("ERR Invalid quorum");
  const auto port = parse_int64(call.arg(4));
  if (!port) return call.reply.error(errors::kInvalidPort);
  if (*quorum <= 0) return call.reply.error("ERR Quorum must be 1 or greater.");
  const std::string host(call.arg(3));
  if (!is_host(host) || (!is_ip_address(host) && !sentinel_of(call).settings().resolve_hostnames))
    return call.reply.error("ERR Invalid IP address or hostname specified");
  sentinel::Effects effects;
  const int checked_port = *port >= 0 && *port <= 65535 ? static_cast<int>(*port) : -1;
  const auto done = sentinel_of(call).monitor(std::string(call.arg(2)), host, checked_port,
                                              static_cast<unsigned>(*quorum), call.now, effects);
  if (!done) return call.reply.error("ERR " + done.error().message());
  actions_of(call).carry_out(std::move(effects));
  reply_saved(call);
}

void sentinel_remove(Call& call) {
  sentinel::Shard* const shard = find_shard(call);
  if (shard == nullptr) return;
  sentinel::Effects effects;
  sentinel_of(call).remove(*shard, call.now, effects);
  actions_of(call).carry_out(std::move(effects));
  reply_saved(call);
}

void sentinel_reset(Call& call) {
  sentinel::Effects effects;
  const std::size_t count = sentinel_of(call).reset(call.arg(2), call.now, effects);
  actions_of(call).carry_out(std::move(effects));
  call.reply.integer(static_cast<std::int64_t>(count));
}

void sentinel_failover(Call& call) {
  sentinel::Shard* const shard = find_shard(call);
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
      call.skips_audit = true;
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

// An option of SENTINEL SET. `apply` parses and stores the value, and returns false if it is invalid.
struct SentinelSetOption {
  std::string_view name;
  bool (*apply)(ShardSettings& settings, std::string_view value);
  bool reconnects = false;  // True for credentials, whose change requires reconnecting to the servers.
  bool is_secret = false;
};

template <auto kMember, std::int64_t kMin = 1>
bool apply_number(ShardSettings& settings, std::string_view value) {
  const auto number = parse_int64(value);
  if (!number || *number < kMin) return false;
  using Member = std::remove_reference_t<decltype(settings.*kMember)>;
  if constexpr (std::is_same_v<Member, milliseconds>) {
    settings.*kMember = std::min(milliseconds(*number), kLongestWait);
  } else {
    settings.*kMember = static_cast<Member>(std::min<std::int64_t>(*number, INT32_MAX));
  }
  return true;
}
template <auto kMember>
bool apply_text(ShardSettings& settings, std::string_view value) {
  settings.*kMember = value;
  return true;
}

constexpr std::array kSentinelSetOptions{
    SentinelSetOption{"down-after-milliseconds", apply_number<&ShardSettings::down_after>},
    SentinelSetOption{"failover-timeout", apply_number<&ShardSettings::failover_timeout>},
    SentinelSetOption{"parallel-syncs", apply_number<&ShardSettings::parallel_syncs>},
    SentinelSetOption{"quorum", apply_number<&ShardSettings::quorum>},
    SentinelSetOption{"master-reboot-down-after-period", apply_number<&ShardSettings::reboot_down_after, 0>},
    SentinelSetOption{"primary-reboot-down-after-period", apply_number<&ShardSettings::reboot_down_after, 0>},
    SentinelSetOption{.name = "auth-pass",
                      .apply = apply_text<&ShardSettings::password>,
                      .reconnects = true,
                      .is_secret = true},
    SentinelSetOption{.name = "auth-user", .apply = apply_text<&ShardSettings::user>, .reconnects = true},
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

class SentinelSetter {
 public:
  SentinelSetter(Call& call, sentinel::Shard& shard) : call_(call), shard_(shard) {}

  // Applies the options in order. If one is invalid, the earlier ones stay applied and are saved.
  void run() {
    for (std::size_t i = 3; i < call_.size();) {
      const std::size_t consumed = apply(i);
      if (consumed == 0) {
        if (!has_changed_) return;
        (void)actions_of(call_).save_state();
        // The rest is not logged, because a mistyped option can be followed by a password.
        for (; i < call_.size(); ++i) call_.keep_secret(i);
        return audit_now(call_, call_.secrets);
      }
      emit_event(i, consumed);
      i += consumed;
    }
    if (has_changed_) reply_saved(call_);
  }

 private:
  // Applies the option at argument `at`. Returns the number of arguments consumed, or 0 after replying with
  // an error.
  std::size_t apply(std::size_t at) {
    const std::size_t more = call_.size() - 1 - at;
    if (more > 0) {
      for (const SentinelSetOption& option : kSentinelSetOptions) {
        if (call_.is_word(at, option.name)) return apply_plain(at, option);
      }
      for (const ScriptOption& option : kScriptOptions) {
        if (call_.is_word(at, option.name)) return apply_script(at, option);
      }
    }
    if (more > 1 && call_.is_word(at, "rename-command")) return apply_rename(at);
    call_.reply.error(fmt::format("ERR Unknown option or number of arguments for SENTINEL SET '{}'",
                                  errors::shown(call_.arg(at), kShown)));
    return 0;
  }

  std::size_t apply_plain(std::size_t at, const SentinelSetOption& option) {
    is_secret_ = option.is_secret;
    if (is_secret_) call_.keep_secret(at + 1);
    if (!option.apply(shard_.settings, call_.arg(at + 1))) return refuse(at, at + 1);
    has_changed_ = true;
    if (option.reconnects) {
      sentinel::Effects effects;
      sentinel_of(call_).reconnect_servers(shard_, effects);
      actions_of(call_).carry_out(std::move(effects));
    }
    return 2;
  }

  std::size_t apply_script(std::size_t at, const ScriptOption& option) {
    const std::string path(call_.arg(at + 1));
    std::string_view refusal;
    if (sentinel_of(call_).settings().deny_scripts_reconfig) refusal = kScriptReconfigDenied;
    if (refusal.empty() && !path.empty() && !actions_of(call_).can_run(path)) refusal = option.refusal;
    if (!refusal.empty()) {
      call_.reply.error(refusal);
      return 0;
    }
    shard_.settings.*option.path = path;
    has_changed_ = true;
    return 2;
  }

  std::size_t apply_rename(std::size_t at) {
    const std::string_view name = call_.arg(at + 1);
    const std::string_view renamed = call_.arg(at + 2);
    if (name.empty() || renamed.empty()) return refuse(at, renamed.empty() ? at + 2 : at + 1);
    call_.keep_secret(at + 2);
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

  void emit_event(std::size_t at, std::size_t count) {
    std::string text(call_.arg(at));
    for (std::size_t i = 1; i < count; ++i)
      text.append(" ").append(is_secret_ ? std::string_view("******") : call_.arg(at + i));
    is_secret_ = false;
    sentinel::Effects effects;
    sentinel_of(call_).emit_set_event(shard_, text, call_.now, effects);
    actions_of(call_).carry_out(std::move(effects));
  }

  static constexpr std::size_t kShown = 128;
  Call& call_;
  sentinel::Shard& shard_;
  bool has_changed_ = false;
  bool is_secret_ = false;
};

void sentinel_set(Call& call) {
  if (sentinel::Shard* const shard = find_shard(call)) SentinelSetter(call, *shard).run();
}

// An option of SENTINEL CONFIG, which applies to the whole Sentinel instead of one primary.
struct GlobalOption {
  std::string_view name;
  std::string (*text)(const sentinel::Settings& settings);
  bool (*apply)(sentinel::Settings& settings, std::string_view value);
  bool reconnects = false;  // True for credentials, whose change requires reconnecting to other Sentinels.
};

template <auto kMember>
std::string yes_no(const sentinel::Settings& settings) {
  return settings.*kMember ? "yes" : "no";
}
template <auto kMember>
bool apply_yes_no(sentinel::Settings& settings, std::string_view value) {
  const bool yes = equals_ignore_case(value, "yes");
  if (!yes && !equals_ignore_case(value, "no")) return false;
  settings.*kMember = yes;
  return true;
}
template <auto kMember>
std::string global_text(const sentinel::Settings& settings) {
  return settings.*kMember;
}
template <auto kMember>
bool apply_global(sentinel::Settings& settings, std::string_view value) {
  settings.*kMember = value;
  return true;
}
bool apply_port(sentinel::Settings& settings, std::string_view value) {
  const auto port = parse_int64(value);
  if (!port || *port < 0 || *port > 65535) return false;
  settings.announce_port = static_cast<int>(*port);
  return true;
}

using Global = sentinel::Settings;
constexpr std::array kGlobalOptions{
    GlobalOption{"resolve-hostnames", yes_no<&Global::resolve_hostnames>,
                 apply_yes_no<&Global::resolve_hostnames>},
    GlobalOption{"announce-hostnames", yes_no<&Global::announce_hostnames>,
                 apply_yes_no<&Global::announce_hostnames>},
    GlobalOption{"announce-ip", global_text<&Global::announce_ip>, apply_global<&Global::announce_ip>},
    GlobalOption{"announce-port", [](const Global& all) { return fmt::format("{}", all.announce_port); },
                 apply_port},
    GlobalOption{"sentinel-user", global_text<&Global::user>, apply_global<&Global::user>, true},
    GlobalOption{"sentinel-pass", global_text<&Global::password>, apply_global<&Global::password>, true},
};

void get_global(Call& call) {
  call.skips_audit = true;
  std::vector<const GlobalOption*> matches;
  for (const GlobalOption& option : kGlobalOptions) {
    if (glob_match(call.arg(3), option.name, true)) matches.push_back(&option);
  }
  call.reply.map(matches.size());
  for (const GlobalOption* option : matches) {
    call.reply.bulk(option->name);
    call.reply.bulk(option->text(sentinel_of(call).settings()));
  }
}

void set_global(Call& call) {
  constexpr std::size_t kShown = 128;
  const std::string name(errors::shown(call.arg(3), kShown));
  for (const GlobalOption& option : kGlobalOptions) {
    if (!call.is_word(3, option.name)) continue;
    if (option.reconnects) call.keep_secret(4);
    if (!option.apply(sentinel_of(call).settings(), call.arg(4))) {
      return call.reply.error(fmt::format("ERR Invalid value '{}' to SENTINEL CONFIG SET '{}'",
                                          errors::shown(call.arg(4), kShown), name));
    }
    reply_saved(call);
    sentinel::Effects effects;
    if (option.reconnects) sentinel_of(call).reconnect_sentinels(effects);
    actions_of(call).carry_out(std::move(effects));
    return;
  }
  call.reply.error(fmt::format("ERR Invalid argument '{}' to SENTINEL CONFIG SET", name));
}

void sentinel_config(Call& call) {
  if (call.is_word(2, "set") && call.size() == 5) return set_global(call);
  if (call.is_word(2, "get") && call.size() == 4) return get_global(call);
  call.reply.error("ERR Only SENTINEL CONFIG GET <option> / SET <option> <value> are supported.");
}

void sentinel_debug(Call& call) {
  constexpr std::size_t kShown = 128;
  sentinel::Periods& periods = sentinel_of(call).periods();
  if (call.size() == 2) {
    call.skips_audit = true;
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
    audit_now(call);  // The change stays even if a later option is invalid.
  }
  call.reply.ok();
}

constexpr ArgSpec kMonitorArgs[] = {text_arg("name"), text_arg("ip"), int_arg("port"), int_arg("quorum")};
constexpr ArgSpec kSentinelResetArgs[] = {pattern_arg("pattern")};
constexpr ArgSpec kOptionArgs[] = {text_arg("option"), text_arg("value")};
constexpr ArgSpec kSentinelSetArgs[] = {text_arg("master-name"), multiple(block_arg("data", kOptionArgs))};
constexpr ArgSpec kConfigArgs[] = {text_arg("get-or-set"), text_arg("option"), optional(text_arg("value"))};
constexpr ArgSpec kDebugArgs[] = {optional(multiple(block_arg("data", kOptionArgs)))};
constexpr ArgSpec kFailureArgs[] = {optional(multiple(text_arg("crash")))};

constexpr CommandSpec kSentinelMonitor =
    sentinel_sub("MONITOR", "Starts monitoring a primary.", exactly(6), sentinel_monitor, kMonitorArgs);
constexpr CommandSpec kSentinelRemove =
    sentinel_sub("REMOVE", "Stops monitoring a primary.", exactly(3), sentinel_remove, kPrimaryNameArgs);
constexpr CommandSpec kSentinelReset =
    sentinel_sub("RESET", "Clears the discovered state of the matching primaries.", exactly(3),
                 sentinel_reset, kSentinelResetArgs);
constexpr CommandSpec kSentinelFailover =
    sentinel_sub("FAILOVER", "Forces a failover without the votes of other Sentinels.", exactly(3),
                 sentinel_failover, kPrimaryNameArgs);
constexpr CommandSpec kFlushconfig =
    sentinel_sub("FLUSHCONFIG", "Saves the current state to the configuration file.", exactly(2),
                 flushconfig);
constexpr CommandSpec kSimulateFailure =
    sentinel_sub("SIMULATE-FAILURE", "Makes this Sentinel crash during its next failover.", at_least(3),
                 simulate_failure, kFailureArgs);
constexpr CommandSpec kSentinelSet = sentinel_sub("SET", "Changes the settings of a monitored primary.",
                                                  at_least(5), sentinel_set, kSentinelSetArgs);
constexpr CommandSpec kSentinelConfig =
    sentinel_sub("CONFIG", "Gets or sets the global settings of this Sentinel.", at_least(3), sentinel_config,
                 kConfigArgs);
constexpr CommandSpec kSentinelDebug =
    sentinel_sub("DEBUG", "Gets or sets the timing parameters of this Sentinel.", at_least(2), sentinel_debug,
                 kDebugArgs);

}  // namespace

SpecList sentinel_changes() {
  static constexpr const CommandSpec* kSpecs[] = {&kSentinelConfig, &kSentinelDebug,   &kSentinelFailover,
                                                  &kFlushconfig,    &kSentinelMonitor, &kSentinelRemove,
                                                  &kSentinelReset,  &kSentinelSet,     &kSimulateFailure};
  return kSpecs;
}

}  // namespace skein
