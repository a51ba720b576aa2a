"""The table of deployments. Each can be combined with each kind of persistence."""

import enum
import os
from typing import NamedTuple

from testbed import reference_binary, server_binary
from testbed.families import release
from testbed.production import safety_settings

from .nodes import Options
from .verdicts import Persistence


class Shape(enum.Enum):
    CLUSTER = enum.auto()
    GROUP = enum.auto()
    SENTINEL = enum.auto()


class Program(enum.Enum):
    """The values are the environment variables that locate the programs."""

    SKEIN = "SKEIN_SERVER"
    PREVIOUS = "SKEIN_PREVIOUS"
    REDIS = "SKEIN_REFERENCE"
    VALKEY = "SKEIN_FAMILIES"

    @property
    def path(self) -> str:
        defaults = {Program.SKEIN: server_binary(), Program.REDIS: reference_binary(), Program.VALKEY: release("valkey-9.1").binary}
        return os.path.abspath(str(defaults.get(self) or os.environ.get(self.value, "")))


class Deployment(NamedTuple):
    shape: Shape
    options: Options = {}
    shards: int = 3  # With Shape.GROUP, each shard is a separate group.
    copies: int = 2  # The number of data nodes in each shard.
    witnesses: int = 0  # In each group.
    hosts: int = 3
    programs: tuple[Program, ...] = (Program.SKEIN,)  # The nodes take these in turn.
    uses_wait: bool = False  # A write counts as acknowledged only if WAIT 1 confirms it.
    upgrades_from: Program | None = None  # All nodes run this program until the step upgrade-all.
    # It is set up as in docs/guide/production.md, with this included file, seeds, passwords and only TLS ports.
    production_file: str | None = None
    keys_per_slot: int = 0  # The bulk data of a soak.

    @property
    def is_reference(self) -> bool:
        """The losses of a reference are only counted."""
        return Program.SKEIN not in self.programs


def production(kind: str) -> Options:
    """Returns the recommended settings, without those that a plan chooses."""
    return {name: value for name, value in safety_settings(kind).items() if name not in ("appendonly", "cluster-node-timeout")}


ASYNC: Options = {"sync-replication": "no"}
SYNC: Options = {"sync-replication": "yes"}
NODES_VOTE: Options = {**SYNC, "cluster-quorum": "nodes"}
SECRET = "0123456789abcdef" * 4
SHARED: Options = {"cluster-settings": "yes", "cluster-secret": SECRET}
MIXED = (Program.PREVIOUS, Program.SKEIN)
REDIS = (Program.REDIS,)
PASSWORD = "password-of-the-fault-runner"
# The modules for the bulk data, and the default save points, which a persistence would otherwise remove.
BULK: Options = {"builtin-modules": "json bloom", "save": "3600 1 300 100 60 10000"}
# What production adds to its file.
SOAK: Options = {"requirepass": PASSWORD, "masterauth": PASSWORD, "cluster-secret": SECRET, "maxmemory": "2gb", **BULK}

DEPLOYMENTS = {
    "cluster": Deployment(Shape.CLUSTER),
    "async": Deployment(Shape.CLUSTER, ASYNC),
    "async-six-hosts": Deployment(Shape.CLUSTER, {**ASYNC, **SHARED}, hosts=6),
    "async-five-shards": Deployment(Shape.CLUSTER, ASYNC, shards=5, hosts=5),
    "sync": Deployment(Shape.CLUSTER, SYNC),
    "sync-six-hosts": Deployment(Shape.CLUSTER, SYNC, hosts=6),
    "sync-nodes": Deployment(Shape.CLUSTER, {**NODES_VOTE, **SHARED}),
    "production-cluster": Deployment(Shape.CLUSTER, production("cluster")),
    "group": Deployment(Shape.GROUP, SHARED, shards=1, copies=3),
    "production-group": Deployment(Shape.GROUP, production("group"), shards=1, copies=3),
    "group-witness": Deployment(Shape.GROUP, SHARED, shards=1, witnesses=1),
    "three-groups": Deployment(Shape.GROUP, witnesses=1),
    "sentinel": Deployment(Shape.SENTINEL, shards=1, copies=3),
    "mixed-cluster": Deployment(Shape.CLUSTER, programs=MIXED),
    "mixed-sync": Deployment(Shape.CLUSTER, {**NODES_VOTE, **SHARED}, programs=MIXED),
    "mixed-group": Deployment(Shape.GROUP, SHARED, shards=1, copies=3, programs=MIXED),
    "mixed-witness": Deployment(Shape.GROUP, SHARED, shards=1, witnesses=1, programs=MIXED),
    "mixed-sentinel": Deployment(Shape.SENTINEL, shards=1, copies=3, programs=MIXED),
    "soak-default": Deployment(Shape.CLUSTER, BULK, upgrades_from=Program.PREVIOUS, keys_per_slot=16),
    "soak-cluster": Deployment(Shape.CLUSTER, {**production("cluster"), **SOAK}, upgrades_from=Program.PREVIOUS,
                               production_file="production-cluster.conf", keys_per_slot=64),
    "soak-group": Deployment(Shape.GROUP, {**production("group"), **SOAK}, shards=1, copies=3, upgrades_from=Program.PREVIOUS,
                             production_file="production-group.conf", keys_per_slot=16),
    "redis": Deployment(Shape.CLUSTER, programs=REDIS),
    "redis-six-hosts": Deployment(Shape.CLUSTER, hosts=6, programs=REDIS),
    "redis-sentinel": Deployment(Shape.SENTINEL, {"min-replicas-to-write": 1, "min-replicas-max-lag": 2, "repl-diskless-sync-delay": 0},
                                 shards=1, copies=3, programs=REDIS),
    "valkey-wait": Deployment(Shape.CLUSTER, hosts=6, programs=(Program.VALKEY,), uses_wait=True),
}

PERSISTENCE_OPTIONS: dict[Persistence, Options] = {
    Persistence.ALWAYS: {"save": "", "appendonly": "yes", "appendfsync": "always"},
    Persistence.EVERYSEC: {"save": "", "appendonly": "yes", "appendfsync": "everysec"},
    Persistence.SNAPSHOTS: {"save": "3600 1", "appendonly": "no"},
    Persistence.NONE: {"save": "", "appendonly": "no"},
    Persistence.CACHE: {"save": "", "appendonly": "no"},
}
