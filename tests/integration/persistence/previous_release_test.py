#!/usr/bin/python3
"""Everything that an earlier release writes opens whole in this release, and the reverse holds for a downgrade.

$SKEIN_PREVIOUS is the server of 0.4.0. The deep part `upgrade` builds it and runs this file.
"""

import pathlib
import signal
import subprocess
import sys
import tempfile
import unittest
from collections.abc import Sequence

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from fault_runner.bulk import KINDS, BulkData  # noqa: E402
from testbed import Cluster, Server, server_binary, wait_until  # noqa: E402
from testbed.clusters import own_id, view  # noqa: E402
from testbed.common_data import fill_server, read_all  # noqa: E402
from testbed.migration import own_slots, start_migration, wait_finished  # noqa: E402
from testbed.releases import CHANGED_DEFAULTS, PREVIOUS, file_of_release  # noqa: E402
from testbed.replication import OPTIONS, syncs, wait_same_data  # noqa: E402
from testbed.resp import texts  # noqa: E402
from testbed.shards import find_shards, have_node_quorum, healthy_roles  # noqa: E402
from testbed.shared_settings import SHARING, accepts, apply, library, listing, setting, wait_enabled, wait_function  # noqa: E402
from testbed.sync import request  # noqa: E402

UPGRADE_AND_DOWNGRADE = (server_binary(), PREVIOUS)
MODULES = {"builtin_modules": ["json", "bloom"]}
SLOTS = [*range(0, 16384, 64), 1023, 16383]
USER = ["on", ">secret", "~app:*", "%R~shared:*", "&news.*", "+@read", "-keys", "+config|get", "(~other:* +set)"]


@unittest.skipUnless(PREVIOUS, "SKEIN_PREVIOUS is not set")
class ReleaseTest(unittest.TestCase):
    def setUp(self) -> None:
        self.bulk = BulkData(KINDS)
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skein-test-")))

    def assert_no_kept_copies(self, server: Server) -> None:
        self.assertEqual([], list(server.folder.rglob("*.kept-*")))


class AofEnabledAtRuntime(ReleaseTest):
    def test_it_is_not_loaded_after_the_previous_release_has_run_without_it(self) -> None:
        with Server(save="3600 1000") as server:
            server.ask("CONFIG", "SET", "appendonly", "yes")
            server.wait_rewritten()
            server.ask("SET", "key", "old")
            server.kill()
            server.binary = PREVIOUS
            server.start().ask("SET", "key", "new")
            server.terminate()
            server.binary = server_binary()
            for _ in range(2):
                self.assertEqual(b"new", server.start().ask("GET", "key"))
                server.kill()


class Positions(ReleaseTest):
    def test_a_replica_resyncs_partially_from_the_aof_of_the_other_release(self) -> None:
        for preamble in ("yes", "no"):
            with (self.subTest(preamble=preamble), Server(**OPTIONS) as primary,
                  Server(PREVIOUS, replicaof=[primary.host, primary.port], appendonly="yes", aof_use_rdb_preamble=preamble,
                         **OPTIONS) as replica):
                for restarts, binary in enumerate(UPGRADE_AND_DOWNGRADE * 2):
                    wait_same_data(primary, replica)
                    replica.wait_rewritten()
                    if restarts < 2:
                        replica.ask("BGREWRITEAOF")
                        replica.wait_rewritten()
                    primary.ask("INCR", "counter")
                    wait_same_data(primary, replica)
                    replica.terminate()
                    replica.binary = binary
                    replica.start()
                    wait_same_data(primary, replica)
                    self.assertEqual((1, restarts + 1), syncs(primary), replica.log())
                self.assertNotIn("!!! Warning", replica.log())


class Standalone(ReleaseTest):
    def check_data_files(self, crashes: bool, **options: object) -> None:
        """Half of the data is in the AOF's base, and half in its incremental file. Each release then writes all files again."""
        def state() -> object:
            return read_all(server, field_expiries=True), server.ask("FUNCTION", "LIST", "WITHCODE")

        def rewrite() -> None:
            if "appendonly" in options:
                server.ask("BGREWRITEAOF")
                server.wait_rewritten()

        for has_modules in (False, True):  # read_all cannot read documents and filters.
            with Server(PREVIOUS, **MODULES, **options) as server:
                for half in range(2):
                    rewrite()
                    if has_modules:
                        self.bulk.fill(server, SLOTS[half::2])
                    else:
                        fill_server(server, f"k{half}", field_expiries=True, functions=True)
                before = server.ask("DBSIZE") if has_modules else state()
                for binary in UPGRADE_AND_DOWNGRADE:
                    server.kill() if crashes else self.assertEqual(0, server.terminate())
                    server.binary = binary
                    server.start()
                    self.assertEqual(before, server.ask("DBSIZE") if has_modules else state())
                    self.assertEqual([], self.bulk.find_changes(server, SLOTS * has_modules))
                    rewrite()
                    self.assert_no_kept_copies(server)

    def test_rdb(self) -> None:
        self.check_data_files(crashes=False, save=[3600, 1])

    def test_aof(self) -> None:
        self.check_data_files(crashes=False, appendonly="yes")

    def test_aof_of_commands_after_a_crash(self) -> None:
        self.check_data_files(crashes=True, appendonly="yes", appendfsync="always", aof_use_rdb_preamble="no")

    def check_settings_files(self, has_acl_file: bool) -> None:
        """Starts from the configuration file that the earlier release ships, and lets each release rewrite it."""
        def directives() -> dict[str, str]:
            words = texts(server.ask("CONFIG", "GET", "*"))
            return dict(zip(words[::2], words[1::2]))

        config, users = self.folder / "skein.conf", self.folder / "users.acl"
        users.touch()
        shipped = file_of_release(PREVIOUS, "conf/skein.conf")
        config.write_text(shipped + f"aclfile {users}\n" * has_acl_file)
        with Server(PREVIOUS, arguments=[config], logfile="", daemonize="no") as server:
            server.ask("CONFIG", "SET", "maxmemory", "123mb", "notify-keyspace-events", "KEA", "builtin-modules", "json bloom",
                       "client-output-buffer-limit", "pubsub 1mb 512kb 7", "masterauth", 'with "quotes" and\ta tab')
            server.ask("ACL", "SETUSER", "app", *USER)
            before, rules = directives(), server.ask("ACL", "LIST")
            for binary in UPGRADE_AND_DOWNGRADE:
                server.ask("CONFIG", "REWRITE")
                if has_acl_file:
                    server.ask("ACL", "SAVE")
                self.assertEqual(0, server.terminate())
                server.binary = binary
                server.start()
                expected = before if binary == PREVIOUS else before | {name: new for name, (_, new) in CHANGED_DEFAULTS.items()}
                self.assertEqual({}, dict(expected.items() - directives().items()))
                self.assertEqual(rules, server.ask("ACL", "LIST"))
                self.assertTrue(accepts(server, "app", "secret"))

    def test_configuration_file_with_users(self) -> None:
        self.check_settings_files(has_acl_file=False)

    def test_acl_file(self) -> None:
        self.check_settings_files(has_acl_file=True)


class Clusters(ReleaseTest):
    def create(self, binary: str, replicas: int, **options: object) -> Cluster:
        cluster = Cluster([binary] * 3 * (1 + replicas), repl_diskless_sync_delay=0, cluster_failback="no", **MODULES, **options)
        self.addCleanup(cluster.stop)
        self.addCleanup(lambda: [server.kill() for server in cluster.servers])  # This skips the shutdown handovers.
        cluster.start().create(replicas)
        return cluster

    def fill(self, primaries: Sequence[Server]) -> None:
        for primary in primaries:
            self.bulk.fill(primary, sorted(set(SLOTS) & set(own_slots(primary))))

    def assert_whole(self, primaries: Sequence[Server]) -> None:
        self.assertEqual(KINDS * len(SLOTS), sum(primary.ask("DBSIZE") for primary in primaries))
        for primary in primaries:
            self.assertEqual([], self.bulk.find_changes(primary, sorted(set(SLOTS) & set(own_slots(primary)))))

    def wait_in_sync(self, cluster: Cluster) -> list[Server]:
        """Returns the primaries."""
        def find_primaries() -> list[Server] | None:
            roles = [len(shard.servers) == 2 and healthy_roles(shard.servers, True) for shard in find_shards(cluster.servers)]
            return [each.primary for each in roles] if all(roles) and have_node_quorum(cluster.servers) else None

        cluster.wait_agreed()
        return list(wait_until(find_primaries, 60, "all replicas to be in sync"))

    def test_backups(self) -> None:
        """Each release restores the other's backup."""
        source = self.create(PREVIOUS, replicas=0)
        self.fill(source.servers)
        for server in source.servers:
            server.ask("FUNCTION", "LOAD", library("saved", 7))
        for number, binary in enumerate(UPGRADE_AND_DOWNGRADE):
            backup, target = self.folder / str(number), self.create(binary, replicas=0)
            for task, server in ("--backup", source.servers[0]), ("--restore", target.servers[0]):
                done = subprocess.run([server.binary, task, server.address, backup], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
                self.assertEqual(0, done.returncode, done.stdout)
                self.assertNotIn("warning", done.stdout.lower())
            self.assert_whole(target.servers)
            wait_function(target.servers, "saved", 7)
            source = target

    def test_nodes_conf_seal_and_shared_settings(self) -> None:
        """All nodes crash and change releases together, so that no running node can supply what a file has lost."""
        def shards() -> set[tuple[tuple[str, ...], frozenset[str]]]:
            rows = view(cluster.servers[0])
            return {(slots, frozenset(node for node, row in rows.items() if primary in (node, row[2])))
                    for primary, (*_, slots) in rows.items() if slots}

        def shared(server: Server) -> object:
            record = listing(server)
            return record["version"], record["names"], record["deleted"], server.ask("ACL", "LIST"), setting(server, "slowlog-max-len")

        cluster = self.create(PREVIOUS, replicas=1, sync_replication="yes", cluster_quorum="nodes", appendonly="yes", appendfsync="always", **SHARING)
        primaries = self.wait_in_sync(cluster)
        self.fill(primaries)
        start_migration(cluster.servers[0], cluster.servers[1], 0, 100)
        self.assertEqual("success", wait_finished(cluster.servers[0])["state"])
        wait_enabled(cluster.servers)
        for change in (("ACL", "SETUSER", "app", *USER), ("ACL", "SETUSER", "former", "on", ">secret"), ("ACL", "DELUSER", "former"),
                       ("CONFIG", "SET", "slowlog-max-len", 77), ("FUNCTION", "LOAD", library("shared", 7))):
            apply(cluster.servers[0], *change)
        wait_function(cluster.servers, "shared", 7)
        settings = shared(cluster.servers[0])
        wait_until(lambda: all(shared(server) == settings for server in cluster.servers), what="all nodes to have the settings")

        for binary in UPGRADE_AND_DOWNGRADE:
            shard = find_shards(cluster.servers)[0]
            primary, absent = wait_until(lambda: healthy_roles(shard.servers, True), 30, "the shard to be in sync")
            layout, identities = shards(), [own_id(server) for server in cluster.servers]
            for server in cluster.servers:
                server.signal(signal.SIGSTOP)
            for server in cluster.servers:
                server.kill()
                server.binary = binary
            for server in cluster.servers:
                if server is not absent:
                    self.assertEqual(settings, shared(server.start()))
            # Without its seal, the primary would wait for the absent member of its in-sync set.
            wait_until(lambda: request(primary, "DEL", shard.tag) == b":0\r\n", 60, "the seal to prove that the AOF is complete")
            absent.start()
            self.assert_whole(self.wait_in_sync(cluster))
            self.assertEqual((layout, identities), (shards(), [own_id(server) for server in cluster.servers]))
            wait_function(cluster.servers, "shared", 7)
            for server in cluster.servers:
                self.assertEqual(settings, shared(server))
                self.assert_no_kept_copies(server)


if __name__ == "__main__":
    unittest.main()
