// maxmemory-clients: what all clients together may hold. When it is more, those that hold most are closed.
//
// Replicas, the primary and who has said CLIENT NO-EVICT are never closed for it, nor is anybody who holds
// little: closing him would help nobody.
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>

#include <skein/server/clients/client_outputs.h>

namespace skein {

class Clients;
struct Settings;

// maxmemory-clients in bytes: a percentage is one of maxmemory, and nothing where there is none.
[[nodiscard]] std::size_t client_memory_limit(const Settings& settings);

class ClientMemory {
 public:
  // Both must outlive it.
  ClientMemory(Clients& clients, ClientOutputs::LogOfClients log) : clients_(clients), log_(std::move(log)) {}

  // 0: there is none, and nothing is counted.
  void set_limit(std::size_t bytes);
  [[nodiscard]] bool is_limited() const { return limit_ != 0; }
  // Counts the memory that the client holds now: after each of its turns.
  void count(Client& client);
  void count_all();
  // Enforces the limit while a command writes to the client's output. One command or one batch can
  // produce far more than the limit, so the end of the turn is too late.
  void on_grown(Client& client, std::size_t bytes);
  // The client has gone.
  void forget(Client& client);
  // Closes whom it has to.
  void enforce();

  // evicted_clients
  [[nodiscard]] std::uint64_t evicted() const { return evicted_; }
  void reset_statistics() { evicted_ = 0; }

 private:
  void purge_if_due();

  Clients& clients_;
  ClientOutputs::LogOfClients log_;
  std::size_t limit_ = 0;
  std::size_t held_ = 0;
  std::size_t grown_ = 0;               // since purge_if_due last asked the allocator
  std::size_t allocator_metadata_ = 0;  // resident and unused even after the last purge
  // Nobody who could be closed has grown since it was last in vain.
  bool is_in_vain_ = false;
  std::uint64_t evicted_ = 0;
};

}  // namespace skein
