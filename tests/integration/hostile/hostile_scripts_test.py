#!/usr/bin/python3
"""Scripts from a grammar that means harm: each is answered, or can be killed, and the next finds everything as it was.

SKEIN_HOSTILE_SCRIPTS says how many (3000), SKEIN_SEED which.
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
CENSUS = """local names = {}
for name, value in pairs(_G) do
  names[#names + 1] = name .. ':' .. type(value)
  if type(value) == 'table' and value ~= _G then for field in pairs(value) do names[#names + 1] = name .. '.' .. field end end
end
table.sort(names)
return table.concat(names, ' ') .. ('x'):upper()"""


class HostileScripts(unittest.TestCase):
    def test_the_node_goes_on_serving(self):
        server = self.enterContext(Server(lua_memory_limit="32mb", lua_enable_deprecated_api="yes", loglevel="warning"))
        client, killer = (self.enterContext(server.connect(timeout=60)) for _ in range(2))
        census = client.ask("EVAL", CENSUS, 0)
        grammar = Grammar(random.Random(SEED))
        for number in range(COUNT):
            script = grammar.hostile()
            try:
                # The mark behind it spares reading a reply that is nested thousands of times.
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
        self.assertEqual(census, client.ask("EVAL", CENSUS + " ", 0))


if __name__ == "__main__":
    unittest.main()
