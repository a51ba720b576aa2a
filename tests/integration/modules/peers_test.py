#!/usr/bin/python3
"""JSON documents and Bloom filters beside servers that lack them, or whose commands have other effects.

The server without modules is redis-server. No package has Redis or Valkey with the modules, so scripted sockets
stand in for those.
"""

import contextlib
import os
import socket
import subprocess
import sys
import threading
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import reference_binary, server_binary, wait_until  # noqa: E402
from testbed.backups import run_tool  # noqa: E402
from testbed.clusters import own_id  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.migration import MigrationTest, start_migration, wait_finished  # noqa: E402
from testbed.modules import BOTH, CREATORS, ModuleTest  # noqa: E402
from testbed.psync import BareReplica  # noqa: E402
from testbed.replication import digest, follow, link_is_up, replica_offset, syncs, wait_caught_up  # noqa: E402
from testbed.resp import request_bytes  # noqa: E402
from testbed.slots import slot_of  # noqa: E402
from testbed.waiting import patience  # noqa: E402

OLDER = reference_binary()
KNOWN, UNKNOWN = b"-ERR wrong number of arguments\r\n", b"-ERR unknown command\r\n"
VALKEY = {"PSYNC": b"+FULLRESYNC " + b"a" * 40 + b" 0\r\n$18\r\nREDIS0009\xff" + bytes(8), "REPLCONF ACK": b""}
REDIS_8 = VALKEY | {"REPLCONF version": b"-ERR Unrecognized REPLCONF option: version\r\n", "DELIFEQ": UNKNOWN, "XNACK": KNOWN,
                    "HSETEX": KNOWN, "JSON.GET": KNOWN, "BF.SCANDUMP": KNOWN}
REDIS_STACK = REDIS_8 | {"HSETEX": UNKNOWN}


class ScriptedServer:
    """Accepts one connection. It answers a request by its first two words or its first one, and otherwise with +OK."""

    host = "127.0.0.1"

    def __init__(self, replies):
        listener = socket.create_server((self.host, 0))
        listener.settimeout(patience(30))
        self.port, self.link = listener.getsockname()[1], None
        threading.Thread(target=self._serve, args=(listener, replies), daemon=True).start()

    def _serve(self, listener, replies):
        with listener:
            self.link = listener.accept()[0]
        with self.link, self.link.makefile("r") as lines, contextlib.suppress(OSError):
            for line in filter(str.strip, lines):
                words = [next(lines).strip() for _ in range(2 * int(line[1:]))][1::2]
                self.link.sendall(replies.get(" ".join(words[:2]), replies.get(words[0], b"+OK\r\n")))
                if words == ["QUIT"]:
                    return

    def propagate(self, *commands):
        """Returns the number of bytes sent."""
        data = b"".join(request_bytes(*command.split()) for command in commands)
        self.link.sendall(data)
        return len(data)


class PeerTest(ModuleTest):
    def assert_refuses(self, server, culprit):
        for command in CREATORS:
            self.assert_error(f"cannot be created, because {culprit} ", server, *command)

    def assert_creates(self, server):
        wait_until(lambda: "replica_without_bloom" not in server.info(), what="the restriction to end")
        for command in CREATORS:
            server.ask(*command)

    def wait_remembered(self, server):
        wait_until((server.folder / f".module-peers-{server.port}").exists, what="the older server to be remembered")


class OlderReplicas(PeerTest):
    def test_the_refusal_survives_restarts_and_failovers_and_ends_with_the_upgrade(self):
        primary, replica, older = self.server(), self.server(), self.server(OLDER)
        primary.ask("BF.ADD", "k", "a")
        payload = primary.ask("DUMP", "k")
        primary.ask("SET", "k", "overwritten")
        follow(replica, primary)
        follow(older, primary)
        self.assert_refuses(primary, older.address)
        self.assert_error("cannot be created", primary, "RESTORE", "k", 0, payload, "REPLACE")
        self.assertIn(older.address, findings(primary)["kReplicaLacksModule"]["text"])
        self.assertIn("Bloom filters cannot be created", primary.log())
        self.wait_remembered(replica)
        for server in (older, primary, replica):
            server.kill()
        self.assert_refuses(primary.start(), older.address)
        self.assert_refuses(replica.start(), older.address)

        older.binary = server_binary()
        follow(older.start(), replica)
        self.assert_creates(replica)
        wait_caught_up(replica, older)
        self.assertEqual(digest(replica), digest(older))
        primary.ask("CONFIG", "SET", "oldest-peer", "none")
        self.assert_creates(primary)

    def test_an_older_replica_is_refused_until_the_keys_are_gone(self):
        primary, older = self.server(), self.server(OLDER)
        self.assert_creates(primary)
        older.ask("REPLICAOF", primary.host, primary.port)
        reason = wait_until(lambda: primary.info().get("refused_replica_reason"))
        self.assertEqual("it cannot load the JSON documents and Bloom filters here", reason)
        for command in ("BF.ADD more a", "RENAME more filter", "EXPIRE filter 1000", "MOVE filter 1", "SWAPDB 0 1", "DEL filter",
                        "SWAPDB 0 1", "FLUSHDB"):
            primary.ask(*command.split())
        wait_caught_up(primary, older)

    def test_a_chained_replica_counts(self):
        primary, middle, older = self.server(), self.server(), self.server(OLDER)
        follow(middle, primary)
        follow(older, middle)
        wait_until(lambda: "replica_without_json" in primary.info())
        self.assert_refuses(primary, f"a replica of {middle.address}")
        older.kill()
        self.assert_creates(primary)

    def test_an_older_skein_gets_no_module_command_from_the_backlog(self):
        primary = self.server()
        with BareReplica(primary, capabilities=["psync2", "skein", "modules=json,bloom"]) as current:
            primary.ask("BF.ADD", "k", "a")
            primary.ask("DEL", "k")
        with BareReplica(primary, current.replid, current.offset + 1, capabilities=["psync2", "skein"]) as older:
            self.assertRegex(older.answer, b"FULLRESYNC")
        self.assertIn("the backlog has BF.RESERVE", primary.log())

    def test_restore_checks_the_target_first(self):
        source, target, older = self.server(), self.server(builtin_modules=None), self.server(OLDER)
        self.assert_creates(source)
        source.ask("BF.INSERT", "large", "CAPACITY", 500_000, "ITEMS", "a")
        source.ask("SAVE")
        file = source.folder / "dump.rdb"
        self.assertIn("cannot load the backup's JSON documents", run_tool("--restore", older.address, file, status=1))
        self.assertEqual(0, older.ask("DBSIZE"))
        follow(older, target)
        self.assertIn("could not replicate them", run_tool("--restore", target.address, file, status=1))
        self.assertEqual(0, target.ask("DBSIZE"))
        older.kill()
        wait_until(lambda: target.info()["connected_slaves"] == "0")
        target.ask("CONFIG", "SET", "oldest-peer", "none")
        self.assertIn("builtin-modules", run_tool("--restore", target.address, file))
        self.assertEqual(digest(source), digest(target))


class OtherImplementations(PeerTest):
    def test_only_a_redis_with_the_modules_may_replicate(self):
        primary = self.server()
        self.assert_creates(primary)
        for option, answer in ((("listening-port", ScriptedServer(REDIS_8).port), b"FULLRESYNC"),
                               (("listening-port", ScriptedServer(REDIS_8 | {"BF.SCANDUMP": UNKNOWN}).port), b"cannot load the Bloom"),
                               (("version", "9.1.0"), b"it is Valkey"), (("capa", "eof"), b"cannot be probed")):
            with BareReplica(primary, options=[option]) as replica:
                self.assertIn(answer, replica.answer)
        primary.ask("CONFIG", "SET", "rdb-format", "redis-8.8")
        with BareReplica(primary) as replica:
            self.assertIn(b"FULLRESYNC", replica.answer)

    def test_json_from_valkey_breaks_the_link(self):
        primary, replica = ScriptedServer(VALKEY), self.server()
        follow(replica, primary)
        primary.propagate("SET before 1", "JSON.SET k $ 1", "SET after 1")
        wait_until(lambda: not link_is_up(replica))
        self.assertEqual(1, replica.ask("DBSIZE"))
        self.assertIn("'json.set' from Valkey", replica.ask_text("INFO", "replication"))

    def test_a_word_boundary_from_redis_is_not_taken_for_a_literal(self):
        primary, replica = ScriptedServer(REDIS_8), self.server()
        follow(replica, primary)
        primary.propagate('JSON.SET k $ ["a","<a"]', r'JSON.DEL k $[?(@=~"^\<a")]')
        wait_until(lambda: not link_is_up(replica))
        self.assertEqual(b'["a","<a"]', replica.ask("JSON.GET", "k"))

    def test_an_emptied_document_follows_the_rule_of_the_primary(self):
        for replies, expected in ((REDIS_8, [None, None]), (REDIS_STACK, [b"{}", b"[]"])):
            primary, replica, chained = ScriptedServer(replies), self.server(appendonly="yes"), self.server()
            follow(replica, primary)
            replica.wait_rewritten()
            follow(chained, replica)
            end = primary.propagate('JSON.SET a $ {"x":1}', "JSON.DEL a $.x", "MULTI", "JSON.SET b $ [1,2]", "JSON.DEL b $[0]", "PUBLISH c m",
                                    "JSON.DEL b $[0]", "EXEC", "BF.RESERVE full 0.001 1 NONSCALING", "BF.MADD full a b c")
            wait_until(lambda: replica_offset(chained) == end)
            self.assertEqual(1, syncs(replica)[0])
            chained.ask("REPLICAOF", "NO", "ONE")
            replica.terminate()
            for server in (chained, replica.start()):
                self.assertEqual(expected, [server.ask("JSON.GET", key) for key in "ab"])

    def check_takeover(self, server, status):
        done = subprocess.run([server_binary(), "--check-takeover", f"{server.host}:{server.port}"], capture_output=True, text=True,
                              timeout=patience(30))
        self.assertEqual(status, done.returncode, done.stdout + done.stderr)
        return done.stdout

    def test_takeover_check(self):
        server = self.server(bf_initial_size=7)
        self.assert_creates(server)
        self.assertRegex(self.check_takeover(server, 0), "(?s)`--builtin-modules json bloom`.*`--bf-initial-size 7`")
        info = b"valkey_version:9.1.0\r\ncmdstat_json.set:calls=1\r\n"
        valkey = ScriptedServer({"INFO": b"$%d\r\n%s\r\n" % (len(info), info)})
        self.assertIn("JSON documents: Skein cannot replicate them from or to Valkey", self.check_takeover(valkey, 1))


class InACluster(MigrationTest, PeerTest):
    def test_slots_move_only_to_a_shard_that_can_load_them(self):
        self.start(replicas=0)
        self.source.ask("CONFIG", "SET", "builtin-modules", "json bloom")
        for name, key, *rest in CREATORS:
            self.source.ask(name, "{b}" + key, *rest)
        slot, before = slot_of("b"), digest(self.source)
        with BareReplica(self.target, capabilities=["psync2", "skein"]):
            start_migration(self.source, self.target, slot, slot)
            self.assertIn("one of its replicas cannot load", wait_finished(self.source)["message"])
        self.assertEqual(before, digest(self.source))
        wait_finished(self.target)
        wait_until(lambda: self.target.info()["connected_slaves"] == "0")
        self.target.ask("CONFIG", "SET", "oldest-peer", "none")
        self.migrate(slot, slot)
        self.assertEqual(before, digest(self.target))

    def take_over_from_older(self):
        older, replica = self.server(OLDER, cluster_enabled="yes"), self.server(cluster_enabled="yes")
        older_id = own_id(older)
        older.ask("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
        older.ask("CLUSTER", "MEET", replica.host, replica.port)
        wait_until(lambda: "0-16383" in replica.ask_text("CLUSTER", "NODES"))
        replica.ask("CLUSTER", "REPLICATE", older_id)
        self.wait_remembered(replica)
        wait_until(lambda: "slave" in (older.folder / "nodes.conf").read_text())
        older.kill()
        replica.ask("CLUSTER", "FAILOVER", "TAKEOVER")
        wait_until(lambda: replica.info()["role"] == "master" and "cluster_state:ok" in replica.ask_text("CLUSTER", "INFO"))
        self.assert_refuses(replica, older_id)
        return older, older_id, replica

    def test_a_forgotten_node_no_longer_counts(self):
        _, older_id, promoted = self.take_over_from_older()
        promoted.kill()
        promoted.start()
        wait_until(lambda: "cluster_state:ok" in promoted.ask_text("CLUSTER", "INFO"))
        self.assert_refuses(promoted, older_id)
        promoted.ask("CLUSTER", "FORGET", older_id)
        self.assert_creates(promoted)

    def test_a_promoted_replica_waits_for_the_upgrade_of_its_primary(self):
        older, _, replica = self.take_over_from_older()
        older.binary = server_binary()
        older.options["builtin-modules"] = BOTH
        wait_caught_up(replica, older.start())
        self.assert_creates(replica)


if __name__ == "__main__":
    unittest.main()
