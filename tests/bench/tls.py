#!/usr/bin/python3
"""What TLS costs, beside redis-server over TLS in one run, and what hostile peers and a crowd can do.

  tls.py                      all parts
  tls.py requests --sizes 16 20000 --pipelines 1 16 100

The load is stock redis-benchmark's; processor time is that of all the server's threads. The exit code is 1 where a bound is missed.
"""

import argparse
import contextlib
import pathlib
import statistics
import subprocess
import sys
import time

from bench_servers import CLIENT_CORE, SERVER_CORE, reference_binary, skein_binary, wait_until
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
def both(**options):
    with tls_server(skein_binary(), **options) as ours, tls_server(reference_binary(), **options) as theirs:
        for server in (ours, theirs):
            subprocess.run(["taskset", "-apc", SERVER_CORE, str(server.pid)], check=True, capture_output=True)
        yield ours, theirs


def spend(server, work):
    before = cpu_of(server)
    work(server)
    return cpu_of(server) - before


def context_of(identity):
    """With P-256 for the keys of the connection, too, whatever the machine's openssl.cnf prefers."""
    context = identity.context()
    context.set_ecdh_curve("prime256v1")
    return context


def compare(name, servers, work, count, rounds, bound, idle=lambda server: None):
    """`work` takes a server, and so does `idle`, whose cost is taken off. They take turns, and so does who begins."""
    spent = {server: [] for server in servers}
    for turn in range(rounds):
        for server in servers[::-1] if turn % 2 else servers:
            spent[server].append((spend(server, work) - spend(server, idle)) / count / 1000)
    ratio = statistics.median(ours / theirs for ours, theirs in zip(*spent.values()))
    ours, theirs = (statistics.median(each) for each in spent.values())
    print(f"{name:<36} skein {ours:8.2f} us  redis {theirs:8.2f} us  {ratio:.2f}" + (f"  (at most {bound})" if bound else ""), flush=True)
    return bound is None or ratio <= bound


def requests(options):
    is_met = True
    with both() as servers:
        for size in options.sizes:
            for pipeline in options.pipelines:
                count = 50_000 * min(pipeline, 16) // (1 + size // 4000)
                for command in ("set", "get"):
                    def work(server, words=("-t", command, "-d", size, "-P", pipeline, "-n", count)):
                        words = ["taskset", "-c", CLIENT_CORE, "redis-benchmark", *usual().cli_words, "-p", server.port, "-c",
                                 options.clients, "-r", 1000, "-q", *words]
                        subprocess.run([str(word) for word in words], check=True, capture_output=True)

                    is_met &= compare(f"{command.upper()} of {size} bytes at {pipeline}", servers, work, count, options.rounds,
                                      REQUEST_BOUNDS.get(pipeline) if size == 16 else None,
                                      idle=lambda server: work(server, ("-t", "get", "-n", options.clients)))
    return is_met


def connections(options):
    count, context, is_met = 200, context_of(usual()), True

    def work(server):
        for _ in range(count):
            with Connection(server.port, tls=context) as client:
                client.request("PING")

    for proof in ("yes", "no"):
        with both(tls_auth_clients=proof) as servers:
            is_met &= compare(f"new connection, tls-auth-clients {proof}", servers, work, count, options.rounds, 0.9)
    return is_met


def memory(_):
    each = []
    with both() as servers:
        for server in servers:
            with contextlib.ExitStack() as stack:
                server.tls, before = context_of(usual()), resident(server)
                for _ in range(PEERS):
                    stack.enter_context(server.connect()).request("PING")
                time.sleep(12)  # redis-server shrinks the buffers of idle clients, and both allocators give pages back
                each.append((resident(server) - before) / PEERS)
    print(f"{'idle connection, resident':<36} skein {each[0]:8.0f} B   redis {each[1]:8.0f} B   {each[0] / each[1]:.2f}  (at most 0.5)")
    return each[0] <= each[1] / 2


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
            # All of it is there when the node goes on.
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
