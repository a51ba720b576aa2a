"""Checks what clients wrote to and read from a key against the value that the key has afterwards. Does no I/O.

Every write APPENDs a token that is sent only once. The value therefore lists the surviving writes in order, and a later
write cannot hide the loss of an earlier one. A write that was not acknowledged may or may not be in the list.
"""

import collections
import dataclasses
import itertools
import re
import threading
from collections.abc import Iterable, Sequence

from .verdicts import Write

TOKEN = re.compile(rb"w\d+\n")


@dataclasses.dataclass
class Violations:
    # Acknowledged writes that are missing.
    lost: list[bytes] = dataclasses.field(default_factory=list)
    # The number of reads that are not a prefix of the value. A read that was merely stale is a prefix.
    undone_reads: int = 0
    # Writes that were applied twice, were never sent, or belong to a transaction that was not applied atomically.
    corrupt: list[bytes] = dataclasses.field(default_factory=list)

    def __bool__(self) -> bool:
        return bool(self.lost or self.undone_reads or self.corrupt)


class History:
    """The operations on one key. Any thread may record them, but `check` requires that recording has ended."""

    _numbers = itertools.count()  # Tokens are unique across keys, so that they can be found in files.

    def __init__(self, key: str) -> None:
        self.key = key
        self.acknowledged: dict[bytes, Write] = {}
        self.reads: collections.Counter[bytes] = collections.Counter()
        self._sent: set[bytes] = set()
        self._transactions: list[Sequence[bytes]] = []
        self._reported: set[bytes] = set()
        self._checked: bytes | None = None
        self._lock = threading.Lock()

    def new_tokens(self, count: int, atomic: bool = False) -> list[bytes]:
        with self._lock:
            tokens = [b"w%d\n" % next(self._numbers) for _ in range(count)]
            self._sent.update(tokens)
            if atomic:
                self._transactions.append(tokens)
            return tokens

    def record_acknowledged(self, tokens: Iterable[bytes], write: Write) -> None:
        with self._lock:
            self.acknowledged.update(dict.fromkeys(tokens, write))

    def record_read(self, value: bytes) -> None:
        with self._lock:
            self.reads[value] += 1

    def find_lost(self, value: bytes, count: int) -> list[bytes]:
        """Returns the new losses among the first `count` acknowledged writes, which must precede the read of `value`."""
        if value == self._checked:
            return []
        present = set(value.splitlines(keepends=True))
        with self._lock:
            return self._unreported([token for token in itertools.islice(self.acknowledged, count) if token not in present])

    def check(self, value: bytes) -> Violations:
        """Returns the violations that no earlier call returned, so that a key can be checked again after later faults."""
        if value == self._checked:
            return Violations()
        self._checked = value
        present = collections.Counter(value.splitlines(keepends=True))
        lost = [token for token in self.acknowledged if token not in present]
        corrupt = [token for token, count in present.items() if count > 1 or token not in self._sent]
        for tokens in self._transactions:
            if b"".join(tokens) not in value:
                corrupt += [token for token in tokens if token in present]
        undone = sum(self.reads.pop(read) for read in list(self.reads) if not value.startswith(read))
        self.record_read(value)
        return Violations(self._unreported(lost), undone, self._unreported(corrupt))

    def _unreported(self, tokens: list[bytes]) -> list[bytes]:
        new = [token for token in dict.fromkeys(tokens) if token not in self._reported]
        self._reported.update(new)
        return new
