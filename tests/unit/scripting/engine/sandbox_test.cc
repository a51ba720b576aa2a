// What no script can do: change what others see, outlast its end, pass its bounds, or end the process.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "engine_bed.h"

namespace skein {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

class ASandbox : public testing::Test, public EngineBed {};

TEST_F(ASandbox, HasNoWayToTheSystem) {  // CVE-2022-0543
  for (const char* name : {"package", "require", "module", "io", "debug", "dofile", "loadfile", "print",
                           "getfenv", "setfenv", "newproxy"})
    EXPECT_THAT(eval(fmt::format("return {}", name)), HasSubstr("nonexistent global variable")) << name;
  EXPECT_EQ(eval("local names = '' for name in pairs(os) do names = names .. name end return names"),
            "$5\r\nclock\r\n");
}

TEST_F(ASandbox, KeepsWhatScriptsShareAsItIs) {  // CVE-2022-24735, CVE-2025-46818
  for (const char* table :
       {"_G", "os", "redis", "string", "table", "math", "coroutine", "cjson", "cmsgpack", "struct", "bit",
        "getmetatable(_G)", "getmetatable('')", "getmetatable('').__index", "select(2, pairs(redis))",
        "rawget(_G, 'redis')", "table.foreach(_G, function(k, v) if k == 'bit' then return v end end)"}) {
    for (const char* change :
         {"t.len = 1", "rawset(t, 'len', 1)", "setmetatable(t, nil)", "table.insert(t, 1)"})
      EXPECT_THAT(eval(fmt::format("local t = {} {}", table, change)),
                  HasSubstr("Attempt to modify a readonly table"))
          << table << ": " << change;
  }
}

TEST_F(ASandbox, LoadsScriptsWhateverEarlierOnesHaveTried) {  // CVE-2022-24736
  EXPECT_THAT(eval("setmetatable(_G, {__newindex = function() end})"), StartsWith("-"));
  EXPECT_THAT(eval("rawset(_G, '__redis__err__handler', nil)"), StartsWith("-"));
  EXPECT_EQ(eval("return 1"), ":1\r\n");
}

TEST_F(ASandbox, LoadsNoBytecode) {
  EXPECT_THAT(eval("\x1bLuaQ"), HasSubstr("unexpected symbol"));
  EXPECT_THAT(eval("return select(2, loadstring(string.dump(function() end)))"),
              HasSubstr("unexpected symbol"));
  EXPECT_THAT(eval("return select(2, load(string.gmatch(string.dump(function() end), '.')))"),
              HasSubstr("unexpected symbol"));
}

TEST_F(ASandbox, KeepsAChunksNameWhileItIsParsed) {  // CVE-2025-49844
  EXPECT_EQ(eval(R"(
    collectgarbage('setpause', 0) collectgarbage('setstepmul', 1e6)
    for i = 1, 20 do
      local pieces = {'local function f() ', 'error("x") end ', 'f()'}
      local chunk = load(function() collectgarbage() return table.remove(pieces, 1) end, '=name' .. i .. '\0rest')
      local _, text = pcall(chunk)
      if text ~= 'name' .. i .. ':1: x' then return text end
    end)"),
            "$-1\r\n");
}

TEST_F(ASandbox, RefusesSourcesThatLuasLexerCannotCount) {  // CVE-2025-46819
  memory_limit = 0;
  EXPECT_THAT(eval("return select(2, loadstring('[' .. ('='):rep(2^26)))"),
              HasSubstr("the source is longer than"));
}

TEST_F(ASandbox, HasLibrariesThatCountInEnoughBits) {
  // CVE-2025-46817, CVE-2024-31449, CVE-2022-24834.
  most_looks = 1'000'000'000;
  EXPECT_THAT(eval("return unpack({}, -2^31, 2^31 - 1)"), HasSubstr("too many results to unpack"));
  EXPECT_EQ(eval("return bit.tohex(65535, -2^31)"), "$8\r\n0000FFFF\r\n");
  EXPECT_THAT(eval("return cmsgpack.unpack('\\219\\255\\255\\255\\255')"), HasSubstr("Missing bytes"));
  EXPECT_THAT(eval("return cjson.encode(('\\0'):rep(2^24))"), HasSubstr("not enough memory"));
  EXPECT_THAT(eval("return ('ab'):rep(2^31 - 1)"), HasSubstr("not enough memory"));
}

TEST_F(ASandbox, LetsNoScriptForgeAReply) {  // CVE-2025-67733
  EXPECT_EQ(eval(R"(return {{err = 'E\r\n+OK'}, {ok = 'a\r\n:1'}, {big_number = '1\r\n:2'}})"),
            "*3\r\n-E  +OK\r\n+a  :1\r\n$5\r\n1  :2\r\n");
}

TEST_F(ASandbox, BoundsEveryDepth) {
  EXPECT_EQ(eval("error({})"), "-ERR unknown error script: test, on @user_script:1.");
  EXPECT_THAT(eval("return " + std::string(300, '(')), HasSubstr("too many syntax levels"));
  EXPECT_THAT(eval("local function f() return 1 + f() end return f()"), HasSubstr("stack overflow"));
  EXPECT_THAT(eval("local function f() return ('a'):gsub('a', f) end return f()"),
              HasSubstr("C stack overflow"));
  EXPECT_THAT(eval("return ('a'):rep(1e5):find(('a?'):rep(1e5))"), HasSubstr("pattern too complex"));
  EXPECT_THAT(eval("cjson.decode_max_depth(2^30) return cjson.decode(('['):rep(1e6))"),
              HasSubstr("too many nested"));
  EXPECT_THAT(eval("cjson.encode_max_depth(2^30) local t = {} t[1] = t return cjson.encode(t)"),
              HasSubstr("excessive nesting"));
  EXPECT_THAT(eval("return cmsgpack.unpack(('\\145'):rep(1e6))"), HasSubstr("stack overflow"));
  EXPECT_THAT(eval("local t = {} t[1] = t return t"), testing::EndsWith("-ERR reached lua stack limit\r\n"));
}

TEST_F(ASandbox, EndsWhateverRunsAway) {
  most_looks = 50;
  for (
      const char* source :
      {"while true do pcall(function() while true do end end) end",
       "xpcall(function() while true do end end, function() while true do end end)",
       "coroutine.wrap(function() while true do pcall(coroutine.wrap(function() while true do end end)) end end)()",
       "return ('a'):rep(99):find(('.-'):rep(9) .. 'b')", "return ('ab'):rep(2^23)",
       "table.insert({}, -2^31, 1)",
       "local t = {('x'):rep(99):byte(1, -1)} for i = 1, 8 do t = {t, t, t, t, t, t, t, t} end cjson.encode(t)",
       "load(math.random)", "struct.size(('b'):rep(2^20))"}) {
    EXPECT_THAT(eval(source), HasSubstr("killed")) << source;
    EXPECT_EQ(eval("return 1"), ":1\r\n");
  }
  EXPECT_THAT(eval(std::string(1024 * 1024, ' ')), HasSubstr("killed"));
}

TEST_F(ASandbox, InterruptsASortWithoutAComparator) {
  most_looks = 50;
  EXPECT_THAT(eval("table.sort({('ab'):rep(3500):byte(1, -1)})"), HasSubstr("killed"));
}

// gsub and the cjson functions hold a buffer here that only a destructor frees.
TEST_F(ASandbox, RunsDestructorsWhereverAnErrorIsCaught) {
  for (const char* failure :
       {"error('x')", "assert(false)", "local t = nil + 1", "redis.call()", "cmsgpack.unpack('\\193')",
        "pcall(error) cjson.encode({long, type})", R"(cjson.decode('["' .. long .. '\\n",?'))"}) {
    for (const char* caller :
         {"pcall(fail)", "pcall(in_gsub)", "xpcall(fail, tostring)",
          "xpcall(error, function() pcall(in_gsub) end)", "coroutine.resume(coroutine.create(in_gsub))",
          "pcall(coroutine.wrap(fail))", "coroutine.wrap(function() return pcall(fail) end)()"}) {
      EXPECT_EQ(eval(fmt::format(R"(
        local long = ('x'):rep(20000)
        local function fail() {} end
        local function in_gsub() string.gsub(long .. '!', '!', fail) end
        for i = 1, 10 do if {} then return 0 end end
        collectgarbage()
        return 1)",
                                 failure, caller)),
                ":1\r\n");
      ASSERT_LT(engine->memory(), 200'000U) << failure << " in " << caller;
    }
  }
}

TEST_F(ASandbox, ConvertsNumbersLikeTheCLibrary) {
  EXPECT_EQ(eval(R"(
    for _, text in ipairs{'0', '-0', '7', '0.1', '-2.5', '1e14', '99999999999999.5', '1e-5', '0x10', '1e999',
                          '3.14159265358979323846', ('1'):rep(40), '12 '} do
      local number = tonumber(text)
      if number ~= tonumber(' ' .. text) or number ~= cjson.decode(text) then return text end
      if number .. '' ~= ('%.14g'):format(number) then return text end
    end
    return tonumber('1x') or tonumber('-') or #tostring({}):match('^table: (0x)%x+$'))"),
            ":2\r\n");
}

TEST_F(ASandbox, MakesNoCallForAScriptThatWasKilled) {
  most_looks = 50;
  EXPECT_THAT(
      eval("coroutine.wrap(function() coroutine.resume(coroutine.create(function() while true do end end)) "
           "redis.call('set', 'k', 'v') end)()"),
      HasSubstr("killed"));
  EXPECT_EQ(calls_made, 0U);
}

TEST_F(ASandbox, CollectsBeforeGarbageReachesTheLimit) {
  memory_limit = 8UL * 1024 * 1024;
  EXPECT_EQ(
      eval(
          "local held = ('x'):rep(2^20) collectgarbage('stop') for i = 1, 1e6 do local t = {i} end return 1"),
      ":1\r\n");
  EXPECT_THAT(eval("local t = {} while true do t = {t} end"), HasSubstr("'lua-memory-limit' is exhausted"));
  EXPECT_LT(engine->memory(), 1024U * 1024);
}

TEST_F(ASandbox, OutlivesTheFailureOfEachAllocation) {
  constexpr std::string_view kSource = R"(
    local t = cjson.decode(cjson.encode({a = {1, 2, ARGV[1]}, b = redis.call('echo', 1.5)}))
    local packed = cmsgpack.pack(t, ('x'):rep(600)) .. struct.pack('>sI2', 'abc', 7)
    local words = {}
    for word in ('one two three'):gmatch('%a+') do table.insert(words, (word:gsub('e', string.upper))) end
    table.sort(words)
    assert(loadstring('return 1 --[[ [[' .. ('x'):rep(600) .. ']]'))()
    return {table.concat(words, ','), cmsgpack.unpack(packed:sub(1, -7)).b, {map = {k = coroutine.wrap(function() return 1 end)()}}})";
  const std::string expected = eval(kSource, {"argument"});
  ASSERT_THAT(expected, StartsWith("*3"));
  std::uint64_t failing = 1;
  for (;; ++failing) {
    EngineBed fresh;
    fresh.fails_in = failing;
    const std::string reply = fresh.eval(kSource, {"argument"});
    if (std::exchange(fresh.fails_in, 0) != 0) break;
    ASSERT_THAT(reply, HasSubstr("not enough memory")) << failing;
    ASSERT_EQ(fresh.eval(kSource, {"argument"}), expected) << failing;
  }
  EXPECT_GT(failing, 100U);
}

// The position of a key in a table depends on its hash. Keys that all collide are visited in an order that
// depends only on how they were inserted.
TEST_F(ASandbox, HashesEveryByteOfAString) {
  EXPECT_EQ(eval(R"(
    local function order(length, at, first)
      local keys, visited = {}, {}
      for i = 1, 16 do keys[('x'):rep(at) .. string.char(first + i) .. ('x'):rep(length - at - 1)] = i end
      for _, i in pairs(keys) do visited[#visited + 1] = i end
      return table.concat(visited, ' ')
    end
    for _, length in ipairs{32, 256, 257, 600} do
      for at = 0, length - 1 do
        if order(length, at, 0) == order(length, at, 101) then return {length, at} end
      end
    end
    return 1)"),
            ":1\r\n");
}

TEST_F(ASandbox, KeepsAStringThatIsCreatedAgainWhileTheCollectorSweeps) {
  EXPECT_EQ(eval(R"(
    collectgarbage('setpause', 100)
    local prefix, recent = ('x'):rep(254), {}
    for i = 1, 50000 do
      if i > 100 and recent[i % 100] ~= prefix .. (i - 100) % 211 then return i end
      recent[i % 100] = prefix .. i % 211
      local garbage = {i}
    end
    return 0)"),
            ":0\r\n");
}

TEST_F(ASandbox, IsMadeWholeOrNotAtAll) {
  for (std::uint64_t failing = 1; engine == nullptr || failing == 1; ++failing) {
    fails_in = failing;
    engine = make_lua_engine({EngineOptions::Kind::kFunctions, true, memory_limit, chance, &fails_in});
    ASSERT_EQ(engine == nullptr, fails_in == 0) << failing;
  }
}

TEST(ALibrary, ThatFailsForMemoryLeavesTheGlobalsAsTheyWere) {
  constexpr std::string_view kSource =
      "redis.register_function{function_name = 'f', callback = function() return math.pi end}";
  for (std::uint64_t failing = 1;; ++failing) {
    EngineBed bed(EngineOptions::Kind::kFunctions);
    const auto first = bed.engine->load_library(kSource, bed);
    bed.fails_in = failing;
    const auto second = bed.engine->load_library(kSource, bed);
    ASSERT_EQ(second.has_value(), std::exchange(bed.fails_in, 0) != 0);
    ASSERT_EQ(bed.run(first->front().code), ":3\r\n");
    if (second) break;
  }
}

TEST(TheDeprecatedApi, ReachesNoOtherScript) {  // CVE-2024-46981, CVE-2025-46818
  EngineBed bed(EngineOptions::Kind::kScripts, true);
  EXPECT_EQ(
      bed.eval(
          "local p = newproxy(true) getmetatable(p).__len = function() return 7 end return #newproxy(p)"),
      ":7\r\n");
  EXPECT_EQ(
      bed.eval(
          "getmetatable(newproxy(true)).__gc = function() redis.call('x') end collectgarbage() setfenv(0, {}) return 1"),
      ":1\r\n");
  EXPECT_EQ(bed.eval("collectgarbage() return type(redis)"), "$5\r\ntable\r\n");
  for (const char* whose : {"", "0", "pairs", "redis.call"})
    EXPECT_THAT(bed.eval(fmt::format("getfenv({}).x = 1", whose)), HasSubstr("readonly table"));
  bed.engine.reset();
  EXPECT_EQ(bed.calls_made, 0U);
}

}  // namespace
}  // namespace skein
