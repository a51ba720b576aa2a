"""Faults of one host whose servers keep running. Each lasts until the shards have had time to serve without that host."""

import contextlib
import errno
import resource
import signal
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from testbed import Connection, Server, request_bytes

from ..deployments import Shape
from ..nodes import Kind, Node
from ..topology import DISCOVERY_PORT, REQUEST_ERRORS, log
from ..trial import Target, Trial
from ..verdicts import longest_outage, sick_host_limit

HUNG_DISK_SECONDS = 10
DISK_CHECK_SECONDS = 10  # An idle node tests its disk this often.
SCRIPT_TIMEOUT = 1
MAX_CLIENTS = 64
BUS_PORT_OFFSET = 10_000


class Expectation(NamedTuple):
    named: Sequence[Node] = ()  # DOCTOR on the other hosts must name these nodes.
    finding: str | None = "kSickNode"  # None accepts any finding.
    extra_seconds: float = 0


Sickness = Callable[[Trial, Target, list[Node]], Iterator[Expectation]]


def lasting(sickness: Sickness) -> Callable[[Trial, Target], None]:
    """Makes a step of a generator that injects a fault into the given servers, yields, and removes the fault."""
    def step(trial: Trial, target: Target) -> None:
        topology = trial.topology
        witnesses = [node for node in topology.nodes if node.kind is Kind.WITNESS and node.shard == target.shard]
        host = target.rng.choice([target.node] * 3 + witnesses).machine
        victims = [node for node in topology.nodes_on(host) if node.kind is not Kind.SENTINEL]
        with trial.injector.unreachable("sickness", *victims), contextlib.contextmanager(sickness)(trial, target, victims) as expected:
            watch(trial, victims, expected)

    return step


def watch(trial: Trial, victims: Sequence[Node], expected: Expectation) -> None:
    """Records in the trial which shards were down for too long, and which nodes DOCTOR did not name."""
    topology, started = trial.topology, time.monotonic()
    limit = sick_host_limit(topology.timeout) + expected.extra_seconds
    unnamed = {(node, sick) for sick in expected.named for node in topology.nodes if node not in (*victims, *expected.named)
               and (topology.is_cluster or node.shard == sick.shard) and not topology.deployment.is_reference}

    def are_named() -> bool:
        for node, sick in list(unnamed):
            if any(sick.address in each.text and (not expected.finding or each.name == expected.finding) for each in node.findings()):
                unnamed.remove((node, sick))
        return not unnamed

    topology.poll(are_named, limit + DISK_CHECK_SECONDS)
    time.sleep(max(0, started + limit - time.monotonic()))
    held = time.monotonic()
    topology.poll(lambda: all(appends.writes[-1].sent > held for appends in trial.dataset.home), limit)
    outages = [longest_outage([write.acknowledged for write in appends.writes], started, time.monotonic()) for appends in trial.dataset.home]
    log(f"The longest outages took {[round(each, 1) for each in outages]} s")
    trial.counts["over the limit"] = int(max(outages) > limit)
    trial.sickness_violations += [f"shard {shard} accepted no write for {seconds:.1f} s, but the limit is {limit:g} s"
                                  for shard, seconds in enumerate(outages) if seconds > limit]
    trial.sickness_violations += [f"DOCTOR on {node} did not name {sick}" for node, sick in unnamed]
    if trial.sickness_violations and not topology.deployment.is_reference:
        topology.save_state(f"sick-{time.strftime('%H%M%S')}")


@contextlib.contextmanager
def configured(trial: Trial, node: Node, name: str, value: object) -> Iterator[None]:
    original = node.ask("CONFIG", "GET", name)[1][1]
    node.ask("CONFIG", "SET", name, value)
    yield
    if node.must_run:
        trial.topology.insist(node, "CONFIG", "SET", name, original)


@contextlib.contextmanager
def repeating(action: Callable[[], None], pause: float) -> Iterator[None]:
    def repeat() -> None:
        while not stop.wait(pause):
            action()

    stop, thread = threading.Event(), threading.Thread(target=repeat)
    thread.start()
    yield
    stop.set()
    thread.join()


@lasting
def fill_disks(trial: Trial, target: Target, victims: list[Node]) -> Iterator[Expectation]:
    with trial.injector.tolerating_exits(*victims):
        with contextlib.ExitStack() as stack:
            for node in victims:
                node.disk.fill()
                stack.enter_context(repeating(node.disk.fill, 0.2))  # The server may delete a file.
            for primary in trial.topology.primaries:  # This uses up the last block of each AOF.
                with contextlib.suppress(*REQUEST_ERRORS), primary.connect(0.2) as connection:
                    connection.request("FUNCTION", "LOAD", "REPLACE", "#!lua name=padding\nredis.register_function('padding', function() end)" + " " * 4096)
            yield Expectation(victims)
        for node in victims:
            node.disk.filler.unlink()


@contextlib.contextmanager
def impaired_disks(trial: Trial, victims: list[Node], fault: str) -> Iterator[None]:
    """power/disk_recorder.cc lists the faults."""
    with trial.injector.tolerating_exits(*victims):
        for node in victims:
            node.disk.fault.symlink_to(fault)
        yield
        for node in victims:
            node.disk.fault.unlink()


@lasting
def fail_disks(trial: Trial, target: Target, victims: list[Node]) -> Iterator[Expectation]:
    with impaired_disks(trial, victims, f"{target.rng.choice(('error', 'sync-error'))} {errno.EIO}"):
        yield Expectation(victims)


@lasting
def make_disks_read_only(trial: Trial, target: Target, victims: list[Node]) -> Iterator[Expectation]:
    with impaired_disks(trial, victims, f"error {errno.EROFS}"):
        yield Expectation(victims)


@lasting
def hang_disks(trial: Trial, target: Target, victims: list[Node]) -> Iterator[Expectation]:
    """A node whose main thread hangs in a write cannot report the cause."""
    with impaired_disks(trial, victims, target.rng.choice(("hang", "sync-hang"))):
        yield Expectation(victims, finding=None, extra_seconds=HUNG_DISK_SECONDS)


@lasting
def slow_disks(trial: Trial, target: Target, victims: list[Node]) -> Iterator[Expectation]:
    with impaired_disks(trial, victims, f"sync-delay {target.rng.choice((100, 300, 700))}"):
        yield Expectation()


@lasting
def fail_snapshots(trial: Trial, target: Target, victims: list[Node]) -> Iterator[Expectation]:
    """A directory in place of the dump makes the final rename fail."""
    node = target.node
    with configured(trial, node, "save", "3600 1"), trial.injector.tolerating_exits(node):
        node.dump.unlink(missing_ok=True)
        node.dump.mkdir()
        trial.topology.insist(node, "BGSAVE")
        yield Expectation([node])
        node.dump.rmdir()
        trial.topology.wait(lambda: not node.running() or node.ask("SAVE"), "a snapshot")


@lasting
def block_client_ports(trial: Trial, target: Target, victims: list[Node]) -> Iterator[Expectation]:
    """No node connects to the client port of a replica, so only primaries are reported."""
    with victims[0].machine.blocking([node.port for node in victims], target.rng.choice(("DROP", "REJECT --reject-with tcp-reset"))):
        yield Expectation([node for node in victims if node in trial.topology.primaries])


@lasting
def block_bus_ports(trial: Trial, target: Target, victims: list[Node]) -> Iterator[Expectation]:
    ports = [DISCOVERY_PORT] if trial.topology.deployment.shape is Shape.SENTINEL else [node.port + BUS_PORT_OFFSET for node in victims]
    with victims[0].machine.blocking(ports, target.rng.choice(("DROP", "REJECT --reject-with tcp-reset"))):
        yield Expectation(victims, finding=None)


def break_replication(connection: Connection) -> None:
    for kind in ("replica", "master"):
        connection.request("CLIENT", "KILL", "TYPE", kind)


@lasting
def use_up_connections(trial: Trial, target: Target, victims: list[Node]) -> Iterator[Expectation]:
    with contextlib.ExitStack() as stack:
        for node in victims:
            stack.enter_context(configured(trial, node, "maxclients", MAX_CLIENTS))
            first, *_, last = (stack.enter_context(Server.connect(node)) for _ in range(MAX_CLIENTS))
            with contextlib.suppress(*REQUEST_ERRORS):
                last.request("PING")
            first.ask("CONFIG", "SET", "maxclients", MAX_CLIENTS - 2)  # As if clients took the replicas' connections at once.
            break_replication(first)
        yield Expectation()


@lasting
def use_up_descriptors(trial: Trial, target: Target, victims: list[Node]) -> Iterator[Expectation]:
    with trial.injector.tolerating_exits(*victims):
        limits = {node: resource.prlimit(node.pid, resource.RLIMIT_NOFILE) for node in victims}
        for node, (_, hard) in limits.items():
            with node.connect() as connection:
                connection.request("PING")
                resource.prlimit(node.pid, resource.RLIMIT_NOFILE, (3, hard))
                break_replication(connection)
        yield Expectation(victims)
        for node in filter(Node.running, victims):
            resource.prlimit(node.pid, resource.RLIMIT_NOFILE, limits[node])


@lasting
def lose_packets(trial: Trial, target: Target, victims: list[Node]) -> Iterator[Expectation]:
    action = f"DROP -m statistic --mode random --probability {target.rng.choice((0.02, 0.1, 0.3))}"
    log(action)
    with trial.injector.partitioned(victims[0].machine, (), action, action):
        yield Expectation()


@lasting
def silence_links(trial: Trial, target: Target, victims: list[Node]) -> Iterator[Expectation]:
    host = victims[0].machine
    with host.forgetting_connections([each for each in trial.topology.hosts if each is not host]):
        yield Expectation()


def lose_packets_then_host(trial: Trial, target: Target) -> None:
    """A primary's host loses packets. It fails as soon as that primary has committed a write that no replica has, or else later."""
    topology, host = trial.topology, target.primary.machine
    victims, peers = topology.nodes_on(host), [each for each in topology.hosts if each is not host]
    replicas = [node for node in topology.members(target.shard) if node not in victims]
    action = f"DROP -m statistic --mode random --probability {target.rng.uniform(0.2, 0.5):.2f}"
    log(action)

    def has_only_copy() -> bool:
        committed = int(target.primary.info("cluster").get("sync_commit_offset", 0))
        return all(int(node.info("replication")["master_repl_offset"]) < committed for node in replicas)

    with contextlib.ExitStack() as stack:
        # Each packet is dropped where it arrives, because TCP would learn of a drop on its own host.
        stack.enter_context(trial.injector.partitioned(host, (), action, None))
        for peer in peers:
            stack.enter_context(peer.firewall([host], action, None))
        was_alone = topology.poll(has_only_copy, target.rng.uniform(1, 6) * topology.timeout)
        trial.counts["acknowledged alone"] = int(bool(was_alone))
    trial.injector.cut_power(host)
    watch(trial, victims, Expectation())
    trial.observer.observe("without the host")


@lasting
def starve_cpu(trial: Trial, target: Target, victims: list[Node]) -> Iterator[Expectation]:
    """The servers run for 20 ms at a time, as under a CPU quota."""
    def throttle() -> None:
        for node in victims:
            node.signal(signal.SIGSTOP)
        time.sleep(seconds)
        for node in victims:
            node.signal(signal.SIGCONT)

    seconds = target.rng.choice((0.1, 0.25, 0.7))
    with repeating(throttle, 0.02):
        yield Expectation()


@lasting
def run_endless_script(trial: Trial, target: Target, victims: list[Node]) -> Iterator[Expectation]:
    def has_ended() -> bool:
        with Server.connect(node) as connection:  # A busy server refuses SELECT.
            return bool(connection.request("SCRIPT", "KILL").startswith(b"-NOTBUSY"))

    node = target.node
    with contextlib.ExitStack() as stack:
        # With a threshold above the node timeout, the node would simply be marked FAIL.
        stack.enter_context(configured(trial, node, "busy-reply-threshold", 300))
        if not trial.topology.deployment.is_reference:
            stack.enter_context(configured(trial, node, "sync-script-timeout", SCRIPT_TIMEOUT * 1000))
        stack.enter_context(node.connect()).send(request_bytes("EVAL", "while true do end", 0))
        yield Expectation([node], extra_seconds=SCRIPT_TIMEOUT)
        trial.topology.wait(has_ended, "the script to end")
