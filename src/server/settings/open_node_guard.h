// Keeps rights that a client has gained on a node without a password from reaching the nodes that have one.
// docs/reference/access.md#nodes-without-a-password has the rules.
#pragma once

#include <optional>
#include <set>
#include <string>

#include <skein/acl/shared_users.h>
#include <skein/base/time.h>
#include <skein/session/access.h>

namespace skein {

class ClusterNode;
class Fingerprints;
class Keyspace;
class Log;
struct PeerLogins;

class OpenNodeGuard {
 public:
  struct Parts {
    const Settings& settings;
    Log& log;
    const Keyspace& keyspace;
    const CommandTable& commands;
    SessionRegistry& sessions;
    Access& access;
    Fingerprints& fingerprints;
  };
  explicit OpenNodeGuard(Parts parts) : parts_(parts), administrator_(parts.commands) {}

  void attach(const ClusterNode& node);
  // Returns whether a shared user that is applied now may be the work of a local client without a password.
  [[nodiscard]] bool distrusts_record() const;
  // Notes that shared users have changed. `is_late` is that of SettingsRecord::Document.
  void on_users_applied(bool is_late);
  // Verifies or revokes the unverified users. It must not run during a command.
  void update();

 private:
  [[nodiscard]] bool is_member() const;
  [[nodiscard]] bool is_open() const;
  [[nodiscard]] std::string_view check(const Session* session, ClusterRight right) const;
  [[nodiscard]] bool has_verified_login(const Session& session, const PeerLogins& peers) const;
  void track_exposure(MonoTime now);
  void revoke(const PeerLogins& peers);
  [[nodiscard]] std::set<std::string> choose_kept_users() const;
  [[nodiscard]] std::vector<std::string> revert_users(const PeerLogins& peers);

  Parts parts_;
  AdministratorTest administrator_;
  const ClusterNode* node_ = nullptr;
  std::optional<MonoTime> member_since_;
  std::optional<MonoTime> exposed_since_;  // This node has been open among protected nodes since then.
  bool is_joining_ = true;                 // The unverified users have yet to be checked against a cluster.
  // Unlike the note in nodes.conf, this outlasts CLUSTER RESET, because the process still has the secrets.
  bool has_protected_peers_ = false;
  bool has_logged_exposure_ = false;
};

}  // namespace skein
