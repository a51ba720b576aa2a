#!/usr/bin/python3
"""A site is lost with the primary and most Sentinels, a person promotes the replica that is left, and the site comes back.

What clients have written meanwhile stays, whatever the servers are. Where both have been written to a person decides.
"""

import os
import signal
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from sentinel_test import OURS, STOCK, Watched  # noqa: E402
from testbed import wait_until  # noqa: E402
from testbed.resp import parse_reply  # noqa: E402

WRITES = 20


class PromotedByHand(Watched, unittest.TestCase):
    sentinels_of = [OURS] * 3

    def setUp(self):
        super().setUp()
        wait_until(lambda: self.all_say(num_slaves="2", num_other_sentinels="2"), 30, "the sentinels to know everybody")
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

    def return_site(self):
        for process in self.site:
            process.start()

    def writes(self, server):
        return self.again(lambda: server.ask("EXISTS", *(f"new{number}" for number in range(WRITES))))

    def wait_for_replica(self, replica, primary):
        wait_until(lambda: self.all_say(port=str(primary.port)), 60, "the sentinels to name one")
        wait_until(lambda: self.replication(replica).get("master_port") == str(primary.port) and self.link(replica) == "up",
                   60, "the other one to follow it")

    def test_its_writes_stay(self):
        self.primary.ask("SAVE")
        self.lose_site()
        self.return_site()
        self.wait_for_replica(self.primary, self.promoted)
        self.assertEqual([WRITES] * 2, [self.writes(server) for server in (self.promoted, self.primary)])

    def test_its_data_replace_the_void(self):
        self.lose_site()
        self.return_site()
        self.wait_for_replica(self.primary, self.promoted)
        self.assertEqual(b"1", self.again(lambda: self.primary.ask("GET", "old")))

    def test_its_writes_stay_without_the_primary(self):
        self.replicas[0].ask("SAVE")
        self.lose_site()
        for process in self.site[1:]:
            process.start()
        self.wait_for_replica(self.replicas[0], self.promoted)
        self.assertEqual([WRITES] * 2, [self.writes(server) for server in self.replicas])

    def facts_of_promoted(self, sentinel):
        with sentinel.connect() as client:
            _, replicas = parse_reply(client.request("SENTINEL", "REPLICAS", "shop"))
        for _, parts in replicas:
            words = [payload.decode() for _, payload in parts]
            facts = dict(zip(words[::2], words[1::2]))
            if facts["port"] == str(self.promoted.port):
                return facts
        return {}

    def seen_for(self, sentinel):
        """How long it has known the promoted one as a primary, in milliseconds."""
        facts = self.facts_of_promoted(sentinel)
        return int(facts["role-reported-time"]) if facts.get("role-reported") == "master" else 0

    def test_a_primary_that_dies_while_it_is_to_hand_over(self):
        """It is replaced, and not left in its place until another attempt: it might come back without its data."""
        for sentinel in self.sentinels[:2]:
            sentinel.kill()
        with self.sentinels[2].connect() as client:
            # It is found to be down after the time it has for handing over.
            for setting in (["failover-timeout", "12000"], ["down-after-milliseconds", "7000"]):
                self.assertEqual(b"+OK\r\n", client.request("SENTINEL", "SET", "shop", *setting))
            self.primary.signal(signal.SIGSTOP)
            self.assertEqual(b"+OK\r\n", client.request("SENTINEL", "FAILOVER", "shop"))
        wait_until(lambda: "master" in [self.replication(replica)["role"] for replica in self.replicas], 30, "the promotion")
        self.primary.kill()

    def test_a_failover_on_request_does_not_wait_for_votes(self):
        """One Sentinel is left and asks for votes in vain: whoever tells it to fail over is not sent away."""
        for process in self.site:
            process.kill()
        left = self.sentinels[-1]
        self.assertEqual(b"OK", left.ask("SENTINEL", "SET", "shop", "quorum", "1"))
        wait_until(lambda: "+try-failover" in left.log(), 30, "the sentinel's own attempt")
        # Once the primary is down only a replica with a recent INFO is promoted, and that takes a moment to come.
        wait_until(lambda: self.facts_of_promoted(left)["master-link-status"] == "err", 30, "the replica's word")
        with left.connect() as client:
            self.assertEqual(b"+OK\r\n", client.request("SENTINEL", "FAILOVER", "shop"))
        wait_until(lambda: self.replication(self.promoted)["role"] == "master", 5, "the promotion")

    def test_a_person_decides_where_both_were_written_to(self):
        self.primary.ask("SAVE")
        self.lose_site()
        self.primary.start()
        self.primary.ask("SET", "other", "1")
        for process in self.site[1:]:
            process.start()
        wait_until(lambda: all(b"kTwoPrimaries" in sentinel.ask("SENTINEL", "DOCTOR") for sentinel in self.sentinels), 30, "findings")
        # A Sentinel leaves a server in peace for 8 s that says it is a primary.
        wait_until(lambda: all(self.seen_for(sentinel) > 12000 for sentinel in self.sentinels), 40, "time")
        self.assertEqual(["master"] * 2, [self.replication(server)["role"] for server in (self.primary, self.promoted)])
        self.assertTrue(self.all_say(port=str(self.primary.port)))
        self.assertEqual((1, WRITES), (self.primary.ask("EXISTS", "other"), self.writes(self.promoted)))
        self.primary.ask("REPLICAOF", "127.0.0.1", self.promoted.port)
        self.wait_for_replica(self.primary, self.promoted)
        wait_until(lambda: not any(b"kTwoPrimaries" in sentinel.ask("SENTINEL", "DOCTOR") for sentinel in self.sentinels), 30, "peace")


class PromotedByHandOverRedis(PromotedByHand):
    servers = STOCK


if __name__ == "__main__":
    unittest.main()
