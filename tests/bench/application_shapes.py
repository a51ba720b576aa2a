"""Sixteen shapes of data that applications store, for type_memory.py.

A shape returns the commands for one key, or for one element of a long collection. Collections grow one element at a time.
"""

import random
import string
import uuid
from collections.abc import Callable

Commands = list[list[object]]
NOW = 1_798_761_600_000


class Data:
    """Makes random keys and values. A seed above 0 also changes their usual lengths and the field names."""

    def __init__(self, seed: int) -> None:
        self.dice, self.seed = random.Random(seed), seed
        self.stretch = 2 ** self.dice.uniform(-1, 1) if seed else 1
        self.suffix = "x" * self.dice.randrange(16) if seed else ""
        self.names: dict[str, str] = {}

    def text(self, low: int, high: int) -> str:
        return "x" + self.dice.randbytes(high * 2).hex()[:round(self.dice.randint(low, high) * self.stretch) - 1]

    def key(self, prefix: str, name: object) -> str:
        """Adds a tenant's name of up to eight letters, so that the keys' lengths vary."""
        return f"{prefix}{self.suffix}:{'t' * self.dice.randrange(9)}:{name}"

    def fields(self, **values: object) -> list[object]:
        for name in values.keys() - self.names.keys() if self.seed else ():
            self.names[name] = "".join(random.Random(f"{self.seed}{name}").choices(string.ascii_letters, k=3 + (len(name) * self.seed) % 14))
        return [word for name, value in values.items() for word in (self.names.get(name, name), value)]

    def uuid(self) -> str:
        return str(uuid.UUID(int=self.dice.getrandbits(128)))

    def some(self) -> range:
        """Returns 1 to 50 numbers, and 12 on average."""
        return range(min(50, 1 + int(self.dice.expovariate(1 / 11.7))))

    def event(self) -> list[object]:
        return self.fields(type=self.dice.choice(("created", "updated", "paid")), user=self.dice.randrange(10**7), payload=self.text(20, 50))


def job(data: Data, n: int) -> Commands:
    key = data.key("bull:mail", n)
    return [["HSET", key, *data.fields(name="send-email", data=data.text(80, 220), opts=data.text(40, 80), timestamp=NOW + n, delay=0, priority=0)],
            ["HSET", key, *data.fields(processedOn=NOW + n + 90, ats=1)],
            ["HSET", key, *data.fields(atm=1, returnvalue="null", finishedOn=NOW + n + 200)]]


def profile(data: Data, n: int) -> Commands:
    return [["HSET", data.key("user", 10**6 + n), *data.fields(
        username=data.text(6, 14), email=data.text(16, 28), first_name=data.text(4, 9), last_name=data.text(4, 11), country="DE",
        created_at=NOW // 1000 - n, last_login=NOW // 1000 + n, plan_name="free", login_count=n % 500)]]


def token_bucket(data: Data, n: int) -> Commands:
    key = data.key("bucket:api", 10**6 + n)
    return [["HSET", key, *data.fields(tokens=f"{data.dice.uniform(0, 100):.3f}", last_refill=NOW + n)], ["EXPIRE", key, 9000]]


def rate_limit(data: Data, n: int) -> Commands:
    key = data.key("rate", f"10.{n >> 16}.{n >> 8 & 255}.{n & 255}:{NOW // 60_000}")
    return [["INCRBY", key, data.dice.randrange(1, 200)], ["EXPIRE", key, 9000]]


def small(prefix: str, command: str, element: Callable[[Data, int], list[object]]) -> Callable[[Data, int], Commands]:
    def shape(data: Data, n: int) -> Commands:
        key = data.key(prefix, 10**6 + n)
        return [[command, key, *element(data, index)] for index in data.some()]
    return shape


# Each has the smallest number of keys or elements that is loaded.
SHAPES: dict[str, tuple[int, Callable[[Data, int], Commands]]] = {
    "web login": (40_000, lambda data, n: [["SET", data.key("sess", data.dice.randbytes(14).hex()), data.text(200, 400), "EX", 9000]]),
    "cached JSON": (15_000, lambda data, n: [["SET", data.key("cache:product", 10**6 + n), data.text(400, 3000), "EX", 9000]]),
    "token": (100_000, lambda data, n: [["SET", data.key("token", data.uuid()), data.text(24, 48), "EX", 9000]]),
    "rate limit": (100_000, rate_limit),
    "counter": (100_000, lambda data, n: [["INCRBY", data.key("views", 10**6 + n), int(data.dice.paretovariate(0.5)) % 10**9]]),
    "job hash": (30_000, job),
    "profile hash": (40_000, profile),
    "token-bucket hash": (70_000, token_bucket),
    "small sets": (12_000, small("tags", "SADD", lambda data, index: [data.text(5, 16)])),
    "small sorted sets": (12_000, small("recent", "ZADD", lambda data, index: [NOW + data.dice.randrange(10**9), data.text(10, 24)])),
    "small lists": (10_000, small("inbox", "LPUSH", lambda data, index: [data.text(30, 120)])),
    "small streams": (8_000, small("order", "XADD", lambda data, index: [NOW + 900 * index, *data.event()])),
    "long set, per member": (150_000, lambda data, n: [["SADD", "seen", data.uuid()]]),
    "long sorted set, per member": (150_000, lambda data, n: [["ZADD", "board", data.dice.randrange(10**6), data.key("player", n)]]),
    "long list, per element": (80_000, lambda data, n: [["LPUSH", "queue", data.text(100, 400)]]),
    "long stream, per entry": (150_000, lambda data, n: [["XADD", "events", f"{NOW + n // 3}-*", *data.event()]]),
}
