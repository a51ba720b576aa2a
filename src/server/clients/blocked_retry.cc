#include <skein/server/clients/blocked_retry.h>

namespace skein {

void BlockedRetry::resume(SuspendReason reason) {
  bool may_have_written = parts_.gate.may_write();
  parts_.room.each(reason, [&](SuspendedCall& wait) {
    reason == SuspendReason::kReadLease ? run_as_new(wait) : retry(wait, nullptr, may_have_written);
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
  if (still_blocked) return;
  may_have_written = may_have_written || parts_.gate.may_write();
  if (may_have_written) ReplyGate::note_write(client, client.session.last_command);
  parts_.gate.after_wait(client);
  client.wake();
}

void BlockedRetry::run_as_new(SuspendedCall& wait) {
  Client& client = Client::of(wait.session);
  Session& session = client.session;
  if (session.closing) return;
  const auto call = WaitingRoom::call_in(session);
  const std::vector<std::string_view> arguments(call->call.arguments.begin(), call->call.arguments.end());
  Prepared request{.arguments = arguments};
  parts_.dispatcher.prepare(request, session.db);
  parts_.dispatcher.begin_batch();
  parts_.time.refresh_if_over();
  const bool could_write = parts_.gate.may_write();
  parts_.gate.before_request(client, request);
  parts_.dispatcher.dispatch(session, request);
  if (session.suspended != nullptr) parts_.room.take_place_of(*call, *session.suspended);
  parts_.clients.count_queued(client);
  if (session.suspended == nullptr || session.suspended->reason != SuspendReason::kReadLease) {
    if (could_write) ReplyGate::note_batched_write(client, request.command);
    parts_.gate.after_delayed_request(client, request);
    client.wake();
  }
  if (has_ready_keys()) serve_ready_keys();
}

}  // namespace skein
