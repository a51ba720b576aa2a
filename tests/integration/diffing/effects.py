"""Normalizes the replication streams of Skein and redis-server so that they can be compared."""

import re

# The two streams may differ only in these ways:
#  1. Expiry times computed from a relative TTL differ, because the servers run the command at different times.
#  2. Command names and options may differ in case. redis-server propagates NX, XX, GT and LT only in some forms.
#  3. SELECT may be inside or before a transaction. Only the database that each command runs in is compared.
#  4. When a write finds an expired key, redis-server wraps the DEL and the write in a transaction, and sends the DEL
#     even if the write overwrites the key.
#  5. Actively expired keys may be deleted in any order, if the test allows it.
#  6. PING is sent on a timer.
#  7. Skein rewrites scores, weights and coordinates that newer servers reject (`0x10`, a leading space) in decimal.
# `canonical` normalizes a stream, and `same_command` handles 1 and 7.
MOMENT_TOLERANCE_MS = 5000
CONDITIONS = {b"NX", b"XX", b"GT", b"LT"}
WITHOUT_DATABASE = {b"REPLCONF", b"FLUSHALL", b"SWAPDB"}
# These are the argument positions of the keys that each command overwrites.
REPLACED = {b"SET": slice(1, 2), b"SETEX": slice(1, 2), b"PSETEX": slice(1, 2), b"MSET": slice(1, None, 2),
            b"RENAME": slice(2, 3)}


def canonical(stream):
    """Returns (database, arguments) pairs, with (None, [b"MULTI"]) and (None, [b"EXEC"]) around transactions."""
    database, group, flat = None, None, []
    for words in stream:
        name = words[0].upper()
        if name == b"SELECT":
            database = words[1]
        elif name == b"MULTI":
            group = []
        elif name == b"EXEC":
            flat += normalize_transaction(group)
            group = None
        elif name != b"PING":
            words = [name, *words[1:]]
            if name in (b"SET", b"PEXPIREAT"):
                # dict.fromkeys removes repeated options, such as KEEPTTL KEEPTTL.
                words = words[:3] + list(dict.fromkeys(each.upper() for each in words[3:] if each.upper() not in CONDITIONS))
            entry = (None if name in WITHOUT_DATABASE else database, words)
            (flat if group is None else group).append(entry)
    return without_needless_deletes(flat)


def normalize_transaction(group):
    """Omits MULTI and EXEC if the transaction is a single write preceded by the DELs of expired keys."""
    deletes = next((number for number, (_, words) in enumerate(group) if words[0] != b"DEL"), len(group))
    if len(group) - deletes <= 1:
        return group
    return [(None, [b"MULTI"]), *without_needless_deletes(group), (None, [b"EXEC"])]


def without_needless_deletes(entries):
    kept = []
    for number, (database, words) in enumerate(entries):
        if words[0] == b"DEL" and len(words) == 2:
            write_database, write = next(((other, later) for other, later in entries[number + 1:] if later[0] != b"DEL"), (None, [b""]))
            if write_database == database and write[0] in REPLACED and words[1] in write[REPLACED[write[0]]]:
                continue
        kept.append((database, words))
    return kept


def is_decimal_for(word, odd):
    """Returns whether `odd` is a number that must be rewritten for propagation, and `word` has the same value."""
    if word.startswith(b"(") and odd.startswith(b"("):
        word, odd = word[1:], odd[1:]
    if re.fullmatch(rb"[^\0- xX]+", odd):
        return False
    number = odd.partition(b"\0")[0].decode("latin-1").strip() or "0"
    try:
        return float(word) == (float.fromhex(number) if "x" in number.lower() else float(number))
    except ValueError:
        return False


def same_command(ours, theirs):
    (database, mine), (other_database, other) = ours, theirs
    if database != other_database or len(mine) != len(other):
        return False
    for index, (word, another) in enumerate(zip(mine, other)):
        if word == another or mine[0].startswith((b"Z", b"GEO")) and is_decimal_for(word, another):
            continue
        is_moment = mine[0] in (b"PEXPIREAT", b"RESTORE") and index == 2 or mine[index - 1] in (b"PXAT", b"EXAT")
        if not is_moment or not word.lstrip(b"-").isdigit() or abs(int(word) - int(another)) > MOMENT_TOLERANCE_MS:
            return False
    return True
