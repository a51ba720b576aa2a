#!/usr/bin/python3
"""Clients pipeline, block, subscribe, disconnect and are killed, over TCP and TLS, while a server with I/O threads takes snapshots.

SKEIN_STRESS_SECONDS (6) is the total duration. The deep part `tsan` runs this for 20 minutes under ThreadSanitizer.
"""

import collections
import contextlib
import os
import random
import socket
import struct
import sys
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Connection, Server, free_port, request_bytes, wait_until  # noqa: E402
from testbed.resp import Closed  # noqa: E402
from testbed.tls import usual  # noqa: E402

SECONDS = float(os.environ.get("SKEIN_STRESS_SECONDS", 6))


def bulk(value):
    return b"$%d\r\n%s\r\n" % (len(value), value)


class Stress(unittest.TestCase):
    def connect(self, rng):
        uses_tls = rng.random() < 0.3
        client = Connection(self.tls_port, tls=self.tls) if uses_tls else self.server.connect()
        client.id = client.ask("CLIENT", "ID")
        return client

    def pipeline(self, rng):
        with self.connect(rng) as client:
            for _ in range(10):
                values = [rng.randbytes(rng.choice([1, 10, 100, 3000, 70_000])) for _ in range(rng.randint(1, 12))]
                key = f"value{client.id}"
                client.send(b"".join(request_bytes("SET", key, value, "EX", 600) + request_bytes("GETDEL", key) for value in values))
                expected = b"".join(b"+OK\r\n" + bulk(value) for value in values)
                self.assertTrue(expected == client.read_exactly(len(expected)))
            client.send(b"ECHO last\r\nQUIT\r\n")
            self.assertEqual(bulk(b"last") + b"+OK\r\n", client.read_until_closed())

    def block(self, rng):
        with self.connect(rng) as consumer, self.connect(rng) as producer:
            key = f"list{consumer.id}".encode()
            for number in range(10):
                consumer.send(request_bytes("BLPOP", key, 0) + request_bytes("ECHO", number))
                producer.ask("RPUSH", key, number)
                self.assertEqual(b"*2\r\n" + bulk(key) + bulk(b"%d" % number), consumer.read_reply())
                self.assertEqual(bulk(b"%d" % number), consumer.read_reply())

    def subscribe(self, rng):
        with self.connect(rng) as subscriber, self.connect(rng) as publisher:
            channel = f"channel{subscriber.id}".encode()
            subscriber.ask("SUBSCRIBE", channel, "shared")
            messages = [rng.randbytes(rng.choice([5, 20_000])) for _ in range(20)]
            for message in messages:
                self.assertEqual(1, publisher.ask("PUBLISH", channel, message))
            publisher.ask("PUBLISH", "shared", "x" * 2000)
            while messages:
                if channel in (reply := subscriber.read_reply())[:60]:
                    self.assertTrue(reply.endswith(bulk(messages.pop(0))))

    def leave_busy(self, client, rng):
        client.send(rng.choice([b"GET large\r\n" * 40, b"BLPOP nothing 0\r\nPING\r\n", b"*2\r\n$4\r\nECHO\r\n$99999\r\nab",
                                b"SUBSCRIBE shared\r\n", b"PSYNC ? -1\r\n"]))

    def disconnect(self, rng):
        with self.connect(rng) as client:
            self.leave_busy(client, rng)
            if rng.random() < 0.5:  # Closing then sends a reset.
                client.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))

    def kill(self, rng):
        with self.connect(rng) as victim, self.connect(rng) as killer:
            self.leave_busy(victim, rng)
            self.assertEqual(1, killer.ask("CLIENT", "KILL", "ID", victim.id))
            with contextlib.suppress(Closed, ConnectionError, OSError):
                victim.read_until_closed()

    def snapshot(self, rng):
        with self.connect(rng) as client:
            client.request(rng.choice(["BGSAVE", "BGREWRITEAOF"]))
            client.ask("INFO", "everything")
            client.ask("CLIENT", "LIST")

    def stress(self, environment):
        self.tls, self.tls_port = usual().context(), free_port()
        self.server = self.enterContext(Server(prefix=["env", "SKEIN_TEST_IO_THREADS=4", *environment], tls_port=self.tls_port,
                                               maxmemory="1gb", maxmemory_clients="500mb", repl_diskless_sync_delay=0,
                                               loglevel="warning", **usual().directives))
        self.server.ask("SET", "large", "v" * 100_000)
        actions = [self.pipeline, self.block, self.subscribe, self.disconnect, self.kill, self.snapshot]
        end = time.monotonic() + SECONDS / 2

        def work(seed):
            rng = random.Random(seed)
            done = collections.Counter()
            while time.monotonic() < end or not done:
                for action in rng.sample(actions, len(actions)):
                    action(rng)
                    done[action.__name__] += 1
            return done
        with ThreadPoolExecutor(6) as pool:
            done = sum(pool.map(work, range(6)), collections.Counter())
        wait_until(lambda: self.server.info("clients")["connected_clients"] == "1", 20, "all clients to be gone")
        stats = self.server.info("stats")
        print(dict(done), {name: stats[name] for name in ("total_commands_processed", "total_forks")})
        self.assertGreater(int(stats["io_threaded_writes_processed"]), 100)
        self.assertEqual(0, self.server.terminate())

    def test_normal_rings(self):
        self.stress([])

    def test_tiny_rings(self):
        self.stress(["SKEIN_TEST_IO_RING_BYTES=8192"])


if __name__ == "__main__":
    unittest.main()
