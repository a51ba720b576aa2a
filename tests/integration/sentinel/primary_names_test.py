#!/usr/bin/python3
"""The Sentinel subcommands and options that Valkey spells with PRIMARY."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server  # noqa: E402
from testbed.migration import named  # noqa: E402
from testbed.resp import texts  # noqa: E402
from testbed.sentinels import Sentinel  # noqa: E402


class PrimaryNames(unittest.TestCase):
    def setUp(self):
        self.primary = self.enterContext(Server())
        self.sentinel = self.enterContext(Sentinel(text=f"sentinel monitor shop 127.0.0.1 {self.primary.port} 1\n"))

    def ask(self, *words):
        return texts(self.sentinel.ask("SENTINEL", *words))

    def test_the_queries(self):
        address = [self.primary.host, str(self.primary.port)]
        self.assertEqual(address, self.ask("GET-PRIMARY-ADDR-BY-NAME", "shop"))
        for fields in map(named, (self.ask("PRIMARY", "shop"), *self.ask("PRIMARIES"))):
            self.assertEqual(["shop", *address], [fields["name"], fields["ip"], fields["port"]])
        self.assertEqual(1, len(self.ask("PRIMARIES")))
        self.assertEqual([0, "*", 0], self.ask("IS-PRIMARY-DOWN-BY-ADDR", *address, 0, "*"))
        with self.sentinel.connect() as client:
            for command in ("{}", "{} unknown", "GET-{}-ADDR-BY-NAME unknown"):
                old, new = (client.request("SENTINEL", *command.format(word).split()) for word in ("MASTER", "PRIMARY"))
                self.assertEqual(old.replace(b"|master", b"|primary"), new)

    def test_the_option_is_saved_under_the_name_that_redis_reads(self):
        self.sentinel.ask("SENTINEL", "SET", "shop", "primary-reboot-down-after-period", 1234)
        self.assertIn("sentinel master-reboot-down-after-period shop 1234\n", self.sentinel.file.read_text())


if __name__ == "__main__":
    unittest.main()
