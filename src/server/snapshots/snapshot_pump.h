// Carries a streamed snapshot from the writer thread's pipe to the component that sends it to a peer.
#pragma once

#include <array>
#include <cerrno>
#include <functional>
#include <memory>
#include <string_view>
#include <utility>

#include <unistd.h>

#include <asio/io_context.hpp>
#include <asio/posix/stream_descriptor.hpp>

namespace skein {

class SnapshotPump : public std::enable_shared_from_this<SnapshotPump> {
 public:
  struct Reader {
    std::function<void(std::string_view)> on_bytes;
    std::function<bool()> want_more;  // After it has returned false, nothing is read until wait().
    std::function<void()> on_end;     // The writer has closed the pipe.
  };

  // Takes ownership of the descriptor, which must be non-blocking.
  SnapshotPump(asio::io_context& loop, int descriptor, Reader reader)
      : pipe_(loop, descriptor), reader_(std::move(reader)) {}

  void wait() {
    if (!pipe_.is_open() || std::exchange(is_waiting_, true)) return;
    pipe_.async_wait(asio::posix::stream_descriptor::wait_read,
                     [self = shared_from_this()](const asio::error_code& error) {
                       self->is_waiting_ = false;
                       if (!error && self->pipe_.is_open()) self->read();
                     });
  }
  // Closes the pipe, which also ends a blocked write to it. The reader is not called afterwards.
  void stop() {
    asio::error_code ignored;
    pipe_.close(ignored);
  }

 private:
  void read() {
    // Other events get their turn after this many reads.
    constexpr int kReads = 4;
    for (int i = 0; i < kReads; ++i) {
      if (!reader_.want_more()) return;
      const ssize_t got = ::read(pipe_.native_handle(), buffer_.data(), buffer_.size());
      if (got < 0 && errno == EINTR) continue;
      if (got < 0 && errno == EAGAIN) break;
      if (got <= 0) {
        stop();
        return reader_.on_end();
      }
      reader_.on_bytes({buffer_.data(), static_cast<std::size_t>(got)});
      if (!pipe_.is_open()) return;
    }
    wait();
  }

  asio::posix::stream_descriptor pipe_;
  Reader reader_;
  std::array<char, 64UL * 1024> buffer_;
  bool is_waiting_ = false;
};

}  // namespace skein
