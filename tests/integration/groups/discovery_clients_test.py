#!/usr/bin/python3
"""Unchanged Sentinel clients, HAProxy and a standby follow the primary of a replica group.

ioredis and node-redis each run in their current and their previous major version. With SKEIN_CURRENT_CLIENTS=1, the test
installs and uses a newer redis-py than Debian's.
"""

import contextlib
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import time
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, deep, free_port, wait_until  # noqa: E402
from testbed.counting_writer import CountingWriter, Endpoint, missing_writes  # noqa: E402
from testbed.debian import run  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.groups import Group  # noqa: E402
from testbed.manual import indented_commands, quoted, script_of  # noqa: E402
from testbed.packages import conda_package, debian_packages, node_packages  # noqa: E402
from testbed.resp import Closed, request_bytes  # noqa: E402
from testbed.sync import configure, pause, request, resume  # noqa: E402
from testbed.tls import usual  # noqa: E402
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


class HaproxyTest(unittest.TestCase):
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
        self.config = pathlib.Path(self.enterContext(tempfile.NamedTemporaryFile()).name)
        # The haproxy.cfg of Debian's package has this default.
        self.config.write_text("global\n    maxconn 100\ndefaults\n    mode http\n" + example)
        # As under systemd, a master process starts the worker, and reloads it at SIGUSR2.
        self.proxy = self.enterContext(subprocess.Popen(["/usr/sbin/haproxy", "-W", "-db", "-f", self.config]))
        self.writer = CountingWriter(self.endpoint, interval=0.01)
        self.addCleanup(self.writer.stop)
        self.addCleanup(self.proxy.terminate)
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


class Haproxy(HaproxyTest):
    def reload(self):
        def workers():
            return set(run("pgrep", "--parent", self.proxy.pid, check=False).split())

        old = workers()
        self.proxy.send_signal(signal.SIGUSR2)
        wait_until(lambda: not old & workers(), 10, "the old process to close its connections")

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

    @deep
    def test_a_frozen_primary_after_a_reload(self):
        self.reload()
        self.test_a_frozen_primary()

    @deep
    def test_an_idle_client_gets_keepalives(self):
        self.writer.stop()
        with self.endpoint.connect():
            wait_until(lambda: re.search(r"keepalive,(\d+sec|1min),", run("ss", "-Htno", f"sport = :{self.endpoint.port}")), 10, "a keepalive timer")

    @deep
    def test_checks_with_metrics_tls(self):
        self.writer.errors.clear()
        for server in self.group.servers:
            server.ask("CONFIG", "SET", *(word for pair in usual().directives.items() for word in pair), "metrics-tls", "yes")
        wait_until(lambda: self.writer.errors, 30, "the checks without TLS to fail")
        self.config.write_text(self.config.read_text().replace("default-server", "default-server " + quoted("clients", "check-ssl verify none")))
        self.reload()
        with self.failover("manual failover with metrics-tls"):
            self.group.replicas[0].ask("CLUSTER", "FAILOVER")


@deep
class Standby(HaproxyTest):
    """A standalone server with the production guide's configuration replicates the group through HAProxy."""

    def setUp(self):
        super().setUp()
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skein-standby-")))
        installation, self.promotion = re.split(r"systemctl enable .*\n", script_of("production", "A standby in another region"))
        self.follow_guide(installation)
        self.standby = Server(arguments=[self.folder / "instances.conf"])
        self.standby.password = PASSWORD
        self.standby_endpoint = Endpoint(self.standby.host, [PASSWORD], port=self.standby.port)
        self.enterContext(self.standby)
        self.assert_follows()

    def follow_guide(self, script):
        script = script.replace("/etc/skein", str(self.folder)).replace("127.0.0.1 6379", f"127.0.0.1 {self.endpoint.port}")
        run("bash", "-euc", f"password={PASSWORD}\n{script}")

    def assert_follows(self):
        """Waits until the standby has every write that has been acknowledged so far, exactly once."""
        acknowledged = list(self.writer.acknowledged)
        wait_until(lambda: not missing_writes(self.standby_endpoint, acknowledged), 30, "the standby to catch up")

    def test_it_follows_each_kind_of_failover(self):
        with self.failover("crash") as primary:
            primary.kill()
        self.assert_follows()
        primary.start()
        with self.failover("manual failover"):
            self.group.replicas[0].ask("CLUSTER", "FAILOVER")
        self.assert_follows()
        with self.failover("freeze", self.NODE_TIMEOUT) as primary:
            pause(primary)
        self.assert_follows()
        resume(primary)
        with self.failover("shutdown") as primary:
            primary.process.terminate()
        self.assert_follows()

    def test_it_drops_a_write_that_a_failover_undid(self):
        primary, replicas = self.group.wait_healthy(), self.group.replicas
        self.writer.stop()
        # The standby has connected last.
        links = sorted(map(int, re.findall(r"(?m)^id=(\d+)", primary.ask_text("CLIENT", "LIST", "TYPE", "replica"))))[:-1]
        commands = [["MULTI"], *(["CLIENT", "KILL", "ID", link] for link in links), ["SET", "undone", 1], ["EXEC"]]
        with primary.connect() as client:
            pause(*replicas)
            client.send(b"".join(request_bytes(*words) for words in commands))
            wait_until(lambda: self.standby.ask("EXISTS", "undone"), 30, "the standby to get the unacknowledged write")
            primary.kill()
        resume(*replicas)
        new_primary = self.group.wait_healthy()
        new_primary.ask("SET", "later", 1)
        wait_until(lambda: request(self.standby, "EXISTS", "later") == b":1\r\n", 30, "the standby to follow the new primary")
        self.assertEqual([0, 0], [server.ask("EXISTS", "undone") for server in (new_primary, self.standby)])

    def test_it_delays_no_write_and_no_failover_while_it_is_frozen(self):
        primary = self.group.wait_healthy()
        pause(self.standby)
        self.writer.longest_pause = 0
        # This is more than the socket buffers and the write window hold.
        with self.endpoint.connect() as client:
            for _ in range(100):
                client.ask("SET", "large", "x" * 1_000_000)
                client.ask("PUBLISH", "channel", "message")
        self.writer.wait_for_all_keys()
        info = primary.info()
        self.assertEqual(["3", "2", "0"], [info[name] for name in ("connected_slaves", "sync_replicas_in_sync", "sync_replica_stalls")])
        print(f"Writes paused for at most {self.writer.longest_pause:.2f} s while the standby was frozen")
        self.assertLess(self.writer.longest_pause, patience(0.25))
        with self.failover("shutdown with a frozen standby") as primary:
            primary.process.terminate()
        resume(self.standby)
        self.assert_follows()

    def test_it_counts_neither_as_a_voter_nor_as_a_copy(self):
        primary = self.group.wait_healthy()
        self.assertEqual(["3", "3", "2"], [primary.info()[name] for name in ("connected_slaves", "sync_acceptors", "sync_replicas_in_sync")])
        self.assertNotRegex(str(findings(primary)), rf":{self.standby.port}\b")
        self.group.crash(self.group.replicas)
        wait_until(lambda: primary.info()["group_role"] == "fenced", 30, "the primary to stop without a majority")

    def test_it_takes_writes_after_the_promotion_and_a_restart(self):
        self.writer.stop()
        self.assert_follows()
        self.group.crash()
        self.follow_guide(self.promotion.replace("-p 6380", f"-p {self.standby.port}"))
        self.assertEqual(1, self.standby.ask("INCR", "promoted"))
        self.standby.terminate()
        self.standby.start()
        self.assertEqual(2, self.standby.ask("INCR", "promoted"))
        self.assert_follows()


if __name__ == "__main__":
    unittest.main()
