#!/usr/bin/python3
"""Tests which files `cmake --install` installs, and that the installed programs run."""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server  # noqa: E402


class Built(unittest.TestCase):
    def test_without_a_compiler_cache(self):
        """The build must work on a machine that has only the packages listed in the quickstart."""
        source = pathlib.Path(__file__).resolve().parents[3]
        with tempfile.TemporaryDirectory(prefix="skein-build-") as build:
            for words in (["-S", source, "-B", build, "-G", "Ninja", "-DCMAKE_BUILD_TYPE=Release", "-DCCACHE_PROGRAM=0", "-DSKEIN_TESTS=OFF"],
                          ["--build", build, "--target", "skein_pch"]):
                done = subprocess.run(["cmake", *map(str, words)], capture_output=True, text=True, check=False)
                self.assertEqual(0, done.returncode, done.stdout + done.stderr)


class Quickstart(unittest.TestCase):
    def test_script_reports_that_a_node_requires_a_password(self):
        root = pathlib.Path(tempfile.mkdtemp(prefix="skein-quickstart-"))
        self.addCleanup(shutil.rmtree, root)
        (root / "scripts").mkdir()
        script = shutil.copy(pathlib.Path(__file__).resolve().parents[3] / "scripts/quickstart.sh", root / "scripts")
        server = Server(bind="127.0.0.1").start()
        self.addCleanup(server.stop)
        (root / f"quickstart/{server.port}").mkdir(parents=True)
        (root / f"quickstart/{server.port}/server.pid").write_text(server.info("server")["process_id"])
        server.ask("CONFIG", "SET", "requirepass", "secret")
        done = subprocess.run([script], capture_output=True, text=True, check=False)
        self.assertEqual(1, done.returncode)
        self.assertIn(f"{server.port} requires a password. Run: REDISCLI_AUTH=", done.stderr)


class Installed(unittest.TestCase):
    def setUp(self):
        self.prefix = pathlib.Path(tempfile.mkdtemp(prefix="skein-install-"))
        self.addCleanup(shutil.rmtree, self.prefix)
        subprocess.run(["cmake", "--install", os.environ["SKEIN_BUILD"], "--prefix", str(self.prefix)], check=True,
                       stdout=subprocess.DEVNULL)

    def test_exactly_the_expected_files_are_installed(self):
        folders = {str(path.relative_to(self.prefix)) for path in self.prefix.rglob("*") if path.is_dir()}
        manual = {f"share/doc/skein/docs{part}" for part in ("", "/guide", "/reference", "/internals")}
        self.assertEqual({"bin", "share", "share/skein", "share/doc", "share/doc/skein", "share/man", "share/man/man1", "share/bash-completion",
                          "share/bash-completion/completions"} | manual, folders)
        self.assertEqual({"skein-server", "skein-sentinel", "skein-check-aof", "skein-check-rdb"},
                         {path.name for path in (self.prefix / "bin").iterdir()})
        version = subprocess.run([self.prefix / "bin/skein-check-rdb", "--version"], capture_output=True, check=True)
        self.assertTrue(version.stdout.startswith(b"skein-check-rdb "))
        share = self.prefix / "share"
        self.assertEqual({"skein.conf", "cluster-node.conf", "group-node.conf", "instances.conf", "sentinel.conf", "prometheus-alerts.yml",
                          "alertmanager-inhibit.yml", "grafana-dashboard.json", "production-cluster.conf", "production-group.conf"},
                         {path.name for path in (share / "skein").iterdir()})
        source = pathlib.Path(__file__).resolve().parents[3]
        self.assertEqual({path.relative_to(source) for path in (source / "docs").rglob("*") if path.suffix in (".md", ".svg", ".png")},
                         {path.relative_to(share / "doc/skein") for path in (share / "doc/skein/docs").rglob("*") if path.is_file()})
        for name in ("LICENSE", "README.md", "CHANGELOG.md"):
            self.assertEqual((source / name).read_bytes(), (share / "doc/skein" / name).read_bytes())

    def test_server_starts_with_an_installed_config_file(self):
        server = Server(str(self.prefix / "bin/skein-server"), arguments=[self.prefix / "share/skein/cluster-node.conf"])
        server.start()
        self.addCleanup(server.stop)
        self.assertEqual(b"OK", server.ask("CONFIG", "RESETSTAT"))


if __name__ == "__main__":
    unittest.main(verbosity=2)
