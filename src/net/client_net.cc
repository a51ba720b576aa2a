#include <skein/net/client_net.h>

#include <algorithm>
#include <array>
#include <utility>

#include <asio/post.hpp>

#include <skein/base/clock.h>

#include "loop_front.h"
#include "remote_socket.h"
#include "socket_batch.h"

namespace skein {

namespace {

std::string_view unsent_of(const ClientNet::Owed& owed) {
  std::string_view piece;
  owed.output->for_each_piece(1, [&](std::string_view only) { piece = only; });
  return piece;
}
std::string_view unsent_of(const ClientNet::Piece& piece) { return piece.bytes; }
void mark_sent(const ClientNet::Owed& owed, std::size_t sent) { owed.output->consume(sent); }
void mark_sent(ClientNet::Piece& piece, std::size_t sent) { piece.bytes.remove_prefix(sent); }

}  // namespace

// Joins the clients' readiness set with the loop.
class ClientNet::Front final : public LoopFront::Owner {
 public:
  explicit Front(ClientNet& net) : net_(net), front_(LoopFront::of(net.loop_)) { front_.serve(this); }
  Front(const Front&) = delete;
  Front& operator=(const Front&) = delete;
  ~Front() { front_.serve(nullptr); }
  LoopFront* operator->() { return &front_; }
  [[nodiscard]] bool wants_turn() override {
    return !net_.listed_.empty() || !net_.to_read_.empty() || !net_.unwatchable_.empty() ||
           (net_.relay_ != nullptr && net_.relay_->has_work());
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

bool ClientNet::uses_io_uring() const { return turns_alone_ == 0 && SocketBatch::is_permitted(); }

void ClientNet::allocate_buffers() {
  batch_for(kWorthABatch);
  static_cast<void>(blocks_.window(ReadBlocks::kWindow));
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
      if (events[next].events != EPOLLIN || !connection.is_open() || !connection.is_plain() ||
          !connection.may_be_read_together())
        continue;
      connections[count] = &connection;
      parts[count] = SocketBatch::part_of(connection.stream_, batch->buffer(count), SocketBatch::kReadSize);
      ++count;
    }
    if (count < kWorthABatch) return;
    const bool may_go_on = batch->receive({parts.data(), count});
    for (std::size_t i = 0; i < count; ++i) {
      if (parts[i].done <= 0) continue;
      const auto size = static_cast<std::size_t>(parts[i].done);
      ++reads;
      bytes_in += size;
      connections[i]->adopt_received({parts[i].data, size}, size == SocketBatch::kReadSize);
      if (!connections[i]->listed_) ready_.push_back(connections[i]);
      connections[i]->listed_ = true;
    }
    if (!may_go_on) return give_up_batches(patience_);
  }
}

// With I/O threads, nearly all of the main thread's connections are remote, and cannot be batched.
void ClientNet::send_together(std::span<const Owed> owed) {
  if (relay_ == nullptr) send_in_batches(owed);
}

void ClientNet::send_together(std::span<Piece> pieces) { send_in_batches(pieces); }

template <typename Item>
void ClientNet::send_in_batches(std::span<Item> owed) {
  SocketBatch* const batch = batch_for(owed.size());
  if (batch == nullptr) return;
  std::array<SocketBatch::Part, SocketBatch::kMost> parts;
  std::array<Item*, SocketBatch::kMost> sending;
  while (owed.size() >= kWorthABatch) {
    const std::span<Item> now = owed.first(std::min(owed.size(), parts.size()));
    owed = owed.subspan(now.size());
    std::size_t count = 0;
    for (Item& each : now) {
      std::string_view piece = unsent_of(each);
      const ByteStream& stream = each.connection->stream_;
      if (!stream.is_plain()) [[unlikely]] {
        coded_.resize(parts.size());
        coded_[count].clear();
        if (!stream.coding().is_idle() || !stream.coding().encode(piece, coded_[count])) continue;
        piece = coded_[count];
      }
      sending[count] = &each;
      parts[count++] = SocketBatch::part_of(stream, const_cast<char*>(piece.data()), piece.size());
    }
    const bool may_go_on = batch->send({parts.data(), count});
    for (std::size_t i = 0; i < count; ++i) {
      ClientConnection& connection = *sending[i]->connection;
      auto sent = static_cast<std::size_t>(std::max(parts[i].done, 0));
      if (!connection.is_plain()) [[unlikely]] {
        sent = connection.stream_.coding().on_sent(coded_[i], sent);
        connection.count_coding();
      }
      if (sent == 0) continue;
      ++writes;
      bytes_out += sent;
      mark_sent(*sending[i], sent);
    }
    if (!may_go_on) return give_up_batches(patience_);
  }
}

void ClientNet::turn(std::span<const epoll_event> events) {
  if (!unwatchable_.empty()) [[unlikely]] {
    for (ClientConnection* const connection : std::exchange(unwatchable_, {}))
      handler_.on_broken(*connection, false);
  }
  const MonoTime began = on_read ? read_boot_clock() : MonoTime{};
  ready_.swap(listed_);
  input_before_turn_ = input_memory_;
  if (events.size() >= kWorthABatch) receive_together(events);
  for (const epoll_event& event : events) {
    auto& connection = *static_cast<ClientConnection*>(event.data.ptr);
    if (connection.is_open()) collect(connection, event.events);
  }
  if (relay_ != nullptr) relay_->before_serving();
  if (!to_read_.empty()) [[unlikely]]
    collect_coded();
  if (began != MonoTime{} && on_read) [[unlikely]]
    on_read(read_boot_clock() - began);
  std::erase_if(ready_, [](ClientConnection* connection) {
    connection->listed_ = false;
    return !connection->is_open();
  });
  if (!ready_.empty()) handler_.serve(ready_);
  ready_.clear();
  if (relay_ != nullptr) relay_->after_serving();
}

// A client has a say in what its bytes cost to decode, so they are read in order and for a time; the others
// are the first in the next turn.
void ClientNet::collect_coded() {
  constexpr std::size_t kBetweenLooks = 16;
  constexpr milliseconds kTime{1};
  const MonoTime end = to_read_.size() > kBetweenLooks ? read_boot_clock() + kTime : MonoTime{};
  // A connection that is read may come to stand at the end of `to_read_` again.
  for (std::size_t left = std::min(to_read_.size(), LoopFront::kPerTurn); left > 0 && !to_read_.empty();) {
    std::array<ClientConnection*, kBetweenLooks> now;
    const std::size_t count = std::min({left, to_read_.size(), now.size()});
    for (std::size_t i = 0; i < count; ++i) {
      now[i] = to_read_.front();
      now[i]->awaits_read_ = false;
      to_read_.pop_front();
    }
    receive_coded({now.data(), count});
    left -= count;
    if (left > 0 && read_boot_clock() >= end) return;
  }
}

void ClientNet::receive_coded(std::span<ClientConnection*> connections) {
  SocketBatch* const batch = batch_for(connections.size());
  std::array<SocketBatch::Part, SocketBatch::kMost> parts;
  std::size_t count = 0;
  for (ClientConnection*& connection : connections) {
    if (batch == nullptr || !connection->is_open() || !connection->may_be_read_together()) continue;
    parts[count] = SocketBatch::part_of(connection->stream_, batch->buffer(count), SocketBatch::kReadSize);
    std::swap(connection, connections[count++]);
  }
  const bool may_go_on = count < kWorthABatch || batch->receive({parts.data(), count});
  // All that was received has its place before a handler is told anything.
  for (std::size_t i = 0; i < count; ++i) {
    if (parts[i].done <= 0) continue;
    ClientConnection& connection = *std::exchange(connections[i], nullptr);
    const auto size = static_cast<std::size_t>(parts[i].done);
    ++reads;
    if (connection.adopt_coded({parts[i].data, size}, size == SocketBatch::kReadSize)) {
      if (!connection.listed_) ready_.push_back(&connection);
      connection.listed_ = true;
    } else if (connection.stream_.has_hidden_bytes()) {
      read_in_next_turn(connection);
    }
  }
  if (!may_go_on) give_up_batches(patience_);
  for (ClientConnection* const connection : connections) {
    if (connection != nullptr && connection->is_open() && connection->reading_) collect_input(*connection);
  }
}

void ClientNet::collect(ClientConnection& connection, std::uint32_t what) {
  if ((what & EPOLLOUT) != 0) {
    connection.writing_ = false;
    connection.watch_for();
    handler_.on_writable(connection);
    if (!connection.is_open()) return;
  }
  if (connection.reading_) {
    if ((what & (EPOLLIN | EPOLLRDHUP | EPOLLHUP | EPOLLERR)) == 0) return;
    connection.is_plain() ? collect_input(connection) : read_in_next_turn(connection);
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
  const bool is_postponed = input_growth_per_turn_ != 0 &&
                            input_memory_ > input_before_turn_ + input_growth_per_turn_ &&
                            connection.unread() != 0;
  const auto result = is_postponed ? ClientConnection::ReadResult::kNothing : connection.read();
  switch (result) {
    case ClientConnection::ReadResult::kData:
      if (!connection.listed_) ready_.push_back(&connection);
      connection.listed_ = true;
      break;
    case ClientConnection::ReadResult::kNothing:
      if (connection.stream_.has_hidden_bytes()) read_in_next_turn(connection);
      break;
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
  if (connection.awaits_read_) return;
  connection.awaits_read_ = true;
  to_read_.push_back(&connection);
}

void ClientNet::watch(ClientConnection& connection, bool known) {
  if (connection.is_remote()) return RemoteSocket::of(connection).check_events();
  epoll_event event{};
  event.events = connection.wanted_events();
  event.data.ptr = &connection;
  const int what = known ? EPOLL_CTL_MOD : EPOLL_CTL_ADD;
  if (connection.stream_.watch_in((*front_)->set(), what, &event) || connection.is_unwatchable_) return;
  connection.is_unwatchable_ = true;
  unwatchable_.push_back(&connection);
}

void ClientNet::unwatch_socket(ClientConnection& connection) {
  connection.stream_.watch_in((*front_)->set(), EPOLL_CTL_DEL, nullptr);
  (*front_)->forget(&connection);
}

void ClientNet::unwatch(ClientConnection& connection) {
  if (!connection.is_remote()) unwatch_socket(connection);
  std::erase(listed_, &connection);
  if (connection.awaits_read_) std::erase(to_read_, &connection);
  connection.awaits_read_ = false;
  std::erase(unwatchable_, &connection);
}

void ClientNet::release_later(ClientConnection& connection) {
  asio::post(loop_, [this, &connection] { handler_.on_released(connection); });
}

}  // namespace skein
