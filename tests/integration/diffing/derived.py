"""Generates commands that build on the basic types: bitmaps, HyperLogLogs, geospatial indexes and SORT."""

from .grammar import integer, key, many, maybe, one, pattern, small, some, value, words

BIT_KEYS = [b"{b}1", b"{b}1", b"{b}2", b"{b}3"]
HLL_KEYS = [b"{h}1", b"{h}1", b"{h}2", b"{h}3"]
GEO_KEYS = [b"{g}1", b"{g}1", b"{g}2"]


def mostly_from(keys):
    return lambda random: [random.choice(keys)] if random.random() < 0.93 else key(random)


BITS_KEY = mostly_from(BIT_KEYS)
OFFSET = one(small, b"0", b"7", b"8", b"63", b"64", b"500", b"1000", b"-1", b"abc", b"4294967296", b"")
BIT = one(b"0", b"1", b"0", b"1", b"2", b"abc")
UNIT = maybe(0.5, one("BYTE", "BIT", "BIT", b"word"))
FIELD_TYPE = one(b"u8", b"u1", b"u4", b"i5", b"i8", b"i16", b"u16", b"u63", b"i64", b"i1", b"u64", b"i65", b"u0", b"x8",
                 b"i", b"i8x")
FIELD_OFFSET = one(b"0", b"#0", b"#1", b"#3", b"3", b"13", b"100", b"-1", b"#-1", b"abc", b"#")
NUMBER = one(small, small, b"100", b"-100", b"255", b"-129", integer)


def number_to_set(random):
    """Avoids INT64_MIN, which Redis saturates to the maximum of a narrow field (docs/reference/differences.md)."""
    return [b"%d" % -2**62 if word == b"%d" % -2**63 else word for word in NUMBER(random)]


def long_bitmap(random):
    """Returns a run of equal bits and then random ones, often longer than a vector or one of BITOP's blocks."""
    run, rest = (random.randrange(random.choice([40, 700, 12000])) for _ in range(2))
    return [random.choice([b"\x00", b"\xff"]) * run + random.randbytes(rest)]


BITMAPS = [
    (8, "SETBIT", BITS_KEY, OFFSET, BIT),
    (3, "GETBIT", BITS_KEY, OFFSET),
    (2, "SET", BITS_KEY, value),
    (2, "SET", one(*BIT_KEYS), long_bitmap),
    (4, "BITCOUNT", BITS_KEY, maybe(0.7, one(small, integer), one(small, integer), UNIT)),
    (4, "BITPOS", BITS_KEY, BIT, maybe(0.7, small, maybe(0.7, small, UNIT))),
    (4, "BITOP", one("AND", "OR", "XOR", b"nand"), BITS_KEY, many(1, 3, BITS_KEY)),
    (1, "BITOP", "NOT", BITS_KEY, many(1, 2, BITS_KEY)),
    (8, "BITFIELD", BITS_KEY, many(1, 4, one(
        words("GET", FIELD_TYPE, FIELD_OFFSET), words("SET", FIELD_TYPE, FIELD_OFFSET, number_to_set),
        words("SET", one(b"i64", b"u63"), FIELD_OFFSET, NUMBER),
        words("INCRBY", FIELD_TYPE, FIELD_OFFSET, NUMBER), words("INCRBY", b"i8", b"#0", NUMBER),
        words("SET", b"u8", b"#2", NUMBER), words("OVERFLOW", one("WRAP", "SAT", "FAIL", b"none"))))),
    (2, "BITFIELD_RO", BITS_KEY, many(1, 3, "GET", FIELD_TYPE, FIELD_OFFSET)),
    (1, "BITFIELD_RO", BITS_KEY, "SET", b"u8", b"0", b"1"),
    (1, "GET", BITS_KEY),
    (1, "OBJECT", "ENCODING", BITS_KEY),
    (1, "DEL", BITS_KEY),
]

HLL_KEY = mostly_from(HLL_KEYS)


def element(random):
    return [b"e%d" % random.randrange(random.choice([10, 1000, 100000]))]


HYPERLOGLOGS = [
    (8, "PFADD", HLL_KEY, many(0, 5, element)),
    (4, "PFADD", HLL_KEY, many(50, 300, element)),
    (4, "PFCOUNT", many(1, 3, HLL_KEY)),
    (2, "PFMERGE", HLL_KEY, many(0, 3, HLL_KEY)),
    (1, "PFDEBUG", one("ENCODING", "DECODE", "TODENSE", b"nosuch"), HLL_KEY),
    (2, "GET", HLL_KEY),
    (1, "STRLEN", HLL_KEY),
    (1, "DEL", HLL_KEY),
]

GEO_KEY = mostly_from(GEO_KEYS)


def coordinates(random):
    form = random.random()
    if form < 0.5:
        return [b"%.6f" % random.uniform(13, 16), b"%.6f" % random.uniform(37, 39)]
    if form < 0.9:
        return [b"%.6f" % random.uniform(-180, 180), b"%.6f" % random.uniform(-85.05, 85.05)]
    return [random.choice([b"180", b"-180", b"0", b"181", b"abc", b"nan"]),
            random.choice([b"85.05112878", b"-85.05112878", b"0", b"86", b"", b"inf"])]


TOWN = one(*(b"p%d" % number for number in range(30)))
LENGTH = one(b"100", b"500", b"0", b"1", b"50000", b"20000", b"7", b"-1", b"abc", b"1e2")
MEASURE = one("km", "km", "km", "m", "mi", "ft", b"ly")
CENTRE = one(words("FROMMEMBER", TOWN), words("FROMLONLAT", coordinates))
SHAPE = one(words("BYRADIUS", LENGTH, MEASURE), words("BYBOX", LENGTH, LENGTH, MEASURE))
ORDER = one("ASC", "DESC")
GEO_COUNT = words("COUNT", one(b"1", b"3", b"100", b"0", b"abc"), maybe(0.3, "ANY"))
WITH = some("WITHDIST", "WITHCOORD", "WITHHASH")

PLACES = [
    (8, "GEOADD", GEO_KEY, maybe(0.3, one("NX", "XX", "CH")), many(1, 3, coordinates, TOWN)),
    (1, "GEOADD", GEO_KEY, maybe(0.5, one("NX", "XX", "CH")), many(4, 20, coordinates, TOWN)),
    (2, one("GEOPOS", "GEOHASH"), GEO_KEY, many(1, 3, TOWN)),
    (2, "GEODIST", GEO_KEY, TOWN, TOWN, maybe(0.6, MEASURE)),
    (8, "GEOSEARCH", GEO_KEY, CENTRE, SHAPE, WITH, maybe(0.4, ORDER), maybe(0.3, GEO_COUNT)),
    (1, "GEOSEARCH", GEO_KEY, some(CENTRE, CENTRE, SHAPE, SHAPE, GEO_COUNT, "ANY", "STOREDIST", "NOSUCH")),
    (2, "GEOSEARCHSTORE", GEO_KEY, GEO_KEY, CENTRE, SHAPE, maybe(0.4, GEO_COUNT), maybe(0.3, "STOREDIST")),
    (3, one("GEORADIUS", "GEORADIUS_RO"), GEO_KEY, coordinates, LENGTH, MEASURE, WITH, maybe(0.4, ORDER), maybe(0.3, GEO_COUNT)),
    (3, one("GEORADIUSBYMEMBER", "GEORADIUSBYMEMBER_RO"), GEO_KEY, TOWN, LENGTH, MEASURE, WITH, maybe(0.4, ORDER)),
    (2, "GEORADIUS", GEO_KEY, coordinates, LENGTH, MEASURE, one("STORE", "STOREDIST"), GEO_KEY),
    (1, "ZRANGE", GEO_KEY, b"0", b"-1", "WITHSCORES"),
    (1, "DEL", GEO_KEY),
]

# Redis mistakes a stale ERANGE for a parse error when it converts an element to a number (may_differ.py), so numeric sorts use
# lists of integers and never STORE. The order of equal elements is unspecified, so BY patterns refer only to numbers.
SORT_PATTERN = one(b"w*", b"w*", b"h*->f", b"plain")
SORT_LIMIT = maybe(0.4, "LIMIT", small, small)
SORT_GETS = many(0, 2, "GET", one(SORT_PATTERN, b"#", b"nosuch*", pattern))
SORT_ORDER = maybe(0.5, one("ASC", "DESC"))
# There is no NUL byte here, because locale comparison stops at the first one.
TEXT = one(small, b"", b"a", b"b", b"B", b"ab", b"a b", b"\xff", b"\xc3\xa9", b"x" * 70, b"1.5", b"zz")
BY_NUMBER = words(b"{o}list", SORT_ORDER, maybe(0.5, "BY", SORT_PATTERN), SORT_LIMIT, SORT_GETS)
BY_TEXT = words(one(b"{o}list", b"{o}mixed", b"{o}set", b"{o}zset"), "ALPHA", SORT_ORDER, SORT_LIMIT, SORT_GETS)

SORTS = [
    (4, "RPUSH", b"{o}list", many(1, 4, small)),
    (1, "LTRIM", b"{o}list", b"0", b"20"),
    (2, "RPUSH", b"{o}mixed", many(1, 3, TEXT)),
    (2, "SADD", b"{o}set", many(1, 4, TEXT)),
    (2, "ZADD", b"{o}zset", many(1, 4, small, TEXT)),
    (4, "SET", one(*(b"w%d" % number for number in range(-12, 30))), small),
    (4, "HSET", one(*(b"h%d" % number for number in range(-12, 30))), b"f", small),
    (6, "SORT", BY_NUMBER),
    (6, "SORT", BY_TEXT),
    (1, "SORT", b"{o}mixed", SORT_LIMIT),
    (1, "SORT", b"{o}list", "BY", SORT_PATTERN, some("NOSUCH", "ALPHA", words("LIMIT", b"a", b"1"), b"STORE")),
    (2, "SORT_RO", one(BY_NUMBER, BY_TEXT)),
    (2, "SORT", BY_TEXT, "STORE", one(key, b"{o}list2")),
    (1, "LRANGE", b"{o}list2", b"0", b"-1"),
    (1, "DEL", one(b"{o}list", b"{o}mixed", b"{o}set", b"{o}zset")),
]
