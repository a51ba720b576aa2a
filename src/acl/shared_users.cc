#include <skein/acl/shared_users.h>

#include <fmt/ranges.h>

#include <skein/acl/declarations.h>
#include <skein/base/sha256.h>
#include <skein/base/text.h>
#include <skein/command/table/command.h>
#include <skein/config/settings.h>
#include <skein/config/shared_document.h>

#include "selector_rules.h"

namespace skein {

namespace {

bool has_password_hash(const User& user, const std::string& digest) {
  return std::ranges::find(user.digests, digest) != user.digests.end();
}

std::string check_user_may_run(const std::optional<User>& user, std::initializer_list<std::string_view> names,
                               const CommandTable& commands) {
  if (!user) return "not exist";
  if (!user->is_on) return "be disabled";
  for (const std::string_view name : names) {
    const Command* const command = find_by_original_name(commands, name);
    const auto allows = [&](const Selector& selector) { return selector.commands[command->index]; };
    if (command != nullptr && std::ranges::none_of(user->selectors, allows))
      return fmt::format("lack +{}", name);
  }
  return {};
}

bool may_run_any_of(const User& user, const std::bitset<kMaxCommands>& commands) {
  return user.is_on && std::ranges::any_of(user.selectors, [&](const Selector& selector) {
           return (selector.commands & commands).any();
         });
}

}  // namespace

AdministratorTest::AdministratorTest(const CommandTable& commands) {
  constexpr std::string_view kChanges[] = {"acl|setuser", "config|set", "cluster|apply"};
  for (const auto& command : commands.all()) {
    changes_[command->index] = std::ranges::count(kChanges, command->name) > 0;
    user_changes_[command->index] = command->name == kChanges[0];
  }
}

bool AdministratorTest::matches(const User& user) const { return may_run_any_of(user, changes_); }

bool AdministratorTest::is_open(const User& user) const {
  return user.takes_any_password && may_run_any_of(user, user_changes_);
}

std::string encode_shared_user(const User& user) {
  return fmt::format("{}", fmt::join(rules_of(user), "\n"));
}

std::optional<User> decode_shared_user(std::string_view name, std::string_view rules,
                                       const RuleContext& context) {
  User user = new_user(name, context);
  while (!rules.empty()) {
    if (apply_rule(user, take_until('\n', rules), context) != RuleError::kNone) return std::nullopt;
  }
  return user;
}

bool is_shared_user(const Settings& settings, std::string_view name) {
  return settings.shared != nullptr && enforced_entry(settings, shared_user_name(name)) != nullptr;
}

bool changes_shared_user(const Settings& settings, const User* running, const User& next) {
  return is_shared_user(settings, next.name) && (running == nullptr || rules_of(*running) != rules_of(next));
}

bool revokes_login(const User& before, const User& after) {
  if (!after.is_on) return before.is_on;
  if (after.takes_any_password) return false;
  return before.takes_any_password || !std::ranges::all_of(before.digests, [&](const std::string& digest) {
           return has_password_hash(after, digest);
         });
}

std::string check_administrator(const std::optional<User>& user, const Settings& settings,
                                const CommandTable& commands) {
  // The server cannot know which users have a certificate, so it assumes that this one has.
  const bool accepts_certificates =
      settings.tls_port != 0 && settings.tls_auth_clients_user != TlsUserField::kOff;
  if (user && user->is_on && user->digests.empty() && !user->takes_any_password && !accepts_certificates)
    return "have no password";
  return check_user_may_run(user, {"cluster|apply", "acl|setuser"}, commands);
}

std::string check_replication_user(const std::optional<User>& user, const Settings& settings,
                                   const CommandTable& commands) {
  // A replica that logs in by its certificate has a user that the settings do not name.
  if (settings.effective_masterauth().empty() && settings.tls_replication &&
      settings.tls_auth_clients_user != TlsUserField::kOff)
    return {};
  if (user && user->is_on && !user->takes_any_password &&
      (settings.effective_masterauth().empty() ||
       !has_password_hash(*user, sha256_hex(settings.effective_masterauth()))))
    return "not accept the password in masterauth";
  return check_user_may_run(user, {"psync", "replconf", "ping"}, commands);
}

std::string_view replication_user_name(const Settings& settings) {
  return settings.masteruser.empty() || settings.effective_masterauth().empty() ? kDefaultUserName
                                                                                : settings.masteruser;
}

}  // namespace skein
