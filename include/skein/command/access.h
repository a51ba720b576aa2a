// The one object that answers who may do what: passwords, protected mode, and the commands that a directive
// guards.
//
// Access sets a session's gate, so a client that may do everything is never asked about.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <skein/command/user.h>
#include <skein/config/settings.h>

namespace skein {

class Session;

// Things that an `enable-...` directive allows to everybody, to local clients, or to nobody.
enum class Guarded : std::uint8_t { kDebug, kModules, kProtectedSettings };

class Access {
 public:
  explicit Access(const Settings& settings) : settings_(settings) {}

  // Null where there is none of that name.
  [[nodiscard]] static const User* find_user(std::string_view name);

  [[nodiscard]] bool asks_for_password() const { return !settings_.requirepass.empty(); }
  // The default user's, as this node says it to its Sentinels; empty: none.
  [[nodiscard]] const std::string& password() const { return settings_.requirepass; }
  // As ACL shows it; empty where no password is asked for.
  [[nodiscard]] std::string password_hash() const;
  // Protected mode: clients of other hosts are turned away.
  [[nodiscard]] bool refuses_strangers() const { return settings_.protected_mode && !asks_for_password(); }

  // A session that is new, or reset, is the default user's and has to log in if that has a password.
  void admit(Session& session) const;
  // False leaves the session as it is. A user without a password takes any.
  [[nodiscard]] bool log_in(Session& session, std::string_view name, std::string_view password) const;

  [[nodiscard]] bool allows(const Session& session, Guarded what) const;
  [[nodiscard]] bool allows_everybody(Guarded what) const { return permit(what) == Permit::kYes; }

 private:
  [[nodiscard]] Permit permit(Guarded what) const;

  const Settings& settings_;
};

}  // namespace skein
