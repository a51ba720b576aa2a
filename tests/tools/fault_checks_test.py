#!/usr/bin/python3
"""The fault runner's checks that a correct server rarely exercises, on evidence whose verdict is known."""

import math
import pathlib
import sys
import unittest
from unittest.mock import MagicMock

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "integration"))

from fault_runner.checks import check_exits, check_last_copies, check_outages_reported  # noqa: E402
from fault_runner.dataset import Loss  # noqa: E402
from fault_runner.nodes import Finding, Node  # noqa: E402
from fault_runner.verdicts import REPLACED, RESYNCED, Cause, Downtime, Observation, Persistence, Write, explain_loss, longest_outage  # noqa: E402


class Checks(unittest.TestCase):
    def test_a_write_that_only_an_absent_node_had_must_be_in_a_kept_copy(self):
        downtimes = [Downtime(0, Cause.CRASH, 100, 105, keeps_until=80), Downtime(1, Cause.CRASH, 100, keeps_until=95)]
        trial, copy = MagicMock(), MagicMock()
        trial.observer.losses = [(Observation(False, Persistence.SNAPSHOTS, 0, 1, downtimes, []), Loss("key", Write(0, 90, 90), b"w7\n"))]
        trial.topology.data_nodes = [MagicMock(kept_copies=lambda: [copy])]
        for contents, violations in (b"REDIS w6\nw7\n", 0), (b"REDIS w6\nw77\n", 1):
            copy.read_bytes.return_value = contents
            self.assertEqual(len(list(check_last_copies(trial))), violations)

    def test_replicas_may_resync_from_a_stale_primary_only_if_most_sentinels_had_stopped(self):
        for stopped, keeps_until, writer, reason in (True, 80, 0, RESYNCED), (False, 80, 0, None), (True, 95, 0, None), (True, 80, 1, None):
            seen = Observation(False, Persistence.SNAPSHOTS, 0, 1, [Downtime(0, Cause.CRASH, 100, 105, keeps_until)], [Write(writer, 110, 110)],
                               uses_sentinel=True, most_sentinels_stopped=stopped)
            self.assertEqual(explain_loss(seen, Write(0, 90, 90)), reason)

    def test_replicas_may_resync_from_a_shortened_aof_only_if_the_primary_soon_accepted_as_much(self):
        lost = [Write(0, 98.5, 98.5), Write(0, 98.6, 98.6)]
        for keeps_until, times, reason in (98, (106, 107), RESYNCED), (98, (106, 109), None), (80, (106, 107), None):
            seen = Observation(False, Persistence.EVERYSEC, 0, 1, [Downtime(0, Cause.POWER_CUT, 100, 105, keeps_until)],
                               [Write(0, each, each) for each in times], lost=lost, uses_sentinel=True)
            self.assertEqual(explain_loss(seen, lost[0]), reason)

    def test_a_primary_that_was_shut_down_may_lose_later_writes_only_if_it_returned_with_less_data(self):
        for keeps_until, reason in (80, REPLACED), (math.inf, None):
            seen = Observation(False, Persistence.CACHE, 0, 1, [Downtime(0, Cause.SHUTDOWN, 100, 101, keeps_until), Downtime(1, Cause.SHUTDOWN, 100, 101)],
                               [Write(0, 105, 105), Write(1, 110, 110)], uses_sentinel=True)
            self.assertEqual(explain_loss(seen, seen.writes[0]), reason)

    def test_a_shard_may_give_up_a_member_only_after_a_second_fault(self):
        for alone_since, violations in (95, 0), (math.inf, 1):
            seen = Observation(True, Persistence.EVERYSEC, 0, 1, [Downtime(0, Cause.CRASH, 100, alone_since=alone_since)], [], automatic=True, used_exit=True)
            trial = MagicMock()
            trial.observer.stages = [MagicMock(shards=[seen])]
            self.assertEqual(len(list(check_exits(trial))), violations)

    def test_a_node_is_alone_only_while_it_is_a_primary_without_replicas_in_sync(self):
        line = "Synchronous replication: the primary is 10.0.0.1:{} (1a2b3c4d), and the replicas in sync are: {}"
        records = [(10, line.format(7000, "10.0.0.2:7003 (5e6f7a8b)")), (20, line.format(7000, "none")), (30, line.format(7003, "none"))]
        node = MagicMock(port=7000, decisions=lambda _: records)
        self.assertEqual([Node.alone_since(node, moment) for moment in (5, 15, 25, 35)], [math.inf, math.inf, 20, math.inf])

    def test_an_outage_counts_even_if_it_has_not_ended(self):
        self.assertEqual([longest_outage(times, 10, 20) for times in ([1, 11, 12], [17, 19], [])], [8, 7, 10])

    def test_every_node_must_report_an_outage_as_critical(self):
        trial = MagicMock()
        for severity, violations in ("critical", 0), ("warning", 1):
            trial.observer.outage_reports = [(0, {MagicMock(): [Finding("kShardDown", each, "", "")] for each in ("critical", severity)})]
            self.assertEqual(len(list(check_outages_reported(trial))), violations)


if __name__ == "__main__":
    unittest.main()
