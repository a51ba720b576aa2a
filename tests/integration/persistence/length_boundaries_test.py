#!/usr/bin/python3
"""Length boundaries of all encodings, to and from redis-server 7.0. The tests in families/ repeat this with other versions."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed.boundaries import AMBIGUOUS, BoundaryTests  # noqa: E402
from testbed.psync import BareReplica  # noqa: E402
from testbed.replication import server_of  # noqa: E402


class Boundaries(BoundaryTests, unittest.TestCase):
    rdb_format = "redis"

    def peer(self, **options):
        return server_of("redis", sanitize_dump_payload="yes", **options)

    def test_each_replica_gets_the_backlen_that_it_reads(self):
        skein = self.enterContext(server_of("skein", rdbcompression="no"))
        skein.ask("XADD", "stream", "1-1", "f", AMBIGUOUS)
        padded, minimal = b"\0\xff", b"\x7f\xff"
        for setting, options, expected in (
                ("redis", [], padded), ("redis-8.8", [], minimal), ("redis-8.8", [("capa", "skein")], padded),
                ("valkey-9.1", [("version", "9.0.3")], padded), ("redis", [("version", "8.1.1")], padded),
                ("redis", [("version", "9.1.0")], minimal), ("redis", [("version", "10.0.0")], minimal)):
            skein.ask("CONFIG", "SET", "rdb-format", setting)
            with BareReplica(skein, options=options) as replica:
                self.assertEqual(replica.snapshot.split(AMBIGUOUS)[1][:2], expected, (setting, options))

    def test_only_streams_are_written_with_an_ambiguous_backlen(self):
        skein = self.enterContext(server_of("skein", rdbcompression="no", hash_max_listpack_value=20000, zset_max_listpack_value=20000))
        for command, *arguments in (("RPUSH", "a"), ("HSET", "f"), ("ZADD", 1)):
            skein.ask(command, command, *arguments, AMBIGUOUS)
            self.assertTrue(b"\x7f\xfa" + AMBIGUOUS in skein.ask("DUMP", command), f"{command}: not a plain RDB string")

    def test_a_stream_whose_commands_exceed_maxmemory_is_refused(self):
        skein = self.enterContext(server_of("skein", stream_node_max_bytes=0, stream_node_max_entries=0))
        skein.ask("EVAL", "for i = 1, 3000 do redis.call('XADD', 's', i, ARGV[1], 1) end", 0, AMBIGUOUS)
        restore = ("RESTORE", "copy", 0, skein.ask("DUMP", "s"))
        with BareReplica(skein), skein.connect() as client:
            client.ask("CONFIG", "SET", "maxmemory", "30mb")
            self.assertIn(b"-OOM", client.request(*restore))
            client.ask("CONFIG", "SET", "maxmemory", 0)
            client.ask(*restore)

    def test_a_stream_node_ends_at_1_gib_without_a_configured_limit(self):
        skein = self.enterContext(server_of("skein", stream_node_max_bytes=0, stream_node_max_entries=0, save=""))
        # The first and last entries are small, because XINFO STREAM returns them.
        for size in (1, 350 << 20, 350 << 20, 350 << 20, 1):
            skein.ask("XADD", "s", "*", "f", bytes(size))
        self.assertEqual(skein.ask("XINFO", "STREAM", "s")[2:4], [("$", b"radix-tree-keys"), (":", 2)])


if __name__ == "__main__":
    unittest.main()
