// HMAC-SHA-256 of many texts with one key.
#pragma once

#include <array>
#include <initializer_list>
#include <memory>
#include <string_view>

struct evp_mac_ctx_st;

namespace skein {

// For one thread at a time.
class Hmac {
 public:
  using Sum = std::array<char, 32>;

  explicit Hmac(std::string_view key);
  // Of the pieces one behind the other.
  [[nodiscard]] Sum of(std::initializer_list<std::string_view> pieces) const;

 private:
  struct Free {
    void operator()(evp_mac_ctx_st* context) const;
  };
  std::unique_ptr<evp_mac_ctx_st, Free> context_;
};

}  // namespace skein
