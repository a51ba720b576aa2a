// Walks the table of all commands: what every spec has to say about itself.
#include <algorithm>
#include <map>
#include <set>

#include <fmt/ranges.h>

#include <skein/base/random.h>
#include <skein/base/text.h>
#include <skein/command/table/key_finder.h>
#include <skein/command/table/spec.h>
#include <skein/dispatch/cluster_router.h>

#include "fixture.h"

namespace skein {
namespace {

class Specs : public CommandTest {
 protected:
  template <typename Visit>
  void for_each_shown(Visit&& visit) {
    for (const auto& command : commands.all()) {
      if (command->is_listed()) visit(*command);
    }
  }
};

TEST_F(Specs, EachHasItsDocumentation) {
  for_each_shown([](const Command& command) {
    const CommandSpec& spec = *command.spec;
    EXPECT_FALSE(spec.summary.empty()) << command.name;
    EXPECT_FALSE(spec.since.empty()) << command.name;
    EXPECT_NE(spec.arity, 0) << command.name;
    EXPECT_EQ(spec.name, to_upper(spec.name)) << command.name;
    EXPECT_TRUE(spec.handler != nullptr || !spec.subcommands.empty()) << command.name;
    if ((spec.doc_flags & doc_flag::kDeprecated) != 0) {
      EXPECT_FALSE(spec.deprecated_since.empty()) << command.name;
    }
  });
}

TEST_F(Specs, NamesAreThereOnce) {
  std::set<std::string> names;
  for (const auto& command : commands.all()) {
    // Such a command shares its name with the one that a replica runs for its primary.
    const std::string suffix = command->traits.differs_in_stream ? " for clients" : "";
    EXPECT_TRUE(names.insert(command->name + suffix).second) << command->name;
  }
}

TEST_F(Specs, EachIsFoundByItsNameInAnyCase) {
  for (const Command* command : commands.top_level()) {
    EXPECT_EQ(commands.find(command->name), command);
    EXPECT_EQ(commands.find(to_upper(command->name)), command);
    EXPECT_EQ(commands.find(command->name + "-"), nullptr);
    for (const Command* sub : command->subcommands) EXPECT_EQ(commands.find_full(sub->name), sub);
  }
}

TEST_F(Specs, WritingAndReadingExcludeEachOther) {
  for_each_shown([](const Command& command) {
    EXPECT_FALSE(command.is(flag::kWrite) && command.is(flag::kReadOnly)) << command.name;
    EXPECT_FALSE(command.is(flag::kDenyOom) && command.is(flag::kReadOnly)) << command.name;
  });
}

// Key arguments of the grammar, at any depth, with the key specs they point to.
void collect_key_specs(std::span<const ArgSpec> args, std::set<int>& specs) {
  for (const ArgSpec& arg : args) {
    if (arg.type == ArgType::kKey) specs.insert(arg.key_spec);
    collect_key_specs(arg.arguments, specs);
  }
}

TEST_F(Specs, GrammarAndKeySpecsPointAtEachOther) {
  for_each_shown([](const Command& command) {
    std::set<int> pointed_at;
    collect_key_specs(command.spec->args, pointed_at);
    for (const int index : pointed_at) {
      EXPECT_GE(index, 0) << command.name;
      EXPECT_LT(index, static_cast<int>(command.spec->keys.size())) << command.name;
    }
  });
}

// One or more sample calls for every keyed command: `k...` words are its keys.
const std::multimap<std::string, std::string> kSamples = {
    {"append", "APPEND k1 v"},
    {"bf.add", "BF.ADD k1 a"},
    {"bf.card", "BF.CARD k1"},
    {"bf.debug", "BF.DEBUG k1"},
    {"bf.exists", "BF.EXISTS k1 a"},
    {"bf.info", "BF.INFO k1"},
    {"bf.insert", "BF.INSERT k1 ITEMS a"},
    {"bf.loadchunk", "BF.LOADCHUNK k1 1 a"},
    {"bf.madd", "BF.MADD k1 a b"},
    {"bf.mexists", "BF.MEXISTS k1 a b"},
    {"bf.reserve", "BF.RESERVE k1 0.1 10"},
    {"bf.scandump", "BF.SCANDUMP k1 0"},
    {"json.arrappend", "JSON.ARRAPPEND k1 $ 1"},
    {"json.arrindex", "JSON.ARRINDEX k1 $ 1"},
    {"json.arrinsert", "JSON.ARRINSERT k1 $ 0 1"},
    {"json.arrlen", "JSON.ARRLEN k1"},
    {"json.arrpop", "JSON.ARRPOP k1"},
    {"json.arrtrim", "JSON.ARRTRIM k1 $ 0 1"},
    {"json.clear", "JSON.CLEAR k1"},
    {"json.debug|memory", "JSON.DEBUG MEMORY k1"},
    {"json.del", "JSON.DEL k1"},
    {"json.forget", "JSON.FORGET k1"},
    {"json.get", "JSON.GET k1 $"},
    {"json.merge", "JSON.MERGE k1 $ 1"},
    {"json.mget", "JSON.MGET k1 k2 $"},
    {"json.mset", "JSON.MSET k1 $ 1 k2 $ 2"},
    {"json.numincrby", "JSON.NUMINCRBY k1 $ 1"},
    {"json.nummultby", "JSON.NUMMULTBY k1 $ 1"},
    {"json.numpowby", "JSON.NUMPOWBY k1 $ 1"},
    {"json.objkeys", "JSON.OBJKEYS k1"},
    {"json.objlen", "JSON.OBJLEN k1"},
    {"json.resp", "JSON.RESP k1"},
    {"json.set", "JSON.SET k1 $ 1"},
    {"json.strappend", "JSON.STRAPPEND k1 $ 1"},
    {"json.strlen", "JSON.STRLEN k1"},
    {"json.toggle", "JSON.TOGGLE k1 $"},
    {"json.type", "JSON.TYPE k1"},
    {"copy", "COPY k1 k2 DB 3 REPLACE"},
    {"decr", "DECR k1"},
    {"decrby", "DECRBY k1 3"},
    {"del", "DEL k1 k2 k3"},
    {"delex", "DELEX k1 IFEQ v"},
    {"delifeq", "DELIFEQ k1 v"},
    {"digest", "DIGEST k1"},
    {"msetex", "MSETEX 2 k1 v k2 v EX 10"},
    {"dump", "DUMP k1"},
    {"exists", "EXISTS k1 k2"},
    {"expire", "EXPIRE k1 10 NX"},
    {"expireat", "EXPIREAT k1 10"},
    {"expiretime", "EXPIRETIME k1"},
    {"get", "GET k1"},
    {"getdel", "GETDEL k1"},
    {"getex", "GETEX k1 EX 10"},
    {"getrange", "GETRANGE k1 0 1"},
    {"getset", "GETSET k1 v"},
    {"incr", "INCR k1"},
    {"incrby", "INCRBY k1 3"},
    {"incrbyfloat", "INCRBYFLOAT k1 3"},
    {"lcs", "LCS k1 k2 IDX MINMATCHLEN 2"},
    {"mget", "MGET k1 k2 k3"},
    {"migrate", "MIGRATE host 6379 k1 0 1000 COPY"},
    {"migrate", "MIGRATE host 6379 \"\" 0 1000 AUTH2 user KEYS REPLACE KEYS k1 k2"},
    {"move", "MOVE k1 2"},
    {"mset", "MSET k1 v k2 v"},
    {"msetnx", "MSETNX k1 v k2 v k3 v"},
    {"object|encoding", "OBJECT ENCODING k1"},
    {"object|freq", "OBJECT FREQ k1"},
    {"object|idletime", "OBJECT IDLETIME k1"},
    {"object|refcount", "OBJECT REFCOUNT k1"},
    {"persist", "PERSIST k1"},
    {"pexpire", "PEXPIRE k1 10"},
    {"pexpireat", "PEXPIREAT k1 10"},
    {"pexpiretime", "PEXPIRETIME k1"},
    {"psetex", "PSETEX k1 10 v"},
    {"pttl", "PTTL k1"},
    {"rename", "RENAME k1 k2"},
    {"renamenx", "RENAMENX k1 k2"},
    {"restore", "RESTORE k1 0 v REPLACE"},
    {"restore-asking", "RESTORE-ASKING k1 0 v"},
    {"set", "SET k1 v"},
    {"set", "SET k1 v EX 10 NX"},
    {"setex", "SETEX k1 10 v"},
    {"setnx", "SETNX k1 v"},
    {"setrange", "SETRANGE k1 0 v"},
    {"spublish", "SPUBLISH k1 m"},
    {"ssubscribe", "SSUBSCRIBE k1 k2"},
    {"strlen", "STRLEN k1"},
    {"substr", "SUBSTR k1 0 1"},
    {"touch", "TOUCH k1 k2"},
    {"ttl", "TTL k1"},
    {"type", "TYPE k1"},
    {"unlink", "UNLINK k1 k2"},
    {"watch", "WATCH k1 k2"},
    {"memory|usage", "MEMORY USAGE k1 SAMPLES 5"},
    {"hdel", "HDEL k1 f g"},
    {"hexists", "HEXISTS k1 f"},
    {"hget", "HGET k1 f"},
    {"hexpire", "HEXPIRE k1 10 FIELDS 1 f"},
    {"hpexpire", "HPEXPIRE k1 10 FIELDS 1 f"},
    {"hexpireat", "HEXPIREAT k1 10 FIELDS 1 f"},
    {"hpexpireat", "HPEXPIREAT k1 10 FIELDS 1 f"},
    {"httl", "HTTL k1 FIELDS 1 f"},
    {"hpttl", "HPTTL k1 FIELDS 1 f"},
    {"hexpiretime", "HEXPIRETIME k1 FIELDS 1 f"},
    {"hpexpiretime", "HPEXPIRETIME k1 FIELDS 1 f"},
    {"hpersist", "HPERSIST k1 FIELDS 1 f"},
    {"hgetex", "HGETEX k1 FIELDS 1 f"},
    {"hgetdel", "HGETDEL k1 FIELDS 1 f"},
    {"hsetex", "HSETEX k1 FIELDS 1 f v"},
    {"hgetall", "HGETALL k1"},
    {"hincrby", "HINCRBY k1 f 1"},
    {"hincrbyfloat", "HINCRBYFLOAT k1 f 1"},
    {"hkeys", "HKEYS k1"},
    {"hlen", "HLEN k1"},
    {"hmget", "HMGET k1 f g"},
    {"hmset", "HMSET k1 f v"},
    {"hrandfield", "HRANDFIELD k1 2"},
    {"hscan", "HSCAN k1 0"},
    {"hset", "HSET k1 f v"},
    {"hsetnx", "HSETNX k1 f v"},
    {"hstrlen", "HSTRLEN k1 f"},
    {"hvals", "HVALS k1"},
    {"sadd", "SADD k1 m"},
    {"scard", "SCARD k1"},
    {"sdiff", "SDIFF k1 k2"},
    {"sdiffstore", "SDIFFSTORE k1 k2 k3"},
    {"sinter", "SINTER k1 k2"},
    {"sintercard", "SINTERCARD 2 k1 k2 LIMIT 3"},
    {"sinterstore", "SINTERSTORE k1 k2 k3"},
    {"sismember", "SISMEMBER k1 m"},
    {"smembers", "SMEMBERS k1"},
    {"smismember", "SMISMEMBER k1 m"},
    {"smove", "SMOVE k1 k2 m"},
    {"spop", "SPOP k1"},
    {"srandmember", "SRANDMEMBER k1 2"},
    {"srem", "SREM k1 m"},
    {"sscan", "SSCAN k1 0"},
    {"sunsubscribe", "SUNSUBSCRIBE k1 k2"},
    {"sunion", "SUNION k1 k2"},
    {"sunionstore", "SUNIONSTORE k1 k2 k3"},
    {"blmove", "BLMOVE k1 k2 LEFT LEFT 0"},
    {"blmpop", "BLMPOP 0 2 k1 k2 LEFT"},
    {"blpop", "BLPOP k1 k2 0"},
    {"brpop", "BRPOP k1 0"},
    {"brpoplpush", "BRPOPLPUSH k1 k2 0"},
    {"lindex", "LINDEX k1 0"},
    {"linsert", "LINSERT k1 BEFORE a b"},
    {"llen", "LLEN k1"},
    {"lmove", "LMOVE k1 k2 LEFT RIGHT"},
    {"lmpop", "LMPOP 2 k1 k2 RIGHT COUNT 2"},
    {"lpop", "LPOP k1"},
    {"lpos", "LPOS k1 a"},
    {"lpush", "LPUSH k1 a"},
    {"lpushx", "LPUSHX k1 a"},
    {"lrange", "LRANGE k1 0 1"},
    {"lrem", "LREM k1 0 a"},
    {"lset", "LSET k1 0 a"},
    {"ltrim", "LTRIM k1 0 1"},
    {"rpop", "RPOP k1"},
    {"rpoplpush", "RPOPLPUSH k1 k2"},
    {"rpush", "RPUSH k1 a"},
    {"rpushx", "RPUSHX k1 a"},
    {"bzmpop", "BZMPOP 0 2 k1 k2 MIN"},
    {"bzpopmax", "BZPOPMAX k1 k2 0"},
    {"bzpopmin", "BZPOPMIN k1 0"},
    {"zadd", "ZADD k1 1 m"},
    {"zcard", "ZCARD k1"},
    {"zcount", "ZCOUNT k1 0 1"},
    {"zdiff", "ZDIFF 2 k1 k2 WITHSCORES"},
    {"zdiffstore", "ZDIFFSTORE k1 2 k2 k3"},
    {"zincrby", "ZINCRBY k1 1 m"},
    {"zinter", "ZINTER 2 k1 k2 WEIGHTS 1 2"},
    {"zintercard", "ZINTERCARD 2 k1 k2"},
    {"zinterstore", "ZINTERSTORE k1 2 k2 k3"},
    {"zlexcount", "ZLEXCOUNT k1 - +"},
    {"zmpop", "ZMPOP 1 k1 MAX"},
    {"zmscore", "ZMSCORE k1 m"},
    {"zpopmax", "ZPOPMAX k1"},
    {"zpopmin", "ZPOPMIN k1"},
    {"zrandmember", "ZRANDMEMBER k1"},
    {"zrange", "ZRANGE k1 0 1"},
    {"zrangebylex", "ZRANGEBYLEX k1 - +"},
    {"zrangebyscore", "ZRANGEBYSCORE k1 0 1"},
    {"zrangestore", "ZRANGESTORE k1 k2 0 1"},
    {"zrank", "ZRANK k1 m"},
    {"zrem", "ZREM k1 m"},
    {"zremrangebylex", "ZREMRANGEBYLEX k1 - +"},
    {"zremrangebyrank", "ZREMRANGEBYRANK k1 0 1"},
    {"zremrangebyscore", "ZREMRANGEBYSCORE k1 0 1"},
    {"zrevrange", "ZREVRANGE k1 0 1"},
    {"zrevrangebylex", "ZREVRANGEBYLEX k1 + -"},
    {"zrevrangebyscore", "ZREVRANGEBYSCORE k1 1 0"},
    {"zrevrank", "ZREVRANK k1 m"},
    {"zscan", "ZSCAN k1 0"},
    {"zscore", "ZSCORE k1 m"},
    {"zunion", "ZUNION 2 k1 k2"},
    {"zunionstore", "ZUNIONSTORE k1 2 k2 k3"},
    {"xack", "XACK k1 g 1-1"},
    {"xackdel", "XACKDEL k1 g IDS 1 1-1"},
    {"xdelex", "XDELEX k1 IDS 1 1-1"},
    {"xnack", "XNACK k1 g FAIL IDS 1 1-1"},
    {"increx", "INCREX k1 BYINT 2"},
    {"clusterscan", "CLUSTERSCAN k1 COUNT 2"},
    {"xadd", "XADD k1 MAXLEN ~ 10 * f v"},
    {"xautoclaim", "XAUTOCLAIM k1 g c 0 0"},
    {"xclaim", "XCLAIM k1 g c 0 1-1 JUSTID"},
    {"xdel", "XDEL k1 1-1"},
    {"xgroup|create", "XGROUP CREATE k1 g 0 MKSTREAM"},
    {"xgroup|createconsumer", "XGROUP CREATECONSUMER k1 g c"},
    {"xgroup|delconsumer", "XGROUP DELCONSUMER k1 g c"},
    {"xgroup|destroy", "XGROUP DESTROY k1 g"},
    {"xgroup|setid", "XGROUP SETID k1 g 0"},
    {"xinfo|consumers", "XINFO CONSUMERS k1 g"},
    {"xinfo|groups", "XINFO GROUPS k1"},
    {"xinfo|stream", "XINFO STREAM k1 FULL"},
    {"xlen", "XLEN k1"},
    {"xpending", "XPENDING k1 g"},
    {"xrange", "XRANGE k1 - +"},
    {"xread", "XREAD COUNT 2 STREAMS k1 k2 0 0"},
    {"xreadgroup", "XREADGROUP GROUP g c STREAMS k1 k2 > >"},
    {"xreadgroup", "XREADGROUP COUNT 1 GROUP g STREAMS STREAMS k1 >"},
    {"xrevrange", "XREVRANGE k1 + -"},
    {"xsetid", "XSETID k1 1-1"},
    {"xtrim", "XTRIM k1 MAXLEN 10"},
    {"bitcount", "BITCOUNT k1 0 1"},
    {"bitfield", "BITFIELD k1 GET u8 0"},
    {"bitfield_ro", "BITFIELD_RO k1 GET u8 0"},
    {"bitop", "BITOP AND k1 k2 k3"},
    {"bitpos", "BITPOS k1 1"},
    {"getbit", "GETBIT k1 0"},
    {"setbit", "SETBIT k1 0 1"},
    {"pfadd", "PFADD k1 e"},
    {"pfcount", "PFCOUNT k1 k2"},
    {"pfdebug", "PFDEBUG ENCODING k1"},
    {"pfmerge", "PFMERGE k1 k2 k3"},
    {"pfmerge", "PFMERGE k1"},
    {"geoadd", "GEOADD k1 1 1 m"},
    {"geodist", "GEODIST k1 m n"},
    {"geohash", "GEOHASH k1 m"},
    {"geopos", "GEOPOS k1 m"},
    {"georadius", "GEORADIUS k1 1 1 1 m STORE k2"},
    {"georadius", "GEORADIUS k1 1 1 1 m STOREDIST k2"},
    {"georadius_ro", "GEORADIUS_RO k1 1 1 1 m"},
    {"georadiusbymember", "GEORADIUSBYMEMBER k1 m 1 m STORE k2"},
    {"georadiusbymember_ro", "GEORADIUSBYMEMBER_RO k1 m 1 m"},
    {"geosearch", "GEOSEARCH k1 FROMMEMBER m BYRADIUS 1 m"},
    {"geosearchstore", "GEOSEARCHSTORE k1 k2 FROMMEMBER m BYRADIUS 1 m"},
    {"sort", "SORT k1 BY store GET get LIMIT 0 1 STORE k2"},
    {"sort_ro", "SORT_RO k1 ALPHA"},
    {"eval", "EVAL x 2 k1 k2 a"},
    {"eval_ro", "EVAL_RO x 1 k1"},
    {"evalsha", "EVALSHA x 1 k1 a"},
    {"evalsha_ro", "EVALSHA_RO x 2 k1 k2"},
    {"fcall", "FCALL f 1 k1 a"},
    {"fcall_ro", "FCALL_RO f 1 k1"},
};

TEST_F(Specs, SampleCallsShowTheirKeys) {
  for_each_shown([&](const Command& command) {
    const auto [first, last] = kSamples.equal_range(command.name);
    if (!command.spec->keys.empty()) {
      EXPECT_NE(first, last) << "no sample call of " << command.name;
    }
    for (auto sample = first; sample != last; ++sample) {
      const auto words = split_words(sample->second);
      const std::vector<std::string_view> views(words->begin(), words->end());
      ASSERT_EQ(commands.resolve(views), &command) << sample->second;
      std::vector<FoundKey> found;
      ASSERT_TRUE(find_keys(command, views, found)) << sample->second;
      std::vector<std::string> keys;
      std::transform(found.begin(), found.end(), std::back_inserter(keys),
                     [&](const FoundKey& key) { return (*words)[key.position]; });
      std::vector<std::string> expected;
      std::copy_if(words->begin(), words->end(), std::back_inserter(expected),
                   [](const std::string& word) { return word[0] == 'k'; });
      EXPECT_EQ(keys, expected) << sample->second;
      // The short way that batches take finds the same first key.
      const bool known_ahead = command.first_key != 0;
      EXPECT_TRUE(!known_ahead || command.first_key == found.front().position) << sample->second;
    }
  });
}

// Each key of each sample in turn is one that the user has no right to.
TEST_F(Specs, NoKeyIsUsedWithoutTheRightToIt) {
  ASSERT_EQ(line("ACL SETUSER u on nopass +@all ~k* &k*"), ok());
  BedClient& user = connect();
  ASSERT_EQ(user.line("AUTH u x"), ok());
  const auto is_refusal = [](const std::string& reply) {
    return reply.find("NOPERM") != std::string::npos ||
           reply.starts_with("-ERR The user executing the script can't");
  };
  int tried = 0;
  for (const auto& [name, sample] : kSamples) {
    if (name == "sunsubscribe") continue;  // leaving a channel takes no right
    if (name == "clusterscan") continue;   // Its cursor is routed like a key, but it names none.
    const Command& command = *commands.find_full(name);
    const std::vector<std::string> words = *split_words(sample);
    ASSERT_EQ(line("ACL DRYRUN u " + sample), ok()) << sample;
    for (std::size_t i = 1; i < words.size(); ++i) {
      if (!words[i].starts_with('k')) continue;
      ++tried;
      std::vector<std::string> call = words;
      call[i] = "other";
      EXPECT_TRUE(is_refusal(user.run(call))) << sample << " at " << i;
      if (command.traits.runs_in_multi) continue;
      user.line("MULTI");
      EXPECT_TRUE(is_refusal(user.run(call))) << sample << " at " << i << ", queued";
      user.line("DISCARD");
      // The right is lost between queueing and EXEC.
      line("ACL SETUSER u ~other &other");
      user.line("MULTI");
      ASSERT_EQ(user.run(call), queued()) << sample;
      line("ACL SETUSER u resetkeys ~k* resetchannels &k*");
      EXPECT_TRUE(is_refusal(user.line("EXEC"))) << sample << " at " << i << ", by EXEC";
      if (command.is(flag::kNoScript)) continue;
      call.insert(call.begin(), {"EVAL", "return redis.pcall(unpack(ARGV))", "0"});
      EXPECT_TRUE(is_refusal(user.run(call))) << sample << " at " << i << ", by a script";
    }
  }
  EXPECT_GT(tried, 200);
  EXPECT_EQ(line("DBSIZE"), integer(0));
}

// A node that owns nothing runs no call with keys, however odd: what has no slot is not run either.
TEST_F(Specs, NoCallWithKeysRunsUnrouted) {
  Keyspace cluster_keys{1, true, 7};
  Node self;
  self.flags = NodeFlag::kPrimary | NodeFlag::kMyself;
  const Topology topology{self};
  ClusterRouter empty_node{cluster_keys, config.settings()};
  empty_node.update(topology, true);
  Session stranger{1, nullptr};
  const std::vector<std::string_view> odd = {"",  "0",    "1",   "-1", "2147483647", "9223372036854775807",
                                             "k", "KEYS", "AUTH"};
  for (const auto& each : commands.all()) {
    const Command& command = *each;
    if (!may_have_keys(command)) continue;
    std::vector<std::string_view> words{command.container != nullptr
                                            ? std::string_view(command.container->name)
                                            : std::string_view(command.name)};
    if (command.container != nullptr) words.push_back(command.called);
    Random random{7};
    for (std::size_t round = 0; round < 400; ++round) {
      std::vector<std::string_view> call = words;
      const std::size_t more = random.below(9);
      for (std::size_t i = 0; i < more; ++i) call.push_back(odd[random.below(odd.size())]);
      if (!command.takes(call.size())) continue;
      // It leaves all shard channels, wherever they are.
      if (command.name == "sunsubscribe" && call.size() == 1) continue;
      // The first cursor belongs to no slot. Its reply has no keys, only the cursor of the first slot.
      if (command.name == "clusterscan" && call[1] == "0") continue;
      // A script may name no key; each of its own calls is routed.
      if (command.traits.runs_script && call[2] == "0") continue;
      if (empty_node.refuse(command, call, stranger).has_value()) continue;
      // Unless it refuses by itself.
      EXPECT_TRUE(command.spec->unroutable.empty()) << command.name;
      EXPECT_THAT(client().run(std::span<const std::string_view>(call)), testing::StartsWith("-"))
          << fmt::format("{}", fmt::join(call, " "));
    }
  }
}

// However long or short, no call makes the key finder or the dispatcher read past its arguments.
TEST_F(Specs, ShortAndOddCallsAreRefusedAndNeverWorse) {
  const std::vector<std::string_view> odd = {"",  "0",      "-1", "2147483647", "9223372036854775807",
                                             "k", "STREAMS"};
  for_each_shown([&](const Command& command) {
    if (command.spec->keys.empty()) return;
    std::vector<std::string_view> words{command.container != nullptr
                                            ? std::string_view(command.container->name)
                                            : std::string_view(command.name)};
    if (command.container != nullptr) words.push_back(command.called);
    for (std::size_t more = 0; more < 6; ++more) {
      for (const auto word : odd) {
        std::vector<std::string_view> call = words;
        call.insert(call.end(), more, word);
        const auto arity = static_cast<std::size_t>(std::abs(command.arity));
        if (call.size() < arity || (command.arity > 0 && call.size() != arity)) continue;
        std::vector<FoundKey> found;
        if (!find_keys(command, call, found)) continue;
        for (const FoundKey& key : found) EXPECT_LT(key.position, call.size()) << command.name;
      }
    }
  });
}

}  // namespace
}  // namespace skein
