#include <skein/scripting/engine/sha1.h>

#include <algorithm>

#include <openssl/sha.h>

namespace skein {

Sha1 Sha1::of(std::string_view text) {
  std::array<unsigned char, SHA_DIGEST_LENGTH> sum{};
  // Use OpenSSL's deprecated SHA1 functions, because their EVP replacements look up the algorithm on every
  // call, which takes longer than a short script.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
  SHA_CTX context;
  SHA1_Init(&context);
  SHA1_Update(&context, text.data(), text.size());
  SHA1_Final(sum.data(), &context);
#pragma GCC diagnostic pop
  constexpr std::string_view kDigits = "0123456789abcdef";
  Sha1 name;
  for (std::size_t i = 0; i < sum.size(); ++i) {
    name.digits_[2 * i] = kDigits[sum[i] >> 4];
    name.digits_[2 * i + 1] = kDigits[sum[i] & 15];
  }
  return name;
}

std::optional<Sha1> Sha1::parse(std::string_view name) {
  Sha1 parsed;
  if (name.size() != parsed.digits_.size()) return std::nullopt;
  std::transform(name.begin(), name.end(), parsed.digits_.begin(),
                 [](char c) { return static_cast<char>(c >= 'A' && c <= 'Z' ? c | 0x20 : c); });
  return parsed;
}

}  // namespace skein
