#!/usr/bin/python3
"""Configuring, securing, backing up, repairing and monitoring a replica group."""

import itertools
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, free_port, server_binary, wait_until  # noqa: E402
from testbed.backups import run_tool  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.groups import Group, ask_in  # noqa: E402
from testbed.metrics_port import get, open_metrics_port, samples  # noqa: E402
from testbed.sync import Counter, configure, request, wait_finding, wait_info  # noqa: E402
from testbed.tls import usual  # noqa: E402
from testbed.waiting import patience  # noqa: E402

CLUSTER_ONLY = r"--cluster|CLUSTER (?!DOCTOR|FAILOVER|FORGET|RESET|BOOTSTRAP|MYID|DISSOLVE)[A-Z]|CLUSTERDOWN|cluster_state|slots|primaries"


class Operations(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skein-test-")))

    def prepare(self, **options):
        group = Group(**options)
        self.addCleanup(group.stop)
        return group

    def assert_usable_advice(self, server):
        for finding in findings(server).values():
            self.assertNotRegex(f"{finding['name']}: {finding['text']}. {finding['cure']}", CLUSTER_ONLY)


class Settings(Operations):
    def test_contradictions_are_refused_with_the_reason(self):
        port, path = free_port(), self.folder / "skein.conf"
        for lines, reason in (("group-name g\ncluster-enabled yes", "either to a cluster or"),
                              ("sync-replication no\ngroup-name g", "always replicates synchronously"),
                              ("group-name g\ncluster-quorum primaries", "only if all nodes vote"),
                              ("group-name g\ncluster-shards 3", "has one shard"),
                              ("group-name g\nreplica-read-only no", "would acknowledge writes"),
                              ("group-name g\ncluster-allow-reads-when-down yes", "must leave a primary"),
                              (f"group-name g\ngroup-discovery-port {port}", "needs its own port"),
                              (f"group-name g\ngroup-discovery-port {port + 10000}", "the cluster bus both use"),
                              ("group-name 'two words'", "without spaces"),
                              (f"group-discovery-port {port + 10000}", "requires a replica group"),
                              ("cluster-witness yes", "requires cluster-enabled yes or group-name")):
            path.write_text(f"bind 127.0.0.1\nport {port}\n{lines}\n")
            for mode in ([], ["--check-config"]):
                done = subprocess.run([server_binary(), *mode, path], cwd=self.folder, capture_output=True, text=True, timeout=patience(15))
                self.assertEqual(1, done.returncode, lines)
                self.assertIn(reason, done.stdout + done.stderr)

    def test_set_reload_and_rewrite(self):
        group = self.prepare()
        for server in group.servers:
            server.arguments = [server.folder / "skein.conf"]
            server.arguments[0].write_text("maxclients 100\n")
        replica = group.start().replicas[0]
        path = replica.arguments[0]
        for name, value in (("sync-replication", "no"), ("cluster-quorum", "primaries"), ("replica-read-only", "no")):
            self.assertRegex(request(replica, "CONFIG", "SET", "maxclients", 50, name, value), b"^-ERR .*group-name, because")
            path.write_text(f"maxclients 50\n{name} {value}\n")
            self.assertRegex(request(replica, "CONFIG", "RELOAD"), b"^-ERR .*group-name, because")
        self.assertRegex(request(replica, "CONFIG", "SET", "group-name", "other"), b"^-ERR .*immutable")
        self.assertEqual("100", replica.info()["maxclients"])
        path.write_text("maxclients 100\nsync-replication auto\n")
        replica.ask("CONFIG", "RELOAD")
        replica.ask("CONFIG", "SET", "sync-replication", "auto")
        self.assertEqual(b"yes", replica.ask("CONFIG", "GET", "sync-replication")[1][1])
        path.write_text("maxclients 100\n")
        replica.ask("CONFIG", "REWRITE")
        self.assertNotRegex(path.read_text(), "replicaof|sync-replication|cluster-quorum")
        replica.terminate()
        replica.options = {}
        replica.start()
        group.wait_healthy()
        self.assertIn(replica, group.replicas)

    def test_a_reload_that_adds_a_group_needs_a_restart(self):
        path = self.folder / "skein.conf"
        path.write_text("maxclients 100\n")
        with Server(arguments=[path]) as server:
            path.write_text(f"maxclients 50\ngroup-name g\ngroup-discovery-port {free_port()}\n")
            server.ask("CONFIG", "RELOAD")
            self.assertRegex(server.log(), "applied: maxclients; needs a restart: .*group-name")


class Security(Operations):
    def test_failover_and_backup_with_tls_users_and_a_secret(self):
        tls = usual().directives | {"tls-replication": "yes", "tls-cluster": "yes"}
        group = self.prepare(password="admin", masteruser="node", masterauth="link", cluster_secret="s" * 32,
                             user="node on >link +psync +replconf +ping".split(), **tls)
        outsider = group.add(cluster_secret="t" * 32)
        for server in group.servers:
            server.options |= {"port": 0, "tls-port": server.port}
            server.tls = usual().context()
        for server in group.servers:
            server.start()
        ask_in(group.wait_healthy([outsider]), 2, "SET", "k", "v")
        group.primary.kill()
        self.assertEqual(b"v", ask_in(group.wait_healthy([outsider]), 2, "GET", "k"))
        options = [word for name, value in tls.items() for word in (f"--{name}", value)]
        self.assertIn(f"from {group.primary.address}", run_tool("--backup", group.replicas[0].address, self.folder, "--masterauth", "admin", *options))
        self.assertEqual(("waiting", {}), (outsider.info()["group_role"], outsider.info("keyspace")))
        self.assert_usable_advice(outsider)


class Maintenance(Operations):
    def test_backup_and_restore_through_any_node(self):
        group = self.prepare(data=2, witnesses=1)
        self.assertIn("not joined its group", run_tool("--backup", group.servers[0].start().address, self.folder, status=1))
        for server in group.servers[1:]:
            server.start()
        for db in (0, 11):
            ask_in(group.wait_healthy(), db, "MSET", "a", db, "b", db)
        self.assertIn("Backed up 4 keys", run_tool("--backup", group.witnesses[0].address, self.folder))
        group.primary.ask("FLUSHALL")
        run_tool("--restore", group.replicas[0].address, self.folder)
        group.primary.kill()
        self.assertEqual([b"0", b"11"], [ask_in(group.wait_healthy(), db, "GET", "b") for db in (0, 11)])

    def test_a_rolling_restart_without_data_files_loses_nothing(self):
        group = self.prepare(data=2, witnesses=1).start()
        counter = Counter(group.servers)
        self.addCleanup(counter.stop)
        for server in [group.primary, *group.witnesses, *group.replicas]:
            counter.wait_progress()
            self.assertEqual(0, server.terminate())
            (server.folder / "dump.rdb").unlink(missing_ok=True)
            wait_info(server.start(), ready=1)
        counter.wait_progress()
        self.assertEqual([], [pair for pair in itertools.pairwise(counter.values) if pair[1] <= pair[0]], "lost writes")
        self.assertLessEqual({error.split()[0] for error in counter.errors}, {"-READONLY", "-LOADING"})

    def test_a_replaced_node_can_take_over(self):
        group = self.prepare().start()
        ask_in(group.primary, 1, "SET", "k", "v")
        lost, other = group.replicas
        configure([other], "replica-priority", 0)
        lost.kill()
        configure([group.primary, other], "cluster-node-timeout", 2000)
        new = group.add(cluster_node_timeout=2000).start()
        group.wait_healthy()
        cure = wait_finding(group.primary, "kFailedNodeKnown")["cure"]
        self.assert_usable_advice(group.primary)
        for server in (group.primary, other, new):
            request(server, *re.search(r"CLUSTER FORGET \w{40}", cure)[0].split())
        wait_info(group.primary, sync_acceptors_reachable=3, cluster_doctor_warnings=0)
        self.assertNotIn("group_node3", group.primary.info())
        group.primary.kill()
        self.assertIs(new, group.wait_healthy())
        self.assertEqual(b"v", ask_in(new, 1, "GET", "k"))


class LoneNode(Operations):
    def take_over_at(self, choose):
        group = self.prepare().start()
        ask_in(group.primary, 1, "SET", "k", "v")
        survivor = choose(group)
        others = [server for server in group.servers if server is not survivor]
        port = open_metrics_port(survivor)
        group.crash(others)
        configure([survivor], "cluster-node-timeout", 1000)
        # These two series drive the alerts SkeinShardDown and SkeinShardWithoutQuorum.
        for series in ("redis_cluster_shards_down", "redis_cluster_shards_without_quorum"):
            wait_until(lambda: samples(get(port, "/metrics").text)[series] == 1, 30, series)
        self.assert_usable_advice(survivor)
        self.assertIn("CLUSTER FAILOVER TAKEOVER", survivor.ask_text("CLUSTER", "DOCTOR"))
        self.assertRegex(request(survivor, "SET", "k", "v"), b"^-READONLY")
        survivor.ask("CLUSTER", "FAILOVER", "TAKEOVER")
        wait_until(lambda: get(port, "/primary").status == 200, 30, "the survivor to serve")
        self.assertEqual(2, ask_in(survivor, 1, "APPEND", "k", "w"))
        self.assert_usable_advice(survivor)
        configure([survivor], "cluster-node-timeout", 600_000)
        for server in others:
            server.start()
        self.assertIs(survivor, group.wait_healthy())
        self.assertEqual([b"vw"] * 2, [ask_in(server, 1, "GET", "k") for server in others])

    def test_takeover_at_the_primary(self):
        self.take_over_at(lambda group: group.primary)

    def test_takeover_at_a_replica(self):
        self.take_over_at(lambda group: group.replicas[0])


class Monitoring(Operations):
    def test_a_healthy_group(self):
        group = self.prepare(data=2, witnesses=1, appendonly="yes").start()
        for server, role in ((group.primary, "primary"), (group.replicas[0], "replica"), (group.witnesses[0], "witness")):
            wait_until(lambda: not findings(server), 30, "DOCTOR to find nothing")
            self.assertRegex(server.ask_text("CLUSTER", "DOCTOR"), f"^The group mymaster as .*{role}")
            port = open_metrics_port(server)
            page = samples(get(port, "/metrics").text)
            self.assertEqual((1, 0), (page[f'skein_group_role{{group="mymaster",role="{role}"}}'], page["redis_cluster_enabled"]))
            self.assertNotIn("redis_cluster_slots_assigned", page)
            status = json.loads(get(port, "/status.json").text)
            self.assertEqual(("group", True), (status["mode"], status["serves"]))
            self.assertEqual([group.witnesses[0].address], [node["address"] for node in status["nodes"] if node["is_witness"]])
        configure([group.primary], "min-sync-replicas", 1)
        self.assertIn("min-sync-replicas 0", wait_finding(group.primary, "kGroupNeedsEveryReplica")["cure"])


if __name__ == "__main__":
    unittest.main()
