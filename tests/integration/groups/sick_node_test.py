#!/usr/bin/python3
"""A replica group with a node that answers on the cluster bus, but cannot do its job."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import free_port, wait_until  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.groups import Group  # noqa: E402
from testbed.resp import Closed, request_bytes  # noqa: E402
from testbed.sync import configure, pause, wait_finding, wait_info, wait_log  # noqa: E402


class SickNode(unittest.TestCase):
    def start(self, **options):
        self.group = self.enterContext(Group(**({"min_sync_replicas": 1, "cluster_node_timeout": 3000} | options)))
        self.old = self.group.primary
        self.old.ask("SET", "kept", 1)

    def wait_replaced(self, cause):
        for replica in self.group.replicas:
            wait_until(lambda replica=replica: cause in findings(replica).get("kSickNode", {}).get("text", ""), 30, cause)
        new = wait_until(lambda: next((one for one in self.group.replicas if one.info()["group_role"] == "primary"), None), 30, "a failover")
        self.assertEqual(2, new.ask("INCR", "kept"))
        return new

    def wait_recovered(self, new):
        wait_info(self.old, sync_health="ok")
        self.assertIs(new, self.group.wait_healthy())
        wait_until(lambda: not any("kSickNode" in findings(one) for one in self.group.servers), 30, "the finding to end")

    def test_a_primary_whose_snapshots_fail_is_replaced(self):
        self.start(save="3600 1")
        obstacle = self.old.folder / "dump.rdb"
        obstacle.unlink(missing_ok=True)
        os.mkdir(obstacle)
        self.old.ask("BGSAVE")
        new = self.wait_replaced("disk")
        wait_log(self.old, "in memory only")
        wait_info(new, sync_replicas_in_sync=1)
        os.rmdir(obstacle)
        self.wait_recovered(new)

    def test_a_primary_whose_port_is_unreachable_is_replaced(self):
        self.start(min_sync_replicas=0)
        configure([self.old], "cluster-announce-port", free_port())
        new = self.wait_replaced("client port")
        configure([self.old], "cluster-announce-port", 0)
        self.wait_recovered(new)

    def test_a_script_is_reported_and_ends_the_term_only_with_a_timeout(self):
        self.start(busy_reply_threshold=100)
        client = self.enterContext(self.old.connect())
        client.send(request_bytes("EVAL", "while true do end", 0))
        self.assertIn("busy", wait_finding(self.group.replicas[0], "kSickNode")["text"])
        self.old.ask("SCRIPT", "KILL")
        client.read_reply()
        self.wait_recovered(self.old)
        configure([self.old], "sync-script-timeout", 200)
        client.send(request_bytes("EVAL", "redis.call('SET', 'half', 1) while true do end", 0))
        self.assertIsNone(self.wait_replaced("sync-script-timeout").ask("GET", "half"))
        wait_finding(self.old, "kStateFail")
        self.assertNotIn("kCutOff", findings(self.old))

    def test_only_replicas_can_use_connections_beyond_maxclients(self):
        self.start(cluster_node_timeout=600_000)
        client = self.enterContext(self.old.connect())
        client.ask("CONFIG", "SET", "maxclients", 1)
        pause(self.group.replicas[0])
        client.ask("CLIENT", "KILL", "TYPE", "replica")
        wait_until(lambda: client.request("SET", "key", 1) == b"+OK\r\n", 30, "a replica to reconnect")
        # The reserve is open, because the paused replica is still missing.
        extra = []
        for _ in range(20):
            extra.append(self.enterContext(self.old.connect()))
            self.assertEqual(b"PONG", extra[-1].ask("PING"))
        self.assertLessEqual(client.ask("CLIENT", "LIST", "TYPE", "normal").count(b"\n"), 9)
        self.assertEqual(b"-ERR max number of clients reached\r\n", extra[-1].request("GET", "key"))
        self.assertRaises(Closed, extra[-1].read_reply)
        wait_until(lambda: client.ask("CLIENT", "LIST", "TYPE", "normal").count(b"\n") == 1, 30, "the others to be closed")
        self.assertEqual(b"+OK\r\n", client.request("SET", "key", 2))

    def test_stopping_nodes_give_up_their_votes_and_regain_them(self):
        self.start(data=5, cluster_node_timeout=600_000)
        wait_info(self.old, sync_acceptors=5)
        for replica in self.group.replicas[:3]:
            replica.process.terminate()
            replica.process.wait(30)
            wait_info(self.old, sync_acceptors=3)
        self.assertEqual(2, self.old.ask("INCR", "kept"))
        for replica in self.group.replicas[:3]:
            replica.start()
        wait_info(self.old, sync_acceptors=5)


if __name__ == "__main__":
    unittest.main()
