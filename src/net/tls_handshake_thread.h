// A thread that takes handshakes to their end, and hands the outcomes to the event loop.
//
// The thread gets sockets and never a callback, so nothing of the node is touched or freed there. Which
// handshake comes next, and which has to go, is handshake_queue.h's to say.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <thread>
#include <unordered_map>
#include <vector>

#include <skein/net/handshake_queue.h>
#include <skein/net/tls.h>

#include "tls_handshake.h"

namespace skein {

class HandshakeThread {
 public:
  // Null where the system has no descriptors for it.
  [[nodiscard]] static std::unique_ptr<HandshakeThread> start(const asio::any_io_executor& executor);
  HandshakeThread(const HandshakeThread&) = delete;
  HandshakeThread& operator=(const HandshakeThread&) = delete;
  // Handshakes that are unfinished are closed, and no Tls::Done is called.
  ~HandshakeThread();

  std::uint64_t add(Handshake handshake, std::size_t most_waiting, Tls::Done done);
  void cancel(std::uint64_t number);
  void add_figures(Tls::Figures& sum) const;
  void reset_statistics() { made_ = failed_ = 0; }

 private:
  using Number = HandshakeQueue::Number;
  struct Given {
    Number number;
    Handshake handshake;
    std::size_t most_waiting;
  };

  explicit HandshakeThread(asio::any_io_executor executor);

  // On the loop's thread.
  void wake() const;
  void tell_later();
  void tell();

  // On its own.
  void run();
  // False when the thread is to end.
  [[nodiscard]] bool take_given();
  void step(Number number);
  void watch(Number number, int operation, std::uint32_t events);
  void break_off(Number number, std::string_view why);
  void finish(Number number);

  asio::any_io_executor executor_;
  int set_;   // epoll
  int bell_;  // eventfd
  std::thread thread_;

  // The loop's.
  std::unordered_map<Number, Tls::Done> told_;
  Number last_number_ = 0;
  std::uint64_t made_ = 0;
  std::uint64_t failed_ = 0;

  // Both threads'.
  std::mutex mutex_;
  std::vector<Given> given_;
  std::vector<Number> cancelled_;
  std::deque<std::pair<Number, Shaken>> finished_;
  bool is_ending_ = false;
  std::atomic<std::size_t> begun_ = 0;

  // The thread's own.
  std::unordered_map<Number, Handshake> handshakes_;
  HandshakeQueue queue_;
};

}  // namespace skein
