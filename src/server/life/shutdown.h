// The end of the node: SHUTDOWN, and the signals that ask for it.
//
// Ending says which step comes next; here it is done. Handing over comes before the last save: the service
// stands still for the one alone, and the data are saved as they were handed over.
#pragma once

#include <memory>

#include <asio/io_context.hpp>

#include <skein/cluster/node/effects.h>
#include <skein/sentinel/address.h>

#include "ending.h"
#include "last_replicas.h"

namespace skein {

class Config;
class Front;
class Gatekeeper;
class Keyspace;
class LastSave;
class Log;
class Replication;
class Role;
class RoleChanges;
class SentinelHandover;
class Turn;
class WriterHolds;
struct Departure;
struct ProcessFacts;

class TakeoverRequest;

class Shutdown {
 public:
  struct Parts {
    asio::io_context& loop;
    const Config& config;
    Log& log;
    const ProcessFacts& process;
    Keyspace& keyspace;
    const Role& role;
    Front& front;
    Turn& turn;
    Replication& replication;
    SentinelHandover& sentinels;
    Gatekeeper& gatekeeper;
    WriterHolds& writers;
    RoleChanges& role_changes;
    LastSave& last_save;
    Departure& departure;
  };
  explicit Shutdown(Parts parts) : parts_(parts) {}

  // An error where the node was to end at once and could not save.
  Result<void> begin(const ShutdownRequest& request);
  // False when none is under way, or it is too late.
  bool abort();
  // Time has passed, or a replica has told how far it is.
  void judge();
  void on_handover_ended(const HandoverEnded& outcome);
  void on_cluster_changed();
  // Closes everything and stops the event loop, saved or not.
  void stop_serving();

 private:
  [[nodiscard]] LastReplicas last_replicas() const;
  [[nodiscard]] EndingFacts ending_facts();
  [[nodiscard]] Result<void> take_step(Ending::Step step);
  void take_step_later(Ending::Step step);

  void hand_over();
  [[nodiscard]] bool can_ask_sentinel(const LastReplicas& replicas);
  void ask_sentinel();
  void on_sentinel_answered(const Result<sentinel::Address>& heir);
  void take_goodbye_back();
  void ask_to_take_over(const HandoverEnded::AskAsClient& whom);
  void on_handed_over();
  void on_not_handed_over(std::string_view why);
  void abandon_handover();

  void wait_for_replicas();
  void tell_lagging_replicas();
  void end_behind_writers();
  [[nodiscard]] Result<void> end(const ShutdownRequest& request);
  void call_off_ending(std::string_view answer);
  void finish();

  Parts parts_;
  bool has_said_goodbye_ = false;  // to Sentinels
  bool handover_begun_ = false;    // by the cluster member
  ReplOffset last_offset_;         // that replicas must have acknowledged
  std::shared_ptr<TakeoverRequest> takeover_request_;
};

}  // namespace skein
