#include <skein/base/hmac.h>

#include <openssl/core_names.h>
#include <openssl/evp.h>

#include <skein/base/assert.h>

namespace skein {

void Hmac::Free::operator()(evp_mac_ctx_st* context) const { EVP_MAC_CTX_free(context); }

Hmac::Hmac(std::string_view key) {
  EVP_MAC* const algorithm = EVP_MAC_fetch(nullptr, OSSL_MAC_NAME_HMAC, nullptr);
  SKEIN_ASSERT(algorithm != nullptr);
  context_.reset(EVP_MAC_CTX_new(algorithm));
  EVP_MAC_free(algorithm);
  SKEIN_ASSERT(context_ != nullptr);
  char digest[] = OSSL_DIGEST_NAME_SHA2_256;
  const OSSL_PARAM parameters[] = {OSSL_PARAM_construct_utf8_string(OSSL_MAC_PARAM_DIGEST, digest, 0),
                                   OSSL_PARAM_construct_end()};
  const int done = EVP_MAC_init(context_.get(), reinterpret_cast<const unsigned char*>(key.data()),
                                key.size(), parameters);
  SKEIN_ASSERT(done == 1);
}

Hmac::Sum Hmac::of(std::initializer_list<std::string_view> pieces) const {
  // Work on a copy of the keyed context, because EVP_MAC_init without a key does not reset a used context
  // before OpenSSL 3.0.3.
  const std::unique_ptr<EVP_MAC_CTX, Free> copy(EVP_MAC_CTX_dup(context_.get()));
  SKEIN_ASSERT(copy != nullptr);
  int done = 1;
  for (const std::string_view piece : pieces)
    done &= EVP_MAC_update(copy.get(), reinterpret_cast<const unsigned char*>(piece.data()), piece.size());
  Sum sum;
  std::size_t size = 0;
  done &= EVP_MAC_final(copy.get(), reinterpret_cast<unsigned char*>(sum.data()), &size, sum.size());
  SKEIN_ASSERT(done == 1);
  return sum;
}

Hmac::Sum pbkdf2_sha256(std::string_view password, std::string_view salt, int iterations) {
  Hmac::Sum key;
  const int done =
      PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()),
                        reinterpret_cast<const unsigned char*>(salt.data()), static_cast<int>(salt.size()),
                        iterations, EVP_sha256(), static_cast<int>(key.size()),
                        reinterpret_cast<unsigned char*>(key.data()));
  SKEIN_ASSERT(done == 1);
  return key;
}

}  // namespace skein
