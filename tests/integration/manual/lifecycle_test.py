#!/usr/bin/python3
"""Takes a production group and a production cluster through the guide's pages, on hosts with systemd and the packages.

Each deployment starts with the packages in $SKEIN_PREVIOUS_PACKAGES. All hosts reboot after each page, while a client writes.
The test needs root. Each class enters a network of its own, so name one class on the command line.
"""

import json
import os
import pathlib
import re
import secrets
import shlex
import signal
import subprocess
import sys
import tempfile
import unittest
import urllib.request

import yaml

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import wait_until  # noqa: E402
from testbed.counting_writer import CountingWriter, Endpoint, missing_writes  # noqa: E402
from testbed.debian import Booted, Root, make_packages, run  # noqa: E402
from testbed.manual import indented_commands, prometheus_example_with_tls, quoted, script_of, steps_of  # noqa: E402
from testbed.namespaces import Namespaces  # noqa: E402
from testbed.packages import debian_packages  # noqa: E402
from testbed.resp import Closed, Connection  # noqa: E402
from testbed.servers import REPOSITORY  # noqa: E402
from testbed.tls import home  # noqa: E402

HOSTS = 5
SHARED_FILE = "etc/skein/instances.conf"
TLS_OPTIONS = "--tls --cacert /etc/skein/ca.crt --cert /etc/skein/node.crt --key /etc/skein/node.key"
METRICS_OFFSET = 2742


class Host:
    def __init__(self, network, number, image):
        self.network, self.number, self.address = network, number, network.address(number)
        self.root = Root(copy_of=image.path)
        self.ports = []
        self.machine = None

    def boot(self):
        self.machine = Booted(self.root, self.network.host(self.number))

    def halt(self):
        if self.machine:
            self.machine.stop()
        self.machine = None

    def remove(self):
        self.halt()
        self.root.remove()

    def status(self):
        return self.machine.run("systemctl status --no-pager 'skein-server@*' || true; tail -n 25 /var/log/skein/*.log", check=False) if self.machine else "off"


class Lifecycle:
    section = None  # Its section of production.md.
    group = None

    def prepare_image(self):
        """Downloads everything that the hosts need, because they have no route to the outside."""
        debian_packages("prometheus")
        run("cp", "-r", os.environ["SKEIN_PREVIOUS_PACKAGES"], self.image.path / "previous")
        make_packages(self.image.path / "current")
        self.image.run("""apt-get -qq update; apt-get -qq -y --no-install-recommends install systemd-sysv openssl
                          for each in previous current; do apt-get -qq -y --download-only install /$each/skein-{server,tools}.deb logrotate; done""")

    def install_release(self, host, release):
        host.machine.run(f"cd /{release}\n" + script_of("install", "Install the packages"))

    def setUp(self):
        debian_packages("systemd-container")
        self.image = Root()
        self.addCleanup(self.image.remove)
        self.prepare_image()
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skein-lifecycle-")))
        self.network = Namespaces(HOSTS, network="10.0.0").make()
        self.addCleanup(self.network.remove)
        self.network.enter_bridge()
        self.hosts = []
        self.tls = ""

    def add_host(self, number, release):
        host = Host(self.network, number, self.image)
        self.addCleanup(host.remove)
        host.boot()
        self.install_release(host, release)
        self.hosts.append(host)
        return host

    def sh(self, host, script):
        """Runs commands in a shell in which the operator has set the password and the TLS options."""
        return host.machine.run(f"export REDISCLI_AUTH={self.endpoint.passwords[-1]}; tls='{self.tls}'\n{script}")

    def on_all(self, script):
        for host in self.hosts:
            self.sh(host, script)

    def cli(self, command, host=None, port=6379):
        return self.sh(host or self.hosts[0], f"redis-cli -e $tls -p {port} {command}")

    def nodes(self):
        return [(host.address, port) for host in self.hosts for port in host.ports]

    def reports(self):
        for address, port in self.nodes():
            with self.endpoint.connect(address, port) as node:
                yield node.ask_text("INFO", "server"), json.loads(node.ask("CLUSTER", "DOCTOR", "JSON"))

    def wait_healthy(self):
        problems = []

        def is_healthy():
            try:
                problems[:] = [problem for info, report in self.reports() for problem in [
                    *re.findall(r"not_ready_reason.*", info), *(each for each in report["findings"] if each["severity"] != "notice")]]
            except (OSError, Closed) as error:
                problems[:] = [repr(error)]
            return not problems

        try:
            wait_until(is_healthy, 150)
        except AssertionError:
            self.fail(f"DOCTOR still reports {problems}")

    def start_writer(self):
        self.writer = CountingWriter(self.endpoint, interval=0.005)
        self.writer.start()
        self.addCleanup(self.writer.stop)

    def assert_no_loss(self):
        self.writer.wait_for_all_keys()
        self.assertEqual([], missing_writes(self.endpoint, list(self.writer.acknowledged)))

    def avoid(self, host):
        self.endpoint.host = next(each for each in self.hosts if each is not host).address

    def end_page(self, name):
        self.wait_healthy()
        for host in self.hosts:
            self.avoid(host)
            host.halt()
            self.writer.wait_for_all_keys()
            host.boot()
            self.wait_healthy()
        # A backup or a rebalance fails during a failover.
        wait_until(lambda: all(sum(self.cli("role", host, port).startswith("master") for port in host.ports) <= 1 for host in self.hosts),
                   150, "the primaries to fail back")
        self.assert_no_loss()
        print(f"{name}: {len(self.writer.acknowledged)} writes so far, the longest pause was {self.writer.longest_outage:.1f} s", flush=True)
        self.writer.longest_outage = 0

    def install(self):
        variables = run("bash", "-ec", script_of("production", "Prepare the hosts") + "declare -p password secret")
        self.endpoint = Endpoint("10.0.0.1", re.findall(r'password="(\w+)"', variables), group=self.group, timeout=1)
        # The upgrade steps ask for this line while a node runs 0.4.0.
        script = script_of("production", self.section).replace("\nEOF", f"\n{quoted('operate', 'masterauth $password')}\nEOF")
        self.ports = [int(port) for port in re.findall(r"skein-server@(\d+)", script)]
        for number in (1, 2, 3):
            host = self.add_host(number, "previous")
            host.machine.run(variables + script)
            host.ports = list(self.ports)
        self.wait_healthy()
        self.start_writer()

    def upgrade(self):
        builds = {re.search(r"redis_build_id:\w+", info)[0] for info, _ in self.reports()}
        for host in self.hosts:
            self.sh(host, "cd /current; " + quoted("operate", "apt-get install --no-install-recommends ./skein-server_*.deb ./skein-tools_*.deb")
                    .replace("_*", "*").replace("install ", "install -y -o Dpkg::Options::=--force-confold ", 1))
            self.wait_healthy()
        self.assertFalse(builds & {re.search(r"redis_build_id:\w+", info)[0] for info, _ in self.reports()})
        self.on_all(f"sed -i '/^masterauth /d' /{SHARED_FILE}")

    def monitor(self):
        self.on_all(indented_commands("monitoring", "Prometheus"))
        self.configure_prometheus(script_of("monitoring", "Prometheus", language="yaml"))
        run("cp", REPOSITORY / "conf/prometheus-alerts.yml", self.folder)
        self.prometheus = self.enterContext(subprocess.Popen(["prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=data", "--log.level=error",
                                                              "--web.listen-address=127.0.0.1:9090"], cwd=self.folder))
        self.addCleanup(self.prometheus.kill)
        self.assert_all_scraped()

    def configure_prometheus(self, example):
        config = yaml.safe_load(example)
        targets = [f"{self.network.address(number)}:{port + METRICS_OFFSET}" for number in range(1, HOSTS + 1) for port in (6379, 6380, 6381)]
        config["scrape_configs"][0] |= {"scrape_interval": "2s", "static_configs": [{"targets": targets}]}
        (self.folder / "prometheus.yml").write_text(yaml.safe_dump(config))

    def assert_all_scraped(self):
        def scraped():
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open("http://127.0.0.1:9090/api/v1/query?query=up==1") as reply:
                return {each["metric"]["instance"] for each in json.load(reply)["data"]["result"]}

        wait_until(lambda: scraped() == {f"{address}:{port + METRICS_OFFSET}" for address, port in self.nodes()}, 60, "Prometheus to scrape every node")

    def copy_certificates(self, host):
        for name, path in zip(("node.crt", "node.key", "ca.crt"), self.identity.directives.values()):
            (host.root.path / "etc/skein" / name).write_bytes(path.read_bytes())
        self.sh(host, quoted("security", "chown skein: /etc/skein/*.{crt,key}"))

    def move_to_tls(self):
        self.identity = home().issue(hosts=",".join(f"IP:{self.network.address(number)}" for number in range(1, HOSTS + 1)))
        for host in self.hosts:
            self.copy_certificates(host)
        function, *steps = re.split(r"# \d\..*\n", indented_commands("security", "Moving a running cluster to TLS"))
        for number, step in enumerate(steps, 1):
            if number == 3:
                wait_until(lambda: all("which is safe now" in str(report) for _, report in self.reports()), 60, "DOCTOR to allow step 3")
            if number == 4:
                self.endpoint.tls, self.tls = self.identity.context(), TLS_OPTIONS
            self.on_all(function + step)
            self.assert_no_loss()
        self.assert_no_plaintext()
        run("cp", self.identity.trusted, self.folder / "ca.crt")
        self.configure_prometheus(prometheus_example_with_tls())
        self.prometheus.send_signal(signal.SIGHUP)

    def assert_no_plaintext(self):
        def accepts_plaintext(address, port):
            try:
                with Connection(port, address, timeout=2) as connection:
                    return connection.request("PING").startswith((b"+PONG", b"-NOAUTH"))
            except (OSError, Closed):
                return False

        wait_until(lambda: not any(accepts_plaintext(*node) for node in self.nodes()), 20, "all nodes to refuse plaintext")

    def rotate_password(self):
        old, new = self.endpoint.passwords[0], secrets.token_hex(32)
        accept_both, switch, remove_old = (f"old={old} new={new}\n{step}" for step in steps_of("security", "Rotate a password"))
        self.on_all(accept_both)
        self.wait_healthy()
        self.on_all(switch)
        self.endpoint.passwords[:] = [new]
        self.on_all(remove_old)

    def back_up(self):
        self.backed_up = list(self.writer.acknowledged)
        self.sh(self.hosts[0], quoted("operate", "skein-server --backup 127.0.0.1:6379 ") + "/backup /etc/skein/skein-6379.conf")

    def add_copy_of_first_host(self, number, step):
        """Runs a step of the guide that installs the packages and copies the configuration. The hosts have no sshd, so a file replaces ssh."""
        host = self.add_host(number, "current")
        remote_command = re.search(r'ssh 10.0.0.1 "(.*)"', step)[1]
        self.sh(self.hosts[0], f"{remote_command} >/copied")
        (host.root.path / "copied").write_bytes((self.hosts[0].root.path / "copied").read_bytes())
        self.sh(host, "cd /current; ssh() { cat /copied; }\n" + step)
        return host

    def start_units(self, host, ports):
        self.sh(host, quoted("troubleshooting", "systemctl enable --now ") + " ".join(f"skein-server@{port}" for port in ports))
        host.ports += ports
        for port in ports:
            wait_until(lambda: "\nready:1" in self.cli("info server", host, port), 90, f"{host.address}:{port} to be ready")

    def lose_host(self, host):
        """Returns the IDs of its nodes."""
        ids = [self.cli("cluster myid", host, port).strip() for port in host.ports]
        self.avoid(host)
        self.hosts.remove(host)
        self.network.pull(host.number)
        host.machine.cut_power()
        host.machine = None
        self.assert_no_loss()
        return ids

    def replace_host(self):
        ids = self.lose_host(self.hosts[2])
        update_seeds, copy, _, forget = steps_of("troubleshooting", "Replace a dead host")
        self.on_all(update_seeds)
        self.start_units(self.add_copy_of_first_host(4, copy), self.ports)
        for each in ids:
            self.sh(self.hosts[0], f"id={each}\n" + forget.replace("redis-cli", "redis-cli $tls"))
        self.assert_no_plaintext()

    def restore(self):
        self.writer.stop()
        self.flush()
        self.sh(self.hosts[0], quoted("backup", "skein-server --restore 127.0.0.1:") + "6379 /backup /etc/skein/skein-6379.conf")
        self.assertEqual([], missing_writes(self.endpoint, self.backed_up))
        self.assertIn(self.writer.acknowledged[-1], missing_writes(self.endpoint, self.writer.acknowledged))
        self.writer = CountingWriter(self.endpoint, interval=0.005, first=self.writer.acknowledged[-1] + 1000)
        self.writer.acknowledged += self.backed_up
        self.writer.start()
        self.addCleanup(self.writer.stop)

    def check_error_in_status(self):
        host = self.hosts[-1]
        valid = (host.root.path / SHARED_FILE).read_text()
        (host.root.path / SHARED_FILE).write_text(valid + "maxmemroy 1gb\n")
        wait_until(lambda: all("would not start" in str(report) for _, report in self.reports()), 30, "DOCTOR to warn")
        self.avoid(host)
        self.sh(host, "systemctl restart skein-server@6379 || true")
        wait_until(lambda: "did you mean 'maxmemory'" in self.sh(host, "systemctl show -p StatusText skein-server@6379"), 30, "the error in the status")
        (host.root.path / SHARED_FILE).write_text(valid)
        self.sh(host, "systemctl reset-failed; systemctl restart skein-server@6379")

    def test_all_pages(self):
        try:
            self.follow_pages()
        except Exception:
            print(*(host.status() for host in self.hosts), sep="\n")
            raise

    def follow_pages(self):
        self.install()
        for page in (self.upgrade, self.monitor, self.move_to_tls, self.rotate_password, self.back_up, self.replace_host, self.scale, self.restore):
            page()
            self.end_page(page.__name__)
        self.check_error_in_status()
        self.wait_healthy()
        self.assert_no_loss()
        self.assert_all_scraped()
        self.assert_no_plaintext()


class Group(Lifecycle, unittest.TestCase):
    section, group = "A replica group", "mymaster"

    def scale(self):
        host = self.add_copy_of_first_host(5, steps_of("operate", "Add a shard")[1])
        self.start_units(host, self.ports)
        self.wait_healthy()
        self.cli("cluster forget " + self.lose_host(host)[0])

    def flush(self):
        address = self.cli(quoted("backup", "sentinel get-master-addr-by-name mymaster"), port=26379).split()[-2]
        for command in ("flushall", "function flush"):
            self.cli(f"-h {shlex.quote(address)} {command}")


class Cluster(Lifecycle, unittest.TestCase):
    section = "A cluster"

    def run_job(self, command, host, port):
        self.cli(quoted("operate", command), host, port)
        wait_until(lambda: "running" not in self.cli("cluster rebalance status", host, port).split(), 120, f"{command} to end")
        self.assertIn("done", self.cli("cluster rebalance status", host, port).split())

    def scale(self):
        larger = self.hosts[:2]
        for host in larger:
            self.start_units(host, [6381])
        wait_until(lambda: all(report["known_nodes"] == 8 for _, report in self.reports()), 60, "all nodes to know the spares")
        self.run_job("cluster rebalance", self.hosts[0], 6379)
        self.assert_no_loss()
        wait_until(lambda: all("\nready:1" in info for info, _ in self.reports()), 60, "the new replica to sync")
        # The replica exchange may have given the new shard another replica.
        owner = next(host for host in larger if self.cli("role", host, 6381).startswith("master"))
        self.run_job("cluster drain", owner, 6381)
        remaining = self.cli("cluster nodes", self.hosts[2])
        for host in self.hosts:
            for port in [port for port in host.ports if f"{host.address}:{port}@" not in remaining]:
                self.sh(host, f"systemctl disable --now skein-server@{port}")
                host.ports.remove(port)

    def flush(self):
        for command in re.findall(r"--cluster call .*", script_of("backup", "Restore")):
            self.sh(self.hosts[0], "redis-cli $tls " + command.replace(":7000", ":6379"))


if __name__ == "__main__":
    unittest.main(verbosity=2)
