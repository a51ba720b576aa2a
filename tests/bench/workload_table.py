"""The workloads that workloads.py measures. workload_requests.py explains the templates, and workload_driver.py the options.

An operation must be repeatable: if it removes data, either it or its `reset` puts the data back.
Add any workload on which Skein turns out to be slow, and do not remove or weaken one.
"""

import hashlib
from functools import partial

from workload_driver import Mode, Same, Suite, Workload
from workload_requests import FIRST

fast = partial(Workload, clients=16, pipeline=16)  # For operations of a few microseconds.
medium = partial(Workload, clients=4, pipeline=4)
slow = partial(Workload, clients=1, pipeline=1)  # For operations of about a millisecond or more.
unpipelined = partial(Workload, clients=50, pipeline=1, mode=Mode.UNPIPELINED)
scan = partial(slow, mode=Mode.SCAN)
poll = partial(medium, same=Same.NOTHING)
connect = partial(Workload, clients=16, pipeline=1, mode=Mode.CONNECT, same=Same.NOTHING)
evict = partial(fast, counter="evicted_keys")
COUNT = Same.COUNT


def each(text: str, count: int, start: int = 0, step: int = 1) -> str:
    """Repeats `text` with numbers of the template sequence in place of #."""
    return " ".join(text.replace("#", str(FIRST + start + index * step)) for index in range(count))


def fill(command: str, item: str, count: int) -> tuple[int, str]:
    """Adds `count` items in commands of 100."""
    return count // 100, f"{command} {each(item, 100)}"


def strings(count: int, size: int = 16, prefix: str = "key") -> tuple[int, str]:
    return fill("MSET", f"{prefix}:<n> <{size}B>", count)


def script(title: str, body: str, arguments: str = "0", kind: partial[Workload] = fast) -> Workload:
    return kind(title, f"EVALSHA {hashlib.sha1(body.encode()).hexdigest()} {arguments}", hello=f"SCRIPT LOAD `{body}`")


def large_cluster(shards: int) -> str:
    """Returns a nodes.conf with one replica per shard. The other nodes have no address, so the server does not connect to them."""
    return "".join(f"{i + 1:040x} :0@0 {'master,noaddr' if i else 'myself,master'} - 0 0 {i + 1} connected "
                   f"{16384 * i // shards}-{16384 * (i + 1) // shards - 1}\n"
                   f"{shards + i + 1:040x} :0@0 slave,noaddr {i + 1:040x} 0 0 {i + 1} connected\n"
                   for i in range(shards)) + f"vars currentEpoch {shards} lastVoteEpoch 0\n"


STRINGS = [
    Suite("strings", [strings(1_000_000)], [
        fast("GET, 1M keys", "GET key:<1000000>"),
        unpipelined("GET, no pipelining", "GET key:<1000000>"),
        unpipelined("GET, one client", "GET key:<1000000>", clients=1),
        fast("GET of a missing key", "GET none:<1000000>"),
        fast("SET, 1M keys", "SET key:<1000000> <16B>"),
        unpipelined("SET, no pipelining", "SET key:<1000000> <16B>"),
        medium("MGET of 100", "MGET " + each("key:<1000000>", 100)),
        fast("MSET of 10", "MSET " + each("key:<1000000> <16B>", 10)),
        fast("SET EX", "SET key:<1000000> <16B> EX 3600"),
    ]),
    Suite("strings", [strings(20_000, 1000), strings(1000, 20_000, "20k"), (100, "SET 200k:<n> <200000B>")], [
        fast("GET of 1 kB", "GET key:<20000>"),
        fast("SET of 1 kB", "SET key:<20000> <1000B>"),
        fast("GET of 20 kB", "GET 20k:<1000>", clients=4),
        medium("SET of 20 kB", "SET 20k:<1000> <20000B>"),
        unpipelined("GET of 200 kB", "GET 200k:<100>", clients=4),
        unpipelined("SET of 200 kB", "SET 200k:<100> <200000B>", clients=4),
        fast("GETRANGE and SETRANGE in 20 kB", "GETRANGE 20k:<1000> 5000 5099; SETRANGE 20k:<=> 9000 <100B>"),
    ]),
    Suite("strings", [fill("MSET", "count:<n> 1", 10_000), "MSET a <500B> b <501B>"], [
        fast("SET of a new key", "SET new:<n> <100B>"),
        fast("SET NX PX, GETEX and GETDEL", "SET lock:<n> <20B> NX PX 30000; GETEX lock:<=> EX 60; GETDEL lock:<=>"),
        fast("INCR", "INCR count:<10000>"),
        fast("INCRBYFLOAT", "INCRBYFLOAT float:<1000> 0.37"),
        slow("APPEND of 100 B up to 100 kB", "APPEND log <100B>", pipeline=1000, reset="DEL log"),
        slow("LCS of two 500 B strings", "LCS a b"),
    ]),
    Suite("strings", [(8, "SET 4m:<n> <4000000B>"), (20, "SET 200k:<n> <200000B>")], [
        slow("GET of 4 MB", "GET 4m:<8>"),
        slow("SET of 4 MB", "SET 4m:<8> <4000000B>"),
        slow("GETEX of 200 kB", "GETEX 200k:<20> EX 3600"),
        slow("MSET of 4 x 200 kB", "MSET " + each("200k:# <200000B>", 4)),
        slow("APPEND of 50 kB up to 5 MB", "APPEND log <50000B>", pipeline=100, reset="DEL log"),
        slow("SETRANGE at 1 MB of a new key, DEL", "SETRANGE new 1000000 x; DEL new"),
    ]),
    Suite("bitmaps", ["MSET a <1000000B> b <999999B>x c <999998B>xx bits <125000B>; SETBIT last 7999999 1", strings(100, 1000)], [
        fast("SETBIT and GETBIT", "SETBIT flags <8000000> 1; GETBIT a <7000000>"),
        fast("BITFIELD with three operations", "BITFIELD fields GET u8 <100000> OVERFLOW SAT INCRBY i16 <100000> 3 SET u32 <100000> 7"),
        fast("BITCOUNT of 1 kB", "BITCOUNT key:<100>"),
        medium("BITCOUNT of 1M bits", "BITCOUNT bits"),
        medium("BITCOUNT of a bit range in 1 MB", "BITCOUNT a 3 7999990 BIT"),
        medium("BITPOS in 1 MB", "BITPOS last 1"),
        slow("BITOP AND of 3 x 1 MB", "BITOP AND out a b c"),
        slow("BITOP XOR of 1 MB and 125 kB", "BITOP XOR out a bits"),
        slow("BITOP NOT of 1 MB", "BITOP NOT out a"),
        medium("BITOP OR of 30 x 1 kB", "BITOP OR out " + each("key:#", 30)),
    ]),
    Suite("bitmaps", ["MSET a <1000000B> b <999999B>x c <999998B>xx"], [
        slow("BITOP ONE of 3 x 1 MB", "BITOP ONE out a b c"),
    ], unsupported="Valkey"),
    Suite("hyperloglog", [*(fill(f"PFADD {key}", key + "<n>", 30_000) for key in "abcd"), (30, "PFADD sparse:<n> " + each("<9000000>", 200))], [
        fast("PFADD, dense", "PFADD d <n>"),
        medium("PFADD of 100, dense", "PFADD d " + each("x<n>", 100)),
        slow("PFADD, sparse", "PFADD new <n>", pipeline=500, reset="DEL new"),
        medium("PFADD and PFCOUNT, sparse", "PFADD new <n>; PFCOUNT new", reset="COPY sparse:1000000 new REPLACE"),
        medium("PFCOUNT of 3 dense", "PFCOUNT a b c"),
        medium("PFCOUNT of 30 sparse", "PFCOUNT " + each("sparse:#", 30)),
        medium("PFMERGE of 3 dense", "PFMERGE out a b c"),
        slow("PFMERGE of 3 sparse", "PFMERGE new " + each("sparse:#", 3), reset="DEL new"),
    ]),
    Suite("geo", [fill("GEOADD places", "13.<9000000> 38.<9000000> m<n>", 30_000)], [
        fast("GEOADD", "GEOADD cars 13.<9000000> 38.<9000000> m<1000>"),
        fast("GEOPOS", "GEOPOS places m<30000>", same=COUNT),
        fast("GEODIST and GEOHASH", "GEODIST places m<30000> m<30000> km; GEOHASH places m<=>"),
        medium("GEOSEARCH BYBOX WITHCOORD WITHDIST, 100 results", "GEOSEARCH places FROMLONLAT 13.5 38.5 BYBOX 5 5 km WITHCOORD WITHDIST", same=COUNT),
        medium("GEOSEARCH BYRADIUS, nearest 10 of 1,000", "GEOSEARCH places FROMMEMBER m<30000> BYRADIUS 10 km ASC COUNT 10"),
        slow("GEOSEARCHSTORE of 1,000", "GEOSEARCHSTORE out places FROMLONLAT 13.5 38.5 BYRADIUS 9 km"),
    ]),
]

COLLECTIONS = {
    "hash": fill("HSET hash", "f<n> <16B>", 5000),
    "list": fill("RPUSH list", "element:<n>", 5000),
    "set": fill("SADD set", "m<n>", 5000),
    "zset": fill("ZADD zset", "<1000000> m<n>", 5000),
    "stream": (5000, "XADD stream <n>-0 a <=> b <16B>"),
}

KEYS = [
    Suite("keys", [strings(100_000)], [
        scan("SCAN of 100k, COUNT 1000", "SCAN 0 COUNT 1000"),
        scan("SCAN MATCH of 100k, COUNT 100", "SCAN 0 MATCH *:10?77* COUNT 100"),
        scan("SCAN TYPE hash of 100k strings", "SCAN 0 TYPE hash COUNT 1000"),
        scan("SCAN of 100k, default COUNT", "SCAN 0"),
        slow("KEYS *77* of 100k", "KEYS *77*"),
        fast("DUMP of 16 B", "DUMP key:<100000>", same=Same.NOTHING),
        slow("KEYS * of 100k", "KEYS *"),
        fast("RANDOMKEY", "RANDOMKEY", same=COUNT),
        fast("EXISTS of 10", "EXISTS " + each("key:<200000>", 10)),
        fast("TYPE, TTL and MEMORY USAGE", "TYPE key:<100000>; TTL key:<=>; MEMORY USAGE key:<=>", same=COUNT),
        fast("EXPIRE and PERSIST", "EXPIRE key:<100000> 3600; PERSIST key:<=>"),
        fast("RENAME and back", "RENAME key:<100000> a-longer-name:<=>; RENAME a-longer-name:<=> key:<=>"),
        slow("DEL of 1,000 strings", "DEL " + each("new:<n>", 1000), reset="MSET " + each("new:<n> <16B>", 1000)),
    ]),
    Suite("keys", [strings(200_000)], [slow("KEYS user:* over 200k other keys", "KEYS user:*")]),
    Suite("keys", [*COLLECTIONS.values(), "SET text <100000B>", "HSET small " + each("f# <16B>", 20)], [
        *(slow(f"COPY and DEL, {key} of 5,000", f"COPY {key} out; DEL out") for key in COLLECTIONS),
        *(slow(f"DUMP, {key} of 5,000", f"DUMP {key}", same=Same.NOTHING) for key in ("hash", "list", "zset")),
        *(slow(f"RESTORE, {key} of 5,000", f"RESTORE restored 0 <dump:{key}>", reset="DEL restored") for key in COLLECTIONS),
        fast("DUMP and RESTORE, hash of 20", "DUMP small; RESTORE restored 0 <dump:small> REPLACE", same=Same.NOTHING),
        fast("RENAME of 100 kB and back", "RENAME text a-longer-name; RENAME a-longer-name text"),
        medium("MEMORY USAGE of five large collections", ";".join(f"MEMORY USAGE {key}" for key in COLLECTIONS), same=COUNT),
    ]),
    Suite("keys", [], [
        slow("FLUSHALL of 10k keys", "FLUSHALL SYNC", reset="MSET " + each("key:<n> <16B>", 10_000)),
        slow("SET PX and active expiry", "SET key:<n> <16B> PX 10", pipeline=5000, mode=Mode.EXPIRE),
    ], {"hz": "100"}),
    *(Suite("eviction", [(80_000, "SET old:<n> <200B>" + ttl)], [evict(f"SET with {policy}", "SET key:<n> <200B>" + ttl)],
            {"maxmemory": "16mb", "maxmemory-policy": policy})
      for policy, ttl in (("allkeys-lru", ""), ("allkeys-lfu", ""), ("allkeys-random", ""), ("volatile-ttl", " EX 3600"))),
    Suite("eviction", [strings(100_000), (2000, "SET old:<n> <8000B> EX 3600")], [
        evict("volatile-lru, 8 kB keys among 100k without TTL", "SET new:<n> <8000B> EX 3600", clients=4),
    ], {"maxmemory": "16mb", "maxmemory-policy": "volatile-lru"}),
    *(Suite("eviction", [(100_000, "SET key:<n> <16B>"), (2000, "SET old:<n> <8000B> EX 3600")], [
        evict(f"{policy} in a cluster, 8 kB keys among 100k", "SET new:<n> <8000B> EX 3600", clients=4),
    ], {"maxmemory": "22mb", "maxmemory-policy": policy}, shards=1) for policy in ("volatile-lru", "volatile-random")),
    Suite("eviction", [(80_000, "SET old:<n> <200B>")], [evict("SET with allkeys-lru in a cluster", "SET key:<n> <200B>")],
          {"maxmemory": "16mb", "maxmemory-policy": "allkeys-lru"}, shards=1),
]

HASHES = [
    Suite("hashes", [(20_000, "HSET ten:<n> " + each("f# <16B>", 10)), (200, "HSET hundred:<n> " + each("f# <=>", 100)),
                     (1000, "HSET wide:<n> " + each("f# <100B>", 50))], [
        fast("HGET in 10 fields", "HGET ten:<20000> f<10>"),
        fast("HSET in 10 fields", "HSET ten:<20000> f<10> <16B>"),
        fast("HGETALL of 10", "HGETALL ten:<20000>"),
        fast("HGET in 100 fields", "HGET hundred:<200> f<100>"),
        fast("HINCRBY in 100 fields", "HINCRBY hundred:<200> f<100> 1"),
        fast("HINCRBYFLOAT", "HINCRBYFLOAT floats f<10> 0.37"),
        medium("HMGET of 20 in 100 fields", "HMGET hundred:<200> " + each("f<100>", 20)),
        medium("HSET of 50 in 100 fields", "HSET hundred:<200> " + each("f# <1000>", 50, step=2)),
        medium("HKEYS and HVALS of 100", "HKEYS hundred:<200>; HVALS hundred:<=>", same=COUNT),
        medium("HGETALL of 50 x 100 B", "HGETALL wide:<1000>"),
        fast("HRANDFIELD of 5 in 100 fields", "HRANDFIELD hundred:<200> 5 WITHVALUES", same=COUNT),
        fast("HSET of 5 x 1 kB to a new key, DEL", f"HSET new {each('f# <1000B>', 5)}; DEL new", clients=4),
        medium("HSET of 50 to a new key, DEL", f"HSET new {each('f# <10B>', 50)}; DEL new"),
        slow("HSET of 1,000 to a new key, DEL", f"HSET new {each('f# <10B>', 1000)}; DEL new"),
        medium("HDEL of 50 in a copy of 100 fields", f"COPY hundred:<200> new; HDEL new {each('f#', 50, step=2)}; DEL new"),
    ]),
    Suite("hashes", [fill("HSET large", "f<n> <16B>", 200_000), fill("HSET hash", "f<n> <16B>", 10_000)], [
        fast("HGET in 200k fields", "HGET large f<200000>"),
        fast("HDEL and HSETNX in 200k fields", "HDEL large f<200000>; HSETNX large f<=> <16B>"),
        medium("HMGET of 100 in 200k fields", "HMGET large " + each("f<200000>", 100)),
        medium("HRANDFIELD of 100 in 200k fields", "HRANDFIELD large 100", same=COUNT),
        slow("HGETALL of 10k", "HGETALL hash"),
        scan("HSCAN of 10k", "HSCAN hash 0 COUNT 100"),
    ]),
    Suite("field TTLs", [(10_000, f"HSET ten:<n> {each('f# <16B>', 10)}; HEXPIRE ten:<=> 3600 FIELDS 1 f1000003"),
                         (200, "HSETEX fifty:<n> EX 3600 FIELDS 50 " + each("f# <16B>", 50)),
                         (50_000, "HSETEX large EX <1000000> FIELDS 1 f<n> <16B>")], [
        fast("HGET and HTTL in 10 fields", "HGET ten:<10000> f1000003; HTTL ten:<=> FIELDS 1 f1000003", same=COUNT),
        fast("HEXPIRE and HPERSIST in 10 fields", "HEXPIRE ten:<10000> 600 FIELDS 1 f1000005; HPERSIST ten:<=> FIELDS 1 f1000005"),
        fast("HSETEX in 10 fields", "HSETEX ten:<10000> EX 3600 FIELDS 1 f1000003 <16B>"),
        medium("HGETALL of 50", "HGETALL fifty:<200>"),
        medium("HEXPIRE of 50", "HEXPIRE fifty:<200> <1000> FIELDS 50 " + each("f#", 50)),
        medium("HGETEX of 10 in 50 fields", "HGETEX fifty:<200> EX <1000> FIELDS 10 " + each("f#", 10, step=5)),
        medium("HSETEX of 50 to a new key, DEL", f"HSETEX new EX 3600 FIELDS 50 {each('f# <16B>', 50)}; DEL new"),
        fast("HEXPIRE in 50k fields", "HEXPIRE large <1000000> FIELDS 1 f<50000>"),
        fast("HGETDEL and HSETEX in 50k fields", "HGETDEL large FIELDS 1 f<50000>; HSETEX large EX 3600 FIELDS 1 f<=> <16B>"),
    ]),
    Suite("field TTLs", [(20, "HSETEX hash:<n> EX 3600 FIELDS 500 " + each("f# <16B>", 500))], [
        fast("HGET and HSETEX in 500 fields", "HGET hash:<20> f<500>; HSETEX hash:<20> EX 3600 FIELDS 1 f<500> <16B>"),
    ]),
    Suite("field TTLs", [], [
        slow("HSETEX of 5 and active expiry", "HSETEX key:<n> PX 10 FIELDS 5 " + each("f# <16B>", 5), pipeline=1000, mode=Mode.EXPIRE),
    ], {"hz": "100"}),
]

LISTS = [
    Suite("lists", [fill("RPUSH queue", "<16B>", 100_000), fill("RPUSH list", "element:<n>", 10_000), fill("RPUSH numbers", "<n>", 10_000),
                    (1000, "RPUSH capped:<n> " + each("<100B>", 100)), fill("RPUSH jobs", "<4000B>", 1000)], [
        fast("LPUSH and RPOP", "LPUSH queue <16B>; RPOP queue"),
        fast("RPUSH and LPOP of 4 kB", "RPUSH jobs <4000B>; LPOP jobs", clients=4),
        fast("RPUSH to a new key, LPOP", "RPUSH new:<n> <100B>; LPOP new:<=>"),
        medium("LPUSH and LMPOP of 100", f"LPUSH queue {each('<16B>', 100)}; LMPOP 2 none queue RIGHT COUNT 100"),
        medium("RPUSH of 1,000 to a new key, DEL", f"RPUSH new {each('e#', 1000)}; DEL new"),
        fast("LPUSH and LTRIM to 100", "LPUSH capped:<1000> <100B>; LTRIM capped:<=> 0 99"),
        fast("LMOVE", "LMOVE queue queue RIGHT LEFT"),
        fast("LMOVE of 4 kB and back", "LMOVE jobs active LEFT RIGHT; LMOVE active jobs LEFT RIGHT", clients=4),
        medium("RPUSH and LPOP of 100 integers", f"RPUSH ids {each('<1000000>', 100)}; LPOP ids 100"),
        fast("LRANGE of 10", "LRANGE capped:<1000> 0 9"),
        medium("LRANGE of 1,000", "LRANGE list 4000 4999"),
        medium("LRANGE of 1,000 integers", "LRANGE numbers 0 999"),
        fast("LINDEX and LSET in 100k", "LINDEX queue 50000; LSET queue 30000 <16B>"),
        medium("LPOS in 10k", "LPOS list element:<10000>"),
        medium("LPOS from the tail in 10k integers", "LPOS numbers <10000> RANK -1"),
        medium("LINSERT and LREM in 10k", "LINSERT list BEFORE element:<10000> new; LREM list 1 new"),
        slow("LREM of 1,000 in 2,000", "LREM mixed 0 x", reset="DEL mixed; RPUSH mixed " + each("x e#", 1000)),
    ]),
    Suite("lists", [fill("RPUSH list", "<50B><n>", 20_000)], [
        medium("LRANGE of 100 with list-compress-depth", "LRANGE list 10000 10099"),
    ], {"list-compress-depth": "1"}),
]

SETS = [
    Suite("sets", [fill("SADD large", "m<n>", 200_000), (200, "SADD small:<n> " + each("m#", 100)), (200, "SADD ints:<n> " + each("#", 500))], [
        fast("SISMEMBER in 100", "SISMEMBER small:<200> m<200>"),
        fast("SISMEMBER in 200k", "SISMEMBER large m<400000>"),
        medium("SMISMEMBER of 50 in 100", "SMISMEMBER small:<200> " + each("m<200>", 50)),
        medium("SMISMEMBER of 50 in 500 integers", "SMISMEMBER ints:<200> " + each("<1000>", 50)),
        fast("SREM and SADD in 500 integers", "SREM ints:1000000 <500>; SADD ints:1000000 <=>"),
        fast("SREM and SADD in 200k", "SREM large m<200000>; SADD large m<=>"),
        fast("SMOVE and back", "SMOVE large other m<200000>; SMOVE other large m<=>"),
        medium("SMEMBERS of 100", "SMEMBERS small:<200>"),
        medium("SMEMBERS of 500 integers", "SMEMBERS ints:<200>"),
        fast("SRANDMEMBER of 10 in 100", "SRANDMEMBER small:<200> 10", same=COUNT),
        medium("SRANDMEMBER of 100 in 200k", "SRANDMEMBER large 100", same=COUNT),
        medium("SINTER of 100 and 200k", "SINTER large small:<200>"),
        medium("SINTER of 2 x 100", "SINTER small:1000001 small:1000002"),
        medium("SUNION of 10 x 100", "SUNION " + each("small:#", 10)),
        fast("SPOP and SADD in 200k", "SPOP large; SADD large new<n>", same=COUNT),
    ]),
    Suite("sets", ["SADD a " + each("m#", 5000), "SADD b " + each("m#", 5000, 2500), "SADD c " + each("m#", 2000),
                   "SADD i " + each("#", 250, step=2), "SADD j " + each("#", 250, step=3), (1000, "SADD two:<n> m<=> x<=>")], [
        medium("SADD of 100 to a new key, DEL", f"SADD new {each('m#', 100)}; DEL new"),
        medium("SADD of 500 integers to a new key, DEL", f"SADD new {each('<1000000>', 500)}; DEL new"),
        slow("SADD of 1,000 to a new key, DEL", f"SADD new {each('m#', 1000)}; DEL new"),
        medium("SADD of 500 integers in order to a new key, DEL", f"SADD new {each('#', 500)}; DEL new"),
        fast("SINTER and SUNION of 2 x 2", "SINTER two:<1000> two:<=>; SUNION two:<1000> two:<1000>"),
        fast("SINTERCARD LIMIT 10 of 2 x 5,000", "SINTERCARD 2 a b LIMIT 10"),
        medium("SPOP of 200 in 250 integers", "COPY i out REPLACE; SPOP out 200", same=COUNT),
        slow("SMEMBERS of 5,000", "SMEMBERS a"),
        scan("SSCAN of 5,000", "SSCAN a 0 COUNT 100"),
        slow("SPOP of 4,500 in 5,000", "SPOP out 4500", reset="COPY a out REPLACE", same=COUNT),
        slow("SINTERCARD of 2 x 5,000", "SINTERCARD 2 a b"),
        slow("SINTERSTORE of 2 x 5,000", "SINTERSTORE out a b"),
        medium("SINTERSTORE of 2 x 250 integers", "SINTERSTORE out i j"),
        slow("SUNION of 2 x 5,000", "SUNION a b"),
        medium("SUNIONSTORE of 2 x 250 integers", "SUNIONSTORE out i j"),
        slow("SUNIONSTORE of 1,000 x 2", "SUNIONSTORE out " + each("two:#", 1000)),
        slow("SDIFFSTORE of 2 x 5,000", "SDIFFSTORE out a b"),
        slow("SDIFF of 2,000 and 100 x 2", "SDIFF c " + each("two:#", 100)),
        slow("SDIFF of 2,000 and 1,000 x 2", "SDIFF c " + each("two:#", 1000)),
    ]),
    Suite("sort", [fill("RPUSH list", "<1000>", 1000), fill("SADD set", "m<n>", 5000), (1000, "HSET item:<n> name n<=>; SET weight:<=> <9000000>")], [
        slow("SORT of 1,000 numbers, STORE", "SORT list STORE out"),
        slow("SORT ALPHA LIMIT 10 of 5,000", "SORT set ALPHA LIMIT 0 10"),
        slow("SORT BY and GET of 1,000", "SORT list BY weight:* GET item:*->name"),
    ]),
]

SORTED_SETS = [
    Suite("sorted sets", [fill("ZADD large", "<1000000> m<n>", 100_000), fill("ZADD words", "0 autocomplete:<n>", 20_000),
                          (200, "ZADD small:<n> " + each("<1000> m#", 100)), (200, "ZADD floats:<n> " + each("0.<9000000> m#", 100))], [
        fast("ZSCORE in 100k", "ZSCORE large m<100000>"),
        fast("ZRANK in 100k", "ZRANK large m<100000>"),
        fast("ZCOUNT in 100k", "ZCOUNT large <500000> 1700000"),
        fast("ZRANGEBYSCORE LIMIT 10 in 100k", "ZRANGEBYSCORE large <900000> +inf LIMIT 0 10"),
        fast("ZRANGEBYSCORE at offset 10k", "ZRANGEBYSCORE large <500000> +inf LIMIT 10000 10"),
        fast("ZRANGEBYLEX LIMIT 10 in 20k", "ZRANGEBYLEX words [autocomplete:<20000> + LIMIT 0 10"),
        medium("ZREVRANGE WITHSCORES of 100 in 100k", "ZREVRANGE large 0 99 WITHSCORES"),
        medium("ZRANDMEMBER of 100 in 100k", "ZRANDMEMBER large 100 WITHSCORES", same=COUNT),
        fast("ZRANK in 100", "ZRANK small:<200> m<100>"),
        medium("ZMSCORE of 20 in 100", "ZMSCORE small:<200> " + each("m<100>", 20)),
        medium("ZRANGE WITHSCORES of 100 floats", "ZRANGE floats:<200> 0 -1 WITHSCORES", same=COUNT),
        medium("ZRANGEBYSCORE in 100 floats", "ZRANGEBYSCORE floats:<200> 0.5 0.7"),
        fast("ZADD in 100", "ZADD small:<200> <1000> m<100>"),
        fast("ZADD in 100 floats", "ZADD floats:<200> 0.<9000000> m<100>"),
        fast("ZADD in 100k", "ZADD large <1000000> m<100000>"),
        fast("ZINCRBY in 100k", "ZINCRBY large 1.1 m<100000>", same=COUNT),
        fast("ZREM and ZADD in 20k equal scores", "ZREM words autocomplete:<20000>; ZADD words 0 autocomplete:<=>"),
        fast("ZADD and ZPOPMIN in 100k", "ZADD large 1<n> job<=>; ZPOPMIN large", same=COUNT),
        fast("ZADD, trim to 50 and ZCARD", "ZADD window 170000<n> r<=>; ZREMRANGEBYRANK window 0 -51; ZCARD window"),
    ]),
    Suite("sorted sets", ["ZADD a " + each("<1000000> m#", 5000), "ZADD b " + each("<1000000> m#", 5000, 2500),
                          "ZADD floats " + each("0.<9000000> m#", 1000), "SADD set " + each("m#", 1000),
                          (100, "ZADD small:<n> " + each("<1000> m<500>", 50))], [
        medium("ZADD of 100 to a new key, DEL", f"ZADD new {each('<1000000> m#', 100)}; DEL new"),
        slow("ZADD of 1,000 to a new key, DEL", f"ZADD new {each('<1000000> m#', 1000)}; DEL new"),
        slow("ZADD of 1,000 in order to a new key, DEL", f"ZADD new {each('# m#', 1000)}; DEL new"),
        slow("ZADD of 1,000 to a small key, DEL", f"ZADD new 1 first; ZADD new {each('<1000000> m#', 1000)}; DEL new"),
        slow("ZADD of 1,000 descending to 1,000", "ZADD out " + each("-# n#", 1000), reset="COPY floats out REPLACE"),
        slow("ZREM of 1,000 in 5,000", "ZREM out " + each("m#", 1000), reset="COPY a out REPLACE"),
        slow("ZPOPMIN 2,500 times in 5,000", "ZPOPMIN out", pipeline=2500, reset="COPY a out REPLACE"),
        medium("ZRANDMEMBER of 100 with repeats in 50", "ZRANDMEMBER small:<100> -100", same=COUNT),
        slow("ZRANGE of 5,000", "ZRANGE a 0 -1"),
        slow("ZRANGE WITHSCORES of 1,000 floats, RESP3", "ZRANGE floats 0 -1 WITHSCORES", hello="HELLO 3", same=COUNT),
        scan("ZSCAN of 5,000", "ZSCAN a 0 COUNT 100"),
        slow("ZRANGESTORE of 1,000", "ZRANGESTORE out a 1000 1999"),
        slow("ZREMRANGEBYSCORE of half of 5,000", "ZREMRANGEBYSCORE out 0 1500000", reset="COPY a out REPLACE"),
        slow("ZPOPMAX of 1,000 in 5,000", "ZPOPMAX out 1000", reset="COPY a out REPLACE"),
        slow("ZUNIONSTORE of 2 x 5,000", "ZUNIONSTORE out 2 a b"),
        slow("ZUNIONSTORE of 100 x 50", "ZUNIONSTORE out 100 " + each("small:#", 100)),
        medium("ZUNION WITHSCORES of 2 x 50", "ZUNION 2 small:<100> small:<100> WEIGHTS 1 2 WITHSCORES"),
        slow("ZINTERSTORE of 2 x 5,000", "ZINTERSTORE out 2 a b AGGREGATE MAX"),
        slow("ZINTER of 5,000 and a set of 1,000", "ZINTER 2 a set"),
        slow("ZDIFFSTORE of 2 x 5,000", "ZDIFFSTORE out 2 a b"),
        slow("ZDIFF of 1,000 and 100 x 50", "ZDIFF 101 floats " + each("small:#", 100)),
    ]),
]

ENTRY = "sensor <1000> state <16B> value 1.5"
STREAMS = [
    Suite("streams", [(50_000, f"XADD log <n>-0 {ENTRY}"), (2000, f"XADD short <n>-0 {ENTRY}"), (100, f"XADD many:<n> 1-0 {ENTRY}"),
                      "XGROUP CREATE log pending 0; XGROUP CREATE log batch 0", (100, "XREADGROUP GROUP pending c<n> COUNT 100 STREAMS log >"),
                      "XGROUP CREATE queue g $ MKSTREAM"], [
        fast("XADD", f"XADD events * {ENTRY}", same=COUNT),
        fast("XADD of 20 fields, MAXLEN ~", "XADD wide MAXLEN ~ 1000 * " + each("f# <50B>", 20), same=COUNT, clients=4),
        fast("XADD with an exact MAXLEN", f"XADD capped MAXLEN 200 * {ENTRY}", same=COUNT),
        fast("XADD to a new key, DEL", "XADD new:<n> 1-0 sensor 7 state <16B>; DEL new:<=>"),
        fast("XRANGE of 1 in 50k", "XRANGE log <50000> + COUNT 1"),
        slow("XRANGE of 1,000", "XRANGE log <49000> + COUNT 1000"),
        fast("XREVRANGE of the last entry", "XREVRANGE log + - COUNT 1"),
        medium("XREVRANGE of 100", "XREVRANGE log <50000> - COUNT 100"),
        medium("XREAD of 100 streams", f"XREAD STREAMS {each('many:#', 100)} {each('0', 100)}"),
        fast("XADD, XREADGROUP, XACK and XDEL", "XADD queue <n>-0 job <100B>; XREADGROUP GROUP g c COUNT 1 STREAMS queue >;"
             "XACK queue g <=>-0; XDEL queue <=>-0", clients=1),
        medium("XREADGROUP and XACK of 100", f"XGROUP SETID log batch 0; XREADGROUP GROUP batch c COUNT 100 STREAMS log >; XACK log batch {each('#-0', 100)}"),
        medium("XREADGROUP of 100 pending entries", "XREADGROUP GROUP pending c<100> STREAMS log 0"),
        medium("XPENDING summary and 100 of 10k", "XPENDING log pending; XPENDING log pending <9000> + 100", same=COUNT),
        poll("XINFO STREAM, GROUPS and CONSUMERS", "XINFO STREAM log; XINFO GROUPS log; XINFO CONSUMERS log pending"),
        fast("XCLAIM in 10k pending", "XCLAIM log pending c<100> 0 <10000>-0"),
        medium("XAUTOCLAIM of 100", "XAUTOCLAIM log pending c<100> 0 <9000> COUNT 100"),
        slow("XDEL of 500 in 2,000", "XDEL out " + each("#-0", 500, step=4), reset="COPY short out REPLACE"),
        slow("XTRIM MINID of half of 50k", "XTRIM out MINID 1025050", reset="COPY log out REPLACE"),
    ]),
    Suite("streams", [(200_000, "XADD log <n>-0 job <100B>"), "XGROUP CREATE log g 1100000 ENTRIESREAD 100001"], [
        fast("XINFO GROUPS with a lag of 100k", "XINFO GROUPS log"),
        fast("MEMORY USAGE of 200k entries", "MEMORY USAGE log", same=COUNT),
        medium("XADD and XREVRANGE of 20 kB", "XADD large MAXLEN 100 * body <20000B>; XREVRANGE large + - COUNT 1", same=COUNT),
    ]),
    Suite("streams", ["XGROUP CREATE queue g $ MKSTREAM"], [
        fast("XADD, XREADGROUP CLAIM and XACKDEL", "XADD queue <n>-0 job <100B>; XREADGROUP GROUP g c COUNT 1 CLAIM 60000 STREAMS queue >;"
             "XACKDEL queue g ACKED IDS 1 <=>-0", clients=1),
    ], unsupported="Valkey"),
]

LIMITER = ("local n = redis.call('HINCRBY', KEYS[1], 'n', 1) redis.call('HSET', KEYS[1], 'last', ARGV[1]) redis.call('PEXPIRE', KEYS[1], 600000) "
           "return {n, redis.call('HGET', KEYS[1], 'last'), redis.call('EXISTS', KEYS[1])}")
JSON = "[" + ",".join(['{"id":12345,"name":"send-mail","tags":["a","b"],"opts":{"delay":0.5,"retry":true}}'] * 10) + "]"
SCRIPTS = [
    Suite("scripts", [strings(10_000), fill("RPUSH similar", "<30B><n><200B>", 15_000),
                      f"FUNCTION LOAD `#!lua name=bench\nredis.register_function('limit', function(KEYS, ARGV) {LIMITER} end)`"], [
        script("EVALSHA with one GET", "return redis.call('GET', KEYS[1])", "1 key:<10000>"),
        script("EVALSHA with five commands", LIMITER, "1 a:<1000> value"),
        fast("FCALL with five commands", "FCALL limit 1 b:<1000> value"),
        fast("EVAL of a cached 2 kB script", "EVAL `return 1 --<2000B>` 0", clients=4),
        script("1,000 calls with numeric arguments", "for i = 1, 1000 do redis.call('HSET', KEYS[1], i, i / 4) end", "1 hash", slow),
        script("1,000 arguments, returned", "return ARGV", "0 " + each("a#", 1000), slow),
        script("reading 15k similar strings", "return #redis.call('LRANGE', KEYS[1], 0, -1)", "1 similar", slow),
        script("cjson of 800 B", "return #cjson.encode(cjson.decode(ARGV[1]))", f"0 {JSON}", medium),
        script("cmsgpack of 50 strings", "return #cmsgpack.unpack(cmsgpack.pack(ARGV))", "0 " + each("a#", 50), medium),
        script("gsub and format", "return string.format('%s %d', (ARGV[1]:gsub('(%w+):(%w+)', '%2=%1')), 7)", "0 `user:17 role:admin team:core`"),
        script("table insert, sort and concat", "local t = {} for i = 1, 100 do table.insert(t, math.floor(i * 7919 % 101)) end "
               "table.sort(t) return table.concat(t, ',')", kind=medium),
        script("arithmetic loop", "local x = 0 for i = 1, 20000 do x = x + i % 7 end return x", kind=slow),
        script("a caught error", "return (pcall(cjson.decode, 'text'))"),
        script("100 caught errors", "for i = 1, 50 do pcall(error, 'x') pcall(function() return i.x end) end", kind=medium),
        script("100 failing commands", "for i = 1, 50 do redis.pcall('LLEN', KEYS[1]) pcall(redis.call, 'LLEN', KEYS[1]) end", "1 key:<10>",
               partial(medium, counter="total_error_replies")),
        script("a failing command, caught", "pcall(redis.call, 'LLEN', KEYS[1])", "1 key:<10>", partial(fast, counter="total_error_replies")),
        script("1,000 number conversions", "for i = 1, 500 do local x = tonumber('1' .. i) end", kind=slow),
        script("1,000 calls of global functions", "for i = 1, 250 do for k in pairs(KEYS) do end type(next(KEYS) or math.abs(i)) end", kind=slow),
        script("100 nested arrays, returned", "local t = {} for i = 1, 100 do t[i] = {i, 'a'} end return t", kind=medium),
        script("SET and GET of 100 kB", "redis.call('SET', KEYS[1], ARGV[1]) return redis.call('GET', KEYS[1])", "1 page <n><100000B>", slow),
        script("pattern searches in 5 kB", "return ARGV[1]:find('id=%d+') or #ARGV[1]:match('^[^,]*')", "0 <5000B>", medium),
        medium("EVAL of a new script", f"EVAL `local id = <n> {LIMITER}` 1 c value"),
    ]),
]

MESSAGING = [
    Suite("pub/sub", [], [
        fast("PUBLISH without subscribers", "PUBLISH news <100B>"),
        fast("PUBLISH to 1 subscriber", "PUBLISH news <100B>", others=1, others_hello="SUBSCRIBE news"),
        medium("PUBLISH to 100 subscribers", "PUBLISH news <100B>", others=100, others_hello="SUBSCRIBE news"),
        slow("PUBLISH to 500 subscribers, no pipelining", "PUBLISH news <16B>", others=500, others_hello="SUBSCRIBE news"),
        slow("PUBLISH of 20 kB to 20 subscribers", "PUBLISH news <20000B>", others=20, others_hello="SUBSCRIBE news"),
        fast("PUBLISH to one of 10k channels", "PUBLISH room:<10000> <100B>", others=10, others_hello="SUBSCRIBE " + each("room:<n>", 1000)),
        medium("PUBLISH with 1,000 patterns", "PUBLISH room:<1000>:chat <100B>", others=1, others_hello="PSUBSCRIBE " + each("room:#:*", 1000)),
        fast("SUBSCRIBE and UNSUBSCRIBE, 500 subscribers", "SUBSCRIBE news; UNSUBSCRIBE news", others=500, others_hello="SUBSCRIBE news"),
        medium("SUBSCRIBE and UNSUBSCRIBE of 100", f"SUBSCRIBE {each('room:<n>', 100)}; UNSUBSCRIBE"),
        slow("PUBSUB CHANNELS of 10k", "PUBSUB CHANNELS room:*7", others=10, others_hello="SUBSCRIBE " + each("room:<n>", 1000)),
        fast("SET with a MONITOR client", "SET key:<1000> <100B>", others=1, others_hello="MONITOR", same=COUNT),
    ]),
    Suite("pub/sub", [], [
        fast("SET with keyspace notifications", "SET key:<1000> <16B>", others=1, others_hello="PSUBSCRIBE __key*__:*"),
    ], {"notify-keyspace-events": "KEA"}),
    Suite("tracking", [strings(100_000)], [
        fast("SET that invalidates a key", "SET key:<n> <16B>", clients=1, pipeline=100, others=1, others_hello="HELLO 3; CLIENT TRACKING ON",
             others_send="MGET " + each("key:<n>", 100)),
        fast("SET with 100 BCAST prefixes", "SET user:<100>:name <16B>", others=10,
             others_hello="HELLO 3; CLIENT TRACKING ON BCAST " + each("PREFIX user:<n>", 10)),
        fast("GET", "GET key:<100000>", hello="HELLO 3; CLIENT TRACKING ON"),
    ]),
    Suite("transactions", [strings(100_000)], [
        fast("MULTI with INCR and EXPIRE", "MULTI; INCR count:<1000>; EXPIRE count:<=> 3600; EXEC"),
        medium("MULTI with 100 SETs", f"MULTI; {each('SET key:<100000> <16B>;', 100)} EXEC"),
        medium("MULTI with 10 SETs of 4 kB", f"MULTI; {each('SET page:<100> <4000B>;', 10)} EXEC"),
        fast("WATCH, GET and MULTI with SET", "WATCH key:<100000>; GET key:<=>; MULTI; SET key:<=> <16B>; EXEC"),
        slow("WATCH of 1,000 keys", f"WATCH {each('key:#', 1000)}; UNWATCH"),
        fast("WATCH of a key with 500 watchers", "WATCH hot; UNWATCH", others=500, others_hello="WATCH hot"),
    ]),
    Suite("blocking", ["XGROUP CREATE jobs g $ MKSTREAM"], [
        slow("RPUSH wakes one of 50 BLPOPs", "RPUSH queue <100B>", pipeline=50, others=50, others_send="BLPOP queue 60"),
        slow("LPUSH wakes a BRPOP of 20 keys", "LPUSH q:<20> <100B>", pipeline=50, others=50, others_send=f"BRPOP {each('q:#', 20)} 60"),
        slow("ZADD wakes one of 50 BZPOPMINs", "ZADD delayed <n> job", pipeline=50, others=50, others_send="BZPOPMIN delayed 0"),
        slow("XADD wakes 50 XREADs", f"XADD feed <n>-0 {ENTRY}", others=50, others_send="XREAD BLOCK 0 STREAMS feed $"),
        slow("XADD wakes one of 50 XREADGROUPs", f"XADD jobs <n>-0 {ENTRY}", pipeline=50, others=50,
             others_send="XREADGROUP GROUP g c<50> COUNT 1 BLOCK 0 NOACK STREAMS jobs >"),
    ]),
]

SERVER = [
    Suite("server", [strings(1000), (100, f"ACL SETUSER user<n> on >secret +@read +@connection {each('~app#:*', 9)} ~key:*"),
                     "CONFIG SET slowlog-log-slower-than 0", (128, "GET key:<n>"), "CONFIG SET slowlog-log-slower-than 10000"], [
        fast("PING", "PING"),
        connect("connect and close", ""),
        connect("connect with HELLO AUTH and CLIENT SETINFO", "HELLO 3 AUTH user<100> secret; CLIENT SETINFO LIB-NAME redis-py; CLIENT SETINFO LIB-VER 5.0.1"),
        fast("GET as a user with ten key patterns", "GET key:<1000>", hello="AUTH user<100> secret"),
        poll("INFO", "INFO"),
        poll("INFO everything", "INFO everything"),
        poll("INFO replication", "INFO replication"),
        poll("INFO memory", "INFO memory"),
        poll("INFO with 1,000 idle clients", "INFO", others=1000),
        slow("CLIENT LIST of 1,000", "CLIENT LIST", others=1000, same=COUNT),
        poll("CLIENT INFO", "CLIENT INFO"),
        slow("COMMAND", "COMMAND", same=Same.NOTHING),
        slow("COMMAND DOCS", "COMMAND DOCS", same=Same.NOTHING),
        poll("COMMAND INFO and GETKEYS", "COMMAND INFO set; COMMAND GETKEYS MSET a 1 b 2"),
        fast("CONFIG GET of one setting", "CONFIG GET maxmemory"),
        poll("CONFIG GET *", "CONFIG GET *"),
        fast("CONFIG SET of one setting", "CONFIG SET slowlog-max-len <1000>"),
        poll("SLOWLOG GET of 128", "SLOWLOG GET 128"),
        poll("LATENCY LATEST and HISTOGRAM", "LATENCY LATEST; LATENCY HISTOGRAM"),
        poll("MEMORY STATS", "MEMORY STATS"),
        fast("DBSIZE, TIME and ROLE", "DBSIZE; TIME; ROLE", same=COUNT),
        medium("ACL LIST of 100 users", "ACL LIST", same=COUNT),
    ]),
    Suite("server", [strings(10_000, 100)], [fast("SET with the AOF", "SET key:<10000> <100B>")], {"appendonly": "yes", "auto-aof-rewrite-percentage": "0"}),
    Suite("server", [strings(10_000, 100)], [fast("SET EX with a replica", "SET key:<10000> <100B> EX 3600")], replica=True),
    Suite("cluster", [(100_000, "SET key:<n> <16B>"), strings(100, prefix="{user1}")], [
        fast("GET and SET", "GET key:<100000>; SET key:<100000> <16B>"),
        fast("MGET of 10 with a hash tag", "MGET " + each("{user1}:<100>", 10)),
        scan("SCAN of 100k", "SCAN 0 COUNT 1000"),
        scan("SCAN MATCH {user1}:* of 100k", "SCAN 0 MATCH {user1}:* COUNT 1000"),
        slow("KEYS {user1}:* of 100k", "KEYS {user1}:*"),
        fast("RANDOMKEY", "RANDOMKEY", same=COUNT),
        medium("COUNTKEYSINSLOT and GETKEYSINSLOT", "CLUSTER COUNTKEYSINSLOT 8106; CLUSTER GETKEYSINSLOT 8106 1000"),
        slow("CLUSTER SLOT-STATS ORDERBY", "CLUSTER SLOT-STATS ORDERBY key-count LIMIT 10", same=Same.NOTHING),
        fast("SPUBLISH to 10 subscribers", "SPUBLISH news <100B>", others=10, others_hello="SSUBSCRIBE news"),
    ], shards=1),
    Suite("cluster", [], [
        *(poll(f"CLUSTER {name}, three shards", f"CLUSTER {name}") for name in ("SLOTS", "SHARDS", "NODES", "INFO")),
        poll("INFO, three shards", "INFO"),
        fast("PUBLISH to two other nodes", "PUBLISH news <100B>"),
        fast("MOVED redirection", "GET {user1}:<1000>", same=COUNT, counter="total_error_replies"),
    ], shards=3),
    Suite("cluster", [], [poll(f"CLUSTER {name}, 300 slot ranges", f"CLUSTER {name}") for name in ("SLOTS", "NODES")], shards=3, slot_ranges=100),
    Suite("cluster", [], [poll("INFO, 200 nodes", "INFO")], {"cluster-enabled": "yes"}, nodes_conf=large_cluster(100)),
]

SUITES = STRINGS + KEYS + HASHES + LISTS + SETS + SORTED_SETS + STREAMS + SCRIPTS + MESSAGING + SERVER
