"""The differences from Redis 8.8 that the comparison of the rows in redis8.py allows. Each is documented for users."""

import time

from .contents import bare
from .may_differ import near_numbers

# The two servers read their clocks at different times.
CLOCK_TOLERANCE_MS = 10_000


def names_id(command, entry_id):
    """Returns whether the command may name the ID, which can be written in several ways."""
    milliseconds = entry_id.split(b"-")[0]
    return any(word.split(b"-")[0].lstrip(b" +0") == milliseconds.lstrip(b"0") for word in command[4:])


def is_comparable_in(contents, command):
    """Returns false if the command would change this result of `read_contents` differently in Skein, by design."""
    name = command[0].upper()
    consumer_at = {b"XREADGROUP": 3, b"XCLAIM": 3, b"XAUTOCLAIM": 3, b"XGROUP": 4}.get(name)
    if consumer_at and command[consumer_at:consumer_at + 1] == [b""]:
        # In Skein, the consumer with the empty name owns the entries that XNACK has released.
        return False
    if name == b"XNACK" and len(command) > 2:
        # Skein leaves a pending entry unchanged if it has been deleted from the stream.
        existing = {entry_id for entry_id, _ in contents.get((command[1], b"entries"), [])}
        pending = contents.get((command[1], (command[2], "pending")), [])
        return not any(entry_id not in existing and names_id(command, entry_id) for entry_id, _, _ in pending)
    return True


def with_sorted_claims(reply):
    """Sorts the entries in a reply to XREADGROUP CLAIM that follow the released ones, whose idle time is the Unix time."""
    kind, items = reply
    if not isinstance(items, list):
        return reply
    if items and all(isinstance(entry, list) and len(entry) == 4 for _, entry in items):
        count = next((at for at, entry in enumerate(items) if not is_released(entry)), len(items))
        return kind, items[:count] + sorted(items[count:], key=lambda entry: (bare(entry)[0], bare(entry)[3], bare(entry)[2]))
    return kind, [with_sorted_claims(item) for item in items]


def is_released(entry):
    return bare(entry)[2] > time.time() * 1000 - 10 * CLOCK_TOLERANCE_MS


def same_but_for_idle_times(ours, theirs):
    """An idle time is the third of the four elements of an entry, in the replies to both XPENDING and XREADGROUP CLAIM."""
    if not (isinstance(ours[1], list) and isinstance(theirs[1], list)):
        return ours == theirs
    if ours[0] != theirs[0] or len(ours[1]) != len(theirs[1]):
        return False
    has_idle_time = [kind for kind, _ in theirs[1][2:]] == [":", ":"]
    return all(near_numbers(one, other) and (one[1] == -1) == (other[1] == -1) if has_idle_time and at == 2 else
               same_but_for_idle_times(one, other) for at, (one, other) in enumerate(zip(ours[1], theirs[1])))


def same_reply(command, ours, theirs):
    """Returns whether two parsed replies with different bytes mean the same."""
    upper = [word.upper() for word in command]
    if upper[0] == b"XREADGROUP" and (b"CLAIM", b"0") in zip(upper, upper[1:]):
        # With CLAIM 0, the order depends on which deliveries fell into the same millisecond.
        ours, theirs = with_sorted_claims(ours), with_sorted_claims(theirs)
    return upper[0] in (b"XREADGROUP", b"XPENDING") and same_but_for_idle_times(ours, theirs)


def is_allowed_difference(part, ours, theirs):
    """Takes one element of the result of `differences`."""
    if ours is None or theirs is None:
        return False
    if part[1] == "expiry":
        return min(ours, theirs) > 0 and abs(ours - theirs) <= CLOCK_TOLERANCE_MS
    if part[1] == b"max-deleted-entry-id":
        # When ACKED trims an entry that follows a retained one, Skein counts it as deleted.
        return [int(each) for each in ours.split(b"-")] > [int(each) for each in theirs.split(b"-")]
    return False
