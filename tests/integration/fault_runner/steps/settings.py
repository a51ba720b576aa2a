"""CLUSTER APPLY, and turning persistence and features off and on. Each action ends with the original settings."""

from ..deployments import PERSISTENCE_OPTIONS, SECRET, Program
from ..nodes import Options
from ..topology import Topology, log
from ..trial import Target, Trial
from ..verdicts import Persistence
from .restarts import disturb, restart_each, stop_and_start_all

# Features without a procedure of their own, each with its changed and its default value.
FEATURES = {"cluster-failback": ("yes", "restart"), "cluster-replica-exchange": ("yes", "no"), "min-sync-replicas": ("1", "0"),
            "sync-seal-writes": ("no", "yes"), "activedefrag": ("yes", "no"), "repl-diskless-load": ("swapdb", "disabled"),
            "cluster-handover-on-shutdown": ("no", "yes"), "sentinel-handover-on-shutdown": ("no", "yes"),
            "sync-recovery-timeout": ("60000", "0"), "builtin-modules": ("json bloom", ""), "notify-cluster-wide": ("yes", "no"),
            "cluster-slot-stats-enabled": ("yes", "no"), "acl-filter-keys": ("yes", "no"), "rdb-format": ("valkey", "redis"),
            "oldest-peer": ("6.2", "none")}
# These need a restart.
STARTUP_FEATURES = {"io-threads": ("2", "1"), "redis-compat-version": ("7.4", "7.0")}


def toggle_feature(trial: Trial, target: Target) -> None:
    chosen = target.rng.sample(list(FEATURES.items()), 3)
    original = {name: trial.topology.options.get(name, default) for name, (_, default) in chosen}
    trial.topology.set_options({name: changed for name, (changed, _) in chosen})
    disturb(trial, target)
    trial.topology.set_options(original)


def toggle_startup_feature(trial: Trial, target: Target) -> None:
    name, values = target.rng.choice(list(STARTUP_FEATURES.items()))
    for value in values:
        log(f"Configuring {name} {value}")
        for node in trial.topology.data_nodes:
            node.configure({name: value})
        target.rng.choice((restart_each, stop_and_start_all))(trial, target)
        trial.repair(f"with {name} {value}")


def toggle_secret(trial: Trial, target: Target) -> None:
    """Enables and removes the secret, or rotates it and back, as in docs/guide/security.md. One of the stages is disturbed."""
    other = SECRET[::-1]
    if trial.topology.options.get("cluster-secret"):
        stages = [("require", secret) for old, new in ((SECRET, other), (other, SECRET)) for secret in (f"{old} {new}", f"{new} {old}", new)]
    else:
        stages = [("accept", SECRET), ("require", SECRET), ("accept", SECRET), ("accept", "")]
    disturbed = target.rng.randrange(len(stages))
    for number, (mode, secret) in enumerate(stages):
        trial.topology.set_options({"cluster-secret-mode": mode, "cluster-secret": secret})
        trial.observer.wait_for_writes()
        if number == disturbed:
            disturb(trial, target)


def toggle_persistence(trial: Trial, target: Target) -> None:
    """Changes between an AOF, snapshots and no files. The files of the other setting stay in the directory."""
    topology, original = trial.topology, trial.topology.persistence
    others = [each for each in (Persistence.EVERYSEC, Persistence.SNAPSHOTS, Persistence.NONE)
              if any(PERSISTENCE_OPTIONS[each][name] != topology.options[name] for name in ("save", "appendonly"))]
    topology.set_persistence(target.rng.choice(others))
    disturb(trial, target)
    topology.set_persistence(original)


def abandon_aof(trial: Trial, target: Target) -> None:
    """Turns the AOF off with CONFIG SET only, so that a restart finds both the old AOF and a newer snapshot."""
    original = trial.topology.persistence
    trial.topology.set_persistence(Persistence.SNAPSHOTS, saves=False)
    trial.observer.wait_for_writes()
    stop_and_start_all(trial, target)
    trial.repair("after the restart")
    trial.topology.set_persistence(original)


def set_replication_mode(topology: Topology, options: Options) -> None:
    topology.set_options(options)
    expected = ("off" if topology.sync_mode == "no" else "on", topology.options.get("cluster-quorum", "primaries"))

    def has_switched(info: dict[str, str]) -> bool:
        return (info["sync_replication_state"], info.get("sync_quorum", "primaries")) == expected

    topology.wait(lambda: all(has_switched(node.info("cluster")) for node in topology.nodes), f"all nodes to switch to {options}")


def toggle_quorum(trial: Trial, target: Target) -> None:
    changed, original = ("primaries", "nodes") if trial.topology.all_nodes_vote else ("nodes", "primaries")
    set_replication_mode(trial.topology, {"cluster-quorum": changed})
    disturb(trial, target)
    set_replication_mode(trial.topology, {"cluster-quorum": original})


def toggle_sync(trial: Trial, target: Target) -> None:
    topology = trial.topology
    changes = [("cluster-quorum", "primaries", "nodes")] * topology.all_nodes_vote
    modes = ["yes", "no"] + ["auto"] * all(node.binary == Program.SKEIN.path for node in topology.nodes)
    changes.append(("sync-replication", target.rng.choice([mode for mode in modes if mode != topology.sync_mode]), topology.sync_mode))
    for name, changed, _ in changes:
        set_replication_mode(topology, {name: changed})
    disturb(trial, target)
    for name, _, original in reversed(changes):
        set_replication_mode(topology, {name: original})


def apply(trial: Trial, target: Target, *words: object) -> None:
    node = target.rng.choice([node for node in trial.topology.nodes if node.must_run])
    log(f"CLUSTER APPLY {words} at {node}")
    trial.topology.insist(node, "CLUSTER", "APPLY", *words)


def add_user(trial: Trial, target: Target) -> str:
    name = f"user{len(trial.dataset.users)}"
    apply(trial, target, "ACL", "SETUSER", name, "on", ">password", "~*", "+@all")
    trial.dataset.users[name] = True
    return name


def apply_changes(trial: Trial, target: Target) -> None:
    """Deletes a user and changes a directive while one node is down."""
    topology, value = trial.topology, b"%d" % target.rng.randrange(100, 10_000)
    deleted = add_user(trial, target)
    trial.injector.crash(target.node)
    add_user(trial, target)
    apply(trial, target, "ACL", "DELUSER", deleted)
    trial.dataset.users[deleted] = False
    apply(trial, target, "CONFIG", "SET", "slowlog-max-len", value)
    trial.injector.start(target.node)
    topology.wait(lambda: all(node.ask("CONFIG", "GET", "slowlog-max-len")[1][1] == value for node in topology.nodes), "the shared directive")


def toggle_shared_settings(trial: Trial, target: Target) -> None:
    """Deletes the shared users on each node while the feature is off."""
    topology, users = trial.topology, trial.dataset.users
    add_user(trial, target)
    for node in topology.nodes:
        topology.insist(node, "CONFIG", "REWRITE")
        node.configure({"cluster-settings": "no"})
    stop_and_start_all(trial, target)
    trial.repair("without shared settings")
    for node in topology.nodes:
        topology.insist(node, "ACL", "DELUSER", *users)
        topology.insist(node, "CONFIG", "REWRITE")
    users.update(dict.fromkeys(users, False))
    topology.set_options({"cluster-settings": "yes"})
    add_user(trial, target)
