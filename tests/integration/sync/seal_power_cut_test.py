#!/usr/bin/python3
"""After a power cut, the seal covers every acknowledged write, and the AOF reaches the seal. A hanging seal is reported."""

import os
import pathlib
import random
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from power.disk_model import Disk, write_folder  # noqa: E402
from sync_seal_test import ALWAYS, SealTest, seal_path, sealed_offset  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.sync import OK, configure, wait_finding, wait_info, wait_log, wait_reply  # noqa: E402

RECORDER = os.environ.get("SKEIN_DISK_RECORDER")


@unittest.skipUnless(RECORDER, "needs the recorder that the build makes")
class PowerCut(SealTest):
    def test_a_primary_returns_alone_with_what_it_had_fsynced(self):
        scratch = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skein-power-")))
        root, record, boot_id = scratch / "disk", scratch / "record", scratch / "boot"
        root.mkdir()
        record.touch()
        boot_id.write_text("first\n")
        preload = ["env", f"LD_PRELOAD={RECORDER}", f"DISK_BOOT={boot_id}"]
        self.launch([None] * 2, min_sync_replicas=1, **ALWAYS)
        server = self.servers[0]
        server.kill()
        server.prefix = [*preload, f"DISK_RECORD={record}", f"DISK_ROOT={root}", "DISK_SYNC_MICROS=5000"]
        server.options["dir"] = root
        server.start()
        self.form()
        self.wait_in_sync()
        wait_info(server, sync_seal_state="always")
        with self.counting():
            committed = int(server.info()["sync_commit_offset"])
            self.crash_shard()
            disk = Disk(root, record.read_bytes())
            for seed in range(8):
                server.options["dir"] = scratch / f"after{seed}"
                write_folder(disk.after_power_cut(random.Random(seed)), root, server.options["dir"])
                self.assertGreaterEqual(sealed_offset(server), committed)
            boot_id.write_text("second\n")
            server.prefix = preload
            self.restart(server)


@unittest.skipUnless(RECORDER, "needs the recorder that the build makes")
class HangingSeal(SealTest):
    def test_the_cause_is_reported_and_writes_resume(self):
        self.launch([None] * 2, min_sync_replicas=1, **ALWAYS)
        server = self.servers[0]
        hang = server.folder / "hang"
        server.kill()
        server.prefix = ["env", f"LD_PRELOAD={RECORDER}", f"DISK_HANG={hang}"]
        server.start()
        self.form()
        self.wait_in_sync()
        self.write_sealed(1)

        hang.symlink_to(seal_path(server))
        client = self.send("SET key 2")
        wait_info(server, sync_seal_state="stalled")
        cause = "seal file has not returned"
        self.assertIn(cause, wait_finding(server, "kSyncSeal")["text"])
        wait_log(server, cause)
        self.assertIn(cause, wait_finding(self.replica, "kShardDown")["text"])
        self.assert_held(client)
        hang.unlink()
        self.assertEqual(OK, client.socket.recv(100))
        self.assertNotIn("kSyncSeal", findings(server))

        # The fix that DOCTOR names works while the fsync still hangs.
        configure(self.servers, "min-sync-replicas", 0)
        hang.symlink_to(seal_path(server))
        self.send("SET key 3")
        wait_info(server, sync_seal_state="stalled")
        self.fail_over()
        wait_reply(self.primary, "SET key 4", OK)
        hang.unlink()
        self.wait_in_sync()


if __name__ == "__main__":
    unittest.main()
