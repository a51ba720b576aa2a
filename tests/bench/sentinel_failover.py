#!/usr/bin/python3
"""Compares the write downtime after a primary fails under Skein's Sentinels and under Redis's.

    sentinel_failover.py               ten trials each at down-after-milliseconds 2000
    sentinel_failover.py --trials 3    a quick estimate
    sentinel_failover.py --signal TERM shuts the primary down gracefully

Three Sentinels monitor three Skein or Redis servers. A client increments a counter until the primary is killed. The script then
tries a write on each replica every few milliseconds. It reports the time beyond down-after-milliseconds until a write succeeds,
and the number of acknowledged writes that the new primary lacks.
"""

import argparse
import random
import signal
import statistics
import sys
import threading
import time

from bench_servers import skein_binary

from testbed import Server, reference_binary, wait_until
from testbed.replication import link_is_up
from testbed.resp import Closed, Connection
from testbed.sentinels import Sentinel, all_say

STEP = 0.003


class Counter:
    """A client that increments a counter until the primary fails."""

    def __init__(self, server):
        self.count = 0
        self._connection = Connection(server.port, server.host)
        self._thread = threading.Thread(target=self._run)
        self._thread.start()

    def _run(self):
        try:
            while True:
                self.count = int(self._connection.request("INCR", "count")[1:])
        except (OSError, Closed, ValueError):
            pass

    def stop(self):
        self._thread.join()
        self._connection.close()
        return self.count


class Probe:
    """Tries writes on one replica. It reconnects after an error, because promotion disconnects clients."""

    def __init__(self, server):
        self.server = server
        self._connection = None

    def succeeds(self):
        try:
            self._connection = self._connection or self.server.connect()
            return self._connection.request("SET", "there", "1") == b"+OK\r\n"
        except (OSError, Closed):
            self._connection = None
            return False


def trial(sentinels_of, servers_of, down_after, end):
    """Returns (seconds from the kill to the first successful write, acknowledged writes, lost writes)."""
    processes = []
    try:
        primary = Server(servers_of).start()
        processes.append(primary)
        replicas = [Server(servers_of, replicaof=f"127.0.0.1 {primary.port}").start() for _ in range(2)]
        processes += replicas
        wait_until(lambda: all(link_is_up(replica) for replica in replicas), 40, "the replicas to sync")
        text = (f"sentinel monitor shop 127.0.0.1 {primary.port} 2\nsentinel down-after-milliseconds shop {down_after}\n"
                "sentinel failover-timeout shop 20000\n")
        sentinels = [Sentinel(sentinels_of, text).start() for _ in range(3)]
        processes += sentinels
        wait_until(lambda: all_say(sentinels, num_slaves="2", num_other_sentinels="2", flags="master"), 40, "Sentinel discovery")
        counter = Counter(primary)
        moment = random.randint(2000, 10000)
        wait_until(lambda: counter.count >= moment, 30, "writes")
        primary.signal(end)
        killed = time.monotonic()
        probes = [Probe(replica) for replica in replicas]
        while True:
            new_primary = next((probe.server for probe in probes if probe.succeeds()), None)
            if new_primary:
                break
            if time.monotonic() - killed > 60:
                raise AssertionError("no replica accepted a write within a minute")
            time.sleep(STEP)
        took = time.monotonic() - killed
        acknowledged = counter.stop()
        kept = int(new_primary.ask("GET", "count") or 0)
        return took, acknowledged, max(0, acknowledged - kept)
    finally:
        for process in processes:
            process.stop()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--trials", type=int, default=10)
    parser.add_argument("--down-after", type=int, default=2000, help="milliseconds")
    parser.add_argument("--signal", choices=("KILL", "TERM"), default="KILL")
    args = parser.parse_args()
    ours, theirs = skein_binary(), reference_binary()
    kinds = {"redis's Sentinels, redis": (theirs, theirs), "redis's Sentinels, Skein": (theirs, ours),
             "Skein's Sentinels, Skein": (ours, ours)}
    results = {kind: [] for kind in kinds}
    for number in range(args.trials):
        for kind, binaries in kinds.items():
            results[kind].append(trial(*binaries, args.down_after, signal.Signals[f"SIG{args.signal}"]))
            print(f"{number + 1}: {kind}: {results[kind][-1][0]:.2f} s", file=sys.stderr, flush=True)
    unavoidable = args.down_after if args.signal == "KILL" else 0
    print(f"seconds beyond {unavoidable} ms from the {args.signal} until a write succeeds, {args.trials} trials each")
    for kind, rows in results.items():
        beyond = sorted(took - unavoidable / 1000 for took, _, _ in rows)
        print(f"{kind:26} median {statistics.median(beyond):5.2f}  best {beyond[0]:5.2f}  worst {beyond[-1]:5.2f}"
              f"  lost {sum(lost for _, _, lost in rows)} of {sum(count for _, count, _ in rows)} acknowledged writes")


if __name__ == "__main__":
    main()
