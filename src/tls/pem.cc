#include "pem.h"

#include <algorithm>
#include <ctime>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

namespace skein::pem {

namespace {

using Bio = std::unique_ptr<BIO, FreedBy<BIO_free>>;

Bio reader_of(const TlsFile& file) {
  ERR_clear_error();
  return Bio(BIO_new_mem_buf(file.content.data(), static_cast<int>(file.content.size())));
}

struct Password {
  std::string_view text;
  bool was_asked_for = false;
};

// The password callback for encrypted PEM files. Without it, OpenSSL would prompt on the terminal.
int give_password(char* into, int capacity, int /*for_writing*/, void* given) {
  auto& password = *static_cast<Password*>(given);
  password.was_asked_for = true;
  if (password.text.empty() || password.text.size() > static_cast<std::size_t>(capacity)) return -1;
  std::ranges::copy(password.text, into);
  return static_cast<int>(password.text.size());
}

UnixMillis time_of(const ASN1_TIME* time) {
  std::tm parts{};
  return {ASN1_TIME_to_tm(time, &parts) == 1 ? ::timegm(&parts) * 1000 : 0};
}

std::string serial_of(const X509& certificate) {
  const std::unique_ptr<BIGNUM, FreedBy<BN_free>> number(
      ASN1_INTEGER_to_BN(X509_get0_serialNumber(&certificate), nullptr));
  char* const digits = number != nullptr ? BN_bn2hex(number.get()) : nullptr;
  std::string serial = digits != nullptr ? digits : "";
  OPENSSL_free(digits);
  return serial;
}

}  // namespace

Result<std::vector<Certificate>> parse_certificates(const TlsFile& file) {
  const Bio reader = reader_of(file);
  Password none;
  std::vector<Certificate> certificates;
  while (X509* const next = PEM_read_bio_X509_AUX(reader.get(), nullptr, give_password, &none))
    certificates.emplace_back(next);
  const bool is_at_end = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
  const std::string why = take_error();
  if (!is_at_end) return file.error("a certificate is corrupt or truncated (" + why + ")");
  if (certificates.empty()) return file.error("the file contains no PEM certificate");
  return certificates;
}

Result<Key> parse_key(const TlsFile& file, const std::string& password) {
  Password given{password};
  Key key(PEM_read_bio_PrivateKey(reader_of(file).get(), nullptr, give_password, &given));
  ERR_clear_error();
  if (key != nullptr) return key;
  if (!given.was_asked_for) return file.error("the file contains no complete PEM private key");
  return file.error(password.empty() ? "the key is encrypted, and no password is configured for it"
                                     : "the configured password does not decrypt the key");
}

Result<Key> parse_dh_parameters(const TlsFile& file) {
  Key parameters(PEM_read_bio_Parameters(reader_of(file).get(), nullptr));
  ERR_clear_error();
  if (parameters == nullptr || EVP_PKEY_is_a(parameters.get(), "DH") != 1)
    return file.error("the file contains no PEM DH parameters");
  return parameters;
}

CertificateInfo certificate_info(X509& certificate, const TlsFile& file) {
  return {.file = file.name,
          .subject = name_text(X509_get_subject_name(&certificate)),
          .serial = serial_of(certificate),
          .valid_from = time_of(X509_get0_notBefore(&certificate)),
          .valid_until = time_of(X509_get0_notAfter(&certificate)),
          .is_valid_for_clients = X509_check_purpose(&certificate, X509_PURPOSE_SSL_CLIENT, 0) == 1};
}

std::string name_text(const X509_NAME* name) {
  constexpr long kLongest = 200;
  const Bio text(BIO_new(BIO_s_mem()));
  X509_NAME_print_ex(text.get(), name, 0, XN_FLAG_RFC2253);
  char* bytes = nullptr;
  const long size = BIO_get_mem_data(text.get(), &bytes);
  return size > 0 ? std::string(bytes, static_cast<std::size_t>(std::min(size, kLongest))) : "";
}

std::string take_error() {
  const char* const reason = ERR_reason_error_string(ERR_peek_error());
  ERR_clear_error();
  return reason != nullptr ? reason : "OpenSSL gives no reason";
}

}  // namespace skein::pem
