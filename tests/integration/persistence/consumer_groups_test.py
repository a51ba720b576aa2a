#!/usr/bin/python3
"""The order of released entries and the activity of consumers survive replication and files."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from diffing.contents import ask_all  # noqa: E402
from testbed import wait_until  # noqa: E402
from testbed.replication import follow, server_of, wait_caught_up  # noqa: E402

DELIVER = [*(f"XADD s {number} f v" for number in range(1, 10)), "XGROUP CREATE s g 0", "XREADGROUP GROUP g c COUNT 8 STREAMS s >"]
RELEASE = [*DELIVER, "XCLAIM s g d 0 1 TIME 0", "XNACK s g FAIL IDS 5 5 2 8 7 6", "XNACK s g FATAL IDS 2 9 3 FORCE",
           "XNACK s g SILENT IDS 1 2", "XACK s g 8", "XCLAIM s g d 0 6"]
# Redis 8.8 claims the entries in this order after RELEASE.
ORDER = [5, 7, 9, 3, 2, 1]


def run(server, *lines):
    """Returns the last reply."""
    with server.connect() as client:
        return ask_all(client, [line.split() for line in lines])[-1]


def claim(server, key="s", count=100):
    reply = run(server, f"XREADGROUP GROUP g worker COUNT {count} CLAIM 86400000 STREAMS {key} >")
    # Entries that were not pending have an idle time of 0.
    return [int(entry[0].split(b"-")[0]) for entry in reply[0][1] if entry[2] > 0]


class Case(unittest.TestCase):
    def start(self, kind="skein", **options):
        return self.enterContext(server_of(kind, shutdown_timeout=0, **options))


class ReleaseOrder(Case):
    def assert_order(self, server):
        run(server, "COPY s copy REPLACE")
        self.assertEqual(claim(server, "copy"), ORDER)

    def test_a_failing_job_does_not_starve_the_others(self):
        server = self.start()
        run(server, *DELIVER, "XNACK s g SILENT IDS 3 1 2 3")
        jobs = []
        for _ in range(7):
            jobs += claim(server, count=1)
            run(server, f"XNACK s g FAIL IDS 1 {jobs[-1]}")
        self.assertEqual(jobs, [1, 2, 3, 1, 2, 3, 1])

    def test_replicas_keep_the_order(self):
        primary, by_stream, by_snapshot, redis = (self.start(kind) for kind in ("skein", "skein", "skein", "redis"))
        follow(by_stream, primary)
        run(primary, *RELEASE)
        follow(by_snapshot, primary)
        follow(redis, primary)
        wait_caught_up(primary, by_stream, by_snapshot, redis)
        self.assertEqual(run(redis, "XPENDING s g")[:3], [8, b"1-0", b"9-0"])
        for server in (by_stream, by_snapshot, primary):
            server.ask("REPLICAOF", "NO", "ONE")
            self.assertEqual(claim(server), ORDER)

    def test_dump_and_restore_keep_the_order(self):
        server = self.start()
        run(server, *RELEASE)
        server.ask("RESTORE", "restored", 0, server.ask("DUMP", "s"))
        self.assertEqual(claim(server, "restored"), ORDER)

    def test_files_keep_the_order(self):
        server = self.start(appendonly="yes")
        run(server, *RELEASE)
        for way in ("LOADAOF", "RELOAD"):
            server.ask("DEBUG", way)
            self.assert_order(server)
        for preamble in ("yes", "no"):
            server.ask("CONFIG", "SET", "aof-use-rdb-preamble", preamble)
            server.ask("BGREWRITEAOF")
            server.wait_rewritten()
            server.terminate()
            server.start()
            self.assert_order(server)


class ConsumerActivity(Case):
    def times(self, server):
        """Returns `seen-time` and `active-time` by consumer."""
        return {each[1]: (each[3], each[5]) for each in run(server, "XINFO STREAM s FULL")[-1][0][-1]}

    def test_it_is_saved_if_the_rdb_version_has_it(self):
        for rdb_format in ("redis", "valkey"):
            server, replica = (self.start(redis_compat_version="7.4", rdb_format=rdb_format) for _ in range(2))
            run(server, *DELIVER, "XDEL s 9", "XGROUP CREATECONSUMER s g new", "HSETEX h EX 86400 FIELDS 1 f v")

            def has_read_nothing_later():
                run(server, "XREADGROUP GROUP g c STREAMS s >")
                seen, active = self.times(server)[b"c"]
                return seen > active
            wait_until(has_read_nothing_later)
            before = self.times(server)
            self.assertEqual(before[b"new"][1], -1)
            follow(replica, server)
            self.assertEqual(self.times(replica), before)
            server.ask("DEBUG", "RELOAD")
            self.assertEqual(self.times(server), before)

            # Without field TTLs, the file must stay readable for Redis 7.0.
            run(server, "DEL h", "DEBUG RELOAD")
            self.assertEqual((server.folder / "dump.rdb").read_bytes()[:9], b"REDIS0010")
            self.assertEqual(self.times(server), {name: (seen, seen) for name, (seen, _) in before.items()})


if __name__ == "__main__":
    unittest.main()
