#!/usr/bin/python3
"""The status line for systemd reports a refused shutdown until the data can be saved again."""

import os
import resource
import socket
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, wait_until  # noqa: E402


class RefusedShutdown(unittest.TestCase):
    def start(self, **options):
        name = f"skein-notify-{os.getpid()}"
        self.systemd = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        self.systemd.bind("\0" + name)
        self.server = self.enterContext(Server(prefix=["env", "--ignore-signal=XFSZ", f"NOTIFY_SOCKET=@{name}"],
                                               supervised="systemd", **options))
        self.wait_status(b"Ready: a primary")
        self.server.ask("SET", "key", os.urandom(200_000))
        self.limit_files(100_000)

    def limit_files(self, size):
        resource.prlimit(self.server.pid, resource.RLIMIT_FSIZE, (size, resource.RLIM_INFINITY))

    def wait_status(self, text):
        wait_until(lambda: text in self.systemd.recv(4096, socket.MSG_DONTWAIT), 10, f"the status {text!r}")

    def refuse_then(self, fix):
        with self.assertRaisesRegex(AssertionError, "Errors trying to SHUTDOWN"):
            self.server.ask("SHUTDOWN")
        self.wait_status(b"can't exit")
        uptime = int(self.server.info()["uptime_in_seconds"])
        wait_until(lambda: int(self.server.info()["uptime_in_seconds"]) > uptime, 10, "the server's timer to run")
        self.assertRaises(BlockingIOError, self.systemd.recv, 4096, socket.MSG_DONTWAIT)
        self.limit_files(resource.RLIM_INFINITY)
        with self.server.connect() as client:
            client.request(fix)
        self.wait_status(b"Ready: a primary")

    def test_after_save(self):
        self.start(save="3600 1")
        self.refuse_then("SAVE")

    def test_after_bgsave(self):
        self.start(save="3600 1")
        self.refuse_then("BGSAVE")

    def test_after_an_aof_rewrite(self):
        self.start()
        self.server.ask("CONFIG", "SET", "appendonly", "yes")
        wait_until(lambda: self.server.info()["aof_last_bgrewrite_status"] == "err", 10, "the first rewrite to fail")
        self.refuse_then("BGREWRITEAOF")


if __name__ == "__main__":
    unittest.main()
