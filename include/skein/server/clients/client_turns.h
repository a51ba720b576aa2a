// The turns of clients: takes those that have sent something, has their requests run (batches.h), and sends
// the replies that may leave (reply_gate.h) when the turn ends. Decides when a client is read on, or cut.
#pragma once

#include <set>
#include <span>
#include <vector>

#include <skein/net/io_threads.h>
#include <skein/server/clients/batches.h>
#include <skein/server/clients/client_memory.h>

namespace skein {

// A part of the node that keeps something of sessions, and has to let go of one before it ends.
class ClosingListener {
 public:
  virtual ~ClosingListener() = default;
  virtual void on_closed(Session& session) = 0;
};

class ClientTurns final : public ClientHandler {
 public:
  struct Parts {
    asio::io_context& loop;
    Dispatcher& dispatcher;
    Keyspace& keyspace;
    CallListeners& calls;
    SessionRegistry& sessions;
    WatchTable& watch;
    WaitingRoom& waiting;
    const Settings& settings;
    const NodeFacts& facts;
    Turn& turn;
    ClientOutputs::LogOfClients log;
  };
  explicit ClientTurns(Parts parts);
  ~ClientTurns() override;

  // From now on, each client's socket moves to one of these threads after its first authenticated command.
  void start_io_threads(std::size_t workers, std::size_t ring_bytes) {
    io_threads_ = std::make_unique<IoThreads>(net_, workers, ring_bytes);
  }
  // Returns null if the main thread does all I/O.
  [[nodiscard]] const IoThreads* io_threads() const { return io_threads_.get(); }

  // Listeners are told in the order they were added, and must stay while clients do.
  void tell_of_closing(ClosingListener& listener) { closing_listeners_.push_back(&listener); }

  // Takes a connected socket over. The session is registered and still to be filled in;
  // `start` begins reading.
  Client& adopt(ByteStream stream) { return clients_.adopt(std::move(stream)); }
  void start(Client& client) { client.connection.set_reading(true); }

  // Runs calls that waited for what is over now.
  void resume(SuspendReason reason);
  // Calls `resume` from the event loop, so that blocked commands do not run inside the current command.
  void resume_later(SuspendReason reason);
  // Runs those whose keys have changed.
  void serve_waiting();
  // A write of its was answered later than it ran: the reply leaves in a turn of its own, if it may.
  void answered_late(Session& session);
  // Sends the replies that were waiting for the stream to be durable up to `committed`.
  void on_committed(Commit commit, ReplOffset committed);
  // Disconnects, without replying, the clients that started waiting for the AOF at or before `since`.
  void drop_uncommitted(MonoTime since);
  // Disconnects clients with unacknowledged writes, because the node has lost its slots or the majority.
  void drop_unacknowledged() { gate_.on_slots_lost(in_turn_); }
  // Disconnects the selected clients, and returns their number. Replies that wait for a commit are discarded,
  // and all others are sent first.
  std::size_t close_clients(bool (*is_selected)(const Session&));
  // Like close_clients, but closes the sockets without the event loop, and sends only what they take at once.
  // It must not be called from a command.
  void close_now(bool (*is_selected)(const Session&));
  void close_all();
  // A client that was closed while its call ran long goes now.
  void let_go_closed() { clients_.let_go_closed(); }
  // Disconnects clients that are idle or over their output limits. Call it each tick. With many clients, each
  // call visits only a share of them, so that a round takes about a second.
  void check_limits(MonoTime now);

  [[nodiscard]] ClientNet& net() { return net_; }
  [[nodiscard]] ReplyGate& gate() { return gate_; }
  [[nodiscard]] ClientOutputs& outputs() { return outputs_; }
  [[nodiscard]] ClientMemory& memory() { return memory_; }
  [[nodiscard]] std::uint64_t query_limit_disconnections() const { return query_limit_disconnections_; }
  void reset_statistics();
  [[nodiscard]] std::size_t count() const { return clients_.count(); }
  // Bytes of replies that clients have still to be sent. While there is a maxmemory, to the last batch.
  [[nodiscard]] std::size_t unsent() const { return clients_.unsent(); }
  // Messages of the turn under way among them.
  void count_pushes();
  // Memory of what clients have sent, or queued in a transaction, and nobody has executed.
  [[nodiscard]] std::size_t unexecuted() const { return net_.input_memory() + clients_.queued(); }

  void serve(std::span<ClientConnection* const> ready) override;
  void on_broken(ClientConnection& connection, bool ended) override;
  void on_writable(ClientConnection& connection) override;
  void on_released(ClientConnection& connection) override { clients_.destroy(Client::of(connection)); }

 private:
  template <typename Work>
  void in_own_turn(Work&& work);
  void forget(Client& client);
  void finish(Client& client);
  // With the replies of the turn under way, or soon.
  void expect_push(Client& client);
  void flush_pushes();
  void flush_pushes_later();
  // After what these clients have taken or given back.
  void limit_memory(std::span<ClientConnection* const> served);
  void cut_for_input(Client& client);
  [[nodiscard]] static bool waits_for_node(const Client& client);
  [[nodiscard]] bool may_buffer_more(Client& client);
  [[nodiscard]] bool has_sent_too_much(Client& client);
  [[nodiscard]] bool keep_arguments(Client& client);

  Parts parts_;
  ClientNet net_;
  std::unique_ptr<IoThreads> io_threads_;
  Clients clients_;
  ReplyGate gate_;
  ClientOutputs outputs_;
  ClientMemory memory_;
  TimeBudget time_;
  BlockedRetry waiting_;
  Batches batches_;
  std::vector<ClosingListener*> closing_listeners_;
  std::vector<Client*> pushed_;
  bool has_new_pushes_ = false;
  bool is_flush_posted_ = false;
  std::set<SuspendReason> postponed_;  // to be resumed when a call that runs long has ended
  bool in_turn_ = false;
  std::uint64_t query_limit_disconnections_ = 0;
  MonoTime limits_checked_at_{};
  std::uint64_t limits_checked_until_ = 0;  // The next check_limits() continues after this client ID.
};

}  // namespace skein
