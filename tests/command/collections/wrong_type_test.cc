// A command of one type on a key of another: refused, and nothing comes of it.
#include <initializer_list>
#include <set>
#include <string>

#include "transcript.h"

namespace skein {
namespace {

class KeyOfAnotherType : public TranscriptTest {
 protected:
  // Each request is tried with the key `k` of every type but those that it takes.
  void expect_refused(const std::set<std::string>& taken_types, std::initializer_list<const char*> requests) {
    for (const char* making :
         {"SET k v", "HSET k f v", "SADD k m", "RPUSH k e", "ZADD k 1 m", "XADD k 1 f v"}) {
      run("DEL", "k");
      line(making);
      const std::string type = run("TYPE", "k");
      if (taken_types.contains(type.substr(1, type.size() - 3))) continue;
      SCOPED_TRACE(making);
      const std::string before = run("DUMP", "k");
      for (const char* request : requests) {
        play(std::string(request) +
             " => -WRONGTYPE Operation against a key holding the wrong kind of value | nothing else");
      }
      EXPECT_EQ(run("DUMP", "k"), before);
      EXPECT_EQ(run("DBSIZE"), integer(1));
    }
  }
};

TEST_F(KeyOfAnotherType, IsRefusedByHashCommands) {
  expect_refused({"hash"},
                 {"HSET k f v", "HSETNX k f v", "HMSET k f v", "HGET k f", "HMGET k f", "HDEL k f", "HLEN k",
                  "HSTRLEN k f", "HEXISTS k f", "HKEYS k", "HVALS k", "HGETALL k", "HINCRBY k f 1",
                  "HINCRBYFLOAT k f 1", "HRANDFIELD k", "HRANDFIELD k 0", "HSCAN k 0"});
}

TEST_F(KeyOfAnotherType, IsRefusedBySetCommands) {
  expect_refused({"set"}, {"SADD k m", "SREM k m", "SCARD k", "SISMEMBER k m", "SMISMEMBER k m", "SMEMBERS k",
                           "SPOP k", "SPOP k 0", "SRANDMEMBER k", "SRANDMEMBER k 0", "SMOVE k t m",
                           "SINTER k", "SUNION k", "SDIFF k", "SINTERCARD 1 k", "SINTERSTORE t k",
                           "SUNIONSTORE t k", "SDIFFSTORE t k", "SSCAN k 0"});
}

TEST_F(KeyOfAnotherType, IsRefusedByListCommands) {
  expect_refused({"list"}, {"LPUSH k e",        "RPUSH k e",   "LPUSHX k e",    "RPUSHX k e",
                            "LPOP k",           "RPOP k 0",    "LLEN k",        "LINDEX k 0",
                            "LRANGE k 0 1",     "LPOS k e",    "LSET k 0 e",    "LINSERT k AFTER e e",
                            "LREM k 0 e",       "LTRIM k 0 1", "RPOPLPUSH k t", "LMOVE k t LEFT LEFT",
                            "LMPOP 1 k LEFT",   "BLPOP k 0",   "BRPOP k 0",     "BRPOPLPUSH k t 0",
                            "BLMPOP 0 1 k LEFT"});
}

TEST_F(KeyOfAnotherType, IsRefusedBySortedSetCommands) {
  expect_refused({"zset"}, {"ZADD k 1 m",
                            "ZADD k XX 1 m",
                            "ZINCRBY k 1 m",
                            "ZREM k m",
                            "ZCARD k",
                            "ZSCORE k m",
                            "ZMSCORE k m",
                            "ZRANK k m",
                            "ZREVRANK k m",
                            "ZCOUNT k 0 1",
                            "ZLEXCOUNT k - +",
                            "ZRANGE k 0 1",
                            "ZREVRANGE k 0 1",
                            "ZRANGEBYSCORE k 0 1",
                            "ZRANGEBYLEX k - +",
                            "ZRANGESTORE t k 0 1",
                            "ZREMRANGEBYRANK k 0 1",
                            "ZREMRANGEBYSCORE k 0 1",
                            "ZREMRANGEBYLEX k - +",
                            "ZPOPMIN k",
                            "ZPOPMAX k 0",
                            "ZMPOP 1 k MIN",
                            "BZPOPMIN k 0",
                            "BZMPOP 0 1 k MAX",
                            "ZRANDMEMBER k",
                            "ZSCAN k 0"});
  expect_refused({"zset", "set"}, {"ZUNION 1 k", "ZINTER 1 k", "ZDIFF 1 k", "ZINTERCARD 1 k",
                                   "ZUNIONSTORE t 1 k", "ZINTERSTORE t 1 k", "ZDIFFSTORE t 1 k"});
}

TEST_F(KeyOfAnotherType, IsRefusedByGeoCommands) {
  expect_refused({"zset"},
                 {"GEOADD k 0 0 m", "GEOPOS k m", "GEOHASH k m", "GEODIST k m m", "GEORADIUS k 0 0 1 m",
                  "GEORADIUSBYMEMBER k m 1 m", "GEOSEARCH k FROMMEMBER m BYRADIUS 1 m",
                  "GEOSEARCHSTORE t k FROMMEMBER m BYRADIUS 1 m"});
}

TEST_F(KeyOfAnotherType, IsRefusedByCommandsOfBitsAndHyperLogLogs) {
  expect_refused({"string"}, {"SETBIT k 0 1", "GETBIT k 0", "BITCOUNT k", "BITPOS k 1", "BITOP NOT t k",
                              "BITFIELD k SET u8 0 1", "BITFIELD_RO k GET u8 0", "PFADD k e", "PFCOUNT k",
                              "PFCOUNT t k", "PFMERGE k t", "PFMERGE t k"});
}

TEST_F(KeyOfAnotherType, IsRefusedByStreamCommands) {
  expect_refused({"stream"},
                 {"XADD k * f v", "XLEN k", "XRANGE k - +", "XREVRANGE k + -", "XDEL k 1", "XTRIM k MAXLEN 0",
                  "XSETID k 1", "XREAD BLOCK 0 STREAMS k 0", "XGROUP CREATE k g 0 MKSTREAM",
                  "XGROUP DESTROY k g", "XREADGROUP GROUP g c STREAMS k >", "XACK k g 1", "XPENDING k g",
                  "XCLAIM k g c 0 1", "XAUTOCLAIM k g c 0 0", "XINFO STREAM k", "XINFO GROUPS k"});
}

}  // namespace
}  // namespace skein
