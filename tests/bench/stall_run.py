"""Starts servers with stall_meter.cc preloaded, and records their longest stall and peak memory during an event."""

import contextlib
import os
import pathlib
import re
import sys
import tempfile
from typing import Any, Iterator, TypedDict

from bench_servers import BUILD, Server, skein_binary, wait_until

PATIENCE = 600
OPTIONS = {"appendonly": "no", "enable_debug_command": "yes", "rdbcompression": "no", "repl_diskless_sync_delay": 0,
           "repl_timeout": PATIENCE, "client_output_buffer_limit": "replica 0 0 0"}


class Result(TypedDict):
    ms: list[float]  # The longest stall of the primary, and of its replica if it has one.
    mb: int          # How far the primary's resident memory has risen.
    is_linear: bool  # The command must visit each element.


def ask(server: Any, *words: object) -> Any:
    with server.connect(PATIENCE) as client:
        return client.ask(*words)


def wait_for(server: Any, field: str, value: object) -> None:
    wait_until(lambda: f"\n{field}:{value}\r".encode() in ask(server, "INFO"), PATIENCE, f"{field}:{value}")


def peak_bytes(server: Any) -> int:
    return 1024 * int(re.findall(r"VmHWM:\s+(\d+)", pathlib.Path(f"/proc/{server.pid}/status").read_text())[0])


class Run:
    """One scenario on one product, at `percent` of the full size. `cleanup` stops its servers."""

    def __init__(self, binary: str, percent: int, datasets: pathlib.Path, cleanup: contextlib.ExitStack) -> None:
        self.binary, self.percent, self.datasets, self.cleanup = binary, percent, datasets, cleanup
        self.results: dict[str, Result] = {}
        self.measured: list[Any] = []
        self.is_supported = True  # An event may clear this.

    def scaled(self, count: int) -> int:
        return count * self.percent // 100

    def dataset(self, name: str, *command: object) -> pathlib.Path:
        """Returns an RDB file with the result of the command. It is kept for later runs."""
        file = self.datasets / f"{name}-{self.percent}.rdb"
        if not file.exists():
            with Server(skein_binary(), folder=self.datasets, dbfilename=file.name, **OPTIONS) as server:
                ask(server, *command)
                ask(server, "SAVE")
        return file

    def launch(self, file: pathlib.Path | None = None, **options: object) -> Any:
        folder = pathlib.Path(self.cleanup.enter_context(tempfile.TemporaryDirectory(dir=self.datasets)))
        (folder / "stall").write_bytes(bytes(8))
        if file:
            os.link(file, folder / "dump.rdb")
        prefix = ["env", f"LD_PRELOAD={BUILD}/bin/libstall_meter.so", f"STALL_FILE={folder}/stall"]
        server = Server(self.binary, folder=folder, prefix=prefix, **OPTIONS, **options).launch()
        self.cleanup.callback(server.kill)
        return server

    def start(self, file: pathlib.Path | None = None, **options: object) -> Any:
        self.measured.append(self.launch(file, **options).wait_ready(PATIENCE))
        return self.measured[-1]

    def start_replica(self) -> Any:
        replica = self.start(replicaof=[self.measured[0].host, self.measured[0].port])
        wait_for(replica, "master_link_status", "up")
        return replica

    def settle(self) -> None:
        """Waits until the replica has caught up and all deleted data has been freed."""
        if len(self.measured) > 1:
            with self.measured[0].connect(PATIENCE) as client:
                client.ask("PUBLISH", "settled", "")
                client.ask("WAIT", 1, 0)
        for server in self.measured:
            wait_for(server, "lazyfree_pending_objects", 0)
            ask(server, "PING")  # The meter records an iteration only when it ends.

    @contextlib.contextmanager
    def event(self, title: str, is_linear: bool = False) -> Iterator[None]:
        self.settle()
        self.is_supported = True
        for server in self.measured:
            with open(server.folder / "stall", "r+b") as file:
                file.write(bytes(8))
            pathlib.Path(f"/proc/{server.pid}/clear_refs").write_text("5")  # Resets VmHWM.
        before = peak_bytes(self.measured[0]) if self.measured else 0
        yield
        self.settle()
        if self.is_supported:
            stalls = [round(int.from_bytes((each.folder / "stall").read_bytes(), sys.byteorder) / 1e6, 1) for each in self.measured]
            assert all((each.folder / "stall").read_bytes() != bytes(8) for each in self.measured), "the meter is not loaded"
            grown = round(max(peak_bytes(self.measured[0]) - before, 0) / 1e6)
            self.results[title] = Result(ms=stalls, mb=grown, is_linear=is_linear)
            print(f"  {title:<62}{' / '.join(map(str, stalls)):>18} ms{grown:7} MB", flush=True)

    def command(self, text: str, title: str = "", is_linear: bool = False) -> None:
        with self.event(title or f"`{text}`", is_linear):
            ask(self.measured[0], *text.split())
