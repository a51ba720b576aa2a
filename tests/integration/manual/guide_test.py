#!/usr/bin/python3
"""Runs the `sh` blocks of each page of the guide and the reference as one script in a separate network namespace.

packaging/system_test.py covers install.md, and production_test.py covers production.md and the `bash` blocks that change such a deployment.
start.md runs here without its build step, which scripts/test-deep.sh covers in a fresh Debian.
This file also checks the reference's lists of commands and INFO fields against the server.
"""

import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, reference_binary, server_binary  # noqa: E402
from testbed.manual import DOCS, script_of  # noqa: E402
from testbed.mounts import is_permitted  # noqa: E402
from testbed.production import safety_settings  # noqa: E402
from testbed.resp import texts  # noqa: E402
from testbed.waiting import patience  # noqa: E402

UNSHARE_FLAGS = ("--net", "--pid", "--fork", "--kill-child", "--mount-proc")
TESTED_SEPARATELY = {"start", "install", "production"}


def prepare_quickstart(folder):
    """Copies the quickstart script, and makes it use the server under test instead of installing and building."""
    for name, target in (("bin/cmake", "/bin/true"), ("work/scripts/install-deps.sh", "/bin/true"),
                         ("work/build/release/bin/skein-server", server_binary())):
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).symlink_to(target)
    shutil.copy(DOCS.parent / "scripts/quickstart.sh", folder / "work/scripts")
    shutil.copytree(DOCS.parent / "conf", folder / "work/conf")


def production_checks(kind, port):
    """Returns a script that fails unless the node has the production settings."""
    return "".join(f"redis-cli -p {port} config get {name} | grep -x {value}\n" for name, value in safety_settings(kind).items())


@unittest.skipUnless(is_permitted(*UNSHARE_FLAGS), "namespaces are not permitted here")
class Guide(unittest.TestCase):
    def run_script(self, script):
        """Runs the script, requires it to succeed, and returns its output."""
        with tempfile.TemporaryDirectory(prefix="skein-guide-") as name:
            folder = pathlib.Path(name)
            (folder / "bin").mkdir()
            (folder / "work").mkdir()
            for program in ("server", "sentinel", "check-aof", "check-rdb"):
                (folder / f"bin/skein-{program}").symlink_to(server_binary())
            prepare_quickstart(folder)
            (folder / "page.sh").write_text("ip link set lo up\n" + script)
            # The output goes to a file, because a daemon that is left running would keep a pipe open.
            with open(folder / "output", "w+") as output:
                done = subprocess.run(["unshare", *UNSHARE_FLAGS, "bash", "-ex", folder / "page.sh"], cwd=folder / "work", check=False,
                                      stdin=subprocess.DEVNULL, stdout=output, stderr=output, timeout=patience(120),
                                      env=os.environ | {"PATH": f"{folder}/bin:{os.environ['PATH']}", "TMPDIR": name})
                output.seek(0)
                printed = output.read()
        self.assertEqual(0, done.returncode, printed[-4000:])
        # redis-cli exits with 0 even if the server replies with an error.
        self.assertEqual([], re.findall(r"^ERR (?:unknown|syntax|wrong number).*", printed, flags=re.MULTILINE))
        return printed

    def check_page(self, script):
        self.run_script(script)

    def test_start_loses_no_increment(self):
        output = self.run_script(script_of("start"))
        counts = re.search(r"^acknowledged: (\d+), stored: (\d+)$", output, flags=re.MULTILINE)
        self.assertTrue(counts, output[-4000:])
        self.assertIn(int(counts[2]) - int(counts[1]), (0, 1))
        self.assertIn("The dashboard is at http://127.0.0.1:27000/", output)
        self.assertRegex(output, r"redis-cli -p 7002 role\nslave\n")

    def test_quickstart_keeps_a_group_and_does_not_replace_a_cluster(self):
        self.run_script("""
            mkdir -p quickstart/7000
            scripts/quickstart.sh group 2>&1 | grep 'has a cluster'
            scripts/quickstart.sh stop
            scripts/quickstart.sh group --port 7300
            pid=$(cat quickstart/7300/server.pid)
            kill -9 $pid
            tail --pid $pid -f /dev/null
            scripts/quickstart.sh | grep 'Three nodes are up'
            redis-cli -p "$(redis-cli -p 7303 sentinel get-master-addr-by-name mymaster | tail -n 1)" -n 3 mset a 1 b 2 | grep -x OK
        """ + production_checks("group", 7300))

    def test_quickstart_uses_the_default_and_waits_for_synchronous_replicas(self):
        self.run_script("""
            scripts/quickstart.sh
            for port in {7000..7002}; do redis-cli -p $port info cluster | grep sync_replicas_in_sync:1; done
            pid=$(cat quickstart/7003/server.pid)
            kill -9 $pid
            tail --pid $pid -f /dev/null
            scripts/quickstart.sh
            for port in {7000..7002}; do redis-cli -p $port info cluster | grep sync_replicas_in_sync:1; done
            redis-cli -p 7003 config get sync-replication | grep -x auto
            redis-cli -p 7003 config get builtin-modules | grep -x 'json bloom'
            for port in {7000..7005}; do redis-cli -p $port info server | grep '^redis_version:7\\.4\\.'; done
        """)

    def test_quickstart_in_a_read_only_directory(self):
        self.run_script("""
            mv build/release/bin bin
            mount --bind -o ro . .
            cd "$PWD"
            export TMPDIR=${PWD%/*}
            data=$TMPDIR/skein-quickstart-$UID
            ln -s bin "$data"
            scripts/quickstart.sh stop 2>&1 | grep 'is a link'
            rm "$data"
            scripts/quickstart.sh group | grep "logs are in $data"
            stat -c %a "$data" | grep -x 700
            scripts/quickstart.sh | grep 'Three nodes are up'
            for port in {7000..7002}; do redis-cli -p $port config set shutdown-timeout 0; done
            scripts/quickstart.sh stop
            test ! -e "$data"
        """)

    def test_quickstart_in_the_tarball_needs_no_build_and_no_redis_cli(self):
        self.run_script("""
            mv build/release/bin bin
            rm scripts/install-deps.sh
            ln -s /bin/false bin/redis-cli
            quickstart() { PATH=$PWD/bin:$PATH LC_ALL=C.UTF-8 scripts/quickstart.sh "$@"; }
            quickstart | grep -c ' replica ' | grep -x 3
            redis-cli -p 7000 config set requirepass 'pä ss'
            REDISCLI_AUTH=wrong quickstart 2>&1 | grep 'requires a password'
            REDISCLI_AUTH='pä ss' quickstart | grep 'Six nodes are up'
            mv quickstart other
            quickstart --port 6998 2>&1 | grep '7000 is in use'
            quickstart stop | grep 'nothing to stop'
        """)

    def test_quickstart_with_cluster_settings(self):
        self.run_script("""
            scripts/quickstart.sh --cluster-settings
            stat -c %a:%s quickstart/cluster-secret | grep -x 600:64
            redis-cli -p 7000 cluster apply acl setuser app | grep version
            until redis-cli -p 7005 acl users | grep -x app; do sleep 0.1; done
        """)

    def test_quickstart_does_not_change_the_settings_of_an_existing_cluster(self):
        self.run_script("""
            mkdir -p quickstart/{7000..7005}
            cp conf/production-cluster.conf quickstart/production.conf
            scripts/quickstart.sh --cluster-settings 2>&1 | grep 'created without'
            scripts/quickstart.sh
            for port in {7000..7005}; do redis-cli -p $port info cluster | grep sync_quorum:nodes; done
            redis-cli -p 7000 json.get k | grep -c builtin-modules
            for port in {7000..7005}; do redis-cli -p $port info server | grep '^redis_version:7\\.0\\.'; done
        """)


for each in sorted([*DOCS.glob("guide/*.md"), *DOCS.glob("reference/*.md")]):
    commands = script_of(each.stem, folder=each.parent.name)
    if commands and each.stem not in TESTED_SEPARATELY:
        setattr(Guide, f"test_{each.parent.name}_{each.stem}".replace("-", "_"), lambda self, script=commands: self.check_page(script))


class Reference(unittest.TestCase):
    def only_in_skein(self, ask, **options):
        with Server(**options) as skein, Server(reference_binary(), **options) as redis:
            return ask(skein) - ask(redis)

    def test_each_command_that_redis_lacks_is_documented(self):
        added = self.only_in_skein(lambda server: {name.upper().replace("|", " ") for name in texts(server.ask("COMMAND", "LIST"))})
        page = (DOCS / "reference/commands.md").read_text()
        self.assertTrue(added)
        self.assertEqual([], [name for name in sorted(added) if not re.search(rf"\b{name}\b", page)])

    def test_each_info_field_that_redis_lacks_is_documented(self):
        added = self.only_in_skein(lambda server: set(server.info()), cluster_enabled="yes", appendonly="yes")
        added = {re.sub(r"^io_thread_\d+$", "io_thread_1", name) for name in added}
        # `a_b_c`, `_d` stands for a_b_c and a_b_d.
        named = set()
        for whole, ends in re.findall(r"`([a-z]\w*)`((?:, `_\w+`)*)", (DOCS / "reference/info.md").read_text()):
            named |= {whole, *(whole.rpartition("_")[0] + end for end in re.findall(r"_\w+", ends))}
        self.assertTrue(added)
        self.assertEqual([], sorted(added - named))


if __name__ == "__main__":
    unittest.main(verbosity=2)
