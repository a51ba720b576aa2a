#!/usr/bin/python3
"""A site with the primary and most Sentinels fails, an operator promotes the remaining replica, and the site comes back.

Writes made during the outage must survive, on both Skein and Redis servers. If both primaries accepted writes, the operator decides.
"""

import os
import signal
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from sentinel_test import OURS, STOCK, Watched  # noqa: E402
from testbed import deep, wait_until  # noqa: E402
from testbed.resp import parse_reply  # noqa: E402

WRITES = 20


class ManualPromotion(Watched, unittest.TestCase):
    sentinels_of = [OURS] * 3

    def setUp(self):
        super().setUp()
        wait_until(lambda: self.all_say(num_slaves="2", num_other_sentinels="2"), 30, "the Sentinels to discover all instances")
        self.promoted = self.replicas[1]
        self.site = [self.primary, self.replicas[0], *self.sentinels[:2]]
        self.primary.ask("SET", "old", "1")
        self.assertEqual(2, self.primary.ask("WAIT", "2", "5000"))

    def lose_site(self):
        for process in self.site:
            process.kill()
        wait_until(lambda: "s_down" in self.sentinels[2].facts()["flags"], 20, "the primary to be down")
        self.promoted.ask("REPLICAOF", "NO", "ONE")
        for number in range(WRITES):
            self.assertEqual(b"OK", self.promoted.ask("SET", f"new{number}", number))

    def restart_site(self):
        for process in self.site:
            process.start()

    def count_new_keys(self, server):
        return self.again(lambda: server.ask("EXISTS", *(f"new{number}" for number in range(WRITES))))

    def wait_for_replica(self, replica, primary):
        wait_until(lambda: self.all_say(port=str(primary.port)), 60, "the Sentinels to agree on the primary")
        wait_until(lambda: self.replication(replica).get("master_port") == str(primary.port) and self.link(replica) == "up",
                   60, "the replica to sync with the primary")

    def test_writes_to_the_promoted_replica_survive(self):
        self.primary.ask("SAVE")
        self.lose_site()
        self.restart_site()
        self.wait_for_replica(self.primary, self.promoted)
        self.assertEqual([WRITES] * 2, [self.count_new_keys(server) for server in (self.promoted, self.primary)])

    def test_empty_old_primary_syncs_from_the_promoted_replica(self):
        self.lose_site()
        self.restart_site()
        self.wait_for_replica(self.primary, self.promoted)
        self.assertEqual(b"1", self.again(lambda: self.primary.ask("GET", "old")))

    def test_writes_survive_if_the_old_primary_stays_down(self):
        self.replicas[0].ask("SAVE")
        self.lose_site()
        for process in self.site[1:]:
            process.start()
        self.wait_for_replica(self.replicas[0], self.promoted)
        self.assertEqual([WRITES] * 2, [self.count_new_keys(server) for server in self.replicas])

    def promoted_replica_status(self, sentinel):
        with sentinel.connect() as client:
            _, replicas = parse_reply(client.request("SENTINEL", "REPLICAS", "shop"))
        for _, parts in replicas:
            words = [payload.decode() for _, payload in parts]
            facts = dict(zip(words[::2], words[1::2]))
            if facts["port"] == str(self.promoted.port):
                return facts
        return {}

    def ms_seen_as_primary(self, sentinel):
        """Returns for how many milliseconds the Sentinel has seen the promoted replica report the primary role."""
        facts = self.promoted_replica_status(sentinel)
        return int(facts["role-reported-time"]) if facts.get("role-reported") == "master" else 0

    def test_failover_continues_if_the_primary_hangs_during_the_handover(self):
        """The Sentinel must replace the primary in this attempt, because it could restart without its data before the next one."""
        for sentinel in self.sentinels[:2]:
            sentinel.kill()
        with self.sentinels[2].connect() as client:
            # With these settings, the handover times out before the primary is marked as down.
            for setting in (["failover-timeout", "12000"], ["down-after-milliseconds", "7000"]):
                self.assertEqual(b"+OK\r\n", client.request("SENTINEL", "SET", "shop", *setting))
            self.primary.signal(signal.SIGSTOP)
            self.assertEqual(b"+OK\r\n", client.request("SENTINEL", "FAILOVER", "shop"))
        wait_until(lambda: "master" in [self.replication(replica)["role"] for replica in self.replicas], 30, "the promotion")
        self.primary.kill()

    def test_manual_failover_does_not_wait_for_votes(self):
        """The last Sentinel accepts SENTINEL FAILOVER while it is in an election that it cannot win."""
        for process in self.site:
            process.kill()
        left = self.sentinels[-1]
        self.assertEqual(b"OK", left.ask("SENTINEL", "SET", "shop", "quorum", "1"))
        wait_until(lambda: "+try-failover" in left.log(), 30, "the sentinel's own attempt")
        # Once the primary is down, only a replica with a recent INFO reply can be promoted, so wait for that reply.
        wait_until(lambda: self.promoted_replica_status(left)["master-link-status"] == "err", 30, "a new INFO from the replica")
        with left.connect() as client:
            self.assertEqual(b"+OK\r\n", client.request("SENTINEL", "FAILOVER", "shop"))
        wait_until(lambda: self.replication(self.promoted)["role"] == "master", 5, "the promotion")

    def test_operator_decides_if_both_primaries_accepted_writes(self):
        self.primary.ask("SAVE")
        self.lose_site()
        self.primary.start()
        self.primary.ask("SET", "other", "1")
        for process in self.site[1:]:
            process.start()
        wait_until(lambda: all(b"kTwoPrimaries" in sentinel.ask("SENTINEL", "DOCTOR") for sentinel in self.sentinels), 30, "findings")
        # A Sentinel waits 8 seconds before it reconfigures a replica that reports the primary role.
        wait_until(lambda: all(self.ms_seen_as_primary(sentinel) > 12000 for sentinel in self.sentinels), 40, "the grace period to pass")
        self.assertEqual(["master"] * 2, [self.replication(server)["role"] for server in (self.primary, self.promoted)])
        self.assertTrue(self.all_say(port=str(self.primary.port)))
        self.assertEqual((1, WRITES), (self.primary.ask("EXISTS", "other"), self.count_new_keys(self.promoted)))
        self.primary.ask("REPLICAOF", "127.0.0.1", self.promoted.port)
        self.wait_for_replica(self.primary, self.promoted)
        wait_until(lambda: not any(b"kTwoPrimaries" in sentinel.ask("SENTINEL", "DOCTOR") for sentinel in self.sentinels), 30,
                   "the finding to clear")


@deep
class ManualPromotionWithRedisServers(ManualPromotion):
    servers = STOCK


if __name__ == "__main__":
    unittest.main()
