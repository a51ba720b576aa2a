"""Faults that act on all data nodes of a shard. Restarts use appendfsync always, without which such a crash may lose writes."""

import contextlib
import signal
import time
from collections.abc import Callable, Iterator

from deployment import RECOVERY_SECONDS
from faults import Target, delete_data, firewall, kill_if_in_sync, stopped
from testbed import Server


def target_first(target: Target) -> list[Server]:
    return sorted(target.shard.servers, key=lambda server: server is not target.server)


def set_appendfsync(target: Target, policy: str) -> None:
    for server in target.shard.servers:
        # A node of a group disconnects its clients when its role changes.
        target.deployment.wait(lambda: server.ask("CONFIG", "SET", "appendfsync", policy), f"{server.host} to set appendfsync")
        server.options["appendfsync"] = policy


@contextlib.contextmanager
def restarted(target: Target) -> Iterator[None]:
    """The block must end all processes. The last one restarts after the fault's duration, and the others at once."""
    for server in target.shard.servers:
        server.wait_rewritten()
    set_appendfsync(target, "always")
    time.sleep(target.rng.uniform(0.2, 0.6))  # The writes of this period are acknowledged under the new policy.
    yield
    *early, late = target.rng.sample(target.shard.servers, len(target.shard.servers))
    for server in early:
        server.start(RECOVERY_SECONDS)
    time.sleep(target.seconds)
    late.start(RECOVERY_SECONDS)
    set_appendfsync(target, "everysec")


def kill_shard(target: Target) -> None:
    with restarted(target), stopped(target.server):
        time.sleep(target.rng.uniform(0, 0.1))  # A primary gets uncommitted writes while its replica is stopped.
        for server in reversed(target_first(target)):
            server.kill()


def kill_shard_losing_one_copy(target: Target) -> None:
    with restarted(target):
        is_in_sync = kill_if_in_sync(target)
        for server in target.shard.servers:
            server.kill()
        if is_in_sync:
            delete_data(target.server)


def stop_shard(target: Target) -> None:
    with restarted(target):
        for server in target_first(target):
            server.signal(signal.SIGTERM)
        for server in target.shard.servers:
            if status := server.wait(RECOVERY_SECONDS):
                raise AssertionError(f"{server.host} exited with status {status} after SIGTERM")


def force_failover(target: Target) -> None:
    """Replaces a primary long before it could notice a partition. A primary that is not the target stays connected."""
    roles = target.deployment.wait_roles(target.shard)
    action = "DROP" if target.server is roles.primary else None
    with firewall(target.server, target.others, action, action), roles.replica.connect() as connection:
        connection.request("CLUSTER", "FAILOVER", "FORCE")  # A replica that has just left the in-sync set refuses.
        time.sleep(target.deployment.settings.node_timeout / 3 + target.seconds)


SHARD_FAULTS: dict[str, Callable[[Target], None]] = {
    "forced-failover": force_failover,
    "shard-kill": kill_shard,
    "shard-kill-one-empty": kill_shard_losing_one_copy,
    "shard-shutdown": stop_shard,
}
