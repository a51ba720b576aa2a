#!/usr/bin/python3
"""Follows docs/guide/production.md on hosts in network namespaces. Then it causes failures, or follows the guide's steps for a change.

Each host has a directory in place of its root, and the test runs the commands of the systemd unit itself.
"""

import json
import os
import pathlib
import re
import secrets
import signal
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import deep, server_binary, wait_until  # noqa: E402
from testbed.counting_writer import CountingWriter, Endpoint, Refused, missing_writes  # noqa: E402
from testbed.debian import run  # noqa: E402
from testbed.manual import DOCS, quoted, script_of, steps_of  # noqa: E402
from testbed.namespaces import NETWORK, run_on_hosts  # noqa: E402
from testbed.resp import Closed  # noqa: E402
from testbed.servers import REPOSITORY  # noqa: E402
from testbed.waiting import patience  # noqa: E402

UNITS = REPOSITORY / "packaging/systemd"
RELOAD = "systemctl reload 'skein-server@*'\n"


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

    def reload_count(self, port):
        return (self.root / f"var/log/skein/skein-{port}.log").read_text().count("CONFIG RELOAD: ")

    def edit_and_reload(self, script):
        """Runs a step that ends with `systemctl reload`, and waits until each node has reloaded."""
        assert script.endswith(RELOAD), script
        run(*self.command("systemctl() { :; }\n" + script))
        reload = "\n".join(re.findall(r"^ExecReload=(.*)", (UNITS / "skein-server@.service").read_text(), re.MULTILINE)).replace("%i", "$1")
        for port, process in zip(self.ports, self.processes):
            before = self.reload_count(port)
            run(*self.command(f"MAINPID={process.pid}\n{reload}", port))
            wait_until(lambda: self.reload_count(port) > before, 15, f"{self.address}:{port} to reload")

    def install_copy_of(self, source, script):
        """Runs a step that installs the packages and copies the configuration of `source` through ssh."""
        ssh = f'ssh() {{ test "$1" = {source.address} && bash -c "${{2//"{self.root}"/"{source.root}"}}"; }}'
        run(*self.command(f"set -o pipefail; apt-get() {{ :; }}; {ssh}\n{script}"))

    def kill(self):
        for process in self.processes:
            process.kill()
            process.wait()
        self.processes = []


class ReconnectingWriter(CountingWriter):
    """Logs in again for every write."""

    def __init__(self, endpoint, **options):
        super().__init__(endpoint, **options)
        ask = self._client.ask

        def ask_on_new_connection(*request):
            self._client.close()
            return ask(*request)

        self._client.ask = ask_on_new_connection


class Deployment(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skein-production-")))
        self.hosts = []
        for number in (1, 2, 3):
            self.add_host(number)

    def add_host(self, number):
        host = Host(number, self.folder / str(number))
        HOSTS.plug(number)
        self.addCleanup(host.kill)
        self.hosts.append(host)
        return host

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

    def deploy(self, section, timeout, **client_options):
        variables = run("bash", "-ec", script_of("production", "Prepare the hosts") + "declare -p password secret")
        for host in self.hosts:
            host.configure(variables + script_of("production", section))
            self.assertLessEqual(len((host.root / "etc/skein/instances.conf").read_text().splitlines()), 6)
            host.start()
        self.endpoint = Endpoint(self.hosts[0].address, re.findall(r'password="(\w+)"', variables), timeout=patience(timeout), **client_options)
        wait_until(self.is_healthy, 30, "the nodes to find each other")
        check = self.hosts[0].command(variables + script_of("production", "Check the result"))
        self.assertNotRegex(run(*check), "kNoAof|kOpenBus")
        wait_until(lambda: "survives the loss of any one host, with every acknowledged write" in run(*check), 30, "DOCTOR's summary")
        self.writer = CountingWriter(self.endpoint, interval=0.005)
        self.writer.start()
        self.addCleanup(self.writer.stop)
        self.assert_serves_all_writes("start")


class Production(Deployment):
    def follow(self, section, **client_options):
        self.deploy(section, 0.5, **client_options)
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


class Changes(Deployment):
    """Follows the steps of the other pages while a client writes, with the timeout that the guide recommends."""

    def deploy_cluster(self):
        self.deploy("A cluster", 5)

    def deploy_group(self):
        self.deploy("A replica group", 5, group="mymaster")

    def nodes(self):
        return [(host.address, int(port)) for host in self.hosts for port in host.ports]

    def ask(self, node, *request):
        with self.endpoint.connect(*node) as connection:
            return connection.ask_text(*request)

    def sh(self, host, script):
        return run(*host.command(f"export REDISCLI_AUTH={self.endpoint.passwords[0]}\n{script}"), timeout=120)

    def wait_for_all(self, text, *request):
        wait_until(lambda: all(text in self.ask(node, *request) for node in self.nodes()), 30, f"all nodes to report {text}")

    def wait_healthy(self):
        wait_until(self.is_healthy, 30, "DOCTOR to report no warning")

    def set_everywhere(self, *lines):
        for host in self.hosts:
            host.edit_and_reload("".join(f"echo '{line}' >>/etc/skein/instances.conf\n" for line in lines) + RELOAD)

    def assert_no_request_failed(self, step):
        self.assert_serves_all_writes(step)
        self.assertEqual({}, self.writer.errors, step)

    def reconnect_replicas(self):
        """An open link hides a wrong password, so this closes each replica's link, and requires that the replica logs in again."""
        for node in self.nodes():
            with self.endpoint.connect(*node) as connection:
                if "role:slave" not in connection.ask_text("INFO", "replication"):
                    continue
                self.assertEqual(b":1\r\n", connection.request("CLIENT", "KILL", "TYPE", "master"))
                wait_until(lambda: "master_link_status:up" in connection.ask_text("INFO", "replication"), 10, f"{node} to log in to its primary")
            self.wait_for_all("\nready:1", "INFO", "server")

    def rotate_password(self):
        old, new = self.endpoint.passwords[0], secrets.token_hex(32)
        newcomer = ReconnectingWriter(self.endpoint, interval=0.005, first=10**9)
        newcomer.start()
        self.addCleanup(newcomer.stop)
        steps = steps_of("security", "Rotate a password")
        self.assertEqual(3, len(steps))
        for number, step in enumerate(steps, 1):
            for host in self.hosts:
                host.edit_and_reload(f"old={old} new={new}\n{step}")
                if host is self.hosts[0]:  # The hosts now differ.
                    self.reconnect_replicas()
            self.wait_healthy()
            if number == 2:
                self.endpoint.passwords = [new]
                newcomer.wait_for_all_keys()  # No login with the old password is still under way.
        self.reconnect_replicas()
        newcomer.wait_for_all_keys()
        self.assertEqual({}, newcomer.errors)
        self.assertEqual([], missing_writes(self.endpoint, list(newcomer.acknowledged)))
        self.assert_no_request_failed("after the password change")
        newcomer.stop()

        # The files agree with the running nodes.
        self.hosts[2].kill()
        self.hosts[2].start()
        self.wait_healthy()
        for node in self.nodes():
            with self.assertRaises(Refused):
                Endpoint(node[0], [old]).connect(*node)

    def test_the_password_of_a_cluster(self):
        self.deploy_cluster()
        self.rotate_password()

    def test_the_password_of_a_group(self):
        self.deploy_group()
        self.rotate_password()

    @deep
    def test_the_password_beside_masterauth_and_shared_settings(self):
        self.deploy_cluster()
        self.set_everywhere(f"masterauth {self.endpoint.passwords[0]}", "cluster-settings yes")
        wait_until(lambda: "version" in self.sh(self.hosts[0], "redis-cli cluster apply config set timeout 300"), 30, "a shared setting")
        self.rotate_password()

    @deep
    def test_the_password_that_also_signs_the_bus(self):
        self.deploy_cluster()
        self.set_everywhere(quoted("security", "cluster-bus-port-protected-mode no"))
        self.change_secret("Remove")
        self.rotate_password()
        self.assert_serves_all_writes("after the restart")
        self.change_secret("Enable")

    def change_secret(self, column):
        """Follows a column of the table in "Cluster bus authentication"."""
        old = re.search(r"^cluster-secret (.*)", (self.hosts[0].root / "etc/skein/instances.conf").read_text(), re.MULTILINE)[1]
        new, failures = secrets.token_hex(32), self.writer.errors.total()
        table = (DOCS / "guide/security.md").read_text().split("\n| Step |")[1].split("\n\n")[0]
        names, _, *rows = ([cell.strip() for cell in line.split("|")] for line in f"| Step |{table}".splitlines())
        for row in rows:
            if lines := re.findall(r"`(.*?)`", row[names.index(column)].replace("OLD", old).replace("NEW", new)):
                if row is not rows[0] and column != "Remove":
                    self.wait_for_all("remove it, which is safe now" if row is rows[2] else "which is safe now", "CLUSTER", "DOCTOR")
                self.set_everywhere(*lines)
        self.wait_healthy()
        self.assert_serves_all_writes(f"{column} the secret")
        self.assertEqual(failures, self.writer.errors.total())

    @deep
    def test_settings_users_and_the_secret(self):
        self.deploy_cluster()
        for step in steps_of("operate", "Change a setting") + steps_of("security", "ACL users"):
            for host in self.hosts:
                host.edit_and_reload(step)
        for address, port in self.nodes():
            self.assertEqual(["timeout", "300"], self.sh(self.hosts[0], f"redis-cli -h {address} -p {port} config get timeout").split())
        self.assertEqual("OK\n", self.sh(self.hosts[0], "REDISCLI_AUTH=its-password redis-cli -c --user app set app:1 x"))
        self.change_secret("Rotate")

    @deep
    def test_synchronous_replication_off_and_on(self):
        self.deploy_cluster()
        for line, result in (("cluster-quorum primaries", "sync_quorum:primaries"), ("sync-replication no", "sync_replication_state:off"),
                             ("sync-replication yes", "sync_replication_state:on"), ("cluster-quorum nodes", "sync_quorum:nodes")):
            self.set_everywhere(quoted("operate", line))
            self.wait_for_all(result, "INFO", "cluster")
        self.wait_healthy()
        self.assert_no_request_failed("after both switches")
        self.set_everywhere("min-sync-replicas 2")
        self.assertIn(quoted("operate", "NOREPLICAS"), self.sh(self.hosts[0], "redis-cli -c set hello world"))

    def test_add_and_remove_a_shard(self):
        self.deploy_cluster()
        add_seeds, copy, start, rebalance = steps_of("operate", "Add a shard")
        for host in self.hosts:
            host.edit_and_reload(add_seeds)
        added = [self.add_host(4), self.add_host(5)]
        for host in added:
            host.install_copy_of(self.hosts[0], copy)
            host.configure(start)
            host.start()
        wait_until(lambda: all(len(re.findall(r"@16\d+.* (?:myself,)?(?:master|slave) ", self.ask(node, "CLUSTER", "NODES"))) == 8 for node in self.nodes()),
                   30, "all nodes to list the spares")
        self.sh(self.hosts[0], rebalance)
        self.wait_for_all("cluster_size:4", "CLUSTER", "INFO")
        self.wait_healthy()
        self.assert_no_request_failed("with four shards")

        primary, = (host for host in added if "role:master" in self.ask((host.address, 6379), "INFO", "replication"))
        self.sh(primary, *steps_of("operate", "Remove a shard"))
        self.assert_no_request_failed("after the drain")
        for host in added:
            host.kill()
            self.hosts.remove(host)
        for host in self.hosts:
            host.edit_and_reload("sed -i 's/ 10.0.0.[45]:6379//g' /etc/skein/instances.conf\n" + RELOAD)
        self.wait_for_all("cluster_known_nodes:6", "CLUSTER", "INFO")
        self.wait_healthy()

    def replace_host(self):
        update_seeds, copy, start, forget = steps_of("troubleshooting", "Replace a dead host")
        dead = self.hosts.pop()
        ids = [self.ask((dead.address, int(port)), "CLUSTER", "MYID") for port in dead.ports]
        HOSTS.pull(dead.number)
        dead.kill()
        self.assert_serves_all_writes("without host 3")
        for host in self.hosts:
            host.edit_and_reload(update_seeds)
        new = self.add_host(4)
        new.install_copy_of(self.hosts[0], copy)
        new.configure(start.replace(" skein-server@6380", "") if self.endpoint.group else start)
        new.start()
        for port in new.ports:
            wait_until(lambda: "\nready:1" in self.ask((new.address, int(port)), "INFO", "server"), 60, f"the new node {port} to be ready")
        for each in ids:
            self.sh(self.hosts[0], f"id={each}\n{forget}")
        # Replicas may first have to change shards, which begins after 30 seconds.
        wait_until(self.is_healthy, 120, "DOCTOR to report no warning")
        self.assert_serves_all_writes("with the new host")

    @deep
    def test_replace_a_host_of_a_cluster(self):
        self.deploy_cluster()
        self.replace_host()

    @deep
    def test_replace_a_host_of_a_group(self):
        self.deploy_group()
        self.replace_host()


def main(namespaces):
    global HOSTS
    HOSTS = namespaces
    return int(namespaces is not None and not unittest.main(verbosity=2, exit=False).result.wasSuccessful())


if __name__ == "__main__":
    sys.exit(run_on_hosts(5, main))
