#!/usr/bin/python3
"""metrics-port: the probes, who may read what, and the limits on requests and connections."""

import contextlib
import http.client
import json
import os
import pathlib
import socket
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Cluster, Connection, Server, free_port, request_bytes, wait_until  # noqa: E402
from testbed.metrics_port import get, open_metrics_port, samples  # noqa: E402
from testbed.procfs import descriptors_of  # noqa: E402
from testbed.sync import request  # noqa: E402
from testbed.tls import usual  # noqa: E402

PRIVATE = ("/", "/metrics", "/status.json", "/dashboard.js")


class WithPort(unittest.TestCase):
    def start(self, **options):
        self.port = free_port(("127.0.0.1",))
        self.server = self.enterContext(Server(metrics_port=self.port, **options))

    def statuses(self, paths=PRIVATE, **options):
        return {get(self.port, path, **options).status for path in paths}

    def probes(self):
        return [(response.status, response.text) for response in (get(self.port, "/healthz"), get(self.port, "/readyz"))]


class Probes(WithPort):
    def test_they_need_no_password_and_answer_during_a_script_and_loading(self):
        self.start(password="secret", enable_debug_command="yes")
        self.assertEqual([(200, "ok\n"), (200, "ready\n")], self.probes())
        with self.server.connect() as busy:
            self.server.ask("CONFIG", "SET", "busy-reply-threshold", 10)
            with self.server.connect() as other:
                busy.send(request_bytes("EVAL", "while true do end", 0))
                wait_until(lambda: other.request("GET", "k").startswith(b"-BUSY"))
                self.assertEqual([(200, "ok\n"), (200, "ready\n")], self.probes())
                self.assertEqual({200}, self.statuses(login=":secret"))
                other.ask("SCRIPT", "KILL")
        self.server.ask("DEBUG", "POPULATE", 10_000)
        self.server.ask("SAVE")
        self.server.kill()
        self.server.options |= {"key-load-delay": 20_000, "loading-process-events-interval-bytes": 1024}
        self.server.launch()
        self.assertEqual([(200, "ok\n"), (503, "loading\n")], wait_until(self.probes))
        self.assertEqual(1, samples(get(self.port, "/metrics", ":secret").text)["redis_loading_dump_file"])
        self.server.kill()

    def test_a_sentinel(self):
        conf = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skein-test-"))) / "sentinel.conf"
        primary = self.enterContext(Server())
        conf.write_text(f"sentinel monitor main 127.0.0.1 {primary.port} 1\n")
        self.start(arguments=[conf, "--sentinel"], save=None)
        self.assertEqual([(200, "ok\n"), (200, "ready\n")], self.probes())
        series = f'redis_sentinel_master_status{{master_address="{primary.address}",master_name="main",master_status="ok"}}'
        self.assertEqual(1, samples(get(self.port, "/metrics").text)[series])
        self.assertEqual(1, samples(get(self.port, "/metrics").text)['redis_sentinel_master_ckquorum_status{master_name="main"}'])
        wait_until(lambda: 'skein_doctor_finding{name="kNoReplica"' in get(self.port, "/metrics").text, 30, "the Sentinel's finding")
        self.assertIn("kNoReplica", get(self.port, "/status.json").text)


class Access(WithPort):
    def test_the_port_is_off_by_default_and_follows_its_settings(self):
        self.server = self.enterContext(Server())
        self.assertNotIn("Serving metrics", self.server.log())
        self.port = open_metrics_port(self.server)
        self.assertEqual({200}, self.statuses())
        self.assertRaises(ConnectionRefusedError, get, self.port, "/", host="127.0.0.2")
        self.assertIn(b"metrics-port", request(self.server, "CONFIG", "SET", "metrics-port", self.server.port))
        self.assertEqual({200}, self.statuses())
        self.server.ask("CONFIG", "SET", "metrics-bind", "127.0.0.1 127.0.0.2")
        self.assertEqual({200}, self.statuses(host="127.0.0.2"))
        self.server.ask("CONFIG", "SET", "metrics-port", 0)
        self.assertRaises(ConnectionRefusedError, get, self.port, "/")

    def test_passwords_and_users(self):
        self.start(password="se:cret")
        self.server.ask("ACL", "SETUSER", "scraper", "on", ">pw", "+info")
        self.server.ask("ACL", "SETUSER", "viewer", "on", ">pw", "+cluster|summary")
        self.server.ask("ACL", "SETUSER", "disabled", "off", ">pw", "+@all")
        for login in (None, "default:wrong", "nobody:pw", "disabled:pw", "no colon"):
            self.assertEqual({401}, self.statuses(login=login), login)
        self.assertEqual(3 * len(PRIVATE), int(self.server.info()["acl_access_denied_auth"]))
        for header in ("Basic", "Basic ====", "Basic !!!!", "Bearer se:cret"):
            self.assertEqual({401}, self.statuses(headers={"Authorization": header}), header)
        self.assertEqual({200}, self.statuses(login="default:se:cret"))
        self.assertEqual([200, 403], [get(self.port, path, "scraper:pw").status for path in ("/metrics", "/status.json")])
        self.assertEqual([403, 200], [get(self.port, path, "viewer:pw").status for path in ("/metrics", "/status.json")])

    def test_other_host_names_need_a_password_or_a_setting(self):
        self.start()
        rebound = {"Host": f"attacker.example:{self.port}"}
        self.assertEqual({421}, self.statuses(headers=rebound))
        self.assertEqual({200}, self.statuses(("/healthz", "/readyz", "/primary"), headers=rebound))
        for login in "default:anything", "proxy:own":
            self.assertEqual({421}, self.statuses(headers=rebound, login=login))
            self.assertEqual({200}, self.statuses(login=login))
        self.assertEqual([], self.server.ask("ACL", "LOG"))
        for host in ("localhost", f"[::1]:{self.port}", "10.1.2.3", socket.gethostname()):
            self.assertEqual({200}, self.statuses(headers={"Host": host}), host)
        self.server.ask("CONFIG", "SET", "metrics-hosts", "other ATTACKER.example")
        self.assertEqual({200}, self.statuses(headers=rebound))
        self.server.ask("CONFIG", "SET", "metrics-hosts", "", "requirepass", "secret")
        self.assertEqual({200}, self.statuses((*PRIVATE, "/readyz"), headers=rebound, login=":secret"))

    def test_https_needs_no_client_certificate(self):
        self.start(metrics_tls="yes", **usual().directives)
        page = samples(get(self.port, "/metrics", tls=usual().context(shows_certificate=False)).text)
        self.assertAlmostEqual(365, page['skein_certificate_expires_in_seconds{use="server"}'] / 86400, delta=1)
        self.assertRaises((OSError, http.client.HTTPException), get, self.port, "/metrics")

    def test_one_node_reports_all_and_shows_no_data_or_secrets(self):
        with Cluster(count=3, password="hunter2", cluster_node_timeout=600_000) as cluster:
            cluster.create(0)
            cluster.cli("-c", "-p", cluster.servers[0].port, "set", "private-key", "private-value")
            self.port = open_metrics_port(cluster.servers[0])

            def nodes():
                return json.loads(get(self.port, "/status.json", ":hunter2").text)["nodes"]

            wait_until(lambda: all(node["summary"] for node in nodes()), 15, "the figures of all nodes")
            self.assertEqual(1, sum(node["summary"]["keys"] for node in nodes()))
            self.assertNotRegex("".join(get(self.port, path, ":hunter2").text for path in PRIVATE), "hunter2|private-")
            cluster.servers[1].ask("ACL", "SETUSER", "default", "-cluster|summary")
            wait_until(lambda: any("+cluster|summary" in node["problem"] for node in nodes()), 15, "the missing permission")
            cluster.servers[2].kill()
            wait_until(lambda: [node["address"] for node in nodes() if node["health"] != "up"] == [cluster.servers[2].address], 15,
                       "the dead node to show long before the node timeout")


class Limits(WithPort):
    def send(self, data):
        client = self.enterContext(Connection(self.port))
        with contextlib.suppress(ConnectionError):
            client.send(data)
        return client

    def test_bad_requests_are_refused(self):
        self.start()
        for data, status in ((b"PING\r\n\r\n", 400), (b"*1\r\n$4\r\nPING\r\n\r\n", 400), (b"GET / HTTP/1.1\r\nHost: a\r\nHost: b\r\n\r\n", 400),
                             (b"GET / HTTP/1.1\r\nno colon\r\n\r\n", 400), (b"GET /" + b"a" * 20_000, 431),
                             (b"GET / HTTP/1.1\r\n" + b"A: b\r\n" * 4000, 431), (b"DELETE / HTTP/1.1\r\n\r\n", 405),
                             (b"POST /metrics HTTP/1.1\r\nContent-Length: 3\r\n\r\nabc", 405), (b"GET /../../etc/passwd HTTP/1.0\r\n\r\n", 404),
                             (b"OPTIONS /readyz HTTP/1.0\r\n\r\n", 200), (b"OPTIONS /metrics HTTP/1.1\r\nHost: a\r\n\r\n", 421),
                             (b"GET http://[::1]:1/metrics HTTP/1.1\r\nHost: a\r\n\r\n", 200), (b"GET HTTP://localhost?x HTTP/1.0\r\n\r\n", 200),
                             (b"GET http://a/metrics HTTP/1.1\r\nHost: localhost\r\n\r\n", 421), (b"GET http:///metrics HTTP/1.0\r\n\r\n", 400),
                             (b"GET http://localhost:1@a/metrics HTTP/1.0\r\n\r\n", 400),
                             (b"GET /healthz?x=1 HTTP/1.0\r\n\r\n", 200)):
            self.assertEqual(b"HTTP/1.1 %d" % status, self.send(data).read_exactly(12), data[:40])
        self.assertTrue(self.send(b"HEAD /metrics HTTP/1.0\r\n\r\n").read_until_closed().endswith(b"\r\n\r\n"))

    def test_idle_slow_and_endless_connections_are_bounded(self):
        self.start()
        before = int(self.server.info()["used_memory"])
        descriptors = len(descriptors_of(self.server.pid))
        endless = self.send(b"GET / HTTP/1.1\r\nA: " + b"b" * 50_000_000)
        clients = [self.send(b"GET / HTTP/1.1\r\nA: " + b"b" * 16_000 if number % 2 else b"") for number in range(500)]
        self.assertEqual([(200, "ok\n"), (200, "ready\n")], self.probes())
        self.assertLessEqual(len(descriptors_of(self.server.pid)), descriptors + 65)
        self.assertLess(int(self.server.info()["used_memory"]), before + (2 << 20))
        endless.read_until_closed()
        self.assertEqual({b""}, {client.read_until_closed() for client in clients})


if __name__ == "__main__":
    unittest.main()
