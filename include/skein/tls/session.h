// The handshake, encryption and decryption of one TLS connection.
//
// It does no socket I/O and never blocks. OpenSSL reads from the caller's buffer and appends to a string, so
// one system call can transfer many records.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include <skein/tls/context.h>

struct ssl_st;

namespace skein {

// Whether a client must present a certificate signed by a trusted CA, as in tls-auth-clients.
enum class ClientAuth : std::uint8_t { kNone, kOptional, kRequired };

enum class CertificateField : std::uint8_t { kNone, kCommonName, kUri };

// The maximum plaintext size of a TLS record, and its maximum size on the wire.
inline constexpr std::size_t kRecordContent = 16 * 1024;
inline constexpr std::size_t kLongestRecord = 5 + kRecordContent + 2048;
// The first bytes of TLS handshake and alert records. No RESP request or cluster bus packet starts with the
// handshake byte, so it identifies a TLS peer.
inline constexpr char kHelloByte = 0x16;
inline constexpr char kAlertByte = 0x15;

// Returns the size of the first TLS record in `received`, or 0 if it is incomplete. For an oversized record
// it returns the header size, so that decryption rejects the record immediately.
[[nodiscard]] std::size_t whole_record(std::string_view received);

// Returns whether `error` is a TLS protocol error rather than a system error.
[[nodiscard]] bool is_tls_error(const std::error_code& error);

class TlsSession {
 public:
  // These functions create the server side and the client side of a connection. They return null if OpenSSL
  // cannot set it up. `context` must outlive the handshake.
  [[nodiscard]] static std::unique_ptr<TlsSession> accept(const TlsContext& context, ClientAuth client_auth);
  [[nodiscard]] static std::unique_ptr<TlsSession> connect(const TlsContext& context,
                                                           const std::string& host);
  TlsSession(const TlsSession&) = delete;
  TlsSession& operator=(const TlsSession&) = delete;
  ~TlsSession();

  // Advances the handshake, consuming bytes from `received`, and returns true once it is complete. The caller
  // should send `to_send` even after an error, because it then holds the alert for the peer.
  [[nodiscard]] Result<bool> handshake(std::string_view& received, std::string& to_send);

  // Returns names from the peer's verified certificate. `field` selects either the common name or the subject
  // alternative names of type URI. The result is empty if the peer has presented no verified certificate.
  [[nodiscard]] std::vector<std::string> peer_names(CertificateField field) const;

  struct Decrypted {
    std::size_t bytes = 0;  // The plaintext size, which is 0 for a record without application data.
    bool is_end = false;    // True if the peer has sent close_notify.
    std::error_code error;
  };
  // Decrypts one complete record into `into`. If the plaintext does not fit, call again with an empty
  // `record` to get the rest.
  [[nodiscard]] Decrypted decrypt(std::string_view record, std::span<char> into, std::string& to_send);
  [[nodiscard]] bool has_rest_of_record() const { return has_rest_; }
  // Returns whether `record` is the empty fragment that a TLS 1.0 peer sends before each write to randomize
  // the CBC initialization vector. Call it only for a record from which decrypt() produced no data.
  [[nodiscard]] bool is_empty_fragment(std::string_view record) const;
  // Encrypts `plain` as one record and appends it to `to_send`. `plain` must have 1 to kRecordContent bytes.
  [[nodiscard]] std::error_code encrypt(std::string_view plain, std::string& to_send);
  void send_close_notify(std::string& to_send);

 private:
  struct Callbacks;

  explicit TlsSession(ssl_st* ssl) : ssl_(ssl) {}
  [[nodiscard]] static std::unique_ptr<TlsSession> make(ssl_ctx_st* context);

  ssl_st* ssl_;
  // The buffers used by the OpenSSL callbacks. They are valid only during a call into OpenSSL.
  std::string_view input_;
  std::string* output_ = nullptr;
  std::string* refusal_ = nullptr;  // Receives the reason why the peer's certificate failed verification.
  bool has_rest_ = false;
  bool has_failed_ = false;
};

}  // namespace skein
