"""The state of a shard that has one primary and one replica, with or without synchronous replication."""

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
    """Returns the roles of the two nodes if the replica is online, and otherwise None.

    With `synchronous`, both must also report the same shard record, with the replica in the in-sync set.
    """
    infos: dict[Server, dict[str, str]] = {server: server.info() for server in servers}
    roles = Roles(*sorted(servers, key=lambda server: infos[server]["role"] != "master"))
    primary, replica = infos[roles.primary], infos[roles.replica]
    healthy = (primary["role"] == "master" and "state=online" in primary.get("slave0", "")
               and replica.get("master_link_status") == "up")
    if synchronous:
        healthy = (healthy and primary["sync_replication_state"] == replica["sync_replication_state"] == "on"
                   and primary["sync_replicas_in_sync"] == "1" and primary["sync_record"] == replica["sync_record"])
    return roles if healthy else None
