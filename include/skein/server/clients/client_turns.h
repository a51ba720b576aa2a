// The turns of the event loop: takes the requests of all clients that have sent something,
// in batches, runs them, and sends the replies when the turn ends.
//
// What was prepared is a hint; a request runs only if its connection is still open and not suspended. Who may
// be sent what is client_outputs.h's and reply_gate.h's to say.
#pragma once

#include <functional>
#include <span>
#include <vector>

#include <skein/command/session_registry.h>
#include <skein/command/watch.h>
#include <skein/config/settings.h>
#include <skein/dispatch/request_batch.h>
#include <skein/net/client_net.h>
#include <skein/server/clients/client_memory.h>
#include <skein/server/clients/client_outputs.h>
#include <skein/server/clients/clients.h>
#include <skein/server/clients/file_guard.h>
#include <skein/server/clients/reply_gate.h>

namespace skein {

class ClientTurns final : public ClientHandler {
 public:
  struct Hooks {
    std::function<void()> begin_turn;  // refresh clocks and facts
    std::function<void()> end_turn;    // before replies leave
    // Whether writes that were executed may be acknowledged, by a fresh look at the clock. Asked once
    // in a turn that wrote.
    std::function<bool()> may_acknowledge = {};
    std::function<void()> begin_batch = {};  // before requests run
    ClientOutputs::LogOfClients log;
    ClientOutputs::FlushReplica flush_replica = {};
    Clients::OnClosing on_closing = {};
  };
  struct Parts {
    asio::io_context& loop;
    Dispatcher& dispatcher;
    Keyspace& keyspace;
    SessionRegistry& sessions;
    WatchTable& watch;
    WaitingRoom& waiting;
    const Settings& settings;
    NodeFacts& facts;
  };
  ClientTurns(Parts parts, Hooks hooks);
  ~ClientTurns() override;

  // Takes a connected socket over. The session is registered and still to be filled in;
  // `start` begins reading.
  Client& adopt(ByteStream stream) { return clients_.adopt(std::move(stream)); }
  void start(Client& client) { client.connection.set_reading(true); }

  // Runs calls that waited for what is over now.
  void resume(SuspendReason reason);
  // Runs those whose keys have changed.
  void serve_waiting();
  // A write of its was answered later than it ran: the reply leaves in a turn of its own, if it may.
  void answered_late(Session& session);
  // Who says which replies wait for a file; null: none do.
  void guard_file(const FileGuard* guard) { guard_ = guard; }
  // The file has all up to there: replies that have waited for that leave.
  void on_file_safe(ReplOffset safe);
  // The file does not get it: who has waited since then, or longer, is closed.
  void drop_waiting_for_file(MonoTime since);
  // Who wrote and has had no reply never gets one: the slots are another's, or that is in doubt for long.
  void drop_unacknowledged() { gate_.on_slots_lost(in_turn_); }
  void close_all();
  // Cuts clients over their output limits and idle ones. From the cron.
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
  // Which of them comes first in the next turn, should any have requests left.
  std::size_t serve_batches(std::span<ClientConnection* const> ready);
  bool gather(Client& client);
  [[nodiscard]] bool has_items(Client& client) const;
  void refuse_input(Client& client);
  void run_batch();
  void note_unsafe(Client& client, const Prepared& request) const;
  // A suspended call once more. Once a write was possible `may_have_written` stays true.
  void run_again(SuspendedCall& wait, const std::string_view* ready_key, bool& may_have_written);
  void serve_key_waits();
  void run(RequestBatch::Item& item, std::size_t index);
  void note_write(Client& client, const Command* command);
  void finish_batch(bool may_have_written);
  [[nodiscard]] bool may_write() const;
  void judge_replies(Client& client, bool may_acknowledge);
  void finish(Client& client);
  // With the replies of the turn under way, or soon.
  void expect_push(Client& client);
  void flush_pushes();
  // After what these clients have taken or given back.
  void limit_memory(std::span<ClientConnection* const> served);
  [[nodiscard]] bool may_execute(const Client& client) const;
  [[nodiscard]] bool has_more(const Client& client) const;
  void cut_for_input(Client& client);
  [[nodiscard]] static bool waits_for_node(const Client& client);
  [[nodiscard]] bool has_sent_too_much(Client& client);
  [[nodiscard]] bool keep_arguments(Client& client);

  Parts parts_;
  Hooks hooks_;
  ClientNet net_;
  Clients clients_;
  ReplyGate gate_;
  const FileGuard* guard_ = nullptr;
  ClientOutputs outputs_;
  ClientMemory memory_;
  RequestBatch batch_;
  std::vector<Client*> pushed_;
  bool in_turn_ = false;
  Ticks turn_ends_ = 0;
  std::uint64_t query_limit_disconnections_ = 0;
};

}  // namespace skein
