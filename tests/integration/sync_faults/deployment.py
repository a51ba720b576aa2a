"""A six-node cluster or a replica group, in which each node has its own network namespace and tmpfs."""

import contextlib
import pathlib
import subprocess
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple, TypeVar

from testbed import Cluster, Connection, Server, wait_until
from testbed.clusters import have_agreed
from testbed.namespaces import Namespaces
from testbed.resp import Closed
from testbed.shards import Roles, Shard, find_shards, have_node_quorum, healthy_roles

NODES = 6
GROUP_DATABASE = 3
DISK_SIZE = "32m"
RECOVERY_SECONDS = 90
T = TypeVar("T")


class Layout(NamedTuple):
    data_nodes: int
    witnesses: int = 0
    is_group: bool = False
    all_nodes_vote: bool = True


LAYOUTS = {"cluster": Layout(NODES, all_nodes_vote=False), "cluster-nodes": Layout(NODES),
           "group": Layout(3, is_group=True), "group-witness": Layout(2, witnesses=1, is_group=True)}


class GroupNode(Server):
    """A server whose connections use another database than 0."""

    def connect(self, *args: Any, **options: Any) -> Connection:
        with contextlib.ExitStack() as on_error:
            connection: Connection = on_error.enter_context(super().connect(*args, **options))
            connection.ask("SELECT", GROUP_DATABASE)
            on_error.pop_all()
        return connection


class Settings(NamedTuple):
    layout: Layout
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
        layout = settings.layout
        numbers = [index * NODES + 1 + node for node in range(layout.data_nodes + layout.witnesses)]
        options: dict[str, Any]
        if layout.is_group:
            options = {"group_name": "faults", "cluster_seeds": [f"{namespaces.address(number)}:6379" for number in numbers]}
        else:
            options = {"cluster_enabled": "yes", "cluster_migration_barrier": NODES,
                       "sync_replication": "yes" if settings.synchronous else None,
                       "cluster_quorum": "nodes" if layout.all_nodes_vote else None}
        for node, number in enumerate(numbers):
            host = namespaces.address(number)
            # setpriv ensures that no server, not even a stopped one, outlives an interrupted run.
            prefix = namespaces.inside(namespaces.host(number), "setpriv", "--pdeathsig", "KILL")
            self.servers.append((GroupNode if layout.is_group else Server)(
                settings.binary, port=6379, host=host, folder=folder / host, prefix=prefix, dir=folder / host / "data",
                protected_mode="no", appendonly="yes", repl_diskless_sync_delay=0,
                cluster_node_timeout=round(settings.node_timeout * 1000),
                cluster_witness="yes" if node >= layout.data_nodes else None, **options))

    def start(self, cleanup: contextlib.ExitStack) -> None:
        for server in self.servers:
            disk = data_directory(server)
            disk.mkdir(parents=True)
            subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={DISK_SIZE},mode=700", "tmpfs", disk], check=True)
            cleanup.callback(subprocess.call, ["umount", "--lazy", disk])
            cleanup.callback(server.launch().kill)
        layout = self.settings.layout
        self.shards = [Shard(self.servers[:layout.data_nodes], "")] if layout.is_group else self._create_cluster()
        self.wait_healthy()

    def _create_cluster(self) -> list[Shard]:
        cluster = Cluster()
        cluster.servers = [server.wait_ready() for server in self.servers]
        cluster.create()

        def pairs() -> list[Shard] | None:
            shards = find_shards(self.servers)
            return shards if [len(shard.servers) for shard in shards] == [2] * (NODES // 2) else None

        return self.wait(pairs, "every primary to have a replica")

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
        return self.wait(lambda: self.roles(shard), f"{hosts} to be a primary and its in-sync replicas")

    def wait_healthy(self) -> None:
        for shard in self.shards:
            self.wait_roles(shard)
        if self.settings.layout.all_nodes_vote:
            self.wait(lambda: have_node_quorum(self.servers), "all nodes to reach their acceptors")
        if not self.settings.layout.is_group:
            self.wait(lambda: bool(have_agreed(self.servers)), "all nodes to report cluster_state:ok and the same configuration")

    def read_replicated(self, shard: Shard, keys: Sequence[str]) -> list[bytes]:
        """Returns the values of the keys once they are the same on all nodes of the shard."""
        def read(server: Server) -> list[bytes]:
            with server.connect() as connection:
                if not self.settings.layout.is_group:
                    connection.ask("READONLY")
                return [value or b"" for _, value in connection.ask("MGET", *keys)]

        def same_values() -> list[bytes] | None:
            first, *others = map(read, shard.servers)
            return first if all(first == other for other in others) else None

        return self.wait(same_values, f"all nodes to have the same values for keys such as {keys[0]}")

    def save_state(self) -> None:
        """Saves each node's files and status next to its log."""
        for server in (each for each in self.servers if each.process):
            subprocess.run(["cp", "-r", data_directory(server), server.folder / "data-at-failure"], check=False)
            with open(server.folder / "status.txt", "wb") as status, contextlib.suppress(OSError, Closed):
                with server.connect(timeout=5) as connection:
                    for command in ("INFO", "CLUSTER NODES", "CLUSTER DOCTOR"):
                        status.write(connection.request(*command.split()))
