#!/usr/bin/python3
"""Compares the cost of TLS in Skein and redis-server, and measures the effect of malicious peers and connection storms.

    tls.py                      all parts
    tls.py requests --sizes 16 20000 --pipelines 1 16 100

skein-loadgen generates the load. CPU time includes all server threads. The exit code is 1 if a result exceeds its limit.
"""

import argparse
import contextlib
import functools
import itertools
import pathlib
import statistics
import subprocess
import sys
import time

from bench_servers import SERVER_CORE, load, reference_binary, skein_binary, start, wait_until
from testbed import Connection
from testbed.tls import Authority, tls_server, usual
from testbed.tls_peers import RawPeer, allow_many_descriptors, connect_crowd, hello_of

PEERS = 2000
REQUEST_BOUNDS = {1: 0.75, 16: 0.5}


def cpu_of(server):
    time.sleep(0.02)  # the kernel adds a running thread's time when it is next scheduled
    return sum(int(path.read_text().split()[0]) for path in pathlib.Path(f"/proc/{server.pid}/task").glob("*/schedstat"))


def resident(server):
    return int(pathlib.Path(f"/proc/{server.pid}/statm").read_text().split()[1]) * 4096


@contextlib.contextmanager
def both_servers(**options):
    with tls_server(skein_binary(), **options) as ours, tls_server(reference_binary(), **options) as theirs:
        for server in (ours, theirs):
            subprocess.run(["taskset", "-apc", SERVER_CORE, str(server.pid)], check=True, capture_output=True)
        yield ours, theirs


def context_of(identity):
    """Returns a context that uses P-256 for the key exchange, regardless of the machine's openssl.cnf."""
    context = identity.context()
    context.set_ecdh_curve("prime256v1")
    return context


def compare(name, works, rounds, bound):
    """Compares the microseconds that the functions in `works` return. Their order is reversed in every other round."""
    spent = {who: [] for who in works}
    for turn in range(rounds):
        for who in reversed(works) if turn % 2 else works:
            spent[who].append(works[who]())
    ratios = {who: statistics.median(ours / theirs for ours, theirs in zip(each, spent["redis"])) for who, each in spent.items()}
    cells = (f"{who} {statistics.median(each):8.2f} us" + ("" if who == "redis" else f" {ratios[who]:.2f}") for who, each in spent.items())
    print(f"{name:<36}", "   ".join(cells), f"  (at most {bound})" if bound else "", flush=True)
    return bound is None or ratios["skein"] <= bound


def requests(options):
    """Compares the CPU time per request. Skein without TLS is the baseline."""
    is_met = True
    with both_servers() as (ours, theirs), contextlib.ExitStack() as stack:
        plain = start("skein")
        stack.callback(plain.stop)
        identity = ours.folder / "identity.pem"
        identity.write_text(usual().certificate.read_text() + usual().key.read_text())

        def ask(server, *words):
            return load(server, *(["-T", identity] if server.tls else []), "-c", options.clients, *words)

        def cost(server, *words):
            result = ask(server, "-W", 0.7, "-t", 0.5, *words)
            return result["cpu_ns"] / result["ops"] / 1000

        servers = {"skein": ours, "redis": theirs, "skein without TLS": plain}
        for size in options.sizes:
            keys = ("-d", size, "-r", min(1_000_000, 200_000_000 // size))
            for server in servers.values():
                server.ask("FLUSHALL")
                ask(server, "-m", "prefill", "-P", 16, *keys)
            for pipeline, command in itertools.product(options.pipelines, ("get", "set")):
                works = {who: functools.partial(cost, server, "-m", command, "-P", pipeline, *keys) for who, server in servers.items()}
                is_met &= compare(f"{command.upper()} of {size} bytes at {pipeline}", works, options.rounds,
                                  REQUEST_BOUNDS.get(pipeline) if size == 16 else None)
    return is_met


def connections(options):
    count, context, is_met = 200, context_of(usual()), True

    def cost(server):
        before = cpu_of(server)
        for _ in range(count):
            with Connection(server.port, tls=context) as client:
                client.request("PING")
        return (cpu_of(server) - before) / count / 1000

    for auth_clients in ("yes", "no"):
        with both_servers(tls_auth_clients=auth_clients) as servers:
            works = {who: functools.partial(cost, server) for who, server in zip(("skein", "redis"), servers)}
            is_met &= compare(f"new connection, tls-auth-clients {auth_clients}", works, options.rounds, 0.9)
    return is_met


def memory(_):
    """Compares memory per idle connection. Only the second half is counted, because the first also pages in code and fills caches."""
    def add_half(servers, context, stack):
        for server, _ in itertools.product(servers, range(PEERS // 2)):
            stack.enter_context(Connection(server.port, tls=context)).request("PING")
        time.sleep(12)  # redis-server shrinks the buffers of idle clients, and both allocators give pages back
        return [resident(server) for server in servers]

    is_met = True
    for auth_clients in ("yes", "no"):
        with both_servers(tls_auth_clients=auth_clients) as servers, contextlib.ExitStack() as stack:
            before, after = (add_half(servers, context_of(usual()), stack) for _ in range(2))
            ours, theirs = ((late - early) / (PEERS // 2) for early, late in zip(before, after))
        print(f"idle connection, tls-auth-clients {auth_clients:<3} skein {ours:8.0f} B {ours / theirs:.2f}   redis {theirs:8.0f} B   (at most 0.5)", flush=True)
        is_met &= ours <= theirs / 2
    return is_met


def hostile(_):
    floods = {"half handshakes": None,
              "key updates": lambda peer: b"".join(peer.key_update() for _ in range(20)),
              "records of one byte": lambda peer: b"".join(peer.record(b"\n") for _ in range(300)),
              "oversized records": lambda peer: b"\x17\x03\x03\xff\xff" + bytes(60_000)}
    is_met = True
    for name, flood in floods.items():
        with tls_server(skein_binary(), latency_monitor_threshold=1) as server, server.connect() as client, contextlib.ExitStack() as stack:
            if flood:
                peers = [stack.enter_context(contextlib.closing(RawPeer(server.port, usual()))) for _ in range(PEERS)]
                sends = [(peer.socket, flood(peer)) for peer in peers]
            else:
                hello = hello_of(context_of(usual()))
                sends = [(stack.enter_context(Connection(server.port)).socket, hello) for _ in range(PEERS)]
            client.ask("LATENCY", "RESET")
            # Suspend the server so that it finds all the input at once when it resumes.
            subprocess.run(["kill", "-STOP", str(server.pid)], check=True)
            for peer, data in sends:
                peer.sendall(data)
            subprocess.run(["kill", "-CONT", str(server.pid)], check=True)
            slowest, end = 0, time.monotonic() + 3
            while (began := time.monotonic()) < end:
                client.request("PING")
                slowest = max(slowest, time.monotonic() - began)
            longest = max((event[3][1] for _, event in client.ask("LATENCY", "LATEST")), default=0)
            print(f"{PEERS} peers, {name:<24} longest latency event {longest} ms (below 10), slowest PING {slowest * 1000:.1f} ms", flush=True)
            is_met &= longest < 10
    return is_met


def crowd(_):
    is_met = True
    for kind in ("p256", "rsa"):
        identity = Authority("crowd", kind).issue()
        for name, binary in (("skein", skein_binary()), ("redis", reference_binary())):
            server = tls_server(binary, identity)
            server.tls = context_of(identity)
            with server:
                began = time.monotonic()
                connected, tries = connect_crowd(server.port, server.tls, PEERS, 1, 20)
                took = time.monotonic() - began
                print(f"crowd, {kind:<5} {name}: {len(connected)} of {PEERS} connected after {took:.1f} s and {tries} tries", flush=True)
                for peer in connected:
                    peer.close()
                wait_until(lambda each=server: each.ask("PING"), 30, "the server")
            is_met &= name != "skein" or len(connected) == PEERS and took <= 10
    return is_met


PARTS = {part.__name__: part for part in (requests, connections, memory, hostile, crowd)}


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("parts", nargs="*", metavar="part", help=", ".join(PARTS))
    parser.add_argument("--sizes", type=int, nargs="*", default=[16, 1000, 20_000])
    parser.add_argument("--pipelines", type=int, nargs="*", default=[1, 16])
    parser.add_argument("--clients", type=int, default=50)
    parser.add_argument("--rounds", type=int, default=5)
    options = parser.parse_args()
    if unknown := set(options.parts) - set(PARTS):
        parser.error(f"no such part: {', '.join(unknown)}")
    allow_many_descriptors()
    return 0 if all([PARTS[name](options) for name in options.parts or PARTS]) else 1


if __name__ == "__main__":
    sys.exit(main())
