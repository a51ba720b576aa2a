#!/usr/bin/python3
"""Random calls of the commands that came after 7.0 are answered as the newest server of each family answers them.

A redis-server 7.0 follows Skein meanwhile: it has to understand all that it is sent. SKEIN_STEPS says how many calls a
family gets (200,000), SKEIN_SEED which.
"""

import os
import random
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from diffing.commands import random_command  # noqa: E402
from diffing.newer import ROWS, is_comparable, may_differ_from  # noqa: E402
from testbed import parse_reply, request_bytes  # noqa: E402
from testbed.families import for_each  # noqa: E402
from testbed.replication import OPTIONS, follow, server_of, syncs, wait_same_data  # noqa: E402

STEPS = int(os.environ.get("SKEIN_STEPS", 200_000))
SEED = int(os.environ.get("SKEIN_SEED", 1))
BATCH = 50
# Small data is emptied by a command more often.
FLUSH_EVERY = 2000


def replies_to(client, commands):
    client.send(b"".join(request_bytes(*command) for command in commands))
    return [client.read_reply() for _ in commands]


@for_each(["redis-8.8", "valkey-9.1"])
class NewCommands:
    def random_batch(self, rows, chance):
        commands = []
        while len(commands) < BATCH:
            command = random_command(rows, chance)
            if is_comparable(self.release.family, command):
                commands.append(command)
        return commands

    def compare(self, skein, rows, steps):
        real = self.enterContext(self.release.server(**OPTIONS))
        clients = [self.enterContext(server.connect()) for server in (skein, real)]
        chance = random.Random(f"{self.release} {SEED}")
        for step in range(0, steps, BATCH):
            commands = self.random_batch(rows, chance)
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
        self.compare(self.enterContext(server_of("skein")), ROWS[self.release.family], STEPS)

    def test_a_replica_of_7_0_follows(self):
        skein = self.enterContext(server_of("skein"))
        replica = self.enterContext(server_of("redis", propagation_error_behavior="panic"))
        follow(replica, skein)
        client = self.enterContext(skein.connect())
        chance = random.Random(f"{self.release} {SEED}")
        for _ in range(0, STEPS // 100, BATCH):
            replies_to(client, self.random_batch(ROWS[self.release.family], chance))
            wait_same_data(skein, replica)
        self.assertEqual(syncs(skein), (1, 0))


if __name__ == "__main__":
    unittest.main()
