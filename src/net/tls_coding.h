// TLS between a stream's users and its socket, once the handshake is done.
//
// A read is one receive, whose whole records are opened into the reader's memory. A write gathers its pieces
// into records, which leave with one send. A connection keeps only the bytes that were left over of either.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include <skein/net/stream.h>
#include <skein/tls/session.h>

namespace skein {

class TlsCoding final : public ByteStream::Coding {
 public:
  // `received`: what came behind the handshake.
  TlsCoding(std::unique_ptr<TlsSession> session, std::string_view received)
      : session_(std::move(session)), kept_(received) {}

  std::size_t read(ByteStream& stream, std::span<char> into, asio::error_code& error) override;
  std::size_t write(ByteStream& stream, std::span<const std::string_view> pieces,
                    asio::error_code& error) override;
  [[nodiscard]] bool has_hidden_bytes() const override;
  [[nodiscard]] std::size_t memory() const override {
    return (kept_.empty() ? 0 : kept_.capacity()) + (unsent_.empty() ? 0 : unsent_.capacity());
  }
  [[nodiscard]] bool is_idle() const override {
    return memory() == 0 && sealed_ahead_ == 0 && !has_hidden_bytes();
  }
  std::size_t decode(std::string_view received, std::span<char> into) override;
  bool encode(std::string_view piece, std::string& coded) override;
  std::size_t on_sent(std::string_view coded, std::size_t sent) override;
  void end(ByteStream& stream) override;

 private:
  [[nodiscard]] std::string_view kept() const { return std::string_view(kept_).substr(kept_from_); }
  // `sealed` becomes what is left of it.
  std::size_t open_records(std::string_view& sealed, std::span<char> into);
  void note_empty_record();
  // How many bytes of `unsent_` have left.
  std::size_t send_unsent(ByteStream& stream, asio::error_code& error);
  // Of the plain bytes that are sealed already, so many count as written now.
  std::size_t count_written(std::size_t most);

  std::unique_ptr<TlsSession> session_;
  std::string kept_;  // received and not opened, from `kept_from_` on
  std::size_t kept_from_ = 0;
  std::string unsent_;  // sealed, and not taken by the socket
  // Plain bytes in `unsent_`, or behind it already, that the writer was not told of. It offers them again, so
  // it waits for the socket and counts them against its limits as it does without TLS.
  std::size_t sealed_ahead_ = 0;
  MonoTime empty_records_until_{};  // each one moves it on, and it may be only so far ahead
  std::size_t opened_lately_ = 0;   // bytes since the last empty record
  asio::error_code failure_;
  bool has_ended_ = false;
};

}  // namespace skein
