"""What a cluster node tells clients about the other nodes: their addresses, zones and shard IDs."""

from .clusters import told, unless_loading
from .migration import named
from .resp import parse_reply, texts
from .slots import tag_of_slot
from .waiting import wait_until


def shard_id(server):
    return told(server, "MYSHARDID")


def wait_shard_id(primary, *replicas):
    """Returns the primary's shard ID when its replicas report it too."""
    wait_until(lambda: {shard_id(replica) for replica in replicas} == {shard_id(primary)}, 20, "one shard ID")
    return shard_id(primary)


def slots_entry(client, node):
    """Returns the endpoint, port and metadata of a primary in CLUSTER SLOTS."""
    return next(row[2] for row in texts(client.ask("CLUSTER", "SLOTS")) if row[2][2] == node)


def zone_of(client, node):
    return named(slots_entry(client, node)[3]).get("availability-zone")


def shards_entry(client, node):
    """Returns the fields of a node in CLUSTER SHARDS."""
    members = (named(member) for shard in texts(client.ask("CLUSTER", "SHARDS")) for member in named(shard)["nodes"])
    return next(member for member in members if member["id"] == node)


def addresses_of(client, node, key, port_field):
    """Returns the address of the primary of `key` in each kind of reply. `client` is connected to another shard."""
    host, port, *_ = slots_entry(client, node)
    member = shards_entry(client, node)
    line = next(line for line in client.ask_text("CLUSTER", "NODES").splitlines() if line.startswith(node))
    return {"MOVED": parse_reply(client.request("GET", key))[1].decode().split()[-1],
            "SLOTS": f"{host}:{port}",
            "SHARDS": f"{member['endpoint']}:{member[port_field]}",
            "NODES": line.split()[1].partition("@")[0]}


def wait_address(client, node, slot, address, port_field="port"):
    key = tag_of_slot(slot)

    def found():
        return unless_loading(lambda: addresses_of(client, node, key, port_field)) or {}

    try:
        wait_until(lambda: set(found().values()) == {address}, 20, f"all replies to give {address}")
    except AssertionError as error:
        raise AssertionError(f"{error}: {found()}") from None
