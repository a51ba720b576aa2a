#!/usr/bin/python3
"""The soak's data check must notice each kind of damage. It needs a server, so the deep part `soak` runs it."""

import pathlib
import sys
import unittest

sys.path[0] = str(pathlib.Path(__file__).resolve().parents[1])

from fault_runner.bulk import KINDS, BulkData  # noqa: E402
from testbed import Server  # noqa: E402

SLOTS = [0, 1023]  # The second has large collections.
# "#" stands for the prefix of the keys.
DAMAGE = [*(f"DEL #{number + 1}" for number in range(KINDS)),
          "LSET #16 0 x", "SADD #1 x", "SREM #2 2", "ZINCRBY #3 1 x", "GEOADD #4 1 1 x", "HSET #5 1 x", "HSET #5 x x", "HPERSIST #6 FIELDS 1 1",
          "HPEXPIREAT #6 4102444800002 FIELDS 1 1", "XDEL #7 3-1", "XACK #7 group 2-1", "XGROUP DESTROY #7 group", "XGROUP SETID #7 group 0",
          "XCLAIM #7 group other 0 2-1", "JSON.SET #8 $.items[0].n 0", "BF.ADD #9 another", "PFADD #10 x", "INCR #11", "SETBIT #12 0 1",
          "APPEND #13 x", "PERSIST #15", "PEXPIREAT #15 4102444800016", "EXPIRE #14 1000"]


class Damage(unittest.TestCase):
    def test_each_change_is_found_in_its_slot(self) -> None:
        bulk = BulkData(KINDS)
        with Server(builtin_modules=["json", "bloom"], enable_debug_command="yes") as server:
            for slot in SLOTS:
                for command in DAMAGE:
                    with self.subTest(slot=slot, command=command):
                        bulk.fill(server, SLOTS)
                        server.ask("DEBUG", "RELOAD")
                        self.assertEqual(bulk.find_changes(server, SLOTS), [])
                        server.ask(*command.replace("#", bulk.prefix(slot)).split())
                        self.assertEqual([text.partition("*")[0] for text in bulk.find_changes(server, SLOTS)], [bulk.prefix(slot)])


if __name__ == "__main__":
    unittest.main()
