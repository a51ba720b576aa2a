// Parses certificates, private keys and DH parameters in PEM format, and formats OpenSSL errors.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include <openssl/evp.h>
#include <openssl/x509.h>

#include <skein/tls/context.h>

namespace skein::pem {

template <auto Function>
struct FreedBy {
  void operator()(auto* object) const { Function(object); }
};
using Certificate = std::unique_ptr<X509, FreedBy<X509_free>>;
using Key = std::unique_ptr<EVP_PKEY, FreedBy<EVP_PKEY_free>>;

// Returns all certificates in the file. Fails if there are none.
[[nodiscard]] Result<std::vector<Certificate>> parse_certificates(const TlsFile& file);
[[nodiscard]] Result<Key> parse_key(const TlsFile& file, const std::string& password);
[[nodiscard]] Result<Key> parse_dh_parameters(const TlsFile& file);

[[nodiscard]] CertificateInfo certificate_info(X509& certificate, const TlsFile& file);
// Formats an X.509 name for logging, with unprintable characters escaped.
[[nodiscard]] std::string name_text(const X509_NAME* name);
// Clears this thread's OpenSSL error queue and returns the text of its first error, which is the root cause.
[[nodiscard]] std::string take_error();

}  // namespace skein::pem
