#!/usr/bin/python3
"""The fault runner's rules for outages and losses, on observations whose verdict is known."""

import dataclasses
import pathlib
import sys
import unittest
from math import inf

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests" / "integration"))

from fault_runner import verdicts  # noqa: E402
from fault_runner.verdicts import Cause, Downtime, Observation, Persistence, Stage, Write  # noqa: E402

PRIMARY, REPLICA = 0, 3
HEALTHY = Observation(True, Persistence.EVERYSEC, PRIMARY, REPLICA, [], [], owner=PRIMARY)
FAILS = "fails"


def absent(node, keeps_until=inf):
    return Downtime(node, Cause.POWER_CUT, 100, keeps_until=keeps_until)


def restarted(node, keeps_until=inf, at=100, cause=Cause.CRASH):
    return Downtime(node, cause, at, at + 5, keeps_until)


def write(at, node=PRIMARY):
    return Write(node, at - 0.01, at)


def judge(downtimes, redis=HEALTHY, **fields):
    """Returns FAILS, the reason that was needed, or None."""
    seen = dataclasses.replace(HEALTHY, downtimes=list(downtimes), **fields)
    verdict = verdicts.check_schedule([Stage(0, "stage", [seen])], [Stage(0, "stage", [redis])])
    return FAILS if verdict.failures else next((reason for _, reason in verdict.reasons), None)


class Outages(unittest.TestCase):
    def expect(self, expected, *downtimes, **fields):
        self.assertEqual(judge(downtimes, **{"serves": False, "seconds_down": 40} | fields), expected)

    def test_only_long_gaps_count_as_down(self):
        self.assertEqual(verdicts.seconds_down([1, 10.25, 10.5, 14, 14.25, 30], 10, 20), 3.5 + 5.75)
        self.assertEqual(verdicts.seconds_down([], 10, 20, ignored=[(1, 2), (9, 12)]), 8)

    def test_skein_is_compared_with_redis(self):
        self.expect(FAILS, absent(PRIMARY))
        self.expect(None, absent(PRIMARY), redis=dataclasses.replace(HEALTHY, serves=False))
        slow = dataclasses.replace(HEALTHY, seconds_down=8)
        self.expect(None, absent(PRIMARY), serves=True, seconds_down=17, redis=slow)
        self.expect(FAILS, absent(PRIMARY), serves=True, seconds_down=19, redis=slow)

    def test_no_quorum_needs_two_absent_primaries_that_could_not_fail_back(self):
        self.expect(verdicts.NO_QUORUM, absent_primaries=2)
        self.expect(FAILS, absent_primaries=1)
        self.expect(FAILS, absent_primaries=2, failback_was_due=True)

    def test_a_replica_is_outdated_only_if_it_missed_a_write(self):
        partitioned = Downtime(REPLICA, Cause.UNREACHABLE, 90, 95)
        self.expect(verdicts.OUTDATED_REPLICA, partitioned, absent(PRIMARY), writes=[write(93)], members=[PRIMARY])
        self.expect(FAILS, partitioned, absent(PRIMARY), writes=[write(93)], members=[PRIMARY, REPLICA])
        self.expect(FAILS, partitioned, absent(PRIMARY), writes=[write(89), write(96)], members=[PRIMARY])
        self.expect(FAILS, partitioned, absent(PRIMARY), writes=[write(93)], synchronous=False)
        self.expect(FAILS, Downtime(PRIMARY, Cause.UNREACHABLE, 90, 95), absent(PRIMARY), writes=[write(93)], members=[PRIMARY])

    def test_a_stopped_primary_is_outdated_only_after_a_handover(self):
        faults = restarted(PRIMARY, cause=Cause.SHUTDOWN), absent(REPLICA)
        self.expect(verdicts.OUTDATED_REPLICA, *faults, owner=REPLICA, synchronous=False)
        self.expect(verdicts.OUTDATED_REPLICA, *faults, members=[REPLICA])
        self.expect(FAILS, *faults, owner=REPLICA, members=[REPLICA, PRIMARY])
        self.expect(FAILS, *faults)
        self.expect(FAILS, restarted(PRIMARY), absent(REPLICA), members=[REPLICA])
        self.expect(FAILS, absent(REPLICA), restarted(PRIMARY, at=110, cause=Cause.SHUTDOWN), members=[REPLICA])

    def test_files_are_unproven_only_if_they_may_lack_writes_of_an_absent_member(self):
        self.expect(verdicts.UNPROVEN_FILES, restarted(PRIMARY, 98), absent(REPLICA))
        self.expect(FAILS, restarted(PRIMARY), absent(REPLICA))
        self.expect(FAILS, restarted(PRIMARY, 98), restarted(REPLICA, 98))
        self.expect(FAILS, restarted(PRIMARY, 98), absent(REPLICA), synchronous=False)
        self.expect(FAILS, absent(REPLICA), restarted(PRIMARY, 108, at=110), writes=[write(105)])

    def test_a_load_counts_only_if_it_may_have_newer_data(self):
        older, newer = restarted(REPLICA, 80), restarted(REPLICA, 95)
        self.expect(verdicts.LOADING, restarted(PRIMARY, 90), older, loading=[REPLICA])
        self.expect(FAILS, older, loading=[REPLICA])
        self.expect(verdicts.LOADING, restarted(PRIMARY, 90), newer, loading=[REPLICA], persistence=Persistence.SNAPSHOTS)
        self.expect(FAILS, restarted(PRIMARY, 90), older, loading=[REPLICA], persistence=Persistence.SNAPSHOTS)

    def test_a_running_replica_waits_only_for_the_aof_of_an_asynchronous_primary(self):
        self.expect(verdicts.LOADING, restarted(PRIMARY, 90), loading=[PRIMARY], synchronous=False)
        self.expect(FAILS, restarted(PRIMARY, 90), loading=[PRIMARY])
        self.expect(FAILS, restarted(PRIMARY, cause=Cause.SHUTDOWN), loading=[PRIMARY], synchronous=False)
        self.expect(FAILS, restarted(PRIMARY, 90), loading=[PRIMARY], synchronous=False, writes=[write(103, REPLICA)])
        self.expect(FAILS, restarted(PRIMARY, 90), loading=[PRIMARY], synchronous=False, serves=True)
        self.expect(FAILS, restarted(PRIMARY, 90), loading=[PRIMARY], synchronous=False, persistence=Persistence.SNAPSHOTS)

    def test_the_wait_of_an_empty_primary_is_limited(self):
        faults = restarted(PRIMARY, -inf), absent(REPLICA)
        self.expect(verdicts.NO_DATA, *faults, synchronous=False, serves=True, seconds_down=21)
        self.expect(FAILS, *faults, synchronous=False, serves=True, seconds_down=35)
        self.expect(FAILS, *faults, synchronous=False)
        self.expect(FAILS, restarted(PRIMARY, 90), absent(REPLICA), synchronous=False, serves=True, seconds_down=21)

    def test_a_synchronous_recovery_may_repeat_its_wait_once(self):
        faults = restarted(PRIMARY, cause=Cause.SHUTDOWN), absent(REPLICA)
        self.expect(verdicts.REPEATED_WAIT, *faults, serves=True, seconds_down=11)
        self.expect(FAILS, *faults, serves=True, seconds_down=15)
        self.expect(FAILS, *faults, serves=True, seconds_down=11, synchronous=False)
        self.expect(FAILS, absent(REPLICA), serves=True, seconds_down=11)

    def test_a_member_that_shuts_down_may_still_have_the_last_writes(self):
        faults = restarted(PRIMARY, 98), Downtime(REPLICA, Cause.SHUTDOWN, 99)
        self.expect(verdicts.UNPROVEN_FILES, *faults, writes=[write(99.05)], members=[PRIMARY, REPLICA])
        self.expect(FAILS, *faults, writes=[write(99.05)], members=[PRIMARY])

    def test_the_last_copy_pauses_writes_only_at_a_shutdown_with_snapshots(self):
        faults = absent(REPLICA), restarted(PRIMARY, at=110, cause=Cause.SHUTDOWN)
        fields = {"serves": True, "persistence": Persistence.SNAPSHOTS, "writes": [write(105)]}
        self.expect(verdicts.LAST_COPY, *faults, seconds_down=13, **fields)
        self.expect(FAILS, *faults, seconds_down=23, **fields)
        self.expect(FAILS, *faults, seconds_down=13, **fields | {"persistence": Persistence.EVERYSEC})
        self.expect(FAILS, *faults, seconds_down=13, **fields | {"writes": []})
        self.expect(FAILS, absent(REPLICA), restarted(PRIMARY, 90, at=110), seconds_down=13, **fields)

    def test_the_guide_lists_exactly_these_reasons(self):
        table = (ROOT / "docs" / "guide" / "guarantees.md").read_text().split("\n| Reason |")[1].split("\n\n")[0]
        self.assertEqual([row.split("|")[1].strip() for row in table.splitlines()[2:]],
                         [reason.name for reason in verdicts.OUTAGE_REASONS])


class Losses(unittest.TestCase):
    def expect(self, synchronous, asynchronous, at, *downtimes, **fields):
        self.assertEqual([judge(downtimes, lost=[write(at)], synchronous=mode, **fields) for mode in (True, False)],
                         [synchronous, asynchronous])

    def test_nothing_is_lost_without_a_fault_of_the_primary(self):
        self.expect(FAILS, FAILS, 99.9)
        self.expect(FAILS, FAILS, 99.9, absent(REPLICA, -inf))

    def test_a_failover_loses_only_the_latest_asynchronous_writes(self):
        self.expect(FAILS, verdicts.NOT_REPLICATED, 99.9, absent(PRIMARY))
        self.expect(FAILS, FAILS, 90, absent(PRIMARY))
        self.expect(FAILS, FAILS, 90, restarted(PRIMARY, -inf))

    def test_a_handover_loses_nothing(self):
        self.expect(FAILS, FAILS, 100.1, restarted(PRIMARY, -inf, cause=Cause.SHUTDOWN))

    def test_the_newer_file_must_win(self):
        faults = restarted(PRIMARY, 80), restarted(REPLICA, 90)
        self.expect(FAILS, FAILS, 85, *faults)
        self.expect(verdicts.NO_COPY, verdicts.NO_COPY, 95, *faults)

    def test_a_restart_does_not_explain_the_loss_of_a_later_write(self):
        self.expect(FAILS, FAILS, 110, restarted(PRIMARY, -inf), restarted(REPLICA, -inf))

    def test_a_synchronous_shard_gives_up_only_a_node_that_has_left_the_set(self):
        faults = absent(REPLICA), restarted(PRIMARY, 80, at=110)
        self.expect(FAILS, verdicts.COPY_ABSENT, 90, *faults, writes=[write(120)])
        self.expect(verdicts.COPY_ABSENT, verdicts.COPY_ABSENT, 90, *faults, writes=[write(105)])

    def test_a_third_copy_must_win(self):
        faults = restarted(PRIMARY, -inf), restarted(REPLICA, -inf)
        self.expect(FAILS, FAILS, 90, *faults, more_replicas=[6])
        self.expect(verdicts.NO_COPY, verdicts.NO_COPY, 90, *faults, restarted(6, 80), more_replicas=[6])

    def test_a_write_that_was_seen_on_the_replica_is_not_a_tail(self):
        self.expect(FAILS, FAILS, 99.5, absent(PRIMARY), replicated_until=99.6)

    def test_a_late_node_is_given_up_only_after_a_write_without_it(self):
        faults = restarted(PRIMARY, 80), Downtime(REPLICA, Cause.CRASH, 100, 120, 95)
        self.expect(FAILS, verdicts.COPY_ABSENT, 90, *faults, writes=[write(110)])
        self.expect(FAILS, FAILS, 90, *faults, writes=[write(125)])

    def test_only_sentinel_lets_a_replaced_primary_accept_writes(self):
        fields = {"lost": [write(110)], "writes": [write(120, REPLICA)], "synchronous": False}
        self.assertEqual(judge([restarted(PRIMARY)], uses_sentinel=True, **fields), verdicts.REPLACED)
        self.assertEqual(judge([restarted(PRIMARY)], **fields), FAILS)

    def test_a_deleted_key_returns_to_a_cache_only_from_the_file_of_its_primary(self):
        for holder, expected in (PRIMARY, verdicts.NO_COPY), (REPLICA, FAILS):
            faults = [dataclasses.replace(restarted(node, -inf), has_dump=node == holder) for node in (PRIMARY, REPLICA)]
            self.assertEqual(judge(faults, lost=[write(90)._replace(is_deletion=True)], synchronous=False, persistence=Persistence.CACHE), expected)

    def test_a_last_copy_without_a_loss_needs_a_documented_cause(self):
        def may_discard(*downtimes, **fields):
            return verdicts.may_discard_data(dataclasses.replace(HEALTHY, downtimes=list(downtimes), **fields))

        self.assertFalse(may_discard(restarted(PRIMARY), restarted(REPLICA)))
        self.assertFalse(may_discard(restarted(PRIMARY, 80)))
        self.assertTrue(may_discard(restarted(PRIMARY, 80), synchronous=False, uses_sentinel=True))
        self.assertFalse(may_discard(restarted(PRIMARY), restarted(REPLICA), synchronous=False, uses_sentinel=True))

    def test_what_one_server_keeps(self):
        for cause, expected in (Cause.POWER_CUT, [inf, 98, 50, -inf, -inf]), (Cause.SHUTDOWN, [inf, inf, inf, -inf, -inf]):
            self.assertEqual([verdicts.durable_until(each, cause, 100, 50) for each in Persistence], expected)


class DefaultSettings(unittest.TestCase):
    def test_one_fault_loses_nothing(self):
        self.assertEqual(judge([absent(PRIMARY, -inf)], automatic=True, lost=[write(99.9)]), FAILS)

    def test_a_second_fault_loses_only_the_writes_that_the_primary_acknowledged_alone(self):
        fault = dataclasses.replace(absent(PRIMARY), alone_since=95)
        self.assertEqual([judge([fault], automatic=True, used_exit=True, lost=[write(at)]) for at in (96, 94)], [verdicts.SECOND_FAULT, FAILS])
        self.assertEqual(judge([fault], automatic=True, lost=[write(96)]), FAILS)

    def test_a_restarted_primary_gives_up_an_absent_member_only_after_its_wait(self):
        faults = restarted(PRIMARY, 80), absent(REPLICA)
        for automatic, ended, expected in (True, 127, verdicts.COPY_ABSENT), (True, 120, FAILS), (False, 127, FAILS):
            self.assertEqual(judge(faults, automatic=automatic, used_exit=automatic, ended=ended, lost=[write(90)], writes=[write(ended - 1)]), expected)

    def test_the_wait_for_an_absent_member_must_end(self):
        faults = restarted(PRIMARY, 98), absent(REPLICA)
        self.assertEqual(judge(faults, automatic=True, ended=127, seconds_down=22), verdicts.UNPROVEN_FILES)
        self.assertEqual(judge(faults, automatic=True, ended=145, seconds_down=40, serves=False), FAILS)

    def test_an_outdated_replica_that_kept_running_must_take_over(self):
        faults = Downtime(REPLICA, Cause.UNREACHABLE, 90, 95), absent(PRIMARY)
        self.assertEqual(judge(faults, automatic=True, writes=[write(93)], members=[PRIMARY], serves=False, seconds_down=40), FAILS)


class Limits(unittest.TestCase):
    def test_a_limit_grows_with_the_run(self):
        self.assertEqual([verdicts.allowed_uses(verdicts.Reason("", 5), events) for events in (6, 120)], [3, 6])


if __name__ == "__main__":
    unittest.main()
