// A background thread that runs TLS handshakes and hands the results to the event loop.
//
// The thread receives only sockets, never callbacks, so it cannot touch or free server state. HandshakeQueue
// decides which handshake runs next and which is dropped.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <thread>
#include <unordered_map>
#include <vector>

#include <skein/base/result.h>
#include <skein/net/handshake_queue.h>
#include <skein/net/tls.h>

#include "tls_handshake.h"

namespace skein {

class HandshakeThread {
 public:
  // Starts the thread. Fails if the process is out of file descriptors or may not start another thread.
  [[nodiscard]] static Result<std::unique_ptr<HandshakeThread>> start(const asio::any_io_executor& executor);
  HandshakeThread(const HandshakeThread&) = delete;
  HandshakeThread& operator=(const HandshakeThread&) = delete;
  // Closes the connections of unfinished handshakes without calling their callbacks.
  ~HandshakeThread();

  std::uint64_t add(Handshake handshake, std::size_t most_waiting, Tls::Done done);
  void cancel(std::uint64_t number);
  void add_stats(Tls::Stats& sum) const;
  void reset_statistics() { made_ = failed_ = 0; }

 private:
  using Number = HandshakeQueue::Number;
  struct Job {
    Number number;
    Handshake handshake;
    std::size_t most_waiting;
  };

  explicit HandshakeThread(asio::any_io_executor executor);

  // The event loop wakes the handshake thread with wake(). deliver_later() schedules deliver(), which runs
  // the callbacks of finished handshakes on the event loop.
  void wake() const;
  void deliver_later();
  void deliver();

  // The functions from here on run on the handshake thread.
  void run();
  // Picks up new and cancelled handshakes from the event loop. Returns false if the thread should exit.
  [[nodiscard]] bool take_jobs();
  void step(Number number);
  void watch(Number number, int operation, std::uint32_t events);
  void abort(Number number, std::string_view why);
  void finish(Number number);

  asio::any_io_executor executor_;
  int epoll_fd_;   // The epoll set that watches the sockets of pending handshakes.
  int wakeup_fd_;  // The eventfd that wakes the handshake thread.
  std::thread thread_;

  // Only the event loop's thread uses these members.
  std::unordered_map<Number, Tls::Done> callbacks_;
  Number last_number_ = 0;
  std::uint64_t made_ = 0;
  std::uint64_t failed_ = 0;

  // Both threads use these members. `mutex_` guards all but the atomic.
  std::mutex mutex_;
  std::vector<Job> jobs_;
  std::vector<Number> cancelled_;
  std::deque<std::pair<Number, HandshakeResult>> finished_;
  bool is_stopping_ = false;
  std::atomic<std::size_t> begun_ = 0;

  // Only the handshake thread uses these members.
  std::unordered_map<Number, Handshake> handshakes_;
  HandshakeQueue queue_;
};

}  // namespace skein
