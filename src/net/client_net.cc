#include <skein/net/client_net.h>

#include <algorithm>
#include <array>
#include <utility>

#include <asio/post.hpp>

#include <skein/base/assert.h>

#include "loop_front.h"
#include "socket_batch.h"

namespace skein {

// Joins the clients' readiness set with the loop.
class ClientNet::Front final : public LoopFront::Owner {
 public:
  explicit Front(ClientNet& net) : net_(net), front_(LoopFront::of(net.loop_)) { front_.serve(this); }
  Front(const Front&) = delete;
  Front& operator=(const Front&) = delete;
  ~Front() { front_.serve(nullptr); }
  LoopFront* operator->() { return &front_; }
  [[nodiscard]] bool wants_turn() const override {
    return !net_.listed_.empty() || !net_.hidden_.empty() || !net_.unwatchable_.empty();
  }
  void turn(std::span<const epoll_event> events) override { net_.turn(events); }

 private:
  ClientNet& net_;
  LoopFront& front_;
};

ClientNet::ClientNet(asio::io_context& loop, ClientHandler& handler)
    : loop_(loop), handler_(handler), work_(loop.get_executor()), front_(std::make_unique<Front>(*this)) {}

ClientNet::~ClientNet() = default;

SocketBatch* ClientNet::batch_for(std::size_t sockets) {
  if (sockets < kWorthABatch) return nullptr;
  if (turns_alone_ > 0) [[unlikely]] {
    --turns_alone_;
    return nullptr;
  }
  if (batch_ == nullptr) {
    batch_ = SocketBatch::make();
    if (batch_ == nullptr) give_up_batches(patience_);
  }
  return batch_.get();
}

// Descriptors or memory may be short for a while; mostly the system forbids it, and will go on doing so.
void ClientNet::give_up_batches(std::uint64_t turns) {
  batch_.reset();
  turns_alone_ = turns;
  patience_ = std::min(patience_ * 16, std::uint64_t{1} << 32);
}

// Bytes received here are not received again on the path that each socket goes alone (collect_input), on
// which its end and errors are met.
void ClientNet::receive_together(std::span<const epoll_event> events) {
  SocketBatch* const batch = batch_for(events.size());
  if (batch == nullptr) return;
  std::array<SocketBatch::Part, SocketBatch::kMost> parts;
  std::array<ClientConnection*, SocketBatch::kMost> connections;
  for (std::size_t next = 0; next < events.size();) {
    std::size_t count = 0;
    for (; next < events.size() && count < parts.size(); ++next) {
      auto& connection = *static_cast<ClientConnection*>(events[next].data.ptr);
      if (events[next].events != EPOLLIN || !connection.is_open() || !connection.may_be_read_together())
        continue;
      connections[count] = &connection;
      parts[count] = SocketBatch::part_of(connection.stream_, batch->room(count), SocketBatch::kRoom);
      ++count;
    }
    if (count < kWorthABatch) return;
    const bool may_go_on = batch->receive({parts.data(), count});
    for (std::size_t i = 0; i < count; ++i) {
      if (parts[i].done <= 0) continue;
      const auto size = static_cast<std::size_t>(parts[i].done);
      ++reads;
      bytes_in += size;
      connections[i]->adopt_received({parts[i].data, size}, size == SocketBatch::kRoom);
      if (!connections[i]->listed_) ready_.push_back(connections[i]);
      connections[i]->listed_ = true;
    }
    if (!may_go_on) return give_up_batches(patience_);
  }
}

void ClientNet::send_together(std::span<const Owed> owed) {
  SocketBatch* const batch = batch_for(owed.size());
  if (batch == nullptr) return;
  std::array<SocketBatch::Part, SocketBatch::kMost> parts;
  while (owed.size() >= kWorthABatch) {
    const std::span<const Owed> now = owed.first(std::min(owed.size(), parts.size()));
    owed = owed.subspan(now.size());
    for (std::size_t i = 0; i < now.size(); ++i) {
      now[i].output->for_each_piece(1, [&](std::string_view piece) {
        parts[i] =
            SocketBatch::part_of(now[i].connection->stream_, const_cast<char*>(piece.data()), piece.size());
      });
    }
    const bool may_go_on = batch->send({parts.data(), now.size()});
    for (std::size_t i = 0; i < now.size(); ++i) {
      if (parts[i].done <= 0) continue;
      ++writes;
      bytes_out += static_cast<std::size_t>(parts[i].done);
      now[i].output->consume(static_cast<std::size_t>(parts[i].done));
    }
    if (!may_go_on) return give_up_batches(patience_);
  }
}

void ClientNet::turn(std::span<const epoll_event> events) {
  if (!unwatchable_.empty()) [[unlikely]] {
    for (ClientConnection* const connection : std::exchange(unwatchable_, {}))
      handler_.on_broken(*connection, false);
  }
  ready_.swap(listed_);
  if (events.size() >= kWorthABatch) receive_together(events);
  for (const epoll_event& event : events) {
    auto& connection = *static_cast<ClientConnection*>(event.data.ptr);
    if (connection.is_open()) collect(connection, event.events);
  }
  if (!hidden_.empty()) [[unlikely]] {
    for (ClientConnection* const connection : std::exchange(hidden_, {})) {
      if (connection->is_open() && connection->reading_) collect_input(*connection);
    }
  }
  std::erase_if(ready_, [](ClientConnection* connection) {
    connection->listed_ = false;
    return !connection->is_open();
  });
  if (!ready_.empty()) handler_.serve(ready_);
  ready_.clear();
}

void ClientNet::collect(ClientConnection& connection, std::uint32_t what) {
  if ((what & EPOLLOUT) != 0) {
    connection.writing_ = false;
    connection.watch_for();
    handler_.on_writable(connection);
    if (!connection.is_open()) return;
  }
  if (connection.reading_) {
    if ((what & (EPOLLIN | EPOLLRDHUP | EPOLLHUP | EPOLLERR)) != 0) collect_input(connection);
  } else if ((what & (EPOLLHUP | EPOLLERR)) != 0) {
    handler_.on_broken(connection, false);
  } else if ((what & EPOLLRDHUP) != 0) {
    connection.watch(ClientConnection::Watched::kNothing);
    handler_.on_broken(connection, true);
  } else if ((what & EPOLLIN) != 0) {
    // The client sends while it is not read: its socket would stay ready.
    connection.watch(ClientConnection::Watched::kEnd);
  }
}

void ClientNet::collect_input(ClientConnection& connection) {
  // The connection has requests to be served first.
  if (connection.listed_ && !connection.input().empty()) return;
  const auto result = connection.read();
  switch (result) {
    case ClientConnection::ReadResult::kData:
      if (!connection.listed_) ready_.push_back(&connection);
      connection.listed_ = true;
      break;
    case ClientConnection::ReadResult::kNothing: break;
    case ClientConnection::ReadResult::kEnded:
    case ClientConnection::ReadResult::kBroken:
      // Told once: the socket would stay ready until its owner closes it.
      connection.stop_reading();
      connection.read_out_ = true;
      handler_.on_broken(connection, result == ClientConnection::ReadResult::kEnded);
      break;
  }
}

void ClientNet::make_ready(ClientConnection& connection) {
  if (connection.listed_ || !connection.is_open()) return;
  connection.listed_ = true;
  listed_.push_back(&connection);
}

void ClientNet::read_in_next_turn(ClientConnection& connection) {
  if (std::find(hidden_.begin(), hidden_.end(), &connection) == hidden_.end()) hidden_.push_back(&connection);
}

void ClientNet::watch(ClientConnection& connection, bool known) {
  epoll_event event{};
  switch (connection.watched_) {
    case ClientConnection::Watched::kInput: event.events = EPOLLIN | EPOLLRDHUP; break;
    case ClientConnection::Watched::kEnd: event.events = EPOLLRDHUP; break;
    case ClientConnection::Watched::kNothing: break;
  }
  if (connection.writing_) event.events |= EPOLLOUT;
  event.data.ptr = &connection;
  const int what = known ? EPOLL_CTL_MOD : EPOLL_CTL_ADD;
  if (connection.stream_.watch_in((*front_)->set(), what, &event) || connection.is_unwatchable_) return;
  connection.is_unwatchable_ = true;
  unwatchable_.push_back(&connection);
}

void ClientNet::unwatch(ClientConnection& connection) {
  connection.stream_.watch_in((*front_)->set(), EPOLL_CTL_DEL, nullptr);
  (*front_)->forget(&connection);
  std::erase(listed_, &connection);
  std::erase(hidden_, &connection);
  std::erase(unwatchable_, &connection);
}

void ClientNet::release_later(ClientConnection& connection) {
  asio::post(loop_, [this, &connection] { handler_.on_released(connection); });
}

}  // namespace skein
