#!/usr/bin/python3
"""The kernel's OOM killer prefers a child that saves to the server."""

import os
import pathlib
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server  # noqa: E402


def adjustment(pid):
    return int(pathlib.Path(f"/proc/{pid}/oom_score_adj").read_text())


class OomScore(unittest.TestCase):
    def test_only_the_score_of_the_child_is_raised_by_default(self):
        inherited = adjustment("self")
        for command, values, increase in (("BGSAVE", None, 800), ("BGREWRITEAOF", None, 800), ("BGSAVE", [0, 0, 0], 0)):
            with self.subTest(command), Server(rdb_key_save_delay=60_000_000, oom_score_adj_values=values) as server:
                server.ask("SET", "key", "value")
                server.ask(command)
                child, = pathlib.Path(f"/proc/{server.pid}/task/{server.pid}/children").read_text().split()
                self.assertEqual((inherited, min(inherited + increase, 1000)), (adjustment(server.pid), adjustment(child)))


if __name__ == "__main__":
    unittest.main()
