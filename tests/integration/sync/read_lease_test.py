#!/usr/bin/python3
"""A synchronous primary answers from its data only while it knows that it has not been replaced."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import request_bytes, wait_until  # noqa: E402
from testbed.bus_relay import BusRelay  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.sync import (OK, SyncTest, configure, has_input, pause, request, resume, wait_finding, wait_info,  # noqa: E402
                          wait_log, wait_reply)

OLD = b"$3\r\nold\r\n"
REFUSAL = b"^-CLUSTERDOWN This node cannot confirm that it is the primary"
KEYLESS = (("DBSIZE",), ("KEYS", "*"), ("SCAN", 0), ("RANDOMKEY",), ("FUNCTION", "LIST"), ("CLUSTER", "COUNTKEYSINSLOT", 9),
           ("EVAL_RO", "return redis.call('DBSIZE')", 0))


class ReadLease(SyncTest):
    def start_with_relay(self, **options):
        self.launch([None] * 4, **options)
        self.relay = BusRelay(self, self.servers[0])
        self.form(self.relay.ports)
        self.wait_in_sync()
        wait_reply(self.primary, "SET key old", OK)

    def isolate(self):
        """Cuts the primary off the bus, and returns a client whose GET waits because the lease has expired."""
        self.relay.is_open.clear()
        client = self.send("GET key")

        def is_waiting():
            if has_input(client):
                self.assertEqual(OLD, client.read_reply())
                client.send(request_bytes("GET", "key"))
            return "kSyncNoLease" in findings(self.primary)

        wait_until(is_waiting, 30, "the lease to expire")
        return client

    def test_a_replaced_primary_answers_nothing_from_its_data(self):
        self.start_with_relay(io_threads=2)
        watcher, transaction = self.send(), self.send()
        watcher.ask("WATCH", "key")
        watcher.ask("MULTI")
        transaction.ask("MULTI")
        transaction.ask("GET", "key")
        self.relay.is_open.clear()
        self.replica.ask("CLUSTER", "FAILOVER", "FORCE")
        wait_reply(self.replica, "MSET key new {key}session 1", OK)

        for client in (watcher, transaction):
            client.send(request_bytes("EXEC"))
        keyed = [transaction, *map(self.send, ("GET key", "DEL {key}session", "SETNX key 1", "LLEN key", "BLPOP {key}list 0.01",
                                               ("EVAL", "return redis.call('GET', KEYS[1])", 1, "key")))]
        clients = [watcher, *keyed, *map(self.send, KEYLESS)]
        wait_until(lambda: any(map(has_input, clients)) or
                   self.primary.info().get("sync_read_lease_waiting_clients") == str(len(clients)), 30, "the clients to wait")
        self.assertEqual([], [client.read_reply() for client in clients if has_input(client)])
        self.assertEqual(b"PONG", self.primary.ask("PING"))
        self.relay.is_open.set()
        for client in keyed:
            self.assertRegex(client.read_reply(), b"^-MOVED")
        self.assertEqual(b"*-1\r\n", watcher.read_reply())

    def test_a_wait_is_reported_and_service_resumes(self):
        self.start_with_relay()
        popper = self.send("BLPOP list 2")
        wait_info(self.primary, blocked_clients=1, sync_read_lease_waiting_clients=0)
        reader = self.isolate()
        self.assertIn(self.replica.address, wait_finding(self.primary, "kSyncNoLease")["text"])
        wait_log(self.primary, "Reads and writes are waiting")  # This takes longer than the timeout of the BLPOP.
        wait_info(self.primary, sync_read_lease="waiting", sync_read_lease_waiting_clients=1, blocked_clients=2)
        self.relay.is_open.set()
        self.assertEqual(OLD, reader.read_reply())
        self.assertEqual(b"*-1\r\n", popper.read_reply())
        wait_until(lambda: "kSyncNoLease" not in findings(self.primary), 30, "the finding to end")

    def test_a_wait_ends_with_an_error_after_the_node_timeout(self):
        self.start_with_relay()
        reader, counter = self.isolate(), self.send("DBSIZE")
        configure([self.primary], "cluster-node-timeout", 1500)
        self.assertRegex(reader.read_reply(), b"^-CLUSTERDOWN")
        self.assertRegex(counter.read_reply(), REFUSAL)
        wait_info(self.primary, sync_read_lease="refusing")
        configure([self.primary], "cluster-allow-reads-when-down", "yes")
        wait_reply(self.primary, "GET key", OLD)
        configure([self.primary], "cluster-allow-reads-when-down", "no")
        self.assertRegex(request(self.primary, "DBSIZE"), REFUSAL)
        self.relay.is_open.set()
        wait_reply(self.primary, "GET key", OLD)

    def test_a_pipeline_shares_one_wait_on_a_slow_network(self):
        self.start_with_relay()
        self.relay.delay = 0.15
        wait_info(self.primary, sync_read_lease="idle")
        before = int(self.primary.info()["sync_read_lease_waits"])
        client = self.send(*["GET key"] * 200)
        self.assertEqual(OLD * 200, client.read_exactly(len(OLD) * 200))
        self.assertEqual(OLD, client.request("GET", "key"))
        self.assertEqual(before + 2, int(self.primary.info()["sync_read_lease_waits"]))

    def test_reads_continue_with_a_frozen_replica_and_slow_commands(self):
        self.start(voters=2, min_sync_replicas=1, repl_ping_replica_period=3600, repl_timeout=7200, enable_debug_command="yes")
        wait_reply(self.primary, "SET key old", OK)
        pause(self.replica)
        writer = self.send("SET other 1")
        self.assert_held(writer)
        client = self.send()
        for _ in range(3):
            client.ask("DEBUG", "SLEEP", "0.25")
            self.assertEqual(OLD, client.request("GET", "key"))
        resume(self.replica)
        self.assertEqual(OK, writer.read_reply())

    def test_a_manual_failover_causes_no_read_errors(self):
        self.start(voters=2)
        wait_reply(self.primary, "SET key old", OK)
        client = self.send()
        self.replica.ask("CLUSTER", "FAILOVER")
        for _ in range(200_000):
            if (reply := client.request("GET", "key")) != OLD:
                break
        self.assertRegex(reply, b"^-MOVED")
        self.assertEqual(b"old", self.replica.ask("GET", "key"))

    def test_a_restarted_primary_refuses_commands_without_keys(self):
        self.start(voters=2, save="")
        wait_reply(self.primary, "SET key old", OK)
        self.kill_primary(pause_replica=True).start()
        for command in KEYLESS:
            self.assertRegex(request(self.primary, *command), REFUSAL, command)
        resume(self.replica)
        wait_reply(self.primary, "DBSIZE", b":1\r\n")


if __name__ == "__main__":
    unittest.main()
