// What an option table takes from a grammar. How calls are read with it is tested with the commands that do.
#include <skein/command/handling/options.h>

#include <gtest/gtest.h>

#include <skein/command/table/grammar.h>

namespace skein {
namespace {

constexpr ArgSpec kChoices[] = {word_arg("first", "FIRST"), int_arg("seconds", "EX"),
                                word_arg("last", "LAST")};
constexpr ArgSpec kRange[] = {int_arg("offset"), int_arg("count")};
constexpr ArgSpec kArgs[] = {
    key_arg(), text_arg("value"), optional(word_arg("get", "GET")), optional(one_of("choice", kChoices)),
    optional(ArgSpec{.name = "limit", .type = ArgType::kBlock, .token = "LIMIT", .arguments = kRange})};
constexpr OptionTable kTable(kArgs);

TEST(OptionTable, HasAWordForEachOptionAndKnowsWhatFollowsIt) {
  ASSERT_EQ(kTable.rows().size(), 5U);
  EXPECT_EQ(kTable.rows()[kTable["GET"]].values, 0);
  EXPECT_EQ(kTable.rows()[kTable["EX"]].values, 1);
  EXPECT_EQ(kTable.rows()[kTable["LIMIT"]].values, 2);
}

TEST(OptionTable, ThoseOfOneChoiceExcludeEachOther) {
  const auto excludes = [](std::size_t one, std::size_t other) {
    return (kTable.rows()[one].excludes >> other & 1) != 0;
  };
  EXPECT_TRUE(excludes(kTable["FIRST"], kTable["EX"]));
  EXPECT_TRUE(excludes(kTable["LAST"], kTable["FIRST"]));
  EXPECT_FALSE(excludes(kTable["EX"], kTable["EX"]));
  EXPECT_FALSE(excludes(kTable["EX"], kTable["GET"]));
  EXPECT_EQ(kTable.rows()[kTable["GET"]].excludes, 0U);
}

}  // namespace
}  // namespace skein
