#!/usr/bin/python3
"""Runs Sidekiq, Celery and BullMQ through kills and partitions of the primary, and counts the lost jobs.

The run fails if a queue does not resume, or if an acknowledged job in a replica group is neither stored nor delivered.
The losses of Redis with Sentinel are only reported.
docs/internals/replica-groups.md describes the method. This script needs root.
"""

import argparse
import bisect
import collections
import contextlib
import json
import os
import pathlib
import re
import subprocess
import sys
import time
from collections.abc import Iterator

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, reference_binary, wait_until  # noqa: E402
from testbed.groups import NAME  # noqa: E402
from testbed.namespaces import Namespaces, run_on_hosts  # noqa: E402
from testbed.packages import BUILD, debian_packages, node_packages  # noqa: E402
from testbed.resp import Closed  # noqa: E402
from testbed.sentinels import Sentinel, all_say  # noqa: E402

CLIENTS = pathlib.Path(__file__).resolve().parent / "clients"
# The command lines of each queue's producer and worker.
PROGRAMS = {
    "Sidekiq": (["ruby", "sidekiq_jobs.rb"], ["sidekiq", "-r", "./sidekiq_jobs.rb", "-c", "2"]),
    "Celery": ([sys.executable, "celery_jobs.py", "produce"], [sys.executable, "celery_jobs.py", "work"]),
    "BullMQ": (["node", "bullmq_jobs.js", "produce"], ["node", "bullmq_jobs.js", "work"]),
}
READ_VALUE = {b"list": ("LRANGE", 0, -1), b"zset": ("ZRANGE", 0, -1), b"hash": ("HVALS",)}
HOSTS = (1, 2, 3)
TIMEOUT_SECONDS = 2
DISCOVERY_PORT = 26379


def job_numbers(text: bytes) -> list[int]:
    return [int(number) for number in re.findall(rb"job-(\d+)\D", text)]


def read_aof(server: Server) -> list[int]:
    """Returns the jobs that were enqueued in the server's dataset since its last full sync."""
    server.wait_rewritten()
    return [job for path in server.folder.glob("appendonlydir/*.incr.aof") for job in job_numbers(path.read_bytes())]


class Deployment:
    """Three hosts with one server each. With `uses_sentinel`, they run redis-server and redis-sentinel."""

    def __init__(self, hosts: Namespaces, uses_sentinel: bool, cleanup: contextlib.ExitStack) -> None:
        self.servers: list[Server] = []
        self.sentinels: list[Sentinel] = []
        first = hosts.address(1)
        for number in HOSTS:
            place = {"host": hosts.address(number), "prefix": hosts.inside(hosts.host(number))}
            options = place | {"port": 6379, "protected_mode": "no", "appendonly": "yes", "repl_diskless_sync_delay": 0}
            if not uses_sentinel:
                self.servers.append(Server(group_name=NAME, group_discovery_port=DISCOVERY_PORT, min_sync_replicas=1,
                                           cluster_seeds=[f"{hosts.address(each)}:6379" for each in HOSTS],
                                           cluster_node_timeout=1000 * TIMEOUT_SECONDS, **options))
                continue
            server = Server(reference_binary(), min_replicas_to_write=1, min_replicas_max_lag=TIMEOUT_SECONDS, **options)
            server.arguments = [server.folder / "redis.conf"]  # Sentinel saves each role change in this file.
            server.arguments[0].write_text("" if number == 1 else f"replicaof {first} 6379\n")
            self.servers.append(server)
            text = (f"sentinel monitor {NAME} {first} 6379 2\nsentinel failover-timeout {NAME} 5000\n"
                    f"sentinel down-after-milliseconds {NAME} {1000 * TIMEOUT_SECONDS}\n")
            self.sentinels.append(Sentinel(reference_binary(), text, NAME, port=DISCOVERY_PORT, **place))
        for process in [*self.servers, *self.sentinels]:
            cleanup.enter_context(process)

    def find_primary(self, but: Server | None = None) -> Server | None:
        with contextlib.suppress(Closed):
            primaries = [each for each in self.servers if each is not but and each.info("replication")["role"] == "master"]
            if len(primaries) == 1:
                return primaries[0]
        return None

    def healthy_primary(self) -> Server | None:
        with contextlib.suppress(Closed):
            if primary := self.find_primary():
                info = primary.info()
                is_synced = all("state=online" in info.get(name, "") for name in ("slave0", "slave1"))
                is_protected = (all_say(self.sentinels, ip=primary.host, flags="master", num_slaves="2", num_other_sentinels="2")
                                if self.sentinels else (info["sync_replicas_in_sync"], info["sync_acceptors"]) == ("2", "3"))
                if is_synced and is_protected:
                    return primary
        return None

    @contextlib.contextmanager
    def kill(self, server: Server) -> Iterator[None]:
        server.kill()
        yield
        server.start()

    @contextlib.contextmanager
    def partition(self, server: Server) -> Iterator[None]:
        """Separates the server's host from the other two. The clients still reach all three."""
        others = ",".join(each.host for each in self.servers if each is not server)
        rules = f"*filter\n-A INPUT -s {others} -j DROP\n-A OUTPUT -d {others} -j DROP\nCOMMIT\n"
        subprocess.run([*server.prefix, "iptables-restore"], input=rules, text=True, check=True, timeout=60)
        yield
        subprocess.run([*server.prefix, "iptables", "-F"], check=True, timeout=60)


class JobQueue:
    """A producer and a worker, which record acknowledged and delivered jobs in files.

    Jobs with even numbers go to a backlog that no worker reads. Otherwise an isolated primary would deliver each job
    before it loses it.
    """

    def __init__(self, name: str, database: int, environment: dict[str, str], folder: pathlib.Path) -> None:
        self.name = name
        self.database = database
        self.environment = environment | {"DATABASE": str(database), "FIRST_JOB": str(1_000_000 * database + 1)}
        self.records = [folder / f"{name}-{role}.jobs" for role in ("producer", "worker")]
        self.processes = [self.spawn(0), self.spawn(1)]
        self.restarts = 0
        self.round_ends: list[int] = []  # The last job that belongs to each fault.

    def spawn(self, index: int, mode: str = "w") -> "subprocess.Popen[bytes]":
        with self.records[index].open(mode) as record, self.records[index].with_suffix(".log").open(mode) as log:
            return subprocess.Popen(PROGRAMS[self.name][index], cwd=CLIENTS, env=self.environment, stdin=subprocess.DEVNULL,
                                    stdout=record, stderr=log)

    def acknowledged(self) -> list[int]:
        return job_numbers(self.records[0].read_bytes())

    def delivered(self) -> list[int]:
        """Also restarts a Celery worker that has given up after an error reply. Such a worker exits or hangs."""
        if self.records[1].with_suffix(".log").read_bytes().count(b"Unrecoverable error") > self.restarts:
            self.processes[1].kill()
            self.processes[1].wait()
            self.restarts += 1
            self.processes[1] = self.spawn(1, "a")
        return job_numbers(self.records[1].read_bytes())

    def wait_progress(self) -> int:
        goal = max(self.acknowledged(), default=0) + 5
        wait_until(lambda: max(self.delivered(), default=0) >= goal, 60, f"new {self.name} jobs in {self.records[1]}")
        return goal

    def stop(self) -> None:
        for process in self.processes:
            process.kill()
            process.wait()

    def finish(self, primary: Server) -> set[int]:
        """Stops the queue, and returns the jobs that are still in the primary."""
        self.processes[0].kill()
        self.processes[0].wait()
        last = max(job for job in self.acknowledged() if job % 2)
        wait_until(lambda: last in self.delivered(), 60, f"the last {self.name} job")
        self.processes[1].terminate()
        self.processes[1].wait(60)
        stored: set[int] = set()
        with primary.connect() as client:
            client.ask("SELECT", self.database)
            for _, key in client.ask("KEYS", "*"):
                if command := READ_VALUE.get(client.ask("TYPE", key)):
                    stored.update(job_numbers(client.request(command[0], key, *command[1:])))
        return stored


def run(hosts: Namespaces | None, options: argparse.Namespace, modules: pathlib.Path) -> int:
    if hosts is None:
        return 1
    folder = BUILD / "job-queues" / options.deployment
    folder.mkdir(parents=True, exist_ok=True)
    environment = os.environ | {"SENTINELS": json.dumps([{"host": hosts.address(each), "port": DISCOVERY_PORT} for each in HOSTS]),
                                "INTERVAL": str(1 / options.rate), "NODE_PATH": str(modules)}
    with contextlib.ExitStack() as cleanup:
        deployment = Deployment(hosts, options.deployment == "sentinel", cleanup)
        for server in deployment.servers:
            cleanup.callback(lambda each: (folder / f"{each.host}.log").write_text(each.log()), server)
        primary = wait_until(deployment.healthy_primary, 60)
        queues = []
        for database, name in enumerate(PROGRAMS):
            queues.append(JobQueue(name, database, environment, folder))
            cleanup.callback(queues[-1].stop)
        for queue in queues:
            queue.wait_progress()
        faults = ["kill", "partition"] * options.faults
        replicated: set[int] = set()
        for fault in faults:
            with getattr(deployment, fault)(primary):
                successor = wait_until(lambda: deployment.find_primary(but=primary), 60, "a new primary")
                time.sleep(TIMEOUT_SECONDS)  # The fault lasts this much longer than the failover.
            print(f"{fault}: {successor.host} replaced {primary.host}", flush=True)
            primary = wait_until(deployment.healthy_primary, 60)
            for queue in queues:
                queue.round_ends.append(queue.wait_progress())
            replicated.update(read_aof(primary))
            for queue in queues:
                queue.wait_progress()

        print("| Queue | Acknowledged | Lost in kills | Lost in partitions | Popped but not run | Still stored | Delivered twice | Worker restarts |")
        has_lost = False
        for queue in queues:
            stored = queue.finish(primary)
            delivered = queue.delivered()
            undelivered = set(queue.acknowledged()) - set(delivered)
            # Sidekiq and Celery fetch with BRPOP, so they drop a job if they do not get or process the reply.
            popped = {job for job in undelivered - stored if job % 2 and job in replicated and queue.name != "BullMQ"}
            lost = collections.Counter(faults[bisect.bisect_left(queue.round_ends[:-1], job)] for job in undelivered - stored - popped)
            has_lost = has_lost or bool(undelivered - stored)
            print(f"| {queue.name} | {len(queue.acknowledged()):,} | {lost['kill']} | {lost['partition']} | "
                  f"{len(popped)} | {len(undelivered & stored)} | {len(delivered) - len(set(delivered))} | {queue.restarts} |")
        return int(has_lost and options.deployment == "group")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("deployment", choices=("group", "sentinel"))
    parser.add_argument("--faults", type=int, default=10, help="the number of kills, and of partitions")
    parser.add_argument("--rate", type=float, default=10, help="the most jobs per second in each queue")
    options = parser.parse_args()
    # The packages are installed first, because the namespaces have no route to the outside.
    debian_packages("ruby-sidekiq", "python3-celery")
    modules = node_packages(("bullmq@5",), "node-bullmq")
    return int(run_on_hosts(len(HOSTS), lambda hosts: run(hosts, options, modules)))


if __name__ == "__main__":
    sys.exit(main())
