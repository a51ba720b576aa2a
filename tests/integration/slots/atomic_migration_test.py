#!/usr/bin/python3
"""CLUSTER MIGRATESLOTS between real servers: what clients see, and how jobs fail."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import reference_binary, request_bytes, wait_until  # noqa: E402
from testbed.clusters import info, own_id  # noqa: E402
from testbed.common_data import LIBRARY, fill_common, read_key  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.migration import (  # noqa: E402
    MigrationTest,
    Router,
    digest,
    fill,
    hidden_keys,
    jobs,
    own_slots,
    start_migration,
    wait_finished,
)
from testbed.slots import tag_of_slot  # noqa: E402
from testbed.sync import has_input, pause, request, resume, wait_finding, wait_reply  # noqa: E402
from testbed.tls import TlsCluster  # noqa: E402

TAG = f"{{{tag_of_slot(5)}}}"  # The tests move slots 0 to 99.
STAYING = f"{{{tag_of_slot(500)}}}"
PATIENT = {"cluster_node_timeout": 600_000}
# Steps holds a job by pausing a replica, which a synchronous primary would soon continue without.
HOLDABLE = PATIENT | {"sync_replication": "no"}
LARGE_MEGABYTES = int(os.environ.get("SKEIN_LARGE_VALUE_MB", "40"))


def wait_phase(server, phase):
    wait_until(lambda: f";{phase};" in (server.folder / "nodes.conf").read_text(), 30, f"the phase {phase}")


class Steps(MigrationTest):
    def hold_before_snapshot(self):
        """Starts a job, and returns when the target has accepted it. The source and the target's replica are paused."""
        pause(self.replica_of[self.target])
        start_migration(self.source, self.target, 0, 99)
        wait_phase(self.target, "importing")
        pause(self.source)
        resume(self.replica_of[self.target])
        wait_until(lambda: jobs(self.target)[0]["state"] == "receiving-snapshot", 30, "the target to accept")
        pause(self.replica_of[self.target])

    def hold_after_snapshot(self):
        """Starts a job, and returns when the target has the snapshot and waits for its paused replica."""
        self.hold_before_snapshot()
        resume(self.source)
        wait_phase(self.target, "imported")

    def hold_before_grant(self):
        """Continues a held job until the source waits for its own replica, which it does for up to five seconds."""
        wait_phase(self.replica_of[self.source], "exporting")
        # The replica confirms the phase only after it has fsynced the directory of nodes.conf.
        self.replica_of[self.source].ask("CLUSTER", "SAVECONFIG")
        self.source.ask("WAIT", 1, 0)
        pause(self.replica_of[self.source])
        resume(self.replica_of[self.target])
        wait_phase(self.source, "granted")

    def release(self):
        resume(self.replica_of[self.target])
        self.assertEqual("success", wait_finished(self.source)["state"])

    def moved(self):
        return f"-MOVED 5 {self.target.address}\r\n".encode()

    def assert_fails(self, text):
        """Checks that the job fails and leaves nothing behind, and that the slots still belong to the source."""
        job = wait_finished(self.source)
        self.assertIn(job["state"], ("failed", "cancelled"))
        self.assertIn(text, job["message"])
        resume(*self.cluster.alive())
        self.wait_settled()
        self.assertEqual(0, self.target.ask("CLUSTER", "COUNTKEYSINSLOT", 5))
        self.assertEqual(b"OK", self.source.ask("SET", TAG + "probe", 1))
        self.source.ask("DEL", TAG + "probe")


class Moving(Steps):
    def test_all_types_move_there_and_back_over_tls_with_a_restricted_user(self):
        self.start(kind=TlsCluster, appendonly="yes")
        for server in self.servers:
            server.ask("ACL", "SETUSER", "mover", "on", ">secret", "+psync", "+replconf", "+ping", "+cluster|syncslots")
            server.ask("CONFIG", "SET", "masteruser", "mover", "masterauth", "secret")
        with Router(self.servers) as router:
            names = fill_common(router.ask, TAG, field_expiries=True) + fill_common(router.ask, STAYING)
            before = {name: read_key(router.ask, name, True) for name in names}
            self.migrate(0, 99)
            self.assertEqual(before, {name: read_key(router.ask, name, True) for name in names})
            self.wait_settled()
            self.assertEqual(self.moved(), request(self.source, "GET", TAG))
            self.assertEqual(len(names), self.source.ask("DBSIZE") + self.target.ask("DBSIZE"))
            self.assertEqual(["EXPORT", "IMPORT"], [jobs(server)[0]["operation"] for server in (self.source, self.target)])
            self.target.ask("DEBUG", "LOADAOF")
            self.migrate(0, 99, self.target, self.source)
            self.wait_settled()
            self.assertEqual(before, {name: read_key(router.ask, name, True) for name in names})
        self.assertEqual(0, self.target.ask("DBSIZE"))

    def test_writes_during_the_job_arrive_and_the_copy_is_hidden_until_then(self):
        self.start(**HOLDABLE)
        fill(self.source, 10, range(100))
        self.source.ask("SET", TAG + "short", "v", "PX", 60_000)
        self.hold_after_snapshot()
        self.assertEqual((0, [], None, 1001), (self.target.ask("DBSIZE"), self.target.ask("KEYS", "*"),
                                               self.target.ask("RANDOMKEY"), hidden_keys(self.target)))
        self.assertEqual([], self.target.ask("SCAN", 0, "COUNT", 100_000)[1][1])
        self.source.ask("PERSIST", TAG + "short")
        self.source.ask("MSET", TAG + "a", 1, TAG + "b", 2)
        self.source.ask("RENAME", TAG + ":5", TAG + "renamed")
        self.source.ask("EVAL", "redis.call('INCR', KEYS[1]) redis.call('SET', ARGV[1], 1)", 1, TAG + "a", STAYING)
        self.source.ask("SET", f"{{{tag_of_slot(501)}}}", "stays")
        self.release()
        self.wait_settled()
        self.assertEqual([b"2", b"2", b"value-5", None],
                         [value for _, value in self.target.ask("MGET", *(TAG + end for end in ("a", "b", "renamed", ":5")))])
        self.assertEqual((-1, 1003, 2), (self.target.ask("TTL", TAG + "short"), self.target.ask("DBSIZE"), self.source.ask("DBSIZE")))

    def test_the_target_applies_the_writes_made_during_the_snapshot_before_the_pause(self):
        def write_megabytes(numbers):
            for number in numbers:
                self.source.ask("SET", f"{TAG}{number}", os.urandom(1 << 20))

        self.start(**PATIENT)
        write_megabytes(range(13))  # The snapshot does not fit in the socket buffers.
        self.hold_before_snapshot()
        pause(self.target)
        resume(self.source)
        wait_until(lambda: self.source.info("persistence")["rdb_bgsave_in_progress"] == "1", 30, "the snapshot to start")
        write_megabytes(range(13, 60))
        resume(self.target)
        # The target stops reading when its paused replica is 16 MiB behind.
        wait_until(lambda: hidden_keys(self.target) > 14, 30, "the first later writes")
        self.target.ask("CLUSTER", "SAVECONFIG")
        self.assertIn(";importing;", (self.target.folder / "nodes.conf").read_text())
        self.release()
        self.assertEqual(60, self.target.ask("DBSIZE"))

    def test_blocked_watching_tracking_and_subscribed_clients_and_functions(self):
        self.start()
        self.source.ask("FUNCTION", "LOAD", LIBRARY)
        self.source.ask("SET", TAG + "cached", 1)
        blocked, watching, tracking, subscribed = (self.enterContext(self.source.connect()) for _ in range(4))
        blocked.send(request_bytes("BLPOP", TAG + "list", 0))
        for words in (("WATCH", TAG + "cached"), ("MULTI",), ("SET", STAYING, 1)):
            watching.ask(*words)
        for words in (("HELLO", 3), ("CLIENT", "TRACKING", "on"), ("GET", TAG + "cached")):
            tracking.ask(*words)
        subscribed.ask("SSUBSCRIBE", TAG)
        wait_until(lambda: self.source.info()["blocked_clients"] == "1", 15, "the blocked client")
        self.migrate(0, 99)
        self.assertEqual(self.moved(), blocked.read_reply())
        self.assertEqual(b"*-1\r\n", watching.request("EXEC"))
        self.assertIn(TAG.encode() + b"cached", tracking.read_reply())
        self.assertIn(b"sunsubscribe", subscribed.read_reply())
        self.assertEqual(42, self.target.ask("FCALL", "answer", 1, TAG))

    def test_a_client_that_is_blocked_on_a_replica_is_redirected(self):
        self.start()
        replica = self.replica_of[self.source]
        moving, staying = (self.enterContext(replica.connect()) for _ in range(2))
        for client, key in ((moving, TAG), (staying, STAYING)):
            client.ask("READONLY")
            client.send(request_bytes("XREAD", "BLOCK", 0, "STREAMS", key, "$"))
        wait_until(lambda: replica.info()["blocked_clients"] == "2", 15, "the blocked clients")
        self.migrate(0, 99)
        self.assertEqual(self.moved(), moving.read_reply())
        self.source.ask("XADD", STAYING, "7-7", "field", "value")
        self.assertIn(b"7-7", staying.read_reply())

    def test_keys_that_expire_during_the_handover_do_not_fail_the_job(self):
        self.start(**HOLDABLE)
        self.assertEqual(b"OK", self.source.ask("CONFIG", "SET", "slot-migration-max-failover-repl-bytes", -1))
        self.hold_after_snapshot()
        self.source.ask("HSET", TAG + "hash", "short", 1, "long", 2)
        self.source.ask("HPEXPIRE", TAG + "hash", 1000, "FIELDS", 1, "short")
        self.source.ask("SET", TAG + "short", 1, "PX", 1000)
        self.hold_before_grant()
        wait_until(lambda: self.source.info()["expired_keys"] == self.source.info()["expired_subkeys"] == "1", 30, "both to expire")
        resume(self.replica_of[self.source])
        self.assertEqual("success", wait_finished(self.source)["state"])
        self.assertEqual((None, 1), (self.target.ask("GET", TAG + "short"), len(self.target.ask("HKEYS", TAG + "hash"))))

    def test_two_nodes_export_to_each_other(self):
        self.start(replicas=0)
        for primary in self.primaries:
            fill(primary, 1)
        before = digest(self.primaries)
        source_id, target_id = own_id(self.source), own_id(self.target)
        with self.source.connect() as one, self.target.connect() as other:
            one.send(request_bytes("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 0, 9, 20, 29, "NODE", target_id,
                                   "SLOTSRANGE", 40, 40, "NODE", own_id(self.primaries[2])))
            other.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 6000, 6099, "NODE", source_id)
            self.assertEqual(b"+OK\r\n", one.read_reply())
        self.wait_settled()
        self.assertEqual({"success"}, {job["state"] for server in self.servers for job in jobs(server)})
        self.assertEqual((5461 - 21 + 100, before), (len(own_slots(self.source)), digest(self.primaries)))

    def test_a_large_value_needs_memory_for_one_more_copy(self):
        self.start(replicas=0, **PATIENT)
        size = LARGE_MEGABYTES << 20
        self.source.ask("SETRANGE", TAG + "large", size - 3, "end")
        self.migrate(0, 99)
        self.assertEqual((size, b"end"), (self.target.ask("STRLEN", TAG + "large"), self.target.ask("GETRANGE", TAG + "large", -3, -1)))
        peaks = [int(server.info("memory")["used_memory_peak"]) / size for server in (self.source, self.target)]
        print(f"peak memory / value size: source {peaks[0]:.2f}, target {peaks[1]:.2f}")
        if not self.source.is_sanitized():
            self.assertTrue(peaks[0] < 1.6 and peaks[1] < 2.8, peaks)


class Failing(Steps):
    def test_cancel_flush_and_failover_end_a_job_and_the_next_one_succeeds(self):
        self.start(**HOLDABLE)
        fill(self.source, 10, range(100))
        self.hold_after_snapshot()
        self.assertIn(b"part of the slot migration", request(self.source, "CLUSTER", "SETSLOT", 5, "MIGRATING", own_id(self.target)))
        self.source.ask("CLUSTER", "CANCELSLOTMIGRATIONS")
        self.assert_fails("CANCELSLOTMIGRATIONS")
        self.hold_after_snapshot()
        self.target.ask("FLUSHALL")
        self.assert_fails("flushed")
        self.hold_after_snapshot()
        self.replica_of[self.source].ask("CLUSTER", "FAILOVER")
        self.assertEqual("failed", wait_finished(self.source)["state"])
        resume(*self.servers)
        self.source = self.replica_of[self.source]
        wait_until(lambda: self.source.info()["role"] == "master", 30, "the failover")
        self.wait_settled()
        self.migrate(0, 99)
        self.assertEqual(1000, self.target.ask("DBSIZE"))

    def test_a_job_that_cannot_fit_evicts_nothing(self):
        self.start(replicas=0)
        fill(self.target, 1)
        for number in range(20):
            self.source.ask("SETRANGE", f"{TAG}{number}", 1 << 20, "x")
        own_keys = self.target.ask("DBSIZE")
        self.target.ask("CONFIG", "SET", "maxmemory-policy", "allkeys-lru", "maxmemory", int(self.target.info()["used_memory"]) + (10 << 20))
        start_migration(self.source, self.target, 0, 99)
        self.assert_fails("maxmemory")
        self.assertEqual((20, own_keys), (self.source.ask("DBSIZE"), self.target.ask("DBSIZE")))
        self.target.ask("CONFIG", "SET", "maxmemory", 0)
        self.migrate(0, 99)

    def test_a_slow_target_does_not_exhaust_the_sources_memory(self):
        self.start(**HOLDABLE)
        self.source.ask("CONFIG", "SET", "client-output-buffer-limit", "replica 8mb 0 0")
        self.hold_after_snapshot()
        pause(self.target)
        with self.source.connect() as client:
            for _ in range(600):
                client.ask("SET", TAG + "key", "v" * 100_000)
                client.ask("WAIT", 1, 0)
        self.assert_fails("client-output-buffer-limit")
        if not self.source.is_sanitized():
            self.assertLess(int(self.source.info()["used_memory_peak"]), 25 << 20)
        self.migrate(0, 99)

    def test_a_missing_permission_is_named(self):
        self.start(replicas=0)
        self.target.ask("ACL", "SETUSER", "default", "-cluster|syncslots")
        start_migration(self.source, self.target, 0, 99)
        self.assert_fails("cluster|syncslots")

    def test_a_redis_node_at_either_shard_names_the_other_method(self):
        self.start(replicas=0, binaries=[None, reference_binary(), None], cluster_failback=None)
        self.assertIn(b"redis-cli --cluster reshard",
                      request(self.source, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 0, 99, "NODE", own_id(self.target)))
        redis, self.target = self.target, self.primaries[2]
        self.migrate(0, 99)
        wait_reply(redis, f"GET {TAG}", self.moved())

    def test_invalid_commands_change_nothing(self):
        self.start(replicas=0)
        target = own_id(self.target)
        for arguments, error in ((f"SLOTSRANGE 5 4 NODE {target}", "-ERR Start slot number 5 is greater than end slot number 4.\r\n"),
                                 (f"SLOTSRANGE 0 16384 NODE {target}", "Invalid or out of range slot"),
                                 ("SLOTSRANGE 0 1 2", "No end slot"),
                                 (f"SLOTSRANGE 0 5 5 6 NODE {target}", "5-6 overlaps with previous range 0-5"),
                                 (f"SLOTSRANGE 0 5 NODE {target} SLOTSRANGE 5 6 NODE {target}", "ranges in migrations overlap"),
                                 (f"SLOTSRANGE 0 9000 NODE {target}", "span multiple shards"),
                                 (f"SLOTSRANGE 9000 9001 NODE {target}", "Slots are not served by this node."),
                                 (f"CHECK {target} 9-1", "syntax error"),
                                 (f"SLOTSRANGE 0 5 NODE {own_id(self.source)}", "can not be this node"),
                                 (f"SLOTSRANGE 0 5 NODE {'1' * 40}", "Unknown node"),
                                 ("SLOTSRANGE 0 5 NODE x", "Invalid node name"),
                                 ("SLOTSRANGE 0 5", "syntax error")):
            self.assertIn(error, request(self.source, "CLUSTER", "MIGRATESLOTS", *arguments.split()).decode())
        self.assertIn(b"No migrations", request(self.source, "CLUSTER", "CANCELSLOTMIGRATIONS"))
        self.assertEqual([], jobs(self.source))

    def test_bad_link_messages_end_the_import_and_write_nothing_else(self):
        self.start(replicas=0)
        own_key = f"{{{tag_of_slot(6000)}}}"
        self.target.ask("SET", own_key, "mine")
        self.assertIn(b"must begin with ESTABLISH", request(self.target, "CLUSTER", "SYNCSLOTS", "FAILOVER-GRANTED"))

        def establish(number, last=99):
            return "CLUSTER", "SYNCSLOTS", "ESTABLISH", "SOURCE", own_id(self.source), "NAME", f"{number + 1:040}", "SLOTSRANGE", 0, last

        self.assertIn(b"not served by the source", request(self.target, *establish(0, 6000)))
        for number, message in enumerate(("CLUSTER SYNCSLOTS FAILOVER-GRANTED", f"CLUSTER SYNCSLOTS PAUSED {'1' * 40}",
                                          "CLUSTER SYNCSLOTS NONSENSE", " ".join(map(str, establish(99))), f"SET {own_key} theirs",
                                          f"RENAME {TAG} {own_key}", "FLUSHALL", "SELECT 1", f"GET {TAG}", f"LPUSH {TAG} wrong-type",
                                          f"EVAL return 1 {TAG}", "CONFIG SET maxmemory 1")):
            with self.subTest(message), self.target.connect() as link:
                self.assertEqual(b"OK", link.ask(*establish(number)))
                link.send(request_bytes("SET", TAG, 1) + request_bytes(*message.split()) + request_bytes("SET", own_key, "late"))
                wait_until(lambda link=link: link.read_reply().startswith(b"-ERR"), 15, "the error")
                self.assertEqual("failed", wait_finished(self.target)["state"])
                self.wait_settled()
        self.assertEqual((b"mine", 1, 5462), (self.target.ask("GET", own_key), self.target.ask("DBSIZE"), len(own_slots(self.target))))


class Stalling(Steps):
    """The whole target shard stops after the source has granted the slots."""

    def setUp(self):
        self.start(cluster_node_timeout=10_000, cluster_require_full_coverage="no", sync_replication="no")
        self.source.ask("SET", TAG, "precious")
        self.hold_after_snapshot()
        self.hold_before_grant()
        pause(self.target, self.replica_of[self.target])
        resume(self.replica_of[self.source])
        wait_until(lambda: jobs(self.source)[0]["state"] == "failover-granted", 30, "the grant")
        waiting = self.enterContext(self.source.connect())
        waiting.send(request_bytes("GET", TAG))
        self.assertEqual(b"OK", self.source.ask("SET", STAYING, 1))
        self.assertFalse(has_input(waiting))
        self.assertIn(b"cannot be cancelled", request(self.source, "CLUSTER", "CANCELSLOTMIGRATIONS"))
        self.finding = wait_finding(self.source, "kHandoverStalled")
        self.assertTrue(waiting.read_reply().startswith(b"-CLUSTERDOWN"))
        self.assertEqual("100", info(self.source)["cluster_slots_blocked"])
        wait_until(lambda: "cannot finish, because the target" in self.source.log(), 10, "the log to name the cause")

    def test_the_job_settles_when_the_target_returns(self):
        resume(*self.servers)
        wait_finished(self.source)
        self.wait_settled()
        with Router(self.servers) as router:
            self.assertEqual(b"precious", router.ask("GET", TAG))
        self.assertNotIn("kHandoverStalled", findings(self.source))

    def test_the_command_that_doctor_names_restores_service(self):
        command = f"CLUSTER SETSLOT 0 NODE {own_id(self.source)}"
        self.assertIn(command, self.finding["cure"])
        self.source.ask(*command.split())
        wait_reply(self.source, f"GET {TAG}", b"$8\r\nprecious")
        self.assertNotIn("kHandoverStalled", findings(self.source))


if __name__ == "__main__":
    unittest.main()
