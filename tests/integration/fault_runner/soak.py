"""What a long-lived deployment has in addition: the bulk data, nodes that keep running, and samples of the resources in use."""

import collections
import json
import os
import re
import shutil
import time
from collections.abc import Iterator

from testbed.procfs import descriptors_of
from testbed.slots import tag_of_slot

from .bulk import SLOTS, BulkData, Churn
from .dataset import Dataset
from .growth import Sample, measure_nodes_conf
from .nodes import Node
from .topology import Topology, log

VERIFY_SECONDS = 600
CHURN_BEFORE_STEP = 4000  # Keys in each shard. Their writes refill the replication backlog, and limit the CPU time that faults take.
SUM_MEMORY = "local sum = 0 for _, key in ipairs(KEYS) do sum = sum + (redis.call('MEMORY', 'USAGE', key) or 0) end return sum"


def measure_files(node: Node) -> dict[str, int]:
    """Requires that the node has its own file system, and is not writing a snapshot."""
    directory = node.directory / "appendonlydir"
    manifest = directory / "appendonly.aof.manifest"
    parts = re.findall(r"(?m)^file (\S+) .*type ([bi])", manifest.read_text())
    snapshots = [directory / name for name, kind in parts if kind == "b"] + [node.dump] * node.dump.exists()
    tails = [path for path in node.kept_copies() if "-tail" in path.name]
    expected = {status.st_ino: status.st_blocks * 512  # A kept copy can be a hard link.
                for status in map(os.stat, [*snapshots, *(directory / name for name, _ in parts), *tails])}
    copies = collections.Counter(folder for folder, _ in {(path.parent, path.name.partition("-tail")[0]) for path in tails})
    return {"snapshot bytes": max(path.stat().st_size for path in snapshots),
            "other disk bytes": shutil.disk_usage(node.disk.path).used - sum(expected.values()),
            **measure_nodes_conf((node.directory / "nodes.conf").read_text()),
            "tail copies": max(copies.values(), default=0),
            "AOF bytes": sum((directory / name).stat().st_size for name, _ in parts)}


class Soak:
    def __init__(self, topology: Topology, dataset: Dataset) -> None:
        self.long_lived: list[Node] = []  # No step is aimed at these nodes, so that a leak in them adds up.
        self.churn = [Churn(topology.home_tag(shard)) for shard in topology.shards]
        self.samples: list[Sample] = []
        self.verify_at = 0.0  # When the bulk data is next due to be read.
        self.verifications = 0
        self._topology = topology
        self._dataset = dataset
        self._bulk = BulkData(topology.deployment.keys_per_slot)

    def begin(self) -> None:
        """Requires a healthy deployment."""
        topology = self._topology
        self.long_lived = topology.nodes_on(topology.hosts[0])
        for shard in topology.shards:
            topology.at_primaries(lambda: self._bulk.fill(topology.primaries[shard], self._slots_of(shard)))
        topology.wait_healthy()
        log(f"Filled {self._count_keys():,} keys")
        self._began = time.monotonic()

    def wait_for_churn(self) -> None:
        goals = [each.keys + CHURN_BEFORE_STEP for each in self.churn]
        self._topology.wait(lambda: all(each.keys >= goal for each, goal in zip(self.churn, goals)), "the short-lived keys to be written")

    def verify(self) -> Iterator[str]:
        """Reads all bulk data from every node."""
        topology = self._topology
        for node in topology.data_nodes:
            if changes := topology.at_primaries(lambda: self._bulk.find_changes(node, self._slots_of(node.shard))):
                yield f"{len(changes)} slots have changed on {node}, for example {changes[0]}"
        log("Verified the bulk data")
        self.verifications += 1
        self.verify_at = time.monotonic() + VERIFY_SECONDS

    def sample(self) -> None:
        """Also appends the samples to samples.jsonl."""
        seconds = round(time.monotonic() - self._began, 1)
        with open(self._topology.folder / "samples.jsonl", "a") as file:
            for node in self._topology.data_nodes:
                values = self._topology.wait(lambda: self._measure(node), f"{node} to finish its saves")
                self.samples.append(Sample(seconds, str(node), node.pid, values))
                print(json.dumps(self.samples[-1]._asdict()), file=file)

    def summary(self) -> str:
        return (f"{(time.monotonic() - self._began) / 60:.1f} minutes, {self._count_keys():,} keys at the end, "
                f"{self.verifications} readings of the bulk data on all nodes, {sum(each.keys for each in self.churn):,} short-lived keys")

    def _count_keys(self) -> int:
        return self._topology.at_primaries(lambda: sum(primary.ask("DBSIZE") for primary in self._topology.primaries))

    def _slots_of(self, shard: int | None) -> list[int]:
        return [slot for slot in SLOTS if not self._topology.is_cluster or self._topology.shard_of("{%s}" % tag_of_slot(slot)) == shard]

    def _measure(self, node: Node) -> dict[str, int] | None:
        """Returns None if a save, a rewrite or a load has overlapped the measurement."""
        def progress(info: dict[str, str]) -> list[str]:
            return [info[name] for name in ("loading", "rdb_bgsave_in_progress", "aof_rewrite_in_progress", "rdb_saves", "aof_rewrites")]

        before = progress(node.info("persistence"))
        with node.connect() as connection:
            connection.request("READONLY")
            connection.ask("EVAL_RO", "collectgarbage()", 0)  # Reading the bulk data leaves megabytes of Lua garbage.
            appended = sum(connection.ask("EVAL_RO", SUM_MEMORY, len(histories), *(each.key for each in histories))
                           for tag, appends in self._dataset.by_tag.items()
                           if (histories := appends.histories[tag]) and self._topology.shard_of(tag) == node.shard)
            settings = {name: int(connection.ask("CONFIG", "GET", f"auto-aof-rewrite-{name}")[1][1]) for name in ("min-size", "percentage")}
            descriptors, files = len(descriptors_of(node.pid)), measure_files(node)
        info = node.info("persistence", "memory")
        if before != progress(info) or "1" in before[:3]:
            return None
        rewrite_size = max(settings["min-size"], int(info["aof_base_size"]) * (100 + settings["percentage"]) // 100)
        return {"used memory": int(info["used_memory"]) - appended, "resident memory": int(info["used_memory_rss"]), "descriptors": descriptors,
                "AOF percent of rewrite size": 100 * files["AOF bytes"] // rewrite_size, "AOF rewrites": int(info["aof_rewrites"]), **files}
