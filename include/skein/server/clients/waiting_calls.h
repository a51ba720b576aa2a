// Runs suspended calls again, when their wait is over or one of their keys has changed. Inside a turn.
#pragma once

#include <skein/command/waiting_room.h>
#include <skein/server/clients/reply_gate.h>
#include <skein/server/clients/turn_time.h>

namespace skein {

class WaitingCalls {
 public:
  struct Parts {
    WaitingRoom& room;
    Dispatcher& dispatcher;
    Clients& clients;
    ReplyGate& gate;
    const Turn& turn;
    TurnTime& time;
  };
  explicit WaitingCalls(Parts parts) : parts_(parts) {}

  void resume(SuspendReason reason);
  [[nodiscard]] bool has_ready_keys() const {
    return parts_.room.keys().has_ready() && !parts_.turn.is_held();
  }
  void serve_ready_keys();

 private:
  // Once a write was possible `may_have_written` stays true.
  void run_again(SuspendedCall& wait, const std::string_view* ready_key, bool& may_have_written);

  Parts parts_;
};

}  // namespace skein
