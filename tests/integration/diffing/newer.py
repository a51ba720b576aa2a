"""Generates commands added after Redis 7.0, for comparison with servers that have them (families/new_commands_test.py).

Rows have the format of commands.py, and `ROWS` has one list for Redis and one for Valkey. `is_comparable` excludes commands
that hit a bug in those servers or on which they disagree. `may_differ_from` accepts replies that differ but are equivalent.
"""

import hashlib

from .expiring_fields import FIELD_COMMANDS, FIELD_ROWS, are_near_times, is_field_call_comparable
from .grammar import key, lifetime, many, maybe, moment, one, pattern, some, value, words
from .may_differ import may_differ

# Maps values to their digests. There are few values so that conditions often match.
DIGESTS = {b"": b"2d06800538d394c2", b"3": b"7324dc1e7e9474f0", b"abc": b"78af5f94892f3950"}
TEXT = one(*DIGESTS, *DIGESTS, b"03", value)
DIGEST = one(*DIGESTS.values(), *DIGESTS.values(), DIGESTS[b"abc"].upper(), b"z" * 16, b"0" * 15, b"0" * 17, b"")
EXPIRY = one("KEEPTTL", words("EX", lifetime), words("PX", lifetime), words("EXAT", moment), words("PXAT", moment))
COMPARISON = one(words("IFEQ", TEXT), words("IFNE", TEXT), words("IFDEQ", DIGEST), words("IFDNE", DIGEST))
SCORES = (b"1", b"2.5", b"-inf")
SCRIPTS = {hashlib.sha1(text).hexdigest().encode(): text
           for text in (b"return 1", b"", b"#!lua flags=no-writes\nreturn '\xff'\r\n", b"return 2 --" + b"x" * 20000)}


def counted_pairs(random):
    count = random.randint(1, 4)
    numkeys = b"%d" % count if random.random() < 0.9 else random.choice([b"0", b"-1", b"5", b"abc", b"2147483648"])
    return [numkeys, *many(count, count, key, TEXT)(random)]


# These commands create keys for the new commands, and read back the results.
SUPPORTING_ROWS = [
    (6, "SET", key, TEXT),
    (1, "RPUSH", key, b"x"),
    (1, "APPEND", key, b""),
    (2, "GET", key),
    (2, "PTTL", key),
    (2, "DEL", key),
]
BOTH = [
    *SUPPORTING_ROWS,
    *FIELD_ROWS,
    (6, "MSETEX", counted_pairs, some("NX", "XX", EXPIRY, EXPIRY, "GET")),
    (1, "CLIENT", "SETINFO", one("LIB-NAME", "LIB-VER", b"nosuch"), one(b"lib(x_v1.2)", b"", b"a b", b"\n", b"\xff")),
    (1, "CLIENT", "NO-TOUCH", one("ON", "OFF", b"maybe")),
]
ROWS = {
    "redis": [
        *BOTH,
        (10, "SET", key, TEXT, maybe(0.2, one("GET", EXPIRY)), COMPARISON, some("GET", EXPIRY)),
        (3, "SET", key, TEXT, some("NX", "XX", "GET", COMPARISON, COMPARISON, EXPIRY)),
        (5, "DELEX", key, maybe(0.9, one(COMPARISON, COMPARISON, COMPARISON, words(b"IFNOT", TEXT)))),
        (3, "DIGEST", key),
        (1, "COMMAND", "GETKEYSANDFLAGS", one(words("SET", key, TEXT, some("GET", COMPARISON)),
                                              words("DELEX", key, maybe(0.5, COMPARISON)))),
    ],
    "valkey": [
        *BOTH,
        (10, "SET", key, TEXT, maybe(0.2, one("GET", EXPIRY)), "IFEQ", TEXT, some("GET", EXPIRY)),
        (5, "DELIFEQ", key, TEXT),
    ],
}
# Commands of Valkey that only read, with those that create data for them.
VALKEY_READS = [
    (2, "ZADD", b"zset", many(1, 3, one(*SCORES), TEXT)),
    (2, "ZSCAN", one(b"zset", b"zset", key), b"0", "COUNT", b"10000", some("NOSCORES", "NOSCORES", words("MATCH", pattern))),
    (0.5, one("HSCAN", "SSCAN"), key, b"0", "NOSCORES"),
    (0.5, "SCRIPT", one(words("LOAD", one(*SCRIPTS.values())), "FLUSH")),
    (1, "SCRIPT", "SHOW", one(*SCRIPTS, *(name.upper() for name in SCRIPTS), b"0" * 40, b"abc", b"")),
]
# Valkey has its own error messages for these commands. Skein uses those of Redis.
WORDED_BY_REDIS = {b"MSETEX"} | FIELD_COMMANDS


def is_comparable(family, command):
    upper = [word.upper() for word in command]
    if upper[0] in FIELD_COMMANDS:
        return is_field_call_comparable(family, upper)
    if upper[0] == b"ZADD" and b"zset" in command:
        # It only creates data for ZSCAN. Valkey refuses some forms of numbers that Redis accepts.
        return all(score in SCORES for score in command[2::2])
    if upper[0] == b"COMMAND":
        return len(command) > 3  # Redis 7.0 requires an argument after the command name.
    if family == "redis" and upper[0] == b"SET" and b"GET" in upper[3:]:
        # With GET and a digest of the wrong length, Redis sends two replies: the value and an error.
        return all(len(digest) == 16 for word, digest in zip(upper[3:], upper[4:]) if word in (b"IFDEQ", b"IFDNE"))
    return True


def may_differ_from(family, command, ours, theirs):
    """Whether two different parsed replies mean the same."""
    if family == "valkey" and command[0].upper() in WORDED_BY_REDIS and ours[0] == theirs[0] == "-":
        return True
    return are_near_times(command, ours, theirs) or may_differ(command, ours, theirs)
