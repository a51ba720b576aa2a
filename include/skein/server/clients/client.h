// A client of this node: its connection, its session and what lies between them.
#pragma once

#include <skein/net/client_net.h>
#include <skein/replication/commit/held_replies.h>
#include <skein/resp/request_parser.h>
#include <skein/session/session.h>

namespace skein {

class ClientMemory;
class Clients;

class Client final : public Peer, public OutputObserver {
 public:
  Client(Clients& clients, ClientNet& net, ByteStream stream, std::uint64_t id)
      : connection(net, std::move(stream)), session(id, this), clients_(clients) {
    connection.owner = this;
  }

  static Client& of(ClientConnection& connection) { return *static_cast<Client*>(connection.owner); }
  static Client& of(Session& session) { return *static_cast<Client*>(session.peer()); }

  void close(bool after_replies) override;
  [[nodiscard]] InputFigures input_figures() const override;
  [[nodiscard]] bool waits_to_send() const override { return connection.waits_to_send(); }
  [[nodiscard]] bool lingers() const override { return life != Life::kClosed; }
  [[nodiscard]] OwnedBytes take_argument(std::string_view argument) override;
  void on_output_grown(std::size_t bytes) override;
  void wake() override;
  void expect_push() override;
  [[nodiscard]] std::optional<std::vector<std::string>> take_request() override;

  ClientConnection connection;
  Session session;
  RequestParser parser;

  // How far its input has been parsed and executed by the batch under way, and whether a request in it had to
  // be left out.
  struct Batch {
    std::size_t parsed = 0;
    std::size_t executed = 0;
    bool left_out = false;
  };
  Batch batch;
  struct Turn {
    bool is_open = false;   // It is being served, and ReplyGate has not seen all of its new replies.
    bool starved = false;   // the input ends inside a request
    bool only_read = true;  // its replies need not wait for the turn's end
  };
  Turn turn;
  // The first `bytes` of the client's input had arrived by this time. ReadLeaseGate sets it when needed.
  struct Received {
    std::uint64_t bytes = 0;
    MonoTime by{};
  };
  Received received;

  enum class Life : std::uint8_t {
    kOpen,
    kEnded,  // sends no more, and may still read
    kClosed  // is gone but for the object
  };
  Life life = Life::kOpen;
  // Further requests wait until half of what it is owed has been read.
  bool is_throttled = false;
  // The client is throttled and has stopped reading, perhaps because it is blocked while sending a pipeline.
  // Its requests are buffered, but not executed, so that it can finish sending.
  bool is_stalled = false;
  // There is something for it that is no reply, and leaves when the turn ends.
  bool is_pushed = false;
  bool is_waking = false;  // It is in the queue of Clients::wake.
  bool is_woken = false;   // Clients::wake was called, and the client has not been served since.
  HoldState holds;

  // As Clients has counted it last.
  std::size_t unsent = 0;              // of its output
  std::size_t queued = 0;              // of its transaction and of a call that waits
  std::size_t held = 0;                // all of it, as ClientMemory has counted
  ClientMemory* counted_by = nullptr;  // receives the growth of its output

 private:
  Clients& clients_;
};

}  // namespace skein
