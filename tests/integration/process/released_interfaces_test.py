#!/usr/bin/python3
"""Nothing that the release in $SKEIN_PREVIOUS offers is gone: commands, settings, INFO fields, metrics, findings, flags and exit statuses.

Each test collects a set of facts from both servers in the same way. The deep part `upgrade` runs this file.
"""

import contextlib
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest
from collections.abc import Callable, Iterable, Iterator

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from testbed import Cluster, Server, free_port, server_binary, wait_until  # noqa: E402
from testbed.groups import Group  # noqa: E402
from testbed.metrics_port import get, samples  # noqa: E402
from testbed.releases import CHANGED_DEFAULTS, PREVIOUS, file_of_release  # noqa: E402
from testbed.replication import wait_caught_up  # noqa: E402
from testbed.resp import Connection, texts  # noqa: E402
from testbed.sentinels import Sentinel, all_say  # noqa: E402
from testbed.servers import REPOSITORY  # noqa: E402
from testbed.shared_settings import SHARING, as_map  # noqa: E402
from testbed.sync import request, wait_info  # noqa: E402
from testbed.tls import usual  # noqa: E402

MODULES = {"builtin_modules": ["json", "bloom"]}
# CHANGELOG.md has an upgrade step for each of these.
REMOVED = {"kSyncLeaseUnsupported", "kContainerMemory", ("server --check-system", 1),
           *((name, "default", old) for name, (old, _) in CHANGED_DEFAULTS.items())}
Facts = Iterator[tuple[object, ...]]


def describe_arguments(path: str, arguments: list) -> Facts:
    for argument in map(as_map, arguments):
        if "token" in argument:
            yield path, "option", argument["token"]
        yield from describe_arguments(path, argument.get("arguments", []))


def describe_commands(client: Connection) -> Facts:
    def describe(name: str, arity: int, flags: list, first: int, last: int, step: int, categories: list, _tips: list, _keys: list, subs: list) -> Facts:
        yield name, "arity and keys", arity, first, last, step
        yield from ((name, word) for word in flags + categories)
        for sub in subs:
            yield from describe(*sub)

    def describe_docs(docs: list) -> Facts:
        for name, fields in as_map(docs).items():
            yield from describe_arguments(name, as_map(fields).get("arguments", []))
            yield from describe_docs(as_map(fields).get("subcommands", []))

    for row in texts(client.ask("COMMAND")):
        yield from describe(*row)
    yield from describe_docs(texts(client.ask("COMMAND", "DOCS")))


def describe_reports(role: str, server: Server) -> Facts:
    """The names of INFO fields with those of their parts, and of metrics with those of their labels."""
    server.ask("PING")  # This gives every server the statistics of one command.
    for report in request(server, "INFO", "everything"), request(server, "CLUSTER", "INFO"):
        for name, value in re.findall(r"^([\w|.-]+):(.*)", report.decode(), re.MULTILINE):
            # These fields exist only for the commands, errors and bus messages that have occurred.
            if name.endswith("_ping") or not re.match("cmdstat_|latency_percentiles_|errorstat_|cluster_stats_messages_.+_", name):
                yield from ((role, "INFO", name, part) for part in ["", *re.findall(r"([\w.]+)=", value)])
    page = get(server.options["metrics-port"], "/metrics").text
    for series in samples(page):
        if not series.startswith(("redis_errors_total", "skein_doctor_finding{")):  # They exist only with an error or a finding.
            yield role, "metric", series.partition("{")[0], *re.findall(r'[{,](\w+)="', series)
    yield from ((role, "type", *line) for line in re.findall(r"^# TYPE (?!redis_errors_total|skein_doctor_finding )(\w+) (\w+)", page, re.MULTILINE))
    for path in "/healthz", "/readyz", "/primary":
        yield role, path, get(server.options["metrics-port"], path).status


def with_metrics(server: Server) -> Server:
    server.options["metrics-port"] = free_port()
    return server


@unittest.skipUnless(PREVIOUS, "SKEIN_PREVIOUS is not set")
class Interfaces(unittest.TestCase):
    maxDiff = None

    def assert_nothing_gone(self, collect: Callable[[str], Iterable[object]], at_least: int) -> None:
        """`at_least` guards against a collector that finds too little."""
        before, now = set(collect(PREVIOUS)), set(collect(server_binary()))
        self.assertGreaterEqual(len(before), at_least)
        self.assertEqual([], sorted(map(repr, before - now - REMOVED)))

    def test_commands(self) -> None:
        def collect(binary: str) -> Facts:
            for version in "7.0", "7.4":
                with Server(binary, redis_compat_version=version, **MODULES) as server, server.connect() as client:
                    yield from ((version, *fact) for fact in describe_commands(client))
            with Sentinel(binary) as sentinel, sentinel.connect() as client:
                yield from (("sentinel", *fact) for fact in describe_commands(client))
            with Group(binary=binary) as group, Connection(group.primary.options["group-discovery-port"]) as client:
                yield from (("discovery port", *fact) for fact in describe_commands(client))

        self.assert_nothing_gone(collect, 4000)

    def test_settings(self) -> None:
        """CONFIG GET * omits hidden directives and those that only a file can have, so the release's reference names more."""
        rows = re.findall(r"^\| `([a-z][\w -]*)` \|.*\|(.*)\|.*\|$", file_of_release(PREVIOUS, "docs/reference/configuration.md"), re.MULTILINE)
        config = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skein-test-"))) / "skein.conf"

        def collect(binary: str) -> Facts:
            with Server(binary, enable_protected_configs="yes") as server:
                for name, value in as_map(texts(server.ask("CONFIG", "GET", "*", *(name for name, _ in rows)))).items():
                    yield name, "default", None if name in ("dir", "port") else value
                    if request(server, "CONFIG", "SET", name, value) == b"+OK\r\n":
                        yield name, "can be set"
            for name, values in rows:
                for value in re.findall(r"`([\w.-]+)`", values):
                    yield name, value, self.status(binary, "--check-config", f"--{name}", value)
                is_sentinels = name.startswith("sentinel ")
                for count in range(1, 5 if is_sentinels else 2):  # Sentinel does not recognize a directive with too few arguments.
                    config.write_text(f"{name}{' 1' * count}\n")
                    report = self.run_program(binary, "--check-config", config, *["--sentinel"] * is_sentinels).stdout
                    if not re.search("unknown directive|Unrecognized sentinel", report):
                        yield name, "is known", count

        self.assertGreater(len(rows), 200)
        self.assert_nothing_gone(collect, 600)

    def test_info_fields_and_metrics(self) -> None:
        def collect(binary: str) -> Facts:
            options = {"appendonly": "yes", "repl_diskless_sync_delay": 0}
            with contextlib.ExitStack() as stack:
                primary = stack.enter_context(with_metrics(Server(binary, tls_port=free_port(), **usual().directives, **MODULES, **options)))
                replica = stack.enter_context(with_metrics(Server(binary, replicaof=[primary.host, primary.port], **options)))
                primary.ask("SET", "a", 1, "EX", 1000)
                wait_caught_up(primary, replica)
                port = free_port()
                sentinel = stack.enter_context(Sentinel(binary, f"metrics-port {port}\nsentinel monitor shop {primary.host} {primary.port} 1\n"))
                sentinel.options["metrics-port"] = port
                wait_until(lambda: all_say([sentinel], num_slaves="1"), 30, "the Sentinel to find the replica")
                for role, server in ("primary", primary), ("replica", replica), ("sentinel", sentinel):
                    yield from describe_reports(role, server)
            group = Group(data=2, witnesses=1, binary=binary, **options)
            cluster = Cluster([binary] * 6, sync_replication="yes", cluster_quorum="nodes", cluster_failback="no", **SHARING, **options)
            for server in group.servers:
                with_metrics(server)
            with group, cluster:
                cluster.create()
                for server in cluster.servers:
                    wait_info(server, ready=1, sync_replicas_in_sync=1, sync_quorum="nodes")
                    server.ask("CONFIG", "SET", "metrics-port", with_metrics(server).options["metrics-port"])
                for role, server in {"group primary": group.primary, "group replica": group.replicas[0], "witness": group.witnesses[0],
                                     "cluster primary": cluster.servers[0], "cluster replica": cluster.servers[-1]}.items():
                    yield from describe_reports(role, server)
                for server in cluster.servers:
                    server.kill()  # This skips the shutdown handovers.

        self.assert_nothing_gone(collect, 4000)

    def test_findings_and_alerts(self) -> None:
        for path, pattern in ("docs/reference/doctor.md", r"^(?:### |\| `)(k\w+)"), ("conf/prometheus-alerts.yml", r"alert: (\w+)\n(?:.*\n)+?.*severity: (\w+)"):
            texts_by_binary = {PREVIOUS: file_of_release(PREVIOUS, path), server_binary(): (REPOSITORY / path).read_text()}
            self.assert_nothing_gone(lambda binary: re.findall(pattern, texts_by_binary[binary], re.MULTILINE), 10)

    def run_program(self, program: object, *words: object) -> subprocess.CompletedProcess:
        with tempfile.TemporaryDirectory() as folder:
            return subprocess.run([str(word) for word in (program, *words)], cwd=folder, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                  stderr=subprocess.STDOUT, text=True, errors="replace", timeout=120, check=False)

    def status(self, program: object, *words: object) -> int:
        return self.run_program(program, *words).returncode

    def test_flags(self) -> None:
        self.assert_nothing_gone(lambda binary: re.findall(r"(?<![\w-])--?[a-z][a-z-]*", self.run_program(binary, "--help").stdout.partition("Examples")[0]), 15)

    def test_exit_statuses(self) -> None:
        def collect(binary: str) -> Facts:
            with contextlib.ExitStack() as stack:
                folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="skein-test-")))
                for name in "skein-server", "skein-sentinel", "skein-check-rdb", "skein-check-aof":
                    (folder / name).symlink_to(pathlib.Path(binary).resolve())
                source, target = (stack.enter_context(Cluster([binary] * 3)) for _ in range(2))
                source.create(0)
                target.create(0)
                server = stack.enter_context(Server(binary, appendonly="yes", appendfsync="always"))
                for words in "SET a 1", "SAVE", "FLUSHALL SYNC", "SET b 1", "SAVE":
                    server.ask(*words.split())
                (folder / "bad").write_text("no such directive\n")
                (folder / "cut.rdb").write_bytes((server.folder / "dump.rdb").read_bytes()[:-12])
                (folder / "cut.aof").write_bytes(b"*1\r\n$4\r\nPING\r\n*2\r\n$3\r\nDEL")
                names = {"source": source.servers[0].address, "target": target.servers[0].address, "closed": f"127.0.0.1:{free_port()}",
                         "nodes": ",".join(each.address for each in target.servers), "server": server.address, "used_port": server.port,
                         "free_port": free_port(), "data": server.folder, "dir": folder}

                def run(*commands: str) -> Facts:
                    for command in commands:
                        program, *words = command.format(**names).split()
                        yield command, self.status(folder / f"skein-{program}", *words)

                yield from run("server -h", "server --help", "server -v", "server --version", "server --test-memory 1", "server --test-memory",
                               "server --check-system", "server --check-config", "server --check-config {dir}/bad", "server --check-config {dir}/missing",
                               "server {dir}/bad", "server {dir}/missing", "server --no-such-flag", "server --bind 127.0.0.1 --port {used_port}",
                               "server --bind 127.0.0.1 --port {free_port} --dir {dir} --dbfilename cut.rdb", "sentinel", "sentinel {dir}/bad",
                               "check-rdb", "check-rdb {data}/dump.rdb", "check-rdb {dir}/cut.rdb", "check-rdb {dir}/missing",
                               "check-aof", "check-aof {data}/appendonlydir/appendonly.aof.manifest", "check-aof {dir}/cut.aof", "check-aof --fix {dir}/cut.aof",
                               "server --check-takeover {server}", "server --check-takeover {closed}",
                               "server --backup", "server --backup {closed} {dir}/none", "server --backup {source} {dir}/whole",
                               "server --backup {target} {dir}/whole", "server --restore {target} {dir}/whole", "server --restore {target} {dir}/cut.rdb",
                               "server --restore {target} {dir}/missing", "server --restore {closed} {dir}/whole",
                               "server --restore {target} {data}/appendonlydir --before-last-flush", "server --restore {target} {data}/dump.rdb",
                               "server --resize {nodes} 3", "server --resize {nodes} 3 --stall-timeout 5", "server --resize {nodes} 9", "server --resize {nodes} x")
                source.servers[2].kill()
                yield from run("server --backup {source} {dir}/refused", "server --backup {source} {dir}/partial --allow-incomplete")
                yield "SIGTERM", server.terminate()

        self.assert_nothing_gone(collect, 40)


if __name__ == "__main__":
    unittest.main()
