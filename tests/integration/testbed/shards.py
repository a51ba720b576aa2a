"""The state of a shard that has one primary and at least one replica, with or without synchronous replication."""

from collections.abc import Sequence
from typing import NamedTuple

from .clusters import nodes, own_id
from .servers import Server
from .slots import slot_of


class Roles(NamedTuple):
    primary: Server
    replica: Server


class Shard(NamedTuple):
    servers: Sequence[Server]
    tag: str  # A hash tag, with its braces, that maps to one of the shard's slots.


def find_shards(servers: Sequence[Server]) -> list[Shard]:
    """Returns the shards of a cluster whose nodes agree on its configuration."""
    rows = nodes(servers[0])
    by_id = {own_id(server): server for server in servers}
    shards = []
    for primary in by_id:
        if rows[primary]["slots"]:
            first, _, last = rows[primary]["slots"][0].partition("-")
            number = next(n for n in range(1_000_000) if int(first) <= slot_of(str(n)) <= int(last or first))
            members = [server for node, server in by_id.items() if primary in (node, rows[node]["master"])]
            shards.append(Shard(members, f"{{{number}}}"))
    return shards


def healthy_roles(servers: Sequence[Server], synchronous: bool) -> Roles | None:
    """Returns the primary and the first replica if all replicas are online, and otherwise None.

    With `synchronous`, all must also report the same shard record, with every replica in the in-sync set.
    """
    infos: dict[Server, dict[str, str]] = {server: server.info() for server in servers}
    ordered = sorted(servers, key=lambda server: infos[server]["role"] != "master")
    primary, *replicas = (infos[server] for server in ordered)
    healthy = primary["role"] == "master" and all(
        "state=online" in primary.get(f"slave{index}", "") and replica.get("master_link_status") == "up"
        for index, replica in enumerate(replicas))
    if synchronous:
        healthy = (healthy and all(info["sync_replication_state"] == "on" for info in infos.values())
                   and primary["sync_replicas_in_sync"] == str(len(replicas))
                   and all(primary["sync_record"] == replica["sync_record"] for replica in replicas))
    return Roles(*ordered[:2]) if healthy else None


def have_node_quorum(servers: Sequence[Server]) -> bool:
    """Returns whether these nodes use `cluster-quorum nodes`, with as many reachable acceptors as their number allows."""
    expected = str(min(9, len(servers) - 1 | 1))
    infos = (server.info("cluster") for server in servers)
    return all(info.get("sync_quorum") == "nodes" and info["sync_acceptors"] == info["sync_acceptors_reachable"] == expected
               for info in infos)
