// Parses the ACL users declared in the configuration or in an ACL file. One invalid line fails the whole
// parse. Does no I/O.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <skein/acl/user.h>
#include <skein/base/result.h>

namespace skein {

class CommandTable;
struct LoadedConfig;
struct Settings;

inline constexpr std::string_view kDefaultUserName = "default";

struct DeclaredUsers {
  std::vector<User> users;  // Always includes the default user.
  // Whether the default user is declared explicitly. If it is not, it gets all permissions and the password
  // from `requirepass`.
  bool names_default = false;
  // Whether the ACL file has an unrestricted default user with `nopass`, which got `requirepass` instead.
  bool has_replaced_nopass = false;
};

// Returns only the implicit default user, for a server that declares no users.
[[nodiscard]] DeclaredUsers default_user_alone(const Settings& settings, const CommandTable& commands);
// Parses the text of an ACL file. The error lists every invalid line, in the format of ACL LOAD's reply.
[[nodiscard]] Result<DeclaredUsers> parse_user_file(std::string_view text, const Settings& settings,
                                                    const CommandTable& commands);
// Returns the users that the server starts with, from the ACL file if one is configured and otherwise from
// `user` lines. Error messages never contain a password.
[[nodiscard]] Result<DeclaredUsers> users_at_start(const LoadedConfig& loaded, const CommandTable& commands);

// Replaces all of the user's passwords with `password`. An empty password sets `nopass`.
void set_only_password(User& user, std::string_view password);
// Returns whether `requirepass` is set but is not one of the default user's passwords.
[[nodiscard]] bool overrules_requirepass(const User& default_user, const Settings& settings);
// Returns a warning to log if `requirepass` has no effect, or acts differently than in redis-server.
// Otherwise returns "".
[[nodiscard]] std::string requirepass_notice(const DeclaredUsers& declared, const Settings& settings);
// Returns whether an explicit `user default` declaration overrides `requirepass`, so that the `requirepass`
// password is not among that user's passwords.
[[nodiscard]] bool is_requirepass_overruled(const DeclaredUsers& declared, const Settings& settings);

}  // namespace skein
