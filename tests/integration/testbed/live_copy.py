"""Runs skein-server --copy, and compares the data at its two ends."""

import contextlib
import fnmatch
import os
import pathlib
import pty
import re
import select
import signal
import subprocess
import tempfile

from diffing.contents import ask_all, differences, pairs, read_values, stream_contents

from .resp import request_bytes
from .servers import server_binary
from .waiting import patience, wait_until

MARKER = "skein:copy-in-progress"


class Copy:
    """One process. `source` and `target` are servers or addresses."""

    def __init__(self, source, target, *options, environment=None):
        self._log = tempfile.NamedTemporaryFile(prefix="skein-copy-")
        addresses = [getattr(end, "address", end) for end in (source, target)]
        self.process = subprocess.Popen([server_binary(), "--copy", *addresses, *map(str, options)], stdin=subprocess.DEVNULL,
                                        stdout=self._log, stderr=subprocess.STDOUT, env=os.environ | (environment or {}))

    @property
    def output(self):
        return pathlib.Path(self._log.name).read_text(errors="replace")

    @property
    def state(self):
        return ([None] + re.findall(r"^state=(\w+)", self.output, flags=re.MULTILINE))[-1]

    def running(self):
        return self.process.poll() is None

    def wait_for(self, pattern, timeout=60):
        """Returns the first match of a regular expression in the output."""
        def find():
            has_ended = not self.running()
            found = re.search(pattern, self.output, flags=re.DOTALL)
            assert found or not has_ended, f"the copy ended without printing {pattern!r}:\n{self.output}"
            return found
        return wait_until(find, timeout, f"the copy to print {pattern!r}")

    def following(self, timeout=60):
        self.wait_for("state=following", timeout)
        return self

    def cut_over(self):
        self.process.send_signal(signal.SIGUSR1)
        return self

    def wait(self, timeout=60):
        try:
            return self.process.wait(patience(timeout))
        except subprocess.TimeoutExpired:
            raise AssertionError(f"the copy does not end:\n{self.output[-3000:]}") from None

    def finish(self, status=0, timeout=60):
        """Checks the exit status, and returns the output."""
        assert self.wait(timeout) == status, f"the copy exited with {self.process.returncode}:\n{self.output}"
        assert (self.state == "done") == (status in (0, 2)), self.output
        return self.output

    def kill(self):
        self.process.kill()
        self.process.wait()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.kill()
        self._log.close()


class TerminalCopy(Copy):
    """A copy with a controlling terminal of its own. `shell` is a bash command in which "$@" starts it."""

    def __init__(self, source, target, *options, shell='exec "$@"'):
        self._screen, terminal = pty.openpty()
        self._log = open(self._screen, "r+b", buffering=0)
        self._shown = b""
        self.process = subprocess.Popen(["setsid", "--ctty", "bash", "-c", shell, "-", server_binary(), "--copy", source.address, target.address,
                                         *map(str, options)], stdin=terminal, stdout=terminal, stderr=terminal)
        os.close(terminal)

    @property
    def output(self):
        """All that was sent to the terminal."""
        with contextlib.suppress(OSError):
            while select.select([self._screen], [], [], 0)[0]:
                self._shown += self._log.read(65536)
        return self._shown.decode()

    @property
    def lines(self):
        """The lines that the terminal shows."""
        lines, row = [""], 0
        for part in re.split(r"(\n|\x1b\[[AK]|\x1b[78]|\r)", self.output):
            if part == "\n":
                lines.append("")
            if part in ("\n", "\x1b8", "\x1b[A"):
                row = row - 1 if part == "\x1b[A" else len(lines) - 1
            elif part not in ("\r", "\x1b7"):
                lines[row] = "" if part == "\x1b[K" else lines[row] + part
        return lines

    def type(self, text):
        self._log.write(text.encode())
        return self


def run_copy(source, target, *options, status=0, environment=None):
    with Copy(source, target, "--cutover", *options, environment=environment) as copy:
        return copy.finish(status)


def pipeline(server, commands, db=0):
    """Runs many commands, none of which may fail."""
    commands = list(commands)
    with server.connect() as client:
        client.ask("SELECT", db)
        for start in range(0, len(commands), 1000):
            batch = commands[start:start + 1000]
            client.send(b"".join(request_bytes(*command) for command in batch))
            errors = [reply for reply in (client.read_reply() for _ in batch) if reply.startswith(b"-")]
            assert not errors, errors[0]


class NearTime(int):
    """An expiry time that was computed from PTTL, because Redis 6.2 has no PEXPIRETIME."""

    def __eq__(self, other):
        return other is not None and abs(self - other) <= 5

    def __ne__(self, other):
        return not self == other

    __hash__ = int.__hash__


def estimate_expiry(client, name):
    while True:
        before, ttl, after = ask_all(client, [["TIME"], ["PTTL", name], ["TIME"]])
        start, end = (1000 * int(seconds) + int(micros) // 1000 for seconds, micros in (before, after))
        if ttl < 0 or end - start <= 1:
            return ttl if ttl < 0 else NearTime(end + ttl)


def read_database(client):
    contents = {}
    info = ask_all(client, [["INFO", "server"]])[0]
    # A resharding of Redis can leave keys in other nodes' slots.
    for name, kind, expiry, value in read_values(client, skips_moved=b"skein_version:" not in info):
        if b"redis_version:6." in info:
            expiry = estimate_expiry(client, name)
            if kind == b"stream":
                value += [b"max-deleted-entry-id", b"0-0", b"entries-added", pairs(value)[b"length"]]
        contents[name, "expiry"] = expiry
        if kind == b"string" and value and value.startswith(b"HYLL"):
            contents[name, kind] = value[:8] + value[16:]  # PFCOUNT updates the cached count, even behind a fence.
        elif kind != b"stream":
            contents[name, kind] = value
        else:
            contents |= {(name, part): each for part, each in stream_contents(value).items()}
            for group in map(pairs, pairs(value)[b"groups"]):
                contents[name, group[b"name"], "delivery times"] = [entry[2] for entry in group[b"pending"]]
        if kind == b"hash" and value:
            times = ask_all(client, [["HPEXPIRETIME", name, "FIELDS", len(value), *value]])[0]
            contents[name, "field expiries"] = {field: time for field, time in zip(value, times if isinstance(times, list) else []) if time >= 0}
    return contents


def read_dataset(*primaries):
    """Returns the keys, expiry times, consumer groups and function libraries of a server, or of a cluster's primaries."""
    dataset = {}
    for server in primaries:
        with server.connect() as client:
            for db in (int(name[2:]) for name in server.info("keyspace") if name.startswith("db")):
                client.ask("SELECT", db)
                dataset |= {(db, *part): value for part, value in read_database(client).items()}
            libraries = ask_all(client, [["FUNCTION", "LIST", "WITHCODE"]])[0]
            for library in map(pairs, [] if server.info("server")["redis_version"].startswith("6.") else libraries):
                dataset["library", library[b"library_name"]] = library[b"library_code"]
    return dataset


def select_data(dataset, options):
    """Returns what a copy with these options must make of a dataset."""
    words = list(map(str, options))
    lists, matches, excludes = ([value.encode() for name, value in zip(words, words[1:]) if name == option]
                                for option in ("--source-db", "--match", "--exclude"))
    databases = {int(number) for each in lists for number in each.split(b",")}
    selected = {}
    for (db, name, *part), value in dataset.items():
        if db == "library":
            selected[db, name] = value
        elif (db in (databases or {db}) and any(fnmatch.fnmatchcase(name, glob) for glob in matches or [b"*"])
              and not any(fnmatch.fnmatchcase(name, glob) for glob in excludes)):
            place = (0 if databases else db, name, *part)
            selected[place] = "is in two databases" if place in selected else value
    return selected


def assert_equal_data(sources, targets, *options):
    found = differences(select_data(read_dataset(*sources), options), read_dataset(*targets))
    assert not found, f"{len(found)} differences, such as {found[0]!r:.1000}"


def fill_large_keys(server, prefix="large", elements=40_000, with_field_expiries=False):
    """Creates one key of each type that is too large for a DUMP."""
    pad = "x" * 120
    rows = [range(start, start + 500) for start in range(0, elements, 500)]
    commands = [("SET", f"{prefix}:string", os.urandom(150 * elements), "EX", 100_000)]
    for row in rows:
        commands += [("RPUSH", f"{prefix}:list", *(f"{i}{pad}" for i in row)), ("SADD", f"{prefix}:set", *(f"{i}{pad}" for i in row)),
                     ("HSET", f"{prefix}:hash", *(word for i in row for word in (i, pad))),
                     ("ZADD", f"{prefix}:zset", *(word for i in row for word in (repr(i / 7), f"{i}{pad}")))]
    stream = f"{prefix}:stream"
    commands += [("XADD", stream, f"{i + 1}-1", "number", i, "pad", pad) for i in range(elements)]
    commands += [("XGROUP", "CREATE", stream, "workers", 0), ("XGROUP", "CREATE", stream, "idle", "$"),
                 ("XGROUP", "CREATECONSUMER", stream, "idle", "nobody"),
                 *(("XREADGROUP", "GROUP", "workers", f"c{i % 3}", "COUNT", 700, "STREAMS", stream, ">") for i in range(10)),
                 ("XCLAIM", stream, "workers", "c1", 0, "50-1", "TIME", 12345, "RETRYCOUNT", 9), ("XDEL", stream, "60-1", f"{elements}-1"),
                 ("XTRIM", stream, "MINID", 20), ("ZADD", f"{prefix}:zset", "-inf", "low", "inf", "high"),
                 *(("EXPIRE", f"{prefix}:{kind}", 200_000) for kind in ("list", "hash", "stream"))]
    if with_field_expiries:
        commands.append(("HEXPIRE", f"{prefix}:hash", 100_000, "FIELDS", 3, 1, 77, elements - 1))
    pipeline(server, commands)
