"""One server process with its host, disk and configuration file."""

import contextlib
import datetime
import enum
import json
import math
import pathlib
import re
import shutil
import time
from collections.abc import Mapping
from typing import NamedTuple

from testbed import Connection, Server
from testbed.servers import REPOSITORY
from testbed.tls import usual

from .hosts import Disk, Host

Options = Mapping[str, str | int]


class Kind(enum.Enum):
    DATA = enum.auto()
    WITNESS = enum.auto()
    SENTINEL = enum.auto()


class Finding(NamedTuple):
    name: str
    severity: str
    text: str
    cure: str


def remove(path: pathlib.Path) -> None:
    shutil.rmtree(path) if path.is_dir() else path.unlink(missing_ok=True)


class Node(Server):
    """The configuration file and the log are in `folder`, which no fault affects."""

    def __init__(self, binary: str, number: int, kind: Kind, machine: Host, port: int, disk: Disk, folder: pathlib.Path) -> None:
        self._config = folder / "server.conf"
        super().__init__(binary, port=port, host=machine.address, folder=folder, prefix=machine.prefix + disk.prefix,
                         arguments=[self._config, *["--sentinel"] * (kind is Kind.SENTINEL)])
        self.options: dict[str, object] = {}
        self.number = number
        self.kind = kind
        self.machine = machine
        self.disk = disk
        self.directory = disk.path / "data"
        self.database = 0
        self.shard: int | None = None  # A node without a shard gets no requests from clients.
        self.must_run = False
        self.tool_arguments: list[pathlib.Path] = []  # What --backup and --restore need to connect.
        folder.mkdir()
        self.directory.mkdir()
        disk.flush()
        self._config.touch()
        self.configure({"port": port, "bind": self.host, "dir": f'"{self.directory}"', "protected-mode": "no"})

    def __repr__(self) -> str:
        return f"node{self.number}"

    def connect(self, timeout: float | None = None) -> Connection:
        with contextlib.ExitStack() as on_error:
            connection: Connection = on_error.enter_context(super().connect(timeout))
            if self.database:
                connection.ask("SELECT", self.database)
            on_error.pop_all()
        return connection

    def request(self, *words: object) -> bytes:
        """Returns the raw reply, which may be an error."""
        with self.connect() as connection:
            return bytes(connection.request(*words))

    def configure(self, options: Options) -> None:
        """Replaces these directives in the configuration file."""
        lines = [line for line in self._config.read_text().splitlines() if line.partition(" ")[0] not in options]
        lines += [name + " " + (str(value) or '""') for name, value in options.items()]
        self._config.write_text("\n".join(lines) + "\n")

    def use_production_file(self, name: str, password: str) -> None:
        """Includes a file of conf/, and replaces all ports by TLS ports. Call it before `configure`, whose directives must come later."""
        self.tls, self.password = usual().context(), password
        self.tool_arguments = [self._config]
        self._config.write_text(self._config.read_text().replace("protected-mode no\n", ""))
        self.configure({"include": f'"{REPOSITORY / "conf" / name}"', "port": 0, "tls-port": self.port, "tls-replication": "yes", "tls-cluster": "yes",
                        **{directive: f'"{path}"' for directive, path in usual().directives.items()}})

    def is_primary(self) -> bool:
        return b"\r\nmaster\r\n" in self.request("ROLE")

    def decisions(self, *names: str) -> list[tuple[float, str]]:
        """Returns the log lines that end with one of these decision names, each with its time on the monotonic clock."""
        lines = re.findall(rf"(?m)^\d+:\w (\d+ \w+ \d+ [\d:.]+) . (.*) \[(?:{'|'.join(names)})\]$", self.log())
        offset = time.time() - time.monotonic()
        return [(datetime.datetime.strptime(logged, "%d %b %Y %H:%M:%S.%f").timestamp() - offset, text) for logged, text in lines]

    def alone_since(self, moment: float) -> float:
        """If the node's log says that it had no replica in sync at `moment`, returns since when. Otherwise returns infinity."""
        logged, text = max((each for each in self.decisions("kSyncRecord") if each[0] < moment), key=lambda each: each[0], default=(0, ""))
        return logged if re.search(rf"is now off|the primary is \S+:{self.port} \S+, and the replicas in sync are: none", text) else math.inf

    def findings(self) -> list[Finding]:
        if self.kind is Kind.SENTINEL:  # Its report has no JSON form.
            report = self.ask_text("SENTINEL", "DOCTOR")
            return [Finding(name, severity, text, cure)
                    for severity, text, name, cure in re.findall(r"(?m)^\d+\. (\w+): (.*) \[(k\w+)\]\n +cure: (.*)", report)]
        found = json.loads(self.ask("CLUSTER", "DOCTOR", "JSON"))["findings"]
        return [Finding(*(each[field] for field in Finding._fields)) for each in found]

    @property
    def dump(self) -> pathlib.Path:
        return self.directory / "dump.rdb"

    def data_files(self) -> list[pathlib.Path]:
        return [path for path in (self.dump, self.directory / "appendonlydir") if path.exists()]

    def kept_copies(self) -> list[pathlib.Path]:
        return list(self.directory.rglob("*.kept-*"))
