"""A large dataset of all types that no client changes, and short-lived keys of the same types.

DEBUG DIGEST would block a node for seconds at this size, and ignores expiry times and consumer groups. Scripts therefore
read the keys of one hash tag at a time, with the commands that an application would use.
"""

import itertools
import random
from collections.abc import Iterator, Sequence

from testbed import Connection, Server, request_bytes
from testbed.slots import tag_of_slot

from .nodes import Node
from .workload import receive

SLOTS = range(16384)
KINDS = 16  # This many consecutive keys have every type.
PIPELINE = 64
CHURN_KEYS = 4 * KINDS
# KEYS[1] is a prefix, ARGV[1] the number of keys, and ARGV[2] the number of elements in each collection.
FILL = """
local function in_2100(n) return string.format('%d', 4102444800000 + n) end
for i = 1, ARGV[1] do
  local key, kind = KEYS[1] .. i, i % 16
  redis.call('DEL', key)
  if kind == 8 then redis.call('JSON.SET', key, '$', '{"key":"' .. key .. '","half":0.5,"none":null,"items":[]}') end
  if kind == 9 then redis.call('BF.RESERVE', key, 0.01, 20) end
  for n = 1, kind <= 10 and ARGV[2] or 1 do
    local text = key .. '/' .. n
    if kind == 0 then redis.call('RPUSH', key, text)
    elseif kind == 1 then redis.call('SADD', key, text)
    elseif kind == 2 then redis.call('SADD', key, i * n)
    elseif kind == 3 then redis.call('ZADD', key, n / 8, text)
    elseif kind == 4 then redis.call('GEOADD', key, i / 4, n / 16, text)
    elseif kind == 5 or kind == 6 then redis.call('HSET', key, n, text)
    elseif kind == 7 then redis.call('XADD', key, n .. '-1', 'text', text)
    elseif kind == 8 then redis.call('JSON.ARRAPPEND', key, '$.items', '{"n":' .. n .. '}')
    elseif kind == 9 then redis.call('BF.ADD', key, text)
    elseif kind == 10 then redis.call('PFADD', key, text)
    elseif kind == 11 then redis.call('INCRBY', key, i)
    elseif kind == 12 then redis.call('SETBIT', key, i, 1)
    else redis.call('SET', key, string.rep(text, kind - 12)) end
    if kind == 6 and n % 2 == 1 then redis.call('HPEXPIREAT', key, in_2100(n), 'FIELDS', 1, n) end
  end
  if kind == 7 then
    redis.call('XGROUP', 'CREATE', key, 'group', 0)
    redis.call('XREADGROUP', 'GROUP', 'group', 'consumer', 'COUNT', 2, 'STREAMS', key, '>')
    redis.call('XACK', key, 'group', '1-1')
  end
  if i % 3 == 0 then redis.call('PEXPIREAT', key, in_2100(i)) end
end
"""
# Takes the arguments of FILL. Returns the number of keys that exist, and a checksum of their values and expiry times.
CHECKSUM = """
local call, numbers = redis.call, {}
for n = 1, ARGV[2] do numbers[n] = n end
local reads = {
  none = function() return 0 end,
  string = function(key) return call('GET', key) end,
  list = function(key) return call('LRANGE', key, 0, -1) end,
  set = function(key) return call('SORT_RO', key, 'ALPHA') end,
  zset = function(key) return call('ZRANGE', key, 0, -1, 'WITHSCORES') end,
  hash = function(key)
    return {call('HLEN', key), call('HMGET', key, unpack(numbers)), call('HPEXPIRETIME', key, 'FIELDS', #numbers, unpack(numbers))}
  end,
  stream = function(key)
    local groups = call('XINFO', 'GROUPS', key)
    return {call('XRANGE', key, '-', '+'), groups, groups[1] and call('XPENDING', key, groups[1][2])}
  end,
  ['ReJSON-RL'] = function(key) return call('JSON.GET', key) end,
  ['MBbloom--'] = function(key)
    local header = call('BF.SCANDUMP', key, 0)
    local chunks = {header}
    while chunks[#chunks][1] ~= 0 do chunks[#chunks + 1] = call('BF.SCANDUMP', key, chunks[#chunks][1]) end
    return chunks
  end}
local found, values = 0, {}
for i = 1, ARGV[1] do
  local key = KEYS[1] .. i
  local kind = call('TYPE', key).ok
  if kind ~= 'none' then found = found + 1 end
  values[i] = {kind, reads[kind](key), call('PEXPIRETIME', key)}
end
return found .. ' keys, ' .. redis.sha1hex(cmsgpack.pack(values))
"""
# Creates keys, and removes them in each of the ways that free memory.
CHURN = FILL + """
for i = 1, ARGV[1] do
  local key = KEYS[1] .. i
  if i % 16 == 6 then redis.call('HPEXPIRE', key, 100, 'FIELDS', 3, 1, 2, 3)
  elseif i % 5 < 2 then redis.call('PEXPIRE', key, 100)
  else redis.call(i % 5 == 2 and 'UNLINK' or 'DEL', key) end
end
return 1
"""


def elements_in(slot: int) -> int:
    """A few slots have collections that are too large for the compact encodings."""
    return 600 if slot % 1024 == 1023 else 3


class BulkData:
    """Each method raises AssertionError if the server refuses, and can then be repeated."""

    def __init__(self, keys_per_slot: int) -> None:
        self.keys_per_slot = keys_per_slot
        self._checksums: dict[int, bytes] = {}

    def fill(self, primary: Server, slots: Sequence[int]) -> None:
        list(self._run(primary, "EVALSHA", FILL, slots))
        for slot, checksum in self._run(primary, "EVALSHA_RO", CHECKSUM, slots):
            assert checksum.startswith(b"%d keys" % self.keys_per_slot), f"slot {slot} was filled with {checksum!r}"
            self._checksums[slot] = checksum

    def find_changes(self, server: Server, slots: Sequence[int]) -> list[str]:
        """Reads every key of these slots from a primary or a replica, and describes each slot that differs from what was written."""
        return [f"{self.prefix(slot)}* has {checksum.decode()} instead of {self._checksums[slot].decode()}"
                for slot, checksum in self._run(server, "EVALSHA_RO", CHECKSUM, slots) if checksum != self._checksums[slot]]

    @staticmethod
    def prefix(slot: int) -> str:
        return "{%s}bulk" % tag_of_slot(slot)

    def _run(self, server: Server, command: str, script: str, slots: Sequence[int]) -> Iterator[tuple[int, bytes]]:
        with server.connect() as connection:
            connection.request("READONLY")  # Only a cluster needs and accepts it.
            sha = connection.ask("SCRIPT", "LOAD", script)
            for start in range(0, len(slots), PIPELINE):
                batch = slots[start:start + PIPELINE]
                connection.send(b"".join(request_bytes(command, sha, 1, self.prefix(slot), self.keys_per_slot, elements_in(slot)) for slot in batch))
                for slot in batch:
                    reply = connection.read_reply()
                    assert reply.startswith(b"$"), f"{server} replied {reply!r}"
                    yield slot, reply.split(b"\r\n")[1]


class Churn:
    """A client's operation that allocates and frees keys under new names, so that a leak per key adds up and the AOF grows."""

    _numbers = itertools.count()

    def __init__(self, tag: str) -> None:
        self.keys = 0  # How many it has created.
        self._tag = tag

    def __call__(self, node: Node, connection: Connection, rng: random.Random) -> bool:
        connection.send(request_bytes("EVAL", CHURN, 1, f"{self._tag}churn{next(self._numbers)}.", CHURN_KEYS, 3))
        was_served = receive(connection) == b":1\r\n"
        self.keys += CHURN_KEYS * was_served
        return was_served
