#include "io_worker.h"

#include <memory>
#include <utility>
#include <vector>

#include <skein/net/client_net.h>

namespace skein {

namespace {

struct WorkerSocket {
  WorkerSocket(ClientNet& net, ByteStream stream, std::uint32_t its_number)
      : connection(net, std::move(stream)), number(its_number) {
    connection.owner = this;
  }
  static WorkerSocket& of(ClientConnection& connection) {
    return *static_cast<WorkerSocket*>(connection.owner);
  }

  ClientConnection connection;
  std::uint32_t number;
  std::size_t unacknowledged_input = 0;
  std::size_t unreported_output = 0;
  std::size_t reported_backlog = 0;
  Output backlog;
  // A broken socket stays open until kClose, because the main thread still reports the descriptor number as
  // the client's.
  ByteStream broken;
  bool must_confirm = false;
  bool ignores_window = false;
  bool is_in_batch = false;
};

class IoWorker final : private ClientHandler, private ClientNet::Relay {
 public:
  explicit IoWorker(IoChannel& channel) : channel_(channel) { net_.set_relay(this); }
  // Allocates the buffers and runs the event loop. The buffers are allocated at startup, because allocating
  // them when the first clients arrive could exceed maxmemory and evict keys.
  void run() {
    net_.allocate_buffers();
    channel_.has_started.count_down();
    loop_.run();
  }

 private:
  void serve(std::span<ClientConnection* const> ready) override {
    for (ClientConnection* const connection : ready) forward_input(WorkerSocket::of(*connection));
  }

  void on_broken(ClientConnection& connection, bool ended) override {
    WorkerSocket& socket = WorkerSocket::of(connection);
    if (ended) {
      // Report the sent bytes now, so that the main thread can usually close the client without first asking
      // whether all output was sent.
      report(socket);
      return post(socket.number, connection.is_read_out() ? ToMain::kEnd : ToMain::kHangUp);
    }
    // A Unix socket reports a hang-up as soon as the client closes, even if requests are still unread. Read
    // those requests despite the flow control window; the socket buffer limits their size. If the socket is
    // really broken, this function is called again.
    if (socket.unacknowledged_input >= channel_.input_window && !std::exchange(socket.ignores_window, true)) {
      update_reading(socket);
      return connection.send_later();
    }
    fail(socket);
  }

  void fail(WorkerSocket& socket) {
    socket.broken = socket.connection.release_stream();
    socket.backlog.clear();
    post(socket.number, ToMain::kFailed);
  }

  void on_writable(ClientConnection& connection) override {
    WorkerSocket& socket = WorkerSocket::of(connection);
    const std::size_t before = socket.backlog.size();
    connection.flush(socket.backlog);
    socket.unreported_output += before - socket.backlog.size();
    report_if_due(socket);
  }

  void on_released(ClientConnection& /*connection*/) override {}

  void before_serving() override { channel_.worker_doorbell.disarm(); }

  // Handles the main thread's messages. Sockets are destroyed only here, because the earlier stages of an
  // event loop iteration hold pointers to them.
  void after_serving() override {
    channel_.to_main.publish();
    const bool stops = channel_.is_stopping;
    for (std::size_t count = 0; stops || count < LoopFront::kPerTurn; ++count) {
      const auto message = channel_.to_worker.next();
      if (!message) break;
      handle(*message);
    }
    send_batch();
    channel_.to_worker.release();
    std::erase_if(recalled_, [this](WorkerSocket* socket) { return try_to_return(*socket); });
    channel_.to_main.publish();
    if (stops) loop_.stop();
  }

  bool has_work() override {
    if (channel_.to_worker.has_messages()) return true;
    channel_.worker_doorbell.arm();
    return channel_.to_worker.has_messages() || channel_.is_stopping;
  }

  // Adds a message for the main thread, and returns where to write its payload. Blocks while the ring buffer
  // is full, so that further input stays in the sockets. This cannot deadlock, because the main thread never
  // waits for a ring. Returns null if the thread is stopping.
  char* add_message(std::uint32_t number, ToMain kind, std::size_t size) {
    for (;;) {
      if (char* const bytes = channel_.to_main.add(number, kind, size)) return bytes;
      channel_.to_main.publish();
      channel_.worker_doorbell.arm();
      channel_.to_main.request_room();
      if (channel_.is_stopping) return nullptr;
      if (!channel_.to_main.has_room(size)) channel_.worker_doorbell.wait();
    }
  }
  void post(std::uint32_t number, ToMain kind) { add_message(number, kind, 0); }
  template <typename Payload>
  bool post(std::uint32_t number, ToMain kind, Payload payload) {
    char* const bytes = add_message(number, kind, sizeof payload);
    if (bytes != nullptr) std::memcpy(bytes, &payload, sizeof payload);
    return bytes != nullptr;
  }

  void forward_input(WorkerSocket& socket) {
    ClientConnection& connection = socket.connection;
    while (!connection.input().empty()) {
      const std::string_view piece = connection.input().substr(0, channel_.to_main.max_message());
      if (char* const bytes = add_message(socket.number, ToMain::kData, piece.size()))
        std::memcpy(bytes, piece.data(), piece.size());
      socket.unacknowledged_input += piece.size();
      connection.consume(piece.size());
    }
    static_cast<void>(connection.keep_rest());
    update_reading(socket);
  }

  void update_reading(WorkerSocket& socket) const {
    if (socket.connection.is_open() && !socket.connection.is_read_out())
      socket.connection.set_reading(socket.ignores_window ||
                                    socket.unacknowledged_input < channel_.input_window);
  }

  void handle(const MessageRing<ToWorker>::Message& message) {
    if (message.kind == ToWorker::kOpen)
      return open(message.connection, payload_of<ByteStream*>(message.bytes));
    WorkerSocket& socket = *sockets_[message.connection];
    if (socket.is_in_batch) send_batch();
    switch (message.kind) {
      case ToWorker::kData: return queue_output(socket, message.bytes);
      case ToWorker::kCredit:
        socket.unacknowledged_input -= payload_of<std::uint32_t>(message.bytes);
        return update_reading(socket);
      case ToWorker::kConfirm: socket.must_confirm = true; return report_if_due(socket);
      case ToWorker::kRecall: return recalled_.push_back(&socket);
      case ToWorker::kClose:
        std::erase(recalled_, &socket);
        sockets_[message.connection].reset();
        return post(message.connection, ToMain::kClosed);
      case ToWorker::kOpen: break;
    }
  }

  void open(std::uint32_t number, ByteStream* given) {
    const std::unique_ptr<ByteStream> stream(given);
    if (number >= sockets_.size()) sockets_.resize(number + 1);
    sockets_[number] = std::make_unique<WorkerSocket>(net_, std::move(*stream), number);
    update_reading(*sockets_[number]);
  }

  // Adds output to the next batch of sends. The bytes are sent directly from the ring buffer, and are copied
  // only if the socket cannot take them immediately.
  void queue_output(WorkerSocket& socket, std::string_view bytes) {
    if (!socket.backlog.empty()) return keep_unsent(socket, bytes);
    if (!socket.connection.is_open()) return;
    socket.is_in_batch = true;
    socket.unreported_output += bytes.size();
    batch_.push_back({&socket.connection, bytes});
  }

  void send_batch() {
    net_.send_together(std::span(batch_));
    for (auto& [connection, rest] : batch_) {
      WorkerSocket& socket = WorkerSocket::of(*connection);
      socket.is_in_batch = false;
      if (!rest.empty()) rest.remove_prefix(connection->send({&rest, 1}));
      socket.unreported_output -= rest.size();
      keep_unsent(socket, rest);
    }
    batch_.clear();
  }

  void keep_unsent(WorkerSocket& socket, std::string_view bytes) {
    if (!bytes.empty() && socket.connection.is_open()) {
      socket.backlog.append(bytes);
      if (socket.backlog.has_passed_bound()) return fail(socket);
    }
    report_if_due(socket);
  }

  void report_if_due(WorkerSocket& socket) {
    const bool confirms = socket.must_confirm && socket.backlog.empty();
    if (confirms) socket.must_confirm = false;
    if (confirms || socket.backlog.size() != socket.reported_backlog ||
        socket.unreported_output >= channel_.output_window / IoChannel::kAcknowledgementsPerWindow)
      report(socket);
  }

  void report(WorkerSocket& socket) {
    socket.reported_backlog = socket.backlog.size();
    post(socket.number, ToMain::kSent,
         SentReport{static_cast<std::uint32_t>(std::exchange(socket.unreported_output, 0)),
                    static_cast<std::uint32_t>(socket.reported_backlog)});
  }

  // Hands the socket back to the main thread. Returns false if unsent output remains, so the caller must
  // retry. For a broken socket, returns true without handing it back.
  bool try_to_return(WorkerSocket& socket) {
    if (!socket.backlog.empty()) return false;
    if (!socket.connection.is_open()) return true;
    auto* const stream = new ByteStream(socket.connection.release_stream());
    if (!post(socket.number, ToMain::kReturned, stream)) delete stream;
    return true;
  }

  IoChannel& channel_;
  asio::io_context loop_{1};
  ClientNet net_{loop_, *this};
  DoorbellWatch doorbell_{loop_, channel_.worker_doorbell};
  std::vector<std::unique_ptr<WorkerSocket>> sockets_;  // The index is the connection's number.
  std::vector<ClientNet::Piece> batch_;
  std::vector<WorkerSocket*> recalled_;
};

}  // namespace

void run_io_worker(IoChannel& channel) { IoWorker(channel).run(); }

}  // namespace skein
