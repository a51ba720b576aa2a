"""Generates stream and consumer group commands.

IDs are explicit, because auto-generated IDs depend on the clock. A few IDs, groups and consumers are reused, so that entries
are read, claimed and acknowledged.
"""

from .grammar import key, lifetime, many, maybe, one, small, some, value, words

# Streams mostly use separate keys, because commands of other types would overwrite them before they are read.
STREAM_KEYS = [b"{s}1", b"{s}1", b"{s}1", b"{s}2"]
IDS = [b"0", b"0-0", b"0-1", b"1", b"1-1", b"2-5", b"3", b"5-5", b"7-0", b"12-3", b"20-1",
       b"18446744073709551615", b"18446744073709551615-18446744073709551615"]
NOT_IDS = [b"", b"-", b"+", b"abc", b"1-", b"-1", b"1-x", b"1-1-1", b"+5", b" 5", b"05-05", b"5--5",
           b"18446744073709551616", b"*", b"1-*", b"(1", b"(", b"x" * 130, b"3\x00-7", b"$", b">"]


def stream(random):
    return [random.choice(STREAM_KEYS)] if random.random() < 0.95 else key(random)


def entry_id(random):
    if random.random() < 0.9:
        return [random.choice(IDS[:11])]
    return [random.choice(IDS + NOT_IDS)]


def given_id(random):
    """Returns an ID for XADD. It avoids `*`, for which XADD would generate a time-based ID."""
    return [b"1-*" if name == b"*" else name for name in entry_id(random)]


def new_id(random):
    """Returns an ID that increases during a run, so that it is usually greater than the stream's last ID."""
    new_id.last += random.choice([0, 0, 1, 1, 1, 2])
    return [b"%d-%s" % (new_id.last, random.choice([b"*", b"*", b"0", b"1", b"5"]))]


new_id.last = 1


def any_id(random):
    """Returns an ID that may exist in the stream."""
    if random.random() < 0.3:
        return entry_id(random)
    return [b"%d-%d" % (max(0, new_id.last - random.randrange(12)), random.choice([0, 0, 1, 5]))]


def range_end(random):
    end = random.choice([b"-", b"+", None, None, None])
    if end is not None:
        return [end]
    return [random.choice([b"", b"", b"("]) + any_id(random)[0]]


FIELDS = many(1, 3, one(b"f", b"g", b"1", value), value)
SAME_FIELDS = words(b"f", value, b"g", value)
GROUP = one(b"g1", b"g1", b"g2", b"")
CONSUMER = one(b"c1", b"c2", b"c3")
IDLE = one(b"0", b"0", b"0", b"-1", b"100000000", b"abc")
COUNT = words("COUNT", one(b"1", b"2", b"5", b"0", b"-1", b"abc"))
TRIM = words(one("MAXLEN", "MAXLEN", "MINID"), maybe(0.5, one(b"~", b"=")), one(small, any_id),
             maybe(0.2, "LIMIT", one(b"0", b"1", b"-1", b"10")))
ENTRIES_READ = maybe(0.3, "ENTRIESREAD", one(b"0", b"3", b"-1", b"-2", b"abc"))

STREAMS = [
    (14, "XADD", stream, new_id, one(FIELDS, SAME_FIELDS)),
    (3, "XADD", stream, some("NOMKSTREAM", TRIM), one(new_id, given_id), FIELDS),
    (1, "XADD", stream, new_id, many(0, 3, value)),
    (2, "XTRIM", stream, TRIM),
    (1, "XTRIM", stream, "MINID", one(b"~", b"="), one(any_id, b"18446744073709551615")),
    (3, "XDEL", stream, many(1, 4, any_id)),
    (1, "XLEN", stream),
    (1, "XSETID", stream, any_id, some(words("ENTRIESADDED", one(b"0", b"100", b"-1", b"abc")),
                                       words("MAXDELETEDID", any_id))),
    (3, one("XRANGE", "XREVRANGE"), stream, range_end, range_end, maybe(0.4, COUNT)),
    (3, "XREAD", maybe(0.4, COUNT), "STREAMS", stream, any_id),
    (1, "XREAD", maybe(0.4, COUNT), maybe(0.3, "BLOCK", one(b"1", b"-1", b"abc")), "STREAMS", many(1, 2, stream),
     many(1, 2, one(any_id, b"$", b">"))),
    (4, "XGROUP", "CREATE", stream, GROUP, one(any_id, b"0", b"$"), maybe(0.6, "MKSTREAM"), ENTRIES_READ),
    (2, "XGROUP", "SETID", stream, GROUP, one(any_id, b"0", b"$", b"-", b"+"), ENTRIES_READ),
    (1, "XGROUP", one("CREATECONSUMER", "DELCONSUMER"), stream, GROUP, CONSUMER),
    (1, "XGROUP", "DESTROY", stream, GROUP),
    (10, "XREADGROUP", "GROUP", GROUP, CONSUMER, maybe(0.5, COUNT), maybe(0.2, "NOACK"), "STREAMS", stream,
     one(b">", b">", b">", b"0", any_id, b"$")),
    (1, "XREADGROUP", "GROUP", GROUP, CONSUMER, maybe(0.2, "BLOCK", b"1"), "STREAMS", stream, stream, b">",
     one(b">", b"0")),
    (4, "XACK", stream, GROUP, many(1, 4, any_id)),
    (3, "XPENDING", stream, GROUP, maybe(0.7, maybe(0.3, "IDLE", IDLE), range_end, range_end,
                                         one(b"10", b"1", b"0", b"-1", b"abc"), maybe(0.3, CONSUMER))),
    (4, "XCLAIM", stream, GROUP, CONSUMER, IDLE, many(1, 3, any_id),
     some("FORCE", "JUSTID", words("RETRYCOUNT", small), words("IDLE", b"100"), words("LASTID", any_id), "NOSUCH")),
    (3, "XAUTOCLAIM", stream, GROUP, CONSUMER, IDLE, range_end, maybe(0.5, COUNT), maybe(0.3, "JUSTID")),
    (2, "XINFO", "STREAM", stream, maybe(0.5, "FULL", maybe(0.3, COUNT))),
    (2, "XINFO", "GROUPS", stream),
    (1, "XINFO", "CONSUMERS", stream, GROUP),
    (1, "DEL", stream),
    (1, "COPY", stream, stream, "REPLACE"),
    (1, "OBJECT", "ENCODING", stream),
    (1, "DEBUG", "DIGEST-VALUE", stream),
    (1, "EXPIRE", stream, lifetime),
]
