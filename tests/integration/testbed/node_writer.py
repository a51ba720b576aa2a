"""Wraps clients/ioredis_writer.js, which writes to a cluster and records which writes were acknowledged."""

import json
import os
import pathlib
import subprocess
import threading

from .packages import node_packages


class NodeWriter:
    """Runs the ioredis writer in a separate process."""

    name = "ioredis"

    def __init__(self, server, prefix):
        self.prefix = prefix
        self.numbers = []
        self.errors = {}
        self._count = 0
        self._last = ""
        script = pathlib.Path(__file__).resolve().parents[1] / "clients" / "ioredis_writer.js"
        self._process = subprocess.Popen(["node", str(script), server.address, prefix], text=True, stdin=subprocess.PIPE,
                                         stdout=subprocess.PIPE,
                                         env=os.environ | {"NODE_PATH": str(node_packages())})
        self._reader = threading.Thread(target=self._read, daemon=True)
        self._reader.start()

    def _read(self):
        for line in self._process.stdout:
            self._last = line
            if line.strip().isdigit():
                self._count = int(line)

    def key(self, number):
        return f"io:{self.prefix}:{number}"

    def acknowledged(self):
        return self._count

    def stop(self):
        self._process.stdin.close()
        try:
            self._process.wait(30)
        except subprocess.TimeoutExpired:
            self._process.kill()
            self._process.wait()
        self._reader.join()
        self._process.stdout.close()
        found = json.loads(self._last)
        failed = set(found["failed"])
        self.numbers = [number for number in range(found["written"]) if number not in failed]
        self.errors = found["errors"]
