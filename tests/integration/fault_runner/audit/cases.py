"""A case is one deployment with its flaws and, in a comparison, one event."""

import contextlib
import pathlib
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from ..deployments import DEPLOYMENTS, Deployment, Shape
from ..topology import Violation, log
from ..verdicts import Persistence
from .clients import Clients
from .events import EVENTS
from .flaws import FLAWS, Role
from .site import Site


class PlacedFlaw(NamedTuple):
    name: str
    role: Role
    shard: int = 0

    def __str__(self) -> str:
        return f"{self.name}@{self.role}" + (f":{self.shard}" if self.shard else "")


class Case(NamedTuple):
    deployment: str
    persistence: Persistence
    flaws: Sequence[PlacedFlaw] = ()
    event: str = ""
    seed: int = 0

    def __str__(self) -> str:
        return "/".join(filter(None, [self.deployment, self.persistence, self.event, *map(str, self.flaws), str(self.seed)]))


def possible_flaws(deployment: str) -> list[PlacedFlaw]:
    has_bus = DEPLOYMENTS[deployment].shape is not Shape.SENTINEL
    return [PlacedFlaw(name, role) for name, flaw in FLAWS.items() for role in flaw.roles if has_bus or not flaw.needs_bus]


def parse_case(text: str) -> Case:
    """Reads a printed case. Raises ValueError if it is invalid."""
    deployment, persistence, *words, seed = text.split("/")
    if deployment not in DEPLOYMENTS:
        raise ValueError(f"there is no deployment '{deployment}'")
    event = words.pop(0) if words and words[0] in EVENTS else ""
    flaws = []
    for word in words:
        name, _, place = word.partition("@")
        role, _, shard = place.partition(":")
        if (name, role, 0) not in possible_flaws(deployment) or int(shard or 0) not in range(DEPLOYMENTS[deployment].shards):
            raise ValueError(f"there is no event or flaw '{word}' for {deployment}")
        flaws.append(PlacedFlaw(name, Role(role), int(shard or 0)))
    return Case(deployment, Persistence(persistence), flaws, event, int(seed))


@contextlib.contextmanager
def running(case: Case, deployment: Deployment, folder: pathlib.Path) -> Iterator[tuple[Site, Clients]]:
    """Creates the deployment, starts its clients and applies the flaws. Saves the nodes' state at the end."""
    log(str(case))
    site = Site(deployment, case.persistence, folder)
    try:
        site.create()
        clients = Clients(site)
        if not clients.wait_until_served(1.5):
            raise Violation("the new deployment does not serve")
        for flaw in case.flaws:
            node = site.topology.members(flaw.shard)[flaw.role is Role.REPLICA]
            log(f"Applying {flaw} to {node}")
            FLAWS[flaw.name].apply(site, node)
        yield site, clients
    finally:
        site.topology.save_state("end")
