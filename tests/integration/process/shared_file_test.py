#!/usr/bin/python3
"""One configuration file for several nodes, and the warnings about mistakes in it."""

import os
import pathlib
import socket
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Connection, Server, free_port, server_binary, wait_until  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.groups import Group  # noqa: E402
from testbed.mounts import after, needs_mounts  # noqa: E402
from testbed.resp import texts  # noqa: E402
from testbed.sync import request, wait_finding  # noqa: E402
from testbed.tls import usual  # noqa: E402
from testbed.waiting import patience  # noqa: E402


class SharedFile(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skein-test-")))
        self.shared, self.own = self.folder / "shared.conf", self.folder / "own.conf"

    def start(self, text):
        self.shared.write_text(text)
        self.server = Server(arguments=[self.own])
        self.addCleanup(self.server.stop)
        self.own.write_text(f"include {self.shared}\nport {self.server.options.pop('port')}\n")
        return self.server

    def get(self, *names):
        return [texts(self.server.ask("CONFIG", "GET", name))[1] for name in names]

    def check(self, *options, status=0):
        done = subprocess.run([server_binary(), "--check-config", *map(str, options)], cwd=self.folder, capture_output=True, text=True, check=False)
        self.assertEqual(status, done.returncode, done.stderr)
        return done.stderr

    def test_tls_replaces_the_port_and_survives_a_rewrite(self):
        certificates = "".join(f"{name} {path}\n" for name, path in usual().directives.items())
        server = self.start(certificates + "tls-port port\ntls-share-port yes\n").start()
        self.assertEqual([str(server.port)] * 2, self.get("port", "tls-port"))
        server.tls = usual().context()
        server.ask("CONFIG", "REWRITE")
        self.shared.write_text(certificates + "tls-port port\n")
        server.ask("CONFIG", "RELOAD")
        server.ask("CONFIG", "REWRITE")
        self.assertNotIn("tls-port", self.own.read_text())
        server.terminate()
        server.start()
        self.assertEqual(["0", str(server.port)], self.get("port", "tls-port"))

    def test_a_rewrite_after_config_set_keeps_the_ports(self):
        certificates = "".join(f"{name} {path}\n" for name, path in usual().directives.items())
        server = self.start(certificates + "tls-port port\ntls-share-port yes\n").start()
        server.tls = usual().context()
        server.ask("CONFIG", "SET", "port", 0)
        server.ask("CONFIG", "REWRITE")
        server.terminate()
        server.start()
        self.assertEqual(["0", str(server.port)], self.get("port", "tls-port"))

    def test_the_metrics_port_follows_the_port(self):
        low, high = sorted((free_port(), free_port()))
        self.server = self.enterContext(Server(port=low, metrics_port=f"port+{high - low}"))
        self.assertEqual([str(high)], self.get("metrics-port"))
        self.assertIn("between 0 and 65535", self.check("--metrics-port", "port+65000", status=1))
        self.assertIn("also a port for clients", self.check("--metrics-port", "port", status=1))
        self.assertIn("which is 0", self.check("--port", 0, "--tls-port", "port", status=1))

    def test_a_failed_reload_is_a_warning_until_one_succeeds(self):
        server = self.start("hz 10\n").start()
        taken = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        self.shared.write_text(f"metrics-port {taken.getsockname()[1]}\n")
        self.assertTrue(request(server, "CONFIG", "RELOAD").startswith(b"-ERR"))
        self.assertEqual("warning", wait_finding(server, "kReloadFailed")["severity"])
        self.shared.write_text("hz 10\n")
        server.ask("CONFIG", "RELOAD")
        self.assertNotIn("kReloadFailed", findings(server))

    def test_a_new_file_that_matches_an_include_is_checked(self):
        (self.folder / "more").mkdir()
        server = self.start(f"include {self.folder}/more/*.conf\n").start()
        (self.folder / "more/new.conf").write_text("hz ten\n")
        self.assertIn("new.conf:1", wait_finding(server, "kWouldNotStart")["text"])

    @needs_mounts
    def test_a_check_that_waits_for_dns_delays_neither_clients_nor_the_shutdown(self):
        name_server = self.enterContext(socket.socket(type=socket.SOCK_DGRAM))
        name_server.bind(("127.0.63.53", 53))
        name_server.settimeout(patience(10))
        files = {"hosts": "127.0.0.1 node.test\n", "nsswitch.conf": "hosts: files dns\n",
                 "resolv.conf": "nameserver 127.0.63.53\noptions timeout:30 attempts:5\n"}
        for name, text in files.items():
            (self.folder / name).write_text(text)
        server = self.start("hz 10\n")
        server.prefix = after(" && ".join(f"mount --bind {self.folder / name} /etc/{name}" for name in files))
        server.options["bind"] = "node.test"
        server.start()
        (self.folder / "hosts").write_text("")
        self.shared.write_text("hz 100\n")
        self.assertIn(b"node", name_server.recv(512))
        with server.connect(timeout=3) as client:
            self.assertEqual(b"+PONG\r\n", client.request("PING"))
        self.assertEqual(0, server.terminate(timeout=3))

    def test_a_reload_names_the_line_that_overrides_an_edit(self):
        server = self.start("timeout 100\n").start()
        server.ask("CONFIG", "SET", "timeout", 200)
        server.ask("CONFIG", "REWRITE")
        self.assertNotIn("overridden", texts(server.ask("CONFIG", "RELOAD")))
        self.shared.write_text("timeout 300\n")
        for _ in range(2):
            self.assertRegex(texts(server.ask("CONFIG", "RELOAD"))[7][0], r"^timeout in .*shared.conf:1 is overridden by .*own.conf:\d+$")
        self.assertIn("not applied: timeout", server.log())

    def test_a_saved_password_stops_a_rotation_until_its_line_is_removed(self):
        server = self.start("").start()
        own = self.own.read_text()
        client = self.enterContext(server.connect())
        client.ask("CONFIG", "SET", "requirepass", "old")
        client.ask("CONFIG", "REWRITE")

        def accepted():
            return [each for each in ("old", "new") if client.request("AUTH", each) == b"+OK\r\n"]

        both = "user default on >old >new ~* &* +@all\n"
        self.shared.write_text(both)
        client.ask("CONFIG", "RELOAD")
        for text in ("requirepass new\n" + both, "requirepass new\n"):
            self.shared.write_text(text)
            self.assertRegex(client.request("CONFIG", "RELOAD"), rb"^-ERR .*requirepass in .*shared.conf:1 is overridden by .*own.conf:\d+")
            self.assertEqual(["old", "new"], accepted())
        self.own.write_text(own)
        client.ask("CONFIG", "RELOAD")
        self.assertEqual(["new"], accepted())

    def test_likely_mistakes_are_warnings(self):
        cluster, secret = ["--cluster-enabled", "yes"], "s" * 32
        for options, text in (
                ([*cluster, "--bind", "127.0.0.1", "--cluster-seeds", "192.0.2.1:6379"], "bind lists only loopback"),
                ([*cluster, "--cluster-seeds", "127.0.0.1:1", "127.0.0.1:1"], "127.0.0.1:1 twice"),
                ([*cluster, "--requirepass", "one", "--masterauth", "two"], "masterauth differs"),
                ([*cluster, "--min-sync-replicas", 1], "no effect without sync-replication yes"),
                ([*cluster, "--cluster-secret", "#" + secret], "is taken as a secret"),
                (["--maxmemory", 4], "less than 1MB"), (["--maxmemory", "900000gb"], "the kernel may kill")):
            self.assertIn(text, self.check(*options))
        self.shared.write_text(f"cluster-enabled yes\ncluster-secret {secret} # the same on all hosts\nrequirepass one\nmasterauth one\n")
        self.assertEqual("", self.check(self.shared))

    def test_a_syntax_error_reaches_the_supervisor(self):
        supervisor = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        supervisor.bind(str(self.folder / "notify"))
        supervisor.setblocking(False)
        self.own.write_text("maxmemroy 1gb\n")
        subprocess.run([server_binary(), self.own], env={"NOTIFY_SOCKET": str(self.folder / "notify")}, capture_output=True, check=False)
        self.assertRegex(supervisor.recv(4096).decode(), r"^STATUS=.*own.conf:1: maxmemroy: unknown directive")

    def test_a_failed_start_reaches_the_journal_despite_a_log_file(self):
        taken = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        self.own.write_text(f"bind 127.0.0.1\nport {taken.getsockname()[1]}\nlogfile log\nsupervised systemd\n")
        done = subprocess.run([server_binary(), self.own], cwd=self.folder, env={"NOTIFY_SOCKET": str(self.folder / "notify")},
                              capture_output=True, text=True, check=False)
        self.assertIn("Failed listening on port", done.stderr)

    def test_nodes_conf_with_crlf_loads(self):
        server = self.enterContext(Server(cluster_enabled="yes"))
        server.ask("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
        before = server.ask("CLUSTER", "SLOTS")
        server.terminate()
        file = server.folder / "nodes.conf"
        file.write_bytes(file.read_bytes().replace(b"\n", b"\r\n"))
        self.assertEqual(before, server.start().ask("CLUSTER", "SLOTS"))

    def test_a_group_serves_discovery_on_its_way_to_tls_and_names_a_plaintext_node(self):
        group = self.enterContext(Group())

        def discover(server, tls):
            with Connection(server.options["group-discovery-port"], tls=tls) as connection:
                return int(texts(connection.ask("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster"))[1])

        for server in group.servers:
            server.ask("CONFIG", "SET", *(word for pair in usual().directives.items() for word in pair), "tls-port", server.port, "tls-share-port", "yes")
        for replicates_with_tls in ("no", "yes"):
            for server in group.servers:
                server.ask("CONFIG", "SET", "tls-replication", replicates_with_tls)
            for tls in (None, usual().context()):
                wait_until(lambda: discover(group.servers[0], tls) == group.primary.port, 20, "the primary's address")
        for server in group.servers[:2]:
            server.tls = usual().context()
            server.ask("CONFIG", "SET", "port", 0)
        wait_until(lambda: group.servers[2].address in findings(group.servers[0]).get("kPlaintextAccepted", {}).get("text", ""), 20, "the finding")


if __name__ == "__main__":
    unittest.main()
