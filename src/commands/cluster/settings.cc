// Parses CLUSTER APPLY and CLUSTER SETTINGS. The changes are validated and made in server/settings.
#include <algorithm>

#include <skein/base/text.h>
#include <skein/command/table/grammar.h>
#include <skein/config/config.h>
#include <skein/config/shared_document.h>
#include <skein/services/shared_settings_actions.h>

#include "family.h"

namespace skein {

namespace {

struct ShareableCommand {
  std::string_view name;
  SharedChange::Kind kind;
};
constexpr ShareableCommand kShareableCommands[] = {
    {"config|set", SharedChange::Kind::kConfigSet},
    {"acl|setuser", SharedChange::Kind::kSetUser},
    {"acl|deluser", SharedChange::Kind::kDeleteUsers},
    {"function|load", SharedChange::Kind::kLoadLibrary},
    {"function|delete", SharedChange::Kind::kDeleteLibrary},
};
constexpr std::size_t kFirstInnerArgument = 4;

// Replies with an error and returns null on a server that is neither in a cluster nor in a group.
SharedSettingsActions* shared_settings_of(Call& call) {
  const Services& services = services_of(call);
  if (services.cluster != nullptr && services.shared_settings != nullptr) return services.shared_settings;
  call.reply.error(errors::kClusterDisabled);
  return nullptr;
}

void redact_from(Call& call, std::size_t first) {
  for (std::size_t i = first; i < call.size(); ++i) call.keep_secret(i);
}

void cluster_apply(Call& call) {
  const Command* const inner = services_of(call).commands.resolve(own_arguments(call));
  const auto* const row =
      std::ranges::find(kShareableCommands, inner != nullptr ? std::string_view(inner->name) : "",
                        &ShareableCommand::name);
  const bool is_shareable = row != std::end(kShareableCommands);
  // A mistyped command can have a password in any argument.
  if (!is_shareable) {
    redact_from(call, 2);
  } else if (row->kind == SharedChange::Kind::kSetUser || !inner->takes(call.size() - 2)) {
    redact_from(call, kFirstInnerArgument);
  } else if (row->kind == SharedChange::Kind::kConfigSet) {
    for (const std::size_t position : sensitive_positions(call.arguments.subspan(kFirstInnerArgument)))
      call.keep_secret(position + kFirstInnerArgument);
  }
  // A name from rename-command is a secret too.
  if (is_shareable && inner->container->called != inner->container->name) call.keep_secret(2);
  SharedSettingsActions* const actions = shared_settings_of(call);
  if (actions == nullptr) return;
  if (!is_shareable)
    return call.reply.error(
        "ERR CLUSTER APPLY runs only CONFIG SET, ACL SETUSER, ACL DELUSER, FUNCTION LOAD and FUNCTION DELETE");
  if (!inner->takes(call.size() - 2)) return call.reply.error(errors::wrong_arity(inner->name));
  actions->change(call, {row->kind, kFirstInnerArgument, {inner}});
}

void reply_named_list(ReplyWriter& reply, std::string_view title, const std::vector<std::string>& names) {
  reply.bulk(title);
  reply.array(names.size());
  for (const std::string& name : names) reply.bulk(name);
}

void reply_settings_node(ReplyWriter& reply, const SettingsRecord::NodeStatus& node) {
  reply.map(8);
  reply.bulk("id");
  reply.bulk(node.id.view());
  reply.bulk("address");
  reply.bulk(node.address);
  reply.bulk("version");
  reply.integer(static_cast<std::int64_t>(node.version));
  for (const auto& [title, is_set] : {std::pair{"enabled", node.takes_part},
                                      {"reachable", node.is_reachable},
                                      {"acceptor", node.is_acceptor}}) {
    reply.bulk(title);
    reply.integer(is_set ? 1 : 0);
  }
  reply_named_list(reply, "ignored", node.ignored);
  reply_named_list(reply, "failed", node.failed);
}

void list_shared_settings(Call& call, const SharedSettingsActions& actions) {
  call.skips_audit = true;
  std::vector<std::string> names;
  std::vector<std::string> deleted;
  std::uint64_t version = 0;
  if (const auto& document = call.node.settings.shared) {
    version = document->version;
    for (const auto& [name, entry] : document->entries) {
      names.push_back(name);
      if (!entry.value) deleted.push_back(name);
    }
  }
  call.reply.map(4);
  call.reply.bulk("version");
  call.reply.integer(static_cast<std::int64_t>(version));
  reply_named_list(call.reply, "names", names);
  reply_named_list(call.reply, "deleted", deleted);
  const auto nodes = actions.nodes();
  call.reply.bulk("nodes");
  call.reply.array(nodes.size());
  for (const auto& node : nodes) reply_settings_node(call.reply, node);
}

// Adds the command that changes names of this kind to those that the caller must be allowed to run.
void require_command_for(SharedKind kind, const CommandTable& commands, SharedChange& change) {
  const std::string_view name = kind == SharedKind::kUser      ? "acl|setuser"
                                : kind == SharedKind::kLibrary ? "function|load"
                                                               : "config|set";
  if (std::ranges::find(change.needs, name, &Command::name) != change.needs.end()) return;
  for (const auto& command : commands.all()) {
    if (command->name == name) change.needs.push_back(command.get());
  }
}

void cluster_settings(Call& call) {
  SharedSettingsActions* const actions = shared_settings_of(call);
  if (actions == nullptr) return;
  if (call.is_word(2, "list") && call.size() == 3) return list_shared_settings(call, *actions);
  const CommandTable& commands = services_of(call).commands;
  SharedChange change{SharedChange::Kind::kRelease, 3, {}};
  if (call.is_word(2, "release") && call.size() > 3) {
    for (const std::string_view name : call.arguments.subspan(3))
      require_command_for(split_shared_name(canonical_shared_name(name).value_or("")).kind, commands, change);
  } else if (call.is_word(2, "takeover") && call.size() == 3) {
    change.kind = SharedChange::Kind::kTakeOver;
    for (const SharedKind kind : {SharedKind::kDirective, SharedKind::kUser, SharedKind::kLibrary})
      require_command_for(kind, commands, change);
  } else {
    return call.reply.error("ERR CLUSTER SETTINGS takes LIST, RELEASE <name> [<name> ...] or TAKEOVER");
  }
  actions->change(call, std::move(change));
}

constexpr std::uint32_t kSharedSettingsFlags = flag::kAdmin | flag::kNoScript | flag::kLoading | flag::kStale;
constexpr ArgSpec kClusterApplyArgs[] = {text_arg("command"), optional(multiple(text_arg("arg")))};
constexpr ArgSpec kClusterSettingsActions[] = {word_arg("list", "LIST"),
                                               multiple(text_arg("name", "RELEASE")),
                                               word_arg("takeover", "TAKEOVER")};
constexpr ArgSpec kClusterSettingsArgs[] = {one_of("action", kClusterSettingsActions)};

}  // namespace

constexpr CommandSpec kClusterApply{
    .name = "APPLY",
    .summary = "Changes a directive, user or function library on all nodes.",
    .complexity = "O(N) where N is the size of the shared settings",
    .since = "7.0.0",
    .group = Group::kCluster,
    .arity = at_least(3),
    .flags = kSharedSettingsFlags | flag::kNoMulti,
    // builtin-modules changes how the following requests are looked up.
    .traits = {.changes_connection = true},
    .args = kClusterApplyArgs,
    .tips = {"nondeterministic_output"},
    .handler = cluster_apply,
};

constexpr CommandSpec kClusterSettings{
    .name = "SETTINGS",
    .summary = "Lists or releases the shared settings, or takes them over after a lost quorum.",
    .complexity = "O(N) where N is the size of the shared settings",
    .since = "7.0.0",
    .group = Group::kCluster,
    .arity = at_least(3),
    .flags = kSharedSettingsFlags,
    .args = kClusterSettingsArgs,
    .tips = {"nondeterministic_output"},
    .handler = cluster_settings,
};

}  // namespace skein
