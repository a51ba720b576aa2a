"""A base class for the tests of the built-in modules."""

import unittest

from .replication import OPTIONS
from .servers import Server

BOTH = ["json", "bloom"]
CREATORS = [("BF.ADD", "filter", "a"), ("JSON.SET", "document", "$", '{"a":1}')]


class ModuleTest(unittest.TestCase):
    def server(self, binary=None, **options):
        """Starts a server. If it is the one under test, it has both modules unless `builtin_modules` is given."""
        server = Server(binary, **OPTIONS | {"shutdown_timeout": 0} | ({} if binary else {"builtin_modules": BOTH}) | options)
        self.addCleanup(server.stop)
        return server.start()

    def assert_error(self, pattern, server, *command):
        with server.connect() as client:
            self.assertRegex(client.request(*command).decode(errors="replace"), "^-.*" + pattern)
