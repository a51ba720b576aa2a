#!/usr/bin/python3
"""Compares SCRIPT DEBUG sessions on Skein and redis-server, and tests how a session affects the server."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, redis_cli, reference_binary, request_bytes, wait_until  # noqa: E402

SCRIPT = """local n = 1
local t = {1, 'two', {x = 3.5}}
local function add(a)
  local sum = a + n
  return sum
end
redis.call('set', KEYS[1], add(2))
redis.debug(t, nil, true)
local long = redis.call('echo', string.rep('x', 300))
redis.pcall('incr', 'word')
redis.breakpoint()
return redis.call('mget', KEYS[1], 'none')
"""
SESSION = ["s", "n", "p", "p t", "p KEYS", "p nosuch", "l", "l 9 1", "w", "b", "b 5 99 x", "b", "c", "t", "p", "p n", "b -5", "b -5", "b 0",
           "e 1 + 1", "e return {a = 1}", "e error('x')", "e +", "r set word w", "r lrange none 0 -1", "what", "s", "s", "s", "s", "m", "m 10",
           "p long", "m 0", "c", "s"]


class Debugging(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server())

    def start_session(self, mode, script, server=None):
        client = self.enterContext((server or self.server).connect())
        client.ask("SCRIPT", "DEBUG", mode)
        self.first = client.request("EVAL", script, 1, "k", "a")
        return client

    def test_session_output_matches_redis(self):
        reference = self.enterContext(Server(reference_binary()))
        for mode in ("YES", "SYNC"):
            for script, requests in ((SCRIPT, SESSION), (SCRIPT, ["s", "abort"]), ("return +", []), ("error('x')", ["c"])):
                with self.subTest(mode=mode, requests=requests[:2]):
                    outputs = []
                    for server in (self.server, reference):
                        client = self.start_session(mode, script, server)
                        lines = [self.first, *(client.request(*words.split()) for words in requests), client.read_until_closed()]
                        outputs.append([line for line in b"".join(lines).split(b"\r\n") if b"aborted for user" not in line and line[:1] != b"*"])
                    self.assertEqual(outputs[1], outputs[0])

    def test_only_sync_mode_keeps_writes(self):
        for mode, kept in (("YES", None), ("SYNC", b"3")):
            client = self.start_session(mode, SCRIPT.replace("redis.breakpoint()", ""))
            client.ask("c")
            self.assertEqual(b"*2\r\n$1\r\n3\r\n$-1\r\n", client.read_until_closed())
            self.assertEqual(kept, self.server.ask("GET", "k"))

    def test_forked_session_does_not_block_clients_and_exits_on_disconnect(self):
        self.server.ask("SET", "kept", 1)
        client = self.start_session("YES", "redis.call('flushall')\nreturn string.find(('a'):rep(9999), ('.-'):rep(9) .. 'b')")
        client.send(request_bytes("c"))
        self.assertEqual(b"1", self.server.ask("GET", "kept"))
        children = f"/proc/{self.server.pid}/task/{self.server.pid}/children"

        def has_child():
            with open(children) as listed:
                return bool(listed.read())
        self.assertTrue(has_child())
        client.close()
        wait_until(lambda: not has_child())

    def test_at_most_four_forked_sessions_run(self):
        for _ in range(5):
            self.start_session("YES", "return 1")
        self.assertIn(b"4 scripts are being debugged already", self.first)

    def test_sync_session_can_be_killed_and_ends_on_disconnect(self):
        self.server.ask("CONFIG", "SET", "busy-reply-threshold", 50)
        client = self.start_session("SYNC", "while true do end")
        with self.server.connect() as other:
            self.assertTrue(other.request("PING").startswith(b"-BUSY"))
            client.send(request_bytes("e", "while true do end"))
            other.ask("SCRIPT", "KILL")
            self.assertIn(b"Script killed by user", client.read_until_closed())
            self.start_session("SYNC", "while true do end").close()
            wait_until(lambda: other.request("PING") == b"+PONG\r\n")

    def test_redis_cli_steps_through_a_file(self):
        path = self.server.folder / "script.lua"
        path.write_text("local a = ARGV[1]\nreturn a .. '!'\n")
        said = redis_cli("-p", self.server.port, "--ldb", "--eval", path, ",", "hello", given="s\np a\nc\n")
        for line in ("stop reason = step over", '<value> "hello"', "hello!", "dataset changes rolled back"):
            self.assertIn(line, said)


if __name__ == "__main__":
    unittest.main()
