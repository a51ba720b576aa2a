#!/usr/bin/python3
"""A cluster primary checks its replica before it hands over, and a replica replaces a primary that cannot return."""

import os
import re
import shutil
import socket
import sys
import time
import unittest
from datetime import datetime, timedelta

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Cluster, Server, free_port, wait_until  # noqa: E402
from testbed.clusters import own_id  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.groups import Group  # noqa: E402
from testbed.psync import BareReplica  # noqa: E402
from testbed.replication import wait_caught_up  # noqa: E402
from testbed.sync import OK, configure, pause, request, wait_finding, wait_info, wait_log, wait_reply  # noqa: E402


class Shard(unittest.TestCase):
    """The key b belongs to `primary`. Two other primaries vote."""

    sync_replication = None

    def setUp(self):
        self.cluster = self.enterContext(Cluster(count=4, repl_diskless_sync_delay=0, appendonly="yes", sync_replication=self.sync_replication))
        self.primary, self.voter, _, self.replica = servers = self.cluster.servers
        for epoch, (server, slots) in enumerate(zip(servers, [(0, 4000), (4001, 8000), (8001, 16383)]), 1):
            server.ask("CLUSTER", "SET-CONFIG-EPOCH", epoch)
            server.ask("CLUSTER", "ADDSLOTSRANGE", *slots)
        for server in servers[1:]:
            self.primary.ask("CLUSTER", "MEET", server.host, server.port)
        wait_reply(self.replica, f"CLUSTER REPLICATE {own_id(self.primary)}", OK)
        self.cluster.settle()
        wait_reply(self.primary, "SET b kept", OK)
        wait_caught_up(self.primary, self.replica)


class Flaws(Shard):
    def shrink_replica(self):
        self.replica.ask("CONFIG", "SET", "maxmemory", 1000)

    def test_a_flaw_is_reported_everywhere_until_it_is_fixed(self):
        self.shrink_replica()
        for server in self.cluster.servers:
            self.assertIn("maxmemory", wait_finding(server, "kCannotTakeOver")["text"])
        self.assertEqual(f"ip={self.replica.host},port={self.replica.port},reason=maxmemory", self.primary.info()["unfit_replica0"])
        self.assertIn("is not fit to take over", self.primary.log())
        self.replica.ask("CONFIG", "SET", "maxmemory", 0)
        wait_until(lambda: "kCannotTakeOver" not in findings(self.voter), 20, "the finding to end")
        self.assertEqual(0, self.primary.terminate())
        wait_info(self.replica, role="master")

    def test_a_shutdown_notices_a_new_flaw_and_keeps_the_role(self):
        configure(self.cluster.servers, "cluster-node-timeout", 60000)
        self.shrink_replica()
        self.assertEqual(0, self.primary.terminate())
        self.assertIn("is not fit to take over", self.primary.log())
        wait_reply(self.primary.start(), "SET b written", OK)

    def test_a_flawed_replica_takes_over_if_its_stopped_primary_stays_away(self):
        self.shrink_replica()
        self.assertEqual(0, self.primary.terminate())
        wait_reply(self.replica, "GET b", b"$4\r\nkept")

    def test_a_primary_without_persistence_hands_over_anyway(self):
        self.primary.ask("CONFIG", "SET", "appendonly", "no")
        self.shrink_replica()
        self.assertEqual(0, self.primary.terminate())
        self.assertIn("Handed over", self.primary.log())

    def test_an_operator_can_promote_a_flawed_replica(self):
        self.shrink_replica()
        wait_finding(self.replica, "kCannotTakeOver")
        self.replica.ask("CLUSTER", "FAILOVER")
        wait_info(self.replica, role="master")

    def test_the_only_candidate_is_promoted_after_a_crash(self):
        self.shrink_replica()
        wait_finding(self.replica, "kCannotTakeOver")
        self.primary.kill()
        wait_reply(self.replica, "GET b", b"$4\r\nkept")

    def test_a_fit_replica_beats_a_flawed_one_with_the_same_data(self):
        other = self.cluster.launch().wait_ready()
        other.ask("CLUSTER", "MEET", self.primary.host, self.primary.port)
        wait_reply(other, f"CLUSTER REPLICATE {own_id(self.primary)}", OK)
        self.cluster.settle()
        flawed, fit = sorted((self.replica, other), key=own_id)  # The lower ID would win a tie.
        flawed.ask("CONFIG", "SET", "maxmemory", 1000)
        wait_finding(fit, "kCannotTakeOver")
        self.primary.kill()
        wait_reply(fit, "SET b written", OK)


class AsynchronousFlaws(Flaws):
    sync_replication = "no"


class Restarts(Shard):
    sync_replication = "no"

    def load_slowly(self, seconds):
        for number in range(600):
            self.primary.ask("SET", f"{{b}}{number}", "x" * 1000)
        self.primary.ask("BGREWRITEAOF")
        self.primary.wait_rewritten()
        self.primary.kill()
        self.primary.options |= {"key-load-delay": seconds * 1_000_000 // 600, "loading-process-events-interval-bytes": 1024}
        self.primary.launch()
        self.addCleanup(self.primary.kill)

    def test_a_primary_that_loads_its_aof_slowly_is_replaced(self):
        self.load_slowly(300)
        wait_reply(self.replica, "GET b", b"$4\r\nkept")
        self.assertEqual("1", self.primary.info("persistence")["loading"])

    def test_a_replica_that_was_cut_off_does_not_replace_a_primary_that_loads_in_time(self):
        configure(self.cluster.servers, "cluster-node-timeout", 6000)
        self.replica.ask("CONFIG", "SET", "masteruser", "nobody", "masterauth", "wrong")
        self.replica.ask("CLIENT", "KILL", "TYPE", "master")
        wait_until(lambda: int(self.replica.info()["master_link_down_since_seconds"]) > 7, 30, "the link to be down for the node timeout")
        self.primary.ask("SET", "b", "newer")
        self.load_slowly(2)
        wait_reply(self.primary, "GET b", b"$5\r\nnewer")

    def test_restored_nodes_that_follow_each_other_serve_their_keys(self):
        self.restore_disks_of_different_times()

    def test_restored_synchronous_nodes_do_too(self):
        self.restore_synchronous_disks("yes")

    def test_restored_nodes_with_the_default_replication_do_too(self):
        self.restore_synchronous_disks("auto")

    def restore_synchronous_disks(self, mode):
        configure(self.cluster.servers, "sync-replication", mode)
        wait_info(self.primary, sync_replication_state="on", sync_replicas_in_sync="1")
        self.restore_disks_of_different_times()

    def restore_disks_of_different_times(self):
        wait_until(lambda: "myself,slave" in (self.replica.folder / "nodes.conf").read_text(), 20, "the replica to save its role")
        self.replica.wait_rewritten()
        self.assertEqual(0, self.replica.terminate())
        snapshot = shutil.copytree(self.replica.folder, self.voter.folder / "snapshot")
        self.replica.start()
        self.cluster.settle()
        self.replica.ask("CLUSTER", "FAILOVER")
        wait_info(self.primary, master_link_status="up")
        self.cluster.settle()
        for server in (self.primary, *self.cluster.servers[1:]):
            self.assertEqual(0, server.terminate())
        shutil.rmtree(self.replica.folder)
        snapshot.rename(self.replica.folder)
        for server in self.cluster.servers:
            server.start()
        wait_until(lambda: b"$4\r\nkept\r\n" in (request(server, "GET", "b") for server in (self.primary, self.replica)), 30, "the key to be served")


class FlawedMember(unittest.TestCase):
    def setUp(self):
        self.group = self.enterContext(Group(cluster_node_timeout=4000))
        self.flawed, self.fit = self.group.replicas
        self.flawed.ask("CONFIG", "SET", "maxmemory", 1000)
        for server in self.group.servers:
            wait_finding(server, "kCannotTakeOver")

    def wait_for_new_primary(self):
        return wait_until(lambda: [each for each in self.group.replicas if each.info()["role"] == "master"], 30, "a new primary")

    def fail_unnoticed_by_the_fit_member(self):
        for server, timeout in ((self.fit, 60000), (self.flawed, 8000)):
            server.ask("CONFIG", "SET", "cluster-node-timeout", timeout)
        pause(self.group.primary)
        wait_until(lambda: "kSyncNoPrimary" in findings(self.flawed) or "proposes itself" in self.flawed.log(), 30, "the failure to be noticed")

    def test_a_fit_member_wins_although_it_notices_the_failure_later(self):
        self.fail_unnoticed_by_the_fit_member()
        time.sleep(1)  # A member that does not yield proposes itself after 200 ms.
        self.fit.ask("CONFIG", "SET", "cluster-node-timeout", 4000)
        self.assertEqual([self.fit], self.wait_for_new_primary())
        self.assertNotIn("proposes itself", self.flawed.log())

    def test_the_flawed_member_takes_over_if_the_fit_one_does_not(self):
        self.fit.ask("CONFIG", "SET", "cluster-node-timeout", 16000)
        pause(self.group.primary)
        wait_log(self.flawed, "It leaves the failover to a fit member")
        self.assertIn("leaves the failover", findings(self.flawed)["kSyncNoPrimary"]["text"])
        self.assertNotEqual("0", self.flawed.info()["cluster_doctor_critical"])
        self.assertEqual([self.flawed], self.wait_for_new_primary())

    def test_a_forced_failover_ends_the_wait(self):
        self.fail_unnoticed_by_the_fit_member()
        self.flawed.ask("CLUSTER", "FAILOVER", "FORCE")
        self.assertEqual([self.flawed], self.wait_for_new_primary())
        log = self.flawed.log()
        wait_ms = int(re.search(r"takes over in (\d+) ms", log)[1])
        yielded, proposed = (datetime.strptime(re.search(rf"^\S+ (.+? [\d:.]{{12}}) .*{text}", log, re.MULTILINE)[1], "%d %b %Y %H:%M:%S.%f")
                             for text in ("leaves the failover", "proposes itself"))
        self.assertLess(proposed - yielded, timedelta(milliseconds=wait_ms - 500))


class AnnouncedPort(unittest.TestCase):
    """A primary with a password checks its replicas, because it hears a Sentinel."""

    def setUp(self):
        self.primary = self.enterContext(Server(masterauth="secret", repl_diskless_sync_delay=0))
        self.hello = f"127.0.0.1,{free_port()},{'a' * 40},0,shop,127.0.0.1,{self.primary.port},0"

    def start_replica(self, **options):
        return self.enterContext(Server(replicaof=f"127.0.0.1 {self.primary.port}", **options))

    def wait_for_flaw(self, reason):
        def has_flaw():
            self.primary.ask("PUBLISH", "__sentinel__:hello", self.hello)
            return self.primary.info().get("unfit_replica0", "").partition("reason=")[2] == reason
        wait_until(has_flaw, 30, f"the flaw to be {reason!r}")

    def test_the_primary_logs_in_after_a_proof(self):
        replica = self.start_replica(password="other", masterauth=None, maxmemory=1000)
        self.wait_for_flaw("login")
        self.primary.ask("CONFIG", "SET", "masterauth", "other")
        self.wait_for_flaw("maxmemory")
        replica.ask("CONFIG", "SET", "maxmemory", 0)
        self.wait_for_flaw("")

    def test_another_server_at_the_port_gets_no_login(self):
        other = self.enterContext(Server())
        self.start_replica(replica_announce_port=other.port)
        self.wait_for_flaw("client-port")
        self.assertNotIn("cmdstat_auth", other.info("commandstats"))

    def test_a_replica_without_a_key_is_checked_without_a_login(self):
        """The replica introduces itself as 0.4.0 does."""
        listener = self.enterContext(socket.create_server(("127.0.0.1", free_port())))
        listener.settimeout(20)
        options = [("listening-port", listener.getsockname()[1]), ("capa", "successor-check"), ("capa", "skein")]
        self.enterContext(BareReplica(self.primary, options=options))
        self.primary.ask("PUBLISH", "__sentinel__:hello", self.hello)
        for _ in range(2):  # The second check shows that the first has ended.
            check = self.enterContext(listener.accept()[0])
            self.assertTrue(check.recv(1024).startswith(b"*3\r\n$8\r\nREPLCONF\r\n$15\r\nsuccessor-check"))
            check.sendall(b"-NOAUTH Authentication required.\r\n")
        self.assertNotIn("unfit_replica0", self.primary.info())


if __name__ == "__main__":
    unittest.main()
