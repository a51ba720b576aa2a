#!/usr/bin/python3
"""Tests Skein Sentinels with each version of Redis and Valkey, their Sentinels with Skein, and mixed deployments."""

import contextlib
import os
import sys
import time
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, server_binary, wait_until  # noqa: E402
from testbed.common_data import assert_holds, fill_server, holds_field_expiries, read_all  # noqa: E402
from testbed.families import for_each  # noqa: E402
from testbed.mixed import is_primary  # noqa: E402
from testbed.replication import follow, wait_caught_up  # noqa: E402
from testbed.resp import Closed  # noqa: E402
from testbed.sentinels import Sentinel, all_say  # noqa: E402
from testbed.waiting import patience  # noqa: E402

SKEIN = server_binary()


@for_each()
class SentinelCompatibility:
    def start(self, servers, sentinels):
        self.expiries = holds_field_expiries(self.release)
        ours = {"rdb_format": self.release.family} | ({"oldest_peer": "6.2"} if self.release.version < (7, 0) else {})
        self.servers = [self.enterContext(Server(binary, repl_diskless_sync_delay=0, **(ours if binary == SKEIN else {})))
                        for binary in servers]
        primary, replica = self.servers
        fill_server(primary, "first", self.expiries)
        follow(replica, primary)
        wait_caught_up(primary, replica)
        text = (f"sentinel monitor shop {primary.host} {primary.port} 2\nsentinel down-after-milliseconds shop 2000\n"
                "sentinel failover-timeout shop 6000\n")
        self.sentinels = [self.enterContext(Sentinel(binary, text)) for binary in sentinels]
        self.wait_for_discovery()

    def wait_for_discovery(self):
        wait_until(lambda: all_say(self.sentinels, num_slaves="1", num_other_sentinels="2", flags="master"), 40,
                   "the Sentinels to know each other and the replica")

    def begins_failover(self):
        with self.sentinels[0].connect() as client:
            return client.request("SENTINEL", "FAILOVER", "shop") == b"+OK\r\n"

    def crash_primary(self):
        """Kills the primary, and checks that the replica is promoted with all data and that the old primary rejoins as its replica."""
        primary, candidate = sorted(self.servers, key=is_primary, reverse=True)
        fill_server(primary, f"at{primary.port}", self.expiries)
        wanted = read_all(primary, self.expiries)
        wait_caught_up(primary, candidate)
        wait_until(lambda: all(b"ok" in [word for _, word in sentinel.ask("SENTINEL", "REPLICAS", "shop")[0][1]]
                               for sentinel in self.sentinels), 30, "the Sentinels to see the replica's link up")
        primary.kill()
        wait_until(lambda: all_say(self.sentinels, port=str(candidate.port)), 60, "the failover")
        assert_holds(candidate, wanted, self.expiries)
        primary.start()
        wait_until(lambda: not is_primary(primary), 60, "the old primary to become a replica")
        wait_caught_up(candidate, primary)
        assert_holds(primary, wanted, self.expiries)
        self.wait_for_discovery()

    def test_skein_sentinels_fail_over_redis_or_valkey(self):
        self.start([self.release.binary] * 2, [SKEIN] * 3)
        self.crash_primary()

    def test_manual_failover_by_skein_sentinels_loses_no_write_in_either_direction(self):
        self.start([self.release.binary, SKEIN], [SKEIN] * 3)
        for primary, candidate in (self.servers, reversed(self.servers)):
            with primary.connect() as writer:
                acknowledged = writer.request("INCR", "writes")
                wait_until(self.begins_failover, 40, "a Sentinel to start the failover")
                deadline = time.monotonic() + patience(30)
                with contextlib.suppress(Closed, ConnectionError):
                    while (reply := writer.request("INCR", "writes")).startswith(b":"):
                        acknowledged = reply
                        self.assertLess(time.monotonic(), deadline, "the old primary still accepts writes")
            wait_until(lambda candidate=candidate: all_say(self.sentinels, port=str(candidate.port)), 60, "the failover")
            self.assertEqual(int(acknowledged[1:]), int(candidate.ask("GET", "writes")))
            wait_caught_up(candidate, primary)
            self.wait_for_discovery()

    def test_redis_or_valkey_sentinels_fail_over_skein(self):
        self.start([SKEIN] * 2, [self.release.binary] * 3)
        self.crash_primary()

    def test_mixed_sentinels_fail_over_and_load_each_others_config_files(self):
        theirs = self.release.binary
        self.start([theirs, SKEIN], [theirs, theirs, SKEIN])
        self.crash_primary()
        for sentinel, binary in zip(self.sentinels, (SKEIN, SKEIN, theirs)):
            before = sentinel.ask("SENTINEL", "MYID"), sentinel.primary(), sentinel.facts()["config-epoch"]
            sentinel.terminate()
            sentinel.binary = binary
            sentinel.start()
            self.assertEqual(before, (sentinel.ask("SENTINEL", "MYID"), sentinel.primary(), sentinel.facts()["config-epoch"]))
            self.wait_for_discovery()
        self.crash_primary()


if __name__ == "__main__":
    unittest.main()
