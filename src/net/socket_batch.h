// Receives and sends of many sockets with one system call for all of them, by io_uring.
//
// Only what ends at once is asked for: a socket that has nothing, or takes nothing, says so as it would say
// it to a call of its own. Many systems forbid io_uring, containers mostly; then everybody calls for himself.
#pragma once

#include <array>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>

#include <liburing.h>

#include <skein/net/stream.h>

namespace skein {

class SocketBatch {
 public:
  static constexpr std::size_t kMost = 32;
  // The bytes that one socket may deliver in a batch. A client that sends more is better read alone, into the
  // place where its bytes stay.
  static constexpr std::size_t kRoom = 4096;

  struct Part {
    int descriptor;
    char* data;
    std::size_t size;
    // Bytes; or, where there are none, why, as a negative errno. EAGAIN as well if nobody has asked.
    std::int32_t done = -EAGAIN;
  };

  [[nodiscard]] static Part part_of(const ByteStream& stream, char* data, std::size_t size) {
    return {stream.descriptor_, data, size};
  }

  // Nothing where the system does not let us. The batch belongs to the calling thread.
  [[nodiscard]] static std::unique_ptr<SocketBatch> make();
  SocketBatch(const SocketBatch&) = delete;
  SocketBatch& operator=(const SocketBatch&) = delete;
  ~SocketBatch();

  // Where the socket of that number, below kMost, may be received to.
  [[nodiscard]] char* room(std::size_t number) { return &rooms_[number * kStride]; }
  // At most kMost at a time. False when it cannot be used any more; what was done before that is told.
  [[nodiscard]] bool receive(std::span<Part> parts);
  [[nodiscard]] bool send(std::span<Part> parts);

 private:
  // Not a whole page apart, as the caches would then find one place for the beginning of all of them.
  static constexpr std::size_t kStride = kRoom + 64;

  SocketBatch() = default;
  [[nodiscard]] bool run(std::span<Part> parts);

  io_uring ring_{};
  bool is_up_ = false;
  std::array<char, kMost * kStride> rooms_;
};

}  // namespace skein
