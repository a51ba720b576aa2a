#!/usr/bin/python3
"""Moves running Sidekiq and BullMQ queues from a standalone Redis to a production group, in the order of the migration guide,
and checks that workers which were left running hold up the cutover."""

import itertools
import json
import os
import pathlib
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from fault_runner.job_queues import JobQueue, install_packages  # noqa: E402
from live_copy.copy_test import is_fenced  # noqa: E402
from testbed import Server, reference_binary, wait_until  # noqa: E402
from testbed.groups import Group  # noqa: E402
from testbed.live_copy import Copy  # noqa: E402
from testbed.production import safety_settings  # noqa: E402
from testbed.waiting import patience  # noqa: E402


def kill_processes(queue):
    for process in queue.processes:
        process.kill()
        process.wait()


class JobQueues(unittest.TestCase):
    def test_running_workers_hold_up_the_cutover(self):
        """The workers are idle, have a backlog of short jobs, or are in long jobs. Nothing is enqueued during the copy."""
        modules = str(install_packages())
        runs = []
        for name, seconds in itertools.product(("Sidekiq", "BullMQ"), (0, 0.5, 600)):
            source = self.enterContext(Server(reference_binary()))
            environment = os.environ | {"SENTINELS": "[]", "INTERVAL": "0.001", "NODE_PATH": modules, "STANDALONE_PORT": str(source.port),
                                        "JOB_SECONDS": str(seconds)}
            queue = JobQueue(name, 0, environment, pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skein-jobs-"))))
            self.addCleanup(kill_processes, queue)
            wait_until(lambda queue=queue: queue.delivered() and len(queue.acknowledged()) > 800, 60, f"{name} to run a job")
            queue.processes[0].kill()
            runs.append((f"{name} with jobs of {seconds} s", source))
        copies = [self.enterContext(Copy(source, self.enterContext(Server()), "--fence", "--cutover", "--stall-timeout", 15)) for _, source in runs]
        for (what, source), copy in zip(runs, copies):
            with self.subTest(what):
                self.assertRegex(copy.finish(1), "(?s)(look like workers|Sidekiq processes are alive).*the workers have not stopped")
                self.assertFalse(is_fenced(source))

    def test_no_job_is_lost_or_run_twice(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skein-jobs-")))
        source = self.enterContext(Server(reference_binary()))
        group = self.enterContext(Group(**{name.replace("-", "_"): value for name, value in safety_settings("group").items()}))
        environment = os.environ | {"SENTINELS": json.dumps([{"host": host, "port": port} for host, port in group.sentinels]),
                                    "INTERVAL": "0.01", "NODE_PATH": str(install_packages()), "STANDALONE_PORT": str(source.port)}
        queues = [JobQueue(name, database, environment, folder) for name, database in (("Sidekiq", 1), ("BullMQ", 2))]
        for queue in queues:
            self.addCleanup(kill_processes, queue)
            queue.wait_progress()

        copy = self.enterContext(Copy(source, group.servers[0], "--fence")).following()
        copy.cut_over().wait_for("Stop the workers")
        for queue in queues:
            queue.wait_progress()
            queue.processes[1].terminate()
        for queue in queues:
            self.assertEqual(queue.processes[1].wait(patience(30)), 0)
        copy.wait_for("state=saving")
        for queue in queues:
            wait_until(lambda queue=queue: "NOREPLICAS" in queue.records[0].with_suffix(".log").read_text(), what="a refused job")
            kill_processes(queue)
            self.assertGreater(len({job for job in queue.acknowledged() if job % 2} - set(queue.delivered())), 20)
            del queue.environment["STANDALONE_PORT"]
            queue.environment["FIRST_JOB"] = str(max(queue.acknowledged()) + 100_000)
            queue.processes = [queue.spawn(0, "a"), queue.spawn(1, "a")]
        copy.finish()

        for queue in queues:
            wait_until(lambda queue=queue: max(queue.delivered()) > int(queue.environment["FIRST_JOB"]) + 20, 60, "new jobs at the target")
            stored = queue.finish(group.primary)
            delivered = queue.delivered()
            self.assertEqual(len(delivered), len(set(delivered)), queue.name)
            self.assertEqual([job for job in queue.acknowledged() if job not in (delivered if job % 2 else stored)], [], queue.name)
            print(f"{queue.name}: {len(queue.acknowledged())} jobs acknowledged, {len(delivered)} run, {len(stored)} stored")


if __name__ == "__main__":
    unittest.main()
