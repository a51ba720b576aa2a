"""Generates hash, set, list and sorted set commands.

Writes with random results are generated only in forms that leave both servers with the same data. For example, SPOP pops all members.
"""

from .grammar import (floating, integer, key, lifetime, many, maybe, one, pattern, small, some, value,
                      words)

# The pool is small so that commands use the same members. It has integers and strings below and above the listpack limit.
MEMBERS = [b"a", b"b", b"c", b"d", b"1", b"2", b"3", b"-7", b"300", b"70000", b"5000000000", b"01", b"", b"x" * 30,
           b"y" * 70, b"\x00\xff", b"3.5", b"zz", b"aa", b"ab"]


def member(random):
    return [random.choice(MEMBERS)] if random.random() < 0.95 else value(random)


def score(random):
    if random.random() < 0.6:
        return [str(random.randint(-3, 9)).encode()]
    return [random.choice([b"inf", b"-inf", b"+inf", b"1.5", b"0.1", b"1e300", b"-0", b"(1", b"nan", b"abc", b"",
                           b"123456789012345678", b"0x10", b" 1"])]


def count(random):
    return [random.choice([b"0", b"1", b"2", b"5", b"100"])] if random.random() < 0.9 else integer(random)


def key_count(random):
    return [random.choice([b"1", b"1", b"2", b"2", b"3", b"0", b"-1", b"abc"])]


# These timeouts are short or invalid, because no other client would unblock the command.
NO_WAIT = one(b"0.001", b"0.01", b"-1", b"abc", b"1e400", b"nan")
END = one("LEFT", "RIGHT", "LEFT", "RIGHT", b"up")
SCAN_REST = some(words("MATCH", pattern), words("COUNT", one(b"0", b"-1", b"abc", b"100000")), "NOSUCH")
SCAN_ALL = words(one(b"0", b"0", b"abc"), "COUNT", b"100000", SCAN_REST)

# There is no large valid negative count, because both servers would take minutes to send the reply.
RANDOM_COUNT = one(b"0", b"100", b"-5", b"-1", b"abc", b"9223372036854775807", b"-9223372036854775808")

HASHES = [
    (6, "HSET", key, many(1, 4, member, value)),
    (2, "HSET", key, many(6, 14, member, member)),
    (1, "HMSET", key, many(1, 3, member, value)),
    (2, "HSETNX", key, member, value),
    (3, "HDEL", key, many(1, 5, member)),
    (3, "HGET", key, member),
    (2, "HMGET", key, many(1, 4, member)),
    (2, one("HGETALL", "HKEYS", "HVALS", "HLEN"), key),
    (2, one("HEXISTS", "HSTRLEN"), key, member),
    (3, "HINCRBY", key, member, integer),
    (3, "HINCRBYFLOAT", key, member, one(floating, score)),
    (2, "HRANDFIELD", key, maybe(0.7, RANDOM_COUNT, maybe(0.5, "WITHVALUES"))),
    (1, "HSCAN", key, SCAN_ALL),
]

SETS = [
    (6, "SADD", key, many(1, 5, member)),
    (2, "SADD", key, many(1, 12, integer)),
    (3, "SREM", key, many(1, 5, member)),
    (3, "SMOVE", key, key, member),
    (1, "SPOP", key, one(b"100", b"0", b"-1", b"abc")),
    (2, "SRANDMEMBER", key, maybe(0.7, RANDOM_COUNT)),
    (2, "SISMEMBER", key, member),
    (1, "SMISMEMBER", key, many(1, 4, member)),
    (2, one("SMEMBERS", "SCARD"), key),
    (3, one("SINTER", "SUNION", "SDIFF"), many(1, 4, key)),
    (3, one("SINTERSTORE", "SUNIONSTORE", "SDIFFSTORE"), key, many(1, 4, key)),
    (2, "SINTERCARD", key_count, many(1, 3, key), maybe(0.4, "LIMIT", one(b"0", b"1", b"-1", b"abc"))),
    (1, "SSCAN", key, SCAN_ALL),
]

LISTS = [
    (6, one("LPUSH", "RPUSH"), key, many(1, 5, member)),
    (1, one("LPUSH", "RPUSH"), key, many(1, 4, value)),
    # These make lists of several buffers, and shorten them again.
    (0.5, one("LPUSH", "RPUSH"), key, many(50, 900, one(*MEMBERS))),
    (0.5, one("LPOP", "RPOP"), key, one(b"70", b"600")),
    (1, one("LPUSHX", "RPUSHX"), key, many(1, 2, member)),
    (2, "LINSERT", key, one("BEFORE", "AFTER", b"at"), member, member),
    (2, "LSET", key, small, member),
    (3, one("LPOP", "RPOP"), key, maybe(0.4, count)),
    (3, "LRANGE", key, small, small),
    (2, "LINDEX", key, small),
    (1, "LLEN", key),
    (2, "LPOS", key, member, some(words("RANK", one(b"1", b"2", b"-1", b"-2", b"0", integer)), words("COUNT", count),
                                  words("MAXLEN", count), "NOSUCH")),
    (2, "LREM", key, one(b"0", b"1", b"-1", b"2", b"-2", integer), member),
    (1, "LTRIM", key, small, small),
    (2, "LMOVE", key, key, END, END),
    (1, "RPOPLPUSH", key, key),
    (2, "LMPOP", key_count, many(1, 3, key), END, maybe(0.4, "COUNT", count)),
    (1, one("BLPOP", "BRPOP"), many(1, 3, key), NO_WAIT),
    (1, "BLMPOP", NO_WAIT, key_count, many(1, 3, key), END, maybe(0.4, "COUNT", count)),
    (1, "BLMOVE", key, key, END, END, NO_WAIT),
    (1, "BRPOPLPUSH", key, key, NO_WAIT),
]

SCORE_END = one(score, score, b"(1", b"(5", b"-inf", b"+inf", b"", b"(")
NAME_END = one(b"-", b"+", b"[a", b"(b", b"[c", b"[", b"(", b"a", b"[zz")
LIMIT = maybe(0.4, "LIMIT", one(b"0", b"1", b"-1", integer), one(b"-1", b"2", b"0", integer))
WITH_SCORES = maybe(0.4, "WITHSCORES")
COMBINE_OPTIONS = some(words("WEIGHTS", many(1, 3, one(score, b"2", b"0.5"))),
                       words("AGGREGATE", one("SUM", "MIN", "MAX", b"avg")), "NOSUCH")

ZSETS = [
    (6, "ZADD", key, many(1, 4, score, member)),
    (2, "ZADD", key, many(6, 14, small, member)),
    (3, "ZADD", key, some("NX", "XX", "GT", "LT", "CH", "INCR"), many(1, 2, score, member)),
    (2, "ZINCRBY", key, score, member),
    (3, "ZREM", key, many(1, 4, member)),
    (2, one("ZSCORE", "ZRANK", "ZREVRANK"), key, member),
    (1, "ZMSCORE", key, many(1, 4, member)),
    (1, "ZCARD", key),
    (2, "ZCOUNT", key, SCORE_END, SCORE_END),
    (1, "ZRANGE", key, small, small, some("REV", "BYSCORE", "BYLEX", "WITHSCORES", words("LIMIT", b"0", b"-1"))),
    (2, "ZRANGE", key, SCORE_END, SCORE_END, "BYSCORE", maybe(0.4, "REV"), LIMIT, WITH_SCORES),
    (2, one("ZRANGE", "ZREVRANGE"), key, small, small, WITH_SCORES),
    (2, one("ZRANGEBYSCORE", "ZREVRANGEBYSCORE"), key, SCORE_END, SCORE_END, WITH_SCORES, LIMIT),
    (2, "ZRANGESTORE", key, key, small, small, maybe(0.3, "REV")),
    (2, "ZRANGESTORE", key, key, SCORE_END, SCORE_END, "BYSCORE", maybe(0.3, "REV"), LIMIT),
    (1, "ZREMRANGEBYRANK", key, small, small),
    (1, "ZREMRANGEBYSCORE", key, SCORE_END, SCORE_END),
    (2, one("ZPOPMIN", "ZPOPMAX"), key, maybe(0.5, count)),
    (2, "ZMPOP", key_count, many(1, 3, key), one("MIN", "MAX", b"mid"), maybe(0.4, "COUNT", count)),
    (1, one("BZPOPMIN", "BZPOPMAX"), many(1, 3, key), NO_WAIT),
    (1, "BZMPOP", NO_WAIT, key_count, many(1, 3, key), one("MIN", "MAX"), maybe(0.4, "COUNT", count)),
    (2, "ZRANDMEMBER", key, maybe(0.7, RANDOM_COUNT, maybe(0.5, "WITHSCORES"))),
    (3, one("ZUNION", "ZINTER"), key_count, many(1, 3, key), COMBINE_OPTIONS, WITH_SCORES),
    (3, one("ZUNIONSTORE", "ZINTERSTORE"), key, key_count, many(1, 3, key), COMBINE_OPTIONS),
    (1, "ZDIFF", key_count, many(1, 3, key), WITH_SCORES),
    (1, "ZDIFFSTORE", key, key_count, many(1, 3, key)),
    (1, "ZINTERCARD", key_count, many(1, 3, key), maybe(0.4, "LIMIT", one(b"0", b"1", b"-1", b"abc"))),
    (1, "ZSCAN", key, SCAN_ALL),
]

# Lexicographic ranges are defined only if all scores are equal, so these commands use a separate key.
NAMES = [
    (2, "ZADD", b"names", many(1, 8, b"0", member)),
    (1, "ZREM", b"names", many(1, 3, member)),
    (2, one("ZRANGEBYLEX", "ZREVRANGEBYLEX"), b"names", NAME_END, NAME_END, LIMIT),
    (1, "ZRANGE", b"names", NAME_END, NAME_END, "BYLEX", maybe(0.4, "REV"), LIMIT),
    (1, "ZLEXCOUNT", b"names", NAME_END, NAME_END),
    (1, "ZREMRANGEBYLEX", b"names", NAME_END, NAME_END),
]

# These commands apply to all types, and let a key change its type from time to time.
MEETINGS = [(2, "DEL", many(1, 3, key)), (1, "TYPE", key), (2, "OBJECT", "ENCODING", key), (1, "EXPIRE", key, lifetime),
            (1, "COPY", key, key, maybe(0.5, "REPLACE")), (1, "RENAME", key, key)]
