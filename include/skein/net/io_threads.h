// Moves the socket I/O and TLS work of a ClientNet's connections to other threads. The connections and their
// handler stay on the main thread, which is the only one that may use this class.
// docs/internals/io-threads.md describes the design.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include <skein/base/time.h>
#include <skein/net/client_net.h>

namespace skein {

class Doorbell;
class DoorbellWatch;
class WorkerLink;

class IoThreads final : private ClientNet::Relay {
 public:
  static constexpr std::size_t kRingBytes = 1024 * 1024;
  static constexpr std::size_t kMinRingBytes = 256;
  // A worker has asio's three descriptors, an epoll set, an io_uring and a doorbell. One more is reserved for
  // the main thread's doorbell.
  static constexpr std::uint32_t kDescriptorsPerWorker = 7;

  struct Figures {
    std::size_t connections = 0;
    std::uint64_t reads = 0;  // Pieces of input that the worker has forwarded.
    std::uint64_t writes = 0;
    nanoseconds cpu{};
  };

  // Starts the workers. `ring_bytes` must be a power of two. This object must outlive the connections that it
  // takes, and `net` must outlive it.
  IoThreads(ClientNet& net, std::size_t workers, std::size_t ring_bytes = kRingBytes);
  IoThreads(const IoThreads&) = delete;
  IoThreads& operator=(const IoThreads&) = delete;
  ~IoThreads();

  // Gives the connection's socket to the worker that has the fewest. If the connection or that worker is busy
  // sending, nothing happens, and the caller may try again later. ClientConnection::recall reverses it.
  void offload(ClientConnection& connection);

  // Call this before the last flush of each connection. That flush may then wait briefly for its worker.
  void begin_shutdown();
  // Sends what the sockets accept, closes them and joins the workers.
  void stop();

  [[nodiscard]] std::vector<Figures> figures() const;
  void reset_statistics();

 private:
  void before_serving() override;
  void after_serving() override;
  bool has_work() override;

  ClientNet& net_;
  std::unique_ptr<Doorbell> doorbell_;
  std::unique_ptr<DoorbellWatch> watch_;
  std::vector<std::unique_ptr<WorkerLink>> links_;
  bool is_shutting_down_ = false;
};

}  // namespace skein
