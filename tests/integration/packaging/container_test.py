#!/usr/bin/python3
"""Tests the image and its Compose files without a container engine, using namespaces and chroot.

With SKEIN_IMAGE=build, the Dockerfile's steps build the root file system in a fresh Debian. With SKEIN_IMAGE=last, only the
last stage runs, with the server under test. Otherwise the root has this machine's /usr, the server under test and the entry
point. In both cases that server is linked again with SKEIN_PORTABLE, as the image's is.
"""

import contextlib
import json
import os
import pathlib
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest

import yaml

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from hardening import missing_hardening, needs_beyond_glibc  # noqa: E402
from testbed import Connection, deep, wait_until  # noqa: E402
from testbed.debian import Root, portable_build, run  # noqa: E402
from testbed.namespaces import run_on_hosts  # noqa: E402
from testbed.resp import texts  # noqa: E402
from testbed.servers import REPOSITORY  # noqa: E402
from testbed.waiting import patience  # noqa: E402

FILES = REPOSITORY / "packaging" / "container"


def stages():
    """Returns the instructions of each Dockerfile stage as (name, arguments) pairs."""
    found = []
    for line in (FILES / "Dockerfile").read_text().replace("\\\n", " ").splitlines():
        name, _, text = line.partition(" ")
        if name == "FROM":
            found.append([])
        elif name.isupper():
            found[-1].append((name, text))
    return found


def build(stage, afterwards, built=None):
    """Runs the stage and returns its root directory. `built` is the source directory for COPY --from."""
    root, folder = Root(), "/"
    afterwards.callback(root.remove)
    for name, text in stage:
        if name == "RUN":
            root.run(text, folder=folder)
        elif name == "WORKDIR":
            folder = text
        elif name == "COPY" and text.startswith(". "):
            root.take_sources(text.split()[1])
        elif name == "COPY" and text.startswith("--from=mambaorg/micromamba:"):
            root.take_micromamba()
        elif name == "COPY" and text.startswith("--from=build "):
            run("cp", "-aT", built / text.split()[1][1:], root.path / text.split()[2][1:])
        elif name == "COPY":
            (root.path / text.split()[-1][1:]).mkdir(parents=True, exist_ok=True)
            run("cp", *text.split()[:-1], root.path / text.split()[-1][1:], cwd=REPOSITORY)
    return root.path


def check_contents(image, kind):
    """Fails unless the image has the license texts, the production files and a portable server, hardened if the Dockerfile compiled it."""
    for source in (REPOSITORY / "LICENSE", REPOSITORY / "packaging/THIRD-PARTY-LICENSES"):
        assert (image / "usr/local/share/doc/skein" / source.name).read_bytes() == source.read_bytes(), source
    for source in REPOSITORY.glob("conf/production-*.conf"):
        assert (image / "usr/share/skein" / source.name).read_bytes() == source.read_bytes(), source
    assert (image / "usr/local/share/doc/skein/LIBRARIES.txt").is_file()
    needed = needs_beyond_glibc(image / "usr/local/bin/skein-server")
    assert not needed, f"the image's server needs: {needed}"
    if kind == "build":
        missing = missing_hardening(image / "usr/local/bin/skein-server")
        assert not missing, f"the image's server lacks: {missing}"


def imitate_build_stage(afterwards):
    """Returns a directory with the files that the last stage copies, taken from the build under test."""
    folder = pathlib.Path(afterwards.enter_context(tempfile.TemporaryDirectory(prefix="skein-image-")))
    portable = portable_build()
    for name, target in (("bin/skein-server", "image/usr/local/bin"), ("LIBRARIES.txt", "skein/build/hardened")):
        (folder / target).mkdir(parents=True)
        shutil.copy(portable / name, folder / target)
    (folder / "image/usr/local/bin/skein-sentinel").symlink_to("skein-server")
    return folder


def make_image(kind, afterwards):
    """Returns the image's root directory or, if `kind` is unset, a directory to use as /usr/local/bin."""
    first, last = stages()
    built = build(first, afterwards) if kind == "build" else imitate_build_stage(afterwards)
    if kind:
        image = build(last, afterwards, built)
        check_contents(image, kind)
        return image
    programs = built / "image/usr/local/bin"
    (programs / "redis-server").symlink_to("skein-server")
    for script in ("docker-entrypoint.sh", "skein-healthcheck"):
        shutil.copy(FILES / script, programs)
    return programs


SETTINGS = dict(stages()[-1])


class Container:
    def __init__(self, number, name, command, folder, mounts=(), variables=()):
        """The container runs on simulated host `number`. `folder` holds its volume and its /etc/hosts."""
        self.number, self.name, self.command, self.folder = number, name, command, folder
        self.variables = variables
        self.address = HOSTS.address(number)
        self.mounts = [(folder / name, "/data"), *mounts]
        (folder / name).mkdir(exist_ok=True)

    def start(self):
        image = pathlib.Path(os.environ["SKEIN_MADE_IMAGE"])
        is_whole = (image / "etc").exists()
        root = image if is_whole else self.folder / "root"
        steps = ["mkdir -p $root", "mount --bind $root $root"]
        if not is_whole:
            steps += ["mount -t tmpfs -o mode=755 none $root", "cd $root", "mkdir usr etc proc dev", "ln -s usr/bin usr/sbin usr/lib usr/lib64 .",
                      "mount --rbind /usr usr", "mount -t tmpfs -o mode=755 none usr/local", f"cp -a {image} usr/local/bin", "cp -a /etc/alternatives etc",
                      "echo skein:x:999:999::/data:/bin/sh >etc/passwd", "echo skein:x:999: >etc/group", "touch etc/hosts"]
        steps += ["mount -t proc proc $root/proc", "mount --rbind /dev $root/dev", f"mount --bind {self.folder}/hosts $root/etc/hosts", f"hostname {self.name}"]
        steps += [f"mkdir -p $root{there}; mount --bind {here} $root{there}" for here, there in self.mounts]
        words = ["unshare", "--mount", "--uts", "--pid", "--fork", "--kill-child", "sh", "-euc", f'root={root}; {"; ".join(steps)}; exec chroot $root "$@"', "-",
                 *self.environment(), *json.loads(SETTINGS["ENTRYPOINT"]), *(self.command or json.loads(SETTINGS["CMD"]))]
        with open(self.folder / f"{self.name}.log", "a") as log:
            self.process = subprocess.Popen(HOSTS.inside(HOSTS.host(self.number), *words), stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        return self

    def environment(self):
        return ["env", "--ignore-environment", f"--chdir={SETTINGS['WORKDIR']}", "PATH=/usr/local/bin:/usr/sbin:/usr/bin", f"HOSTNAME={self.name}",
                *shlex.split(SETTINGS["ENV"]), *self.variables]

    @property
    def pid(self):
        """Returns the host PID of the container's first process."""
        def first_process():
            if self.process.poll() is not None:
                raise AssertionError((self.folder / f"{self.name}.log").read_text())
            return run("pgrep", "--parent", self.process.pid, "--full", "^[a-z]*-(server|sentinel) ", check=False)
        return int(wait_until(first_process))

    def exec(self, *words):
        return subprocess.run(["nsenter", "--all", "--root", "--target", str(self.pid), *self.environment(), *map(str, words)],
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)

    def is_healthy(self):
        """Runs the health check as Docker does: as root without CAP_SYS_PTRACE."""
        return self.exec("setpriv", "--bounding-set=-sys_ptrace", *json.loads(SETTINGS["HEALTHCHECK"].partition(" CMD ")[2])).returncode == 0

    def ask(self, *words, port=6379):
        """Sends a command from outside the container."""
        with Connection(port, self.address) as client:
            return client.ask(*words)

    def stop(self):
        """Sends SIGTERM, like `docker stop`, and returns the exit code."""
        os.kill(self.pid, signal.SIGTERM)
        return self.process.wait(patience(10))

    def kill(self):
        """Kills the children directly, because unshare cannot kill a child that has changed its user."""
        if self.process.poll() is None:
            for child in run("pgrep", "--parent", self.process.pid, check=False).split():
                os.kill(int(child), signal.SIGKILL)
            self.process.wait(patience(10))


class Containers(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="skein-containers-"))
        self.addCleanup(shutil.rmtree, self.folder)

    def start(self, commands, first=1, hosts=None, **options):
        """Starts the containers, waits until all are healthy, and returns them by name."""
        made = {name: Container(hosts or (first + index - 1) % HOSTS.count + 1, name, command, self.folder, **options)
                for index, (name, command) in enumerate(commands.items())}
        (self.folder / "hosts").write_text("127.0.0.1 localhost\n" + "".join(f"{each.address} {name}\n" for name, each in made.items()))
        for container in made.values():
            self.addCleanup(container.start().kill)
        for container in made.values():
            wait_until(container.is_healthy, 30, f"{container.name} to be healthy")
        return made

    def compose(self, name, **options):
        def words(command):
            return [word.replace("$$", "$") for word in (shlex.split(command) if isinstance(command, str) else command)]
        services = yaml.safe_load((FILES / name).read_text())["services"]
        return self.start({name: words(service["command"]) for name, service in services.items()}, **options)

    def test_the_build_context_excludes_local_builds(self):
        """Without BuildKit, Docker reads only this file. CMake refuses a build directory that was copied from another path."""
        self.assertIn("build", (REPOSITORY / ".dockerignore").read_text().splitlines())

    def test_single_server_runs_as_user_skein_accepts_remote_clients_and_persists_data(self):
        server, = self.compose("one.yaml").values()
        self.assertEqual(999, os.stat(f"/proc/{server.pid}").st_uid)
        server.ask("SET", "k", "v")
        self.assertEqual(0, server.stop())
        wait_until(server.start().is_healthy)
        self.assertEqual(b"v", server.ask("GET", "k"))

    def test_health_check_needs_no_password_and_detects_a_suspended_server(self):
        server, _ = self.start({"locked": ["--port", "6400", "--requirepass", "secret"], "plain": None}).values()
        os.kill(server.pid, signal.SIGSTOP)
        self.assertFalse(server.is_healthy())

    def test_a_group_takes_its_password_from_a_file_that_only_root_can_read(self):
        password = "a \"b' $c\\"
        secrets = self.folder / "secrets"
        secrets.mkdir(mode=0o700)
        (secrets / "password").write_text(password + "\r\n")
        command = "--group-name shop --repl-diskless-sync-delay 0 --cluster-seeds a:6379 b:6379 c:6379".split()
        nodes = self.start(dict.fromkeys("abc", command), mounts=[(secrets, "/secrets")],
                           variables=["SKEIN_PASSWORD_FILE=/secrets/password", "REDIS_PASSWORD=other"])
        self.assertIn("NOAUTH", nodes["a"].exec("redis-cli", "ping").stdout)
        wait_until(lambda: sum("master_link_status:up" in node.exec("redis-cli", "-a", password, "info").stdout for node in nodes.values()) == 2)
        self.assertNotIn("REDIS_PASSWORD", (self.folder / "a.log").read_text())

    def test_the_password_variables_of_other_images_apply_to_servers_only(self):
        (self.folder / "sentinel").mkdir()
        (self.folder / "sentinel/sentinel.conf").write_text("port 6379\n")
        nodes = self.start({"plain": None, "own": ["--requirepass", "own"], "sentinel": ["sentinel.conf", "--sentinel"]},
                           variables=["REDIS_PASSWORD=null", "VALKEY_PASSWORD=hunter2"])
        for name, password in (("plain", "hunter2"), ("own", "own")):
            self.assertIn("NOAUTH", nodes[name].exec("redis-cli", "ping").stdout)
            self.assertIn("PONG", nodes[name].exec("redis-cli", "-a", password, "ping").stdout)
        self.assertEqual(b"PONG", nodes["sentinel"].ask("PING"))
        self.assertNotIn("hunter2", (self.folder / "plain.log").read_text())

    def test_the_file_form_of_a_password_variable_wins(self):
        (self.folder / "server").mkdir()
        (self.folder / "server/password").write_text("from-file\n")
        server, = self.start({"server": None}, variables=["REDIS_PASSWORD=other", "REDIS_PASSWORD_FILE=/data/password"]).values()
        self.assertEqual("OK\n", server.exec("redis-cli", "auth", "from-file").stdout)

    def test_a_public_address_needs_a_password_kubernetes_or_an_explicit_setting(self):
        public = "198.51.100.7"
        nodes = self.start({"plain": None, "open": ["--protected-mode", "no"], "strict": ["--protected-mode", "yes"]})
        nodes |= self.start({"pod": None}, first=4, variables=["KUBERNETES_SERVICE_HOST=10.96.0.1"])

        def serves(name, address):
            """A connection to one of the container's own addresses has that address as its source."""
            return nodes[name].exec("redis-cli", "-h", address, "ping").stdout == "PONG\n"
        for node in nodes.values():
            run(*HOSTS.inside(HOSTS.host(node.number), "ip", "address", "replace", public, "dev", "lo"))
        self.assertEqual(["plain", "open", "pod"], [name for name, node in nodes.items() if serves(name, node.address)])
        self.assertEqual(["open", "pod"], [name for name in nodes if serves(name, public)])
        self.assertIn("because it has a public address", (self.folder / "plain.log").read_text())
        nodes["plain"].ask("CONFIG", "SET", "protected-mode", "no")
        self.assertTrue(serves("plain", public))

    def test_health_check_needs_no_writable_directory_process_title_or_root(self):
        server, = self.start({"bare": ["--dir", "/usr", "--save", "", "--set-proc-title", "no"]}).values()
        self.assertEqual("ready\n", server.exec("setpriv", "--reuid=999", "--regid=999", "--clear-groups", "skein-healthcheck").stdout)

    def test_cluster_forms_and_recovers_after_all_addresses_change(self):
        nodes = self.compose("cluster.yaml")
        # Each replica reconnects once, when its shard turns synchronous.
        wait_until(lambda: sum(b"master_link_status:up" in each.ask("INFO", "replication") for each in nodes.values()) == 3, 15, "three replicas")
        wait_until(lambda: all(b"cluster_state:ok" in each.ask("CLUSTER", "INFO") for each in nodes.values()), 15, "the cluster to serve")
        self.assertEqual("OK\n", nodes["node1"].exec("redis-cli", "-c", "set", "k", "v").stdout)
        for node in nodes.values():
            node.kill()
        nodes = self.compose("cluster.yaml", first=7)
        wait_until(lambda: nodes["node1"].exec("redis-cli", "-c", "get", "k").stdout == "v\n", 30, "the cluster to serve again")

    def test_sentinels_replace_the_primary_which_comes_back_as_a_replica(self):
        nodes = self.compose("sentinel.yaml")
        sentinels = [nodes[f"sentinel{number}"] for number in (1, 2, 3)]
        wait_until(lambda: all(b"slaves=2,sentinels=3" in each.ask("INFO", "sentinel", port=26379) for each in sentinels), 30, "Sentinel discovery")
        self.assertIn("2", nodes["server1"].exec("sh", "-c", "printf 'set k v\\nwait 2 0\\n' | redis-cli").stdout)
        nodes["server1"].kill()

        def new_primary():
            name = texts(sentinels[0].ask("SENTINEL", "get-master-addr-by-name", "mymaster", port=26379))[0]
            return name != "server1" and nodes[name]
        self.assertEqual(b"v", wait_until(new_primary, 30).ask("GET", "k"))
        nodes["server1"].start()
        wait_until(lambda: nodes["server1"].is_healthy() and b"role:slave" in nodes["server1"].ask("INFO"), 30, "the old primary to become a replica")

    @deep
    def test_the_command_lines_of_the_tutorials(self):
        ports = range(6381, 6387)
        nodes = self.start({f"redis-node-{port - 6380}": f"--cluster-enabled yes --appendonly yes --port {port}".split() for port in ports}, hosts=1)
        first = nodes["redis-node-1"]
        created = first.exec("bash", "-c", "redis-cli --cluster create --cluster-yes --cluster-replicas 1 " + " ".join(f"{first.address}:{port}" for port in ports))
        self.assertIn("[OK] All 16384 slots covered.", created.stdout)
        self.assertEqual(0, first.stop())

        conf = self.folder / "conf"
        conf.mkdir()
        (conf / "redis.conf").write_text("port 6090\nprotected-mode no\n")
        (conf / "sentinel.conf").write_text("port 5000\nsentinel monitor mymaster 127.0.0.1 6090 2\n")
        (conf / "sentinel.conf").chmod(0o777)
        self.start({"redis6090": "redis-server /usr/local/etc/redis/redis.conf".split(),
                    "sentinel5000": "redis-server /usr/local/etc/redis/sentinel.conf --sentinel".split()}, hosts=2, mounts=[(conf, "/usr/local/etc/redis")])
        self.assertIn("sentinel myid", (conf / "sentinel.conf").read_text())


def main(namespaces):
    global HOSTS
    HOSTS = namespaces
    return int(namespaces is not None and not unittest.main(verbosity=2, exit=False).result.wasSuccessful())


if __name__ == "__main__":
    with contextlib.ExitStack() as cleaning:
        # Build the image before entering the namespaces, where packages cannot be downloaded.
        if "SKEIN_MADE_IMAGE" not in os.environ:
            os.environ["SKEIN_MADE_IMAGE"] = str(make_image(os.environ.get("SKEIN_IMAGE"), cleaning))
        sys.exit(run_on_hosts(12, main))
