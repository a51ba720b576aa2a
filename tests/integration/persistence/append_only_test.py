"""Tests AOF durability across kills, rewrites and full disks, and the exchange of AOF directories with redis-server."""

import contextlib
import itertools
import os
import pathlib
import random
import re
import resource
import shutil
import subprocess
import sys
import threading
import time
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from diffing.commands import GROUPS, random_command  # noqa: E402
from testbed import Connection, Server, beyond_redis, reference_binary, server_binary, sized, wait_until  # noqa: E402
from testbed.checksums import crc64  # noqa: E402
from testbed.clusters import info  # noqa: E402
from testbed.replication import contents, difference, link_is_up, syncs, wait_same_data  # noqa: E402
from testbed.resp import Closed, request_bytes  # noqa: E402

TRIALS = int(os.environ.get("SKEIN_KILL_TRIALS", sized(2, 5)))
DATA = ("strings", "hashes", "sets", "lists", "zsets", "streams", "bitmaps", "hyperloglogs", "geo", "keys")


def work(server, count, seed):
    """Runs random commands of all data types, some of them in transactions."""
    source = random.Random(seed)
    rows = [row for group in DATA for row in GROUPS[group]]
    with server.connect() as client:
        for number in range(count):
            words = random_command(rows, source)
            if not all(isinstance(word, bytes) for word in words) or words[0].upper() in (b"SWAPDB", b"MOVE"):
                continue
            if number % 50 == 0:
                client.request("MULTI")
                client.request(*words)
                client.request("SET", "in a unit", number)
                client.request("EXEC")
            else:
                client.request(*words)


def answer(server, *words):
    with server.connect() as client:
        return bytes(client.request(*words))


def kill_written(server):
    """Kills the server once its AOF buffer is empty. During a slow fsync, a reply may be sent before the AOF write."""
    wait_until(lambda: server.info("persistence")["aof_buffer_length"] == "0", 10, "the AOF buffer to be written")
    server.kill()


def accepts_write(server, client, *words):
    """Returns whether a write gets OK, waiting for a slow disk. A full disk causes an error or no reply."""
    client.socket.settimeout(1)
    client.send(request_bytes(*words))
    while True:
        try:
            return client.read_reply().startswith(b"+OK")
        except TimeoutError:
            if server.info("persistence")["aof_last_write_status"] == "err":
                return False


class Counter(threading.Thread):
    """Increments two keys in each transaction, and counts the transactions that were sent and acknowledged."""

    def __init__(self, server, name, depth):
        super().__init__(daemon=True)
        self.server, self.name, self.depth = server, name, depth
        self.sent = self.acknowledged = 0

    def run(self):
        transaction = b"".join(request_bytes(*words) for words in (
            ["MULTI"], ["INCR", f"{self.name}:a"], ["RPUSH", f"{self.name}:list", "x"], ["INCR", f"{self.name}:b"], ["EXEC"]))
        try:
            with Connection(self.server.port, self.server.host, timeout=30) as client:
                for _ in itertools.count():
                    self.sent += self.depth
                    client.send(transaction * self.depth)
                    for _ in range(self.depth):
                        replies = [client.read_reply() for _ in range(5)]
                        if not replies[-1].startswith(b"*3"):
                            return
                        self.acknowledged += 1
        except (Closed, OSError):
            pass


class AppendOnlyTest(unittest.TestCase):
    def server(self, **options):
        options = {"appendonly": "yes", "enable_debug_command": "yes"} | options
        server = Server(**options)
        self.addCleanup(server.stop)
        return server

    def start_and_load(self, server, **options):
        """Starts or restarts the server in its data directory, and waits until it has loaded the data."""
        server.options |= {name.replace("_", "-"): value for name, value in options.items()}
        server.start()
        wait_until(lambda: server.info("persistence")["loading"] == "0", 60, "the data to be loaded")
        return server

    def assert_rewrite_succeeds(self, server):
        server.wait_rewritten(60)
        self.assertEqual(server.info("persistence")["aof_last_bgrewrite_status"], "ok", server.log())

    def aof_directory(self, server):
        return pathlib.Path(server.folder) / "appendonlydir"

    def check_counters_across_kills(self, policy, meanwhile):
        """Checks that all acknowledged transactions survive SIGKILL, that no extra ones appear, and that none is partly applied."""
        source = random.Random(1)
        server = self.server(appendfsync=policy, loglevel="verbose")
        self.start_and_load(server)
        seen = {}
        slow_disk = 0
        for trial in range(TRIALS):
            counters = [Counter(server, f"writer:{number}", depth) for number, depth in enumerate((1, 1, 7, 30))]
            for counter in counters:
                counter.start()

            def let_write(most):
                goal = sum(counter.acknowledged for counter in counters) + source.randint(0, most)
                wait_until(lambda: all(counter.acknowledged for counter in counters) and
                           sum(counter.acknowledged for counter in counters) >= goal, 60, f"{goal} transactions")

            let_write(1000)
            meanwhile(server, let_write)
            server.kill()
            for counter in counters:
                counter.join()
            # During a slow fsync, replies may precede their AOF writes by up to two seconds.
            slow_disk, slow_before = server.log().count("Slow AOF fsync"), slow_disk
            self.start_and_load(server)
            for counter in counters:
                with self.subTest(trial=trial, writer=counter.name):
                    a, b = (int(server.ask("GET", f"{counter.name}:{key}") or 0) for key in "ab")
                    before = seen.get(counter.name, 0)
                    self.assertEqual((a, server.ask("LLEN", f"{counter.name}:list")), (b, b), "a transaction was partly applied")
                    if policy == "always" or slow_disk == slow_before:
                        self.assertGreaterEqual(b, before + counter.acknowledged, f"acknowledged writes were lost\n{server.log()[-3000:]}")
                    self.assertLessEqual(b, before + counter.sent, "more transactions were applied than sent")
                    self.assertGreater(counter.acknowledged, 0)
                    seen[counter.name] = b

    def test_appendfsync_always_keeps_acknowledged_writes_after_a_kill(self):
        self.check_counters_across_kills("always", lambda server, let_write: None)

    def test_appendfsync_everysec_keeps_acknowledged_writes_after_a_kill(self):
        self.check_counters_across_kills("everysec", lambda server, let_write: None)

    def test_kill_during_a_rewrite_loses_no_writes(self):
        snapshots = itertools.cycle(("BGREWRITEAOF", "BGREWRITEAOF", "BGSAVE"))

        def rewrite(server, let_write):
            server.ask(next(snapshots))
            let_write(100)
        self.check_counters_across_kills("always", rewrite)

    def test_kill_after_toggling_appendonly_loses_no_writes(self):
        """No write is lost once the new base file exists. Until then, the RDB file keeps its previous contents."""
        def switch(server, let_write):
            server.ask("CONFIG", "SET", "appendonly", "no")
            server.ask("CONFIG", "SET", "appendonly", "yes")
            self.assert_rewrite_succeeds(server)
            let_write(200)
        self.check_counters_across_kills("always", switch)

    def test_kill_while_config_files_are_written_loses_no_changes(self):
        """The node is killed while it rewrites nodes.conf and its config file. It must restart with all acknowledged changes."""
        source = random.Random(2)
        server = self.server(cluster_enabled="yes", cluster_require_full_coverage="no", appendfsync="always")
        configuration = pathlib.Path(server.folder) / "node.conf"
        configuration.touch()
        server.arguments = [configuration]
        self.start_and_load(server)
        server.ask("CLUSTER", "ADDSLOTSRANGE", 1, 16383)
        name = server.ask_text("CLUSTER", "MYID")
        wait_until(lambda: info(server)["cluster_state"] == "ok", 20)
        step = 0
        done = {"slots": 0, "configured": 0, "written": 0}
        for trial in range(TRIALS):
            killer = threading.Timer(source.random() / 10, server.process.kill)
            with server.connect(timeout=5) as client:
                killer.start()
                try:
                    while True:
                        step += 1
                        client.ask("CLUSTER", "ADDSLOTS" if step % 2 else "DELSLOTS", 0)
                        done["slots"] = step
                        client.ask("CONFIG", "SET", "slowlog-max-len", step)
                        client.ask("CONFIG", "REWRITE")
                        done["configured"] = step
                        client.ask("SET", "{x}", step)
                        done["written"] = step
                except (Closed, OSError):
                    pass
            killer.join()
            server.process.wait()
            self.start_and_load(server)
            wait_until(lambda: info(server)["cluster_state"] == "ok", 20)
            has_slot = info(server)["cluster_slots_assigned"] == "16384"
            with self.subTest(trial=trial, step=step, done=done):
                self.assertEqual(server.ask_text("CLUSTER", "MYID"), name)
                self.assertIn(has_slot, {done["slots"] % 2 == 1, step % 2 == 1})
                kept = int(server.ask("CONFIG", "GET", "slowlog-max-len")[1][1])
                if done["configured"]:
                    self.assertIn(kept, {done["configured"], step})
                written = int(server.ask("GET", "{x}") or 0)
                self.assertIn(written, {done["written"], step})
            # An unacknowledged change may have been persisted. If so, later trials expect it.
            done["configured"] = kept if kept == step else done["configured"]
            done["written"] = written
            # The slot is assigned after an odd step.
            step += (step % 2 == 1) != has_slot
            done["slots"] = step

    def test_aof_directory_round_trip_with_redis(self):
        """Every type and encoding passes from Skein to redis-server and back."""
        for preamble in ("yes", "no"):
            with self.subTest(aof_use_rdb_preamble=preamble):
                self.exchange_aof_directories(preamble)

    def exchange_aof_directories(self, preamble):
        first = self.server(aof_use_rdb_preamble=preamble)
        self.start_and_load(first)
        for round_number, binary in enumerate((reference_binary(), None, reference_binary(), None)):
            work(first, 4000, round_number)
            first.ask("BGREWRITEAOF")
            work(first, 1000, 100 + round_number)
            self.assert_rewrite_succeeds(first)
            before = contents(first)
            first.terminate()
            base = next(self.aof_directory(first).glob("*.base.*"))
            self.assertEqual(base.read_bytes().startswith(b"REDIS"), base.suffix == ".rdb")
            # Without an RDB preamble, a rewrite by redis-server drops pending entries that were deleted from the stream.
            is_ours = binary is None
            second = self.server(binary=binary, folder=first.folder, aof_use_rdb_preamble=preamble if is_ours else "yes")
            self.start_and_load(second)
            self.assertEqual(difference(before, contents(second)), "", f"round {round_number}\n{second.log()[-2000:]}")
            first = second

    def test_rdb_file_is_converted_to_an_aof_at_startup(self):
        server = self.server(appendonly="no", save="3600 1")
        self.start_and_load(server)
        server.ask("SET", "from the dump", "x")
        server.terminate()
        self.start_and_load(server, appendonly="yes", save="")
        self.assertEqual(server.ask("GET", "from the dump"), b"x")
        server.kill()
        (pathlib.Path(server.folder) / "dump.rdb").unlink()
        self.start_and_load(server)
        self.assertEqual(server.ask("GET", "from the dump"), b"x")

    def test_single_file_aof_from_before_redis_7_is_upgraded(self):
        server = self.server()
        text = b"".join(request_bytes(*words) for words in (["SELECT", "3"], ["SET", "old", "1"], ["SELECT", "0"],
                                                              ["RPUSH", "list", "a", "b"]))
        (pathlib.Path(server.folder) / "appendonly.aof").write_bytes(text)
        for _ in range(2):
            self.start_and_load(server)
            self.assertEqual(server.ask("LLEN", "list"), 2)
            self.assertFalse((pathlib.Path(server.folder) / "appendonly.aof").exists())
            server.terminate()

    def test_appendonly_can_be_toggled_at_runtime(self):
        server = self.server(appendonly="no")
        self.start_and_load(server)
        server.ask("DEBUG", "POPULATE", "20000")
        server.ask("SET", "before", "1")
        self.assertEqual(server.ask("CONFIG", "SET", "appendonly", "yes"), b"OK")
        server.ask("SET", "meanwhile", "1")
        self.assert_rewrite_succeeds(server)
        server.ask("SET", "after", "1")
        kill_written(server)
        self.start_and_load(server, appendonly="yes")
        self.assertEqual(server.ask("EXISTS", "before", "meanwhile", "after"), 3)
        self.assertEqual(server.ask("DBSIZE"), 20003)
        # If a transaction enables the AOF, its earlier writes are persisted exactly once.
        self.assertEqual(server.ask("CONFIG", "SET", "appendonly", "no"), b"OK")
        with server.connect() as client:
            for words in (["MULTI"], ["INCR", "counter"], ["CONFIG", "SET", "appendonly", "yes"], ["INCR", "counter"], ["EXEC"]):
                client.request(*words)
        self.assert_rewrite_succeeds(server)
        kill_written(server)
        self.start_and_load(server)
        self.assertEqual(server.ask("GET", "counter"), b"2")
        self.assertEqual(server.ask("CONFIG", "SET", "appendonly", "no"), b"OK")
        server.ask("SET", "nobody keeps this", "1")
        self.assertEqual(server.info("persistence")["aof_enabled"], "0")

    def test_shutdown_during_the_initial_rewrite_keeps_the_data(self):
        server = self.server(appendonly="no", rdb_key_save_delay=1000)
        self.start_and_load(server)
        server.ask("DEBUG", "POPULATE", "20000")
        server.ask("CONFIG", "SET", "appendonly", "yes")
        server.ask("SET", "meanwhile", "1")
        self.assertEqual(server.info("persistence")["aof_rewrite_in_progress"], "1")
        self.assertEqual(server.terminate(), 0)
        self.start_and_load(server, appendonly="yes")
        self.assertEqual(server.ask("DBSIZE"), 20001)

    def test_incomplete_tail_is_truncated_but_corruption_prevents_startup(self):
        server = self.server()
        self.start_and_load(server)
        for number in range(100):
            server.ask("SET", f"key:{number}", "x" * 20)
        server.terminate()  # A clean shutdown appends a checksum record.
        increment = next(self.aof_directory(server).glob("*.incr.aof"))
        whole = increment.read_bytes()
        increment.write_bytes(whole + request_bytes("MULTI") + request_bytes("SET", "half", "1") + b"*3\r\n$3\r\nS")
        self.start_and_load(server)
        self.assertEqual(server.ask("DBSIZE"), 100)
        self.assertIn("Truncating the AOF", server.log())
        server.terminate()
        for at in range(100, len(whole) - 200, 997):
            increment.write_bytes(whole[:at] + bytes([whole[at] ^ 1]) + whole[at + 1:])
            server.launch()
            self.assertEqual(server.wait(), 1, f"byte {at}")
        self.assertIn("incr.aof: at offset", server.log())
        increment.write_bytes(whole)
        (self.aof_directory(server) / "appendonly.aof.manifest").unlink()
        server.launch()
        self.assertEqual(server.wait(), 1)

    @beyond_redis
    def test_aof_cut_after_a_clean_stop_is_refused_unless_there_is_a_peer(self):
        for options in {}, {"replicaof": "127.0.0.1 0"}, {"group_name": "g"}:
            with self.subTest(options):
                server = self.start_and_load(self.server())
                for key in "first", "second":
                    server.ask("SET", key, "value")
                server.terminate()
                [path] = self.aof_directory(server).glob("*.incr.aof")
                os.truncate(path, path.read_bytes().index(b"second"))
                if not options:
                    server.launch()
                    self.assertEqual(server.wait(), 1)
                    self.assertRegex(server.log(), "shorter than at shutdown, so writes are missing.*skein-check-aof --fix")
                    subprocess.run(["skein-check-aof", "--fix", path.with_name("appendonly.aof.manifest")], executable=server_binary(),
                                   input=b"y\n", capture_output=True, check=True)
                self.start_and_load(server, **options)
                self.assertIn("db0", server.info("keyspace"))

    def test_aof_that_another_program_wrote_after_a_clean_stop_is_truncated(self):
        server = self.start_and_load(self.server())
        server.ask("SET", "old", "x" * 1000)
        server.terminate()
        [path] = self.aof_directory(server).glob("*.incr.aof")
        path.write_bytes((request_bytes("INCR", "new") * 3)[:-1])
        self.assertEqual(self.start_and_load(server).ask("GET", "new"), b"2")

    def start_and_enable_aof(self):
        """Returns a server whose RDB file has one key, and whose AOF, turned on by CONFIG SET, has two."""
        server = self.start_and_load(self.server(appendonly="no", save="3600 1000"))
        server.ask("SET", "saved", "1")
        server.ask("SAVE")
        server.ask("CONFIG", "SET", "appendonly", "yes", "appendfsync", "always")
        self.assert_rewrite_succeeds(server)
        server.ask("SET", "appended", "1")
        return server

    def assert_restarts_with(self, server, appendonly, keys):
        self.start_and_load(server)
        self.assertEqual((server.info("persistence")["aof_enabled"], server.ask("DBSIZE")), (appendonly, keys))

    @beyond_redis
    def test_aof_enabled_at_runtime_stays_on_until_a_clean_stop(self):
        server = self.start_and_enable_aof()
        for _ in range(2):
            server.kill()
            self.assert_restarts_with(server, "1", 2)
        self.assertIn("Starting with 'appendonly yes'", server.log())
        server.terminate()
        self.assert_restarts_with(server, "0", 2)

    @beyond_redis
    def test_aof_enabled_at_runtime_stays_on_if_the_stop_interrupts_a_crash_recovery(self):
        server = self.start_and_enable_aof()
        server.ask("CONFIG", "SET", "repl-diskless-sync-delay", 0)
        with Server(replicaof=[server.host, server.port], enable_debug_command="yes") as replica:
            wait_until(lambda: link_is_up(replica), 20)
            server.ask("SET", "replicated", "1")
            wait_same_data(server, replica)
            wait_until(lambda: int(server.info()["aof_buffer_length"]) == 0 and "state=online" in server.info()["slave0"])
            server.kill()
        server.launch()
        wait_until(lambda: "DB loaded from append only file" in server.log())
        server.terminate()
        self.start_and_load(server)
        self.assertEqual(server.ask("DBSIZE"), 3)

    @beyond_redis
    def test_aof_enabled_at_runtime_is_skipped_if_the_operator_wants_that(self):
        with self.subTest("it was turned off"):
            server = self.start_and_enable_aof()
            server.ask("CONFIG", "SET", "appendonly", "no")
            server.kill()
            self.assert_restarts_with(server, "0", 1)
        with self.subTest("the configuration had it on, and then off"):
            server = self.start_and_enable_aof()
            server.kill()
            self.start_and_load(server, appendonly="yes").kill()
            server.options["appendonly"] = "no"
            self.assert_restarts_with(server, "0", 1)
        with self.subTest("Redis has saved later data"):
            server = self.start_and_enable_aof()
            server.kill()
            with Server(reference_binary(), folder=str(server.folder)) as redis:
                redis.ask("MSET", "a", "1", "b", "1")
                redis.ask("SAVE")
            self.assert_restarts_with(server, "0", 3)
        with self.subTest("an RDB file was placed"):
            server, other = self.start_and_enable_aof(), self.start_and_load(self.server(appendonly="no"))
            other.ask("MSET", "a", "1", "b", "1", "c", "1")
            other.ask("SAVE")
            server.kill()
            shutil.copy(other.folder / "dump.rdb", server.folder)
            self.assert_restarts_with(server, "0", 3)
            server.ask("SAVE")
            server.kill()
            self.assert_restarts_with(server, "0", 3)

    @beyond_redis
    def test_full_disk_stops_writes_until_space_is_available(self):
        for policy in ("everysec", "always"):
            with self.subTest(policy):
                server = self.server(appendfsync=policy, prefix=["sh", "-c", "trap '' XFSZ; exec \"$@\"", "sh"])
                self.start_and_load(server)
                limit = 100_000
                resource.prlimit(server.pid, resource.RLIMIT_FSIZE, (limit, resource.RLIM_INFINITY))
                written = 0
                with server.connect() as client:
                    while accepts_write(server, client, "SET", f"key:{written}", "x" * 1000):
                        written += 1
                self.assertGreater(written, 50)
                wait_until(lambda: answer(server, "SET", "more", "1").startswith(b"-MISCONF Errors writing"), 10)
                self.assertEqual(server.info("persistence")["aof_last_write_status"], "err")
                self.assertEqual(server.ask("GET", "key:0"), b"x" * 1000)
                # Reads that do not expose the pending write are still served while the disk is full.
                self.assertEqual(answer(server, "EXISTS", "key:0", "key:1", "none"), b":2\r\n")
                self.assertIn(server.ask("DBSIZE"), (written, written + 1))
                self.assertIn(b"-MISCONF", answer(server, "SET", f"key:{written}", "1"))
                resource.prlimit(server.pid, resource.RLIMIT_FSIZE, (resource.RLIM_INFINITY, resource.RLIM_INFINITY))
                wait_until(lambda: answer(server, "SET", "again", "1") == b"+OK\r\n", 10, "writes to resume")
                kill_written(server)
                self.start_and_load(server)
                self.assertGreaterEqual(server.ask("DBSIZE"), written + 1)

    @beyond_redis
    def test_rewrite_recovers_from_the_file_size_limit(self):
        for automatic in (False, True):
            for policy in ("everysec", "always"):
                with self.subTest(automatic=automatic, policy=policy):
                    server = self.server(appendfsync=policy, auto_aof_rewrite_min_size="50kb" if automatic else "1gb",
                                         auto_aof_rewrite_percentage=0, prefix=["sh", "-c", "trap '' XFSZ; exec \"$@\"", "sh"])
                    self.start_and_load(server)
                    resource.prlimit(server.pid, resource.RLIMIT_FSIZE, (100_000, resource.RLIM_INFINITY))
                    with server.connect() as client:
                        number = 0
                        while accepts_write(server, client, "SET", "key", f"{number}" + "x" * 1000):
                            number += 1
                        wait_until(lambda: answer(server, "SET", "more", "1").startswith(b"-MISCONF"), 10)
                        if automatic:
                            server.ask("CONFIG", "SET", "auto-aof-rewrite-percentage", "100")
                        else:
                            self.assertIn(b"append only file rewriting", server.ask("BGREWRITEAOF"))
                        wait_until(lambda: answer(server, "SET", "again", "1") == b"+OK\r\n", 20, "writes to resume")
                        client.socket.settimeout(20)  # The reply to the last write was held, for a few seconds at most.
                        with contextlib.suppress(Closed):
                            self.assertEqual(client.read_reply(), b"+OK\r\n")
                    kill_written(server)
                    self.start_and_load(server)
                    self.assertEqual(server.ask("GET", "key"), f"{number}".encode() + b"x" * 1000)
                    self.assertEqual(server.ask("GET", "again"), b"1")

    def test_partial_resync_after_a_restart_keeps_the_selected_database(self):
        for source, options in (("a dump", {"appendonly": "no", "save": "3600 1"}),
                                ("commands", {"aof_use_rdb_preamble": "no", "rdb_key_save_delay": 50_000})):
            with self.subTest(source):
                # Only the test's own writes change the selected database of the replication stream.
                primary = self.server(appendonly="no", repl_diskless_sync_delay=0, repl_ping_replica_period=3600)
                self.start_and_load(primary)

                def put(database, key, primary=primary, limit=5000):
                    with primary.connect() as client:
                        client.ask("SELECT", database)
                        client.ask("SET", key, "1")
                        return client.ask("WAITAOF", 0, 1, limit)

                put(3, "before")
                replica = self.server(replicaof=f"{primary.host} {primary.port}", **options)
                self.start_and_load(replica)
                wait_until(lambda replica=replica: link_is_up(replica), 20)
                put(1, "between")
                wait_same_data(primary, replica)
                replica.terminate(60)
                full, _ = syncs(primary)
                self.start_and_load(replica, appendonly="yes", rdb_key_save_delay=0)
                wait_until(lambda replica=replica: link_is_up(replica), 20)
                self.assertEqual(syncs(primary)[0], full, "the replica needed a full sync")
                self.assertEqual(put(1, "behind", limit=15_000), [(":", 0), (":", 1)])
                wait_same_data(primary, replica)
                kill_written(replica)
                self.start_and_load(replica, replicaof=None)
                self.assertEqual(contents(replica), contents(primary))

    def test_shutdown_while_a_rewrite_finishes_keeps_the_data(self):
        server = self.server(auto_aof_rewrite_percentage=0)
        self.start_and_load(server)
        for number in range(20):
            server.ask("SET", f"key:{number}", "1")
        for trial in range(5 * TRIALS):
            with self.subTest(trial), server.connect() as client:
                client.request("BGREWRITEAOF")
                wait_until(lambda trial=trial: server.log().count("AOF rewrite terminated with success") > trial, 20)
                # Vary the delay to cover the one or two milliseconds in which the manifest is replaced.
                deadline = time.monotonic() + trial % 25 / 10_000
                while time.monotonic() < deadline:
                    pass
                client.send(request_bytes("SHUTDOWN"))
                server.wait()
                self.start_and_load(server)
                self.assertEqual(server.ask("DBSIZE"), 20)

    @beyond_redis
    def test_failed_rewrite_leaves_no_temporary_file_and_a_correct_aof_current_size(self):
        """The size determines when the next automatic rewrite starts."""
        server = self.server(auto_aof_rewrite_percentage=0, save="", rdbcompression="no")
        self.start_and_load(server)
        for number in range(20):
            server.ask("SET", f"key:{number}", "x" * 1000)
        # The padding takes space only in the new base file, which therefore exceeds the limit.
        server.ask("SETRANGE", "padded", 2_000_000, "x")
        resource.prlimit(server.pid, resource.RLIMIT_FSIZE, (1_000_000, resource.RLIM_INFINITY))
        server.ask("BGREWRITEAOF")
        wait_until(lambda: server.info("persistence")["aof_last_bgrewrite_status"] == "err", 20, "the rewrite to fail")
        self.assertEqual([], list(server.folder.rglob("temp-*.rdb")))
        files = [*self.aof_directory(server).glob("*.aof"), *self.aof_directory(server).glob("*.rdb")]
        wait_until(lambda: int(server.info("persistence")["aof_current_size"]) == sum(each.stat().st_size for each in files) > 20000,
                   10, "aof_current_size to include all files")
        kill_written(server)
        self.assertEqual(self.start_and_load(server).ask("DBSIZE"), 21)

    def test_shutdown_during_the_rewrite_after_a_full_sync_keeps_the_data(self):
        primary = self.server(repl_diskless_sync_delay=0)
        self.start_and_load(primary)
        for number in range(30):
            primary.ask("SET", f"key:{number}", "1")
        replica = self.server(appendfsync="always", rdb_key_save_delay=200_000)
        self.start_and_load(replica)
        replica.ask("REPLICAOF", primary.host, primary.port)
        wait_until(lambda: link_is_up(replica), 20)
        wait_until(lambda: replica.info("persistence")["aof_rewrite_in_progress"] == "1", 20)
        replica.terminate(60)
        self.start_and_load(replica, replicaof=None)
        self.assertEqual(answer(replica, "SET", "key:new", "1"), b"+OK\r\n")
        kill_written(replica)
        self.start_and_load(replica)
        self.assertEqual(replica.ask("DBSIZE"), 31)

    @beyond_redis
    def test_rewrite_with_an_intermittently_full_disk_keeps_the_data(self):
        for policy in ("everysec", "always"):
            with self.subTest(policy=policy):
                server = self.server(appendfsync=policy, auto_aof_rewrite_percentage=0,
                                     prefix=["sh", "-c", "trap '' XFSZ; exec \"$@\"", "sh"])
                self.start_and_load(server)

                def fill(limit, name, server=server):
                    resource.prlimit(server.pid, resource.RLIMIT_FSIZE, (limit, resource.RLIM_INFINITY))
                    wait_until(lambda: answer(server, "SET", "more", "1") == b"+OK\r\n", 10, "writes to resume under the new limit")
                    number = 0

                    # The rewrite frees space when it finishes, which may happen between two writes.
                    def is_full():
                        nonlocal number
                        with server.connect() as client:
                            while accepts_write(server, client, "SET", f"{name}:{number}", "x" * 5000):
                                number += 1
                            return not accepts_write(server, client, "SET", "more", "1")
                    wait_until(is_full, 10)
                    return number

                first = fill(50_000, "first")
                server.ask("CONFIG", "SET", "rdb-key-save-delay", "500000")
                server.ask("BGREWRITEAOF")
                wait_until(lambda: server.info("persistence")["aof_rewrite_in_progress"] == "1", 10)
                # The higher limit allows more writes while the base file is being written.
                second = fill(100_000, "second")
                server.ask("CONFIG", "SET", "rdb-key-save-delay", "0")
                wait_until(lambda: answer(server, "SET", "more", "1") == b"+OK\r\n", 30, "writes to resume after the rewrite")
                kill_written(server)
                self.start_and_load(server)
                self.assertGreaterEqual(server.ask("DBSIZE"), first + second + 1)

    @beyond_redis
    def test_rewrite_is_retried_if_its_incremental_aof_is_deleted(self):
        server = self.server(appendonly="no", rdb_key_save_delay=100_000)
        self.start_and_load(server)
        for number in range(20):
            server.ask("SET", f"key:{number}", "1")
        server.ask("CONFIG", "SET", "appendonly", "yes")
        wait_until(lambda: server.info("persistence")["aof_rewrite_in_progress"] == "1", 10)
        next(self.aof_directory(server).glob("*.incr.aof")).unlink()
        wait_until(lambda: "the file has been removed" in server.log(), 10)
        server.ask("CONFIG", "SET", "rdb-key-save-delay", "0")
        wait_until(lambda: "rewrite finished successfully" in server.log(), 30)
        server.kill()
        self.start_and_load(server, appendonly="yes")
        self.assertEqual(server.ask("DBSIZE"), 20)

    @beyond_redis
    def test_writes_are_rejected_while_the_manifest_cannot_be_written(self):
        primary = self.server(repl_diskless_sync_delay=0)
        self.start_and_load(primary)
        server = self.server(replica_ignore_disk_write_errors="yes", appendfsync="always")
        self.start_and_load(server)
        obstacle = self.aof_directory(server) / "temp-appendonly.aof.manifest"
        obstacle.mkdir()
        server.ask("REPLICAOF", primary.host, primary.port)
        wait_until(lambda: link_is_up(server), 20)
        wait_until(lambda: server.info("persistence")["aof_last_write_status"] == "err", 20)
        server.ask("REPLICAOF", "NO", "ONE")
        self.assertIn(b"-MISCONF", answer(server, "SET", "key", "1"))
        obstacle.rmdir()
        wait_until(lambda: answer(server, "SET", "key", "1") == b"+OK\r\n", 20)
        server.kill()
        self.start_and_load(server)
        self.assertEqual(server.ask("GET", "key"), b"1")

    @beyond_redis
    def test_replica_without_disk_space_for_the_rewrite_after_a_full_sync(self):
        primary = self.server(repl_diskless_sync_delay=0)
        self.start_and_load(primary)
        for number in range(50):
            primary.ask("SET", f"key:{number}", "x" * 10_000)  # The value is small in RDB format, but large as a command.
        for ignores in ("no", "yes"):
            with self.subTest(ignores=ignores):
                replica = self.server(aof_use_rdb_preamble="no", replica_ignore_disk_write_errors=ignores,
                                      prefix=["sh", "-c", "trap '' XFSZ; exec \"$@\"", "sh"])
                self.start_and_load(replica)
                resource.prlimit(replica.pid, resource.RLIMIT_FSIZE, (100_000, resource.RLIM_INFINITY))
                replica.ask("REPLICAOF", primary.host, primary.port)
                if ignores == "no":
                    wait_until(lambda: primary.ask("SET", "more", "1") and not replica.running(), 30, "the replica to exit")
                    self.assertEqual(replica.wait(), 1)
                    continue
                wait_until(lambda: replica.info("persistence")["aof_last_write_status"] == "err", 30)
                wait_same_data(primary, replica)
                replica.ask("REPLICAOF", "NO", "ONE")
                self.assertTrue(answer(replica, "SET", "more", "1").startswith(b"-MISCONF"))
                resource.prlimit(replica.pid, resource.RLIMIT_FSIZE, (resource.RLIM_INFINITY, resource.RLIM_INFINITY))
                wait_until(lambda: answer(replica, "SET", "more", "2") == b"+OK\r\n", 20, "writes to resume")

    def test_replica_with_a_full_disk_exits_unless_it_ignores_write_errors(self):
        for ignores in ("no", "yes"):
            for policy in ("everysec", "always"):
                with self.subTest(ignores=ignores, policy=policy):
                    primary = self.server(repl_diskless_sync_delay=0)
                    self.start_and_load(primary)
                    replica = self.server(
                        appendfsync=policy, replicaof=f"{primary.host} {primary.port}",
                        replica_ignore_disk_write_errors=ignores, prefix=["sh", "-c", "trap '' XFSZ; exec \"$@\"", "sh"])
                    self.start_and_load(replica)
                    wait_until(lambda: link_is_up(replica), 20)
                    self.assert_rewrite_succeeds(replica)
                    resource.prlimit(replica.pid, resource.RLIMIT_FSIZE, (100_000, resource.RLIM_INFINITY))
                    for number in range(200):
                        primary.ask("SET", f"key:{number}", "x" * 1000)
                    if ignores == "no":
                        # The replica exits on the next write after the batch that it could not persist.
                        wait_until(lambda: primary.ask("SET", "more", "1") and not replica.running(), 20, "the replica to exit")
                        self.assertEqual(replica.wait(), 1)
                        self.assertIn("cannot persist its primary's writes: File too large", replica.log())
                    else:
                        wait_until(lambda: replica.info("persistence")["aof_last_write_status"] == "err", 20)
                        primary.ask("SET", "more", "1")
                        wait_same_data(primary, replica)
                        self.assertIn("This replica cannot persist its primary's writes and applies them in memory only", replica.log())
                        resource.prlimit(replica.pid, resource.RLIMIT_FSIZE, (resource.RLIM_INFINITY, resource.RLIM_INFINITY))
                        wait_until(lambda: replica.info("persistence")["aof_last_write_status"] == "ok", 20)
                    replica.kill()
                    self.start_and_load(replica)
                    wait_until(lambda: link_is_up(replica), 20)
                    wait_same_data(primary, replica)

    def test_replica_recreates_a_deleted_aof(self):
        primary = self.server(repl_diskless_sync_delay=0)
        self.start_and_load(primary)
        replica = self.server(replicaof=f"{primary.host} {primary.port}")
        self.start_and_load(replica)
        wait_until(lambda: link_is_up(replica), 20)
        self.assert_rewrite_succeeds(replica)
        shutil.rmtree(self.aof_directory(replica))
        wait_until(lambda: primary.ask("INCR", "counter") and "The append-only file can be written again" in replica.log(), 20)
        wait_same_data(primary, replica)
        kill_written(replica)
        self.start_and_load(replica)
        wait_same_data(primary, replica)

    def test_writable_replica_persists_its_local_writes_after_promotion(self):
        primary = self.server(repl_diskless_sync_delay=0)
        self.start_and_load(primary)
        replica = self.server(replica_read_only="no")
        self.start_and_load(replica)
        replica.ask("REPLICAOF", primary.host, primary.port)
        wait_until(lambda: link_is_up(replica), 20)
        self.assert_rewrite_succeeds(replica)
        replica.ask("SET", "own", "1")
        replica.ask("REPLICAOF", "NO", "ONE")
        self.assert_rewrite_succeeds(replica)
        replica.ask("INCR", "own")
        kill_written(replica)
        self.start_and_load(replica)
        self.assertEqual(replica.ask("GET", "own"), b"2")

    def test_replica_with_a_failed_bgsave_exits_unless_it_ignores_write_errors(self):
        for ignores in ("no", "yes"):
            with self.subTest(ignores=ignores):
                primary = self.server(repl_diskless_sync_delay=0)
                self.start_and_load(primary)
                replica = self.server(appendonly="no", save="3600 1", replicaof=f"{primary.host} {primary.port}",
                                      replica_ignore_disk_write_errors=ignores)
                self.start_and_load(replica)
                wait_until(lambda: link_is_up(replica), 20)
                dump = pathlib.Path(replica.folder, "dump.rdb")
                dump.unlink(missing_ok=True)
                dump.mkdir()
                replica.ask("BGSAVE")
                wait_until(lambda: replica.info("persistence")["rdb_last_bgsave_status"] == "err", 20)
                primary.ask("SET", "key", "1")
                if ignores == "no":
                    wait_until(lambda: not replica.running(), 20, "the replica to exit")
                    self.assertIn("This replica cannot persist its primary's writes:", replica.log())
                else:
                    wait_same_data(primary, replica)

    def test_reads_continue_during_fsync_and_return_only_durable_values(self):
        server = self.server(appendfsync="always")
        self.start_and_load(server)
        server.ask("SET", "quiet", "1")
        writer = Counter(server, "busy", 1)
        writer.start()
        wait_until(lambda: writer.acknowledged > 3)
        with server.connect() as client:
            for _ in range(200):
                self.assertEqual(client.ask("GET", "quiet"), b"1")
                # Any value that a read returns must survive the kill.
                shown = int(client.ask("GET", "busy:a") or 0)
                self.assertLessEqual(shown, writer.sent)
        server.kill()
        writer.join()
        self.start_and_load(server)
        self.assertGreaterEqual(int(server.ask("GET", "busy:a")), shown)

    def test_writes_at_the_start_of_a_rewrite_get_replies(self):
        for policy in ("no", "everysec"):
            server = self.server(appendfsync=policy)
            self.start_and_load(server)
            writers = [Counter(server, f"writer:{number}", 1) for number in range(3)]
            for writer in writers:
                writer.start()
            for _ in range(10):
                server.ask("BGREWRITEAOF")
                self.assert_rewrite_succeeds(server)
                # Each waiting client must get its reply without an extra write to wake it.
                for writer in writers:
                    goal = writer.acknowledged + 10
                    wait_until(lambda writer=writer, goal=goal: writer.acknowledged >= goal, 30, f"replies with appendfsync {policy}")
            server.kill()
            for writer in writers:
                writer.join()

    def test_writes_sent_just_before_a_disconnect_are_executed(self):
        server = self.server(appendfsync="always")
        self.start_and_load(server)
        for number in range(50):
            with server.connect() as client:
                client.send(request_bytes("SET", f"first{number}", "1"))
                wait_until(lambda number=number: server.ask("EXISTS", f"first{number}"))
                client.send(request_bytes("SET", f"second{number}", "1") * 2)
        wait_until(lambda: server.ask("DBSIZE") == 100, 30, "all keys to be written")

    def test_appendfsync_always_overrides_no_appendfsync_on_rewrite(self):
        server = self.server(appendfsync="everysec", no_appendfsync_on_rewrite="yes")
        self.start_and_load(server)
        with server.connect(timeout=20) as client:
            for number in range(1000):
                client.request("SET", f"key{number}", "x")
            server.ask("CONFIG", "SET", "rdb-key-save-delay", "30000")
            server.ask("BGSAVE")
            client.request("SET", "last", "x")
            server.ask("CONFIG", "SET", "appendfsync", "always")
            self.assertEqual(client.request("PING"), b"+PONG\r\n")
            self.assertEqual(server.info("persistence")["rdb_bgsave_in_progress"], "1")
        server.kill()

    def test_change_that_is_not_propagated_does_not_block_replies(self):
        server = self.server(appendfsync="always")
        self.start_and_load(server)
        with server.connect(timeout=5) as client, server.connect(timeout=5) as waiter:
            client.ask("XGROUP", "CREATE", "stream", "group", "$", "MKSTREAM")
            for _ in range(20):
                waiter.send(request_bytes("XREADGROUP", "GROUP", "group", "Bob", "BLOCK", "0", "NOACK", "STREAMS", "stream", ">"))
                wait_until(lambda: server.info("clients")["blocked_clients"] == "1")
                client.ask("XADD", "stream", "*", "f", "v")
                client.ask("XINFO", "GROUPS", "stream")
                self.assertTrue(waiter.read_reply())
            client.ask("DEBUG", "LOADAOF")
            client.ask("XINFO", "GROUPS", "stream")

    def test_aof_allows_a_partial_resync_after_either_server_restarts(self):
        primary = self.server(repl_diskless_sync_delay=0)
        self.start_and_load(primary)
        work(primary, 1000, 5)
        replica = self.server(replicaof=f"{primary.host} {primary.port}")
        self.start_and_load(replica)
        wait_until(lambda: link_is_up(replica), 20)
        work(primary, 1000, 6)
        primary.ask("PUBLISH", "channel", "for nobody's file")
        wait_same_data(primary, replica)
        self.assert_rewrite_succeeds(replica)
        full, _ = syncs(primary)
        replica.terminate()
        self.start_and_load(replica)
        wait_same_data(primary, replica)
        self.assertEqual(syncs(primary)[0], full, "the replica needed a full sync")
        text = b"".join(path.read_bytes() for each in (primary, replica) for path in self.aof_directory(each).glob("*.incr.aof"))
        for word in (b"PING", b"PUBLISH", b"GETACK"):
            self.assertNotIn(word, text.upper())
        # A restart of the primary needs no full sync either.
        primary.terminate()
        self.start_and_load(primary)
        wait_same_data(primary, replica)
        self.assertEqual(syncs(primary)[0], 0, replica.log()[-3000:])

    @beyond_redis
    def test_second_server_cannot_use_a_locked_aof_directory(self):
        first = self.server()
        self.start_and_load(first)
        first.ask("SET", "ours", "1")
        for on in ("yes", "no"):
            second = self.server(folder=first.folder, appendonly=on)
            second.log_path = pathlib.Path(first.folder) / "second.log"
            second.launch()
            if on == "yes":
                self.assertEqual(second.wait(), 1)
                self.assertIn("another server has locked this AOF", second.log())
                continue
            second.wait_ready()
            self.assertTrue(answer(second, "CONFIG", "SET", "appendonly", "yes").startswith(b"-ERR"))
            self.assertTrue(answer(second, "BGREWRITEAOF").startswith(b"-ERR"))
            wait_until(lambda: "another server has locked this AOF" in second.log())
            second.kill()
        self.start_and_load(first.kill() or first)
        self.assertEqual(first.ask("GET", "ours"), b"1")

    @beyond_redis
    def test_deleted_aof_directory_is_recreated(self):
        server = self.server(appendfsync="always")
        self.start_and_load(server)
        server.ask("SET", "before", "1")
        shutil.rmtree(self.aof_directory(server))
        wait_until(lambda: "the file has been removed" in server.log(), 10)
        wait_until(lambda: answer(server, "SET", "after", "1") == b"+OK\r\n", 20)
        self.assert_rewrite_succeeds(server)
        server.kill()
        self.start_and_load(server)
        self.assertEqual(server.ask("EXISTS", "before", "after"), 2)

    @beyond_redis
    def test_shutdown_right_after_the_aof_directory_is_deleted_saves_the_data(self):
        server = self.server(appendfsync="always")
        self.start_and_load(server)
        server.ask("SET", "before", "1")
        shutil.rmtree(self.aof_directory(server))
        self.assertEqual(0, server.terminate())
        self.start_and_load(server)
        self.assertEqual(server.ask("GET", "before"), b"1")

    @beyond_redis
    def test_zero_bytes_in_values_are_not_mistaken_for_a_torn_write(self):
        """Skein or redis-server appends the values to Skein's AOF. The test then changes the boot ID to simulate a reboot."""
        for binary in (None, reference_binary()):
            with self.subTest(binary=binary):
                server = self.server(appendfsync="everysec")
                self.start_and_load(server)
                if binary:
                    server.terminate()
                    server = self.start_and_load(self.server(binary=binary, folder=server.folder))
                for number in range(10):
                    server.ask("SET", f"key:{number}", b"\0" * 5000)
                server.terminate() if binary else kill_written(server)
                manifest = self.aof_directory(server) / "appendonly.aof.manifest"
                text = manifest.read_text().split("\n", 1)[1]
                text = re.sub("#boot .*", "#boot another", text)
                manifest.write_text(f"#sum {text.count(chr(10))} {crc64(text.encode()):016x}\n" + text)
                again = self.start_and_load(self.server(folder=server.folder))
                self.assertEqual(again.ask("DBSIZE"), 10, again.log()[-2000:])

    @beyond_redis
    def test_waitaof_counts_the_base_of_a_replica_that_never_fsyncs(self):
        primary = self.start_and_load(self.server(repl_diskless_sync_delay=0))
        with primary.connect(timeout=30) as client:
            client.ask("SET", "key", "in the base")
            self.start_and_load(self.server(replicaof=f"{primary.host} {primary.port}", appendfsync="no"))
            self.assertEqual(client.ask("WAITAOF", 0, 1, 20_000)[1], (":", 1))
            client.ask("SET", "key", "not fsynced")
            self.assertEqual(client.ask("WAIT", 1, 20_000), 1)
            self.assertEqual(client.ask("WAITAOF", 0, 1, 100)[1], (":", 0))

    @beyond_redis
    def test_waitaof_waits_for_local_and_replica_fsyncs(self):
        primary = self.server(repl_diskless_sync_delay=0)
        self.start_and_load(primary)
        replicas = [self.start_and_load(self.server(replicaof=f"{primary.host} {primary.port}", appendonly=on)) for on in ("yes", "no")]
        for replica in replicas:
            wait_until(lambda: link_is_up(replica), 20)
        self.assert_rewrite_succeeds(replicas[0])
        with primary.connect(timeout=20) as client:
            def waitaof(*words):
                return tuple(count for _, count in client.ask("WAITAOF", *words))

            for number in range(3):
                client.ask("SET", "key", number)
                self.assertEqual(waitaof(1, 1, 10_000), (1, 1))
            client.ask("SET", "key", "more")
            self.assertLess(waitaof(0, 2, 100)[1], 2)
            # The replica reports its fsync without another request from the primary.
            self.assertEqual(waitaof(1, 1, 10_000), (1, 1))
            client.ask("SET", "key", "last")
            client.send(request_bytes("WAITAOF", 1, 2, 0))
            wait_until(lambda: primary.info("clients")["blocked_clients"] == "1")
            primary.ask("CONFIG", "SET", "appendonly", "no")
            self.assertIn(b"appendonly is disabled", client.read_reply())
        self.assertIn(b"cannot be used with replica", answer(replicas[0], "WAITAOF", 0, 0, 0))


if __name__ == "__main__":
    unittest.main()
