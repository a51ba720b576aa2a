"""Set, sorted set and SORT commands with many members or inputs, which reach the bulk code paths."""

from .grammar import many, maybe, one, words

SET = one(*[b"set%d" % i for i in range(6)])
ZSET = one(*[b"zset%d" % i for i in range(6)])
EITHER = one(SET, ZSET, ZSET)
# These keys hold only integers, and the last ones only a few.
NUMBERS = one(b"numbers0", b"numbers1", b"numbers2")
TINY = one(*[b"tiny%d" % i for i in range(8)])
ANY_SET = one(SET, SET, NUMBERS)
# The sizes are on both sides of the default encoding limits.
SIZES = [1, 2, 5, 14, 40, 100, 128, 129, 300, 512, 513, 900]


def integers(random):
    size = random.choice(SIZES)
    pool = range(-5, random.choice([size, 1000]))
    factor = random.choice([1, 1, 1, 1000, 10**10])
    return [b"%d" % (n * factor) for n in (random.sample(pool, size) if random.random() < 0.7 else random.choices(pool, k=size))]


def members(random):
    forms = random.choice([[b"%s"], [b"m%s"], [b"m%s"], [b"%s", b"m%s"], [b"m%s"] * 50 + [b"x" * 300 + b"%s"]])
    return [random.choice(forms) % number for number in integers(random)]


def scored(random):
    score = random.choice([lambda: 1, lambda: random.randint(-50, 50), lambda: random.uniform(-50, 50),
                           lambda: random.choice(["inf", "-inf", 0, 300000, 0.5])])
    return [word for name in members(random) for word in (str(score()).encode(), name)]


def number(low, high):
    return lambda random: [b"%d" % random.randint(low, high)]


def inputs(count, *options):
    return words(b"%d" % count, many(count, count, EITHER), *options)


RANK = one(number(-20, 20), number(-500, 500))
SCORE = one(number(-50, 50), b"(1", b"-inf", b"+inf")
MEMBER = one(number(0, 20), b"m1", b"m2", b"m3")
LIMIT = maybe(0.4, "LIMIT", number(0, 20), number(-1, 200))
SET_INPUTS = one(many(1, 4, ANY_SET), many(2, 3, NUMBERS), words(ANY_SET, many(5, 12, TINY), maybe(0.5, ANY_SET)))
DIFFERENCE = one(inputs(2), inputs(3), words(b"9", EITHER, many(7, 7, TINY), EITHER))
WEIGHTED = words(one(*[inputs(n, maybe(0.5, "WEIGHTS", many(n, n, one(b"2", b"0.1", b"1")))) for n in (1, 2, 5)]),
                 maybe(0.4, "AGGREGATE", one("MIN", "MAX")))

LARGE_SETS = [
    (8, "DEL", one(ANY_SET, ZSET), TINY),
    (1, "COPY", one(words(SET, SET), words(ZSET, ZSET)), "REPLACE"),
    (8, "SADD", one(words(SET, members), words(NUMBERS, integers))),
    (8, "SADD", TINY, many(1, 3, number(0, 40))),
    (3, one("SREM", "SMISMEMBER"), ANY_SET, members),
    (5, one("SINTER", "SUNION", "SDIFF"), SET_INPUTS),
    (3, one("SINTERSTORE", "SUNIONSTORE"), SET, SET_INPUTS),
    # With more than two inputs the result's encoding may differ (docs/reference/differences.md), so only its members are compared.
    (2, "SDIFFSTORE", one(words(SET, many(1, 2, ANY_SET)), words(b"difference", SET_INPUTS))),
    (2, "SMEMBERS", b"difference"),
    (2, one("SINTERCARD", "ZINTERCARD"), b"2", ANY_SET, ANY_SET, maybe(0.6, "LIMIT", number(0, 40))),
    (1, one("SPOP", "SRANDMEMBER"), ANY_SET, b"100000"),
    (8, "ZADD", ZSET, maybe(0.4, one("NX", "XX", "GT", "LT")), maybe(0.5, "CH"), scored),
    (3, "ZINCRBY", ZSET, number(-30, 30), MEMBER),
    (3, one("ZREM", "ZMSCORE"), ZSET, members),
    (3, one("ZRANGE", "ZREVRANGE"), ZSET, RANK, RANK, maybe(0.7, "WITHSCORES")),
    (3, one("ZCOUNT", "ZRANGEBYSCORE", "ZREMRANGEBYSCORE"), ZSET, SCORE, SCORE),
    (1, "ZREMRANGEBYRANK", ZSET, RANK, RANK),
    (1, one("ZPOPMIN", "ZPOPMAX"), ZSET, number(1, 200)),
    (2, "ZRANGESTORE", ZSET, ZSET, one(words(RANK, RANK), words(SCORE, SCORE, "BYSCORE", LIMIT)), maybe(0.4, "REV")),
    (4, one(words(one("ZUNION", "ZINTER"), WEIGHTED), words("ZDIFF", DIFFERENCE)), "WITHSCORES"),
    (3, one(words(one("ZUNIONSTORE", "ZINTERSTORE"), ZSET, WEIGHTED), words("ZDIFFSTORE", ZSET, DIFFERENCE))),
    (1, "MSET", many(30, 30, number(0, 100), one(number(-9, 9), b"0.25"))),
    (4, "SORT", one(NUMBERS, words(ANY_SET, one("ALPHA", words("BY", b"*")))), maybe(0.5, "DESC"), LIMIT,
     many(0, 2, "GET", one(b"#", b"*", b"1*"))),
]

# These replies depend on the encoding, which Redis 7.4 chooses by the size of the input (docs/reference/differences.md#redis-versions).
ENCODING_DEPENDENT = [
    (6, "OBJECT", "ENCODING", one(ANY_SET, ZSET)),
    (1, one(words("SSCAN", ANY_SET), words("ZSCAN", ZSET)), b"0", "COUNT", b"100000", maybe(0.5, "MATCH", b"*1")),
]
