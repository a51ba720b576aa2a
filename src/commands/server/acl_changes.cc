// Implements ACL SETUSER, DELUSER, LOAD and SAVE.
#include <skein/acl/rules.h>
#include <skein/acl/shared_users.h>
#include <skein/command/audit.h>
#include <skein/command/table/grammar.h>
#include <skein/config/edited_text.h>
#include <skein/config/shared_document.h>
#include <skein/pubsub/channels.h>
#include <skein/services/client_actions.h>
#include <skein/services/config_actions.h>
#include <skein/services/process_actions.h>
#include <skein/services/services.h>
#include <skein/session/access.h>

#include "family.h"

namespace skein {

void disconnect_revoked_clients(Call& call) {
  Services& services = services_of(call);
  for (Session* session : services.access.refresh_sessions(services.sessions)) {
    // If the calling client is itself being disconnected, its connection stays open until the reply is sent.
    // Unsubscribe it now, so that it gets no Pub/Sub messages in the meantime.
    const bool is_caller = session == &call.session;
    if (is_caller) services.channels.forget(*session);
    services.clients.close_session(*session, is_caller);
  }
}

bool may_save_users(Call& call) {
  const std::string_view why = call.node.access.check_right(&call.session, ClusterRight::kSaveUsers);
  if (!why.empty())
    call.reply.error(fmt::format(
        "ERR Cannot save users that were changed without a verified login, because {}. Until they are saved, a restart loses them and their passwords",
        why));
  return why.empty();
}

namespace {

constexpr std::uint32_t kChangeFlags = flag::kAdmin | flag::kNoScript | flag::kLoading | flag::kStale;

void refuse_shared_user(Call& call, std::string_view name) {
  call.reply.error("ERR " + describe_shared_name(shared_user_name(name)));
}

// The rules are applied to a copy of the user, so an invalid rule leaves the user unchanged.
void acl_setuser(Call& call) {
  for (std::size_t i = 2; i < call.size(); ++i) call.keep_secret(i);
  const std::string_view name = call.arg(2);
  if (!is_one_word(name)) return call.reply.error(errors::kBadUserName);
  const JoinedRules joined = join_selectors(call.arguments.subspan(3));
  if (!joined.unclosed.empty()) {
    return call.reply.error(fmt::format("ERR Unmatched parenthesis in acl selector starting at '{}'.",
                                        errors::shown(joined.unclosed)));
  }
  Users& users = call.node.access.users();
  const RuleContext context = rule_context(call.node.settings, services_of(call).commands);
  User user = users.find(name) != nullptr ? *users.find(name) : new_user(name, context);
  for (const std::string& rule : joined.rules) {
    if (const RuleError fault = apply_rule(user, rule, context); fault != RuleError::kNone) {
      return call.reply.error(
          fmt::format("ERR Error in ACL SETUSER modifier '{}': {}", errors::shown(rule), text_of(fault)));
    }
  }
  if (changes_shared_user(call.node.settings, users.find(name).get(), user))
    return refuse_shared_user(call, name);
  // SLOWLOG hides all arguments, as in Redis. These are valid, so the log can show all but the passwords.
  audit_now(call, find_password_rules(call.arguments));
  call.node.access.before_user_change(call.session, user.name);
  users.put(std::move(user));
  call.reply.ok();
  // Scan the clients only if this user has connections, so that creating many users stays cheap.
  if (users.has_sessions(name)) disconnect_revoked_clients(call);
}

void acl_deluser(Call& call) {
  const auto names = call.arguments.subspan(2);
  if (std::ranges::find(names, kDefaultUserName) != names.end())
    return call.reply.error(errors::kDefaultUserStays);
  Users& users = call.node.access.users();
  for (const std::string_view name : names) {
    if (is_shared_user(call.node.settings, name) && users.find(name) != nullptr)
      return refuse_shared_user(call, name);
  }
  bool had_sessions = false;
  std::int64_t removed = 0;
  for (const std::string_view name : names) {
    had_sessions |= users.has_sessions(name);
    removed += users.remove(name) ? 1 : 0;
  }
  call.reply.integer(removed);
  if (had_sessions) disconnect_revoked_clients(call);
}

// Replies with an error and returns false if no aclfile is configured.
bool has_user_file(Call& call) {
  if (!call.node.settings.aclfile.empty()) return true;
  call.reply.error(
      "ERR This Redis instance is not configured to use an ACL file. You may want to specify users via the ACL SETUSER "
      "command and then issue a CONFIG REWRITE (assuming you have a Redis configuration file set) in order to store "
      "users in the Redis configuration.");
  return false;
}

void acl_load(Call& call) {
  if (!has_user_file(call)) return;
  Services& services = services_of(call);
  const auto text = services.config_actions.read_user_file();
  if (!text) {
    return call.reply.error(fmt::format("ERR Error loading ACLs, opening file '{}': {}",
                                        services.settings.aclfile, text.error().message()));
  }
  auto declared = parse_user_file(*text, services.settings, services.commands);
  if (!declared) return call.reply.error("ERR " + declared.error().message());
  for (const ConfigNotice& warning : find_lookalikes(*text, services.settings.aclfile))
    services.process.log_warning(warning.origin.str() + ": " + warning.text);
  if (const std::string notice = requirepass_notice(*declared, services.settings); !notice.empty())
    services.process.log_warning(notice);
  const auto skipped = services.access.users().replace_all(std::move(*declared), [&](std::string_view name) {
    return is_shared_user(services.settings, name);
  });
  if (!skipped.empty())
    services.process.log_warning("ACL LOAD skipped users that differ from their shared rules: " +
                                 list_shared_names(skipped));
  call.reply.ok();
  disconnect_revoked_clients(call);
}

void acl_save(Call& call) {
  if (!has_user_file(call) || !may_save_users(call)) return;
  const auto saved = services_of(call).config_actions.write_user_file(call.node.access.users().file_text());
  if (saved) {
    call.node.access.users().note_file_written();
    return call.reply.ok();
  }
  services_of(call).process.log_warning("ACL SAVE failed: " + saved.error().message());
  call.reply.error(
      "ERR There was an error trying to save the ACLs. Please check the server logs for more information");
}

}  // namespace

constexpr ArgSpec kAclSetuserArgs[] = {text_arg("username"), optional(multiple(text_arg("rule")))};
constexpr HistoryEntry kAclSetuserHistory[] = {
    {"6.2.0", "Channel patterns."},
    {"7.0.0", "Selectors; key patterns for reading or writing alone."},
};
constexpr CommandSpec kAclSetuser{
    .name = "SETUSER",
    .summary = "Creates a user or changes its ACL rules.",
    .complexity = "O(N), N being the rules",
    .since = "6.0.0",
    .group = Group::kServer,
    .arity = at_least(3),
    .flags = kChangeFlags,
    .args = kAclSetuserArgs,
    .history = kAclSetuserHistory,
    .handler = acl_setuser,
};

constexpr ArgSpec kAclDeluserArgs[] = {multiple(text_arg("username"))};
constexpr CommandSpec kAclDeluser{
    .name = "DELUSER",
    .summary = "Removes users and closes their connections.",
    .complexity = "O(N), N being the connections",
    .since = "6.0.0",
    .group = Group::kServer,
    .arity = at_least(3),
    .flags = kChangeFlags,
    .args = kAclDeluserArgs,
    .handler = acl_deluser,
};

constexpr CommandSpec kAclLoad{
    .name = "LOAD",
    .summary = "Replaces all users with those of the ACL file.",
    .complexity = "O(N), N being the users",
    .since = "6.0.0",
    .group = Group::kServer,
    .arity = exactly(2),
    .flags = kChangeFlags,
    .handler = acl_load,
};

constexpr CommandSpec kAclSave = kAclLoad.variant({
    .name = "SAVE",
    .summary = "Writes all users to the ACL file.",
    .handler = acl_save,
});

}  // namespace skein
