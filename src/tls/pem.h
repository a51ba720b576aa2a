// Certificates, keys and parameters out of the text of their files, and OpenSSL's errors as words.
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

// At least one.
[[nodiscard]] Result<std::vector<Certificate>> parse_certificates(const TlsFile& file);
[[nodiscard]] Result<Key> parse_key(const TlsFile& file, const std::string& password);
[[nodiscard]] Result<Key> parse_dh_parameters(const TlsFile& file);

[[nodiscard]] CertificateInfo facts_of(X509& certificate, const TlsFile& file);
// Printable, whatever the certificate has in it.
[[nodiscard]] std::string name_text(const X509_NAME* name);
// The first of this thread's errors, which is the cause of the others. None is left.
[[nodiscard]] std::string take_error();

}  // namespace skein::pem
