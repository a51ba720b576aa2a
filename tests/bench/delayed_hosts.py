"""Three host addresses in a private network namespace, with an optional delay between them.

A connection without a source address comes from the address that it goes to, so clients have no delay.
"""

import contextlib
import itertools
import os
import pathlib
import subprocess
import sys
from collections.abc import Iterator

from bench_servers import BUILD

from testbed.namespaces import run_ip

HOSTS = ("10.213.78.1", "10.213.78.2", "10.213.78.3")
DEVICE = "delay0"


def enter_namespace() -> None:
    """Restarts this script in a new network namespace, unless that has happened, and adds the hosts."""
    if not os.environ.get("SKEIN_DELAYED_HOSTS"):
        as_root = [] if os.geteuid() == 0 else ["--map-root-user"]
        os.execvpe("unshare", ["unshare", "--net", *as_root, sys.executable, *sys.argv], os.environ | {"SKEIN_DELAYED_HOSTS": "1"})
    run_ip("link", "set", "lo", "up")
    for host in HOSTS:
        run_ip("address", "add", f"{host}/32", "dev", "lo")
    run_ip("tuntap", "add", DEVICE, "mode", "tun")
    run_ip("link", "set", DEVICE, "mtu", "65000", "txqueuelen", "10000", "up")
    for name, value in ((f"{DEVICE}/accept_local", "1"), (f"{DEVICE}/rp_filter", "0"), ("all/rp_filter", "0")):
        pathlib.Path("/proc/sys/net/ipv4/conf", name).write_text(value)
    run_ip("route", "add", "default", "dev", DEVICE, "table", "100")
    # The rule for local addresses moves behind those that `round_trip` adds.
    run_ip("rule", "add", "priority", "100", "lookup", "local")
    run_ip("rule", "del", "priority", "0")


@contextlib.contextmanager
def round_trip(milliseconds: float) -> Iterator[None]:
    """Adds this time to each round trip between two hosts."""
    if milliseconds == 0:
        yield
        return
    with contextlib.ExitStack() as cleanup:
        process = subprocess.Popen([str(BUILD / "bin" / "skein-delay"), DEVICE, str(round(milliseconds * 500))])
        cleanup.callback(process.wait)
        cleanup.callback(process.kill)
        for source, target in itertools.permutations(HOSTS, 2):
            rule = ["priority", "10", "iif", "lo", "from", source, "to", target, "lookup", "100"]
            run_ip("rule", "add", *rule)
            cleanup.callback(run_ip, "rule", "del", *rule)
        yield


def loopback_bytes() -> int:
    """Returns the number of bytes that have been sent without a delay, including their IP headers."""
    [line] = (line for line in pathlib.Path("/proc/net/dev").read_text().splitlines() if line.strip().startswith("lo:"))
    return int(line.split()[1])
