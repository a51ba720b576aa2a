"""Decides whether the guide allows an outage or a lost write. Does no I/O.

A reason must follow from the faults that the run injected and from what its clients saw. The server is asked only for
roles, for its in-sync set and whether it is loading, never for its own explanation. Times are in seconds.
Outages are compared with Redis only for shards of two nodes that use NODE_TIMEOUT.
"""

import collections
import dataclasses
import enum
import math
from collections.abc import Sequence
from typing import NamedTuple

NODE_TIMEOUT = 5.0
# How much longer than Redis a shard may be down without a reason. This covers a failover that only Skein needs, or the
# guide's short waits, on a busy machine.
TOLERANCE = 2 * NODE_TIMEOUT
NO_DATA_WAIT = 2 * NODE_TIMEOUT + 10
SHUTDOWN_TIMEOUT = 10
BUSY_MACHINE = 2.0
SHORTEST_OUTAGE = 0.5
REPLICATION_LAG = 1.0
EVERYSEC_LAG = 2.0
LOG_DELAY = 0.1  # A server can act on a shard record this long before it logs it.
SENTINEL_COMPARISON = 3.0  # How long the Sentinels may need to compare a restarted primary with its replicas.


class Persistence(enum.StrEnum):
    ALWAYS = "always"
    EVERYSEC = "everysec"
    SNAPSHOTS = "snapshots"
    NONE = "no-files"
    CACHE = "cache"  # As NONE, but the file that a full sync leaves survives a restart.


class Cause(enum.Enum):
    SHUTDOWN = enum.auto()
    CRASH = enum.auto()
    POWER_CUT = enum.auto()
    UNREACHABLE = enum.auto()  # The process keeps running, but is partitioned or busy.


class Reason(NamedTuple):
    name: str
    limit: int  # The percentage of one server's events that may need this reason.


# The rows of docs/guide/guarantees.md#where-skein-is-down-longer-than-redis.
NO_QUORUM = Reason("No quorum", 8)
CUT_OFF = Reason("Cut off", 0)  # It explains nothing here, because no observed stage lacks most nodes.
OUTDATED_REPLICA = Reason("Outdated replica", 4)
UNPROVEN_FILES = Reason("Unproven files", 8)
LOADING = Reason("Loading", 9)
NO_DATA = Reason("No data", 8)
LAST_COPY = Reason("Last copy", 2)
OUTAGE_REASONS = (NO_QUORUM, CUT_OFF, OUTDATED_REPLICA, UNPROVEN_FILES, LOADING, NO_DATA, LAST_COPY)
# The guide lists this among the short waits. The tolerance covers both waits, but leaves no time for a busy machine.
REPEATED_WAIT = Reason("A late record repeats the wait", 2)

# The losses that docs/guide/guarantees.md allows.
NO_COPY = Reason("No node kept the write", 30)
COPY_ABSENT = Reason("Only an absent node kept the write", 8)
NOT_REPLICATED = Reason("The replica had not received the write", 8)
REPLACED = Reason("The Sentinels had replaced the primary", 8)
RESYNCED = Reason("The Sentinels did not replace a restarted primary, so its replicas resynced from it", 8)
SECOND_FAULT = Reason("The primary failed while it had no replica in sync", 8)
# With these reasons, docs/reference/files.md#kept-copies promises a copy.
NEEDS_KEPT_COPY = (COPY_ABSENT, RESYNCED)


class Write(NamedTuple):
    node: int
    sent: float
    acknowledged: float
    is_deletion: bool = False


@dataclasses.dataclass
class Downtime:
    """A period in which the run kept a node absent."""

    node: int
    cause: Cause
    start: float
    end: float = math.inf
    keeps_until: float = math.inf  # The node must keep the writes that it had and that were acknowledged until then.
    has_dump: bool = False
    alone_since: float = math.inf  # In an automatic shard: since when the node had had no replica in sync at the start.


@dataclasses.dataclass
class Observation:
    """What happened to one shard in one stage of an event."""

    synchronous: bool
    persistence: Persistence
    # The roles when the nodes were last seen in sync, and the faults and acknowledged writes since then.
    primary: int
    replica: int
    downtimes: list[Downtime]
    writes: list[Write]
    seconds_down: float = 0
    lost: list[Write] = dataclasses.field(default_factory=list)
    automatic: bool = False  # It is synchronous because of `sync-replication auto`, which promises to survive one fault.
    used_exit: bool = False  # A node of an automatic shard has logged that it gives up a member of the in-sync set.
    node_timeout: float = NODE_TIMEOUT
    ended: float = math.inf
    more_replicas: Sequence[int] = ()
    replicated_until: float = -math.inf  # All nodes were seen to have the writes up to this time.
    uses_sentinel: bool = False
    most_sentinels_stopped: bool = False
    # The state at the end of the stage.
    serves: bool = True
    owner: int | None = None
    members: Sequence[int] = ()  # The in-sync set of a synchronous shard that is down.
    loading: Sequence[int] = ()  # The nodes whose load the run has slowed down, and that are still loading.
    absent_primaries: int = 0  # Of the cluster's three.
    failback_was_due: bool = False

    @property
    def nodes(self) -> list[int]:
        return [self.primary, self.replica, *self.more_replicas]

    @property
    def unprotected_since(self) -> float:
        """Returns when a primary lost its last in-sync replica, if a fault then struck that primary."""
        return min((each.alone_since for each in self.downtimes), default=math.inf)

    def has_waited_for(self, node: int) -> bool:
        """Returns whether another node of an automatic shard has restarted, and then missed this one for 2 T + 10 s."""
        return self.automatic and any(
            min(away.end, self.ended) - max(away.start, restart.end) > 2 * self.node_timeout + 10
            for away in self.downtimes_of(node) for restart in self.downtimes if restart.node != node and restart.cause != Cause.UNREACHABLE)

    def may_use_exit(self) -> bool:
        """Returns whether an automatic shard has had one of the two double faults after which it gives up a member."""
        return self.unprotected_since < math.inf or any(map(self.has_waited_for, self.nodes))

    def partner(self, node: int) -> int:
        return self.replica if node == self.primary else self.primary

    def downtimes_of(self, node: int) -> list[Downtime]:
        return [each for each in self.downtimes if each.node == node]

    def is_absent(self, node: int) -> bool:
        return any(each.end == math.inf for each in self.downtimes_of(node))

    def has_restarted(self, node: int) -> bool:
        return not self.is_absent(node) and any(each.cause != Cause.UNREACHABLE for each in self.downtimes_of(node))

    def keeps_until(self, node: int) -> float:
        return min((each.keeps_until for each in self.downtimes_of(node)), default=math.inf)

    def could_hand_over(self, node: int) -> bool:
        """Returns whether the node was the primary, and was shut down while its replica was running."""
        replica_left = min((each.start for each in self.downtimes_of(self.replica)), default=math.inf)
        return node == self.primary and any(each.cause == Cause.SHUTDOWN and each.start <= replica_left
                                            for each in self.downtimes_of(node))

    def shut_down_alone(self, node: int) -> bool:
        """Returns whether the node was shut down after it had served without its partner."""
        return any(each.cause == Cause.SHUTDOWN and away.start < each.start < away.end and self.wrote_alone(node, before=each.start)
                   for each in self.downtimes_of(node) for away in self.downtimes_of(self.partner(node)))

    def wrote_alone(self, node: int, before: float = math.inf) -> bool:
        """Returns whether the node acknowledged a write while its partner was absent."""
        return self.wrote_without(node, self.partner(node), before)

    def wrote_without(self, node: int, other: int, before: float = math.inf) -> bool:
        return any(write.node == node and away.start < write.acknowledged < min(away.end, before)
                   and (away.cause == Cause.SHUTDOWN or away.start < write.sent)
                   for away in self.downtimes_of(other) for write in self.writes)


def seconds_down(acknowledgements: Sequence[float], start: float, end: float, ignored: Sequence[tuple[float, float]] = ()) -> float:
    """Returns the total length of the gaps between acknowledgements that count as outages, without the ignored periods."""
    times = [start, *sorted(each for each in acknowledgements if start < each < end), end]
    return sum(later - earlier - sum(max(0, min(later, last) - max(earlier, first)) for first, last in ignored)
               for earlier, later in zip(times, times[1:]) if later - earlier > SHORTEST_OUTAGE)


def longest_outage(acknowledgements: Sequence[float], start: float, end: float) -> float:
    times = [start, *sorted(each for each in acknowledgements if start < each < end), end]
    return max(later - earlier for earlier, later in zip(times, times[1:]))


def sick_host_limit(node_timeout: float) -> float:
    """Returns how long one sick host may stop the writes of a synchronous shard."""
    return 2 * node_timeout + 2


def durable_until(persistence: Persistence, cause: Cause, stopped: float, last_snapshot: float) -> float:
    """Implements what docs/guide/guarantees.md promises for the files of one server."""
    if persistence in (Persistence.NONE, Persistence.CACHE):
        return -math.inf
    if persistence == Persistence.ALWAYS or cause == Cause.SHUTDOWN:
        return math.inf
    return last_snapshot if persistence == Persistence.SNAPSHOTS else stopped - EVERYSEC_LAG


def needs_reason(skein: Observation, redis: Observation) -> bool:
    return redis.serves and (not skein.serves or skein.seconds_down > redis.seconds_down + TOLERANCE)


def explain_outage(seen: Observation, redis: Observation) -> Reason | None:
    if seen.absent_primaries >= 2:
        return None if seen.synchronous and seen.failback_was_due else NO_QUORUM
    for node in (seen.primary, seen.replica):
        other = seen.partner(node)
        if seen.is_absent(node):
            continue
        restarted = seen.has_restarted(node)
        # A replica that kept running has every acknowledged write only with synchronous replication, or once it has taken over.
        has_taken_over = seen.could_hand_over(other) or seen.wrote_alone(node)
        may_lack_writes = restarted or (node == seen.replica and not seen.synchronous and not has_taken_over)
        if not seen.serves and may_lack_writes and other in seen.loading and seen.keeps_until(other) > -math.inf:
            if seen.persistence != Persistence.SNAPSHOTS or seen.keeps_until(other) > seen.keeps_until(node):
                return LOADING
        if not seen.is_absent(other):
            continue
        if seen.serves:
            # The other reasons last while the node is absent, so they cannot explain a wait that has ended.
            excess = seen.seconds_down - redis.seconds_down - TOLERANCE
            if seen.persistence == Persistence.SNAPSHOTS and seen.shut_down_alone(node) and excess <= SHUTDOWN_TIMEOUT:
                return LAST_COPY
            if seen.synchronous and restarted and seen.keeps_until(node) == math.inf and excess <= BUSY_MACHINE:
                return REPEATED_WAIT
            if excess > NO_DATA_WAIT:
                return None
            if seen.keeps_until(node) == -math.inf:
                return NO_DATA
            return UNPROVEN_FILES if seen.has_waited_for(other) and seen.keeps_until(node) < math.inf else None
        is_strict = seen.synchronous and not seen.automatic
        is_left_out = list(seen.members) == [other] if is_strict else restarted and seen.owner == other
        if is_left_out and (seen.could_hand_over(node) or seen.wrote_alone(other)):
            return OUTDATED_REPLICA
        # A member keeps acknowledging writes for a moment after its shutdown has begun.
        is_member = other in seen.members and any(each.cause == Cause.SHUTDOWN for each in seen.downtimes_of(other))
        if is_strict and seen.keeps_until(node) < math.inf and (is_member or not seen.wrote_alone(node)):
            return UNPROVEN_FILES
    return None


def is_guaranteed(seen: Observation) -> bool:
    """Returns whether the shard is synchronous, and a member of its in-sync set has kept its data and was not given up after a second fault."""
    erasures = [each for each in seen.downtimes if each.keeps_until < math.inf]
    return seen.synchronous and not (seen.used_exit and seen.may_use_exit()) and any(
        seen.keeps_until(node) == math.inf and not any(seen.wrote_without(each.node, node, before=each.end) for each in erasures)
        for node in seen.nodes)


def may_discard_data(seen: Observation) -> bool:
    """Returns whether a node can have had writes, acknowledged or not, that are more than a tail and that the shard gave up."""
    # A replica that the Sentinels have not reconfigured yet resyncs from a primary that has restarted with less data.
    may_resync = seen.uses_sentinel and seen.keeps_until(seen.primary) < math.inf
    return bool(seen.lost) or may_resync or seen.used_exit or all(seen.keeps_until(node) < math.inf for node in seen.nodes)


def has_accepted_more_than_lost(seen: Observation, restart: Downtime) -> bool:
    """Returns whether the Sentinels must keep a primary whose AOF has lost its end, because a failover would lose more."""
    has_loaded_aof = seen.persistence == Persistence.EVERYSEC and restart.keeps_until >= restart.start - 2 * EVERYSEC_LAG
    accepted = sum(restart.start < each.sent and each.acknowledged < restart.end + SENTINEL_COMPARISON for each in seen.writes)
    return seen.uses_sentinel and has_loaded_aof and accepted >= len(seen.lost)


def explain_loss(seen: Observation, write: Write) -> Reason | None:
    if not seen.downtimes or is_guaranteed(seen):
        return None
    if seen.used_exit and write.acknowledged > seen.unprotected_since - LOG_DELAY:
        return SECOND_FAULT
    if write.is_deletion and seen.persistence == Persistence.CACHE and not seen.synchronous and not seen.uses_sentinel:
        # As in Redis, only a primary serves the outdated file of a full sync.
        primaries = {seen.primary, *(each.node for each in seen.downtimes if seen.wrote_alone(each.node, before=each.start))}
        has_served_dump = any(each.has_dump and each.node in primaries for each in seen.downtimes)
        if not seen.could_hand_over(seen.primary) and not has_served_dump:
            return None
    first = min(seen.downtimes, key=lambda each: each.start)
    is_lossless = seen.synchronous or first.cause == Cause.SHUTDOWN
    # Another node must have the write, unless a fault had begun that can keep it from that node.
    is_old = write.acknowledged < max(seen.replicated_until, first.start - (0 if is_lossless else REPLICATION_LAG))
    holders = [node for node in seen.nodes if is_old or node == write.node or is_lossless and not seen.downtimes_of(node)]

    def erasures(node: int) -> list[Downtime]:
        return [each for each in seen.downtimes_of(node) if each.keeps_until < write.acknowledged and write.sent < each.end]

    keepers = [node for node in holders if not erasures(node)]
    if not keepers:
        return NO_COPY
    if not seen.synchronous and holders == [write.node]:
        failures = [each for each in seen.downtimes_of(write.node) if each.cause != Cause.SHUTDOWN]
        if any(write.sent < each.end + REPLICATION_LAG for each in failures):
            return NOT_REPLICATED
        # The Sentinels also replace a primary that was shut down, if it returns with less data.
        has_failed = bool(failures) or seen.keeps_until(write.node) < math.inf
        if seen.uses_sentinel and has_failed and write.node == seen.primary != seen.writes[-1].node:
            return REPLACED
    for erasure in (each for node in seen.nodes for each in erasures(node)):
        def was_given_up(keeper: int) -> bool:
            # A synchronous shard must wait for the absent node, unless that node had left the in-sync set or the wait is over.
            if seen.synchronous and not seen.wrote_without(erasure.node, keeper, before=erasure.start) and not seen.has_waited_for(keeper):
                return False
            return seen.is_absent(keeper) or any(each.node == erasure.node and erasure.end < each.sent < away.end + REPLICATION_LAG
                                                 for away in seen.downtimes_of(keeper) for each in seen.writes)

        if all(map(was_given_up, keepers)):
            return COPY_ABSENT
    if erasures(seen.primary) and all(each.node == seen.primary for each in seen.writes):
        if seen.most_sentinels_stopped or any(has_accepted_more_than_lost(seen, each) for each in erasures(seen.primary)):
            return RESYNCED
    return None


class Stage(NamedTuple):
    event: int
    name: str
    shards: list[Observation]


@dataclasses.dataclass
class Verdict:
    failures: list[str] = dataclasses.field(default_factory=list)
    reasons: set[tuple[int, Reason]] = dataclasses.field(default_factory=set)  # Each with an event that needed it.


def check_schedule(skein: Sequence[Stage], redis: Sequence[Stage]) -> Verdict:
    """Checks the stages that both servers have completed."""
    verdict = Verdict()
    for stage, reference in zip(skein, redis):
        for shard, (seen, expected) in enumerate(zip(stage.shards, reference.shards, strict=True)):
            losses = collections.Counter(explain_loss(seen, write) for write in seen.lost)
            findings = [(reason, f"lost {count} acknowledged writes") for reason, count in losses.items()]
            if needs_reason(seen, expected):
                state = "was down for" if seen.serves else "was still down after"
                findings.append((explain_outage(seen, expected),
                                 f"{state} {seen.seconds_down:.1f} s (Redis: {expected.seconds_down:.1f} s)"))
            for reason, text in findings:
                if reason:
                    verdict.reasons.add((stage.event, reason))
                else:
                    verdict.failures.append(f"{stage.name}: shard {shard} {text}")
    return verdict


def allowed_uses(reason: Reason, events: int) -> int:
    """The minimum is for short runs, in which a few events are a large share."""
    return max(3, math.ceil(events * reason.limit / 100))
