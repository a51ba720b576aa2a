#include <skein/tls/purpose.h>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <memory>

namespace skein {

bool permits_client_auth(std::string_view pem) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> source(BIO_new_mem_buf(pem.data(),
                                                                         static_cast<int>(pem.size())),
                                                         BIO_free);
  // Without a callback, OpenSSL would ask for the password of an encrypted block on the terminal.
  const auto no_password = [](char*, int, int, void*) { return -1; };
  const std::unique_ptr<X509, decltype(&X509_free)> certificate(
      source != nullptr ? PEM_read_bio_X509_AUX(source.get(), nullptr, no_password, nullptr) : nullptr,
      X509_free);
  const bool permits =
      certificate != nullptr && X509_check_purpose(certificate.get(), X509_PURPOSE_SSL_CLIENT, 0) == 1;
  ERR_clear_error();
  return permits;
}

}  // namespace skein
