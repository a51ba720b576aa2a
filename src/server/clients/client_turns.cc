#include <skein/server/clients/client_turns.h>

#include <algorithm>
#include <functional>
#include <utility>

#include <fmt/format.h>
#include <asio/post.hpp>

#include <skein/base/memory.h>

namespace skein {

namespace {

// A throttled client that reads nothing for this long counts as stalled.
constexpr milliseconds kStalledAfter{500};

// Returns whether a client's pushes may wait for a later iteration. A client that is falling behind is
// flushed at once, which slows the publishers down before they can drive it to its output buffer limit.
bool may_delay_pushes(const Client* client) {
  constexpr std::size_t kMaxDelayedBytes = 256UL * 1024;
  const Output& output = client->session.output();
  return output.size() <= kMaxDelayedBytes && (output.bound() == 0 || output.size() <= output.bound() / 16);
}

bool has_more(const Client& client) {
  return may_execute(client) && !client.turn.starved && !client.connection.input().empty();
}

}  // namespace

ClientTurns::ClientTurns(Parts parts)
    : parts_(std::move(parts)),
      net_(parts_.loop, *this),
      clients_(
          net_, parts_.sessions, parts_.watch, [this](Session& session) { forget(Client::of(session)); },
          [this](Client& client) { expect_push(client); }),
      gate_(clients_, parts_.keyspace, parts_.calls, parts_.facts, parts_.turn),
      outputs_(clients_, parts_.settings, parts_.facts, parts_.log),
      memory_(clients_, parts_.log),
      time_(parts_.turn, parts_.dispatcher),
      waiting_({.room = parts_.waiting,
                .dispatcher = parts_.dispatcher,
                .clients = clients_,
                .gate = gate_,
                .turn = parts_.turn,
                .time = time_}),
      batches_({.dispatcher = parts_.dispatcher,
                .keyspace = parts_.keyspace,
                .settings = parts_.settings,
                .facts = parts_.facts,
                .clients = clients_,
                .outputs = outputs_,
                .gate = gate_,
                .waiting = waiting_,
                .turn = parts_.turn,
                .time = time_,
                .log = parts_.log}) {}

ClientTurns::~ClientTurns() = default;

void ClientTurns::forget(Client& client) {
  // The reply of a woken client may hold the only copy of a popped element. Redis would have sent it by now.
  Output& output = client.session.output();
  if (client.is_woken && !output.empty() && !output.has_passed_bound() && !client.session.is_replica() &&
      !parts_.turn.is_held() && gate_.is_released(client))
    (void)client.connection.flush(output);
  gate_.held().forget(&client);
  memory_.forget(client);
  for (ClosingListener* const listener : closing_listeners_) listener->on_closed(client.session);
  if (client.is_pushed) std::erase(pushed_, &client);
}

void ClientTurns::serve(std::span<ClientConnection* const> ready) {
  parts_.turn.begin();
  in_turn_ = true;
  parts_.sessions.totals().begin_turn();
  for (ClientConnection* connection : ready) {
    Client& client = Client::of(*connection);
    client.turn = {.is_open = true};
    clients_.touch(client);
    client.session.last_active = parts_.facts.now.mono;
  }
  // Before what was too much has become a value, and so that nobody is shown who has gone.
  if (memory_.is_limited()) [[unlikely]] {
    limit_memory(ready);
    clients_.let_go_closed();
  }
  time_.start(parts_.facts.ticks_per_micro);
  // A client that was not reached in this turn is the first in the next.
  const std::size_t first = batches_.serve(ready);
  parts_.turn.end();
  in_turn_ = false;
  gate_.end_turn(ready);
  if (ready.size() >= ClientNet::kWorthABatch && io_threads_ == nullptr) {
    for (ClientConnection* const connection : ready) outputs_.expect_flush(Client::of(*connection));
    outputs_.send_expected();
  }
  for (std::size_t i = 0; i < ready.size(); ++i) finish(Client::of(*ready[(first + i) % ready.size()]));
  if (!pushed_.empty()) [[unlikely]]
    flush_pushes();
  if (memory_.is_limited()) [[unlikely]]
    limit_memory(ready);
}

void ClientTurns::limit_memory(std::span<ClientConnection* const> served) {
  for (ClientConnection* const connection : served) memory_.count(Client::of(*connection));
  memory_.enforce();
}

void ClientTurns::expect_push(Client& client) {
  has_new_pushes_ = true;
  if (client.is_pushed || client.life == Client::Life::kClosed) return;
  client.is_pushed = true;
  clients_.touch(client);
  // The client may have begun to listen since its last request.
  client.session.output().set_bound(outputs_.room_of(client.session).bound);
  if (!in_turn_) flush_pushes_later();
  pushed_.push_back(&client);
}

void ClientTurns::count_pushes() {
  for (Client* const client : pushed_) clients_.count_unsent(*client);
}

void ClientTurns::flush_pushes_later() {
  if (std::exchange(is_flush_posted_, true)) return;
  asio::post(net_.loop(), [this] {
    is_flush_posted_ = false;
    flush_pushes();
  });
}

void ClientTurns::flush_pushes() {
  std::size_t count = pushed_.size();
  // Delayed messages would count against maxmemory-clients.
  if (count > Clients::kPerIteration && !memory_.is_limited()) {
    auto delayed = pushed_.begin() + Clients::kPerIteration;
    if (std::exchange(has_new_pushes_, false)) {
      delayed = std::stable_partition(delayed, pushed_.end(), std::not_fn(may_delay_pushes));
      if (parts_.settings.has_memory_limit()) count_pushes();
    }
    count = static_cast<std::size_t>(delayed - pushed_.begin());
  }
  for (std::size_t i = 0; i < count; ++i) outputs_.expect_flush(*pushed_[i]);
  outputs_.send_expected();
  // No client is sent anything new during this loop, but some may be closed.
  for (std::size_t i = 0; i < count; ++i) {
    pushed_[i]->is_pushed = false;
    outputs_.flush(*pushed_[i]);
    if (memory_.is_limited()) memory_.count(*pushed_[i]);
  }
  pushed_.erase(pushed_.begin(), pushed_.begin() + static_cast<std::ptrdiff_t>(count));
  if (!pushed_.empty()) flush_pushes_later();
  memory_.enforce();
}

// The end of a client's turn: replies leave, the rest of its input is put away, the next read is armed.
void ClientTurns::finish(Client& client) {
  if (client.life == Client::Life::kClosed) return;
  client.is_woken = false;
  if (client.batch.parsed != 0)  // empty lines only
    client.connection.consume(std::exchange(client.batch.parsed, 0));
  if (!outputs_.flush(client)) return;
  if (has_more(client)) {
    client.connection.keep_waiting();
    net_.make_ready(client.connection);
    return;
  }
  // A client that has closed its side still gets the rest of its pipeline executed after a hold.
  if (client.life == Client::Life::kEnded &&
      (!client.holds.stops_commands() || client.connection.input().empty())) {
    clients_.close(client, true);
    return;
  }
  if (has_sent_too_much(client)) {
    ++query_limit_disconnections_;
    parts_.log("requests that are too long", LogLevel::kWarning,
               fmt::format("Closing client that reached max query buffer length: {}",
                           Clients::describe(client.session)));
    clients_.close(client, false);
    return;
  }
  const auto missing = client.parser.missing();
  if (!client.connection.keep_rest(missing.at, missing.size) || !keep_arguments(client)) {
    cut_for_input(client);
    return;
  }
  // Bytes that the client sends while nothing of it may be executed stay in its socket, and push back on it.
  client.connection.set_reading(may_execute(client) || (client.is_stalled && may_buffer_more(client)));
  // Unauthenticated clients stay on this thread, so that their stricter limits apply to the socket itself.
  if (io_threads_ != nullptr && !client.connection.is_remote() && !client.session.is_untrusted() &&
      !client.session.closing)
    io_threads_->offload(client.connection);
}

// One read can double the buffer, so stopping at a quarter of the limit never gets the client disconnected.
bool ClientTurns::may_buffer_more(Client& client) {
  if (client.connection.unread() < parts_.settings.client_query_buffer_limit / 4) return true;
  parts_.log(
      "clients that do not read", LogLevel::kWarning,
      fmt::format(
          "A client keeps sending requests without reading replies. No more of its requests are accepted "
          "until it reads. If it hangs, split its pipeline or raise client-query-buffer-limit: {}",
          Clients::describe(client.session)));
  return false;
}

// A queued transaction waits for EXEC as input waits for its turn, so both count.
bool ClientTurns::has_sent_too_much(Client& client) {
  const Transaction* transaction = client.session.transaction.get();
  const std::size_t queued = transaction != nullptr ? transaction->memory : 0;
  return client.connection.unread() + queued > parts_.settings.client_query_buffer_limit;
}

// Counts the parser's memory for a half-sent request. False where there would be no memory for it to double.
bool ClientTurns::keep_arguments(Client& client) {
  const std::size_t memory = client.parser.memory();
  if (memory == client.connection.owner_memory()) return true;
  client.connection.set_owner_memory(memory);
  return can_allocate(2 * memory);
}

void ClientTurns::cut_for_input(Client& client) {
  if (client.life == Client::Life::kClosed) return;
  parts_.log("no memory for requests", LogLevel::kWarning,
             fmt::format("Out of memory while reading a request. Disconnecting the client: {}",
                         Clients::describe(client.session)));
  clients_.close(client, false);
}

// Such a client's requests are carried out all the same, as by a server that stands still meanwhile.
bool ClientTurns::waits_for_node(const Client& client) {
  const SuspendedCall* const call = client.session.suspended.get();
  return client.holds.is_unconfirmed() ||
         (call != nullptr &&
          (call->reason == SuspendReason::kNoLease || call->reason == SuspendReason::kReadLease ||
           call->reason == SuspendReason::kKeysInFlight || call->reason == SuspendReason::kSlotHandover ||
           call->reason == SuspendReason::kRunsLong || call->reason == SuspendReason::kBusy ||
           call->reason == SuspendReason::kPeerHello));
}

// The requests that a client sent before it closed its side are executed and answered.
void ClientTurns::on_broken(ClientConnection& connection, bool ended) {
  Client& client = Client::of(connection);
  // The client reads on what it is owed, or waits for the node and not for a client: its end, and what else
  // it has sent, is met when it goes on, or the rest has left.
  if (ended && (client.is_throttled || client.session.closing || waits_for_node(client))) return;
  // Behind what it has sent and nobody has served lies more in its socket.
  if (ended && !connection.is_read_out() && has_more(client)) return;
  if (connection.lacks_memory()) [[unlikely]]
    return cut_for_input(client);
  if (connection.is_unwatchable()) [[unlikely]] {
    parts_.log("epoll registration failures", LogLevel::kWarning,
               fmt::format("Disconnecting a client because its socket cannot be added to "
                           "epoll. Free memory or raise fs.epoll.max_user_watches. Client: {}",
                           Clients::describe(client.session)));
  }
  if (ended && (has_more(client) || client.holds.is_waiting())) {
    client.life = Client::Life::kEnded;
  } else {
    clients_.close(client, ended);
  }
}

void ClientTurns::on_writable(ClientConnection& connection) {
  Client& client = Client::of(connection);
  const bool was_throttled = client.is_throttled;
  client.session.last_active = parts_.facts.now.mono;
  if (outputs_.flush(client) && was_throttled && !client.is_throttled) net_.make_ready(connection);
}

void ClientTurns::on_committed(Commit commit, ReplOffset committed) {
  auto released = gate_.release_now(commit, committed);
  if (released.empty()) return;
  if (released.size() > 2 * Clients::kPerIteration) [[unlikely]] {
    for (const auto& hold : std::span(released).subspan(Clients::kPerIteration)) hold.client->wake();
    released.resize(Clients::kPerIteration);
  }
  for (const auto& hold : released) outputs_.expect_flush(*hold.client);
  outputs_.send_expected();
  for (const auto& hold : released) finish(*hold.client);
}

void ClientTurns::drop_uncommitted(MonoTime since) {
  const auto expired = gate_.held().expire(Commit::kDurable, since);
  if (expired.empty()) return;
  for (const auto& hold : expired) gate_.drop(*hold.client);
  parts_.log("clients that waited for the append-only file", LogLevel::kWarning,
             fmt::format("Disconnected {} clients that timed out waiting for the AOF. Their last writes "
                         "were executed but not acknowledged, and may not be durable. Check the disk.",
                         expired.size()));
}

std::size_t ClientTurns::close_clients(bool (*is_selected)(const Session&)) {
  std::size_t closed = 0;
  clients_.each([&](Client& client) {
    if (client.session.closing || !is_selected(client.session)) return;
    client.holds.is_unconfirmed() ? gate_.drop(client) : clients_.close(client, true);
    ++closed;
  });
  return closed;
}

void ClientTurns::close_now(bool (*is_selected)(const Session&)) {
  clients_.each([&](Client& client) {
    if (!is_selected(client.session)) return;
    gate_.settle(client);
    if (client.session.is_replica() || !client.holds.is_unconfirmed()) {
      // The event loop is not running, so replies cannot wait for a replica or another lease check.
      gate_.held().forget(&client);
      outputs_.flush(client);
    }
    clients_.close(client, false);
  });
  clients_.let_go_closed(SIZE_MAX);
  if (io_threads_ != nullptr) io_threads_->publish();
}

void ClientTurns::close_all() {
  if (io_threads_ != nullptr) io_threads_->begin_shutdown();
  close_now([](const Session&) { return true; });
  if (io_threads_ != nullptr) io_threads_->stop();
}

template <typename Work>
void ClientTurns::in_own_turn(Work&& work) {
  parts_.turn.begin();
  in_turn_ = true;
  work();
  parts_.turn.end();
  in_turn_ = false;
  flush_pushes();
}

void ClientTurns::resume_later(SuspendReason reason) {
  asio::post(parts_.loop, [this, reason] { resume(reason); });
}

void ClientTurns::resume(SuspendReason reason) {
  if (parts_.turn.is_held() && reason != SuspendReason::kBusy) {
    if (postponed_.insert(reason).second) {
      parts_.turn.postpone([this, reason] {
        postponed_.erase(reason);
        resume(reason);
      });
    }
    return;
  }
  in_own_turn([&] { waiting_.resume(reason); });
}

void ClientTurns::serve_waiting() {
  if (waiting_.has_ready_keys()) in_own_turn([&] { waiting_.serve_ready_keys(); });
}

void ClientTurns::answered_late(Session& session) {
  Client& client = Client::of(session);
  client.holds.require_lease();
  gate_.settle(client);
  client.wake();
}

void ClientTurns::check_limits(MonoTime now) {
  if (memory_.is_limited()) {
    memory_.count_all();
    memory_.enforce();
  }
  constexpr seconds kReplicaHandshakeTime{5};
  const seconds idle = parts_.settings.timeout;
  constexpr std::size_t kMinVisits = 200;
  const auto elapsed = std::clamp<nanoseconds>(now - std::exchange(limits_checked_at_, now), {}, seconds{1});
  const auto share =
      static_cast<std::size_t>(elapsed * static_cast<std::int64_t>(parts_.sessions.size()) / seconds{1});
  std::size_t visits = std::max(kMinVisits, share + 1);
  for (Session* session : parts_.sessions.after(std::exchange(limits_checked_until_, 0))) {
    if (visits-- == 0) {
      limits_checked_until_ = session->id() - 1;
      break;
    }
    if (session->is_primary_link || session->is_replica())
      continue;  // their timeouts and limits are of another kind
    Client& client = Client::of(*session);
    const bool waits = session->suspended != nullptr || session->subscriptions != nullptr ||
                       session->is_monitor || client.holds.is_waiting() || client.is_waking;
    // The link of a slot migration has repl-timeout instead.
    if (session->is_over_limit() && now - session->created > kReplicaHandshakeTime) {
      clients_.close(client, false);
    } else if (idle.count() > 0 && !waits && !session->shuts(gate::kImport) &&
               now - session->last_active > idle) {
      parts_.log("idle clients", LogLevel::kVerbose, "Closing idle client");
      clients_.close(client, false);
    } else {
      outputs_.cut_if_over_limit(client);
      // A client that waits and sends on is read a little at a time: behind what it sends may come its end.
      if (session->suspended != nullptr) client.connection.set_reading(true);
      if (client.is_throttled && !client.is_stalled && !client.holds.is_held() && !session->is_untrusted() &&
          now - session->last_active >= kStalledAfter) {
        client.is_stalled = true;
        client.connection.set_reading(may_buffer_more(client));
      }
    }
  }
}

void ClientTurns::reset_statistics() {
  query_limit_disconnections_ = 0;
  outputs_.reset_statistics();
  memory_.reset_statistics();
  if (io_threads_ != nullptr) io_threads_->reset_statistics();
}

}  // namespace skein
