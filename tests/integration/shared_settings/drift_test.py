#!/usr/bin/python3
"""DOCTOR, the dashboard and REBALANCE name nodes whose users, libraries or safety settings differ."""

import os
import struct
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import wait_until  # noqa: E402
from testbed.bus import PING, BusSocket, packet  # noqa: E402
from testbed.clusters import Cluster, own_id  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.metrics_port import get, open_metrics_port  # noqa: E402
from testbed.shared_settings import BUS_SECRET, library  # noqa: E402


class Drift(unittest.TestCase):
    def start(self, **options):
        """Starts two primaries with slots, and an empty one."""
        cluster = self.enterContext(Cluster(count=3, cluster_replicas=0, shutdown_timeout=0, **options))
        self.first, self.second, self.new = self.servers = cluster.servers
        self.first.ask("CLUSTER", "ADDSLOTSRANGE", 0, 8191)
        self.second.ask("CLUSTER", "ADDSLOTSRANGE", 8192, 16383)
        for server in self.second, self.new:
            server.ask("CLUSTER", "MEET", self.first.host, self.first.port)
        cluster.wait_agreed()

    def wait_finding(self, name, text):
        for server in self.servers:
            wait_until(lambda: text in findings(server).get(name, {}).get("text", ""), what=text)

    def plan(self):
        return self.first.ask_text("CLUSTER", "REBALANCE", "DRYRUN")

    def test_users_libraries_and_settings(self):
        self.start()
        self.first.ask("ACL", "SETUSER", "shop", "on", ">password", "~a", "~b", "+get", "+set")
        self.second.ask("ACL", "SETUSER", "shop", "on", ">password", "~b", "~a", "+set", "+get")
        self.new.ask("CONFIG", "SET", "appendfsync", "no")
        self.first.ask("FUNCTION", "LOAD", library("f", 1))
        self.second.ask("FUNCTION", "LOAD", "REPLACE", library("f", 2))
        self.wait_finding("kUsersDiffer", f"the ACL users differ on {self.new.address} ({own_id(self.new)[:8]}), compared with")
        self.wait_finding("kSettingsDiffer", f"appendfsync differs on {self.new.address}")
        self.wait_finding("kFunctionsDiffer", self.second.address)
        self.assertIn(f"users differ on {self.new.address}", get(open_metrics_port(self.first), "/status.json").text)

        self.second.ask("FUNCTION", "LOAD", "REPLACE", library("f", 1))
        warning = f"Warning: {self.new.address}.*ACL users, appendfsync"
        self.assertRegex(self.plan(), warning)
        self.assertRegex(self.first.ask_text("CLUSTER", "REBALANCE"), warning)

    def check_passwords(self):
        for server, password in zip(self.servers, ("right", "right", "wrong")):
            server.ask("ACL", "SETUSER", "shop", "on", f">{password}", "+cluster")
        self.wait_finding("kUsersDiffer", f"passwords of ACL users differ on {self.new.address}")
        self.assertIn("passwords of ACL users", self.plan())
        self.new.ask("ACL", "SETUSER", "shop", "resetpass", ">right")
        wait_until(lambda: "differs" not in self.plan())

    def test_passwords_are_compared_over_a_signed_bus(self):
        self.start(cluster_secret=BUS_SECRET)
        self.check_passwords()
        self.assertNotIn("cmdstat_cluster|summary", self.new.info("commandstats"))

    def test_passwords_stay_off_an_unsigned_bus(self):
        self.start(password="admin")
        self.check_passwords()
        with self.first.connect() as client:
            client.ask("AUTH", "shop", "right")
            self.assertRegex(client.request("CLUSTER", "SUMMARY", "PASSWORDS"), b"^-NOPERM")
        self.new.ask("CONFIG", "SET", "requirepass", "other")
        wait_until(lambda: "passwords" in findings(self.first).get("kUsersDiffer", {}).get("text", ""))

        # The first two nodes have the same passwords, but nothing in their heartbeats shows that.
        self.new.password = "other"
        sender = own_id(self.new)
        self.new.kill()
        first, second = (self.fingerprint(server, sender) for server in (self.first, self.second))
        self.assertEqual(first[:3], second[:3])
        self.assertNotEqual(first[3], second[3])

    def fingerprint(self, server, sender):
        """Pings the server in place of a stopped node, and returns the hashes of users, libraries, secret and passwords."""
        with BusSocket(server) as link:
            link.send(packet(PING, sender, port=self.new.port))
            reply = link.receive()
        return struct.unpack_from(">4I", reply, reply.rindex(b"\x53\x13\0\0") + 4)


if __name__ == "__main__":
    unittest.main(verbosity=2)
