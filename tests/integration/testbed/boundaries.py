"""Moves values at every length boundary of the RDB, listpack, ziplist and intset encodings between Skein and another server."""

import hashlib
from collections.abc import Iterator

from .replication import follow, server_of, syncs, wait_caught_up
from .resp import parse_reply
from .servers import Server

AMBIGUOUS = b"x" * 16378
# The last string lengths before something changes: LZF (20), embstr (44), 6-bit lengths (63), one-byte backlens (125), one-byte
# ziplist prevlens (250), 12-bit lengths (4095), two-byte backlens (16378), 14-bit lengths (16383), three-byte backlens (2097146).
LENGTHS = [last + step for last in (1, 20, 44, 63, 125, 250, 4095, 16378, 16383, 2097146) for step in (-1, 0, 1)]
INTEGERS = [-1, 0, 12, 13] + [sign * 2 ** bits + step for bits in (7, 12, 15, 23, 31, 63) for sign in (1, -1) for step in (-1, 0)]
# With these limits, long elements stay in the compact encodings.
COMPACT = {"hash_max_ziplist_value": 3_000_000, "zset_max_ziplist_value": 3_000_000, "list_max_ziplist_size": -5}
# By the first word of a key. Ordered types are read in both directions, because each uses other length fields.
READS = {b"string": [("GET",)], b"list": [("LRANGE", 0, -1), ("LINDEX", -3), ("LINDEX", -4)], b"set": [("SMEMBERS",)],
         b"hash": [("HGETALL",)], b"zset": [("ZRANGE", 0, -1, "WITHSCORES"), ("ZREVRANGE", 0, -1)],
         b"stream": [("XRANGE", "-", "+"), ("XREVRANGE", "+", "-")]}


def boundary_writes() -> Iterator[tuple]:
    for name, value in [(f"length {n}", b"x" * n) for n in LENGTHS] + [(f"integer {n}", n) for n in INTEGERS]:
        yield "SET", f"string {name}", value
        yield "RPUSH", f"list {name}", "a", value, "b", "c"
        yield "SADD", f"set {name}", 1, value, 2
        yield "HSET", f"hash {name}", "a", value, "b", "c"
        yield "ZADD", f"zset {name}", 1, "a", 2, value, 3, "b"
        yield "XADD", f"stream {name}", "1-1", "a", value, "b", "c"
    yield "RPUSH", "list repeated", AMBIGUOUS, AMBIGUOUS, "a", AMBIGUOUS
    yield "HSET", "hash repeated", AMBIGUOUS, AMBIGUOUS
    yield "XADD", "stream repeated", "1-1", AMBIGUOUS, AMBIGUOUS
    for count in (63, 64, 16383, 16384):
        yield "SADD", f"set of {count}", *(f"m{number}" for number in range(count))
    for pairs in (32763, 32764):  # A listpack's header counts up to 65,534 elements.
        yield "XADD", f"stream of {pairs}", "1-1", *["f", "v"] * pairs


def fingerprints(server: Server) -> dict[tuple, str]:
    found = {}
    with server.connect() as client:
        for _, key in client.ask("KEYS", "*"):
            for command, *arguments in READS[key.split()[0]]:
                reply = bytes(client.request(command, key, *arguments))
                assert not reply.startswith(b"-"), reply
                if command in ("SMEMBERS", "HGETALL"):
                    reply = b" ".join(sorted(text for _, text in parse_reply(reply)[1]))
                found[key, command, *arguments] = hashlib.sha1(reply).hexdigest()
    return found


def restore_all(source: Server, target: Server) -> None:
    with source.connect() as reader, target.connect() as writer:
        writer.ask("FLUSHALL")
        for _, key in reader.ask("KEYS", "*"):
            writer.ask("RESTORE", key, 0, reader.ask("DUMP", key))


class BoundaryTests:
    """A mixin. The test case provides `peer(**options)`, and `rdb_format` for files that the peer is to read."""

    def assert_holds(self, server: Server, expected: dict[tuple, str]) -> None:
        self.assertEqual({read for read, _ in fingerprints(server).items() ^ expected.items()}, set())

    def test_boundary_values_survive_syncs_payloads_and_files(self) -> None:
        theirs = self.enterContext(self.peer(**COMPACT))
        skein = self.enterContext(server_of("skein", **COMPACT))
        with theirs.connect() as client:
            for command in boundary_writes():
                client.ask(*command)
        expected = fingerprints(theirs)
        follow(skein, theirs)
        self.assert_holds(skein, expected)

        skein.ask("REPLICAOF", "NO", "ONE")
        replica = self.enterContext(self.peer(**COMPACT))
        follow(replica, skein)
        self.assert_holds(replica, expected)

        restore_all(theirs, skein)
        wait_caught_up(skein, replica)
        self.assert_holds(replica, expected)
        self.assertEqual(syncs(skein)[0], 1)

        skein.ask("CONFIG", "SET", "rdb-format", self.rdb_format)
        restore_all(skein, theirs)
        self.assert_holds(theirs, expected)
        skein.ask("SAVE")
        with self.peer(folder=skein.folder, **COMPACT) as loaded:
            self.assert_holds(loaded, expected)

    def test_a_full_sync_leaves_no_dump_in_the_newer_form(self) -> None:
        skein = self.enterContext(server_of("skein", repl_diskless_sync="no", rdbcompression="no"))
        skein.ask("XADD", "stream", "1-1", "f", AMBIGUOUS)
        skein.ask("SAVE")
        replica = self.enterContext(self.peer())
        follow(replica, skein)
        self.assert_holds(replica, fingerprints(skein))
        self.assertTrue(AMBIGUOUS + b"\0\xff\xff" in (skein.folder / "dump.rdb").read_bytes())

    def test_a_restored_stream_reaches_replicas_with_its_groups(self) -> None:
        skein = self.enterContext(server_of("skein", rdb_format="valkey-9.1"))
        ours, theirs = self.enterContext(server_of("skein")), self.enterContext(self.peer())
        for number in range(1, 5):
            skein.ask("XADD", "stream", number, "f", AMBIGUOUS, 7, number)
        skein.ask("XGROUP", "CREATE", "stream", "group", 0)
        skein.ask("XREADGROUP", "GROUP", "group", "consumer", "COUNT", 3, "STREAMS", "stream", ">")
        skein.ask("XDEL", "stream", 2, 4)
        follow(ours, skein)
        follow(theirs, skein)
        skein.ask("RESTORE", "stream copy", 3_600_000, skein.ask("DUMP", "stream"))
        wait_caught_up(skein, ours, theirs)
        for replica in (ours, theirs):
            self.assert_holds(replica, fingerprints(skein))
            self.assertGreater(replica.ask("TTL", "stream copy"), 0)
        self.assertEqual(*(theirs.ask("XINFO", "STREAM", key, "FULL") for key in ("stream", "stream copy")))
        self.assertEqual(*(server.ask("XPENDING", "stream copy", "group") for server in (skein, ours)))
        self.assertEqual(syncs(skein)[0], 2)
