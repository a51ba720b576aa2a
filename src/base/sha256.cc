#include <skein/base/sha256.h>

#include <array>

#include <openssl/evp.h>
#include <openssl/sha.h>

#include <skein/base/assert.h>

namespace skein {

std::string sha256_hex(std::string_view text) {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> sum{};
  // SHA256() would look the algorithm up on each call, which takes longer than hashing a password.
  static const EVP_MD* const kAlgorithm = EVP_MD_fetch(nullptr, "SHA256", nullptr);
  const int done = EVP_Digest(text.data(), text.size(), sum.data(), nullptr, kAlgorithm, nullptr);
  SKEIN_ASSERT(done == 1);
  constexpr std::string_view kNibbles = "0123456789abcdef";
  std::string hex(2 * sum.size(), '0');
  for (std::size_t i = 0; i < sum.size(); ++i) {
    hex[2 * i] = kNibbles[sum[i] >> 4];
    hex[2 * i + 1] = kNibbles[sum[i] & 15];
  }
  return hex;
}

}  // namespace skein
