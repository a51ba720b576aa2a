#!/usr/bin/python3
"""Checks the assumption of --copy that a server announces each change of a value, with the known exceptions.

SKEIN_WRITES sets the number of commands per table (default 300).
"""

import os
import random
import sys
import types
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from diffing.commands import random_command  # noqa: E402
from diffing.contents import ask_all, bare  # noqa: E402
from live_copy.random_runs import BINARIES, NOT_RANDOM, grows_silently, list_rows  # noqa: E402
from testbed import Server, parse_reply, request_bytes  # noqa: E402

COUNT = int(os.environ.get("SKEIN_WRITES", 300))


def dump_all(client):
    names = ask_all(client, [["KEYS", "*"]])[0]
    replies = ask_all(client, [[command, name] for name in names for command in ("DUMP", "PEXPIRETIME")])
    return dict(zip(names, zip(replies[::2], replies[1::2])))


def announced_names(subscriber):
    names = set()
    for _ in range(2):
        subscriber.send(b"PING\r\n")
        while (reply := bare(parse_reply(subscriber.read_reply())))[0] != b"pong":
            assert reply[0] == b"message", reply
            names.update(reply[2])
    return names


def is_exception(command):
    """The tool copies all streams after these stream commands, and scans again after PFDEBUG. SORT changes only the encoding of its input."""
    name = command[0].upper()
    return name in (b"PFDEBUG", b"SORT", b"SORT_RO") or name.startswith(b"X") and name not in (b"XADD", b"XDEL", b"XTRIM") or grows_silently(command)


class Announced(unittest.TestCase):
    def find_silent_changes(self, family):
        end = types.SimpleNamespace(family=family)
        options = {"builtin_modules": "json bloom"} if family == "skein" else {}
        with Server(BINARIES[family], proto_max_bulk_len="1mb", **options) as server, server.connect() as client, server.connect() as subscriber:
            subscriber.ask("CLIENT", "TRACKING", "ON", "REDIRECT", subscriber.ask("CLIENT", "ID"), "BCAST")
            subscriber.ask("SUBSCRIBE", "__redis__:invalidate")
            rng, before = random.Random(1), {}
            for rows in list_rows(end, end, False):
                for command in (random_command(rows, rng) for _ in range(COUNT)):
                    if command[0].upper() in NOT_RANDOM or command[0].upper().startswith((b"BL", b"BR", b"BZ")) and b"0.01" not in command or b"BLOCK" in map(bytes.upper, command):
                        continue
                    # Redis 8.8 answers some invalid commands twice.
                    client.send(request_bytes(*command) + request_bytes("ECHO", "end of reply"))
                    while not client.read_reply().endswith(b"end of reply\r\n"):
                        pass
                    after = dump_all(client)
                    changed = {name for name in before | after if before.get(name) != after.get(name)} - announced_names(subscriber)
                    # The order of a payload's elements can change while a hash table grows.
                    if any(sorted(before.get(name, [b""])[0][:-8]) != sorted(after.get(name, [b""])[0][:-8]) or before[name][1] != after[name][1]
                           for name in changed) and not is_exception(command):
                        yield repr(command)[:200]
                    before = after
                ask_all(client, [["DEL", name] for name in before])
                announced_names(subscriber)
                before = {}

    def test_each_server(self):
        for family in BINARIES:
            with self.subTest(family):
                self.assertEqual(list(self.find_silent_changes(family)), [])


if __name__ == "__main__":
    unittest.main()
