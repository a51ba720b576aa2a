"""Loads that exceed the capacity of a shard's replicas. They must slow the writers, and remove no member."""

import contextlib
import signal
import socket
import threading
import time
from collections.abc import Iterator, Sequence

from testbed import request_bytes

from ..nodes import Node
from ..topology import log
from ..trial import Target, Trial
from .sickness import repeating

LOAD_SECONDS = 10  # A member that counted as slow would be removed after 6 s.
SLOW_LINK_MBIT = 20


@contextlib.contextmanager
def pipelining(node: Node, requests: bytes, stop: threading.Event, errors: list[bytes]) -> Iterator[None]:
    """Sends the requests repeatedly until `stop` is set, without waiting for replies. At the end, it waits until all are answered."""
    def send() -> None:
        while not stop.is_set():
            connection.sendall(requests)
        connection.shutdown(socket.SHUT_WR)

    def receive() -> None:
        errors.extend({line for line in connection.makefile("rb") if line.startswith(b"-")})

    with node.connect(120) as client:
        connection = client.socket
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 1 << 16)  # This shortens the wait at the end.
        threads = [threading.Thread(target=each, daemon=True) for each in (send, receive)]
        for thread in threads:
            thread.start()
        yield
        for thread in threads:
            thread.join()


def overload(trial: Trial, target: Target, pipelines: Sequence[bytes]) -> None:
    """Runs one client for each pipeline, and records a violation if the shard's members are affected."""
    primary, errors, stop = target.primary, list[bytes](), threading.Event()
    before = primary.info()
    fewest = int(before["sync_replicas_in_sync"])
    with contextlib.ExitStack() as clients:
        for requests in pipelines:
            clients.enter_context(pipelining(primary, requests, stop, errors))
        clients.callback(stop.set)
        end = time.monotonic() + LOAD_SECONDS
        while time.monotonic() < end:
            fewest = min(fewest, int(primary.info().get("sync_replicas_in_sync", 0)))
            time.sleep(0.05)
    after = primary.info()
    log(f"The load has added {int(after['master_repl_offset']) - int(before['master_repl_offset'])} bytes to the stream")
    trial.sickness_violations += [f"the load got {error!r}" for error in errors[:1]]
    if fewest < int(before["sync_replicas_in_sync"]) or after["sync_full"] != before["sync_full"]:
        trial.sickness_violations.append(f"the load has removed a member of shard {target.shard}, or forced a full sync")
    trial.topology.insist(primary, "DEL", *(load_key(trial, target, name) for name in ("source", "target")))


def load_key(trial: Trial, target: Target, name: str) -> str:
    return f"{trial.topology.home_tag(target.shard)}load-{name}"


def slow_replicas(trial: Trial, target: Target, count: int | None = None) -> None:
    """The replicas, or `count` of them, get 70 % of the CPU time, while a client pipelines short commands that take long."""
    def throttle() -> None:
        for number, seconds in ((signal.SIGSTOP, 0.015), (signal.SIGCONT, 0)):
            for replica in replicas:
                replica.signal(number)
            time.sleep(seconds)

    replicas = trial.topology.members(target.shard)[1:][:count]
    source, union = (load_key(trial, target, name) for name in ("source", "target"))
    trial.topology.insist(target.primary, "SADD", source, *range(100_000, 103_000))
    with repeating(throttle, 0.035):
        overload(trial, target, [request_bytes("SUNIONSTORE", union, source, source) * 50])


def slow_link(trial: Trial, target: Target, count: int | None = None) -> None:
    replicas = trial.topology.members(target.shard)[1:][:count]
    with target.primary.machine.limiting_rate([replica.machine for replica in replicas], SLOW_LINK_MBIT):
        overload(trial, target, [request_bytes("SET", load_key(trial, target, "target"), "v" * 1000) * 50])


def burst_of_large_values(trial: Trial, target: Target) -> None:
    """Together, the clients' values exceed the replicas' default output buffer limit."""
    overload(trial, target, [request_bytes("SET", load_key(trial, target, "target"), b"v" * (2 << 20))] * 150)
