#!/usr/bin/python3
"""The server's score for the kernel's OOM killer."""

import os
import pathlib
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server  # noqa: E402


def adjustment(pid):
    return int(pathlib.Path(f"/proc/{pid}/oom_score_adj").read_text())


class OomScore(unittest.TestCase):
    def test_a_snapshot_leaves_the_inherited_score_unchanged(self):
        with Server(rdb_key_save_delay=60_000_000) as server:
            server.ask("SET", "key", "value")
            server.ask("BGSAVE")
            self.assertEqual(adjustment("self"), adjustment(server.pid))

    def test_the_score_follows_the_settings_and_the_role(self):
        with Server(oom_score_adj_values=[10, 20, 30]) as server, Server() as primary:
            for command, increase in ((["CONFIG", "SET", "oom-score-adj", "yes"], 10),
                                      (["CONFIG", "SET", "oom-score-adj-values", "15 20 30"], 15),
                                      (["REPLICAOF", primary.host, primary.port], 20), (["REPLICAOF", "NO", "ONE"], 15)):
                server.ask(*command)
                self.assertEqual(min(adjustment("self") + increase, 1000), adjustment(server.pid), command)


if __name__ == "__main__":
    unittest.main()
