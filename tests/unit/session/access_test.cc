#include <skein/session/access.h>

#include <gtest/gtest.h>

#include <skein/command/table/command.h>
#include <skein/session/session.h>

namespace skein {
namespace {

class AccessTest : public testing::Test {
 protected:
  Settings settings_;
  const CommandTable commands_{{}};
  Access access_{settings_, commands_, [](std::string_view, std::string_view) {}};
  Session session_{1, nullptr};
};

TEST_F(AccessTest, WithoutAPasswordEverybodyIsInAndAnyPasswordIsTaken) {
  access_.admit(session_);
  EXPECT_TRUE(session_.authenticated());
  EXPECT_TRUE(access_.log_in(session_, "default", "anything", {}));
  EXPECT_FALSE(access_.log_in(session_, "alice", "", {}));
}

TEST_F(AccessTest, OnlyTheWholePasswordLetsAClientIn) {
  settings_.requirepass = "abab";
  access_.apply_requirepass();
  access_.admit(session_);
  for (const std::string_view wrong : {"", "ab", "ababab", "ABAB"})
    EXPECT_FALSE(access_.log_in(session_, "default", wrong, {}));
  EXPECT_FALSE(access_.log_in(session_, "(superuser)", "abab", {}));
  EXPECT_FALSE(session_.authenticated());
  EXPECT_TRUE(access_.log_in(session_, "default", "abab", {}));
  EXPECT_TRUE(session_.authenticated());
  // A wrong one later does not log it out; a reset does.
  EXPECT_FALSE(access_.log_in(session_, "default", "wrong", {}));
  EXPECT_TRUE(session_.authenticated());
  access_.admit(session_);
  EXPECT_FALSE(session_.authenticated());
}

TEST_F(AccessTest, ProtectedModeEndsWithAPassword) {
  EXPECT_FALSE(access_.is_protected_mode_active());
  settings_.protected_mode = true;
  EXPECT_TRUE(access_.is_protected_mode_active());
  settings_.requirepass = "x";
  access_.apply_requirepass();
  EXPECT_FALSE(access_.is_protected_mode_active());
}

TEST_F(AccessTest, EachGuardedThingHasItsOwnDirective) {
  settings_.enable_debug_command = Permit::kYes;
  settings_.enable_module_command = Permit::kLocal;
  settings_.enable_protected_configs = Permit::kNo;
  EXPECT_TRUE(access_.allows(session_, Guarded::kDebug));
  EXPECT_FALSE(access_.allows(session_, Guarded::kModules));
  session_.local = true;
  EXPECT_TRUE(access_.allows(session_, Guarded::kModules));
  EXPECT_FALSE(access_.allows_everybody(Guarded::kModules));
  EXPECT_FALSE(access_.allows(session_, Guarded::kProtectedSettings));
}

TEST_F(AccessTest, TheImageAdmitsOnlyPrivateAddressesWithoutAPassword) {
  settings_.protected_mode = true;
  EXPECT_TRUE(access_.is_protected_from("10.0.0.1:80"));
  settings_.admits_private_addresses = true;
  for (const char* address : {"10.0.0.1", "172.16.0.1:80", "172.31.255.255:80", "192.168.0.1:80",
                              "169.254.0.1:80", "100.64.0.1:80", "100.127.0.1:80", "127.0.0.2:80", "::1",
                              "fd00::1", "[fc00::1]:80", "[fe80::1%eth0]:80", "[::ffff:10.0.0.1]:80"})
    EXPECT_FALSE(access_.is_protected_from(address)) << address;
  for (const char* address :
       {"11.0.0.1:80", "172.15.0.1:80", "172.32.0.1:80", "192.169.0.1:80", "100.63.0.1:80", "100.128.0.1:80",
        "[2001:db8::1]:80", "[::ffff:198.51.100.7]:80", "?:0", "[", ""})
    EXPECT_TRUE(access_.is_protected_from(address)) << address;
}

}  // namespace
}  // namespace skein
