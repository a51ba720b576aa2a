"""Replica groups on loopback, which form from their seeds."""

from .ports import free_port
from .servers import Server
from .settling import settle
from .sync import pause
from .waiting import wait_until

NAME = "mymaster"
# The node timeout is longer than any wait in a test. A test of partitions or frozen nodes sets a short one.
DEFAULTS = {"group_name": NAME, "cluster_node_timeout": 600_000, "repl_diskless_sync_delay": 0}


def ask_in(server, db, *words):
    """Sends one command in the given database."""
    with server.connect() as client:
        client.ask("SELECT", db)
        return client.ask(*words)


class Group:
    """`data` nodes and `witnesses`, each with a discovery port. `options` are passed to every Server."""

    def __init__(self, data=3, witnesses=0, **options):
        self.options = DEFAULTS | options
        self.servers = []
        for index in range(data + witnesses):
            self.add(cluster_witness="yes" if index >= data else None)
        self.options.setdefault("cluster_seeds", [server.address for server in self.servers])
        for server in self.servers:
            server.options["cluster-seeds"] = self.options["cluster_seeds"]

    def add(self, **options):
        """Returns another node with the same seeds, without starting it."""
        self.servers.append(Server(**({"group_discovery_port": free_port()} | self.options | options)))
        return self.servers[-1]

    @property
    def witnesses(self):
        return [server for server in self.servers if server.options.get("cluster-witness") == "yes"]

    @property
    def data_nodes(self):
        return [server for server in self.servers if server not in self.witnesses]

    @property
    def sentinels(self):
        """The discovery addresses as (host, port), for a Sentinel client."""
        return [(server.host, server.options["group-discovery-port"]) for server in self.servers]

    def start(self):
        for server in self.servers:
            server.launch()
        for server in self.servers:
            server.wait_ready()
        self.settle()
        return self

    def settle(self):
        """Passes the barrier of settling.py with the running nodes, and then acts like wait_healthy."""
        self.wait_healthy()
        settle([server for server in self.servers if server.running()])
        return self.wait_healthy()

    def wait_healthy(self, without=()):
        """Waits until the running data nodes are one primary and its in-sync replicas.

        Sets self.primary and self.replicas, and returns the primary. The nodes in `without` are not asked.
        """
        running = [server for server in self.servers if server.running() and server not in without]
        data = [server for server in running if server in self.data_nodes]

        def find_primary():
            infos = {server: server.info() for server in running}
            primaries = [server for server in data if infos[server]["group_role"] == "primary"]
            if len(primaries) != 1 or any(info["ready"] != "1" for info in infos.values()):
                return None
            info = infos[primaries[0]]
            has_voters = int(info.get("sync_acceptors", 0)) >= min(len(running), 3)
            share_record = all(infos[server].get("sync_record") == info.get("sync_record") for server in data)
            return has_voters and share_record and info.get("sync_replicas_in_sync") == str(len(data) - 1) and primaries[0]

        self.primary = wait_until(find_primary, 30, "a primary with all replicas in sync")
        self.replicas = [server for server in data if server is not self.primary]
        return self.primary

    def crash(self, servers=None):
        """Kills these nodes, or all, so that none of them sees another one fail."""
        pause(*servers or self.servers)
        for server in servers or self.servers:
            server.kill()

    def stop(self):
        for server in self.servers:
            if server.process:
                server.kill()  # This skips the shutdown handovers.
        for server in self.servers:
            server.stop()

    def __enter__(self):
        try:
            return self.start()
        except BaseException:
            self.stop()
            raise

    def __exit__(self, *_):
        self.stop()
