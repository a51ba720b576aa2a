#!/usr/bin/python3
"""Runs the Sentinel parts of the tutorials that new users follow, with the same addresses, ports, files and commands.

Each host is a network namespace with directories that replace /usr/local/redis, /var/run and so on. The first tutorial leaves protected
mode on without a password. It is off here, because since Redis 7.0 it would reject the other hosts.
"""

import os
import pathlib
import re
import signal
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import server_binary, wait_until  # noqa: E402
from testbed.namespaces import Namespaces  # noqa: E402
from testbed.stories import Story  # noqa: E402

ID = "[0-9a-f]{40}"
SERVER_FILE = """bind {address}
protected-mode no
port 6379
daemonize yes
pidfile {folder}/run/redis_6379.pid
logfile "{folder}/log/redis.log"
dir {folder}/redis/
"""
REPLICA_LINES = "replicaof 192.168.56.11 6379\t#配置为master的从\n"
SENTINEL_FILE = """port 26379
daemonize yes
pidfile "{folder}/run/redis-sentinel.pid"
logfile "{folder}/log/sentinel.log"
dir "{folder}/tmp"
sentinel monitor mymaster 192.168.56.11 6379 2
sentinel down-after-milliseconds mymaster 30000
sentinel parallel-syncs mymaster 1
sentinel failover-timeout mymaster 180000
sentinel deny-scripts-reconfig yes
"""
FAILOVER_BEGINS = ("# +sdown master mymaster 192.168.56.11 6379",
                   re.compile(r"# \+odown master mymaster 192.168.56.11 6379 #quorum [23]/2"),
                   "# +new-epoch 1", "# +try-failover master mymaster 192.168.56.11 6379")
COMPOSED_SERVER = "port {port}\nprotected-mode no\n"
COMPOSED_SENTINEL = """port {port}
sentinel monitor mymaster 127.0.0.1 6090 2
sentinel down-after-milliseconds mymaster 5000
sentinel failover-timeout mymaster 60000
"""


class Host:
    """Simulates one machine of a tutorial, with Skein installed as `redis-server` and `redis-sentinel`."""

    def __init__(self, namespaces, number, folder):
        self.address = namespaces.address(number)
        self.folder = folder
        self._inside = namespaces.inside(namespaces.host(number))
        for name in ("bin", "run", "log", "redis", "tmp"):
            (folder / name).mkdir(parents=True)
        for name in ("redis-server", "redis-sentinel"):
            (folder / "bin" / name).symlink_to(server_binary())
        self._environment = os.environ | {"PATH": f"{folder / 'bin'}:{os.environ['PATH']}"}

    def run(self, *words):
        done = subprocess.run([*self._inside, *map(str, words)], capture_output=True, text=True, check=False,
                              env=self._environment, timeout=20)
        return done.stdout + done.stderr

    def cli(self, port, *words):
        """Runs redis-cli and returns its output as formatted for a terminal."""
        return self.run("redis-cli", "--no-raw", "-h", "127.0.0.1" if port != 6379 else self.address, "-p", port, *words)

    def launch(self, *words):
        """Starts a program without daemonizing it, as a container does."""
        return subprocess.Popen([*self._inside, *map(str, words)], cwd=self.folder / "tmp", env=self._environment,
                                stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def pid(self, name):
        return int((self.folder / "run" / name).read_text())

    def title(self, name):
        return pathlib.Path(f"/proc/{self.pid(name)}/cmdline").read_bytes().rstrip(b"\0 ").decode()

    def log(self):
        """Returns the log of this host's Sentinel, with each line reduced to its level marker and message."""
        pattern = r"(?m)^\d+:X \d\d \w{3} \d{4} \d\d:\d\d:\d\d\.\d{3} ([*#]) (.*)$"
        return "\n".join(" ".join(line) for line in re.findall(pattern, (self.folder / "log" / "sentinel.log").read_text()))


class OnHosts(Story):
    """Creates the hosts for a test class, and removes them and their processes afterwards."""

    count = 1

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.namespaces = Namespaces(cls.count, f"skt{os.getpid()}", "192.168.56", 11)
        try:
            cls.namespaces.make()
        except OSError as error:
            raise unittest.SkipTest(f"no network namespaces here: {error}") from error
        cls.addClassCleanup(cls.namespaces.remove)
        cls.hosts = [Host(cls.namespaces, number, cls.folder / str(number)) for number in range(1, cls.count + 1)]
        cls.processes = []

    @classmethod
    def tearDownClass(cls):
        cls.stop_processes()
        super().tearDownClass()

    @classmethod
    def stop_processes(cls):
        for process in cls.processes:
            process.terminate()
            process.wait(20)

    def wait_reply(self, host, port, *words, shows, timeout=30):
        """Waits until the redis-cli output matches the regular expression `shows`, and returns the output."""
        def shown():
            output = host.cli(port, *words)
            return output if re.search(shows, output) else None

        return wait_until(shown, timeout, f"{shows!r}, not {host.cli(port, *words)!r}")


def fields(first, *values):
    """Returns a regular expression for the first fields of an instance as redis-cli prints them, prefixed with `first`."""
    words = [word for pair in zip(("name", "ip", "port", "runid", "flags"), values, strict=True) for word in pair]
    lines = [rf'{number:>2}\) "{word}"' for number, word in enumerate(words, 1)]
    return first + r"\n *".join(line.lstrip() for line in lines)


class FirstTutorial(OnHosts):
    """A master and two replicas, with a Sentinel on each host."""

    count = 3

    def start_servers(self):
        for host in self.hosts:
            text = SERVER_FILE.format(address=host.address, folder=host.folder)
            (host.folder / "redis.conf").write_text(text + (REPLICA_LINES if host is not self.hosts[0] else ""))
            self.assertEqual("", host.run("redis-server", host.folder / "redis.conf"))

    def start_sentinels(self):
        for host in self.hosts:
            (host.folder / "sentinel.conf").write_text(SENTINEL_FILE.format(folder=host.folder))
            self.assertEqual("", host.run("redis-sentinel", host.folder / "sentinel.conf"))
            wait_until(lambda host=host: (host.folder / "run" / "redis-sentinel.pid").exists(), 10, "the PID file")

    @classmethod
    def stop_processes(cls):
        for host in cls.hosts:
            for name in ("redis-sentinel.pid", "redis_6379.pid"):
                try:
                    os.kill(host.pid(name), signal.SIGKILL)
                except (OSError, ValueError):
                    pass


class StoppedBeforeFirstSync(FirstTutorial):
    """The master is stopped while its replicas wait for their first full sync, with a key that has just been written."""

    def stop(self, master):
        """`systemctl stop redis` sends SIGTERM, unless the unit's ExecStop does what one of the subclasses does."""
        os.kill(master.pid("redis_6379.pid"), signal.SIGTERM)

    def test_key_survives_the_failover(self):
        self.start_servers()
        self.start_sentinels()
        master = self.hosts[0]
        self.wait_reply(master, 26379, "sentinel", "master", "mymaster",
                        shows='(?s)"num-slaves"\n[^\n]*"2".*"num-other-sentinels"\n[^\n]*"2"')
        self.assertEqual("OK\n", master.cli(6379, "set", "k1", "123"))
        self.stop(master)
        wait_until(lambda: "+switch-master mymaster 192.168.56.11 6379" in "".join(host.log() for host in self.hosts), 100, "a new primary")
        leader, = (host for host in self.hosts if "+elected-leader" in host.log())
        self.assert_lines(leader.log(), *FAILOVER_BEGINS)
        wait_until(lambda: not (master.folder / "run" / "redis_6379.pid").exists(), 20, "the master to exit")
        self.assertEqual("", master.run("redis-server", master.folder / "redis.conf"))
        for host in self.hosts:
            self.wait_reply(host, 6379, "get", "k1", shows='^"123"$', timeout=60)


class StoppedByShutdown(StoppedBeforeFirstSync):
    def stop(self, master):
        master.cli(6379, "shutdown")


class StoppedBySigquit(StoppedBeforeFirstSync):
    def stop(self, master):
        os.kill(master.pid("redis_6379.pid"), signal.SIGQUIT)


class OnThreeHosts(FirstTutorial):
    """The master is stopped, and comes back."""

    def test_01_servers_start_and_replicate(self):
        self.start_servers()
        master, *replicas = self.hosts
        for replica in replicas:
            self.wait_reply(replica, 6379, "info", "replication", shows="master_link_status:up")
        self.assertEqual("OK\n", master.cli(6379, "set", "k1", "123"))
        for replica in replicas:
            self.wait_reply(replica, 6379, "get", "k1", shows='^"123"$')

    def test_02_sentinels_start(self):
        self.start_sentinels()
        for host in self.hosts:
            self.assertEqual("redis-sentinel *:26379 [sentinel]", host.title("redis-sentinel.pid"))
            self.assertEqual(f"redis-server {host.address}:6379", host.title("redis_6379.pid"))
            wait_until(lambda host=host: "\n# +monitor master mymaster 192.168.56.11 6379 quorum 2" in host.log(), 10, "the +monitor event")

    def test_03_sentinel_discovers_all_instances(self):
        host = self.hosts[0]
        self.wait_reply(host, 26379, "sentinel", "master", "mymaster",
                        shows="^" + fields(" ", "mymaster", "192.168.56.11", "6379", ID, "master"))
        for number in (12, 13):
            place = f"192.168.56.{number}"
            self.wait_reply(host, 26379, "sentinel", "slaves", "mymaster",
                            shows=fields(r"(?m)^[12]\)  ", rf"{place}:6379", place, "6379", ID, "slave"))
            self.wait_reply(host, 26379, "sentinel", "sentinels", "mymaster",
                            shows=fields(r"(?m)^[12]\)  ", ID, place, "26379", ID, "sentinel"))

    def test_04_the_master_is_stopped(self):
        for host in self.hosts:
            self.wait_reply(host, 26379, "sentinel", "master", "mymaster", shows='"num-other-sentinels"\n.*"2"')
        self.assertEqual("OK\n", self.hosts[0].cli(6379, "set", "k2", "the last"))
        os.kill(self.hosts[0].pid("redis_6379.pid"), signal.SIGTERM)
        for host in self.hosts:
            wait_until(lambda host=host: "+sdown slave 192.168.56.11:6379 " in host.log(), 100, "the failover and the +sdown 30 s later")
        new = re.search(r"switch-master mymaster 192.168.56.11 6379 (\S+) 6379", self.hosts[0].log())[1]
        other = ({"192.168.56.12", "192.168.56.13"} - {new}).pop()
        type(self).new_master = next(host for host in self.hosts if host.address == new)
        type(self).other = next(host for host in self.hosts if host.address == other)
        self.assertEqual('"the last"\n', self.new_master.cli(6379, "get", "k2"))
        old = "master mymaster 192.168.56.11 6379"
        there = f"@ mymaster {new} 6379"
        tail = [f"# +switch-master mymaster 192.168.56.11 6379 {new} 6379",
                f"* +slave slave {other}:6379 {other} 6379 {there}",
                f"* +slave slave 192.168.56.11:6379 192.168.56.11 6379 {there}",
                f"# +sdown slave 192.168.56.11:6379 192.168.56.11 6379 {there}"]
        leaders = [host for host in self.hosts if "+elected-leader" in host.log()]
        self.assertEqual(1, len(leaders))
        for host in self.hosts:
            if host is leaders[0]:
                continue
            self.assert_lines(host.log(), "# +monitor master mymaster 192.168.56.11 6379 quorum 2", f"# +sdown {old}")
            self.assert_lines(host.log(), "# +new-epoch 1", re.compile(f"# \\+vote-for-leader {ID} 1"),
                              re.compile(f"# \\+config-update-from sentinel {ID} {leaders[0].address} 26379 "
                                         "@ mymaster 192.168.56.11 6379"), *tail)
        promoted, other_replica = f"slave {new}:6379 {new} 6379", f"slave {other}:6379 {other} 6379"
        here = "@ mymaster 192.168.56.11 6379"
        self.assert_lines(
            leaders[0].log(), *FAILOVER_BEGINS, re.compile(f"# \\+vote-for-leader {ID} 1"), f"# +elected-leader {old}",
            f"# +failover-state-select-slave {old}", f"# +selected-slave {promoted} {here}",
            f"* +failover-state-send-slaveof-noone {promoted} {here}", f"* +failover-state-wait-promotion {promoted} {here}",
            f"# +promoted-slave {promoted} {here}", f"# +failover-state-reconf-slaves {old}",
            f"* +slave-reconf-sent {other_replica} {here}", f"* +slave-reconf-inprog {other_replica} {here}",
            f"* +slave-reconf-done {other_replica} {here}", f"# +failover-end {old}", *tail)

    def test_05_config_files_are_rewritten(self):
        new = self.new_master.address
        lines = (self.other.folder / "redis.conf").read_text().splitlines()
        self.assertEqual([f"replicaof {new} 6379"], [line for line in lines if "replicaof" in line and "#" not in line])
        self.assertNotIn("replicaof", (self.new_master.folder / "redis.conf").read_text())
        for host in self.hosts:
            text = (host.folder / "sentinel.conf").read_text()
            # Values that are the default are left out, as in 7.0.
            for line in ("port 26379", f"sentinel monitor mymaster {new} 6379 2", re.compile(f"sentinel myid {ID}"),
                         "sentinel config-epoch mymaster 1", re.compile("sentinel leader-epoch mymaster [01]"),
                         "sentinel current-epoch 1", f"sentinel known-replica mymaster {self.other.address} 6379",
                         "sentinel known-replica mymaster 192.168.56.11 6379",
                         re.compile(f"sentinel known-sentinel mymaster 192.168.56.1[123] 26379 {ID}")):
                self.assert_lines(text, line)

    def test_06_sentinel_reports_the_new_topology(self):
        host, new, other = self.hosts[0], self.new_master.address, self.other.address
        self.wait_reply(host, 26379, "sentinel", "master", "mymaster",
                        shows="^" + fields(" ", "mymaster", new, "6379", ID, "master"))
        self.wait_reply(host, 26379, "sentinel", "slaves", "mymaster",
                        shows=fields(r"(?m)^[12]\)  ", f"{other}:6379", other, "6379", ID, "slave"))
        self.wait_reply(host, 26379, "sentinel", "slaves", "mymaster", shows=fields(
            r"(?m)^[12]\)  ", "192.168.56.11:6379", "192.168.56.11", "6379", "", "s_down,slave,disconnected"))

    def test_07_the_old_master_returns(self):
        old = self.hosts[0]
        self.assertEqual("", old.run("redis-server", old.folder / "redis.conf"))
        self.wait_reply(old, 6379, "info", "replication", shows=f"master_host:{self.new_master.address}", timeout=60)
        self.wait_reply(old, 6379, "get", "k1", shows='^"123"$')
        self.assertIn(f"replicaof {self.new_master.address} 6379", (old.folder / "redis.conf").read_text())
        for host in self.hosts:
            wait_until(lambda host=host: "-sdown slave 192.168.56.11:6379 " in host.log(), 20, "the old master to leave SDOWN")


class Composed(OnHosts):
    """Fifth tutorial: everything on one host, in the foreground, on loopback addresses."""

    def test_01_start(self):
        host = self.hosts[0]
        for port in (6090, 6091, 6092):
            file = host.folder / f"redis-{port}.conf"
            file.write_text(COMPOSED_SERVER.format(port=port) + ("" if port == 6090 else "slaveof 127.0.0.1 6090 \n"))
            self.processes.append(host.launch("redis-server", file))
        for port in (5000, 5001, 5002):
            file = host.folder / str(port) / "sentinel.conf"
            file.parent.mkdir()
            file.write_text(COMPOSED_SENTINEL.format(port=port))
            file.chmod(0o777)
            self.processes.append(host.launch("redis-server", file, "--sentinel"))
        for port in (5000, 5001, 5002):
            self.wait_reply(host, port, "sentinel", "master", "mymaster",
                            shows='(?s)"num-slaves"\n[^\n]*"2".*"num-other-sentinels"\n[^\n]*"2"')

    def test_02_the_master_is_killed(self):
        host = self.hosts[0]
        self.assertEqual("OK\n", host.cli(6090, "set", "foo", "bar"))
        self.wait_reply(host, 6090, "wait", "2", "1000", shows="2")
        self.processes[0].kill()
        for port in (5000, 5001, 5002):
            self.wait_reply(host, port, "sentinel", "get-master-addr-by-name", "mymaster", shows='"609[12]"', timeout=40)
        new = re.search('"(609.)"', host.cli(5000, "sentinel", "get-master-addr-by-name", "mymaster"))[1]
        self.assertEqual('"bar"\n', host.cli(new, "get", "foo"))
        self.wait_reply(host, 6091 + 6092 - int(new), "info", "replication", shows=f"master_port:{new}")


if __name__ == "__main__":
    unittest.main()
