#!/usr/bin/python3
"""Crosses every way of answering a command with every state of a synchronous shard. No reply may show an uncommitted write."""

import contextlib
import os
import sys
import unittest
from typing import NamedTuple

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import request_bytes, wait_until  # noqa: E402
from testbed.clusters import own_id  # noqa: E402
from testbed.slots import slot_of  # noqa: E402
from testbed.sync import OK, SyncTest, has_input, pause, wait_info, wait_log, wait_reply  # noqa: E402

SPIN = """local function now() local time = redis.call('TIME') return time[1] * 1e3 + time[2] / 1e3 end
local start = now() while now() - start < tonumber(ARGV[1]) do end """
READ = "return redis.call('GET', ARGV[2])"
NEW = b"$3\r\nnew\r\n"
NULL_ARRAY = b"*-1\r\n"
COMMITTED = ["SET {k}string old", "SET {k}other old", "RPUSH {k}list job", "XADD {k}stream 1-1 f v", "SET leaving 1"]
# This script changes all data that the requests below read.
WRITE = """redis.call('SET', '{k}string', 'new') redis.call('LPOP', '{k}list') redis.call('XDEL', '{k}stream', '1-1')
redis.call('XADD', '{k}news', '1-1', 'f', 'new') redis.call('DEL', 'leaving') """
REFUSALS = (b"-NOREPLICAS", b"-EXECABORT", b"-MOVED", b"-CLUSTERDOWN", b"-UNBLOCKED", b"-ERR Script attempted")


class Way(NamedTuple):
    """`opening` is sent and answered before the write. `shows` is the part of the reply to `requests` that depends on it."""

    opening: list
    requests: list
    shows: bytes


WAYS = {
    "at once": Way([], ["GET {k}string"], NEW),
    "a failed write": Way([], ["SET {k}string other NX GET"], NEW),
    "pipelined": Way([], ["GET {k}other", "GET {k}string", "GET {k}other"], NEW),
    "timed out": Way([], ["BLPOP {k}list 0.05"], NULL_ARRAY),
    "a timed-out read": Way([], ["XREAD BLOCK 50 STREAMS {k}stream 0"], NULL_ARRAY),
    "aborted": Way(["WATCH {k}string", "MULTI", "GET {k}other"], ["EXEC"], NULL_ARRAY),
    "redirected": Way([], ["GET leaving"], b"-ASK"),
    "a redirected transaction": Way(["MULTI", "GET leaving"], ["EXEC"], b"-ASK"),
    "a redirected script": Way([], [("EVAL_RO", "return 1", 1, "leaving")], b"-ASK"),
    "in a transaction": Way(["MULTI", "GET {k}string"], ["EXEC"], NEW),
    "in a transaction that yields": Way(["MULTI", "GET {k}string", ("EVAL_RO", SPIN, 0, 30)], ["EXEC"], NEW),
    "in a script": Way([], [("EVAL_RO", SPIN + READ, 0, 0, "{k}string")], NEW),
    "in a script that yields": Way([], [("EVAL_RO", SPIN + READ, 0, 30, "{k}string")], NEW),
}


def encode(commands):
    return b"".join(request_bytes(*(each.split() if isinstance(each, str) else each)) for each in commands)


class Probe:
    """A client that collects whatever it receives."""

    def __init__(self, client, way):
        self.client, self.way = client, way
        self.received = b""
        self.is_closed = False
        client.send(encode(way.opening))
        for _ in way.opening:
            client.read_reply()

    def ask(self):
        with contextlib.suppress(ConnectionError):
            self.client.send(encode(self.way.requests))

    def poll(self):
        while not self.is_closed and has_input(self.client):
            chunk = b""
            with contextlib.suppress(ConnectionError):
                chunk = self.client.socket.recv(4096)
            self.received += chunk
            self.is_closed = not chunk
        return self

    def shows_write(self):
        return self.way.shows in self.poll().received

    def is_refused(self):
        return self.poll().is_closed or any(error in self.received for error in REFUSALS)


class EveryWayInEveryState(SyncTest):
    """Each way is tried directly, and also by a client whose command waits for a script and is then resumed."""

    writers = 0

    def begin(self, **options):
        # An unacknowledged replication ping could change the shard's state before the write.
        self.start(voters=2, busy_reply_threshold=0, repl_ping_replica_period=3600, repl_timeout=7200, **options)
        wait_reply(self.primary, "SET {k}other old", OK)
        for command in COMMITTED:
            self.primary.ask(*command.split())
        self.primary.ask("CLUSTER", "SETSLOT", slot_of("leaving"), "MIGRATING", own_id(self.voters[0]))
        self.direct, self.resumed = ({name: Probe(self.send(), way) for name, way in WAYS.items()} for _ in range(2))
        self.probes = self.direct | {f"{name}, resumed": probe for name, probe in self.resumed.items()}
        self.probes["woken"] = Probe(self.send(), Way([], ["XREAD BLOCK 0 STREAMS {k}news 0"], NEW))
        self.probes["woken"].ask()
        wait_info(self.primary, blocked_clients=1, sync_read_lease_waiting_clients=0)

    def stall_replica(self):
        self.replica.ask("CLIENT", "PAUSE", 600_000, "WRITE")  # It still grants the read lease.

    def write(self):
        self.send(("EVAL", WRITE, 0))
        self.writers = 1
        wait_until(lambda: "keys=4," in self.primary.info()["db0"], 15, "the writes")

    def ask_all(self, script_ms=1000, script_writes=False, during_script=lambda: None):
        """Runs a script that reads the key at its end. The resumed commands arrive meanwhile, and the direct ones afterwards."""
        script = "redis.log(redis.LOG_WARNING, 'The script has begun') " + SPIN + WRITE * script_writes + READ
        command = "EVAL" if script_writes else "EVAL_RO"
        self.probes["in a long script"] = Probe(self.send(), Way([], [(command, script, 0, script_ms, "{k}string")], NEW))
        self.probes["in a long script"].ask()
        wait_log(self.primary, "The script has begun")
        for probe in self.resumed.values():
            probe.ask()
        during_script()
        self.primary.ask("PING")  # This waits for the script.
        for probe in self.direct.values():
            probe.ask()

    def assert_nothing_shown(self):
        def all_have_run():
            info = self.primary.info()
            ended = sum(probe.is_refused() or probe.shows_write() for probe in self.probes.values())
            return info["blocked_clients"] == "0" and ended + int(info["sync_held_clients"]) >= len(self.probes) + self.writers

        wait_until(all_have_run, 30, "every command to be refused or held")
        self.assertEqual([], [name for name, probe in self.probes.items() if probe.shows_write()])

    def assert_answered_after_commit(self, may_be_refused=False):
        self.replica.ask("CLIENT", "UNPAUSE")
        for name, probe in self.probes.items():
            wait_until(lambda: probe.shows_write() or (may_be_refused and probe.is_refused()), 30, f"the reply for: {name}")

    def test_committing(self):
        self.begin()
        pause(*self.voters)
        self.write()
        written = int(self.primary.info()["master_repl_offset"])
        self.ask_all()
        self.assert_answered_after_commit()
        self.assertGreaterEqual(int(self.replica.info()["slave_repl_offset"]), written)

    def test_stalled(self):
        self.begin()
        pause(*self.voters)  # The replica cannot be removed without them.
        self.stall_replica()
        self.write()
        self.ask_all()
        self.assert_nothing_shown()
        self.assert_answered_after_commit()

    def test_stalled_after_the_commands_have_arrived(self):
        self.begin()
        pause(*self.voters)
        self.stall_replica()
        self.ask_all(script_writes=True)
        self.assert_nothing_shown()
        self.assert_answered_after_commit()

    def test_refusing_writes(self):
        self.begin(min_sync_replicas=1)
        self.stall_replica()
        self.write()
        self.ask_all(script_ms=2500)  # The shard begins to refuse writes during the script.
        wait_info(self.primary, sync_replicas_in_sync=0)
        self.assert_nothing_shown()
        self.assert_answered_after_commit(may_be_refused=True)

    def test_paused(self):
        self.begin()
        pause(*self.voters)
        self.stall_replica()
        self.write()
        self.primary.ask("CLIENT", "PAUSE", 600_000, "WRITE")
        self.ask_all()
        self.primary.ask("CLIENT", "UNPAUSE")
        self.assert_nothing_shown()
        self.assert_answered_after_commit()

    def test_demoted(self):
        self.begin()
        pause(*self.voters)
        self.stall_replica()
        self.write()
        self.ask_all(during_script=lambda: self.replica.ask("CLUSTER", "FAILOVER", "TAKEOVER"))
        wait_info(self.primary, role="slave")
        for name, probe in self.probes.items():
            wait_until(lambda: probe.is_refused() or probe.shows_write(), 30, f"a refusal for: {name}")
        self.assertEqual([], [name for name, probe in self.probes.items() if probe.shows_write()])


if __name__ == "__main__":
    unittest.main()
