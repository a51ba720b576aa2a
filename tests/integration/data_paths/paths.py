"""The paths that data can take. Each function moves a trial's data, lets time pass on the way, and checks the result."""

import contextlib
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile

from diffing.contents import ask_all, replies_to
from testbed import server_binary, wait_until
from testbed.clusters import own_id
from testbed.migration import jobs, start_migration, wait_finished
from testbed.replication import syncs
from testbed.slots import slot_of
from testbed.waiting import patience

from .dataset import LIBRARIES, databases, remaining_at
from .trial import PASSWORD, wait_serving
from .workload import TAGS


@contextlib.contextmanager
def frozen(node):
    node.signal(signal.SIGSTOP)
    node.is_frozen = True
    yield
    node.signal(signal.SIGCONT)
    node.is_frozen = False


@contextlib.contextmanager
def held_snapshot(trial):
    """Keeps the primary's next snapshot open until the block ends. Yields a function that waits for its start.

    The writer thread waits for the end of the block. A running walk cannot be released, so it is slowed to last as long as three
    calls of write(). Some keys are then encoded before the block's writes, some because of them, and the rest after the block.
    """
    node, started = trial.primary, trial.primary.info()["total_forks"]
    with node.connect() as client:
        keys = sum(client.ask("DBSIZE") for _ in databases(client))
    seconds = 3 * trial.write_seconds
    node.ask("CONFIG", "SET", "rdb-key-save-delay", int(1e6 * seconds / keys))

    def wait_for_start():
        wait_until(lambda: node.info()["total_forks"] != started, 30, "the snapshot to start")
        node.ask("CONFIG", "SET", "rdb-key-save-delay", 0)

    trial.holds_writers.value = 1
    try:
        yield wait_for_start
        assert node.info()["current_save_keys_total"] != "0", "The snapshot was not held"
    finally:
        trial.holds_writers.value = 0
    wait_until(lambda: node.info()["current_save_keys_total"] == "0", seconds + 30, "the slowed snapshot to end")


def enable_aof(node):
    node.configure("appendonly", "yes")
    node.wait_rewritten()


def restart(trial):
    """Restarts the primary from its AOF if it has one, and from an RDB file otherwise."""
    node = trial.primary
    node.wait_rewritten()
    if node.options["appendonly"] == "no":
        node.ask("SAVE")
    assert node.terminate() == 0
    trial.pass_time()
    trial.take_all_slots(node.start())
    trial.continue_with(node)


def rdb(trial):
    trial.primary.configure("appendonly", "no")
    shutil.rmtree(trial.primary.folder / "appendonlydir", ignore_errors=True)
    restart(trial)


def aof_replay(trial):
    enable_aof(trial.primary)
    trial.pass_time()
    trial.write(flush=trial.random.random() < 0.2)
    restart(trial)


def rewrite_aof(trial, preamble):
    enable_aof(trial.primary)
    trial.primary.configure("aof-use-rdb-preamble", preamble)
    with held_snapshot(trial) as wait_for_start:
        trial.primary.ask("BGREWRITEAOF")
        wait_for_start()
        trial.write()
        trial.pass_time()
    trial.primary.wait_rewritten()
    assert trial.primary.info()["aof_last_bgrewrite_status"] == "ok"


def aof_rewrite(trial):
    rewrite_aof(trial, "yes")
    restart(trial)


def aof_rewrite_as_commands(trial):
    trial.primary.ask("FUNCTION", "FLUSH")  # A base with function libraries is always an RDB file.
    rewrite_aof(trial, "no")
    assert list(trial.primary.folder.glob("appendonlydir/*.base.aof"))
    restart(trial)


def promote(trial, replica):
    trial.wait_replicated(replica)
    trial.check(replica)
    replica.ask(*("CLUSTER", "FAILOVER") if trial.in_cluster or trial.in_group else ("REPLICAOF", "NO", "ONE"))
    wait_until(lambda: replica.info()["role"] == "master", 30, "the promotion")
    trial.take_all_slots(replica)
    trial.continue_with(replica)


def write_before_expiry(trial, **options):
    """Writes, and then ends TTLs without a DEL from the primary, which would hide a lost TTL at the receiver."""
    trial.write(**options)
    trial.primary.ask("DEBUG", "SET-ACTIVE-EXPIRE", 0)
    trial.pass_time()


def full_sync(trial):
    before = syncs(trial.primary)[0]
    with held_snapshot(trial) as wait_for_start:
        replica = trial.add_replica(trial.primary, wait=False)
        wait_for_start()
        write_before_expiry(trial)
    trial.wait_replicated(replica)
    assert syncs(trial.primary)[0] == before + 1, "Another full sync could hide a difference"
    promote(trial, replica)


def lagging_replica(trial):
    replica = trial.add_replica(trial.primary)
    before = syncs(trial.primary)[0]
    with frozen(replica):
        trial.pass_time()
        write_before_expiry(trial, flush=trial.random.random() < 0.2)
    trial.wait_replicated(replica)
    assert syncs(trial.primary)[0] == before, "Another full sync could hide a difference"
    promote(trial, replica)


def atomic_migration(trial):
    source = trial.primary
    target = trial.join(source)
    trial.add_replica(target)
    with held_snapshot(trial) as wait_for_start:
        start_migration(source, target, 0, 16383)
        wait_for_start()
        # A flush would cancel the job, and FUNCTION commands apply to one shard.
        write_before_expiry(trial, only_keys=True)
    assert wait_finished(source)["state"] == wait_finished(target)["state"] == "success", (jobs(source), jobs(target))
    trial.take_all_slots(target)
    trial.continue_with(target)


def migration_by_key(trial):
    """Follows the steps of redis-cli --cluster add-node and reshard."""
    source = trial.primary
    target = trial.join(source)
    trial.add_replica(target)
    target.ask("FUNCTION", "RESTORE", source.ask("FUNCTION", "DUMP"))
    wait_serving(target)
    login = ["AUTH2", *target.login] if target.login else []
    slots = [slot_of(tag) for tag in TAGS]
    for slot in slots:
        target.ask("CLUSTER", "SETSLOT", slot, "IMPORTING", own_id(source))
        source.ask("CLUSTER", "SETSLOT", slot, "MIGRATING", own_id(target))

    def move_some(slot):
        keys = [name for _, name in source.ask("CLUSTER", "GETKEYSINSLOT", slot, 40)]
        return keys and source.ask("MIGRATE", target.host, target.port, "", 0, 60_000, *login, "KEYS", *keys)

    for slot in slots:
        move_some(slot)
    trial.pass_time()
    for slot in slots:
        wait_until(lambda: not move_some(slot), 60, "the slot to become empty")
        for node in (target, source):
            node.ask("CLUSTER", "SETSLOT", slot, "NODE", own_id(target))
    trial.continue_with(target)


def run_tool(trial, tool, node, path):
    user, environment = (f"{tool}@", {"REDISCLI_AUTH": PASSWORD}) if node.login else ("", {})
    options = [word for name, value in trial.tls_options().items() for word in (f"--{name}", value)]
    with trial.idle_timeout():
        done = subprocess.run([*trial.prefix, server_binary(), f"--{tool}", user + node.address, path, *options],
                              env=os.environ | environment, capture_output=True, text=True, errors="replace", timeout=patience(120))
    assert done.returncode == 0, done.stdout + done.stderr


def restore(trial, path):
    trial.pass_time()
    target = trial.start_node()
    trial.take_all_slots(target)
    trial.add_replica(target)
    if target.login and not trial.in_cluster:
        target.ask("ACL", "SETUSER", "restore", "+select")
    run_tool(trial, "restore", target, path)
    trial.continue_with(target)


def backup_and_restore(trial):
    folder = tempfile.mkdtemp(dir=trial.folder)
    run_tool(trial, "backup", trial.primary, folder)
    restore(trial, folder)


def restore_of_an_aof(trial):
    enable_aof(trial.primary)
    trial.write()
    with trial.primary.connect() as client:
        replies_to(client, [["SET", "last", 1], ["DEL", "last"], ["WAITAOF", 1, 0, 0]])
    restore(trial, shutil.copytree(trial.primary.folder / "appendonlydir", pathlib.Path(tempfile.mkdtemp(dir=trial.folder), "aof")))


def defragmentation(trial):
    node = trial.primary
    trial.add_replica(node)
    with node.connect() as client:
        # Each value is replaced with one of four adjacent copies, which leaves the allocator's pages a quarter full.
        for _ in databases(client):
            names = ask_all(client, [["KEYS", "*"]])[0]
            replies_to(client, [["COPY", name, name + b":copy%d" % copy] for name in names for copy in range(4)])
            replies_to(client, [["RENAME", name + b":copy%d" % copy, name] for name in names for copy in range(4)])
    passes, moved = node.log().count("Active defrag done"), node.info()["active_defrag_key_hits"]
    node.ask("CONFIG", "SET", "activedefrag", "yes", "active-defrag-ignore-bytes", 1, "active-defrag-threshold-lower", 0,
             "active-defrag-cycle-min", 25, "active-defrag-max-scan-fields", 5, "loglevel", "verbose")
    wait_until(lambda: node.log().count("Active defrag done") > passes and node.info()["active_defrag_key_hits"] != moved,
               60, "a defragmentation pass that moves keys")
    # Active expiry must find the keys and fields at their new addresses.
    trial.pass_time()
    remaining = sum(db != LIBRARIES for db, _ in remaining_at(trial.expected, trial.clock.value))
    with node.connect() as client:
        wait_until(lambda: sum(client.ask("DBSIZE") for _ in databases(client)) <= remaining, 60, "active expiry")
    trial.check(node)
    trial.write()
    node.ask("CONFIG", "SET", "activedefrag", "no", "loglevel", "notice")
    trial.continue_with(node)


CLUSTER_PATHS = [atomic_migration, migration_by_key]
PATHS = [rdb, aof_replay, aof_rewrite, aof_rewrite_as_commands, full_sync, lagging_replica, *CLUSTER_PATHS, backup_and_restore,
         restore_of_an_aof, defragmentation]
