"""Writes that have several valid results: ties, rounding that depends on the order, and uses that Redis leaves unspecified.

The differential tests avoid them, because two servers may answer differently. Two copies of one dataset must still agree.
"""

from diffing.collections import LIMIT, MEMBERS, NAME_END, SCORE_END
from diffing.derived import ORDER, SORT_LIMIT, TOWN
from diffing.grammar import INTEGERS, key, many, maybe, one, small, some, words

PREFIX = b"<prefix>"  # Workload replaces this with the prefix of the episode's keys.
NAMES = [*MEMBERS, *(b"m%d" % number for number in range(20))]
NUMBERS = [b"1", b"1.0", b"01", b"1e0", b"+1", b"0", b"-0", b"0.0", b"2", b"inf", b"9007199254740992", b"9007199254740993"]
ADDRESS = words(one(b"13.40", b"13.41", b"13.42"), one(b"52.5", b"52.5", b"52.51"))


def mixed_scores(name, random):
    """The members are not in lexicographic order. The deletion gives a large set another tree than a loaded copy has."""
    members = [bytes(random.choices(b"abcz", k=5)) for _ in range(random.choice([5, 20, 20, 300]))]
    yield ["ZADD", name, *(word for member in members for word in (random.randrange(8), member))]
    yield ["ZREM", name, *members[::3]]


def addends(name, random):
    """The sum of these scores depends on their order, and the sets often have the same size."""
    scores = ["0.1", "0.2", "0.3", "1e16", "-1e16", "1", "0", "inf", "-inf"]
    yield ["ZADD", name, *(word for member in NAMES[:random.choice([6, 6, 8, 20])] for word in (random.choice(scores), member))]


def shared_addresses(name, random):
    yield ["GEOADD", name, *many(10, 40, ADDRESS, TOWN)(random)]


def collection_of(name, members, random):
    return random.choice([["RPUSH", name, *members], ["SADD", name, *members],
                          ["ZADD", name, *(word for member in members for word in (random.randrange(3), member))]])


def equal_weights(name, random):
    members = random.sample(NAMES, random.randint(8, 20))
    yield collection_of(name, members, random)
    yield ["MSET", *(word for member in members[-6:] for word in (name + b":" + member, random.choice(NUMBERS[:3])))]


def equal_numbers(name, random):
    yield collection_of(name, random.choices(NUMBERS, k=12), random)


# The keys with these names always get such a value.
AMBIGUOUS_VALUES = {b"mixed": mixed_scores, b"shops": shared_addresses, b"tied": equal_weights, b"equal": equal_numbers,
                    b"sum1": addends, b"sum2": addends, b"sum3": addends}

LEX_END = one(NAME_END, b"[ab", b"(bc", b"[cz")
RADIUS = words(one(b"0", b"0.677", b"1", b"5", b"5"), "km")
NEAREST = words(maybe(0.6, ORDER), maybe(0.8, "COUNT", one(b"1", b"3", b"7"), maybe(0.2, "ANY")))
WEIGHT = PREFIX + b"tied:*"
PATTERN = one(WEIGHT, WEIGHT, b"nosort", b"#", b"#\0", b"\0*", WEIGHT + b"->")
AMBIGUOUS_ROWS = [
    (1, "ZREMRANGEBYLEX", b"mixed", one(b"-", b"[ab", b"(b"), one(b"+", b"(bc", b"[cz")),
    (1, "ZRANGESTORE", one(key, b"mixed"), b"mixed", LEX_END, LEX_END, "BYLEX", maybe(0.4, "REV"), LIMIT),
    (1, "ZRANGESTORE", key, b"mixed", SCORE_END, SCORE_END, "BYSCORE", maybe(0.4, "REV"), "LIMIT", small, small),
    (1, one("ZUNIONSTORE", "ZINTERSTORE"), one(key, b"sum1"), b"3", b"sum1", b"sum2", one(b"sum3", b"sum3", b"sum1"),
     maybe(0.5, "WEIGHTS", many(3, 3, one(b"0", b"0.1", b"3", b"-1", b"inf"))), maybe(0.3, "AGGREGATE", one("MIN", "MAX"))),
    (1, "GEOSEARCHSTORE", one(key, b"shops"), b"shops", one(words("FROMLONLAT", ADDRESS), words("FROMMEMBER", TOWN)),
     one(words("BYRADIUS", RADIUS), words("BYBOX", b"3", RADIUS)), NEAREST, maybe(0.3, "STOREDIST")),
    (1, "GEORADIUS", b"shops", ADDRESS, RADIUS, NEAREST, one("STORE", "STOREDIST"), key),
    (1, "GEORADIUSBYMEMBER", b"shops", TOWN, RADIUS, NEAREST, one("STORE", "STOREDIST"), key),
    # These scores are not locations.
    (1, "GEORADIUSBYMEMBER", b"sum1", b"c", b"30000", "km", NEAREST, one("STORE", "STOREDIST"), key),
    (1, "SORT", b"tied", "BY", WEIGHT, maybe(0.7, "ALPHA"), maybe(0.5, ORDER), maybe(0.7, "LIMIT", b"2", b"4"), "STORE", key),
    (1, "SORT", b"tied", many(1, 2, "BY", PATTERN), some("ALPHA", ORDER, words("GET", PATTERN)), SORT_LIMIT, "STORE", key),
    (1, "SORT", b"equal", maybe(0.5, ORDER), SORT_LIMIT, "STORE", key),
    (1, "BITFIELD", key, "OVERFLOW", one("SAT", "SAT", "WRAP", "FAIL"),
     many(1, 4, one("SET", "INCRBY"), one(b"i1", b"i8", b"i63", b"i64", b"u8", b"u63"), one(b"#0", b"#1", b"#2"),
          one(b"%d" % -2**63, b"%d" % (5 - 2**63), one(*INTEGERS)))),
]
