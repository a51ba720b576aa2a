#!/usr/bin/python3
"""Patterns and escapes in JSON paths, and their meaning in the files of version 0.2.0 and in the replication stream."""

import json
import os
import pathlib
import random
import re
import shutil
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from testbed.modules import ModuleTest  # noqa: E402
from testbed.replication import follow, wait_caught_up  # noqa: E402
from testbed.resp import request_bytes  # noqa: E402
from testbed.servers import REPOSITORY  # noqa: E402

OLD_FILES = REPOSITORY / "tests/data/modules/skein-0.2.0"
NAMES = ["José", r"Jos\u00e9", "😀", "a\nb", r"a\nb", "\b\f\r\t\0", "\\", "\"'", "a/b"]


def matching(pattern):
    return '$[?(@ =~ "%s")]' % pattern


class Paths(ModuleTest):
    def setUp(self):
        self.node = self.server()
        self.client = self.enterContext(self.node.connect())

    def find(self, document, path):
        self.client.ask("JSON.SET", "k", "$", json.dumps(document))
        return json.loads(self.client.ask("JSON.GET", "k", path))

    def test_ordinary_patterns(self):
        for pattern, found, others in [
            (r"^\w{1,64}$", ["Ann", "José", "Jose\u0301", "犬" * 64], ["é" * 65, "é!", ""]),
            (r"^[\w.+-]{1,64}@[\w-]{1,255}\.\pL{2,63}$", ["zoë.x@bücher.рф"], ["zoë@@b.de"]),
            (r"^[\p{L} '-]{1,100}$", ["O'Neil", "Anne-Zoë K"], ["R2", "é2"]),
            (r"^.{1,2000}$", ["a", "é" * 2000], ["", "a" * 2001]),
            (r"^\w{1500,}?$", ["é" * 1500, "a" * 1600], ["é" * 1499]),
            (r"\bJosé\b", ["José", "«José»"], ["Josée", "éJosé"]),
            (r"^Jos\u00e9\u002e\ud83d\ude00\u{e9}\U000000e9$", ["José.😀éé"], ["Joséx😀éé"]),
            (r"(?<first>A)(?P<second>\w)", ["An", "Aé"], ["A€"]),
            (r"(a(?i)É|\d)é", ["aéé", "٣é"], ["Aéé", "aéÉ"]),
            (r"(?u)^\Q[.é\E\w[[:digit:]][[]\101\x42{x}$", ["[.éé1[AB{x}"], ["[xéé1[AB{x}"]),
            (r"^[]^\w-.]+$", ["]^é-."], ["é,"]),
        ]:
            self.assertEqual(found, self.find(found + others, matching(pattern)), pattern)

    def test_many_different_characters(self):
        words = [chr(code) * 3 for code in range(0x4e00, 0x9f00)]
        self.assertEqual(words, self.find(words + ["€"], matching(r"^\w{1,64}\b")))

    def test_random_patterns_agree_with_python(self):
        draw = random.Random(1)
        atoms = r"a É é 犬 . \. \n \u00e9 \w \W \d \D \s \S [a-é] [^a] [^\W\d] [\S\n] [^\w€] [\d^] [^^]".split()

        def pattern(depth):
            parts = []
            for _ in range(draw.randint(1, 3)):
                part = draw.choice(atoms)
                if depth and draw.random() < 0.3:
                    part = draw.choice(["(", "(?i:", "(?-i:", "(?s:", "(?m:"]) + pattern(depth - 1) + "|" + pattern(0) + ")"
                parts.append(draw.choice(["", "", "", "^", r"\b", r"\B"]) + part + draw.choice(["", "", "?", "+", "*?", "{2}", "{1,3}"]))
            return "".join(parts)

        for _ in range(int(os.environ.get("SKEIN_ROUNDS", 400))):
            texts = ["".join(draw.choices("aAéÉ犬1٣_ \u00a0\n.^€😀", k=draw.randint(1, 5))) for _ in range(30)]
            source = pattern(2)
            self.assertEqual([text for text in texts if re.search(source, text)], self.find(texts, matching(source)), source)

    def test_a_class_may_end_with_an_opening_bracket(self):
        self.assertEqual(["[é]"], self.find(["[é]", "[["], matching(r"\[[^[]*]")))

    def test_unsupported_syntax_is_an_error_and_changes_nothing(self):
        for text in ("a", "é"):
            for prefix in ("", r"\w|"):
                for malformed in ("(", "a)", "[a", "*a"):
                    self.assertEqual([], self.find([text], matching(prefix + malformed)))
                for pattern in ("(?x) a", "(?=a)", "(?<!b)a", r"(a)\1", "[a-z&&[^b]]", r"[\w--b]", "[a[bc]]", r"\p{Alphabetic}", r"\b{start}a",
                                "a{1, 2}", "a{,2}", "(ab){2000}", "a{1000000}", r"\ud83d", r"(?-u)\w", r"\<a", r"a\>"):
                    self.assert_error("ERR unsupported regular", self.node, "JSON.DEL", "k", matching(prefix + pattern))
            self.assertEqual(1, self.client.ask("JSON.ARRLEN", "k"))

    def test_strings_have_the_escapes_of_json(self):
        members = {name: name for name in NAMES}
        for name in NAMES:
            quoted = json.dumps(name).replace("/", r"\/")
            for path in (f"$[{quoted}]", f"$..['none',{quoted}]", f"$[?({quoted} == @)]"):
                self.assertEqual([name], self.find(members, path))
            self.client.ask("JSON.DEL", "k", f"$[?(@ != {quoted})]")
            self.assertEqual({name: name}, json.loads(self.client.ask("JSON.GET", "k")))
        self.assertEqual("José", self.find(members, r"['Jos\u00E9']"))
        self.assertEqual([1], self.find({r"C:\users\d": 1}, r'$["C:\users\d"]'))
        for path in (r'$["\ud83d"]', r'$[?(@ != "\ude00")]'):
            self.assert_error("Error at position", self.node, "JSON.DEL", "k", path)


class Versions(ModuleTest):
    def test_files_of_0_2_0_keep_their_meaning(self):
        expected = json.loads((OLD_FILES / "expected.json").read_text())
        for appendonly in ("yes", "no"):
            server = self.server()
            server.terminate()
            shutil.copytree(OLD_FILES, server.folder, dirs_exist_ok=True)
            server.options["appendonly"] = appendonly
            server.start()
            self.assertEqual(expected, {key: json.loads(server.ask("JSON.GET", key)) for key in expected})
            self.assertEqual([{"José": i % 2} for i in range(100_000)], json.loads(server.ask("JSON.GET", "long")))

    def test_an_aof_keeps_escaped_angle_brackets_as_literals(self):
        server = self.server()
        server.terminate()
        # The base identifies the writer, without which JSON commands are not replayed.
        base = (REPOSITORY / "tests/data/families/redis-8.8/all.rdb").read_bytes()
        commands = request_bytes("JSON.SET", "k", "$", '["a", "<a>"]') + request_bytes("JSON.DEL", "k", matching(r"\<a\>"))
        (server.folder / "appendonly.aof").write_bytes(base + commands)
        server.options["appendonly"] = "yes"
        self.assertEqual(b'["a"]', server.start().ask("JSON.GET", "k"))

    def test_a_replica_reads_the_stream_alike(self):
        primary, replica = self.server(), self.server()
        follow(replica, primary)
        primary.ask("JSON.SET", "k", "$", json.dumps({"pad": "x" * 1000}))
        for name in NAMES:
            path = f"$[{json.dumps(name)}]"
            primary.ask("JSON.SET", "k", path, json.dumps(NAMES))
            primary.ask("JSON.DEL", "k", f"{path}[?(@ != {json.dumps(name)})]")
            primary.ask("JSON.STRAPPEND", "k", path + r'[?(@ =~ "\u00e9\b")]', '"!"')
        wait_caught_up(primary, replica)
        self.assertEqual(primary.ask("JSON.GET", "k"), replica.ask("JSON.GET", "k"))
        self.assertEqual("1", primary.info()["sync_full"])


if __name__ == "__main__":
    unittest.main()
