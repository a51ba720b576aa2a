#!/usr/bin/python3
"""Whatever clients make the server hold, its resident memory grows by at most maxmemory-clients and a third."""

import contextlib
import os
import pathlib
import re
import signal
import socket
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, request_bytes, wait_until  # noqa: E402

MB = 1024 * 1024
LRANGE = request_bytes("LRANGE", "list", 0, -1)


class ClientMemory(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server())
        self.admin = self.enterContext(self.server.connect())
        self.admin.ask("CLIENT", "NO-EVICT", "on")
        self.admin.ask("RPUSH", "list", *[b"x" * 1000] * 100)
        self.admin.ask("SETRANGE", "large", 8 * MB - 100, "x")

    def resident(self, field):
        return int(re.search(rf"{field}:\s*(\d+)", pathlib.Path(f"/proc/{self.server.pid}/status").read_text())[1]) * 1024

    def connect(self, count):
        clients = [self.enterContext(self.server.connect()) for _ in range(count)]
        for client in clients:
            client.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65536)
            client.ask("PING")
        return clients

    def send_together(self, count, requests):
        """The server finds all clients ready in one iteration of its event loop. They never read."""
        clients = self.connect(count)
        self.server.signal(signal.SIGSTOP)
        for client in clients:
            client.send(requests)
        self.server.signal(signal.SIGCONT)

    def is_idle(self):
        before, after = (int(re.search(r"commands_processed:(\d+)", self.admin.ask_text("INFO", "stats"))[1]) for _ in range(2))
        return after == before + 1

    @contextlib.contextmanager
    def limited_to(self, limit, unless=lambda: False):
        """Expects an eviction, unless that condition holds, and checks the peak memory in either case."""
        self.admin.ask("CONFIG", "SET", "maxmemory-clients", limit)
        before = self.resident("VmRSS")
        yield
        wait_until(lambda: self.server.info("stats")["evicted_clients"] != "0" or unless(), 30, "an eviction")
        wait_until(self.is_idle, 30, "the pipelines to end")
        if not self.server.is_sanitized():
            self.assertLessEqual((self.resident("VmHWM") - before) / MB, limit * 4 / 3 / MB)

    def test_pipelines_with_an_output_buffer_limit(self):
        self.admin.ask("CONFIG", "SET", "client-output-buffer-limit", "normal 8mb 4mb 3")

        # I/O threads pass the requests on gradually, so each client can reach its own limit before the total is reached.
        def have_all_reached_their_own_limit():
            info = self.server.info()
            return (info["io_threads_active"], info["client_output_buffer_limit_disconnections"]) == ("1", "60")

        with self.limited_to(192 * MB, unless=have_all_reached_their_own_limit):
            self.send_together(60, LRANGE * 300)

    def test_pipelines_that_write(self):
        with self.limited_to(48 * MB):
            self.send_together(60, (b"INCR n\r\n" + LRANGE) * 100)

    def test_one_large_value_for_each_client(self):
        with self.limited_to(48 * MB):
            self.send_together(40, b"GET large\r\n")

    def test_a_pipeline_of_large_values(self):
        with self.limited_to(48 * MB):
            self.send_together(4, b"GET large\r\n" * 32)

    def test_one_reply_larger_than_the_limit(self):
        with self.limited_to(48 * MB):
            self.send_together(2, b"MGET" + b" large" * 30 + b"\r\n")

    def test_replies_that_are_each_nearly_the_limit(self):
        with self.limited_to(48 * MB):
            self.send_together(6, b"MULTI\r\n" + LRANGE * 430 + b"INCR n\r\nEXEC\r\n")

    def test_replies_of_different_shapes(self):
        with self.limited_to(48 * MB):
            for requests in (LRANGE * 100, b"GETEX large\r\n", b"GETRANGE large 0 300000\r\n" * 40) * 2:
                self.send_together(15, requests)

    def test_blocked_clients_that_are_served_together(self):
        with self.limited_to(48 * MB):
            self.send_together(200, b"XREAD BLOCK 0 STREAMS stream $\r\n")
            wait_until(lambda: self.server.info("clients")["blocked_clients"] == "200", 10, "the readers to block")
            self.admin.ask("XADD", "stream", "*", "field", b"x" * MB)

    def test_subscribers(self):
        for number, client in enumerate(self.connect(30)):
            client.request("PSUBSCRIBE", f"[c{number}]")
        with self.limited_to(48 * MB):
            self.admin.ask("EVAL", "for i = 1, 10000 do redis.call('PUBLISH', 'c', ARGV[1]) end", 0, b"x" * 900)

    def test_unfinished_requests(self):
        clients = self.connect(60)
        with self.limited_to(48 * MB):
            for piece in (b"*2\r\n$4\r\nECHO\r\n$100000000\r\n", *[b"x" * (MB // 4)] * 40):
                for client in clients:
                    with contextlib.suppress(ConnectionError):
                        client.send(piece)

    def test_a_client_that_reads_gets_more_than_the_limit(self):
        self.admin.ask("CONFIG", "SET", "maxmemory-clients", 12 * MB)
        with self.server.connect() as client:
            for _ in range(4):
                self.assertEqual(8 * MB - 99, len(client.ask("GET", "large")))
        self.assertEqual(3, len(self.admin.ask("MGET", "large", "large", "large")), "CLIENT NO-EVICT")
        self.assertEqual("0", self.server.info("stats")["evicted_clients"])


if __name__ == "__main__":
    unittest.main()
