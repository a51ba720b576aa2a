"""The ordinary events of the availability run, and the seeded schedules of them.

An event starts on a healthy cluster. Whatever it leaves stopped or slow stays so until its last stage has been observed,
so to the servers a lost node is one that never returns. An event's choices depend only on its seed, never on the server.
"""

import itertools
import random
import time
from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from trial import HOSTS, NODES, SHARDS, Trial, host_of, nodes_on, partner
from verdicts import NODE_TIMEOUT, Persistence

EVENTS_PER_SCHEDULE = 3
FAILBACK_SECONDS = 75  # Failback needs 60 s of stability.


def choose_node(rng: random.Random) -> int:
    """Returns a primary two times in three."""
    return rng.choice(list(SHARDS) + list(NODES))


def reboot(trial: Trial, rng: random.Random) -> None:
    trial.halt(rng.choice(HOSTS))
    trial.observe("while the host is off")


def crash(trial: Trial, rng: random.Random) -> None:
    node = choose_node(rng)
    trial.crash(node)
    trial.start(node)


def crash_losing_data(trial: Trial, rng: random.Random) -> None:
    node = choose_node(rng)
    trial.crash(node)
    trial.erase_data(node)
    trial.start(node)


def crash_then_lose_host(trial: Trial, rng: random.Random) -> None:
    """Loses the host that has two primaries if the crash has caused a failover."""
    node = rng.choice(SHARDS)
    trial.crash(node)
    trial.start(node)
    if rng.random() < 0.5:
        trial.observe("after the crash", FAILBACK_SECONDS)
        trial.failback_is_due = True
    trial.wait_in_sync("before the host is lost")
    trial.cut_power(host_of(partner(node)))
    trial.observe("without the host")


def cut_power_briefly(trial: Trial, rng: random.Random) -> None:
    trial.cut_power(*rng.sample(HOSTS, rng.choice((1, 1, 2))))
    time.sleep(rng.uniform(0, 1.5 * NODE_TIMEOUT))


def blackout(trial: Trial, rng: random.Random) -> None:
    trial.cut_power(*HOSTS)


def start_all_but(trial: Trial, lost: Sequence[int]) -> None:
    trial.start(*(node for node in NODES if node not in lost))
    trial.observe(f"without nodes {lost}")


def blackout_losing_nodes(trial: Trial, rng: random.Random) -> None:
    trial.cut_power(*HOSTS)
    start_all_but(trial, rng.choice(([partner(rng.choice(SHARDS))], nodes_on(rng.choice(HOSTS)))))


def reboot_all_losing_replica(trial: Trial, rng: random.Random) -> None:
    trial.halt(*HOSTS)
    start_all_but(trial, [partner(rng.choice(SHARDS))])


def lose_node_then_restart_partner(trial: Trial, rng: random.Random) -> None:
    node = rng.choice(NODES)
    trial.crash(node)
    trial.observe("without the node")
    rng.choice((trial.crash, trial.shut_down))(partner(node))
    trial.start(partner(node))
    trial.observe("after its partner has restarted")


def lose_host(trial: Trial, rng: random.Random) -> None:
    trial.cut_power(rng.choice(HOSTS))
    trial.observe("without the host")


def replace_disk(trial: Trial, rng: random.Random) -> None:
    host = rng.choice(HOSTS)
    trial.cut_power(host)
    trial.observe("without the host")
    trial.start_with_blank_disk(host)
    trial.observe("with new nodes at the old addresses", NODE_TIMEOUT / 2)
    trial.replace_nodes(host)


def flap_then_lose_host(trial: Trial, rng: random.Random) -> None:
    """Each partition is long enough to remove a replica from the in-sync set, and too short for a failover."""
    host = rng.choice(HOSTS)
    for number in range(rng.randint(3, 4)):
        trial.partition(host, rng.uniform(2.2, 2.8))
        trial.observe(f"after partition {number + 1}", rng.uniform(2, 3.5))
    trial.cut_power(host)
    trial.observe("without the host")


def run_slow_command(trial: Trial, rng: random.Random) -> None:
    seconds = rng.choice((0.6, 1.2, 3.5)) * NODE_TIMEOUT
    trial.run_slow_command(choose_node(rng), seconds)
    trial.observe("during the command", seconds)


def load_slowly(trial: Trial, rng: random.Random) -> None:
    node = rng.choice(NODES)
    rng.choice((trial.crash, trial.shut_down))(node)
    trial.start_with_slow_load(node)


def crash_shard_then_load_slowly(trial: Trial, rng: random.Random) -> None:
    node = rng.choice(SHARDS)
    trial.crash(node, partner(node))
    trial.start_with_slow_load(partner(node), node)


EVENTS: dict[str, Callable[[Trial, random.Random], None]] = {
    "reboot": reboot,
    "reboot-all-replica-lost": reboot_all_losing_replica,
    "crash": crash,
    "crash-no-data": crash_losing_data,
    "crash-then-host-lost": crash_then_lose_host,
    "power-cut": cut_power_briefly,
    "blackout": blackout,
    "blackout-nodes-lost": blackout_losing_nodes,
    "node-lost": lose_node_then_restart_partner,
    "host-lost": lose_host,
    "blank-disk": replace_disk,
    "flapping-then-host-lost": flap_then_lose_host,
    "slow-command": run_slow_command,
    "slow-load": load_slowly,
    "shard-crash-slow-load": crash_shard_then_load_slowly,
}


class Schedule(NamedTuple):
    number: int
    persistence: Persistence
    events: list[str]
    seed: int

    def run(self, trial: Trial) -> None:
        rng = random.Random(self.seed)
        for number, name in enumerate(self.events):
            trial.begin_event(number, name, replicas_save_first=rng.random() < 0.5)
            EVENTS[name](trial, rng)
            trial.end_event()


def schedules(seed: int) -> Iterator[Schedule]:
    """Yields schedules without end. Each round of 20 has every event once with every kind of persistence."""
    rng = random.Random(seed)
    numbers = itertools.count(1)
    while True:
        orders = {persistence: rng.sample(list(EVENTS), len(EVENTS)) for persistence in Persistence}
        for first in range(0, len(EVENTS), EVENTS_PER_SCHEDULE):
            for persistence, order in orders.items():
                yield Schedule(next(numbers), persistence, order[first:first + EVENTS_PER_SCHEDULE], rng.getrandbits(32))
