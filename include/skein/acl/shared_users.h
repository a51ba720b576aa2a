// Users as entries of the cluster-wide settings, and the checks that keep a change from locking anyone out.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <skein/acl/rules.h>

namespace skein {

// Returns the user's complete rules, with password hashes.
[[nodiscard]] std::string encode_shared_user(const User& user);
// Returns nullopt if this server cannot parse a rule.
[[nodiscard]] std::optional<User> decode_shared_user(std::string_view name, std::string_view rules,
                                                     const RuleContext& context);

// Returns whether plain commands and files cannot change this user.
[[nodiscard]] bool is_shared_user(const Settings& settings, std::string_view name);
// Returns whether replacing `running`, which may be null, with `next` would change a shared user.
[[nodiscard]] bool changes_shared_user(const Settings& settings, const User* running, const User& next);

// Returns whether a login that `before` accepted can fail with `after`.
[[nodiscard]] bool revokes_login(const User& before, const User& after);

// Recognizes the enabled users that can change users or settings.
class AdministratorTest {
 public:
  explicit AdministratorTest(const CommandTable& commands);

  [[nodiscard]] bool matches(const User& user) const;
  // Returns whether any client can log in as this user, and give itself all rights.
  [[nodiscard]] bool is_open(const User& user) const;

 private:
  std::bitset<kMaxCommands> changes_;
  std::bitset<kMaxCommands> user_changes_;
};

// These return why the user could not run CLUSTER APPLY ACL SETUSER, or sync with `masterauth`, as the end of
// a sentence that begins with "the user would". They return "" if it could. Nullopt stands for a deleted
// user.
[[nodiscard]] std::string check_administrator(const std::optional<User>& user, const Settings& settings,
                                              const CommandTable& commands);
[[nodiscard]] std::string check_replication_user(const std::optional<User>& user, const Settings& settings,
                                                 const CommandTable& commands);
// Returns the name of the user as which a replica logs in.
[[nodiscard]] std::string_view replication_user_name(const Settings& settings);

}  // namespace skein
