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

}  // namespace
}  // namespace skein
