#include <skein/base/secrets.h>

#include <vector>

#include <fmt/ranges.h>
#include <openssl/crypto.h>
#include <openssl/rand.h>

namespace skein {

std::optional<std::string> secret_hex(std::size_t count) {
  std::vector<unsigned char> bytes((count + 1) / 2);
  if (RAND_bytes(bytes.data(), static_cast<int>(bytes.size())) != 1) return std::nullopt;
  return fmt::format("{:02x}", fmt::join(bytes, "")).substr(0, count);
}

bool is_same_secret(std::string_view one, std::string_view other) {
  return one.size() == other.size() && CRYPTO_memcmp(one.data(), other.data(), one.size()) == 0;
}

}  // namespace skein
