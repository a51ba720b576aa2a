// Carries out the plan of CLUSTER REBALANCE or CLUSTER DRAIN, by sending one command at a time to the nodes.
// Slots move in batches, called jobs. The plan is not persisted: if this node stops, the current job
// completes or fails on its own, and the operator must repeat the command.
#pragma once

#include <deque>
#include <functional>
#include <memory>

#include <asio/steady_timer.hpp>

#include <skein/cluster/node/migration/rebalance_plan.h>
#include <skein/services/slot_migration_actions.h>

#include "node_client.h"

namespace skein {

class DryRuns;
class Log;
class Role;

class Rebalancer {
 public:
  struct Parts {
    asio::io_context& loop;
    const Settings& settings;
    Log& log;
    const Role& role;
    DryRuns& dry_runs;
  };
  explicit Rebalancer(Parts parts) : parts_(parts), timer_(parts.loop) {}

  // Starts a rebalance or drain, and returns the plan as text. An empty text means that a dry run has
  // started, and the caller must block `client` until the dry run replies.
  Result<std::string> start(const RebalanceRequest& request, Session& client);
  // Stops the rebalance or drain once the slot migration in progress has finished.
  Result<void> stop();
  [[nodiscard]] RebalanceStatus status() const;

 private:
  enum class State : std::uint8_t { kNone, kRunning, kStopping, kDone, kStopped, kFailed };
  using OnReply = std::function<void(const Reply&)>;

  [[nodiscard]] bool is_active() const { return state_ == State::kRunning || state_ == State::kStopping; }
  [[nodiscard]] ClusterNode& node() const;
  [[nodiscard]] std::string name_of(const NodeId& id) const;
  [[nodiscard]] NodeId owner_of(Slot slot) const;
  [[nodiscard]] bool has_moved(const RebalancePlan::Move& move) const;

  void next_step();
  void pair_next();
  void await_pairing(MonoTime deadline);
  void start_job();
  void await_job(MonoTime ask_at);
  void on_job_state(std::string_view state, std::string_view message);
  void remove_shard();
  void forget_next();
  [[nodiscard]] std::string describe_departed_replicas() const;

  // Sends a command to another node. A failed connection or a timeout arrives as an error reply.
  void ask(const NodeId& id, const std::vector<std::string>& command, OnReply on_reply);
  void answer(const Reply& reply);
  void after(nanoseconds delay, std::function<void()> action);
  void finish(State state, std::string message);

  Parts parts_;
  asio::steady_timer timer_;
  std::uint64_t timer_generation_ = 0;
  State state_ = State::kNone;
  std::string message_;
  std::string job_wait_;  // Why the current slot migration is waiting, or empty if it is not.
  bool is_drain_ = false;
  std::deque<RebalancePlan::Pairing> pairings_;
  std::deque<RebalancePlan::Move> jobs_;
  // The owner that each slot should have after the migrations completed so far, indexed by slot.
  std::vector<NodeId> expected_owners_;
  std::size_t slots_moved_ = 0;
  std::size_t slots_total_ = 0;
  MonoTime moves_began_at_{};
  MonoTime last_move_at_{};
  MonoTime job_ended_at_{};  // When the source node first reported that the current slot migration had ended.
  int pairing_retries_ = 0;
  // The CLUSTER FORGET commands still to send, as pairs of the recipient and the node to forget.
  std::deque<std::pair<NodeId, NodeId>> removals_;
  std::string failed_removals_;
  std::string removed_names_;
  std::vector<NodeId> first_replicas_;  // This node's replicas when the run started.

  std::unique_ptr<NodeClient> client_;
  NodeId client_node_;
  OnReply on_reply_;
};

}  // namespace skein
