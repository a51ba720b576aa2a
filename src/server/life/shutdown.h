// Shuts the node down, for the SHUTDOWN command and for signals such as SIGTERM.
//
// The Ending state machine chooses each step, and this class executes it. The handover to a replica precedes
// the final save, so that clients wait only for the handover and the saved data matches what the replica
// received.
#pragma once

#include <memory>

#include <asio/io_context.hpp>

#include <skein/cluster/node/types/effects.h>
#include <skein/sentinel/address.h>

#include "ending.h"
#include "shutdown_replicas.h"

namespace skein {

class Channels;
class ClientTurns;
class Config;
class ClientAcceptor;
class Gatekeeper;
class Keyspace;
class FinalSave;
class Log;
class Replication;
class Role;
class RoleChanges;
class SentinelHandover;
class Turn;
class WaitingRoom;
struct ShutdownState;
struct NodeFacts;
struct ProcessInfo;

class TakeoverRequest;

class Shutdown {
 public:
  struct Parts {
    asio::io_context& loop;
    const Config& config;
    Log& log;
    const ProcessInfo& process;
    Keyspace& keyspace;
    const Role& role;
    ClientAcceptor& acceptor;
    Channels& channels;
    WaitingRoom& waiting;
    const NodeFacts& facts;
    ClientTurns& turns;
    Turn& turn;
    Replication& replication;
    SentinelHandover& sentinels;
    Gatekeeper& gatekeeper;
    RoleChanges& role_changes;
    FinalSave& final_save;
    ShutdownState& stopping;
  };
  explicit Shutdown(Parts parts) : parts_(parts) {}

  // Starts a shutdown. Returns an error if the node tried to exit immediately and could not save.
  Result<void> begin(const ShutdownRequest& request);
  // Implements SHUTDOWN ABORT. Returns false if no shutdown is in progress or it is too late to abort.
  bool abort();
  // Advances a shutdown in progress. It is called on every cron tick and when a replica acknowledges an
  // offset.
  void update();
  void on_handover_ended(const HandoverEnded& outcome);
  void on_cluster_changed();
  // Closes all ports and connections and stops the event loop, without saving.
  void stop_serving();

 private:
  // Returns an error if SAFE forbids the shutdown now.
  [[nodiscard]] Result<void> check_safe(const ShutdownRequest& request);
  [[nodiscard]] ShutdownReplicas shutdown_replicas() const;
  [[nodiscard]] EndingFacts ending_facts();
  [[nodiscard]] Result<void> take_step(Ending::Step step);
  void take_step_later(Ending::Step step);

  void hand_over();
  [[nodiscard]] bool can_ask_sentinel(const ShutdownReplicas& replicas);
  void ask_sentinel();
  void on_sentinel_answered(const Result<sentinel::Address>& promoted);
  void retract_announcement();
  void ask_to_take_over(const HandoverEnded::AskAsClient& target);
  void on_handed_over();
  void on_not_handed_over(std::string_view why);
  void abandon_handover();

  void wait_for_replicas();
  void update_replacement_wait();
  void log_lagging_replicas();
  void exit_after_writers();
  [[nodiscard]] Result<void> end(const ShutdownRequest& request);
  void cancel(std::string_view answer);
  void finish();

  Parts parts_;
  bool is_announced_ = false;    // The shutdown has been announced to the Sentinels.
  bool handover_begun_ = false;  // The cluster code has been asked to start the handover.
  bool is_failover_requested_ = false;
  bool awaits_replacement_ = false;  // The shard has lost its replicas, and no new one has connected yet.
  ReplOffset last_offset_;           // Replicas must acknowledge this offset to be in sync.
  std::shared_ptr<TakeoverRequest> takeover_request_;
};

}  // namespace skein
