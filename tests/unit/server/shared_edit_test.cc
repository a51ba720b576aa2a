// Tests the lock-out checks that depend on other hosts or on certificates.
#include "settings/shared_edit.h"

#include <gtest/gtest.h>

#include <skein/acl/users.h>
#include <skein/command/table/command.h>
#include <skein/commands/table.h>
#include <skein/config/config.h>
#include <skein/keyspace/library_codes.h>

namespace skein {
namespace {

bool allows_default_user_rule(const Config& config, std::string_view rule, bool has_remote_logins) {
  const CommandTable commands(all_command_specs());
  const Users users(default_user_alone(config.settings(), commands));
  const std::string_view arguments[] = {kDefaultUserName, rule};
  return edit_shared_document({}, SharedChange::Kind::kSetUser, arguments,
                              {config, users, LibraryCodes(), commands, kDefaultUserName, PeerAge::kCurrent,
                               has_remote_logins})
      .has_value();
}

TEST(SharedEdit, RefusesToActivateProtectedModeAgainstOtherHosts) {
  Config config;
  ASSERT_TRUE(config.set("requirepass", "password"));
  EXPECT_FALSE(allows_default_user_rule(config, "nopass", true));
  EXPECT_TRUE(allows_default_user_rule(config, "nopass", false));
  ASSERT_TRUE(config.set("protected-mode", "no"));
  EXPECT_TRUE(allows_default_user_rule(config, "nopass", true));
}

TEST(SharedEdit, AcceptsCertificatesInsteadOfPasswords) {
  Config config;
  ASSERT_TRUE(config.set("tls-port", "6380") && config.set("tls-replication", "yes"));
  EXPECT_FALSE(allows_default_user_rule(config, "resetpass", false));
  ASSERT_TRUE(config.set("tls-auth-clients-user", "CN"));
  EXPECT_TRUE(allows_default_user_rule(config, "resetpass", false));
  EXPECT_FALSE(allows_default_user_rule(config, "off", false));
}

}  // namespace
}  // namespace skein
