#include <skein/server/clients/waiting_calls.h>

namespace skein {

void WaitingCalls::resume(SuspendReason reason) {
  bool may_have_written = parts_.gate.may_write();
  parts_.room.each(reason, [&](SuspendedCall& wait) { run_again(wait, nullptr, may_have_written); });
  if (has_ready_keys()) serve_ready_keys();
}

void WaitingCalls::serve_ready_keys() {
  // Refresh the cached time, because a key may have expired during a slow command.
  parts_.time.begin_anew_if_over();
  bool may_have_written = parts_.gate.may_write();
  parts_.room.keys().serve(
      [&](SuspendedCall& wait, std::string_view key) { run_again(wait, &key, may_have_written); });
}

void WaitingCalls::run_again(SuspendedCall& wait, const std::string_view* ready_key, bool& may_have_written) {
  Client& client = Client::of(wait.session);
  if (client.session.closing) return;
  const bool waits_on = parts_.dispatcher.resume(client.session, ready_key) == Dispatched::kSuspended;
  parts_.clients.count_queued(client);
  if (waits_on) return;
  may_have_written = may_have_written || parts_.gate.may_write();
  if (may_have_written) ReplyGate::note_write(client, client.session.last_command);
  parts_.gate.after_wait(client);
  client.wake();
}

}  // namespace skein
