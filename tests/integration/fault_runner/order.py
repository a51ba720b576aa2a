"""Checks the transactions of one shard for strict serializability. Does no I/O.

Every key is a list that starts empty, and every write appends a token that is sent only once. The final lists therefore
give the order of each key's writes, and whatever a transaction saw of a key limits the length that the list had then.
The transaction must come after the write that produced the lowest possible length, before the write that exceeded the
highest, and after every transaction that ended before it started. A serial order exists exactly if these constraints
have no cycle, so the check needs no search, and takes O(n log n) time.

A count of keys does not say which keys it saw. It is checked only against real time, so some wrong counts can pass.
"""

import bisect
import collections
import dataclasses
import enum
import graphlib
import itertools
import math
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple


class Append(NamedTuple):
    key: str
    token: bytes


class Length(NamedTuple):
    """The list had at least `low` elements, and at most `high` if that is given."""
    key: str
    low: int
    high: int | None


class Tail(NamedTuple):
    """The list ended with these tokens, of which there is at least one."""
    key: str
    tokens: Sequence[bytes]


class KeyCount(NamedTuple):
    keys: int


Step = Append | Length | Tail | KeyCount


class Status(enum.Enum):
    OK = "answered"
    REFUSED = "refused"  # It must have had no effect.
    UNKNOWN = "outcome unknown"  # It may take effect at any time after its start, or never.


@dataclasses.dataclass(eq=False)
class Transaction:
    """One command, MULTI block or script. `start` is read before sending it, and `end` after receiving the reply."""
    description: str
    start: float
    end: float
    steps: Sequence[Step]
    status: Status = Status.OK

    @property
    def deadline(self) -> float:
        return math.inf if self.status is Status.UNKNOWN else self.end

    def __str__(self) -> str:
        return f"[{self.start:.4f} to {self.end:.4f}, {self.status.value}] {self.description}"


class Anomaly(NamedTuple):
    kind: str
    explanation: str


# A number stands for a point in time. These nodes avoid a real-time edge for each pair of transactions.
Node = Transaction | int
REAL_TIME = "it ended before the next one started"


class _Checker:
    def __init__(self, transactions: Sequence[Transaction], final: Mapping[str, Sequence[bytes]]) -> None:
        self._final = final
        # The length of its list after each surviving append.
        self._lengths = {Append(key, token): index + 1 for key in final for index, token in enumerate(final[key])}
        self._writers = {step: each for each in transactions for step in each.steps if isinstance(step, Append)}
        applied = {self._writers.get(append) for append in self._lengths}
        self._executed = [each for each in transactions if each.status is Status.OK or each in applied]
        self._edges: dict[Node, dict[Node, str]] = collections.defaultdict(dict)
        self._exists_by: dict[str, float] = {}

    def check(self, other_keys: int) -> Iterator[Anomaly]:
        for key, tokens in self._final.items():
            for token, count in collections.Counter(tokens).items():
                if Append(key, token) not in self._writers:
                    yield Anomaly("invented write", f"{key} contains {token!r}, which no client appended")
                elif count > 1:
                    yield Anomaly("repeated write", f"{key} contains {token!r} {count} times")
        for transaction in self._executed:
            if anomaly := self._add(transaction):
                yield anomaly
        yield from self._check_counts(other_keys)
        self._add_real_time()
        try:
            graphlib.TopologicalSorter(self._edges).prepare()
        except graphlib.CycleError as error:
            members = [node for node in error.args[1] if isinstance(node, Transaction)]
            yield self._explain_cycle(max(members, key=lambda each: each.start))

    def _writer(self, key: str, length: int) -> Transaction | None:
        tokens = self._final.get(key, ())
        return self._writers.get(Append(key, tokens[length - 1])) if 1 <= length <= len(tokens) else None

    def _lengths_before(self, step: Append | Length | Tail) -> range:
        """Returns the lengths that the list can have had when the step ran."""
        tokens = self._final.get(step.key, ())
        if isinstance(step, Length):
            return range(step.low, min(len(tokens), len(tokens) if step.high is None else step.high) + 1)
        if isinstance(step, Append):
            return range(self._lengths[step] - 1, self._lengths[step]) if step in self._lengths else range(0)
        end = self._lengths.get(Append(step.key, step.tokens[-1]), 0)
        matches = list(tokens[max(0, end - len(step.tokens)):end]) == list(step.tokens)
        return range(end, end + 1) if matches else range(0)

    def _add(self, transaction: Transaction) -> Anomaly | None:
        """Adds the transaction's constraints up to the first that is impossible by itself, and returns that one."""
        if transaction.status is Status.REFUSED:
            return Anomaly("refused write applied", f"{transaction}\n  but the final data contains its write")
        known: dict[str, range] = {}
        for step in transaction.steps:
            if isinstance(step, KeyCount):
                continue
            key, lengths = step.key, self._lengths_before(step)
            if not lengths:
                kind = ("undone read" if not isinstance(step, Append)
                        else "lost write" if transaction.status is Status.OK else "partial transaction")
                return Anomaly(kind, f"{transaction}\n  but the final list, of length {len(self._final.get(key, ()))}, rules out {step}")
            earlier = known.get(key, lengths)
            low, high = max(earlier[0], lengths[0]), min(earlier[-1], lengths[-1])
            if low > high:
                return Anomaly("not isolated", f"{transaction}\n  but its earlier steps left {key} with a length of "
                                               f"{earlier[0]} to {earlier[-1]}, which rules out {step}")
            known[key] = range(low + 1, low + 2) if isinstance(step, Append) else range(low, high + 1)
            if known[key][0] > 0:
                self._exists_by[key] = min(self._exists_by.get(key, math.inf), transaction.deadline)
            for kind, first, second, reason in (
                    ("effect before its request", self._writer(key, low), transaction, f"it wrote element {low} of {key}, which the next one found"),
                    ("stale reply", transaction, self._writer(key, high + 1), f"it missed element {high + 1} of {key}, which the next one wrote")):
                if first is None or second is None or first is second:
                    continue
                if second.deadline < first.start:
                    return Anomaly(kind, _describe_cycle([(first, reason), (second, REAL_TIME)]))
                self._edges[first][second] = reason
        return None

    def _check_counts(self, other_keys: int) -> Iterator[Anomaly]:
        certain = sorted(self._exists_by.values())
        possible = sorted(creator.start for key in self._final if (creator := self._writer(key, 1)))
        for transaction in self._executed:
            for step in transaction.steps:
                if isinstance(step, KeyCount):
                    low = other_keys + bisect.bisect_left(certain, transaction.start)
                    high = other_keys + bisect.bisect_right(possible, transaction.deadline)
                    if not low <= step.keys <= high:
                        yield Anomaly("wrong key count", f"{transaction}\n  but the shard had {low} to {high} keys then")

    def _add_real_time(self) -> None:
        by_deadline = sorted(self._executed, key=lambda each: each.deadline)
        deadlines = [each.deadline for each in by_deadline]
        # Node n is the time by which n transactions have ended.
        for ended, transaction in enumerate(by_deadline, 1):
            self._edges[ended - 1][ended] = self._edges[transaction][ended] = REAL_TIME
            self._edges[bisect.bisect_left(deadlines, transaction.start)][transaction] = REAL_TIME

    def _explain_cycle(self, origin: Transaction) -> Anomaly:
        """Describes the cycle through `origin` that has the fewest transactions."""
        previous: dict[Node, Node] = {}
        queue: collections.deque[Node] = collections.deque([origin])
        while origin not in previous:
            node = queue.popleft()
            for successor in self._edges[node]:
                if successor not in previous:
                    previous[successor] = node
                    (queue.appendleft if isinstance(successor, int) else queue.append)(successor)
        path = [origin, previous[origin]]
        while path[-1] is not origin:
            path.append(previous[path[-1]])
        links = [(first, self._edges[first][second]) for first, second in itertools.pairwise(reversed(path))
                 if isinstance(first, Transaction)]
        uses_time = any(reason == REAL_TIME for _, reason in links)
        return Anomaly("real-time cycle" if uses_time else "dependency cycle", _describe_cycle(links))


def _describe_cycle(links: Sequence[tuple[Transaction, str]]) -> str:
    return "Each of these must precede the next, and the last must precede the first:" + "".join(
        f"\n  {transaction}\n    because {reason}" for transaction, reason in links)


def find_anomalies(transactions: Sequence[Transaction], final: Mapping[str, Sequence[bytes]], other_keys: int = 0) -> list[Anomaly]:
    """Returns the transactions that are impossible by themselves, and one cycle among the rest if there is any.

    `final` has the lists as read after all transactions. The shard had `other_keys` more keys throughout.
    """
    return list(_Checker(transactions, final).check(other_keys))
