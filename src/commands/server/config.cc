// CONFIG: the running server's configuration. The config layer decides which values are valid; here a value
// is asked for, applied through the node, and taken back when that fails.
#include <skein/acl/shared_users.h>
#include <skein/base/text.h>
#include <skein/command/handling/help.h>
#include <skein/command/node_facts.h>
#include <skein/config/config.h>
#include <skein/config/shared_document.h>
#include <skein/resp/reply_errors.h>
#include <skein/scripting/scripts.h>
#include <skein/services/config_actions.h>
#include <skein/services/process_actions.h>
#include <skein/services/services.h>
#include <skein/session/access.h>
#include <skein/stats/command_stats.h>

#include "family.h"

namespace skein {

namespace {

// An ACL file may have a fault in each line.
constexpr std::size_t kLongestFault = 4096;

void config_get(Call& call) {
  const auto found = get_matching(services_of(call).config, call.arguments.subspan(2));
  call.reply.map(found.size());
  for (const auto& [name, value] : found) {
    call.reply.bulk(name);
    const Directive* const row = find_directive(name);
    const bool is_hidden = row != nullptr && row->is(kSensitive) && !value.empty() &&
                           !call.node.access.check_right(&call.session, ClusterRight::kReadSecrets).empty();
    call.reply.bulk(is_hidden ? std::string_view("(redacted)") : std::string_view(value));
  }
}

constexpr ArgSpec kConfigGetArgsParameter[] = {{.name = "parameter"}};
constexpr ArgSpec kConfigGetArgs[] = {
    {.name = "parameter",
     .type = ArgType::kBlock,
     .flags = arg_flag::kMultiple,
     .arguments = kConfigGetArgsParameter},
};
constexpr HistoryEntry kConfigGetHistory[] = {
    {"7.0.0", "Several patterns may be given."},
};
constexpr CommandSpec kConfigGet{
    .name = "GET",
    .summary = "Returns directives with their values.",
    .complexity = "O(N), N being the directives asked for",
    .since = "2.0.0",
    .group = Group::kServer,
    .arity = at_least(3),
    .flags = flag::kAdmin | flag::kNoScript | flag::kLoading | flag::kStale,
    .traits = {.skips_audit = true},
    .args = kConfigGetArgs,
    .history = kConfigGetHistory,
    .handler = config_get,
};

void refuse(Call& call, SetRefusal refusal) {
  refusal.name = errors::shown(refusal.name);
  switch (refusal.kind) {
    case SetRefusal::Kind::kSyntax: call.reply.error(errors::kSyntax); break;
    case SetRefusal::Kind::kLoading: call.reply.error(errors::kLoading); break;
    default: call.reply.error(fmt::format("ERR {}", refusal.message())); break;
  }
}

bool names_requirepass(std::span<const std::string_view> names_and_values) {
  for (std::size_t i = 0; i < names_and_values.size(); i += 2) {
    if (equals_ignore_case(names_and_values[i], "requirepass")) return true;
  }
  return false;
}

// These directives decide whether the node follows the shared users, and who receives them.
std::optional<SetRefusal> check_sharing_directives(const Call& call,
                                                   std::span<const std::string_view> names_and_values) {
  for (std::size_t i = 0; i + 1 < names_and_values.size(); i += 2) {
    const Directive* const row = find_directive(names_and_values[i]);
    if (row == nullptr ||
        !(row->name.starts_with("cluster-settings") || row->name.starts_with("cluster-secret")))
      continue;
    const std::string_view why = call.node.access.check_right(&call.session, ClusterRight::kConfigureSharing);
    if (!why.empty()) return failed_to_apply(*row, fmt::format("it needs a verified login, because {}", why));
  }
  return std::nullopt;
}

void config_set(Call& call) {
  Config& config = services_of(call).config;
  const auto words = call.arguments.subspan(2);
  for (const std::size_t position : sensitive_positions(words)) call.keep_secret(position + 2);
  if (const auto refusal = check_sharing_directives(call, words)) return refuse(call, *refusal);
  Access& access = call.node.access;
  const SetContext context{
      .may_set_protected = access.allows(call.session, Guarded::kProtectedSettings),
      .loading = (call.node.facts.gates & gate::kLoading) != 0,
  };
  const auto outcome = set_all(config, words, context);
  if (const auto* refusal = std::get_if<SetRefusal>(&outcome)) {
    refuse(call, *refusal);
    return;
  }
  const auto& change = std::get<SettingsChange>(outcome);
  // After CLUSTER APPLY, an unchanged `requirepass` can be a revoked password, which must not get an OK.
  if (names_requirepass(words) && !(config->requirepass.empty() && change.before().requirepass.empty())) {
    const User& running = *access.users().default_user();
    User next = running;
    set_only_password(next, config->requirepass);
    if (changes_shared_user(config.settings(), &running, next)) {
      undo(config, change);
      return refuse(call, failed_to_apply(directive("requirepass"),
                                          describe_shared_name(shared_user_name(next.name))));
    }
  }
  if (auto failure = services_of(call).config_actions.apply_or_undo(config, change)) {
    refuse(call, failed_to_apply(*failure->directive, std::move(failure->reason)));
    return;
  }
  for (const Directive* directive : change.changed()) {
    const auto idle = idle_notice(config, *directive);
    if (!idle.empty()) services_of(call).process.log_warning("CONFIG SET: " + idle);
  }
  call.reply.ok();
  if (config->requirepass == change.before().requirepass) return;
  access.before_user_change(call.session, std::string(kDefaultUserName));
  access.apply_requirepass();
  disconnect_revoked_clients(call);
}

constexpr ArgSpec kConfigSetArgsParameterValue[] = {{.name = "parameter"}, {.name = "value"}};
constexpr ArgSpec kConfigSetArgs[] = {
    {.name = "parameter_value",
     .type = ArgType::kBlock,
     .flags = arg_flag::kMultiple,
     .arguments = kConfigSetArgsParameterValue},
};
constexpr HistoryEntry kConfigSetHistory[] = {
    {"7.0.0", "Several directives may be given."},
};
constexpr CommandSpec kConfigSet{
    .name = "SET",
    .summary = "Changes directives while the server runs.",
    .complexity = "O(N), N being the directives",
    .since = "2.0.0",
    .group = Group::kServer,
    .arity = at_least(4),
    .flags = flag::kAdmin | flag::kNoScript | flag::kLoading | flag::kStale,
    // builtin-modules changes how the following requests are looked up.
    .traits = {.changes_connection = true},
    .args = kConfigSetArgs,
    .tips = {"request_policy:all_nodes", "response_policy:all_succeeded"},
    .history = kConfigSetHistory,
    .handler = config_set,
};

void config_rewrite(Call& call) {
  if (services_of(call).process.info_facts().config_file.empty()) {
    call.reply.error("ERR The server is running without a config file");
    return;
  }
  if (!may_save_users(call)) return;
  const auto written = services_of(call).config_actions.rewrite_config(RewriteExtent::kNeeded);
  if (written) {
    call.reply.ok();
  } else {
    call.reply.error(fmt::format("ERR Rewriting CONFIG file: {}", written.error().message()));
  }
}

constexpr CommandSpec kConfigRewrite{
    .name = "REWRITE",
    .summary = "Writes the present configuration to the configuration file.",
    .complexity = "O(1)",
    .since = "2.8.0",
    .group = Group::kServer,
    .arity = exactly(2),
    .flags = flag::kAdmin | flag::kNoScript | flag::kLoading | flag::kStale,
    .handler = config_rewrite,
};

void config_reload(Call& call) {
  const bool may_set_protected = call.node.access.allows(call.session, Guarded::kProtectedSettings);
  auto report = services_of(call).config_actions.reload_config(may_set_protected, &call.session);
  if (!report)
    return call.reply.error(fmt::format("ERR CONFIG RELOAD has changed nothing: {}",
                                        errors::shown(report.error().message(), kLongestFault)));
  report->kept.insert(report->kept.end(), report->shared.begin(), report->shared.end());
  call.reply.map(report->overridden.empty() ? 3 : 4);
  for (const auto& [title, names] : {std::pair{"applied", &report->applied},
                                     {"kept", &report->kept},
                                     {"needs-restart", &report->need_restart},
                                     {"overridden", &report->overridden}}) {
    if (names == &report->overridden && names->empty()) continue;
    call.reply.bulk(title);
    call.reply.array(names->size());
    for (const std::string& name : *names) call.reply.bulk(name);
  }
  disconnect_revoked_clients(call);
}

constexpr CommandSpec kConfigReload = kConfigRewrite.variant({
    .name = "RELOAD",
    .summary = "Applies the lines that have changed in the configuration and ACL files, all or none.",
    .complexity = "O(N), N being the lines and the connections",
    .since = "7.0.0",
    .handler = config_reload,
});

void config_resetstat(Call& call) {
  KeyspaceContext& context = call.keyspace.context();
  context.counters = {};
  services_of(call).stats.reset();
  call.node.access.refusals().reset_totals();
  services_of(call).process.reset_statistics();
  services_of(call).scripts.cache.reset_statistics();
  call.reply.ok();
}

constexpr CommandSpec kConfigResetstat{
    .name = "RESETSTAT",
    .summary = "Resets the counters that INFO reports.",
    .complexity = "O(1)",
    .since = "2.0.0",
    .group = Group::kServer,
    .arity = exactly(2),
    .flags = flag::kAdmin | flag::kNoScript | flag::kLoading | flag::kStale,
    .handler = config_resetstat,
};

constexpr CommandSpec kConfigHelp = help_spec("5.0.0", Group::kServer);

constexpr const CommandSpec* kConfigSubcommands[] = {&kConfigGet,       &kConfigHelp,    &kConfigReload,
                                                     &kConfigResetstat, &kConfigRewrite, &kConfigSet};

}  // namespace

constexpr CommandSpec kConfig{
    .name = "CONFIG",
    .summary = "Reads and changes the configuration.",
    .complexity = "Depends on the subcommand.",
    .since = "2.0.0",
    .group = Group::kServer,
    .arity = at_least(2),
    .subcommands = kConfigSubcommands,
};

}  // namespace skein
