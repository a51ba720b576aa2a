"""One server's cluster in the availability run: injects faults, and records them with what the clients saw.

Nodes 0 to 2 are the primaries of shards 0 to 2, on hosts 0 to 2. Node 3 + n is the replica of shard n, on the next host.
"""

import contextlib
import copy
import datetime
import math
import os
import pathlib
import shutil
import signal
import time
from collections.abc import Callable, Sequence

from deployment import data_directory
from faults import delete_data, firewall
from hosts import Host
from probes import Probe
from testbed import Connection, Server, request_bytes
from testbed.clusters import have_agreed, nodes, own_id
from testbed.resp import Closed
from testbed.shards import have_node_quorum, healthy_roles
from verdicts import NODE_TIMEOUT, Cause, Downtime, Observation, Persistence, Stage, durable_until, seconds_down

SHARDS = HOSTS = range(3)
NODES = range(6)
FIRST_PORT = 7000
TAGS = ("{b}", "{c}", "{a}")
STAGE_SECONDS = 8 * NODE_TIMEOUT
REPAIR_SECONDS = 90
SLOW_LOAD_SECONDS = 24
FILLER_KEYS = 1000
PERSISTENCE_OPTIONS: dict[Persistence, dict[str, object]] = {
    Persistence.ALWAYS: {"appendonly": "yes", "appendfsync": "always"},
    Persistence.EVERYSEC: {"appendonly": "yes", "appendfsync": "everysec"},
    Persistence.SNAPSHOTS: {"save": [3600, 1]},
    Persistence.NONE: {},
}
REQUEST_ERRORS = (OSError, Closed, AssertionError)


def partner(node: int) -> int:
    return (node + 3) % 6


def host_of(node: int) -> int:
    return (node + node // 3) % 3


def nodes_on(*hosts: int) -> list[int]:
    return [node for node in NODES if host_of(node) in hosts]


def log(text: str) -> None:
    print(datetime.datetime.now().time().isoformat("milliseconds"), text, flush=True)


class Trial:
    def __init__(self, binary: str, mode: str, persistence: Persistence, hosts: Sequence[Host], folder: pathlib.Path) -> None:
        self.stages: list[Stage] = []
        self.failback_is_due = False
        self._is_redis = mode == "redis"
        self._all_nodes_vote = mode in ("skein-nodes", "skein-group")
        self._synchronous = mode == "skein-on" or self._all_nodes_vote
        self._persistence = persistence
        self._hosts = hosts
        self._folder = folder
        self._probes: list[Probe] = []
        self._event = (0, "startup")
        self._primaries = list(SHARDS)
        self._downtimes: list[Downtime] = []
        # The periods that the run needed to switch hosts off and on. On a busy machine they vary by seconds.
        self._overheads: list[tuple[float, float]] = []
        self._slow_loaders: set[int] = set()
        self._slow_client: Connection | None = None
        self._in_sync_at = self._stage_start = time.monotonic()
        self._binary = binary
        self._servers = [self._make_server(node) for node in NODES]

    def _make_server(self, node: int) -> Server:
        host = self._hosts[host_of(node)]
        server = Server(
            self._binary, port=FIRST_PORT + node, host=host.address, folder=self._folder / f"node{node}", prefix=host.prefix,
            dir=host.disk / f"node{node}", protected_mode="no", enable_debug_command="yes", rdbcompression="no",
            repl_diskless_sync_delay=0, loading_process_events_interval_bytes=1024, cluster_node_timeout=round(NODE_TIMEOUT * 1000),
            **self._membership_options(node), **PERSISTENCE_OPTIONS[self._persistence])
        server.folder.mkdir()
        data_directory(server).mkdir()
        return server

    def _membership_options(self, node: int) -> dict[str, object]:
        return {"cluster_enabled": "yes", "cluster_require_full_coverage": "no", "sync_replication": "yes" if self._synchronous else None,
                "cluster_quorum": "nodes" if self._all_nodes_vote else None}

    def _form(self) -> None:
        for node, server in enumerate(self._servers):
            server.ask("CLUSTER", "SET-CONFIG-EPOCH", node + 1)
        for shard in SHARDS:
            self._servers[shard].ask("CLUSTER", "ADDSLOTSRANGE", 16384 * shard // 3, 16384 * (shard + 1) // 3 - 1)
        self._meet(NODES)
        for shard in SHARDS:
            self._replicate(partner(shard))

    def create(self) -> None:
        self.start(*NODES)
        self._form()
        self._wait(self._is_healthy, "the cluster to form")
        self._restore_roles()
        for shard, tag in enumerate(TAGS):
            filler = [word for number in range(FILLER_KEYS) for word in (f"{tag}{number}", "x" * 200)]
            self._insist(shard, "MSET", *filler)
            self._probes.append(Probe(f"{tag}writes", {node: self._servers[node] for node in (shard, partner(shard))}))
        self._wait_for_writes()
        if "appendonly" in PERSISTENCE_OPTIONS[self._persistence]:
            for node in NODES:
                self._insist(node, "BGREWRITEAOF")  # A slow load needs the keys in the base file.
        for host in self._hosts:
            host.flush_disk()

    def close(self) -> None:
        self._kill([node for node in NODES if self._servers[node].running()])

    # Faults.

    def crash(self, *victims: int) -> None:
        started = self._signal(victims, signal.SIGSTOP)
        self._kill(victims)
        self._record_stop(victims, Cause.CRASH, started)

    def shut_down(self, *victims: int) -> None:
        started = self._signal(victims, signal.SIGTERM)
        for node in victims:
            if status := self._servers[node].wait(REPAIR_SECONDS):
                raise AssertionError(f"Node {node} exited with status {status} after SIGTERM")
        self._record_stop(victims, Cause.SHUTDOWN, started)

    def halt(self, *hosts: int) -> None:
        self.shut_down(*nodes_on(*hosts))
        started = time.monotonic()
        for host in hosts:
            self._hosts[host].flush_disk()
            self._hosts[host].disconnect()
        self._overheads.append((started, time.monotonic()))

    def cut_power(self, *hosts: int) -> None:
        victims = nodes_on(*hosts)
        started = self._signal(victims, signal.SIGSTOP)
        for host in hosts:
            self._hosts[host].disconnect()
        self._kill(victims)
        for host in hosts:
            self._hosts[host].drop_unsynced_data()
        if self._is_redis:
            # Redis does not start if ext4 has left zeros at the end of its AOF. An operator would run redis-check-aof.
            for path in (path for host in hosts for path in self._hosts[host].disk.glob("*/*/*.incr.aof")):
                os.truncate(path, len(path.read_bytes().partition(b"\0")[0]))
        self._record_stop(victims, Cause.POWER_CUT, started)
        self._overheads.append((started, time.monotonic()))

    def erase_data(self, node: int) -> None:
        log(f"Deleting the data files of node {node}")
        delete_data(self._servers[node])
        self._absences()[node].keeps_until = -math.inf

    def partition(self, host: int, seconds: float) -> None:
        log(f"Partitioning nodes {nodes_on(host)} for {seconds:.1f} s")
        with firewall(self._servers[host], [self._servers[other] for other in HOSTS if other != host], "DROP", "DROP"):
            started = time.monotonic()
            time.sleep(seconds)
            self._downtimes += [Downtime(node, Cause.UNREACHABLE, started, time.monotonic()) for node in nodes_on(host)]

    def run_slow_command(self, node: int, seconds: float) -> None:
        """Returns while the command is still running."""
        log(f"Blocking node {node} for {seconds:.1f} s")
        self._slow_client = self._servers[node].connect()
        self._slow_client.send(request_bytes("DEBUG", "SLEEP", seconds))
        self._downtimes.append(Downtime(node, Cause.UNREACHABLE, time.monotonic(), time.monotonic() + seconds))

    def start_with_slow_load(self, node: int, *others: int) -> None:
        """Starts the nodes, and observes them until shortly before the first one has loaded its data."""
        self._slow_loaders.add(node)
        loaded = time.monotonic() + SLOW_LOAD_SECONDS
        self.start(node, *others)
        seconds = loaded - time.monotonic() - 4
        self.observe("during the load", seconds, at_most=seconds)
        time.sleep(max(0, loaded - time.monotonic()))
        self._insist(self._slow_loaders.pop(), "CONFIG", "SET", "key-load-delay", 0)

    def _signal(self, victims: Sequence[int], number: int) -> float:
        now = time.monotonic()
        for node in victims:
            self._servers[node].signal(number)
        return now

    def _kill(self, victims: Sequence[int]) -> None:
        for node in victims:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self._servers[node].pid, signal.SIGKILL)
            self._servers[node].kill()

    def _record_stop(self, victims: Sequence[int], cause: Cause, started: float) -> None:
        log(f"{cause.name} of nodes {list(victims)}, {time.monotonic() - started:.3f} s ago")
        for node in victims:
            dump = data_directory(self._servers[node]) / "dump.rdb"
            if self._persistence == Persistence.NONE:
                dump.unlink(missing_ok=True)  # A full sync leaves this file even without save points.
            snapshot = self._probes[node % 3].newest_in(dump.read_bytes() if dump.exists() else b"")
            self._downtimes.append(Downtime(node, cause, started, keeps_until=durable_until(self._persistence, cause, started, snapshot)))

    def _absences(self) -> dict[int, Downtime]:
        return {each.node: each for each in self._downtimes if each.end == math.inf}

    # Repairs.

    def start(self, *starting: int) -> None:
        log(f"Starting nodes {list(starting)}")
        started = time.monotonic()
        for node in starting:
            if not self._hosts[host_of(node)].is_on:
                self._hosts[host_of(node)].boot()
        for node in starting:
            delay = round(SLOW_LOAD_SECONDS / FILLER_KEYS * 1e6) if node in self._slow_loaders else None
            self._servers[node].options["key-load-delay"] = delay
            self._servers[node].launch()
            if absence := self._absences().get(node):
                absence.end = time.monotonic()
        self._overheads.append((started, time.monotonic()))
        for node in starting:
            self._insist(node, "INFO", "server")

    def start_with_blank_disk(self, host: int) -> None:
        for node in nodes_on(host):
            self.erase_data(node)
            shutil.rmtree(data_directory(self._servers[node]))
            data_directory(self._servers[node]).mkdir()
        self._hosts[host].flush_disk()
        self.start(*nodes_on(host))

    def replace_nodes(self, host: int) -> None:
        """Forgets the host's former nodes, and adds its new ones as replicas."""
        current = {own_id(server) for server in self._servers}
        for server in self._servers:
            for former in nodes(server).keys() - current:
                with server.connect() as connection:
                    connection.request("CLUSTER", "FORGET", former)  # Skein may have propagated it already.
        self._meet(nodes_on(host))
        for node in nodes_on(host):
            self._replicate(node)

    def _meet(self, joining: Sequence[int]) -> None:
        for node in joining:
            for other in NODES:
                if other < node or other not in joining:
                    self._servers[node].ask("CLUSTER", "MEET", self._servers[other].host, self._servers[other].port)

    def _replicate(self, node: int) -> None:
        self._insist(node, "CLUSTER", "REPLICATE", own_id(self._servers[partner(node)]))

    # The course of an event.

    def _restore_roles(self) -> None:
        for shard in SHARDS:
            def has_failed_back() -> bool:
                if not self._is_primary(shard):
                    self._servers[shard].ask("CLUSTER", "FAILOVER")
                return self._poll(lambda: self._is_primary(shard), 6)  # A manual failover times out after 5 s.

            self._wait(has_failed_back, f"node {shard} to become a primary again")
            self._wait(self._is_healthy, "the cluster to be healthy after a manual failover")

    def begin_event(self, number: int, name: str, replicas_save_first: bool) -> None:
        """Restores the original roles, so that the event hits the same roles on every server."""
        self._event = (number, name)
        self._restore_roles()
        if self._persistence == Persistence.SNAPSHOTS:
            for node in sorted(NODES, reverse=replicas_save_first):
                self._insist(node, "SAVE")
                time.sleep(0.2)  # The snapshots differ by the writes of this period.
        self.wait_in_sync("before the event", counts_as_down=False)

    def end_event(self) -> None:
        self.failback_is_due = False
        if absent := self._absences():
            self.start(*absent)
        self.wait_in_sync("after the repair")

    def wait_in_sync(self, name: str, counts_as_down: bool = True) -> None:
        """Ends a stage when the cluster is healthy. Earlier faults explain nothing that happens afterwards."""
        self._wait_for_writes()
        self._wait(self._is_healthy, f"the cluster to be healthy {name}")
        if not counts_as_down:
            self._stage_start = time.monotonic()
        self._end_stage(name, [True for _ in SHARDS])
        self._downtimes.clear()
        self._in_sync_at = time.monotonic()
        self._primaries = [shard if self._is_primary(shard) else partner(shard) for shard in SHARDS]

    def observe(self, name: str, at_least: float = 1.6 * NODE_TIMEOUT, at_most: float = STAGE_SECONDS) -> None:
        """Ends a stage when all shards serve, or at its time limit. By default it lasts until failures are detected."""
        started = time.monotonic()
        time.sleep(at_least)
        serving: list[bool] = []

        def all_serve() -> bool:
            serving[:] = [probe.serves(started) for probe in self._probes]
            return all(serving)

        # The status is saved during an outage, because its cause may be gone by the end of the stage.
        if not self._poll(all_serve, 3 * NODE_TIMEOUT - at_least):
            self.save_status()
            self._poll(all_serve, started + at_most - time.monotonic())
        self._end_stage(name, serving)

    def _end_stage(self, name: str, serving: Sequence[bool]) -> None:
        now = time.monotonic()
        # No stage lacks a majority of all nodes, so absent primaries explain no outage if all nodes vote.
        owners = self._find_owners() if self._absences() and not self._all_nodes_vote else {}
        loading = [node for node in self._slow_loaders if self._servers[node].info("persistence")["loading"] == "1"]
        shards = []
        for shard, probe in enumerate(self._probes):
            writes = probe.writes_since(self._in_sync_at)
            seen = Observation(
                self._synchronous, self._persistence, self._primaries[shard], partner(self._primaries[shard]),
                [copy.copy(each) for each in self._downtimes if each.node % 3 == shard], writes,
                seconds_down([write.acknowledged for write in writes], self._stage_start, now, self._overheads),
                serves=serving[shard], owner=owners.get(shard), loading=loading, failback_was_due=self.failback_is_due,
                absent_primaries=sum(owner in self._absences() for owner in owners.values()))

            if self._synchronous and not seen.serves:
                seen.members = self._find_members(shard)

            def read_losses() -> bool:
                seen.lost = probe.find_new_losses()
                return True

            if seen.serves:
                self._wait(read_losses, f"shard {shard} to answer a read")
            shards.append(seen)
        number, event = self._event
        self.stages.append(Stage(number, f"{event}, {name}", shards))
        self._stage_start = now
        log(f"{event}, {name}: " + "; ".join(
            f"{'up' if seen.serves else 'DOWN'}, {seen.seconds_down:.1f} s down, {len(seen.lost)} lost" for seen in shards))

    def save_status(self) -> None:
        with open(self._folder / f"status-{len(self.stages)}.txt", "wb") as status:
            for node, server in enumerate(self._servers):
                if server.running():
                    status.write(b"\n== Node %d\n" % node)
                    with contextlib.suppress(OSError, Closed), server.connect(timeout=1) as connection:
                        for command in ("INFO persistence replication cluster", "CLUSTER NODES", "CLUSTER DOCTOR"):
                            status.write(connection.request(*command.split()))

    def _find_owners(self) -> dict[int, int]:
        """Returns for each shard the owner with the highest epoch that a running node knows."""
        rows = [row for server in self._servers if server.running() for row in nodes(server).values() if row["slots"]]
        by_address = {server.address: node for node, server in enumerate(self._servers)}
        owners = [by_address[row["address"]] for row in sorted(rows, key=lambda row: int(row["epoch"]))]
        return {node % 3: node for node in owners}

    def _find_members(self, shard: int) -> list[int]:
        """Returns the shard's nodes, except those that a running node reports as outside the in-sync set."""
        rows = "".join(str(server.info("cluster")) for server in self._servers[shard::3] if server.running())
        return [node for node in (shard, partner(shard)) if f"addr={self._servers[node].address},state=out-of-sync" not in rows]

    def _is_primary(self, node: int) -> bool:
        return bool(self._servers[node].info("replication")["role"] == "master")

    def _have_agreed(self) -> bool:
        return (not any("fail" in row["flags"] for row in nodes(self._servers[0]).values()) and bool(have_agreed(self._servers))
                and (not self._all_nodes_vote or have_node_quorum(self._servers)))

    def _is_healthy(self) -> bool:
        files = (server.info("persistence") for server in self._servers)
        return (all(healthy_roles(self._servers[shard::3], self._synchronous) for shard in SHARDS)
                and self._have_agreed()
                and all(each["aof_rewrite_in_progress"] == each["aof_rewrite_scheduled"] == "0" for each in files))

    def _wait_for_writes(self) -> None:
        started = time.monotonic()
        self._wait(lambda: all(probe.serves(started) for probe in self._probes), "every shard to accept writes")

    def _insist(self, node: int, *words: object) -> None:
        self._wait(lambda: bool(self._servers[node].ask(*words)), f"node {node} to accept {words[:2]}")

    def _wait(self, condition: Callable[[], bool], what: str) -> None:
        if not self._poll(condition, REPAIR_SECONDS):
            raise AssertionError(f"{self._event[1]}: timed out waiting for {what}")

    def _poll(self, condition: Callable[[], bool], seconds: float) -> bool:
        """Polls less often than wait_until, because many clusters share the machine. Fails if a server has exited."""
        deadline = time.monotonic() + seconds
        while True:
            for node, server in enumerate(self._servers):
                if not server.running() and node not in self._absences():
                    raise RuntimeError(f"{self._event[1]}: node {node} exited with status {server.wait()}")
            with contextlib.suppress(*REQUEST_ERRORS):
                if condition():
                    return True
            if time.monotonic() > deadline:
                return False
            time.sleep(0.5)
