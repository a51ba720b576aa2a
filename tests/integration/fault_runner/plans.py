"""Named selections from the tables, and the seeded schedules that they produce. Does no I/O."""

import itertools
import math
import random
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from .actions import ACTIONS
from .deployments import DEPLOYMENTS, Program
from .faults import FAILOVERS, FAULTS, INTERRUPTED_RESHARDS, ORDINARY_FAILURES, OVERLOADS, SICK_HOSTS, SINGLE_FAULTS, SURVIVABLE_FAULTS
from .verdicts import NODE_TIMEOUT, Persistence

STEPS = FAULTS | ACTIONS


class Plan(NamedTuple):
    deployments: Sequence[str]
    persistence: Sequence[Persistence]
    kinds: Sequence[str]
    steps: int
    length: int = 20  # The number of steps in one schedule, which runs on a new deployment.
    node_timeout: float = 2.0
    rate: float = 10  # The requests per second of each client of the affected shard.
    jobs: int = 3  # How many deployments run at once.
    reference: str | None = None  # Every schedule runs on this deployment and on all others, and their downtime is compared.
    runs_job_queues: bool = False
    keep_going: bool = False
    opening: Sequence[str] = ()  # Every schedule begins with these steps, which do not count for `steps` and `length`.
    minutes: float = 0  # If set, each deployment runs one schedule for this long, and must use no more resources at its end.


EVERYSEC = [Persistence.EVERYSEC]
SOAKED = [name for name, each in DEPLOYMENTS.items() if each.keys_per_slot]
MOST_STEPS_PER_MINUTE = 6
# nodes.conf keeps a node's last slot migration, so a late first migration would look like growth.
SOAK_OPENING = ["upgrade-all", "kill-all", "stop-and-start-all", "migrate"]
# Each of these stops only its target or that node's host, so other processes grow old, and must lose nothing.
SOAK_STEPS = ["kill", "kill-stale-data", "kill-no-data", "freeze", "freeze-until-replaced", "full-disk", "slow-command", "reboot",
              "partition-two-way", "partition-inbound", "partition-outbound", "partition-in-shard", "partition-then-freeze", "partition-then-kill",
              "partition-until-replaced", "reject-tcp-reset", "reject-icmp", "forced-failover", "sick-client-port", "sick-bus-port",
              "restart", "failover", "replace-node", "add-then-remove-node", "migrate", "restore", "toggle-secret"]
PLANS = {
    "random": Plan([name for name, each in DEPLOYMENTS.items() if not each.is_reference and name not in SOAKED], list(Persistence),
                   [kind for kind in STEPS if kind != "upgrade-all" and kind not in OVERLOADS], 1700, rate=3, jobs=6),
    "soak": Plan(SOAKED, EVERYSEC, SOAK_STEPS, 1, node_timeout=NODE_TIMEOUT, rate=3, opening=SOAK_OPENING, minutes=90),
    "downgrade": Plan([name for name, each in DEPLOYMENTS.items() if Program.PREVIOUS in (each.upgrades_from, *each.programs)], EVERYSEC,
                      ["downgrade-all"], 8, length=1, node_timeout=NODE_TIMEOUT, rate=5),
    "guarantee": Plan(["sync-six-hosts", "sync-nodes", "group", "group-witness"], EVERYSEC, list(SURVIVABLE_FAULTS), 1200,
                      length=50, node_timeout=1.5, rate=30),
    "one-fault": Plan(["cluster"], [Persistence.SNAPSHOTS, Persistence.EVERYSEC], SINGLE_FAULTS, 208, length=13, rate=5, jobs=8, keep_going=True),
    "availability": Plan(["cluster", "async", "sync", "sync-nodes", "three-groups"], [each for each in Persistence if each is not Persistence.CACHE],
                         list(ORDINARY_FAILURES), 120, length=3, node_timeout=NODE_TIMEOUT, jobs=12, reference="redis"),
    "sick": Plan(["cluster", "group", "production-group", "group-witness", "sync-nodes", "sync-six-hosts", "redis-sentinel"],
                 [Persistence.EVERYSEC, Persistence.ALWAYS], list(SICK_HOSTS), 70 * len(SICK_HOSTS), length=len(SICK_HOSTS), rate=4, jobs=6),
    "lossy": Plan(["production-cluster"], EVERYSEC, ["packet-loss-then-host-lost"], 50, length=5, node_timeout=NODE_TIMEOUT, jobs=5),
    # Each of these loads keeps two cores busy.
    "overload": Plan(["group", "group-witness", "sync-nodes"], [Persistence.NONE], list(OVERLOADS), 3 * len(OVERLOADS),
                     length=len(OVERLOADS), node_timeout=NODE_TIMEOUT, rate=4, jobs=1),
    "queues": Plan(["production-group", "redis-sentinel"], EVERYSEC, ["kill-until-replaced", "partition-until-replaced"], 40,
                   runs_job_queues=True),
    # CI runs the following plans.
    "failover": Plan(["cluster", "async"], [Persistence.CACHE], [*FAILOVERS, "restart"], 10, length=5),
    "reshard": Plan(["async-five-shards"], [Persistence.CACHE], list(INTERRUPTED_RESHARDS), 5, node_timeout=3),
    "migration": Plan(["sync-six-hosts"], EVERYSEC, ["migrate-interrupted"], 6),
    "operator": Plan(["group"], [Persistence.ALWAYS], ["apply", "restore", "replace-node", "advice-after-crashes"], 4),
}


class Schedule(NamedTuple):
    deployment: str
    persistence: Persistence
    steps: Sequence[tuple[str, int]]  # Each has its own seed, so a replay can leave out any of them.

    @property
    def impairs_disks(self) -> bool:
        return any(STEPS[kind].impairs_disks for kind, _ in self.steps)

    def __str__(self) -> str:
        return " ".join([f"{self.deployment}/{self.persistence}", *(f"{kind}:{seed}" for kind, seed in self.steps)])


def can_run(kind: str, deployment: str, persistence: Persistence) -> bool:
    return all(need(DEPLOYMENTS[deployment], persistence) for need in STEPS[kind].needs)


def parse_schedule(words: Sequence[str]) -> Schedule:
    """Reads the words of a printed schedule. Raises ValueError if they are invalid."""
    deployment, _, persistence = words[0].partition("/")
    if deployment not in DEPLOYMENTS:
        raise ValueError(f"there is no deployment '{deployment}'")
    schedule = Schedule(deployment, Persistence(persistence), [(kind, int(seed or 0)) for kind, _, seed in (word.partition(":") for word in words[1:])])
    for kind, _ in schedule.steps:
        if kind not in STEPS or not can_run(kind, deployment, schedule.persistence):
            raise ValueError(f"there is no step '{kind}' for {words[0]}")
    return schedule


def draw_schedules(plan: Plan, seed: int) -> Iterator[Schedule]:
    """The pairs of a deployment and a persistence take turns. Each gets every kind of step once before any repeats."""
    rng = random.Random(seed)
    drawn: set[str] = set()

    def rounds(kinds: Sequence[str]) -> Iterator[tuple[str, int]]:
        while True:
            # The kinds that no schedule has yet come first, because some can run on only a few deployments.
            for kind in sorted(rng.sample(kinds, len(kinds)), key=lambda each: each in drawn):
                drawn.add(kind)
                yield kind, rng.randrange(10_000)

    pairs = list(itertools.product([plan.reference] if plan.reference else plan.deployments, plan.persistence))
    sources = [(pair, rounds(kinds)) for pair in rng.sample(pairs, len(pairs)) if (kinds := [each for each in plan.kinds if can_run(each, *pair)])]
    length = math.ceil(plan.minutes * MOST_STEPS_PER_MINUTE) or plan.length
    steps = length * len(sources) if plan.minutes else plan.steps
    for first, (pair, source) in zip(range(0, steps, length), itertools.cycle(sources)):
        opening = [(kind, rng.randrange(10_000)) for kind in plan.opening if can_run(kind, *pair)]
        yield Schedule(*pair, [*opening, *itertools.islice(source, min(length, steps - first))])
