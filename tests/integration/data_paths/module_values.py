"""Random JSON documents and Bloom filters, and the writes that change them."""

import json

from diffing.grammar import key, many, maybe, one, small, words

NAMES = ["a", "b", 'q"\\', "é.[0]", ""]


def json_value(random, depth=2):
    form = random.random() if depth else 1
    if form < 0.25:
        return {name: json_value(random, depth - 1) for name in random.sample(NAMES, random.randint(0, 4))}
    if form < 0.5:
        return [json_value(random, depth - 1) for _ in range(random.randint(0, 4))]
    return random.choice([None, True, False, 7, -300, 2**63, random.random(), 1e300, "", "text\n", [0.5, 1.25], [3]])


def json_text(random):
    return [json.dumps(json_value(random)).encode()]


def document(name, random):
    members = {"a": json_value(random), "n": 3, "s": "text", "t": True, "list": [1, json_value(random), 2.5], "b": json_value(random)}
    if random.random() < 0.15:  # These documents are too large for the packed form.
        members["list"] += ["x" * random.randrange(1000) for _ in range(30)]
        members |= {f"m{number}": "y" * 400 for number in range(random.choice([0, 30]))}
    yield ["JSON.SET", name, "$", json.dumps(members)]


def bloom_filter(name, random):
    yield ["BF.INSERT", name, "CAPACITY", random.choice([2, 10, 1000]), *GROWTH(random), "ITEMS", *ITEMS(random)]


def path(*usual):
    return one(one(*usual), one(b"$", b"$.*", b"$..*", b"$..a", b".b", b"$.list[-1]", b"$.list[0:2]", b"$..[?(@>1)]"))


LIST = path(b"$.list", b".list")
ITEMS = many(1, 12, small)
GROWTH = maybe(0.5, one("NONSCALING", words("EXPANSION", one(b"0", b"1", b"3"))))
MODULE_ROWS = [
    (1, "JSON.SET", key, path(b"$", b"$.new"), json_text, maybe(0.2, one("NX", "XX"))),
    (1, "JSON.MSET", many(1, 3, key, path(b"$", b"$.a"), json_text)),
    (1, "JSON.MERGE", key, path(b"$"), json_text),
    (1, one("JSON.DEL", "JSON.FORGET", "JSON.CLEAR"), key, path(b"$.a", b"$.list")),
    (1, one("JSON.NUMINCRBY", "JSON.NUMMULTBY", "JSON.NUMPOWBY"), key, path(b"$.n"), one(b"2", b"0.1")),
    (1, "JSON.TOGGLE", key, path(b"$.t")),
    (1, "JSON.STRAPPEND", key, path(b"$.s"), b'"more"'),
    (1, "JSON.ARRAPPEND", key, LIST, many(1, 3, json_text)),
    (1, "JSON.ARRINSERT", key, LIST, one(b"0", b"1", b"-1"), json_text),
    (1, "JSON.ARRPOP", key, LIST, maybe(0.5, small)),
    (1, "JSON.ARRTRIM", key, LIST, small, small),
    (1, "BF.ADD", key, small),
    (1, "BF.MADD", key, ITEMS),
    (1, "BF.INSERT", key, maybe(0.5, "CAPACITY", b"3"), maybe(0.5, "ERROR", b"0.3"), GROWTH, "ITEMS", ITEMS),
    (1, "BF.RESERVE", key, one(b"0.1", b"1e-9"), b"5", GROWTH),
    (1, "BF.LOADCHUNK", key, b"5", b"bits"),
]
