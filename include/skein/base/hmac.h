// Computes HMAC-SHA-256 for many messages with the same key.
#pragma once

#include <array>
#include <initializer_list>
#include <memory>
#include <string_view>

struct evp_mac_ctx_st;

namespace skein {

// This class is not thread-safe.
class Hmac {
 public:
  using Sum = std::array<char, 32>;

  explicit Hmac(std::string_view key);
  // Returns the HMAC of the concatenation of `pieces`.
  [[nodiscard]] Sum of(std::initializer_list<std::string_view> pieces) const;

 private:
  struct Free {
    void operator()(evp_mac_ctx_st* context) const;
  };
  std::unique_ptr<evp_mac_ctx_st, Free> context_;
};

// Derives a key from a password with PBKDF2-HMAC-SHA-256.
[[nodiscard]] Hmac::Sum pbkdf2_sha256(std::string_view password, std::string_view salt, int iterations);

}  // namespace skein
