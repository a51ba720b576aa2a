#!/usr/bin/python3
"""One host of a synchronous cluster is faulty. The tests run in a network namespace of their own."""

import os
import re
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed.namespaces import dropped_packets, run_on_hosts, unanswered_connects  # noqa: E402
from testbed.sync import OK, SyncTest, pause, request, resume, wait_finding, wait_info, wait_log, wait_reply  # noqa: E402


class FaultyHost(SyncTest):
    def test_a_primary_whose_address_vanishes_is_replaced_before_the_node_timeout(self):
        self.start(voters=2)
        self.primary.ask("CONFIG", "SET", "min-sync-replicas", 1)
        self.wait_in_sync()
        self.primary.ask("SET", "key", 1)
        with unanswered_connects(self.primary):
            self.primary.kill()
            wait_reply(self.replica, "INCR key", b":2")

    def test_a_primary_that_heard_no_other_node_gives_its_replica_more_time(self):
        self.start(voters=2, repl_ping_replica_period=1)  # The replica lags as soon as it misses a PING.
        pause(*self.voters, self.replica)
        wait_finding(self.primary, "kSyncNoQuorum")
        resume(*self.voters)
        wait_log(self.primary, "this node may have been partitioned")
        resume(self.replica)
        wait_reply(self.primary, "SET key 2", OK)
        self.kill_primary()
        wait_reply(self.replica, "INCR key", b":3")

    def test_a_replica_replaces_a_link_that_a_firewall_has_silenced(self):
        self.start(voters=2, repl_timeout=3600, min_sync_replicas=1)
        port = re.search(r" addr=\S+:(\d+)", self.primary.ask_text("CLIENT", "LIST", "TYPE", "replica"))[1]
        with dropped_packets([f"--sport {port} --dport {self.primary.port}", f"--sport {self.primary.port} --dport {port}"]):
            wait_log(self.replica, "the replication link is silent")
            wait_reply(self.primary, "SET key 2", OK)
            wait_info(self.primary, connected_slaves=1, sync_full=1)

    def test_a_new_primary_without_its_replica_serves_reads_and_refuses_writes(self):
        self.start(voters=2, min_sync_replicas=1)
        self.primary.ask("SET", "key", 1)
        self.kill_primary()
        wait_info(self.replica, role="master")
        self.assertRegex(request(self.replica, "GET", "key"), b"^-(NOREPLICAS|CLUSTERDOWN)")
        self.replica.ask("CONFIG", "SET", "cluster-node-timeout", 2000)
        wait_reply(self.replica, "GET key", b"$1")
        self.assertRegex(request(self.replica, "SET", "key", 2), b"^-NOREPLICAS")
        self.primary.start()
        wait_reply(self.replica, "SET key 2", OK)

    def test_a_primary_that_crashed_plans_to_fail_back(self):
        """The simulator covers the failback itself, which comes a minute later."""
        self.start(voters=2, cluster_failback="restart")
        for server, zone in zip(self.servers, "abbc"):
            server.options["availability-zone"] = zone
            server.ask("CONFIG", "SET", "availability-zone", zone)
        crashed = self.kill_primary().start()
        wait_info(crashed, role="slave", cluster_failback_state="waiting")


if __name__ == "__main__":
    sys.exit(run_on_hosts(0, lambda namespaces: unittest.main() if namespaces else 0))
