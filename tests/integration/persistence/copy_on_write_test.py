#!/usr/bin/python3
"""Reads must not make the kernel copy the dataset while a child process runs."""

import os
import pathlib
import re
import signal
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, wait_until  # noqa: E402
from testbed.copy_on_write import SHAPES, fill, key_of, run_commands, wait_for_child  # noqa: E402
from testbed.migration import MigrationTest, start_migration  # noqa: E402

BYTES_PER_SHAPE = 1_500_000
# With these settings, every recorded access changes the key's counter, and the child never finishes.
LFU = {"maxmemory_policy": "allkeys-lfu", "lfu_log_factor": 0, "lfu_decay_time": 0}
SLOW_CHILD = {"rdb_key_save_delay": 1_000_000, "repl_diskless_sync_delay": 0}
# I/O threads dirty their ring buffers. Small rings are all dirty after the warm-up reads, and so stay out of the measurement.
os.environ["SKEIN_TEST_IO_RING_BYTES"] = "16384"


def copied_bytes(child):
    return 1024 * int(re.search(r"Private_Dirty: +(\d+)", pathlib.Path(f"/proc/{child}/smaps_rollup").read_text())[1])


def uptime(server):
    return int(server.info("server")["uptime_in_seconds"])


class ReadsDuringASnapshot(MigrationTest):
    def assert_reads_copy_little(self, server, start_child):
        """Returns the child's process ID."""
        # A sanitizer's allocator does not reuse memory, so such builds check only the access clock.
        size = 50_000 if server.is_sanitized() else BYTES_PER_SHAPE
        keys = {shape: fill(server, shape, size) for shape in SHAPES}
        is_lfu = "maxmemory-policy" in server.options
        if not is_lfu:
            wait_until(lambda: server.ask("OBJECT", "IDLETIME", keys[SHAPES[-1]][-1]) > 0)
        # Unused pages that the parent returns to the kernel later would count as the child's own.
        server.ask("MEMORY", "PURGE")
        start_child()
        child = wait_for_child(server)
        wait_until(lambda: int(server.info("persistence")["current_save_keys_processed"]) > 0)
        # The jobs that run every second, such as reading jemalloc's statistics, copy about 400 kB on their first run after a fork.
        forked_at = uptime(server)
        wait_until(lambda: uptime(server) >= forked_at + 2)
        with server.connect() as client:
            # The first reads copy the server's buffers, whose size does not depend on the dataset.
            for shape in SHAPES:
                run_commands(client, shape.reads, [key_of(shape)] * 64)
            before = copied_bytes(child)
            for shape in SHAPES:
                run_commands(client, shape.reads, keys[shape])
            if not server.is_sanitized():
                self.assertLess(copied_bytes(child) - before, 0.02 * size * len(SHAPES))
        if is_lfu:
            self.assertEqual(5, server.ask("OBJECT", "FREQ", keys[SHAPES[0]][0]))
        else:
            self.assertGreater(server.ask("OBJECT", "IDLETIME", keys[SHAPES[-1]][-1]), 0)
        return child

    def test_bgsave(self):
        with Server(**SLOW_CHILD) as server:
            self.assert_reads_copy_little(server, lambda: server.ask("BGSAVE"))

    def test_aof_rewrite_and_accesses_count_again_after_the_child_has_died(self):
        with Server(**LFU, **SLOW_CHILD) as server:
            os.kill(self.assert_reads_copy_little(server, lambda: server.ask("BGREWRITEAOF")), signal.SIGKILL)
            key = key_of(SHAPES[0], 0)
            wait_until(lambda: server.ask("GET", key) and server.ask("OBJECT", "FREQ", key) > 5)

    def test_full_sync(self):
        with Server(**LFU, **SLOW_CHILD) as server, Server() as replica:
            self.assert_reads_copy_little(server, lambda: replica.ask("REPLICAOF", server.host, server.port))

    def test_slot_migration(self):
        self.start(replicas=0, **LFU, **SLOW_CHILD)
        self.assert_reads_copy_little(self.source, lambda: start_migration(self.source, self.target, 3300, 3300))


class WritesDuringASnapshot(unittest.TestCase):
    def test_the_child_releases_large_values_that_it_has_saved(self):
        value = os.urandom(20_000)
        with Server(**SLOW_CHILD) as server, server.connect() as client:
            for number in range(300):
                client.ask("SET", f"string{number}", value)
                client.ask("HSET", f"hash{number}", "field", value)
                client.ask("RPUSH", f"list{number}", value)
            client.ask("MEMORY", "PURGE")
            client.ask("BGSAVE")
            child = wait_for_child(server)
            wait_until(lambda: server.info("persistence")["current_save_keys_processed"] == "900")
            self.assertEqual(value, client.ask("GET", "string0"))
            before = copied_bytes(child)
            client.ask("FLUSHDB")
            client.ask("MEMORY", "PURGE")
            if not server.is_sanitized() and os.sysconf("SC_PAGESIZE") == 4096:
                self.assertLess(copied_bytes(child) - before, 200 * len(value))


if __name__ == "__main__":
    unittest.main()
