#!/usr/bin/python3
"""Bloom filters: the false positive rate, limits and propagation. recorded_replies_test.py checks their replies."""

import os
import struct
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import wait_until  # noqa: E402
from testbed.modules import ModuleTest  # noqa: E402
from testbed.replication import digest, follow, syncs, wait_caught_up  # noqa: E402
from testbed.resp import texts  # noqa: E402


def header(**changes):
    """Returns the BF.LOADCHUNK header of a filter with one layer."""
    fields = dict(items=0, layers=1, flags=5, expansion=2, size=8, bits=64, layer_items=0, error=0.1, bits_per_item=4.8, hashes=4,
                  capacity=10, power=0)
    return struct.pack("<QIIIQQQddIQB", *(fields | changes).values())


class Bloom(ModuleTest):
    def test_false_positive_rate(self):
        client = self.enterContext(self.server().connect())
        items, probes = 20_000, 100_000
        for key, error, capacity in (("full", 0.01, items), ("precise", 0.001, items), ("grown", 0.01, items // 7)):
            client.ask("BF.RESERVE", key, error, capacity)
            client.request("BF.MADD", key, *range(items))
            self.assertNotIn(b":0", client.request("BF.MEXISTS", key, *range(items)))
            self.assertLessEqual(client.request("BF.MEXISTS", key, *range(-probes, 0)).count(b":1") / probes, error, key)

    def test_a_replica_with_other_defaults_gets_the_same_filters(self):
        primary, replica = self.server(bf_error_rate=0.003, bf_initial_size=7, bf_expansion_factor=3), self.server()
        follow(replica, primary)
        primary.ask("BF.ADD", "a", 1)
        primary.ask("BF.MADD", "b", *range(50))
        primary.ask("BF.RESERVE", "c", 0.1, 10)
        primary.ask("BF.INSERT", "d", "NONSCALING", "EXPANSION", 5, "ITEMS", *range(50))
        self.assertEqual([7 + 21 + 63], texts(primary.ask("BF.INFO", "b", "CAPACITY")))
        # The second layer does not fit on the primary. The replica has no limit, and must not add it either.
        primary.ask("BF.RESERVE", "e", 0.0001, 1000, "EXPANSION", 32768)
        primary.ask("CONFIG", "SET", "maxmemory", int(primary.info()["used_memory"]) + 20_000_000)
        self.assertRegex(texts(primary.ask("BF.MADD", "e", *range(1100)))[1000], "^OOM")
        wait_caught_up(primary, replica)
        self.assertEqual((digest(primary), 1), (digest(replica), syncs(primary)[0]))

    def test_input_over_a_limit_changes_nothing(self):
        server = self.server()
        server.ask("BF.RESERVE", "k", 0.01, 20_000_000)
        self.assertGreater(server.ask("MEMORY", "USAGE", "k"), 27_000_000)
        payload = server.ask("DUMP", "k")
        server.ask("UNLINK", "k")
        wait_until(lambda: server.info()["lazyfreed_objects"] == "1")
        server.ask("CONFIG", "SET", "maxmemory", int(server.info()["used_memory"]) + 10_000_000)
        self.assert_error("OOM", server, "RESTORE", "k", 0, payload)
        self.assert_error("OOM", server, "BF.RESERVE", "k", 1e-300, 2**30)
        self.assert_error("OOM", server, "BF.INSERT", "k", "CAPACITY", 2**30, "ITEMS", "a")
        self.assert_error("OOM", server, "BF.LOADCHUNK", "k", 1, header(size=2**40))
        self.assert_error("could not create", server, "BF.RESERVE", "k", 5e-324, 1)
        for name, value in (("layers", 2**32 - 1), ("flags", 1), ("size", 2**61 + 8), ("bits", 0), ("bits", 65), ("error", float("nan")),
                            ("bits_per_item", float("inf")), ("hashes", 0), ("hashes", 2**31), ("capacity", 0), ("power", 6), ("items", 1)):
            self.assert_error("bad data", server, "BF.LOADCHUNK", "k", 1, header(**{name: value}))
        self.assertEqual(0, server.ask("DBSIZE"))
        server.ask("BF.LOADCHUNK", "k", 1, header())
        empty = digest(server)
        for cursor in (-2**63, 0, 8, 10, 2**63 - 1):
            self.assert_error("within one layer", server, "BF.LOADCHUNK", "k", cursor, "8 bytes!")
        self.assertEqual(empty, digest(server))
        server.ask("BF.LOADCHUNK", "k", 9, "8 bytes!")
        self.assertNotEqual(empty, digest(server))

    def test_growth_ends_when_the_error_rate_cannot_be_halved(self):
        server = self.server()
        server.ask("BF.RESERVE", "k", 1e-300, 1, "EXPANSION", 1)
        self.assertIn("exceed its limits", texts(server.ask("BF.MADD", "k", *range(200)))[-1])
        before = digest(server)
        server.ask("DEBUG", "RELOAD")
        self.assertEqual(before, digest(server))


if __name__ == "__main__":
    unittest.main()
