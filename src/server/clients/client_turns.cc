#include <skein/server/clients/client_turns.h>

#include <utility>

#include <fmt/format.h>
#include <asio/post.hpp>

#include <skein/base/memory.h>

namespace skein {

namespace {
// A turn executes this long before replies leave and everybody else gets their turn.
constexpr double kTurnMicros = 1000;
// After a batch that has sent so many bytes the next client is served. Megabytes in a row into one socket
// fight with its reader for the socket's lock, which costs a sixth more processor time.
constexpr std::uint64_t kSentInARow = 256 * 1024;
}  // namespace

ClientTurns::ClientTurns(Parts parts, Hooks hooks)
    : parts_(parts),
      hooks_(std::move(hooks)),
      net_(parts.loop, *this),
      clients_(
          net_, parts.sessions, parts.watch,
          [this](Session& session) {
            gate_.forget(Client::of(session));
            memory_.forget(Client::of(session));
            if (hooks_.on_closing) hooks_.on_closing(session);
            if (Client::of(session).is_pushed) std::erase(pushed_, &Client::of(session));
          },
          [this](Client& client) { expect_push(client); }),
      gate_(clients_),
      outputs_(clients_, parts.settings, parts.facts, hooks_.log, hooks_.flush_replica),
      memory_(clients_, hooks_.log),
      batch_(parts.keyspace, parts.facts) {}

ClientTurns::~ClientTurns() = default;

bool ClientTurns::may_execute(const Client& client) const {
  const Session& session = client.session;
  return !session.closing && session.suspended == nullptr && !client.is_throttled &&
         (client.held_for & (ReplyGate::kLease | ReplyGate::kFile)) == 0 &&
         !session.output().has_passed_bound();
}

bool ClientTurns::has_more(const Client& client) const {
  return may_execute(client) && !client.turn.starved && !client.connection.input().empty();
}

void ClientTurns::serve(std::span<ClientConnection* const> ready) {
  hooks_.begin_turn();
  in_turn_ = true;
  bool was_answered_late = false;  // behind the end of its turn, by which the lease is judged
  for (ClientConnection* connection : ready) {
    Client& client = Client::of(*connection);
    was_answered_late = was_answered_late || (client.held_for & ReplyGate::kTurn) != 0;
    client.turn = {};
    client.session.last_active = parts_.facts.now.mono;
  }
  // Before what was too much has become a value, and so that nobody is shown who has gone.
  if (memory_.is_limited()) [[unlikely]] {
    limit_memory(ready);
    clients_.let_go_closed();
  }
  turn_ends_ = read_ticks() + static_cast<Ticks>(parts_.facts.ticks_per_micro * kTurnMicros);
  // Whoever was not reached in this turn is the first in the next.
  const std::size_t first = serve_batches(ready);
  hooks_.end_turn();
  in_turn_ = false;
  const bool has_written = gate_.take_wrote() || was_answered_late;
  const bool may_acknowledge = !has_written || hooks_.may_acknowledge();
  for (ClientConnection* const connection : ready) {
    judge_replies(Client::of(*connection), may_acknowledge);
    outputs_.expect_flush(Client::of(*connection));
  }
  outputs_.send_expected();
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
  if (client.is_pushed || client.life == Client::Life::kClosed) return;
  client.is_pushed = true;
  // It may have begun to listen since its last request.
  client.session.output().set_bound(outputs_.room_of(client.session).bound);
  if (pushed_.empty() && !in_turn_) asio::post(net_.loop(), [this] { flush_pushes(); });
  pushed_.push_back(&client);
}

void ClientTurns::count_pushes() {
  for (Client* const client : pushed_) clients_.count_unsent(*client);
}

void ClientTurns::flush_pushes() {
  for (Client* const client : pushed_) outputs_.expect_flush(*client);
  outputs_.send_expected();
  // Nobody is sent anything new meanwhile, but clients are closed.
  for (std::size_t i = 0; i < pushed_.size(); ++i) {
    pushed_[i]->is_pushed = false;
    outputs_.flush(*pushed_[i]);
    if (memory_.is_limited()) memory_.count(*pushed_[i]);
  }
  pushed_.clear();
  memory_.enforce();
}

std::size_t ClientTurns::serve_batches(std::span<ClientConnection* const> ready) {
  // Each round fills batches from one client after the other. A client comes round again when it stopped at a
  // request that must run before more is parsed, or has been sent its share.
  bool again = true;
  while (again) {
    again = false;
    for (std::size_t i = 0; i < ready.size(); ++i) {
      Client& client = Client::of(*ready[i]);
      while (gather(client)) {
        if (!batch_.is_full()) {
          again = true;
          break;
        }
        const std::uint64_t sent_before = net_.bytes_out;
        run_batch();
        if (parts_.dispatcher.ticks() >= turn_ends_) return i + 1;
        if (net_.bytes_out - sent_before >= kSentInARow) {
          again = true;
          break;
        }
      }
    }
    if (!batch_.empty()) run_batch();
    if (again && parts_.dispatcher.ticks() >= turn_ends_) return 0;
  }
  return 0;
}

// Parses requests of a client into the batch. True while there may be more to take from it
// once the batch has run.
bool ClientTurns::gather(Client& client) {
  Session& session = client.session;
  if (!may_execute(client)) return false;
  const bool unauthenticated = !session.authenticated();
  const OutputRoom room = outputs_.room_of(session);
  session.output().set_bound(room.bound);
  if (session.output().size() >= room.take_below && !client.connection.waits_to_send()) return false;
  const RequestLimits limits{.max_bulk = parts_.settings.proto_max_bulk_len,
                             .unauthenticated = unauthenticated};
  const std::string_view whole = client.connection.input();
  // A request is parsed on where it stopped, and not before the large argument it stopped at is whole.
  if (client.connection.awaits_large() && client.parser.in_request()) {
    client.turn.starved = true;
    return false;
  }
  while (!batch_.is_full()) {
    const std::string_view input = whole.substr(client.batch.parsed);
    if (input.empty()) {
      return false;
    }
    const std::size_t first = batch_.arguments().size();
    const SetAsides asides = client.connection.asides(client.batch.parsed);
    switch (client.parser.parse(input, limits, batch_.arguments(), asides)) {
      case RequestParser::Status::kNeedMore: client.turn.starved = true; return false;
      case RequestParser::Status::kNothing: client.batch.parsed += client.parser.consumed(); continue;
      case RequestParser::Status::kError:
        // What came before is executed first.
        if (has_items(client)) return true;
        refuse_input(client);
        return false;
      case RequestParser::Status::kRequest: break;
    }
    client.batch.parsed += client.parser.consumed();
    Prepared& request = batch_.add(session, first, client.batch.parsed).request;
    request.may_be_large = !asides.list.empty();
    parts_.dispatcher.prepare(request, session.db);
    const Command* command = request.command;
    if (unauthenticated || client.parser.was_inline() || command == nullptr || command->changes_connection)
      return true;
  }
  return true;
}

bool ClientTurns::has_items(Client& client) const {
  return !batch_.empty() && batch_.back().session == &client.session;
}

// What it sent is no request, and so nobody knows where the next begins.
void ClientTurns::refuse_input(Client& client) {
  Session& session = client.session;
  session.begin_reply();  // CLIENT REPLY SKIP holds for it, too
  session.writer().error(client.parser.error());
  hooks_.log("protocol errors", LogLevel::kVerbose,
             fmt::format("{} from client: {}", client.parser.error().substr(4), Clients::describe(session)));
  clients_.close(client, true);
}

// Inline: once for each request.
[[gnu::always_inline]] inline void ClientTurns::run(RequestBatch::Item& item, std::size_t index) {
  Client& client = Client::of(*item.session);
  // What waited may have been served in between: what came behind it still comes after what was left out.
  if (client.batch.left_out || !may_execute(client)) {
    client.batch.left_out = true;
    if (client.session.output().has_loans()) outputs_.flush_early(client, false);
    return;
  }
  Output& output = client.session.output();
  const Command* command = item.request.command;
  client.turn.only_read = client.turn.only_read && command != nullptr && command->is(flag::kReadOnly) &&
                          !command->traits.keeps_notes;
  // The calls of a transaction are gone once it has run.
  if (guard_ != nullptr && command != nullptr && command->traits.executes) [[unlikely]]
    note_unsafe(client, item.request);
  output.set_lending(client.turn.only_read);
  parts_.dispatcher.dispatch(client.session, item.request);
  output.set_lending(false);
  client.batch.executed = item.end;
  if (parts_.waiting.keys().has_ready()) [[unlikely]] {
    // Serving may begin a new turn, in which what was lent expires or is evicted.
    if (output.has_loans()) output.settle_loans();
    serve_key_waits();
  }
  if (guard_ != nullptr) [[unlikely]]
    note_unsafe(client, item.request);
  if ((output.size() < ClientOutputs::kLarge && !output.has_loans()) || !client.turn.only_read) [[likely]]
    return;
  // It leaves when the disk has what it shows; by then what was lent for it may be another value's.
  if (client.turn.shows_unsafe) {
    if (output.has_loans()) output.settle_loans();
    return;
  }
  const bool is_last = index + 1 == batch_.size() || batch_[index + 1].session != &client.session;
  // More calls of one command that only reads change no value that was lent, as more keys of one MGET do not.
  if (!is_last && output.has_loans() && batch_[index + 1].request.command == command) return;
  outputs_.flush_early(client, is_last && client.batch.parsed == client.connection.input().size());
}

void ClientTurns::note_unsafe(Client& client, const Prepared& request) const {
  client.turn.shows_unsafe = client.turn.shows_unsafe || guard_->shows_unsafe(client.session, &request);
}

void ClientTurns::run_batch() {
  if (hooks_.begin_batch) hooks_.begin_batch();
  batch_.start();
  parts_.dispatcher.begin_batch();
  // The process was stopped, or something took its time: what held when the turn began may not hold now.
  if (parts_.dispatcher.ticks() >= turn_ends_) [[unlikely]]
    hooks_.begin_turn();
  const bool could_write = may_write();
  for (std::size_t i = 0; i < batch_.size(); ++i) {
    batch_.fetch_ahead(i);
    run(batch_[i], i);
  }
  batch_.finish();
  // A call in it may have had the lease judged again, and what was written before that must not be forgotten.
  finish_batch(could_write || may_write());
}

// Without the lease nothing is written.
bool ClientTurns::may_write() const {
  return parts_.facts.served_slots != nullptr && (parts_.facts.gates & gate::kLease) == 0;
}

// A write of a cluster's node, executed or refused: what only reads is never kept from its reply.
void ClientTurns::note_write(Client& client, const Command* command) {
  if (command != nullptr && (command->gates & gate::kLease) != 0) gate_.on_write(client);
}

void ClientTurns::finish_batch(bool may_have_written) {
  for (const RequestBatch::Item& item : batch_) {
    Client& client = Client::of(*item.session);
    if (may_have_written) note_write(client, item.request.command);
    if (parts_.settings.maxmemory != 0) [[unlikely]]
      clients_.count_unsent(client);
    clients_.count_queued(client);
    if (client.batch.parsed == 0) continue;  // an earlier item of the same client has done it
    if (client.batch.left_out) {
      // The parser is ahead of what has run: what was left out is parsed again when its time comes.
      client.connection.consume(client.batch.executed);
      client.parser.start_over();
      client.turn.starved = false;
    } else {
      client.connection.consume(client.batch.parsed);
    }
    client.batch = {};
  }
  batch_.clear();
}

// Whether what its turn was answered may leave now.
void ClientTurns::judge_replies(Client& client, bool may_acknowledge) {
  if (client.life == Client::Life::kClosed) return;
  gate_.end_turn(client, may_acknowledge);
  if (guard_ != nullptr && (client.turn.shows_unsafe || guard_->shows_unsafe(client.session, nullptr)))
      [[unlikely]]
    gate_.hold_for_file(client, guard_->end_of_stream(), parts_.facts.now.mono);
}

// The end of a client's turn: replies leave, the rest of its input is put away, the next read is armed.
void ClientTurns::finish(Client& client) {
  if (client.life == Client::Life::kClosed) return;
  if (client.batch.parsed != 0)  // empty lines only
    client.connection.consume(std::exchange(client.batch.parsed, 0));
  if (!outputs_.flush(client)) return;
  if (has_more(client)) {
    client.connection.keep_waiting();
    net_.make_ready(client.connection);
    return;
  }
  if (client.life == Client::Life::kEnded) {
    clients_.close(client, true);
    return;
  }
  if (has_sent_too_much(client)) {
    ++query_limit_disconnections_;
    hooks_.log("requests that are too long", LogLevel::kWarning,
               fmt::format("Closing client that reached max query buffer length: {}",
                           Clients::describe(client.session)));
    clients_.close(client, false);
    return;
  }
  const auto missing = client.parser.missing();
  if (!client.connection.settle(missing.at, missing.size) || !keep_arguments(client)) {
    cut_for_input(client);
    return;
  }
  // What it sends while nothing of it may be executed stays in its socket, and pushes back on it.
  client.connection.set_reading(may_execute(client));
}

// What it has queued waits for EXEC, as what it has sent for its turn.
bool ClientTurns::has_sent_too_much(Client& client) {
  const Transaction* transaction = client.session.transaction.get();
  const std::size_t queued = transaction != nullptr ? transaction->memory : 0;
  return client.connection.unread() + queued > parts_.settings.client_query_buffer_limit;
}

// What the parser remembers of a half-sent request. False where there would be no memory for it to double.
bool ClientTurns::keep_arguments(Client& client) {
  const std::size_t memory = client.parser.memory();
  if (memory == client.connection.owner_memory()) return true;
  client.connection.set_owner_memory(memory);
  return can_allocate(2 * memory);
}

void ClientTurns::cut_for_input(Client& client) {
  if (client.life == Client::Life::kClosed) return;
  hooks_.log("no memory for requests", LogLevel::kWarning,
             fmt::format("No memory for what a client sends, closing it: {}",
                         Clients::describe(client.session)));
  clients_.close(client, false);
}

// What it has sent is carried out all the same, as by a server that stands still meanwhile.
bool ClientTurns::waits_for_node(const Client& client) {
  const SuspendedCall* const call = client.session.suspended.get();
  return (client.held_for & (ReplyGate::kLease | ReplyGate::kFile)) != 0 ||
         (call != nullptr &&
          (call->reason == SuspendReason::kNoLease || call->reason == SuspendReason::kKeysInFlight));
}

// What a client sent before it closed its side is executed and answered.
void ClientTurns::on_broken(ClientConnection& connection, bool ended) {
  Client& client = Client::of(connection);
  // It reads on what it is owed, or waits for the node and not for a client: its end, and what else it has
  // sent, is met when it goes on, or the rest has left.
  if (ended && (client.is_throttled || client.session.closing || waits_for_node(client))) return;
  // Behind what it has sent and nobody has served lies more in its socket.
  if (ended && !connection.is_read_out() && has_more(client)) return;
  if (connection.lacks_memory()) [[unlikely]]
    return cut_for_input(client);
  if (connection.is_unwatchable()) [[unlikely]] {
    hooks_.log(
        "sockets that are not watched", LogLevel::kWarning,
        fmt::format("The system watches no more sockets (it lacks memory, or fs.epoll.max_user_watches is "
                    "reached), closing a client: {}",
                    Clients::describe(client.session)));
  }
  if (ended && (has_more(client) || (client.held_for & (ReplyGate::kReplica | ReplyGate::kFile)) != 0)) {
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

void ClientTurns::on_file_safe(ReplOffset safe) {
  const auto released = gate_.release_from_file(safe);
  if (released.empty()) return;
  const bool may_acknowledge = hooks_.may_acknowledge();
  for (Client* const client : released) {
    if (client->life == Client::Life::kClosed) continue;
    // It was fresh when they wrote. Where it is not any more they wait for the next one.
    if (!may_acknowledge) gate_.on_write(*client);
    client->turn = {};
    judge_replies(*client, may_acknowledge);
    outputs_.expect_flush(*client);
  }
  outputs_.send_expected();
  for (Client* const client : released) finish(*client);
}

void ClientTurns::drop_waiting_for_file(MonoTime since) {
  const std::size_t dropped = gate_.drop_waiting_for_file(since);
  if (dropped == 0) return;
  hooks_.log(
      "clients that waited for the append-only file", LogLevel::kWarning,
      fmt::format("Closed {} clients that waited for the append-only file: whether their last writes stand "
                  "is open.",
                  dropped));
}

void ClientTurns::close_all() {
  clients_.each([this](Client& client) {
    if (client.session.is_replica() || (client.held_for & (ReplyGate::kLease | ReplyGate::kFile)) == 0) {
      // There is no turn any more in which they could be judged.
      client.held_for = 0;
      outputs_.flush(client);
    }
    clients_.close(client, false);
  });
  clients_.let_go_closed();
}

void ClientTurns::resume(SuspendReason reason) {
  hooks_.begin_turn();
  in_turn_ = true;
  bool may_have_written = may_write();
  parts_.waiting.each(reason, [&](SuspendedCall& wait) { run_again(wait, nullptr, may_have_written); });
  if (parts_.waiting.keys().has_ready()) serve_key_waits();
  hooks_.end_turn();
  in_turn_ = false;
  flush_pushes();
}

void ClientTurns::serve_waiting() {
  if (!parts_.waiting.keys().has_ready()) return;
  hooks_.begin_turn();
  in_turn_ = true;
  serve_key_waits();
  hooks_.end_turn();
  in_turn_ = false;
  flush_pushes();
}

void ClientTurns::run_again(SuspendedCall& wait, const std::string_view* ready_key, bool& may_have_written) {
  Client& client = Client::of(wait.session);
  if (client.session.closing) return;
  const bool waits_on = parts_.dispatcher.resume(client.session, ready_key) == Dispatched::kSuspended;
  clients_.count_queued(client);
  if (waits_on) return;
  may_have_written = may_have_written || may_write();
  if (may_have_written) note_write(client, client.session.last_command);
  // What has woken it is mostly a change of this very turn.
  if (guard_ != nullptr && guard_->is_behind()) [[unlikely]]
    gate_.hold_for_file(client, guard_->end_of_stream(), parts_.facts.now.mono);
  client.wake();
}

void ClientTurns::serve_key_waits() {
  // What has taken long may have let the key's time run out.
  if (parts_.dispatcher.ticks() >= turn_ends_) [[unlikely]]
    hooks_.begin_turn();
  bool may_have_written = may_write();
  parts_.waiting.keys().serve(
      [&](SuspendedCall& wait, std::string_view key) { run_again(wait, &key, may_have_written); });
}

void ClientTurns::answered_late(Session& session) {
  Client& client = Client::of(session);
  gate_.on_write(client);
  client.wake();
}

void ClientTurns::check_limits(MonoTime now) {
  if (memory_.is_limited()) {
    memory_.count_all();
    memory_.enforce();
  }
  const seconds idle = parts_.settings.timeout;
  for (Session* session : parts_.sessions.all()) {
    if (session->is_primary_link || session->is_replica())
      continue;  // their timeouts and limits are of another kind
    Client& client = Client::of(*session);
    const bool waits =
        session->suspended != nullptr || session->subscriptions != nullptr || session->is_monitor;
    if (idle.count() > 0 && !waits && now - session->last_active > idle) {
      hooks_.log("idle clients", LogLevel::kVerbose, "Closing idle client");
      clients_.close(client, false);
    } else {
      outputs_.cut_if_over_limit(client);
      // Whoever waits and sends on is read a little at a time: behind what it sends may come its end.
      if (session->suspended != nullptr) client.connection.set_reading(true);
    }
  }
}

void ClientTurns::reset_statistics() {
  query_limit_disconnections_ = 0;
  outputs_.reset_statistics();
  memory_.reset_statistics();
}

}  // namespace skein
