// Enforces maxmemory-clients. When all clients together use more memory than the limit, the largest ones are
// disconnected.
//
// Replicas, the link to the primary and clients with CLIENT NO-EVICT are never evicted. Neither are clients
// that use very little memory, because evicting them would not help.
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>

#include <skein/server/clients/client_outputs.h>

namespace skein {

class Clients;
struct Settings;

// Returns maxmemory-clients in bytes. A percentage refers to maxmemory, and gives 0 if maxmemory is not set.
[[nodiscard]] std::size_t client_memory_limit(const Settings& settings);

class ClientMemory {
 public:
  // `clients` and the logger that `log` calls must outlive this object.
  ClientMemory(Clients& clients, ClientOutputs::LogOfClients log) : clients_(clients), log_(std::move(log)) {}

  // A limit of 0 disables both client eviction and memory accounting.
  void set_limit(std::size_t bytes);
  [[nodiscard]] bool is_limited() const { return limit_ != 0; }
  // Updates the client's memory usage. It is called in each event loop iteration that serves the client.
  void count(Client& client);
  void count_all();
  // Enforces the limit while a command writes to the client's output buffer. One command or one batch can
  // produce far more than the limit, so a check at the end of the event loop iteration would be too late.
  void on_grown(Client& client, std::size_t bytes);
  // Removes a disconnected client from the total.
  void forget(Client& client);
  // Evicts the largest clients until the total is within the limit.
  void enforce();

  // Returns the value of the INFO field evicted_clients.
  [[nodiscard]] std::uint64_t evicted() const { return evicted_; }
  void reset_statistics() { evicted_ = 0; }

 private:
  void purge_if_due();

  Clients& clients_;
  ClientOutputs::LogOfClients log_;
  std::size_t limit_ = 0;
  std::size_t held_ = 0;
  // Clients have grown by this many bytes since purge_if_due last queried the allocator.
  std::size_t grown_ = 0;
  // This is true if the last eviction pass could not reach the limit and no evictable client has grown since.
  bool none_evictable_ = false;
  std::uint64_t evicted_ = 0;
};

}  // namespace skein
