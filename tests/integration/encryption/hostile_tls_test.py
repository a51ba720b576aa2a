#!/usr/bin/python3
"""What a stranger may make a TLS port hold and do has an end, and others are served meanwhile.

SKEIN_TLS_PEERS (700) at once. How long the node's thread is kept is measured by tests/bench/tls.py.
"""

import contextlib
import os
import random
import socket
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import wait_until  # noqa: E402
from testbed.procfs import descriptors_of  # noqa: E402
from testbed.tls import tls_server, usual  # noqa: E402
from testbed.tls_peers import RawPeer, allow_many_descriptors, connect_crowd, hello_of  # noqa: E402
from testbed.waiting import patience  # noqa: E402

PEERS = int(os.environ.get("SKEIN_TLS_PEERS", "700"))


class Hostile(unittest.TestCase):
    def setUp(self):
        allow_many_descriptors()
        self.server = tls_server()
        self.addCleanup(self.server.stop)
        self.admin = self.server.start().connect()
        self.addCleanup(self.admin.close)

    def figure(self, name):
        return int(self.admin.ask_text("INFO").split(f"\n{name}:")[1].split()[0])

    def call(self, data=b""):
        peer = socket.create_connection(("127.0.0.1", self.server.port), patience(20))
        self.addCleanup(peer.close)
        with contextlib.suppress(OSError):
            peer.sendall(data)
        return peer

    def raw_peer(self):
        peer = RawPeer(self.server.port, usual())
        self.addCleanup(peer.close)
        return peer

    def assert_cut(self, peer):
        peer.settimeout(patience(20))
        with contextlib.suppress(ConnectionResetError):
            while peer.recv(65536):
                pass

    def test_half_handshakes_are_bounded_in_memory_and_time(self):
        hello, before = hello_of(usual().context()), self.figure("used_memory")
        for number in range(PEERS):
            self.call([hello, hello, hello[:-1], b""][number % 4] if number > 600 else hello)
        self.assertEqual(b"PONG", self.server.ask("PING"))
        if not self.server.is_sanitized():
            self.assertLess(self.figure("used_memory") - before, 40 << 20)
        wait_until(lambda: self.figure("tls_handshakes_waiting") == 0, 20, "all to be ended")
        self.assertLess(len(descriptors_of(self.server.pid)), 40)

    def test_silent_ones_take_only_the_places_that_clients_leave(self):
        self.admin.ask("CONFIG", "SET", "maxclients", 50)
        peers = [self.call() for _ in range(200)]
        for peer in peers[:150]:
            self.assert_cut(peer)
        wait_until(lambda: self.figure("tls_handshakes_waiting") <= 50, 5, "the oldest to go")
        self.assertEqual(b"PONG", self.server.ask("PING"))

    def test_a_handshake_has_a_greatest_length(self):
        announced = b"\x16\x03\x01\x40\x00" + b"\x01\x01\xff\x00" + bytes(0x4000 - 4)
        self.assert_cut(self.call(announced + (b"\x16\x03\x01\x40\x00" + bytes(0x4000)) * 5))
        wait_until(lambda: "longer than 64 KiB" in self.server.log(), 5, "the reason")

    def test_damaged_hellos(self):
        hello, chance = hello_of(usual().context()), random.Random(1)
        for _ in range(PEERS):
            damaged = bytearray(hello)
            for _ in range(chance.randint(1, 4)):
                damaged[chance.randrange(len(damaged))] = chance.randrange(256)
            with self.call(damaged) as peer:
                peer.settimeout(0.002)
                with contextlib.suppress(OSError):
                    peer.recv(1)
        wait_until(lambda: self.figure("tls_handshakes_waiting") == 0, 20, "all to be ended")
        self.assertEqual(b"PONG", self.server.ask("PING"))

    def test_a_few_key_updates_are_served_and_a_flood_is_cut(self):
        peer = self.raw_peer()
        peer.socket.sendall(peer.key_update() + peer.key_update() + peer.record(b"PING\r\n"))
        self.assertEqual(b"+PONG\r\n", peer.read())
        flood = b"".join(peer.key_update() + peer.record(b"\n") for _ in range(500))
        peer.socket.sendall(flood + peer.record(b"SET behind flood\r\n"))
        self.assert_cut(peer.socket)
        self.assertEqual(0, self.admin.ask("EXISTS", "behind"))

    def test_records_that_are_too_long_or_changed_end_the_connection(self):
        for spoil in (lambda record: b"\x17\x03\x03\xff\xff", lambda record: record[:-1] + bytes([record[-1] ^ 1]),
                      lambda record: b"SET plain text\r\n" + bytes(40_000)):
            peer = self.raw_peer()
            peer.socket.sendall(peer.record(b"INCR before\r\n") + spoil(peer.record(b"SET spoiled x\r\n")))
            self.assert_cut(peer.socket)
        self.assertEqual([("$", b"before")], self.admin.ask("KEYS", "*"))
        self.assertEqual(b"3", self.admin.ask("GET", "before"))

    def test_a_record_that_comes_byte_by_byte(self):
        peer = self.raw_peer()
        peer.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        for byte in peer.record(b"ECHO slowly\r\n"):
            peer.socket.sendall(bytes([byte]))
            self.admin.ask("PING")
        self.assertEqual(b"$6\r\nslowly\r\n", peer.read())

    def test_a_crowd_that_gives_up_quickly_gets_in(self):
        connected, _ = connect_crowd(self.server.port, usual().context(), PEERS, patience(1), patience(60))
        for peer in connected:
            peer.close()
        self.assertEqual(PEERS, len(connected))


if __name__ == "__main__":
    unittest.main()
