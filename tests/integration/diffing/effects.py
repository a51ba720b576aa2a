"""The replication streams of Skein and redis-server in a form in which they can be compared."""

import re

# What may differ in the two streams, all of it:
#  1. moments of expiry that were told as a span, by the time between the two servers' clocks;
#  2. the case of names and words, and the words that chose whether to write at all (NX, XX, GT, LT): redis-server
#     hands them on in some forms and not in others;
#  3. where SELECT stands, inside a group or before it: what counts is the database each command meets;
#  4. the DEL of a key whose time was over, found by a write: redis-server groups it with the write and sends it
#     even when the write replaces the key anyhow;
#  5. keys that expire on their own go in any order (where a test says so);
#  6. PING, which comes by the clock;
#  7. scores, weights and coordinates that later servers refuse (`0x10`, a blank in front): Skein sends them in decimal.
# `canonical` brings both to one form; 1 and 7 are left to `same_command`.
MOMENT_TOLERANCE_MS = 5000
CONDITIONS = {b"NX", b"XX", b"GT", b"LT"}
WITHOUT_DATABASE = {b"REPLCONF", b"FLUSHALL", b"SWAPDB"}
# Where the keys stand that a command replaces whatever they held.
REPLACED = {b"SET": slice(1, 2), b"SETEX": slice(1, 2), b"PSETEX": slice(1, 2), b"MSET": slice(1, None, 2),
            b"RENAME": slice(2, 3)}


def canonical(stream):
    """The stream as pairs (database, words), with pairs (None, [b"MULTI"]) and (None, [b"EXEC"]) around groups."""
    database, group, flat = None, None, []
    for words in stream:
        name = words[0].upper()
        if name == b"SELECT":
            database = words[1]
        elif name == b"MULTI":
            group = []
        elif name == b"EXEC":
            flat += regrouped(group)
            group = None
        elif name != b"PING":
            words = [name, *words[1:]]
            if name in (b"SET", b"PEXPIREAT"):
                # As a dict's keys: of KEEPTTL KEEPTTL one counts.
                words = words[:3] + list(dict.fromkeys(each.upper() for each in words[3:] if each.upper() not in CONDITIONS))
            entry = (None if name in WITHOUT_DATABASE else database, words)
            (flat if group is None else group).append(entry)
    return without_needless_deletes(flat)


def regrouped(group):
    """A write behind the DELs of what it found expired is no group."""
    deletes = next((number for number, (_, words) in enumerate(group) if words[0] != b"DEL"), len(group))
    if len(group) - deletes <= 1:
        return group
    return [(None, [b"MULTI"]), *without_needless_deletes(group), (None, [b"EXEC"])]


def without_needless_deletes(entries):
    kept = []
    for number, (database, words) in enumerate(entries):
        if words[0] == b"DEL" and len(words) == 2:
            behind, write = next(((other, later) for other, later in entries[number + 1:] if later[0] != b"DEL"), (None, [b""]))
            if behind == database and write[0] in REPLACED and words[1] in write[REPLACED[write[0]]]:
                continue
        kept.append((database, words))
    return kept


def is_decimal_for(word, odd):
    """Whether `odd` is a number that is not to be handed on as it is, and `word` has its value."""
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
