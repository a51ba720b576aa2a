// Runs the example command of docs/internals/extending.md#adding-a-command through the real dispatcher.
#include "commands/lists/family.h"
#include "fixture.h"

namespace skein {
namespace {

// tests/CMakeLists.txt generates this file from the page's C++ blocks.
#include "documented_command.inc"

std::vector<const CommandSpec*> specs_with_lkeep() {
  std::vector<const CommandSpec*> specs{&kLkeep};
  // A reader who follows the page has already added LKEEP to the server.
  for (const CommandSpec* spec : all_command_specs()) {
    if (spec->name != kLkeep.name) specs.push_back(spec);
  }
  return specs;
}

class DocumentedCommand : public CommandTest {
 protected:
  DocumentedCommand() : CommandTest({.specs = specs_with_lkeep()}) {
    run("RPUSH", "k", "a", "b", "c");
    run("SET", "string", "v");
    take_effects();
  }
};

TEST_F(DocumentedCommand, TrimsTheListAndPropagatesLtrim) {
  EXPECT_EQ(run("LKEEP", "k", "1"), integer(2));
  EXPECT_THAT(take_effects(), testing::ElementsAre("0 LTRIM k 0 -3"));
  EXPECT_EQ(run("LRANGE", "k", "0", "-1"), bulks({"a"}));
}

TEST_F(DocumentedCommand, DeletesAnEmptiedList) {
  EXPECT_EQ(run("LKEEP", "k", "0"), integer(3));
  EXPECT_THAT(take_effects(), testing::ElementsAre("0 LTRIM k 0 -4"));
  EXPECT_EQ(run("EXISTS", "k"), integer(0));
}

TEST_F(DocumentedCommand, PropagatesNothingWithoutAChange) {
  EXPECT_EQ(run("LKEEP", "k", "5"), integer(0));
  EXPECT_EQ(run("LKEEP", "missing", "1"), integer(0));
  EXPECT_EQ(run("LKEEP", "k", "-1"), error(errors::kNotPositive));
  EXPECT_EQ(run("LKEEP", "k"), error(errors::wrong_arity("lkeep")));
  EXPECT_THAT(run("LKEEP", "string", "1"), testing::StartsWith("-WRONGTYPE"));
  EXPECT_THAT(take_effects(), testing::IsEmpty());
}

}  // namespace
}  // namespace skein
