#!/usr/bin/python3
"""Tests skein-server --copy. omitted_rules.py checks that the tests named after a rule fail without that rule."""

import contextlib
import itertools
import os
import pty
import re
import shlex
import signal
import subprocess
import sys
import threading
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from persistence.newer_files_test import NEWEST, payloads_of  # noqa: E402
from testbed import Cluster, Server, free_port, reference_binary, server_binary, wait_until  # noqa: E402
from testbed.backups import load_balancer, run_tool  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.groups import Group, ask_in  # noqa: E402
from testbed.live_copy import MARKER, Copy, assert_equal_data, fill_large_keys, pipeline, read_dataset, run_copy  # noqa: E402
from testbed.manual import script_of  # noqa: E402
from testbed.replication import follow  # noqa: E402
from testbed.tls import tls_server, usual  # noqa: E402

LIBRARY = "#!lua name=%s\nredis.register_function('%s', function() return %d end)"
FENCE_COMMAND = b"min-replicas-to-write\r\n$4\r\n1000"


def fill(server, keys=300, value="old", db=0):
    pipeline(server, (("SET", f"key:{i}", value) for i in range(keys)), db)


def is_fenced(server):
    with server.connect() as client:
        return client.request("DEL", "no such key").startswith(b"-NOREPLICAS")


def lift_fence(output):
    commands = re.findall(r"^  (redis-cli .*)$", output, flags=re.MULTILINE)
    assert commands, output
    for command in commands:
        subprocess.run(shlex.split(command), check=True, stdout=subprocess.DEVNULL)


class Pair(unittest.TestCase):
    """A standalone Redis with some keys, and an empty standalone Skein."""

    def setUp(self):
        self.source = self.enterContext(Server(reference_binary(), repl_diskless_sync_delay=0))
        self.target = self.enterContext(Server(repl_diskless_sync_delay=0))
        fill(self.source)

    def start(self, *options, source=None, target=None):
        return self.enterContext(Copy(source or self.source, target or self.target, *options))

    def finish(self, copy, *selection):
        output = copy.cut_over().finish()
        assert_equal_data([self.source], [self.target], *selection)
        return output

    def refusal(self, *options, source=None, target=None):
        before = read_dataset(self.target)
        output = run_copy(source or self.source, target or self.target, *options, status=1)
        self.assertEqual(read_dataset(self.target), before)
        self.assertFalse(is_fenced(self.source))
        return output

    def keep_running(self, *commands, db=0):
        """Repeats the commands at the source, until the returned function is called."""
        is_stopping = threading.Event()
        client = self.source.connect()
        client.ask("SELECT", db)
        for command in commands:  # A copy can finish before the thread's first round.
            client.request(*command)

        def run():
            with client:
                while not is_stopping.wait(0.1):
                    for command in commands:
                        client.request(*command)
        thread = threading.Thread(target=run)
        thread.start()

        def stop():
            is_stopping.set()
            thread.join()
        self.addCleanup(stop)
        return stop

    def intercept(self, server, *steps):
        """Returns an address of `server`. Each step is a text and a function, which runs before that text is forwarded."""
        waiting = list(steps)

        def inspect(data):
            if waiting and waiting[0][0] in data:
                waiting.pop(0)[1]()
        self.addCleanup(lambda: self.assertEqual(waiting, []))
        return self.enterContext(load_balancer(itertools.repeat(server), inspect))


class Data(Pair):
    def test_all_types_databases_and_libraries(self):
        fill_large_keys(self.source)
        fill_large_keys(self.source, "medium", 1000)
        fill(self.source, 10, "three", db=3)
        pipeline(self.source, [("SET", b"\x00\r\n", ""), ("SET", "", 1, "PX", 10**9), ("PFADD", "hll", 1, 2), ("SADD", "ints", 1, 2),
                               ("XGROUP", "CREATE", "empty", "g", "$", "MKSTREAM"), ("FUNCTION", "LOAD", LIBRARY % ("lib", "f", 1))])
        self.source.ask("CONFIG", "SET", "slowlog-log-slower-than", 0, "slowlog-max-len", 100_000)
        output = run_copy(self.source, self.target, "--fence")
        self.assertEqual(list(dict.fromkeys(re.findall(r"state=(\w+)", output))), ["scanning", "following", "cutover", "saving", "done"])
        dumped = {entry[1][3][1][1][1] for entry in self.source.ask("SLOWLOG", "GET", -1) if entry[1][3][1][0][1] == b"DUMP"}
        self.assertEqual([key for key in dumped if key.startswith(b"large")], [])
        self.assertIn(b"medium:list", dumped)
        self.assertEqual(self.source.info()["total_forks"], "0")
        assert_equal_data([self.source], [self.target])

    def test_newer_types_between_skein_servers(self):
        source = self.enterContext(Server(builtin_modules="json bloom"))
        fill_large_keys(source, with_field_expiries=True)
        pipeline(source, [("JSON.SET", "json", "$", '{"a":[1,2]}'), ("BF.ADD", "bloom", "x"), ("HSETEX", "h", "EX", 9999, "FIELDS", 1, "f", 1),
                          ("XNACK", "large:stream", "workers", "FAIL", "IDS", 1, "100-1")])
        self.assertIn("only if builtin-modules includes json", run_copy(source, self.target, "--fence"))
        self.target.ask("CONFIG", "SET", "builtin-modules", "json bloom")
        assert_equal_data([source], [self.target])
        self.source.ask("FLUSHALL")
        pipeline(source, [("CONFIG", "SET", "min-replicas-to-write", 0), ("DEL", "h", "large:hash", "bloom")])
        self.assertRegex(run_copy(source, self.source, status=1), 'key "json": .* cannot load the source\'s JSON documents')

    def test_a_full_source_evicts_nothing(self):
        fill_large_keys(self.source)
        fill(self.source, 20_000, "v" * 300)
        pipeline(self.source, (("XADD", "uneven", "*", "f", "x" * (1 if i < 600 else 5000)) for i in range(2000)))
        self.source.ask("CONFIG", "SET", "latency-tracking", "no", "maxmemory-policy", "allkeys-lru",
                        "maxmemory", int(self.source.info()["used_memory"]) + 400_000)
        run_copy(self.source, self.target, "--fence")
        self.assertEqual(self.source.info()["evicted_keys"], "0")
        self.source.ask("CONFIG", "SET", "maxmemory", 0)
        assert_equal_data([self.source], [self.target])

    def test_a_busy_large_key_is_left_to_the_cutover(self):
        pipeline(self.source, [("RPUSH", "queue", *["x" * 100] * 1000)] * 2)
        copy = self.start("--fence").following()
        pipeline(self.source, [("RPUSH", "queue", "new"), ("SET", "small", 1)])
        wait_until(lambda: self.target.ask("EXISTS", "small"))
        copy.wait_for("pending=1 ")
        self.assertEqual(self.target.ask("LLEN", "queue"), 2000)
        self.finish(copy)

    def test_one_database(self):
        fill(self.source, 5, "five", db=5)
        self.assertIn("are not copied: 0", run_copy(self.source, self.target, "--source-db", 5, "--fence-all"))
        self.assertEqual((self.target.ask("DBSIZE"), self.target.ask("GET", "key:1"), len(self.target.info("keyspace"))), (5, b"five", 1))

    def test_the_rate_limit(self):
        copy = self.start("--max-keys-per-second", 100, "--fence")
        copied = int(copy.wait_for(r"state=scanning copied=([1-9]\d*)")[1])
        self.assertLess(copied, 200)
        self.finish(copy)

    def test_a_terminal_gets_one_progress_line(self):
        reader, writer = pty.openpty()
        process = subprocess.Popen([server_binary(), "--copy", self.source.address, self.target.address, "--cutover", "--fence",
                                    "--max-keys-per-second", "300"], stdin=subprocess.DEVNULL, stdout=writer, stderr=writer)
        os.close(writer)
        shown = b""
        with contextlib.suppress(OSError), open(reader, "rb", buffering=0) as terminal:
            while more := terminal.read(4096):
                shown += more
        self.assertEqual(process.wait(), 0)
        self.assertRegex(shown, rb"\x1b\[Kstate=scanning copied=[1-9]\d* pending=0 cutover_ms=\d+\r\x1b")


class Checks(Pair):
    def test_invalid_arguments(self):
        for options, message in ((["--source-db", "x"], "needs the number"), (["--max-keys-per-second", 0], "above 0"),
                                 (["--stall-timeout"], "required <seconds> missing"), (["--source-config", "/none.conf"], "none.conf"), (["--fenc"], "fenc")):
            self.assertIn(message, self.refusal(*options))
        self.assertIn("and then that of the target", self.refusal(target="--fence"))
        self.assertIn("refused", self.refusal(target=f"127.0.0.1:{free_port()}"))

    def test_a_password_in_an_address_is_not_shown(self):
        self.assertNotIn("secret", self.refusal(source=f"user:secret@{self.source.address}"))

    def test_a_user_that_cannot_see_all_keys_is_refused(self):
        source = self.enterContext(Server())
        source.ask("SET", "hidden", 1, "EX", 1000)
        source.ask("ACL", "SETUSER", "narrow", "on", ">x", "~*:*", "&*", "+@all")
        self.assertIn("may not read all keys", run_copy(f"narrow@{source.address}", self.target, status=1, environment={"SKEIN_SOURCE_PASSWORD": "x"}))

    def test_a_shell_can_run_the_printed_commands(self):
        user = "o'ps$team"
        self.source.ask("ACL", "SETUSER", user, "on", ">x", "~*", "&*", "+@all")
        output = run_copy(f"{user}@{self.source.address}", self.target, "--fence", environment={"SKEIN_SOURCE_PASSWORD": "x"})
        self.assertTrue(is_fenced(self.source))
        subprocess.run("grep '^  redis-cli' | sh -e", shell=True, input=output, text=True, check=True, stdout=subprocess.DEVNULL,
                       env=os.environ | {"REDISCLI_AUTH": "x"})
        self.assertFalse(is_fenced(self.source))

    def test_a_key_that_would_lose_details_needs_allow_incomplete(self):
        self.source.ask("FLUSHALL")
        self.source.ask("SET", "jobs", "stands in for a stream of Redis 8.8 that has producer IDs")
        old, new = (b"$%d\r\n%s" % (len(each), each) for each in (self.source.ask("DUMP", "jobs"), payloads_of(NEWEST)["idempotent"]))
        with load_balancer(itertools.repeat(self.source), edit_reply=lambda data: data.replace(old, new)) as source:
            self.assertRegex(run_copy(source, self.target, "--fence", status=1), '"jobs".*IDMP.*--allow-incomplete')
            self.assertFalse(is_fenced(self.source))
            run_copy(source, self.target, "--fence", "--resume", "--allow-incomplete", status=2)
        self.assertEqual(b"stream", self.target.ask("TYPE", "jobs"))

    def test_closed_standard_streams(self):
        subprocess.run(["sh", "-c", 'exec "$@" <&- >&- 2>&-', "-", server_binary(), "--copy", self.source.address, self.target.address, "--cutover"],
                       check=True)
        assert_equal_data([self.source], [self.target])

    def test_unsuitable_ends(self):
        self.assertIn("both the source and the target", self.refusal(target=self.source))
        ask_in(self.target, 2, "SET", "mine", 1)
        for options in ([], ["--resume"]):
            self.assertIn("has 1 key in database 2", self.refusal(*options))
        pipeline(self.target, [("FLUSHALL",), ("FUNCTION", "LOAD", LIBRARY % ("mine", "f", 1))])
        self.assertIn('function library "mine"', self.refusal())
        self.target.ask("FUNCTION", "FLUSH")
        self.source.ask("SET", MARKER, "")
        self.assertIn("unfinished target", self.refusal())

    def test_the_source_does_not_get_the_password_of_the_target(self):
        source, target = (self.enterContext(Server(password="same")) for _ in range(2))
        self.assertIn("SKEIN_SOURCE_PASSWORD", run_copy(source, target, "--requirepass", "same", status=1, environment={"REDISCLI_AUTH": "same"}))

    def test_what_a_cluster_cannot_do(self):
        with Cluster(count=3) as cluster:
            cluster.create(replicas=0)
            ask_in(self.source, 1, "MSET", "a", 1, "b", 2)
            self.assertIn("--source-db", run_copy(self.source, cluster.servers[0], status=1))
            self.assertEqual(read_dataset(*cluster.servers), {})
            output = run_copy(self.source, cluster.servers[0], "--source-db", 0, "--fence-all")
            self.assertRegex(output, r"(?s)different slots: mset\n.*state=scanning")
            self.assertEqual(read_dataset(*cluster.servers), {part: value for part, value in read_dataset(self.source).items() if part[0] == 0})

    def test_tls_and_the_documented_permissions(self):
        identity = usual()
        source, target = (self.enterContext(tls_server(binary)) for binary in (reference_binary(), None))
        fill_large_keys(source, elements=3000)
        source.ask("CONFIG", "SET", "latency-tracking", "no", "maxmemory", int(source.info()["used_memory"]) + 1_500_000)  # This forces pieces.
        source.ask("FUNCTION", "LOAD", LIBRARY % ("lib", "f", 1))
        users = [shlex.split(line) for line in script_of("tools", "Copy permissions", "reference", "text").replace("\\\n", "").splitlines()]
        for server, user in zip((source, target), users):
            server.ask(*user)
        config = source.folder / "source.conf"
        config.write_text(f"tls-port {source.port}\nport 0\n" + "".join(f"{name.replace('_', '-')} {value}\n" for name, value in identity.directives.items()))
        words = [f"{users[0][2]}@{source.address}", f"{users[1][2]}@{target.address}", "--fence", "--source-config", config, "--tls-port", target.port,
                 *(word for name, value in identity.directives.items() for word in ("--" + name.replace("_", "-"), value))]
        passwords = {"SKEIN_SOURCE_PASSWORD": users[0][4][1:], "REDISCLI_AUTH": users[1][4][1:]}
        for server, user, command in ((source, users[0], "hscan"), (source, users[0], "config|set"), (target, users[1], "restore")):
            server.ask(*user, f"-{command}")
            self.assertRegex(run_copy(*words, status=1, environment=passwords), f"NOPERM.*{re.escape(command)}.*Nothing was written")
            server.ask(*user)
        self.assertNotIn("warning", run_copy(*words, environment=passwords))
        assert_equal_data([source], [target])

    def test_a_source_without_config_psync_or_tracking(self):
        config = self.source.folder / "managed.conf"
        config.write_text("".join(f'rename-command {name} ""\n' for name in ("CONFIG", "PSYNC", "SYNC", "CLUSTER")))
        self.source = self.enterContext(Server(reference_binary(), arguments=[config]))
        fill(self.source)
        self.assertIn("omit --fence", self.refusal("--fence"))
        copy = self.start().following()
        fill(self.source, value="new")
        self.finish(copy)

        self.target.ask("FLUSHALL")
        self.source.ask("ACL", "SETUSER", "default", "-client|tracking")
        self.assertIn("use --cutover", self.start().finish(1))
        written = self.intercept(self.source, (b"DUMP\r\n$5\r\nkey:", lambda: fill(self.source, value="newer")))
        self.assertIn("was written during the scan", run_copy(written, self.target, status=1))
        run_copy(self.source, self.target, "--resume")
        assert_equal_data([self.source], [self.target])


class Rescans(Pair):
    def test_rule_2_changes_during_the_scan(self):
        fill(self.source, 5000)
        scans = [(b"SCAN", lambda: None)] * 6  # The first three only test permissions.
        self.finish(self.start("--fence", source=self.intercept(self.source, *scans, (b"SCAN", lambda: fill(self.source, 5000, "new")))).following())

    def test_rule_5_swapdb(self):
        fill(self.source, value="other", db=1)
        copy = self.start("--fence").following()
        self.source.ask("SWAPDB", 0, 1)
        self.assertIn("SWAPDB", self.finish(copy))

    def test_rule_5_swapdb_with_reset_statistics(self):
        fill(self.source, value="other", db=1)
        copy = self.start("--fence").following()
        pipeline(self.source, [("MULTI",), ("SWAPDB", 0, 1), ("CONFIG", "RESETSTAT"), ("EXEC",)])
        self.finish(copy)

    def test_rule_5_new_database(self):
        copy = self.start("--fence").following()
        ask_in(self.source, 7, "SET", "new", 1, "EX", 9999)
        self.finish(copy)

    def test_rule_5_flush_removes_keys_at_the_target(self):
        pipeline(self.source, [("SET", "expiring", 1, "EX", 9999)])
        pipeline(self.source, [("SET", "expiring", 1, "EX", 9999)], db=1)
        copy = self.start("--fence").following()
        pipeline(self.source, [("MULTI",), ("FLUSHALL",), *(("SET", f"key:{i}", "new") for i in range(300)), ("EXEC",)])
        self.finish(copy)

    def test_rule_5_lost_subscription(self):
        copy = self.start("--fence").following()
        pipeline(self.source, [("MULTI",), ("CLIENT", "KILL", "TYPE", "pubsub"), ("SET", "key:1", "new"), ("EXEC",)])
        self.finish(copy)

    def test_rule_5_restarts_with_older_data(self):
        copy = self.start("--fence").following()
        for server in (self.source, self.target):
            server.ask("SAVE")
            fill(self.source, 310, server.address)
            wait_until(lambda: self.target.ask("MGET", "key:0", "key:309") == self.source.ask("MGET", "key:0", "key:309"))
            server.kill()
            server.start()
        self.finish(copy)

    def test_a_source_that_restarts_empty_leaves_the_target_alone(self):
        copy = self.start("--fence").following()
        self.source.kill()
        self.source.start()
        self.assertIn("has 0 keys instead of 300", copy.finish(1))
        self.assertIn("has 0 keys instead of 300", run_copy(self.source, self.target, "--resume", status=1))
        self.assertEqual(self.target.ask("DBSIZE"), 301)

    def test_standalone_failovers(self):
        old_source, old_target = self.source, self.target
        self.source, self.target = (self.enterContext(Server(server.binary, repl_diskless_sync_delay=0)) for server in (old_source, old_target))
        follow(self.source, old_source)
        follow(self.target, old_target)
        copy = self.start(source=old_source, target=old_target).following()
        old_target.ask("FAILOVER")
        copy.wait_for("state=following.*state=scanning.*state=following")
        old_source.ask("FAILOVER")
        self.assertIn(f"Name its primary {self.source.address}", copy.finish(1))
        fill(self.source, value="new")
        self.finish(self.start("--resume", "--fence").following())

    def test_a_promoted_replica_ends_the_copy_before_its_primary_is_demoted(self):
        for end in (self.source, self.target):
            with Server(end.binary) as replica:
                follow(replica, end)
                copy = self.start("--resume", "--fence", "--stall-timeout", 1).following()
                replica.ask("REPLICAOF", "NO", "ONE")
                self.assertRegex(copy.cut_over().finish(1), f"failed: .*replica {replica.address} of the \\w+ {end.address} has been promoted")

    def test_a_target_that_refuses_writes(self):
        self.target.ask("CONFIG", "SET", "min-replicas-to-write", 1)
        output = run_copy(self.source, self.target, "--stall-timeout", 1, status=1)
        self.assertRegex(output, "no progress for 1 s: .*NOREPLICAS")
        self.assertEqual(output.count("warning"), 1)
        copy = self.start("--cutover")
        copy.wait_for("NOREPLICAS")
        self.target.ask("CONFIG", "SET", "min-replicas-to-write", 0)
        copy.finish()

    def test_an_unreachable_node(self):
        copy = self.start("--stall-timeout", 1).following()
        self.target.kill()
        self.assertRegex(copy.finish(1), f"no progress for 1 s: {self.target.address}")

    def test_another_server_at_the_address_of_the_target(self):
        copy = self.start().following()
        copy.process.send_signal(signal.SIGSTOP)
        self.target.kill()
        self.target.start().ask("SET", "precious", 1)
        copy.process.send_signal(signal.SIGCONT)
        self.assertIn("no marker", copy.finish(1))
        self.assertEqual(self.target.ask("DBSIZE"), 1)

    def test_the_buffer_limit_of_the_source_is_named(self):
        copy = self.start("--fence").following()
        self.source.ask("CONFIG", "SET", "client-output-buffer-limit", "pubsub 100kb 0 0")
        self.source.ask("SET", "k" * 200_000, 1)
        copy.wait_for("raise its client-output-buffer-limit for pubsub")
        self.finish(copy)

    def test_the_names_of_changed_keys_have_a_limit(self):
        self.source.ask("FLUSHALL")
        copy = self.start("--max-keys-per-second", 2).following()
        name, rounds = "k" * 200_000, 0
        with self.source.connect() as client:
            while copy.running():
                rounds += 1
                client.ask("EVAL", "for i = 1, 20 do local k = ARGV[1] .. i redis.call('set', k, 1) redis.call('del', k) end", 0, f"{rounds}{name}")
                # Otherwise the source closes the subscription of a slow tool before the tool reaches its own limit.
                wait_until(lambda: not re.search(rb" omem=[1-9]", client.ask("CLIENT", "LIST", "TYPE", "pubsub")), 60, "the tool to read the names")
        self.assertEqual(copy.finish(1).count("take over 256 MiB"), 3)


class Cutover(Pair):
    def test_rule_6_another_writer(self):
        copy = self.start("--fence").following()
        self.target.ask("SET", "key:1", "foreign")
        self.assertIn("another client has written", copy.cut_over().finish(1))
        self.assertFalse(is_fenced(self.source))
        self.assertIn("kRestoreUnfinished", findings(self.target))
        self.assertIn("unfinished copy", run_tool("--backup", self.target.address, self.source.folder / "backup", status=2))
        self.assertIn("--resume", run_copy(self.source, self.target, status=1))
        pipeline(self.target, [("SET", "foreign", 1), ("FUNCTION", "LOAD", LIBRARY % ("foreign", "f", 1)), ("SELECT", 4), ("SET", "foreign", 1)])
        self.finish(self.start("--fence", "--resume").following())
        self.assertNotIn("kRestoreUnfinished", findings(self.target))

    def test_rule_7_workers_stop_first(self):
        worker = self.enterContext(self.source.connect())
        worker.send(b"BRPOP jobs 0\r\n")
        copy = self.start("--fence").following().cut_over()
        copy.wait_for("Stop the workers.*state=following.*state=following")
        self.assertFalse(is_fenced(self.source))
        worker.close()
        copy.finish()

    def test_a_second_signal_ends_the_wait_for_workers(self):
        self.enterContext(self.source.connect()).send(b"XREAD BLOCK 0 STREAMS events $\r\n")
        copy = self.start("--fence").following().cut_over()
        copy.wait_for("Stop the workers")
        self.finish(copy)

    def test_rule_8_the_fence_covers_replicas_and_can_be_lifted(self):
        replica = self.enterContext(Server(reference_binary(), min_replicas_max_lag=0, min_replicas_to_write=2))
        follow(replica, self.source)
        self.source.ask("CONFIG", "SET", "min-replicas-max-lag", 0)
        output = self.finish(self.start("--fence").following())
        replica.ask("REPLICAOF", "NO", "ONE")
        self.assertTrue(is_fenced(self.source) and is_fenced(replica))
        lift_fence(output)
        self.assertFalse(is_fenced(self.source) or is_fenced(replica))
        self.assertEqual(replica.ask("CONFIG", "GET", "min-replicas-to-write")[1][1], b"2")

    def test_rule_8_without_a_fence_the_writers_stop_first(self):
        copy = self.start().following().cut_over()
        while copy.output.count("state=cutover") < 4:
            self.assertTrue(copy.running(), copy.output)
            self.source.ask("INCR", "counter")
            with contextlib.suppress(subprocess.TimeoutExpired):
                copy.process.wait(0.3)
        self.assertIn("Stop the writers", copy.finish())
        assert_equal_data([self.source], [self.target])

    def test_rule_9_the_last_write_before_the_fence(self):
        pipeline(self.source, [("XADD", "s", "1-1", "f", 1), ("XGROUP", "CREATE", "s", "g", 0), ("FUNCTION", "LOAD", LIBRARY % ("a", "f", 1))])
        last = [("SET", "key:1", "last"), ("XREADGROUP", "GROUP", "g", "c", "STREAMS", "s", ">"), ("FUNCTION", "DELETE", "a"),
                ("FUNCTION", "LOAD", LIBRARY % ("b", "f", 2))]
        self.finish(self.start("--fence", source=self.intercept(self.source, (FENCE_COMMAND, lambda: pipeline(self.source, last)))).following())

    def test_rule_9_a_write_during_the_last_pass(self):
        is_waiting = threading.Event()
        writes = []

        def write_once(data):
            if b"WITHCODE" in data and is_waiting.is_set() and not writes:
                writes.append(self.source.ask("SET", "key:1", "late"))
        copy = self.start(source=self.enterContext(load_balancer(itertools.repeat(self.source), write_once))).following()
        self.source.ask("SET", "key:1", "new")
        copy.cut_over().wait_for("Stop the writers")
        is_waiting.set()
        copy.finish()
        self.assertEqual(self.target.ask("GET", "key:1"), b"late")

    def test_rule_9_the_replicas_confirm(self):
        replica = self.enterContext(Server())
        follow(replica, self.target)
        self.addCleanup(replica.signal, signal.SIGCONT)
        copy = self.start("--fence", source=self.intercept(self.source, (FENCE_COMMAND, lambda: replica.signal(signal.SIGSTOP)))).following()
        copy.cut_over().wait_for("starts again.*the cutover waits, because a replica", 20)
        self.assertFalse(is_fenced(self.source))
        replica.signal(signal.SIGCONT)
        copy.finish()

    def test_rule_9_a_full_target(self):
        for policy, message in (("allkeys-random", "has evicted keys"), ("noeviction", "OOM")):
            self.source.ask("FLUSHALL")
            pipeline(self.target, [("FLUSHALL",), ("CONFIG", "SET", "maxmemory-policy", policy, "maxmemory", "12mb")])
            copy = self.start("--fence").following()  # The plan would refuse keys that do not fit.
            pipeline(self.source, (("SET", f"big:{i}", os.urandom(10_000), "EX", 9999) for i in range(2000)))
            self.assertRegex(copy.cut_over().finish(1), f"failed: .*{self.target.address}.*{message}")
            self.assertEqual(self.target.ask("EXISTS", MARKER), 1)

    def at_fence(self, action):
        """Starts a cutover, and runs `action` with the copy when the source is fenced."""
        source = self.intercept(self.source, (FENCE_COMMAND, lambda: None), (b"WITHCODE", lambda: action(copy)))
        copy = self.start("--fence", source=source).following()
        return copy.cut_over()

    def test_sigterm_lifts_the_fence(self):
        self.assertIn("SIGTERM", self.at_fence(lambda copy: copy.process.terminate()).finish(1))
        self.assertFalse(is_fenced(self.source))

    def test_a_rescan_lifts_the_fence(self):
        self.assertRegex(self.at_fence(lambda _: self.target.ask("CONFIG", "RESETSTAT")).finish(), "The fence is lifted\n(.|\n)*state=cutover")
        assert_equal_data([self.source], [self.target])

    def test_a_fence_that_could_not_be_lifted_is_lifted_later(self):
        def fail_the_cutover(_):
            # The worker holds up the next cutover.
            self.enterContext(self.source.connect()).ask("CLIENT", "SETNAME", "bull:worker")
            self.source.ask("ACL", "SETUSER", "default", "-config|set")
            self.target.ask("CONFIG", "RESETSTAT")
        copy = self.at_fence(fail_the_cutover)
        copy.wait_for("could not be lifted.*Stop the workers")
        self.assertTrue(is_fenced(self.source))
        self.source.ask("ACL", "SETUSER", "default", "+config|set")
        copy.wait_for("The fence is lifted", 15)
        self.assertFalse(is_fenced(self.source))

    def test_resume_after_a_kill_behind_the_fence(self):
        killed = self.at_fence(lambda copy: copy.process.kill())
        killed.wait()
        self.assertTrue(is_fenced(self.source))
        self.assertIn("CONFIG SET min-replicas-to-write 0", killed.output)
        output = run_copy(self.source, self.target, "--resume", "--fence")
        assert_equal_data([self.source], [self.target])
        self.assertTrue(is_fenced(self.source))
        lift_fence(output)
        self.assertFalse(is_fenced(self.source))

    def test_resume_leaves_the_fence_of_another_copy(self):
        self.start("--fence").following().kill()
        run_copy(self.source, self.enterContext(Server()), "--fence")
        self.assertIn("already fenced", self.start("--fence", "--resume").following().output)
        self.assertTrue(is_fenced(self.source))

    def test_a_failure_while_saving_keeps_the_fence(self):
        self.target.ask("CONFIG", "SET", "save", "3600 1", "rdb-key-save-delay", 1_000_000)
        copy = self.start("--fence", "--cutover")
        copy.wait_for("state=saving.*Waiting for")
        copy.process.terminate()
        self.assertRegex(copy.finish(1), "BGSAVE.*stays fenced")
        self.assertTrue(is_fenced(self.source))
        self.target.kill()


class Shapes(unittest.TestCase):
    def test_from_a_group_with_a_shared_fence_directive(self):
        with Group(cluster_secret="s" * 20, cluster_settings="yes") as group, Server(reference_binary()) as target:
            group.primary.ask("CLUSTER", "APPLY", "CONFIG", "SET", "min-replicas-to-write", 1)
            fill(group.primary)
            version = group.primary.ask("CLUSTER", "SETTINGS", "LIST")
            self.assertIn("Nothing was written", run_copy(group.primary, group.primary, "--fence", status=1))
            self.assertEqual(group.primary.ask("CLUSTER", "SETTINGS", "LIST"), version)
            with Copy(group.replicas[0], target, "--fence") as copy:
                copy.following()
                old = group.primary
                old.kill()
                wait_until(lambda: not is_fenced(group.wait_healthy()))
                fill(group.primary, value="new")
                output = copy.cut_over().finish()
            assert_equal_data([group.primary], [target])
            self.assertTrue(is_fenced(group.primary))
            lift_fence(output)
            self.assertEqual(group.replicas[0].ask("CONFIG", "GET", "min-replicas-to-write")[1][1], b"1")

    def test_rule_5_resharding_at_both_ends(self):
        with Cluster([reference_binary()] * 3) as source, Cluster(count=3) as target:
            for cluster in (source, target):
                cluster.create(replicas=0)
            with Copy(source.servers[0], target.servers[0], "--fence") as copy:
                copy.following()
                for cluster in (source, target):
                    first, second = (server.ask_text("CLUSTER", "MYID") for server in cluster.servers[:2])
                    cluster.cli("--cluster", "reshard", cluster.servers[0].address, "--cluster-from", first, "--cluster-to", second,
                                "--cluster-slots", 100, "--cluster-yes")
                    cluster.wait_agreed()
                    source.cli("-c", "-p", source.servers[0].port, given="".join(f"SET key:{i} {first} EX 9999\n" for i in range(1000)))
                copy.cut_over().finish()
            self.assertEqual(len(read_dataset(*target.servers)), 2000)
            assert_equal_data(source.servers, target.servers)


if __name__ == "__main__":
    unittest.main()
