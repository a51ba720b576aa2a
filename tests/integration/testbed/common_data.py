"""Creates data of every type that Skein, Redis and Valkey share, and compares servers by reading every key.

DEBUG DIGEST is not comparable between them, because each hashes different things. `ask` is the method of a connection or of a client
that follows redirections; every command has a single key.
"""

import random
import time

from .waiting import wait_until

# Expiry times are multiples of this many milliseconds, so they can be derived from PTTL on servers without PEXPIRETIME.
GRID = 100_000
LIBRARY = "#!lua name=common\nredis.register_function('answer', function() return 42 end)"


def holds_field_expiries(release):
    return release.version >= ((9, 0) if release.is_valkey else (7, 4))


def holds_functions(release):
    return release.version >= (7, 0)


def moment(steps):
    """Returns a Unix time in milliseconds that is a few hours ahead and differs for each value of `steps`."""
    return (int(time.time() * 1000) // GRID + 100 + steps) * GRID


def _texts(chance, count):
    """Returns `count` distinct values: integers of various widths, short strings and binary strings."""
    kinds = (lambda n: n, lambda n: -(n + 1) * 7**chance.randrange(9, 18) - 1, lambda n: f"text {n}",
             lambda n: chance.randbytes(9) + b"%d" % n)
    return [kinds[number % 4](number) for number in range(count)]


def _pairs(ones, others):
    return [word for pair in zip(ones, others) for word in pair]


def _fill_stream(ask, name, count):
    for number in range(1, count + 1):
        ask("XADD", name, f"{number}-{number % 3}", "acked", number, *(("more", "x" * number) if number % 5 == 0 else ()))
    ask("XGROUP", "CREATE", name, "readers", 0)
    ask("XGROUP", "CREATE", name, "late", "$")
    ask("XGROUP", "CREATECONSUMER", name, "readers", "idle")
    for consumer in ("one", "other"):
        ask("XREADGROUP", "GROUP", "readers", consumer, "COUNT", 3, "STREAMS", name, ">")
    ask("XACK", name, "readers", "2-2")
    ask("XCLAIM", name, "readers", "other", 0, "1-1")
    ask("XDEL", name, "4-1")  # The deleted entry stays in the pending entries list.


def fill_common(ask, prefix="k", field_expiries=False, seed=1, large=700):
    """Creates small and large keys of each type to cover every encoding, sets an expiry on half, and returns the key names."""
    chance = random.Random(seed)
    names = []

    def new(name):
        names.append(f"{prefix}:{name}")
        return names[-1]

    for number, value in enumerate(("", 7, -40000, 2**31, -2**63, "text", "abc" * 9000, chance.randbytes(700))):
        ask("SET", new(f"string{number}"), value)
    ask("SETBIT", new("bits"), 9000, 1)
    ask("GEOADD", new("places"), 13.36, 38.11, "one", 15.08, 37.5, "other")
    for size, count in (("small", 8), ("large", large)):
        texts = _texts(chance, count)
        ask("RPUSH", new(f"list:{size}"), *texts, "y" * 20 * count)
        ask("SADD", new(f"set:{size}"), *texts)
        ask("SADD", new(f"numbers:{size}"), *range(-3, count))
        ask("ZADD", new(f"zset:{size}"), *_pairs(["inf", "-inf", *(number / 8 - 1.5 for number in range(count))], texts))
        ask("HSET", new(f"hash:{size}"), *_pairs(texts, reversed(texts)))
        ask("PFADD", new(f"counter:{size}"), *range(count * 9))
        _fill_stream(ask, new(f"stream:{size}"), count // 3 + 6)
        if not field_expiries:
            continue
        for name, fields in (("some", texts[1::3]), ("all", texts)):
            ask("HSET", new(f"expiring:{name}:{size}"), *_pairs(texts, reversed(texts)))
            for part in range(3):
                chosen = fields[part::3]
                ask("HPEXPIREAT", names[-1], moment(9 - 4 * part), "FIELDS", len(chosen), *chosen)
    ask("XADD", new("stream:empty"), "MAXLEN", 0, "5-5", "f", "v")
    for number, name in enumerate(names[::2]):
        ask("PEXPIREAT", name, moment(number))
    return names


def _plain(reply):
    """Strips the RESP type markers that parse_reply adds to each element."""
    return [_plain(part) for _, part in reply] if isinstance(reply, list) else reply


def _named(reply):
    return dict(zip(reply[::2], reply[1::2]))


def _read_stream(ask, name):
    stream = _named(_plain(ask("XINFO", "STREAM", name, "FULL", "COUNT", 0)))
    groups = [(group[b"name"], group[b"last-delivered-id"], [(entry[0], entry[1], entry[3]) for entry in group[b"pending"]],
               [_named(consumer)[b"name"] for consumer in group[b"consumers"]])
              for group in map(_named, stream[b"groups"])]
    return stream[b"last-generated-id"], stream[b"entries"], groups


def _read_hash(ask, name, field_expiries):
    fields = sorted(_named(_plain(ask("HGETALL", name))).items())
    if not field_expiries or not fields:
        return fields
    return list(zip(fields, _plain(ask("HPEXPIRETIME", name, "FIELDS", len(fields), *(field for field, _ in fields)))))


def read_key(ask, name, field_expiries=False):
    """Returns the key's type, value and expiry in a form that is the same for every server."""
    kind = ask("TYPE", name).decode()
    value = {
        "none": lambda: None,
        "string": lambda: ask("GET", name),
        "list": lambda: _plain(ask("LRANGE", name, 0, -1)),
        "set": lambda: sorted(_plain(ask("SMEMBERS", name))),
        "zset": lambda: [(member, float(score)) for member, score in
                         _named(_plain(ask("ZRANGE", name, 0, -1, "WITHSCORES"))).items()],
        "hash": lambda: _read_hash(ask, name, field_expiries),
        "stream": lambda: _read_stream(ask, name),
    }[kind]()
    left = ask("PTTL", name)
    return kind, value, round((time.time() * 1000 + left) / GRID) if left >= 0 else None


def read_all(server, field_expiries=False):
    """Returns every key of a standalone server, indexed by (database, name)."""
    found = {}
    with server.connect() as client:
        for database in server.info("keyspace"):
            client.ask("SELECT", database[2:])
            for name in _plain(client.ask("KEYS", "*")):
                found[database, name] = read_key(client.ask, name, field_expiries)
    return found


def fill_server(server, prefix="k", field_expiries=False, functions=False):
    """Fills two databases and optionally loads a function library."""
    with server.connect() as client:
        for database in (0, 9):
            client.ask("SELECT", database)
            fill_common(client.ask, prefix, field_expiries, seed=database)
        if functions:
            client.ask("FUNCTION", "LOAD", "REPLACE", LIBRARY)


def assert_holds(server, wanted, field_expiries=False, timeout=5):
    """Waits until the server's data equals `wanted`, a result of read_all."""
    found = {}

    def equal():
        found.clear()
        found.update(read_all(server, field_expiries))
        return found == wanted

    assert wanted, "there is nothing to compare"
    try:
        wait_until(equal, timeout, "equal data")
    except AssertionError:
        names = sorted(name for name in {*wanted, *found} if wanted.get(name) != found.get(name))
        if not names:
            raise
        raise AssertionError(f"{server.binary}: {len(names)} of {len(wanted)} keys differ: {names[:8]}\n"
                             f"  wanted {wanted.get(names[0])!r:.600}\n  found  {found.get(names[0])!r:.600}\n"
                             f"{server.log()[-1500:]}") from None
