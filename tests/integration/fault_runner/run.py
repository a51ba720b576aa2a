#!/usr/bin/python3
"""Runs random faults and operator actions on real servers under clients, and checks the result of each step.

  run.py random --steps 200                                  any step on any deployment
  run.py random --deployments group --kinds blackout apply   options replace parts of the plan
  run.py random --replay cluster/snapshots kill:7 restore:3  a schedule as a failure prints it

The seed determines the steps, but not the servers' timing. README.md has the details.
"""

import argparse
import os
import pathlib
import random
import shutil
import signal
import sys
import tempfile
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor, as_completed

sys.path[0] = str(pathlib.Path(__file__).resolve().parents[1])

from fault_runner.deployments import DEPLOYMENTS  # noqa: E402
from fault_runner.hosts import RECORDER  # noqa: E402
from fault_runner.job_queues import install_packages  # noqa: E402
from fault_runner.plans import PLANS, STEPS, Plan, Schedule, draw_schedules, parse_schedule  # noqa: E402
from fault_runner.report import Report  # noqa: E402
from fault_runner.verdicts import Persistence  # noqa: E402
from fault_runner.worker import run_isolated  # noqa: E402
from testbed import report_skip  # noqa: E402
from testbed.mounts import is_permitted  # noqa: E402


def deployments_for(plan: Plan, schedule: Schedule) -> list[str]:
    return list(dict.fromkeys([plan.reference, *plan.deployments])) if plan.reference else [schedule.deployment]


def run(plan: Plan, schedules: Sequence[Schedule], args: argparse.Namespace) -> int:
    started = time.monotonic()
    folder = pathlib.Path(tempfile.mkdtemp(prefix="skein-faults-"))
    print(f"Seed {args.seed}, {len(schedules)} schedules, logs in {folder}", flush=True)
    report = Report(plan, f"{sys.argv[0]} {args.plan} --rate {plan.rate:g} --node-timeout {plan.node_timeout:g}")
    pool = ThreadPoolExecutor(plan.jobs)
    try:
        trials = [[pool.submit(run_isolated, plan, schedule._replace(deployment=name), folder / f"{number}-{name}")
                   for name in deployments_for(plan, schedule)] for number, schedule in enumerate(schedules)]
        by_last = {futures[-1]: futures for futures in trials}
        for last in as_completed(by_last):
            results = [future.result() for future in by_last[last]]
            if report.add(results) and not args.keep_logs:
                for result in results:
                    shutil.rmtree(result.folder)
    finally:
        pool.shutdown(wait=False, cancel_futures=True)
    report.finish()
    print(f"\nThe run took {time.monotonic() - started:.0f} s and used {sum(os.times()[:4]):.0f} s of CPU time.")
    if report.has_failed:
        print(f"FAILED with seed {args.seed}.")
    elif not args.keep_logs:
        folder.rmdir()
    return int(report.has_failed)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("plan", choices=PLANS)
    parser.add_argument("--seed", type=int, default=random.randrange(1_000_000))
    parser.add_argument("--replay", nargs="+", metavar="WORD", help="run this schedule instead of random ones")
    parser.add_argument("--deployments", nargs="+", choices=DEPLOYMENTS, metavar="NAME", help=", ".join(DEPLOYMENTS))
    parser.add_argument("--persistence", nargs="+", type=Persistence, metavar="NAME", help=", ".join(Persistence))
    parser.add_argument("--kinds", nargs="+", choices=STEPS, metavar="STEP", help=", ".join(STEPS))
    parser.add_argument("--steps", type=int, help="the number of steps in all schedules together")
    parser.add_argument("--length", type=int, help="the number of steps in each schedule")
    parser.add_argument("--minutes", type=float, help="how long a soak runs, from the start of its first step")
    parser.add_argument("--jobs", type=int, help="how many deployments run at once")
    parser.add_argument("--rate", type=float, help="the requests per second of each client of the affected shard")
    parser.add_argument("--node-timeout", type=float, metavar="SECONDS")
    parser.add_argument("--keep-going", action="store_true", default=None, help="continue a schedule after a failed check")
    parser.add_argument("--keep-logs", action="store_true", help="also keep the logs of schedules that pass")
    args = parser.parse_args()
    plan = PLANS[args.plan]._replace(**{name: value for name, value in vars(args).items() if name in Plan._fields and value is not None})
    if min(plan.steps, plan.length, plan.jobs, plan.node_timeout) < 1 or plan.rate < 3:
        parser.error("--steps, --length, --jobs and --node-timeout must be at least 1, and --rate at least 3")
    if args.minutes is not None and not (args.minutes > 0 and PLANS[args.plan].minutes):
        parser.error("--minutes must be positive, and needs the plan soak")
    if plan.reference and plan.node_timeout != PLANS[args.plan].node_timeout:
        parser.error("the limits of a comparison depend on the plan's node timeout")
    try:
        schedules = [parse_schedule(args.replay)] if args.replay else list(draw_schedules(plan, args.seed))
    except ValueError as error:
        parser.error(f"--replay: {error}")
    if not schedules:
        parser.error("none of these steps can run on these deployments")
    if args.replay:
        plan = plan._replace(deployments=[schedules[0].deployment], minutes=0)
    for name in {name for schedule in schedules for name in deployments_for(plan, schedule)}:
        for program in filter(None, (DEPLOYMENTS[name].upgrades_from, *DEPLOYMENTS[name].programs)):
            if not shutil.which(program.path):
                parser.error(f"cannot find a server for the deployment {name}: set {program.value}")
    if any(schedule.impairs_disks for schedule in schedules) and not os.path.exists(RECORDER):
        parser.error(f"cannot find {RECORDER}: build the target disk_recorder, or set SKEIN_DISK_RECORDER")
    if not is_permitted("--net", "--mount", "--pid", "--fork", "--mount-proc"):
        report_skip("the fault runner", "it needs root, for namespaces and mounts")
        return 0
    if plan.runs_job_queues:
        install_packages()  # The deployments have no route to the outside.
    signal.signal(signal.SIGINT, signal.SIG_DFL)  # Python would wait for the running schedules. They end with this process.
    return run(plan, schedules, args)


if __name__ == "__main__":
    sys.exit(main())
