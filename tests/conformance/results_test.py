"""Tests results.py with made-up logs, and checks that the lists are consistent. Needs neither a server nor Redis's suite."""

import contextlib
import io
import tempfile
import unittest
from collections.abc import Collection
from pathlib import Path

import results
from results import Entry

TWO_TESTS = "Cleanup: OK\n[\x1b[0;32mok\x1b[0m]: first (1 ms)\n[ok]: second (2 ms)\n"
FAILURE = "[err]: third in tests/unit/a.tcl\nExpected 'ERR' to equal OK\n"
END = "[1/1 done]: unit/a (1 seconds)\nCleanup: OK\n"
TWO_CLUSTER_TESTS = "10:00:00> first: OK\n10:00:01> second: \x1b[0;32mOK\x1b[0m\n"
CLUSTER_END = "GOOD! No errors.\n"
CLUSTER_FAILED_END = "WARNING 1 test(s) failed.\n"


def problems(text: str, status: int = 0, entry: Entry = Entry(2), allowed: Collection[str] = ()) -> list[str]:
    return results.find_problems(results.parse_log(text), status, entry, allowed)


class FileTest(unittest.TestCase):
    def test_complete_file_passes(self) -> None:
        self.assertEqual(problems(TWO_TESTS + END), [])
        self.assertEqual(problems(TWO_CLUSTER_TESTS + CLUSTER_END), [])

    def test_counts(self) -> None:
        log = results.parse_log(TWO_TESTS + FAILURE + "[skip]: fourth\n" + END + "*** " + FAILURE)
        self.assertEqual((log.passed, log.failed, log.excluded), (2, ["third"], 1))

    def test_output_before_the_result(self) -> None:
        for output in ("...", "WWW", "redis/3 ", "a line\nanother: line\n"):
            with self.subTest(output):
                self.assertEqual(results.parse_log(f"10:00:00> name: {output}OK\nOK\n").passed, 1)
                log = results.parse_log(f"10:00:00> name: {output}FAILED: wanted OK\n")
                self.assertEqual((log.passed, log.failed), (0, ["name"]))

    def test_failure_must_be_allowed_by_its_full_name(self) -> None:
        self.assertEqual(problems(TWO_TESTS + FAILURE + END, 1, allowed={"thi"}), ["test failed: third"])
        self.assertEqual(problems(TWO_TESTS + FAILURE + END, 1, allowed={"third"}), [])

    def test_failure_is_allowed_in_one_file_only(self) -> None:
        self.assertEqual(results.parse_test_names("# a: w\na: x: y\na-2: z\n", "a"), {"x: y"})

    def test_exception(self) -> None:
        for line in ("[exception]: no reply", "[err]: broken pipe"):
            self.assertEqual(problems(f"{TWO_TESTS}{line}\n{END}", 1), [f"exception: {line}"])

    def test_cluster_exception(self) -> None:
        for line in ("FAILED: caught an error", "10:00:02> third: FAILED: caught an error"):
            text = f"{TWO_CLUSTER_TESTS}{line}\n{CLUSTER_FAILED_END}"
            self.assertEqual(problems(text, 1, allowed={"third"}), [f"exception: {line}"])

    def test_crash_after_the_last_test(self) -> None:
        text = TWO_TESTS + END + "tmp/stdout:=== SKEIN BUG REPORT: crashed by signal: 11 ===\n"
        self.assertEqual(problems(text), ["a server crashed"])
        self.assertEqual(problems(text, entry=Entry(2, frozenset({"crashes"}))), [])

    def test_time_limit(self) -> None:
        self.assertEqual(problems(TWO_TESTS + END, 124), ["the time limit was reached"])
        self.assertEqual(problems(TWO_TESTS + "[TIMEOUT]: stuck\n", 1), ["the time limit was reached"])

    def test_truncated_log(self) -> None:
        self.assertEqual(problems(TWO_TESTS), ["the runner stopped before the end of the file"])

    def test_unexplained_exit_status(self) -> None:
        self.assertEqual(problems(TWO_CLUSTER_TESTS + CLUSTER_FAILED_END, 1), ["the runner exited with status 1"])
        self.assertEqual(problems(TWO_TESTS + FAILURE + END, 137, allowed={"third"}), ["the runner exited with status 137"])

    def test_no_test(self) -> None:
        self.assertEqual(problems("[skip]: first\n" + END), ["no test passed"])

    def test_minimum(self) -> None:
        self.assertEqual(problems(TWO_TESTS + END, entry=Entry(3)), ["fewer tests passed than the minimum of 3"])
        self.assertEqual(problems(TWO_TESTS + END, entry=Entry()), ["files.txt has no minimum for this file"])


class RunTest(unittest.TestCase):
    def test_selection(self) -> None:
        entries = results.parse_entries("# comment\na 1 short\nb 2 short no-tls  # reason\n\nc 3\n")
        self.assertEqual(results.select(entries, [], short=False, tls=False), ["a", "b", "c"])
        self.assertEqual(results.select(entries, [], short=True, tls=False), ["a", "b"])
        self.assertEqual(results.select(entries, ["c", "a"], short=True, tls=True), ["c", "a"])
        self.assertEqual(results.select(entries, ["b"], short=False, tls=True), ["b"])

    def test_malformed_list(self) -> None:
        for text in ("a 1 shrot", "a 1\na 2"):
            self.assertRaises(ValueError, results.parse_entries, text)

    def test_every_file_must_pass(self) -> None:
        summary = results.summarize("a 3 passed\nb 4 failed\n", ["a", "b", "c"], short=False)
        self.assertEqual(summary, (7, ["b failed", "c has no result"]))

    def test_total_of_a_short_run(self) -> None:
        self.assertEqual(results.summarize("a 2000 passed\n", ["a"], short=True)[1], [])
        self.assertEqual(results.summarize("a 1999 passed\n", ["a"], short=True)[1], ["fewer tests passed than the minimum of 2000"])

    def test_exit_status(self) -> None:
        for text, expected in ((TWO_TESTS * 50 + END, 0), (TWO_TESTS * 50, 1)):
            with tempfile.TemporaryDirectory() as directory, contextlib.redirect_stdout(io.StringIO()):
                log = Path(directory, "log")
                log.write_text(text)
                common = ["--record", f"{directory}/record", "unit/quit"]
                self.assertEqual(results.main(["check", *common, str(log), "--status=0", "--seconds=1"]), expected)
                self.assertEqual(results.main(["summary", *common]), expected)


class ListsTest(unittest.TestCase):
    entries = results.parse_entries((results.LISTS / "files.txt").read_text())

    def test_every_file_has_a_minimum(self) -> None:
        self.assertEqual([name for name, entry in self.entries.items() if entry.minimum == 0], [])

    def test_short_files_have_enough_tests(self) -> None:
        files = results.select(self.entries, [], short=True, tls=True)
        self.assertGreaterEqual(sum(self.entries[name].minimum for name in files), results.SHORT_RUN_MINIMUM)

    def test_exemptions_name_listed_files(self) -> None:
        for name in ("exclusions.txt", "failing.txt"):
            lines = (results.LISTS / name).read_text().splitlines()
            files = {line.partition(": ")[0] for line in lines if line and not line.startswith("#")}
            self.assertEqual(files - self.entries.keys(), set())


if __name__ == "__main__":
    unittest.main()
