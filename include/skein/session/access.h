// The one object that answers who may do what: users and their logins, protected mode, and the commands that
// a directive guards.
//
// Access sets a session's gates, so a client that may do everything is never asked about. The decision about
// a call is made in acl/verdict.h.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <skein/acl/refusal_log.h>
#include <skein/acl/users.h>
#include <skein/acl/verdict.h>
#include <skein/config/settings.h>

namespace skein {

class Session;
class SessionRegistry;

// Things that an `enable-...` directive allows to everybody, to local clients, or to nobody.
enum class Guarded : std::uint8_t { kDebug, kModules, kProtectedSettings };

class Access {
 public:
  // Takes a line for the server's log, and limits how many of one cause are written.
  using Audit = std::function<void(std::string_view cause, std::string_view line)>;

  // With the default user alone.
  Access(const Settings& settings, const CommandTable& commands, Audit audit);

  // After a change to them sessions need `judge_sessions`.
  [[nodiscard]] Users& users() { return users_; }
  [[nodiscard]] const Users& users() const { return users_; }
  // Gives the default user the password that `requirepass` has now, in place of those it had.
  void take_requirepass();
  // Sets each session's gates by its user as that is now. The answer is the sessions that have to be closed:
  // their user is gone, or may not listen to one of their channels.
  [[nodiscard]] std::vector<Session*> judge_sessions(const SessionRegistry& sessions) const;

  // Of the default user.
  [[nodiscard]] bool asks_for_password() const { return !users_.default_user()->takes_any_password; }
  // Protected mode: clients of other hosts are turned away.
  [[nodiscard]] bool refuses_strangers() const { return settings_.protected_mode && !asks_for_password(); }

  // A session that is new, or reset, is the default user's and has to log in unless that is open to all.
  void admit(Session& session) const;
  // False leaves the session as it is, and is noted. A user without a password takes any.
  [[nodiscard]] bool log_in(Session& session, std::string_view name, std::string_view password, Now now);

  // Logs the session in as the first enabled user among the names in its verified certificate. If there is
  // none, the session stays the default user's, and the attempt is noted.
  void log_in_by_certificate(Session& session, std::span<const std::string> names, Now now);

  [[nodiscard]] bool allows(const Session& session, Guarded what) const;
  [[nodiscard]] bool allows_everybody(Guarded what) const { return permit(what) == Permit::kYes; }

  struct RefusedCall {
    Verdict verdict;
    const Command& command;
    std::span<const std::string_view> arguments;
    bool is_of_script = false;
  };
  // In ACL LOG and in the server's log.
  void note(const Session& session, const RefusedCall& call, Now now);
  [[nodiscard]] RefusalLog& refusals() { return refusals_; }

 private:
  [[nodiscard]] Permit permit(Guarded what) const;
  [[nodiscard]] bool is_open() const { return users_.default_user()->is_on && !asks_for_password(); }
  void set_gates(Session& session) const;
  void add_refusal(const Session& session, RefusalLog::Refusal refusal, Now now);

  const Settings& settings_;
  Audit audit_;
  Users users_;
  RefusalLog refusals_;
};

}  // namespace skein
