// The main thread's end of the channel to one I/O thread. Only the main thread uses this class. The main
// thread never waits for the I/O thread (the worker), except during shutdown.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <thread>
#include <vector>

#include <skein/base/result.h>
#include <skein/net/io_threads.h>

#include "io_channel.h"

namespace skein {

class RemoteSocket;

class WorkerLink {
 public:
  WorkerLink(std::size_t ring_bytes, Doorbell& main_doorbell);
  WorkerLink(const WorkerLink&) = delete;
  WorkerLink& operator=(const WorkerLink&) = delete;
  ~WorkerLink() { stop(); }

  // Starts the thread. `number` appears in its name. After a failure, the link must not be used.
  [[nodiscard]] Result<void> start(std::size_t number);

  [[nodiscard]] IoChannel& channel() { return channel_; }
  [[nodiscard]] std::size_t connections() const { return figures_.connections; }
  [[nodiscard]] IoThreads::Figures figures();
  void reset_statistics() { figures_.reads = figures_.writes = 0; }

  // Gives the connection's socket to the worker. It does nothing if the ring is full.
  void adopt(ClientConnection& connection);
  // Handles the worker's messages and the events of its sockets.
  void receive();
  void publish() { channel_.to_worker.publish(); }
  // Returns whether receive() has something to do. If the main thread called Doorbell::arm() first and the
  // result is false, it may sleep: the I/O thread wakes it when new work arrives.
  [[nodiscard]] bool has_work();
  // From now on, writes wait for space in the ring until `deadline`.
  void begin_shutdown(MonoTime deadline);
  // Stops and joins the I/O thread, which first sends what it can without blocking and closes its sockets.
  void stop();

  // RemoteSocket calls the following functions.

  // Reserves `size` bytes of output in the ring buffer, and returns where to write them. If the ring is full,
  // returns null and calls RemoteSocket::on_room() once there is space.
  [[nodiscard]] char* add_output(std::uint32_t number, std::size_t size);
  void post(std::uint32_t number, ToWorker kind, std::uint32_t payload = 0);
  void schedule(std::uint32_t number);
  void close(std::uint32_t number);

 private:
  struct Control {
    std::uint32_t number;
    ToWorker kind;
    std::uint32_t payload;
  };

  [[nodiscard]] char* add(std::uint32_t number, ToWorker kind, std::size_t size);
  [[nodiscard]] bool try_to_post(const Control& control);
  [[nodiscard]] bool needs_room() const { return !unposted_.empty() || !awaiting_room_.empty(); }
  [[nodiscard]] bool has_room() { return channel_.to_worker.has_room(channel_.to_worker.max_message()); }
  void use_room();
  void discard_messages();

  IoChannel channel_;
  // The index is the connection's number. An element is null from close() until the number is used again,
  // which happens only after the worker has confirmed the close. A late message therefore never reaches
  // another client.
  std::vector<RemoteSocket*> sockets_;
  std::vector<std::uint32_t> free_numbers_;
  std::vector<std::uint32_t> scheduled_;
  std::deque<std::uint32_t> awaiting_room_;
  std::deque<Control> unposted_;  // Control messages for which the ring had no space.
  std::optional<MonoTime> shutdown_deadline_;
  IoThreads::Figures figures_;
  std::thread thread_;
};

}  // namespace skein
