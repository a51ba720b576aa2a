"""Prints the results of a run, and compares downtime with the reference."""

import collections
from collections.abc import Mapping, Sequence

from .faults import ONE_HOST_STAYS_DOWN, ONE_NODE_RETURNS, SINGLE_FAULTS
from .plans import Plan
from .verdicts import SECOND_FAULT, Persistence, Reason, allowed_uses, check_schedule
from .worker import Result

COLUMNS = ("steps", "seconds", "failovers", "outages", "ms down", "over the limit", "acknowledged alone", "acknowledged", "reads", "transactions",
           "second faults", "exits", "steps with a loss", "lost", "reads undone")


def print_table(title: str, columns: Sequence[str], rows: Mapping[str, Mapping[str, float]]) -> None:
    total = {column: sum(row[column] for row in rows.values()) for column in columns}
    print(f"\n| {title:30} | {' | '.join(f'{column:>6}' for column in columns)} |\n|{'---|' * (len(columns) + 1)}")
    for name, row in [*sorted(rows.items()), ("total", total)]:
        print(f"| {name:30} |", *(f"{round(row[column]):{max(6, len(column))},} |" for column in columns))


def comparison_row(kind: str, persistence: Persistence) -> str:
    failure = "One host stays down" if kind in ONE_HOST_STAYS_DOWN else "One node returns" if kind in ONE_NODE_RETURNS else "Several failures"
    return f"{failure}, {'AOF' if persistence in (Persistence.ALWAYS, Persistence.EVERYSEC) else 'no AOF'}"


class Report:
    def __init__(self, plan: Plan, command: str) -> None:
        self.has_failed = False
        self._plan = plan
        self._command = command
        self._results: list[Result] = []
        self._comparison: dict[str, dict[str, float]] = collections.defaultdict(lambda: collections.defaultdict(float))
        self._uses: collections.Counter[tuple[str, Reason]] = collections.Counter()

    def add(self, results: Sequence[Result]) -> bool:
        """Takes the results of one schedule, with the reference's first. Returns whether all have passed."""
        self._results += results
        passed = True
        for result in results:
            schedule, failures = result.schedule, list(result.failures)
            if self._plan.reference:
                failures += [(len(schedule.steps), text) for text in self._compare(result, results)]
            print(f"{schedule.deployment}/{schedule.persistence}: {len(result.counts)} steps", *result.notes, sep="\n", flush=True)
            for step, text in failures:
                passed, self.has_failed = False, True
                print(f"  FAILED: {text}\n    Logs: {result.folder}\n"
                      f"    Replay: {self._command} --replay {schedule._replace(steps=schedule.steps[:step + 1])}", flush=True)
        return passed

    def _compare(self, result: Result, results: Sequence[Result]) -> list[str]:
        name, persistence, steps = result.schedule
        for stage in result.stages[:min(len(each.stages) for each in results)]:
            row = self._comparison[comparison_row(steps[stage.event][0], persistence)]
            row[f"Seconds down: {name}"] += sum(seen.seconds_down for seen in stage.shards)
            row[f"Writes lost: {name}"] += sum(len(seen.lost) for seen in stage.shards)
        if result is results[0]:
            return []
        verdict = check_schedule(result.stages, results[0].stages)
        self._uses.update((name, reason) for _, reason in verdict.reasons)
        return verdict.failures

    def finish(self) -> None:
        by_kind: dict[str, collections.Counter[str]] = collections.defaultdict(collections.Counter)
        by_deployment: dict[str, collections.Counter[str]] = collections.defaultdict(collections.Counter)
        for result in self._results:
            for (kind, _), counts in zip(result.schedule.steps, result.counts):
                by_kind[kind] += counts
                by_deployment[result.schedule.deployment] += counts
        print_table("Step", COLUMNS, by_kind)
        print_table("Deployment", COLUMNS, by_deployment)
        if self._plan.reference:
            print_table("Failure", [f"{measure}: {name}" for measure in ("Seconds down", "Writes lost") for name in by_deployment], self._comparison)
            print("\nThese steps needed a documented reason:")
        else:
            # A busy machine can remove a replica from the in-sync set just before a fault. A server that often does so is faulty.
            for result in self._results:
                self._uses.update((result.schedule.deployment, SECOND_FAULT) for (kind, _), counts in zip(result.schedule.steps, result.counts)
                                  if kind in SINGLE_FAULTS and counts["second faults"])
        for (name, reason), uses in sorted(self._uses.items()):
            limit = allowed_uses(reason, by_deployment[name]["steps"])
            self.has_failed |= uses > limit
            print(f"  {'FAILED: ' * (uses > limit)}{name}: {reason.name}: {uses} (at most {limit})")
