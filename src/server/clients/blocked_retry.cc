#include <skein/server/clients/blocked_retry.h>

namespace skein {

// The timeout of a command such as BLPOP says that its keys have stayed empty.
BlockedRetry::BlockedRetry(Parts parts) : parts_(parts) {
  parts_.room.on_key_wait_given_up([&listeners = parts_.dispatcher.listeners()](SuspendedCall& wait) {
    const std::vector<std::string_view> arguments(wait.call.arguments.begin(), wait.call.arguments.end());
    listeners.tell_revealed(wait.session, *wait.call.command, arguments);
  });
}

void BlockedRetry::resume(SuspendReason reason) {
  bool may_have_written = parts_.gate.may_write();
  parts_.room.each(reason, [&](SuspendedCall& wait) {
    parts_.time.refresh_if_over();
    retry(wait, nullptr, may_have_written);
    if (has_ready_keys()) serve_ready_keys();
  });
  if (has_ready_keys()) serve_ready_keys();
}

void BlockedRetry::serve_ready_keys() {
  // Refresh the cached time, because a key may have expired during a slow command.
  parts_.time.refresh_if_over();
  bool may_have_written = parts_.gate.may_write();
  parts_.room.keys().serve(
      [&](SuspendedCall& wait, std::string_view key) { retry(wait, &key, may_have_written); });
}

void BlockedRetry::retry(SuspendedCall& wait, const std::string_view* ready_key, bool& may_have_written) {
  Client& client = Client::of(wait.session);
  if (client.session.closing) return;
  const bool still_blocked = parts_.dispatcher.resume(client.session, ready_key) == Dispatched::kSuspended;
  parts_.clients.count_queued(client);
  parts_.gate.settle(client);
  if (still_blocked) return;
  may_have_written = may_have_written || parts_.gate.may_write();
  if (may_have_written) ReplyGate::note_write(client, client.session.last_command);
  client.wake();
}

}  // namespace skein
