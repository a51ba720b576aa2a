#!/usr/bin/python3
"""A stalled replica delays replies so briefly that clients do not repeat their writes, and a busy one stays in sync."""

import collections
import concurrent.futures
import os
import sys
import threading
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import deep, wait_until  # noqa: E402
from testbed.groups import Group  # noqa: E402
from testbed.resp import request_bytes  # noqa: E402
from testbed.sync import pause, resume, wait_finding, wait_info, wait_log  # noqa: E402

CLOCK = "local function now() local time = redis.call('TIME') return time[1] + time[2] / 1e6 end "
JOBS = 100_000


class StallTest(unittest.TestCase):
    def start(self, hosts, **options):
        self.group = Group(**options)
        for server, host in zip(self.group.servers, hosts):
            server.options["cluster-host-name"] = host
        self.primary = self.enterContext(self.group).primary

    def assert_in_some_attempt(self, expected, attempt):
        """The limits under test are times, which a busy machine can exceed. A broken rule fails every attempt."""
        results = []
        while len(results) < 4 and expected not in results:
            self.group.wait_healthy()
            results.append(attempt())
        self.assertIn(expected, results)


class Stalls(StallTest):
    def setUp(self):
        self.start("abc", min_sync_replicas=1)
        self.replica = self.group.replicas[0]

    def call(self, *words):
        """Sends the command again after 1 s without a reply, as redis-rb does by default."""
        while True:
            try:
                with self.primary.connect(timeout=1) as client:
                    return client.request(*words)
            except TimeoutError:
                pass

    def count_repeated_writes(self, stall):
        """Returns how many increments and pops ran without their clients knowing, while `stall` ran."""
        self.primary.ask("DEL", "counter", "jobs")
        self.primary.ask("RPUSH", "jobs", *range(JOBS))
        replies, stop = collections.defaultdict(list), threading.Event()

        def work(command, key):
            while not stop.wait(0.05):
                if not (reply := self.call(command, key)).startswith(b"-"):
                    replies[command].append(reply)

        def await_replies():
            goal = len(replies["INCR"]) + 20
            wait_until(lambda: len(replies["INCR"]) >= goal, 30, "replies")

        with concurrent.futures.ThreadPoolExecutor(6) as pool:
            workers = [pool.submit(work, *words) for words in [("INCR", "counter"), ("LPOP", "jobs")] * 3]
            try:
                await_replies()
                stall(await_replies)
            finally:
                stop.set()
        for worker in workers:
            worker.result()
        return (int(self.primary.ask("GET", "counter")) - len(replies["INCR"]),
                JOBS - self.primary.ask("LLEN", "jobs") - len(replies["LPOP"]))

    def test_a_frozen_replica_repeats_no_write(self):
        def freeze(await_replies):
            pause(self.replica)
            await_replies()
            resume(self.replica)

        self.assert_in_some_attempt((0, 0), lambda: self.count_repeated_writes(freeze))

    def test_a_slow_read_on_a_replica_repeats_no_write(self):
        def read(_):
            self.replica.ask("EVAL_RO", CLOCK + "local stop = now() + 1.6 while now() < stop do end", 0)

        self.assert_in_some_attempt((0, 0), lambda: self.count_repeated_writes(read))

    def test_info_log_and_doctor_explain_the_removal(self):
        self.replica.ask("CLIENT", "PAUSE", 600_000, "WRITE")
        self.primary.ask("SET", "key", 1)
        info = self.primary.info()
        self.assertIn(f"addr={self.replica.address},state=stalled", info["sync_node1"] + info["sync_node2"])
        self.assertGreater(int(info["sync_replica_stalls"]), 0)
        wait_log(self.primary, "(stalled), which made no progress")
        self.assertIn("SLOWLOG", wait_finding(self.primary, "kSyncReplicaOut")["cure"])
        self.replica.ask("CLIENT", "UNPAUSE")
        wait_info(self.primary, sync_replicas_in_sync=2)


class LastRemoteReplica(StallTest):
    def test_it_keeps_the_long_limit(self):
        self.start("abc", data=2, witnesses=1, repl_ping_replica_period=3600, repl_timeout=7200)
        self.group.replicas[0].ask("CLIENT", "PAUSE", 600_000, "WRITE")
        with self.primary.connect() as client:
            before = client.ask("TIME")
            client.ask("SET", "key", 1)
            after = client.ask("TIME")
        start, end = (int(seconds) + int(micros) / 1e6 for (_, seconds), (_, micros) in (before, after))
        self.assertGreater(end - start, 1.9)


class BusyReplica(StallTest):
    def setUp(self):
        """The nodes share a host, so the short limit applies to the only replica."""
        self.start("aaa", data=2, witnesses=1, busy_reply_threshold=600_000)

    def assert_removes_nobody(self, *commands):
        def count_records():
            before = int(self.primary.info()["sync_record"])
            with self.primary.connect(timeout=120) as client:
                for command in commands:
                    client.send(request_bytes(*command))
                self.assertEqual([], [reply for _ in commands if (reply := client.read_reply()).startswith(b"-")])
            return int(self.primary.info()["sync_record"]) - before

        self.assert_in_some_attempt(0, count_records)

    def test_a_slow_script_or_transaction_removes_nobody(self):
        self.primary.ask("EVAL", "for i = 1, 50000 do redis.call('ZADD', 'source', i, i) end", 0)
        union = ("ZUNIONSTORE", "union", 2, "source", "source")
        script = CLOCK + """local stop, calls = now() + 2.5, 0
            while now() < stop do redis.call(unpack(ARGV)) calls = calls + 1 end
            redis.call('SET', 'calls', calls)"""
        self.assert_removes_nobody(("EVAL", script, 0, *union))
        self.assert_removes_nobody(("MULTI",), *[union] * int(self.primary.ask("GET", "calls")), ("EXEC",))

    @deep
    def test_a_value_of_300_mb_removes_nobody(self):
        self.assert_removes_nobody(("SET", "key", b"x" * 300_000_000))
        self.assertEqual(300_000_000, self.group.replicas[0].ask("STRLEN", "key"))


if __name__ == "__main__":
    unittest.main()
