#!/usr/bin/python3
"""Checks the assumption of --copy that a server announces each change of a value, with the known exceptions.

SKEIN_WRITES sets the number of commands per table (default 150).
"""

import os
import random
import sys
import types
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from diffing.commands import random_command  # noqa: E402
from diffing.contents import ask_all, bare, differences  # noqa: E402
from live_copy.random_runs import NOT_RANDOM, SOURCE_BINARIES, crashes, grows_silently, leaves_an_empty_hash, list_rows  # noqa: E402
from testbed import Server, parse_reply, request_bytes  # noqa: E402
from testbed.live_copy import read_database  # noqa: E402

COUNT = int(os.environ.get("SKEIN_WRITES", 150))


def announced_names(subscriber):
    names = set()
    for _ in range(2):
        subscriber.send(b"PING\r\n")
        while (reply := bare(parse_reply(subscriber.read_reply())))[0] != b"pong":
            assert reply[0] == b"message", reply
            names.update(reply[2])
    return names


def is_exception(command):
    """The tool copies all streams after these stream commands, and scans again after PFDEBUG."""
    name = command[0].upper()
    return name == b"PFDEBUG" or name.startswith(b"X") and name not in (b"XADD", b"XDEL", b"XTRIM") or grows_silently(command)


def is_suitable(command):
    """Leaves out commands that block, and fields that expire at some moment between two commands."""
    words = [word.upper() for word in command]
    lifetimes = [after for word, after in zip(words, words[1:]) if word == b"PX"] + words[2:3] * (words[0] in (b"HEXPIRE", b"HPEXPIRE"))
    may_block = words[0].startswith((b"BL", b"BR", b"BZ")) and b"0.01" not in words or b"BLOCK" in words
    return words[0] not in NOT_RANDOM and not may_block and not {b"1", b"5"} & set(lifetimes)


class Announced(unittest.TestCase):
    def find_silent_changes(self, family):
        end = types.SimpleNamespace(family=family)
        options = {"builtin_modules": "json bloom"} if family == "skein" else {}
        with Server(SOURCE_BINARIES[family], proto_max_bulk_len="1mb", **options) as server, server.connect() as client, server.connect() as subscriber:
            subscriber.ask("CLIENT", "TRACKING", "ON", "REDIRECT", subscriber.ask("CLIENT", "ID"), "BCAST")
            subscriber.ask("SUBSCRIBE", "__redis__:invalidate")
            rng, before = random.Random(1), {}
            for rows in list_rows(end, end, False):
                for command in (random_command(rows, rng) for _ in range(COUNT)):
                    if not is_suitable(command) or crashes(family, command):
                        continue
                    # Redis 8.8 answers some invalid commands twice.
                    client.send(request_bytes(*command) + request_bytes("ECHO", "end of reply"))
                    while not client.read_reply().endswith(b"end of reply\r\n"):
                        pass
                    after = read_database(client)
                    changed = {part[0] for part, _, _ in differences(before, after)}
                    if changed - announced_names(subscriber) and not is_exception(command) and not leaves_an_empty_hash(family, command):
                        yield repr(command)[:200]
                    before = after
                ask_all(client, [["DEL", part[0]] for part in before])
                announced_names(subscriber)
                before = {}

    def test_each_server(self):
        for family in SOURCE_BINARIES:
            with self.subTest(family):
                self.assertEqual(list(self.find_silent_changes(family)), [])


if __name__ == "__main__":
    unittest.main()
