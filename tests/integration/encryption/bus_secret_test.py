#!/usr/bin/python3
"""Tests cluster-secret: unauthenticated packets have no effect, and a live cluster can enable, rotate and disable the secret.

SKEIN_FORGED_PACKETS sets the number of packets for each kind of forgery and source address (default 500).
"""

import contextlib
import hmac
import os
import random
import signal
import socket
import struct
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Cluster, Server, bus, free_port, reference_binary, server_binary, wait_until  # noqa: E402
from testbed.clusters import info, nodes, own_id, view  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.steady import unharmed  # noqa: E402

OLD, NEW = "the-old-secret-of-the-bus", "the-new-secret-of-the-bus"
PACKETS = int(os.environ.get("SKEIN_FORGED_PACKETS", "500"))
MAC_OFFSET, CHALLENGE = 2225, 24
IP_BIND_ADDRESS_NO_PORT = 24


class Link:
    """An outgoing cluster bus connection that implements the handshake in src/cluster/bus/README.md."""

    def __init__(self, server, source="127.0.0.1", nonce=None):
        self.socket = socket.socket()
        self.socket.settimeout(20)
        # Defer the choice of port to `connect`. `bind` cannot pick a recently used port, and would run out of ports.
        self.socket.setsockopt(socket.IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, 1)
        self.socket.bind((source, 0))
        self.socket.connect((server.host, server.port + 10000))
        self.nonce = nonce or os.urandom(16)
        self.socket.sendall(b"SkA1" + bytes(4) + self.nonce)
        self.challenge = self.socket.recv(CHALLENGE, socket.MSG_WAITALL)

    def signed(self, packet, count, secret):
        key = secret.encode()
        sealed = packet[:MAC_OFFSET] + b"\1" + hmac.digest(key, b"number", "sha256")[:2] + bytes(18) + packet[MAC_OFFSET + 21:]
        tag = hmac.digest(key, b"caller" + self.challenge[8:] + self.nonce + struct.pack(">Q", count) + sealed, "sha256")
        return sealed[:MAC_OFFSET + 5] + tag[:16] + sealed[MAC_OFFSET + 21:]

    def send_and_close(self, data):
        """Sends the data, shuts down the sending side, and returns everything that the node replies."""
        reply = b""
        with self.socket, contextlib.suppress(OSError):
            self.socket.sendall(data)
            self.socket.shutdown(socket.SHUT_WR)
            while more := self.socket.recv(65536):
                reply += more
        return reply


def received_count(server, kind):
    return int(info(server).get(f"cluster_stats_messages_{kind}_received", 0))


class SecretCase(unittest.TestCase):
    def create(self, replicas=1, **options):
        cluster = Cluster(**options)
        self.addCleanup(cluster.stop)
        cluster.start().create(replicas)
        cluster.settle()
        return cluster


class UnauthenticatedPeers(SecretCase):
    def test_no_packet_without_the_secret_changes_anything(self):
        cluster = self.create(0, count=3, **{"cluster-secret": OLD})
        target, (member, victim) = cluster.servers[0], map(own_id, cluster.servers[1:])
        rng = random.Random(1)
        # The real nodes send no packets of these types here, so the counters show whether a forged one was accepted.
        harmful = [bus.packet(bus.FAIL, member, victim.encode(), epoch=99), bus.packet(bus.MEET, "e" * 40, port=free_port(), epoch=99),
                   bus.packet(bus.MEET, member, bus.forgotten_extension(victim), extensions=1, epoch=99)]
        honest = Link(target)
        recorded = honest.signed(bus.packet(bus.MEET, member, port=cluster.servers[1].port), 0, OLD)
        meets = received_count(target, "meet")
        self.assertTrue(honest.send_and_close(recorded).startswith(b"RCmb"))
        self.assertEqual(meets + 1, received_count(target, "meet"))
        cluster.wait_agreed()

        def flip_bit(packet):
            at = rng.randrange(len(packet))
            return packet[:at] + bytes([packet[at] ^ 1 << rng.randrange(8)]) + packet[at + 1:]

        kinds = {
            "unsigned": lambda link, packet: packet,
            "forged": lambda link, packet: link.signed(packet, 0, NEW),
            "changed": lambda link, packet: flip_bit(link.signed(packet, 0, OLD)),
            "replayed": lambda link, packet: recorded,
            "truncated": lambda link, packet: link.signed(packet, 0, OLD)[:rng.randrange(1, len(packet))],
            "re-ordered": lambda link, packet: link.signed(packet, 1, OLD) + link.signed(packet, 0, OLD),
        }

        def state():
            return view(target), info(target)["cluster_current_epoch"], received_count(target, "meet"), received_count(target, "fail")

        before = state()
        for kind, make in kinds.items():
            for source in ("127.0.0.1", "127.0.0.77"):
                for _ in range(PACKETS):
                    link = Link(target, source, honest.nonce)
                    self.assertEqual(b"SkA1", link.challenge[:4])
                    self.assertEqual(b"", link.send_and_close(make(link, rng.choice(harmful))), kind)
                self.assertEqual(before, state(), kind)
        self.assertGreater(int(target.info("stats")["cluster_secret_packets_refused"]), 8 * PACKETS)

    def test_peer_without_the_secret_gets_one_challenge_and_cannot_join(self):
        with Server(cluster_enabled="yes", cluster_secret=OLD, cluster_node_timeout=1000) as node:
            with bus.BusSocket(node) as peer:
                peer.send(bus.packet(bus.PING, "a" * 40) * 20)
                reply = b"".join(iter(lambda: peer.socket.recv(4096), b""))
                self.assertEqual((b"SkA1", CHALLENGE), (reply[:4], len(reply)))
            for binary, options in ((reference_binary(), {}), (server_binary(), {}), (server_binary(), {"cluster_secret": NEW})):
                with Server(binary, cluster_enabled="yes", cluster_node_timeout=1000, **options) as other:
                    other.ask("CLUSTER", "MEET", node.host, node.port)
                    node.ask("CLUSTER", "MEET", other.host, other.port)
                    wait_until(lambda each=other: len(nodes(node)) == len(nodes(each)) == 1, 20, "both handshakes to time out")
            self.assertEqual("0", info(node)["cluster_stats_messages_received"])
            self.assertIn("signed with another cluster-secret", node.log())

    def test_accept_mode_admits_redis_but_prevents_impersonation_of_signing_nodes(self):
        servers = [Server(reference_binary(), cluster_enabled="yes", cluster_node_timeout=4000)]
        servers += [Server(cluster_enabled="yes", cluster_node_timeout=4000, cluster_secret=OLD, cluster_secret_mode="accept")
                    for _ in range(2)]
        for server in servers:
            self.addCleanup(server.stop)
            server.start().ask("CLUSTER", "MEET", servers[0].host, servers[0].port)
        redis, target, signer = servers

        def answer_to(sender):
            with bus.BusSocket(target) as forger:
                forger.send(bus.packet(bus.PING, sender, port=signer.port, marked=False))
                return forger.socket.recv(bus.HEADER, socket.MSG_WAITALL if sender == "a" * 40 else 0)

        wait_until(lambda: target.info("stats")["cluster_secret_signers"] == "1", 20, "the other Skein to sign")
        wait_until(lambda: answer_to(own_id(signer)).startswith(b"SkA1"), 20, "a challenge for the signer's node ID")
        # The answer has no signature, and its only flag says that the sender supports atomic slot migration.
        self.assertEqual(bytes([64]) + bytes(21), answer_to("a" * 40)[MAC_OFFSET - 1:MAC_OFFSET + 21])
        found = findings(target)
        self.assertIn(redis.address, found["kSecretNotShared"]["text"])
        self.assertNotIn(signer.address, found["kSecretNotShared"]["text"])
        self.assertNotIn("safe now", found["kSecretNotRequired"]["cure"])
        self.assertNotIn("Bad message", redis.log())
        # A node that restarts without the secret is still accepted.
        signer.kill()
        signer.options["cluster-secret"] = None
        signer.start()
        wait_until(lambda: received_count(signer, "pong") > 2 and answer_to(own_id(signer)).startswith(b"RCmb"), 20, "unsigned packets to be accepted")

    def test_copied_node_id_is_detected_when_a_secret_is_set(self):
        for mode in ("require", "accept"):
            with Server(cluster_enabled="yes", cluster_secret=OLD) as first:
                twin = Server(cluster_enabled="yes", cluster_secret=OLD, cluster_secret_mode=mode)
                self.addCleanup(twin.stop)
                (twin.folder / "nodes.conf").write_bytes((first.folder / "nodes.conf").read_bytes())
                self.assertEqual(1, twin.launch().wait())
                self.assertIn("was copied from a node that is running", twin.log())


class SecretAdministration(SecretCase):
    def test_enable_rotate_and_disable_the_secret_under_write_load(self):
        cluster = self.create()

        def wait_for_advice(name, text, servers=cluster.servers):
            wait_until(lambda: all(text in findings(server).get(name, {}).get("cure", "") for server in servers), 30, text)

        with unharmed(self, cluster) as write_on:
            def config_set(*words, servers=cluster.servers):
                for server in servers:
                    server.ask("CONFIG", "SET", *words)
                    write_on()

            config_set("cluster-secret-mode", "accept", "cluster-secret", OLD)
            wait_for_advice("kSecretNotRequired", "safe now")
            config_set("cluster-secret-mode", "require")
            *most, last = cluster.servers
            config_set("cluster-secret", f"{OLD} {NEW}", servers=most)
            wait_for_advice("kSecretInRotation", f"put it first, which is not safe until it is known to {last.address}", most)
            config_set("cluster-secret", f"{OLD} {NEW}", servers=[last])
            wait_for_advice("kSecretInRotation", "put it first, which is safe now")
            config_set("cluster-secret", f"{NEW} {OLD}", servers=most)
            wait_for_advice("kSecretInRotation", f"remove it, which is not safe until the first is used by {last.address}", most)
            config_set("cluster-secret", f"{NEW} {OLD}", servers=[last])
            wait_for_advice("kSecretInRotation", "remove it, which is safe now")
            config_set("cluster-secret", NEW)
            wait_until(lambda: not any("Secret" in name for server in cluster.servers for name in findings(server)), 30, "the findings to clear")
            self.assertFalse([server.address for server in cluster.servers if "another cluster-secret" in server.log()])
            old = Link(last)
            self.assertEqual(b"", old.send_and_close(old.signed(bus.packet(bus.PING, "a" * 40), 0, OLD)))
            config_set("cluster-secret-mode", "accept")
            config_set("cluster-secret", "")
        self.assertFalse([server.address for server in cluster.servers if OLD in server.log() or NEW in server.log()])

    def test_failover_and_large_messages(self):
        cluster = self.create(**{"cluster-secret": OLD})
        first, second = cluster.servers[:2]
        with second.connect() as subscriber:
            subscriber.ask("SUBSCRIBE", "news")
            for size in (1, 70_000, 5_000_000):
                message = os.urandom(size)
                first.ask("PUBLISH", "news", message)
                self.assertTrue(subscriber.read_reply().endswith(message + b"\r\n"))
        gone = own_id(first)
        first.kill()
        wait_until(lambda: not nodes(second)[gone]["slots"], 60, "the failover")
        first.start()
        cluster.wait_agreed()

    def test_sighup_reloads_the_secret_file_and_rejects_an_empty_one(self):
        server = Server(cluster_enabled="yes", cluster_secret_file="secret")
        self.addCleanup(server.stop)
        path = server.folder / "secret"

        def accepts(secret):
            link = Link(server)
            return link.send_and_close(link.signed(bus.packet(bus.PING, "a" * 40), 0, secret)) != b""

        for content, error in ((None, "No such file"), ("\n", "there is no secret in it"), ("short\n", "at least 16")):
            if content is not None:
                path.write_text(content)
            self.assertEqual(1, server.launch().wait())
            self.assertIn(error, server.log())
        path.write_text(f"\ufeff{OLD}\r\n")
        server.start()
        self.assertEqual([True, False], [accepts(OLD), accepts(NEW)])
        path.write_text("")
        server.signal(signal.SIGHUP)
        wait_until(lambda: "previous secrets stay in use" in server.log(), 10, "the refusal")
        self.assertEqual([True, False], [accepts(OLD), accepts(NEW)])
        path.write_text(f"{NEW}\n{OLD}\n")
        server.signal(signal.SIGHUP)
        wait_until(lambda: accepts(NEW) and accepts(OLD), 10, "both secrets")
        with self.assertRaisesRegex(AssertionError, "both set; remove one"):
            server.ask("CONFIG", "SET", "cluster-secret", NEW)


if __name__ == "__main__":
    unittest.main()
