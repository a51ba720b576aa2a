// Makes the source refuse writes, by demanding more replicas than it has. A refused write gets NOREPLICAS,
// whereas CLIENT PAUSE would acknowledge it later.
#pragma once

#include "source.h"

namespace skein::copy {

class Fence {
 public:
  explicit Fence(Context& context) : context_(context) {}

  // Connects to the primaries and their replicas, and reads their settings. A node
  // that an interrupted copy has fenced counts as fenced by this one. An unreachable replica causes a
  // warning.
  Result<void> prepare(Source& source);
  // Tests the permissions without changing a setting.
  Result<void> rehearse();
  // Adds the original settings to the context's marker, which must be written before raise().
  void record();
  // Requires prepare().
  Result<void> raise();
  // Fails if a node has lost the fence or has changed its role.
  Result<void> verify();
  // Fails unless it is certain that no script has written behind the fence of a Redis 6.2.
  Result<void> check_scripts();
  // Restores the settings. The nodes on which that fails stay fenced until the next call.
  Result<void> lift();

  [[nodiscard]] bool is_raised() const;
  // Continues a sentence with the redis-cli commands that restore the settings, one per line.
  [[nodiscard]] std::string describe_undo(bool only_fenced) const;

 private:
  struct Setting {
    std::string_view directive;
    std::string original;
    std::string_view fenced;
    bool is_shared = false;

    [[nodiscard]] BlockingClient::Words command(std::string_view value) const;
  };
  struct Node {
    ServerAddress address;
    std::unique_ptr<BlockingClient> client{};
    bool is_primary = false;
    bool is_current = false;  // The last prepare() has found the node.
    bool is_fenced = false;   // It may have received the fence.
    std::vector<Setting> settings{};
    std::string run_id{};
    Marker::WriteRule original{};
    std::string alias{};  // The NodeRoute::alias of `address`.
    bool lets_scripts_write = false;
  };

  Result<void> prepare(const NodeRoute& route, const NodeStatus& primary, bool is_primary);
  // Reconnects if necessary.
  Result<Reply> run(Node& node, const BlockingClient::Words& command) const;
  // Uses a thread for each node, so that an unresponsive node delays no other one.
  Result<void> apply(bool is_raising);

  Context& context_;
  std::map<std::string, Node> nodes_;
};

}  // namespace skein::copy
