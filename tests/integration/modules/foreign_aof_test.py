#!/usr/bin/python3
"""JSON commands in an AOF that another server wrote. The tests write the files, because no package has those servers with their modules."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed.backups import encode_commands, run_tool  # noqa: E402
from testbed.modules import BOTH, ModuleTest  # noqa: E402
from testbed.servers import REPOSITORY, Server  # noqa: E402

VALKEY_BASE = (REPOSITORY / "tests/data/modules/valkey-9.1.rdb").read_bytes()


def redis_base(version):
    return b"REDIS0009\xfa\x09redis-ver%c%s\xff" % (len(version), version) + bytes(8)


def emptied(key):
    return encode_commands(f"JSON.SET {key} $ [1]", "MULTI", f"JSON.DEL {key} $[0]", "EXEC")


class ForeignAof(ModuleTest):
    def prepare(self, base, commands):
        """Returns a stopped server and its AOF directory."""
        server = Server(appendonly="yes", builtin_modules=BOTH)
        self.addCleanup(server.stop)
        folder = server.folder / "appendonlydir"
        folder.mkdir()
        name = "appendonly.aof.1.base." + ("rdb" if base else "aof")
        (folder / name).write_bytes(base)
        (folder / "appendonly.aof.1.incr.aof").write_bytes(commands)
        (folder / "appendonly.aof.manifest").write_text(f"file {name} seq 1 type b\nfile appendonly.aof.1.incr.aof seq 1 type i\n")
        return server, folder

    def assert_refused(self, server, folder):
        before = {path: path.read_bytes() for path in folder.glob("appendonly*")}
        self.assertEqual(1, server.launch().wait())
        self.assertRegex(server.log(), "'json.set' was logged by Valkey.*BGREWRITEAOF")
        self.assertEqual(before, {path: path.read_bytes() for path in folder.glob("appendonly*")})

    def test_commands_that_may_be_valkeys_are_refused(self):
        target = self.server()
        for base in (VALKEY_BASE, b"", redis_base(b"7.0.15")):
            server, folder = self.prepare(base, emptied("k") + b"*3\r\n")
            self.assert_refused(server, folder)
            self.assertIn("logged by Valkey", run_tool("--restore", target.address, folder, status=1))
        self.assertEqual(0, target.ask("DBSIZE"))

    def test_skeins_own_commands_load_after_valkeys_data(self):
        server, folder = self.prepare(VALKEY_BASE, encode_commands("SET plain 1"))
        server.start().ask("JSON.SET", "own", "$", "[]")
        for length, stop in enumerate((server.kill, server.terminate, server.kill), 1):
            stop()
            self.assertEqual(length, server.start().ask("JSON.ARRAPPEND", "own", ".", 0))
        server.terminate()
        with open(folder / "appendonly.aof.1.incr.aof", "ab") as file:
            file.write(emptied("k"))
        self.assert_refused(server, folder)

    def test_an_emptied_document_follows_the_rule_of_its_writer(self):
        for version, expected in ((b"7.4.2", b"[]"), (b"8.8.0", None)):
            # As a replica of Redis 8, Skein logs such a JSON.DEL itself.
            server, folder = self.prepare(redis_base(version), emptied("k") + b"#SKEIN:begin\r\n" + emptied("own"))
            target = self.server()
            run_tool("--restore", target.address, folder)
            for loaded in (target, server.start()):
                self.assertEqual([expected, None], [loaded.ask("JSON.GET", key) for key in ("k", "own")])


if __name__ == "__main__":
    unittest.main()
