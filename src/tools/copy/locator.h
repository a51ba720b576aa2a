// Finds the current primaries at one end of a live copy, even after the node on the command line has failed.
#pragma once

#include <set>

#include "backup/layout.h"
#include "node_status.h"

namespace skein::copy {

class Locator {
 public:
  explicit Locator(Login login) : login_(std::move(login)), addresses_{NodeRoute{login_.address}} {}

  // Asks the known nodes in turn. An answer counts only if it lists a node that was seen before.
  Result<std::vector<LiveShard>> find_shards();
  // Has the address of the node that has answered.
  [[nodiscard]] const Login& login() const { return login_; }
  // Makes another standalone server the only address.
  void move_to(const ServerAddress& address) { addresses_ = {NodeRoute{address}}; }
  // Returns whether slots have moved since the last call.
  [[nodiscard]] bool take_progress() { return std::exchange(have_slots_moved_, false); }

  // Sentinel demotes a replaced primary only some seconds after the failover. Until then, the only sign is
  // that a replica has left it. These functions remember the replicas of a standalone server, and return a
  // former one that has been promoted. An unreachable one is forgotten.
  void note_replicas(const NodeStatus& primary) {
    replicas_.insert(primary.replicas.begin(), primary.replicas.end());
  }
  [[nodiscard]] std::optional<ServerAddress> find_successor(const NodeStatus& primary);

 private:
  Result<void> list_members();

  Login login_;
  Routes addresses_;
  std::set<std::string> node_ids_;
  std::set<ServerAddress> replicas_;
  std::string slots_;
  bool have_slots_moved_ = false;
};

}  // namespace skein::copy
