"""Runs one event on Redis and on Skein, both with their defaults. Skein must not do worse."""

import itertools
import math
import pathlib
import random
import time
from collections.abc import Iterator

from ..deployments import DEPLOYMENTS, Program
from ..verdicts import Persistence
from .cases import Case, possible_flaws, running
from .clients import Outcome
from .events import EVENTS
from .site import NODE_TIMEOUT

KINDS_OF_FILES = (Persistence.EVERYSEC, Persistence.SNAPSHOTS, Persistence.CACHE)
# For each deployment, how long a flaw exists before the event. A primary checks every 5 s, and a Sentinel reads the result every 10 s.
FLAW_SECONDS = {"cluster": 6, "sentinel": 16}
COMPARED_DEPLOYMENTS = list(FLAW_SECONDS)
MOST_EXTRA_SECONDS = 2
NO_DATA_SECONDS = 2 * NODE_TIMEOUT + 10
WRITES_IN_FLIGHT = 1  # A crash loses the write that is being replicated only by chance.


def draw_cases(rng: random.Random) -> Iterator[Case]:
    """Every event runs without a flaw on all deployments, and with each flaw in each role on one of them."""
    for name, persistence, event in itertools.product(COMPARED_DEPLOYMENTS, KINDS_OF_FILES, EVENTS):
        yield Case(name, persistence, (), event, rng.randrange(10_000))
    for flaw, event in itertools.product(possible_flaws("cluster"), EVENTS):
        name = rng.choice([each for each in COMPARED_DEPLOYMENTS if flaw in possible_flaws(each)])
        yield Case(name, rng.choice(KINDS_OF_FILES), [flaw], event, rng.randrange(10_000))


def run_event(case: Case, program: Program, folder: pathlib.Path) -> Outcome:
    with running(case, DEPLOYMENTS[case.deployment]._replace(programs=(program,)), folder) as (site, clients):
        time.sleep(FLAW_SECONDS.get(case.deployment, 0) if case.flaws else 0)
        clients.begin_event()
        EVENTS[case.event](site, random.Random(case.seed))
        return clients.end_event()


def find_disadvantages(case: Case, redis: Outcome, skein: Outcome) -> Iterator[str]:
    if redis.seconds_down == math.inf:
        return
    # As docs/guide/guarantees.md says, a cache does not serve the outdated file of a full sync, while Redis does. The shard
    # then counts as having no data, so it waits for an absent node that may have some.
    serves_outdated_file = case.persistence is Persistence.CACHE and redis.returned_keys > 0
    waits_for_data = serves_outdated_file and any(flaw.name == "bad-file" for flaw in case.flaws)
    if skein.seconds_down > redis.seconds_down + (NO_DATA_SECONDS if waits_for_data else MOST_EXTRA_SECONDS):
        yield "is down for longer"
    if skein.returned_keys > redis.returned_keys:
        yield "brings back more deleted keys"
    if skein.lost_keys > redis.lost_keys and not serves_outdated_file:
        yield "loses more keys"
    # If Redis loses older keys too, the number of lost writes only shows for how long each has served.
    if skein.lost_writes > redis.lost_writes + WRITES_IN_FLIGHT and not redis.lost_keys:
        yield "loses more writes"
