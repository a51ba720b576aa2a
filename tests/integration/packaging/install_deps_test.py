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

OTHER_SYSTEM = {
    "c++": '[ "$1" = -dumpversion ] && echo 14 || case $* in *execinfo.h* | *" lzf.h"*) ;; *) exit 1 ;; esac',
    "getconf": "echo glibc 2.40",
    "cmake": "echo cmake version 3.30.1",
    "ninja": "echo 1.12.1",
    "redis-cli": "",
    "pkg-config": '[ "$2" != liblzf ] && echo 99.0',
}


def packages_of(level: str) -> set[str]:
    return {line.split()[0] for line in subprocess.check_output([str(SCRIPT), "--list", level], text=True).splitlines()}


def listed_in(output: str) -> set[str]:
    return set(re.findall(r"^  (\S+) .*found", output, re.MULTILINE))


class InstallDeps(unittest.TestCase):
    def setUp(self) -> None:
        self.system = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.write("sudo.log", "")
        (self.system / "installed").mkdir()
        self.mock({"id": "echo 1000"})
        for tool in ("bash", "dirname", "env", "grep", "sort", "tail"):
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
        for package in packages_of("test") - set(absent):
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
        self.assertLessEqual({"clang", "npm", "lintian", "ccache", "libbenchmark-dev", "mypy"}, everything - test)
        self.assertIn("usage:", self.run_script("tests", 2))

    def test_complete_system_needs_no_root(self) -> None:
        self.debian_without()
        self.assertEqual(self.run_script("test", 0), "")
        self.assertEqual(self.run_as_root(".+"), [])

    def test_installs_what_is_missing_and_disables_new_services(self) -> None:
        self.debian_without("cmake", "redis-server", "redis-sentinel")
        self.run_script("test", 0)
        self.assertEqual(self.run_as_root("--no-remove (.*)"), ["cmake redis-server redis-sentinel"])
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
        self.debian_without("libasio-dev", "libcli11-dev", "ninja-build")
        self.write("installed/cmake", "3.9.1-1ubuntu1")
        for package, version in (("cmake", "3.22.1-1ubuntu1"), ("libasio-dev", "2:1.18.1-1"), ("libcli11-dev", "(none)")):
            self.write(f"offered/{package}", version)
        output = self.run_script("build", 1)
        self.assertEqual(listed_in(output), {"cmake", "libasio-dev", "libcli11-dev", "ninja-build"})
        self.assertRegex(output, r"cmake +[\d.]+ or later +found 3.9.1; apt offers 3.22.1")
        self.assertRegex(output, "libasio-dev .* apt offers 1.18.1")
        self.assertRegex(output, "libcli11-dev .* apt offers no version")
        self.assertEqual(self.run_as_root("install"), [])

    def test_newer_program_on_path_replaces_an_old_package(self) -> None:
        self.debian_without()
        self.write("installed/cmake", "3.22.1-1")
        self.mock({"cmake": OTHER_SYSTEM["cmake"]})
        self.assertEqual(self.run_script("build", 0), "")

    def test_without_sudo_prints_the_install_command(self) -> None:
        self.debian_without("cmake", "libfmt-dev")
        (self.system / "bin/sudo").unlink()
        self.assertIn("needs root or sudo: apt-get install cmake libfmt-dev", self.run_script("build", 1))

    def test_empty_system_gets_the_whole_list(self) -> None:
        output = self.run_script("build", 1)
        self.assertEqual(listed_in(output), packages_of("build"))
        self.assertIn("docker build", output)

    def test_other_system_uses_installed_libraries_and_lua_sources(self) -> None:
        self.mock(OTHER_SYSTEM)
        output = self.run_script("build", 1)
        self.assertEqual(listed_in(output), {"liblua5.1-0-dev"})
        self.assertIn("SKEIN_LUA_SOURCE", output)
        self.write("lua/src/lua.h", '#define LUA_RELEASE\t"Lua 5.1.5"')
        self.assertEqual(self.run_script("build", 0, SKEIN_LUA_SOURCE=str(self.system / "lua")), "")

    def test_other_system_reports_an_old_library(self) -> None:
        self.mock(OTHER_SYSTEM | {"pkg-config": '[ "$2" = liburing ] && echo 2.1 || echo 99'})
        self.assertRegex(self.run_script("build", 1), r"liburing-dev +[\d.]+ or later +found 2.1")


if __name__ == "__main__":
    unittest.main()
