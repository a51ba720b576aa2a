"""Sidekiq, Celery and BullMQ as additional clients. docs/measurements.md#fault-tests describes the method."""

import bisect
import collections
import json
import os
import pathlib
import re
import subprocess
import sys

from testbed import Server, wait_until
from testbed.packages import debian_packages, node_packages

from .topology import DISCOVERY_PORT, Topology

CLIENTS = pathlib.Path(__file__).resolve().parents[1] / "groups" / "clients"
# The command lines of each queue's producer and worker.
PROGRAMS = {
    "Sidekiq": (["ruby", "sidekiq_jobs.rb"], ["sidekiq", "-r", "./sidekiq_jobs.rb", "-c", "2"]),
    "Celery": ([sys.executable, "celery_jobs.py", "produce"], [sys.executable, "celery_jobs.py", "work"]),
    "BullMQ": (["node", "bullmq_jobs.js", "produce"], ["node", "bullmq_jobs.js", "work"]),
}
READ_VALUE = {b"list": ("LRANGE", 0, -1), b"zset": ("ZRANGE", 0, -1), b"hash": ("HVALS",)}


def install_packages() -> pathlib.Path:
    """Returns the directory of the Node.js modules."""
    debian_packages("ruby-sidekiq", "python3-celery")
    return pathlib.Path(node_packages())


def job_numbers(text: bytes) -> list[int]:
    return [int(number) for number in re.findall(rb"job-(\d+)\D", text)]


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
        self.round_ends: list[int] = []  # The last job that belongs to each step.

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


class JobQueues:
    def __init__(self, topology: Topology, rate: float) -> None:
        sentinels = [{"host": host.address, "port": DISCOVERY_PORT} for host in topology.hosts]
        environment = os.environ | {"SENTINELS": json.dumps(sentinels), "INTERVAL": str(1 / rate), "NODE_PATH": str(install_packages())}
        self._topology = topology
        self._queues = [JobQueue(name, database, environment, topology.folder) for database, name in enumerate(PROGRAMS)]
        self._steps: list[str] = []
        self._replicated: set[int] = set()  # The jobs whose enqueue was in the AOF of a new primary.
        for queue in self._queues:
            queue.wait_progress()

    def end_step(self, kind: str) -> None:
        """Fails if a queue does not resume."""
        self._steps.append(kind)
        for queue in self._queues:
            queue.round_ends.append(queue.wait_progress())
        for path in self._topology.primaries[0].directory.glob("appendonlydir/*.incr.aof"):
            self._replicated.update(job_numbers(path.read_bytes()))
        for queue in self._queues:
            queue.wait_progress()

    def finish(self, table: list[str]) -> bool:
        """Appends the lines of a table, and returns whether any acknowledged job is missing."""
        table.append("| Queue | Acknowledged | Lost | Popped but not run | Still stored | Delivered twice | Worker restarts |")
        has_lost = False
        for queue in self._queues:
            stored = queue.finish(self._topology.primaries[0])
            delivered = queue.delivered()
            undelivered = set(queue.acknowledged()) - set(delivered)
            # Sidekiq and Celery fetch with BRPOP, so they drop a job if they do not get or process the reply.
            popped = {job for job in undelivered - stored if job % 2 and job in self._replicated and queue.name != "BullMQ"}
            lost = collections.Counter(self._steps[bisect.bisect_left(queue.round_ends[:-1], job)] for job in undelivered - stored - popped)
            has_lost = has_lost or bool(undelivered - stored)
            table.append(f"| {queue.name} | {len(queue.acknowledged()):,} | {dict(lost) or 0} | {len(popped)} | "
                         f"{len(undelivered & stored)} | {len(delivered) - len(set(delivered))} | {queue.restarts} |")
        return has_lost
