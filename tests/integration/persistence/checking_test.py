"""Compares Skein's redis-check-aof and redis-check-rdb with the Redis tools, on files written by both servers."""

import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, reference_binary, server_binary, wait_until  # noqa: E402
from testbed.resp import request_bytes  # noqa: E402

STOCK = {"aof": shutil.which("redis-check-aof"), "rdb": shutil.which("redis-check-rdb")}


def run(program, *words, answer=""):
    done = subprocess.run([str(program), *map(str, words)], input=answer, capture_output=True, text=True, timeout=60)
    return done.returncode, done.stdout + done.stderr


def commands(*all_words):
    return b"".join(request_bytes(*words) for words in all_words)


class CheckingTest(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="skein-check-"))
        self.addCleanup(shutil.rmtree, self.folder)
        self.ours = {}
        for kind in STOCK:
            self.ours[kind] = self.folder / f"redis-check-{kind}"
            self.ours[kind].symlink_to(pathlib.Path(server_binary()).resolve())

    def run_both(self, kind, *words, answer=""):
        """Checks that both tools give the same exit code and the same lines that scripts parse. Returns Skein's code and output."""
        shown = []
        for program in (STOCK[kind], self.ours[kind]):
            code, text = run(program, *words, answer=answer)
            verdicts = re.findall(r"is valid|is not valid|are valid|is empty|looks OK|Checksum OK|not the last file|nothing before"
                                  r"|Truncate nothing|Successfully truncated|not sane|ok_up_to=\d+|\d+ keys read|\d+ expires"
                                  r"|AUX FIELD [\w-]+ = '.*'|Selecting DB ID \d+|Usage|Aborting", text)
            shown.append((code, verdicts, text))
        self.assertEqual(shown[0][:2], shown[1][:2], shown[0][2] + "\n--- ours:\n" + shown[1][2])
        return shown[1][0], shown[1][2]

    def written_by(self, binary, **options):
        server = Server(binary, **({"appendonly": "yes", "save": ""} | options))
        self.addCleanup(server.stop)
        server.start()
        with server.connect() as client:
            for number in range(200):
                client.request("SET", f"key:{number}", "x" * number)
            client.request("EXPIRE", "key:1", "100")
            client.request("RPUSH", "list", *range(200))
            client.request("BGREWRITEAOF")
            server.wait_rewritten()
            for words in (["MULTI"], ["SET", "a", "1"], ["INCR", "a"], ["EXEC"], ["SET", "last", "1"]):
                client.request(*words)
            client.request("SAVE")
        server.terminate()
        return pathlib.Path(server.folder)

    def test_help(self):
        for program in self.ours.values():
            code, text = run(program, "--help")
            self.assertEqual((0, ["Usage:", program.name]), (code, text.split()[:2]))

    def test_both_tools_accept_the_files_of_both_servers(self):
        for binary in (server_binary(), reference_binary()):
            for preamble in ("yes", "no"):
                with self.subTest(binary=binary, preamble=preamble):
                    folder = self.written_by(binary, aof_use_rdb_preamble=preamble)
                    self.assertEqual(self.run_both("rdb", folder / "dump.rdb")[0], 0)
                    code, text = self.run_both("aof", folder / "appendonlydir/appendonly.aof.manifest")
                    self.assertEqual(code, 0)
                    self.assertIn(f"BASE AOF ({'RDB' if preamble == 'yes' else 'RESP'} format)", text)

    def test_fix_removes_an_incomplete_transaction(self):
        for binary in (server_binary(), reference_binary()):
            with self.subTest(binary):
                folder = self.written_by(binary)
                manifest = folder / "appendonlydir/appendonly.aof.manifest"
                increment = max((folder / "appendonlydir").glob("*.incr.aof"))
                whole = increment.read_bytes()
                half = whole + commands(["MULTI"], ["SET", "half", "1"])
                increment.write_bytes(half)
                self.assertEqual(self.run_both("aof", manifest)[0], 1)
                self.assertEqual(self.run_both("aof", "--fix", manifest, answer="n\n")[0], 1)
                self.assertEqual(increment.read_bytes(), half)
                code, text = run(self.ours["aof"], "--fix", manifest, answer="y\n")
                self.assertEqual((code, increment.read_bytes()), (0, whole), text)

    def test_fix_keeps_all_readable_commands_of_a_corrupt_aof(self):
        folder = self.written_by(server_binary())
        increment = max((folder / "appendonlydir").glob("*.incr.aof"))
        whole = increment.read_bytes()
        at = whole.index(b"$4\r\nlast")
        for changed, left in ((at + 1, 0), (at + 5, 1)):  # Corrupt a length, then a letter that only the checksum detects.
            damaged = whole[:changed] + bytes([whole[changed] ^ 1]) + whole[changed + 1:]
            increment.write_bytes(damaged)
            code, text = run(self.ours["aof"], increment)
            self.assertEqual(code, 1, text)
            self.assertLessEqual(int(re.search(r"ok_up_to=(\d+)", text)[1]), at)
            code, text = run(self.ours["aof"], "--fix", increment, answer="y\n")
            self.assertEqual(code, 0, text)
            self.assertEqual(pathlib.Path(re.search(r"\S+\.before-fix\S*", text)[0]).read_bytes(), damaged)
            self.assertEqual(run(self.ours["aof"], increment)[0], 0)
            server = Server(folder=str(folder), appendonly="yes")
            self.addCleanup(server.stop)
            server.start()
            wait_until(lambda: server.info("persistence")["loading"] == "0", 20)
            self.assertEqual((server.ask("LLEN", "list"), server.ask("EXISTS", "l`st")), (200, left), text)
            server.terminate()

    def test_truncate_to_timestamp(self):
        first = b"#TS:1000\r\n" + commands(["SET", "a", "1"])
        text = first + b"#TS:2000\r\n" + commands(["SET", "b", "1"])
        file = self.folder / "some.aof"
        for until, left in ((500, text), (1500, first), (2500, text)):
            for program in (STOCK["aof"], self.ours["aof"]):
                file.write_bytes(text)
                code, output = run(program, "--truncate-to-timestamp", until, file)
                self.assertEqual((code, file.read_bytes()), (int(until == 500), left), f"{program} {until}\n{output}")
        manifest = self.folder / "a.manifest"
        manifest.write_text("file some.aof seq 1 type i\nfile other.aof seq 2 type i\n")
        (self.folder / "other.aof").write_bytes(text)
        self.assertEqual(self.run_both("aof", "--truncate-to-timestamp", 1500, manifest)[0], 1)
        file.write_bytes(text + b"garbage")
        self.assertEqual(self.run_both("aof", "--fix", manifest, answer="y\n")[0], 1)
        self.assertEqual(file.read_bytes(), text + b"garbage")

    def test_bad_arguments_and_missing_empty_or_corrupt_files(self):
        (self.folder / "text").write_text("hello\n")
        (self.folder / "empty").write_text("")
        for kind in STOCK:
            for words in ([], ["no such file"], ["a", "b", "c", "d"]):
                self.assertEqual(self.run_both(kind, *words)[0], 1)
            for program in (STOCK[kind], self.ours[kind]):
                self.assertEqual(run(program, self.folder / "text")[0], 1)
        self.assertEqual(self.run_both("aof", self.folder / "empty")[0], 0)
        folder = self.written_by(server_binary())
        dump = folder / "dump.rdb"
        whole = dump.read_bytes()
        for damaged in (whole[:-20], whole[:100] + bytes([whole[100] ^ 255]) + whole[101:]):
            dump.write_bytes(damaged)
            code, text = run(self.ours["rdb"], dump)
            self.assertEqual(code, 1)
            self.assertRegex(text, r"--- RDB ERROR DETECTED ---\n\[offset \d+\]")
            self.assertEqual(run(STOCK["rdb"], dump)[0], 1)


if __name__ == "__main__":
    unittest.main()
