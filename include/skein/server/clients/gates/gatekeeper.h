// Pauses and resumes clients. It also sets each other GateCause (a reason to refuse or block commands) that
// has side effects, such as stopping expiry. server/adapters/gate_causes.cc applies those side effects, and
// sets the causes that depend on several components.
#pragma once

#include <functional>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

#include <skein/server/clients/gates/gate_mask.h>
#include <skein/services/client_actions.h>

namespace skein {

class ClientTurns;

class Gatekeeper final : public ClientActions {
 public:
  struct Parts {
    asio::io_context& loop;
    NodeFacts& facts;
    GateMask& gates;
    ClientTurns& turns;
    // Called just before `pause_writes` starts a pause. The callback must add the pending deletions of
    // expired keys to the replication stream.
    std::function<void()> before_write_pause;
    std::function<void()> on_changed;
  };
  explicit Gatekeeper(Parts parts) : parts_(std::move(parts)) {}

  // Sets or clears `cause`, and updates the state that depends on it.
  void set(GateCause cause, bool on);
  // Starts or stops refusing writes on a primary that has asked a Sentinel to replace it.
  void set_resigned(bool on);
  [[nodiscard]] bool is_resigned() const { return is_resigned_; }
  // Pauses or resumes writes for `cause`, which is kFailover, kManualFailover, kShutdown or kSlotHandover. No
  // key changes or expires during a pause. Unless the cause is kSlotHandover, nothing is added to the
  // replication stream either.
  void pause_writes(GateCause cause, bool on);
  // Pauses writes for a manual failover. The pause ends at `until` unless the cluster code ends it earlier.
  void pause_for_manual_failover(MonoTime until);
  void pause_clients(PauseKind kind, MonoTime until) override;
  void close_session(Session& session, bool after_replies) override;

 private:
  Parts parts_;
  asio::steady_timer client_pause_timer_{parts_.loop};
  asio::steady_timer failover_timer_{parts_.loop};
  bool is_resigned_ = false;
};

}  // namespace skein
