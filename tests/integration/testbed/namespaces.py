"""Hosts of their own: network namespaces joined by a bridge, whose cables can be pulled.

The bridge is in a namespace too, and whoever wants to talk to the hosts runs in there: nothing of
the machine's own network is touched.
"""

import contextlib
import ctypes
import os
import subprocess
import sys

from .ports import BUS_OFFSET
from .runner import report_skip

NETWORK = "10.213.77"


def run_ip(*words):
    done = subprocess.run(["ip", *words], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    if done.returncode != 0:
        raise OSError(f"ip {' '.join(words)}: {done.stdout.strip()}")
    return done.stdout


class Namespaces:
    """`count` hosts at 10.213.77.1 and up, or elsewhere. Raises OSError where it is not permitted."""

    def __init__(self, count, name=None, network=NETWORK, first=1):
        self.name = name or f"sk{os.getpid()}"
        self.count = count
        self.network = network
        self.first = first  # the first host's last number

    @property
    def bridge(self):
        return f"{self.name}b"

    def host(self, number):
        return f"{self.name}h{number}"

    def address(self, number):
        return f"{self.network}.{self.first + number - 1}"

    def make(self):
        try:
            run_ip("netns", "add", self.bridge)
            run_ip("-n", self.bridge, "link", "set", "lo", "up")
            run_ip("-n", self.bridge, "link", "add", "br0", "type", "bridge")
            run_ip("-n", self.bridge, "addr", "add", f"{self.network}.254/24", "dev", "br0")
            run_ip("-n", self.bridge, "link", "set", "br0", "up")
            for number in range(1, self.count + 1):
                self.add_host(number)
        except OSError:
            self.remove()
            raise
        return self

    def add_host(self, number):
        """Creates a host. Its MAC address is fixed, so that the peers' ARP caches stay valid if it is created again."""
        run_ip("netns", "add", self.host(number))
        run_ip("-n", self.host(number), "link", "set", "lo", "up")
        run_ip("-n", self.bridge, "link", "add", f"port{number}", "type", "veth", "peer", "name", "eth0",
               "address", f"02:00:00:00:00:{number:02x}", "netns", self.host(number))
        run_ip("-n", self.bridge, "link", "set", f"port{number}", "master", "br0")
        run_ip("-n", self.bridge, "link", "set", f"port{number}", "up")
        run_ip("-n", self.host(number), "addr", "add", f"{self.address(number)}/24", "dev", "eth0")
        run_ip("-n", self.host(number), "link", "set", "eth0", "up")

    def remove_host(self, number):
        """Removes a host with its TCP connections, without notifying the peers."""
        run_ip("-n", self.bridge, "link", "del", f"port{number}")
        run_ip("netns", "del", self.host(number))

    def remove(self):
        """Its interfaces go with it."""
        for name in [self.host(number) for number in range(1, self.count + 1)] + [self.bridge]:
            subprocess.run(["ip", "netns", "del", name], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, check=False)

    def enter_bridge(self):
        """Moves this thread, and those that it starts later, to where all hosts can be reached."""
        with open(f"/run/netns/{self.bridge}") as bridge:
            if ctypes.CDLL(None, use_errno=True).setns(bridge.fileno(), 0):
                raise OSError(ctypes.get_errno(), "cannot enter the bridge's namespace")

    def pull(self, number):
        """Packets go nowhere and nobody is told: no reset, no refusal."""
        run_ip("-n", self.bridge, "link", "set", f"port{number}", "nomaster")

    def plug(self, number):
        run_ip("-n", self.bridge, "link", "set", f"port{number}", "master", "br0")

    def inside(self, name, *words):
        """The command that runs `words` in there. It has the pid of what it runs."""
        return ["ip", "netns", "exec", name, *words]


@contextlib.contextmanager
def dropped_packets(matches):
    """Drops the incoming TCP packets that any of these iptables matches selects. It works only under run_on_hosts()."""
    if "SKEIN_NAMESPACES" not in os.environ:
        raise OSError("firewall rules need a private network namespace")
    rules = [["INPUT", "-p", "tcp", *match.split(), "-j", "DROP"] for match in matches]
    for rule in rules:
        subprocess.run(["iptables", "-w", "-A", *rule], check=True)
    try:
        yield
    finally:
        for rule in rules:
            subprocess.run(["iptables", "-w", "-D", *rule], check=True)


def unanswered_connects(server):
    """Drops new connections to a cluster node, as if its address had vanished."""
    return dropped_packets([f"-d {server.host} --syn --dport {port}" for port in (server.port, server.port + BUS_OFFSET)])


def run_on_hosts(count, run):
    """The result of `run(namespaces)`, called where all hosts can be reached: this very script is started again there.

    Where namespaces are not permitted it is run(None), here.
    """
    if name := os.environ.get("SKEIN_NAMESPACES"):
        return run(Namespaces(count, name))
    namespaces = Namespaces(count)
    try:
        namespaces.make()
    except OSError as refused:
        report_skip("tests on several hosts", f"no network namespaces: {refused}")
        return run(None)
    try:
        words = namespaces.inside(namespaces.bridge, sys.executable, os.path.abspath(sys.argv[0]), *sys.argv[1:])
        return subprocess.run(words, env=os.environ | {"SKEIN_NAMESPACES": namespaces.name}, check=False).returncode
    finally:
        namespaces.remove()
