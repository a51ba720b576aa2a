#!/usr/bin/python3
"""The history checker of the fault runner, on histories whose verdict is known."""

import pathlib
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "integration"))

from fault_runner.history import History, Violations  # noqa: E402


class Checker(unittest.TestCase):
    def setUp(self) -> None:
        self.history = History("key")
        self.first, self.unknown, self.last = self.history.new_tokens(3)
        self.history.record_acknowledged([self.first, self.last], "pipeline")

    def expect(self, violations: Violations, *tokens: bytes) -> None:
        found = self.history.check(b"".join(tokens))
        self.assertEqual(violations, found)
        self.assertEqual(violations != Violations(), bool(found))

    def test_unacknowledged_write_may_be_missing_or_arrive_late(self) -> None:
        self.expect(Violations(), self.first, self.last)
        self.expect(Violations(), self.first, self.last, self.unknown)

    def test_later_write_does_not_hide_a_loss(self) -> None:
        self.expect(Violations(lost=[self.first]), self.unknown, self.last)

    def test_missing_key_loses_every_acknowledged_write(self) -> None:
        self.expect(Violations(lost=[self.first, self.last]))

    def test_stale_read_is_allowed(self) -> None:
        self.history.record_read(self.first)
        self.expect(Violations(), self.first, self.last)

    def test_unacknowledged_write_must_survive_once_it_was_read(self) -> None:
        self.history.record_read(self.first + self.unknown)
        self.expect(Violations(undone_reads=1), self.first, self.last)

    def test_later_check_reports_only_new_violations(self) -> None:
        self.expect(Violations(lost=[self.last]), self.first)
        self.expect(Violations(), self.first)
        self.expect(Violations(lost=[self.first], undone_reads=1))

    def test_duplicate_and_unsent_writes_are_corrupt(self) -> None:
        self.expect(Violations(corrupt=[self.last, b"other\n"]), self.first, self.last, self.last, b"other\n")

    def test_transaction_is_applied_completely_or_not_at_all(self) -> None:
        complete, partial, _ = (self.history.new_tokens(2, atomic=True) for _ in range(3))
        self.expect(Violations(corrupt=[partial[0]]), self.first, self.last, *complete, partial[0])


if __name__ == "__main__":
    unittest.main()
