#!/usr/bin/python3
"""Tests how the tools connect: URLs, the checks of certificates, and the host names that nodes announce."""

import concurrent.futures
import itertools
import os
import pathlib
import socket
import ssl
import subprocess
import sys
import tempfile
import unittest
import urllib.parse

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Cluster, Server, free_port, server_binary, wait_until  # noqa: E402
from testbed.backups import load_balancer  # noqa: E402
from testbed.clusters import have_agreed  # noqa: E402
from testbed.groups import Group, ask_in  # noqa: E402
from testbed.live_copy import Copy  # noqa: E402
from testbed.resp import texts  # noqa: E402
from testbed.tls import Authority, TlsCluster, home, tls_server, usual  # noqa: E402
from testbed.waiting import patience  # noqa: E402

SECRET = "s3cret"
PASSWORD = f"{SECRET}/@:%,? {SECRET}"
ENCODED = urllib.parse.quote(PASSWORD, safe="")
LOCALHOST = ("127.0.0.1", "-::1")


class ToolTest(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.paths = (self.folder / f"backup{number}" for number in itertools.count())

    def tool(self, *words, status=0, **environment):
        done = subprocess.run([server_binary(), *map(str, words)], cwd=self.folder, env=os.environ | environment, text=True, check=False,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=patience(60))
        self.assertEqual(status, done.returncode, done.stdout)
        self.assertNotIn(SECRET, done.stdout)
        return done.stdout

    def back_up(self, address, *words, **options):
        return self.tool("--backup", address, next(self.paths), *words, **options)

    def start_tls(self, hosts="IP:127.0.0.1", **options):
        options = {"tls_auth_clients": "no", "repl_diskless_sync_delay": 0} | options
        return self.enterContext(tls_server(identity=home().issue(hosts=hosts), **options))


class Urls(ToolTest):
    def test_each_tool_takes_a_url_with_a_user_and_a_password(self):
        source, target = self.start_tls(password="other"), self.enterContext(Server(password=PASSWORD))
        source.ask("ACL", "SETUSER", "mover", "on", f">{PASSWORD}", "~*", "&*", "+@all")
        source.ask("SET", "key", "value")
        old, new, ca = f"rediss://mover:{ENCODED}@{source.address}", f"redis://:{ENCODED}@{target.address}/0", ("--cacert", home().certificate)
        self.tool("--backup", old, "dump", *ca, REDISCLI_AUTH="wrong")
        self.tool("--restore", new, "dump")
        self.assertEqual(1, target.ask("DEL", "key"))
        self.tool("--copy", old, new, "--cutover", *ca)
        self.assertEqual(b"value", target.ask("GET", "key"))
        self.assertIn("WRONGPASS", self.tool("--check-takeover", old.replace("mover", "nobody"), *ca, status=2))
        self.back_up(f"rediss://mover@{source.address}", *ca, REDISCLI_AUTH=PASSWORD)

    def test_a_resize_reaches_all_nodes_like_the_first(self):
        cluster = self.enterContext(TlsCluster(count=2, tls_auth_clients="no"))
        first, second = cluster.servers
        first.ask("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
        ca = ("--cacert", home().certificate)
        self.assertIn("differ", self.tool("--resize", f"rediss://{first.address},redis://{second.address}", 1, *ca, status=1))
        self.tool("--resize", f"rediss://{first.address},{second.address}", 1, *ca)
        self.assertEqual("slave", second.info()["role"])

    def test_the_database_in_the_url_of_a_source_is_copied_alone(self):
        source, target = self.enterContext(Server()), self.enterContext(Server())
        source.ask("SET", "zero", 0)
        ask_in(source, 2, "SET", "two", 2)
        url = f"redis://{source.address}/2"
        self.assertIn("different databases", self.tool("--copy", url, target.address, "--source-db", 1, status=1))
        self.assertIn("only the source", self.tool("--copy", source.address, f"redis://{target.address}/2", status=1))
        self.assertIn("only the source", self.back_up(url, status=1))
        self.tool("--copy", url, target.address, "--cutover")
        self.assertEqual(["two"], texts(target.ask("KEYS", "*")))

    def test_neither_an_error_nor_the_process_list_shows_the_password(self):
        source, target = self.enterContext(Server(password=SECRET)), self.enterContext(Server())
        here = source.address
        for url in (f"redis://:{SECRET}x@{here}", f"redis://user:{SECRET}", f"redis://{here}?password={SECRET}", f"http://:{SECRET}@{here}",
                    f"redis://:{SECRET}%@{here}", f"redis://:{SECRET}@{here}/x", f"redis:/:{SECRET}@{here}", f"user:{SECRET}@{here}"):
            with self.subTest(url):
                self.back_up(url, status=1)
                self.tool("--check-takeover", url, status=2)
                self.tool("--copy", url, target.address, status=1)
                self.tool("--resize", url, 1, status=1)
        self.assertIn("%2C", self.tool("--resize", f"redis://user:1,{SECRET},x@{here}", 1, status=1))
        with Copy(f"redis://:{SECRET}@{here}", target) as copy:
            copy.following()
            self.assertNotIn(SECRET, pathlib.Path(f"/proc/{copy.process.pid}/cmdline").read_text() + copy.output)


class Certificates(ToolTest):
    def test_the_ca_comes_from_the_system_or_from_cacert(self):
        url, ours, other = f"rediss://{self.start_tls().address}", home().certificate, Authority("other").certificate
        self.assertIn("--cacert", self.back_up(url, status=1))
        self.back_up(url, SSL_CERT_FILE=ours)
        self.assertIn("certificate verify failed", self.back_up(url, "--cacert", other, status=1, SSL_CERT_FILE=ours))
        self.back_up(url, "--cacert", os.path.relpath(ours, self.folder), "--cacert", other, "--dir", "/")
        self.back_up(url, "--tls-ca-cert-file", ours)
        self.back_up(url, "--insecure")
        self.assertIn("No such file", self.back_up(url, "--cacert", "missing", status=1))

    def test_only_a_url_always_checks_the_name(self):
        server, ca = self.start_tls("DNS:localhost", bind=LOCALHOST), home().certificate
        self.back_up(f"rediss://localhost:{server.port}", "--cacert", ca)
        self.assertIn("is not for 127.0.0.1", self.back_up(f"rediss://{server.address}", "--cacert", ca, "--tls-verify-host", "no", status=1))
        self.back_up(f"rediss://{server.address}", "--insecure")
        self.back_up(server.address, "--tls-replication", "yes", "--tls-ca-cert-file", ca)
        self.assertIn("mismatch", self.back_up(server.address, "--tls-replication", "yes", status=1, SSL_CERT_FILE=ca))

    def test_tls_options_are_refused_for_a_plaintext_connection(self):
        server = self.enterContext(Server())
        for address, words in itertools.product((server.address, f"redis://{server.address}"), (["--insecure"], ["--cacert", usual().trusted])):
            self.assertIn("rediss://", self.back_up(address, *words, status=1))

    def test_a_client_certificate_comes_from_the_configuration(self):
        url, ca = f"rediss://{self.start_tls(tls_auth_clients='yes').address}", ("--cacert", home().certificate)
        self.assertIn("requires a client certificate", self.back_up(url, *ca, status=1))
        for prefix in ("--tls", "--tls-client"):
            self.back_up(url, *ca, f"{prefix}-cert-file", usual().certificate, f"{prefix}-key-file", usual().key)
            self.assertIn("must be set together", self.back_up(url, *ca, f"{prefix}-cert-file", usual().certificate, status=1))

    def test_the_host_name_is_sent_as_sni(self):
        names = []
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(usual().certificate, usual().key)
        context.sni_callback = lambda _socket, name, _context: names.append(name)
        with socket.create_server(("127.0.0.1", free_port())) as listener, concurrent.futures.ThreadPoolExecutor() as pool:
            listener.settimeout(patience(10))
            for host in ("localhost", "127.0.0.1"):
                tool = pool.submit(self.back_up, f"rediss://{host}:{listener.getsockname()[1]}", "--insecure", status=1)
                context.wrap_socket(listener.accept()[0], server_side=True).close()
                tool.result()
        self.assertEqual(["localhost", None], names)


class AnnouncedNames(ToolTest):
    def start_shards(self, is_behind_name):
        """Starts two primaries that announce `localhost`. Clients reach the second one only by that name, or only by its IP address."""
        options = {"cluster_enabled": "yes", "tls_cluster": "yes", "tls_auth_clients": "no", "repl_diskless_sync_delay": 0,
                   "cluster_announce_hostname": "localhost"}
        first, second = (tls_server(identity=home().issue(hosts=f"IP:{host}"), host=host, port=free_port((host, "127.0.0.1")),
                                    cluster_announce_ip=host, **options) for host in ("127.0.0.2", "127.0.0.3"))
        if is_behind_name:
            second.options["cluster-announce-tls-port"] = self.enterContext(load_balancer(itertools.repeat(second))).split(":")[1]
        for server, slots in ((first, (0, 8191)), (second, (8192, 16383))):
            self.enterContext(server).ask("CLUSTER", "ADDSLOTSRANGE", *slots)
        second.ask("CLUSTER", "MEET", first.host, first.port)
        wait_until(lambda: have_agreed([first, second]) and first.ask_text("CLUSTER", "NODES").count(",localhost") == 2, 30, "the cluster")
        first.ask("SET", "b", 1)
        second.ask("SET", "a", 1)
        return first, second

    def test_a_certificate_may_have_the_name_the_ip_address_or_the_host_on_the_command_line(self):
        for is_behind_name in (True, False):
            first, second = self.start_shards(is_behind_name)
            for hosts, status in (("DNS:localhost", 0), ("IP:127.0.0.3", 0), ("IP:127.0.0.2", 0), ("DNS:other.invalid,IP:127.0.0.4", 1)):
                with self.subTest((is_behind_name, hosts)):
                    identity = home().issue(hosts=hosts)
                    second.ask("CONFIG", "SET", "tls-cert-file", identity.certificate, "tls-key-file", identity.key)
                    output = self.back_up(f"rediss://{first.address}", "--cacert", home().certificate, status=status)
                    self.assertEqual(status == 1, "hostname mismatch" in output)

    def test_a_copy_reads_and_fences_a_primary_behind_its_name(self):
        (first, second), target = self.start_shards(is_behind_name=True), self.enterContext(Server())
        self.tool("--copy", f"rediss://{first.address}", target.address, "--cacert", home().certificate, "--cutover", "--fence")
        self.assertEqual(2, target.ask("DBSIZE"))
        self.assertEqual("1000", texts(second.ask("CONFIG", "GET", "min-replicas-to-write"))[1])

    def test_the_ip_address_is_used_if_the_name_leads_to_another_node(self):
        hosts = ("127.0.0.1", "127.0.0.2", "127.0.0.3")  # All nodes have the same port, so `localhost` leads to the first.
        cluster = self.enterContext(Cluster(count=3, hosts=hosts, cluster_announce_hostname="localhost", repl_diskless_sync_delay=0))
        cluster.create(replicas=0)
        self.back_up(cluster.servers[1].address)

    def test_the_members_of_a_group_are_reached_by_name(self):
        group = self.enterContext(Group(bind=LOCALHOST, cluster_announce_hostname="localhost"))
        wait_until(lambda: all(server.ask_text("INFO", "cluster").count("hostname=localhost") == 3 for server in group.servers), 10, "the names")
        output = self.tool("--copy", group.replicas[0].address, self.enterContext(Server()).address, "--cutover", "--fence")
        self.assertIn("redis-cli -e -h localhost", output)
        self.assertNotIn("-h 127.0.0.1", output)


if __name__ == "__main__":
    unittest.main(verbosity=2)
