// Moves the socket I/O and TLS work of a ClientNet's connections to other threads. The connections and their
// handler stay on the main thread, which is the only one that may use this class.
// src/net/README.md#io-threads describes the design.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include <skein/base/result.h>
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
  // The file descriptors to reserve per I/O thread: three for asio, an epoll set, an io_uring, the eventfd
  // that wakes the thread, and one for the eventfd that wakes the main thread.
  static constexpr std::uint32_t kDescriptorsPerWorker = 7;

  struct Figures {
    std::size_t connections = 0;
    std::uint64_t reads = 0;  // The number of input chunks forwarded to the main thread.
    std::uint64_t writes = 0;
    nanoseconds cpu{};
  };

  // Starts the workers. `ring_bytes` must be a power of two. This object must outlive the connections passed
  // to offload(), and `net` must outlive this object.
  IoThreads(ClientNet& net, std::size_t workers, std::size_t ring_bytes = kRingBytes);
  IoThreads(const IoThreads&) = delete;
  IoThreads& operator=(const IoThreads&) = delete;
  ~IoThreads();

  // Returns the error if not all workers could be started. The others, or the main thread, then do their
  // work.
  [[nodiscard]] const Result<void>& start_result() const { return start_result_; }

  // Moves the connection's socket to the I/O thread with the fewest connections. If the connection or that
  // thread is busy sending, nothing happens, and the caller may try again later. ClientConnection::recall
  // moves the socket back to the main thread.
  void offload(ClientConnection& connection);

  // Call this at shutdown, before the final flush of the connections. A flush may then block briefly until
  // the queue to its I/O thread has space.
  void begin_shutdown();
  // Sends as much pending output as possible without blocking, closes the sockets and joins the I/O threads.
  void stop();

  // Passes all queued output and disconnects to the threads now, instead of at the end of the iteration.
  void publish() { after_serving(); }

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
  Result<void> start_result_;
  bool is_shutting_down_ = false;
};

}  // namespace skein
