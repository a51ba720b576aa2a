#!/usr/bin/python3
"""Tests scripts/install-deps.sh on simulated systems. PATH holds only mocks and a few text tools, so nothing is installed."""

import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

SCRIPT = pathlib.Path(__file__).resolve().parents[3] / "scripts/install-deps.sh"

# The files installed/PACKAGE and offered/PACKAGE hold versions. By default apt offers version 99.
DEBIAN = {
    "dpkg-query": 'read -r version <"installed/$3" && echo "installed $version"',
    "apt-cache": 'version=99; [ ! -f "offered/$2" ] || read -r version <"offered/$2"; echo "  Candidate: $version"',
    "apt-get": """
        all=$*
        case $all in
          --simulate*) printf 'Inst %s (99)\\n' ${all##*--no-install-recommends} $APT_UPGRADES ;;
          *install*) for package in ${all##*--no-remove}; do echo 99 >"installed/$package"; done; exit ${APT_STATUS:-0} ;;
        esac""",
    # Records every command, and runs only the mock of apt-get.
    "sudo": 'echo "$*" >>sudo.log; case $* in *apt-get*) exec "$@" ;; esac',
}

TOOLS = {"GCC", "CMake", "Node.js", "npm"}
TOOLCHAIN = {"c++": '[ "$1" = -dumpversion ] && echo 16.2.0', "cmake": "echo cmake version 4.4.0"}


def packages_of(level: str) -> set[str]:
    return {line.split()[0] for line in subprocess.check_output([str(SCRIPT), "--list", level], text=True).splitlines()} - TOOLS


def listed_in(output: str) -> set[str]:
    return set(re.findall(r"^  (\S+) .*found", output, re.MULTILINE))


class InstallDeps(unittest.TestCase):
    def setUp(self) -> None:
        self.system = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.write("sudo.log", "")
        (self.system / "installed").mkdir()
        self.mock({"id": "echo 1000"} | TOOLCHAIN)
        for tool in ("bash", "env", "grep", "sort", "tail"):
            (self.system / "bin" / tool).symlink_to(str(shutil.which(tool)))

    def write(self, name: str, text: str) -> pathlib.Path:
        path = self.system / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text + "\n")
        return path

    def mock(self, commands: dict[str, str]) -> None:
        for name, script in commands.items():
            self.write(f"bin/{name}", f"#!/bin/sh\n{script}").chmod(0o755)

    def debian_without(self, *absent: str) -> None:
        self.mock(DEBIAN)
        for package in packages_of("all") - set(absent):
            self.write(f"installed/{package}", "1:99.0-1")

    def run_script(self, level: str, status: int, **environment: str) -> str:
        done = subprocess.run([str(SCRIPT), level], cwd=self.system, env={"PATH": str(self.system / "bin"), **environment},
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        self.assertEqual(done.returncode, status, done.stdout)
        self.assertNotIn("command not found", done.stdout)
        return done.stdout

    def run_as_root(self, pattern: str) -> list[str]:
        return re.findall(pattern, (self.system / "sudo.log").read_text())

    def test_levels(self) -> None:
        build, package, test, everything = map(packages_of, ("build", "package", "test", "all"))
        self.assertTrue(build < package < everything and build < test < everything)
        self.assertLessEqual({"clang-22", "clang-format-22", "lintian", "ccache", "mypy"}, everything - test)
        self.assertIn("binutils", build)
        self.assertFalse({"g++", "build-essential", "cmake", "nodejs", "clang"} & everything)
        self.assertIn("usage:", self.run_script("tests", 2))

    def test_an_old_toolchain_stops_everything(self) -> None:
        self.debian_without("libfmt-dev")
        self.mock({"c++": "echo 12", "cmake": "echo cmake version 3.25.1"})
        output = self.run_script("build", 1)
        self.assertEqual(listed_in(output), {"GCC", "CMake"})
        self.assertRegex(output, "GCC +16 or later +found 12")
        self.assertRegex(output, "CMake +4.4 or later +found 3.25.1")
        self.assertIn("release tarball", output)
        self.assertEqual(self.run_as_root(".+"), [])

    def test_a_missing_toolchain_is_not_installed(self) -> None:
        self.debian_without()
        for name in TOOLCHAIN:
            (self.system / "bin" / name).unlink()
        self.assertEqual(listed_in(self.run_script("all", 1)), TOOLS)
        self.assertEqual(self.run_as_root(".+"), [])

    def test_cxx_names_the_compiler(self) -> None:
        self.debian_without()
        self.mock({"c++": "echo 12", "g++-16": "echo 16"})
        self.assertEqual(self.run_script("build", 0, CXX="g++-16 -m64"), "")

    def test_only_the_full_suite_needs_node(self) -> None:
        self.debian_without()
        self.mock({"node": "echo v18.19.0", "npm": "echo 9.2.0"})
        self.run_script("test", 0)
        self.assertRegex(self.run_script("all", 1), "Node.js +26 or later +found 18.19.0")
        self.mock({"node": "echo v26.0.0"})
        self.assertEqual(self.run_script("all", 0), "")

    def test_complete_system_needs_no_root(self) -> None:
        self.debian_without()
        self.assertEqual(self.run_script("test", 0), "")
        self.assertEqual(self.run_as_root(".+"), [])

    def test_installs_what_is_missing_and_disables_new_services(self) -> None:
        self.debian_without("binutils", "redis-server", "redis-sentinel")
        self.run_script("test", 0)
        self.assertEqual(self.run_as_root("--no-remove (.*)"), ["binutils redis-server redis-sentinel"])
        self.assertEqual(self.run_as_root("update-rc.d (.*) disable"), ["redis-server", "redis-sentinel"])

    def test_existing_redis_stays_enabled(self) -> None:
        self.debian_without("redis-sentinel")
        self.run_script("test", 0)
        self.assertEqual(self.run_as_root("update-rc.d (.*) disable"), ["redis-sentinel"])

    def test_existing_redis_is_not_upgraded(self) -> None:
        self.debian_without("redis-sentinel")
        self.assertIn("upgrade your redis-server", self.run_script("test", 1, APT_UPGRADES="redis-server"))
        self.assertEqual(self.run_as_root("install|disable"), [])

    def test_new_service_is_disabled_even_if_apt_fails(self) -> None:
        self.debian_without("redis-server")
        self.run_script("test", 1, APT_STATUS="100")
        self.assertEqual(self.run_as_root("update-rc.d (.*) disable"), ["redis-server"])

    def test_old_distribution_installs_nothing(self) -> None:
        self.debian_without("libasio-dev", "libcli11-dev", "binutils")
        self.write("installed/ninja-build", "1.8.2-1ubuntu1")
        for package, version in (("ninja-build", "1.9.0-1ubuntu1"), ("libasio-dev", "2:1.18.1-1"), ("libcli11-dev", "(none)")):
            self.write(f"offered/{package}", version)
        output = self.run_script("build", 1)
        self.assertEqual(listed_in(output), {"binutils", "libasio-dev", "libcli11-dev", "ninja-build"})
        self.assertRegex(output, r"ninja-build +[\d.]+ or later +found 1.8.2; apt offers 1.9.0")
        self.assertRegex(output, "libasio-dev .* apt offers 1.18.1")
        self.assertRegex(output, "libcli11-dev .* apt offers no version")
        self.assertEqual(self.run_as_root("install"), [])

    def test_without_sudo_prints_the_install_command(self) -> None:
        self.debian_without("binutils", "libfmt-dev")
        (self.system / "bin/sudo").unlink()
        self.assertRegex(self.run_script("build", 1), "(?s)needs root or sudo: apt-get install binutils libfmt-dev.*docker build")

    def test_a_system_without_apt_gets_the_whole_list_and_may_build(self) -> None:
        output = self.run_script("build", 0)
        self.assertEqual(set(re.findall(r"^  (\S+)", output, re.MULTILINE)), packages_of("build"))


if __name__ == "__main__":
    unittest.main()
