"""Helpers for the tests of atomic slot migration, rebalancing, backup and restore."""

import functools
import operator
import unittest

from .clusters import Cluster, info, nodes, own_id, unless_loading
from .resp import parse_reply, request_bytes, texts
from .shards import find_shards
from .slots import tag_of_slot
from .waiting import wait_until
from .writers import slot_of

FINISHED = ("success", "failed", "cancelled")
OPTIONS = {"repl_diskless_sync_delay": 0, "enable_debug_command": "yes", "cluster_failback": "no"}
# Creates keys of all types. A third of them expire in the year 2100. ARGV holds a hash tag and a count, repeatedly.
FILL = """
for at = 1, #ARGV, 2 do
  for i = 1, ARGV[at + 1] do
    local key, kind = '{' .. ARGV[at] .. '}:' .. i, i % 20
    if kind == 0 then redis.call('RPUSH', key, 'a', i)
    elseif kind == 1 then redis.call('SADD', key, 'a', i)
    elseif kind == 2 then redis.call('ZADD', key, i, 'a', 0.5, 'b')
    elseif kind == 3 then redis.call('HSET', key, 'a', i, 'b', 'c')
    elseif i == 4 then redis.call('XADD', key, '1-1', 'a', i)
    else redis.call('SET', key, 'value-' .. i) end
    if i % 3 == 0 then redis.call('PEXPIREAT', key, string.format('%d', 4102444800000 + i)) end
  end
end
"""


def named(words):
    return dict(zip(words[::2], words[1::2], strict=True))


def jobs(server):
    return [named(job) for job in texts(server.ask("CLUSTER", "GETSLOTMIGRATIONS"))]


def start_migration(source, target, first, last):
    source.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", first, last, "NODE", own_id(target))


def wait_finished(server, timeout=60):
    """Returns the newest job when all jobs have finished."""
    return wait_until(lambda: all(job["state"] in FINISHED for job in jobs(server)) and jobs(server)[0], timeout,
                      f"the jobs of {server.address} to finish")


def rebalance_status(server):
    return named(texts(server.ask("CLUSTER", "REBALANCE", "STATUS")))


def wait_rebalanced(server, timeout=120):
    wait_until(lambda: rebalance_status(server)["state"] not in ("running", "stopping"), timeout, "the rebalancing to end")
    return rebalance_status(server)


def hidden_keys(server):
    return int(info(server).get("cluster_hidden_keys", 0))


def own_slots(server):
    ranges = [text.partition("-") for text in nodes(server)[own_id(server)]["slots"]]
    return [slot for first, _, last in ranges for slot in range(int(first), int(last or first) + 1)]


def fill(primary, keys_per_slot, slots=None):
    slots = own_slots(primary) if slots is None else slots
    with primary.connect() as client:
        sha = client.ask("SCRIPT", "LOAD", FILL)
        for start in range(0, len(slots), 50):
            batch = slots[start:start + 50]
            client.send(b"".join(request_bytes("EVALSHA", sha, 1, tag_of_slot(slot), tag_of_slot(slot), keys_per_slot) for slot in batch))
            assert {client.read_reply() for _ in batch} == {b"$-1\r\n"}


def digest(primaries):
    """Returns a value that depends on the keys, values and expiry times, but not on which primary has a key.

    DEBUG DIGEST is the XOR of a constant and the digests of the keys, so the number of primaries must be odd.
    """
    assert len(primaries) % 2 == 1
    digests = [int(server.ask("DEBUG", "DIGEST"), 16) for server in primaries]
    assert all(digests)
    return functools.reduce(operator.xor, digests), sum(server.ask("DBSIZE") for server in primaries)


class Router:
    """A client that follows MOVED, and raises for any other error, including ASK and TRYAGAIN."""

    def __init__(self, servers):
        self._servers = servers
        self._connections = {}
        self._owners = {}

    def ask(self, *words):
        key = words[2] if words[0] in ("XGROUP", "XINFO") else words[-2] if words[0] == "XREADGROUP" else words[1]
        slot = slot_of(key if isinstance(key, bytes) else key.encode())
        for _ in range(100):
            address = self._owners.get(slot, self._servers[0].address)
            if address not in self._connections:
                self._connections[address] = next(each for each in self._servers if each.address == address).connect()
            kind, payload = parse_reply(self._connections[address].request(*words))
            if kind != "-":
                return payload
            assert payload.startswith(b"MOVED"), (words, payload)
            self._owners[slot] = payload.decode().split()[2]
        raise AssertionError(f"too many redirections for {words}")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for connection in self._connections.values():
            connection.close()


class MigrationTest(unittest.TestCase):
    def start(self, replicas=1, kind=Cluster, shards=3, **options):
        """Starts a cluster. The source has the slots from 0, and the target has the next range."""
        binaries = options.pop("binaries", None)
        self.cluster = cluster = kind(binaries, count=shards * (1 + replicas), **(OPTIONS | options))
        self.addCleanup(cluster.stop)
        self.addCleanup(lambda: [server.kill() for server in cluster.servers])  # This skips the shutdown handovers.
        cluster.start().create(replicas)
        self.servers = cluster.servers
        self.primaries = self.servers[:shards]
        self.source, self.target = self.primaries[:2]
        wait_until(lambda: all(len(shard.servers) == 1 + replicas for shard in find_shards(self.servers)), 30, "all replicas")
        cluster.settle()
        self.replica_of = {shard.servers[0]: shard.servers[-1] for shard in find_shards(self.servers)}
        return cluster

    def migrate(self, first, last, source=None, target=None):
        start_migration(source or self.source, target or self.target, first, last)
        job = wait_finished(source or self.source)
        self.assertEqual(("success", ""), (job["state"], job["message"]))

    def wait_settled(self):
        """Waits until the nodes agree, no node has leftover keys, and the replicas have their primaries' data."""
        def is_settled():
            return (all(job["state"] in FINISHED for server in alive for job in jobs(server))
                    and not any(map(hidden_keys, alive))
                    and all(len({server.ask("DEBUG", "DIGEST") for server in shard.servers}) == 1 for shard in find_shards(alive)))

        alive = self.cluster.alive()
        self.cluster.wait_agreed()
        wait_until(lambda: unless_loading(is_settled), 60, "the cluster to settle")
