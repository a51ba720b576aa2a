"""Hash commands with many fields, which reach the bulk code paths."""

from .grammar import one
from .large_sets import MEMBER, members, number

HASH = one(b"hash0", b"hash1", b"hash2")


def pairs(random):
    return [word for name in members(random) for word in (name, random.choice([b"1", b"70000", b"", b"text"]))]


LARGE_HASHES = [
    (3, "DEL", HASH),
    (2, "OBJECT", "ENCODING", HASH),
    (6, "HSET", HASH, pairs),
    (4, one("HMGET", "HDEL"), HASH, members),
    (1, "HINCRBY", HASH, MEMBER, number(-300, 300)),
    (2, "HGETALL", HASH),
]
