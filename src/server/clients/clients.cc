#include <skein/server/clients/clients.h>

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <asio/post.hpp>

#include <skein/server/clients/client_memory.h>

namespace skein {

void Client::close(bool after_replies) { clients_.close(*this, after_replies); }

// Of a request that has come in part, what has been parsed waits as arguments and not as input.
Peer::InputFigures Client::input_figures() const {
  const std::size_t parsed = std::min(parser.missing().at, connection.input().size());
  return {connection.unread() - parsed, connection.input_memory()};
}

OwnedBytes Client::take_argument(std::string_view argument) { return connection.take(argument); }

void Client::on_output_grown(std::size_t bytes) { counted_by->on_grown(*this, bytes); }

void Client::wake() { clients_.wake(*this); }

void Client::expect_push() { clients_.expect_push(*this); }

std::optional<std::vector<std::string>> Client::take_request() {
  // Below the size from which an argument is set aside.
  constexpr RequestLimits kLimits{.max_bulk = ClientConnection::kLarge / 2};
  Arguments words;
  while (life == Life::kOpen && !session.closing) {
    const auto status = connection.input().empty()
                            ? RequestParser::Status::kNeedMore
                            : parser.parse(connection.input(), kLimits, words, connection.asides(0));
    if (status == RequestParser::Status::kError) break;
    if (status == RequestParser::Status::kNeedMore) {
      if (connection.is_read_out()) break;
      connection.set_reading(true);
      return std::vector<std::string>{};
    }
    std::vector<std::string> request(words.begin(), words.end());
    connection.consume(parser.consumed());
    if (!request.empty()) return request;
  }
  return std::nullopt;
}

Client& Clients::adopt(ByteStream stream) {
  auto client = std::make_unique<Client>(*this, net_, std::move(stream), sessions_.next_id());
  Client& adopted = *client;
  clients_.emplace(&adopted, std::move(client));
  sessions_.add(adopted.session);
  return adopted;
}

void Clients::close(Client& client, bool after_replies) {
  client.session.closing = true;
  if (client.life == Client::Life::kClosed) return;
  if (after_replies && (!client.session.output().empty() || !client.connection.confirm_sent())) {
    // The client goes once its output has left. Anything it still sends is ignored.
    client.connection.set_reading(false);
    return;
  }
  client.life = Client::Life::kClosed;
  closed_.push_back(&client);
  let_go_later();
}

void Clients::wake(Client& client) {
  client.is_woken = true;
  touch(client);
  if (net_.count_ready() < kPerIteration || client.session.is_replica())
    return net_.make_ready(client.connection);
  if (std::exchange(client.is_waking, true)) return;
  count_unsent(client);
  if (waking_.empty()) wake_more_later();
  waking_.push_back(client.session.id());
}

void Clients::wake_more_later() {
  asio::post(net_.loop(), [this] {
    for (std::size_t i = 0; i < kPerIteration && !waking_.empty(); ++i, waking_.pop_front()) {
      Session* const session = sessions_.find(waking_.front());
      if (session == nullptr) continue;
      Client::of(*session).is_waking = false;
      net_.make_ready(Client::of(*session).connection);
    }
    if (!waking_.empty()) wake_more_later();
  });
}

void Clients::let_go_later() {
  if (std::exchange(is_posted_, true)) return;
  asio::post(net_.loop(), [this] {
    is_posted_ = false;
    let_go_closed();
  });
}

void Clients::let_go_closed(std::size_t most) {
  const auto closed = std::exchange(closed_, {});
  for (Client* client : closed) {
    if (most == 0) {
      closed_.push_back(client);
      let_go_later();
      continue;
    }
    Session& session = client->session;
    if (session.suspended != nullptr && session.suspended->reason == SuspendReason::kRunsLong) {
      // The call goes on to its end, and needs its session until then.
      closed_.push_back(client);
      continue;
    }
    --most;
    if (on_closing_) on_closing_(session);
    watch_.unwatch_all(session);
    session.end_transaction();
    session.suspended.reset();
    sessions_.remove(session);
    session.output().clear();
    count_unsent(*client);
    count_queued(*client);
    client->connection.close();
  }
}

void Clients::count_unsent(Client& client) {
  // Messages are kept once for all who listen, and would be counted once for each: what could not leave is
  // left out, and so counts for maxmemory as in redis.
  const bool holds_messages = client.session.subscriptions != nullptr && !client.is_pushed;
  const std::size_t size = holds_messages ? 0 : client.session.output().memory();
  if (size == client.unsent) [[likely]]
    return;
  unsent_ += size - client.unsent;  // modulo 2^64: it may also be less
  client.unsent = size;
}

void Clients::count_queued(Client& client) {
  const Session& session = client.session;
  if (session.transaction == nullptr && session.suspended == nullptr && client.queued == 0) [[likely]]
    return;
  count_calls(client);
}

void Clients::count_calls(Client& client) {
  const Session& session = client.session;
  std::size_t size = session.transaction != nullptr ? session.transaction->memory : 0;
  if (session.suspended != nullptr) size += session.suspended->call.memory();
  queued_ += size - client.queued;  // modulo 2^64: it may also be less
  client.queued = size;
}

std::string Clients::describe(Session& session) {
  const Output& output = session.output();
  const std::size_t owed = output.has_passed_bound() ? output.passed_at() : output.size();
  return fmt::format("id={} addr={} laddr={} name={} db={} qbuf={} omem={}", session.id(), session.address,
                     session.local_address, session.name, session.db, Client::of(session).connection.unread(),
                     owed + (session.replica != nullptr ? session.replica->owed : 0));
}

}  // namespace skein
