"""What the differential test does differently for each value of `redis-compat-version`."""

from .collections import SCAN_ALL, member
from .commands import no_id
from .grammar import key, many, maybe, one
from .streams import CONSUMER, COUNT, GROUP, any_id, stream

# The options that Redis 7.4 added, by the group of commands.py that they join.
ROWS_OF_7_4 = {
    "hashes": [(1, "HSCAN", key, SCAN_ALL, "NOVALUES")],
    "zsets": [(3, one("ZRANK", "ZREVRANK"), key, member, "WITHSCORE"), (1, "ZSCAN", key, SCAN_ALL, "NOVALUES")],
    "streams": [
        (2, "XREAD", maybe(0.4, COUNT), "STREAMS", many(2, 2, stream), b"+", one(b"+", any_id)),
        (1, "XREADGROUP", "GROUP", GROUP, CONSUMER, "STREAMS", stream, b"+"),
    ],
    "connection": [(1, "CLIENT", "KILL", "MAXAGE", one(b"100000", b"0", b"-1", b"abc"), maybe(0.3, "ID", no_id))],
}


def goes_beyond(version, command):
    """Returns whether the command may use an option or value that Skein has and this Redis version lacks."""
    words = [word.upper() if isinstance(word, bytes) else b"1" for word in command]
    if words[:2] == [b"CLIENT", b"LIST"]:
        # Redis takes either one TYPE or a list of IDs.
        filters = [word for word in words[2:] if word in (b"TYPE", b"ID")]
        return len(filters) > 1 or len(words) > 4 and words[2] == b"TYPE"
    if words[:2] == [b"CONFIG", b"SET"]:
        # Skein takes the values of both versions, and its error texts list them all.
        return (b"MAXMEMORY-SAMPLES" if version == "7.4" else b"LOGLEVEL") in words
    if version == "7.4":
        # A low age would close the test's own connections, at moments that differ between the servers.
        if words[:2] == [b"CLIENT", b"KILL"] and b"MAXAGE" in words:
            return any(word.isdigit() and 0 < int(word) < 100000 for word in words)
        # Redis 7.4.7 overflows at this TTL, and stores the key although the expiry time is in the past.
        if words[0] == b"RESTORE":
            return words[2:3] == [b"9223372036854775807"]
        # A score of -0 keeps its sign only in a skip list, which Redis 7.4 may use for a small sorted set. The 7.0 runs cover it.
        if words[0] in (b"ZADD", b"ZINCRBY"):
            return b"-0" in words
        # Under both settings, COMMAND DOCS has the form of 7.0, and DEBUG PROTOCOL sends its push before its reply.
        return words[:2] == [b"COMMAND", b"DOCS"] or words[:3] == [b"DEBUG", b"PROTOCOL", b"PUSH"]
    if words[:2] == [b"CLIENT", b"KILL"]:
        return b"MAXAGE" in words
    if words[0] in (b"ZRANK", b"ZREVRANK"):
        return len(words) > 3
    return words[0] in (b"XREAD", b"XREADGROUP") and any(word.split(b"\0")[0] == b"+" for word in words)


def gets_no_reply_in_transaction(version, command):
    """Redis 7.4.7 leaves a failed login out of the reply to EXEC."""
    return version == "7.4" and command[0].upper() in (b"AUTH", b"HELLO")


def uses_slot_of_transaction(version, command):
    """In a cluster, Redis 7.4.7 looks for the keys of these commands in the slot of the transaction's other commands."""
    words = [word.upper() for word in command[:2] if isinstance(word, bytes)]
    return version == "7.4" and words in [[b"DEBUG", name] for name in (b"DIGEST", b"DIGEST-VALUE", b"OBJECT", b"POPULATE")]


def only_encodings_differ(version, command, ours, theirs):
    """In Redis 7.4 the encoding also depends on how a value was written, and in Skein only on its size."""
    words = [word.upper() for word in command[:2] if isinstance(word, bytes)]
    if version != "7.4" or words not in ([b"OBJECT", b"ENCODING"], [b"DEBUG", b"OBJECT"]) or "-" in (ours[0], theirs[0]):
        return False

    def encoding(reply):
        return (reply[1] or b"").rpartition(b"encoding:")[2].partition(b" ")[0]

    return (encoding(ours), encoding(theirs)) in [(b"listpack", b"skiplist"), (b"listpack", b"hashtable"), (b"intset", b"hashtable"),
                                                  (b"quicklist", b"listpack")]
