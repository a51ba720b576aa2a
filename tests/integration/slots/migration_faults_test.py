#!/usr/bin/python3
"""Kills and pauses nodes while slots migrate under writes, with synchronous replication.

After each fault the job must settle, no node may have leftover keys, and no acknowledged write may be lost.
SKEIN_FAULTS (6) is the number of faults, and SKEIN_SEED (1) selects them.
"""

import collections
import os
import random
import sys
import time
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import wait_until  # noqa: E402
from testbed.clusters import nodes, own_id, unless_loading  # noqa: E402
from testbed.migration import MigrationTest, Router, digest, fill, own_slots, start_migration  # noqa: E402
from testbed.shards import find_shards, healthy_roles  # noqa: E402
from testbed.slots import tag_of_slot  # noqa: E402
from testbed.sync import pause, resume  # noqa: E402
from testbed.writers import RisingWriter  # noqa: E402

FAULTS = int(os.environ.get("SKEIN_FAULTS", "6"))
SEED = int(os.environ.get("SKEIN_SEED", "1"))
KEYS_PER_WRITER = 50
# The fault strikes when this end has saved this phase.
MOMENTS = (("source", "exporting"), ("target", "imported"), ("source", "granted"), ("target", "taken"), ("source", "released"))


def wait_for_phase(server, phase, earlier):
    """Polls without a delay, because a phase can last less than a millisecond. Returns the phase that was seen last."""
    deadline = time.monotonic() + 5
    while time.monotonic() < deadline:
        job, seen = read_marks(server)
        if job != earlier and seen in (phase, "none"):
            return seen
    return "missed"


def read_marks(server):
    fields = (server.folder / "nodes.conf").read_text().partition("slotMigration ")[2].split(";")
    return tuple(fields[1:3]) if len(fields) > 2 else ("", "")


class Faults(MigrationTest):
    def wait_healthy(self):
        self.wait_settled()
        return [wait_until(lambda shard=shard: unless_loading(lambda: healthy_roles(shard.servers, True)), 60, "a healthy shard")
                for shard in find_shards(self.servers)]

    def inject(self, chance, shards):
        source = next(shard for shard in shards if 0 in own_slots(shard.primary))
        target, third = chance.sample([shard for shard in shards if shard != source], 2)
        end, phase = chance.choice(MOMENTS)
        watched = (source if end == "source" else target).primary
        victim = chance.choice([source.primary, target.primary] * 3 + [source.replica, target.replica, third.primary])
        victim_id, earlier = own_id(victim), read_marks(watched)[0]
        start_migration(source.primary, target.primary, 0, 99)
        seen = wait_for_phase(watched, phase, earlier)
        kind = chance.choice(("kill", "kill and restart", "pause"))
        pause(victim) if kind == "pause" else victim.kill()
        if kind != "kill and restart":
            wait_until(lambda: "fail" in nodes(third.replica)[victim_id]["flags"], 30, "the failure to be detected")
        resume(victim) if kind == "pause" else victim.start()
        return kind, seen

    def test_every_job_settles_and_no_write_is_lost(self):
        self.start(sync_replication="yes", appendonly="yes", cluster_node_timeout=1000, cluster_allow_replica_migration="no")
        fill(self.source, 20, range(100))
        for primary in self.primaries:
            fill(primary, 20, own_slots(primary)[-10:])
        before = digest(self.primaries)
        chance = random.Random(SEED)
        counts = collections.Counter()
        shards = self.wait_healthy()
        for number in range(FAULTS):
            prefixes = [f"{{{tag_of_slot(slot)}}}w" for slot in (0, 99)]
            writers = [RisingWriter(self.servers, prefix, KEYS_PER_WRITER).start() for prefix in prefixes]
            try:
                wait_until(lambda writers=writers: all(writer.numbers for writer in writers), 30, "the first writes")
                kind, seen = self.inject(chance, shards)
                goals = [(writer, len(writer.numbers) + 10) for writer in writers]
                wait_until(lambda goals=goals: all(len(writer.numbers) >= goal for writer, goal in goals), 60, "writes to resume")
            finally:
                for writer in writers:
                    writer.stop()
            shards = self.wait_healthy()
            with Router(self.servers) as router:
                for prefix, writer in zip(prefixes, writers, strict=True):
                    acknowledged = {value % KEYS_PER_WRITER: value for value in writer.numbers}
                    for key in range(KEYS_PER_WRITER):
                        self.assertGreaterEqual(int(router.ask("GETDEL", f"{prefix}:{key}") or -1), acknowledged.get(key, -1),
                                                f"fault {number}: {kind} at {seen}")
                    counts["acknowledged writes"] += len(writer.numbers)
            self.assertEqual(before, digest([shard.primary for shard in shards]))
            counts.update((kind, f"at {seen}"))
        print(f"{FAULTS} faults with seed {SEED}: {dict(sorted(counts.items()))}")


if __name__ == "__main__":
    unittest.main()
