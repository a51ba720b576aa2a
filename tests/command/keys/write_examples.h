// Some keys of each type, and an example of every write command for them. change_guard_test.cc checks that no
// command is missing. `<dump>` stands for a DUMP payload.
#pragma once

#include <string_view>

namespace skein {

inline constexpr std::string_view kExampleData[] = {
    "SET n 10",
    "SET s text",
    "SET t text EX 100",
    "RPUSH l 3 1 2 5 4",
    "SADD set 1 2 3 4 5",
    "SADD set2 4 5 6",
    "HSET h a 1 b 2 c 3 d 4",
    "HEXPIRE h 50 FIELDS 1 d",
    "ZADD z 0 a 0 b 0 c 0 d",
    "GEOADD geo 13 38 a 15 37 b",
    "PFADD hll a b c",
    "XADD x 1-0 f v",
    "XADD x 2-0 f v",
    "XADD x 3-0 f v",
    "XADD x 4-0 f v",
    "XGROUP CREATE x g 0",
    "XREADGROUP GROUP g c COUNT 3 STREAMS x >",
    "XDEL x 3-0",
    "XGROUP CREATE x idle $",
    "BF.ADD bloom a",
    R"(JSON.SET j $ '{"n":1,"b":true,"s":"a","a":[1,2,3],"o":{"k":1}}')",
};

// Each line must change at least one key.
// clang-format off
inline constexpr std::string_view kExampleWrites[] = {
    "APPEND s more", "APPEND new text", "DECR n", "DECRBY n 2", "GETDEL s", "GETEX s EX 10", "GETEX t PERSIST",
    "GETSET s x", "INCR n", "INCR new", "INCRBY n 2", "INCRBYFLOAT n 0.5", "INCREX n", "MSET s x new y",
    "MSETEX 1 s x EX 10", "MSETNX new x", "PSETEX s 9000 x", "SET s x", "SET l x", "SETEX s 9 x", "SETNX new x",
    "SETRANGE s 1 x", "DELEX s IFEQ text", "DELIFEQ s text",
    "BITFIELD s SET u8 0 1", "BITOP NOT n s", "SETBIT s 0 1",
    "COPY s new", "COPY l s REPLACE", "COPY s s DB 1", "DEL s l", "UNLINK h", "EXPIRE s 9", "EXPIRE s -1",
    "EXPIREAT s 4000000000", "PEXPIRE s 9000", "PEXPIREAT s 4000000000000", "PERSIST t", "MOVE s 1",
    "RENAME s l", "RENAMENX s new", "SORT l STORE new", "SORT missing STORE s", "RESTORE s 0 <dump> REPLACE",
    "RESTORE new 0 <dump>", "RESTORE-ASKING new 0 <dump>", "FLUSHALL", "FLUSHDB", "SWAPDB 0 1",
    "BLMOVE l new LEFT LEFT 0", "BLMPOP 0 1 l LEFT", "BLPOP l 0", "BRPOP l 0", "BRPOPLPUSH l new 0",
    "LINSERT l BEFORE 1 x", "LMOVE l l LEFT RIGHT", "LMPOP 1 l LEFT COUNT 9", "LPOP l", "LPUSH l x",
    "LPUSHX l x", "LREM l 0 1", "LSET l 0 x", "LTRIM l 1 2", "RPOP l", "RPOPLPUSH l new", "RPUSH l x", "RPUSHX l x",
    "SADD set x", "SDIFFSTORE s set set2", "SINTERSTORE set set set2", "SMOVE set set2 1", "SPOP set",
    "SPOP set 9", "SREM set 1", "SUNIONSTORE new set set2",
    "HDEL h a", "HEXPIRE h 9 FIELDS 1 a", "HEXPIREAT h 4000000000 FIELDS 1 a", "HGETDEL h FIELDS 1 a",
    "HGETEX h EX 9 FIELDS 1 a", "HINCRBY h a 1", "HINCRBYFLOAT h a 0.5", "HMSET h a x", "HPERSIST h FIELDS 1 d",
    "HPEXPIRE h 9000 FIELDS 1 a", "HPEXPIREAT h 1 FIELDS 1 a", "HSET h e x", "HSETEX h EX 9 FIELDS 1 a x",
    "HSETNX h e x",
    "BZMPOP 0 1 z MIN", "BZPOPMAX z 0", "BZPOPMIN z 0", "ZADD z 1 a", "ZDIFFSTORE new 1 z", "ZINCRBY z 1 a",
    "ZINTERSTORE new 1 z", "ZMPOP 1 z MIN", "ZPOPMAX z", "ZPOPMIN z", "ZRANGESTORE z z 0 1", "ZREM z a",
    "ZREMRANGEBYLEX z - [b", "ZREMRANGEBYRANK z 0 0", "ZREMRANGEBYSCORE z 0 1", "ZUNIONSTORE s 1 z",
    "GEOADD geo 14 38 c", "GEORADIUS geo 13 38 9 km STORE new", "GEORADIUSBYMEMBER geo a 9 km STOREDIST new",
    "GEOSEARCHSTORE new geo FROMMEMBER a BYRADIUS 9 km",
    "PFADD hll d", "PFCOUNT hll", "PFDEBUG TODENSE hll", "PFMERGE new hll",
    "XACK x g 1-0", "XACKDEL x g ACKED IDS 1 3-0", "XACKDEL x g IDS 1 1-0", "XADD x * f v",
    "XADD x DELREF MAXLEN 1 * f v", "XAUTOCLAIM x g d 0 0", "XCLAIM x g d 0 1-0", "XCLAIM x g c 0 3-0",
    "XCLAIM x g c 0 9-0 LASTID 4-0", "XDEL x 1-0", "XDELEX x DELREF IDS 1 3-0", "XGROUP CREATE new g $ MKSTREAM",
    "XGROUP CREATECONSUMER x g d", "XGROUP DELCONSUMER x g c", "XGROUP DESTROY x g", "XGROUP SETID x g 0",
    "XNACK x g FAIL IDS 1 1-0", "XREADGROUP GROUP g c STREAMS x >", "XREADGROUP GROUP g c STREAMS x 0",
    "XREADGROUP GROUP g d COUNT 1 CLAIM 0 STREAMS x >", "XREADGROUP GROUP g c NOACK STREAMS x >", "XSETID x 9-0",
    "XTRIM x MAXLEN 1", "XTRIM x MAXLEN 1 DELREF",
    "BF.ADD bloom b", "BF.INSERT new ITEMS a", "BF.LOADCHUNK bloom 9 xxxxxxxx", "BF.MADD bloom b c",
    "BF.RESERVE new 0.01 10",
    "JSON.ARRAPPEND j $.a 4", "JSON.ARRINSERT j $.a 0 4", "JSON.ARRPOP j $.a", "JSON.ARRTRIM j $.a 0 0",
    "JSON.CLEAR j $.o", "JSON.DEL j $.n", "JSON.FORGET j $", "JSON.MERGE j $.n 2", "JSON.MSET j $.n 2 new $ 1",
    "JSON.NUMINCRBY j $.n 1", "JSON.NUMMULTBY j $.n 2", "JSON.SET j $.o.k 2", R"(JSON.STRAPPEND j $.s '"b"')",
    "JSON.TOGGLE j $.b", "JSON.NUMPOWBY j $.a[1] 2",
};
// clang-format on

}  // namespace skein
