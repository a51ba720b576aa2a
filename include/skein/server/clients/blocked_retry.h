// Retries blocked commands when the reason for blocking ends or one of their keys changes. The caller must
// call these functions between Turn::begin and Turn::end.
#pragma once

#include <skein/server/clients/gates/reply_gate.h>
#include <skein/server/clients/time_budget.h>
#include <skein/session/waiting_room.h>

namespace skein {

class BlockedRetry {
 public:
  struct Parts {
    WaitingRoom& room;
    Dispatcher& dispatcher;
    Clients& clients;
    ReplyGate& gate;
    const Turn& turn;
    TimeBudget& time;
  };
  explicit BlockedRetry(Parts parts);

  void resume(SuspendReason reason);
  [[nodiscard]] bool has_ready_keys() const {
    return parts_.room.keys().has_ready() && !parts_.turn.is_held();
  }
  void serve_ready_keys();

 private:
  // Retries one blocked command. If the command completes while the write lease allows writes,
  // `may_have_written` is set to true. Otherwise the flag is left unchanged.
  void retry(SuspendedCall& wait, const std::string_view* ready_key, bool& may_have_written);

  Parts parts_;
};

}  // namespace skein
