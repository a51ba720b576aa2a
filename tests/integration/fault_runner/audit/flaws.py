"""The table of flaws: mistakes that people leave on one node, and that do no harm until something restarts or fails."""

import enum
import itertools
from collections.abc import Callable
from typing import NamedTuple

from testbed.tls import usual

from ..nodes import Node, Options
from .site import Site

BUS_PORT_OFFSET = 10000
LOGIN_PATTERN = "could not log in|password is wrong or missing"


class Role(enum.StrEnum):
    PRIMARY = "primary"
    REPLICA = "replica"


class Flaw(NamedTuple):
    apply: Callable[[Site, Node], None]
    named_by: str  # A finding names the flaw if its text matches this pattern.
    roles: tuple[Role, ...] = tuple(Role)  # On any other node, the flaw would cause an outage at once.
    needs_bus: bool = False


def close_port(site: Site, node: Node, port: int) -> None:
    node.machine.close_port(port, [host for host in site.topology.hosts if host is not node.machine])


def close_client_port(site: Site, node: Node) -> None:
    """The checks can still ask the node, but the clients do not use it."""
    close_port(site, node, node.port)
    site.closed.add(node)


def configure(site: Site, node: Node, options: Options) -> None:
    site.topology.insist(node, "CONFIG", "SET", *itertools.chain(*options.items()))
    node.configure(options)


def set_for_replication(options: Callable[[], Options]) -> Callable[[Site, Node], None]:
    """A replica also reconnects, as if it had always had these settings."""
    def apply(site: Site, node: Node) -> None:
        configure(site, node, options())
        node.ask("CLIENT", "KILL", "TYPE", "master")

    return apply


def forbid_promotion(site: Site, node: Node) -> None:
    configure(site, node, {"cluster-replica-no-failover": "yes"} if site.topology.is_cluster else {"replica-priority": 0})


def forbid_writing(_: Site, node: Node) -> None:
    for path in (node.directory, *node.directory.rglob("*")):
        if path.is_dir():
            path.chmod(0o555)


FLAWS = {
    "closed-client-port": Flaw(close_client_port, "client port", (Role.REPLICA,)),
    "closed-bus-port": Flaw(lambda site, node: close_port(site, node, node.port + BUS_PORT_OFFSET), "bus port", (Role.REPLICA,), needs_bus=True),
    "low-maxmemory": Flaw(lambda site, node: configure(site, node, {"maxmemory": "200kb"}), "maxmemory", (Role.REPLICA,)),
    "no-masterauth": Flaw(set_for_replication(lambda: {"masteruser": "default", "masterauth": ""}), LOGIN_PATTERN),
    "wrong-masterauth": Flaw(set_for_replication(lambda: {"masterauth": "wrong"}), LOGIN_PATTERN),
    "other-tls": Flaw(set_for_replication(lambda: {**{name: str(path) for name, path in usual().directives.items()}, "tls-replication": "yes"}),
                      "TLS"),
    "priority-0": Flaw(forbid_promotion, "replica-priority|no-failover"),
    "unwritable-directory": Flaw(forbid_writing, "cannot write|writable"),
    "bad-file": Flaw(lambda _, node: node.configure({"maxmemory-polcy": "noeviction"}), "would not start"),
}
