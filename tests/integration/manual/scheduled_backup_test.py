#!/usr/bin/python3
"""Runs the guide's recipe for scheduled backups with Debian's rclone, node exporter and promtool. A newer rclone is the S3 server.

The test needs root. It runs in namespaces with a private loopback, /etc, /var/lib and /usr/local/bin, so the recipe keeps its paths.
systemd only verifies the units. The test runs the service's command itself, with the unit's user, environment and directory.
"""

import configparser
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time
import unittest

import yaml

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Cluster, Server, report_skip, server_binary, wait_until  # noqa: E402
from testbed.debian import run  # noqa: E402
from testbed.manual import quoted, script_of  # noqa: E402
from testbed.metrics_port import get, samples  # noqa: E402
from testbed.mounts import is_permitted  # noqa: E402
from testbed.packages import conda_package, debian_packages  # noqa: E402
from testbed.servers import REPOSITORY  # noqa: E402
from testbed.waiting import patience  # noqa: E402

UNSHARE_FLAGS = ("--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc")
UNITS = pathlib.Path("/etc/systemd/system")
LOCAL = pathlib.Path("/var/lib/skein-backup")
METRIC = "skein_backup_timestamp_seconds"
S3_PORT = 9000
# The older backups that each test starts with: as many complete ones as the recipe keeps, and a later upload that was interrupted.
COMPLETE = [f"2020-01-{day:02}T03-00-00Z" for day in range(1, 15)]
INTERRUPTED = "2020-01-15T03-00-00Z"
# rclone would otherwise retry for minutes.
NO_RETRIES = {"RCLONE_RETRIES": "1", "RCLONE_LOW_LEVEL_RETRIES": "1"}


def is_in_namespaces():
    return "SKEIN_S3_SERVER" in os.environ and os.getpid() == 1


def setUpModule():
    """Makes the namespaces look like a host of the production cluster. The mounts end with them."""
    assert is_in_namespaces(), "run this file as a program, because it would otherwise change this machine"
    run("bash", "-euc", """
        ip link set lo up
        mount -t tmpfs -o mode=755 none /var/lib
        mkdir -p /var/lib/bin /var/lib/prometheus/node-exporter /var/lib/skein/6379
        cp -a /etc /var/lib/etc
        install "$1" /var/lib/bin/skein-server
        mount --bind /var/lib/etc /etc
        mount --bind /var/lib/bin /usr/local/bin
        systemd-sysusers "$2/packaging/debian/skein-server.sysusers"
        cp -rT "$2/conf" /etc/skein
    """, "-", server_binary(), REPOSITORY)
    follow_guide("password=secret secret=$(openssl rand -hex 32)\n" + script_of("production", "A cluster").replace("/usr/share/skein", "/etc/skein"))
    run("sh", REPOSITORY / "packaging/systemd/prepare-instance", 6379)
    run("chown", "-R", "skein:", "/etc/skein", "/var/lib/skein")


def follow_guide(script):
    """Returns the arguments of the script's systemctl commands, which are not run."""
    return run("bash", "-euc", 'systemctl() { echo "$@"; }\n' + script)


def names(folder):
    return sorted(path.name for path in folder.iterdir())


def contents(folder):
    return {path: path.read_bytes() for path in folder.rglob("*") if path.is_file()}


class ScheduledBackup(unittest.TestCase):
    def setUp(self):
        recipe = script_of("backup", "Scheduled backups", language="bash")
        self.systemctl = follow_guide(recipe.replace(quoted("backup", "https://s3.example.com"), f"http://127.0.0.1:{S3_PORT}"))
        unit = configparser.ConfigParser()
        unit.read(UNITS / "skein-backup.service")
        self.service = unit["Service"]
        self.environment = dict(line.split("=", 1) for line in pathlib.Path(self.service["EnvironmentFile"]).read_text().splitlines())
        self.environment |= NO_RETRIES | {"PATH": "/usr/local/bin:/usr/bin", "HOME": "/var/lib/skein"}
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skein-test-")))

    def start_daemon(self, port, *words, user=None):
        process = self.enterContext(subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, env={}, user=user))
        self.addCleanup(process.kill)
        wait_until(lambda: get(port, "/"), 30, f"{words[0]} to listen")
        return process

    def start_all(self):
        """Starts a cluster, an object store of 4 MB and the node exporter, and creates the older backups."""
        self.cluster = Cluster(count=3, password="secret", repl_diskless_sync_delay=0, rdbcompression="no")
        self.cluster.ports = [6379, 6380, 6381]
        self.enterContext(self.cluster).create(replicas=0)
        for key in "abc":
            self.cluster.cli("-c", "-p", 6379, "SET", key, key * 2)

        store = self.folder / "store"
        run("mount", "--mkdir", "-t", "tmpfs", "-o", "size=4m", "none", store)
        self.addCleanup(run, "umount", "--lazy", store)
        self.remote = store / self.environment["REMOTE"].removeprefix("store:")
        for folder in *(self.remote / name for name in (*COMPLETE, INTERRUPTED, "other")), *(LOCAL / name for name in COMPLETE[-2:]):
            folder.mkdir(parents=True)
            for name in ["shard.rdb"] + ["manifest.json"] * (folder.name != INTERRUPTED):
                (folder / name).write_text(folder.name)
        self.addCleanup(shutil.rmtree, LOCAL)
        self.assertEqual(LOCAL.name, self.service["StateDirectory"])
        run("chown", "-R", self.service["User"], LOCAL)
        LOCAL.chmod(int(self.service["StateDirectoryMode"], 8))
        self.s3 = self.start_daemon(S3_PORT, os.environ["SKEIN_S3_SERVER"], "serve", "s3", store, "--config=", f"--cache-dir={self.folder}/cache",
                                    f"--addr=127.0.0.1:{S3_PORT}", "--auth-key=my-key,my-secret")
        self.start_daemon(9100, "/usr/bin/prometheus-node-exporter", "--collector.disable-defaults", "--collector.textfile", user="prometheus")

    def run_service(self, **variables):
        return subprocess.run([self.service["ExecStart"]], user=self.service["User"], group=self.service["User"], extra_groups=[], cwd="/",
                              env=self.environment | variables, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=patience(60))

    def timestamp(self):
        return samples(get(9100, "/metrics").text).get(METRIC)

    def back_up(self):
        """Returns the name of the new backup."""
        before, begun = names(LOCAL), int(time.time())
        done = self.run_service()
        self.assertEqual(0, done.returncode, done.stdout)
        self.assertLessEqual(begun, self.timestamp())
        name, = set(names(LOCAL)) - set(before)
        return name

    def wait_for_next_second(self):
        """Two runs in one second would have the same name and timestamp."""
        begun = int(time.time())
        wait_until(lambda: int(time.time()) > begun, 5, "the next second")

    def assert_fails_harmlessly(self, reason, **variables):
        def state():
            return ({path: data for path, data in contents(LOCAL).items() if path.parent.name != "new"}, self.timestamp(),
                    {path.parent: contents(path.parent) for path in self.remote.glob("*/manifest.json")})

        before = state()
        self.wait_for_next_second()
        done = self.run_service(**variables)
        self.assertNotEqual(0, done.returncode, done.stdout)
        self.assertRegex(done.stdout, reason)
        self.assertEqual(before, state(), reason)

    def test_systemd_accepts_the_units(self):
        self.assertEqual("enable --now skein-backup.timer\nstart --no-block skein-backup.service\n", self.systemctl)
        self.assertEqual("", run("systemd-analyze", "verify", UNITS / "skein-backup.service", UNITS / "skein-backup.timer"))
        run("systemctl", "--root=/", "enable", "skein-backup.timer")
        self.assertTrue((UNITS / "timers.target.wants/skein-backup.timer").exists())
        self.assertEqual(0o600, os.stat(self.service["EnvironmentFile"]).st_mode & 0o777)
        run("shellcheck", self.service["ExecStart"])

    def test_it_keeps_the_newest_complete_backups_and_can_restore_one(self):
        self.start_all()
        self.assertIsNone(self.timestamp())
        name = self.back_up()
        self.assertEqual([COMPLETE[-1], name], names(LOCAL))
        self.assertEqual([*COMPLETE[1:], name, "other"], sorted({path.parent.name for path in contents(self.remote)}))
        fetch = quoted("backup", 'rclone copy "$REMOTE/<name>" <directory>').replace("<name>", name).replace("<directory>", f"{self.folder}/fetched")
        run("bash", "-euc", fetch, env=self.environment)
        with Server() as target:
            run(server_binary(), "--restore", target.address, self.folder / "fetched")
            self.assertEqual([b"aa", b"bb", b"cc"], [target.ask("GET", key) for key in "abc"])

    def test_it_keeps_the_new_backup_if_the_clock_has_gone_back(self):
        self.start_all()
        for name in COMPLETE[-2:]:
            (LOCAL / name).rename(LOCAL / name.replace("2020", "2999"))
        self.assertTrue((LOCAL / self.back_up() / "manifest.json").exists())

    def test_a_failed_run_deletes_no_backup_and_does_not_refresh_the_age(self):
        self.start_all()
        self.assert_fails_harmlessly("SignatureDoesNotMatch|Forbidden", RCLONE_CONFIG_STORE_SECRET_ACCESS_KEY="wrong")
        self.wait_for_next_second()
        first = self.back_up()

        # The tool writes a whole backup of such data, but exits with 2.
        self.cluster.cli("-c", "-p", 6379, "SET", "skein:restore-in-progress", 1)
        self.assert_fails_harmlessly("restore")
        self.assertTrue((LOCAL / "new/manifest.json").exists())
        self.cluster.cli("-c", "-p", 6379, "DEL", "skein:restore-in-progress")

        # The store has no space for the file of one shard.
        self.cluster.cli("-c", "-p", 6379, "SETRANGE", "large", 8_000_000, "x")
        self.assert_fails_harmlessly("Failed to copy")
        self.assertTrue(any(path.parent.name > first for path in self.remote.glob("2*/*.rdb")))
        self.cluster.cli("-c", "-p", 6379, "DEL", "large")

        self.s3.kill()
        self.assert_fails_harmlessly("connection refused")
        self.cluster.servers[2].kill()
        self.assert_fails_harmlessly("6381")

    def test_the_alert_fires_only_without_a_recent_backup(self):
        (self.folder / "rules.yml").write_text(script_of("backup", "Scheduled backups", language="yaml"))
        tests = [{"interval": "1m", "input_series": [{"series": METRIC + '{instance="a"}', "values": values}],
                  "promql_expr_test": [{"expr": 'count(ALERTS{alertname="SkeinBackupTooOld",alertstate="firing"})', "eval_time": when,
                                        "exp_samples": [{"labels": "{}", "value": 1}] * fires}]}
                 for values, when, fires in (("0x1700", "26h", False), ("0x1700", "27h", True), ("0x1440 86400x260", "27h", False),
                                             ("_x60", "30m", True), ("0x10 stale", "30m", True), ("0x25 stale", "30m", False))]
        (self.folder / "tests.yml").write_text(yaml.safe_dump({"rule_files": ["rules.yml"], "tests": tests}))
        run("promtool", "test", "rules", self.folder / "tests.yml")


def main():
    if is_in_namespaces():
        return unittest.main(verbosity=2)
    try:
        if not is_permitted(*UNSHARE_FLAGS):
            raise unittest.SkipTest("namespaces are not permitted here")
        debian_packages("rclone", "prometheus", "prometheus-node-exporter", "shellcheck", "systemd")
        os.environ["SKEIN_S3_SERVER"] = str(conda_package("rclone", "1.73") / "bin/rclone")
    except unittest.SkipTest as reason:
        return report_skip("scheduled backups", reason)
    os.execvp("unshare", ["unshare", *UNSHARE_FLAGS, sys.executable, *sys.argv])


if __name__ == "__main__":
    main()
