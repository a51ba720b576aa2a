// The server's access control: ACL users, authentication, protected mode and the `enable-...` directives.
//
// Each session is flagged if it needs authentication or ACL checks, so unrestricted clients skip both. The
// permission checks themselves are in acl/verdict.h.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <skein/acl/acl_log.h>
#include <skein/acl/users.h>
#include <skein/acl/verdict.h>
#include <skein/config/settings.h>

namespace skein {

class Session;
class SessionRegistry;

// The features restricted by enable-debug-command, enable-module-command and enable-protected-configs.
enum class Guarded : std::uint8_t { kDebug, kModules, kProtectedSettings };

// The actions through which a client of an open node could gain rights on the other nodes.
enum class ClusterRight : std::uint8_t { kChangeShared, kReadSecrets, kConfigureSharing, kSaveUsers };

class Access {
 public:
  // Writes a line to the server log, with a separate rate limit for each `cause`.
  using Audit = std::function<void(std::string_view cause, std::string_view line)>;

  // Initially, only the default user exists.
  Access(const Settings& settings, const CommandTable& commands, Audit audit);

  // After modifying a user, call refresh_sessions() to apply the change to connected clients.
  [[nodiscard]] Users& users() { return users_; }
  [[nodiscard]] const Users& users() const { return users_; }
  // Replaces the default user's passwords with the current value of `requirepass`.
  void apply_requirepass();
  // Applies ACL changes to all clients. Returns those that must be disconnected, because their user was
  // deleted or has lost access to a channel that they are subscribed to.
  [[nodiscard]] std::vector<Session*> refresh_sessions(const SessionRegistry& sessions) const;

  // Returns whether clients need no login.
  [[nodiscard]] bool is_open() const { return users_.default_user()->is_on && !asks_for_password(); }
  // Returns whether the default user requires a password.
  [[nodiscard]] bool asks_for_password() const { return !users_.default_user()->takes_any_password; }
  // Like the above, but on the discovery port `group-discovery-pass` counts too.
  [[nodiscard]] bool asks_for_password(const Session& session) const;
  // Returns the user whose permissions a client has. On the discovery port, a client without an ACL login has
  // those that it would have on the data port.
  [[nodiscard]] const User& effective_user(const Session& session) const;
  // Returns whether protected mode currently rejects clients from other hosts.
  [[nodiscard]] bool is_protected_mode_active() const {
    return settings_.protected_mode && !asks_for_password();
  }
  // Returns whether it rejects a client from another host with this IP address, which a port may follow. In
  // the container image, it admits private addresses.
  [[nodiscard]] bool is_protected_from(std::string_view address) const;

  // Assigns the default user to a new or RESET client. The client must still authenticate, unless that user
  // is enabled and has `nopass`.
  void admit(Session& session) const;
  // Authenticates a client. On failure, records the attempt in ACL LOG, leaves the session unchanged and
  // returns false.
  [[nodiscard]] bool log_in(Session& session, std::string_view name, std::string_view password, Now now);

  // Authenticates the client as the first enabled user named in its verified TLS certificate. If there is
  // none, the client keeps the default user, and the attempt is recorded in ACL LOG.
  void log_in_by_certificate(Session& session, std::span<const std::string> names, Now now);

  [[nodiscard]] bool allows(const Session& session, Guarded what) const;
  [[nodiscard]] bool allows_everybody(Guarded what) const { return permit(what) == Permit::kYes; }

  // Returns whether the client has shown a password or certificate, for a user that is not in
  // Users::unverified().
  [[nodiscard]] bool is_verified(const Session& session) const;
  // The same, whether or not the user is verified.
  [[nodiscard]] static bool has_shown_password(const Session& session);
  static void verify_login(Session& session);
  // Returns whether the login had a password, and its user still accepts that.
  [[nodiscard]] bool still_accepts(const Users::Login& login) const;
  // Must be called before `caller` changes the user `name`.
  void before_user_change(const Session& caller, const std::string& name);
  // Returns why the client lacks the right, or "". `session` is null for a client without a login.
  using ClusterCheck = std::function<std::string_view(const Session* session, ClusterRight right)>;
  void set_cluster_check(ClusterCheck check) { cluster_check_ = std::move(check); }
  [[nodiscard]] std::string_view check_right(const Session* session, ClusterRight right) const {
    return cluster_check_ ? cluster_check_(session, right) : std::string_view();
  }

  struct RefusedCall {
    Verdict verdict;
    const Command& command;
    std::span<const std::string_view> arguments;
    bool is_of_script = false;
  };
  // Records a denied command in ACL LOG and in the server log.
  void note(const Session& session, const RefusedCall& call, Now now);
  [[nodiscard]] AclLog& refusals() { return refusals_; }

 private:
  [[nodiscard]] Permit permit(Guarded what) const;
  [[nodiscard]] bool is_open_to(const Session& session) const;
  void set_gates(Session& session) const;
  void add_refusal(const Session& session, AclLog::Refusal refusal, Now now);

  const Settings& settings_;
  Audit audit_;
  ClusterCheck cluster_check_;
  Users users_;
  // The user of discovery clients that have no ACL login. It has no permissions.
  std::shared_ptr<const User> guest_;
  AclLog refusals_;
};

}  // namespace skein
