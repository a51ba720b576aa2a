"""How clusters, replica groups and Sentinel deployments are created, joined and found healthy."""

import contextlib
import re

from testbed import redis_cli
from testbed.clusters import have_agreed, nodes, own_id
from testbed.groups import NAME
from testbed.migration import named
from testbed.resp import texts
from testbed.shards import have_node_quorum
from testbed.slots import slot_of

from .deployments import Shape
from .hosts import Host
from .nodes import Kind, Node, Options
from .topology import DISCOVERY_PORT, REQUEST_ERRORS, Topology, log


def has_slot(ranges: list[str], slot: int) -> bool:
    """`ranges` are the last words of a line of CLUSTER NODES."""
    bounds = (text.split("-") for text in ranges if not text.startswith("["))
    return any(int(each[0]) <= slot <= int(each[-1]) for each in bounds)


def discard_imports(node: Node) -> bool:
    """As in Redis, a primary that loads a file from before a migration marks the moved slots as importing. This undoes that."""
    with node.connect() as connection:
        for slot in re.findall(r"\[(\d+)-<-", connection.ask_text("CLUSTER", "NODES")):
            log(f"Discarding slot {slot} on {node}")
            for _, key in connection.ask("CLUSTER", "GETKEYSINSLOT", slot, 10_000):
                connection.ask("ASKING")
                connection.ask("DEL", key)
            connection.ask("CLUSTER", "SETSLOT", slot, "STABLE")
    return True


class Cluster(Topology):
    def create(self) -> None:
        count = len(self.shards) * self.deployment.copies
        for number in range(count):
            self.add_node(self.hosts[number % len(self.hosts)], None)
        self._update_seeds()
        self.launch(self.nodes)
        if self.deployment.production_file:
            return  # The nodes form the cluster from their seeds.
        for node in self.nodes:
            self.insist(node, "PING")
        redis_cli("--cluster", "create", *(node.address for node in self.nodes), "--cluster-replicas", self.deployment.copies - 1, "--cluster-yes")

    def _options_for(self, node: Node) -> Options:
        return {"cluster-enabled": "yes", "cluster-node-timeout": round(self.timeout * 1000), "repl-diskless-sync-delay": 0, **self._seeds(node)}

    def _seeds(self, node: Node) -> Options:
        return {"cluster-seeds": " ".join(each.address for each in self.nodes)} if self.deployment.production_file else {}

    def join(self, node: Node, shard: int) -> None:
        primary = self.wait(lambda: next((each for each in self.members(shard) if each is not node and each.is_primary()), None), "a primary")
        self.insist(node, "CLUSTER", "MEET", primary.host, primary.port)
        self.insist(node, "CLUSTER", "REPLICATE", own_id(primary))
        node.shard = shard

    def shard_of(self, tag: str) -> int:
        return next(shard for shard, ranges in self._slots.items() if has_slot(ranges, slot_of(tag[1:-1])))

    def _have_agreed(self) -> bool:
        """Also notes each node's shard, because redis-cli and the cluster itself place replicas too."""
        rows = nodes(self.nodes[0])
        if (sorted(row["address"] for row in rows.values()) != sorted(node.address for node in self.nodes)
                or any(flag not in ("master", "slave") for row in rows.values() for flag in row["flags"])
                or not have_agreed(self.nodes) or rows != nodes(self.nodes[0])):
            return False
        self._slots: dict[int, list[str]] = {}
        for row in rows.values():
            ranges = rows.get(row["master"], row)["slots"]
            for shard in self.shards:
                if has_slot(ranges, slot_of(self.home_tag(shard)[1:-1])):
                    self.node_at(row["address"]).shard = shard
                    self._slots[shard] = ranges
        return not self.all_nodes_vote or have_node_quorum(self.nodes)


class Groups(Topology):
    def create(self) -> None:
        kinds = [Kind.DATA] * self.deployment.copies + [Kind.WITNESS] * self.deployment.witnesses
        for position, kind in enumerate(kinds):
            for shard in self.shards:
                self.add_node(self.hosts[(shard + position) % len(self.hosts)], shard, kind)
        self._update_seeds()
        self.launch(self.nodes)

    def _group(self, shard: int | None) -> list[Node]:
        return [node for node in self.nodes if node.shard == shard]

    def _seeds(self, node: Node) -> Options:
        return {"cluster-seeds": " ".join(each.address for each in self._group(node.shard))}

    def _options_for(self, node: Node) -> Options:
        is_original = node.number < len(self.shards) * (self.deployment.copies + self.deployment.witnesses)
        offset = node.number // len(self.hosts) if is_original else node.number  # A later node can be on any host.
        return {"group-name": f"{NAME}{node.shard or ''}", "group-discovery-port": DISCOVERY_PORT + offset,
                "cluster-witness": "yes" if node.kind is Kind.WITNESS else "no", "cluster-node-timeout": round(self.timeout * 1000),
                "repl-diskless-sync-delay": 0, **self._seeds(node)}

    def join(self, node: Node, shard: int) -> None:
        node.shard = shard
        self.wait(lambda: node.info()["ready"] == "1", f"{node} to join through its seeds")

    def move(self, node: Node, host: Host) -> None:
        super().move(node, host)
        node.configure({"group-discovery-port": DISCOVERY_PORT - 1 - node.number})  # The usual port may be taken there.

    def _have_agreed(self) -> bool:
        return all(have_node_quorum(self._group(shard)) for shard in self.shards)


class Sentinels(Topology):
    """Each host has a server and a Sentinel. The servers keep the default repl-diskless-sync-delay, which Sentinel relies on."""

    def create(self) -> None:
        self.primaries = [self.add_node(self.hosts[0], 0)]
        for host in self.hosts[1:]:
            self.add_node(host, 0)
        self.launch(self.nodes)
        self.wait(lambda: self.healthy_primary(0), "the first sync")
        self.launch([self.add_node(host, None, Kind.SENTINEL) for host in self.hosts])

    @property
    def _sentinels(self) -> list[Node]:
        return [node for node in self.nodes if node.kind is Kind.SENTINEL]

    def _options_for(self, node: Node) -> Options:
        if not self.primaries:
            return {}
        primary = f"{self.primaries[0].host} {self.primaries[0].port}"
        if node.kind is Kind.DATA:
            return {"replicaof": primary}
        return {"sentinel monitor": f"{NAME} {primary} 2", "sentinel failover-timeout": f"{NAME} 10000",
                "sentinel down-after-milliseconds": f"{NAME} {round(self.timeout * 1000)}"}

    def join(self, node: Node, shard: int) -> None:
        node.shard = shard  # Its configuration file names the primary.

    def move(self, node: Node, host: Host) -> None:
        """The Sentinels know a server only by its address, so it must return as a replica."""
        super().move(node, host)
        others = [each for each in self.data_nodes if each is not node]
        primary = self.wait(lambda: next((each for each in others if each.is_primary() and self.directs_clients_to(each)), None), "a primary")
        node.configure({"replicaof": f"{primary.host} {primary.port}"})

    def promote(self, node: Node) -> None:
        """The Sentinels may choose another replica."""
        def has_failed_over() -> bool:
            log("Sending SENTINEL FAILOVER")
            self._sentinels[0].ask("SENTINEL", "FAILOVER", NAME)
            return bool(self.poll(lambda: not self.primaries[0].is_primary(), 20))

        self.wait(has_failed_over, "a manual failover")

    def spread_primaries(self) -> None:
        """All hosts are alike."""

    def forget_former_nodes(self) -> None:
        current = {node.address for node in self.data_nodes}
        for sentinel in self._sentinels:
            self.wait(lambda: named(texts(sentinel.ask("SENTINEL", "MASTER", NAME)))["flags"] == "master", "the failover to end")
            if any(named(each)["name"] not in current for each in texts(self.insist(sentinel, "SENTINEL", "REPLICAS", NAME))):
                self.insist(sentinel, "SENTINEL", "RESET", NAME)

    def directs_clients_to(self, node: Node) -> bool:
        """Asks the nearest Sentinel that answers."""
        for sentinel in sorted(self._sentinels, key=lambda each: each.machine is not node.machine):
            with contextlib.suppress(*REQUEST_ERRORS), sentinel.connect(0.5) as connection:
                return bool(":".join(texts(connection.ask("SENTINEL", "GET-MASTER-ADDR-BY-NAME", NAME))) == node.address)
        return False

    def _have_agreed(self) -> bool:
        primaries = [str(node.port) for node in self.data_nodes if node.is_primary()]

        def agrees(sentinel: Node) -> bool:
            seen = named(texts(sentinel.ask("SENTINEL", "MASTER", NAME)))
            if ([seen["port"]], seen["flags"], int(seen["num-other-sentinels"])) != (primaries, "master", len(self.hosts) - 1):
                return False
            replicas = map(named, texts(sentinel.ask("SENTINEL", "REPLICAS", NAME)))
            return [(each["flags"], each["master-link-status"]) for each in replicas] == [("slave", "ok")] * (len(self.data_nodes) - 1)

        return all(map(agrees, self._sentinels))


TOPOLOGIES: dict[Shape, type[Topology]] = {Shape.CLUSTER: Cluster, Shape.GROUP: Groups, Shape.SENTINEL: Sentinels}
