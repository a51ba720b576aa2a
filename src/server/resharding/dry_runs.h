// Implements CLUSTER REBALANCE DRYRUN and CLUSTER DRAIN DRYRUN, and the CHECK requests that they send to
// other nodes. A dry run opens the same node-to-node connections as the real run would, so it finds wrong
// passwords, missing permissions and unreachable ports. See src/cluster/node/migration/README.md.
#pragma once

#include <deque>
#include <list>

#include <asio/steady_timer.hpp>

#include <skein/cluster/node/migration/rebalance_plan.h>

#include "migration_check.h"
#include "node_client.h"

namespace skein {

class Session;
class Turn;

class DryRuns {
 public:
  struct Parts {
    asio::io_context& loop;
    const Settings& settings;
    const Role& role;
    const Turn& turn;
    const MigrationCheck& check;
  };
  explicit DryRuns(Parts parts) : parts_(parts), timer_(parts.loop) {}

  // Starts checking every step of `plan`. If this function or `check_step` succeeds, the caller must block
  // the client, which gets its reply when the check ends. On failure, the error message is a complete error
  // reply.
  Result<void> check_plan(Session& client, const RebalancePlan& plan, bool is_other_run_active);
  // Starts checking that this node can move `slots` to `target`. If `slots` is empty, checks instead that
  // this node can become a replica of `target`.
  Result<void> check_step(Session& client, const NodeId& target, const SlotBitmap& slots);
  void on_closed(const Session& client);

 private:
  using OnReply = std::function<void(const Reply&)>;
  struct Connection {
    std::unique_ptr<NodeClient> client;
    std::deque<OnReply> pending;
    std::string failure;
  };
  struct Run {
    Session* client = nullptr;
    std::string plan;  // The plan as text, or empty if `check_step` started this run.
    std::map<NodeId, Connection> connections;
    std::map<NodeId, CheckReport> reports;
  };

  [[nodiscard]] const ClusterNode& node() const;
  [[nodiscard]] std::string name_of(const NodeId& id) const;
  Result<Run*> start(Session& client);

  void delegate_step(Run& run, const NodeId& actor, const NodeId& target, const SlotBitmap& slots);
  void check_own_step(Run& run, const NodeId& target, const SlotBitmap& slots);
  void probe_target(Run& run, const NodeId& actor, const NodeId& target, const SlotBitmap& slots,
                    const SlotSizes& sizes);
  void probe_permission(Run& run, const NodeId& id, const std::vector<std::string>& command);
  void report_error(Run& run, const NodeId& id, const Reply& error) const;
  void report_unchecked(Run& run, const NodeId& id) const;

  // Sends `command` to the node `id`. A connection failure or a timeout is passed to `on_reply` as an error
  // reply.
  void ask(Run& run, const NodeId& id, const std::vector<std::string>& command, OnReply on_reply);
  void poll_later();
  // Delivers an error reply for each request whose connection has failed or timed out. Returns true if no
  // request is still pending.
  [[nodiscard]] static bool settle(Run& run);
  void answer(Run& run) const;

  Parts parts_;
  asio::steady_timer timer_;
  std::list<Run> runs_;
};

}  // namespace skein
