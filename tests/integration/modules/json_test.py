#!/usr/bin/python3
"""The limits of JSON commands under a memory cap, and the replication of random edits with many matches."""

import json
import pathlib
import random
import resource
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from testbed.modules import ModuleTest  # noqa: E402
from testbed.replication import digest, follow, wait_caught_up  # noqa: E402

MIB = 1 << 20


def text(value):
    return json.dumps(value, separators=(",", ":"))


def nested(depth):
    return "[" * depth + "]" * depth


def repeated(count):
    """Returns a subscript that selects the first element `count` times."""
    return text([0] * count)


class Limits(ModuleTest):
    def setUp(self):
        super().setUp()
        self.node = self.server()
        # A sanitizer reserves more address space than any cap allows.
        self.is_capped = not self.node.is_sanitized()
        if self.is_capped:
            pages = int(pathlib.Path(f"/proc/{self.node.pid}/statm").read_text().split()[0])
            cap = pages * resource.getpagesize() + 200 * MIB
            resource.prlimit(self.node.pid, resource.RLIMIT_AS, (cap, cap))

    def store(self, document):
        self.node.ask("JSON.SET", "k", "$", document)

    def refuses(self, error, command, *arguments):
        before = digest(self.node)
        self.assert_error(error, self.node, f"JSON.{command}", "k", *arguments)
        self.assertEqual(before, digest(self.node))

    def test_nesting(self):
        self.store('{"a":[],"b":{"a":[]}}')
        self.refuses("recursion limit", "SET", "$", nested(1_000_000))
        for command, path, depth in (("ARRAPPEND", "$..a", 124), ("SET", "$..a", 125), ("MERGE", "$.b.new", 125), ("MSET", "$.c", 126)):
            self.refuses("recursion limit", command, path, nested(depth + 1))
            self.node.ask(f"JSON.{command}", "k", path, nested(depth))
        self.node.ask("RESTORE", "copy", 0, self.node.ask("DUMP", "k"))

    def test_paths(self):
        self.store(nested(40))
        self.refuses("longer than", "GET", "$" + ".a" * 32768)
        self.assertEqual(b"[]", self.node.ask("JSON.GET", "k", "$" + ".a" * 32767))
        self.refuses("32 levels", "DEL", "$[?" + "(" * 60_000)
        self.refuses("32 levels", "DEL", "$" + "[?(@" * 33 + ")]" * 33)
        self.node.ask("JSON.GET", "k", "$" + "[?(@" * 32 + ")]" * 32)
        for path in ("$" + "..*" * 5, "$" + "..*" * 20 + ".none", "$" + repeated(1000) * 5, "$" + "..[?($" * 30 + ".none" + ")]" * 30):
            self.refuses("too many steps", "GET", path)
            self.refuses("too many steps", "CLEAR", path)
        self.store(nested(127))
        deep = "$" + ("[0]" * 120 + "[?($") * 30 + ")]" * 30
        self.assert_error("too many steps", self.node, "EVAL", "return redis.call('JSON.GET', 'k', ARGV[1])", 0, deep)

    def test_scans_are_limited_only_if_they_repeat(self):
        self.store(text([list(range(150_000))]))
        self.assertEqual(150_001, len(json.loads(self.node.ask("JSON.GET", "k", "$..*"))))
        self.store(text([list(range(20_000))]))
        self.refuses("too many steps", "ARRINDEX", "$" + repeated(30_000), -1)
        self.refuses("too many steps", "DEL", "$[0][?(@<$[0][*].none)]")
        self.store(text({"x" * MIB: [1] * 20_000}))
        self.refuses("too many steps", "NUMINCRBY", "$.*.*", 1)

    def test_regular_expressions(self):
        self.store(text(["a" * 100_000]))
        self.assertEqual(0, self.node.ask("JSON.DEL", "k", '$[?(@=~"(a+)+b")]'))
        self.refuses("more than 1 MB", "DEL", '$[?(@=~"' + ".{1000}a" * 20 + '")]')
        self.refuses("more than 1 MB", "DEL", '$[?(@=~"' + r"\pL" * 20_000 + '")]')
        self.refuses("too many steps", "DEL", '$[?(@=~"' + "[ab]{1000}a?" * 20 + 'c")]')
        self.store(text([f"{i}.{{900}}" for i in range(5000)]))
        self.refuses("too many steps", "DEL", "$[?(@=~@)]")

    def test_replies(self):
        self.store(text([{"x" * MIB: list(range(1000))}]))
        self.refuses("reply exceeds", "GET", "INDENT", " " * MIB)
        self.refuses("reply exceeds", "GET", "$" + repeated(600))
        for command in ("RESP", "OBJKEYS"):
            self.refuses("too many steps", command, "$" + repeated(600))
        if self.is_capped:
            self.refuses("OOM", "GET", "$" + repeated(400))
        self.assertEqual(8, len(json.loads(self.node.ask("JSON.GET", "k", "$" + repeated(8)))))

    def test_a_value_counts_once_for_each_match(self):
        self.store(text([["", [], {}]] * 1000))
        value = text("x" * MIB)
        writes = [("SET", "", value), ("MSET", "", value), ("STRAPPEND", "[0]", value), ("ARRAPPEND", "[1]", value), ("ARRINSERT", "[1]", 0, value)]
        for command, path, *arguments in writes:
            self.refuses("document exceeds", command, "$[*]" + path, *arguments)
            if self.is_capped:
                self.refuses("OOM", command, "$[:400]" + path, *arguments)
        self.node.ask("CONFIG", "SET", "maxmemory", int(self.node.info()["used_memory"]) + 10 * MIB)
        for command, path, *arguments in writes + [("MERGE", "[2]", f'{{"a":{value}}}')]:
            self.refuses("OOM", command, "$[:12]" + path, *arguments)
        self.node.ask("JSON.SET", "k", "$[:2]", value)

    def test_a_document_grows_exactly_to_proto_max_bulk_len(self):
        self.node.ask("CONFIG", "SET", "proto-max-bulk-len", MIB)
        document = text({"s": "", "n": 9, "b": True, "a": [0]})
        self.store(document)
        self.node.ask("JSON.STRAPPEND", "k", "s", text("x" * (MIB - len(document))))
        for write in (("STRAPPEND", "s", '"x"'), ("NUMINCRBY", "n", 1), ("TOGGLE", "b"), ("ARRAPPEND", "a", 1), ("SET", "new", 1),
                      ("MERGE", "$", '{"new":1}'), ("MSET", "n", 1, "k", "n", 10)):
            self.refuses("document exceeds", *write)
        self.node.ask("JSON.SET", "k", "b", 10)
        self.node.ask("JSON.ARRAPPEND", "k", "a", 1)
        self.assertEqual(MIB, len(self.node.ask("JSON.GET", "k")))

    def test_a_long_document_is_stored_like_a_short_one(self):
        document = text({"a": [{"b": "é" * 100}] * 4000})
        self.store("1")
        self.node.ask("EXPIRE", "k", 9999)
        self.refuses("invalid JSON", "SET", "$", document[:-1])
        self.refuses("recursion limit", "SET", "$", "[" * 125 + document + "]" * 125)
        self.assertIsNone(self.node.ask("JSON.SET", "k", "$", document, "NX"))
        self.node.ask("JSON.MSET", "k", ".", document, "k", "$", document)
        self.assertEqual(json.loads(document), json.loads(self.node.ask("JSON.GET", "k")))
        self.assertGreater(self.node.ask("TTL", "k"), 0)
        self.assertEqual(4000, self.node.ask("JSON.DEL", "k", "$..b"))

    def test_the_parser_does_not_keep_large_buffers(self):
        before = int(self.node.info()["used_memory"])
        self.store(" " * (4 * MIB) + "1")
        self.assertLess(int(self.node.info()["used_memory"]), before + 6 * MIB)
        if self.is_capped:
            self.refuses("OOM", "MERGE", "$", " " * (40 * MIB) + "1")

    def test_a_long_document_needs_no_more_than_twice_its_memory(self):
        source = self.server()
        source.ask("JSON.SET", "k", "$", text(["x" * 1000] * 30_000))
        self.node.ask("RESTORE", "k", 0, source.ask("DUMP", "k"))
        self.assertEqual(30_000, self.node.ask("JSON.ARRLEN", "k"))
        if not self.is_capped:
            return
        # When memory runs out, the server must refuse a document instead of exiting.
        with self.node.connect() as client:
            document = text(["x" * 1000] * 5000)
            replies = (client.request("JSON.SET", key, "$", document) for key in range(100))
            self.assertRegex(next(reply for reply in replies if reply != b"+OK\r\n"), b"^-OOM")


class Effects(ModuleTest):
    def test_a_replica_follows_edits_of_nested_and_repeated_matches(self):
        primary, replica = self.server(), self.server()
        follow(replica, primary)
        draw = random.Random(1)

        def value(depth):
            if depth == 0 or draw.random() < 0.2:
                return draw.choice([1, -7, 0.5, 0.1, True, None, "é\n", "x" * 400])
            children = [value(depth - 1) for _ in range(draw.randrange(6))]
            return children if draw.random() < 0.5 else dict(zip(draw.sample(["a", "b", "", "\\\"'", "\n\0"], 5), children))

        def path():
            selectors = [".a", "..a", ".*", ".*", "..*", "[0]", "..[-1,0,0]", "[1:]", "['b','a','b']", "..[?(@>0||@.a)]"]
            return "$.v" + "".join(draw.choices(selectors, k=draw.randint(1, 2)))

        with primary.connect() as client:
            for key in range(300):
                client.ask("JSON.SET", key, "$", text({"v": value(4), "pad": "x" * draw.choice([0, 5000, 9000])}))
                for _ in range(8):
                    item, index = text(value(draw.randrange(3))), draw.randint(-2, 2)
                    command, *arguments = draw.choice([
                        ["SET", item], ["MERGE", item], ["MSET", item, key, path(), 1], ["DEL"], ["CLEAR"], ["TOGGLE"], ["NUMINCRBY", "0.1"],
                        ["STRAPPEND", '"\\t"'], ["ARRAPPEND", item, 2], ["ARRINSERT", index // 2, item], ["ARRPOP", index], ["ARRTRIM", index, 2]])
                    client.request(f"JSON.{command}", key, path(), *arguments)
        wait_caught_up(primary, replica)
        self.assertEqual(digest(primary), digest(replica))
        self.assertEqual("1", primary.info()["sync_full"])
        statistics = replica.info("commandstats")
        for command in ("set", "merge", "del", "strappend", "arrappend", "arrinsert", "arrpop", "arrtrim"):
            self.assertIn("failed_calls=0", statistics[f"cmdstat_json.{command}"])


if __name__ == "__main__":
    unittest.main()
