// One end of one TLS connection: bytes in, bytes out.
//
// Knows no socket. OpenSSL reads what it is handed and writes to the end of a string, so one receive and one
// send serve any number of records, and nothing here ever waits.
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

// Whether a client has to show a certificate of one of the authorities.
enum class ClientProof : std::uint8_t { kNone, kOptional, kRequired };

enum class CertificateField : std::uint8_t { kNone, kCommonName, kUri };

// The most plain bytes of one record, and the longest that a record can be with them.
inline constexpr std::size_t kRecordContent = 16 * 1024;
inline constexpr std::size_t kLongestRecord = 5 + kRecordContent + 2048;
// A handshake begins with this byte, and neither a request nor a packet of the bus does.
inline constexpr char kHelloByte = 0x16;
inline constexpr char kAlertByte = 0x15;

// The size of the first record when it is all there, else 0. What can become no record counts as one, for
// TlsSession::open to refuse.
[[nodiscard]] std::size_t whole_record(std::string_view received);

// Whether TlsSession has made it, and not the system.
[[nodiscard]] bool is_tls_error(const std::error_code& error);

class TlsSession {
 public:
  // Null where OpenSSL lacks memory.
  [[nodiscard]] static std::unique_ptr<TlsSession> accept(const TlsContext& context, ClientProof proof);
  [[nodiscard]] static std::unique_ptr<TlsSession> call(const TlsContext& context, const std::string& host);
  TlsSession(const TlsSession&) = delete;
  TlsSession& operator=(const TlsSession&) = delete;
  ~TlsSession();

  // Takes the handshake as far as `received` allows: true when it is done, and `received` is what follows it.
  // `to_send` grows with an error too, by the alert that tells the peer.
  [[nodiscard]] Result<bool> shake_hands(std::string_view& received, std::string& to_send);

  // Returns the common name, or the URIs among the subject alternative names, of the peer's verified
  // certificate. The result is empty if the peer has shown none.
  [[nodiscard]] std::vector<std::string> peer_names(CertificateField field) const;

  struct Opened {
    std::size_t bytes = 0;  // none of a record that only concerns TLS itself
    bool is_end = false;    // the peer has said that it sends no more
    std::error_code error;
  };
  // One whole record; or none, for what did not fit of the last one.
  [[nodiscard]] Opened open(std::string_view record, std::span<char> into, std::string& to_send);
  [[nodiscard]] bool has_rest_of_record() const { return has_rest_; }
  // Returns whether `record`, which held no data, is the empty fragment that a TLS 1.0 peer sends before
  // each write to randomize the CBC initialization vector.
  [[nodiscard]] bool is_empty_fragment(std::string_view record) const;
  // Not empty, and at most kRecordContent.
  [[nodiscard]] std::error_code seal(std::string_view plain, std::string& to_send);
  void say_end(std::string& to_send);

 private:
  struct Callbacks;

  explicit TlsSession(ssl_st* ssl) : ssl_(ssl) {}
  [[nodiscard]] static std::unique_ptr<TlsSession> make(ssl_ctx_st* context);

  ssl_st* ssl_;
  // For OpenSSL, during one call.
  std::string_view input_;
  std::string* output_ = nullptr;
  std::string* refusal_ = nullptr;  // of the peer's certificate
  bool has_rest_ = false;
  bool has_failed_ = false;
};

}  // namespace skein
