#!/usr/bin/python3
"""After a shutdown handover, clients do not wait for the final save. Without a handover they stay connected, as in Redis."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, request_bytes, wait_until  # noqa: E402
from testbed.groups import Group  # noqa: E402
from testbed.replication import follow, wait_caught_up  # noqa: E402
from testbed.resp import Connection  # noqa: E402
from testbed.sentinels import Sentinel  # noqa: E402
from testbed.shards import find_shards, healthy_roles  # noqa: E402
from testbed.sync import OK, SyncTest, has_input, pause, resume, wait_finding, wait_info, wait_log, wait_reply  # noqa: E402

RECORDER = os.environ.get("SKEIN_DISK_RECORDER")
OPTIONS = {"save": [3600, 1], "shutdown_timeout": 600, "repl_diskless_sync_delay": 0,
           "prefix": ["env", f"LD_PRELOAD={RECORDER}", "DISK_HOLD_SAVE=hold"] if RECORDER else []}


class FinalSave(SyncTest):
    def begin_held_save(self, server):
        """Sends SHUTDOWN. Returns the client that has sent it, and an idle client and a subscriber."""
        if not RECORDER:
            self.skipTest("needs the recorder that the build makes")
        self.addCleanup(server.kill)
        wait_reply(server, "SET key 1", OK)
        operator, idle, subscriber = (self.enterContext(server.connect()) for _ in range(3))
        idle.ask("PING")
        subscriber.ask("SUBSCRIBE", "news")
        (server.folder / "hold").touch()
        operator.send(request_bytes("SHUTDOWN"))
        wait_log(server, "Saving the final RDB snapshot")
        return operator, [idle, subscriber]

    def check_release(self, server, *ports):
        operator, others = self.begin_held_save(server)
        for port in (server.port, *ports):
            with self.assertRaises(ConnectionRefusedError):
                Connection(port).close()
        for client in others:
            self.assertEqual(b"", client.read_until_closed())
        self.assertFalse(has_input(operator), "SHUTDOWN must not return before the data is saved")
        (server.folder / "hold").unlink()
        self.assertEqual(b"", operator.read_until_closed())
        self.assertEqual(0, server.wait())

    def test_a_cluster_primary_answers_its_blocked_client_first(self):
        for threads in (1, 3):
            with self.subTest(io_threads=threads):
                self.start(io_threads=threads, min_sync_replicas=1, **OPTIONS)
                writer = self.enterContext(self.primary.connect())
                writer.ask("PING")
                writer.send(request_bytes("BLPOP", "list", 0))
                wait_info(self.primary, blocked_clients=1)
                self.check_release(self.primary)
                self.assertRegex(writer.read_until_closed(), rb"^-(MOVED|UNBLOCKED) [^\r]*\r\n$")
                self.replica.ask("CONFIG", "SET", "min-sync-replicas", 0)
                wait_reply(self.replica, "GET key", b"$1\r\n1\r\n")

    def test_a_group_primary_closes_its_discovery_port_too(self):
        group = self.enterContext(Group(data=2, witnesses=1, min_sync_replicas=1, **OPTIONS))
        self.check_release(group.primary, group.primary.options["group-discovery-port"])

    def test_a_primary_under_sentinel(self):
        primary, replica = (self.enterContext(Server(**OPTIONS)) for _ in range(2))
        follow(replica, primary)
        text = f"sentinel monitor shop {primary.host} {primary.port} 1\nsentinel down-after-milliseconds shop 600000\n"
        with primary.connect() as listener:
            listener.ask("SUBSCRIBE", "__sentinel__:hello")
            sentinel = self.enterContext(Sentinel(text=text))
            listener.read_reply()
        wait_until(lambda: b"master-link-status\r\n$2\r\nok" in self.replicas_of(sentinel), 30, "the Sentinel to know the replica")
        self.check_release(primary)
        self.assertIn("as the new primary", primary.log())

    @staticmethod
    def replicas_of(sentinel):
        with sentinel.connect() as client:
            return client.request("SENTINEL", "REPLICAS", "shop")

    def test_a_standalone_server_keeps_its_clients(self):
        server = self.enterContext(Server(**OPTIONS))
        operator, others = self.begin_held_save(server)
        self.assertFalse(any(map(has_input, [operator, *others])))
        server.connect().close()

    def test_shutdown_now_ends_the_wait_of_a_node_that_has_handed_over(self):
        self.create_three_shards(**OPTIONS)
        busy, leaving = (healthy_roles(shard.servers, True) for shard in find_shards(self.servers)[:2])
        pause(busy.primary)  # Its shard then needs the vote of the leaving node.
        leaving.primary.process.terminate()
        wait_finding(leaving.primary, "kSyncStillAcceptor")
        with leaving.primary.connect() as operator:
            operator.send(request_bytes("SHUTDOWN", "NOW") + request_bytes("PING"))
            self.assertEqual(b"", operator.read_until_closed())
        self.assertEqual(0, leaving.primary.wait())
        self.assertIn("DB saved on disk", leaving.primary.log().rpartition("Saving the final RDB snapshot")[2])

    def test_the_node_serves_as_a_replica_if_a_required_save_fails(self):
        self.start(io_threads=3, min_sync_replicas=1, **OPTIONS)
        former = self.primary
        wait_reply(former, "SET key 1", OK)
        dump = former.folder / "dump.rdb"
        dump.unlink(missing_ok=True)
        (dump / "obstacle").mkdir(parents=True)
        with former.connect() as operator:
            self.assertRegex(operator.request("SHUTDOWN", "SAVE"), b"^-ERR Errors trying to SHUTDOWN")
            self.assertEqual(b"PONG", operator.ask("PING"))
        self.assertIn("Handed over to", former.log())
        wait_info(former, role="slave", master_link_status="up")

    def test_an_aborted_shutdown_keeps_the_clients(self):
        self.launch([None] * 2, sync_replication="no", **OPTIONS)
        self.form()
        wait_caught_up(self.primary, self.replica)
        pause(self.replica)
        self.addCleanup(resume, self.replica)
        with self.primary.connect() as client:
            client.ask("SET", "key", 1)
            operator = self.send("SHUTDOWN")
            wait_log(self.primary, "User requested shutdown")
            client.ask("SHUTDOWN", "ABORT")
            self.assertRegex(operator.read_reply(), b"^-ERR Errors trying to SHUTDOWN")
            self.assertEqual(b"1", client.ask("GET", "key"))


if __name__ == "__main__":
    unittest.main()
