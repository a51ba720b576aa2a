"""Takes DOCTOR at its word: a deployment must survive what DOCTOR says it survives, and a finding must name a flaw that prevents it."""

import itertools
import json
import pathlib
import random
import re
from collections.abc import Iterator

from ..deployments import DEPLOYMENTS, Shape
from ..hosts import Host
from ..nodes import Node
from ..topology import Violation, log
from ..verdicts import Persistence
from .cases import Case, possible_flaws, running
from .clients import Clients
from .flaws import FLAWS
from .site import Site

CHECKED_DEPLOYMENTS = ("cluster", "production-cluster", "production-group", "sentinel")
NOTICE_SECONDS = 15  # DOCTOR has this long to notice a flaw. A TLS handshake times out after 10 s.
SETTLE_SECONDS = 90  # After an event, replicas sync and primaries fail back.
PAIRS_PER_DEPLOYMENT = 6


def draw_cases(rng: random.Random) -> Iterator[Case]:
    """Every deployment runs without a flaw, with each flaw in each role, and with some pairs."""
    for name in CHECKED_DEPLOYMENTS:
        kinds = [Persistence.EVERYSEC] if name.startswith("production") else [Persistence.EVERYSEC, Persistence.SNAPSHOTS, Persistence.CACHE]
        for persistence in kinds:
            yield Case(name, persistence, seed=rng.randrange(10_000))
        flaws = possible_flaws(name)
        for chosen in [*([flaw] for flaw in flaws), *(rng.sample(flaws, 2) for _ in range(PAIRS_PER_DEPLOYMENT))]:
            yield Case(name, rng.choice(kinds), [flaw._replace(shard=rng.randrange(DEPLOYMENTS[name].shards)) for flaw in chosen],
                       seed=rng.randrange(10_000))


def says_it_survives(site: Site, node: Node) -> bool:
    """Under Sentinel, DOCTOR makes no prediction, so a report without warnings about the future counts as one."""
    if site.topology.deployment.shape is Shape.SENTINEL:
        return not any(finding.severity.lower() in ("warning", "critical") and finding.name != "kNewerDataDiscarded" for finding in node.findings())
    return "survives the loss of any one host" in json.loads(node.ask("CLUSTER", "DOCTOR", "JSON"))["survival"]


def all_say_it_survives(site: Site) -> bool:
    topology = site.topology
    return (all(node.running() and says_it_survives(site, node) for node in topology.nodes)
            and sum(node.is_primary() for node in topology.data_nodes) == len(topology.shards))  # Sentinel demotes a former primary late.


def find_naming(site: Site, case: Case) -> str | None:
    """Returns the name of a finding that names one of the flaws. One flaw may hide the other."""
    pattern = "|".join(FLAWS[flaw.name].named_by for flaw in case.flaws)
    findings = (finding for node in site.topology.nodes if node.running() for finding in node.findings())
    return next((each.name for each in findings if pattern and re.search(pattern, each.text)), None)


def hold_to_promise(site: Site, clients: Clients, host: Host, is_lost: bool, rng: random.Random) -> None:
    nodes = site.topology.nodes_on(host)
    what = f"the {'loss' if is_lost else 'restart'} of host {host.index}"
    log(f"Start of {what}")
    clients.begin_event()
    if is_lost:
        host.disconnect()
        for node in nodes:
            node.kill()
    else:
        site.stop(nodes, rng)
        site.start(nodes)
    outcome = clients.end_event()
    may_lose_writes = is_lost and site.topology.sync_mode == "no"
    if outcome.seconds_down == float("inf") or outcome.lost_keys or outcome.returned_keys or (outcome.lost_writes and not may_lose_writes):
        raise Violation(f"DOCTOR said that the deployment survives, but after {what}: {outcome}")
    if is_lost:
        site.start(nodes)
    if failed := [node for node in nodes if not node.running()]:
        raise Violation(f"DOCTOR said that the deployment survives, but {failed} did not start after {what}")
    if is_lost and site.topology.is_cluster and not site.topology.all_nodes_vote:
        # Two of three voters are now on one host. DOCTOR advises a manual failover.
        site.topology.wait_healthy()
        site.topology.spread_primaries()


def check_doctor(case: Case, folder: pathlib.Path) -> str:
    """Returns what DOCTOR has said. Raises Violation if that was wrong."""
    rng = random.Random(case.seed)
    with running(case, DEPLOYMENTS[case.deployment], folder) as (site, clients):
        topology = site.topology

        def find_objection() -> str | None:
            return None if all_say_it_survives(site) else find_naming(site, case)

        if case.flaws and (finding := topology.poll(find_objection, NOTICE_SECONDS)):
            return f"named by {finding}"
        for number, (is_lost, host) in enumerate(itertools.product((False, True), topology.hosts)):
            # The replicas must have received some writes since the last event, so that DOCTOR has seen its effects.
            if not topology.poll(lambda: clients.wait_until_served(2) and all_say_it_survives(site), SETTLE_SECONDS):
                if finding := topology.poll(find_objection, NOTICE_SECONDS):
                    return f"named by {finding} after {number} events"
                raise Violation(f"after {number} events, DOCTOR neither says that the deployment survives nor names a flaw")
            hold_to_promise(site, clients, host, is_lost, rng)
        return "survives, as DOCTOR said"
