#!/usr/bin/python3
"""cluster-seeds by DNS name, on hosts that each have their own network namespace and /etc/hosts."""

import os
import pathlib
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, wait_until  # noqa: E402
from testbed.clusters import have_agreed, info, nodes  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.namespaces import run_ip, run_on_hosts  # noqa: E402
from testbed.tls import home, tls_server  # noqa: E402

PORT = 6379
# Longer than any address that fits in a bus packet.
SERVICE = "skein-headless.production-caches.svc.cluster.test"


class SeedNames(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skein-test-")))
        (self.directory / "nsswitch.conf").write_text("hosts: files\n")

    def set_dns(self, host, records):
        (self.directory / f"hosts{host}").write_text("".join(f"{ip} {name}\n" for ip, name in records))

    def set_service(self, host, members):
        self.set_dns(host, [(HOSTS.address(member), SERVICE) for member in members])

    def start(self, host, seeds, port=PORT, make=Server, **options):
        setup = (f"hostname host{host}; mount --bind {self.directory}/hosts{host} /etc/hosts; "
                 f'mount --bind {self.directory}/nsswitch.conf /etc/nsswitch.conf; RESOLV_MULTI=on exec "$@"')
        prefix = HOSTS.inside(HOSTS.host(host), "unshare", "--mount", "--uts", "sh", "-ec", setup, "-")
        return self.enterContext(make(host=HOSTS.address(host), port=port, prefix=prefix, protected_mode="no", cluster_enabled="yes",
                                      cluster_node_timeout=3000, cluster_seeds=seeds, shutdown_timeout=0, **options))

    def wait_for_finding(self, server, text):
        wait_until(lambda: text in str(findings(server).get("kNotFormed")), 15, f"the finding: {text}")

    def wait_for_cluster(self, servers, primaries):
        def is_formed():
            return have_agreed(servers) and sum("slave" in row["flags"] for row in nodes(servers[0]).values()) == len(servers) - primaries
        wait_until(is_formed, 30, "one cluster")
        # A handshake with a known node adds a second row for its address until it is answered.
        addresses = sorted(server.address for server in servers)
        wait_until(lambda: sorted(row["address"] for row in nodes(servers[0]).values()) == addresses, 15, f"exactly the nodes {addresses}")

    def test_nodes_wait_until_the_size_is_set_and_the_dns_answer_is_complete(self):
        hosts = range(1, 7)
        for host in hosts:
            self.set_service(host, [host])
        servers = [self.start(host, f"{SERVICE}:{PORT}") for host in hosts]
        for server in servers:
            wait_until(lambda: "set cluster-shards and cluster-replicas" in server.log(), 15, "the advice in the log")
        for host, server in zip(hosts, servers):
            self.set_service(host, hosts[:3] if host <= 3 else hosts[3:])
            server.ask("CONFIG", "SET", "cluster-shards", "3")
        for server in servers:
            self.wait_for_finding(server, "3 of the 6 nodes")
            self.assertEqual("0", info(server)["cluster_slots_assigned"])
        for host in hosts:
            self.set_service(host, [*hosts[host:], *hosts[:host]])
        self.wait_for_cluster(servers, 3)

    def test_bootstrap_uses_the_addresses_that_a_name_has_now(self):
        for host in 1, 2, 3:
            self.set_service(host, [1, 2, 3])
        servers = [self.start(host, f"{SERVICE}:{PORT}") for host in (1, 2, 3)]
        self.assertIn("have agreed", servers[1].ask_text("CLUSTER", "BOOTSTRAP", "COMMIT"))
        self.wait_for_cluster(servers, 3)
        # Joining needs no size.
        self.set_service(4, [4, 3])
        self.wait_for_cluster([*servers, self.start(4, f"{SERVICE}:{PORT}")], 3)

    def test_a_hosts_own_name_resolves_to_loopback(self):
        endpoints = [(host, port) for host in (1, 2, 3) for port in (PORT, PORT + 1)]
        for host in 1, 2, 3:
            self.set_dns(host, [("127.0.1.1" if other == host else HOSTS.address(other), f"host{other}") for other in (1, 2, 3)])
        seeds = [f"host{host}:{port}" for host, port in endpoints]
        self.wait_for_cluster([self.start(host, seeds, port, bind=HOSTS.address(1) if host == 1 else "0.0.0.0") for host, port in endpoints], 3)

    def test_a_hosts_own_name_with_several_addresses_is_one_seed(self):
        second = HOSTS.address(101)
        run_ip("-n", HOSTS.host(1), "addr", "add", f"{second}/24", "dev", "eth0")
        self.addCleanup(run_ip, "-n", HOSTS.host(1), "addr", "del", f"{second}/24", "dev", "eth0")
        self.set_dns(1, [(ip, "host1") for ip in ("fd00::1", second, HOSTS.address(1))])
        self.wait_for_cluster([self.start(1, f"host1:{PORT}")], 1)

    def test_an_unresolved_name_is_reported_and_retried(self):
        self.set_dns(1, [])
        server = self.start(1, f"host1:{PORT}")
        self.wait_for_finding(server, f"cannot be resolved: host1:{PORT} (Host not found")
        self.assertEqual(1, server.log().count("Cannot resolve the seed name host1"))
        self.set_dns(1, [(HOSTS.address(1), "host1")])
        self.wait_for_cluster([server], 1)

    def test_a_seeds_certificate_is_checked_against_its_name(self):
        self.set_dns(1, [(HOSTS.address(1), "host1")])
        server = self.start(1, f"host1:{PORT}", make=tls_server, identity=home().issue(hosts="DNS:host1"), tls_cluster="yes", tls_verify_host="yes")
        wait_until(lambda: info(server)["cluster_state"] == "ok", 15, "the cluster to form")

    def test_a_node_with_a_longer_seed_list_joins(self):
        for host in range(1, 5):
            self.set_dns(host, [(HOSTS.address(other), f"host{other}") for other in range(1, 5)])
        seeds = [f"host{host}:{PORT}" for host in range(1, 10)]
        servers = [self.start(host, seeds[:3]) for host in (1, 2, 3)]
        self.wait_for_cluster(servers, 3)
        self.wait_for_cluster([*servers, self.start(4, seeds[::-1])], 3)


def main(namespaces):
    global HOSTS
    HOSTS = namespaces
    return int(namespaces is not None and not unittest.main(verbosity=2, exit=False).result.wasSuccessful())


if __name__ == "__main__":
    sys.exit(run_on_hosts(6, main))
