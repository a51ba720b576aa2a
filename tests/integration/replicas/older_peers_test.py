#!/usr/bin/python3
"""Tests the formats written for other servers (rdb-format), and replicas that support fewer features than Skein (oldest-peer).

redis-server 7.0 is the old replica. Newer replicas are simulated by sockets that send the same handshake.
"""

import os
import socket
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import wait_until  # noqa: E402
from testbed.common_data import LIBRARY, assert_holds, fill_server, moment, read_all  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.psync import BareReplica  # noqa: E402
from testbed.replication import follow, server_of, syncs, wait_caught_up, wait_link_up  # noqa: E402
from testbed.resp import Closed, parse_reply, request_bytes  # noqa: E402
from testbed.waiting import patience  # noqa: E402

WHEN = moment(0)
EXPIRE = ("HPEXPIREAT", "h", WHEN, "FIELDS", 1, "f")
PERSIST = ("HPERSIST", "h", "FIELDS", 1, "f")
REFUSAL = b"-ERR oldest-peer is 7.0, and Redis 7.0 cannot hold hash fields that expire."


def reply(server, *words):
    with server.connect() as client:
        return client.request(*words)


def oldest_peer(server):
    return server.ask("CONFIG", "GET", "oldest-peer")[1][1].decode()


def version_of(payload):
    return int.from_bytes(payload[-10:-8], "little")


class Case(unittest.TestCase):
    def skein(self, **options):
        server = self.enterContext(server_of("skein", shutdown_timeout=0, **options))
        if "replicaof" not in options:
            server.ask("HSET", "h", "f", "v", "g", "w")
        return server

    def old_replica(self, primary):
        """Attaches a Redis 7.0 replica and returns it once the primary has lowered oldest-peer."""
        replica = self.enterContext(server_of("redis", shutdown_timeout=0))
        follow(replica, primary)
        wait_until(lambda: oldest_peer(primary) == "7.0")
        return replica

    def assert_refuses(self, server):
        self.assertEqual(reply(server, *EXPIRE)[:len(REFUSAL)], REFUSAL)


class Formats(Case):
    def test_data_selects_the_rdb_version_and_rdb_format_selects_redis_or_valkey(self):
        server = self.skein()
        for family, magic, version in (("redis", b"REDIS0012", 12), ("valkey", b"VALKEY080", 80)):
            server.ask("CONFIG", "SET", "rdb-format", family)
            for change, wanted in ((EXPIRE, (magic, version)), (PERSIST, (b"REDIS0010", 10))):
                server.ask(*change)
                server.ask("SAVE")
                self.assertEqual(((server.folder / "dump.rdb").read_bytes()[:9], version_of(server.ask("DUMP", "h"))), wanted)

    def test_dump_payloads_match_the_redis_and_valkey_layouts(self):
        server = self.skein()
        server.ask("HDEL", "h", "g")
        server.ask(*EXPIRE)
        when = WHEN.to_bytes(8, "little")
        self.assertEqual(server.ask("DUMP", "h")[:-10], b"\x18" + when + b"\x01\x01\x01f\x01v")
        server.ask("CONFIG", "SET", "rdb-format", "valkey")
        self.assertEqual(server.ask("DUMP", "h")[:-10], b"\x16\x01\x01f\x01v" + when)

    def test_every_aof_base_format_loads(self):
        for options, beginning in (({"rdb_format": "redis"}, b"REDIS0012"), ({"rdb_format": "valkey"}, b"VALKEY080"),
                                   ({"aof_use_rdb_preamble": "no"}, b"#"), ({"oldest_peer": "6.2"}, b"REDIS0009")):
            with self.subTest(options):
                server = self.skein(appendonly="yes", **options)
                fill_server(server, field_expiries="oldest_peer" not in options)
                wanted = read_all(server, True)
                server.ask("BGREWRITEAOF")
                server.wait_rewritten()
                server.terminate()
                base, = (server.folder / "appendonlydir").glob("*.base.*")
                self.assertEqual(base.read_bytes()[:len(beginning)], beginning)
                assert_holds(server.start(), wanted, True)

    def test_replica_gets_its_own_rdb_format_and_the_local_rdb_format_is_unchanged(self):
        server = self.skein(repl_diskless_sync="no")
        server.ask(*EXPIRE)
        server.ask("SAVE")
        for introduction, magic in (([("version", "9.0.0"), ("capa", "skein")], b"REDIS0012"),
                                    ([("rdb-only", 1)], b"REDIS0012"),
                                    ([("version", "9.1.0"), ("set-cluster-node-id", "a" * 40)], b"VALKEY080")):
            with BareReplica(server, options=introduction) as replica:
                self.assertEqual(replica.snapshot[:9], magic)
        self.assertEqual((server.folder / "dump.rdb").read_bytes()[:9], b"REDIS0012")
        with BareReplica(server, options=[("version", "8.1.0")]) as replica:
            self.assertIn(b"cannot hold the 1 hash with fields that expire", replica.answer)
        self.assertEqual(oldest_peer(server), "none")

    def test_a_restored_hash_with_expiries_reaches_replicas_as_commands(self):
        server = self.skein()
        server.ask("HDEL", "h", "g")
        server.ask(*EXPIRE)
        with BareReplica(server, options=[("version", "9.1.0")]) as replica:
            server.ask("RESTORE", "k", WHEN, server.ask("DUMP", "h"), "ABSTTL")
            self.assertEqual([b" ".join(words).decode() for words in replica.read_until([b"EXEC"])], [
                "SELECT 0", "MULTI", "DEL k", "HSET k f v", f"HPEXPIREAT k {WHEN} FIELDS 1 f", f"PEXPIREAT k {WHEN}"])

    def test_a_plain_value_of_a_later_version_reaches_an_old_replica(self):
        server = self.skein()
        replica = self.old_replica(server)
        server.ask("DEBUG", "SET-SKIP-CHECKSUM-VALIDATION", 1)
        server.ask("RESTORE", "k", 0, b"\x00\x01v\x0b\x00" + bytes(8))
        wait_caught_up(server, replica)
        self.assertEqual((replica.ask("GET", "k"), syncs(server)), (b"v", (1, 0)))


class OldestPeer(Case):
    def test_only_commands_that_create_unsupported_data_are_refused(self):
        server = self.skein()
        server.ask(*EXPIRE)
        payload = server.ask("DUMP", "h")
        server.ask("CONFIG", "SET", "oldest-peer", "7.0")
        server.ask(*PERSIST)
        for words in (EXPIRE, ("HSETEX", "k", "EX", 100, "FIELDS", 1, "f", "v"), ("HGETEX", "h", "EX", 100, "FIELDS", 1, "f"),
                      ("RESTORE", "h", 0, payload, "REPLACE"), ("EVAL", "return redis.call(unpack(ARGV))", 0, *EXPIRE)):
            self.assertEqual(reply(server, *words)[:len(REFUSAL)], REFUSAL, words)
        with server.connect() as client:
            client.ask("MULTI")
            client.ask(*EXPIRE)
            self.assertEqual(parse_reply(client.request("EXEC"))[1][0][0], "-")
        self.assertEqual((server.ask("DBSIZE"), version_of(server.ask("DUMP", "h"))), (1, 10))
        server.ask("HSETEX", "h", "FIELDS", 1, "f", "new")
        server.ask("FUNCTION", "LOAD", LIBRARY)
        server.ask("CONFIG", "SET", "oldest-peer", "6.2")
        self.assertIn(b"Redis 6.2 cannot hold functions", reply(server, "FUNCTION", "LOAD", "REPLACE", LIBRARY))

    def test_replicated_commands_and_aof_loading_are_not_restricted(self):
        primary = self.skein()
        replica = self.skein(oldest_peer="7.0", appendonly="yes")
        follow(replica, primary)
        replica.wait_rewritten()
        primary.ask(*EXPIRE)
        wait_caught_up(primary, replica)
        replica.terminate()
        self.assertEqual(replica.start().ask("HPEXPIRETIME", "h", "FIELDS", 1, "f"), [(":", WHEN)])

    def test_old_replica_lowers_the_setting_until_an_operator_raises_it(self):
        server = server_of("skein")
        configuration = server.folder / "redis.conf"
        configuration.touch()
        server.arguments = [str(configuration)]
        self.enterContext(server).ask("HSET", "h", "f", "v")
        replica = self.old_replica(server)
        self.assert_refuses(server)
        self.assertIn(f"oldest-peer is lowered to 7.0 for {replica.address}", server.log())
        self.assertIn(f"replica {replica.address} needs 7.0".encode(), reply(server, "CONFIG", "SET", "oldest-peer", "7.4"))
        server.ask("CONFIG", "SET", "oldest-peer", "7.0")
        replica.stop()
        server.kill()
        server.start().ask("HSET", "h", "f", "v")
        self.assert_refuses(server)
        self.assertEqual(server.info("replication")["oldest_peer_lowered_by"], replica.address)
        self.assertIn("CONFIG SET oldest-peer none", findings(server)["kOldestPeerLowered"]["cure"])
        server.ask("CONFIG", "REWRITE")
        self.assertNotIn("oldest-peer", configuration.read_text())
        server.ask("CONFIG", "SET", "oldest-peer", "none")
        server.ask(*EXPIRE)
        server.kill()
        self.assertEqual((oldest_peer(server.start()), findings(server)), ("none", {}))

    def test_unsynced_replica_restricts_writes_only_while_connected(self):
        server = self.skein(repl_diskless_sync_delay=100)
        with server.connect() as replica:
            replica.ask("REPLCONF", "capa", "eof")
            replica.send(b"PSYNC ? -1\r\n")
            wait_until(lambda: server.info("replication")["connected_slaves"] == "1")
            self.assert_refuses(server)
        wait_until(lambda: reply(server, *EXPIRE) == b"*1\r\n:1\r\n")

    def test_old_replica_is_refused_until_unsupported_data_is_removed(self):
        server = self.skein()
        server.ask(*EXPIRE)
        replica = self.enterContext(server_of("redis", replicaof=[server.host, server.port]))
        reason = "it holds as much as Redis 7.0, which cannot hold the 1 hash with fields that expire here"
        wait_until(lambda: reason in replica.log())
        self.assertIn(reason, server.log())
        self.assertEqual(server.info("replication")["refused_replica_reason"], reason)
        self.assertIn("HPERSIST", findings(server)["kReplicaTooOld"]["cure"])
        self.assertEqual((oldest_peer(server), syncs(server)), ("none", (0, 0)))
        server.ask(*PERSIST)
        wait_link_up(replica)
        self.assertNotIn("kReplicaTooOld", findings(server))

    def test_a_backlog_with_newer_commands_is_not_sent(self):
        server = self.skein()
        with BareReplica(server, options=[("version", "9.1.0")]) as newer:
            place = (newer.replid, newer.offset + 1)
        server.ask(*EXPIRE)
        with BareReplica(server, *place) as old:
            self.assertTrue(old.answer.startswith(b"-NOMASTERLINK This replica is refused: it does not say what it is"))
        server.ask(*PERSIST)
        with BareReplica(server, *place, options=[("version", "9.1.0")]) as newer, BareReplica(server, *place) as old:
            self.assertEqual((newer.answer[:9], old.answer[:11]), (b"+CONTINUE", b"+FULLRESYNC"))
        self.assertIn("the backlog has HPEXPIREAT", server.log())

    def test_replica_that_ignores_the_version_probe_is_assumed_to_match_oldest_peer(self):
        server = self.skein(oldest_peer="7.4", rdb_format="valkey")
        server.ask(*EXPIRE)
        with socket.create_server(("127.0.0.1", 0)) as silent, \
                BareReplica(server, options=[("listening-port", silent.getsockname()[1])]) as replica:
            self.assertEqual(replica.snapshot[:9], b"REDIS0012")

    def test_a_slow_command_does_not_make_a_replica_count_as_old(self):
        server = self.skein()
        server.ask(*EXPIRE)
        with socket.create_server(("127.0.0.1", 0)) as port, server.connect() as replica:
            replica.ask("REPLCONF", "listening-port", port.getsockname()[1])
            replica.send(b"PSYNC ? -1\r\n")
            with port.accept()[0] as asked:
                asked.recv(1024)
                server.ask("DEBUG", "SLEEP", 1.05)
                asked.sendall(b"-ERR unknown command\r\n-ERR wrong number of arguments\r\n")  # Redis 8 replies like this.
            wait_until(lambda: syncs(server) == (1, 0), 5, "the full sync")

    def test_promoted_replica_stays_compatible_with_an_old_replica_of_its_former_primary(self):
        primary = self.skein()
        promoted = self.skein(replicaof=[primary.host, primary.port])
        wait_link_up(promoted)
        old = self.old_replica(primary)
        wait_caught_up(primary, promoted, old)
        self.assertNotIn("CRITICAL", old.log())
        self.assertEqual(oldest_peer(promoted), "none")
        promoted.ask("REPLICAOF", "NO", "ONE")
        self.assert_refuses(promoted)
        follow(old, promoted)

    def test_old_sub_replica_lowers_the_setting_on_the_primary(self):
        primary = self.skein()
        middle = self.skein(replicaof=[primary.host, primary.port])
        wait_link_up(middle)
        self.old_replica(middle)
        wait_until(lambda: oldest_peer(primary) == "7.0")
        self.assert_refuses(primary)

    def test_unsupported_command_is_not_forwarded_to_an_old_sub_replica(self):
        primary = self.skein()
        middle = self.skein(replicaof=[primary.host, primary.port])
        wait_link_up(middle)
        # The primary learns of the old replica from a REPLCONF ACK, which it cannot read during DEBUG SLEEP.
        with primary.connect() as client:
            client.send(b"".join(request_bytes(*words) for words in (
                ("MULTI",), ("DEBUG", "SLEEP", patience(0.3)), EXPIRE, ("EXEC",))))
            with BareReplica(middle) as old:
                self.assertRaises(Closed, old.read_until, [b"EXEC"])
                self.assertEqual(old.commands, [])
        self.assertIn("the stream has HPEXPIREAT, which it does not support", middle.log())
        self.assertEqual(oldest_peer(primary), "none")


if __name__ == "__main__":
    unittest.main()
