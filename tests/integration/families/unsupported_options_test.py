#!/usr/bin/python3
"""--check-takeover names exactly the commands of which Redis or Valkey accepts a form that Skein rejects.

A peer's COMMAND DOCS shows where to look: at keywords and argument counts that Skein's does not have. Each of those needs an
example below, and running the example on both servers decides whether the check must name the command.
"""

import os
import re
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from diffing.contents import ask_all, pairs  # noqa: E402
from testbed import Server, free_port, server_binary, wait_until  # noqa: E402
from testbed.families import for_each  # noqa: E402

MOST_ARGUMENTS = 16
POLYGON = "BYPOLYGON 3 0 0 0 5 5 0"
EXAMPLES = {
    "bitcount": ["{k}text 1"],
    "bitop": [*(f"{name} {{k}}out {{k}}text {{k}}text" for name in "AND OR XOR DIFF DIFF1 ANDOR ONE".split()), "NOT {k}out {k}text"],
    "client|kill": ["TYPE PRIMARY", "ID 999 SKIPME YES", "ID 999 SKIPME NO"],
    "client|list": ["SKIPME YES", "SKIPME NO"],
    "cluster|replicate": ["NO ONE"],
    "cluster|setslot": ["1 STABLE TIMEOUT 10"],
    "command|getkeys": ["GET k"],
    "command|getkeysandflags": ["GET k"],
    "geohash": ["{k}places"],
    "geopos": ["{k}places"],
    "geosearch": [f"{{k}}places {POLYGON}"],
    "geosearchstore": [f"{{k}}out {{k}}places {POLYGON}"],
    "pfmerge": ["{k}counter"],
    "script|debug": ["NO lua"],
    "xadd": ["{k}stream IDMP p 1 * f v", "{k}stream IDMPAUTO p * f v"],
    "sentinel|config": ["GET resolve-hostnames announce-ip announce-port", "SET resolve-hostnames no announce-port 0"],
    "sentinel|failover": ["mine COORDINATED"],
}
# Only servers send this command, and atomic slot migration needs the same product in both shards.
INTERNAL = {"cluster|syncslots"}


def keywords(arguments):
    return {word for each in map(pairs, arguments)
            for word in (each.get(b"token", b"").decode().upper(), *keywords(each.get(b"arguments", []))) if word}


def sums(first, second):
    return {a + b for a in first for b in second if a + b <= MOST_ARGUMENTS}


def lengths(arguments):
    """Returns the numbers of words that a sequence of documented arguments can have."""
    total = {0}
    for each in map(pairs, arguments):
        kind, flags, parts = each[b"type"], each.get(b"flags", []), each.get(b"arguments", [])
        own = {n for part in parts for n in lengths([part])} if kind == b"oneof" else lengths(parts) if parts else {1}
        token = {int(b"token" in each and kind != b"pure-token")}
        repeated = sums(own, token) if b"multiple_token" in flags else own
        for _ in range(MOST_ARGUMENTS if b"multiple" in flags else 0):
            own = own | sums(own, repeated)
        total = sums(total, sums(own, token) | ({0} if b"optional" in flags else set()))
    return total


def read_syntax(client):
    docs = pairs(ask_all(client, [["COMMAND", "DOCS"]])[0])
    for each in list(docs.values()):
        docs |= pairs(pairs(each).get(b"subcommands", []))
    return {name.decode().lower(): pairs(each).get(b"arguments", []) for name, each in docs.items()}


def rejects(client, name, example):
    return client.request(*name.split("|"), *example.split()).startswith(b"-ERR")


@for_each(["redis-8.8", "valkey-9.0", "valkey-9.1"])
class UnsupportedOptions:
    def compare(self, peer, skein, prefix=""):
        with peer.connect() as theirs, skein.connect() as ours:
            their_syntax, our_syntax = read_syntax(theirs), read_syntax(ours)
            rejected = set()
            for name in sorted(each for each in their_syntax.keys() - INTERNAL if each in our_syntax and each.startswith(prefix)):
                accepted = [each for each in EXAMPLES.get(name, []) if not rejects(theirs, name, each)]
                with self.subTest(name):
                    untested = keywords(their_syntax[name]) - keywords(our_syntax[name]) - set(" ".join(accepted).split())
                    self.assertEqual(set(), untested, "These keywords need an example")
                    if counts := lengths(their_syntax[name]) - lengths(our_syntax[name]):
                        self.assertTrue(accepted, f"An example with one of these argument counts is needed: {counts}")
                if any(rejects(ours, name, each) for each in accepted):
                    rejected.add(name)
        report = subprocess.run([server_binary(), "--check-takeover", peer.address], capture_output=True, text=True, check=False).stdout
        self.assertEqual(rejected, set(re.findall(r'command "(.*?)": Skein rejects it', report)), report)

    def start_node(self, binary):
        node = self.enterContext(Server(binary, cluster_enabled="yes"))
        node.ask("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
        wait_until(lambda: "cluster_state:ok" in node.ask_text("CLUSTER", "INFO"), 15, "the node to serve")
        node.ask("SET", "{k}text", "abc")
        node.ask("GEOADD", "{k}places", 1, 1, "a")
        return node

    def start_sentinel(self, binary):
        sentinel = Server(binary)
        file = sentinel.folder / "sentinel.conf"
        file.write_text(f"sentinel monitor mine 127.0.0.1 {free_port()} 1\n")
        sentinel.arguments = [file, "--sentinel"]
        return self.enterContext(sentinel)

    def test_server(self):
        self.compare(self.start_node(self.release.binary), self.start_node(server_binary()))

    def test_sentinel(self):
        self.compare(self.start_sentinel(self.release.binary), self.start_sentinel(server_binary()), "sentinel")


if __name__ == "__main__":
    unittest.main()
