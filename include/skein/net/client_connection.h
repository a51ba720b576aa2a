// The bytes of one client: reads into memory that all share, gathered writes, closing.
//
// Knows no protocol. Input stays untouched until the connection's owner consumes it. ClientNet (client_net.h)
// finds out which connections are readable; a waiting connection holds no more memory than the bytes that
// wait for the rest of their request.
//
// Only the thread of its ClientNet may use a connection. Its socket can move to an I/O thread (io_threads.h),
// and the connection is then called remote.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include <skein/net/read_blocks.h>
#include <skein/net/stream.h>
#include <skein/resp/output.h>
#include <skein/resp/set_aside.h>

namespace skein {

class ClientNet;

class ClientConnection {
 public:
  // A large argument is received into memory of its own from this size on.
  static constexpr std::size_t kLarge = 32 * 1024;

  ClientConnection(ClientNet& net, ByteStream stream);
  ClientConnection(const ClientConnection&) = delete;
  ClientConnection& operator=(const ClientConnection&) = delete;
  ~ClientConnection();

  // The owner's object that belongs to this connection.
  void* owner = nullptr;

  // The bytes received and not consumed, without the arguments that were set aside.
  [[nodiscard]] std::string_view input() const { return {data_ + begin_, end_ - begin_}; }
  // Arguments beside the input; places count from its front. `origin`: where in the input parsing goes on.
  [[nodiscard]] SetAsides asides(std::size_t origin) const {
    if (asides_ == nullptr) [[likely]]
      return {};
    return {asides_->list, origin};
  }
  // Nothing of the input can be used before more of a large argument has come.
  [[nodiscard]] bool awaits_large() const { return asides_ != nullptr && !asides_->list.back().complete(); }
  // The memory of a whole argument that was set aside, or nothing.
  [[nodiscard]] OwnedBytes take(std::string_view argument);
  void consume(std::size_t bytes);
  // Returns the bytes consumed since the connection was opened, including the arguments that were set aside.
  [[nodiscard]] std::uint64_t consumed() const { return consumed_; }
  // To be called when a turn is over: what is left moves out of the shared block. Views of the input end
  // here. An argument of `large` bytes or more whose beginning stands at `at` is set aside: memory for it is
  // taken as its bytes come. False when there is no memory for what is left: it can only be closed.
  [[nodiscard]] bool keep_rest(std::size_t at = 0, std::size_t large = 0);
  // To be called instead when requests are left to be served in a later turn.
  void keep_waiting();
  // The client has ended, and all it sent has been received.
  [[nodiscard]] bool is_read_out() const { return read_out_; }
  // Whether it broke, or could not keep its rest, for lack of memory.
  [[nodiscard]] bool lacks_memory() const { return lacks_memory_; }
  // Whether it broke because the system would not watch its socket.
  [[nodiscard]] bool is_unwatchable() const { return is_unwatchable_; }
  // Bytes received and not consumed, all in all.
  [[nodiscard]] std::size_t unread() const;
  // Memory that holds them, what the owner has beside it because of them, and the coding's.
  [[nodiscard]] std::size_t input_memory() const {
    return own_capacity_ + (asides_ != nullptr ? asides_->memory : 0) + owner_memory_ + coding_memory_;
  }
  void set_owner_memory(std::size_t bytes);
  [[nodiscard]] std::size_t owner_memory() const { return owner_memory_; }

  // Whether new input is read when it comes. Not reading pushes back on the client; that it has gone is
  // noticed all the same. Costs nothing unless something comes meanwhile.
  void set_reading(bool on);
  // Nothing is read any more, and its end is not told again.
  void stop_reading();
  // Sends what it can. False when some of it has to wait; ClientHandler::on_writable tells when to go on.
  bool flush(Output& output);
  // Like `flush` for the first `size` bytes. Returns how many have been sent.
  std::size_t flush_prefix(Output& output, std::size_t size);
  // Sends pieces that somebody else keeps, once: how many bytes the socket took. Nothing while
  // it is known to take none. Fewer than all: ClientHandler::on_writable tells when to go on.
  std::size_t send(std::span<const std::string_view> pieces);
  // There is more to send, but others come first: on_writable follows when the socket takes more.
  void send_later();
  [[nodiscard]] bool waits_to_send() const { return writing_; }
  // Ends it. ClientHandler::on_released follows, not from inside this call.
  void close();
  [[nodiscard]] bool is_open() const { return stream_.is_open(); }
  [[nodiscard]] SocketOptions options() const { return stream_.options(); }
  [[nodiscard]] int shown_number() const { return stream_.shown_number(); }
  [[nodiscard]] bool is_plain() const { return stream_.is_plain(); }
  // Closes the connection without closing its socket, and without a call of ClientHandler::on_released.
  [[nodiscard]] ByteStream release_stream();

  [[nodiscard]] bool is_remote() const { return is_remote_; }
  [[nodiscard]] bool may_become_remote() const {
    return !is_remote_ && !stays_local_ && !writing_ && !read_out_ && !is_unwatchable_ && is_open();
  }
  // Brings the socket back from its I/O thread for good. Until it has arrived, it accepts no bytes.
  void recall();
  // Returns the bytes that were flushed but that an I/O thread still holds, because the socket is full.
  [[nodiscard]] std::size_t backlog() const { return is_remote_ ? remote_backlog() : 0; }
  // Returns whether the socket has accepted all flushed bytes, so that closing it loses none. If not,
  // ClientHandler::on_writable is called when it has.
  [[nodiscard]] bool confirm_sent();

 private:
  friend class ClientNet;
  friend class RemoteSocket;
  friend class WorkerLink;

  enum class ReadResult : std::uint8_t { kData, kNothing, kEnded, kBroken };
  // The events of the socket's input that the readiness set is asked to tell.
  enum class Watched : std::uint8_t { kInput, kEnd, kNothing };

  // The sums are kept because there may be many of them.
  struct Asides {
    std::vector<SetAside> list;  // never empty; only the last may be incomplete
    std::size_t received = 0;
    std::size_t memory = 0;
  };

  ReadResult read();
  // Nothing waits here, and it is not known to say much at a time.
  [[nodiscard]] bool may_be_read_together() const {
    return reading_ && !sends_much_ && block_ == nullptr && end_ == begin_ && asides_ == nullptr &&
           (is_plain() || stream_.coding().is_idle());
  }
  // Takes over bytes from the client that were received into memory where they cannot stay. `may_have_more`:
  // there was no room for more.
  void adopt_received(std::string_view bytes, bool may_have_more);
  // The same of bytes that the coding has to open. Whether there is input.
  [[nodiscard]] bool adopt_coded(std::string_view bytes, bool may_have_more);
  ReadResult read_aside();
  std::size_t receive(std::span<char> first, std::span<char> second, ReadResult& result);
  std::size_t write_pieces(const Output& output, asio::error_code& error);
  void watch(Watched what);
  void watch_for();
  [[nodiscard]] std::uint32_t wanted_events() const;
  void recheck_coded();
  // Puts `stand_in` in the socket's place, and returns the socket.
  [[nodiscard]] ByteStream replace_stream(std::unique_ptr<ByteStream::Coding> stand_in);
  void restore_stream(ByteStream stream);
  [[nodiscard]] std::size_t remote_backlog() const;
  void drop_input();
  void adopt_window(char* data, std::size_t size);
  [[nodiscard]] std::size_t room_for(std::size_t received, std::size_t size) const;
  [[nodiscard]] bool has_memory(std::size_t size);
  // False, and nothing has changed, where there is no memory.
  [[nodiscard]] bool move_to_own(std::size_t room);
  [[nodiscard]] bool set_aside(std::size_t at, std::size_t size);
  // In the sum that the net keeps.
  void count(std::size_t more, std::size_t less);
  void count_coding() {
    if (is_plain()) [[likely]]
      return;
    const auto now = static_cast<std::uint32_t>(stream_.coding_memory());
    count(now, std::exchange(coding_memory_, now));
  }

  ClientNet* net_;
  ByteStream stream_;
  // Packed, as there may be many idle connections.
  bool sends_very_large_ : 1 = false;  // arguments: one was set aside after the last receive
  bool sends_much_ : 1 = false;        // at a time: more than is read together with others
  bool reading_ : 1 = false;
  bool read_out_ : 1 = false;
  bool writing_ : 1 = false;  // waits until the socket takes more
  bool lacks_memory_ : 1 = false;
  bool is_unwatchable_ : 1 = false;
  bool listed_ : 1 = false;       // in ClientNet's list for the next turn
  bool awaits_read_ : 1 = false;  // in its queue of those with a coding that are to be read
  bool is_remote_ : 1 = false;
  bool stays_local_ : 1 = false;
  Watched watched_ = Watched::kNothing;
  // The bit width of the size of the last large argument that arrived completely.
  std::uint8_t last_large_bits_ = 0;
  std::uint32_t coding_memory_ = 0;  // as it was last counted
  char* data_ = nullptr;             // in a shared block, or of its own
  std::size_t begin_ = 0;
  std::size_t end_ = 0;
  std::uint64_t consumed_ = 0;
  std::size_t own_capacity_ = 0;  // 0: data_ is not its own
  ReadBlock* block_ = nullptr;    // that data_ is in
  std::unique_ptr<Asides> asides_;
  std::size_t owner_memory_ = 0;
};

}  // namespace skein
