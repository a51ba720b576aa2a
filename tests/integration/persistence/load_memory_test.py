#!/usr/bin/python3
"""Loading a value of any type takes at most twice its memory, plus a constant."""

import json
import pathlib
import random
import re
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from testbed.modules import ModuleTest  # noqa: E402
from testbed.replication import digest, follow  # noqa: E402

MIB = 1 << 20
CONSTANT = 14 * MIB
# It almost fills a size class of the allocator, and LZF shrinks it only slightly.
LONG = random.Random(1).randbytes(21 * MIB) + bytes(3 * MIB - 1000)
TEXT = LONG[:len(LONG) // 2].hex()


def document(text):
    return [("JSON.SET", "k", "$", text)]


def array(element, count):
    return "[" + ",".join([element] * count) + "]"


VALUES = {
    "string": lambda: [("SET", "k", LONG)],
    "transaction": lambda: [("MULTI",), ("SET", "k", LONG, "EX", 9999), ("SET", "other", 1), ("EXEC",)],
    "list": lambda: [("RPUSH", "k", "a", LONG, "b")],
    "set": lambda: [("SADD", "k", "a", LONG)],
    "sorted set": lambda: [("ZADD", "k", 1, LONG, 2, "a")],
    "hash field": lambda: [("HSET", "k", LONG, "a")],
    "expiring hash": lambda: [("HSET", "k", "a", LONG), ("HEXPIRE", "k", 9999, "FIELDS", 1, "a")],
    "stream": lambda: [("XADD", "k", "*", "a", LONG)],
    "stream field": lambda: [("XADD", "k", "*", LONG, "a")],
    "bloom": lambda: [("BF.RESERVE", "k", 0.01, 18_000_000), ("BF.MADD", "k", *range(1000))],
    "json records": lambda: document('{"a":{"b":%s}}' % array('{"id":1,"text":"%s"}' % TEXT[:990], 20_000)),
    "json members": lambda: document(json.dumps(dict.fromkeys(range(400_000), 0))),
    "json booleans": lambda: document(array("false", 2_000_000)),
    "json escapes": lambda: document(json.dumps(["\1" * 3 * MIB])),
    "json string": lambda: document(f'"{TEXT}"'),
    "json name": lambda: document('{"%s":[1]}' % TEXT),
}


def peak_memory(server):
    return 1024 * int(re.search(r"VmHWM:\s*(\d+)", pathlib.Path(f"/proc/{server.pid}/status").read_text())[1])


class LoadMemory(ModuleTest):
    def check(self, names, load, **options):
        for name in names:
            with self.subTest(name):
                server = self.server(**options)
                empty = peak_memory(server)
                commands = VALUES[name]()
                with server.connect() as client:
                    for command in commands:
                        client.ask(*command)
                expected = digest(server)
                loaded = load(server)
                peak = peak_memory(loaded) - empty
                self.assertEqual(expected, digest(loaded))
                limit = 2 * loaded.ask("MEMORY", "USAGE", "k", "SAMPLES", 0) + CONSTANT
                self.assertLess(peak, limit)
                server.stop()

    def restart(self, server):
        server.terminate()
        return server.start(60)

    def test_a_compressed_rdb_file(self):
        self.check(sorted(VALUES.keys() - {"transaction", "stream field"}), self.restart, save="3600 1")

    def test_an_uncompressed_rdb_file_in_valkeys_format(self):
        self.check(["string", "expiring hash", "bloom", "json escapes"], self.restart, save="3600 1", rdbcompression="no", rdb_format="valkey")

    def test_commands_in_an_aof(self):
        self.check(["string", "transaction", "list", "stream", "stream field", "json records"], self.restart, appendonly="yes")

    def test_a_full_sync(self):
        def sync(primary):
            replica = self.server(repl_diskless_load="swapdb")
            follow(replica, primary)
            return replica
        self.check(["string", "json records"], sync)


if __name__ == "__main__":
    unittest.main()
