"""The kinds of fault, and the seeded schedule of them.

A fault affects one shard, and starts only when its replicas are in sync. At most one node loses data, and
nodes.conf is never rolled back, so the guarantee of synchronous replication applies to every fault.
"""

import contextlib
import errno
import functools
import itertools
import os
import random
import shutil
import signal
import subprocess
import time
from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from deployment import NODES, RECOVERY_SECONDS, Deployment, data_directory
from testbed import Server, wait_until
from testbed.resp import Closed
from testbed.shards import Shard

AOF_DIRECTORY = "appendonlydir"
# Ranges of durations, in node timeouts: too short to be detected, ending around the detection, and outlasting a failover.
DURATIONS = ((0.0, 0.2), (0.4, 1.6), (2.5, 3.0))


class Fault(NamedTuple):
    number: int
    kind: str
    role: str
    shard: int
    node_timeouts: float
    seed: int


class Target(NamedTuple):
    deployment: Deployment
    shard: Shard
    server: Server
    partner: Server  # The server's primary, or one of its replicas.
    seconds: float
    rng: random.Random

    @property
    def others(self) -> list[Server]:
        return [server for server in self.deployment.servers if server is not self.server]


@contextlib.contextmanager
def stopped(server: Server) -> Iterator[None]:
    server.signal(signal.SIGSTOP)
    try:
        os.waitid(os.P_PID, server.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
        yield
    finally:
        if server.running():
            server.signal(signal.SIGCONT)


def kill_if_in_sync(target: Target) -> bool:
    """Kills the node, unless it may have become the only member of the in-sync set.

    A busy machine can delay a replica for half the node timeout, after which the primary removes it. Destroying the
    primary's data would then be outside the guarantee. So the node is stopped first, and is killed only if the status
    is too recent for a removal to have started since.
    """
    started = time.monotonic()
    lag = max(int(server.info().get("sync_commit_lag_ms", 0)) for server in target.shard.servers) / 1000
    if not target.deployment.roles(target.shard):
        return False
    settings = target.deployment.settings
    with stopped(target.server):
        if settings.synchronous and lag + time.monotonic() - started > settings.node_timeout / 4:
            return False
        target.server.kill()
    return True


@contextlib.contextmanager
def killed(target: Target, try_kill: Callable[[Target], bool] = kill_if_in_sync) -> Iterator[None]:
    def attempt() -> bool:
        if try_kill(target):
            return True
        time.sleep(target.deployment.settings.node_timeout)  # INFO does not show a removal that is still being decided.
        return False

    target.deployment.wait(attempt, "the replica to be in sync before the kill")
    yield
    time.sleep(target.seconds)
    target.server.start(RECOVERY_SECONDS)


def delete_data(server: Server) -> None:
    for path in data_directory(server).iterdir():
        if path.is_dir():
            shutil.rmtree(path)
        elif not path.name.startswith("nodes.conf"):
            path.unlink(missing_ok=True)


def kill_keeping_data(target: Target) -> None:
    with killed(target):
        pass


def kill_losing_data(target: Target) -> None:
    with killed(target):
        delete_data(target.server)


def kill_restoring_backup(target: Target) -> None:
    aof, backup = data_directory(target.server) / AOF_DIRECTORY, target.server.folder / "backup"
    target.server.wait_rewritten()
    with stopped(target.server):
        shutil.copytree(aof, backup)
    time.sleep(target.rng.uniform(0.2, 0.6))  # The backup lacks the writes of this period.
    with killed(target):
        delete_data(target.server)
        shutil.move(backup, aof)


def pause(target: Target) -> None:
    with stopped(target.server):
        time.sleep(target.seconds)


@contextlib.contextmanager
def firewall(server: Server, peers: Sequence[Server], inbound: str | None, outbound: str | None) -> Iterator[None]:
    """Applies iptables targets to the traffic with `peers`, in the server's namespace. Clients are not affected."""
    def install(rules: list[str]) -> None:
        text = "\n".join(["*filter", *rules, "COMMIT\n"])
        subprocess.run([*server.prefix, "iptables-restore", "--wait"], input=text, text=True, check=True)

    hosts = ",".join(peer.host for peer in peers)
    rules = [f"-A {match} {hosts} -p tcp -j {action}"
             for match, action in (("INPUT -s", inbound), ("OUTPUT -d", outbound)) if action]
    if inbound and inbound.startswith("REJECT"):
        # The resets that REJECT generates must not be filtered themselves.
        rules = [f"-A {chain} -p tcp --tcp-flags RST RST -j ACCEPT" for chain in ("INPUT", "OUTPUT")] + rules
    install(rules)
    try:
        yield
    finally:
        install([])


def isolate(inbound: str | None, outbound: str | None, target: Target) -> None:
    with firewall(target.server, target.others, inbound, outbound):
        time.sleep(target.seconds)


def reject(answer: str, target: Target) -> None:
    action = f"REJECT --reject-with {answer}"
    isolate(action, target.rng.choice((action, None)), target)


def split_shard(target: Target) -> None:
    with firewall(target.server, [target.partner], "DROP", "DROP"):
        time.sleep(target.seconds)


def split_shard_then_pause(target: Target) -> None:
    """Lets the primary continue alone first. If it is then stopped, its outdated replica must not be promoted."""
    with firewall(target.server, [target.partner], "DROP", "DROP"):
        time.sleep(target.rng.uniform(0.4, 1.0) * target.deployment.settings.node_timeout)
        pause(target)


def split_shard_then_kill(target: Target) -> None:
    """Kills the node while writes have not reached the replica, which a plain kill rarely does at this write rate."""
    def try_kill(_: Target) -> bool:
        with firewall(target.server, [target.partner], "DROP", "DROP"):
            time.sleep(target.deployment.settings.node_timeout / 12)
            if not kill_if_in_sync(target):
                return False
            # The kernel would deliver the dead process's writes if the partition ended before the failover.
            time.sleep(target.seconds)
            return True

    with killed(target._replace(seconds=0), try_kill):
        delete_data(target.server)


def fill_disk(target: Target) -> None:
    server = target.server
    path = data_directory(server) / "filler"

    def has_failed_to_write() -> bool:
        # The disk is filled again each time, because the server may have deleted a file.
        try:
            with open(path, "ab", buffering=0) as filler:
                while True:
                    filler.write(bytes(1 << 20))
        except OSError as error:
            if error.errno != errno.ENOSPC:
                raise
        logged = server.log()[log_length:]
        return os.strerror(errno.ENOSPC) in logged or "Short write" in logged

    is_skein = "skein_version" in server.info("server")
    log_length = len(server.log())
    wait_until(has_failed_to_write, RECOVERY_SECONDS, f"{server.host} to notice that its disk is full")
    time.sleep(target.seconds)
    path.unlink()

    # A replica that cannot write its AOF exits by design, and may do so until it has retried the write.
    def writes_again() -> bool:
        if not server.running():
            if is_skein and server.wait() < 0:  # Redis and Valkey abort instead of exiting.
                raise AssertionError(f"{server.host} crashed with signal {-server.wait()} on a full disk")
            server.start(RECOVERY_SECONDS)
        with contextlib.suppress(Closed):
            return bool(server.info("persistence")["aof_last_write_status"] == "ok")
        return False

    wait_until(writes_again, RECOVERY_SECONDS, f"{server.host} to write its AOF again")


# Each function injects its fault, and returns when it has ended the fault.
KINDS: dict[str, Callable[[Target], None]] = {
    "kill": kill_keeping_data,
    "kill-stale-data": kill_restoring_backup,
    "kill-no-data": kill_losing_data,
    "sigstop": pause,
    "partition-two-way": functools.partial(isolate, "DROP", "DROP"),
    "partition-inbound": functools.partial(isolate, "DROP", None),
    "partition-outbound": functools.partial(isolate, None, "DROP"),
    "partition-in-shard": split_shard,
    "partition-then-sigstop": split_shard_then_pause,
    "partition-then-kill": split_shard_then_kill,
    "reject-tcp-reset": functools.partial(reject, "tcp-reset"),
    "reject-icmp": functools.partial(reject, "icmp-port-unreachable"),
    "full-disk": fill_disk,
}


def schedule(seed: int, kinds: Sequence[str]) -> Iterator[Fault]:
    """Yields faults without end, in rounds that contain every kind once. Two rounds in three target primaries.

    The order lets a short run cover the most: long faults on primaries, short ones on primaries, and then replicas.
    """
    rng = random.Random(seed)
    short, medium, long = DURATIONS
    numbers = itertools.count(1)
    for role, duration in itertools.cycle((("primary", long), ("primary", short), ("replica", long),
                                           ("primary", medium), ("primary", long), ("replica", medium),
                                           ("primary", short), ("primary", medium), ("replica", short))):
        for kind in rng.sample(kinds, len(kinds)):
            yield Fault(next(numbers), kind, role, rng.randrange(NODES // 2), rng.uniform(*duration), rng.getrandbits(32))
