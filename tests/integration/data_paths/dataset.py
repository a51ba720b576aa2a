"""Reads all data of a server, and predicts what is left of it at a later time."""

import collections
import functools

from diffing.contents import ask_all, pairs, read_values, stream_contents

from .values import ENCODINGS

# The value of a hash maps each field to its value and its expiry time. A time of -1 means no TTL.
Item = collections.namedtuple("Item", "type expiry value")
LIBRARIES = -1  # A dataset lists function libraries as the keys of this database.


def databases(client):
    """Selects each database that has keys in turn, and yields its number."""
    for line in client.ask_text("INFO", "keyspace").splitlines()[1:]:
        number = int(line[2:line.index(":")])
        client.ask("SELECT", number)
        yield number


def read_dataset(server, scratch):
    """Returns an Item for each pair of database and key. `scratch` is a standalone server whose keys may be overwritten."""
    with server.connect() as client:
        client.request("READONLY")
        dataset = {(LIBRARIES, each[b"library_name"]): Item(b"library", -1, each[b"library_code"])
                   for each in map(pairs, ask_all(client, [["FUNCTION", "LIST", "WITHCODE"]])[0])}
        for db in databases(client):
            values = read_values(client)
            times = iter(ask_all(client, [["HPEXPIRETIME", name, "FIELDS", len(value), *value]
                                          for name, kind, _, value in values if kind == b"hash"]))
            for name, kind, expiry, value in values:
                if kind == b"hash":
                    value = dict(zip(value, zip(value.values(), next(times), strict=True)))
                elif kind == b"stream":
                    value = stream_contents(value) | group_details(value, functools.partial(claim_order, client, name, scratch))
                elif kind == b"MBbloom--":
                    value = value, client.ask("DEBUG", "DIGEST-VALUE", name)
                dataset[db, name] = Item(kind, expiry, value)
    return dataset


def claim_order(client, name, scratch, group):
    """Returns the order in which a consumer would get the pending entries. Finding it changes the stream, so this uses a copy."""
    with scratch.connect() as other:
        other.ask("RESTORE", "copy", 0, client.ask("DUMP", name), "REPLACE")
        claimed = ask_all(other, [["XREADGROUP", "GROUP", group, "reader", "COUNT", 20, "CLAIM", 0, "STREAMS", "copy", ">"]])[0]
    return claimed and [entry[0] for entry in claimed[0][1]]


def group_details(stream, read_claim_order):
    """Returns the state of consumer groups that only servers of one version and with one clock agree on."""
    details = {}
    for group in map(pairs, pairs(stream)[b"groups"]):
        details[group[b"name"], "entries read and lag"] = group[b"entries-read"], group[b"lag"]
        details[group[b"name"], "delivery times"] = [entry[2] for entry in group[b"pending"]]
        if sum(entry[1] == b"" for entry in group[b"pending"]) > 1:
            details[group[b"name"], "order of released entries"] = read_claim_order(group[b"name"])
    return details


def name_encoding(item, shown):
    name = ENCODINGS[item.type, shown, item.type == b"hash" and any(time != -1 for _, time in item.value.values())]
    # No command shows whether such a hash is packed, so its size decides.
    if name == "kHashTable" and len(item.value) <= 32 and sum(len(field) + len(value) for field, (value, _) in item.value.items()) < 1800:
        return "kWideHash"
    return name


def read_encodings(server, dataset):
    with server.connect() as client:
        keys = [each for each in dataset if each[0] != LIBRARIES]
        replies = ask_all(client, [command for db, name in keys for command in (["SELECT", db], ["OBJECT", "ENCODING", name])])
    return {name_encoding(item, encoding) for item, encoding in zip(map(dataset.get, keys), replies[1::2])}


def remaining_at(dataset, now):
    remaining = {}
    for name, item in dataset.items():
        if item.type == b"hash":
            item = item._replace(value={field: each for field, each in item.value.items() if not 0 <= each[1] < now})
        if not 0 <= item.expiry < now and item.value != {}:
            remaining[name] = item
    return remaining
