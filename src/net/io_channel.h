// Everything that the main thread shares with one I/O thread. src/net/README.md#io-threads has the protocol.
#pragma once

#include <atomic>
#include <cstdint>
#include <cstring>
#include <latch>

#include "loop_front.h"
#include "message_ring.h"

namespace skein {

enum class ToWorker : std::uint8_t {
  kOpen = 1,  // Hands a socket to the I/O thread. The payload is an owning ByteStream*.
  kData,      // Bytes to send.
  kCredit,    // A uint32_t: the main thread has consumed this many more bytes of input.
  kConfirm,   // Asks for kSent as soon as the socket has accepted all bytes.
  kRecall,    // Asks for the socket back (kReturned) once all its output has been sent.
  kClose,     // Closes the socket unless it was handed back. This is a connection's last message.
};

enum class ToMain : std::uint8_t {
  kData = 1,  // Received bytes.
  kSent,      // Reports how much output was sent. The payload is a SentReport.
  kHangUp,    // The client has closed its side, but some of its input has not been forwarded yet.
  kEnd,       // The client has closed its side, and all input has been forwarded.
  kFailed,    // The connection is broken.
  kReturned,  // Hands the socket back to the main thread. The payload is an owning ByteStream*.
  kClosed,    // Answers kClose. The connection's number may be used again.
};

struct SentReport {
  std::uint32_t sent;     // The bytes that the socket has accepted since the last report.
  std::uint32_t backlog;  // The bytes that the socket has not accepted, and that the worker keeps.
};

template <typename Payload>
[[nodiscard]] Payload payload_of(std::string_view bytes) {
  Payload payload;
  SKEIN_ASSERT(bytes.size() >= sizeof payload);
  std::memcpy(&payload, bytes.data(), sizeof payload);
  return payload;
}

struct IoChannel {
  IoChannel(std::size_t ring_bytes, Doorbell& main_doorbell)
      : to_worker(ring_bytes, main_doorbell, worker_doorbell),
        to_main(ring_bytes, worker_doorbell, main_doorbell),
        input_window(ring_bytes / 8),
        output_window(ring_bytes / 4) {}

  // A thread acknowledges a connection's bytes only after it has consumed a quarter of the flow control
  // window, so that small requests and replies cause no extra messages.
  static constexpr std::size_t kAcknowledgementsPerWindow = 4;

  Doorbell worker_doorbell;
  MessageRing<ToWorker> to_worker;
  MessageRing<ToMain> to_main;
  // The flow control windows, in bytes. A thread stops forwarding a connection's input or output while the
  // other thread has not acknowledged this many bytes.
  const std::size_t input_window;
  const std::size_t output_window;
  std::latch has_started{1};
  std::atomic<bool> is_stopping = false;
};

// Wakes an event loop when another thread signals the Doorbell's eventfd. The eventfd is watched in
// edge-triggered mode, so it never needs to be read.
class DoorbellWatch final : private LoopFront::Watched {
 public:
  DoorbellWatch(asio::execution_context& loop, const Doorbell& doorbell)
      : front_(LoopFront::of(loop)), descriptor_(doorbell.descriptor()) {
    const bool is_watched = front_.watch(*this, descriptor_, 0, kEvents);
    SKEIN_ASSERT(is_watched);
  }
  DoorbellWatch(const DoorbellWatch&) = delete;
  DoorbellWatch& operator=(const DoorbellWatch&) = delete;
  ~DoorbellWatch() { front_.watch(*this, descriptor_, kEvents, 0); }

 private:
  static constexpr std::uint32_t kEvents = EPOLLIN | EPOLLET;

  // There is nothing to do here: any event starts an event loop iteration, which reads the message queues.
  void on_ready(std::uint32_t /*events*/) override {}
  void abandon() override {}

  LoopFront& front_;
  int descriptor_;
};

}  // namespace skein
