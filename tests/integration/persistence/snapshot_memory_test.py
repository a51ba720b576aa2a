"""Tests background snapshots whose disk or peer is slower than the writes, with and without a container's memory limit."""

import itertools
import os
import pathlib
import random
import shutil
import subprocess
import sys
import tempfile
import time
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, reference_binary, request_bytes, sized  # noqa: E402
from testbed.families import needs, release  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.memory_limit import enforced_limit, peak_resident, simulated_limit  # noqa: E402
from testbed.mounts import needs_mounts  # noqa: E402
from testbed.replication import digest, follow, link_is_up, wait_caught_up  # noqa: E402
from testbed.tamper import Plan, Proxy  # noqa: E402
from testbed.waiting import patience, wait_until  # noqa: E402

RECORDER = os.environ.get("SKEIN_DISK_RECORDER")
MIB = 1 << 20
BATCH = 250  # Commands per pipeline.
# The values are mostly zeros, so compression would hide how slow a disk or peer is.
OPTIONS = {"enable_debug_command": "yes", "repl_diskless_sync_delay": 0, "rdbcompression": "no"}
FAST, SLOW, STALLED = "fast", "delay 15", "hang"  # The last two are faults of power/disk_recorder.cc.


class Disk:
    """Sets the speed of a server's snapshot files. The AOF's incremental files stay fast."""

    def __init__(self, folder, subfolder):
        self.fault = folder / "fault"
        self.prefix = ["env", f"LD_PRELOAD={RECORDER}", f"DISK_ROOT={folder / subfolder}/temp-",
                       f"DISK_RECORD={os.devnull}", f"DISK_SICK={self.fault}"]

    def set(self, speed):
        new = self.fault.with_suffix(".new")
        new.symlink_to(speed)
        new.replace(self.fault)


class Link(Plan):
    """Sets the speed of the full syncs that pass through a Proxy."""

    def __init__(self, speed):
        self.speed = speed

    def set(self, speed):
        self.speed = speed

    def payload(self, data, at, whole):
        while self.speed == STALLED:
            time.sleep(0.01)
        if self.speed == SLOW:
            time.sleep(len(data) / (4 * MIB))
        return data


def run(client, commands):
    """Sends `commands` in pipelines, and fails on an error reply."""
    commands = iter(commands)
    while batch := list(itertools.islice(commands, BATCH)):
        client.send(b"".join(request_bytes(*words) for words in batch))
        for words in batch:
            reply = client.read_reply()
            assert not reply.startswith(b"-"), (words[:2], reply)


def increments(keys):
    """Returns short commands that make a snapshot queue whole values. A replica differs if it applies one twice."""
    return (("BITFIELD", key, "INCRBY", "u16", 0, 1) for key in keys)


def number(server, name):
    return int(server.info()[name])


def shortage(server):
    return server.info("persistence").get("snapshot_memory_shortage", "")


def is_idle(server):
    facts = server.info("persistence")
    return facts["rdb_bgsave_in_progress"] == facts["aof_rewrite_in_progress"] == facts["aof_rewrite_scheduled"] == "0"


@unittest.skipUnless(RECORDER, "needs the recorder that the build makes")
class SnapshotTest(unittest.TestCase):
    def folder(self):
        return pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skein-test-"))).resolve()

    def start(self, binary=None, **options):
        server = Server(binary, **(OPTIONS | options))
        self.addCleanup(server.stop)
        return server.start(60)

    def start_with_disk(self, prefix=(), **options):
        folder = self.folder()
        disk = Disk(folder, "appendonlydir" if "appendonly" in options else "")
        server = self.start(folder=folder, prefix=[*prefix, *disk.prefix], **options)
        self.addCleanup(disk.set, FAST)
        return server, disk

    def start_sync(self, primary, speed, binary=None):
        """Returns a new replica and its link, once the primary has started the snapshot."""
        replica, link, proxy = self.start(binary), Link(speed), self.enterContext(Proxy(primary))
        self.addCleanup(link.set, FAST)
        proxy.plan = lambda: link
        replica.ask("REPLICAOF", proxy.host, proxy.port)
        wait_until(lambda: proxy.full_syncs, 30, "the full sync to start")
        return replica, link

    def fill(self, server, size, value_size=4000):
        """Writes about `size` bytes, and returns the keys."""
        keys = range(size // value_size)
        with server.connect() as client:
            run(client, (("SETRANGE", key, value_size - 8, f"{key:8}") for key in keys))
        return keys

    def digest_of_files(self, server, binary=None, summarize=digest, **options):
        """Loads a copy of the server's files in another server, and returns that server's digest."""
        folder = self.folder()
        shutil.copytree(server.folder, folder, dirs_exist_ok=True, ignore=shutil.ignore_patterns("fault", "server.log"))
        with Server(binary, folder=folder, **OPTIONS, **options) as loaded:
            return summarize(loaded)

    def assert_replicated(self, primary, replica):
        wait_caught_up(primary, replica, timeout=60)
        self.assertEqual(digest(primary), digest(replica))


class WithoutLimit(SnapshotTest):
    SIZE = sized(64, 256) * MIB

    def change_all_keys(self, server, keys):
        """Requires a stalled snapshot, so a write that waited for it would time out."""
        server.ask("CONFIG", "SET", "maxmemory", self.SIZE * 5 // 4)
        with server.connect() as client:
            for half, policy in enumerate(("noeviction", "allkeys-lru")):
                client.ask("CONFIG", "SET", "maxmemory-policy", policy)
                run(client, increments(keys[half::2]))
        self.assertGreater(number(server, "used_memory"), number(server, "maxmemory"))
        self.assertGreater(number(server, "current_cow_size"), self.SIZE // 2)
        self.assertEqual((len(keys), 0, ""), (server.ask("DBSIZE"), number(server, "evicted_keys"), shortage(server)))

    def test_writes_do_not_wait_for_the_disk(self):
        server, disk = self.start_with_disk()
        keys = self.fill(server, self.SIZE)
        at_start = digest(server)
        disk.set(STALLED)
        server.ask("BGSAVE")
        self.change_all_keys(server, keys)
        disk.set(FAST)
        wait_until(lambda: is_idle(server), 60, "the save to end")
        self.assertEqual(at_start, self.digest_of_files(server))
        self.assertIn("kSnapshotUsedMemory", findings(server))
        server.ask("BGSAVE")
        wait_until(lambda: "kSnapshotUsedMemory" not in findings(server), 60, "a save without writes to clear the finding")

    def test_writes_do_not_wait_for_a_replica(self):
        primary = self.start()
        keys = self.fill(primary, self.SIZE)
        replica, link = self.start_sync(primary, STALLED)
        self.change_all_keys(primary, keys)
        link.set(FAST)
        self.assert_replicated(primary, replica)
        self.assertEqual((1, 0), (number(primary, "sync_full"), number(primary, "evicted_keys")))

    def shut_down_during_save(self, speed_at_start):
        server, disk = self.start_with_disk()
        server.ask("SAVE")
        saved = (server.folder / "dump.rdb").read_bytes()
        self.fill(server, 16 * MIB)
        disk.set(speed_at_start)
        server.ask("BGSAVE")
        wait_until(lambda: number(server, "current_cow_size") > 2 * MIB, 15, "the queue to fill")
        if speed_at_start == SLOW:
            wait_until(lambda: list(server.folder.glob("temp-*")), 15, "the temporary file")
            disk.set(STALLED)
        with server.connect() as client:
            client.send(request_bytes("SHUTDOWN", "NOSAVE"))
            self.assertEqual(0, server.wait(5))
        self.assertEqual(saved, (server.folder / "dump.rdb").read_bytes())

    def test_shutdown_does_not_wait_for_a_hung_write(self):
        self.shut_down_during_save(SLOW)

    def test_shutdown_does_not_wait_for_a_hung_open(self):
        self.shut_down_during_save(STALLED)


@needs_mounts
class FullCache(SnapshotTest):
    LIMIT = sized(128, 256) * MIB

    def start_cache(self, **options):
        # A save point enables MISCONF. This one is never due.
        return self.start_with_disk(simulated_limit(self.LIMIT), maxmemory_policy="allkeys-lru", save=[86400, 1],
                                    shutdown_on_sigterm="nosave", **options)

    def fill_cache(self, server):
        self.fill(server, self.LIMIT)
        self.assertGreater(number(server, "evicted_keys"), 0)
        self.cache, self.client = server, self.enterContext(server.connect())
        self.writes = increments(itertools.cycle([key for _, key in self.client.ask("KEYS", "*")]))
        self.replicas = 0  # Each write waits for this many replicas.

    def write(self):
        run(self.client, itertools.islice(self.writes, BATCH))
        self.client.ask("WAIT", self.replicas, 0)

    def write_until(self, fact, what):
        # wait_until() pauses between attempts, which would let a slow disk keep up.
        deadline = time.monotonic() + patience(60)
        while not fact():
            self.assertTrue(time.monotonic() < deadline, f"timed out waiting for {what}")
            self.write()

    def write_until_paced(self, server, job, status=None):
        """Requires a slow snapshot. Checks that it is cancelled, and that its retry slows down writes."""
        self.write_until(lambda: shortage(server) or is_idle(server), "the cancellation")
        self.assertRegex(shortage(server), "^cancelled")
        self.assertRegex(server.log(), f"Background {job} cancelled, because .* limit of {self.LIMIT // MIB} MiB")
        self.assertIn("was cancelled", findings(server)["kSnapshotLacksMemory"]["text"])
        if status:
            self.assertEqual("err", server.info()[status])
        self.write_until(lambda: shortage(server).startswith("slowing writes"), "the retry to slow down writes")
        self.assertIn(f"Slowing down writes until the background {job} has ended", server.log())
        self.assertIn("writes are slowed down", findings(server)["kSnapshotLacksMemory"]["text"])

    def complete_retry(self, server, sink):
        for _ in range(4):
            self.write()
        self.assertRegex(shortage(server), "^slowing writes")
        sink.set(FAST)
        self.write_until(lambda: is_idle(server), "the retry to end")
        facts = server.info()
        self.assertEqual(("", "ok", "ok"), (shortage(server), facts["rdb_last_bgsave_status"], facts["aof_last_bgrewrite_status"]))
        self.assertNotIn("kSnapshotLacksMemory", findings(server))
        self.assert_serves(server)

    def stall_retry(self, server, sink):
        sink.set(STALLED)
        self.write_until(lambda: "stall" in shortage(server), "the stalled retry to be cancelled")
        self.assertIn("took nothing for 5 s", server.log())
        self.assertIn("stalled", findings(server)["kSnapshotLacksMemory"]["text"])
        self.assert_serves(server)

    def assert_serves(self, server):
        """Checks that new keys are accepted and evict old ones, and that the kernel would not have killed the server."""
        evicted = number(self.cache, "evicted_keys")
        self.writes = (("SETRANGE", f"new:{key}", 3999, "x") for key in itertools.count())
        self.write_until(lambda: number(self.cache, "evicted_keys") > evicted, "an eviction")
        self.assertLess(peak_resident(server), self.LIMIT)
        # Any new connection could otherwise evict a key between two digests.
        self.cache.ask("CONFIG", "SET", "maxmemory-policy", "noeviction")

    def start_paced_save(self):
        server, disk = self.start_cache()
        self.fill_cache(server)
        disk.set(SLOW)
        server.ask("BGSAVE")
        self.write_until_paced(server, "saving", "rdb_last_bgsave_status")
        return server, disk

    def start_paced_sync(self):
        primary, _ = self.start_cache()
        self.fill_cache(primary)
        replica, link = self.start_sync(primary, SLOW)
        self.write_until_paced(primary, "RDB transfer")
        return primary, replica, link

    def test_save(self):
        server, disk = self.start_paced_save()
        self.complete_retry(server, disk)
        self.assertEqual(["dump.rdb"], [path.name for path in server.folder.glob("*.rdb")])

    def test_full_sync(self):
        primary, replica, link = self.start_paced_sync()
        self.complete_retry(primary, link)
        self.assert_replicated(primary, replica)
        self.assertEqual(2, number(primary, "sync_full"))

    def test_full_sync_under_long_writes(self):
        primary, _ = self.start_cache()
        self.fill_cache(primary)
        # These writes add nothing to the snapshot, but fill the replication stream that waits for the replica.
        self.writes = itertools.repeat(("SET", "key", bytes(4000)))
        replica, link = self.start_sync(primary, SLOW)
        self.write_until(lambda: shortage(primary) or number(primary, "master_repl_offset") > self.LIMIT // 2, "a long stream")
        link.set(FAST)
        wait_caught_up(primary, replica, timeout=60)
        self.assert_serves(primary)
        self.assert_replicated(primary, replica)

    def test_aof_rewrite(self):
        server, disk = self.start_cache(appendonly="yes", auto_aof_rewrite_percentage=0)
        self.fill_cache(server)
        disk.set(SLOW)
        server.ask("BGREWRITEAOF")
        self.write_until_paced(server, "AOF rewrite", "aof_last_bgrewrite_status")
        self.complete_retry(server, disk)
        expected = digest(server)
        server.terminate()
        self.assertEqual(expected, self.digest_of_files(server, appendonly="yes"))

    def test_save_on_a_replica(self):
        (primary, _), (replica, disk) = self.start_cache(), self.start_cache()
        follow(replica, primary)
        self.fill_cache(primary)
        self.replicas = 1
        self.write()
        disk.set(SLOW)
        replica.ask("BGSAVE")
        self.write_until_paced(replica, "saving", "rdb_last_bgsave_status")
        self.complete_retry(replica, disk)
        self.assert_replicated(primary, replica)
        self.assertEqual(1, number(primary, "sync_full"))

    def test_disk_stalls_during_the_retry(self):
        server, disk = self.start_paced_save()
        self.stall_retry(server, disk)
        self.assertEqual("err", server.info()["rdb_last_bgsave_status"])
        disk.set(FAST)
        server.ask("BGSAVE")
        wait_until(lambda: server.info()["rdb_last_bgsave_status"] == "ok", 60, "a save on the recovered disk")
        self.assertEqual("", shortage(server))

    def test_replica_stalls_during_the_retry(self):
        primary, replica, link = self.start_paced_sync()
        self.stall_retry(primary, link)
        link.set(FAST)
        self.assert_replicated(primary, replica)


class EnforcedLimit(SnapshotTest):
    LIMIT = sized(256, 1024) * MIB

    def test_data_can_take_70_percent(self):
        if subprocess.check_output(["stat", "-f", "-c", "%T", tempfile.gettempdir()]).strip() == b"tmpfs":
            self.skipTest("files on a tmpfs count towards the limit")
        server = self.start(prefix=self.enterContext(enforced_limit(self.LIMIT)), rdbcompression="yes", auto_aof_rewrite_percentage=0)
        self.assertEqual(self.LIMIT, number(server, "container_memory_limit"))
        client, chance, count = self.enterContext(server.connect()), random.Random(1), 0
        while number(server, "used_memory") < 0.7 * self.LIMIT:
            run(client, (("SET", count + key, chance.randbytes(1000)) for key in range(1000)))
            count += 1000
        # These keys are on half of the pages, but their old values fit however slow the machine is.
        hot_keys = range(0, count, 8)
        # A short run compares a sample, because a digest of this much data takes seconds.
        summarize = sized(lambda each: (each.ask("DBSIZE"), hash(tuple(each.ask("MGET", *hot_keys[::4])))), digest)

        def write_during_snapshot():
            run(client, increments(hot_keys))
            wait_until(lambda: is_idle(server), 120, "the snapshot to end")
            self.assertNotIn("cancelled", server.log())

        for _ in range(sized(1, 3)):
            at_start = summarize(server)
            server.ask("BGSAVE")
            write_during_snapshot()
            self.assertEqual(at_start, self.digest_of_files(server, summarize=summarize))
        server.ask("CONFIG", "SET", "appendonly", "yes")
        write_during_snapshot()
        replica, link = self.start_sync(server, STALLED)
        run(client, increments(hot_keys))
        link.set(FAST)
        write_during_snapshot()
        wait_caught_up(server, replica, timeout=60)
        self.assertEqual((1, ""), (number(server, "sync_full"), shortage(server)))
        print(f"\nlimit {self.LIMIT // MIB} MiB, used {number(server, 'used_memory') // MIB} MiB, "
              f"peak resident {peak_resident(server) // MIB} MiB", file=sys.stderr)
        expected = summarize(server)
        self.assertEqual(0, server.terminate())
        self.assertEqual([expected] * 2, [summarize(replica), self.digest_of_files(server, summarize=summarize, appendonly="yes")])


class LargeValues(SnapshotTest):
    """Another server reads snapshots of values that are encoded in parts while they change."""

    ELEMENTS = sized(4000, 40_000)
    DATABASES = (0, 5, 15)
    binary = reference_binary()

    def setUp(self):
        self.server, self.disk = self.start_with_disk(rdbcompression="yes")
        self.client, self.chance = self.enterContext(self.server.connect()), random.Random(1)
        for database in self.DATABASES:
            self.client.ask("SELECT", database)
            run(self.client, (words for index in range(self.ELEMENTS) for words in self.additions(index)))
            self.client.ask("XGROUP", "CREATE", "stream", "group", 0)

    def additions(self, index):
        # Half of each text is compressible.
        name, text = f"{index:0200}", self.chance.randbytes(150) + bytes(150)
        return [("SETRANGE", "string", 300 * index, text), ("HSET", "hash", index, text), ("SADD", "set", name),
                ("ZADD", "zset", self.chance.random(), name), ("RPUSH", "list", text), ("XADD", "stream", "*", "field", text)]

    def change_values(self):
        for database in self.DATABASES:
            self.client.ask("SELECT", database)
            for index in self.chance.sample(range(self.ELEMENTS // 2), 10):
                run(self.client, [
                    *self.additions(2 * index), ("APPEND", "string", "x"), ("HINCRBY", "hash", "count", 1), ("HDEL", "hash", index),
                    ("SPOP", "set"), ("ZINCRBY", "zset", 0.25, f"{index:0200}"), ("ZPOPMIN", "zset"), ("LSET", "list", index, index),
                    ("LPOP", "list"), ("XREADGROUP", "GROUP", "group", "consumer", "COUNT", 1, "STREAMS", "stream", ">"),
                    ("XTRIM", "stream", "MAXLEN", self.ELEMENTS)])

    def change_values_until(self, sink, has_ended):
        """Requires that the sink is stalled, so that some changes certainly precede the snapshot's end."""
        self.change_values()
        self.assertFalse(has_ended())
        sink.set(FAST)
        wait_until(lambda: self.change_values() or has_ended(), 60, "the snapshot to end")

    def digest_of_save(self):
        self.server.ask("SAVE")
        return self.digest_of_files(self.server, self.binary)

    def test_file_and_full_sync(self):
        at_start = self.digest_of_save()
        (self.server.folder / "dump.rdb").unlink()
        self.disk.set(STALLED)
        self.server.ask("BGSAVE")
        self.change_values_until(self.disk, lambda: is_idle(self.server))
        self.assertEqual(at_start, self.digest_of_files(self.server, self.binary))

        replica, link = self.start_sync(self.server, STALLED, self.binary)
        self.change_values_until(link, lambda: link_is_up(replica))
        wait_caught_up(self.server, replica)
        self.assertEqual((self.digest_of_save(), 1), (digest(replica), number(self.server, "sync_full")))


@needs("valkey-9.1")
class LargeValuesInValkey(LargeValues):
    binary = release("valkey-9.1").binary


if __name__ == "__main__":
    unittest.main()
