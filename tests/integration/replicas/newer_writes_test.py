#!/usr/bin/python3
"""The writes that Skein takes from Redis 8 give the same data on replicas, in files and in a cluster.

Redis 7.0 has none of these writes, so it shows that they are propagated in an older form. Nodes with different values of
`redis-compat-version` must also agree. SKEIN_WRITES sets the number of commands for each type (300), SKEIN_SEED the seed,
and SKEIN_PREVIOUS the path of an earlier build of Skein that takes part as one more replica.
"""

import os
import random
import shutil
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from diffing.commands import random_command  # noqa: E402
from diffing.contents import ask_all, bare, differences, read_contents, replies_to  # noqa: E402
from diffing.newer_writes import VERSION_DEPENDENT_ROWS  # noqa: E402
from diffing.redis8 import DATA_ROWS  # noqa: E402
from testbed import Cluster, Server, parse_reply, request_bytes, wait_until  # noqa: E402
from testbed.replication import OPTIONS, follow, server_of, syncs, wait_caught_up  # noqa: E402

COUNT = int(os.environ.get("SKEIN_WRITES", 300))
SEED = int(os.environ.get("SKEIN_SEED", 1))
PREVIOUS = os.environ.get("SKEIN_PREVIOUS")
BATCH = 10
FLUSH_EVERY = 300
CALL = "return redis.pcall(unpack(ARGV))"
ONE_DAY = 86_400_000

# A stream with two groups. Entry 1 is acknowledged by both, 2 is pending in g, 3 is acknowledged by both, 4 is pending in
# both, 5 has been released in g, and 6 has not been delivered.
SETUP = [
    *(["XADD", "{a}s", number, "f", "v"] for number in range(1, 7)),
    *(words for group in "gh" for words in (["XGROUP", "CREATE", "{a}s", group, 0],
                                            ["XREADGROUP", "GROUP", group, "c", "COUNT", 5, "STREAMS", "{a}s", ">"],
                                            ["XACK", "{a}s", group, 1, 3])),
    ["XACK", "{a}s", "h", 2],
    ["XNACK", "{a}s", "g", "FAIL", "IDS", 1, 5],
    ["MSET", "{a}x", "abc", "{a}y", "xy", "{a}n", 5],
    ["ZADD", "{a}z", 1, "m", 2, "n"],
]
# Each of these changes the data of SETUP.
WRITES = [
    ["XDELEX", "{a}s", "DELREF", "IDS", 2, 2, 4],
    ["XDELEX", "{a}s", "ACKED", "IDS", 2, 2, 3],
    ["XACKDEL", "{a}s", "g", "ACKED", "IDS", 2, 2, 4],
    ["XNACK", "{a}s", "g", "FATAL", "IDS", 2, 4, 6, "FORCE"],
    ["XADD", "{a}s", "ACKED", "MAXLEN", 1, 7, "f", "v"],
    ["XTRIM", "{a}s", "MINID", 5, "DELREF"],
    ["XTRIM", "{a}s", "MAXLEN", 2, "KEEPREF"],
    ["XREADGROUP", "GROUP", "g", "d", "CLAIM", ONE_DAY, "STREAMS", "{a}s", ">"],
    ["INCREX", "{a}n", "BYINT", 10, "UBOUND", 8, "SATURATE", "PXAT", 33177117420000],
    ["INCREX", "{a}n", "BYFLOAT", "0.1"],
    *(["BITOP", operator, "{a}out", "{a}x", "{a}y"] for operator in ("DIFF", "DIFF1", "ANDOR", "ONE")),
    *([command, "{a}out", 2, "{a}z", "{a}z", "AGGREGATE", "COUNT"] for command in ("ZUNIONSTORE", "ZINTERSTORE")),
]


def direct(command):
    return [command]


def in_transaction(command):
    return [["MULTI"], command, ["EXEC"]]


def in_script(command):
    return [["EVAL", CALL, 0, *command]]


def random_batches(name, rows):
    """Yields pipelines in which some commands run in scripts, and some pipelines are transactions."""
    chance = random.Random(f"{name} {SEED}")
    for _ in range(0, COUNT, BATCH):
        commands = [random_command(rows, chance) for _ in range(BATCH)]
        commands = [in_script(each)[0] if chance.random() < 0.1 else each for each in commands]
        yield [["MULTI"], *commands, ["EXEC"]] if chance.random() < 0.1 else commands


def contents_of(server):
    with server.connect() as client:
        return read_contents(client)


class Case(unittest.TestCase):
    def start(self, kind, **options):
        return self.enterContext(server_of(kind, shutdown_timeout=0, **options))

    def older_servers(self):
        servers = [self.start("redis", propagation_error_behavior="panic")]
        return servers + ([self.enterContext(Server(PREVIOUS, **OPTIONS))] if PREVIOUS else [])

    def assert_holds(self, server, expected, context):
        found = differences(expected, contents_of(server))
        self.assertFalse(found[:1], f"(part, expected, found), with seed {SEED} on {server.binary} after {context!r:.3000}")

    def write_and_compare(self, client, replicas, commands):
        replies_to(client, commands)
        self.assertEqual(client.ask("WAIT", len(replicas), 15_000), len(replicas), commands)
        expected = read_contents(client)
        for replica in replicas:
            self.assert_holds(replica, expected, commands)

    def assert_replicas_agree(self, primary, replicas, rows_by_name):
        """Compares after each batch, because later writes can hide a difference."""
        for replica in replicas:
            follow(replica, primary)
        client = self.enterContext(primary.connect())
        for name, rows in rows_by_name.items():
            client.ask("FLUSHALL")
            for number, commands in enumerate(random_batches(name, rows), 1):
                self.write_and_compare(client, replicas, commands)
                if number * BATCH % FLUSH_EVERY == 0:
                    client.ask("FLUSHALL")
        self.assertEqual(syncs(primary), (len(replicas), 0))
        self.assertNotIn("CRITICAL", "".join(replica.log() for replica in replicas))

    def write_randomly(self, server, rows_by_name):
        with server.connect() as client:
            for name, rows in rows_by_name.items():
                for commands in random_batches(name, rows):
                    replies_to(client, commands)
            replies_to(client, SETUP + WRITES[3:5])
            return read_contents(client)

    def assert_aof_holds(self, source, expected, kind, **options):
        server = server_of(kind, appendonly="yes", **options)
        shutil.copytree(source.folder / "appendonlydir", server.folder / "appendonlydir")
        with server:
            self.assert_holds(server, expected, f"an AOF loaded with {options}")
            self.assertNotRegex(server.log(), "CRITICAL|failed during AOF loading")


class Replicas(Case):
    def test_random_writes_reach_replicas_by_the_stream(self):
        primary = self.start("skein", stream_node_max_entries=4)
        self.assert_replicas_agree(primary, [self.start("skein"), *self.older_servers()], DATA_ROWS)

    def test_each_write_has_the_same_effect_in_a_transaction_and_in_a_script(self):
        primary, replicas = self.start("skein"), [self.start("skein"), *self.older_servers()]
        for replica in replicas:
            follow(replica, primary)
        client = self.enterContext(primary.connect())
        replies_to(client, SETUP)
        before = read_contents(client)
        for command in WRITES:
            results = []
            for wrap in (direct, in_transaction, in_script):
                self.write_and_compare(client, replicas, [["FLUSHALL"], *SETUP, *wrap(command)])
                results.append(read_contents(client))
            self.assertNotEqual(results[0], before, command)
            self.assertEqual(results, [results[0]] * 3, command)

    def test_each_write_aborts_a_transaction_that_watches_its_key(self):
        server = self.start("skein")
        writer, watcher = (self.enterContext(server.connect()) for _ in range(2))
        # As in Redis, changes to a consumer group alone do not count as changes to the key.
        for command in (each for each in WRITES if each[0] not in ("XNACK", "XREADGROUP")):
            replies_to(writer, [["FLUSHALL"], *SETUP])
            watcher.ask("WATCH", "{a}s", "{a}n", "{a}out")
            writer.ask(*command)
            self.assertIsNone(ask_all(watcher, in_transaction(["PING"]))[-1], command)

    def test_replicas_and_read_only_scripts_refuse_each_write(self):
        primary, replica = self.start("skein"), self.start("skein")
        follow(replica, primary)
        with primary.connect() as client, replica.connect() as reader:
            for command in WRITES:
                self.assertRegex(reader.request(*command), b"^-READONLY ")
                self.assertIn(b"Write commands are not allowed from read-only scripts", client.request("EVAL_RO", CALL, 0, *command))

    def test_the_delivery_count_stays_at_its_maximum_after_xnack_fatal(self):
        primary, replicas = self.start("skein"), self.older_servers()
        for replica in replicas:
            follow(replica, primary)
        client = self.enterContext(primary.connect())
        replies_to(client, [*SETUP, ["XGROUP", "SETID", "{a}s", "g", "$"]])
        read_history = ["XREADGROUP", "GROUP", "g", "d", "STREAMS", "{a}s", 0]
        for command in (["XCLAIM", "{a}s", "g", "d", 0, 5], ["XAUTOCLAIM", "{a}s", "g", "d", 0, 5],
                        ["XREADGROUP", "GROUP", "g", "d", "CLAIM", ONE_DAY, "STREAMS", "{a}s", ">"]):
            self.write_and_compare(client, replicas, [["XNACK", "{a}s", "g", "FATAL", "IDS", 1, 5], command, read_history])
            self.assertIn((b"5-0", b"d", 2**63 - 1), read_contents(client)[b"{a}s", (b"g", "pending")], command)

    def test_effects_on_thousands_of_entries_reach_replicas(self):
        """The primary splits such an effect into several commands."""
        primary, replicas = self.start("skein"), self.older_servers()
        for replica in replicas:
            follow(replica, primary)
        client = self.enterContext(primary.connect())
        ids = range(1, 4401)
        replies_to(client, [*(["XADD", "s", number, "f", "v"] for number in ids), ["XGROUP", "CREATE", "s", "g", 0],
                            ["XREADGROUP", "GROUP", "g", "c", "STREAMS", "s", ">"], ["XACK", "s", "g", *ids[::2]]])
        self.assertEqual(client.ask("XTRIM", "s", "MAXLEN", 0, "ACKED"), 2200)
        self.assertEqual(client.ask("XNACK", "s", "g", "SILENT", "IDS", 1100, *ids[1::4]), 1100)
        self.write_and_compare(client, replicas, [["EVAL", "redis.call(unpack(ARGV))", 0, "XREADGROUP", "GROUP", "g", "d",
                                                   "COUNT", 1050, "CLAIM", ONE_DAY, "STREAMS", "s", ">"]])
        self.write_and_compare(client, replicas, [["XTRIM", "s", "MAXLEN", 10, "DELREF"]])
        self.assertEqual(client.ask("XPENDING", "s", "g")[0], (":", 10))

    def test_a_full_sync_has_the_same_data(self):
        primary = self.start("skein")
        expected = self.write_randomly(primary, DATA_ROWS)
        for replica in (self.start("skein"), *self.older_servers()):
            follow(replica, primary)
            self.assert_holds(replica, expected, "a full sync")

    def test_a_promoted_replica_delivers_released_entries(self):
        primary, by_stream, by_snapshot = (self.start("skein") for _ in range(3))
        follow(by_stream, primary)
        with primary.connect() as client:
            replies_to(client, SETUP)
        follow(by_snapshot, primary)
        wait_caught_up(primary, by_stream, by_snapshot)
        for replica in (by_stream, by_snapshot):
            replica.ask("REPLICAOF", "NO", "ONE")
            assert_entry_5_is_released(self, replica)


def assert_entry_5_is_released(test, server):
    with server.connect() as client:
        pending, consumers, claimed = ask_all(client, [
            ["XPENDING", "{a}s", "g", 5, 5, 1], ["XINFO", "CONSUMERS", "{a}s", "g"],
            ["XREADGROUP", "GROUP", "g", "d", "COUNT", 1, "CLAIM", ONE_DAY, "STREAMS", "{a}s", ">"]])
    test.assertEqual(pending, [[b"5-0", b"", -1, 1]])
    test.assertEqual([each[1] for each in consumers], [b"c"])
    test.assertEqual([entry[0] for entry in claimed[0][1]], [b"5-0"])


class Files(Case):
    def reloads(self, server):
        """Yields the name of each way to load the data again, after it has been done."""
        server.terminate()
        server.start()
        yield "an AOF replay"
        server.ask("DEBUG", "RELOAD")
        yield "an RDB reload"
        for preamble in ("yes", "no"):
            server.ask("CONFIG", "SET", "aof-use-rdb-preamble", preamble)
            server.ask("BGREWRITEAOF")
            server.wait_rewritten()
            server.terminate()
            server.start()
            yield f"a rewrite with aof-use-rdb-preamble {preamble}"

    def test_random_writes_survive_each_reload(self):
        server = self.start("skein", appendonly="yes")
        expected = self.write_randomly(server, DATA_ROWS)
        for way in self.reloads(server):
            self.assert_holds(server, expected, way)
            self.assert_aof_holds(server, expected, "redis")
        self.assertNotIn("failed during AOF loading", server.log())

    def test_released_entries_stay_released(self):
        server = self.start("skein", appendonly="yes")
        with server.connect() as client:
            replies_to(client, SETUP)
        for way in self.reloads(server):
            with self.subTest(way):
                assert_entry_5_is_released(self, server)
            server.ask("XNACK", "{a}s", "g", "SILENT", "IDS", 1, 5)
            server.ask("XGROUP", "DELCONSUMER", "{a}s", "g", "d")


class DifferentCompatVersions(Case):
    PAIRS = (("7.0", "7.4"), ("7.4", "7.0"))

    def test_a_replica_has_the_data_of_its_primary(self):
        for writes, reads in self.PAIRS:
            with self.subTest(primary=writes):
                replicas = [self.start("skein", redis_compat_version=reads), *self.older_servers()]
                self.assert_replicas_agree(self.start("skein", redis_compat_version=writes), replicas, VERSION_DEPENDENT_ROWS)

    def test_an_aof_loads_under_the_other_setting(self):
        for writes, reads in self.PAIRS:
            with self.subTest(writer=writes):
                server = self.start("skein", redis_compat_version=writes, appendonly="yes", aof_use_rdb_preamble="no")
                expected = self.write_randomly(server, VERSION_DEPENDENT_ROWS | DATA_ROWS)
                self.assert_aof_holds(server, expected, "skein", redis_compat_version=reads)
                server.ask("BGREWRITEAOF")
                server.wait_rewritten()
                self.assert_aof_holds(server, expected, "skein", redis_compat_version=reads)

    def test_the_setting_of_the_primary_decides(self):
        commands = [["EVAL", "redis.call('SET', KEYS[1], 0.1)", 1, "number"], ["XGROUP", "CREATE", "s", "g", 0, "MKSTREAM"],
                    ["XREADGROUP", "GROUP", "g", "reader", "STREAMS", "s", ">"], ["XAUTOCLAIM", "s", "g", "claimer", 0, 0],
                    ["XADD", "s", 5, "f", "v"], ["XDEL", "s", 5], ["XSETID", "s", 3]]
        expected = {"7.0": [b"0.10000000000000001", [], b"3-0"], "7.4": [b"0.1", [b"claimer", b"reader"], b"5-0"]}
        parts = [(b"number", b"string"), (b"s", (b"g", "consumers")), (b"s", b"last-generated-id")]
        for writes, reads in self.PAIRS:
            primary = self.start("skein", redis_compat_version=writes, appendonly="yes", aof_use_rdb_preamble="no")
            replica = self.start("skein", redis_compat_version=reads)
            follow(replica, primary)
            with primary.connect() as client:
                self.write_and_compare(client, [replica], commands)
            contents = contents_of(replica)
            self.assertEqual([contents[part] for part in parts], expected[writes])
            self.assert_aof_holds(primary, contents, "skein", redis_compat_version=reads)
            primary.ask("BGREWRITEAOF")
            primary.wait_rewritten()
            self.assert_aof_holds(primary, contents, "skein", redis_compat_version=reads)


class ClusterMode(Case):
    def test_each_write_is_routed_by_its_keys(self):
        cluster = self.enterContext(Cluster(count=2))
        owner, other = cluster.servers
        slot = owner.ask("CLUSTER", "KEYSLOT", "a")
        owner.ask("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
        other.ask("CLUSTER", "MEET", owner.host, owner.port)
        cluster.wait_agreed()
        client, stranger = (self.enterContext(server.connect()) for server in (owner, other))
        for command in WRITES:
            self.assertEqual(stranger.request(*command), f"-MOVED {slot} {owner.address}\r\n".encode(), command)
            replies_to(client, [["FLUSHALL"], *SETUP])
            client.ask(*command)
            replies = replies_to(client, [["MULTI"], ["GET", "{b}"], command, ["EXEC"]])
            self.assertRegex(replies[-1], b"^-CROSSSLOT ", command)
        for command in (["BITOP", "ONE", "{a}out", "{a}x", "{b}y"], ["BITOP", "DIFF", "{b}out", "{a}x", "{a}y"],
                        ["ZUNIONSTORE", "{a}out", 2, "{a}z", "{b}z", "AGGREGATE", "COUNT"],
                        ["XREADGROUP", "GROUP", "g", "c", "CLAIM", 0, "STREAMS", "{a}s", "{b}s", ">", ">"]):
            self.assertRegex(client.request(*command), b"^-CROSSSLOT ", command)


class BlockedClaims(Case):
    """The stream has one entry, which is pending for the consumer `first`."""

    def setUp(self):
        self.primary, self.replicas = self.start("skein"), self.older_servers()
        for replica in self.replicas:
            follow(replica, self.primary)
        self.client = self.enterContext(self.primary.connect())
        replies_to(self.client, [["XADD", "s", 1, "f", "v"], ["XGROUP", "CREATE", "s", "g", 0],
                                 ["XREADGROUP", "GROUP", "g", "first", "STREAMS", "s", ">"]])

    def count_blocked(self):
        return int(self.primary.info("clients")["blocked_clients"])

    def block(self, consumer, idle):
        reader, blocked = self.enterContext(self.primary.connect()), self.count_blocked()
        reader.send(request_bytes("XREADGROUP", "GROUP", "g", consumer, "BLOCK", 0, "CLAIM", idle, "STREAMS", "s", ">"))
        wait_until(lambda: self.count_blocked() == blocked + 1, what="the reader to block")
        return reader

    def assert_claims(self, reader, consumer, least_idle, deliveries):
        (key, (entry,)), = bare(parse_reply(reader.read_reply()))
        self.assertEqual((key, entry[:2], entry[3]), (b"s", [b"1-0", [b"f", b"v"]], deliveries))
        self.assertGreaterEqual(entry[2], least_idle)
        self.assertEqual(read_contents(self.client)[b"s", (b"g", "pending")], [(b"1-0", consumer, deliveries + 1)])
        wait_caught_up(self.primary, *self.replicas)
        for replica in self.replicas:
            self.assert_holds(replica, read_contents(self.client), "a claim after a wait")

    def test_an_entry_that_becomes_idle_wakes_the_reader(self):
        reader = self.block("second", ONE_DAY)
        # The entry reaches the idle time 300 ms after this command, without any further write.
        self.client.ask("XCLAIM", "s", "g", "first", 0, 1, "IDLE", ONE_DAY - 300, "JUSTID")
        self.assert_claims(reader, b"second", ONE_DAY, 1)

    def test_a_reader_with_a_short_idle_time_is_not_held_up_by_an_earlier_reader(self):
        self.block("patient", 2 * ONE_DAY)
        reader = self.block("second", ONE_DAY)
        self.client.ask("XCLAIM", "s", "g", "first", 0, 1, "IDLE", ONE_DAY - 100, "JUSTID")
        self.assert_claims(reader, b"second", ONE_DAY, 1)
        self.assertEqual(self.count_blocked(), 1)

    def test_xnack_wakes_one_reader_at_a_time(self):
        readers = {consumer: self.block(consumer, ONE_DAY) for consumer in (b"second", b"third", b"fourth")}
        wraps = (direct, in_transaction, in_script)
        for deliveries, ((consumer, reader), wrap) in enumerate(zip(readers.items(), wraps), 1):
            replies_to(self.client, wrap(["XNACK", "s", "g", "FAIL", "IDS", 1, 1]))
            self.assert_claims(reader, consumer, ONE_DAY, deliveries)
            self.assertEqual(self.count_blocked(), len(readers) - deliveries)

    def test_a_reader_times_out_if_the_idle_entry_was_deleted(self):
        replies_to(self.client, [["XNACK", "s", "g", "FAIL", "IDS", 1, 1], ["XDEL", "s", 1]])
        self.assertIsNone(self.client.ask("XREADGROUP", "GROUP", "g", "second", "BLOCK", 20, "CLAIM", 0, "STREAMS", "s", ">"))


if __name__ == "__main__":
    unittest.main()
