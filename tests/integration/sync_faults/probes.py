"""The clients of the availability run, which write to a shard ten times a second and find the writes that it loses."""

import contextlib
import itertools
import math
import re
import threading
import time
from collections.abc import Mapping

from testbed import Server
from testbed.resp import Closed
from verdicts import SHORTEST_OUTAGE, Write

INTERVAL = 0.1
CONNECT_TIMEOUT = 0.3
REPLY_TIMEOUT = 1.0
TOKEN = re.compile(rb"<\d+>")


class Probe:
    """Appends unique tokens to one key. Each node has its own client, so a hanging node does not hide a serving one."""

    def __init__(self, key: str, servers: Mapping[int, Server]) -> None:
        self._key = key
        self._servers = servers
        self._numbers = itertools.count()
        self._acknowledged: list[tuple[bytes, Write]] = []
        self._reported: set[bytes] = set()
        self._latest = Write(min(servers), -math.inf, -math.inf)
        for node in servers:
            threading.Thread(target=self._run, args=(node,), daemon=True).start()

    def _run(self, node: int) -> None:
        while True:
            with contextlib.suppress(OSError, Closed), self._servers[node].connect(CONNECT_TIMEOUT) as connection:
                connection.socket.settimeout(REPLY_TIMEOUT)
                while True:
                    token, sent = b"<%d>" % next(self._numbers), time.monotonic()
                    if connection.request("APPEND", self._key, token).startswith(b":"):
                        self._latest = write = Write(node, sent, time.monotonic())
                        self._acknowledged.append((token, write))
                        time.sleep(INTERVAL)
                    else:
                        self._wait_to_retry()
            self._wait_to_retry()

    def _wait_to_retry(self) -> None:
        """Saves CPU time by waiting longer while the other node serves."""
        for _ in range(10):
            time.sleep(INTERVAL)
            if time.monotonic() - self._latest.acknowledged > 1.5 * INTERVAL:
                return

    def writes_since(self, start: float) -> list[Write]:
        return [write for _, write in self._acknowledged if write.acknowledged > start]

    def serves(self, since: float) -> bool:
        """Returns whether one node, and no other, has acknowledged several writes just now."""
        recent = self.writes_since(max(since, time.monotonic() - 3 * SHORTEST_OUTAGE))
        return len(recent) >= 4 and len({write.node for write in recent}) == 1

    def newest_in(self, data: bytes) -> float:
        """Returns when the newest write in an uncompressed file was acknowledged."""
        present = set(TOKEN.findall(data))
        return max((write.acknowledged for token, write in self._acknowledged if token in present), default=-math.inf)

    def find_new_losses(self) -> list[Write]:
        expected = dict(self._acknowledged)
        present = set(TOKEN.findall(self._servers[self._latest.node].ask("GET", self._key) or b""))
        lost = expected.keys() - present - self._reported
        self._reported |= lost
        return sorted(expected[token] for token in lost)
