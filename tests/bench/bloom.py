#!/usr/bin/python3
"""Compares the server's CPU time for BF.ADD and BF.EXISTS with SADD and SISMEMBER, and measures false positive rates.

    tests/bench/bloom.py [SERVER]

Each run adds distinct items to one key at pipeline 100, and then looks up as many, half of which are present.
"""
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "integration"))

from testbed.resp import request_bytes  # noqa: E402
from testbed.servers import Server  # noqa: E402

PIPELINE = 100
ERROR = 0.01


def run(server: Server, command: str, items: range) -> tuple[float, float]:
    """Returns the main thread's nanoseconds per command, and the share of the replies that were 1."""
    def cpu() -> int:
        return int(pathlib.Path(f"/proc/{server.pid}/schedstat").read_text().split()[0])

    batch = request_bytes(command, "key", "item:" + "0" * 11).replace(b"0" * 11, b"%011d") * PIPELINE
    ones, before = 0, cpu()
    with server.connect() as client:
        for start in items[::PIPELINE]:
            client.send(batch % tuple(range(start, start + PIPELINE)))
            ones += client.read_exactly(4 * PIPELINE).count(b"1")
    return (cpu() - before) / len(items), ones / len(items)


def main() -> None:
    print(f"{'items':>9}  {'key':<22}{'add, ns':>9}{'lookup, ns':>12}{'bytes/item':>12}{'false positives':>17}")
    with Server(sys.argv[1] if sys.argv[1:] else None, builtin_modules="bloom") as server:
        for count, rounds in ((10_000, 20), (100_000, 5), (1_000_000, 2)):
            for name, capacity in (("set", 0), ("reserved filter", count), ("filter grown from 100", 100)):
                add, lookup = ("BF.ADD", "BF.EXISTS") if capacity else ("SADD", "SISMEMBER")
                times = []
                for _ in range(rounds):
                    server.ask("FLUSHALL")
                    if capacity:
                        server.ask("BF.RESERVE", "key", ERROR, capacity)
                    times.append((run(server, add, range(count))[0], run(server, lookup, range(count // 2, count * 3 // 2))[0]))
                rate = run(server, lookup, range(count, count + 300_000))[1]
                adding, looking = map(min, zip(*times))
                print(f"{count:>9}  {name:<22}{adding:>9.0f}{looking:>12.0f}{server.ask('MEMORY', 'USAGE', 'key') / count:>12.1f}{rate:>17.3%}")


if __name__ == "__main__":
    main()
