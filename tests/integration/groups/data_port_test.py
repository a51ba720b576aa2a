#!/usr/bin/python3
"""The data port of a replica group looks standalone, and keeps the guarantee in every database."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, parse_reply, request_bytes, wait_until  # noqa: E402
from testbed.groups import NAME, Group, ask_in  # noqa: E402
from testbed.metrics_port import get, open_metrics_port  # noqa: E402
from testbed.resp import texts  # noqa: E402
from testbed.sync import OK, SyncTest, configure, pause, request, resume, wait_info  # noqa: E402

DATA_COMMANDS = ["GET k", "SET k v", "DBSIZE", "SCAN 0", "FLUSHALL", "WATCH k", "BLPOP k 0", "EVAL return(1) 0", "FUNCTION FLUSH",
                 "PUBLISH c m", "SUBSCRIBE c"]


class GroupTest(SyncTest):
    def start_group(self, **options):
        self.group = self.enterContext(Group(**options))
        self.primary, self.replica = self.group.primary, self.group.replicas[0]

    def ready_client(self, *commands):
        """Returns a client of the primary that has got the replies to these commands."""
        client = self.send(*commands)
        for _ in commands:
            self.assertFalse(client.read_reply().startswith(b"-"))
        return client

    def assert_routed_to(self, primary, servers):
        ports = {server: server.options.get("metrics-port") or open_metrics_port(server) for server in servers}
        self.assertEqual([200 if server is primary else 503 for server in servers], [get(ports[server], "/primary").status for server in servers])


class Standalone(GroupTest):
    @classmethod
    def setUpClass(cls):
        cls.group = cls.enterClassContext(Group(data=2, witnesses=1))

    def setUp(self):
        self.primary, (self.replica,), (self.witness,) = self.group.wait_healthy(), self.group.replicas, self.group.witnesses
        self.primary.ask("FLUSHALL")

    def test_replies_equal_those_of_a_single_server(self):
        commands = [each.split() for each in (
            "SELECT 9", "MSET a 1 b 2 c 3", "RENAME a d", "MOVE b 3", "COPY c e DB 4", "SWAPDB 3 5", "RPUSH l c d", "SORT l BY * GET *",
            "BLMOVE l m LEFT LEFT 0", "WATCH c d", "MULTI", "INCR c", "SELECT 5", "INCR b", "EXEC", "EVAL return(redis.call('MGET','b','z')) 0",
            "SELECT 4", "FLUSHDB", "INFO keyspace", "SELECT 16", "READONLY", "READWRITE", "ASKING", "CLUSTERSCAN 0")]
        commands.append(["EVAL", "#!lua flags=no-cluster\nreturn redis.call('MSET', 'x', 1, 'y', 2)", 0])
        allowed = "doctor summary myid bootstrap failover forget reset dissolve apply settings".split()
        for name, arity, *_ in texts(self.primary.ask("COMMAND", "INFO", "cluster"))[0][9]:
            if name.split("|")[1] not in allowed:
                commands.append(name.split("|") + [1] * (abs(arity) - 2))
        self.assertIn(["cluster", "nodes"], commands)
        with Server() as single, single.connect() as expected, self.primary.connect() as actual:
            for command in commands:
                self.assertEqual(expected.request(*command), actual.request(*command), command)
            self.assertEqual(single.info("keyspace"), self.replica.info("keyspace"))
            self.assert_routed_to(single, [single])

    def test_each_node_reports_its_role(self):
        for server, role, in_group in ((self.primary, "master", "primary"), (self.replica, "slave", "replica"), (self.witness, "witness", "witness")):
            info = server.info()
            self.assertEqual(["standalone", "0", NAME, role, in_group, "nodes"],
                             [info[name] for name in ("redis_mode", "cluster_enabled", "group_name", "role", "group_role", "sync_quorum")])
            self.assertEqual(role, texts(server.ask("ROLE"))[0])
            self.assertIn("standalone", texts(server.ask("HELLO")))
            self.assertIn(f"id={server.ask_text('CLUSTER', 'MYID')},ip=127.0.0.1,port={server.port},tls_port=0,role={in_group},",
                          self.primary.ask_text("INFO", "cluster"))
            for command in (["REPLICAOF", "NO", "ONE"], ["SLAVEOF", "127.0.0.1", self.replica.port], ["FAILOVER"]):
                self.assertRegex(request(server, *command), b"^-ERR .*CLUSTER FAILOVER")
        self.assert_routed_to(self.primary, self.group.servers)

    def test_a_replica_serves_reads_and_a_witness_nothing(self):
        ask_in(self.primary, 3, "SET", "k", "v")
        self.assertEqual(b"v", ask_in(self.replica, 3, "GET", "k"))
        with self.replica.connect() as client:
            self.assertRegex(client.request("SET", "k", "w"), b"^-READONLY You can't write")
            client.ask("CLIENT", "CAPA", "redirect")
            self.assertEqual(f"-REDIRECT {self.primary.address}\r\n".encode(), client.request("SET", "k", "w"))
        for command in DATA_COMMANDS:
            self.assertRegex(request(self.witness, *command.split()), b"^-READONLY .*witness", command)
        self.assertRegex(request(self.witness, "SYNC"), b"^-")

    def test_a_handover_closes_only_the_clients_of_the_old_primary(self):
        subscriber = self.enterContext(self.replica.connect())
        subscriber.ask("SUBSCRIBE", "plain")
        subscriber.ask("SSUBSCRIBE", "shard")
        clients = [self.ready_client("PING"), self.ready_client("SUBSCRIBE other"), self.ready_client("MULTI"), self.send("BLPOP list 0")]
        wait_info(self.primary, blocked_clients=1)
        self.primary.ask("PUBLISH", "plain", "1")
        self.primary.ask("SPUBLISH", "shard", "2")
        self.fail_over()
        self.assertEqual([b""] * 3, [client.read_until_closed() for client in clients[:3]])
        # A node that becomes a replica without being fenced first sends Redis's error to a blocked client.
        self.assertRegex(clients[3].read_until_closed(), rb"\A(-UNBLOCKED force unblock .*\r\n)?\Z")
        self.group.wait_healthy()
        self.primary.ask("SPUBLISH", "shard", "3")
        self.assertEqual(["1", "2", "3"], [texts(parse_reply(subscriber.read_reply())[1])[2] for _ in range(3)])
        self.assert_routed_to(self.primary, self.group.servers)


class HeldReplies(GroupTest):
    def test_no_reply_shows_an_uncommitted_write(self):
        self.start_group(min_sync_replicas=2)
        # Each write runs in database 1, and the read in database 2.
        for write, read, reply in (
                ("SWAPDB 1 2", "GET a", b"$1\r\n1\r\n"),
                ("MOVE a 2", "GET a", b"$1\r\n1\r\n"),
                ("COPY a c DB 2", "EXISTS x c", b":1\r\n"),
                ("EVAL redis.call('SELECT',2);redis.call('FLUSHDB') 0", "GET b", b"$-1\r\n"),
                ("EVAL redis.call('SELECT',2);redis.call('MSET','x',1,'y',2) 0", "EVAL return(redis.call('GET','y')) 0", b"$1\r\n2\r\n"),
                ("MOVE list 2", "BLPOP none list 0", b"*2\r\n$4\r\nlist\r\n$1\r\n1\r\n"),
                ("SWAPDB 1 2", "BLPOP none list 0", b"*2\r\n$4\r\nlist\r\n$1\r\n1\r\n"),
                ("SWAPDB 1 2", "EXEC", b"*-1\r\n")):
            with self.subTest(write=write, read=read):
                self.group.wait_healthy()
                writer = self.ready_client("FLUSHALL", "SELECT 1", "SET a 1", "RPUSH list 1")
                reader = self.ready_client("SELECT 2", "SET b 2", *(["WATCH b", "MULTI"] if read == "EXEC" else []))
                if blocks := read.startswith("BLPOP"):
                    reader.send(request_bytes(*read.split()))
                    wait_info(self.primary, blocked_clients=1)
                pause(self.replica)
                try:
                    writer.send(request_bytes(*write.split()))
                    if not blocks:
                        self.assert_held(writer)
                        reader.send(request_bytes(*read.split()))
                    self.assert_held(writer, reader)
                    self.assertEqual(0, self.primary.ask("PUBLISH", "channel", "not held"))
                finally:
                    resume(self.replica)
                self.assertEqual(reply, reader.read_reply())


class NotServing(GroupTest):
    def test_a_node_serves_nothing_until_its_group_forms(self):
        group = Group()
        self.addCleanup(group.stop)
        first = group.servers[0].start()
        for command in DATA_COMMANDS:
            self.assertRegex(request(first, *command.split()), b"^-READONLY .*waiting", command)
        self.assertEqual(("waiting", "slave"), (first.info()["group_role"], first.info()["role"]))
        self.assert_routed_to(None, [first])
        waiting = [first, group.servers[1].start()]
        watchers = [self.enterContext(server.connect()) for server in waiting]
        writers = [self.enterContext(server.connect()) for server in waiting]
        for writer in writers:
            self.assertRegex(writer.request("SET", "k", "v"), b"^-READONLY")
        group.servers[2].start()
        group.wait_healthy()
        for server, watcher, writer in zip(waiting, watchers, writers):
            self.assertEqual(b"PONG", watcher.ask("PING"))
            if server is not group.primary:
                self.assertEqual(b"", writer.read_until_closed())
        self.assertEqual(OK, request(group.primary, "SET", "k", "v"))

    def test_a_cut_off_primary_closes_its_clients_and_resumes(self):
        self.start_group()
        clients = [self.ready_client("SELECT 4", "SET k v"), self.ready_client("SUBSCRIBE c"), self.send("BLPOP list 0")]
        reader = self.ready_client("SELECT 4")
        pause(*self.group.replicas)
        clients.append(self.send("SET unacknowledged 1"))
        wait_until(lambda: self.primary.info()["sync_read_lease"] != "held", 30, "the read lease to end")
        reader.send(request_bytes("GET", "k"))
        wait_until(lambda: self.primary.info()["sync_read_lease_waiting_clients"] != "0", 30, "a read to wait")
        configure([self.primary], "cluster-node-timeout", 500)
        self.assertEqual([b""] * 5, [client.read_until_closed() for client in [*clients, reader]])
        for command in DATA_COMMANDS:
            self.assertRegex(self.send(command, "PING").read_until_closed(), b"^-READONLY [^\n]*\n$", command)
        self.assertEqual("fenced", self.primary.info()["group_role"])
        self.assert_routed_to(None, [self.primary])
        configure([self.primary], "cluster-node-timeout", 5000)
        resume(*self.group.replicas)
        self.assertEqual(b"v", ask_in(self.group.wait_healthy(), 4, "GET", "k"))


class Recovery(GroupTest):
    """Database 0 stays empty in these tests, so a node that looked only there would seem to have no data."""

    def assert_everywhere(self, value):
        self.group.wait_healthy()
        for server in filter(Server.running, self.group.data_nodes):
            self.assertEqual((value, ["db7"]), (ask_in(server, 7, "GET", "k"), list(server.info("keyspace"))))

    def test_a_primary_with_an_older_file_continues_in_the_right_database(self):
        self.start_group()
        ask_in(self.primary, 7, "SET", "k", "old")
        self.primary.ask("SAVE")
        ask_in(self.primary, 7, "SET", "k", "new")
        self.primary.kill()
        self.primary.start()
        self.assert_everywhere(b"new")
        self.assertEqual("0", self.group.primary.info()["sync_full"], "a full sync would hide a wrong database")

    def test_the_only_file_wins_after_all_nodes_crash(self):
        self.start_group()
        ask_in(self.primary, 7, "SET", "k", "v")
        self.replica.ask("SAVE")
        self.group.crash()
        self.group.start()
        self.assert_everywhere(b"v")

    def test_the_seal_lets_two_nodes_restart_without_the_primary(self):
        self.start_group(appendonly="yes", appendfsync="always", min_sync_replicas=1)
        for server in self.group.servers:
            wait_info(server, sync_seal_state="always")
        ask_in(self.primary, 7, "SET", "k", "v")
        # The message advances the replication offset, but is not in the AOF.
        self.ready_client("MULTI", "PUBLISH channel message", "EXEC")
        self.group.crash()
        for server in self.group.replicas:
            server.options["cluster-node-timeout"] = 3000
            server.start()
        self.assert_everywhere(b"v")


if __name__ == "__main__":
    unittest.main()
