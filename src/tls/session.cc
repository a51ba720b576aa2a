#include <skein/tls/session.h>

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <skein/base/host_text.h>

#include "pem.h"

namespace skein {

namespace {

constexpr std::size_t kRecordHead = 5;

// An error category whose values are OpenSSL reason codes (SSL_R_*).
class TlsErrors final : public std::error_category {
 public:
  [[nodiscard]] const char* name() const noexcept override { return "tls"; }
  [[nodiscard]] std::string message(int reason) const override {
    const char* const text = ERR_reason_error_string(ERR_PACK(ERR_LIB_SSL, 0, reason));
    return fmt::format("TLS: {}", text != nullptr ? text : "protocol error");
  }
};

std::error_code error_of(int reason) {
  static const TlsErrors kErrors;
  return {reason, kErrors};
}

std::error_code take_error_code() {
  const unsigned long last = ERR_peek_last_error();
  ERR_clear_error();
  return error_of(ERR_GET_LIB(last) == ERR_LIB_SSL ? ERR_GET_REASON(last) : SSL_R_UNEXPECTED_RECORD);
}

std::size_t record_size(std::string_view head) {
  return kRecordHead + static_cast<unsigned char>(head[3]) * std::size_t{256} +
         static_cast<unsigned char>(head[4]);
}

// Frees the key material inside `key` by resetting its type. The object itself stays allocated.
void empty_key(EVP_PKEY* key) {
  if (key != nullptr) EVP_PKEY_set_type(key, EVP_PKEY_NONE);
}

// Frees the certificate chains and ephemeral keys after the handshake, which saves a third of the
// connection's memory. They are not needed again, because renegotiation is disabled and resumed sessions are
// not reverified.
void drop_handshake(SSL& ssl) {
  for (STACK_OF(X509)* const chain : {SSL_get_peer_cert_chain(&ssl), SSL_get0_verified_chain(&ssl)}) {
    while (sk_X509_num(chain) > 0) X509_free(sk_X509_pop(chain));
  }
  std::array<EVP_PKEY*, 2> exchanged{};
  SSL_get_tmp_key(&ssl, &exchanged[0]);
  SSL_get_peer_tmp_key(&ssl, &exchanged[1]);
  for (EVP_PKEY* const key : exchanged) {
    empty_key(key);
    EVP_PKEY_free(key);
  }
  // Free the peer's public key only with TLS 1.3. Older versions store it in the session cache, which other
  // threads use.
  const X509* const peer = SSL_get0_peer_certificate(&ssl);
  if (peer != nullptr && SSL_version(&ssl) >= TLS1_3_VERSION && SSL_is_server(&ssl) == 1)
    empty_key(X509_get0_pubkey(peer));
  ERR_clear_error();
}

bool certificate_names(X509* certificate, const std::string& host) {
  if (is_ip_address(host)) return X509_check_ip_asc(certificate, host.c_str(), 0) == 1;
  // OpenSSL would take a leading dot to mean any subdomain.
  return !host.starts_with('.') && X509_check_host(certificate, host.data(), host.size(), 0, nullptr) == 1;
}

}  // namespace

bool is_tls_error(const std::error_code& error) { return error.category() == error_of(0).category(); }

std::size_t whole_record(std::string_view received) {
  if (received.size() < kRecordHead) return 0;
  const std::size_t size = record_size(received);
  if (size > kLongestRecord) return kRecordHead;
  return size <= received.size() ? size : 0;
}

struct TlsSession::Callbacks {
  static TlsSession& session_of(BIO* bio) { return *static_cast<TlsSession*>(BIO_get_data(bio)); }

  static int read(BIO* bio, char* into, std::size_t capacity, std::size_t* count) {
    std::string_view& input = session_of(bio).input_;
    *count = input.copy(into, capacity);
    input.remove_prefix(*count);
    *count == 0 ? BIO_set_retry_read(bio) : BIO_clear_retry_flags(bio);
    return *count != 0 ? 1 : 0;
  }
  static int write(BIO* bio, const char* bytes, std::size_t size, std::size_t* count) {
    session_of(bio).output_->append(bytes, size);
    *count = size;
    return 1;
  }
  static long control(BIO* /*bio*/, int what, long /*number*/, void* /*pointer*/) {
    return what == BIO_CTRL_FLUSH ? 1 : 0;
  }
  static BIO_METHOD* method() {
    static BIO_METHOD* const kMethod = [] {
      BIO_METHOD* const made = BIO_meth_new(BIO_TYPE_SOURCE_SINK, "skein");
      BIO_meth_set_read_ex(made, read);
      BIO_meth_set_write_ex(made, write);
      BIO_meth_set_ctrl(made, control);
      return made;
    }();
    return kMethod;
  }

  // The certificate verification callback. It records which certificate failed and why, because OpenSSL's
  // handshake error includes neither.
  static int note_verdict(int is_good, X509_STORE_CTX* check) {
    if (is_good != 0) return is_good;
    const auto* ssl =
        static_cast<SSL*>(X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx()));
    std::string* const refusal = session_of(SSL_get_rbio(ssl)).refusal_;
    const X509* const certificate = X509_STORE_CTX_get_current_cert(check);
    if (refusal == nullptr || certificate == nullptr) return 0;
    *refusal = fmt::format("certificate verify failed: {} (certificate of '{}', issued by '{}')",
                           X509_verify_cert_error_string(X509_STORE_CTX_get_error(check)),
                           pem::name_text(X509_get_subject_name(certificate)),
                           pem::name_text(X509_get_issuer_name(certificate)));
    if (X509_STORE_CTX_get_error(check) == X509_V_ERR_HOSTNAME_MISMATCH)
      *refusal += "; use a name that the certificate has, or set tls-verify-host no";
    return 0;
  }

  // Like note_verdict, but the server's certificate must also have one of the hosts in the connection's
  // application data. OpenSSL's own check cannot accept either a name or an IP address.
  static int verify_hosts(int is_good, X509_STORE_CTX* check) {
    if (is_good == 0 || X509_STORE_CTX_get_error_depth(check) != 0) return note_verdict(is_good, check);
    const auto* ssl =
        static_cast<SSL*>(X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx()));
    const auto& hosts = *static_cast<const std::vector<std::string>*>(SSL_get_app_data(ssl));
    X509* const certificate = X509_STORE_CTX_get0_cert(check);
    if (std::ranges::any_of(hosts,
                            [&](const std::string& host) { return certificate_names(certificate, host); }))
      return 1;
    X509_STORE_CTX_set_error(check, X509_V_ERR_HOSTNAME_MISMATCH);
    if (std::string* const refusal = session_of(SSL_get_rbio(ssl)).refusal_)
      *refusal =
          fmt::format("certificate verify failed: hostname mismatch (the certificate of '{}' is not for {})",
                      pem::name_text(X509_get_subject_name(certificate)), fmt::join(hosts, " or "));
    return 0;
  }
};

std::unique_ptr<TlsSession> TlsSession::make(ssl_ctx_st* context) {
  std::unique_ptr<TlsSession> session(new TlsSession(SSL_new(context)));
  BIO* const bio = session->ssl_ != nullptr ? BIO_new(Callbacks::method()) : nullptr;
  if (bio == nullptr) return nullptr;
  BIO_set_data(bio, session.get());
  BIO_set_init(bio, 1);
  SSL_set_bio(session->ssl_, bio, bio);
  return session;
}

std::unique_ptr<TlsSession> TlsSession::accept(const TlsContext& context, ClientAuth client_auth) {
  auto session = make(context.accepting_.get());
  if (session == nullptr) return nullptr;
  const int mode = client_auth == ClientAuth::kNone       ? SSL_VERIFY_NONE
                   : client_auth == ClientAuth::kOptional ? SSL_VERIFY_PEER
                                                          : SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
  SSL_set_verify(session->ssl_, mode, Callbacks::note_verdict);
  // Use a separate session ID context for each verification mode. A session created without a client
  // certificate must not be resumed on a port that requires one, such as the cluster bus.
  const auto kind = static_cast<unsigned char>(client_auth);
  SSL_set_session_id_context(session->ssl_, &kind, 1);
  SSL_set_accept_state(session->ssl_);
  return session;
}

std::unique_ptr<TlsSession> TlsSession::connect(const TlsContext& context, const std::string& host) {
  auto session = make(context.connecting_.get());
  if (session == nullptr) return nullptr;
  SSL* const ssl = session->ssl_;
  const bool is_name = !host.empty() && !is_ip_address(host);
  const bool verifies = is_name ? context.verifies_name_ : context.verifies_address_;
  const std::vector<std::string>& hosts = context.server_hosts_;
  if (const auto name = std::ranges::find_if_not(hosts, is_ip_address); name != hosts.end()) {
    SSL_set_tlsext_host_name(ssl, name->c_str());
  } else if (!is_ip_address(host)) {
    SSL_set_tlsext_host_name(ssl, host.c_str());
  }
  if (!context.verifies_server_) {
    SSL_set_verify(ssl, SSL_VERIFY_NONE, nullptr);
  } else if (verifies && !hosts.empty()) {
    if (SSL_set_app_data(ssl, const_cast<std::vector<std::string>*>(&hosts)) != 1) return nullptr;
    SSL_set_verify(ssl, SSL_VERIFY_PEER, Callbacks::verify_hosts);
  } else {
    SSL_set_verify(ssl, SSL_VERIFY_PEER, Callbacks::note_verdict);
    if (verifies && (host.empty() || SSL_set1_host(ssl, host.c_str()) != 1)) return nullptr;
  }
  SSL_set_connect_state(ssl);
  return session;
}

TlsSession::~TlsSession() { SSL_free(ssl_); }

Result<bool> TlsSession::handshake(std::string_view& received, std::string& to_send) {
  std::string refusal;
  input_ = received;
  output_ = &to_send;
  refusal_ = &refusal;
  ERR_clear_error();
  const int done = SSL_do_handshake(ssl_);
  refusal_ = nullptr;
  received = std::exchange(input_, {});
  if (done == 1) {
    drop_handshake(*ssl_);
    return true;
  }
  if (SSL_get_error(ssl_, done) == SSL_ERROR_WANT_READ) return false;
  has_failed_ = true;
  const std::string why = pem::take_error();
  return Error(refusal.empty() ? why : refusal);
}

// decrypt() avoids SSL_get_error, which requires clearing the thread's error queue before every read.
// Clearing the queue would add about 10% to the cost of a short record.
TlsSession::Decrypted TlsSession::decrypt(std::string_view record, std::span<char> into,
                                          std::string& to_send) {
  if (!record.empty() && record_size(record) > kLongestRecord) {
    has_failed_ = true;
    return {.error = error_of(SSL_R_ENCRYPTED_LENGTH_TOO_LONG)};
  }
  input_ = record;
  output_ = &to_send;
  std::size_t bytes = 0;
  const int done = SSL_read_ex(ssl_, into.data(), into.size(), &bytes);
  input_ = {};
  has_rest_ = done == 1 && bytes == into.size() && SSL_pending(ssl_) > 0;
  if (done == 1) [[likely]]
    return {.bytes = bytes};
  if (SSL_want_read(ssl_) && ERR_peek_error() == 0) return {};
  if (ERR_peek_error() == 0 && (SSL_get_shutdown(ssl_) & SSL_RECEIVED_SHUTDOWN) != 0) return {.is_end = true};
  has_failed_ = true;
  return {.error = take_error_code()};
}

bool TlsSession::is_empty_fragment(std::string_view record) const {
  return SSL_version(ssl_) == TLS1_VERSION && record.starts_with(char{SSL3_RT_APPLICATION_DATA});
}

std::error_code TlsSession::encrypt(std::string_view plain, std::string& to_send) {
  output_ = &to_send;
  std::size_t taken = 0;
  if (!has_failed_ && SSL_write_ex(ssl_, plain.data(), plain.size(), &taken) == 1) [[likely]]
    return {};
  has_failed_ = true;
  return take_error_code();
}

void TlsSession::send_close_notify(std::string& to_send) {
  if (has_failed_) return;
  output_ = &to_send;
  if (SSL_shutdown(ssl_) < 0) ERR_clear_error();
}

std::vector<std::string> TlsSession::peer_names(CertificateField field) const {
  std::vector<std::string> names;
  const X509* const peer = field != CertificateField::kNone ? SSL_get0_peer_certificate(ssl_) : nullptr;
  if (peer == nullptr || SSL_get_verify_result(ssl_) != X509_V_OK) return names;
  // Copy each name with its full length. Stopping at a NUL byte would let "admin\0x" authenticate as "admin".
  const auto add = [&](const ASN1_STRING* text) {
    unsigned char* utf8 = nullptr;
    const int size = ASN1_STRING_to_UTF8(&utf8, text);
    if (size > 0) names.emplace_back(reinterpret_cast<const char*>(utf8), static_cast<std::size_t>(size));
    OPENSSL_free(utf8);
  };
  if (field == CertificateField::kCommonName) {
    const X509_NAME* const subject = X509_get_subject_name(peer);
    if (const int at = X509_NAME_get_index_by_NID(subject, NID_commonName, -1); at >= 0)
      add(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at)));
  } else {
    auto* const others =
        static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(peer, NID_subject_alt_name, nullptr, nullptr));
    for (int i = 0; i < sk_GENERAL_NAME_num(others); ++i) {
      if (const GENERAL_NAME* name = sk_GENERAL_NAME_value(others, i); name->type == GEN_URI)
        add(name->d.uniformResourceIdentifier);
    }
    GENERAL_NAMES_free(others);
  }
  ERR_clear_error();
  return names;
}

}  // namespace skein
