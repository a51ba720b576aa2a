#!/usr/bin/python3
"""Replies that come from a cache or from running totals are never stale."""

import os
import re
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, request_bytes, wait_until  # noqa: E402
from testbed.resp import texts  # noqa: E402


class PolledReplies(unittest.TestCase):
    def test_cluster_slots_follows_every_change(self):
        with Server(cluster_enabled="yes", cluster_announce_ip="127.0.0.1") as server, server.connect() as client:
            def slots_after(*command):
                self.assertEqual(b"OK", client.ask(*command))
                return texts(client.ask("CLUSTER", "SLOTS"))

            self.assertEqual([], client.ask("CLUSTER", "SLOTS"))
            self.assertEqual([0, 16383], slots_after("CLUSTER", "ADDSLOTSRANGE", 0, 16383)[0][:2])
            self.assertEqual([[0, 255], [257, 16383]], [entry[:2] for entry in slots_after("CLUSTER", "DELSLOTS", 256)])
            for name, value, shown in (("cluster-announce-hostname", "one", "'one'"), ("availability-zone", "east", "'east'"),
                                       ("availability-zone", "west", "'west'"), ("cluster-announce-client-port", 77, " 77,"),
                                       ("cluster-preferred-endpoint-type", "unknown-endpoint", "None")):
                self.assertIn(shown, repr(slots_after("CONFIG", "SET", name, value)))
            for protocol in (2, 3, 2):
                client.request("HELLO", protocol)
                self.assertEqual(protocol == 3, b"\n%" in client.request("CLUSTER", "SLOTS"))
                self.assertEqual(protocol == 3, b"\n~" in client.request("COMMAND", "INFO", "get"))
            self.assertEqual([], slots_after("CLUSTER", "RESET", "HARD"))

    def test_acl_list_follows_every_change(self):
        with Server() as server, server.connect() as client:
            for command, text, is_shown in (("ACL SETUSER app", b"user app", True), ("ACL SETUSER app ~a", b"~a", True),
                                            ("ACL DELUSER app", b"user app", False), ("CONFIG SET requirepass x", b"nopass", False)):
                client.ask(*command.split())
                self.assertEqual(is_shown, text in client.request("ACL", "LIST"), command)

    def test_info_agrees_with_client_list(self):
        server = self.enterContext(Server())
        monitor, subscriber, watcher, reader = (self.enterContext(server.connect()) for _ in range(4))

        def expect(*counts):
            def agrees():
                info = {name: int(value) for name, value in re.findall(r"(\w+):(\d+)\r", monitor.ask_text("INFO"))}
                sizes = re.findall(r"argv-mem=(\d+).*tot-mem=(\d+)", monitor.ask_text("CLIENT", "LIST"))
                return (info["mem_clients_normal"] == sum(int(total) - int(argv) for argv, total in sizes)
                        and counts == (info["pubsub_clients"], info["watching_clients"], info["total_blocking_keys_on_nokey"]))
            wait_until(agrees, 10, f"INFO to show {counts}")

        expect(0, 0, 0)
        subscriber.ask("SUBSCRIBE", "channel")
        watcher.ask("WATCH", "key")
        reader.ask("XGROUP", "CREATE", "s", "g", "$", "MKSTREAM")
        reader.send(request_bytes("XREADGROUP", "GROUP", "g", "c", "BLOCK", 0, "STREAMS", "s", "s", ">", ">"))
        expect(1, 1, 1)
        monitor.ask("PUBLISH", "channel", "x" * 7_000_000)
        monitor.ask("XADD", "s", "*", "f", "v")
        expect(1, 1, 0)
        subscriber.read_reply()
        watcher.close()
        expect(1, 0, 0)

    def test_a_section_alone_has_the_same_fields(self):
        varying = re.compile("instantaneous|used_cpu_sys|used_cpu_user_main|uptime|allocator_muzzy|expire_cycle")

        def filled(text):
            return {name for name, value in re.findall(r"(\w+):(.*)\r", text) if value.strip("0.") and not varying.match(name)}

        with Server(cluster_enabled="yes", io_threads=2) as server, server.connect() as client:
            for section in client.ask_text("INFO").split("# ")[1:]:
                self.assertLessEqual(filled(section), filled(client.ask_text("INFO", section.split()[0])))


if __name__ == "__main__":
    unittest.main()
