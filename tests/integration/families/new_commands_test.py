#!/usr/bin/python3
"""Compares Skein's replies to random commands added after Redis 7.0 with those of the newest Redis and Valkey.

A Redis 7.0 replica must also accept everything that Skein propagates. SKEIN_STEPS sets the number of commands per server
(default 200,000), and SKEIN_SEED sets the random seed. The data commands of Redis 8 get a tenth of that number for each type,
because the data and the keyspace events are also compared after each command.
"""

import os
import random
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from diffing.commands import random_command  # noqa: E402
from diffing.contents import differences, read_contents, replies_to  # noqa: E402
from diffing.events import Ears, without  # noqa: E402
from diffing.newer import ROWS, VALKEY_READS, is_comparable, may_differ_from  # noqa: E402
from diffing.redis8 import DATA_ROWS  # noqa: E402
from diffing.redis8_exceptions import is_allowed_difference, is_comparable_in, same_reply  # noqa: E402
from testbed import parse_reply  # noqa: E402
from testbed.families import for_each  # noqa: E402
from testbed.replication import OPTIONS, follow, server_of, syncs, wait_same_data  # noqa: E402

STEPS = int(os.environ.get("SKEIN_STEPS", 200_000))
SEED = int(os.environ.get("SKEIN_SEED", 1))
BATCH = 50
# Flushing keeps collections small, so that commands empty them more often.
FLUSH_EVERY = 2000


@for_each(["redis-8.8", "valkey-9.1"])
class NewCommands:
    def random_batch(self, rows, rng):
        commands = []
        while len(commands) < BATCH:
            command = random_command(rows, rng)
            if is_comparable(self.release.family, command):
                commands.append(command)
        return commands

    def compare(self, skein, rows, steps):
        real = self.enterContext(self.release.server(**OPTIONS))
        clients = [self.enterContext(server.connect()) for server in (skein, real)]
        rng = random.Random(f"{self.release} {SEED}")
        for step in range(0, steps, BATCH):
            commands = self.random_batch(rows, rng)
            if step % FLUSH_EVERY == 0:
                commands.insert(0, [b"FLUSHALL"])
                for client in clients:
                    client.request("HELLO", 2 + step // FLUSH_EVERY % 2)
            replies = [replies_to(client, commands) for client in clients]
            for at, (command, ours, theirs) in enumerate(zip(commands, *replies)):
                if ours != theirs and not may_differ_from(self.release.family, command, parse_reply(ours), parse_reply(theirs)):
                    before = "".join(f"\n  {each!r:.200}" for each in commands[:at] if set(each[1:3]) & set(command[1:3]))
                    self.fail(f"seed {SEED}, step {step + at}: {command!r:.400}\n  Skein: {ours!r:.400}\n"
                              f"  {self.release}: {theirs!r:.400}\nbefore it:{before}")

    def test_replies(self):
        rows = ROWS[self.release.family] + (VALKEY_READS if self.release.is_valkey else [])
        self.compare(self.enterContext(server_of("skein")), rows, STEPS)

    def test_redis_7_0_replica_stays_in_sync(self):
        skein = self.enterContext(server_of("skein"))
        replica = self.enterContext(server_of("redis", propagation_error_behavior="panic"))
        follow(replica, skein)
        client = self.enterContext(skein.connect())
        rng = random.Random(f"{self.release} {SEED}")
        for _ in range(0, STEPS // 100, BATCH):
            replies_to(client, self.random_batch(ROWS[self.release.family], rng))
            wait_same_data(skein, replica)
        self.assertEqual(syncs(skein), (1, 0))


@for_each(["redis-8.8"])
class DataCommands:
    def setUp(self):
        # Small nodes make approximate trimming remove entries from short streams.
        servers = [self.enterContext(server_of("skein", redis_compat_version="7.4", stream_node_max_entries=4)),
                   self.enterContext(self.release.server(stream_node_max_entries=4))]
        self.clients, self.readers = ([self.enterContext(server.connect()) for server in servers] for _ in range(2))
        self.subscribers = Ears(servers)
        self.addCleanup(self.subscribers.close)

    def run_and_compare(self, command, before, where):
        """Returns the data of Redis after the command."""
        where += f": {command!r:.400}\nbefore it: {({part: each for part, each in before.items() if part[0] in command})!r:.3000}"
        ours, theirs = (client.request(*command) for client in self.clients)
        self.assertTrue(ours == theirs or same_reply(command, parse_reply(ours), parse_reply(theirs)),
                        f"{where}\n  Skein: {ours!r:.1000}\n  Redis: {theirs!r:.1000}")
        events = self.subscribers.hear(self.readers)
        # As in the differential test, a command may be refused before or after the lookup of its key.
        self.assertEqual(*(without(b"keymiss", each) if theirs.startswith(b"-") else each for each in events), where)
        contents = [read_contents(reader) for reader in self.readers]
        found = [each for each in differences(*contents) if not is_allowed_difference(*each)]
        self.assertFalse(found, f"{where}\n(part, Skein, Redis) is {found[:1]!r:.3000}")
        return contents[1]

    def compare(self, name):
        rng = random.Random(f"{name} {SEED}")
        contents = {}
        for step in range(STEPS // 10):
            if step % 300 == 0:
                for client in self.clients:
                    client.ask("HELLO", 2 + step // 300 % 2)
                contents = self.run_and_compare([b"FLUSHALL"], contents, "")
            command = random_command(DATA_ROWS[name], rng)
            if is_comparable_in(contents, command):
                contents = self.run_and_compare(command, contents, f"seed {SEED}, step {step}")

    def test_streams(self):
        self.compare("streams")

    def test_increx(self):
        self.compare("strings")

    def test_bitop(self):
        self.compare("bitmaps")

    def test_aggregate_count(self):
        self.compare("zsets")


if __name__ == "__main__":
    unittest.main()
