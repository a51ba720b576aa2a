// A connected byte stream: non-blocking reads and gathered writes, on sockets of every family. All bytes of
// this process that cross a socket pass here, or through socket_batch.h where several clients are ready
// together.
#pragma once

#include <cstddef>
#include <span>
#include <string_view>

#include <asio/error_code.hpp>

#include <skein/base/time.h>

namespace skein {

// To copy: each one made anew asks the library for its category, which is 2 % of an unpipelined request.
inline const asio::error_code kNoError;

class ByteStream {
 public:
  // A batch of 16 lent values is 33 pieces with the lengths between them. A second send for the last line end
  // would wake the client a second time.
  static constexpr std::size_t kMostPieces = 64;

  // A closed one.
  ByteStream() = default;
  // Takes the descriptor over.
  explicit ByteStream(int descriptor);
  ByteStream(ByteStream&& other) noexcept;
  ByteStream& operator=(ByteStream&& other) noexcept;
  ~ByteStream();

  // How many bytes came. 0 without an error: the peer has closed. An error "would block" is none.
  std::size_t read(std::span<char> into, asio::error_code& error) { return read(into, {}, error); }
  // What does not fit into `first` goes to `second`.
  std::size_t read(std::span<char> first, std::span<char> second, asio::error_code& error);
  // How many bytes left. Pieces beyond kMostPieces wait for the next call.
  std::size_t write(std::span<const std::string_view> pieces, asio::error_code& error);
  void close();

  // Without an event loop: blocks until there is something to read, or room to write, or it has failed. False
  // when the time is over first.
  [[nodiscard]] bool wait_readable(MonoTime deadline) const;
  [[nodiscard]] bool wait_writable(MonoTime deadline) const;

  [[nodiscard]] int descriptor() const { return descriptor_; }
  [[nodiscard]] bool is_open() const { return descriptor_ >= 0; }

 private:
  int descriptor_ = -1;
};

[[nodiscard]] bool would_block(const asio::error_code& error);

}  // namespace skein
