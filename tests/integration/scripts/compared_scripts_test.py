#!/usr/bin/python3
"""Runs generated scripts on Skein and redis-server, and compares the replies, the data and the replication streams.

SKEIN_SCRIPTS sets the number of scripts (default 4000), and SKEIN_SEED sets the random seed.
"""

import itertools
import os
import random
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from diffing.effects import canonical, same_command  # noqa: E402
from diffing.scripts import Grammar  # noqa: E402
from testbed import Server, reference_binary  # noqa: E402
from testbed.psync import BareReplica  # noqa: E402
from testbed.replication import follow, wait_same_data  # noqa: E402

COUNT = int(os.environ.get("SKEIN_SCRIPTS", 4000))
SEED = int(os.environ.get("SKEIN_SEED", 1))
OPTIONS = {"enable_debug_command": "yes", "repl_diskless_sync_delay": 0, "repl_ping_replica_period": 3600}


def comparable(stream):
    """Removes the intended differences (docs/reference/differences.md) from a replication stream.

    These are consumer group deliveries, the MULTI/EXEC that redis-server wraps them in, the threshold of an approximate trim, and the -0
    suffix of an ID added with such a trim. every_write_test.py checks their effect on replicas.
    """
    kept = []
    for words in stream:
        if words == [b"EXEC"] and [b"MULTI"] in kept[-2:]:
            del kept[-1 if kept[-1] == [b"MULTI"] else -2]
        elif words[0].upper() in (b"XADD", b"XTRIM") and b"=" in words:
            at = words.index(b"=")
            kept.append(words[:at] + [word.removesuffix(b"-0") for word in words[at + 2:]])
        elif words[0].upper() == b"ZRANGESTORE" and words[-3].upper() == b"LIMIT" and words[-2].startswith(b"-"):
            kept.append([b"DEL", words[1]])  # A negative offset selects nothing, and Skein propagates that effect.
        elif words[0].upper() not in (b"XCLAIM", b"XGROUP"):
            kept.append(words)
    return canonical(kept)


class Compared(unittest.TestCase):
    def setUp(self):
        self.servers = [self.enterContext(Server(binary, **OPTIONS)) for binary in (None, reference_binary())]
        self.clients = {version: [self.enterContext(server.connect()) for server in self.servers] for version in (2, 3)}
        for client in self.clients[3]:
            client.ask("HELLO", 3)
        self.mismatches = []

    def compare_replies(self, *words, version=2):
        ours, theirs = (client.request(*words) for client in self.clients[version])
        if ours != theirs:
            self.mismatches.append(f"{str(words)[-700:]}\n   ours {ours[:400]}\n theirs {theirs[:400]}")

    def read_streams(self, replicas):
        """Returns the commands that each server has propagated since the previous call."""
        self.compare_replies("PUBLISH", "read", "so far")
        streams = [replica.read_until([b"PUBLISH", b"read", b"so far"]) for replica in replicas]
        for replica in replicas:
            replica.acknowledge()
        return streams

    def compare_streams(self, replicas):
        for ours, theirs in itertools.zip_longest(*map(comparable, self.read_streams(replicas)), fillvalue=(None, [])):
            if not same_command(ours, theirs):
                self.mismatches.append(f"in the stream\n   ours {ours!r:.400}\n theirs {theirs!r:.400}")
                return

    def assert_no_mismatches(self):
        self.assertFalse(self.mismatches, f"seed {SEED}, {len(self.mismatches)} in all:\n" + "\n".join(self.mismatches[:12]))

    def test_generated_scripts_and_functions(self):
        replica = self.enterContext(Server(reference_binary(), **OPTIONS))
        follow(replica, self.servers[0])
        streams = [self.enterContext(BareReplica(server)) for server in self.servers]
        print(f"seed {SEED}, {COUNT} scripts", flush=True)
        chance = random.Random(SEED)
        grammar = Grammar(chance)
        for number in range(1, COUNT + 1):
            body, version = grammar.compared(), chance.choice([2, 3])
            if chance.random() < 0.85 or "_G" in body:
                self.compare_replies("EVAL", chance.choice(["", "", "#!lua\n", "#!lua flags=no-writes\n"]) + body, 0, version=version)
            else:
                self.compare_replies("FUNCTION", "LOAD", "REPLACE", f"#!lua name=l\nredis.register_function('f', function() {body} end)")
                self.compare_replies("FCALL", "f", 0, version=version)
            if number % 100 == 0 or number == COUNT:
                self.compare_streams(streams)
        self.compare_replies("DEBUG", "DIGEST")
        self.assert_no_mismatches()
        wait_same_data(self.servers[0], replica)

    def test_script_effects_are_replicated_in_the_same_transactions(self):
        replicas = [self.enterContext(BareReplica(server)) for server in self.servers]
        for script in ("return redis.call('set', 'a', 1)", "return redis.call('get', 'a')",
                       "redis.call('incr', 'a') redis.call('select', 3) return redis.call('rpush', 'l', 1.5)",
                       "redis.call('incr', 'a') redis.call('incr', 'a') error('halfway')",
                       "redis.call('incrbyfloat', 'f', 0.25) redis.call('publish', 'news', 'x')",
                       "redis.call('sadd', 's', 'x') redis.call('spop', 's')",
                       "redis.set_repl(redis.REPL_NONE) redis.call('set', 'b', 1) redis.set_repl(redis.REPL_REPLICA) "
                       "redis.call('set', 'c', 1) redis.set_repl(redis.REPL_AOF) redis.call('set', 'd', 1)"):
            self.compare_replies("EVAL", script, 0)
        library = "#!lua name=l\nredis.register_function('f', function() return redis.call('incr', 'a') end)"
        for words in (("SCRIPT", "LOAD", "return 1"), ("SCRIPT", "FLUSH"), ("function", "load", library), ("MULTI",), ("SET", "x", 1),
                      ("FCALL", "f", 0), ("EXEC",), ("FUNCTION", "LOAD", library), ("FUNCTION", "DELETE", "l"),
                      ("FUNCTION", "FLUSH")):
            self.compare_replies(*words)
        self.assertEqual(*self.read_streams(replicas))
        self.assert_no_mismatches()

    def test_shebang_lines_of_scripts_and_libraries(self):
        for head in ("#!", "#!lua", "#!\n", "#!LUA\n", "#!lua 'x\n", "#!lua flags=\n", "#!lua flags=no-writes,\n", "#!lua flags=x\n",
                     "#!lua x=1\n", "#!lua name=\n", "#!lua name=a-b\n", "#!lua name=a NAME=b\n", "#!js name=a\n", "#!lua\n", "#!lua name=a\n",
                     "", "#!lua flags=no-cluster flags=allow-oom\n"):
            for command in ("EVAL", "EVAL_RO"):
                self.compare_replies(command, head + "return 1", 0)
            self.compare_replies("FUNCTION", "LOAD", head + "return 1")
        self.assert_no_mismatches()

    def test_register_function_arguments_and_load_errors(self):
        function = "function() return 1 end"
        for arguments in ("", "1", "'f'", "'f', 1", f"{{}}, {function}", f"'a b', {function}", f"7, {function}", f"'f', {function}, 3", "{}",
                          "{function_name = 'f'}", f"{{callback = {function}}}", "{function_name = {}}", "{callback = 1}", "{[true] = 1}",
                          "{description = {}}", "{flags = 1}", "{flags = {'x'}}", "{flags = {{}}}", "{other = 1}",
                          f"{{FUNCTION_NAME = 'f', callback = {function}, description = 5, flags = {{'NO-WRITES', 'allow-stale'}}}}"):
            self.compare_replies("FUNCTION", "LOAD", "REPLACE", f"#!lua name=l\nredis.register_function({arguments})")
            for version in (2, 3):
                self.compare_replies("FUNCTION", "LIST", "WITHCODE", version=version)
        for code in ("x = 1", "redis.call('ping')", "return string.rep", "redis.x = 1", "return +", "local t = nil t.x = 1", "error('x')"):
            self.compare_replies("FUNCTION", "LOAD", "REPLACE", f"#!lua name=l\n{code}")
        self.compare_replies("FUNCTION", "STATS", version=3)
        self.assert_no_mismatches()

    def test_each_server_restores_the_function_dump_of_the_other(self):
        for number, server in enumerate(self.servers):
            server.ask("FUNCTION", "LOAD", f"#!lua name=l{number}\n{' ' * 99}redis.register_function('f{number}', function() return {number} end)")
        payloads = [server.ask("FUNCTION", "DUMP") for server in self.servers]
        for policy in ((), ("APPEND",), ("REPLACE",), ("FLUSH",), ("OTHER",), ("FLUSH", "MORE")):
            for server, payload in zip(self.servers, reversed(payloads)):
                server.ask("FUNCTION", "RESTORE", payload, "REPLACE")
            self.compare_replies("FUNCTION", "RESTORE", payloads[0], *policy)
            self.compare_replies("FCALL", "F0", 0)
            self.compare_replies("FCALL", "f1", 0)
            for server, payload in zip(self.servers, payloads):
                server.ask("FUNCTION", "RESTORE", payload, "FLUSH")
        self.assert_no_mismatches()

    def test_commandstats_and_errorstats_match(self):
        for script in ("return redis.call('incr')", "return redis.pcall('nosuch')", "redis.call('set', 'k', 'v') return redis.call('incr', 'k')",
                       "return {err = 'MY own'}", "return {1, {err = 'INNER x'}}", "error('x')", "pcall(redis.call, 'lpop', 'k')", "return +"):
            self.compare_replies("EVAL", script, 0)

        def counts(server):
            return {name: value.split(",")[:1] + value.split(",")[3:] for name, value in server.info("commandstats", "errorstats").items()
                    if name not in ("cmdstat_ping", "cmdstat_info")}
        self.assertEqual(*map(counts, self.servers))

    def test_error_text_does_not_corrupt_info(self):
        for error in ("used:11, allowed:10", "#1 failed", "ann\r\nrole:slave\r\nx y", "oneword", "x" * 30 + " y", "z" * 31 + " y",
                      "ошибкаошибка! x", "-ERR\r\n-ERR FAKE"):
            for script in ("return redis.error_reply(ARGV[1])", "return {err = ARGV[1]}", "return {1, {err = ARGV[1]}}",
                           "error(redis.error_reply(ARGV[1]))"):
                self.compare_replies("CONFIG", "RESETSTAT")
                self.compare_replies("EVAL", script, 0, error)
                self.compare_replies("INFO", "errorstats")
        self.assert_no_mismatches()

    def test_a_value_cannot_add_a_line_to_info(self):
        path = self.servers[0].folder / "a\r\ninjected:1"
        path.touch()
        with Server(arguments=[str(path)]) as server:
            self.assertTrue(server.info("server")["config_file"].endswith("a__injected:1"))

    def test_long_keys_are_visited_in_the_same_order(self):
        for length in (31, 32, 72, 256):
            keys = [f"é{number}".encode().center(length, b"x") for number in range(50)]
            self.compare_replies("EVAL", "local t = {} for i, key in ipairs(ARGV) do t[key] = i end return cjson.encode(t)", 0, *keys)
        self.assert_no_mismatches()

    def test_opening_brackets_inside_long_strings_and_comments(self):
        chance = random.Random(SEED)
        pieces = ("[[", "[[", "[", "] ", "]=] ", "]=", "]==", "[=[", "--", "x", "\\'", '\\"', "\\\\")
        forms = ("[[%s]],", "[[\n%s\r\n]],", "[===[%s]]]===],", "--[[%s\n]]", "-- %s\n", "---%s\r", "'%s',", '"%s",')
        for _ in range(500):
            items = [chance.choice(forms) % "".join(chance.choices(pieces, k=chance.randrange(5))) for _ in range(5)]
            self.compare_replies("EVAL", "return {" + " ".join(items) + "}", 0)
        for script in ("return [[ [[", "--[[ [[\n]", "--[[ [[\n]]\nerror('line 3')", "--[[ [[ ]] ]]", "--[[ [[ ]] return '\\",
                       "return loadstring('return [[[[]]')()", "--[[ [[ ]]\n" * 2000 + "return 1"):
            self.compare_replies("EVAL", script, 0)
        self.compare_replies("FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function() return [[a[[b]] end)")
        self.compare_replies("FCALL", "f", 0)
        self.assert_no_mismatches()

    def test_a_monitor_sees_the_script_and_then_its_calls(self):
        monitors = [self.enterContext(server.connect()) for server in self.servers]
        for monitor in monitors:
            monitor.ask("MONITOR")
        self.compare_replies("EVAL", "redis.call('select', 2) return redis.call('get', KEYS[1])", 1, "k")
        ours, theirs = ([monitor.read_reply().split(b" ", 1)[1] for _ in range(3)] for monitor in monitors)
        self.assertIn(b'"EVAL"', ours[0])
        self.assertEqual(theirs[1:], ours[1:])


if __name__ == "__main__":
    unittest.main()
