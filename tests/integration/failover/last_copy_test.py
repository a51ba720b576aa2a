#!/usr/bin/python3
"""A stopping primary whose shard has lost its replica waits for a new one, unless the whole cluster is stopping."""

import os
import signal
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Cluster, request_bytes, wait_until  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.shards import find_shards  # noqa: E402
from testbed.sync import OK, has_input, pause, request, wait_info, wait_log, wait_reply  # noqa: E402


class LastCopy(unittest.TestCase):
    """Neither the node timeout nor the shutdown timeout can end a wait before the test gives up."""

    def form(self, **options):
        self.cluster = Cluster(count=6, **{
            "cluster-node-timeout": 600000, "shutdown-timeout": 600, "repl-diskless-sync-delay": 0}, **options)
        self.cluster.options["cluster-seeds"] = [f"127.0.0.1:{port}" for port in self.cluster.ports]
        self.servers = self.enterContext(self.cluster).servers
        for server in self.servers:
            wait_info(server, ready=1)
        self.cluster.settle()
        pairs = [sorted(shard.servers, key=lambda server: server.info()["role"]) for shard in find_shards(self.servers)]
        self.primaries, self.replicas = zip(*sorted(pairs, key=lambda pair: min(server.port for server in pair)))
        self.assertEqual(OK, request(self.primaries[0], "SET", "b", "before"))
        return self.primaries[0], self.replicas[0]

    def begin_wait(self, primary):
        primary.signal(signal.SIGTERM)
        wait_info(primary, cluster_shutdown_awaits_replica=1)

    def assert_hands_over(self, primary, successor, value):
        wait_log(primary, "A replica owns the slots of this node now")
        self.assert_exit(primary)
        wait_reply(successor, "GET b", b"$%d\r\n%s" % (len(value), value))

    def assert_exit(self, *servers):
        wait_until(lambda: not any(server.running() for server in servers), 30, "the nodes to exit")
        self.assertEqual([0] * len(servers), [server.process.returncode for server in servers])

    def test_it_serves_writes_until_a_replacement_takes_over(self):
        primary, replica = self.form(sync_replication="yes")
        wait_info(primary, sync_replicas_in_sync=1)
        replica.terminate()
        self.begin_wait(primary)
        self.assertIn("SHUTDOWN NOW", findings(primary)["kAwaitingReplica"]["cure"])
        wait_log(primary, "the only running copy")
        wait_until(lambda: int(primary.info()["shutdown_in_milliseconds"]) < 594000, 30, "an ordinary search for a spare to time out")
        primary.ask("SET", "b", "during")
        second = self.cluster.launch().wait_ready()
        self.assert_hands_over(primary, second, b"during")
        # The successor has never had a replica, but its shard has.
        self.begin_wait(second)
        self.assert_hands_over(second, self.cluster.launch().wait_ready(), b"during")

    def test_it_waits_if_the_replica_dies_during_the_handover(self):
        primary, replica = self.form()
        self.replicas[1].kill()  # One more missing replica does not mean that the cluster is stopping.
        pause(replica)
        primary.signal(signal.SIGTERM)
        wait_info(primary, not_ready_reason="stopping")
        replica.kill()
        wait_info(primary, cluster_shutdown_awaits_replica=1)
        self.assert_hands_over(primary, replica.start(), b"before")

    def test_with_only_snapshots_it_saves_first_and_the_wait_can_end(self):
        primary, replica = self.form()
        primary.ask("CONFIG", "SET", "save", "3600 1")
        replica.kill()
        self.begin_wait(primary)
        writer = self.enterContext(primary.connect())
        writer.send(request_bytes("SET", "b", "after"))
        wait_info(primary, rdb_changes_since_last_save=0, blocked_clients=1)
        self.assertIn(b"before", (primary.folder / "dump.rdb").read_bytes())
        self.assertFalse(has_input(writer))
        primary.ask("SHUTDOWN", "ABORT")
        self.assertEqual(OK, writer.read_reply())
        self.assertNotIn("kAwaitingReplica", findings(primary))

        primary.ask("CONFIG", "SET", "shutdown-timeout", 1)
        self.assertEqual(0, primary.terminate())
        # With one shard gone, the others do not wait.
        for server in self.replicas[1], self.primaries[1], self.primaries[2], self.replicas[2]:
            self.assertEqual(0, server.terminate())

    def test_without_seeds_it_waits_only_if_it_saves_nothing(self):
        cluster = self.enterContext(Cluster(cluster_node_timeout=600000, shutdown_timeout=600, repl_diskless_sync_delay=0))
        cluster.create()
        cluster.settle()
        shard = find_shards(cluster.servers)[0]
        primary, replica = sorted(shard.servers, key=lambda server: server.info()["role"])
        primary.ask("SET", shard.tag, "before")
        replica.kill()
        self.begin_wait(primary)
        primary.ask("SHUTDOWN", "ABORT")
        primary.ask("CONFIG", "SET", "save", "3600 1")
        self.assertEqual(0, primary.terminate())
        self.assertIn(b"before", (primary.folder / "dump.rdb").read_bytes())

    def test_a_wait_ends_when_the_other_nodes_are_stopped_together(self):
        primary, replica = self.form(sync_replication="yes")
        replica.terminate()
        self.begin_wait(primary)
        for server in self.primaries[1:] + self.replicas[1:]:
            server.signal(signal.SIGTERM)
        self.assert_exit(*self.servers)

    def test_no_node_waits_if_one_node_of_each_shard_is_stopped_first(self):
        self.form()
        first, second, third = zip(self.primaries, self.replicas)
        for server in first[0], second[0], third[1], first[1], third[0], second[1]:
            self.assertEqual(0, server.terminate())


if __name__ == "__main__":
    unittest.main()
