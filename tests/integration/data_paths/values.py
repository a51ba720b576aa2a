"""Random values of every type and encoding, with the members and IDs that the command generator asks for."""

import re

from diffing.collections import MEMBERS
from diffing.derived import TOWN, element
from diffing.grammar import many, one, small, value
from diffing.newer import TEXT
from diffing.newer_writes import near_place
from testbed.servers import REPOSITORY

from .module_values import bloom_filter, document

# TTLs are up to this many milliseconds long, like most of those in diffing/grammar.py.
LONGEST_TTL = 400_000_000
LAST_STREAM_ID = 10

# How a client sees each encoding under redis-compat-version 7.4: TYPE, OBJECT ENCODING, and whether a field has a TTL.
ENCODINGS = {
    (b"string", b"int", False): "kInt",
    (b"string", b"embstr", False): "kEmbstr",
    (b"string", b"raw", False): "kRaw",
    (b"hash", b"listpack", False): "kPackedHash",
    (b"hash", b"hashtable", False): "kHashTable",
    (b"hash", b"listpackex", True): "kExpiringPackedHash",
    (b"hash", b"hashtable", True): "kExpiringHashTable",
    (b"set", b"intset", False): "kIntset",
    (b"set", b"listpack", False): "kPackedSet",
    (b"set", b"hashtable", False): "kSetTable",
    (b"zset", b"listpack", False): "kPackedZset",
    (b"zset", b"skiplist", False): "kZsetTree",
    (b"list", b"listpack", False): "kPackedList",
    (b"list", b"quicklist", False): "kListBuffers",
    (b"stream", b"stream", False): "kStream",
    (b"ReJSON-RL", b"raw", False): "ReJSON-RL",
    (b"MBbloom--", b"raw", False): "MBbloom--",
}


def declared_encodings():
    """Returns the encodings of the core types, and the type names of the built-in modules.

    No command shows whether a hash's names are coded, so those encodings are left out. The few names of `members` soon enter the dictionary.
    """
    modules = re.findall(r'\.type_name = "(.*?)"', (REPOSITORY / "include/skein/base/builtin_modules.h").read_text())
    return set(modules + re.findall(r"EncodingRow\{Encoding::(?!kCoded)(\w+)", (REPOSITORY / "include/skein/keyspace/encoding.h").read_text()))


def ttl(random):
    """Some TTLs end before the next command, which then finds a key or field that has expired but is not deleted yet."""
    return 1 if random.random() < 0.15 else random.randint(1, LONGEST_TTL)


def members(random):
    form = random.random()
    if form < 0.25:
        return many(1, 6, small)(random)
    chosen = random.sample([*MEMBERS, b"f", b"g", b"7"], random.randint(1, 10))
    if form < 0.27:
        return chosen + [b"m%d" % number for number in range(random.randrange(600))]
    if form < 0.5:
        # This gives a hash table with several buckets, whose order differs between servers.
        return chosen + [b"m%d" % number for number in range(12)] + [random.randbytes(9) * random.choice([10, 1000])]
    return chosen


def string(key, random):
    yield ["SET", key, *one(small, TEXT, value)(random)]


def hash_value(key, random):
    fields = members(random)
    yield ["HSET", key, *(word for field in fields for word in (field, *one(small, small, small, value)(random)))]
    for _ in range(random.choice([0, 1, 3])):
        expiring = random.sample(fields, random.randint(1, len(fields)))
        yield ["HPEXPIRE", key, ttl(random), "FIELDS", len(expiring), *expiring]


def list_value(key, random):
    yield ["RPUSH", key, *members(random)]


def set_value(key, random):
    yield ["SADD", key, *members(random)]


def sorted_set(key, random):
    # Lexicographic ranges are defined only if all scores are equal, as in the key `names`. ambiguous.py has the other case.
    score = one(b"0") if key.endswith(b"names") else one(small, small, b"0.1", b"-inf", b"1e300", b"5e-300")
    yield ["ZADD", key, *(word for member in members(random) for word in (*score(random), member))]


def locations(key, random):
    yield ["GEOADD", key, *many(1, 20, near_place, TOWN)(random)]


def hyperloglog(key, random):
    yield ["PFADD", key, *many(0, 30, element)(random)]


def stream(key, random):
    for number in range(random.randint(1, LAST_STREAM_ID), LAST_STREAM_ID + 1):
        yield ["XADD", key, number, *many(1, 2, one(b"f", b"g"), small)(random)]
    for group in ("g1", "g2")[:random.randint(0, 3)]:
        yield ["XGROUP", "CREATE", key, group, 0]
        for consumer in ("c1", "c2")[:random.randint(0, 3)]:
            yield ["XREADGROUP", "GROUP", group, consumer, "COUNT", random.randint(1, 4), "STREAMS", key, ">"]
        if random.random() < 0.2:
            yield ["XNACK", key, group, "FAIL", "IDS", 5, *random.sample(range(1, LAST_STREAM_ID + 1), 5)]


CREATORS = {b"@string": string, b"@bitmap": string, b"@hash": hash_value, b"@list": list_value, b"@set": set_value,
            b"@sortedset": sorted_set, b"@geo": locations, b"@hyperloglog": hyperloglog, b"@stream": stream,
            b"@json": document, b"@bloom": bloom_filter}


def create_value(key, categories, random):
    """Yields commands that create a value, which usually suits a command with these ACL categories."""
    suitable = [CREATORS[each] for each in categories if each in CREATORS]
    creators = suitable if suitable and (random.random() < 0.95 or key.endswith(b"names")) else list(CREATORS.values())
    yield from random.choice(creators)(key, random)
    if random.random() < 0.5:
        yield ["PEXPIRE", key, ttl(random)]


def create_large_values(prefix, random):
    """Yields commands that create one value of about 12 MB for each type."""
    parts = [random.randbytes(4000) for _ in range(3000)]
    keys = text, fields, items, unique, ranked, log, tree, bits = [prefix + b"large%d" % number for number in range(8)]
    yield ["JSON.SET", tree, "$", "{}"]
    yield ["BF.RESERVE", bits, 0.01, 9_000_000]
    yield ["SET", text, b"".join(parts)]
    for number, part in enumerate(parts, 1):
        yield ["HSETEX", fields, *(["PX", ttl(random)] if number % 2 else []), "FIELDS", 1, number, part]
        yield ["RPUSH", items, part]
        yield ["SADD", unique, part]
        yield ["ZADD", ranked, random.random(), part]
        yield ["XADD", log, number, "f", part]
        yield ["JSON.SET", tree, f"$.m{number}", f'["{part[:2000].hex()}"]']
        yield ["BF.ADD", bits, number]
    yield ["XGROUP", "CREATE", log, "g1", 0]
    yield ["XREADGROUP", "GROUP", "g1", "c1", "COUNT", 20, "STREAMS", log, ">"]
    yield ["XNACK", log, "g1", "FAIL", "IDS", 2, 15, 12]
    yield ["XDEL", log, 10, len(parts)]
    yield ["XTRIM", log, "MINID", 5]
    for key in random.sample(keys, 3):
        yield ["PEXPIRE", key, ttl(random)]
