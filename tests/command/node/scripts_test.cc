// Scripts on the call path: their effects, the gates by their flags, the cache, libraries of a data set.
#include <skein/scripting/engine/sha1.h>

#include "fixture.h"

namespace skein {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::StartsWith;

class ScriptCommands : public CommandTest {
 protected:
  static std::string numbered(int number) {
    return fmt::format("return {} --{}", number, std::string(10'000, '-'));
  }
  bool knows(int number) {
    return run("SCRIPT", "EXISTS", Sha1::of(numbered(number)).hex()) == array({integer(1)});
  }
  static std::string library(std::string_view name, std::string_view function) {
    return fmt::format("#!lua name={}\nredis.register_function('{}', function() return '{}' end)", name,
                       function, name);
  }
};

TEST_F(ScriptCommands, GiveTheEffectsOfTheirCallsAndNeverThemselves) {
  ASSERT_EQ(run("MULTI"), ok());
  ASSERT_EQ(run("EVAL", "redis.call('select', 2) return redis.call('incr', KEYS[1])", "1", "n"), queued());
  ASSERT_EQ(run("INCR", "n"), queued());
  EXPECT_EQ(run("EXEC"), array({integer(1), integer(1)}));
  EXPECT_THAT(take_effects(), ElementsAre("MULTI", "MULTI", "2 incr n", "EXEC", "0 INCR n", "EXEC"));
}

TEST_F(ScriptCommands, TellOfAnExpiredKeyWhoeverTheirEffectsAreFor) {
  run("SET", "brief", "1", "PX", "1");
  take_effects();
  advance(milliseconds{2});
  run("EVAL", "redis.set_repl(redis.REPL_NONE) redis.call('set', 'brief', 2)", "0");
  EXPECT_THAT(take_effects(), ElementsAre("MULTI", "0 DEL brief", "EXEC"));
}

// Lua compares strings by address, so an element that got a wrong hash would differ from the same text read
// alone.
TEST_F(ScriptCommands, InternArrayElementsOfEveryLength) {
  EXPECT_EQ(run("EVAL", R"(
    local keys = {}
    for i = 1, 602 do
      keys[i] = i
      if i % 23 ~= 0 then redis.call('SET', i, (i .. '\200'):rep(200):sub(1, i % 280 + i * i % 11)) end
    end
    local values = redis.call('MGET', unpack(keys))
    for i, value in ipairs(values) do if value ~= redis.call('GET', i) then return -i end end
    return #values)",
                "0"),
            integer(602));
}

TEST_F(ScriptCommands, TellApartMoreBodiesThanAreRemembered) {
  for (int i = 0; i < 900; ++i) {
    if (i == 600) run("SCRIPT", "FLUSH");
    ASSERT_EQ(run("EVAL", fmt::format("return {}", i % 300), "0"), integer(i % 300));
  }
}

TEST_F(ScriptCommands, PassTheGatesThatTheirFlagsSay) {
  facts.gates |= gate::kReadOnly;
  EXPECT_EQ(run("EVAL", "#!lua\nreturn 1", "0"), error(errors::kReadOnlyReplica));
  EXPECT_EQ(run("EVAL", "#!lua flags=no-writes\nreturn 1", "0"), integer(1));
  EXPECT_EQ(run("EVAL", "return 1", "0"), integer(1));
  EXPECT_THAT(run("EVAL", "redis.call('del', 'k')", "0"), StartsWith("-READONLY"));
  facts.gates = gate::kLease;
  EXPECT_EQ(run("EVAL", "#!lua flags=no-writes\nreturn 1", "0"), integer(1));
  EXPECT_EQ(run("EVAL", "return 1", "0"), "");
  EXPECT_TRUE(client().suspended());
}

TEST_F(ScriptCommands, AreNotRefusedForMemoryOnceTheyHaveWritten) {
  facts.gates |= gate::kMemory;
  EXPECT_THAT(run("EVAL", "return redis.call('set', 'k', 1)", "0"), StartsWith("-OOM"));
  EXPECT_EQ(run("EVAL", "redis.call('del', 'k') return redis.call('set', 'k', 1)", "0"), ok());
}

TEST_F(ScriptCommands, BreakAWatch) {
  BedClient& other = connect();
  other.run("WATCH", "k");
  run("EVAL", "redis.call('set', 'k', 1)", "0");
  other.run("MULTI");
  EXPECT_EQ(other.run("EXEC"), null_array());
}

TEST_F(ScriptCommands, ForgetFirstWhatOnlyEvalHasUsedAndNeverWhatWasLoaded) {
  ASSERT_EQ(run("CONFIG", "SET", "lua-eval-cache-limit", "50000"), ok());
  run("SCRIPT", "LOAD", numbered(0));
  run("EVAL", numbered(1), "0");
  ASSERT_EQ(run("EVALSHA", Sha1::of(numbered(1)).hex(), "0"), integer(1));
  for (int number = 2; number < 30; ++number) {
    run("EVAL", numbered(number), "0");
    run("EVAL", numbered(2), "0");
  }
  EXPECT_THAT((std::vector{knows(0), knows(1), knows(2), knows(3), knows(29)}),
              ElementsAre(true, true, true, false, true));
  EXPECT_EQ(scripts.cache.size() + scripts.cache.evicted(), 30U);
  for (int number = 30; number < 40; ++number) {
    run("EVAL", numbered(number), "0");
    ASSERT_EQ(run("EVALSHA", Sha1::of(numbered(number)).hex(), "0"), integer(number));
  }
  EXPECT_THAT((std::vector{knows(0), knows(1), knows(39)}), ElementsAre(true, false, true));
}

TEST_F(ScriptCommands, KeepALibraryOfADataSetThatCannotBeCompiled) {
  keyspace.libraries().add_texts({library("a", "old"), "#!js name=b\n", library("a", "f")});
  EXPECT_EQ(run("FCALL", "f", "0"), bulk("a"));
  EXPECT_THAT(run("FCALL", "old", "0"), StartsWith("-ERR Function not found"));
  EXPECT_THAT(actions.asked, ElementsAre(HasSubstr("Engine 'js' not found")));
  EXPECT_EQ(run("FUNCTION", "DELETE", "a"), ok());
  EXPECT_THAT(keyspace.libraries().texts(), ElementsAre("#!js name=b\n"));
}

TEST_F(ScriptCommands, ChangeLibrariesWhollyOrNotAtAll) {
  run("FUNCTION", "LOAD", library("a", "f"));
  run("FUNCTION", "LOAD", library("b", "g"));
  const std::string both = texts_of(run("FUNCTION", "DUMP")).front();
  run("FUNCTION", "FLUSH");
  run("FUNCTION", "LOAD", library("a", "h"));
  run("FUNCTION", "LOAD", library("c", "G"));
  const auto before = keyspace.libraries().texts();
  take_effects();
  EXPECT_EQ(run("FUNCTION", "RESTORE", both, "REPLACE"), error("ERR Function g already exists"));
  EXPECT_EQ(run("FUNCTION", "LOAD", "REPLACE", library("a", "g")), error("ERR Function g already exists"));
  EXPECT_THAT(take_effects(), testing::IsEmpty());
  EXPECT_EQ(keyspace.libraries().texts(), before);
  EXPECT_EQ(run("FCALL", "h", "0"), bulk("a"));
}

}  // namespace
}  // namespace skein
