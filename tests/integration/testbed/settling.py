"""The barrier that a test passes before it causes a fault."""

import re

from .resp import Connection, parse_reply
from .waiting import wait_until


def settle(servers, timeout=30):
    """Waits until the nodes of a cluster or group agree on their roles, shard records and ports, and every replica follows its primary.

    In a synchronous shard, and in one that is about to become synchronous, every suitable replica must also be in sync.
    `servers` must be able to reach each other, and must include the primary of each replica among them.
    A timeout names the first disagreement that remains.
    """
    disagreement = "no poll has finished"

    def is_settled():
        nonlocal disagreement
        disagreement = next(_find_disagreements(servers), None)
        return not disagreement

    try:
        wait_until(is_settled, timeout, "the nodes to settle")
    except AssertionError as error:
        raise AssertionError(f"{error}: {disagreement}") from None


def _find_disagreements(servers):
    """Yields descriptions. Only the first one may be taken, because each check relies on the earlier ones."""
    infos = {server: server.info() for server in servers}
    yield from (f"{server.address} is loading" for server, info in infos.items() if info["loading"] != "0")
    shards = yield from (_check_group if "group_name" in infos[servers[0]] else _check_cluster)(infos)
    for primary, replicas in shards.items():
        yield from _check_shard(primary, replicas, infos)


def _ask_cluster(server, subcommand):
    """Returns the lines of the reply. An error, such as LOADING, is returned like any other text."""
    with server.connect() as client:
        return parse_reply(client.request("CLUSTER", subcommand))[1].decode().splitlines()


def _check_cluster(infos):
    """Compares CLUSTER NODES, and returns the replicas of each primary that owns slots."""
    by_id, tables = {}, {}
    for server in infos:
        if "cluster_state:ok" not in _ask_cluster(server, "INFO"):
            yield f"the cluster is down at {server.address}"
        rows = tables[server] = [line.split() for line in _ask_cluster(server, "NODES")]
        own = [row[0] for row in rows if len(row) > 7 and "myself" in row[2]]
        if not own:
            yield f"{server.address} replies {rows}"
        by_id[own[0]] = server
    views = {server: {node: (address.partition("@")[0], flags.removeprefix("myself,"), primary, epoch, slots)
                      for node, address, flags, primary, _, _, epoch, _, *slots in rows} for server, rows in tables.items()}
    first, view = next(iter(views.items()))
    for server, rows in tables.items():
        if views[server] != view:
            yield f"{first.address} has {view}, but {server.address} has {views[server]}"
        # A vote is lost if the voter has no link to the candidate yet.
        yield from (f"{server.address} has no link to {row[1]}" for row in rows if row[0] in by_id and row[7] != "connected")
    for node, server in by_id.items():
        if view[node][2] != "-" and infos[server].get("master_link_status") != "up":
            yield f"{server.address} has no link to its primary"
    return {server: [other for replica, other in by_id.items() if view[replica][2] == node] for node, server in by_id.items() if view[node][4]}


def _check_group(infos):
    """Compares the members in INFO and on the discovery ports, and returns the replicas of the primary."""
    views = {server: sorted(re.sub(",ip=[^,]*", "", value).replace("health=myself", "health=up")
                            for name, value in info.items() if name.startswith("group_node"))
             for server, info in infos.items()}
    first, view = next(iter(views.items()))
    announcing = [server for server in infos if server.options.get("group-discovery-port")]
    for server, info in infos.items():
        if info["ready"] != "1":
            yield f"{server.address} is not ready"
        if views[server] != view:
            yield f"{first.address} has {view}, but {server.address} has {views[server]}"
        # A discovery port that needs TLS or a password is not asked.
        if server in announcing and server.options.get("tls-replication") != "yes":
            with Connection(server.options["group-discovery-port"], server.host) as client:
                kind, others = parse_reply(client.request("SENTINEL", "SENTINELS", info["group_name"]))
            if kind == "*" and len(others) < len(announcing) - 1:
                yield f"{server.address} does not know all discovery ports"
    primaries, replicas = ([server for server, info in infos.items() if info["group_role"] == role] for role in ("primary", "replica"))
    if len(primaries) != 1:
        yield f"the group has {len(primaries)} primaries"
    return {primaries[0]: replicas}


def _check_shard(primary, replicas, infos):
    info = infos[primary]
    if info["role"] != "master" or sum("state=online" in value for name, value in info.items() if name.startswith("slave")) < len(replicas):
        yield f"not all replicas of {primary.address} are online"
    yield from (f"{each.address} has no link to its primary" for each in replicas if infos[each].get("master_link_status") != "up")
    yield from check_in_sync(primary, replicas, infos)


def check_in_sync(primary, replicas, infos):
    """Yields what a synchronous shard still waits for. Turning on reconnects each replica once, before it joins the in-sync set."""
    def state(server):
        return infos[server].get("sync_replication_state", "off")

    info = infos[primary]
    if info.get("sync_guarantee") == "far-replica" and primary.host.startswith("127."):  # The machine is busy.
        yield f"no replica of {primary.address} has answered a ping in time"
    # A shard with `sync-replication yes` may never turn on beside nodes without it, and one with `auto` needs a running replica.
    if state(primary) == "off" or not (all(state(server) != "off" for server in infos) or (replicas and info["sync_unready_nodes"] == "0")):
        return
    unsuitable = sum(value.endswith(("state=asynchronous", "state=unsupported")) for name, value in info.items() if name.startswith("sync_node"))
    if int(info["sync_replicas_in_sync"]) < len(replicas) - unsuitable:
        yield f"not all replicas of {primary.address} are in sync"
    records = {each.address: (state(each), infos[each].get("sync_record")) for each in (primary, *replicas)}
    if state(primary) != "on" or sum(record != ("on", info["sync_record"]) for record in records.values()) > unsuitable:
        yield f"the shard records are {records}"
