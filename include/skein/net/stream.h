// A connected byte stream: non-blocking reads and gathered writes, on sockets of every family. All bytes of
// this process that cross a socket pass here, or through socket_batch.h where several clients are ready
// together.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include <asio/error_code.hpp>

#include <skein/base/time.h>
#include <skein/net/socket_options.h>

struct epoll_event;

namespace skein {

// To copy: each one made anew asks the library for its category, which is 2 % of an unpipelined request.
inline const asio::error_code kNoError;

class ByteStream {
 public:
  // Stands between a stream's users and its socket, as encryption does. It moves the socket's bytes by
  // `read_plain` and `write_plain`.
  class Coding {
   public:
    virtual ~Coding() = default;
    virtual std::size_t read(ByteStream& stream, std::span<char> into, asio::error_code& error) = 0;
    // A writer offers again what was not taken, as it would to a socket: a coding may have worked on it.
    virtual std::size_t write(ByteStream& stream, std::span<const std::string_view> pieces,
                              asio::error_code& error) = 0;
    [[nodiscard]] virtual bool has_hidden_bytes() const = 0;
    // Of the bytes that it keeps.
    [[nodiscard]] virtual std::size_t memory() const { return 0; }
    // For a SocketBatch, which moves the bytes itself. Only while the coding is idle, which one without these
    // functions never is.
    [[nodiscard]] virtual bool is_idle() const { return false; }
    // As `read`, of bytes that were received. An end or an error is told by the next `read`.
    virtual std::size_t decode(std::string_view /*received*/, std::span<char> /*into*/) { return 0; }
    // Appends to `coded`, and `on_sent` must follow. False, and nothing is done, where `write` has to do it.
    virtual bool encode(std::string_view /*piece*/, std::string& /*coded*/) { return false; }
    // How many bytes of the piece count as written.
    virtual std::size_t on_sent(std::string_view /*coded*/, std::size_t /*sent*/) { return 0; }
    // The socket is closed next.
    virtual void end(ByteStream& /*stream*/) {}
  };

  // 144 lent values, the most of one send, are 289 pieces with the lengths between them. A second send for
  // the last line end would wake the client a second time.
  static constexpr std::size_t kMostPieces = 290;

  // A closed one.
  ByteStream() = default;
  // Takes the descriptor over.
  explicit ByteStream(int descriptor);
  // The same for a descriptor that already has O_NONBLOCK.
  [[nodiscard]] static ByteStream adopt_non_blocking(int descriptor) {
    ByteStream stream;
    stream.descriptor_ = descriptor;
    return stream;
  }
  ByteStream(ByteStream&& other) noexcept;
  ByteStream& operator=(ByteStream&& other) noexcept;
  ~ByteStream();

  // How many bytes came. 0 without an error: the peer has closed. An error "would block" is none.
  std::size_t read(std::span<char> into, asio::error_code& error) { return read(into, {}, error); }
  // Bytes that do not fit into `first` may go to `second`.
  std::size_t read(std::span<char> first, std::span<char> second, asio::error_code& error) {
    return is_plain() ? read_plain(first, second, error) : coding_->read(*this, first, error);
  }
  // How many bytes left. Pieces beyond kMostPieces wait for the next call.
  std::size_t write(std::span<const std::string_view> pieces, asio::error_code& error) {
    return is_plain() ? write_plain(pieces, error) : coding_->write(*this, pieces, error);
  }
  void close();
  // Returns a stream that shows this one's descriptor but does all its I/O through `coding`. Its Coding::end
  // must call forget_descriptor(), because this stream still owns the socket.
  [[nodiscard]] ByteStream make_stand_in(std::unique_ptr<Coding> coding) const {
    ByteStream stand_in;
    stand_in.descriptor_ = descriptor_;
    stand_in.coding_ = std::move(coding);
    return stand_in;
  }
  void forget_descriptor() { descriptor_ = -1; }

  // Without an event loop: blocks until there is something to read, or room to write, or it has failed. False
  // when the time is over first.
  [[nodiscard]] bool wait_readable(MonoTime deadline) const;
  [[nodiscard]] bool wait_writable(MonoTime deadline) const;
  // Blocks as they do. False when the stream has failed or the time is over.
  [[nodiscard]] bool write_all(std::string_view bytes, MonoTime deadline);

  void code_with(std::unique_ptr<Coding> coding) { coding_ = std::move(coding); }
  [[nodiscard]] bool is_plain() const { return coding_ == nullptr; }
  // A read would give bytes that have left the socket already, so that no event will tell of them.
  [[nodiscard]] bool has_hidden_bytes() const { return !is_plain() && coding_->has_hidden_bytes(); }
  [[nodiscard]] Coding& coding() const { return *coding_; }
  [[nodiscard]] std::size_t coding_memory() const { return is_plain() ? 0 : coding_->memory(); }
  std::size_t read_plain(std::span<char> first, std::span<char> second, asio::error_code& error);
  std::size_t write_plain(std::span<const std::string_view> pieces, asio::error_code& error);

  // Of the socket itself, and nothing is taken out of it.
  struct Glance {
    std::optional<char> first;  // of the bytes that wait
    bool has_ended = false;     // behind them
  };
  [[nodiscard]] Glance glance() const;

  [[nodiscard]] SocketOptions options() const { return SocketOptions(descriptor_); }
  // epoll_ctl for this stream's socket; false where the system refuses.
  bool watch_in(int set, int operation, epoll_event* event) const;
  // As CLIENT LIST shows it.
  [[nodiscard]] int shown_number() const { return descriptor_; }
  [[nodiscard]] bool is_open() const { return descriptor_ >= 0; }

 private:
  friend class LoopStream;   // has the loop watch the socket, and asks for its addresses
  friend class SocketBatch;  // moves the bytes of many streams

  int descriptor_ = -1;
  std::unique_ptr<Coding> coding_;
};

[[nodiscard]] bool would_block(const asio::error_code& error);

}  // namespace skein
