#!/usr/bin/python3
"""Tests that malicious peers can use only bounded resources on a TLS port, and that other clients are still served.

SKEIN_TLS_PEERS sets the number of concurrent peers (default 700).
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

    def info_field(self, name):
        return int(self.admin.ask_text("INFO").split(f"\n{name}:")[1].split()[0])

    def connect_and_send(self, data=b""):
        peer = socket.create_connection(("127.0.0.1", self.server.port), patience(20))
        self.addCleanup(peer.close)
        with contextlib.suppress(OSError):
            peer.sendall(data)
        return peer

    def raw_peer(self):
        peer = RawPeer(self.server.port, usual())
        self.addCleanup(peer.close)
        return peer

    def assert_disconnected(self, peer):
        peer.settimeout(patience(20))
        with contextlib.suppress(ConnectionResetError):
            while peer.recv(65536):
                pass

    def test_incomplete_handshakes_are_bounded_in_memory_and_time(self):
        hello, before = hello_of(usual().context()), self.info_field("used_memory")
        for number in range(PEERS):
            self.connect_and_send([hello, hello, hello[:-1], b""][number % 4] if number > 600 else hello)
        self.assertEqual(b"PONG", self.server.ask("PING"))
        if not self.server.is_sanitized():
            self.assertLess(self.info_field("used_memory") - before, 40 << 20)
        wait_until(lambda: self.info_field("tls_handshakes_waiting") == 0, 20, "all pending handshakes to be closed")
        self.assertLess(len(descriptors_of(self.server.pid)), 40)

    def test_silent_connections_are_evicted_at_maxclients(self):
        self.admin.ask("CONFIG", "SET", "maxclients", 50)
        peers = [self.connect_and_send() for _ in range(200)]
        for peer in peers[:150]:
            self.assert_disconnected(peer)
        wait_until(lambda: self.info_field("tls_handshakes_waiting") <= 50, 5, "the oldest connections to be closed")
        self.assertEqual(b"PONG", self.server.ask("PING"))

    def test_handshake_over_64_kib_is_rejected(self):
        announced = b"\x16\x03\x01\x40\x00" + b"\x01\x01\xff\x00" + bytes(0x4000 - 4)
        self.assert_disconnected(self.connect_and_send(announced + (b"\x16\x03\x01\x40\x00" + bytes(0x4000)) * 5))
        wait_until(lambda: "longer than 64 KiB" in self.server.log(), 5, "the reason in the log")

    def test_server_survives_corrupt_client_hellos(self):
        hello, rng = hello_of(usual().context()), random.Random(1)
        for _ in range(PEERS):
            damaged = bytearray(hello)
            for _ in range(rng.randint(1, 4)):
                damaged[rng.randrange(len(damaged))] = rng.randrange(256)
            with self.connect_and_send(damaged) as peer:
                peer.settimeout(0.002)
                with contextlib.suppress(OSError):
                    peer.recv(1)
        wait_until(lambda: self.info_field("tls_handshakes_waiting") == 0, 20, "all pending handshakes to be closed")
        self.assertEqual(b"PONG", self.server.ask("PING"))

    def test_a_few_key_updates_are_accepted_but_a_flood_disconnects(self):
        peer = self.raw_peer()
        peer.socket.sendall(peer.key_update() + peer.key_update() + peer.record(b"PING\r\n"))
        self.assertEqual(b"+PONG\r\n", peer.read())
        flood = b"".join(peer.key_update() + peer.record(b"\n") for _ in range(500))
        peer.socket.sendall(flood + peer.record(b"SET behind flood\r\n"))
        self.assert_disconnected(peer.socket)
        self.assertEqual(0, self.admin.ask("EXISTS", "behind"))

    def test_oversized_or_corrupt_records_close_the_connection(self):
        for spoil in (lambda record: b"\x17\x03\x03\xff\xff", lambda record: record[:-1] + bytes([record[-1] ^ 1]),
                      lambda record: b"SET plain text\r\n" + bytes(40_000)):
            peer = self.raw_peer()
            peer.socket.sendall(peer.record(b"INCR before\r\n") + spoil(peer.record(b"SET spoiled x\r\n")))
            self.assert_disconnected(peer.socket)
        self.assertEqual([("$", b"before")], self.admin.ask("KEYS", "*"))
        self.assertEqual(b"3", self.admin.ask("GET", "before"))

    def test_record_sent_byte_by_byte_is_reassembled(self):
        peer = self.raw_peer()
        peer.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        for byte in peer.record(b"ECHO slowly\r\n"):
            peer.socket.sendall(bytes([byte]))
            self.admin.ask("PING")
        self.assertEqual(b"$6\r\nslowly\r\n", peer.read())

    def test_all_clients_connect_in_a_connection_storm_with_short_timeouts(self):
        connected, _ = connect_crowd(self.server.port, usual().context(), PEERS, patience(1), patience(60))
        for peer in connected:
            peer.close()
        self.assertEqual(PEERS, len(connected))


if __name__ == "__main__":
    unittest.main()
