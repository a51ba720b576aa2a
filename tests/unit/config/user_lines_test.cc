#include <skein/base/sha256.h>
#include <skein/config/user_lines.h>

#include "fake_files.h"

namespace skein {
namespace {

class UserLines : public testing::Test {
 protected:
  using Words = std::vector<std::string>;

  // The second word of each line that counts.
  Words first_rules(const std::string& text) {
    const auto loaded = parse_config(text, "a.conf", files_);
    if (!loaded) return {loaded.error().message()};
    Words rules;
    for (const UserLine& line : loaded->user_lines) rules.push_back(line.words.at(1));
    return rules;
  }

  FakeFiles files_;
  const std::string digest_ = "#" + sha256_hex("secret");
};

TEST_F(UserLines, OneThatSaysNoMoreThanRequirepassDoesNotCount) {
  for (const std::string& text :
       Words{"user default on nopass ~* &* +@all\nuser default on nopass sanitize-payload ~* &* +@all\n",
             "user default on nopass ~* +@all\n", "user default on nopass ~* &* +@all\nrequirepass secret\n",
             "user default on " + digest_ + " ~* &* +@all\nrequirepass secret\n"})
    EXPECT_EQ(first_rules(text), Words{}) << text;
  for (const std::string& text :
       Words{"user default on " + digest_ + " ~* &* +@all\nrequirepass other\n",
             "user default on " + digest_ + " ~* &* +@all\n", "user default on ~* &* +@all\n",
             "user default on nopass ~* resetchannels +@all\n", "user other on nopass ~* &* +@all\n"})
    EXPECT_EQ(first_rules(text), Words{"on"}) << text;
}

TEST_F(UserLines, OneWithoutAnyPasswordBesideRequirepassIsWarnedOf) {
  const auto loaded = parse_config("user default on ~* &* +@all\nrequirepass secret\n", "a.conf", files_);
  ASSERT_TRUE(loaded && loaded->user_lines.empty());
  EXPECT_EQ(loaded->warnings.size(), 1U);
}

TEST_F(UserLines, ARewriteKeepsPlacesAndCommentsAndLeavesOutThePlainDefaultUser) {
  const PresentUsers users{
      {{"a", {"off", "~it's"}}, {"b", {"on"}}, {"default", {"on", digest_, "~*", "&*", "+@all"}}}, {}};
  EXPECT_EQ(rewrite_user_lines("user gone on\n# ours\nUSER b >x\nuser default off\nport 1", users, {},
                               "secret"),
            "# ours\nuser b on\nport 1\nuser a off \"~it's\"\n");
}

TEST_F(UserLines, ADefaultUserThatLacksRequirepassStaysSo) {
  const PresentUsers users{{{"default", {"on", "nopass", "~*", "&*", "+@all"}}}, {}};
  EXPECT_EQ(rewrite_user_lines("", users, {}, ""), "");
  EXPECT_EQ(first_rules(rewrite_user_lines("requirepass secret\n", users, {}, "secret")), Words{"resetpass"});
}

TEST_F(UserLines, OneOfAnotherFileIsOverruledUntilItIsEdited) {
  const UserLine included{{"a", "on", ">Secret"}, {}, true};
  const UserLine own{{"a", "off"}, {}, false};
  EXPECT_EQ(rewrite_user_lines("", {{{"a", {"on"}}}, {}}, {included}, ""), "");
  const std::string text = rewrite_user_lines("", {{{"a", {"off"}}}, {"a"}}, {included}, "");
  EXPECT_EQ(text.find("Secret"), std::string::npos);
  const auto counting = [&](const UserLine& elsewhere) {
    const auto lines = effective_user_lines({elsewhere, own}, text, "").lines;
    return lines.size() == 1 ? lines[0].words : Words{};
  };
  EXPECT_EQ(counting(included), own.words);
  EXPECT_EQ(counting({{"a", "on", ">New"}, {}, true}), (Words{"a", "on", ">New"}));
  EXPECT_EQ(effective_user_lines({{{"a", "on", ">New"}, {}, true}, own}, text, "").warnings.size(), 1U);
  // After the next start nothing has changed, and the comment is still needed.
  EXPECT_EQ(rewrite_user_lines(text, {{{"a", {"off"}}}, {}}, {included}, ""), text);
  EXPECT_TRUE(effective_user_lines({included}, rewrite_user_lines("", {{}, {"a"}}, {included}, ""), "")
                  .lines.empty());
}

}  // namespace
}  // namespace skein
