"""The append-only file after a power cut: what was acknowledged is there, as far as `appendfsync` promises it.

The server's files are written down while it works (power/disk_recorder.cc); after a kill the folder is made anew with what a
disk may have of them (power/disk_model.py), and a server starts there, on a machine that has started anew, too.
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
from testbed import Server, wait_until  # noqa: E402
from testbed.ports import free_port  # noqa: E402
from testbed.replication import follow  # noqa: E402

RECORDER = os.environ.get("SKEIN_DISK_RECORDER")
TRIALS = int(os.environ.get("SKEIN_KILL_TRIALS", "5"))
DISKS = 4  # what each trial may have left
EVERYSEC_LOSES = 2.0


class Timed(Counter):
    """Knows when how much was acknowledged."""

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


def before(counters, end, seconds):
    """The moment so long before the end. While nobody was answered the server stood still, which does not count."""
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
        """On a machine that has started for the `boot`th time."""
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
            counters = [Timed(server, f"writer:{number}", depth) for number, depth in enumerate((1, 1, 7, 30))]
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
                    self.judge(disk, root, counters, before(counters, killed, keeps_for) if keeps_for else killed)
            shutil.rmtree(root)

    def judge(self, disk, root, counters, kept_until):
        left = pathlib.Path(tempfile.mkdtemp(dir=self.folder))
        write_folder(disk.after_power_cut(self.chance), root, left)
        server = self.server(left, 2)
        for counter in counters:
            a, b = (int(server.ask("GET", f"{counter.name}:{key}") or 0) for key in "ab")
            self.assertEqual((a, server.ask("LLEN", f"{counter.name}:list")), (b, b), "a part of a unit")
            self.assertGreaterEqual(b, counter.until(kept_until), f"lost\n{server.log()[-3000:]}")
            self.assertLessEqual(b, counter.sent, "invented")
        server.ask("SET", "it", "goes on")
        server.terminate()
        shutil.rmtree(left)

    def test_always_loses_nothing(self):
        self.cut_power("always", 0, lambda server: None)

    def test_always_loses_nothing_while_it_is_rewritten(self):
        self.cut_power("always", 0, lambda server: server.ask("BGREWRITEAOF"))

    def test_everysec_loses_two_seconds_at_most(self):
        self.cut_power("everysec", EVERYSEC_LOSES, lambda server: None)

    def test_data_that_a_primary_has_replaced_does_not_come_back(self):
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
            wait_until(lambda server=replica: "AOF rewrite finished successfully" in server.log(), 30, "the first data's base")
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
