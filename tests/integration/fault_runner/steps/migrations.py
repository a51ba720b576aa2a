"""Both kinds of slot migration under writes, with and without a fault in the middle."""

import contextlib
import math
import re
import subprocess
import time
from collections.abc import Iterator, Sequence

from testbed import run_redis_cli
from testbed.clusters import nodes, own_id
from testbed.migration import FINISHED, jobs

from ..dataset import MOVING_SLOTS
from ..history import TOKEN
from ..nodes import Node
from ..topology import Topology, Violation, log
from ..trial import Target, Trial
from ..workload import Client, Workload

# A fault of an atomic migration strikes when this end has saved this phase.
MOMENTS = (("source", "exporting"), ("target", "imported"), ("source", "granted"), ("target", "taken"), ("source", "released"))
CONFLICT = re.compile(r"having different values\.\s+Source node: (?P<source>\S+)\s+Target node: (?P<target>\S+)\s+"
                      r"Keys\(s\):(?P<keys>.*?)Please fix", re.DOTALL)
MOST_LOST_TO_A_KILL = 0.005  # Of the writes that were acknowledged in the second before it.


def choose_shards(trial: Trial, target: Target) -> tuple[list[Node], list[Node], list[Node]]:
    """Returns the nodes of the shard that has the first moving slot, of its destination, and of a third shard."""
    topology = trial.topology
    source = topology.shard_of(trial.dataset.moving.tags[0])
    destination, third = target.rng.sample([shard for shard in topology.shards if shard != source], 2)
    return topology.members(source), topology.members(destination), topology.members(third)


@contextlib.contextmanager
def write_burst(trial: Trial, *primaries: Node) -> Iterator[None]:
    """A migration takes milliseconds, so the usual clients would rarely write during one."""
    burst = Workload(trial.topology, 0)
    burst.add(*(Client(node, trial.dataset.moving.write_one, 0.002, is_probe=True) for node in primaries))
    trial.topology.wait(lambda: trial.dataset.moving.writes, "writes to the moving slots")
    yield
    burst.stop()


def start_atomic(trial: Trial, source: Node, destination: Node) -> None:
    owned = [slot for slot, tag in zip(MOVING_SLOTS, trial.dataset.moving.tags) if trial.topology.shard_of(tag) == source.shard]
    log(f"Migrating {len(owned)} slots from {source} to {destination}")
    trial.topology.insist(source, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", *sorted(owned * 2), "NODE", own_id(destination))


def wait_for_jobs(topology: Topology) -> None:
    topology.wait(lambda: all(job["state"] in FINISHED for node in topology.nodes for job in jobs(node)), "all migrations to end")


def migrate(trial: Trial, target: Target) -> None:
    source, destination, _ = choose_shards(trial, target)
    trial.add_moving_clients(source + destination, checks_order=True)
    with write_burst(trial, source[0], destination[0]):
        start_atomic(trial, source[0], destination[0])
        wait_for_jobs(trial.topology)
    if (job := jobs(source[0])[0])["state"] != "success":
        raise Violation(f"an undisturbed migration ended as {job}")


def saved_job(node: Node) -> list[str]:
    """Returns the name and phase of the last job in nodes.conf."""
    fields = (node.directory / "nodes.conf").read_text().partition("slotMigration ")[2].split(";")
    return fields[1:3] if len(fields) > 2 else ["", ""]


def interrupt_migration(trial: Trial, target: Target) -> None:
    source, destination, third = choose_shards(trial, target)
    end, phase = target.rng.choice(MOMENTS)
    watched = (source if end == "source" else destination)[0]
    victim = target.rng.choice([source[0], destination[0]] * 3 + [source[1], destination[1], third[0]])
    fault = target.rng.choice(("kill", "kill and restart", "freeze"))
    victim_id, earlier = own_id(victim), saved_job(watched)[0]
    trial.add_moving_clients(source + destination, checks_order=True)
    with contextlib.ExitStack() as during_fault:
        with write_burst(trial, source[0], destination[0]):
            start_atomic(trial, source[0], destination[0])
            deadline = time.monotonic() + 5
            while ((job := saved_job(watched))[0] == earlier or job[1] not in (phase, "none")) and time.monotonic() < deadline:
                time.sleep(0.0001)  # A phase can last less than a millisecond.
            during_fault.enter_context(trial.injector.frozen(victim)) if fault == "freeze" else trial.injector.crash(victim)
        log(f"The {end} was in the phase '{job[1]}'")
        if fault != "kill and restart":
            trial.topology.wait(lambda: "fail" in nodes(third[1])[victim_id]["flags"], "the failure to be detected")
    trial.injector.start(*trial.injector.stopped)
    wait_for_jobs(trial.topology)


def migrate_then_blackout(trial: Trial, target: Target) -> None:
    migrate(trial, target)
    trial.injector.cut_power(*trial.topology.hosts)


def start_reshard(trial: Trial, source: Node, destination: Node) -> "subprocess.Popen[bytes]":
    log(f"Resharding from {source} to {destination}")
    trial.dataset.expiry_may_shift = True
    return subprocess.Popen(
        ["redis-cli", "--cluster", "reshard", source.address, "--cluster-from", own_id(source), "--cluster-to", own_id(destination),
         "--cluster-slots", str(len(MOVING_SLOTS)), "--cluster-pipeline", "4", "--cluster-yes"],
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)


def reshard(trial: Trial, target: Target) -> None:
    source, destination, _ = choose_shards(trial, target)
    with write_burst(trial, source[0], destination[0]), start_reshard(trial, source[0], destination[0]) as tool:
        output = tool.communicate()[0]
    if tool.returncode:
        raise Violation(f"an undisturbed resharding failed: {output[-500:]!r}")


def interrupt_reshard(fault: str, trial: Trial, target: Target) -> None:
    """Kills, freezes or fails over the source, the destination or both, and repairs the slots with redis-cli."""
    topology, rng = trial.topology, target.rng
    source, destination, _ = choose_shards(trial, target)
    shards = rng.choice([[source], [destination]] + [[source, destination]] * (len(topology.shards) >= 5))
    victims = [members[0] for members in shards]
    trial.add_moving_clients(source + destination, checks_order=False)
    with contextlib.ExitStack() as during_fault:
        with write_burst(trial, source[0], destination[0]):
            tool, moved = start_reshard(trial, source[0], destination[0]), rng.randrange(len(MOVING_SLOTS) * 3 // 4)
            assert tool.stdout
            for _ in zip(range(moved + 1), (line for line in tool.stdout if line.startswith(b"Moving slot"))):
                pass
            time.sleep(rng.uniform(0, 0.005))  # This is about the time that one slot takes.
            struck = time.monotonic()
            if fault == "kill":
                trial.injector.crash(*victims)
            elif fault == "freeze":
                during_fault.enter_context(trial.injector.frozen(*victims))
            else:
                for members in shards:
                    topology.promote(members[1])
        if fault == "freeze" and rng.random() < 0.4:
            time.sleep(rng.uniform(0.05, 0.5) * topology.timeout)
        else:
            topology.wait(lambda: all(members[1].is_primary() for members in shards), "the replicas to take over")
    trial.injector.start(*trial.injector.stopped)
    topology.wait(lambda: tool.poll() is not None, "redis-cli to end")
    topology.wait(lambda: all(map(topology.healthy_primary, topology.shards)), "the replicas to reconnect")
    with trial.without_clients():
        topology.wait(lambda: fix_slots(topology), "redis-cli --cluster fix to repair the slots")
    trial.repair("after the fix")
    recent = sum(struck - 1 < write.acknowledged < struck for write in trial.dataset.moving.writes)
    lost = {loss.write for _, loss in trial.observer.losses}
    if len(lost) > math.ceil(recent * MOST_LOST_TO_A_KILL) * (fault == "kill"):
        raise Violation(f"the {fault} lost {len(lost)} writes; {recent} were acknowledged in the second before it")


def fix_slots(topology: Topology) -> bool:
    entry = topology.nodes[0].address
    output = run_redis_cli("--cluster", "fix", entry, "--cluster-yes", given="yes\n" * 8).stdout
    if conflict := CONFLICT.search(output):
        for key in re.findall(r"- ([\w{}:.]+)", conflict["keys"]):
            merge_values(key, [topology.node_at(address) for address in conflict.group("source", "target")])
    checked = run_redis_cli("--cluster", "check", entry)
    assert checked.returncode == 0 and "[ERR]" not in checked.stdout and "[WARNING]" not in checked.stdout, output
    return True


def merge_values(key: str, ends: Sequence[Node]) -> None:
    """A source that failed may not have deleted a key that it had sent. If clients have changed it since, the operator must decide."""
    def ask(node: Node, *words: object) -> bytes:
        with node.connect() as connection:
            connection.ask("ASKING")
            return bytes(connection.request(*words))

    if "step" not in key:
        raise Violation(f"{key} has two values, although no client writes to it")
    tokens = dict.fromkeys(token for node in ends for token in TOKEN.findall(ask(node, "GET", key)))
    for node in ends:
        ask(node, "SET", key, b"".join(tokens))
