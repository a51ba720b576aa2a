// Encrypts and decrypts a stream's bytes after the TLS handshake.
//
// A read makes one recv call and decrypts the complete records into the caller's buffer. A write packs the
// caller's buffers into records and sends them together. A connection buffers only the leftover bytes.
#pragma once

#include <memory>
#include <string>

#include <skein/net/stream.h>
#include <skein/tls/session.h>

namespace skein {

class TlsCoding final : public ByteStream::Coding {
 public:
  // `received` holds any bytes that arrived after the last handshake message.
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
    return memory() == 0 && unreported_ == 0 && !has_hidden_bytes();
  }
  std::size_t decode(std::string_view received, std::span<char> into) override;
  bool encode(std::string_view piece, std::string& coded) override;
  std::size_t on_sent(std::string_view coded, std::size_t sent) override;
  void end(ByteStream& stream) override;

 private:
  [[nodiscard]] std::string_view kept() const { return std::string_view(kept_).substr(kept_from_); }
  // Decrypts complete records into `into` and removes them from `ciphertext`. Returns the plaintext size.
  std::size_t decrypt_records(std::string_view& ciphertext, std::span<char> into);
  void note_empty_record();
  // Writes `unsent_` to the socket and returns how many bytes the socket accepted.
  std::size_t send_unsent(ByteStream& stream, asio::error_code& error);
  // Returns how many already encrypted plaintext bytes, up to `most`, to report as written now.
  std::size_t count_written(std::size_t most);

  std::unique_ptr<TlsSession> session_;
  std::string kept_;  // Received ciphertext. The part from `kept_from_` on is not decrypted yet.
  std::size_t kept_from_ = 0;
  std::string unsent_;  // Ciphertext that the socket has not accepted yet.
  // The number of plaintext bytes that are encrypted but not yet reported as written. The caller keeps these
  // bytes in its output buffer and passes them to the next write(). Waiting for the socket and the output
  // buffer limits therefore work as they do without TLS.
  std::size_t unreported_ = 0;
  // Rate limits TLS records without data. Each such record adds a second to this time, and the connection
  // fails if this time gets too far ahead of the clock.
  MonoTime empty_records_until_{};
  std::size_t recent_bytes_ = 0;  // The number of bytes decrypted since the last empty record.
  asio::error_code failure_;
  bool has_ended_ = false;
};

}  // namespace skein
