#!/usr/bin/python3
"""Restores directories that are put together at random from the files of a cluster's history.

The test records what each file holds and when it was saved, and never parses a file. Exit status 0 must imply that each slot has
its newest state among the given files. SKEIN_SEED (1) and SKEIN_DIRECTORIES (25 for each history) control a run.
"""

import collections
import dataclasses
import gzip
import os
import pathlib
import random
import shutil
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, reference_binary, sized, wait_until  # noqa: E402
from testbed.backups import run_tool  # noqa: E402
from testbed.clusters import own_id  # noqa: E402
from testbed.migration import MigrationTest, Router, own_slots  # noqa: E402
from testbed.replication import wait_caught_up  # noqa: E402
from testbed.resp import texts  # noqa: E402
from testbed.writers import slot_of  # noqa: E402

SEED = int(os.environ.get("SKEIN_SEED", "1"))
DIRECTORIES = int(os.environ.get("SKEIN_DIRECTORIES", sized(8, 25)))
SLOTS = {f"key:{i}": slot_of(b"key:%d" % i) for i in range(450)}
DUMP_NAMES = ("{}.rdb", "{}.rdb", "dump.rdb.{}", "{}.rdb.bak", "copy ({})", "{}/dump.rdb", "hosts/{}/var/lib/redis/dump.rdb")
AOF_NAMES = ("{}", "{}/appendonlydir")


@dataclasses.dataclass
class Capture:
    path: pathlib.Path
    step: int
    shard: int
    slots: set
    data: dict
    history: object  # Files of one shard are comparable if this is equal.


class Directories(MigrationTest):
    def run_history(self, replicas, is_redis=False, **options):
        self.random = random.Random(f"{SEED} {self._testMethodName}")
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skein-test-")))
        self.is_redis, self.has_aofs = is_redis, "appendonly" in options
        if is_redis:
            options |= {"binaries": [reference_binary()] * 3 * (1 + replicas), "cluster_failback": None}
        self.start(replicas, **options)
        self.shards = [[primary, self.replica_of[primary]][:1 + replicas] for primary in self.primaries]
        self.data, self.captures = {}, []
        events = [None, self.move_slots, self.move_slots, self.fail_over if replicas else self.restart]
        self.random.shuffle(events)
        for step, event in enumerate([None, *events]):
            if event:
                event(*self.random.sample(self.shards, 2))
                self.cluster.wait_agreed()
            self.write(step)
            self.capture(step)
        for server in self.servers:
            server.kill()
        self.restored = self.enterContext(Server())
        outcomes = collections.Counter()
        for number in range(DIRECTORIES):
            with self.subTest(seed=SEED, directory=number):
                outcomes[self.check_directory(self.folder / f"directory-{number}")] += 1
        print(dict(outcomes))
        self.assertGreater(outcomes["restored"], 0)

    def fail_over(self, shard, _):
        shard.reverse()
        shard[0].ask("CLUSTER", "FAILOVER")
        wait_until(lambda: shard[1].info().get("master_link_status") == "up", 30, "the failover")

    def restart(self, shard, _):
        shard[0].kill()
        shard[0].start()

    def move_slots(self, giver, taker):
        source, target = giver[0], taker[0]
        slots = own_slots(source)
        if not self.is_redis and self.random.random() < 0.7:
            last = max(slot for i, slot in enumerate(slots[:self.random.choice((60, 1500))]) if slot == slots[0] + i)
            self.migrate(slots[0], last, source, target)
            return self.wait_settled()
        source_id, target_id = own_id(source), own_id(target)
        for slot in sorted(set(slots) & set(SLOTS.values()))[:self.random.choice((3, 30))]:
            target.ask("CLUSTER", "SETSLOT", slot, "IMPORTING", source_id)
            source.ask("CLUSTER", "SETSLOT", slot, "MIGRATING", target_id)
            source.ask("MIGRATE", target.host, target.port, "", 0, 10_000, "KEYS", *(key for key in SLOTS if SLOTS[key] == slot))
            for server in (target, source):
                server.ask("CLUSTER", "SETSLOT", slot, "NODE", target_id)

    def write(self, step):
        with Router(self.servers) as router:
            for key in self.random.sample(list(SLOTS), 150 if step else 400):
                if self.random.random() < 0.25:
                    router.ask("DEL", key)
                    self.data.pop(key, None)
                else:
                    router.ask("SET", key, step)
                    self.data[key] = str(step)

    def capture(self, step):
        for number, shard in enumerate(self.shards):
            slots = set(own_slots(shard[0]))
            data = {key: value for key, value in self.data.items() if SLOTS[key] in slots}
            wait_caught_up(*shard)
            for server in shard:
                wait_until(lambda: server.info()["rdb_bgsave_in_progress"] == "0", 30, "a sync's snapshot to end")
                server.ask("SAVE")
                paths = [shutil.copy(server.folder / "dump.rdb", self.folder / f"{step}-{server.port}.rdb")]
                if self.has_aofs:
                    server.wait_rewritten()
                    paths.append(shutil.copytree(server.folder / "appendonlydir", self.folder / f"{step}-{server.port}"))
                history = self.is_redis and (server.info()["master_replid"] if len(shard) > 1 else step)
                self.captures += [Capture(path, step, number, slots, data, history) for path in paths]

    def choose_files(self):
        """Returns the files, and whether they include the newest state of the whole cluster."""
        step = self.random.randrange(self.captures[-1].step + 1)
        earlier = [file for file in self.captures if file.step <= step]
        files = [self.random.choice([file for file in earlier if (file.step, file.shard) == (step, shard)]) for shard in range(3)]
        is_complete = self.random.random() < 0.6
        if not is_complete:
            files.remove(self.random.choice(files))
        return files + self.random.choices(earlier if is_complete else self.captures, k=self.random.choice((0, 1, 3, 6))), is_complete

    def place_files(self, directory, files):
        """Returns the readable files by their names."""
        given = {}
        patterns = self.random.sample(DUMP_NAMES, self.random.choice((1, 1, 3)))
        for file, number in zip(files, self.random.sample(range(100, 1000), len(files))):
            name = self.random.choice(AOF_NAMES if file.path.is_dir() else patterns).format(number)
            (directory / name).parent.mkdir(parents=True, exist_ok=True)
            damage = self.random.random()
            if file.path.is_dir():
                shutil.copytree(file.path, directory / name)
            elif damage < 0.04:
                (directory / (name + self.random.choice((".gz", ".z")))).write_bytes(gzip.compress(file.path.read_bytes()))
                continue
            elif damage < 0.06:
                (directory / f"{name}.part").write_bytes(file.path.read_bytes()[:-100])
                continue
            else:
                shutil.copy(file.path, directory / name)
            given[name] = file
        dump = self.random.choice([file for file in self.captures if file.path.is_file()]).path.read_bytes()
        clutter = (("dump.rdb.kept-20261223-101500", dump), ("temp-4711.rdb", dump[:-50]), ("nodes.conf", b"vars currentEpoch 0\n"),
                   ("redis.log.1.gz", gzip.compress(b"Ready")), ("NOTES", b"* copied on Monday\r\n"), (".env", b"REDIS_PORT=6379\n"),
                   ("._dump.rdb", b"\0\5\x16\7"))
        for name, content in self.random.sample(clutter, 2):
            (directory / name).write_bytes(content)
        return given

    def check_directory(self, directory):
        files, is_complete = self.choose_files()
        given = self.place_files(directory, files)
        self.restored.ask("FLUSHALL")
        output, status = run_tool("--restore", self.restored.address, directory, status=None, with_status=True)
        context = output + "".join(f"{name}: shard {file.shard} at step {file.step}\n" for name, file in given.items())
        for path in directory.rglob("*"):
            self.assertTrue(path.is_dir() or f"  {path.relative_to(directory)}" in output, f"{path} is not in the plan: {context}")
        keys = texts(self.restored.ask("KEYS", "*"))
        if status != 0:
            self.assertEqual((1, []), (status, keys), context)
            self.assertTrue("--allow-incomplete" in output or not given, context)
            are_comparable = len({(file.shard, file.history) for file in files}) == 3
            self.assertFalse(is_complete and len(given) == len(files) and are_comparable, f"needless refusal: {context}")
            return "refused"
        found = dict(zip(keys, texts(self.restored.ask("MGET", *keys))))
        outcome = "restored"
        for key, slot in SLOTS.items():
            owners = [file for file in given.values() if slot in file.slots]
            newest = max(owners, key=lambda file: file.step, default=None)
            if found.get(key) != (newest and newest.data.get(key)):
                self.assertTrue(self.is_undecidable(slot, newest, given, output), f"{key} in slot {slot} is {found.get(key)}: {context}")
                outcome = "not comparable"
        if is_complete and len(given) == len(files) and len({(file.shard, file.history) for file in files}) == 3:
            self.check_exemptions(given, output)
        return outcome

    def check_exemptions(self, given, output):
        """With complete and comparable files, a wrong value must be caught in any slot, even in one that has moved."""
        for slot in SLOTS.values():
            newest = max((file for file in given.values() if slot in file.slots), key=lambda file: file.step)
            self.assertFalse(self.is_undecidable(slot, newest, given, output), f"a wrong value in slot {slot} would be exempt")

    def is_undecidable(self, slot, newest, given, output):
        """Returns whether one of the two limits in docs/reference/tools.md#backup-and-restore applies. Neither does to Skein's dumps."""
        def lacks_slots(file):
            return self.is_redis or file.path.is_dir()

        if any(file.shard == newest.shard and file.history != newest.history for file in given.values()):
            names = [name for name, file in given.items() if file.shard == newest.shard]
            if any(line.startswith("warning") and name in line for line in output.splitlines() for name in names):
                return True
        # The slot has moved, and the newest files of its shards are from different sides of that migration.
        latest = [file for file in given.values() if not any(other.shard == file.shard and other.step > file.step for other in given.values())]
        has_moved = {file.shard for file in latest if slot in file.slots} != {newest.shard}
        return has_moved and any(map(lacks_slots, latest)) and "does not record its shard's slots" in output

    def test_skein_with_replicas(self):
        self.run_history(1)

    def test_skein_without_replicas(self):
        self.run_history(0)

    def test_skein_with_aofs(self):
        self.run_history(1, appendonly="yes", appendfsync="always")

    def test_redis_with_replicas(self):
        self.run_history(1, is_redis=True)

    def test_redis_without_replicas(self):
        self.run_history(0, is_redis=True)


if __name__ == "__main__":
    unittest.main()
