#!/usr/bin/python3
"""SHUTDOWN SAFE and FAILOVER, as commands and as values of shutdown-on-sigterm and shutdown-on-sigint."""

import os
import signal
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, request_bytes, wait_until  # noqa: E402
from testbed.clusters import info, own_id  # noqa: E402
from testbed.migration import MigrationTest, own_slots  # noqa: E402
from testbed.mixed import is_primary  # noqa: E402
from testbed.replication import wait_caught_up  # noqa: E402
from testbed.slots import tag_of_slot  # noqa: E402
from testbed.sync import OK, pause, request, resume  # noqa: E402

REFUSED = rb"^-ERR Errors trying to SHUTDOWN\. Check logs\. SAFE was requested, and this primary still owns slots"
REASON = "Refusing a SAFE shutdown"


def shut_down(server, *options):
    """Returns the exit code."""
    with server.connect() as client:
        client.send(request_bytes("SHUTDOWN", *options))
        assert (reply := client.read_until_closed()) == b"", reply
    return server.wait()


def send_signal(server, number):
    server.signal(number)
    return server.wait()


class WithReplicas(MigrationTest):
    def start_without_handover(self, **options):
        self.start(cluster_handover_on_shutdown="no", cluster_node_timeout=600_000, **options)

    def assert_serves(self, primary):
        self.assertEqual(OK, request(primary, "SET", tag_of_slot(own_slots(primary)[0]), "v"))

    def assert_hands_over(self, primary, stop):
        replica, key = self.replica_of[primary], tag_of_slot(own_slots(primary)[0])
        primary.ask("SET", key, "last")
        self.assertEqual(0, stop(primary))
        self.assertTrue(is_primary(replica), primary.log()[-1500:])
        self.assertEqual(b"last", replica.ask("GET", key))
        primary.start()
        self.cluster.settle()

    def test_failover_promotes_the_replica(self):
        # Only the FAILOVER option may promote a replica here. A synchronous one would also replace a stopped primary.
        self.start_without_handover(sync_replication="no")
        first, second, third = self.primaries
        self.assertRegex(request(first, "SHUTDOWN", "SAFE"), REFUSED)
        self.assert_hands_over(first, lambda server: shut_down(server, "SAFE", "FAILOVER"))
        second.ask("CONFIG", "SET", "shutdown-on-sigterm", "failover")
        self.assert_hands_over(second, lambda server: send_signal(server, signal.SIGTERM))
        third.ask("CONFIG", "SET", "shutdown-on-sigint", "now force failover")
        self.assert_hands_over(third, lambda server: send_signal(server, signal.SIGINT))
        # With the default handover on shutdown, SAFE alone is enough.
        self.replica_of[self.replica_of[third]] = third
        self.replica_of[third].ask("CONFIG", "SET", "cluster-handover-on-shutdown", "yes")
        self.assert_hands_over(self.replica_of[third], lambda server: shut_down(server, "SAFE"))
        # SAFE does not restrict a replica, and a primary without FAILOVER keeps its slots.
        self.assertEqual(0, shut_down(first, "SAFE"))
        self.assertEqual(0, shut_down(self.replica_of[second]))
        self.assertFalse(is_primary(second))

    def test_safe_is_refused_when_the_replica_cannot_take_over(self):
        self.start_without_handover()
        first, second, _ = self.primaries
        for primary, stop in ((first, Server.kill), (second, pause)):
            replica = self.replica_of[primary]
            primary.ask("CONFIG", "SET", "shutdown-timeout", 1)
            stop(replica)
            self.assert_serves(primary)
            self.assertRegex(request(primary, "SHUTDOWN", "SAFE", "FAILOVER"), REFUSED)
            self.assertIn(REASON, primary.log())
            self.assert_serves(primary)
        self.assertEqual(0, shut_down(first, "FAILOVER"))
        resume(self.replica_of[second])
        wait_caught_up(second, self.replica_of[second])


class WithoutReplicas(unittest.TestCase):
    def test_safe_refuses_signals_until_it_is_forced(self):
        with Server(cluster_enabled="yes", shutdown_on_sigterm=["safe", "failover"], shutdown_on_sigint="safe") as server:
            self.assertEqual(0, shut_down(server, "SAFE"))  # It has no slots yet.
            server.start().ask("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
            wait_until(lambda: info(server)["cluster_state"] == "ok")
            self.assertRegex(request(server, "SHUTDOWN", "SAFE"), REFUSED + b". No replica can take over")
            self.assertIn(b"a SAFE shutdown was refused", request(server, "CLUSTER", "DOCTOR"))
            for count, number in enumerate((signal.SIGTERM, signal.SIGINT, signal.SIGTERM), 2):
                server.signal(number)
                wait_until(lambda count=count: server.log().count(REASON) == count, 15, "the refusal in the log")
                self.assertEqual(OK, request(server, "SET", "k", "v"))
            self.assertEqual(0, shut_down(server, "SAFE", "FORCE"))

    def test_outside_cluster_mode(self):
        with Server(shutdown_on_sigterm=["safe", "failover"]) as server:
            self.assertRegex(request(server, "SHUTDOWN", "FAILOVER"), b"^-ERR .* only supported in cluster mode")
            self.assertEqual(b"-ERR syntax error\r\n", request(server, "SHUTDOWN", "SAFE", "ABORT"))
            self.assertEqual(0, shut_down(server, "SAFE"))
            self.assertEqual(0, send_signal(server.start(), signal.SIGTERM))

    def test_the_lines_that_valkeys_operator_writes(self):
        server = Server(cluster_enabled="yes")
        self.addCleanup(server.stop)
        file = server.folder / "valkey.conf"
        file.write_text("shutdown-on-sigterm failover\nuser operator on >secret -@all +cluster|myshardid\n")
        server.arguments = [file]
        for _ in range(2):
            with server.start().connect() as client:
                client.ask("CONFIG", "REWRITE")
                client.ask("AUTH", "operator", "secret")
                self.assertEqual(own_id(server), client.ask_text("CLUSTER", "MYSHARDID"))
                self.assertRegex(client.request("CLUSTER", "NODES"), b"^-NOPERM")
            self.assertEqual(0, server.terminate())
        self.assertIn("shutdown-on-sigterm failover\n", file.read_text())


if __name__ == "__main__":
    unittest.main()
