#include <skein/server/clients/gates/gatekeeper.h>

#include <algorithm>

#include <skein/base/clock.h>
#include <skein/server/clients/client_turns.h>

namespace skein {

void Gatekeeper::set(GateCause cause, bool on) {
  parts_.gates.set(cause, on);
  parts_.on_changed();
}

void Gatekeeper::set_resigned(bool on) {
  is_resigned_ = on;
  parts_.on_changed();
}

void Gatekeeper::pause_writes(GateCause cause, bool on) {
  if (cause == GateCause::kManualFailover) failover_timer_.cancel();
  if (parts_.gates.holds(cause) == on) return;
  if (on) parts_.before_write_pause();
  set(cause, on);
  if (!on) parts_.turns.resume_later(SuspendReason::kPaused);
}

void Gatekeeper::pause_for_manual_failover(MonoTime until) {
  pause_writes(GateCause::kManualFailover, true);
  failover_timer_.expires_after(std::max(until - read_boot_clock(), nanoseconds{0}));
  failover_timer_.async_wait([this](const asio::error_code& cancelled) {
    if (!cancelled) pause_writes(GateCause::kManualFailover, false);
  });
}

void Gatekeeper::pause_clients(PauseKind kind, MonoTime until) {
  const bool on = kind != PauseKind::kNone;
  // A second CLIENT PAUSE never shortens the current pause, and never relaxes it from ALL to WRITE.
  const bool all = on && (kind == PauseKind::kAll || parts_.gates.holds(GateCause::kAllPaused));
  parts_.facts.pause_until = on ? std::max(parts_.facts.pause_until, until) : MonoTime{};
  parts_.gates.set(GateCause::kAllPaused, all);
  set(GateCause::kWritesPaused, on && !all);
  client_pause_timer_.cancel();
  if (!on) return parts_.turns.resume_later(SuspendReason::kPaused);
  client_pause_timer_.expires_after(parts_.facts.pause_until - read_boot_clock());
  client_pause_timer_.async_wait([this](const asio::error_code& cancelled) {
    if (!cancelled) pause_clients(PauseKind::kNone, {});
  });
}

void Gatekeeper::close_session(Session& session, bool after_replies) { session.peer()->close(after_replies); }

}  // namespace skein
