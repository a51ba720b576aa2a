// Finds the clients that have something to serve: one call per turn of the loop with all of them.
//
// Client sockets stand in a readiness set of their own (epoll, level-triggered), in which the
// loop waits (loop_front.h). Read as asio reads a socket, every request would cost a second
// receive that finds nothing (asio 1.22 tries at once whenever a read is armed) or a
// system call to arm the wait; this way one client that asks and is answered costs a wait, a
// receive and a send, and the batch of many comes for free. Where many are ready, and the system lets us,
// those receives are one call, and so are the sends (socket_batch.h).
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>

#include <skein/net/client_connection.h>
#include <skein/net/read_blocks.h>

struct epoll_event;

namespace skein {

class SocketBatch;

// The owner of the connections of a node.
class ClientHandler {
 public:
  virtual ~ClientHandler() = default;
  // These have new input, or asked to be served; called once a turn. Each is open.
  virtual void serve(std::span<ClientConnection* const> ready) = 0;
  // The connection broke, or has ended: the client sends no more but may still read. Nothing was closed yet.
  // If the connection ended while it was not read, there may be input in its socket, which is read, and its
  // end told again, if reading goes on; otherwise nothing is read any more (`ClientConnection::is_read_out`).
  virtual void on_broken(ClientConnection& connection, bool ended) = 0;
  // The socket takes more bytes.
  virtual void on_writable(ClientConnection& connection) = 0;
  // Closed, and nothing refers to it any more: destroy it.
  virtual void on_released(ClientConnection& connection) = 0;
};

class ClientNet {
 public:
  // Exchanges bytes with other threads in each turn.
  class Relay {
   public:
    virtual void before_serving() = 0;
    virtual void after_serving() = 0;
    // Is called before the loop sleeps. If it returns false, new work must wake the loop.
    [[nodiscard]] virtual bool has_work() = 0;

   protected:
    ~Relay() = default;
  };

  ClientNet(asio::io_context& loop, ClientHandler& handler);
  ~ClientNet();

  [[nodiscard]] asio::io_context& loop() { return loop_; }
  [[nodiscard]] ClientHandler& handler() { return handler_; }
  [[nodiscard]] ReadBlocks& blocks() { return blocks_; }
  void set_relay(Relay* relay) { relay_ = relay; }
  // Serves `connection` in the next turn although nothing came from it.
  void make_ready(ClientConnection& connection);
  [[nodiscard]] std::size_t count_ready() const { return listed_.size(); }
  // Memory that holds what all clients have sent and has not been executed, and what their owner has counted
  // with it.
  [[nodiscard]] std::size_t input_memory() const { return input_memory_; }

  // Fewer sockets than that are quicker called for each by itself.
  static constexpr std::size_t kWorthABatch = 3;
  struct Owed {
    ClientConnection* connection;
    Output* output;  // not empty, and one piece
  };
  // Sends what it can of each, or nothing: what is left is for ClientConnection::flush, errors as well.
  void send_together(std::span<const Owed> owed);
  struct Piece {
    ClientConnection* connection;
    std::string_view bytes;
  };
  // The same for bytes that the caller keeps. What was sent is removed from the front of each piece.
  void send_together(std::span<Piece> pieces);
  // Allocates the buffers that would otherwise be allocated on first use.
  void allocate_buffers();
  // Returns whether the next batch of sockets will use io_uring. The ring is created for the first batch.
  [[nodiscard]] bool uses_io_uring() const;
  // Calls for each socket from now on, as where the system allows nothing else.
  void call_for_each() { give_up_batches(UINT64_MAX); }

  // Where set, it is told how long each turn took to read its clients, which with TLS they have a say in.
  std::function<void(nanoseconds)> on_read;

  std::uint64_t bytes_in = 0;
  std::uint64_t bytes_out = 0;
  std::uint64_t reads = 0;
  std::uint64_t writes = 0;

  // Once input buffers have grown by `bytes` in a turn, unfinished requests are read further only in the next
  // turn, so that the handler can enforce a memory limit in between. 0 means no limit.
  void limit_input_growth(std::size_t bytes) { input_growth_per_turn_ = bytes; }

 private:
  friend class ClientConnection;
  friend class RemoteSocket;
  class Front;

  void watch(ClientConnection& connection, bool known);
  void unwatch(ClientConnection& connection);
  void unwatch_socket(ClientConnection& connection);
  template <typename Item>
  void send_in_batches(std::span<Item> owed);
  void read_in_next_turn(ClientConnection& connection);
  void release_later(ClientConnection& connection);
  void turn(std::span<const epoll_event> events);
  SocketBatch* batch_for(std::size_t sockets);
  void give_up_batches(std::uint64_t turns);
  void receive_together(std::span<const epoll_event> events);
  void collect_coded();
  void receive_coded(std::span<ClientConnection*> connections);
  void collect(ClientConnection& connection, std::uint32_t what);
  void collect_input(ClientConnection& connection);

  asio::io_context& loop_;
  ClientHandler& handler_;
  Relay* relay_ = nullptr;
  asio::executor_work_guard<asio::io_context::executor_type>
      work_;  // the loop runs on though nothing is pending in it
  ReadBlocks blocks_;
  std::unique_ptr<Front> front_;
  std::unique_ptr<SocketBatch> batch_;
  std::uint64_t turns_alone_ = 0;  // until batches are tried again
  std::uint64_t patience_ = 64;    // with the next failure, in turns
  std::size_t input_before_turn_ = 0;
  std::size_t input_growth_per_turn_ = 0;
  std::size_t input_memory_ = 0;
  std::vector<ClientConnection*> listed_;  // for the next turn
  std::vector<ClientConnection*> ready_;   // of the turn under way
  // Have a coding, and bytes in their socket or such that no event will tell of.
  std::deque<ClientConnection*> to_read_;
  std::vector<std::string> coded_;  // for each part of a batch that is sent
  // The readiness set has refused them, so they would never be served: the next turn calls them broken.
  std::vector<ClientConnection*> unwatchable_;
};

}  // namespace skein
