#!/usr/bin/python3
"""CLUSTERSCAN, CLUSTER SLOT-STATS and HOTKEYS SLOTS in a cluster of real servers."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import request_bytes, wait_until  # noqa: E402
from testbed.clusters import own_id  # noqa: E402
from testbed.migration import MigrationTest, Router, fill, named  # noqa: E402
from testbed.mixed import is_primary  # noqa: E402
from testbed.replication import wait_caught_up  # noqa: E402
from testbed.resp import parse_reply, texts  # noqa: E402
from testbed.slots import tag_of_slot  # noqa: E402
from testbed.sync import request  # noqa: E402

BIG_SLOT = 100  # A scan of this slot takes many calls.


def key_of(slot, number):
    return f"{{{tag_of_slot(slot)}}}:{number}"


class Scanning(MigrationTest):
    def start_with_keys(self, replicas):
        self.start(replicas, cluster_slot_stats_enabled="yes")
        self.keys = set()
        first, second, third = self.primaries
        for primary, slots, count in ((first, [0, 7, 5460], 20), (first, [BIG_SLOT], 1000), (second, range(5461, 5561), 20),
                                      (third, [12000, 16383], 20)):
            fill(primary, count, slots)
            self.keys |= {key_of(slot, number) for slot in slots for number in range(1, count + 1)}

    def scan(self, *options, cursor="0", stop_after=None):
        """Returns the last cursor and the keys. Stops at the end, or when it has `stop_after` keys."""
        found = []
        with Router(self.cluster.alive()) as client:
            for _ in range(20_000):
                cursor, keys = texts(client.ask("CLUSTERSCAN", cursor, *options))
                found += keys
                if cursor == "0" or (stop_after and len(found) >= stop_after):
                    return cursor, found
        raise AssertionError(f"the scan does not end: {cursor}")

    def scan_into_big_slot(self):
        cursor, found = self.scan(stop_after=300)
        self.assertTrue(request(self.target, "CLUSTERSCAN", cursor).startswith(b"-MOVED %d " % BIG_SLOT))
        return cursor, found

    def assert_scan(self, expected, *options):
        with self.subTest(options=options):
            self.assertEqual(sorted(expected), sorted(self.scan(*options)[1]))

    def slot_stats(self, server, *words):
        return {slot: named(metrics) for slot, metrics in texts(server.ask("CLUSTER", "SLOT-STATS", *words))}

    def test_options_and_statistics(self):
        self.start_with_keys(replicas=0)
        for check in (self.check_options, self.check_bad_arguments, self.check_slot_stats, self.check_hot_keys):
            with self.subTest(check.__name__):
                check()

    def check_options(self):
        for options in ((), ("COUNT", 1), ("COUNT", 1_000_000)):
            self.assert_scan(self.keys, *options)
        self.assert_scan({key for key in self.keys if key.endswith(":7")}, "MATCH", "*:7")
        self.assert_scan({key for key in self.keys if key.endswith(":4")}, "TYPE", "stream")
        last_slot = {key_of(16383, number) for number in range(1, 21)}
        self.assert_scan(last_slot, "SLOT", 16383)
        self.assert_scan(last_slot, "MATCH", key_of(16383, "*"))
        self.assert_scan([key_of(7, 20)], "SLOT", 7, "TYPE", "list", "COUNT", 3)
        self.assert_scan([], "SLOT", 8)

    def check_bad_arguments(self):
        for cursor in ("", "x", "-1", "17", "0-{06S}-", "0-{06S}-x", "0-{06S}--1", "0-{06S}-1-2", f"0-{{06S}}-{2**64}"):
            replies = {request(server, "CLUSTERSCAN", cursor) for server in self.servers}
            self.assertEqual({b"-ERR Invalid cursor\r\n"}, {reply for reply in replies if not reply.startswith(b"-MOVED")}, cursor)
        for words in ("0 SLOT 16384", "0 COUNT 0", "0 TYPE nothing", "0 MATCH", "0-{06S}-0 SLOT 1"):
            self.assertRegex(request(self.source, "CLUSTERSCAN", *words.split()), b"^-ERR", words)
        # The position in a cursor of another process is ignored.
        self.assertEqual(self.keys, set(self.scan(cursor=f"1-{{06S}}-{2**64 - 1}")[1]))

    def check_slot_stats(self):
        self.assertEqual([5460], list(self.slot_stats(self.source, "SLOTSRANGE", 5460, 6000)))
        largest = self.slot_stats(self.source, "ORDERBY", "key-count", "LIMIT", 2)
        self.assertEqual([(BIG_SLOT, 1000), (0, 20)], [(slot, row["key-count"]) for slot, row in largest.items()])
        self.source.ask("CONFIG", "RESETSTAT")
        command = ("GET", key_of(7, 5))
        with self.source.connect() as client:
            sent = sum(len(client.request(*command)) for _ in range(200))
        busiest = self.slot_stats(self.source, "ORDERBY", "cpu-usec", "LIMIT", 1)[7]
        self.assertEqual((200 * len(request_bytes(*command)), sent), (busiest["network-bytes-in"], busiest["network-bytes-out"]))
        self.source.ask("CONFIG", "SET", "cluster-slot-stats-enabled", "no")
        self.assertEqual({7: {"key-count": 20}}, self.slot_stats(self.source, "SLOTSRANGE", 7, 7))
        self.assertRegex(request(self.source, "CLUSTER", "SLOT-STATS", "ORDERBY", "cpu-usec"), b"^-ERR Unrecognized")

    def check_hot_keys(self):
        start = ("HOTKEYS", "START", "METRICS", 1, "NET", "SLOTS", 1, 7)
        self.assertRegex(request(self.target, *start), b"^-ERR slot 7 not handled")
        self.source.ask(*start)
        for slot in (0, 7):
            self.source.ask("GET", key_of(slot, 5))
        self.assertEqual([key_of(7, 5)], named(texts(self.source.ask("HOTKEYS", "GET"))[0])["by-net-bytes"][::2])

    def test_a_scan_continues_after_a_migration_and_a_failover(self):
        self.start_with_keys(replicas=1)
        replica = self.replica_of[self.source]
        wait_caught_up(self.source, replica)
        cursor, before = self.scan_into_big_slot()

        self.migrate(BIG_SLOT, BIG_SLOT)
        self.cluster.wait_agreed()
        self.assertEqual(sorted(self.keys), sorted(self.scan()[1]))
        self.assertEqual(self.keys, set(before + self.scan(cursor=cursor)[1]))
        self.assertEqual({}, self.slot_stats(self.source, "SLOTSRANGE", BIG_SLOT, BIG_SLOT))
        self.assertEqual(1000, self.slot_stats(self.target, "SLOTSRANGE", BIG_SLOT, BIG_SLOT)[BIG_SLOT]["key-count"])

        cursor, before = self.scan(stop_after=300)
        replica = self.replica_of[self.target]
        wait_caught_up(self.target, replica)
        self.target.terminate()
        wait_until(lambda: is_primary(replica), 30, "the replica to take over")
        self.cluster.wait_agreed()
        self.assertEqual(self.keys, set(before + self.scan(cursor=cursor)[1]))

    def test_a_scan_finds_the_keys_of_a_slot_that_moves_key_by_key(self):
        self.start_with_keys(replicas=1)
        replica = self.replica_of[self.source]
        clients = {server.address: self.enterContext(server.connect()) for server in self.servers}
        clients[replica.address].ask("READONLY")

        def move_keys(count):
            if keys := texts(self.source.ask("CLUSTER", "GETKEYSINSLOT", BIG_SLOT, count)):
                self.source.ask("MIGRATE", self.target.host, self.target.port, "", 0, 60_000, "KEYS", *keys)

        def scan(first_node, *options, after_step=lambda cursor: None):
            cursor, found, client = "0", set(), clients[first_node.address]
            for _ in range(2000):
                kind, reply = parse_reply(client.request("CLUSTERSCAN", cursor, "COUNT", 50, *options))
                if kind == "-":
                    redirection, _, address = reply.decode().split()
                    client = clients[address]
                    if redirection == "ASK":
                        client.ask("ASKING")
                    continue
                cursor, keys = texts(reply)
                found.update(keys)
                if cursor == "0":
                    return found
                after_step(cursor)
                client = clients[first_node.address]
            raise AssertionError(f"the scan does not end: {cursor}")

        def finish_during_the_targets_part(cursor):
            if "." in cursor:
                move_keys(1000)
                for server in (self.target, self.source):
                    server.ask("CLUSTER", "SETSLOT", BIG_SLOT, "NODE", own_id(self.target))

        self.target.ask("CLUSTER", "SETSLOT", BIG_SLOT, "IMPORTING", own_id(self.source))
        self.source.ask("CLUSTER", "SETSLOT", BIG_SLOT, "MIGRATING", own_id(self.target))
        move_keys(300)
        self.assertEqual(self.keys, scan(self.source))
        self.assertEqual(1000, len(scan(self.source, "SLOT", BIG_SLOT, after_step=lambda _: move_keys(10))))
        wait_caught_up(self.source, replica)
        self.assertEqual(self.keys, scan(replica))
        clients[self.target.address].ask("ASKING")
        self.assertRegex(clients[self.target.address].request("CLUSTERSCAN", f"0-{{{tag_of_slot(BIG_SLOT)}}}-0"), b"^-TRYAGAIN")
        self.assertEqual(self.keys, scan(self.source, after_step=finish_during_the_targets_part))


if __name__ == "__main__":
    unittest.main()
