#!/usr/bin/python3
"""Checks which replies a primary holds until its in-sync set has acknowledged, and the limits on held replies."""

import contextlib
import os
import sys
import threading
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import parse_reply, request_bytes, wait_until  # noqa: E402
from testbed.slots import slot_of  # noqa: E402
from testbed.sync import (OK, SyncTest, configure, has_input, pause, request, resume, wait_finding, wait_info,  # noqa: E402
                          wait_log, wait_reply)

LIBRARY = """#!lua name=lib
redis.register_function('increment', function(keys) return redis.call('INCR', keys[1]) end)
redis.register_function{function_name='seven', callback=function() return 7 end, flags={'no-writes'}}"""
# This Lua code runs for 50 ms, so the script yields to the event loop.
SPIN = """local function now() local time = redis.call('TIME') return time[1] * 1e6 + time[2] end
local start = now() while now() - start < 50000 do end """
LARGE = b"x" * (1 << 20)
ONE = b":1\r\n"
ZERO = b":0\r\n"
NIL = b"$-1\r\n"


def bulk(value):
    return b"$%d\r\n%s\r\n" % (len(value), value)


class Holds(SyncTest):
    """The other primaries stay stopped, so the replica cannot be removed, and only its acknowledgement ends a hold."""

    options = {}

    @classmethod
    def setUpClass(cls):
        shared = SyncTest()
        cls.addClassCleanup(shared.doCleanups)
        shared.start(voters=2, busy_reply_threshold=0, repl_timeout=7200, enable_debug_command="yes", **cls.options)
        cls.primary, cls.replica, cls.voters = shared.primary, shared.replica, shared.voters
        wait_reply(cls.primary, "SET key 0", OK)
        pause(*cls.voters)

    def setUp(self):
        self.addCleanup(self.replica.ask, "CLIENT", "UNPAUSE")
        self.run_all("FUNCTION FLUSH", "FLUSHALL")
        wait_info(self.primary, blocked_clients=0)
        self.held = {}

    def run_all(self, *commands):
        for command in commands:
            self.primary.ask(*command.split())

    def set_for_test(self, name, value):
        self.addCleanup(self.primary.ask, "CONFIG", "SET", name, self.primary.ask("CONFIG", "GET", name)[1][1])
        self.primary.ask("CONFIG", "SET", name, value)

    @contextlib.contextmanager
    def replica_stopped(self):
        """Stops replication during the block. Afterwards, each client in self.held must get its replies."""
        self.replica.ask("CLIENT", "PAUSE", 600_000, "WRITE")  # The replica still grants the read lease.
        yield
        self.assert_held(*self.held)
        self.replica.ask("CLIENT", "UNPAUSE")
        for client, expected in self.held.items():
            self.assertEqual(expected, client.read_exactly(len(expected)))
        self.held.clear()

    def hold(self, *commands, gets):
        """Checks that the replies to a pipeline are held. After the commit, they must start with `gets`."""
        client = self.send(*commands)
        self.held[client] = gets
        self.assert_held(*self.held)
        return client

    @contextlib.contextmanager
    def script_running(self):
        """Makes commands wait behind a read-only script. Yields a function that sends such a command."""
        def send_in_order(command):
            client = self.send("UNWATCH", command)  # UNWATCH is answered even while a script runs.
            self.assertEqual(OK, client.read_reply())
            return client

        runner = self.send()
        runner_id = runner.ask("CLIENT", "ID")
        runner.send(request_bytes("EVAL", "redis.log(redis.LOG_WARNING, ARGV[1]) while true do end", 0, self.id()))
        try:
            wait_log(self.primary, self.id())
            yield send_in_order
        finally:
            self.primary.ask("SCRIPT", "KILL")
            # If a waiting write runs before the script's error reply is sent, that reply is held too.
            self.primary.ask("CLIENT", "KILL", "ID", runner_id)

    def add_pending_entry(self):
        self.run_all("XADD stream 1-1 f v", "XGROUP CREATE stream group 0", "XREADGROUP GROUP group me STREAMS stream >")

    def test_pipelines_and_transactions(self):
        with self.replica_stopped():
            self.hold("PING", "SET a 1", "GET other", "INCR a", gets=b"+PONG\r\n" + OK + NIL + b":2\r\n")
            self.hold(*["INCR b"] * 3000, gets=b"".join(b":%d\r\n" % n for n in range(1, 3001)))
            self.hold("MULTI", "INCR c", "EXEC", gets=OK + b"+QUEUED\r\n*1\r\n" + ONE)

    def test_a_connection_executes_while_its_replies_are_held(self):
        with self.replica_stopped():
            client = self.hold("INCR key", gets=b"")
            for number in range(2, 6):
                client.send(request_bytes("EXISTS", "key"))
                wait_info(self.primary, sync_held_bytes=4 * number)
            self.held[client] = ONE * 5

    def test_only_the_committed_replies_of_a_connection_are_sent(self):
        # With I/O threads, the acknowledgement can come first. The second write then holds all that is still unsent,
        # so the reply must fit into what such a thread takes at once.
        value = LARGE[:128 * 1024] if "SKEIN_TEST_IO_THREADS" in os.environ else LARGE
        self.primary.ask("SET", "other", value)
        self.replica.ask("CLIENT", "PAUSE", 600_000, "WRITE")
        client = self.hold("INCR key", "GET other", gets=b"")
        written = self.primary.info()["master_repl_offset"]
        # The primary gets the acknowledgement of the first write together with the second write.
        pause(self.primary)
        self.replica.ask("CLIENT", "UNPAUSE")
        wait_until(lambda: int(self.replica.info()["slave_repl_offset"]) >= int(written), 15, "the first write")
        with self.replica_stopped():
            client.send(request_bytes("INCR", "key"))
            resume(self.primary)
            self.assertTrue(ONE + bulk(value) == client.read_exactly(len(ONE + bulk(value))))
            self.held[client] = b":2\r\n"

    def send_until_throttled(self, data, then=lambda client: None):
        """Sends a pipeline from a thread, and returns its client once the write window has stopped it."""
        client = self.send()
        sender = threading.Thread(target=lambda: (client.send(data), then(client)), daemon=True)
        sender.start()
        self.addCleanup(sender.join)
        wait_info(self.primary, sync_throttled_clients=1)
        return client

    def test_a_pipeline_stops_at_the_write_window(self):
        with self.replica_stopped():
            self.held[self.send_until_throttled(request_bytes("SET", "key", LARGE) * 40)] = OK * 40
            for _ in range(200):
                self.assertLess(int(self.primary.info()["sync_commit_lag_bytes"]), 11 * len(LARGE))
            wait_log(self.primary, "clients that pipeline writes")
        wait_info(self.primary, sync_throttled_clients=0)

    def test_a_pipeline_does_not_block_reads_of_other_keys(self):
        others = [f"{{key}}other{number}" for number in range(200)]
        self.primary.ask("MSET", *(word for key in others for word in (key, 1)))
        with self.replica_stopped():
            writes = b"".join(request_bytes("SET", f"{{key}}{number}", 1) for number in range(100_000))
            self.held[self.send_until_throttled(writes)] = OK * 100_000
            readers = [self.send(("EXISTS", key)) for key in others]
            wait_until(lambda: sum(map(has_input, readers)) >= 180, 15, "nearly all reads")
            # Any other key could share a hash bucket with an uncommitted one. When this read returns, the earlier ones have run.
            self.primary.ask("EXISTS", next(key for key, reader in zip(others, readers) if has_input(reader)))
            self.held |= {reader: ONE for reader in readers if not has_input(reader)}

    def test_a_throttled_client_that_has_closed_its_side_is_served_to_the_end(self):
        with self.replica_stopped():
            writes = request_bytes("SETRANGE", "key", 0, "x" * 1000) * 2000
            self.held[self.send_until_throttled(writes, lambda client: client.half_close())] = b":1000\r\n" * 2000

    def test_uncommitted_writes_do_not_count_for_the_replica_s_output_limit(self):
        self.set_for_test("client-output-buffer-limit", "replica 2mb 0 0")
        before = self.primary.info()["client_output_buffer_limit_disconnections"]
        with self.replica_stopped():
            for _ in range(30):
                self.hold(("SET", "key", LARGE), gets=OK)
        self.assertEqual(before, self.primary.info()["client_output_buffer_limit_disconnections"])

    def test_publish_does_not_wait_for_the_writes_of_others(self):
        with self.replica_stopped():
            self.hold("SET key 1", gets=OK)
            publisher = self.send("PUBLISH news 1", "PUBLISH news 2", "MULTI", "PUBLISH news 3", "EXEC")
            expected = ZERO * 2 + OK + b"+QUEUED\r\n*1\r\n" + ZERO
            self.assertEqual(expected, publisher.read_exactly(len(expected)))

    def test_clients_that_are_closing(self):
        with self.replica_stopped():
            quitting = self.hold("INCR a", "QUIT", gets=ONE + OK)
            half_closed = self.hold("INCR b", gets=ONE)
            half_closed.half_close()
            malformed = self.send()
            malformed.send(request_bytes("INCR", "c") + b"*x\r\n")
            self.held[malformed] = ONE + b"-ERR Protocol error: invalid multibulk length\r\n"
        self.assertEqual([b""] * 3, [client.read_until_closed() for client in (quitting, half_closed, malformed)])

    def test_scripts_and_functions(self):
        self.primary.ask("FUNCTION", "LOAD", LIBRARY)
        for command, reply in ((("EVAL", "return redis.call('INCR', KEYS[1])", 1, "a"), ONE),
                               (("EVAL", "redis.call('INCR', KEYS[1]) return {err='ERR late'}", 1, "b"), b"-ERR late\r\n"),
                               ("FCALL increment 1 c", ONE)):
            with self.replica_stopped():
                self.hold(command, gets=reply)

    def test_long_scripts(self):
        for key, script in (("early", "redis.call('INCR', KEYS[1]) " + SPIN + "return 1"),
                            ("late", SPIN + "return redis.call('INCR', KEYS[1])")):
            with self.replica_stopped():
                self.hold(("EVAL", script, 1, key), gets=ONE)
                self.hold(("GET", key), gets=bulk(b"1"))

    def test_function_libraries(self):
        with self.replica_stopped():
            self.hold(("FUNCTION", "LOAD", LIBRARY), gets=bulk(b"lib"))
            self.hold("FUNCTION LIST", gets=b"*1\r\n")
            self.hold("FCALL_RO seven 0", gets=b":7\r\n")

    def test_blocking_commands(self):
        self.run_all("XGROUP CREATE jobs group $ MKSTREAM")
        for blocking, reply, write, result in (
                ("BLPOP list 0", request_bytes("list", "v"), "RPUSH list v", ONE),
                ("BLMOVE {l}a {l}b LEFT LEFT 0", bulk(b"v"), "RPUSH {l}a v", ONE),
                ("BZPOPMIN zset 0", request_bytes("zset", "v", 1), "ZADD zset 1 v", ONE),
                ("XREAD BLOCK 0 STREAMS stream $", b"*1\r\n*2\r\n" + bulk(b"stream"), "XADD stream 1-1 f v", bulk(b"1-1")),
                ("XREADGROUP GROUP group me BLOCK 0 STREAMS jobs >", b"*1\r\n*2\r\n" + bulk(b"jobs"), "XADD jobs 1-1 f v", bulk(b"1-1"))):
            self.held[self.send(blocking)] = reply
            wait_info(self.primary, blocked_clients=1, sync_read_lease_waiting_clients=0)
            with self.replica_stopped():
                self.hold(write, gets=result)

    def test_a_write_is_acknowledged_while_the_next_command_blocks(self):
        with self.replica_stopped():
            client = self.hold("SET key 1", "XREAD BLOCK 0 STREAMS stream $", gets=OK)
        with self.replica_stopped():
            self.held[client] = b"*1\r\n*2\r\n" + bulk(b"stream")
            self.hold("XADD stream 1-1 f v", gets=bulk(b"1-1"))

    def test_consumer_groups(self):
        self.run_all("XADD stream 1-1 f v", "XGROUP CREATE stream group 0")
        for write, reply, pending in (("XREADGROUP GROUP group me STREAMS stream >", b"*1\r\n", ONE),
                                      ("XCLAIM stream group you 0 1-1 JUSTID", request_bytes("1-1"), ONE),
                                      ("XACK stream group 1-1", ONE, ZERO)):
            with self.replica_stopped():
                self.hold(write, gets=reply)
                self.hold("XPENDING stream group", gets=b"*4\r\n" + pending)
                self.hold("XINFO GROUPS stream", gets=b"*1\r\n")

    def test_dump_shows_consumer_groups(self):
        self.add_pending_entry()
        with self.replica_stopped():
            self.hold("XACK stream group 1-1", gets=ONE)
            self.hold("DUMP stream", gets=b"$")

    def test_consumer_group_commands_that_waited_for_a_script(self):
        self.add_pending_entry()
        with self.replica_stopped(), self.script_running() as send:
            self.held[send("XACK stream group 1-1")] = ONE
            self.held[send("XPENDING stream group")] = b"*4\r\n" + ZERO

    def test_writes_that_waited_for_a_client_pause(self):
        with self.replica_stopped():
            self.run_all("CLIENT PAUSE 600000 WRITE")
            self.held[self.send("INCR key")] = ONE
            wait_info(self.primary, blocked_clients=1, sync_read_lease_waiting_clients=0)
            self.run_all("CLIENT UNPAUSE")

    def test_flushes(self):
        for flush in ("FLUSHALL", "FLUSHDB ASYNC"):
            self.run_all("SET key 1")
            with self.replica_stopped():
                self.hold(flush, gets=OK)
                self.hold("GET key", gets=NIL)
                self.hold("DBSIZE", gets=ZERO)

    def test_expiry(self):
        self.addCleanup(self.run_all, "DEBUG SET-ACTIVE-EXPIRE 1")
        self.run_all("DEBUG SET-ACTIVE-EXPIRE 0", "CONFIG RESETSTAT", "SET lazy 1 PX 1", "SET active 1 PX 1", "SET clock 1 PX 1")
        wait_reply(self.primary, "GET clock", NIL)
        with self.replica_stopped():
            self.hold("GET lazy", gets=NIL)
        with self.replica_stopped():
            self.run_all("DEBUG SET-ACTIVE-EXPIRE 1")
            wait_info(self.primary, expired_keys=3)
            self.hold("EXISTS active", gets=ZERO)

    def test_eviction(self):
        self.run_all("SET key 1", "CONFIG RESETSTAT")
        self.set_for_test("maxmemory-policy", "allkeys-random")
        with self.replica_stopped():
            self.set_for_test("maxmemory", 1)
            wait_info(self.primary, evicted_keys=1)
            self.hold("GET key", gets=NIL)

    def test_reads_of_an_uncommitted_key(self):
        watcher = self.send()
        watcher.ask("WATCH", "key")
        watcher.ask("MULTI")
        with self.replica_stopped():
            self.hold("SET key 1", gets=OK)
            self.hold("GET key", gets=bulk(b"1"))
            self.hold("MGET {key}other key", gets=b"*2\r\n" + NIL + bulk(b"1"))
            self.hold("SETNX key 2", gets=ZERO)
            self.hold("LLEN key", gets=b"-WRONGTYPE")
            self.hold("OBJECT ENCODING key", gets=bulk(b"int"))
            self.hold("MULTI", "EXISTS key", "EXEC", gets=OK + b"+QUEUED\r\n*1\r\n" + ONE)
            self.hold(("EVAL_RO", "return redis.call('EXISTS', 'key')", 0), gets=ONE)
            watcher.send(request_bytes("EXEC"))
            self.held[watcher] = b"*-1\r\n"

    def test_keyless_reads(self):
        with self.replica_stopped():
            self.hold("SET key 1", gets=OK)
            self.hold("DBSIZE", gets=ONE)
            self.hold("KEYS *", gets=request_bytes("key"))
            self.hold("SCAN 0 COUNT 100000", gets=b"*2\r\n" + bulk(b"0") + request_bytes("key"))
            self.hold("RANDOMKEY", gets=bulk(b"key"))

    def test_reads_of_a_slot(self):
        with self.replica_stopped():
            self.hold("SET key 1", gets=OK)
            self.hold(("CLUSTER", "GETKEYSINSLOT", slot_of("key"), 10), gets=request_bytes("key"))
            self.hold(("CLUSTER", "COUNTKEYSINSLOT", slot_of("key")), gets=ONE)

    def test_large_values_that_change_while_the_reply_is_held(self):
        self.primary.ask("SET", "committed", LARGE)
        with self.replica_stopped():
            self.hold(("SET", "key", LARGE), gets=OK)
            self.hold("GET key", "GET committed", "GET key", gets=bulk(LARGE) * 3)
            self.hold("SETRANGE key 0 changed", "DEL committed", gets=b":%d\r\n" % len(LARGE) + ONE)

    def test_reads_of_other_keys_are_answered(self):
        self.primary.ask("SET", "other", LARGE)
        with self.replica_stopped():
            self.hold("SET key 1", gets=OK)
            self.assertEqual(LARGE, self.primary.ask("GET", "other"))

    def test_scripts_wait_only_for_what_they_have_seen(self):
        self.run_all("SET {key}other 7")
        with self.replica_stopped():
            self.hold("SET key 1", gets=OK)
            read = "return redis.call('GET', ARGV[1])"
            self.assertEqual(b"7", self.primary.ask("EVAL", read, 0, "{key}other"))
            self.assertEqual(b"7", self.primary.ask("EVAL_RO", "return redis.call('GET', KEYS[1])", 1, "{key}other"))
            self.hold(("EVAL", read, 0, "key"), gets=bulk(b"1"))
            self.hold(("EVAL", "return redis.call('DBSIZE')", 0), gets=b":2\r\n")
            self.hold(("EVAL", "return redis.call('SETNX', 'key', 2)", 0), gets=ZERO)
            self.hold(("EVAL", "return redis.call('LLEN', 'key')", 0), gets=b"-WRONGTYPE")
            self.hold(("EVAL", "return redis.pcall('LLEN', 'key').err and 1", 0), gets=ONE)
            self.hold(("EVAL", "error(redis.call('GET', 'key'))", 0), gets=b"-ERR")
            self.hold("MULTI", ("EVAL", read, 0, "key"), "EXEC", gets=OK + b"+QUEUED\r\n*1\r\n" + bulk(b"1"))
            self.assertEqual(b"7", self.primary.ask("EVAL", read, 0, "{key}other"))

    def test_a_script_that_has_yielded_waits_only_for_what_it_has_seen(self):
        self.run_all("SET {key}other 7")
        slow_read = "for i = 1, 8000000 do end return redis.call('GET', ARGV[1])"
        with self.replica_stopped():
            self.hold("SET key 1", gets=OK)
            self.assertEqual(b"7", self.primary.ask("EVAL", slow_read, 0, "{key}other"))
            self.hold(("EVAL", slow_read, 0, "key"), gets=bulk(b"1"))
            client = self.send("MULTI", ("EVAL", slow_read, 0, "key"), ("EVAL", slow_read, 0, "{key}other"), "EXEC")
            sent_before_the_read = OK + b"+QUEUED\r\n" * 2 + b"*2\r\n"
            self.assertEqual(sent_before_the_read, client.read_exactly(len(sent_before_the_read)))
            self.held[client] = bulk(b"1") + bulk(b"7")

    def test_reads_of_other_streams_are_answered(self):
        self.run_all("XADD other 1-1 f v")
        with self.replica_stopped():
            self.hold("SET key 1", gets=OK)
            self.assertEqual(1, self.primary.ask("XLEN", "other"))

    def test_ping_is_answered_after_it_waited_for_a_script(self):
        self.replica.ask("CLIENT", "PAUSE", 600_000, "WRITE")
        self.hold("SET key 1", gets=OK)
        self.assertEqual(b"PONG", self.primary.ask("PING"))
        with self.script_running() as send:
            client = send("PING")
        self.assertEqual(b"+PONG\r\n", client.read_reply())

    def test_a_replica_that_reconnects_during_a_script_commits(self):
        self.addCleanup(self.run_all, "CLIENT KILL TYPE normal")  # This ends a handshake that is stuck.
        self.replica.ask("CLIENT", "PAUSE", 600_000, "WRITE")
        # The replica cannot reconnect until it has the right credentials again.
        self.replica.ask("CONFIG", "SET", "masteruser", "unknown", "masterauth", "wrong")
        self.run_all("CLIENT KILL TYPE replica")
        writer = self.hold("SET key 1", gets=OK)
        with self.script_running():
            self.replica.ask("CONFIG", "SET", "masteruser", "", "masterauth", "")
            self.replica.ask("CLIENT", "UNPAUSE")
            wait_until(lambda: b"handshake" in request(self.replica, "ROLE"), 15, "the replica to reconnect")
        self.assertEqual(OK, writer.read_reply())

    def test_a_held_client_is_not_idle(self):
        with self.replica_stopped():
            self.hold("SET key 1", gets=OK)
            self.set_for_test("timeout", 1)
            self.assertEqual(b"", self.send().read_until_closed())
            self.run_all("CONFIG SET timeout 0")

    def test_a_held_pipeline_stops_executing_at_the_memory_limit(self):
        self.primary.ask("SET", "large", LARGE)
        with self.replica_stopped():
            client = self.hold("SET key 1", *["GET large"] * 150, gets=OK)
            self.assertLess(int(self.primary.info()["sync_held_bytes"]), 100 * len(LARGE))
        self.assertTrue(all(parse_reply(client.read_reply())[1] == LARGE for _ in range(150)))

    def test_the_output_buffer_limit_disconnects_without_a_reply(self):
        self.primary.ask("SET", "large", LARGE)
        self.set_for_test("client-output-buffer-limit", "normal 512kb 0 0")
        with self.replica_stopped():
            self.hold("SET key 1", gets=OK)  # A reply below the limit is only held.
            self.assertEqual(b"", self.send("GETSET large 2").read_until_closed())
            wait_log(self.primary, "overcoming of output buffer limits")

    def test_info_log_and_doctor_explain_the_wait(self):
        with self.replica_stopped():
            self.hold("SET key 1", gets=OK)
            self.assertIn(self.voters[0].address, wait_finding(self.primary, "kSyncNoQuorum")["text"])
            wait_log(self.primary, "cannot change its primary or in-sync set")
            wait_until(lambda: int(self.primary.info()["sync_commit_lag_ms"]) > 0, 15, "the commit lag")
            held = self.primary.info()
            self.assertEqual(len(OK), int(held["sync_held_bytes"]))
            self.assertGreaterEqual(int(held["sync_commit_lag_bytes"]), len(request_bytes("SET", "key", 1)))
        wait_info(self.primary, sync_held_clients=0, sync_held_bytes=0, sync_commit_lag_bytes=0, sync_commit_lag_ms=0)
        self.assertGreater(int(self.primary.info()["sync_commit_offset"]), int(held["sync_commit_offset"]))


class HoldsWithAof(Holds):
    """Replies also wait for an fsync here, which must not end their wait for the replica."""

    options = {"appendonly": "yes", "appendfsync": "always"}


class TooFewReplicas(SyncTest):
    def start_with_held(self, command):
        """Returns a client whose write cannot commit, once the primary refuses further writes."""
        # An unacknowledged replication ping would make the primary refuse the write before it is held.
        self.start(min_sync_replicas=1, repl_ping_replica_period=3600, repl_timeout=7200)
        self.primary.ask("SET", "committed", 1)
        pause(self.replica)
        client = self.send(command)
        self.assert_held(client)
        wait_info(self.primary, sync_replicas_in_sync=0)
        return client

    def test_refusals_and_resuming(self):
        client = self.start_with_held("SET key 1")
        for command in (("SET", "other", 1), ("GET", "key"), ("DBSIZE",), ("CLUSTER", "COUNTKEYSINSLOT", slot_of("key")),
                        ("EVAL", "return redis.call('GET', 'key')", 0),
                        ("EVAL", "return redis.call('INCR', 'other')", 0)):
            self.assertRegex(request(self.primary, *command), b"^-NOREPLICAS", command)
        self.assertEqual(b"1", self.primary.ask("GET", "committed"))
        self.assertIn("CONFIG SET min-sync-replicas 0", wait_finding(self.primary, "kSyncTooFewReplicas")["cure"])
        wait_log(self.primary, "Writes are refused with NOREPLICAS")
        self.assert_held(client)
        resume(self.replica)
        self.assertEqual(OK, client.read_reply())
        wait_reply(self.primary, "INCR key", b":2\r\n")

    def test_exec_does_not_abort_for_an_uncommitted_write(self):
        self.start(min_sync_replicas=1, repl_ping_replica_period=3600, repl_timeout=7200)
        watchers = {key: self.send() for key in ("committed", "key")}
        for key, watcher in watchers.items():
            watcher.ask("WATCH", key)
            watcher.ask("MULTI")
        self.primary.ask("SET", "committed", 1)
        pause(self.replica)
        self.assert_held(self.send("SET key 1"))
        wait_info(self.primary, sync_replicas_in_sync=0)
        self.assertRegex(watchers["key"].request("EXEC"), b"^-EXECABORT .*NOREPLICAS")
        self.assertEqual(b"*-1\r\n", watchers["committed"].request("EXEC"))

    def test_an_uncommitted_library_is_not_shown(self):
        self.start_with_held(("FUNCTION", "LOAD", LIBRARY))
        for command in ("FUNCTION LIST", "FUNCTION DUMP", "FCALL_RO seven 0"):
            self.assertRegex(request(self.primary, *command.split()), b"^-NOREPLICAS", command)

    def test_lowering_the_minimum_releases_replies(self):
        client = self.start_with_held("SET key 1")
        configure([self.primary], "min-sync-replicas", 0)
        self.assertEqual(OK, client.read_reply())
        self.assertEqual(2, client.ask("INCR", "key"))

    def test_turning_the_setting_off_releases_replies(self):
        client = self.start_with_held("SET key 1")
        configure([self.primary], "sync-replication", "no")
        self.assertEqual(OK, client.read_reply())
        self.assertEqual(2, client.ask("INCR", "key"))

    def test_the_time_limit_disconnects_without_a_reply(self):
        client = self.start_with_held("SET key 1")
        configure([self.primary], "cluster-node-timeout", 1500)
        self.assertEqual(b"", client.read_until_closed())
        wait_info(self.primary, sync_dropped_clients=1, sync_held_clients=0)
        wait_log(self.primary, "not acknowledged within twice the node timeout")
        configure([self.primary], "cluster-node-timeout", 60_000)
        resume(self.replica)
        wait_reply(self.primary, "INCR key", b":2\r\n")

    def test_a_shutdown_acknowledges_nothing(self):
        self.start(min_sync_replicas=1)
        pause(self.replica)
        earlier = self.send("SET a 1")
        wait_until(lambda: has_input(earlier) or self.primary.info().get("sync_held_clients") == "1", 15, "a hold or a refusal")
        for client in (self.send("SET b 1", "SHUTDOWN NOSAVE NOW"), earlier):
            self.assertNotIn(OK, client.read_until_closed())
        self.assertEqual(0, self.primary.wait())


if __name__ == "__main__":
    unittest.main()
