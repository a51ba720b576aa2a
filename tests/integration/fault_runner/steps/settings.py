"""CLUSTER APPLY, and turning persistence and features off and on. Each action ends with the original settings."""

from ..nodes import Options
from ..topology import Topology, log
from ..trial import Target, Trial
from ..verdicts import Persistence
from .restarts import disturb, stop_and_start_all

# Features without a procedure of their own, each with its value when it is on and by default.
FEATURES = {"cluster-failback": ("yes", "restart"), "cluster-replica-exchange": ("yes", "no"), "min-sync-replicas": ("1", "0"),
            "sync-seal-writes": ("no", "yes"), "activedefrag": ("yes", "no"), "repl-diskless-load": ("swapdb", "disabled")}


def toggle_feature(trial: Trial, target: Target) -> None:
    name, (changed, default) = target.rng.choice(list(FEATURES.items()))
    original = trial.topology.options.get(name, default)
    trial.topology.set_options({name: changed})
    disturb(trial, target)
    trial.topology.set_options({name: original})


def toggle_persistence(trial: Trial, target: Target) -> None:
    topology, original = trial.topology, trial.topology.persistence
    topology.set_persistence(Persistence.SNAPSHOTS if topology.options["appendonly"] == "yes" else Persistence.EVERYSEC)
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
    expected = ("on" if topology.is_synchronous else "off", topology.options.get("cluster-quorum", "primaries"))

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
    changes.append(("sync-replication", "no", "yes") if topology.is_synchronous else ("sync-replication", "yes", "no"))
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
