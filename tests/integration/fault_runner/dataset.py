"""What the deployment must contain: the clients' strings, keys of all types that no client changes, and deletions."""

import itertools
import time
from typing import Any, NamedTuple

from testbed.migration import FILL
from testbed.slots import tag_of_slot

from .append_clients import Appends
from .nodes import Node
from .topology import Topology
from .verdicts import Write

MOVING_SLOTS = range(12)
RESTING_KEYS = 40  # For each hash tag.
# Returns two checksums of the keys that FILL has created: of their values with rough expiry times, and of the exact times.
CHECKSUM = """
local reads = {string = {'GET'}, list = {'LRANGE', 0, -1}, set = {'SORT_RO', 'ALPHA'}, zset = {'ZRANGE', 0, -1, 'WITHSCORES'},
               hash = {'HMGET', 'a', 'b'}, stream = {'XRANGE', '-', '+'}, none = {'EXISTS'}}
local values, times = {}, {}
for i = 1, ARGV[1] do
  local key = KEYS[1] .. ':' .. i
  local read = reads[redis.call('TYPE', key).ok]
  times[i] = redis.call('PEXPIRETIME', key)
  values[i] = {redis.call(read[1], key, unpack(read, 2)), math.floor(times[i] / 3600000 + 0.5)}
end
return {redis.sha1hex(cjson.encode(values)), redis.sha1hex(cjson.encode(times))}
"""


class Loss(NamedTuple):
    key: str
    write: Write
    token: bytes = b""


class Dataset:
    def __init__(self, topology: Topology, steps: int) -> None:
        self.home = [Appends(topology, [topology.home_tag(shard)]) for shard in topology.shards]
        self.moving = Appends(topology, ["{%s}" % tag_of_slot(slot) for slot in MOVING_SLOTS if topology.is_cluster])
        self.by_tag = {tag: appends for appends in (*self.home, self.moving) for tag in appends.tags}
        self.users: dict[str, bool] = {}  # Whether each user must exist.
        self.expiry_may_shift = False  # In this step. MIGRATE sends relative times.
        self._topology = topology
        self._undeleted = list(range(steps + 1))
        self._resting: dict[str, tuple[list[bytes], Write]] = {}
        self._deleted: dict[str, dict[str, Write]] = {tag: {} for tag in self.by_tag}

    def prepare_step(self) -> None:
        """Creates the resting keys that are missing, and deletes one old key in each shard."""
        for tag in self.by_tag.keys() - self._resting.keys():
            fill = "for i = 1, ARGV[2] do redis.call('DEL', KEYS[1] .. ':' .. i) end" + FILL
            _, write = self._send(tag, "EVAL", fill, 1, tag, tag[1:-1], RESTING_KEYS)
            self._resting[tag] = self._send(tag, "EVAL", CHECKSUM, 1, tag, RESTING_KEYS)[0], write
            self._send(tag, "MSET", *itertools.chain(*((f"{tag}deleted{number}", 1) for number in self._undeleted)))
        self.expiry_may_shift = False
        number = self._undeleted.pop()
        for tag in [tag for appends in (*self.home, self.moving) for tag in appends.tags[:1]]:
            key = f"{tag}deleted{number}"
            self._deleted[tag][key] = self._send(tag, "DEL", key)[1]._replace(is_deletion=True)

    def snapshot_time(self, dump: bytes) -> float:
        return max(appends.snapshot_time(dump) for appends in self.home)

    def keys_of(self, shard: int) -> list[str]:
        """Returns the shard's resting keys, deleted keys and clients' strings."""
        return [key for tag, appends in self.by_tag.items() if self._topology.shard_of(tag) == shard
                for key in (*(f"{tag}:{number + 1}" for number in range(RESTING_KEYS)), *self._deleted[tag],
                            *(history.key for history in appends.histories[tag]))]

    def primary_of(self, tag: str) -> Node:
        return self._topology.primaries[self._topology.shard_of(tag)]

    def find_new_losses(self, tag: str, primary: Node) -> list[Loss]:
        """Clients may keep writing meanwhile. If the node refuses, this raises an error and can be repeated."""
        histories, deleted = self.by_tag[tag].histories[tag], self._deleted[tag]
        counts = [len(history.acknowledged) for history in histories]
        keys = [tag, *(history.key for history in histories), *deleted]
        with primary.connect() as connection:
            values = {key: value for key, (_, value) in zip(keys, connection.ask("MGET", *keys))}
            checksum = connection.ask("EVAL", CHECKSUM, 1, tag, RESTING_KEYS)
            assert b"\r\nmaster\r\n" in connection.request("ROLE"), f"{primary} is no longer a primary"
        losses = [Loss(history.key, history.acknowledged[token], token) for history, count in zip(histories, counts)
                  for token in history.find_lost(values[history.key] or b"", count)]
        losses += [Loss(key, deleted.pop(key)) for key in list(deleted) if values[key]]
        if tag in self._resting and self.expiry_may_shift:
            self._resting[tag][0][1] = checksum[1]
        if tag in self._resting and self._resting[tag][0] != checksum:
            losses.append(Loss(f"{tag}:*", self._resting.pop(tag)[1]))
        return losses

    def _send(self, tag: str, *words: object) -> tuple[Any, Write]:
        def attempt() -> tuple[Any, Write]:
            primary, sent = self.primary_of(tag), time.monotonic()
            return primary.ask(*words), Write(primary.number, sent, time.monotonic())

        return self._topology.at_primaries(attempt)
