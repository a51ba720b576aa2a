"""Generates hash field expiration commands for newer.py. TTLs are long enough that no field expires during a comparison."""

import re
from random import Random

from testbed import request_bytes, wait_until
from testbed.replication import follow, syncs, wait_caught_up

from .grammar import key, many, maybe, one, some, value, words

FIELD = one(b"a", b"b", b"c", b"7", b"a", b"b", b"", b"f" * 70)
VALUE = one(b"1", b"-20000", b"2.5", b"text", b"1", value)
TTL = one(b"300000000", b"100000000", b"5000000000", b"200000000", b"100000000", b"0", b"-1", b"x", b"9223372036854775807")
SECOND = one(b"33177117420", b"33177117421", b"44177117420", b"33177117420", b"1000", b"0", b"-1", b"x")
MILLISECOND = one(b"33177117420000", b"33177117420001", b"70368744177663", b"44177117420600", b"1000", b"0", b"70368744177664")
EXPIRY = one(words("EX", TTL), words("PX", TTL), words("EXAT", SECOND), words("PXAT", MILLISECOND))
CONDITION = one("NX", "XX", "GT", "LT")


def fields_clause(*each):
    def make(random):
        count = random.randint(1, 4)
        numfields = b"%d" % count if random.random() < 0.95 else random.choice([b"0", b"-1", b"5", b"abc"])
        return [b"FIELDS", numfields, *many(count, count, *each)(random)]

    return make


FIELDS = fields_clause(FIELD)
FIELD_ROWS = [
    (8, "HSET", key, many(1, 4, FIELD, VALUE)),
    (1, "HSETNX", key, FIELD, VALUE),
    (1, "HDEL", key, many(1, 2, FIELD)),
    (2, "HINCRBY", key, FIELD, one(b"1", b"100000")),
    (1, "HINCRBYFLOAT", key, FIELD, b"0.5"),
    (2, "HGET", key, FIELD),
    (1, "HLEN", key),
    (1, "COPY", key, key, "REPLACE"),
    (1, "RENAME", key, key),
    # GT and LT are omitted, because the result for two equal relative TTLs would depend on timing.
    (3, one("HEXPIRE", "HPEXPIRE"), key, TTL, maybe(0.4, one("NX", "XX")), FIELDS),
    (3, "HEXPIREAT", key, SECOND, some(CONDITION), FIELDS),
    (3, "HPEXPIREAT", key, MILLISECOND, maybe(0.6, CONDITION), FIELDS, maybe(0.1, CONDITION)),
    (6, one("HTTL", "HPTTL", "HEXPIRETIME", "HPEXPIRETIME"), key, FIELDS),
    (2, "HPERSIST", key, FIELDS),
    (1, "HGETDEL", key, FIELDS),
    (3, "HGETEX", key, some(EXPIRY, EXPIRY, "PERSIST"), FIELDS, maybe(0.1, EXPIRY)),
    (6, "HSETEX", key, maybe(0.1, one("NX", "XX")), maybe(0.4, one("FNX", "FXX")), some(EXPIRY, EXPIRY, "KEEPTTL"),
     fields_clause(FIELD, VALUE), maybe(0.1, EXPIRY)),
]
SETTERS = {b"HEXPIRE", b"HPEXPIRE", b"HEXPIREAT", b"HPEXPIREAT"}
GETTERS = {b"HTTL", b"HPTTL", b"HEXPIRETIME", b"HPEXPIRETIME"}
FIELD_COMMANDS = SETTERS | GETTERS | {b"HPERSIST", b"HGETDEL", b"HGETEX", b"HSETEX"}
# Matches the arguments between the key and FIELDS that Redis and Valkey parse in the same way.
VALKEY_OPTIONS = re.compile(rb"(\S+( (NX|XX|GT|LT|XX GT|XX LT))?)?|((NX|XX) ?)?((FNX|FXX) ?)?((EX|PX|EXAT|PXAT) \S+|KEEPTTL)?")


def is_field_call_comparable(family, upper):
    """Excludes commands that Redis and Valkey handle differently. docs/reference/commands.md#hash-field-expiration lists them."""
    if family == "redis":
        if upper[0] == b"HSETEX":
            return not {b"NX", b"XX"} & set(upper)
        return not (b"XX" in upper and {b"GT", b"LT"} & set(upper))
    if b"FIELDS" not in upper[2:-2] or {b"70368744177664", b"9223372036854775807"} & set(upper):
        return False
    at = upper.index(b"FIELDS", 2)
    # Valkey validates the expiry only if the NX or XX condition holds.
    if upper[0] == b"HSETEX" and upper[2] in (b"NX", b"XX") and not re.fullmatch(rb"\d{1,14}|[FNX]{2,3}|KEEPTTL", upper[at - 1]):
        return False
    count = (len(upper) - at - 2) / (2 if upper[0] == b"HSETEX" else 1)
    return upper[at + 1] == b"%g" % count and VALKEY_OPTIONS.fullmatch(b" ".join(upper[2:at])) is not None


def are_near_times(command, ours, theirs):
    """Allows slightly different expiry times, because the two servers set a relative TTL at different times."""
    if command[0].upper() not in GETTERS or ours[0] != "*" or theirs[0] != "*" or len(ours[1]) != len(theirs[1]):
        return False
    most = 5000 if command[0].upper().startswith(b"HP") else 5
    return all(a == b or (min(a[1], b[1]) > 0 and abs(a[1] - b[1]) <= most) for a, b in zip(ours[1], theirs[1]))


def churn(server, random, calls):
    """Writes to a few hashes while their fields expire. On return, no remaining field expires within an hour."""
    soon = one(b"1", b"2", b"5", b"20", b"7200000")
    field = one(*(b"f%d" % number for number in range(6)), b"f" * 70)
    fields = many(2, 2, field)
    hash_key = one(*(b"h%d" % number for number in range(8)))
    rows = [
        words("HSETEX", hash_key, maybe(0.3, one("FNX", "FXX")), one(words("PX", soon), "KEEPTTL"), "FIELDS", b"1", field, b"5"),
        words("HPEXPIRE", hash_key, soon, maybe(0.3, CONDITION), "FIELDS", b"2", fields),
        words("HGETEX", hash_key, one(words("PX", soon), "PERSIST"), "FIELDS", b"2", fields),
        words(one("HSET", "HSETNX", "HINCRBY", "HINCRBYFLOAT"), hash_key, field, b"3"),
        words(one("HDEL", "HMGET"), hash_key, fields),
        one(words("COPY", hash_key, hash_key, "REPLACE"), words("PEXPIREAT", hash_key, b"9999999999999"), words("HLEN", hash_key)),
    ]
    with server.connect() as client:
        for _ in range(calls):
            client.send(request_bytes(*random.choice(rows)(random)))
            client.read_reply()
        client.ask("HSET", "last", "f", "v")
        client.ask("HPEXPIRE", "last", 50, "FIELDS", 1, "f")
    # KEYS does not expire fields lazily, so active expiry must remove this field, which it does after all the others.
    wait_until(lambda: not server.ask("KEYS", "last"), 10, "active expiry to remove the last field")


def fields_of(server):
    """Returns the key expiry, fields, values and field expiries of each hash that `churn` wrote."""
    found = {}
    with server.connect() as client:
        for name in client.request("KEYS", "h*"):
            fields = sorted(client.request("HKEYS", name))
            found[name] = (client.request("PEXPIRETIME", name), fields, client.request("HMGET", name, *fields),
                           client.request("HPEXPIRETIME", name, "FIELDS", len(fields), *fields))
    return found


def assert_replica_keeps_up(test, primary, replica, rounds, calls, views=(fields_of,)):
    """Attaches the replica after some writes, compares the fields after each further round, and expects only one full sync."""
    random = Random(1)
    churn(primary, random, 500)
    follow(replica, primary)
    for _ in range(rounds):
        churn(primary, random, calls)
        wait_caught_up(primary, replica)
        for view in views:
            test.assertEqual(view(primary), view(replica))
    test.assertEqual(syncs(primary), (1, 0))
