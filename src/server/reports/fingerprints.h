// Computes this node's fingerprint for drift detection. On a bus without a secret, it also fetches the hashes
// of the other nodes' passwords from their client ports.
#pragma once

#include <map>

#include <skein/base/ids.h>
#include <skein/base/time.h>
#include <skein/cluster/node/types/fingerprint.h>
#include <skein/keyspace/library_codes.h>

#include "resharding/node_client.h"

namespace skein {

class Access;
class ClusterRunner;
class CommandTable;
class Config;
class Keyspace;
struct User;

class Fingerprints {
 public:
  struct Parts {
    asio::io_context& loop;
    const Config& config;
    const Keyspace& keyspace;
    const Access& access;
    const CommandTable& commands;
    std::function<void()> on_fetched;
  };
  explicit Fingerprints(Parts parts) : parts_(std::move(parts)) {}

  void attach(ClusterRunner& runner) { runner_ = &runner; }
  void on_settings_changed() { has_settings_ = false; }
  // Passes a changed fingerprint to the cluster node.
  void update();

  // Returns this node's fingerprint, in which the hashes of the users are up to date.
  [[nodiscard]] const Fingerprint& with_current_users() {
    hash_users();
    return own_;
  }
  // Returns the fingerprint that was computed last, which can be a few seconds old.
  [[nodiscard]] const Fingerprint& last() const { return own_; }
  [[nodiscard]] bool has_current_users() const;

  // Requests the password hashes that are missing. If this returns true, `on_fetched` follows within seconds.
  bool fetch_passwords();
  // Returns the reply to CLUSTER SUMMARY PASSWORDS, or nullopt if `user` may not see password hashes.
  [[nodiscard]] std::optional<Fingerprint::Hash> passwords_for(const User& user);

 private:
  void hash_users();
  void hash_settings();
  [[nodiscard]] bool may_fetch(const User& user) const;
  [[nodiscard]] bool can_log_in() const;
  void on_reply(const NodeId& id, Fingerprint::Hash announced, const Reply& reply);

  Parts parts_;
  ClusterRunner* runner_ = nullptr;
  Fingerprint own_;
  MonoTime next_update_{};
  bool has_settings_ = false;
  std::optional<std::uint64_t> users_revision_;
  std::optional<std::vector<LibraryCodes::Code>> libraries_;
  std::string secret_;
  std::string passwords_;  // The SHA-256 hash of all password hashes, or empty if there are none.

  std::map<NodeId, std::unique_ptr<NodeClient>> requests_;
  std::map<NodeId, MonoTime> failed_at_;
  MonoTime next_fetch_{};
};

}  // namespace skein
