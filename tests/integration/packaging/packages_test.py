#!/usr/bin/python3
"""Checks the contents of the Debian packages. system_test.py installs them."""

import os
import pathlib
import re
import shutil
import sys
import tempfile
import time
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from hardening import needs_beyond_glibc  # noqa: E402
from testbed import Server, deep, server_binary  # noqa: E402
from testbed.debian import portable_build, run  # noqa: E402
from testbed.manual import script_of  # noqa: E402
from testbed.resp import texts  # noqa: E402
from testbed.servers import REPOSITORY  # noqa: E402


class Packages(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = pathlib.Path(tempfile.mkdtemp(prefix="skein-packages-"))
        cls.addClassCleanup(shutil.rmtree, cls.folder)
        build = portable_build()
        run(REPOSITORY / "scripts/package.sh", build, cls.folder)
        cls.linked = (build / "bin/skein-server").stat().st_mtime
        cls.packages = sorted(cls.folder.glob("*.deb"))
        cls.root = cls.folder / "root"
        for package in cls.packages:
            run("dpkg-deb", "--extract", package, cls.root)

    @deep
    def test_lintian_has_no_error_and_no_warning(self):
        self.assertEqual(["skein-as-redis", "skein-sentinel", "skein-server", "skein-tools"], [each.stem for each in self.packages])
        run("lintian", "--allow-root", "--fail-on", "error,warning", *self.packages)

    def test_no_package_brings_in_a_mail_server_through_cron(self):
        for package in self.packages:
            self.assertNotRegex(run("dpkg-deb", "--field", package, "Depends", "Recommends"), "logrotate|cron")

    def test_the_version_increases_with_each_build(self):
        linked = time.strftime("%Y%m%d.%H%M%S", time.gmtime(self.linked))
        for package in self.packages:
            version = run("dpkg-deb", "--field", package, "Version").strip()
            self.assertEqual(linked, version.partition("+")[2])
            run("dpkg", "--compare-versions", version, "gt", "0.1.0")

    def test_licenses_cover_every_library_of_the_build(self):
        docs = self.root / "usr/share/doc/skein-server"
        self.assertEqual((REPOSITORY / "LICENSE").read_text(), (docs / "LICENSE").read_text())
        notices = (docs / "copyright").read_text().lower()
        libraries = set(re.findall(r"^ +(?:lib)?([a-z]+)\S*-dev ", run(REPOSITORY / "scripts/install-deps.sh", "--list", "build"), re.MULTILINE))
        self.assertIn("lua", libraries)
        listed = (REPOSITORY / "scripts/list-libraries.sh").read_text()
        for library in libraries - {"c"}:
            self.assertRegex(listed, rf" (lib)?{library}\S*-dev ")
            self.assertRegex(notices, rf"{library}\S* +copyright")
        self.assertIn("permission is hereby granted", notices)

    def test_the_server_needs_only_glibc(self):
        self.assertEqual([], needs_beyond_glibc(self.root / "usr/bin/skein-server"))
        self.assertEqual(["libc6"], re.findall(r"\blib[^ ,]+", run("dpkg-deb", "--field", self.folder / "skein-server.deb", "Depends")))

    def test_the_list_of_libraries_names_the_compiler_that_built_the_server(self):
        listed = run("zcat", self.root / "usr/share/doc/skein-server/LIBRARIES.txt.gz")
        compilers = run("readelf", "--string-dump=.comment", server_binary())
        versions = dict(re.findall(r"^(libgcc|libstdc\+\+) +GCC +(\S+) ", listed, re.MULTILINE))
        newest = max(re.findall(r"GCC: .* ([\d.]+)", compilers), key=lambda version: int(version.partition(".")[0]))
        self.assertEqual({"libgcc": newest, "libstdc++": newest}, versions)

    def test_a_server_with_shared_libraries_is_not_packaged_or_released(self):
        build = pathlib.Path(server_binary()).parents[1]
        with self.assertRaisesRegex(AssertionError, "is not a portable build"):
            run(REPOSITORY / "scripts/package.sh", build, self.folder / "dist")
        with self.assertRaisesRegex(AssertionError, "needs more than glibc: .*libssl"):
            run(REPOSITORY / "scripts/release.sh", build, self.folder / "dist")
        self.assertFalse((self.folder / "dist").exists())

    def test_only_skein_as_redis_has_redis_file_names_and_conflicts_with_redis(self):
        for package in self.packages:
            has_some = bool(re.search(r"/redis-(server|sentinel)", run("dpkg-deb", "--contents", package)))
            self.assertEqual(package.stem == "skein-as-redis", has_some)
            self.assertEqual(has_some, "redis-server" in run("dpkg-deb", "--field", package, "Conflicts"))

    def test_the_config_files_start_a_server(self):
        for name, words in (("skein", ()), ("instances", ()), ("sentinel", ("--sentinel",))):
            file = self.folder / f"{name}.conf"
            file.write_text(re.sub(r"/var/(lib|log)/skein", str(self.folder), (self.root / "etc/skein" / file.name).read_text()))
            with Server(self.root / "usr/bin/skein-server", arguments=[file, *words]) as server:
                self.assertEqual(b"PONG", server.ask("PING"))

    def test_the_files_that_the_production_guide_includes_are_installed(self):
        included = re.findall(r"^include /(.*)", script_of("production"), re.MULTILINE)
        self.assertEqual([True, True], [(self.root / name).is_file() for name in included])

    def test_the_man_page_has_every_option(self):
        page = run("zcat", self.root / "usr/share/man/man1/skein-server.1.gz").replace("\\", "")
        options = re.findall(r"^  (?:-.,)?(--[a-z-]+)", run(server_binary(), "--help"), flags=re.MULTILINE)
        self.assertIn("--check-takeover", options)
        self.assertEqual([], [option for option in options if option not in page])

    def test_bash_completes_options_and_every_directive(self):
        def completed(*words):
            return run("bash", "-c", '. "$1"; shift; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _skein_server "$1"; echo "${COMPREPLY[@]}"', "-",
                       self.root / "usr/share/bash-completion/completions/skein-server", server_binary(), *words).split()
        self.assertEqual(["--check-config", "--check-system", "--check-takeover"], sorted(completed("--check")))
        self.assertEqual([], completed("skein.conf", "--check"))
        with Server() as server:
            names = {"--" + name for name in texts(server.ask("CONFIG", "GET", "cluster-*"))[::2] if "slave" not in name}
        self.assertEqual(names, set(completed("skein.conf", "--cluster-")))


if __name__ == "__main__":
    unittest.main(verbosity=2)
