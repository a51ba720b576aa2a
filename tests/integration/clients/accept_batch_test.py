#!/usr/bin/python3
"""max-new-connections-per-cycle limits how many connections one event loop iteration accepts."""

import contextlib
import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, request_bytes  # noqa: E402
from testbed.sync import pause, request, resume  # noqa: E402

WAITING = 100  # This is below the smallest usual limit of a listen backlog, 128.


class AcceptBatches(unittest.TestCase):
    def cycles_to_accept(self, server, limit):
        """Returns the number of event loop iterations until the last of many waiting connections is served."""
        server.ask("CONFIG", "SET", "max-new-connections-per-cycle", limit)
        with contextlib.ExitStack() as stack:
            server.ask("CONFIG", "RESETSTAT")
            pause(server)
            clients = [stack.enter_context(server.connect()) for _ in range(WAITING)]
            clients[-1].send(request_bytes("INFO", "stats"))
            resume(server)
            cycles = int(clients[-1].read_reply().partition(b"\neventloop_cycles:")[2].split()[0])
            self.assertEqual({b"PONG"}, {client.ask("PING") for client in clients})
        return cycles

    def test_the_limit_can_be_changed_at_run_time(self):
        with Server(hz=1) as server:
            self.assertLess(self.cycles_to_accept(server, 1000), WAITING / 2)
            self.assertGreaterEqual(self.cycles_to_accept(server, 1), WAITING)
            self.assertRegex(request(server, "CONFIG", "SET", "max-new-connections-per-cycle", 0), b"^-ERR .*between 1 and")


if __name__ == "__main__":
    unittest.main()
