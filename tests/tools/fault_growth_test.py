#!/usr/bin/python3
"""The soak's growth checks, on samples with planted leaks."""

import pathlib
import sys
import unittest
from collections.abc import Callable

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "integration"))

from fault_runner.growth import FILE_MEASURES, LIMITS, MB, PROCESS_MEASURES, Sample, find_trends, measure_nodes_conf  # noqa: E402

STEADY = {"used memory": 100 * MB, "resident memory": 120 * MB, "descriptors": 30, "snapshot bytes": 30 * MB, "other disk bytes": 8192,
          "nodes.conf bytes": 1500, "AOF percent of rewrite size": 60, "tail copies": 1,
          "replication IDs in nodes.conf": 32, "recovery points in nodes.conf": 2}
ID = "5ce1" * 10 + ","
Change = Callable[[int], int]


def violations(name: str, added: Change, node: str = "old", old_pid: Change = lambda minute: 1, minutes: int = 90) -> list[str]:
    """Samples two nodes once a minute, of which "young" restarts every five minutes. `added` changes one measure of one node."""
    samples = [Sample(60 * minute, each, pid, STEADY | {name: STEADY[name] + added(minute) * (each == node)})
               for minute in range(minutes) for each, pid in (("old", old_pid(minute)), ("young", 100 + minute // 5))]
    return [trend.text for trend in find_trends(samples) if trend.is_violation]


class Growth(unittest.TestCase):
    def assert_only(self, name: str, found: list[str]) -> None:
        self.assertEqual([text[:len(name)] for text in found], [name])

    def test_a_slow_leak_of_a_process_is_found(self) -> None:
        per_minute = {"used memory": 40_000, "resident memory": 400_000, "descriptors": 0.04}
        for name in PROCESS_MEASURES:
            self.assert_only(name, violations(name, lambda minute: int(per_minute[name] * minute)))

    def test_growing_files_are_found_across_restarts(self) -> None:
        per_minute = {"snapshot bytes": 40_000, "other disk bytes": 1200, "nodes.conf bytes": 4}
        for name in FILE_MEASURES:
            self.assert_only(name, violations(name, lambda minute: per_minute[name] * minute, node="young"))

    def test_peaks_and_an_early_rise_are_not_growth(self) -> None:
        for name in PROCESS_MEASURES | FILE_MEASURES:
            self.assertEqual(violations(name, lambda minute: STEADY[name] * (minute % 7 == 5)), [])
            self.assertEqual(violations(name, lambda minute: STEADY[name] * (minute > 10)), [])

    def test_the_aof_may_grow_until_its_rewrite(self) -> None:
        name = "AOF percent of rewrite size"
        self.assertEqual(violations(name, lambda minute: minute % 45), [])
        self.assert_only(name, violations(name, lambda minute: minute))

    def test_one_sample_above_a_limit_is_found(self) -> None:
        for name, limit in LIMITS.items():
            self.assert_only(name, violations(name, lambda minute: (limit + 1 - STEADY[name]) * (minute == 40), node="young"))

    def test_only_the_histories_are_left_out_of_nodes_conf(self) -> None:
        def measure(members: int, ids: int, points: int) -> list[int]:
            found = measure_nodes_conf(f"vars currentEpoch 7{' recoveries ' * bool(points)}{(ID + '5,0e+proven,') * points} syncRecords "
                                       f"v2,1,3,{ID * members}1,3fff,0,{(ID + '7e974a7dd8c1d905,') * 2}{ids:x},{ID * ids}1,{ID} groupName a\n")
            return [found[name] for name in ("nodes.conf bytes", "replication IDs in nodes.conf", "recovery points in nodes.conf")]

        size = measure(3, 0, 0)[0]
        self.assertEqual(measure(3, 16, 8), [size, 17, 8])
        self.assertEqual(measure(4, 2, 1), [size + len(ID), 3, 1])

    def test_restarts_cannot_hide_a_leak(self) -> None:
        self.assert_only("no process", violations("used memory", lambda minute: minute % 30 * MB, old_pid=lambda minute: minute // 30))

    def test_a_run_with_few_samples_fails(self) -> None:
        for minutes in (0, 1, 8):
            self.assert_only("no process", violations("used memory", lambda minute: 0, minutes=minutes))


if __name__ == "__main__":
    unittest.main()
