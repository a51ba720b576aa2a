// Parses the requests of a turn's clients into batches, and runs them.
//
// A prepared request is a hint: it runs only if its client is still open, not suspended and not held back.
#pragma once

#include <span>

#include <skein/dispatch/request_batch.h>
#include <skein/server/clients/client_outputs.h>
#include <skein/server/clients/waiting_calls.h>

namespace skein {

[[nodiscard]] inline bool may_execute(const Client& client) {
  const Session& session = client.session;
  return !session.closing && session.suspended == nullptr && !client.is_throttled &&
         !client.holds.is_blocked() &&
         !session.output().has_passed_bound();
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
    WaitingCalls& waiting;
    Turn& turn;
    TurnTime& time;
    const ClientOutputs::LogOfClients& log;
  };
  explicit Batches(Parts parts) : parts_(parts), batch_(parts.keyspace, parts.facts) {}

  // Until the requests or the turn's time end. The index of the client that comes first in the next turn.
  std::size_t serve(std::span<ClientConnection* const> ready);

 private:
  bool gather(Client& client);
  [[nodiscard]] bool has_items(Client& client) const;
  void refuse_input(Client& client);
  void run_batch();
  void run(RequestBatch::Item& item, std::size_t index);
  void finish_batch(bool may_have_written);
  [[nodiscard]] bool only_lends_more();
  void send_loans();

  Parts parts_;
  RequestBatch batch_;
  // The client whose loans outlast their batch, so that a deep pipeline's values leave with one send.
  Client* lender_ = nullptr;
  const Command* lent_by_ = nullptr;
};

}  // namespace skein
