#!/usr/bin/python3
"""Tests the packages in a fresh Debian 12 under a real systemd, and the build on Debian 13. The tests need root."""

import os
import sys
import time
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from hardening import missing_hardening  # noqa: E402
from testbed import wait_until  # noqa: E402
from testbed.debian import Booted, Root, make_packages  # noqa: E402
from testbed.manual import script_of  # noqa: E402

PORTS = range(7000, 7006)
# This unit file is taken from a Redis tutorial.
FORKING_UNIT = """[Unit]
Description=redis
After=network.target
[Service]
User=redis
Type=forking
TimeoutSec=0
PIDFile=/usr/local/redis/log/redis_6379.pid
ExecStart=/usr/local/redis/bin/redis-server /usr/local/redis/conf/redis_6379.conf
ExecReload=/bin/kill -s HUP $MAINPID
ExecStop=/bin/kill -s QUIT $MAINPID
PrivateTmp=true
[Install]
WantedBy=multi-user.target
"""


class UnderSystemd(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.prepared = Root()
        cls.addClassCleanup(cls.prepared.remove)
        make_packages(cls.prepared.path / "skein/build/packages")
        make_packages(cls.prepared.path / "skein/build/later", "+1")
        # Download the packages now, because the booted system has no network.
        cls.prepared.run("""apt-get -qq update; apt-get -qq -y --no-install-recommends install systemd-sysv
                            apt-get -qq -y --download-only install /skein/build/packages/skein-{server,tools}.deb logrotate redis-server""")

    def setUp(self):
        self.root = Root(copy_of=self.prepared.path)
        self.addCleanup(self.root.remove)
        self.machine = Booted(self.root)
        self.addCleanup(self.machine.stop)

    def sh(self, script, **options):
        return self.machine.run("cd /skein\n" + script, **options).strip()

    def run_guide_section(self, section):
        return self.sh("cd build/packages\n" + script_of("install", section))

    def state_of(self, unit, name="StatusText"):
        return self.sh(f"systemctl show --value --property {name} {unit}")

    def test_one_server_from_its_installation_to_its_purge(self):
        self.run_guide_section("Install the packages")
        self.assertEqual("inactive", self.state_of("skein-server", "ActiveState"))
        self.assertEqual("2770", self.sh("stat -c %a /etc/skein"))  # Check the mode itself, because kernels treat a sticky bit differently.
        self.assertIn("PONG", self.run_guide_section("Run one server"))
        self.assertEqual("Ready: a primary", self.state_of("skein-server"))
        self.assertIn("ready:1", self.sh("redis-cli info server").split())
        self.assertLess(float(self.sh("systemd-analyze security skein-server | tail -n 1 | grep -o '[0-9][.][0-9]'")), 2.0)

        # Run the operations that start threads or write files under the unit's system call filter.
        self.sh("redis-cli set k v; redis-cli config set appendonly yes timeout 200; redis-cli config rewrite; redis-cli config set timeout 300")
        wait_until(lambda: self.sh("redis-cli bgsave") == "Background saving started")
        wait_until(lambda: self.sh("skein-check-rdb /var/lib/skein/dump.rdb && echo sound", check=False).endswith("sound"))
        self.assertEqual("1", self.sh("redis-cli eval 'return 1' 0"))

        self.sh("echo 'maxmemory 1gb' >>/etc/skein/skein.conf; systemctl reload skein-server")
        wait_until(lambda: "Reloaded: applied: maxmemory; kept the values set at runtime: timeout" in self.state_of("skein-server"))
        self.sh("echo nonsense 1 >>/etc/skein/skein.conf; if systemctl reload skein-server; then exit 1; fi; sed -i '$d' /etc/skein/skein.conf")
        self.sh("logrotate --force /etc/logrotate.d/skein-server; test -s /var/log/skein/skein.log.1")
        wait_until(lambda: self.sh("redis-cli bgrewriteaof >/dev/null; cat /var/log/skein/skein.log"), 15, "a line in the new log")
        self.assertEqual(["timeout", "300"], self.sh("redis-cli config get timeout").split())

        self.sh("apt-get -y install ./build/packages/skein-sentinel.deb; systemctl enable --now skein-sentinel")
        wait_until(lambda: "status=ok" in self.sh("redis-cli -p 26379 info sentinel"))
        before = [self.state_of(unit, "MainPID") for unit in ("skein-server", "skein-sentinel")]
        self.sh("apt-get -y install ./build/later/skein-{server,sentinel,tools}.deb")
        self.assertFalse({"0", *before} & {self.state_of(unit, "MainPID") for unit in ("skein-server", "skein-sentinel")})
        self.assertEqual("v", self.sh("redis-cli get k"))

        before = self.state_of("skein-server", "MainPID")
        printed = self.sh("echo maxmemroy 1gb >>/etc/skein/skein.conf; if skein-restart; then exit 1; fi 2>&1; sed -i '$d' /etc/skein/skein.conf")
        self.assertIn("maxmemroy: unknown directive", printed)
        self.assertEqual(before, self.state_of("skein-server", "MainPID"))

        # If the server cannot save, skein-restart fails instead of hanging, and the fix that it suggests loses no data.
        self.sh("redis-cli config set appendonly no; redis-cli config rewrite; chmod 500 /var/lib/skein; redis-cli set k later")
        printed = self.sh("if skein-restart; then exit 1; fi 2>&1")
        self.assertIn("Fix the error in its log, then run: systemctl kill skein-server.service", printed)
        self.assertIn("Permission denied", printed)
        self.sh("chmod 750 /var/lib/skein; systemctl kill skein-server.service")
        wait_until(lambda: self.state_of("skein-server", "MainPID") != before and self.state_of("skein-server") == "Ready: a primary")
        self.assertEqual("later", self.sh("redis-cli get k"))

        self.sh("apt-get -y remove skein-server; if pgrep skein; then exit 1; fi; test -s /var/lib/skein/dump.rdb")
        self.run_guide_section("Remove")
        self.assert_nothing_is_left()

    def assert_nothing_is_left(self):
        self.assertEqual("", self.sh("set +e; pgrep -a skein; getent passwd skein; getent group skein; find /etc /run /usr /var -name '*skein*' -not -path '/run/systemd/*'"))

    def test_six_nodes_form_a_cluster_and_are_upgraded_under_a_writer(self):
        self.run_guide_section("Install the packages")
        begun = time.monotonic()
        self.assertIn("[OK] All 16384 slots covered.", self.run_guide_section("Run several servers on one host"))
        print(f"The cluster was healthy after {time.monotonic() - begun:.1f} s", file=sys.stderr)
        wait_until(lambda: sorted(self.state_of(f"skein-server@{port}") for port in PORTS) == ["Ready: a primary"] * 3 + ["Ready: a replica, in sync"] * 3)
        before = {self.state_of(f"skein-server@{port}", "MainPID") for port in PORTS}
        printed = self.sh("""(i=0; until [ -e /tmp/done ]; do
                             i=$((i + 1)); [ "$(redis-cli -c -p $((7000 + i % 6)) set k$i $i 2>&1)" != OK ] || echo $i; sleep 0.02
                           done >/tmp/written) &
                          apt-get -y install ./build/later/skein-{server,tools}.deb; touch /tmp/done; wait""")
        self.assertEqual(6, printed.count("Restarting skein-server@"), printed)
        self.assertFalse({"0", *before} & {self.state_of(f"skein-server@{port}", "MainPID") for port in PORTS})
        written = self.sh("cat /tmp/written").split()
        self.assertGreater(len(written), 20)
        self.assertEqual(written, self.sh("sed 's/^/get k/' /tmp/written | redis-cli -c -p 7000 | grep -v Redirected").split())

        # While a replica is not in sync nothing is restarted.
        self.sh("""id=$(redis-cli -p 7000 cluster nodes | awk '/myself,slave/ {print $4}')
                   port=$(redis-cli -p 7000 cluster nodes | sed -n "s/^$id 127.0.0.1:\\([0-9]*\\)@.*/\\1/p")
                   redis-cli -p 7000 config set masterauth wrong masteruser nobody; redis-cli -p "$port" client kill type replica""")
        self.assertIn("skein-server@7000.service is not ready: Waiting: a replica, not in sync\nNot restarted: skein-server@",
                      self.sh("skein-restart", check=False))
        self.run_guide_section("Remove")
        self.assert_nothing_is_left()

    def test_install_alongside_redis_server_and_then_replace_it(self):
        self.sh("apt-get -y install redis-server; redis-cli set whose redis")
        self.run_guide_section("Install the packages")
        self.assertIn("Nothing was found", self.sh("skein-server --check-takeover 127.0.0.1:6379 /etc/redis/redis.conf"))
        self.assertEqual("redis", self.sh("redis-cli get whose"))
        self.assertIn("Failed listening on port", self.sh("""systemctl start skein-server || true
            until systemctl is-failed --quiet skein-server; do sleep 0.2; done; systemctl status --lines 0 skein-server""", check=False))

        self.run_guide_section("Use the existing Redis systemd unit")
        self.assertIn("skein_version", self.sh("redis-cli info server; redis-cli append whose ,skein; redis-cli save"))
        self.run_guide_section("Roll back to Redis")
        self.assertNotIn("skein_version", self.sh("redis-cli info server"))
        self.assertEqual("redis,skein", self.sh("redis-cli get whose"))

        self.sh("apt-get -y install ./build/packages/skein-as-redis.deb")
        self.assertIn("build=skein-", self.sh("redis-server --version"))
        (self.root.path / "lib/systemd/system/redis_6379.service").write_text(FORKING_UNIT)
        self.sh("""mkdir -p /usr/local/redis/{bin,conf,log,data}; cd /usr/local/redis; ln -s /usr/bin/redis-server bin/
                   printf '%s\\n' 'daemonize yes' "pidfile $PWD/log/redis_6379.pid" "logfile $PWD/log/redis.log" "dir $PWD/data" >conf/redis_6379.conf
                   chown -R redis: .; systemctl daemon-reload; systemctl start redis_6379
                   redis-cli set whose skein; systemctl reload redis_6379; systemctl restart redis_6379""")
        self.assertEqual("skein", self.sh("redis-cli get whose"))


class FromSource(unittest.TestCase):
    def test_on_debian_13(self):
        root = Root("trixie")
        self.addCleanup(root.remove)
        root.run("test ! -w /proc/sys/vm/max_map_count")
        root.install_toolchain()
        root.take_sources()
        with self.assertRaisesRegex(AssertionError, "must be built with GCC on Debian 12"):
            root.run(script_of("testing", "Build the packages", "internals"), folder="/skein")
        output = root.run(script_of("install", "Without packages"), folder="/skein")
        self.assertNotRegex(output, r"warning: .*\[-W")
        self.assertIn("Skein server", root.run("/usr/local/bin/skein-server --version"))
        self.assertEqual([], missing_hardening(root.path / "usr/local/bin/skein-server"))


if __name__ == "__main__":
    unittest.main(verbosity=2)
