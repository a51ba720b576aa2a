// The SHA-1 digest that identifies a script, as in EVALSHA.
#pragma once

#include <array>
#include <optional>
#include <string_view>

namespace skein {

class Sha1 {
 public:
  [[nodiscard]] static Sha1 of(std::string_view text);
  // Lowercases `name`; returns nullopt unless it has 40 characters. Non-hex input is accepted and matches no
  // script.
  [[nodiscard]] static std::optional<Sha1> parse(std::string_view name);

  // Returns the digest in lowercase hex.
  [[nodiscard]] std::string_view hex() const { return {digits_.data(), digits_.size()}; }
  friend bool operator==(const Sha1&, const Sha1&) = default;

 private:
  std::array<char, 40> digits_{};
};

}  // namespace skein
