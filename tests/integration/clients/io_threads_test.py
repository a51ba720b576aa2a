#!/usr/bin/python3
"""Tests io-threads with real servers. The deep part `threads` also runs all other end-to-end tests with threads."""

import os
import pathlib
import sys
import tempfile
import threading
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Connection, Server, request_bytes, wait_until  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.servers import UNFORCED  # noqa: E402
from testbed.tls import tls_server  # noqa: E402

LARGE = os.urandom(3_000_000)


def threads(server):
    lines = (value for name, value in server.info("cpu").items() if name.startswith("io_thread_"))
    return [{name: float(value) for name, value in (pair.split("=") for pair in line.split(","))} for line in lines]


class Setting(unittest.TestCase):
    def test_the_default_starts_no_thread(self):
        with Server(prefix=UNFORCED) as server:
            self.assertEqual(([], "0"), (threads(server), server.info("server")["io_threads_active"]))

    def test_the_threads_are_capped_at_the_cores(self):
        for cores in ([min(os.sched_getaffinity(0))], sorted(os.sched_getaffinity(0))[:2]):
            with Server(prefix=[*UNFORCED, "taskset", "-c", ",".join(map(str, cores))], io_threads=8) as server:
                self.assertEqual(len(cores) - 1, len(threads(server)))
                self.assertIn(f"io-threads is 8, but it acts as {len(cores)}", server.log())
                self.assertIn(f"set io-threads to {len(cores)}", findings(server)["kIoThreadsCapped"]["cure"])
                self.assertEqual(("$", b"8"), server.ask("CONFIG", "GET", "io-threads")[1])


class OverTcp(unittest.TestCase):
    environment = []
    make_server = staticmethod(Server)

    def start(self, **options):
        prefix = ["env", "SKEIN_TEST_IO_THREADS=3", *self.environment]
        self.server = self.enterContext(self.make_server(prefix=prefix, repl_diskless_sync_delay=0, **options))

    def open(self):
        return self.server.connect()

    def connect(self):
        """Returns a client whose socket has moved to an I/O thread."""
        client = self.enterContext(self.open())
        client.ask("PING")
        return client

    def test_clients_are_spread_over_the_threads_and_leave_them(self):
        self.start()
        clients = [self.connect() for _ in range(8)]
        for client in clients:
            self.assertEqual(b"PONG", client.ask("PING"))
        self.assertTrue(all(thread["clients"] >= 3 and thread["reads"] >= 3 for thread in threads(self.server)))
        self.assertEqual("1", self.server.info("server")["io_threads_active"])
        for client in clients:
            client.close()
        wait_until(lambda: sum(thread["clients"] for thread in threads(self.server)) == 0, 10, "the clients to leave")

    def test_pipelines_and_large_values_keep_their_order(self):
        self.start()
        client = self.connect()
        client.send(b"".join(request_bytes("INCR", "counter") for _ in range(2000)) + request_bytes("SET", "large", LARGE)
                    + request_bytes("GET", "large") + request_bytes("INCR", "counter"))
        expected = b"".join(b":%d\r\n" % number for number in range(1, 2001)) + b"+OK\r\n$%d\r\n%s\r\n:2001\r\n" % (len(LARGE), LARGE)
        self.assertTrue(expected == client.read_exactly(len(expected)))

    def test_quit_closes_after_the_last_byte(self):
        self.start()
        client = self.connect()
        client.ask("SET", "large", LARGE)
        client.send(b"GET large\r\n" * 4 + b"SET done 1\r\nQUIT\r\n")
        wait_until(lambda: self.server.ask("EXISTS", "done"), 10, "the pipeline to run")
        self.assertTrue(b"$%d\r\n%s\r\n" % (len(LARGE), LARGE) * 4 + b"+OK\r\n" * 2 == client.read_until_closed())

    def test_requests_that_are_sent_just_before_a_close_are_executed(self):
        self.start()
        for _ in range(3):
            client = self.connect()
            client.send(b"CLIENT REPLY OFF\r\n" + b"INCR counter\r\n" * 60_000)
            client.close()
        wait_until(lambda: self.server.ask("GET", "counter") == b"180000", 10, "all increments")

    def test_a_blocked_client_that_disconnects_takes_nothing(self):
        self.start()
        client = self.connect()
        client.send(b"BLPOP list 0\r\n")
        wait_until(lambda: self.server.info("clients")["blocked_clients"] == "1", 10, "BLPOP to block")
        client.close()
        wait_until(lambda: self.server.info("clients")["blocked_clients"] == "0", 10, "the disconnect to be noticed")
        self.server.ask("RPUSH", "list", "value")
        self.assertEqual(1, self.server.ask("LLEN", "list"))

    def test_a_subscriber_that_does_not_read_reaches_its_limit(self):
        self.start(client_output_buffer_limit=["pubsub", "1mb", 0, 0])
        subscriber, publisher = self.connect(), self.connect()
        subscriber.ask("SUBSCRIBE", "channel")
        self.assertIn(0, (publisher.ask("PUBLISH", "channel", LARGE[:100_000]) for _ in range(1000)))
        self.assertIn("overcoming of output buffer limits", self.server.log())

    def test_shutdown_answers_the_requests_before_it(self):
        self.start()
        client = self.connect()
        client.send(b"INCR counter\r\n" * 500 + b"SHUTDOWN NOSAVE\r\n")
        self.assertEqual(b"".join(b":%d\r\n" % number for number in range(1, 501)), client.read_until_closed())
        self.assertEqual(0, self.server.wait())


class WithTinyRings(OverTcp):
    environment = ["SKEIN_TEST_IO_RING_BYTES=16384"]


class OverTls(OverTcp):
    make_server = staticmethod(tls_server)


class OverAUnixSocket(OverTcp):
    def start(self, **options):
        self.path = self.enterContext(tempfile.TemporaryDirectory()) + "/socket"
        super().start(unixsocket=self.path, **options)

    def open(self):
        return Connection(path=self.path)


class WhoMoves(unittest.TestCase):
    prefix = ["env", "SKEIN_TEST_IO_THREADS=2"]

    def test_an_unauthenticated_client_stays_on_the_main_thread(self):
        with Server(prefix=self.prefix, password="secret") as server, Connection(server.port) as client:
            def threaded_clients():  # The connection that asks has also moved, after its AUTH.
                return threads(server)[0]["clients"] - 1
            self.assertIn(b"NOAUTH", client.request("GET", "key"))
            wait_until(lambda: threaded_clients() == 0, 10, "earlier clients to leave")
            client.ask("AUTH", "secret")
            wait_until(lambda: threaded_clients() == 1, 10, "the client to move")

    def test_a_replica_returns_to_the_main_thread_under_load(self):
        with Server(prefix=self.prefix, repl_diskless_sync_delay=0) as primary, Server() as replica:
            done = threading.Event()

            def write():
                with primary.connect() as client:
                    while not done.is_set():
                        client.ask("INCR", "counter")
            writer = threading.Thread(target=write)
            writer.start()
            try:
                replica.ask("REPLICAOF", primary.host, primary.port)
                wait_until(lambda: replica.info("replication")["master_link_status"] == "up", 20, "the full sync")
            finally:
                done.set()
                writer.join()
            wait_until(lambda: replica.ask("GET", "counter") == primary.ask("GET", "counter"), 10, "the replica to catch up")
            wait_until(lambda: threads(primary)[0]["clients"] == 0, 10, "the thread to have no connection")
            self.assertEqual("1", primary.info("stats")["sync_full"])

    def test_an_idle_thread_sleeps(self):
        with Server(prefix=self.prefix, hz=100) as server, server.connect() as idle:
            idle.ask("PING")
            [worker] = (task for task in pathlib.Path(f"/proc/{server.pid}/task").iterdir()
                        if (task / "comm").read_text() == "io_thd_1\n")

            def switches(task):
                return int((task / "schedstat").read_text().split()[2])

            def stays_asleep():
                main = worker.parent / str(server.pid)
                before, ticks = (worker / "schedstat").read_text(), switches(main)
                wait_until(lambda: switches(main) > ticks + 20, 10, "the main thread's timer")
                return before == (worker / "schedstat").read_text()
            wait_until(stays_asleep, 10, "the I/O thread to use no CPU")


if __name__ == "__main__":
    unittest.main()
