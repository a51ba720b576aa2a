#!/usr/bin/python3
"""Runs generated malicious scripts. Each must return or be killable, and must leave the Lua globals unchanged.

SKEIN_HOSTILE_SCRIPTS sets the number of scripts (default 3000), and SKEIN_SEED sets the random seed.
"""

import os
import random
import select
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from diffing.scripts import Grammar  # noqa: E402
from testbed import Server, request_bytes  # noqa: E402

COUNT = int(os.environ.get("SKEIN_HOSTILE_SCRIPTS", 3000))
SEED = int(os.environ.get("SKEIN_SEED", 1))
LIST_GLOBALS = """local names = {}
for name, value in pairs(_G) do
  names[#names + 1] = name .. ':' .. type(value)
  if type(value) == 'table' and value ~= _G then for field in pairs(value) do names[#names + 1] = name .. '.' .. field end end
end
table.sort(names)
return table.concat(names, ' ') .. ('x'):upper()"""


class HostileScripts(unittest.TestCase):
    def test_server_keeps_serving_and_globals_are_unchanged(self):
        server = self.enterContext(Server(lua_memory_limit="32mb", lua_enable_deprecated_api="yes", loglevel="warning"))
        client, killer = (self.enterContext(server.connect(timeout=60)) for _ in range(2))
        initial_globals = client.ask("EVAL", LIST_GLOBALS, 0)
        grammar = Grammar(random.Random(SEED))
        for number in range(COUNT):
            script = grammar.hostile()
            try:
                # The ECHO marks the end of the reply, which avoids parsing thousands of nesting levels.
                client.send(request_bytes("EVAL_RO", script, 0) + request_bytes("ECHO", f"mark {number}"))
                tail = b""
                while not tail.endswith(b"mark %d\r\n" % number):
                    if not select.select([client.socket], [], [], 0.05)[0]:
                        killer.request("SCRIPT", "KILL")
                        continue
                    more = client.socket.recv(1 << 20)
                    self.assertTrue(more)
                    tail = tail[-32:] + more
            except Exception as error:
                raise AssertionError(f"seed {SEED}, script {number}: {script}\n{server.log()[-3000:]}") from error
        self.assertEqual(initial_globals, client.ask("EVAL", LIST_GLOBALS + " ", 0))


if __name__ == "__main__":
    unittest.main()
