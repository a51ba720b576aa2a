#include <skein/base/hmac.h>

#include <gtest/gtest.h>

#include <string>

#include <fmt/format.h>

namespace skein {
namespace {

std::string mac_as_hex(const Hmac::Sum& sum) {
  std::string hex;
  for (const char byte : sum) hex += fmt::format("{:02x}", static_cast<unsigned char>(byte));
  return hex;
}

TEST(Hmac, ResultDoesNotDependOnEarlierMessages) {
  // Test case 2 of RFC 4231.
  const Hmac key("Jefe");
  const std::string expected = "5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843";
  EXPECT_EQ(mac_as_hex(key.of({"what do ya want for nothing?"})), expected);
  EXPECT_NE(mac_as_hex(key.of({"another message"})), expected);
  EXPECT_EQ(mac_as_hex(key.of({"what do ya ", "", "want for nothing?"})), expected);
}

}  // namespace
}  // namespace skein
