"""Corrupts, truncates or deletes files in an AOF directory. The server must never crash, and must give a reason if it refuses to start.

If Skein wrote the files, a server that starts must have the original data or report a truncation.
"""

import os
import pathlib
import random
import re
import shutil
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from append_only_test import work  # noqa: E402
from testbed import Server, reference_binary, server_binary, wait_until  # noqa: E402
from testbed.replication import digest  # noqa: E402
from testbed.resp import Closed  # noqa: E402

EDITS = int(os.environ.get("SKEIN_EDITS", "60"))


def corrupt_file(path, chance):
    """Damages or deletes the file at random and returns a description of the change."""
    whole = path.read_bytes()
    at = chance.randrange(len(whole))
    size = chance.choice((1, 1, 1, 4, 100, 5000))
    how = chance.choice(("flip", "flip", "cut", "drop", "zeros", "twice", "noise", "gone"))
    piece = whole[at:at + size]
    if how == "gone":
        path.unlink()
        return f"{path.name} gone"
    changed = {"flip": bytes(byte ^ 1 << chance.randrange(8) for byte in piece), "cut": None, "drop": b"", "zeros": bytes(len(piece)),
               "twice": piece * 2, "noise": chance.randbytes(len(piece))}[how]
    path.write_bytes(whole[:at] if changed is None else whole[:at] + changed + whole[at + len(piece):])
    return f"{path.name} {how} {len(piece)} at {at} of {len(whole)}"


class FolderDamageTest(unittest.TestCase):
    def check_corruptions(self, binary, seals):
        chance = random.Random(f"ours: {seals}")
        first = Server(binary, appendonly="yes", enable_debug_command="yes")
        self.addCleanup(first.stop)
        first.start()
        work(first, 1500, 1)
        first.ask("BGREWRITEAOF")
        first.wait_rewritten()
        work(first, 1500, 2)
        with first.connect() as client:
            # Remove all TTLs so that no key expires before the digests are compared.
            for number in range(16):
                client.ask("SELECT", number)
                for _, key in client.ask("KEYS", "*"):
                    client.ask("PERSIST", key)
        wanted = digest(first)
        first.terminate()
        folder = pathlib.Path(first.folder) / "appendonlydir"
        whole = {path.name: path.read_bytes() for path in folder.iterdir() if path.stat().st_size}
        server = Server(folder=str(first.folder), appendonly="yes", enable_debug_command="yes")
        self.addCleanup(server.stop)
        outcomes = {"equal": 0, "refused": 0, "cut": 0, "other": 0}
        for number in range(EDITS):
            shutil.rmtree(folder)
            folder.mkdir()
            for name, content in whole.items():
                (folder / name).write_bytes(content)
            what = corrupt_file(folder / chance.choice(sorted(whole)), chance)
            first.log_path.unlink()
            server.launch()
            with self.subTest(number=number, what=what):
                outcome = self.outcome(server, wanted)
                outcomes[outcome] += 1
                if seals:
                    self.assertNotEqual(outcome, "other", f"the server loaded different data without a warning\n{server.log()[-2000:]}")
            server.kill()
        self.assertGreater(outcomes["refused"], EDITS // 5, outcomes)

    def outcome(self, server, wanted):
        def has_started():
            if server.process.poll() is not None:
                return True
            try:
                with server.connect(timeout=5) as client:
                    return client.request("PING").startswith(b"+PONG")
            except Closed:
                return False  # The server is exiting.

        wait_until(has_started, 30)
        code = server.process.poll()
        if code is not None:
            self.assertEqual(code, 1, server.log()[-3000:])
            self.assertRegex(server.log(), r"appendonly\.aof\.\S*")
            self.assertRegex(server.log(), r"at offset \d+|up to offset \d+|line \d+|is missing|No such file|lists no files")
            return "refused"
        if digest(server) == wanted:
            return "equal"
        return "cut" if re.search("Truncating the AOF|bytes shorter than at shutdown", server.log()) else "other"

    def test_aof_written_by_skein(self):
        self.check_corruptions(server_binary(), True)

    def test_aof_written_by_redis(self):
        self.check_corruptions(reference_binary(), False)


if __name__ == "__main__":
    unittest.main()
