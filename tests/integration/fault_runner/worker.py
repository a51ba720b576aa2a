"""Runs one schedule on one deployment, in a process and in namespaces of its own."""

import collections
import dataclasses
import math
import pathlib
import subprocess
import time
import traceback

from .checks import CHECKS
from .deployments import DEPLOYMENTS, Shape
from .growth import find_trends
from .isolation import call_isolated
from .job_queues import JobQueues
from .plans import STEPS, Plan, Schedule
from .shapes import TOPOLOGIES
from .soak import Soak
from .topology import Topology, Violation, log
from .trial import Trial
from .verdicts import Stage

STEP_SECONDS = 600  # This limit only ends a run that hangs.


@dataclasses.dataclass
class Result:
    schedule: Schedule
    folder: pathlib.Path
    counts: list[collections.Counter[str]] = dataclasses.field(default_factory=list)  # For each step that has ended.
    stages: list[Stage] = dataclasses.field(default_factory=list)
    notes: list[str] = dataclasses.field(default_factory=list)
    failures: list[tuple[int, str]] = dataclasses.field(default_factory=list)  # Each with the number of its step.


def fail(topology: Topology, result: Result, text: str) -> None:
    log(f"FAILED: {text}")
    result.failures.append((len(result.counts), text))
    topology.save_state(f"failure-{len(result.failures)}")


def finish_soak(plan: Plan, soak: Soak, topology: Topology, result: Result) -> None:
    for change in soak.verify():
        fail(topology, result, f"bulk data: {change}")
    trends = list(find_trends(soak.samples)) if plan.minutes else []
    result.notes += [f"  {text}" for text in (soak.summary(), *(trend.text for trend in trends))]
    if grown := [trend.text for trend in trends if trend.is_violation]:
        fail(topology, result, f"growth: {'; '.join(grown)}")


def run_steps(plan: Plan, trial: Trial, result: Result) -> None:
    topology = trial.topology
    topology.create()
    topology.wait_healthy()
    queues = JobQueues(topology, plan.rate) if plan.runs_job_queues else None
    if trial.soak:
        trial.soak.begin()
    deadline = time.monotonic() + (60 * plan.minutes or math.inf)
    for number, (kind, seed) in enumerate(result.schedule.steps):
        if (started := time.monotonic()) > deadline:
            break
        if plan.reference:
            topology.spread_primaries()  # The step must hit the same roles in every deployment.
        trial.run_step(number, kind, STEPS[kind], seed)
        for name, check in CHECKS.items():
            if (violations := list(check(trial))) and not topology.deployment.is_reference:
                fail(topology, result, f"{name}: {'; '.join(violations[:3])}")
        if result.failures and not plan.keep_going:
            return
        if queues:
            queues.end_step(kind)
        if trial.soak:
            trial.soak.sample()
        trial.counts["seconds"] = round(time.monotonic() - started)
        trial.counts["ms down"] = round(1000 * sum(seen.seconds_down for stage in trial.observer.stages for seen in stage.shards))
        result.counts.append(trial.counts)
        result.stages += trial.observer.stages if plan.reference else []
    if plan.minutes and time.monotonic() < deadline:
        raise Violation("the schedule has ended before the time limit")
    if trial.soak:
        finish_soak(plan, trial.soak, topology, result)
    if queues and queues.finish(result.notes) and not topology.deployment.is_reference:
        raise Violation("acknowledged jobs were neither delivered nor stored")
    for node in topology.nodes:
        if report := node.sanitizers_report():
            raise Violation(f"{node}: {report}")


def run_here(plan: Plan, result: Result) -> Result:
    schedule = result.schedule
    deployment = DEPLOYMENTS[schedule.deployment]
    if plan.reference and deployment.shape is Shape.CLUSTER:  # One shard's outage must not count for the others.
        deployment = deployment._replace(options={**deployment.options, "cluster-require-full-coverage": "no"})
    cuts_power = any(STEPS[kind].cuts_power for kind, _ in schedule.steps)
    topology = TOPOLOGIES[deployment.shape](deployment, schedule.persistence, plan.node_timeout, result.folder, cuts_power, schedule.impairs_disks)
    try:
        log(str(schedule))
        run_steps(plan, Trial(topology, len(schedule.steps), plan.rate), result)
    except Exception as error:
        log(traceback.format_exc())
        fail(topology, result, str(error) if isinstance(error, Violation) else repr(error))
    for node in topology.nodes:
        if node.running():
            node.kill()
    return result


def run_isolated(plan: Plan, schedule: Schedule, folder: pathlib.Path) -> Result:
    result = Result(schedule, folder)
    seconds = 60 * plan.minutes + 3 * STEP_SECONDS if plan.minutes else STEP_SECONDS * (1 + len(schedule.steps))
    try:
        return call_isolated(run_here, (plan, result), folder, seconds)
    except subprocess.SubprocessError as error:
        return dataclasses.replace(result, failures=[(len(schedule.steps), f"the schedule could not run: {error}")])
