#!/usr/bin/python3
"""Tests that a replica and the AOF match the primary when hash fields expire during writes."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from diffing.expiring_fields import assert_replica_keeps_up, fields_of  # noqa: E402
from testbed.replication import digest, follow, server_of  # noqa: E402


class ExpiringFields(unittest.TestCase):
    def test_replica_and_aof_match_the_primary(self):
        primary = self.enterContext(server_of("skein", appendonly="yes"))
        replica = self.enterContext(server_of("skein"))
        assert_replica_keeps_up(self, primary, replica, rounds=4, calls=1500, views=(fields_of, digest))
        self.assertGreater(int(primary.info("stats")["expired_subkeys"]), 100)
        expected = fields_of(primary)
        for base in (None, "yes", "no"):
            if base:
                primary.ask("CONFIG", "SET", "aof-use-rdb-preamble", base)
                primary.ask("BGREWRITEAOF")
                primary.wait_rewritten()
            primary.terminate()
            primary.start()
            self.assertEqual(expected, fields_of(primary), f"with a preamble: {base}")

    def test_subscriber_on_a_replica_receives_hdel_when_the_last_fields_expire(self):
        primary = self.enterContext(server_of("skein"))
        replica = self.enterContext(server_of("skein", notify_keyspace_events="KA"))
        follow(replica, primary)
        subscriber = self.enterContext(replica.connect())
        subscriber.ask("SUBSCRIBE", "__keyspace@0__:h")
        for count in (1, 1000, 1001):
            primary.ask("HSETEX", "h", "PX", 1, "FIELDS", count, *range(2 * count))
            events = []
            while b"del" not in events:
                events.append(subscriber.read_reply().split()[-1])
            self.assertEqual(events[-2:], [b"hdel", b"del"], count)


if __name__ == "__main__":
    unittest.main()
