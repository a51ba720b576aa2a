"""A proxy for the cluster bus."""

import contextlib
import socket
import threading
import time

from .clusters import own_id
from .ports import BUS_OFFSET


class BusRelay:
    """Carries all cluster bus connections, and can delay or hold the traffic of one node."""

    def __init__(self, test, node):
        self.delay = 0
        self.is_open = threading.Event()
        self.is_open.set()
        test.addCleanup(self.is_open.set)
        self._node, self._id = node, own_id(node).encode()
        self.ports = {}
        for server in test.servers:
            listener = test.enterContext(socket.create_server((server.host, 0)))
            test.addCleanup(listener.shutdown, socket.SHUT_RDWR)
            self.ports[server] = listener.getsockname()[1]
            server.ask("CONFIG", "SET", "cluster-announce-bus-port", self.ports[server])
            self._spawn(self._accept, listener, server)

    @staticmethod
    def _spawn(function, *arguments):
        def run():
            with contextlib.suppress(OSError):
                function(*arguments)
        threading.Thread(target=run, daemon=True).start()

    def _accept(self, listener, server):
        while True:
            self._spawn(self._relay, listener.accept()[0], server)

    def _relay(self, caller, server):
        with caller, socket.create_connection((server.host, server.port + BUS_OFFSET)) as callee:
            # The sender's ID is in the first 80 bytes of a packet.
            is_affected = server is self._node or self._id in caller.recv(80, socket.MSG_PEEK | socket.MSG_WAITALL)
            self._spawn(self._copy, callee, caller, is_affected)
            self._copy(caller, callee, is_affected)

    def _copy(self, source, target, is_affected):
        while data := source.recv(1 << 20):
            if is_affected:
                time.sleep(self.delay)
                self.is_open.wait()
            target.sendall(data)
        target.shutdown(socket.SHUT_RDWR)
