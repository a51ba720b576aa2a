"""Tests that acknowledged writes survive a power failure to the extent that `appendfsync` guarantees.

power/disk_recorder.cc records the server's file operations. After the server is killed, power/disk_model.py rebuilds the directory in a
state that a power failure could have left. A new server then starts there with a different boot ID.
"""

import os
import pathlib
import random
import shutil
import sys
import tempfile
import time
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from append_only_test import Counter  # noqa: E402
from power.disk_model import Disk, write_folder  # noqa: E402
from testbed import Server, sized, wait_until  # noqa: E402
from testbed.ports import free_port  # noqa: E402
from testbed.replication import follow  # noqa: E402

RECORDER = os.environ.get("SKEIN_DISK_RECORDER")
TRIALS = int(os.environ.get("SKEIN_KILL_TRIALS", sized(2, 5)))
DISKS = 4  # Each trial checks this many possible disk states.
EVERYSEC_LOSES = 2.0


class TimedCounter(Counter):
    """Records the time of each acknowledgement."""

    def __init__(self, *arguments):
        self.moments = []
        super().__init__(*arguments)

    @property
    def acknowledged(self):
        return len(self.moments)

    @acknowledged.setter
    def acknowledged(self, count):
        if count:
            self.moments.append(time.monotonic())

    def until(self, moment):
        return sum(1 for each in self.moments if each <= moment)


def time_before(counters, end, seconds):
    """Returns the time `seconds` before `end`. A server stall, in which no client got a reply, counts as at most 0.1 seconds."""
    for moment in sorted((each for counter in counters for each in counter.moments), reverse=True):
        seconds -= min(end - moment, 0.1)
        if seconds <= 0:
            return moment
        end = moment
    return 0.0


@unittest.skipUnless(RECORDER, "needs the recorder that the build makes")
class PowerCutTest(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="skein-power-"))
        self.addCleanup(shutil.rmtree, self.folder, ignore_errors=True)
        self.chance = random.Random(self.id())
        self.port = free_port(("127.0.0.1",))

    def server(self, folder, boot, record=None, **options):
        """Starts a server that sees a simulated kernel boot ID derived from `boot`."""
        boot_id = self.folder / f"boot{boot}"
        boot_id.write_text(f"boot-{boot}\n")
        words = ["env", f"LD_PRELOAD={RECORDER}", f"DISK_BOOT={boot_id}"]
        if record:
            record.write_bytes(b"")
            words += [f"DISK_RECORD={record}", f"DISK_ROOT={folder}"]
        server = Server(folder=str(folder), port=self.port, prefix=words, appendonly="yes", save="", **options)
        self.addCleanup(server.stop)
        server.start()
        wait_until(lambda: server.info("persistence")["loading"] == "0", 60, "the data to be loaded")
        return server

    def cut_power(self, policy, keeps_for, meanwhile):
        for trial in range(TRIALS):
            root = self.folder / f"trial{trial}"
            root.mkdir()
            record = self.folder / "record"
            server = self.server(root, 1, record, appendfsync=policy, auto_aof_rewrite_percentage=0)
            counters = [TimedCounter(server, f"writer:{number}", depth) for number, depth in enumerate((1, 1, 7, 30))]
            for counter in counters:
                counter.start()
            wait_until(lambda: all(counter.acknowledged > 3 for counter in counters), 60)
            meanwhile(server)
            end = time.monotonic() + self.chance.random() * (keeps_for + 0.3)
            wait_until(lambda: time.monotonic() > end, 10)
            server.kill()
            killed = time.monotonic()
            for counter in counters:
                counter.join()
            disk = Disk(root, record.read_bytes())
            for number in range(DISKS):
                with self.subTest(trial=trial, disk=number):
                    self.check_recovery(disk, root, counters, time_before(counters, killed, keeps_for) if keeps_for else killed)
            shutil.rmtree(root)

    def check_recovery(self, disk, root, counters, kept_until):
        left = pathlib.Path(tempfile.mkdtemp(dir=self.folder))
        write_folder(disk.after_power_cut(self.chance), root, left)
        server = self.server(left, 2)
        for counter in counters:
            a, b = (int(server.ask("GET", f"{counter.name}:{key}") or 0) for key in "ab")
            self.assertEqual((a, server.ask("LLEN", f"{counter.name}:list")), (b, b), "an atomic write was partly applied")
            self.assertGreaterEqual(b, counter.until(kept_until), f"writes were lost\n{server.log()[-3000:]}")
            self.assertLessEqual(b, counter.sent, "the server has writes that were never sent")
        server.ask("SET", "it", "goes on")
        server.terminate()
        shutil.rmtree(left)

    def test_always_loses_nothing(self):
        self.cut_power("always", 0, lambda server: None)

    def test_always_loses_nothing_during_an_aof_rewrite(self):
        self.cut_power("always", 0, lambda server: server.ask("BGREWRITEAOF"))

    def test_everysec_loses_two_seconds_at_most(self):
        self.cut_power("everysec", EVERYSEC_LOSES, lambda server: None)

    def test_data_replaced_by_a_full_sync_does_not_reappear(self):
        primaries = [Server(repl_diskless_sync_delay=0, enable_debug_command="yes").start() for _ in range(2)]
        for number, primary in enumerate(primaries):
            self.addCleanup(primary.stop)
            primary.ask("DEBUG", "POPULATE", 50, f"data{number}")
        for trial in range(TRIALS):
            root = self.folder / f"trial{trial}"
            root.mkdir()
            record = self.folder / "record"
            replica = self.server(root, 1, record, repl_diskless_load=self.chance.choice(("disabled", "swapdb")))
            follow(replica, primaries[0])
            wait_until(lambda server=replica: "AOF rewrite finished successfully" in server.log(), 30, "the first AOF rewrite")
            replica.ask("CONFIG", "SET", "rdb-key-save-delay", self.chance.choice((1, 100_000)))
            follow(replica, primaries[1])
            wait_until(lambda server=replica: server.ask("EXISTS", "data1:1") == 1, 30, "the new data")
            replica.kill()
            disk = Disk(root, record.read_bytes())
            for number in range(DISKS):
                with self.subTest(trial=trial, disk=number):
                    left = pathlib.Path(tempfile.mkdtemp(dir=self.folder))
                    write_folder(disk.after_power_cut(self.chance), root, left)
                    server = self.server(left, 2)
                    came_back = server.ask("EXISTS", "data0:1")
                    server.terminate()
                    self.assertEqual(came_back, 0, server.log())
                    shutil.rmtree(left)
            shutil.rmtree(root)


if __name__ == "__main__":
    unittest.main()
