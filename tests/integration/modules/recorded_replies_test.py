#!/usr/bin/python3
"""Replays the replies, DUMP payloads and RDB files that were recorded from Redis 8.8 and Valkey; see tests/data/modules."""

import csv
import io
import json
import pathlib
import shutil
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from testbed.resp import parse_reply, texts  # noqa: E402
from testbed.servers import REPOSITORY, Server  # noqa: E402

DATA = REPOSITORY / "tests" / "data" / "modules"


def cases(name):
    return [json.loads(line) for line in (DATA / f"{name}.jsonl").read_bytes().splitlines()]


def words_of(step):
    return [bytes.fromhex(word["hex"]) if isinstance(word, dict) else word for word in step["send"]]


def from_recording(value):
    """Converts a recorded reply to the form of from_wire()."""
    if value is None:
        return "_", None
    if isinstance(value, bool):
        return "#", b"t" if value else b"f"
    if isinstance(value, int):
        return ":", value
    if isinstance(value, str):
        return "$", value.encode()
    if isinstance(value, list):
        return "*", [from_recording(each) for each in value]
    (kind, payload), = value.items()
    if kind == "hex":
        return "$", bytes.fromhex(payload)
    return kind, float(payload) if kind == "," else from_recording(payload)[1]


def from_wire(reply):
    kind, payload = reply
    if isinstance(payload, list):
        return kind, [from_wire(each) for each in payload]
    return "_" if payload is None else kind, float(payload) if kind == "," else payload


def shape(reply):
    kind, payload = reply
    return (kind, [shape(each) for each in payload]) if isinstance(payload, list) else kind


def decompress_lzf(data):
    source, out = io.BytesIO(data), bytearray()
    while head := source.read(1):
        length, low = divmod(head[0], 32)
        if length == 0:
            out += source.read(low + 1)
            continue
        length += source.read(1)[0] if length == 7 else 0
        distance = 256 * low + source.read(1)[0] + 1
        for _ in range(length + 2):
            out.append(out[-distance])
    return bytes(out)


def module_items(payload):
    """Returns the type byte, the module ID and the items of a DUMP payload."""
    source = io.BytesIO(payload[1:-10])

    def length():
        first = source.read(1)[0]
        if first < 0x80:
            return first if first < 0x40 else (first - 0x40) * 256 + source.read(1)[0]
        return int.from_bytes(source.read({0x80: 4, 0x81: 8}[first]), "big")

    def string():
        first = source.read(1)[0]
        if first == 0xC3:
            size, _ = length(), length()
            return decompress_lzf(source.read(size))
        if first >= 0xC0:
            return b"%d" % int.from_bytes(source.read(1 << first - 0xC0), "little", signed=True)
        source.seek(-1, io.SEEK_CUR)
        return source.read(length())

    items = [payload[0], length()]
    while opcode := length():
        items.append((opcode, {2: length, 4: lambda: source.read(8), 5: string}[opcode]()))
    return items + [source.read()]


def sorted_members(text):
    return json.loads(text, parse_float=lambda digits: ("double", digits))


def matches(actual, expected, rule):
    if rule is None or actual[0] != expected[0]:
        return actual == expected
    if rule == "error":
        return b"unknown command" not in actual[1]
    if rule == "type":
        return shape(actual) == shape(expected)
    normalize = {"items": module_items, "unordered": sorted_members}[rule]
    return repr_sorted(normalize(actual[1])) == repr_sorted(normalize(expected[1]))


def repr_sorted(value):
    return json.dumps(value, sort_keys=True, default=repr)


class Replies(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = cls.enterClassContext(Server(builtin_modules=["json", "bloom"], enable_debug_command="yes"))

    def replay(self, name):
        failures = []
        for protocol in (2, 3):
            client = self.enterContext(self.server.connect())
            client.ask("HELLO", protocol)
            for case in cases(name):
                client.ask("FLUSHALL")
                for step in case["steps"]:
                    expected = from_recording(step["resp3" if protocol == 3 and "resp3" in step else "reply"])
                    actual = from_wire(parse_reply(client.request(*words_of(step))))
                    if not matches(actual, expected, step.get("match")):
                        failures.append(f"RESP{protocol} {case['case']:.80}: {step['send']!s:.300}\n"
                                        f"  expected {expected!s:.300}\n  received {actual!s:.300}")
                        break
        self.assertEqual(0, len(failures), "\n" + "\n".join(failures[:40]))

    def test_bloom(self):
        self.replay("bloom")

    def test_dumps(self):
        self.replay("dumps")

    def test_json_commands(self):
        self.replay("json-commands")

    def test_json_paths(self):
        self.replay("json-paths")

    def test_json_sequences(self):
        self.replay("json-sequences")

    def test_json_values(self):
        self.replay("json-values")

    def test_json_is_dumped_in_the_form_that_valkey_writes_and_redis_loads(self):
        recorded = [case for case in cases("dumps") if case["case"].startswith("JSON version 3")]
        for case in recorded[:3]:  # Valkey keeps the spelling of the fourth one's numbers.
            payload = words_of(case["steps"][0])[3]
            self.server.ask("RESTORE", "k", 0, payload, "REPLACE")
            self.assertEqual(module_items(payload), module_items(self.server.ask("DUMP", "k")))

    def test_command_table(self):
        # Redis declares too few keys for these, and no arity for BF.DEBUG.
        corrected = {"json.mget": {"last key": "-2"}, "bf.debug": {"arity": "2"}}
        rows = list(csv.DictReader((DATA / "commands.tsv").read_text().splitlines(), delimiter="\t"))
        self.assertEqual(36, len(rows))
        for row in rows:
            with self.subTest(row["command"]):
                row |= corrected.get(row["command"], {})
                _, arity, flags, first, last, step, categories, *_ = texts(self.server.ask("COMMAND", "INFO", row["command"]))[0]
                self.assertEqual([int(row[name]) for name in ("arity", "first key", "last key", "step")], [arity, first, last, step])
                self.assertEqual(row["flags"].split(), flags)
                self.assertEqual(row["ACL categories"].split(), categories)

    def test_other_types_are_refused(self):
        for case in cases("unsupported-dumps"):
            self.server.ask("FLUSHALL")
            with self.assertRaisesRegex(AssertionError, "ERR Bad data format"):
                self.server.ask(*words_of(case["steps"][0]))
            self.assertEqual(0, self.server.ask("DBSIZE"))
        self.assertIn('(module value "MBbloomCF") is not supported', self.server.log())
        for command in ("CF.ADD", "CMS.QUERY", "TOPK.ADD", "TDIGEST.ADD", "FT.SEARCH", "TS.ADD", "VADD"):
            with self.assertRaisesRegex(AssertionError, "unknown command .* that Skein does not have"):
                self.server.ask(command, "k", "a")


class Files(unittest.TestCase):
    def server_on(self, name, **options):
        server = Server(**options)
        self.addCleanup(server.stop)
        shutil.copyfile(DATA / name, server.folder / "dump.rdb")
        return server

    def check_document(self, server):
        self.assertEqual(b"ReJSON-RL", server.ask("TYPE", "json"))
        server.ask("CONFIG", "SET", "builtin-modules", "json bloom")
        self.assertEqual(b'{"name":"ant","n":[1,2,3],"f":[0.5,0.1]}', server.ask("JSON.GET", "json"))
        self.assertEqual(9999999999, server.ask("EXPIRETIME", "json"))

    def test_file_of_valkey(self):
        self.check_document(self.server_on("valkey-9.1.rdb").start())

    def test_file_of_redis_without_its_unsupported_keys(self):
        server = self.server_on("redis-8.8.rdb", rdb_skip_unsupported="yes").start()
        self.check_document(server)
        self.assertEqual([1, 1, 0], texts(server.ask("BF.MEXISTS", "bf", "a", "b", "c")))
        self.assertEqual(2, server.ask("DBSIZE"))

    def test_unsupported_keys_prevent_startup(self):
        server = self.server_on("redis-8.8.rdb").launch()
        self.assertEqual(1, server.wait())
        for name in ("MBbloomCF", "CMSk-TYPE", "TopK-TYPE", "TDIS-TYPE"):
            self.assertIn(name, server.log())
        self.assertNotRegex(server.log(), "ReJSON-RL|MBbloom--")


if __name__ == "__main__":
    unittest.main()
