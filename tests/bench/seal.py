#!/usr/bin/python3
"""Measures what the seal costs with synchronous replication and appendfsync always. It takes about a minute.

Fifty clients send SET without pipelining to a primary with one replica, with sync-seal-writes on and off in alternating
rounds. This is done on the disk that holds $TMPDIR, and again with each fsync delayed by 2 ms. The script needs the
build targets skein-server, skein-loadgen and disk_recorder. It fails if a sample did not run in the intended state.
"""

import argparse
import contextlib
import statistics

from bench_servers import BUILD, load, skein_binary
from sync_replication import spread, wait_roles

from testbed import Server, wait_until
from testbed.clusters import nodes, own_id
from testbed.shards import Roles
from testbed.sync import wait_info

RECORDER = BUILD / "tests" / "integration" / "libdisk_recorder.so"
SEAL_STATES = {"yes": "always", "no": "shutdown"}


def start_shard(delay_micros: int, cleanup: contextlib.ExitStack) -> Roles:
    prefix = ["env", f"LD_PRELOAD={RECORDER}", f"DISK_SYNC_MICROS={delay_micros}"] if delay_micros else []
    servers = []
    for _ in range(2):
        servers.append(cleanup.enter_context(Server(
            skein_binary(), prefix=prefix, cluster_enabled="yes", sync_replication="yes", appendonly="yes",
            appendfsync="always", auto_aof_rewrite_percentage=0, repl_diskless_sync_delay=0, shutdown_timeout=0)))
    primary, replica = servers
    primary.ask("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
    replica.ask("CLUSTER", "MEET", primary.host, primary.port)
    wait_until(lambda: own_id(primary) in nodes(replica), 30, "the nodes to meet")
    replica.ask("CLUSTER", "REPLICATE", own_id(primary))
    return wait_roles(servers, True)


def sample(roles: Roles, setting: str, seconds: float) -> float:
    """Returns the writes per second."""
    for server in roles:
        server.ask("CONFIG", "SET", "sync-seal-writes", setting)
        wait_info(server, sync_seal_state=SEAL_STATES[setting], sync_replicas_in_sync=1)
    expected = (roles.primary.info()["sync_record"], SEAL_STATES[setting])
    result = load(roles.primary, "-m", "set", "-r", 100_000, "-d", 16, "-c", 50, "-P", 1, "-W", 0.2, "-t", seconds)
    for info in (server.info() for server in roles):
        if (info["sync_record"], info["sync_seal_state"]) != expected:
            raise SystemExit("The in-sync set or the seal's state changed during a sample.")
    return float(result["ops"] / result["seconds"])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=7, help="the number of samples for each figure")
    parser.add_argument("--seconds", type=float, default=1.5, help="the duration of a sample")
    args = parser.parse_args()
    if args.rounds < 1:
        parser.error("--rounds must be at least 1")
    if not RECORDER.exists():
        parser.error(f"{RECORDER} is missing: build the target disk_recorder")
    for title, delay_micros in (("The real disk", 0), ("Each fsync delayed by 2 ms", 2000)):
        rates: dict[str, list[float]] = {setting: [] for setting in SEAL_STATES}
        with contextlib.ExitStack() as cleanup:
            roles = start_shard(delay_micros, cleanup)
            for number in range(args.rounds):
                for setting in sorted(rates, reverse=number % 2 == 1):
                    rates[setting].append(sample(roles, setting, args.seconds))
        print(title)
        for setting, values in rates.items():
            print(f"  sync-seal-writes {setting:3}  writes per second: {spread(values, ',.0f')}")
        cost = 1 - statistics.median(rates["yes"]) / statistics.median(rates["no"])
        print(f"  The seal costs {cost:.0%} of the throughput.", flush=True)


if __name__ == "__main__":
    main()
