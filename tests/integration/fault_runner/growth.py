"""Decides from the samples of a long run whether the use of a resource grows with time. Does no I/O.

A restart frees memory and descriptors, so these are compared within each process that has run for at least half of the time.
Files outlast restarts, so they are compared over the whole run, by the largest value of any node. Both comparisons use the
medians of the first and the last third, which ignore the peaks that follow a fault. What grows by design until the server
cuts it back has a limit instead.
"""

import collections
import re
import statistics
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

MB = 1 << 20
FEWEST_SAMPLES = 9


class Sample(NamedTuple):
    """One node, while the deployment is healthy and has no clients. All nodes of one round have the same time."""

    seconds: float
    node: str
    pid: int
    values: Mapping[str, int]


class Allowance(NamedTuple):
    """How much a median may rise."""

    absolute: int
    share: float = 0


PROCESS_MEASURES = {
    "used memory": Allowance(2 * MB),  # Without the strings that the clients append to.
    "resident memory": Allowance(8 * MB, 0.1),
    "descriptors": Allowance(1),
}
FILE_MEASURES = {
    "snapshot bytes": Allowance(2 * MB),  # The larger of the RDB file and the AOF's base. They include the clients' strings.
    "other disk bytes": Allowance(64 * 1024),  # All but the data files and tail copies, including deleted files that are still open.
    "nodes.conf bytes": Allowance(200),  # Without the two histories below. Its optional fields vary by this much.
}
LIMITS = {
    "AOF percent of rewrite size": 125,  # The nodes of a shard take turns with rewrites, so one may start late.
    "tail copies": 1,  # Of one file. See docs/reference/files.md#kept-copies.
    "replication IDs in nodes.conf": 32,  # Two lists of Lineage::kMaxIds.
    "recovery points in nodes.conf": 8,  # RecoveryPoints::kMaxPoints.
}


def measure_nodes_conf(text: str) -> dict[str, int]:
    """Separates the histories, which grow with each failover or recovery until they are full, from the rest of the file."""
    lineage = re.search(r" syncRecords \S*?,(\w\w?,(?:\w{40},)*\w\w?,(?:\w{40},)*)\s", text)
    assert lineage, f"cannot find the replication IDs in {text}"
    points = "".join(re.findall(r" recoveries \S+", text))
    return {"nodes.conf bytes": len(text) - len(lineage[1]) - len(points), "whole nodes.conf bytes": len(text),
            "replication IDs in nodes.conf": lineage[1].count(",") - 2, "recovery points in nodes.conf": points.count(",") // 3}


class Trend(NamedTuple):
    text: str
    is_violation: bool


def compare_thirds(subject: str, values: Sequence[int], allowance: Allowance) -> Trend:
    third = len(values) // 3
    first, last = statistics.median_low(values[:third]), statistics.median_low(values[-third:])
    allowed = allowance.absolute + round(allowance.share * first)
    return Trend(f"{subject}: {first:,} at first, {last:,} at last ({last - first:+,}, at most {allowed:+,})", last - first > allowed)


def find_trends(samples: Sequence[Sample]) -> Iterator[Trend]:
    """A run that is too short to show growth is a violation too."""
    rounds: dict[float, list[Sample]] = collections.defaultdict(list)
    processes: dict[tuple[str, int], list[Sample]] = collections.defaultdict(list)
    for sample in samples:
        rounds[sample.seconds].append(sample)
        processes[sample.node, sample.pid].append(sample)
    long_lived = [each for each in processes.values()
                  if len(each) >= FEWEST_SAMPLES and 2 * (each[-1].seconds - each[0].seconds) >= max(rounds) - min(rounds)]
    if not long_lived:
        yield Trend(f"no process has run for half of the time and {FEWEST_SAMPLES} steps, so growth cannot be measured", True)
        return
    for series in long_lived:
        process = f"{series[0].node} over {(series[-1].seconds - series[0].seconds) / 60:.0f} minutes"
        for name, allowance in PROCESS_MEASURES.items():
            yield compare_thirds(f"{name} of {process}", [each.values[name] for each in series], allowance)
    for name, allowance in FILE_MEASURES.items():
        yield compare_thirds(name, [max(each.values[name] for each in nodes) for nodes in rounds.values()], allowance)
    for name, limit in LIMITS.items():
        peak = max(samples, key=lambda each: each.values[name])
        yield Trend(f"{name}: up to {peak.values[name]}, on {peak.node} (at most {limit})", peak.values[name] > limit)
