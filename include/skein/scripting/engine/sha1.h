// SHA-1, by which scripts are named.
#pragma once

#include <array>
#include <optional>
#include <string_view>

namespace skein {

class Sha1 {
 public:
  [[nodiscard]] static Sha1 of(std::string_view text);
  // Of 40 characters in any case. They need not be digits: such a name is that of no text.
  [[nodiscard]] static std::optional<Sha1> parse(std::string_view name);

  // In lower case.
  [[nodiscard]] std::string_view hex() const { return {digits_.data(), digits_.size()}; }
  friend bool operator==(const Sha1&, const Sha1&) = default;

 private:
  std::array<char, 40> digits_{};
};

}  // namespace skein
