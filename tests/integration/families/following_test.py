#!/usr/bin/python3
"""Tests that Skein replicates random writes from each Redis and Valkey version without a second full sync.

The data is compared every few writes, because later writes could hide a difference. The primary does not propagate every write
exactly as it ran (DELREF of a deleted entry is not sent at all), so a replica of the primary's own version is attached too.
Each key on Skein must match either the primary or that replica.
SKEIN_WRITES sets the number of commands per data type (default 3000), and SKEIN_SEED sets the random seed.
"""

import os
import random
import shutil
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from diffing.commands import GROUPS, random_command  # noqa: E402
from diffing.contents import ask_all, bare, pairs  # noqa: E402
from diffing.newer import is_comparable  # noqa: E402
from diffing.newer_writes import NEWER_WRITES  # noqa: E402
from testbed import wait_until  # noqa: E402
from testbed.families import for_each, newer_than_reference  # noqa: E402
from testbed.replication import follow, makes_minus_zero, server_of, syncs, wait_caught_up  # noqa: E402

COUNT = int(os.environ.get("SKEIN_WRITES", 3000))
SEED = int(os.environ.get("SKEIN_SEED", 1))
TYPES = ("strings", "hashes", "sets", "lists", "zsets", "streams", "bitmaps", "hyperloglogs", "geo", "sort", "keys")
BATCH = 10
FLUSH_EVERY = 300
# Valkey accepts later field expiry times than Redis and Skein can store. This cap is below their limit.
FAR_FUTURE = 2**45


def stream_of(reply, release):
    stream = pairs(reply)
    there = {entry[0] for entry in stream[b"entries"]}
    groups = []
    for group in map(pairs, stream[b"groups"]):
        # Keep the ID, consumer and delivery count. Redis 6.2 claims a deleted entry with the same command that drops it in newer
        # versions.
        pending = [(entry[0], entry[1], entry[3]) for entry in group[b"pending"] if entry[0] in there or release.version > (7,)]
        groups.append((group[b"name"], group[b"last-delivered-id"], pending))
    return stream[b"entries"], stream[b"last-generated-id"], groups


def value_of(client, name, kind, release):
    """Returns the value in a form that is independent of the server's encoding and number formatting."""
    if kind == b"hash":
        fields = pairs(ask_all(client, [["HGETALL", name]])[0])
        if release.version < ((9, 0) if release.is_valkey else (7, 4)) or not fields:
            return fields
        expiries = ask_all(client, [["HPEXPIRETIME", name, "FIELDS", len(fields), *fields]])[0]
        return dict(zip(fields, zip(fields.values(), (min(each, FAR_FUTURE) for each in expiries))))
    if kind == b"zset":
        # The last digits of a geo distance depend on the math library.
        scores = pairs(ask_all(client, [["ZRANGE", name, 0, -1, "WITHSCORES"]])[0])
        return {member: score if score.is_integer() else float(f"{score:.11g}")
                for member, score in ((member, float(text)) for member, text in scores.items())}
    if kind == b"stream":
        return stream_of(ask_all(client, [["XINFO", "STREAM", name, "FULL", "COUNT", 0]])[0], release)
    if kind == b"set":
        return sorted(ask_all(client, [["SMEMBERS", name]])[0])
    return ask_all(client, [["LRANGE", name, 0, -1] if kind == b"list" else ["GET", name]])[0]


def data_of(client, release):
    """Maps (database, key) to (type, value, expiry). Redis 6.2 propagates relative TTLs, so only their presence is recorded for it."""
    found = {}
    for line in client.ask("INFO", "keyspace").splitlines()[1:]:
        number = int(line[2:line.index(b":")])
        names = ask_all(client, [["SELECT", number], ["KEYS", "*"]])[1]
        kinds = ask_all(client, [["TYPE", name] for name in names])
        expiries = ask_all(client, [["PEXPIRETIME" if release.version > (7,) else "PTTL", name] for name in names])
        for name, kind, expiry in zip(names, kinds, expiries):
            found[number, name] = kind, value_of(client, name, kind, release), expiry if release.version > (7,) else expiry > 0
    if release.version > (7,):
        found["functions"] = sorted(pairs(each)[b"library_code"] for each in ask_all(client, [["FUNCTION", "LIST", "WITHCODE"]])[0])
    return found


class Writes:
    def is_usable(self, command):
        # Avoid overflows: such an offset crashes Redis 6.2, and such a TTL is propagated as a value that every replica rejects.
        if command[0].upper() in (b"SETRANGE", b"RESTORE") and any(len(word) > 18 for word in command[2:3]):
            return False
        # Redis 8.6 fails an assertion if HSETEX names a field twice.
        if self.release.name == "redis-8.6" and command[0].upper() == b"HSETEX" and b"FIELDS" in command:
            fields = command[command.index(b"FIELDS") + 2::2]
            if len(set(fields)) < len(fields):
                return False
        # Valkey 9.0 sends an incomplete reply for a key of the wrong type. Only these keys are always hashes.
        if self.release.name == "valkey-9.0" and command[0].upper() == b"HPERSIST":
            return command[1:2] in ([b"{h}a"], [b"{h}b"])
        return not makes_minus_zero(command) and is_comparable(self.release.family, command)

    def batches(self, server, name, count):
        reads = {row[0] for row in bare(("*", server.ask("COMMAND"))) if b"readonly" in row[2]}
        rows = GROUPS[name] + NEWER_WRITES.get(name, [])
        rng = random.Random(f"{name} {SEED}")
        for _ in range(0, count, BATCH):
            commands = (random_command(rows, rng) for _ in range(BATCH))
            commands = [each for each in commands if each[0].lower() not in reads and self.is_usable(each)]
            # Blocking commands do not block inside a transaction.
            may_wait = any(each[0].upper().startswith((b"BL", b"BR", b"BZ")) for each in commands)
            yield [[b"MULTI"], *commands, [b"EXEC"]] if may_wait or rng.random() < 0.1 else commands

    def assert_same(self, skein, originals, after):
        """Retries the comparison, because keys and fields may expire between the reads of the servers."""
        seen = []

        def agree():
            ours = data_of(skein, self.release)
            theirs = [data_of(originals[0], self.release)]
            if ours != theirs[0]:
                theirs += [data_of(each, self.release) for each in originals[1:]]
            seen[:] = [(name, [each.get(name) for each in (ours, *theirs)]) for name in {*ours, *theirs[0]}
                       if all(ours.get(name) != each.get(name) for each in theirs)]
            return not seen
        try:
            wait_until(agree, 3, "equal data")
        except AssertionError:
            if not seen:
                raise
            name, values = seen[0]
            self.fail(f"seed {SEED}, {name} on Skein and on {self.release}:" + "".join(f"\n  {each!r:.1500}" for each in values) +
                      "\nafter" + "".join(f"\n  {each!r:.300}" for each in after))


@for_each()
class SkeinAsReplica(Writes):
    def setUp(self):
        self.primary, self.twin = (self.enterContext(self.release.server(repl_diskless_sync_delay=0)) for _ in range(2))
        self.skein = self.enterContext(server_of("skein", appendonly="yes", auto_aof_rewrite_percentage=0))
        self.chained = self.enterContext(server_of("skein"))
        follow(self.twin, self.primary)
        follow(self.skein, self.primary)
        follow(self.chained, self.skein)
        self.skein.wait_rewritten()
        self.writer = self.enterContext(self.primary.connect())
        self.readers = [self.enterContext(server.connect()) for server in (self.skein, self.primary, self.twin)]

    def write_and_compare(self, commands):
        ask_all(self.writer, commands)
        following = self.writer.ask("WAIT", 2, 10000)
        log = self.skein.log()
        self.assertTrue(following == 2 and "CRITICAL" not in log and "Protocol error" not in log,
                        f"seed {SEED}, after {commands!r:.3000}\n{log[-2500:]}")
        self.assert_same(self.readers[0], self.readers[1:], commands)

    def test_each_type(self):
        for name in TYPES:
            with self.subTest(name):
                for number, commands in enumerate(self.batches(self.primary, name, COUNT)):
                    self.write_and_compare([[b"FLUSHALL"], *commands] if number * BATCH % FLUSH_EVERY == 0 else commands)
        self.assertEqual(syncs(self.primary), (2, 0))

    def test_chained_replica_and_aof_have_the_same_data(self):
        for name in TYPES:
            for commands in self.batches(self.primary, name, COUNT // 5):
                ask_all(self.writer, commands)
        for name in [name for _, name in self.writer.ask("KEYS", "*")]:
            self.writer.request("RESTORE", b"restored " + name, 0, self.writer.ask("DUMP", name) or b"")
        self.write_and_compare([["SET", "last", 1]])
        wait_caught_up(self.primary, self.skein, self.chained)
        with self.chained.connect() as chained:
            self.assert_same(chained, self.readers[:1], [])
            self.assertEqual((syncs(self.primary)[0], syncs(self.skein)[0]), (2, 1))
            self.skein.terminate()
            with self.skein.start().connect() as restarted:
                self.assert_same(restarted, [chained], [])
        self.assertNotIn("failed during AOF loading", self.skein.log())


@for_each(newer_than_reference())
class AofLoading(Writes):
    def test_loads_a_base_without_rdb_preamble_and_an_incremental_aof(self):
        real = self.enterContext(self.release.server(appendonly="yes", aof_use_rdb_preamble="no", auto_aof_rewrite_percentage=0))
        writer = self.enterContext(real.connect())
        for is_base in (True, False):
            for name in TYPES:
                for commands in self.batches(real, name, COUNT // 5):
                    ask_all(writer, commands)
            if is_base:
                real.ask("BGREWRITEAOF")
                real.wait_rewritten()
        folders = [self.enterContext(tempfile.TemporaryDirectory()) for _ in range(2)]
        for folder in folders:
            shutil.copytree(real.folder / "appendonlydir", f"{folder}/appendonlydir")
        skein = self.enterContext(server_of("skein", appendonly="yes", folder=folders[0]))
        twin = self.enterContext(self.release.server(appendonly="yes", folder=folders[1]))
        # Also compare with the original server, because Redis 8.8 adds an idempotent producer's duplicates when it loads the AOF.
        with skein.connect() as ours, twin.connect() as loaded:
            self.assert_same(ours, [writer, loaded], [])


if __name__ == "__main__":
    unittest.main()
