"""A client that reaches a deployment through one address, and a writer that remembers which of its writes were acknowledged."""

import collections
import itertools
import threading
import time

from .resp import Closed, Connection, parse_reply, texts
from .waiting import wait_until

DISCOVERY_PORT = 26379
KEYS = [f"counter:{number}" for number in range(64)]


class Refused(OSError):
    """An error reply."""


class Endpoint:
    """The settings that an application is given. A test changes `passwords` while clients run, and they try each one."""

    def __init__(self, host, passwords, tls=None, group=None, timeout=3, port=6379):
        self.host, self.passwords, self.tls, self.group, self.timeout, self.port = host, passwords, tls, group, timeout, port

    def connect(self, host=None, port=None):
        """With TLS, it verifies that the certificate has the name of the host."""
        connection = Connection(port or self.port, host or self.host, timeout=self.timeout)
        try:
            if self.tls:
                connection.socket = self.tls.wrap_socket(connection.socket, server_hostname=host or self.host)
            if port != DISCOVERY_PORT and not any(connection.request("AUTH", each) == b"+OK\r\n" for each in self.passwords):
                raise Refused("WRONGPASS")
        except (OSError, Closed):
            connection.close()
            raise
        return connection

    def first_host(self):
        if not self.group:
            return self.host
        with self.connect(port=DISCOVERY_PORT) as discovery:
            kind, address = parse_reply(discovery.request("SENTINEL", "GET-MASTER-ADDR-BY-NAME", self.group))
        if kind != "*" or not address:
            raise Refused("NOPRIMARY")
        return texts(address)[0]


class Client:
    def __init__(self, endpoint):
        self._endpoint, self._connections, self._owners = endpoint, {}, {}

    def ask(self, command, key, *arguments):
        """Follows MOVED, and raises OSError for any other failure. It never repeats a command that may have been executed."""
        try:
            for _ in range(5):
                owner = self._owners.get(key)
                if owner not in self._connections:
                    self._connections[owner] = self._endpoint.connect(*(owner or [self._endpoint.first_host()]))
                kind, payload = parse_reply(self._connections[owner].request(command, key, *arguments))
                if kind != "-":
                    return payload
                if not payload.startswith(b"MOVED"):
                    break
                host, _, port = payload.decode().split()[2].rpartition(":")
                self._owners[key] = host, int(port)
            raise Refused(payload.decode().split()[0])
        except (OSError, Closed) as error:
            self.close()
            raise ConnectionResetError() if isinstance(error, Closed) else error

    def close(self):
        self._owners.clear()
        while self._connections:
            self._connections.popitem()[1].close()


def missing_writes(endpoint, numbers):
    """Returns those of a writer's numbers that the deployment does not have exactly once."""
    client, stored = Client(endpoint), collections.Counter()
    for key in KEYS:
        stored.update(map(int, wait_until(lambda: client.ask("GET", key) or b" ", 90, f"a reply for {key}").split()))
    client.close()
    return [number for number in numbers if stored[number] != 1]


class CountingWriter(threading.Thread):
    """Appends 0, 1, 2 and so on to the keys in turn, so that no later write can hide a lost one."""

    def __init__(self, endpoint, interval=0.03, first=0):
        super().__init__(daemon=True)
        self._client, self._interval, self._stopping = Client(endpoint), interval, threading.Event()
        self._first = first
        self.acknowledged, self.errors = [], collections.Counter()
        self.longest_outage = 0  # The seconds from a key's failed write to its next successful one.
        self.longest_pause = 0  # The seconds between two successful writes to any keys.

    def run(self):
        failing_since, last_success = {}, None
        for number in itertools.count(self._first):
            key = KEYS[number % len(KEYS)]
            if self._stopping.wait(self._interval):
                break
            begun = time.monotonic()
            try:
                self._client.ask("APPEND", key, f"{number} ")
            except OSError as error:
                self.errors[str(error) if isinstance(error, Refused) else type(error).__name__] += 1
                failing_since.setdefault(key, begun)
                continue
            now = time.monotonic()
            self.longest_pause, last_success = max(self.longest_pause, now - (last_success or now)), now
            self.acknowledged.append(number)
            self.longest_outage = max(self.longest_outage, now - failing_since.pop(key, begun))
        self._client.close()

    def wait_for_all_keys(self):
        first = len(self.acknowledged)
        wait_until(lambda: len({number % len(KEYS) for number in self.acknowledged[first:]}) == len(KEYS), 90, "a write to every key")

    def stop(self):
        self._stopping.set()
        self.join(60)
