#!/usr/bin/python3
"""CLIENT CAPA redirect: a replica outside cluster mode sends such clients to its primary."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, request_bytes, wait_until  # noqa: E402
from testbed.mixed import is_primary  # noqa: E402
from testbed.replication import follow, wait_caught_up, wait_link_down  # noqa: E402
from testbed.sync import OK, pause, request, resume, wait_info  # noqa: E402

VALUE = b"$1\r\nv\r\n"


def redirect_to(server):
    return f"-REDIRECT {server.address}\r\n".encode()


class Redirects(unittest.TestCase):
    def setUp(self):
        self.primary, self.replica = (self.enterContext(Server(repl_diskless_sync_delay=0)) for _ in range(2))
        self.primary.ask("SET", "k", "v")
        follow(self.replica, self.primary)

    def connect(self, server):
        client = self.enterContext(server.connect())
        client.ask("CLIENT", "CAPA", "unknown", "redirect")
        return client

    def test_reads_are_redirected_unless_the_client_is_readonly(self):
        client, moved = self.connect(self.replica), redirect_to(self.primary)
        for command, reply in (("PING", b"+PONG\r\n"), ("GET k", moved), ("SET k w", moved), ("READONLY", OK), ("GET k", VALUE),
                               ("SET k w", moved), ("READWRITE", OK), ("GET k", moved)):
            self.assertEqual(reply, client.request(*command.split()), command)
        self.assertEqual(VALUE, request(self.replica, "GET", "k"))
        self.assertRegex(request(self.replica, "SET", "k", "w"), b"^-READONLY")
        self.primary.kill()
        wait_link_down(self.replica)
        self.assertEqual(moved, client.request("GET", "k"))
        self.replica.ask("REPLICAOF", "NO", "ONE")
        self.assertEqual(OK, client.request("SET", "k", "w"))

    def test_a_redirected_command_aborts_the_transaction(self):
        client = self.connect(self.replica)
        client.ask("MULTI")
        self.assertEqual(redirect_to(self.primary), client.request("SET", "k", "w"))
        self.assertRegex(client.request("EXEC"), b"^-EXECABORT")

    def test_clients_follow_a_failover(self):
        queued, blocked, writer, reader = (self.connect(self.primary) for _ in range(4))
        queued.ask("MULTI")
        queued.ask("SET", "k", "queued")
        blocked.send(request_bytes("BLPOP", "list", 0))
        wait_info(self.primary, blocked_clients=1)
        pause(self.replica)
        self.addCleanup(resume, self.replica)
        self.primary.ask("SET", "unacknowledged", "v")
        self.primary.ask("FAILOVER")
        writer.send(request_bytes("SET", "k", "paused"))
        self.assertEqual(VALUE, reader.request("GET", "k"))
        resume(self.replica)

        moved = redirect_to(self.replica)
        self.assertEqual([moved] * 2, [blocked.read_reply(), writer.read_reply()])
        # A client that follows the redirection at once must find a primary.
        self.assertTrue(is_primary(self.replica))
        self.assertEqual([moved] * 2, [reader.request("GET", "k"), queued.request("EXEC")])
        self.assertEqual([b"+PONG\r\n"] * 4, [client.request("PING") for client in (queued, blocked, writer, reader)])
        self.assertEqual(b"v", self.replica.ask("GET", "k"))

    def block_clients_in_a_stalled_failover(self):
        worker, writer, reader = clients = [self.connect(self.primary) for _ in range(3)]
        worker.send(request_bytes("BLPOP", "jobs", 0))
        wait_info(self.primary, blocked_clients=1)
        pause(self.replica)
        self.addCleanup(resume, self.replica)
        self.primary.ask("FAILOVER", "TO", self.replica.host, self.replica.port, "TIMEOUT", 1, "FORCE")
        wait_info(self.primary, master_failover_state="failover-in-progress")
        writer.send(request_bytes("RPUSH", "jobs", "a"))
        reader.send(request_bytes("GET", "k"))
        wait_info(self.primary, blocked_clients=3)
        return clients

    def test_clients_are_redirected_only_when_the_failover_has_ended(self):
        clients = self.block_clients_in_a_stalled_failover()
        readonly = self.connect(self.primary)
        readonly.ask("READONLY")
        self.assertEqual(VALUE, readonly.request("GET", "k"))
        resume(self.replica)
        self.assertEqual([redirect_to(self.replica)] * 3, [client.read_reply() for client in clients])
        self.assertTrue(is_primary(self.replica))

    def test_clients_are_served_after_an_aborted_failover(self):
        clients = self.block_clients_in_a_stalled_failover()
        self.primary.ask("FAILOVER", "ABORT")
        self.assertEqual([request_bytes("jobs", "a"), b":1\r\n", VALUE], [client.read_reply() for client in clients])

    def test_a_blocked_readonly_client_stays_through_a_failover(self):
        client = self.connect(self.primary)
        client.ask("READONLY")
        client.send(request_bytes("XREAD", "BLOCK", 0, "STREAMS", "events", "$"))
        wait_info(self.primary, blocked_clients=1)
        self.primary.ask("FAILOVER")
        wait_until(lambda: is_primary(self.replica))
        wait_caught_up(self.replica, self.primary)
        self.replica.ask("XADD", "events", "*", "field", "after the failover")
        self.assertIn(b"after the failover", client.read_reply())


if __name__ == "__main__":
    unittest.main()
