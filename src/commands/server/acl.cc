// ACL itself, and its subcommands that only tell. Those that change users are in acl_changes.cc.
#include <algorithm>

#include <skein/acl/rules.h>
#include <skein/base/secrets.h>
#include <skein/base/text.h>
#include <skein/command/handling/help.h>
#include <skein/command/table/command.h>
#include <skein/command/table/grammar.h>
#include <skein/command/table/spec_words.h>
#include <skein/resp/reply_errors.h>
#include <skein/services/services.h>
#include <skein/session/access.h>

#include "family.h"

namespace skein {

namespace {

void acl_whoami(Call& call) {
  if (call.session.user == nullptr) return call.reply.null();
  call.reply.bulk(call.session.user->name);
}

constexpr CommandSpec kAclWhoami{
    .name = "WHOAMI",
    .summary = "Returns the name of the user the connection acts as.",
    .complexity = "O(1)",
    .since = "6.0.0",
    .group = Group::kServer,
    .arity = exactly(2),
    .flags = flag::kNoScript | flag::kLoading | flag::kStale,
    .handler = acl_whoami,
};

// Returns the categories of the built-in modules that are disabled. Rules may name them, but ACL CAT omits
// them.
std::uint32_t hidden_categories(const Call& call) {
  return categories_of(ModuleSet::all() - call.node.settings.builtin_modules);
}

void write_categories(Call& call) {
  const auto is_shown = [&](const BitName& category) {
    return (category.bit & hidden_categories(call)) == 0;
  };
  call.reply.array(static_cast<std::size_t>(std::ranges::count_if(kCategoryNames, is_shown)));
  for (const BitName& category : kCategoryNames) {
    if (is_shown(category)) call.reply.bulk(category.name);
  }
}

void acl_cat(Call& call) {
  if (call.size() > 3) {
    refuse_subcommand(call);
    return;
  }
  if (call.size() == 2) {
    write_categories(call);
    return;
  }
  const std::uint32_t category = find_category(call.arg(2)) & ~hidden_categories(call);
  if (category == 0) {
    call.reply.error(fmt::format("ERR Unknown category '{}'", errors::shown(call.arg(2))));
    return;
  }
  std::vector<std::string_view> names;
  for (const auto& command : services_of(call).commands.all()) {
    // A container is listed through its subcommands.
    if (!command->is_listed() || (command->handler == nullptr && !command->subcommands.empty())) continue;
    if ((command->categories & category) != 0 && (command->categories & hidden_categories(call)) == 0)
      names.push_back(command->name);
  }
  call.reply.array(names.size());
  for (const std::string_view name : names) call.reply.bulk(name);
}

constexpr ArgSpec kAclCatArgs[] = {{.name = "categoryname", .flags = arg_flag::kOptional}};
constexpr CommandSpec kAclCat{
    .name = "CAT",
    .summary = "Lists the categories, or the commands of one.",
    .complexity = "O(1), both being fixed.",
    .since = "6.0.0",
    .group = Group::kServer,
    .arity = at_least(2),
    .flags = flag::kNoScript | flag::kLoading | flag::kStale,
    .args = kAclCatArgs,
    .handler = acl_cat,
};

// Returns the user as ACL LIST and GETUSER show it. Files keep the flag only if a rule has set it.
User as_shown(const Call& call, User user) {
  if (user.payloads == User::Payloads::kUnspecified && call.compat().shows_default_sanitize_flag)
    user.payloads = User::Payloads::kSanitized;
  return user;
}

void acl_list(Call& call) {
  Services& services = services_of(call);
  const Users& users = services.access.users();
  if (std::exchange(services.acl_list_revision, users.revision()) != users.revision()) services.acl_list = {};
  services.acl_list.write(call.reply, [&](ReplyWriter& to) {
    to.array(users.all().size());
    for (const auto& [name, user] : users.all()) to.bulk(describe_user(as_shown(call, *user)));
  });
}

constexpr CommandSpec kAclList{
    .name = "LIST",
    .summary = "Describes all users, one per line.",
    .complexity = "O(N), N being the users",
    .since = "6.0.0",
    .group = Group::kServer,
    .arity = exactly(2),
    .flags = flag::kAdmin | flag::kNoScript | flag::kLoading | flag::kStale,
    .traits = {.skips_audit = true},
    .handler = acl_list,
};

void acl_users(Call& call) {
  const Users::ByName& users = call.node.access.users().all();
  call.reply.array(users.size());
  for (const auto& [name, user] : users) call.reply.bulk(name);
}

constexpr CommandSpec kAclUsers = kAclList.variant({
    .name = "USERS",
    .summary = "Lists the names of all users.",
    .handler = acl_users,
});

void write_pair(ReplyWriter& reply, std::string_view name, std::string_view value) {
  reply.bulk(name);
  reply.bulk(value);
}

void write_rights(ReplyWriter& reply, const Selector& selector) {
  write_pair(reply, "commands", describe_commands(selector));
  write_pair(reply, "keys", describe_keys(selector));
  write_pair(reply, "channels", describe_channels(selector));
}

void acl_getuser(Call& call) {
  ReplyWriter& reply = call.reply;
  const auto user = call.node.access.users().find(call.arg(2));
  if (user == nullptr) return reply.null();
  reply.map(6);
  reply.bulk("flags");
  const auto flags = describe_flags(as_shown(call, *user));
  reply.set(flags.size());
  for (const std::string_view word : flags) reply.bulk(word);
  reply.bulk("passwords");
  reply.array(user->digests.size());
  for (const std::string& digest : user->digests) reply.bulk(digest);
  write_rights(reply, user->selectors.front());
  reply.bulk("selectors");
  reply.array(user->selectors.size() - 1);
  for (const Selector& selector : std::span(user->selectors).subspan(1)) {
    reply.map(3);
    write_rights(reply, selector);
  }
}

constexpr ArgSpec kAclGetuserArgs[] = {{.name = "username"}};
constexpr HistoryEntry kAclGetuserHistory[] = {
    {"6.2.0", "Channel patterns."},
    {"7.0.0", "Selectors; patterns as rules instead of lists."},
};
constexpr CommandSpec kAclGetuser{
    .name = "GETUSER",
    .summary = "Describes a user.",
    .complexity = "O(N), N being the rules of the user",
    .since = "6.0.0",
    .group = Group::kServer,
    .arity = exactly(3),
    .flags = flag::kAdmin | flag::kNoScript | flag::kLoading | flag::kStale,
    .traits = {.skips_audit = true},
    .args = kAclGetuserArgs,
    .history = kAclGetuserHistory,
    .handler = acl_getuser,
};

void acl_dryrun(Call& call) {
  // The call that is tried may be an AUTH.
  for (std::size_t i = 4; i < call.size(); ++i) call.keep_secret(i);
  const auto user = call.node.access.users().find(call.arg(2));
  if (user == nullptr)
    return call.reply.error(fmt::format("ERR User '{}' not found", errors::shown(call.arg(2))));
  const auto words = call.arguments.subspan(3);
  const Command* const command = services_of(call).commands.resolve(words);
  if (command == nullptr || !command->is_listed())
    return call.reply.error(fmt::format("ERR Command '{}' not found", errors::shown(words[0])));
  if (!command->takes(words.size())) return call.reply.error(errors::wrong_arity(command->name));
  const Verdict verdict = check_permissions(*user, *command, words);
  if (verdict.allows()) return call.reply.ok();
  call.reply.bulk(describe_denial(call.compat().denial_in_dryrun, verdict, *user, *command, words));
}

constexpr ArgSpec kAclDryrunArgs[] = {text_arg("username"), text_arg("command"),
                                      optional(multiple(text_arg("arg")))};
constexpr CommandSpec kAclDryrun{
    .name = "DRYRUN",
    .summary = "Checks whether a user may run a command, without running it.",
    .complexity = "O(1)",
    .since = "7.0.0",
    .group = Group::kServer,
    .arity = at_least(4),
    .flags = flag::kAdmin | flag::kNoScript | flag::kLoading | flag::kStale,
    .traits = {.skips_audit = true},
    .args = kAclDryrunArgs,
    .handler = acl_dryrun,
};

void acl_genpass(Call& call) {
  constexpr std::int64_t kUsualBits = 256;
  constexpr std::int64_t kMostBits = 4096;
  if (call.size() > 3) return refuse_subcommand(call);
  const auto bits = call.size() == 3 ? call.integer(2) : kUsualBits;
  if (!bits) return;
  if (*bits <= 0 || *bits > kMostBits) {
    return call.reply.error(
        "ERR ACL GENPASS argument must be the number of bits for the output password, a positive number up to 4096");
  }
  const auto password = secret_hex(static_cast<std::size_t>(*bits + 3) / 4);
  if (!password) return call.reply.error("ERR Cannot get random bytes from the system for a password");
  call.reply.bulk(*password);
}

constexpr ArgSpec kAclGenpassArgs[] = {optional(int_arg("bits"))};
constexpr CommandSpec kAclGenpass{
    .name = "GENPASS",
    .summary = "Generates a secure random password.",
    .complexity = "O(1)",
    .since = "6.0.0",
    .group = Group::kServer,
    .arity = at_least(2),
    .flags = flag::kNoScript | flag::kLoading | flag::kStale,
    .args = kAclGenpassArgs,
    .handler = acl_genpass,
};

void write_refusal(Call& call, const AclLog::Entry& entry) {
  ReplyWriter& reply = call.reply;
  const bool shows_id = call.compat().shows_acl_log_entry_ids;
  reply.map(shows_id ? 10 : 7);
  reply.bulk("count");
  reply.integer(static_cast<std::int64_t>(entry.count));
  write_pair(reply, "reason", name_of(entry.reason));
  write_pair(reply, "context", name_of(entry.context));
  write_pair(reply, "object", entry.object);
  write_pair(reply, "username", entry.user);
  reply.bulk("age-seconds");
  call.reply_double(
      std::chrono::duration<double>(std::chrono::duration_cast<milliseconds>(call.now.mono - entry.last))
          .count());
  write_pair(reply, "client-info", entry.client);
  if (!shows_id) return;
  reply.bulk("entry-id");
  reply.integer(entry.id);
  reply.bulk("timestamp-created");
  reply.integer(entry.created.value);
  reply.bulk("timestamp-last-updated");
  reply.integer(entry.updated.value);
}

void acl_log(Call& call) {
  constexpr std::int64_t kUsualCount = 10;
  if (call.size() > 3) return refuse_subcommand(call);
  AclLog& log = call.node.access.refusals();
  if (call.size() == 3 && call.is_word(2, "reset")) {
    log.clear();
    return call.reply.ok();
  }
  call.skips_audit = true;
  const auto wanted = call.size() == 3 ? call.integer(2) : kUsualCount;
  if (!wanted) return;
  const std::size_t count =
      std::min(static_cast<std::size_t>(std::max<std::int64_t>(*wanted, 0)), log.entries().size());
  call.reply.array(count);
  for (std::size_t i = 0; i < count; ++i) write_refusal(call, log.entries()[i]);
}

constexpr ArgSpec kAclLogOperation[] = {int_arg("count"), word_arg("reset", "RESET")};
constexpr ArgSpec kAclLogArgs[] = {optional(one_of("operation", kAclLogOperation))};
constexpr CommandSpec kAclLog{
    .name = "LOG",
    .summary = "Lists or clears recent authentication failures and ACL denials.",
    .complexity = "O(N), N being the entries shown",
    .since = "6.0.0",
    .group = Group::kServer,
    .arity = at_least(2),
    .flags = flag::kAdmin | flag::kNoScript | flag::kLoading | flag::kStale,
    .args = kAclLogArgs,
    .handler = acl_log,
};

constexpr CommandSpec kAclHelp = help_spec("6.0.0", Group::kServer);

constexpr const CommandSpec* kAclSubcommands[] = {&kAclCat,     &kAclDeluser, &kAclDryrun,  &kAclGenpass,
                                                  &kAclGetuser, &kAclHelp,    &kAclList,    &kAclLoad,
                                                  &kAclLog,     &kAclSave,    &kAclSetuser, &kAclUsers,
                                                  &kAclWhoami};

}  // namespace

constexpr CommandSpec kAcl{
    .name = "ACL",
    .summary = "Shows and changes users and what they may do.",
    .complexity = "Depends on the subcommand.",
    .since = "6.0.0",
    .group = Group::kServer,
    .arity = at_least(2),
    .traits = {.in_sentinel = true},
    .subcommands = kAclSubcommands,
};

}  // namespace skein
