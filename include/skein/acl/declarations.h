// The users that a configuration or an ACL file declares: all of them, or an error. Opens no file.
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
  std::vector<User> users;  // the default user among them
  // False: the default user may do everything, and has the password of `requirepass`.
  bool names_default = false;
};

// Where nothing is declared.
[[nodiscard]] DeclaredUsers default_user_alone(const Settings& settings, const CommandTable& commands);
// The error names each line that is wrong, as ACL LOAD answers.
[[nodiscard]] Result<DeclaredUsers> parse_user_file(std::string_view text, const Settings& settings,
                                                    const CommandTable& commands);
// By `user` lines or by the ACL file. The error is ready to print, and shows no password.
[[nodiscard]] Result<DeclaredUsers> users_at_start(const LoadedConfig& loaded, const CommandTable& commands);

// In place of all that it has. Empty: it takes any.
void set_only_password(User& user, std::string_view password);
// Whether `requirepass` is set and this default user does not ask for it.
[[nodiscard]] bool overrules_requirepass(const User& default_user, const Settings& settings);
// A line for the log where `requirepass` does not do what its reader, or one who knows redis-server, expects;
// or empty.
[[nodiscard]] std::string requirepass_notice(const DeclaredUsers& declared, const Settings& settings);
// The default user has a line of its own, and that lacks the password of requirepass.
[[nodiscard]] bool is_requirepass_overruled(const DeclaredUsers& declared, const Settings& settings);

}  // namespace skein
