#!/usr/bin/python3
"""Uses the files of scripts/release.sh on minimal Debian systems. It needs root. SKEIN_DIST names their directory."""

import os
import pathlib
import re
import shutil
import sys
import tempfile
import unittest

import yaml

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from hardening import missing_hardening  # noqa: E402
from testbed.debian import Root, run  # noqa: E402
from testbed.manual import script_of  # noqa: E402
from testbed.servers import REPOSITORY  # noqa: E402

DIST = pathlib.Path(os.environ.get("SKEIN_DIST", REPOSITORY / "build/dist")).resolve()
INSTALL = "apt-get -qq update; apt-get -qq -y --no-install-recommends install"

# Uses each library that is linked statically, C++ exceptions (in Lua's errors), and glibc's name resolution.
USE_LIBRARIES = r"""
cd "$(mktemp -d)"
ulimit -c 0
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost -keyout key -out cert
ask() { redis-cli --tls --cacert cert --cert cert --key key "$@"; }
start() {
  skein-server --port 0 --tls-cert-file cert --tls-key-file key --tls-ca-cert-file cert --tls-replication yes \
    --builtin-modules json --enable-debug-command yes --repl-diskless-sync-delay 0 "$@" &
}
start --tls-port 6379 --logfile log
primary=$!
until ask ping | grep PONG; do sleep 0.1; done
ask json.set document '$' '[{"name":"abc"},{"name":"xyz"}]'
ask json.get document '$[?(@.name =~ "^x.z")].name' | grep -Fx '["xyz"]'
ask eval 'return select(2, pcall(error, "caught", 0))' 0 | grep -x caught
ask setrange compressible 99999 x
ask info memory | grep mem_allocator:jemalloc
ask save
skein-check-rdb dump.rdb
test "$(stat -c %s dump.rdb)" -lt 9999
start --tls-port 6380 --dbfilename replica.rdb --replicaof localhost 6379
until ask -p 6380 strlen compressible | grep -x 100000; do sleep 0.1; done
ask debug segfault || wait $primary || cat log
"""


def only(directory, pattern):
    [path] = directory.glob(pattern)
    return path


class Files(unittest.TestCase):
    def test_checksums_cover_every_file(self):
        checked = re.findall(r"(.*): OK", run("sha256sum", "--check", "SHA256SUMS", cwd=DIST))
        self.assertCountEqual([path.name for path in DIST.iterdir() if path.is_file()], [*checked, "SHA256SUMS"])

    def test_the_tarball_has_a_hardened_server_and_its_documents(self):
        with tempfile.TemporaryDirectory() as directory:
            run("tar", "-xf", only(DIST, "*.tar.gz"), "-C", directory)
            tree = only(pathlib.Path(directory), "*")
            self.assertEqual([], missing_hardening(tree / "bin/skein-server"))
            for name in ("LICENSE", "THIRD-PARTY-LICENSES", "conf/skein.conf", "conf/production-cluster.conf", "conf/production-group.conf",
                         "bin/skein-sentinel", "bin/skein-check-aof"):
                self.assertTrue((tree / name).exists(), name)
            self.assertRegex((tree / "LIBRARIES.txt").read_text(), r"\nOpenSSL +libssl-dev +3\.\S+ +Apache-2.0\n")
            self.assertRegex((tree / "LIBRARIES.txt").read_text(), r"\nlibstdc\+\+ +GCC +\d+\.")
            targets = {page.parent / link for page in tree.rglob("*.md") for link in re.findall(r"\]\(([\w./-]+)[)#]", page.read_text())}
            self.assertIn(tree / "docs/guide/install.md", targets)
            self.assertEqual([], [target for target in targets if not target.exists()])

    def test_the_chart_is_named_as_helm_expects(self):
        archive = only(DIST, "*.tgz")
        chart = yaml.safe_load(run("tar", "-xOf", archive, "skein/Chart.yaml"))
        self.assertEqual(f"{chart['name']}-{chart['version']}.tgz", archive.name)

    def test_lintian_accepts_the_packages(self):
        run("lintian", "--allow-root", "--fail-on", "error,warning", *DIST.glob("*.deb"))


class OldestGlibc(unittest.TestCase):
    @unittest.skipUnless(shutil.which("micromamba"), "micromamba provides glibc 2.34")
    def test_the_tarball_runs_with_glibc_2_34(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        run("micromamba", "create", "-y", "-p", folder / "glibc", "-c", "conda-forge", "sysroot_linux-64=2.34")
        libraries = folder / "glibc/x86_64-conda-linux-gnu/sysroot/lib64"
        run("tar", "-xf", only(DIST, "*-x86_64.tar.gz"), "--strip-components=1", "-C", folder)
        for program in (folder / "bin").iterdir():
            (folder / program.name).write_text(f'#!/bin/sh\nexec {libraries}/ld-linux-x86-64.so.2 --library-path {libraries} {program} "$@"\n')
            (folder / program.name).chmod(0o755)
        run("unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc", "bash", "-exc", "ip link set lo up" + USE_LIBRARIES,
            env=os.environ | {"PATH": f"{folder}:{os.environ['PATH']}", "TMPDIR": str(folder)}, timeout=120)


class FreshSystem(unittest.TestCase):
    suite = "bookworm"

    def setUp(self):
        self.root = Root(self.suite)
        self.addCleanup(self.root.remove)
        shutil.copytree(DIST, self.root.path / "dist")
        self.root.run("useradd user; chown user /dist")

    def run_offline(self, script):
        """Runs the script without root, in a network namespace that has only a loopback interface."""
        command = self.root.entered("setpriv", "--reuid=user", "--regid=user", "--clear-groups", "--pdeathsig=keep",
                                    "bash", "-exc", script, folder="/dist")
        return run("unshare", "--net", "sh", "-ec", 'ip link set lo up; exec "$@"', "-", *command, timeout=120)

    def check_backtrace(self, log):
        offsets = re.findall(r"\(\+(0x[0-9a-f]+)\)", log)
        self.assertRegex(run("addr2line", "-Cfe", only(DIST, "*.debug"), *offsets), r"src/commands/debug/\w+\.cc:\d+", log)


class Debian12(FreshSystem):
    def test_the_tarball_starts_a_cluster_with_only_glibc(self):
        self.root.run("""if command -v cc c++ cmake python3 redis-cli; then exit 1; fi
                         rm /usr/lib/*/lib{stdc++,gcc_s,xxhash}.so*""")
        output = self.run_offline("TIMEFORMAT='Started in %R s'; time {\n" + script_of("install", "Use the tarball") + r"""}
            exec 3<>/dev/tcp/127.0.0.1/7000
            printf 'set b stored\nget b\nquit\n' >&3
            grep ^stored <&3
            scripts/quickstart.sh stop
            scripts/quickstart.sh group
            scripts/quickstart.sh stop
            test ! -e quickstart""")
        for text in ("Six nodes are up", "Three nodes are up", "redis-cli is not installed"):
            self.assertIn(text, output)
        print(re.search(r"Started in [0-9.]+ s", output)[0], file=sys.stderr)

    def test_the_packages_install_and_run(self):
        self.root.run(f"{INSTALL} openssl /dist/*.deb; ls /usr/share/doc/skein-server/LIBRARIES.txt*")
        self.assertIn("build=skein-", self.root.run("redis-server --version"))
        self.check_backtrace(self.run_offline(USE_LIBRARIES))

    def test_the_tarball_installs_the_same_files_as_the_packages(self):
        self.root.run(f"{INSTALL} systemd procps redis-tools")
        packaged = Root(copy_of=self.root.path)
        self.addCleanup(packaged.remove)
        packaged.run(f"{INSTALL} /dist/skein-{{server,sentinel,tools}}_*.deb")
        self.run_offline("umask 077; tar -xf *.tar.gz")
        self.root.run("umask 077; /dist/*/install.sh")
        listing = r"""find /etc /usr /var/lib/skein /var/log/skein -path '*skein*' ! -path '/usr/share/doc/*' ! -path '/usr/share/lintian/*' \
                        ! -name installed-files -printf '%p %u:%g %M %l ' \( -type f -path '*/systemd/*' -exec md5sum {} ';' -o -printf '\n' \) | sort"""
        self.assertIn("skein-server@.service", self.root.run(listing))
        self.assertEqual(packaged.run(listing).splitlines(), self.root.run(listing).splitlines())
        self.root.run("test -s /usr/share/doc/skein-server/THIRD-PARTY-LICENSES -a -s /usr/share/doc/skein-server/docs/guide/install.md")

        # An upgrade removes the files that only the earlier version had, and none of the operator's.
        self.root.run("""touch /usr/share/skein/mine.conf; rm /dist/*/conf/group-node.conf; /dist/*/install.sh
                         test -e /usr/share/skein/mine.conf -a ! -e /usr/share/skein/group-node.conf""")
        self.assertRaisesRegex(AssertionError, "installed from a package", packaged.run, "tar -xf /dist/*.tar.gz; /skein-*/install.sh")

    def test_the_install_script_changes_nothing_if_it_cannot_succeed(self):
        self.run_offline("tar -xf *.tar.gz")
        self.assertRaisesRegex(AssertionError, "as root", self.run_offline, "*/install.sh")
        self.assertRaisesRegex(AssertionError, "has no systemd", self.root.run, "/dist/*/install.sh")
        self.assertRaisesRegex(AssertionError, "was not installed", self.root.run, "/dist/*/install.sh --uninstall")
        self.root.run(f"{INSTALL} systemd; truncate --size 100 /dist/*/bin/skein-server")
        self.assertRaisesRegex(AssertionError, "does not run on this host", self.root.run, "/dist/*/install.sh")
        self.assertEqual("", self.root.run("find /etc /usr /var -name '*skein*'"))


class Debian13(Debian12):
    suite = "trixie"


class Arm64(FreshSystem):
    def test_the_tarball_under_qemu(self):
        # Wrappers replace the programs, because registering qemu with binfmt_misc would affect the whole machine.
        self.root.run(f"dpkg --add-architecture arm64; {INSTALL} qemu-user libc6:arm64 openssl redis-tools" + r"""
            tar -xf /dist/*-aarch64.tar.gz --strip-components=1 -C /opt
            cd /opt
            mv bin emulated
            ln -s /usr/local/bin bin
            for name in $(ls emulated); do printf '#!/bin/sh\nexec qemu-aarch64 /opt/emulated/%s "$@"\n' $name >bin/$name; done
            chmod +x bin/*
            chown user .""")
        self.run_offline("""/opt/scripts/quickstart.sh
                            redis-cli -c -p 7000 set greeting hello
                            redis-cli -c -p 7001 get greeting | grep -x hello""")
        self.check_backtrace(self.run_offline(USE_LIBRARIES))
        # Some ARM64 kernels have 64 KiB pages, and jemalloc aborts if it was built for smaller ones.
        self.run_offline("""skein-server &
                            until redis-cli ping; do sleep 0.1; done
                            redis-cli memory malloc-stats | grep 'Page size: 65536'""")


if __name__ == "__main__":
    unittest.main(verbosity=2, defaultTest=["Files", "OldestGlibc", "Debian12", "Debian13"])
