"""A cluster of three primaries and three replicas, in which each node has its own network namespace and tmpfs."""

import contextlib
import pathlib
import subprocess
from collections.abc import Callable, Sequence
from typing import NamedTuple, TypeVar

from testbed import Cluster, Server, wait_until
from testbed.clusters import have_agreed
from testbed.namespaces import Namespaces
from testbed.resp import Closed
from testbed.shards import Roles, Shard, find_shards, healthy_roles

NODES = 6
DISK_SIZE = "32m"
RECOVERY_SECONDS = 90
T = TypeVar("T")


class Settings(NamedTuple):
    binary: str
    synchronous: bool
    uses_wait: bool
    node_timeout: float  # In seconds.


def data_directory(server: Server) -> pathlib.Path:
    return pathlib.Path(server.options["dir"])


class Deployment:
    def __init__(self, settings: Settings, namespaces: Namespaces, index: int, folder: pathlib.Path) -> None:
        self.settings = settings
        self.shards: list[Shard] = []
        self.servers: list[Server] = []
        for number in range(index * NODES + 1, (index + 1) * NODES + 1):
            host = namespaces.address(number)
            # setpriv ensures that no server, not even a stopped one, outlives an interrupted run.
            prefix = namespaces.inside(namespaces.host(number), "setpriv", "--pdeathsig", "KILL")
            self.servers.append(Server(
                settings.binary, port=6379, host=host, folder=folder / host, prefix=prefix, dir=folder / host / "data",
                protected_mode="no", appendonly="yes", repl_diskless_sync_delay=0, cluster_enabled="yes",
                cluster_node_timeout=round(settings.node_timeout * 1000), cluster_migration_barrier=NODES,
                sync_replication="yes" if settings.synchronous else None))

    def start(self, cleanup: contextlib.ExitStack) -> None:
        for server in self.servers:
            disk = data_directory(server)
            disk.mkdir(parents=True)
            subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={DISK_SIZE},mode=700", "tmpfs", disk], check=True)
            cleanup.callback(subprocess.call, ["umount", "--lazy", disk])
            cleanup.callback(server.launch().kill)
        cluster = Cluster()
        cluster.servers = [server.wait_ready() for server in self.servers]
        cluster.create()

        def pairs() -> list[Shard] | None:
            shards = find_shards(self.servers)
            return shards if [len(shard.servers) for shard in shards] == [2] * (NODES // 2) else None

        self.shards = self.wait(pairs, "every primary to have a replica")
        self.wait_healthy()

    def wait(self, condition: Callable[[], T | None], what: str) -> T:
        """Waits for a true result, and retries after error replies. Fails at once if a server has exited."""
        def attempt() -> T | None:
            for server in self.servers:
                if not server.running():
                    raise AssertionError(f"{server.host} exited with status {server.wait()}")
            try:
                return condition()
            except (AssertionError, Closed) as error:
                raise OSError(str(error)[-300:]) from error  # wait_until retries these, and reports the last one.

        result: T = wait_until(attempt, RECOVERY_SECONDS, what)
        return result

    def roles(self, shard: Shard) -> Roles | None:
        return healthy_roles(shard.servers, self.settings.synchronous)

    def wait_roles(self, shard: Shard) -> Roles:
        hosts = " and ".join(server.host for server in shard.servers)
        return self.wait(lambda: self.roles(shard), f"{hosts} to be a primary and its in-sync replica")

    def wait_healthy(self) -> None:
        for shard in self.shards:
            self.wait_roles(shard)
        self.wait(lambda: bool(have_agreed(self.servers)), "all nodes to report cluster_state:ok and the same configuration")

    def read_replicated(self, shard: Shard, keys: Sequence[str]) -> list[bytes]:
        """Returns the values of the keys once they are the same on the primary and the replica."""
        def read(server: Server) -> list[bytes]:
            with server.connect() as connection:
                connection.ask("READONLY")
                return [value or b"" for _, value in connection.ask("MGET", *keys)]

        def same_values() -> list[bytes] | None:
            first, second = map(read, shard.servers)
            return first if first == second else None

        return self.wait(same_values, f"both nodes to have the same values for the keys with the tag {shard.tag}")

    def save_state(self) -> None:
        """Saves each node's files and status next to its log."""
        for server in (each for each in self.servers if each.process):
            subprocess.run(["cp", "-r", data_directory(server), server.folder / "data-at-failure"], check=False)
            with open(server.folder / "status.txt", "wb") as status, contextlib.suppress(OSError, Closed):
                with server.connect(timeout=5) as connection:
                    for command in ("INFO", "CLUSTER NODES", "CLUSTER DOCTOR"):
                        status.write(connection.request(*command.split()))
