// Copies the function libraries from another primary to a node that has joined through cluster-seeds. For
// other new nodes, redis-cli --cluster add-node makes this copy.
//
// The copy is made when the node gets its first slot, because a node may stay without slots for a long time
// after joining, and the libraries may change meanwhile.
#pragma once

#include <memory>
#include <string>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

#include "resharding/node_client.h"

namespace skein {

class Config;
class Dispatcher;
class Keyspace;
class Log;
class Role;
struct NodeFacts;

class FunctionCopy {
 public:
  struct Parts {
    asio::io_context& loop;
    const Config& config;
    Log& log;
    Keyspace& keyspace;
    const Role& role;
    const NodeFacts& facts;
    Dispatcher& dispatcher;
  };
  explicit FunctionCopy(Parts parts) : parts_(parts), timer_(parts.loop) {}

  // If this node has just received its first slot, starts copying the function libraries. Failed attempts are
  // retried. Nothing is copied if this node already has libraries or no other primary has any. Call this
  // function only in cluster mode.
  void on_cluster_changed();

 private:
  // Libraries that CLUSTER APPLY has shared are neither copied nor counted.
  [[nodiscard]] bool is_shared(std::string_view code) const;
  [[nodiscard]] bool is_needed() const;
  void start_attempt();
  void on_reply(const Reply& reply);
  [[nodiscard]] Result<void> install(const Reply& dump);
  void retry_later(const std::string& why);

  Parts parts_;
  asio::steady_timer timer_;  // The delay before the next attempt.
  bool was_spare_ = false;
  std::size_t attempts_ = 0;
  std::string source_;
  std::string last_error_;
  std::unique_ptr<NodeClient> client_;
};

}  // namespace skein
