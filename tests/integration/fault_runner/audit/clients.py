"""Clients that keep writing to every data node, and what they see of an event."""

import contextlib
import itertools
import math
import threading
import time
from typing import NamedTuple

from ..deployments import Shape
from ..nodes import Node
from ..topology import REQUEST_ERRORS
from .site import NODE_TIMEOUT, Site

SECONDS_PER_WRITE = 0.05
SHORTEST_OUTAGE = 0.4
STABLE_SECONDS = 2 * NODE_TIMEOUT
RECOVERY_SECONDS = 25  # This exceeds every timed wait in docs/guide/guarantees.md.


class Write(NamedTuple):
    acknowledged_at: float
    key: str
    node: Node


class Outcome(NamedTuple):
    seconds_down: float  # It is the worst shard's, and infinite if that shard has stayed down.
    lost_keys: int = 0  # These were on all replicas before the event.
    returned_keys: int = 0  # These were deleted before the event.
    lost_writes: int = 0  # These were acknowledged during the event.

    def __str__(self) -> str:
        if self.seconds_down == math.inf:
            return "stays down"
        return f"down {self.seconds_down:.1f} s, lost {self.lost_keys} keys and {self.lost_writes} writes, {self.returned_keys} deleted keys returned"


class Clients:
    def __init__(self, site: Site) -> None:
        self._site = site
        self._writes: list[list[Write]] = [[] for _ in site.topology.shards]
        self._numbers = itertools.count()
        self._begun = time.monotonic()
        for node in site.topology.data_nodes:
            threading.Thread(target=self._keep_writing, args=(node,), daemon=True).start()

    def _keep_writing(self, node: Node) -> None:
        topology = self._site.topology
        assert node.shard is not None
        tag, writes = topology.home_tag(node.shard), self._writes[node.shard]
        while True:
            with contextlib.suppress(*REQUEST_ERRORS):
                if node not in self._site.closed and (topology.deployment.shape is not Shape.SENTINEL or topology.directs_clients_to(node)):
                    with node.connect(1) as connection:
                        while True:
                            key = f"{tag}written:{next(self._numbers)}"
                            connection.ask("SET", key, "")
                            writes.append(Write(time.monotonic(), key, node))
                            time.sleep(SECONDS_PER_WRITE)
            time.sleep(0.15)

    def _outages(self, shard: int, since: float) -> list[float]:
        times = sorted(write.acknowledged_at for write in self._writes[shard] if write.acknowledged_at > since)
        return [later - earlier for earlier, later in itertools.pairwise([since, *times, time.monotonic()]) if later - earlier >= SHORTEST_OUTAGE]

    def wait_until_served(self, seconds: float = STABLE_SECONDS) -> bool:
        """Returns whether all shards have come to accept writes for `seconds` without a break."""
        started = time.monotonic()

        def is_stable() -> bool:
            since = time.monotonic() - seconds
            return since >= started and all(max(self._outages(shard, since), default=0) < 1 for shard in self._site.topology.shards)

        return bool(self._site.topology.poll(is_stable, RECOVERY_SECONDS + seconds))

    def begin_event(self) -> None:
        self._begun = time.monotonic()

    def end_event(self) -> Outcome:
        if not self.wait_until_served():
            return Outcome(math.inf)
        site = self._site
        seconds_down = max(sum(self._outages(shard, self._begun)) for shard in site.topology.shards)
        lost_keys = returned_keys = lost_writes = 0
        for shard, writes in enumerate(self._writes):
            def read_keys() -> tuple[set[str], set[str]]:
                written = {write.key for write in writes if write.acknowledged_at > self._begun}
                return written, {key.decode() for _, key in writes[-1].node.ask("KEYS", "*")}

            written, present = site.topology.wait(read_keys, "the keys")
            lost_keys += len({*site.keys(shard, "old"), *site.keys(shard, "new")} - present)
            returned_keys += len(present.intersection(site.keys(shard, "deleted")))
            lost_writes += len(written - present)
        return Outcome(seconds_down, lost_keys, returned_keys, lost_writes)
