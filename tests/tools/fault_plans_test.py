#!/usr/bin/python3
"""The fault runner's schedules, and how it reads DOCTOR's advice."""

import itertools
import pathlib
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "integration"))

from fault_runner.cures import find_instructions  # noqa: E402
from fault_runner.plans import PLANS, draw_schedules, parse_schedule  # noqa: E402


class Schedules(unittest.TestCase):
    def test_the_seed_determines_the_schedules(self):
        first, again, other = (list(draw_schedules(PLANS["random"], seed)) for seed in (1, 1, 2))
        self.assertEqual(first, again)
        self.assertNotEqual(first, other)

    def test_each_plan_runs_all_its_kinds_and_can_be_replayed(self):
        for plan in PLANS.values():
            schedules = list(draw_schedules(plan, 1))
            kinds = [kind for each in schedules for kind, _ in each.steps]
            self.assertEqual(set(kinds), {*plan.opening, *plan.kinds})
            if not plan.minutes:
                self.assertEqual(len(kinds), plan.steps)
            self.assertEqual([parse_schedule(str(each).split()) for each in schedules], schedules)

    def test_a_soak_has_one_schedule_for_each_deployment_and_begins_with_the_upgrade(self):
        plan = PLANS["soak"]
        self.assertCountEqual([(each.deployment, each.steps[0][0]) for each in draw_schedules(plan, 1)],
                              [(name, "upgrade-all") for name in plan.deployments])

    def test_the_comparison_has_every_failure_twice_with_every_persistence(self):
        plan = PLANS["availability"]
        self.assertCountEqual([(kind, each.persistence) for each in draw_schedules(plan, 1) for kind, _ in each.steps],
                              2 * list(itertools.product(plan.kinds, plan.persistence)))

    def test_an_impossible_schedule_is_refused(self):
        for text in ("ring/always kill:1", "group kill:1", "group/always flood:1", "group/always migrate:1", "group/always kill:x"):
            with self.assertRaises(ValueError):
                parse_schedule(text.split())


class Advice(unittest.TestCase):
    def test_a_conditional_command_is_followed_only_if_its_condition_holds(self):
        fix = "redis-cli --cluster fix 10.0.0.1:7000"
        cure = f"start them if they are stopped. Only if it is alone: {fix}, which moves keys"
        self.assertEqual(find_instructions(cure, ()), ["start them"])
        self.assertEqual(find_instructions(cure, ["it is alone"]), ["start them", fix])

    def test_a_command_with_placeholders_is_skipped(self):
        self.assertEqual(find_instructions("CLUSTER MEET <ip> <port>. Then CLUSTER MEET 10.0.0.1 7000", ()), ["CLUSTER MEET 10.0.0.1 7000"])


if __name__ == "__main__":
    unittest.main()
