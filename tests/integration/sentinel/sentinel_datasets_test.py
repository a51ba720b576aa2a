#!/usr/bin/python3
"""A Sentinel compares replication histories when it ranks replicas, and when a primary restarts from an AOF."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, reference_binary, wait_until  # noqa: E402
from testbed.mixed import is_primary  # noqa: E402
from testbed.replication import follow, wait_caught_up, wait_link_up  # noqa: E402
from testbed.sentinels import Sentinel  # noqa: E402


class Monitored(unittest.TestCase):
    def start(self, down_after, binary=None, **options):
        servers = [Server(binary, **{"repl-diskless-sync-delay": 0}, **options).start() for _ in range(3)]
        for server in servers:
            self.addCleanup(server.stop)
        self.primary, *self.replicas = servers
        for replica in self.replicas:
            follow(replica, self.primary)
        self.store("old")
        self.sentinel = Sentinel(text=f"sentinel monitor shop {self.primary.host} {self.primary.port} 1\n"
                                      f"sentinel down-after-milliseconds shop {down_after}\n").start()
        self.addCleanup(self.sentinel.stop)
        wait_until(self.knows_replicas, 20, "the Sentinel to read the INFO of both replicas")

    def knows_replicas(self):
        with self.sentinel.connect() as client:
            return client.request("SENTINEL", "REPLICAS", "shop").count(b"master-link-status\r\n$2\r\nok") == 2

    def store(self, value, replicas=None):
        self.primary.ask("SET", "key", value)
        wait_caught_up(self.primary, *(replicas or self.replicas))

    def value_after_failover(self):
        def promoted():
            with self.sentinel.connect() as client:
                address = client.request("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "shop")
            return next((replica for replica in self.replicas if b"\n%d\r" % replica.port in address), None)

        return wait_until(promoted, 20, "a failover").ask("GET", "key")


class Ranking(Monitored):
    def check_abandoned_history(self, binary):
        self.start(2000, binary)
        in_sync, diverged = self.replicas
        self.primary.ask("CONFIG", "SET", "repl-diskless-sync-delay", "100")
        diverged.ask("REPLICAOF", "NO", "ONE")
        diverged.ask("SET", "key", "x" * 100_000)
        diverged.ask("REPLICAOF", self.primary.host, str(self.primary.port))
        self.store("new", [in_sync])
        self.primary.kill()
        self.assertEqual(b"new", self.value_after_failover()[:10])

    def test_a_higher_offset_in_an_abandoned_history_loses(self):
        self.check_abandoned_history(None)

    def test_the_same_with_redis_servers(self):
        self.check_abandoned_history(reference_binary())

    def test_a_replica_that_was_killed_keeps_the_rank_of_its_aof(self):
        self.start(4000, appendonly="yes")
        ahead, behind = self.replicas
        ahead.wait_rewritten()
        behind.ask("CONFIG", "SET", "masteruser", "missing", "masterauth", "wrong")
        behind.ask("CLIENT", "KILL", "TYPE", "master")
        for value in ("newer", "newest"):
            self.store(value, [ahead])
        ahead.kill()
        self.primary.kill()
        ahead.options["replicaof"] = [self.primary.host, self.primary.port]
        ahead.start()
        self.assertEqual(b"newest", self.value_after_failover())


class RestartFromAof(Monitored):
    def setUp(self):
        self.start(60_000, appendonly="yes")
        self.primary.options["repl-diskless-sync-delay"] = 5
        self.aof, = self.primary.folder.glob("appendonlydir/*.incr.aof")
        replid = self.primary.info("replication")["master_replid"].encode()
        wait_until(lambda: replid in self.aof.read_bytes(), 10, "the first checksum record")
        # Until the Sentinel's first hello, the primary would recover from its replicas by itself.
        with self.primary.connect() as client:
            client.send(b"SUBSCRIBE __sentinel__:hello\r\n")
            self.assertIn(b"subscribe", client.read_reply())
            self.assertIn(b"shop", client.read_reply())

    def restart_with_aof_up_to(self, last_value):
        """The file then ends without a checksum record, as it does when a busy server loses power."""
        self.primary.kill()
        os.truncate(self.aof, self.aof.read_bytes().rindex(last_value) + len(last_value) + 2)
        self.primary.start()

    def expect_no_failover(self, value):
        for replica in self.replicas:
            wait_link_up(replica)
            self.assertEqual(value, replica.ask("GET", "key"))
        self.assertIn("+reboot", self.sentinel.log())
        self.assertNotIn("+sdown", self.sentinel.log())

    def test_a_shortened_aof_causes_a_failover_despite_new_writes(self):
        self.store("fsynced")
        self.store("x" * 100_000)
        self.store("new")
        self.restart_with_aof_up_to(b"fsynced")
        self.primary.ask("SET", "other", "less than was lost")
        self.assertEqual(b"new", self.value_after_failover())
        wait_until(lambda: not is_primary(self.primary), 20, "the demotion")
        self.assertNotIn("+convert-to-slave", self.sentinel.log())  # That would come 8 s later.

    def test_messages_that_the_aof_omits_cause_no_failover(self):
        for value in ("newer", "newest"):
            self.store(value)
            self.primary.ask("PUBLISH", "channel", "x" * 1000)
        wait_caught_up(self.primary, *self.replicas)
        self.primary.kill()
        self.primary.start()
        self.expect_no_failover(b"newest")

    def test_a_flushall_can_be_cut_off(self):
        self.store("precious")
        self.primary.ask("FLUSHALL")
        wait_caught_up(self.primary, *self.replicas)
        self.restart_with_aof_up_to(b"precious")
        self.expect_no_failover(b"precious")


if __name__ == "__main__":
    unittest.main(verbosity=2)
