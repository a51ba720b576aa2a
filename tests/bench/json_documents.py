#!/usr/bin/python3
"""Measures the memory of JSON documents, and the server's CPU time for JSON commands at pipeline 100.

    tests/bench/json_documents.py [SERVER]

Whole documents are compared with SET and GET of the same text. The exit status is 1 if a goal is missed.
"""
import json
import pathlib
import random
import sys
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "integration"))

from testbed.resp import request_bytes  # noqa: E402
from testbed.servers import Server  # noqa: E402

Commands = list[tuple[Any, ...]]
PIPELINE = 100
draw = random.Random(1)
missed: list[str] = []


def text(value: Any) -> str:
    return json.dumps(value, separators=(",", ":"))


def user(i: int) -> dict[str, Any]:
    return {"id": 100000 + i, "name": f"User {i:05}", "email": f"user{i:05}@example.com", "age": 20 + i % 50, "active": True,
            "tags": ["new", "mobile"], "address": {"city": "Coimbra", "zip": "40001"}}


def order() -> dict[str, Any]:
    items = [{"sku": f"SKU-{i:06}", "title": f"Product number {i:03}", "quantity": 1 + i % 4, "price": draw.randrange(1000, 9999) / 100,
              "gift": False, "tags": ["home", "sale"]} for i in range(15)]
    return {"id": "order-000123", "created": "2026-05-04T10:11:12Z", "status": "shipped", "currency": "EUR", "total": 1234.56, "coupon": None,
            "customer": user(1), "items": items}


def embedding() -> dict[str, Any]:
    return {"id": "chunk-1", "text": "some words " * 85, "embedding": [round(draw.uniform(-1, 1), 8) for _ in range(768)]}


def cost(server: Server, commands: Commands) -> float:
    """Returns the main thread's microseconds per command."""
    def cpu() -> int:
        return int(pathlib.Path(f"/proc/{server.pid}/schedstat").read_text().split()[0])

    batches = [b"".join(request_bytes(*words) for words in commands[i:i + PIPELINE]) + request_bytes("PING") for i in range(0, len(commands), PIPELINE)]
    with server.connect() as client:
        client.ask("PING")
        before = cpu()
        for batch in batches:
            client.send(batch)
            tail = b""
            while tail != b"+PONG\r\n":
                received = client.socket.recv(1 << 18)
                assert received, "the server closed the connection"
                tail = (tail + received[-7:])[-7:]
        client.ask("PING")
        return (cpu() - before) / len(commands) / 1000


def compare(name: str, value: float, baseline: float, goal: float | None) -> None:
    print(f"  {name:<38}{value:>12.2f}{baseline:>12.2f}{value / baseline:>8.2f}{goal or '':>7}", flush=True)
    if goal and value > goal * baseline:
        missed.append(name)


def compare_costs(server: Server, name: str, commands: Commands, baseline: Commands, goal: float | None) -> None:
    samples = [(cost(server, commands), cost(server, baseline)) for _ in range(7)]
    compare(f"{name}, µs", min(sample[0] for sample in samples), min(sample[1] for sample in samples), goal)


def whole_documents(server: Server) -> None:
    # The peer's figure is the lower of those recorded for Redis 8.8 and Valkey 9.1, with documents of the same shape and size.
    for name, value, count, peer, share in (("User record", user(1), 10_000, 390, 0.65), ("Order", order(), 2000, 3170, 0.65),
                                            ("768 floats and a text", embedding(), 500, 10_743, 0.7),
                                            ("7,000 user records", [user(i) for i in range(7000)], 5, 2_190_000, 0.65)):
        document, keys = text(value), [f"doc:{i:06}" for i in range(count)]
        print(f"{name}, {len(document)} bytes")
        writes: Commands = [("JSON.SET", key, "$", document) for key in keys]
        cost(server, writes)
        full = int(server.info()["used_memory"])
        server.ask("FLUSHALL", "SYNC")
        compare("bytes per key / the better peer", (full - int(server.info()["used_memory"])) / count, peer, share)
        has_goal = name == "User record"
        compare_costs(server, "JSON.SET / SET", writes, [("SET", key.upper(), document) for key in keys], 4 if has_goal else None)
        compare_costs(server, "JSON.GET / GET", [("JSON.GET", key) for key in keys], [("GET", key.upper()) for key in keys], 3 if has_goal else None)
        server.ask("FLUSHALL", "SYNC")


def single_fields(server: Server) -> None:
    sizes = (64_000, 640)
    for name, path in (("an array", "$[{}]"), ("an object", "$.u{}")):
        print(f"A random record in {name} of 10 MB / of 100 KB")
        for size in sizes:
            users = [user(i) for i in range(size)]
            server.ask("JSON.SET", size, "$", text(users if "[" in path else {f"u{i}": each for i, each in enumerate(users)}))
        for command, field, values in (("JSON.GET", ".age", []), ("JSON.NUMINCRBY", ".id", ["1"]), ("JSON.SET", ".active", ["true", "false", "12345"])):
            large, small = ([(command, size, path.format(record) + field, *values[i:i + 1])
                             for i in range(len(values) or 1) for record in records]
                            for size in sizes for records in [draw.choices(range(size), k=5000 // (len(values) or 1))])
            compare_costs(server, command, large, small, 2)
        if "[" in path:
            large, small = ([("JSON.ARRAPPEND", size, "$", text(user(1))), ("JSON.ARRPOP", size, "$", 0)] * 2500 for size in sizes)
            compare_costs(server, "JSON.ARRAPPEND and ARRPOP 0", large, small, 2)


def main() -> None:
    print(f"{'':<40}{'measured':>12}{'baseline':>12}{'ratio':>8}{'goal':>7}")
    with Server(sys.argv[1] if sys.argv[1:] else None, builtin_modules="json", appendonly="no") as server:
        whole_documents(server)
        single_fields(server)
        assert server.info()["total_error_replies"] == "0"
    sys.exit(f"Missed goals: {'; '.join(missed)}" if missed else 0)


if __name__ == "__main__":
    main()
