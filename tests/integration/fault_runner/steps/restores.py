"""Backups, and the ways to restore them after a FLUSHALL. The clients pause, so the restored data must be exactly as before."""

import contextlib
import pathlib
import shutil
import subprocess
import tempfile
from collections.abc import Iterator, Sequence

from ..deployments import Program
from ..nodes import Node
from ..topology import Violation, log
from ..trial import Target, Trial


def run_tool(*words: object) -> None:
    done = subprocess.run([Program.SKEIN.path, *map(str, words)], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    log(f"{words}:\n{done.stdout}")
    if done.returncode:
        raise Violation(f"{words[0]} exited with status {done.returncode}: {done.stdout[-400:]}")


@contextlib.contextmanager
def restoring(trial: Trial) -> Iterator[pathlib.Path]:
    """Provides a directory for the backup, and checks the data after the block."""
    with trial.without_clients():
        before = trial.wait_replicated()
        yield pathlib.Path(tempfile.mkdtemp(prefix="backup-", dir=trial.topology.folder))
        trial.topology.wait_healthy()
        if trial.wait_replicated() != before:
            raise Violation("the restore has succeeded, but the data differs from the backup")


def flush(trial: Trial, shards: Sequence[int]) -> None:
    for shard in shards:
        trial.topology.at_primaries(lambda: trial.topology.primaries[shard].ask("FLUSHALL"))
    trial.wait_replicated()


def flush_and_restore(trial: Trial, target: Target, backup: pathlib.Path) -> None:
    for shard in trial.topology.shards:  # A full-disk step leaves a library, and a restore needs an empty target.
        trial.topology.at_primaries(lambda: trial.topology.primaries[shard].ask("FUNCTION", "FLUSH"))
    flush(trial, trial.topology.shards)
    run_tool("--restore", target.primary.address, backup, *target.primary.tool_arguments)


def back_up_and_restore(trial: Trial, target: Target, cuts_power: bool = False) -> None:
    with restoring(trial) as backup:
        run_tool("--backup", target.primary.address, backup, *target.primary.tool_arguments)
        flush_and_restore(trial, target, backup)
        if cuts_power:
            trial.injector.cut_power(*trial.topology.hosts)
            trial.injector.start(*trial.topology.nodes)


def are_shards_ambiguous(trial: Trial) -> bool:
    """Returns whether slots have moved, and two shards' dumps may not record theirs. See src/tools/README.md#the-restore-plan."""
    unrecorded = {node.shard for node in trial.topology.data_nodes if node.binary != Program.SKEIN.path}
    return len(unrecorded) > 1 and any(trial.topology.shard_of(tag) != 0 for tag in trial.dataset.moving.tags)


def restore_collected_dumps(trial: Trial, target: Target) -> None:
    """Restores the primaries' dumps, perhaps mixed with older ones of the replicas, under names that people give them."""
    topology = trial.topology
    replicas = [node for node in topology.data_nodes if node not in topology.primaries] * target.rng.randrange(2)
    for node in replicas:
        topology.insist(node, "SAVE")
    trial.observer.wait_for_writes()
    pattern = target.rng.choice(("node-{}.rdb", "dump.rdb.{}"))
    with restoring(trial) as backup:
        for node in topology.primaries:
            topology.insist(node, "SAVE")
        nodes = topology.primaries + replicas
        for number, node in enumerate(target.rng.sample(nodes, len(nodes))):
            shutil.copy(node.dump, backup / pattern.format(number).removesuffix(".0"))
            log(f"Collected the dump of {node} as {pattern.format(number)}")
        try:
            flush_and_restore(trial, target, backup)
        except Violation as refusal:
            if "give them names that end in .rdb" not in str(refusal) or not are_shards_ambiguous(trial):
                raise
            for path in list(backup.glob("dump.rdb.*")):
                path.rename(f"{path}.rdb")
            run_tool("--restore", target.primary.address, backup)


def put_in_place(trial: Trial, node: Node, dump: bytes) -> None:
    trial.injector.erase_data(node)
    log(f"Copying the backup to {node}")
    node.dump.write_bytes(dump)
    node.disk.flush()
    trial.has_placed_files = True


def follow_restore_procedure(trial: Trial, shard: int, dump: bytes) -> None:
    """Takes the steps of docs/guide/backup.md#restore-the-files-of-one-shard."""
    primary, *replicas = trial.topology.members(shard)
    for node in replicas:
        trial.injector.shut_down(node)
        trial.injector.erase_data(node)
    trial.injector.shut_down(primary, arguments=("NOSAVE", "NOW"))
    put_in_place(trial, primary, dump)
    trial.injector.start(primary)
    trial.injector.start(*replicas)


def save_then_flush(trial: Trial, target: Target) -> bytes:
    trial.topology.insist(target.primary, "SAVE")
    dump = target.primary.dump.read_bytes()
    flush(trial, [target.shard])
    trial.topology.insist(target.primary, "SAVE")  # A file counts as placed only if it differs from the last save.
    return dump


def place_dump(trial: Trial, target: Target) -> None:
    with restoring(trial):
        follow_restore_procedure(trial, target.shard, save_then_flush(trial, target))


def place_dump_carelessly(trial: Trial, target: Target) -> None:
    """Leaves the replicas' files alone, which works with Redis. The dump must be served, or be kept with a warning."""
    topology, node = trial.topology, target.primary
    with restoring(trial):
        dump = save_then_flush(trial, target)
        trial.injector.shut_down(*(each for each in topology.nodes if each not in topology.primaries))
        trial.injector.shut_down(*topology.primaries, arguments=("NOW",))
        put_in_place(trial, node, dump)
        trial.injector.start(*topology.nodes)
        topology.wait_healthy()
        trial.wait_replicated()
        if not topology.insist(node, "DBSIZE"):
            if not any(path.read_bytes() == dump for path in node.kept_copies()):
                raise Violation(f"the dump that was put in place on {node} has been erased")
            topology.wait(lambda: any(each.name == "kRestoreOverridden" for each in node.findings()), "a warning about the overridden dump")
            follow_restore_procedure(trial, target.shard, dump)
