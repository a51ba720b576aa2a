#!/usr/bin/python3
"""CLUSTER REBALANCE and CLUSTER DRAIN, under the traffic of stock clients."""

import logging
import os
import pathlib
import re
import resource
import sys
import threading
import unittest

import redis

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import deep, request_bytes, wait_until  # noqa: E402
from testbed.clusters import nodes, own_id  # noqa: E402
from testbed.common_data import LIBRARY  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.migration import (MigrationTest, Router, digest, fill, jobs, own_slots, rebalance_status,  # noqa: E402
                               start_migration, wait_finished, wait_rebalanced)
from testbed.mounts import after, needs_mounts  # noqa: E402
from testbed.node_writer import NodeWriter  # noqa: E402
from testbed.shards import find_shards  # noqa: E402
from testbed.slots import tag_of_slot  # noqa: E402
from testbed.sync import pause, request, resume  # noqa: E402

logging.disable()  # redis-py logs a traceback for each redirection that it follows.


class PythonWriter:
    """Writes pairs of keys with redis-py, using a multi-key command. It has the interface of NodeWriter."""

    def __init__(self, server):
        self.numbers = []
        self.errors = {}
        self._client = redis.RedisCluster(server.host, server.port)
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def key(self, number):
        return f"py:{{{number}}}"

    def acknowledged(self):
        return len(self.numbers)

    def _run(self):
        while not self._stop.wait(0.001) and not self.errors:  # The delay only saves CPU time.
            number = len(self.numbers)
            try:
                self._client.mset({self.key(number): number, self.key(number) + ":twin": number})
                self._client.delete(self.key(number) + ":twin")
                self.numbers.append(number)
            except (redis.RedisError, redis.exceptions.RedisClusterException) as error:
                self.errors[number] = repr(error)

    def stop(self):
        self._stop.set()
        self._thread.join()
        self._client.close()


class Rebalancing(MigrationTest):
    def add_nodes(self, count, host=None):
        """Starts nodes that know only the seeds."""
        self.cluster.options["cluster-seeds"] = [server.address for server in self.primaries]
        added = [self.cluster.launch(host=host).wait_ready() for _ in range(count)]
        wait_until(lambda: all(len(nodes(server)) == len(self.servers) for server in self.servers), 30, "the new nodes to join")
        self.cluster.wait_agreed()
        for server in added:
            self.assertEqual("master", server.info()["role"], server.log())
        return added

    def run_to_end(self, server, *command):
        self.assertIn("Started", server.ask_text("CLUSTER", *command))
        status = wait_rebalanced(server)
        self.assertEqual(("done", 100, 0), (status["state"], status["percent"], status["seconds_left"]), status)
        return status

    def disconnect_replica(self, primary):
        """Breaks the replication link until masterauth is cleared. The replica still answers on the cluster bus."""
        replica = self.replica_of[primary]
        replica.ask("CONFIG", "SET", "masteruser", "nobody", "masterauth", "wrong")
        primary.ask("CLIENT", "KILL", "TYPE", "replica")
        wait_until(lambda: primary.info()["connected_slaves"] == "0", 30, "the replica to be disconnected")
        return replica

    def assert_wait_is_shown(self, server, cause):
        wait_until(lambda: f"is waiting, because {cause}" in server.log(), 30, f"the log to say that {cause}")
        # Each change of the job's state hides the finding for three seconds.
        wait_until(lambda: cause in findings(server).get("kMigrationWaiting", {}).get("text", ""), 30, "DOCTOR to show the wait")
        wait_until(lambda: cause in server.info().get("cluster_slot_migration_wait", ""), 30, "INFO to show the wait")
        self.assertIn(cause, jobs(server)[0]["message"])

    def current_primaries(self):
        return [server for server in self.cluster.alive() if own_slots(server)]


class GrowAndShrink(Rebalancing):
    @deep
    def test_three_shards_to_five_and_back(self):
        self.start()
        for primary in self.primaries:
            fill(primary, 5)
        before = digest(self.primaries)
        writers = [NodeWriter(self.source, "grow"), PythonWriter(self.source)]

        def wait_for_writes():
            counts = [writer.acknowledged() for writer in writers]
            wait_until(lambda: all(writer.errors or writer.acknowledged() > count + 20 for writer, count in zip(writers, counts, strict=True)))

        try:
            wait_for_writes()
            added = self.add_nodes(4)
            plan = self.source.ask_text("CLUSTER", "REBALANCE", "DRYRUN")
            self.assertEqual((2, "none"), (plan.count("a replica of"), rebalance_status(self.source)["state"]))
            self.assertEqual(2 * 3276 + 1, self.run_to_end(added[0], "REBALANCE")["slots_moved"])
            self.cluster.wait_agreed()
            self.assertEqual([2] * 5, [len(shard.servers) for shard in find_shards(self.servers)])
            self.assertEqual([3276] + [3277] * 4, sorted(len(own_slots(server)) for server in self.current_primaries()))
            self.assertIn("balanced", self.source.ask_text("CLUSTER", "REBALANCE"))
            wait_for_writes()
            for shard in find_shards(self.servers):
                if shard.servers[0] in added:
                    primary = next(server for server in shard.servers if own_slots(server))
                    self.assertIn("can be stopped", self.run_to_end(primary, "DRAIN")["message"])
                    wait_for_writes()
                    for server in shard.servers:
                        server.terminate()
                    self.cluster.wait_agreed()
            wait_for_writes()
        finally:
            for writer in writers:
                writer.stop()
        self.wait_settled()
        self.assertEqual([6] * 6, [len(nodes(server)) for server in self.cluster.alive()])
        with Router(self.servers) as router:
            for writer in writers:
                self.assertEqual({}, writer.errors)
                self.assertEqual([], [n for n in writer.numbers if router.ask("GETDEL", writer.key(n)) != b"%d" % n])
        self.assertEqual(before, digest(self.primaries))


class Operating(Rebalancing):
    def test_stop_status_and_running_again(self):
        self.start(cluster_node_timeout=600_000, sync_replication="no")
        self.add_nodes(2)
        pause(*self.replica_of.values())  # The first job waits for its source's replica.
        self.assertIn("Started", self.source.ask_text("CLUSTER", "REBALANCE"))
        wait_until(lambda: re.search("Moving slots|Fix the cause", rebalance_status(self.source)["message"]), 60, "the first job")
        self.assertEqual("running", rebalance_status(self.source)["state"], rebalance_status(self.source))
        self.assertIn(b"already rebalancing", request(self.source, "CLUSTER", "DRAIN", "FORCE"))
        self.source.ask("CLUSTER", "REBALANCE", "STOP")
        resume(*self.servers)
        status = wait_rebalanced(self.source)
        self.assertEqual(("stopped", 512, 4096, 12), tuple(status[name] for name in ("state", "slots_moved", "slots_total", "percent")))
        self.assertEqual(4096 - 512, self.run_to_end(self.source, "REBALANCE")["slots_total"])

    def test_a_failed_job_stops_the_run_and_is_explained(self):
        self.start(replicas=0, cluster_replicas=0)
        (added,) = self.add_nodes(1)
        for primary in self.primaries:
            fill(primary, 1)
        added.ask("CONFIG", "SET", "maxmemory", 1)
        self.source.ask("CLUSTER", "REBALANCE")
        status = wait_rebalanced(self.source)
        self.assertEqual("failed", status["state"])
        self.assertIn("maxmemory", status["message"])
        added.ask("CONFIG", "SET", "maxmemory", 0)
        self.run_to_end(self.source, "REBALANCE")
        self.wait_settled()
        self.assertEqual([4096] * 4, [server.ask("DBSIZE") for server in self.servers])

    def test_refusals_and_dry_runs_change_nothing(self):
        self.start()
        self.add_nodes(1)
        for server, command, text in ((self.source, "DRAIN", "Use FORCE"),
                                      (self.replica_of[self.source], "DRAIN FORCE", "to the primary"),
                                      (self.source, "DRAIN FORCE DRYRUN", "dry run"),
                                      (self.source, "DRAIN NOW", "syntax error"),
                                      (self.source, "REBALANCE", "a new shard needs more nodes"),
                                      (self.source, f"REBALANCE EXCEPT {own_id(self.target)} DRYRUN", "balanced"),
                                      (self.source, "REBALANCE EXCEPT nobody", "Unknown node"),
                                      (self.source, "REBALANCE STOP", "not rebalancing")):
            self.assertIn(text, request(server, "CLUSTER", *command.split()).decode())
        self.assertEqual([], [job for server in self.servers for job in jobs(server)])

    def test_with_synchronous_replication(self):
        self.start(sync_replication="yes")
        fill(self.source, 1)
        added = self.add_nodes(2)
        self.run_to_end(self.source, "REBALANCE")
        primary = next(server for server in added if own_slots(server))
        wait_until(lambda: primary.info()["sync_replicas_in_sync"] == "1", 30, "the new replica to be in sync")
        self.run_to_end(primary, "DRAIN")
        for server in added:
            server.terminate()
        self.wait_settled()
        self.assertEqual(5461, sum(server.ask("DBSIZE") for server in self.primaries))
        for primary in self.primaries:
            fill(primary, 1, own_slots(primary)[-1:])

    def test_a_new_synchronous_shard_gets_slots_only_after_its_replica_has_synced(self):
        self.start(sync_replication="yes")
        fill(self.source, 1)
        added = self.add_nodes(2)
        for server in added:
            server.ask("CONFIG", "SET", "repl-diskless-sync-delay", 1000)
        self.source.ask("CLUSTER", "REBALANCE")
        primary = wait_until(lambda: next(filter(jobs, added), None), 30, "the first job")
        (replica,) = set(added) - {primary}
        self.assert_wait_is_shown(primary, f"replica {replica.address}")
        self.assertEqual([], own_slots(primary))
        primary.ask("CONFIG", "SET", "repl-diskless-sync-delay", 0)
        self.assertEqual("done", wait_rebalanced(self.source)["state"])
        primary.kill()
        wait_until(lambda: own_slots(replica), 30, "the replica to be promoted")
        wait_until(lambda: sum(server.ask("DBSIZE") for server in [*self.primaries, replica]) == 5461, 30, "all keys to exist once")

    def test_waits_for_saves_are_explained(self):
        self.start(replicas=0, save="3600 1")
        fill(self.source, 1, range(0, 5461, 100))
        for server in self.primaries:
            server.ask("CONFIG", "SET", "rdb-key-save-delay", 600_000_000)
            fill(server, 1, own_slots(server)[:1])
            server.ask("BGSAVE")
            server.ask("CONFIG", "SET", "rdb-key-save-delay", 0)
        self.source.ask("CLUSTER", "DRAIN", "FORCE")
        self.assert_wait_is_shown(self.source, "the source must first finish a save")
        self.source.ask("BGSAVE", "CANCEL")
        for server in filter(jobs, self.primaries):
            self.assert_wait_is_shown(server, "the target has not saved the keys")
        wait_until(lambda: "has not saved" in rebalance_status(self.source)["message"], 30, "the status to show the wait")
        for server in self.primaries[1:]:
            server.ask("BGSAVE", "CANCEL")
        self.assertEqual("done", wait_rebalanced(self.source)["state"])
        for server in self.primaries:
            self.assertNotIn("kMigrationWaiting", findings(server))
            self.assertNotIn("cluster_slot_migration_wait", server.info())

    def test_a_drain_names_a_replica_that_was_not_in_sync(self):
        self.start(sync_replication="yes")
        wait_until(lambda: self.source.info().get("sync_replicas_in_sync") == "1", 30, "the replica to be in sync")
        replica = self.disconnect_replica(self.source)
        self.assertRegex(self.source.ask_text("CLUSTER", "DRAIN", "FORCE", "DRYRUN"), "Warning: .*not connected.*\nNo problems")
        # The replica follows the last slot's new owner. It is removed only if its primary has not heard of that yet.
        message = self.run_to_end(self.source, "DRAIN", "FORCE")["message"]
        self.assertIn(replica.address, message)
        self.assertEqual(own_id(replica) in nodes(self.target), "is still a member" in message)

    def test_a_full_cache_is_drained_by_evicting(self):
        self.start(replicas=0, maxmemory_policy="allkeys-lru")
        self.target.ask("CONFIG", "SET", "maxmemory-policy", "volatile-lru")
        for primary in self.primaries:
            with primary.connect() as client:
                for slot in own_slots(primary)[::10]:
                    client.ask("SET", tag_of_slot(slot), "v" * 10_000, "EX", 10_000)
            primary.ask("CONFIG", "SET", "maxmemory", primary.info()["used_memory"])
        self.assertRegex(self.source.ask_text("CLUSTER", "DRAIN", "FORCE", "DRYRUN"), "will evict keys.*\nNo problems")
        self.run_to_end(self.source, "DRAIN", "FORCE")
        for primary in self.primaries[1:]:
            wait_until(lambda: int(primary.info()["evicted_keys"]) > 200, 15, "the evictions")
            self.assertGreater(primary.ask("DBSIZE"), 400)

    def test_a_shard_on_one_host_gets_a_warning_with_its_fix(self):
        self.start(hosts=("127.0.0.1", "127.0.0.2", "127.0.0.3"), protected_mode="no")
        self.add_nodes(2, "127.0.0.4")
        (elsewhere,) = self.add_nodes(1, "127.0.0.5")
        self.assertNotIn("on the host", self.source.ask_text("CLUSTER", "REBALANCE", "DRYRUN"))
        plan = self.source.ask_text("CLUSTER", "REBALANCE", "EXCEPT", own_id(elsewhere))
        self.assertIn("on the host 127.0.0.4", plan)
        self.assertEqual("done", wait_rebalanced(self.source)["state"])
        self.assertIn("kSameHost", findings(self.source))
        elsewhere.kill()  # As a spare, it would replace the first replica that moves.
        for primary_id, address in re.findall(r"CLUSTER REPLICATE (\w+) to .*?(127[\d.:]+)", plan):
            next(server for server in self.servers if server.address == address).ask("CLUSTER", "REPLICATE", primary_id)
        wait_until(lambda: "kSameHost" not in findings(self.source), 30, "the replicas to be swapped")


class DryRuns(Rebalancing):
    def problems(self, *command):
        reply = self.source.ask_text("CLUSTER", *command, "DRYRUN")
        found = "\n".join(line for line in reply.splitlines() if line.startswith("Problem: "))
        self.assertIn("would fail" if found else "No problems", reply)
        return found

    def test_one_dry_run_names_all_permissions_that_the_real_run_needs(self):
        self.start()
        self.add_nodes(2)
        for command, expected in (("REBALANCE", "+ping +psync +replconf +cluster|replicate +cluster|migrateslots "
                                                "+cluster|getslotmigrations +cluster|syncslots"),
                                  ("DRAIN", "+cluster|forget")):
            for server in self.servers:
                server.ask("ACL", "SETUSER", "mover", "on", ">secret")
                server.ask("CONFIG", "SET", "masteruser", "mover", "masterauth", "secret")
            missing = re.findall(r"Grant masteruser (\S+)", self.problems(command))
            self.assertEqual(set(expected.split()), set(missing))
            for server in self.servers:
                server.ask("ACL", "SETUSER", "mover", *expected.split())
            self.assertEqual("", self.problems(command))
            self.run_to_end(self.source, command)
            if command == "REBALANCE":
                self.wait_settled()

    def test_problems_on_other_nodes_are_reported_together(self):
        self.start(replicas=0, cluster_replicas=0, cluster_node_timeout=600_000)
        (added,) = self.add_nodes(1)
        third = self.primaries[2]
        for primary in self.primaries:
            primary.ask("SET", tag_of_slot(own_slots(primary)[-1]), "v" * 3_000_000)
        # The keys of one source would fit.
        added.ask("CONFIG", "SET", "maxmemory", int(added.info()["used_memory"]) + 5_000_000)
        self.source.ask("FUNCTION", "LOAD", LIBRARY)
        self.target.ask("FUNCTION", "LOAD", LIBRARY + " ")
        self.target.ask("CLUSTER", "SETSLOT", 10922, "MIGRATING", own_id(third))
        third.ask("CONFIG", "SET", "masteruser", "nobody", "masterauth", "wrong")
        found = self.problems("REBALANCE")
        for text in ("maxmemory leaves", "different versions of the library", "key by key", "WRONGPASS"):
            self.assertIn(text, found)
        self.assertEqual([], [job for server in self.servers for job in jobs(server)])

        added.ask("CONFIG", "SET", "maxmemory", 0)
        self.target.ask("FUNCTION", "FLUSH")
        self.target.ask("CLUSTER", "SETSLOT", 10922, "STABLE")
        third.ask("CONFIG", "SET", "masterauth", "")
        self.assertEqual("", self.problems("REBALANCE"))
        self.run_to_end(self.source, "REBALANCE")
        third.kill()
        self.assertIn(third.address, self.problems("DRAIN"))

    def test_a_disconnected_replica(self):
        self.start(sync_replication="no")  # A synchronous source waits only for its in-sync set.
        replica = self.disconnect_replica(self.source)
        self.assertRegex(self.problems("DRAIN", "FORCE"), f"{self.source.address}.*is not connected")
        self.source.ask("CLUSTER", "DRAIN", "FORCE")
        self.assert_wait_is_shown(self.source, f"replica {replica.address}")
        replica.ask("CONFIG", "SET", "masterauth", "")
        self.assertEqual("done", wait_rebalanced(self.source)["state"])

    def test_a_disconnected_replica_of_a_synchronous_target(self):
        self.start(sync_replication="yes")
        replica = self.disconnect_replica(self.target)
        fill(self.target, 1, own_slots(self.target)[:1])
        wait_until(lambda: self.target.info()["sync_replicas_in_sync"] == "0", 30, "the replica to leave the in-sync set")
        self.assertRegex(self.problems("DRAIN", "FORCE"), f"{self.target.address}.*is not connected")
        self.source.ask("CLUSTER", "DRAIN", "FORCE")
        wait_until(lambda: jobs(self.target), 30, "the first job")
        self.assert_wait_is_shown(self.target, f"replica {replica.address}")
        # The job does not wait for a replica that is marked FAIL.
        replica.kill()
        wait_until(lambda: len(own_slots(self.target)) > 5462, 30, "the slots to move")

    def test_a_target_that_cannot_write_its_data_files(self):
        self.start(replicas=0, save="3600 1")
        obstacle = self.target.folder / "dump.rdb"
        obstacle.mkdir()
        self.target.ask("BGSAVE")
        wait_until(lambda: "cannot save its RDB file" in self.problems("DRAIN", "FORCE"), 30, "the save to fail")
        obstacle.rmdir()
        self.target.ask("SAVE")
        self.assertEqual("", self.problems("DRAIN", "FORCE"))

        self.target.kill()
        self.target.options["appendonly"] = "yes"
        self.target.prefix = ["env", "--ignore-signal=XFSZ"]
        self.target.start()
        self.cluster.wait_agreed()
        resource.prlimit(self.target.pid, resource.RLIMIT_FSIZE, (100_000, resource.RLIM_INFINITY))
        self.enterContext(self.target.connect()).send(request_bytes("SET", tag_of_slot(6000), "v" * 200_000))
        wait_until(lambda: "cannot write its AOF" in self.problems("DRAIN", "FORCE"), 30, "the write to fail")
        resource.prlimit(self.target.pid, resource.RLIMIT_FSIZE, (resource.RLIM_INFINITY,) * 2)
        wait_until(lambda: not self.problems("DRAIN", "FORCE"), 30, "the AOF to recover")
        self.run_to_end(self.source, "DRAIN", "FORCE")

    @needs_mounts
    def test_a_full_disk_is_found_before_any_write_has_failed(self):
        self.start(replicas=0, cluster_replicas=0, save="3600 1")
        folder = self.target.folder
        self.target.kill()
        self.target.prefix = after(f"exec 3<nodes.conf && mount -t tmpfs -o size=1m none {folder} && cat <&3 >{folder}/nodes.conf")
        self.target.start()
        self.add_nodes(1)
        self.source.ask("SET", tag_of_slot(0), "v" * 2_000_000)
        self.source.ask("SET", tag_of_slot(5460), "v" * 2_000_000)
        self.assertRegex(self.source.ask_text("CLUSTER", "DRAIN", "FORCE", "DRYRUN"), "may not fit.*\nNo problems")

        # A few blocks stay free, so that a save of nodes.conf that is still due succeeds.
        filler = pathlib.Path(f"/proc/{self.target.pid}/root{folder}/filler")
        filler.write_bytes(bytes(1_000_000))
        for command in (["DRAIN", "FORCE"], ["REBALANCE"], ["REBALANCE", "EXCEPT", own_id(self.target)]):
            self.assertRegex(self.problems(*command), f"^Problem: {self.target.address}.*the disk is full.*$")
        for source, target, role in ((self.source, self.target, "target"), (self.target, self.source, "source")):
            start_migration(source, target, own_slots(source)[1], own_slots(source)[1])
            self.assertIn(f"the {role} cannot save nodes.conf", wait_finished(source)["message"])
        self.assertEqual(b"OK", self.target.ask("SET", tag_of_slot(6000), 1))
        filler.unlink()
        self.assertEqual("", self.problems("REBALANCE"))
        self.run_to_end(self.source, "REBALANCE")

    def test_the_number_of_waiting_dry_runs_is_limited(self):
        self.start(replicas=0, cluster_node_timeout=600_000)
        pause(self.target)
        clients = [self.enterContext(self.source.connect()) for _ in range(8)]
        for client in clients:
            client.send(request_bytes("CLUSTER", "DRAIN", "FORCE", "DRYRUN"))
        wait_until(lambda: self.source.info()["blocked_clients"] == "8", 30, "the dry runs to start")
        self.assertIn(b"Too many dry runs", request(self.source, "CLUSTER", "DRAIN", "FORCE", "DRYRUN"))
        for client in clients[1:]:
            client.close()
        wait_until(lambda: self.source.info()["blocked_clients"] == "1", 30, "the clients to be closed")
        resume(self.target)
        self.assertIn(b"No problems", clients[0].read_reply())
        self.assertEqual("", self.problems("DRAIN", "FORCE"))


if __name__ == "__main__":
    unittest.main()
