#!/usr/bin/python3
"""Measures how long a CLUSTER APPLY takes to reach every node of a cluster on this machine.

Each sample replaces a password, and ends when the new one works on all nodes. Samples are taken with one shared user,
and again with --users. The script fails if a sample takes longer than --limit or leaves the old password working.
"""

import argparse
import contextlib
import statistics
import sys
import time

from bench_servers import skein_binary

from testbed import Server, wait_until
from testbed.clusters import own_id
from testbed.shared_settings import SHARING, accepts, apply, listing


def start_cluster(count: int, users: int, cleanup: contextlib.ExitStack) -> list[Server]:
    """The users are added before the other nodes join, because each change is written to every node's disk."""
    servers = []
    for _ in range(count):
        servers.append(cleanup.enter_context(Server(skein_binary(), cluster_enabled="yes", repl_diskless_sync_delay=0, **SHARING)))
        cleanup.callback(servers[-1].kill)
    for user in range(users):
        apply(servers[0], "ACL", "SETUSER", f"user{user}", "on", f">password{user}", f"~user{user}:*", "+@all", "-@dangerous")
    shards = (count + 1) // 2
    for index, server in enumerate(servers):
        server.ask("CLUSTER", "SET-CONFIG-EPOCH", index + 1)
        if index < shards:
            server.ask("CLUSTER", "ADDSLOTSRANGE", index * 16384 // shards, (index + 1) * 16384 // shards - 1)
        if index > 0:
            server.ask("CLUSTER", "MEET", servers[0].host, servers[0].port)
    for server in servers:
        wait_until(lambda: sum(node["version"] == users for node in listing(server)["nodes"].values()) == count, 120,
                   "all nodes to have the users")
    for primary, replica in zip(servers, servers[shards:]):
        replica.ask("CLUSTER", "REPLICATE", own_id(primary))
    for server in servers:
        wait_until(lambda: server.info("server")["ready"] == "1", 120, "all nodes to be ready")
    return servers


def sample(servers: list[Server], number: int) -> float:
    """Returns the time until the reply, or until the last pending node has caught up."""
    old, new = f"password{number}", f"password{number + 1}"
    begun = time.monotonic()
    pending = apply(servers[number * 7 % len(servers)], "ACL", "SETUSER", "user0", f">{new}", f"<{old}")
    wait_until(lambda: all(accepts(server, "user0", new) for server in servers if server.address in pending), 60, "pending nodes")
    elapsed = time.monotonic() - begun
    for server in servers:
        if accepts(server, "user0", old) or not accepts(server, "user0", new):
            sys.exit(f"{server.address} lacks the change")
    return elapsed


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--nodes", type=int, default=60)
    parser.add_argument("--users", type=int, default=1000)
    parser.add_argument("--samples", type=int, default=20)
    parser.add_argument("--limit", type=float, default=2, help="in seconds")
    options = parser.parse_args()
    slowest = 0.0
    for users in 1, options.users:
        with contextlib.ExitStack() as cleanup:
            servers = start_cluster(options.nodes, users, cleanup)
            times = [sample(servers, number) for number in range(options.samples)]
            size = (servers[0].folder / "nodes.conf.settings").stat().st_size
        print(f"{options.nodes} nodes, {users} users, a file of {size} bytes: "
              f"median {statistics.median(times) * 1000:.0f} ms, maximum {max(times) * 1000:.0f} ms", flush=True)
        slowest = max(slowest, *times)
    if slowest > options.limit:
        sys.exit(f"A change took longer than {options.limit} s")


if __name__ == "__main__":
    main()
