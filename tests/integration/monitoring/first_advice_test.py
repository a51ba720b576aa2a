#!/usr/bin/python3
"""Every node's DOCTOR puts the cause of a fault first, and following that advice alone ends the fault.

The tests run in a network namespace of their own, so their firewall rules affect nothing else.
"""

import contextlib
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Cluster, Server, free_port, wait_until  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.groups import Group  # noqa: E402
from testbed.mounts import after  # noqa: E402
from testbed.namespaces import run_on_hosts  # noqa: E402
from testbed.ports import BUS_OFFSET  # noqa: E402
from testbed.resp import Closed  # noqa: E402
from testbed.sync import OK, SyncTest, request, wait_finding  # noqa: E402
from testbed.tls import home, usual  # noqa: E402

HOSTS = ("127.0.1.1", "127.0.1.2", "127.0.1.3")
PASSWORD = "the-right-one"
SMALL_DISK = after('mount -t tmpfs -o size=1m none "$PWD"')


def report(server):
    def ask():
        with contextlib.suppress(Closed):  # A group's node closes its clients when its role changes.
            return json.loads(server.ask("CLUSTER", "DOCTOR", "JSON"))

    return wait_until(ask)["findings"]


def peer_address(server):
    """With TLS, only the test uses the plain ports."""
    return f"{server.host}:{server.options.get('tls-port') or server.port}"


class AdviceTest(unittest.TestCase):
    def wait_report(self, server, is_expected):
        try:
            return wait_until(lambda: is_expected(found := report(server)) and [found], 30, "the expected report")[0]
        except AssertionError as error:
            raise AssertionError(f"{error}:\n{server.ask_text('CLUSTER', 'DOCTOR')}") from None

    def first_advice(self, servers, cause, consequence=None):
        """Waits until each server lists this cause first and every other warning under it. Returns their fixes."""
        def is_explained(found):
            return (found and re.search(cause, f"{found[0]['title']}: {found[0]['text']}")
                    and all(each["caused_by"] == 0 or each["severity"] == "notice" for each in found[1:])
                    and (consequence is None or any(each["name"] == consequence and each["caused_by"] == 0 for each in found)))

        return [self.wait_report(server, is_explained)[0]["cure"] for server in servers]

    def named(self, pattern, cures):
        """Returns the servers that the matching part of every fix names."""
        addresses = set.intersection(*(set(re.findall(r"[\d.]+:\d+", re.search(pattern, cure)[0])) for cure in cures))
        return [server for server in self.servers if server.address in addresses]

    def peers_of(self, node):
        return [server for server in self.servers if server is not node]

    def local_advice(self, faulty, cause):
        """Checks that the other nodes name the faulty one, and returns the fix as the last of them gives it."""
        cures = self.first_advice([faulty, *self.peers_of(faulty)], cause)
        for cure in cures[1:]:
            self.assertEqual([faulty], self.named(r"^on \S+", [cure]))
        return cures[-1]

    def wait_cured(self):
        """Waits until only notices are left and a write succeeds. Sets self.primary to the node that took the write."""
        def find_writable():
            with contextlib.suppress(Closed):
                return next((each for each in self.servers if request(each, "SET", "key", 1) == OK), None)

        def is_harmless(finding):
            # A failover leaves two primaries on one host until the failback.
            return finding["caused_by"] is None and (finding["severity"] == "notice" or finding["name"] == "kMajorityOnOneHost")

        for server in self.servers:
            self.wait_report(server, lambda found: all(map(is_harmless, found)))
        self.primary = wait_until(find_writable, 30, "a write")

    def find_replica(self):
        return wait_until(lambda: next((each for each in self.servers if each.info().get("master_link_status") == "up"), None), 30)

    def fill_disk(self, server):
        filler = pathlib.Path(f"/proc/{server.pid}/cwd/filler")
        with self.assertRaisesRegex(OSError, "No space"):
            filler.write_bytes(bytes(2 << 20))
        return filler


class LocalFaults:
    def cure_full_memory(self, *prefix):
        self.primary.ask(*prefix, "CONFIG", "SET", "maxmemory", 1)
        self.assertRegex(request(self.primary, "SET", "key", 2), b"^-OOM")
        cure = self.local_advice(self.primary, "Memory is full")
        self.primary.ask(*re.search(r"(CLUSTER APPLY )?CONFIG SET maxmemory \w+", cure)[0].split())
        self.wait_cured()

    def test_full_memory_a_wrong_password_and_a_full_disk(self):
        self.start(password=PASSWORD, prefix=SMALL_DISK)
        self.cure_full_memory()
        self.primary.ask("CONFIG", "SET", "maxmemory", 0)

        replica = self.find_replica()
        replica.ask("CONFIG", "SET", "masterauth", "a-wrong-one")
        replica.ask("CLIENT", "KILL", "TYPE", "master")
        cure = self.local_advice(replica, "cannot log in")
        self.first_advice([replica], "cannot log in", "kPrimaryLinkDown")
        self.assertNotIn("a-wrong-one", str(report(replica)))
        replica.ask(*re.search(r"(CONFIG SET \w+) <the password", cure)[1].split(), PASSWORD)
        self.wait_cured()

        self.primary.ask("CONFIG", "SET", "save", "3600 1")
        filler = self.fill_disk(self.primary)
        self.primary.ask("BGSAVE")
        self.assertIn(f"free disk space in {self.primary.folder}, then run BGSAVE", self.local_advice(self.primary, "disk is full"))
        filler.unlink()
        self.primary.ask("BGSAVE")
        self.wait_cured()

    def test_an_expired_certificate(self):
        self.start(tls_cluster="yes", tls_replication="yes", **usual().directives)
        replica, expired = self.find_replica(), home().issue(days=-1)
        replica.kill()
        replica.options |= expired.directives
        replica.start()
        self.assertIn("replace the files", self.first_advice([replica], "^A certificate has expired", "kPrimaryLinkDown")[0])
        for cure in self.first_advice(self.peers_of(replica), "certificate has expired"):
            self.assertRegex(cure, f"^renew the certificate .*{replica.host}:{replica.options['tls-port'] + BUS_OFFSET}")
        shutil.copy(usual().certificate, expired.certificate)
        shutil.copy(usual().key, expired.key)
        replica.signal(signal.SIGHUP)
        self.wait_cured()


class NetworkFaults:
    def test_a_dead_host_and_a_partition(self):
        self.start(cluster_node_timeout=2000)
        host = self.primary.host
        lost = [server for server in self.servers if server.host == host]
        rest = [server for server in self.servers if server.host != host]
        for server in lost:
            server.kill()
        for server in self.named("bring back .*: start", self.first_advice(rest, f"host {host} is unreachable", "kFailedNodeKnown")):
            server.start()
        self.wait_cured()

        rules = [["INPUT", "-s", one, "-d", two, "-j", "DROP"] for one in HOSTS for two in HOSTS if (one == host) != (two == host)]
        with contextlib.ExitStack() as repair:
            for rule in rules:
                subprocess.run(["iptables", "-w", "-A", *rule], check=True)
                repair.callback(subprocess.run, ["iptables", "-w", "-D", *rule], check=True)
            cures = self.first_advice(rest, f"host {host} is unreachable", "kFailedNodeKnown")
            self.assertEqual(lost, self.named("bring back .* repair the network", cures))
            cures = self.first_advice(lost, f"reaches only {len(lost) - 1} .*partition; hosts", "kStateFail")
            self.assertEqual(rest, self.named("bring back .*: repair the network", cures))
        self.wait_cured()


def tls_port_for(options):
    return free_port(HOSTS) if "tls_cluster" in options else None


class ClusterWithTlsPorts(Cluster):
    def launch(self, binary=None, host=None, port=None):
        self.options["tls-port"] = tls_port_for(self.options)
        return super().launch(binary, host, port)


class InACluster(LocalFaults, NetworkFaults, AdviceTest):
    def start(self, cluster_node_timeout=15000, **options):
        cluster = ClusterWithTlsPorts(hosts=HOSTS, protected_mode="no", repl_diskless_sync_delay=0, cluster_failback="no",
                                      cluster_node_timeout=cluster_node_timeout, **options)
        self.addCleanup(cluster.stop)
        self.addCleanup(lambda: [server.kill() for server in cluster.servers])
        self.servers = cluster.start().servers
        cluster.cli(*(usual().cli_words if "tls_cluster" in options else []), "--cluster", "create", *map(peer_address, self.servers),
                    "--cluster-replicas", 1, "--cluster-yes")
        cluster.settle()
        self.wait_cured()


class InAGroup(LocalFaults, NetworkFaults, AdviceTest):
    def start(self, **options):
        group = Group(data=0, protected_mode="no", **options)
        self.addCleanup(group.stop)
        self.servers = [group.add(host=host, bind_source_addr=host, tls_port=tls_port_for(options)) for host in HOSTS]
        for server in self.servers:
            server.options["cluster-seeds"] = list(map(peer_address, self.servers))
        group.start()
        self.wait_cured()

    def test_a_lost_zone_that_leaves_the_copies_on_one_host(self):
        self.start(cluster_node_timeout=2000, cluster_host_name="a", availability_zone="east")
        replica = self.find_replica()
        replica.options |= {"cluster-host-name": "b", "availability-zone": "west"}
        replica.ask("CONFIG", "SET", "cluster-host-name", "b", "availability-zone", "west")
        for server in self.peers_of(replica):
            wait_finding(server, "kMajorityOnOneHost")
        replica.kill()
        for server in self.named("bring back .*: start", self.first_advice(self.peers_of(replica), "zone west .* host b ", "kShardOnOneHost")):
            server.start()
        self.wait_cured()

    def test_a_shared_setting(self):
        self.start(cluster_settings="yes", cluster_secret="s" * 32)
        self.cure_full_memory("CLUSTER", "APPLY")

    def test_the_secret_is_blamed_only_if_it_is_wrong(self):
        self.start(cluster_secret="s" * 32)
        replica = self.find_replica()
        replica.kill()
        replica.options["cluster-secret"] = "w" * 32
        replica.start()
        self.assertIn("same cluster-secret", self.first_advice([replica], "Most nodes reject")[0])
        self.assertIn("same cluster-secret", self.first_advice([self.primary], "Some nodes reject", "kSecretNotShared")[0])
        # Its replacement has the right secret, but waits for a seed that does not exist.
        replica.kill()
        for path in replica.folder.glob("nodes.conf*"):
            path.unlink()
        replica.options |= {"cluster-secret": "s" * 32, "cluster-seeds": f"{HOSTS[0]}:{free_port(HOSTS)}"}
        wait_finding(replica.start(), "kNotFormed")
        self.assertIn(replica.address, self.first_advice([self.primary], "node is unreachable")[0])
        self.assertNotIn("secret", str(report(self.primary)))


class Standalone(LocalFaults, AdviceTest):
    def start(self, **options):
        self.servers = [self.enterContext(Server(repl_diskless_sync_delay=0, tls_port=tls_port_for(options), **options)) for _ in range(2)]
        primary, replica = self.servers
        replica.options["replicaof"] = peer_address(primary).split(":")
        replica.ask("REPLICAOF", *replica.options["replicaof"])
        self.find_replica()
        self.wait_cured()

    def peers_of(self, node):
        return []

    def test_a_dead_primary(self):
        self.start(replica_serve_stale_data="no")
        self.primary.ask("SAVE")
        self.primary.kill()
        self.assertIn("primary is running", self.first_advice(self.servers[1:], "disconnected from its primary", "kStaleReadsRefused")[0])
        self.primary.start()
        self.wait_cured()

    def test_a_full_disk_with_an_aof(self):
        self.start(appendonly="yes", prefix=SMALL_DISK)
        filler = self.fill_disk(self.primary)
        self.enterContext(self.primary.connect()).send(b"SET key " + b"x" * 20000 + b"\r\n")
        self.assertIn("recovers by itself", self.first_advice([self.primary], "disk is full", "kAppendOnlyFails")[0])
        filler.unlink()
        self.wait_cured()


class CrashedSynchronousShard(SyncTest):
    def test_the_suggested_failover_works(self):
        self.start(voters=2, cluster_node_timeout=2000)
        self.kill_primary(pause_replica=True)
        self.replica.kill()
        self.replica.start()
        for server, name in (self.voters[0], "kFailedPrimary"), (self.replica, "kFailedPrimary"), (self.replica, "kPrimaryLinkDown"):
            wait_until(lambda: f"{self.replica.port} CLUSTER FAILOVER TAKEOVER" in findings(server).get(name, {}).get("cure", ""), 30, name)
        self.replica.ask("CLUSTER", "FAILOVER", "TAKEOVER")
        wait_until(lambda: request(self.replica, "SET", "key", 1) == OK, 30, "a write")


if __name__ == "__main__":
    sys.exit(run_on_hosts(0, lambda namespaces: unittest.main() if namespaces else 0))
