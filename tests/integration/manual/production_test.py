#!/usr/bin/python3
"""Follows docs/guide/production.md on three hosts in network namespaces. Then it loses each host in turn, and kills all processes.

Each host has a directory in place of its root, and the test runs the commands of the systemd unit itself.
"""

import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import server_binary, wait_until  # noqa: E402
from testbed.counting_writer import CountingWriter, Endpoint, missing_writes  # noqa: E402
from testbed.debian import run  # noqa: E402
from testbed.manual import script_of  # noqa: E402
from testbed.namespaces import NETWORK, run_on_hosts  # noqa: E402
from testbed.resp import Closed  # noqa: E402
from testbed.servers import REPOSITORY  # noqa: E402
from testbed.waiting import patience  # noqa: E402

UNITS = REPOSITORY / "packaging/systemd"


class Host:
    def __init__(self, number, root):
        self.number, self.root, self.address = number, root, HOSTS.address(number)
        self.ports, self.processes = [], []
        for name in ("etc", "var/log"):
            (root / name / "skein").mkdir(parents=True)

    def command(self, script, *arguments):
        script = re.sub(r"/(etc|var/lib|var/log)/skein", rf"{self.root}\g<0>", script).replace("10.0.0.", f"{NETWORK}.")
        script = script.replace("/usr/share/skein", str(REPOSITORY / "conf")).replace("/usr/bin/skein-server", str(server_binary()))
        return HOSTS.inside(HOSTS.host(self.number), "bash", "-euc", script, "-", *arguments)

    def configure(self, script):
        self.ports = re.findall(r"skein-server@(\d+)", run(*self.command('systemctl() { echo "$@"; }\n' + script)))

    def start(self):
        start = re.search(r"^ExecStart=(.*)", (UNITS / "skein-server@.service").read_text(), re.MULTILINE)[1].replace("%i", "$1")
        for port in self.ports:
            run(*self.command((UNITS / "prepare-instance").read_text(), port))
            self.processes.append(subprocess.Popen(self.command(f"mkdir -p /var/lib/skein/$1; exec {start}", port)))

    def kill(self):
        for process in self.processes:
            process.kill()
            process.wait()
        self.processes = []


class Production(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skein-production-")))
        self.hosts = [Host(number, self.folder / str(number)) for number in (1, 2, 3)]
        for host in self.hosts:
            HOSTS.plug(host.number)
            self.addCleanup(host.kill)

    def is_node_healthy(self, address, port):
        try:
            with self.endpoint.connect(address, port) as node:
                return "\nready:1" in node.ask_text("INFO", "server") and all(
                    each["severity"] == "notice" for each in json.loads(node.ask("CLUSTER", "DOCTOR", "JSON"))["findings"])
        except Closed:  # A node of a group disconnects its clients when its role changes.
            return False

    def is_healthy(self):
        return all(self.is_node_healthy(host.address, int(port)) for host in self.hosts for port in host.ports)

    def assert_serves_all_writes(self, step):
        self.writer.wait_for_all_keys()
        self.assertEqual([], missing_writes(self.endpoint, list(self.writer.acknowledged)), step)
        print(f"{step}: the longest pause was {self.writer.longest_outage:.1f} s", flush=True)
        self.writer.longest_outage = 0

    def follow(self, section, **client_options):
        variables = run("bash", "-ec", script_of("production", "Prepare the hosts") + "declare -p password secret")
        for host in self.hosts:
            host.configure(variables + script_of("production", section))
            self.assertLessEqual(len((host.root / "etc/skein/instances.conf").read_text().splitlines()), 6)
            host.start()
        self.endpoint = Endpoint(self.hosts[0].address, re.findall(r'password="(\w+)"', variables), timeout=patience(0.5), **client_options)
        wait_until(self.is_healthy, 30, "the nodes to find each other")
        check = self.hosts[0].command(variables + script_of("production", "Check the result"))
        self.assertNotRegex(run(*check), "kNoAof|kOpenBus")
        wait_until(lambda: "survives the loss of any one host, with every acknowledged write" in run(*check), 30, "DOCTOR's summary")
        self.writer = CountingWriter(self.endpoint, interval=0.005)
        self.writer.start()
        self.addCleanup(self.writer.stop)
        self.assert_serves_all_writes("start")

        for host in self.hosts:
            self.endpoint.host = self.hosts[host.number % 3].address
            HOSTS.pull(host.number)
            host.kill()
            self.assert_serves_all_writes(f"without host {host.number}")
            HOSTS.plug(host.number)
            host.start()
            wait_until(self.is_healthy, 30, f"host {host.number} to rejoin")

        for process in (each for host in self.hosts for each in host.processes):
            process.send_signal(signal.SIGSTOP)  # No node may react to the death of another.
        for host in self.hosts:
            host.kill()
        for host in self.hosts:
            host.start()
        self.assert_serves_all_writes("after all processes were killed")

    def test_a_group(self):
        self.follow("A replica group", group="mymaster")

    def test_a_cluster(self):
        self.follow("A cluster")

    def test_the_bus_needs_a_secret(self):
        for kind in ("cluster", "group"):
            with self.assertRaisesRegex(AssertionError, "cluster-secret"):
                run(server_binary(), "--check-config", REPOSITORY / f"conf/production-{kind}.conf", cwd=self.folder)


def main(namespaces):
    global HOSTS
    HOSTS = namespaces
    return int(namespaces is not None and not unittest.main(verbosity=2, exit=False).result.wasSuccessful())


if __name__ == "__main__":
    sys.exit(run_on_hosts(3, main))
