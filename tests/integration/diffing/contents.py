"""Reads a server's data in a form that does not depend on its version, its encodings or its number format."""

from testbed.resp import parse_reply, request_bytes


def bare(reply):
    """Returns a parsed reply without its type markers."""
    return [bare(each) for each in reply[1]] if isinstance(reply[1], list) else reply[1]


def replies_to(client, commands):
    """Sends the commands as one pipeline, and returns the bytes of each reply."""
    client.send(b"".join(request_bytes(*command) for command in commands))
    return [client.read_reply() for _ in commands]


def ask_all(client, commands):
    return [bare(parse_reply(reply)) for reply in replies_to(client, commands)]


def pairs(flat):
    return dict(zip(flat[::2], flat[1::2]))


def stream_contents(reply):
    """Returns the data in a reply to XINFO STREAM FULL that a replica and a reloaded server must have.

    Consumers are listed by name. The consumer with the empty name is left out, because only Skein hides it: it owns the
    entries that XNACK has released.
    """
    stream = pairs(reply)
    contents = {name: stream[name] for name in (b"entries", b"last-generated-id", b"max-deleted-entry-id", b"entries-added")}
    for group in map(pairs, stream[b"groups"]):
        name = group[b"name"]
        contents[name, "last ID"] = group[b"last-delivered-id"]
        contents[name, "pending"] = [(entry_id, owner, deliveries) for entry_id, owner, _, deliveries in group[b"pending"]]
        contents[name, "consumers"] = [each[1] for each in group[b"consumers"] if each[1]]
    return contents


# By type: the command that reads a key, its arguments after the key, and the function that normalizes its reply.
READERS = {
    b"string": ("GET", [], lambda reply: reply),
    b"list": ("LRANGE", [0, -1], list),
    b"set": ("SMEMBERS", [], sorted),
    b"ReJSON-RL": ("JSON.GET", [], bytes),
    b"MBbloom--": ("BF.DEBUG", [], list),
    b"hash": ("HGETALL", [], pairs),
    b"zset": ("ZRANGE", [0, -1, "WITHSCORES"], lambda reply: {member: float(score) for member, score in pairs(reply).items()}),
}


def read_values(client, skips_moved=False):
    """Returns the name, type, expiry time and value of each key. The value of a stream is the reply to XINFO STREAM FULL."""
    names = ask_all(client, [["KEYS", "*"]])[0]
    facts = ask_all(client, [[command, name] for name in names for command in ("TYPE", "PEXPIRETIME")])
    keys = [(name, kind, expiry) for name, kind, expiry in zip(names, facts[::2], facts[1::2])
            if kind != b"none" and not (skips_moved and kind.startswith(b"MOVED"))]
    values = ask_all(client, [["XINFO", "STREAM", name, "FULL", "COUNT", 0] if kind == b"stream" else
                              [READERS[kind][0], name, *READERS[kind][1]] for name, kind, _ in keys])
    return [(name, kind, expiry, value if kind == b"stream" else READERS[kind][2](value))
            for (name, kind, expiry), value in zip(keys, values)]


def read_contents(client):
    """Returns the selected database as a flat dictionary. Each of its keys is a tuple that starts with a key's name."""
    contents = {}
    for name, kind, expiry, value in read_values(client):
        contents[name, "expiry"] = expiry
        if kind == b"stream":
            contents |= {(name, part): each for part, each in stream_contents(value).items()}
        else:
            contents[name, kind] = value
    return contents


def differences(one, other):
    """Returns the parts in which two results of `read_contents` differ, with both values."""
    return [(part, one.get(part), other.get(part)) for part in {**one, **other} if one.get(part) != other.get(part)]
