"""Random writes for the replication tests. Rows have the format of commands.py.

`NEWER_WRITES` has the writes of newer servers, including those that Skein accepts only from a primary
(families/following_test.py). A server that lacks one refuses it, and propagates nothing. `VERSION_DEPENDENT_ROWS` has the
writes whose effect depends on `redis-compat-version` (replicas/newer_writes_test.py).
"""

from .derived import BITS_KEY, GEO_COUNT, GEO_KEY, ORDER, TOWN
from .grammar import key, lifetime, many, maybe, one, small, some, value, words
from .newer import EXPIRY, ROWS
from .redis8 import MEMBER, SORTED_SET, SORTED_SET_ROWS, STREAM_ROWS, next_id, recent_id
from .streams import CONSUMER, COUNT, FIELDS, GROUP, any_id, new_id, stream

REFERENCES = one("KEEPREF", "DELREF", "ACKED", "ACKED")
PRODUCER = one(words("IDMPAUTO", one(b"p", b"q")), words("IDMP", one(b"p", b"q"), one(b"1", b"2", b"3")))
TRIM = one(words("MAXLEN", maybe(0.3, b"~"), one(b"0", b"3", b"8", b"20")), words("MINID", maybe(0.3, b"~"), any_id))
CLOCKED_STREAM = b"{s}clocked"  # This stream has time-based IDs, which the small explicit IDs of the others would never exceed.


def counted(word, *parts):
    """Generates the keyword, a count, and that many repetitions of the parts."""
    def make(random):
        count = random.randint(1, 4)
        return [word, b"%d" % count, *many(count, count, *parts)(random)]
    return make


IDS = counted(b"IDS", any_id)
STREAM_WRITES = [
    (6, "XADD", stream, REFERENCES, maybe(0.5, TRIM), new_id, FIELDS),
    (5, "XADD", CLOCKED_STREAM, PRODUCER, maybe(0.3, TRIM), b"*", b"f", one(b"1", b"2", b"3")),
    (1, "XCFGSET", CLOCKED_STREAM, some(words("IDMP-DURATION", b"100"), words("IDMP-MAXSIZE", one(b"1", b"50")))),
    (3, "XTRIM", stream, one(words(TRIM, REFERENCES), words(REFERENCES, TRIM))),
    (4, "XDELEX", stream, one(words(maybe(0.8, REFERENCES), IDS), words(IDS, REFERENCES))),
    (5, "XACKDEL", stream, GROUP, maybe(0.8, REFERENCES), IDS),
    (6, "XNACK", stream, GROUP, one("SILENT", "FAIL", "FATAL"), IDS, some("FORCE", words("RETRYCOUNT", small))),
    (3, "XREADGROUP", "GROUP", GROUP, CONSUMER, maybe(0.5, COUNT), "CLAIM", one(b"0", b"100000"), "STREAMS", stream, b">"),
]


def near_place(random):
    return [b"%.4f" % random.uniform(12.5, 16.5), b"%.4f" % random.uniform(36.5, 39.5)]


def polygon(random):
    count = random.randint(3, 6)
    return [b"%d" % count, *many(count, count, near_place)(random)]


GEO_WRITES = [
    (8, "GEOADD", GEO_KEY, many(3, 6, near_place, TOWN)),
    (8, "GEOSEARCHSTORE", b"{g}found", GEO_KEY, "BYPOLYGON", polygon, maybe(0.4, ORDER), maybe(0.4, GEO_COUNT),
     maybe(0.3, "STOREDIST")),
]

HASH = one(b"{h}a", b"{h}b")
FIELD = one(b"f", b"g", b"h", b"1")
# Some of these TTLs expire while the test runs.
SOON = one(b"0", b"1", b"5", b"100000000")
FIELD_EXPIRY = one(EXPIRY, words("PX", SOON), words("PX", b"100000000"))
HASH_WRITES = [
    (4, "HSET", HASH, many(1, 3, FIELD, one(small, value))),
    (3, "HINCRBYFLOAT", HASH, FIELD, one(b"0.5", b"-2")),
    (3, "HINCRBY", HASH, FIELD, small),
    (5, one("HPEXPIRE", "HEXPIRE"), HASH, one(SOON, b"100000000"), maybe(0.4, one("NX", "XX", "GT", "LT")),
     counted(b"FIELDS", FIELD)),
    (2, one("HPERSIST", "HGETDEL"), HASH, counted(b"FIELDS", FIELD)),
    (3, "HGETEX", HASH, maybe(0.9, one(FIELD_EXPIRY, "PERSIST")), counted(b"FIELDS", FIELD)),
    (5, "HSETEX", HASH, some("FNX", "FXX", "NX", "XX", FIELD_EXPIRY, FIELD_EXPIRY), counted(b"FIELDS", FIELD, small)),
    (1, "HSETEX", HASH, counted(b"FIELDS", FIELD, small), some("FNX", "FXX", FIELD_EXPIRY)),
    (1, "COPY", HASH, HASH, "REPLACE"),
]

SOURCE = one(b"{z}a", b"{z}b", b"{z}set")
LIBRARY = b"#!lua name=%s\nredis.register_function('%s', function(keys) return redis.call('incr', keys[1]) end)"
LIBRARIES = [LIBRARY % (b"one", b"f"), LIBRARY % (b"two", b"g"), (LIBRARY % (b"two", b"g")).replace(b"redis.", b"server.")]
# Each key names the group in commands.py that the rows extend.
NEWER_WRITES = {
    "strings": [
        *(row for rows in ROWS.values() for row in rows if row[1] not in ("CLIENT", "COMMAND")),
        (5, "INCREX", key, some(words("BYINT", small), words("BYFLOAT", b"0.5"), words("UBOUND", b"10"), "SATURATE",
                                words("EX", lifetime), "PERSIST", "ENX")),
        (2, "FUNCTION", "LOAD", maybe(0.5, "REPLACE"), one(*LIBRARIES)),
        (1, "FUNCTION", one(words("DELETE", b"one"), "FLUSH")),
        (2, "FCALL", one(b"f", b"g"), b"1", key),
        (2, "EVAL", b"redis.call('set', KEYS[1], 'abc') return redis.pcall('set', KEYS[1], 3, 'ifeq', 'abc')", b"1", key),
    ],
    "hashes": [(6 * weight, *parts) for weight, *parts in HASH_WRITES],
    "zsets": [
        (6, "ZADD", one(b"{z}a", b"{z}b"), many(1, 3, one(b"1", b"2.5", b"inf"), FIELD)),
        (2, "SADD", b"{z}set", FIELD),
        (6, one("ZUNIONSTORE", "ZINTERSTORE"), b"{z}out", b"2", SOURCE, SOURCE,
         maybe(0.5, "WEIGHTS", one(b"2", b"0.5"), one(b"3", b"inf")), "AGGREGATE", "COUNT"),
    ],
    "streams": STREAM_WRITES,
    "bitmaps": [(10, "BITOP", one("DIFF", "DIFF1", "ANDOR", "ONE"), BITS_KEY, many(1, 4, BITS_KEY))],
    "geo": GEO_WRITES,
}

# There is no subnormal number here, because after parsing one, Redis 7.0 fails every numeric SORT.
LUA_NUMBER = one(b"0.1", b"1/3", b"1e17", b"1e21", b"1e-7", b"2^53", b"-2.5", b"3", b"0.1+0.2", b"1e308", b"1e-300", b"1/0")


def script_with_number(random):
    call = random.choice([b"'SET', KEYS[1], %s", b"'APPEND', KEYS[1], %s", b"'INCRBYFLOAT', KEYS[1], %s",
                          b"'INCREX', KEYS[1], 'BYFLOAT', %s", b"'RPUSH', KEYS[2], %s", b"'SADD', KEYS[3], %s",
                          b"'HSET', KEYS[4], %s, 1", b"'HINCRBYFLOAT', KEYS[4], 'f', %s", b"'ZADD', KEYS[5], 1, %s",
                          b"'ZINCRBY', KEYS[5], %s, 'f'", b"'SET', KEYS[1], redis.call('ZINCRBY', KEYS[5], %s, 'g')"])
    return [b"return redis.call(%s)" % (call % LUA_NUMBER(random)[0]), b"5", b"string", b"list", b"set", b"hash", b"{z}a"]


def new_consumer(random):
    return [b"c%d" % random.randrange(40)]


VERSION_DEPENDENT_ROWS = {
    "numbers": [
        *SORTED_SET_ROWS,
        (30, "EVAL", script_with_number),
        (3, "ZINCRBY", SORTED_SET, one(b"0.1", b"1e-7", b"1e17"), MEMBER),
        (2, one("ZPOPMIN", "ZPOPMAX"), SORTED_SET),
        (2, "ZRANGESTORE", b"{z}out", SORTED_SET, b"(0.1", b"inf", "BYSCORE"),
        (2, "SORT", one(b"list", b"set"), "STORE", b"sorted"),
    ],
    "streams": [
        *STREAM_ROWS,
        (10, "XREADGROUP", "GROUP", GROUP, new_consumer, maybe(0.3, "NOACK"), "STREAMS", stream, b">"),
        (6, "XAUTOCLAIM", stream, GROUP, new_consumer, b"100000000", b"-"),
        (4, "XCLAIM", stream, GROUP, new_consumer, b"100000000", recent_id),
        # After the trim, XSETID can go below the highest deleted ID, which only 7.4 refuses.
        (4, "EVAL", b"redis.call('XADD', KEYS[1], ARGV[1], 'f', 'v') redis.call('XDEL', KEYS[1], ARGV[1]) "
                    b"redis.call('XTRIM', KEYS[1], 'MINID', ARGV[2]) return redis.call('XSETID', KEYS[1], ARGV[2])",
         b"1", stream, next_id, recent_id),
        (4, "XSETID", stream, one(recent_id, next_id), maybe(0.3, "MAXDELETEDID", recent_id)),
    ],
}
