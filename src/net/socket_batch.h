// Uses io_uring to read from or write to many sockets with a single system call.
//
// All operations are non-blocking: a socket that is not ready reports EAGAIN, as with a plain recv or send.
// Many systems forbid io_uring, especially containers; each connection then makes its own system calls.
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
  // The most bytes that a batch reads from one socket. A client that sends more is better read separately,
  // straight into its query buffer.
  static constexpr std::size_t kReadSize = 4096;

  struct Part {
    int descriptor;
    char* data;
    std::size_t size;
    // The number of bytes transferred, or a negative errno. It stays -EAGAIN if the operation was never
    // submitted.
    std::int32_t done = -EAGAIN;
  };

  [[nodiscard]] static Part part_of(const ByteStream& stream, char* data, std::size_t size) {
    return {stream.descriptor_, data, size};
  }

  // Returns whether the kernel has io_uring and lets this process use it. It creates no ring.
  [[nodiscard]] static bool is_permitted();
  // Returns null if io_uring is unavailable. Only the calling thread may use the batch.
  [[nodiscard]] static std::unique_ptr<SocketBatch> make();
  SocketBatch(const SocketBatch&) = delete;
  SocketBatch& operator=(const SocketBatch&) = delete;
  ~SocketBatch();

  // Returns the receive buffer for the socket at index `number`, which must be below kMost.
  [[nodiscard]] char* buffer(std::size_t number) { return &buffers_[number * kStride]; }
  // These run up to kMost operations. They return false if the ring has become unusable; operations that
  // completed before that still have their results.
  [[nodiscard]] bool receive(std::span<Part> parts);
  [[nodiscard]] bool send(std::span<Part> parts);

 private:
  // The buffers are not exactly a page apart, because their first bytes would then all map to the same CPU
  // cache set.
  static constexpr std::size_t kStride = kReadSize + 64;

  SocketBatch() = default;
  [[nodiscard]] bool run(std::span<Part> parts);

  io_uring ring_{};
  bool is_up_ = false;
  std::array<char, kMost * kStride> buffers_;
};

}  // namespace skein
