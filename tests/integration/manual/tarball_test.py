#!/usr/bin/python3
"""Follows docs/guide/production.md on three hosts with systemd, which have the release tarball instead of the packages.

The test needs root and the files of scripts/release.sh. Each class enters a network of its own, so name one class on the command line.
"""

import os
import sys
import unittest

INTEGRATION = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
sys.path[:0] = [INTEGRATION, f"{INTEGRATION}/packaging"]

from lifecycle_test import SHARED_FILE, Lifecycle  # noqa: E402
from release_test import DIST, INSTALL, only  # noqa: E402
from testbed import wait_until  # noqa: E402
from testbed.debian import run  # noqa: E402
from testbed.manual import script_of  # noqa: E402


class FromTarball(Lifecycle):
    def prepare_image(self):
        run("install", "-D", "-t", self.image.path / "tarball", only(DIST, "*.tar.gz"))
        self.image.run(f"{INSTALL} systemd-sysv openssl procps redis-tools logrotate")

    def install_release(self, host, _=None):
        host.machine.run("cd /tarball\n" + script_of("install", "Install the tarball"))

    def check_result(self):
        script = f"password={self.endpoint.passwords[0]}\n" + script_of("production", "Check the result")
        wait_until(lambda: "survives the loss of any one host, with every acknowledged write" in self.sh(self.hosts[0], script), 30, "DOCTOR's summary")

    def edit_and_upgrade(self):
        def pids(host):
            return set(self.sh(host, "systemctl show --value --property MainPID 'skein-server@*'").split())

        self.on_all(f"echo hz 23 >>/{SHARED_FILE}; systemctl reload 'skein-server@*'; logrotate --force /etc/logrotate.d/skein-server")
        for host in self.hosts:
            wait_until(lambda: self.cli("config get hz", host).split() == ["hz", "23"], 30, "the reload")
            self.cli("config rewrite", host)
            before = pids(host)
            self.avoid(host)
            self.install_release(host)
            self.assertEqual(len(host.ports), len(pids(host) - before - {"0"}))
            self.wait_healthy()
            self.assertIn("\nhz 23\n", (host.root.path / SHARED_FILE).read_text())

    def uninstall_and_reinstall(self):
        host = self.hosts[0]
        ids = [self.cli("cluster myid", host, port) for port in host.ports]
        self.avoid(host)
        self.sh(host, "/tarball/*/install.sh --uninstall")
        self.assertEqual("", self.sh(host, "pgrep -a skein || find /usr /etc/systemd -name '*skein*'"))
        self.assert_no_loss()
        self.install_release(host)
        ports, host.ports = host.ports, []
        self.start_units(host, ports)
        self.assertEqual(ids, [self.cli("cluster myid", host, port) for port in host.ports])

    def follow_pages(self):
        self.install()
        self.check_result()
        self.edit_and_upgrade()
        self.uninstall_and_reinstall()
        self.end_page("upgrade and reinstallation")
        self.check_result()
        self.lose_host(self.hosts[0])


class Group(FromTarball, unittest.TestCase):
    section, group = "A replica group", "mymaster"


class Cluster(FromTarball, unittest.TestCase):
    section = "A cluster"


if __name__ == "__main__":
    unittest.main(verbosity=2)
