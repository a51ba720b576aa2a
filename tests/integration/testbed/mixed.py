"""Helpers for clusters that mix server implementations: they form the cluster, follow redirections and replace a node's binary."""

from .clusters import Cluster, info, nodes, own_id, unless_loading
from .replication import link_is_up, offset, replica_offset
from .resp import Closed, parse_reply
from .settling import check_in_sync
from .waiting import wait_until


class MixedCluster(Cluster):
    """Takes six binaries. The first three run as primaries, and the rest as their replicas in the same order."""

    def __init__(self, binaries, **options):
        super().__init__(binaries, repl_diskless_sync_delay=0, **options)

    def form(self):
        primaries, replicas = self.servers[:3], self.servers[3:]
        for number, server in enumerate(primaries):
            server.ask("CLUSTER", "ADDSLOTS", *range(number * 5462, min(16384, (number + 1) * 5462)))
            server.ask("CLUSTER", "SET-CONFIG-EPOCH", number + 1)
        for number, server in enumerate(self.servers):
            for other in self.servers[:number]:
                server.ask("CLUSTER", "MEET", other.host, other.port)
        ids = {own_id(server) for server in self.servers}
        wait_until(lambda: all(set(nodes(server)) == ids for server in self.servers), 30, "all nodes to know each other")
        for primary, replica in zip(primaries, replicas):
            replica.ask("CLUSTER", "REPLICATE", own_id(primary))
        self.settle()
        return self

    def settle(self, timeout=40):
        """Waits until all running nodes agree on roles and slots, and each replica has caught up and, if it can, is in sync."""
        try:
            wait_until(lambda: unless_loading(self._is_settled), timeout, "the cluster to settle")
        except AssertionError as error:
            raise AssertionError(f"{error}\n{self.story()}") from None

    def _is_settled(self):
        def view(server):
            # Ignore config epochs, because the implementations report different ones for replicas.
            return {node: (row["flags"], row["master"], [slots for slots in row["slots"] if "[" not in slots])
                    for node, row in nodes(server).items()}

        def is_caught_up(replica):
            primary = self.primary_of(replica)
            wanted = offset(primary)
            return link_is_up(replica) and replica_offset(replica) >= wanted

        def are_in_sync():
            infos = {server: server.info() for server in self.alive()}
            shards = {server: [other for other in infos if infos[other].get("master_port") == str(server.port)]
                      for server in infos if infos[server]["role"] == "master"}
            return not any(any(check_in_sync(primary, replicas, infos)) for primary, replicas in shards.items())

        views = [view(server) for server in self.alive()]
        return (all(each == views[0] for each in views) and
                all(info(server)["cluster_state"] == "ok" for server in self.alive()) and
                all(is_caught_up(server) for server in self.alive() if not is_primary(server)) and are_in_sync())

    def story(self):
        return "\n".join(f"== {server.binary} {server.address}\n{server.log()[-1800:]}" for server in self.servers)

    def at_port(self, port):
        return next(server for server in self.servers if server.port == int(port))

    def primary_of(self, replica):
        return self.at_port(replica.info("replication")["master_port"])

    def fail_over_to(self, replica):
        old, candidate = self.primary_of(replica), own_id(replica)
        # A Redis replica asks for votes only once. If it has just restarted, voters must first reconnect to it.
        wait_until(lambda: all(nodes(server)[candidate]["link"] == "connected" for server in self.alive()), 20,
                   "links to the replica")
        replica.ask("CLUSTER", "FAILOVER")
        try:
            wait_until(lambda: is_primary(replica) and not is_primary(old), 20, "CLUSTER FAILOVER to end")
        except AssertionError as error:
            raise AssertionError(f"{error}\n{self.story()}") from None
        self.settle()

    def swap(self, server, binary):
        """Restarts the server with another binary, in the same directory and at the same address."""
        server.ask("SAVE")
        server.terminate()
        server.binary = binary
        server.start()
        self.settle()


def is_primary(server):
    try:
        facts = server.info("replication")
    except Closed:  # A Sentinel disconnects all clients of a server whose role it changes.
        facts = server.info("replication")
    return facts["role"] == "master"


class Redirected:
    """A client that follows MOVED."""

    def __init__(self, cluster):
        self._cluster = cluster
        self._connections = {}

    def ask(self, *words):
        server = self._cluster.alive()[0]
        for _ in range(5):
            if server.port not in self._connections:
                self._connections[server.port] = server.connect()
            kind, payload = parse_reply(self._connections[server.port].request(*words))
            if kind != "-":
                return payload
            if not payload.startswith(b"MOVED"):
                break
            server = self._cluster.at_port(payload.rpartition(b":")[2])
        raise AssertionError(f"{words[:3]}: {payload.decode()}")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for connection in self._connections.values():
            connection.close()
