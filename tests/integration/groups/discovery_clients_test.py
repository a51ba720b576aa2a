#!/usr/bin/python3
"""Unchanged Sentinel clients and HAProxy follow the primary of a replica group.

With SKEIN_CURRENT_CLIENTS=1, it installs and uses newer versions of redis-py, ioredis and node-redis.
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

from testbed import Connection, free_port, wait_until  # noqa: E402
from testbed.groups import Group  # noqa: E402
from testbed.packages import conda_package, debian_packages, node_packages  # noqa: E402
from testbed.resp import Closed  # noqa: E402
from testbed.sync import configure, pause  # noqa: E402

CLIENTS = {"redis-py": [sys.executable, "redis_py.py"], "redis-rb": ["ruby", "redis_rb.rb"],
           "ioredis": ["node", "node_clients.js", "ioredis"], "node-redis": ["node", "node_clients.js", "node-redis"]}
PASSWORD = "only-for-data"
HAPROXY = """
global
    maxconn 100
listen skein
    bind 127.0.0.1:{port}
    timeout connect 1s
    timeout client 1h
    timeout server 1h
    option httpchk GET /primary
    default-server check inter 250ms fall 2 rise 1 on-marked-down shutdown-sessions
"""


class Clients(unittest.TestCase):
    def setUp(self):
        debian_packages("haproxy", "ruby-redis")
        libraries = {"NODE_PATH": str(node_packages())}
        if os.environ.get("SKEIN_CURRENT_CLIENTS"):
            libraries = {"NODE_PATH": str(node_packages(("ioredis@6.2", "redis@6.4"), "node-current")),
                         "PYTHONPATH": str(conda_package("redis-py", "7.4.0"))}
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skein-clients-")))
        self.group = Group(password=PASSWORD)
        for server in self.group.servers:
            server.options["metrics-port"] = free_port()
        self.enterContext(self.group)
        # The first address is the primary's, so that the clients lose their discovery node with it.
        sentinels = [{"host": each.host, "port": each.options["group-discovery-port"]} for each in (self.group.primary, *self.group.replicas)]
        environment = os.environ | libraries | {"SENTINELS": json.dumps(sentinels), "PASSWORD": PASSWORD}
        self.proxy_port = free_port()
        (self.folder / "haproxy.cfg").write_text(HAPROXY.format(port=self.proxy_port) + "".join(
            f"    server node{each.port} {each.address} port {each.options['metrics-port']}\n" for each in self.group.servers))
        for name, words in (CLIENTS | {"haproxy": ["/usr/sbin/haproxy", "-f", self.folder / "haproxy.cfg"]}).items():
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

        names = [*CLIENTS, "haproxy"]
        primary = wait_until(find_primary, 30)
        begun, delays = time.monotonic(), {}
        primary.ask("DEL", *names)

        def have_all_written():
            with contextlib.suppress(Closed, OSError), Connection(self.proxy_port, timeout=1) as client:
                client.request("AUTH", PASSWORD)
                client.request("INCR", "haproxy")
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


if __name__ == "__main__":
    unittest.main()
