#!/usr/bin/python3
"""Tests blocking commands with many clients, pipelining, disconnects and redirects.

Run with SKEIN_SERVER=redis-server to validate the tests against Redis.
"""

import os
import select
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, server_binary, wait_until  # noqa: E402
from testbed.resp import Closed, request_bytes  # noqa: E402
from testbed.waiting import patience  # noqa: E402


def blocked(server):
    return int(server.info("clients")["blocked_clients"])


class Blocking(unittest.TestCase):
    def server(self, **options):
        server = Server(server_binary(), **{name.replace("_", "-"): value for name, value in options.items()})
        self.addCleanup(server.stop)
        return server.start()

    def client(self, server):
        client = server.connect()
        self.addCleanup(client.close)
        return client

    def blocked_client(self, server, *words):
        """Sends the command on a new connection, and returns the connection once it is blocked."""
        before = blocked(server)
        client = self.client(server)
        client.send(request_bytes(*words))
        wait_until(lambda: blocked(server) == before + 1, 5, f"{words} to block")
        return client

    def test_pipelined_pushes_serve_blocked_clients_in_order(self):
        server = self.server()
        waiters = [self.blocked_client(server, "BLPOP", "queue", "0") for _ in range(50)]
        self.client(server).send(b"".join(request_bytes("RPUSH", "queue", number) for number in range(50)))
        for number, waiter in enumerate(waiters):
            self.assertEqual(b"*2\r\n$5\r\nqueue\r\n" + request_bytes(number)[4:], waiter.read_reply())
        self.assertEqual(0, blocked(server))

    def test_commands_pipelined_after_a_blocking_command_run_after_it(self):
        server = self.server()
        waiter = self.client(server)
        pusher = self.client(server)
        for number in range(200):
            waiter.send(request_bytes("BLPOP", "k", "0") + request_bytes("INCR", "a") + request_bytes("INCR", "a"))
            pusher.send(request_bytes("PING") + request_bytes("RPUSH", "k", "v") + request_bytes("PING"))
            self.assertEqual(b"*2\r\n$1\r\nk\r\n$1\r\nv\r\n", waiter.read_reply())
            self.assertEqual(b":%d\r\n" % (2 * number + 1), waiter.read_reply())
            self.assertEqual(b":%d\r\n" % (2 * number + 2), waiter.read_reply())
            for _ in range(3):
                pusher.read_reply()

    def test_an_entry_serves_one_consumer_of_each_group(self):
        server = self.server()
        for group in ("a", "b"):
            server.ask("XGROUP", "CREATE", "s", group, "0", "MKSTREAM")
        waiters = {(group, number): self.blocked_client(server, "XREADGROUP", "GROUP", group, number, "BLOCK", 0, "STREAMS", "s", ">")
                   for number in range(5) for group in ("a", "b")}
        for number in range(3):
            server.ask("XADD", "s", f"1-{number + 1}", "f", number)
            for group in ("a", "b"):
                self.assertIn(b"1-%d" % (number + 1), waiters.pop((group, number)).read_reply())
            self.assertEqual(len(waiters), blocked(server))
        # Destroying a group unblocks its consumers with an error. The other group's consumers stay blocked.
        server.ask("XGROUP", "DESTROY", "s", "a")
        for number in (3, 4):
            self.assertTrue(waiters.pop(("a", number)).read_reply().startswith(b"-NOGROUP"))
        self.assertEqual(2, blocked(server))
        server.ask("DEL", "s")
        for waiter in waiters.values():
            self.assertTrue(waiter.read_reply().startswith(b"-UNBLOCKED"))

    def test_timeout_returns_a_null_reply(self):
        client = self.client(self.server())
        self.assertEqual(b"*-1\r\n", client.request("BZPOPMIN", "k", "0.05"))
        self.assertEqual(b"+PONG\r\n", client.request("PING"))

    def test_disconnected_client_does_not_consume_an_element(self):
        server = self.server()
        self.blocked_client(server, "BLPOP", "k", "0").close()
        wait_until(lambda: blocked(server) == 0, 5, "the disconnect to be detected")
        server.ask("RPUSH", "k", "v")
        self.assertEqual(1, server.ask("LLEN", "k"))

    def test_disconnected_client_with_unread_input_does_not_consume_an_element(self):
        server = self.server()
        waiter = self.blocked_client(server, "BLPOP", "k", "0")
        waiter.socket.setblocking(False)
        pings = request_bytes("PING") * 100_000
        sent = 0
        # Send until the server stops reading. The size limit is for redis-server, which never stops.
        while sent < 20_000_000 and select.select([], [waiter.socket], [], patience(0.1))[1]:
            sent += waiter.socket.send(pings)
        waiter.close()
        wait_until(lambda: blocked(server) == 0, 10, f"the disconnect to be detected after {sent} bytes")
        server.ask("RPUSH", "k", "v")
        self.assertEqual(1, server.ask("LLEN", "k"))

    def test_replicaof_unblocks_and_disconnects_blocked_clients(self):
        server, other = self.server(), self.server()
        waiter = self.blocked_client(server, "BLPOP", "k", "0")
        server.ask("REPLICAOF", other.host, other.port)
        self.assertTrue(waiter.read_reply().startswith(b"-UNBLOCKED "))
        with self.assertRaises(Closed):
            waiter.read_reply()

    def test_blocked_client_gets_moved_when_its_slot_is_reassigned(self):
        one, two = self.server(cluster_enabled="yes"), self.server(cluster_enabled="yes")
        one.ask("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
        one.ask("CLUSTER", "MEET", two.host, two.port)
        for server in (one, two):
            wait_until(lambda server=server: server.ask("CLUSTER", "INFO").startswith(b"cluster_state:ok"), 20, "the cluster")
        other = two.ask_text("CLUSTER", "MYID")
        wait_until(lambda: any(line.split()[0] == other and line.split()[2] == "master"
                               for line in one.ask_text("CLUSTER", "NODES").splitlines()), 20, "the handshake to be over")
        waiter = self.blocked_client(one, "BLPOP", "{t}k", "0")
        slot = one.ask("CLUSTER", "KEYSLOT", "{t}k")
        # Without IMPORTING, a heartbeat between the next two commands would take the slot back and demote the target.
        two.ask("CLUSTER", "SETSLOT", slot, "IMPORTING", one.ask_text("CLUSTER", "MYID"))
        for server in (two, one):
            server.ask("CLUSTER", "SETSLOT", slot, "NODE", other)
        self.assertEqual(b"-MOVED %d %s:%d\r\n" % (slot, two.host.encode(), two.port), waiter.read_reply())

    def test_xread_with_dollar_returns_only_new_entries(self):
        server = self.server()
        server.ask("XADD", "s", "1-1", "f", "old")
        readers = [self.blocked_client(server, "XREAD", "BLOCK", "0", "STREAMS", "other", "s", "$", "$") for _ in range(10)]
        server.ask("SET", "other", "no stream")
        server.ask("XADD", "s", "2-1", "f", "new")
        for reader in readers:
            self.assertEqual(b"*1\r\n*2\r\n$1\r\ns\r\n*1\r\n*2\r\n$3\r\n2-1\r\n*2\r\n$1\r\nf\r\n$3\r\nnew\r\n",
                             reader.read_reply())

    def test_blocked_consumers_each_get_one_new_entry(self):
        server = self.server()
        server.ask("XGROUP", "CREATE", "s", "g", "$", "MKSTREAM")
        consumers = [self.blocked_client(server, "XREADGROUP", "GROUP", "g", f"c{number}", "BLOCK", "0", "STREAMS", "s", ">")
                     for number in range(20)]
        for number in range(20):
            server.ask("XADD", "s", f"{number + 1}-0", "f", "v")
        for number, consumer in enumerate(consumers):
            self.assertIn(b"\r\n%d-0\r\n" % (number + 1), consumer.read_reply())
        self.assertEqual((":", 20), server.ask("XPENDING", "s", "g")[0])

    def test_removing_the_stream_or_group_unblocks_xreadgroup(self):
        server = self.server()
        gone = b"-UNBLOCKED the stream key no longer exists\r\n"
        no_group = b"-NOGROUP the consumer group this client was blocked on no longer exists\r\n"
        for reply, *words in ((gone, "DEL", "s"), (gone, "SET", "s", "1"), (gone, "RENAME", "s", "t"), (gone, "FLUSHALL"),
                              (gone, "PEXPIRE", "s", "20"), (no_group, "XGROUP", "DESTROY", "s", "g")):
            with self.subTest(words=words):
                server.ask("DEL", "s")
                server.ask("XGROUP", "CREATE", "s", "g", "$", "MKSTREAM")
                consumer = self.blocked_client(server, "XREADGROUP", "GROUP", "g", "c", "BLOCK", "0", "STREAMS", "s", ">")
                server.ask(*words)
                self.assertEqual(reply, consumer.read_reply())

    def test_replicated_xadd_unblocks_xread_on_a_replica(self):
        primary, replica = self.server(), self.server()
        replica.ask("REPLICAOF", primary.host, primary.port)
        wait_until(lambda: replica.info("replication").get("master_link_status") == "up", 20, "the link")
        reader = self.blocked_client(replica, "XREAD", "BLOCK", "0", "STREAMS", "s", "$")
        primary.ask("XADD", "s", "7-1", "f", "v")
        self.assertIn(b"\r\n7-1\r\n", reader.read_reply())


if __name__ == "__main__":
    unittest.main()
