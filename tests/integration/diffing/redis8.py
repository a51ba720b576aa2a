"""Random calls of the stream, counter, bitmap and sorted set commands and options that Skein takes from Redis 8.

Rows have the format of commands.py. `DATA_ROWS` has them by type, together with the older commands that create data for
them. No reply depends on how fast the commands arrive, except for the idle times and the order of `CLAIM 0`.
"""

from .grammar import floating, integer, key, lifetime, many, maybe, moment, one, small, some, value, words
from .streams import CONSUMER, COUNT, any_id, new_id, stream

# Any entry that XCLAIM has given a past delivery time is idle for this long, and no other entry is.
LONG_IDLE = b"100000000"
GROUP = one(b"g1", b"g1", b"g1", b"g2", b"g2", b"")


def next_id(random):
    new_id.last += 1
    return [b"%d-0" % new_id.last]


def recent_id(random):
    return [b"%d-0" % max(1, new_id.last - random.randrange(10))] if random.random() < 0.95 else any_id(random)


def counted_ids(random):
    count = random.randint(1, 4)
    stated = b"%d" % count if random.random() < 0.95 else random.choice([b"0", b"-1", b"5", b"abc", b"9223372036854775807"])
    return [b"IDS", stated, *many(count, count, recent_id)(random)]


def past_time(random):
    """Returns a delivery time that is almost certainly unique, so that it alone decides the order of claims."""
    return [b"%d" % random.randrange(10**9, 10**12)]


REFERENCES = one("KEEPREF", "DELREF", "ACKED", "ACKED")
LENGTH = one(b"0", b"3", b"8", b"12", b"20", b"20")
TRIM = one(words("MAXLEN", maybe(0.2, b"="), LENGTH), words("MINID", recent_id),
           words(one(words("MAXLEN", b"~", LENGTH), words("MINID", b"~", recent_id)),
                 maybe(0.5, "LIMIT", one(b"0", b"1", b"4", b"7"))))
DELETION = one(words(maybe(0.8, REFERENCES), counted_ids), words(counted_ids, some(REFERENCES)))
NACK_OPTIONS = some("FORCE", words("RETRYCOUNT", one(small, integer)))
READ = words("GROUP", GROUP, CONSUMER, maybe(0.2, "NOACK"))

STREAM_ROWS = [
    (16, "XADD", stream, next_id, b"f", small),
    (4, "XGROUP", "CREATE", stream, GROUP, one(b"0", b"0", b"$", recent_id), "MKSTREAM"),
    (1, "XGROUP", one(words("SETID", stream, GROUP, recent_id), words("DELCONSUMER", stream, GROUP, CONSUMER))),
    (0.3, "XGROUP", "DESTROY", stream, GROUP),
    (8, "XREADGROUP", READ, maybe(0.5, COUNT), "STREAMS", stream, b">"),
    (4, "XACK", stream, GROUP, many(1, 5, recent_id)),
    (1, "XDEL", stream, recent_id),
    (4, "XCLAIM", stream, GROUP, CONSUMER, one(b"0", LONG_IDLE), recent_id, "TIME", past_time, maybe(0.3, "JUSTID")),
    (1, "XAUTOCLAIM", stream, GROUP, CONSUMER, one(b"0", LONG_IDLE), b"-", maybe(0.5, COUNT), maybe(0.3, "JUSTID")),
    (2, "XPENDING", stream, GROUP, maybe(0.7, maybe(0.3, "IDLE", LONG_IDLE), b"-", b"+", b"100", maybe(0.3, CONSUMER))),
    (4, "XADD", stream, one(words(REFERENCES, maybe(0.8, TRIM)), words(TRIM, some(REFERENCES, "NOMKSTREAM"))), next_id,
     b"f", small),
    (3, "XTRIM", stream, one(words(TRIM, REFERENCES), words(REFERENCES, TRIM))),
    (4, "XDELEX", stream, DELETION),
    (5, "XACKDEL", stream, GROUP, DELETION),
    (6, "XNACK", stream, GROUP, one("SILENT", "FAIL", "FATAL"),
     one(words(counted_ids, NACK_OPTIONS), words(NACK_OPTIONS, counted_ids))),
    (5, "XREADGROUP", READ, maybe(0.5, COUNT), "CLAIM", one(LONG_IDLE, LONG_IDLE, LONG_IDLE, b"9223372036854775807", b"-1"),
     "STREAMS", one(words(stream, one(b">", b">", b">", b"0")), words(b"{s}1", b"{s}2", b">", one(b">", b"0")))),
    (1, "XREADGROUP", READ, "CLAIM", b"0", "STREAMS", stream, b">"),
]

COUNTER = one(b"{n}1", b"{n}1", b"{n}2", key)
INTEGER = one(small, small, integer)
FLOAT = one(small, b"0.5", b"-2.25", floating)
TTL = one(words("EX", lifetime), words("PX", lifetime), words("EXAT", moment), words("PXAT", moment))
TTL_OPTIONS = one(words(), words(), "PERSIST", words(TTL, maybe(0.4, "ENX")))
COUNTER_ROWS = [
    (2, "SET", COUNTER, one(INTEGER, FLOAT), maybe(0.3, "PXAT", b"33177117420000")),
    (2, "DEL", COUNTER),
    (0.2, "RPUSH", COUNTER, b"x"),
    (8, "INCREX", COUNTER, maybe(0.8, "BYINT", INTEGER), maybe(0.4, "LBOUND", INTEGER), maybe(0.4, "UBOUND", INTEGER),
     maybe(0.5, "SATURATE"), TTL_OPTIONS),
    (4, "INCREX", COUNTER, TTL_OPTIONS, maybe(0.5, "SATURATE"), maybe(0.4, "UBOUND", FLOAT), maybe(0.4, "LBOUND", FLOAT),
     "BYFLOAT", FLOAT),
    (3, "INCREX", COUNTER, many(1, 2, some(words("BYINT", INTEGER), words("BYFLOAT", FLOAT), words("LBOUND", FLOAT),
                                           words("UBOUND", FLOAT), "SATURATE", TTL, "PERSIST", "ENX", "KEEPTTL"))),
]


def bits(random):
    """The lengths lie around the sizes of machine words and vector registers."""
    return [random.randbytes(random.choice([0, 1, 7, 8, 9, 31, 32, 33, 64, 100, 257]))]


BITMAP = one(b"{b}1", b"{b}2", b"{b}3", b"{b}4", b"{b}5", key)
BITMAP_ROWS = [
    (5, "SET", BITMAP, one(bits, bits, bits, value), maybe(0.2, "PXAT", b"33177117420000")),
    (1, "DEL", BITMAP),
    (0.1, "RPUSH", BITMAP, b"x"),
    (8, "BITOP", one("DIFF", "DIFF1", "ANDOR", "ONE"), BITMAP, one(many(1, 4, BITMAP), many(2, 3, BITMAP), many(5, 20, BITMAP))),
]

SORTED_SET = one(b"{z}a", b"{z}b", b"{z}c")
MEMBER = one(b"f", b"g", b"h", b"1", b"2")


def combination(random):
    count = random.randint(1, 4)
    sources = many(count, count, one(SORTED_SET, SORTED_SET, SORTED_SET, b"{z}set", b"{z}out", key))
    weights = maybe(0.5, "WEIGHTS", many(count, count, one(b"1", b"2", b"0.1", b"0.1", b"-3", b"0", b"inf", b"-inf", b"1e308")))
    aggregate = words(maybe(0.1, "AGGREGATE", "MAX"), "AGGREGATE", "COUNT", maybe(0.1, "AGGREGATE", "MIN"))
    return words(b"%d" % count, sources, one(words(weights, aggregate), words(aggregate, weights)))(random)


SORTED_SET_ROWS = [
    (6, "ZADD", SORTED_SET, many(1, 3, one(b"1", b"2.5", b"0.1", b"inf"), MEMBER)),
    (2, "SADD", b"{z}set", MEMBER),
    (1, "DEL", one(SORTED_SET, b"{z}set")),
    (0.1, "SET", key, b"x"),
    (6, one("ZUNIONSTORE", "ZINTERSTORE"), b"{z}out", combination),
    (4, one("ZUNION", "ZINTER"), combination, maybe(0.8, "WITHSCORES")),
]

DATA_ROWS = {"streams": STREAM_ROWS, "strings": COUNTER_ROWS, "bitmaps": BITMAP_ROWS, "zsets": SORTED_SET_ROWS}
