"""Tests which manual AOF edits, such as removing a FLUSHALL, are loaded or rejected, and what --fix keeps."""

import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, server_binary, wait_until  # noqa: E402
from testbed.replication import link_is_up, syncs, wait_same_data  # noqa: E402
from testbed.resp import request_bytes  # noqa: E402

FLUSH = request_bytes("FLUSHALL")
KEYS = 100


def without(text, piece):
    at = text.upper().rindex(piece.upper())
    return text[:at] + text[at + len(piece):]


def without_checksum(text, piece):
    """Removes the last occurrence of `piece` and the next checksum record."""
    at = text.upper().rindex(piece.upper())
    line = text.index(b"#SKEIN", at)
    return text[:at] + text[at + len(piece):line] + text[text.index(b"\n", line) + 1:]


class EditedAofTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.mkdtemp(prefix="skein-edited-")
        self.addCleanup(shutil.rmtree, folder)
        self.checker = pathlib.Path(folder) / "skein-check-aof"
        self.checker.symlink_to(pathlib.Path(server_binary()).resolve())

    def server(self, **options):
        server = Server(**({"appendonly": "yes", "save": "", "auto_aof_rewrite_percentage": 0, "enable_debug_command": "yes"} | options))
        self.addCleanup(server.stop)
        return server

    def start_and_load(self, server):
        server.log_path.unlink(missing_ok=True)
        server.start()
        wait_until(lambda: server.info("persistence")["loading"] == "0", 20)
        return server

    def failed_startup_log(self, server):
        server.log_path.unlink(missing_ok=True)
        server.launch()
        self.assertEqual(server.wait(), 1)
        return server.log()

    def fill(self, server, *last):
        with server.connect() as client:
            for number in range(KEYS):
                client.ask("SET", f"key:{number}", f"value:{number:04}")
            for words in last:
                client.ask(*words)

    @staticmethod
    def aof_directory(server):
        return pathlib.Path(server.folder) / "appendonlydir"

    def incremental_aof(self, server):
        return max(self.aof_directory(server).glob("*.incr.aof"))

    def fix(self, server):
        manifest = self.aof_directory(server) / "appendonly.aof.manifest"
        done = subprocess.run([str(self.checker), "--fix", str(manifest)], input="y\ny\n", capture_output=True, text=True, timeout=60)
        return done.returncode, done.stdout + done.stderr

    def test_removing_flushall_restores_the_keys(self):
        server = self.server()
        self.start_and_load(server)
        self.fill(server, ["FLUSHALL"], ["SET", "after", "1"])
        server.terminate()
        path = self.incremental_aof(server)
        whole = path.read_bytes()
        for edit in (without, without_checksum):
            with self.subTest(edit.__name__):
                path.write_bytes(edit(whole, FLUSH))
                self.start_and_load(server)
                self.assertEqual(server.ask("DBSIZE"), KEYS + 1)
                self.assertIn("was edited", server.log())
                server.ask("SET", "more", "1")
                server.terminate()
                self.start_and_load(server)
                self.assertEqual(server.ask("DBSIZE"), KEYS + 2)
                self.assertNotIn("was edited", server.log(), "the edit must be logged only once")
                server.terminate()

    def test_valid_edits_are_loaded_and_invalid_edits_prevent_startup(self):
        server = self.server(aof_use_rdb_preamble="no")
        self.start_and_load(server)
        self.fill(server)
        server.ask("BGREWRITEAOF")
        server.wait_rewritten()
        with server.connect() as client:
            for words in (["SET", "one", "1"], ["MULTI"], ["SET", "two", "2"], ["SET", "three", "3"], ["EXEC"], ["SET", "four", "4"]):
                client.ask(*words)
        server.terminate()
        folder = self.aof_directory(server)
        # The lock file names the last process that has started.
        whole = {path.name: path.read_bytes() for path in folder.iterdir() if path.suffix != ".lock"}
        increment, base = self.incremental_aof(server).name, max(folder.glob("*.base.aof")).name
        manifest = "appendonly.aof.manifest"
        lines = whole[manifest].splitlines(True)
        three = request_bytes("SET", "three", "3")
        edits = {
            "a newline at the end": ({increment: whole[increment] + b"\n"}, KEYS + 4),
            "a command more": ({increment: whole[increment] + request_bytes("SET", "five", "5")}, KEYS + 5),
            "a longer value": ({increment: whole[increment].replace(b"$1\r\n1\r\n", b"$5\r\n12345\r\n")}, KEYS + 4),
            "a command of a transaction": ({increment: without(whole[increment], three)}, KEYS + 3),
            "no transaction": ({increment: without(without(whole[increment], request_bytes("MULTI")), request_bytes("EXEC"))}, KEYS + 4),
            "a key of the base": ({base: without(whole[base], request_bytes("SET", "key:7", "value:0007"))}, KEYS + 3),
            "put together": ({base: whole[base] + whole[increment], increment: b""}, KEYS + 4),
            "a file less": ({increment: None, manifest: b"".join(
                line for line in lines if not line.startswith(b"#") and b"incr" not in line)}, KEYS),
            # Edits that cannot be parsed or look like corruption prevent startup, and no file is modified.
            "no EXEC": ({increment: without(whole[increment], request_bytes("EXEC"))}, "has no EXEC"),
            "a value without its length": ({increment: whole[increment].replace(b"three", b"thirteen")}, "skein-check-aof --fix"),
            "another value": ({increment: whole[increment].replace(b"three", b"eight")}, "skein-check-aof --fix"),
            "dos2unix": ({increment: whole[increment].replace(b"\r\n", b"\n")}, "dos2unix"),
            "an empty line": ({increment: whole[increment].replace(three, b"\n" + three)}, "skein-check-aof --fix"),
            "a line of the manifest": ({manifest: b"".join(line for line in lines if b"incr" not in line)}, "delete the lines that begin with #"),
        }
        for name, (changes, expected) in edits.items():
            with self.subTest(name):
                shutil.rmtree(folder)
                folder.mkdir()
                for file, text in (whole | changes).items():
                    if text is not None:
                        (folder / file).write_bytes(text)
                if isinstance(expected, int):
                    self.start_and_load(server)
                    self.assertEqual(server.ask("DBSIZE"), expected, server.log()[-2000:])
                    server.terminate()
                else:
                    self.assertIn(expected, self.failed_startup_log(server))
                    left = {path.name: path.read_bytes() for path in folder.iterdir()}
                    self.assertEqual({file: left[file] for file in whole}, whole | changes)

    def test_an_emptied_base_is_refused_until_the_manifest_is_edited(self):
        server = self.start_and_load(self.server(aof_use_rdb_preamble="no"))
        self.fill(server)
        server.ask("BGREWRITEAOF")
        server.wait_rewritten()
        server.ask("SET", "last", "1")
        server.terminate()
        [base] = self.aof_directory(server).glob("*.base.aof")
        manifest = self.aof_directory(server) / "appendonly.aof.manifest"
        base.write_bytes(b"")
        self.assertIn(f"{base.name} is empty", self.failed_startup_log(server))
        code, text = self.fix(server)
        self.assertEqual((1, True), (code, f"{base.name} is empty" in text), text)
        with Server() as target:
            done = subprocess.run([server_binary(), "--restore", target.address, manifest], capture_output=True, text=True, timeout=60)
            self.assertIn(f"{base.name} is empty", done.stdout + done.stderr)
            self.assertEqual((1, 0), (done.returncode, target.ask("DBSIZE")))
        manifest.write_text(re.sub(r"(?m)^#.*\n", "", manifest.read_text()))
        self.assertEqual(1, self.start_and_load(server).ask("DBSIZE"))

    def test_fix_keeps_all_readable_commands(self):
        server = self.server()
        self.start_and_load(server)
        self.fill(server)
        server.terminate()
        path = self.incremental_aof(server)
        whole = path.read_bytes()
        middle = whole.index(b"value:0050")
        fifty = request_bytes("SET", "key:50", "value:0050")
        damages = {
            "a letter": (whole.replace(b"value:0050", b"valuf:0050"), KEYS),
            "a checksum line": (whole[:whole.rindex(b"#SKEIN") + 12] + b"x" + whole[whole.rindex(b"#SKEIN") + 13:], KEYS),
            "an empty line": (whole.replace(fifty, b"\r\n" + fifty), KEYS),
            "a sector": (whole[:middle] + bytes(512) + whole[middle + 512:], 50),
        }
        for name, (damaged, keys) in damages.items():
            with self.subTest(name):
                for copy in path.parent.glob("*.before-fix*"):
                    copy.unlink()
                path.write_bytes(damaged)
                self.assertIn("skein-check-aof --fix", self.failed_startup_log(server))
                code, text = self.fix(server)
                self.assertEqual(code, 0, text)
                copy = pathlib.Path(re.search(r"\S+\.before-fix\S*", text)[0])
                self.assertEqual(copy.read_bytes(), damaged)
                self.start_and_load(server)
                self.assertEqual(server.ask("DBSIZE"), keys, text + server.log()[-2000:])
                server.terminate()

    def test_editing_the_primarys_aof_forces_a_full_sync(self):
        primary = self.server(repl_diskless_sync_delay=0)
        self.start_and_load(primary)
        self.fill(primary, ["SET", "gone", "1"])
        replica = self.server(replicaof=f"{primary.host} {primary.port}")
        self.start_and_load(replica)
        wait_until(lambda: link_is_up(replica), 20)
        wait_same_data(primary, replica)

        def restart_and_expect_syncs(full, partial):
            self.start_and_load(primary)
            wait_until(lambda: link_is_up(replica), 20)
            wait_same_data(primary, replica)
            self.assertEqual(syncs(primary), (full, partial), primary.log()[-2000:])

        primary.terminate()
        restart_and_expect_syncs(0, 1)
        for _ in range(2):
            primary.ask("SET", "gone", "1")
            primary.terminate()
            path = self.incremental_aof(primary)
            path.write_bytes(without(path.read_bytes(), request_bytes("SET", "gone", "1")))
            restart_and_expect_syncs(1, 0)
            # The next restart allows a partial resync, even without a write since the full sync.
            primary.terminate()
            restart_and_expect_syncs(0, 1)


if __name__ == "__main__":
    unittest.main()
