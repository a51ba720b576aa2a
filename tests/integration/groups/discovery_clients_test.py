#!/usr/bin/python3
"""Unchanged Sentinel clients and HAProxy follow the primary of a replica group.

ioredis and node-redis each run in their current and their previous major version. With SKEIN_CURRENT_CLIENTS=1, the test
installs and uses a newer redis-py than Debian's.
"""

import contextlib
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import time
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import free_port, wait_until  # noqa: E402
from testbed.counting_writer import CountingWriter, Endpoint, missing_writes  # noqa: E402
from testbed.groups import Group  # noqa: E402
from testbed.manual import indented_commands  # noqa: E402
from testbed.packages import conda_package, debian_packages, node_packages  # noqa: E402
from testbed.resp import Closed  # noqa: E402
from testbed.sync import configure, pause  # noqa: E402
from testbed.waiting import patience  # noqa: E402

CLIENTS = {"redis-py": [sys.executable, "redis_py.py"], "redis-rb": ["ruby", "redis_rb.rb"],
           **{package: ["node", "node_clients.js", package] for package in ("ioredis", "ioredis-5", "redis", "redis-5")}}
PASSWORD = "only-for-data"


class Clients(unittest.TestCase):
    def setUp(self):
        debian_packages("ruby-redis")
        libraries = {"NODE_PATH": str(node_packages())}
        if os.environ.get("SKEIN_CURRENT_CLIENTS"):
            libraries["PYTHONPATH"] = str(conda_package("redis-py", "7.4.0"))
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skein-clients-")))
        self.group = self.enterContext(Group(password=PASSWORD))
        # The first address is the primary's, so that the clients lose their discovery node with it.
        sentinels = [{"host": each.host, "port": each.options["group-discovery-port"]} for each in (self.group.primary, *self.group.replicas)]
        environment = os.environ | libraries | {"SENTINELS": json.dumps(sentinels), "PASSWORD": PASSWORD}
        for name, words in CLIENTS.items():
            with open(self.folder / f"{name}.log", "w") as log:
                process = subprocess.Popen(words, cwd=pathlib.Path(__file__).parent / "clients", env=environment, stdout=log, stderr=log)
            self.addCleanup(process.wait)
            self.addCleanup(process.kill)
        self.expect_writes("start", self.group.servers)

    def expect_writes(self, event, candidates):
        """Waits until one of the candidates is the primary, and every client has written to it."""
        def find_primary():
            with contextlib.suppress(Closed):
                return next((each for each in candidates if each.info("cluster")["group_role"] == "primary"), None)

        names = list(CLIENTS)
        primary = wait_until(find_primary, 30)
        begun, delays = time.monotonic(), {}
        primary.ask("DEL", *names)

        def have_all_written():
            for name, (_, count) in zip(names, primary.ask("MGET", *names)):
                if count:
                    delays.setdefault(name, round(time.monotonic() - begun, 1))
            return len(delays) == len(names)

        try:
            wait_until(have_all_written, 40, f"writes after the {event}")
        finally:
            print(f"Seconds from the promotion to the first write after the {event}: {delays}")
            for name in names - delays.keys():
                print(name, (self.folder / f"{name}.log").read_text()[-2000:])

    def test_a_kill_a_manual_failover_and_a_shutdown(self):
        group = self.group
        group.primary.kill()
        self.expect_writes("kill", group.replicas)
        group.primary.start()
        group.wait_healthy()
        group.replicas[0].ask("CLUSTER", "FAILOVER")
        self.expect_writes("manual failover", group.replicas)
        group.wait_healthy().process.terminate()
        self.expect_writes("shutdown", group.replicas)

    def test_a_frozen_primary(self):
        pause(self.group.primary)
        configure(self.group.replicas, "cluster-node-timeout", 3000)
        self.expect_writes("freeze", self.group.replicas)


class Haproxy(unittest.TestCase):
    """A client that knows one address, and never times out, writes through the guide's example."""

    NODE_TIMEOUT = 5

    def setUp(self):
        debian_packages("haproxy")
        self.group = Group(password=PASSWORD, cluster_node_timeout=1000 * self.NODE_TIMEOUT, min_sync_replicas=1, enable_debug_command="yes")
        self.endpoint = Endpoint("127.0.0.1", [PASSWORD], timeout=patience(60), port=free_port())
        example = indented_commands("clients", "Use one address").replace("bind 127.0.0.1:6379", f"bind 127.0.0.1:{self.endpoint.port}")
        for number, server in enumerate(self.group.servers, 1):
            server.options["metrics-port"] = free_port()
            example = example.replace(f"10.0.0.{number}:6379", f"{server.address} port {server.options['metrics-port']}")
        self.assertNotIn("10.0.0.", example)
        self.enterContext(self.group)
        file = self.enterContext(tempfile.NamedTemporaryFile("w"))
        # The haproxy.cfg of Debian's package has this default.
        print("global\n    maxconn 100\ndefaults\n    mode http\n" + example, file=file, flush=True)
        proxy = self.enterContext(subprocess.Popen(["/usr/sbin/haproxy", "-db", "-f", file.name]))
        self.writer = CountingWriter(self.endpoint, interval=0.01)
        self.addCleanup(self.writer.stop)
        self.addCleanup(proxy.kill)
        self.writer.start()
        self.writer.wait_for_all_keys()

    @contextlib.contextmanager
    def failover(self, event, limit=0):
        """Yields the primary for the caller to disturb. Writes must then pause for less than `limit` plus one second."""
        primary = self.group.wait_healthy()
        self.writer.wait_for_all_keys()
        self.writer.longest_pause = 0
        yield primary

        def has_new_primary():
            with contextlib.suppress(Closed):
                return any(each.info("cluster")["group_role"] == "primary" for each in self.group.replicas)

        wait_until(has_new_primary, 30)
        self.writer.wait_for_all_keys()
        print(f"Writes through HAProxy paused for {self.writer.longest_pause:.2f} s at the {event}")
        self.assertLess(self.writer.longest_pause, limit + patience(1), event)
        self.assertEqual([], missing_writes(self.endpoint, list(self.writer.acknowledged)), event)

    def test_a_kill_a_manual_failover_and_a_shutdown(self):
        with self.failover("kill") as primary:
            primary.kill()
        primary.start()
        with self.failover("manual failover"):
            self.group.replicas[0].ask("CLUSTER", "FAILOVER")
        with self.failover("shutdown") as primary:
            primary.process.terminate()

    def test_a_frozen_primary(self):
        with self.failover("freeze", self.NODE_TIMEOUT) as primary:
            pause(primary)

    def test_a_slow_command_closes_no_connection(self):
        with self.endpoint.connect() as client:
            self.assertEqual([b"OK", b"PONG"], [client.ask("DEBUG", "SLEEP", 1.2), client.ask("PING")])


if __name__ == "__main__":
    unittest.main()
