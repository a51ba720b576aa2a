"""Faults that act on both nodes of a shard. Restarts use appendfsync always, without which such a crash may lose writes."""

import contextlib
import signal
import time
from collections.abc import Callable, Iterator

from deployment import RECOVERY_SECONDS
from faults import Target, delete_data, firewall, kill_if_in_sync, stopped


def set_appendfsync(target: Target, policy: str) -> None:
    for server in target.shard.servers:
        server.ask("CONFIG", "SET", "appendfsync", policy)
        server.options["appendfsync"] = policy


@contextlib.contextmanager
def restarted(target: Target) -> Iterator[None]:
    """The block must end both processes. One restarts at once, and the other after the fault's duration."""
    for server in target.shard.servers:
        server.wait_rewritten()
    set_appendfsync(target, "always")
    time.sleep(target.rng.uniform(0.2, 0.6))  # The writes of this period are acknowledged under the new policy.
    yield
    first, second = target.rng.sample(target.shard.servers, 2)
    first.start(RECOVERY_SECONDS)
    time.sleep(target.seconds)
    second.start(RECOVERY_SECONDS)
    set_appendfsync(target, "everysec")


def kill_shard(target: Target) -> None:
    with restarted(target), stopped(target.server):
        time.sleep(target.rng.uniform(0, 0.1))  # A primary gets uncommitted writes while its replica is stopped.
        target.partner.kill()
        target.server.kill()


def kill_shard_losing_one_copy(target: Target) -> None:
    with restarted(target):
        is_in_sync = kill_if_in_sync(target)
        for server in target.shard.servers:
            server.kill()
        if is_in_sync:
            delete_data(target.server)


def stop_shard(target: Target) -> None:
    with restarted(target):
        for server in (target.server, target.partner):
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
