// Shuts the node down, for the SHUTDOWN command and for signals such as SIGTERM.
//
// The Ending state machine chooses each step, and this class passes it to ShutdownHandover, ReplicaWait or
// FinalSave. The handover to a replica precedes the final save, so that clients wait only for the handover
// and the saved data matches what the replica received.
#pragma once

#include <skein/base/clock.h>

#include "shutdown_handover.h"

namespace skein {

class ClientAcceptor;
class ClientTurns;
class Turn;
class WaitingRoom;

class Shutdown {
 public:
  struct Parts {
    asio::io_context& loop;
    Log& log;
    WaitingRoom& waiting;
    ClientAcceptor& acceptor;
    ClientTurns& turns;
    Turn& turn;
    const Role& role;
    ShutdownHandover& cluster_handover;
    ShutdownHandover& sentinel_handover;
    ReplicaWait& wait;
    FinalSave& final_save;
    ShutdownState& stopping;
  };
  // `exit` is called from the event loop after the final save, and must stop that loop.
  Shutdown(Parts parts, std::function<void()> exit);

  // Starts a shutdown. Returns an error if the node tried to exit immediately and could not save.
  Result<void> begin(const ShutdownRequest& request, MonoTime now = read_boot_clock());
  // Implements SHUTDOWN ABORT. Returns false if no shutdown is in progress or it is too late to abort.
  bool abort();
  // Advances a shutdown in progress. It is called on every cron tick and when a replica acknowledges an
  // offset.
  void update();

 private:
  [[nodiscard]] ShutdownHandover& handover() const;
  // Returns an error if the request has SAFE without FORCE and this primary still owns slots.
  [[nodiscard]] Result<void> check_safe(const ShutdownRequest& request);
  [[nodiscard]] EndingFacts ending_facts() const;
  [[nodiscard]] Result<void> take_step(Ending::Step step);
  void take_step_later(Ending::Step step);
  void on_handover_done(const Result<void>& outcome);
  void end_later(const ShutdownRequest& request);
  void release_clients();
  [[nodiscard]] Result<void> end(const ShutdownRequest& request);
  void cancel(std::string_view answer);

  Parts parts_;
  ShutdownHandover* begun_handover_ = nullptr;
  std::function<void()> exit_;
  ShutdownRequest request_;
};

}  // namespace skein
