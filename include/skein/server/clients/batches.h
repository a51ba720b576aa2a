// Parses the requests of all ready clients into batches, and executes them.
//
// Adding a request to a batch does not guarantee that it runs. It is skipped if an earlier request leaves its
// client closed, blocked or throttled.
#pragma once

#include <span>

#include <skein/dispatch/request_batch.h>
#include <skein/server/clients/blocked_retry.h>
#include <skein/server/clients/client_outputs.h>

namespace skein {

[[nodiscard]] inline bool may_execute(const Client& client) {
  const Session& session = client.session;
  return !session.closing && session.suspended == nullptr && !client.is_throttled &&
         !client.holds.stops_commands() && !session.output().has_passed_bound();
}

class Batches {
 public:
  struct Parts {
    Dispatcher& dispatcher;
    Keyspace& keyspace;
    const Settings& settings;
    const NodeFacts& facts;
    Clients& clients;
    ClientOutputs& outputs;
    ReplyGate& gate;
    BlockedRetry& waiting;
    Turn& turn;
    TimeBudget& time;
    const ClientOutputs::LogOfClients& log;
  };
  explicit Batches(Parts parts) : parts_(parts), batch_(parts.keyspace, parts.facts) {}

  // Executes requests until none are left or the iteration's time budget is used up. Returns the index of the
  // client that should be served first in the next iteration.
  std::size_t serve(std::span<ClientConnection* const> ready);

 private:
  bool gather(Client& client);
  [[nodiscard]] bool has_items(Client& client) const;
  void refuse_input(Client& client);
  void run_batch();
  void run(RequestBatch::Item& item, std::size_t index);
  void finish_batch(bool may_have_written);
  [[nodiscard]] bool continues_zero_copy();
  void flush_zero_copy();

  Parts parts_;
  RequestBatch batch_;
  // The client whose zero-copy replies are being accumulated across batches, or null. Such replies point
  // directly to stored values. Accumulating them sends the replies of a deep pipeline in one system call.
  Client* zero_copy_client_ = nullptr;
  const Command* zero_copy_command_ = nullptr;
};

}  // namespace skein
