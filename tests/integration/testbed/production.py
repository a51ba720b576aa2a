"""Reads conf/production-cluster.conf and conf/production-group.conf."""

from .servers import REPOSITORY

# Each kind of deployment has its own names, ports and authentication.
NOT_SHARED = {"cluster-enabled", "group-name", "group-discovery-port", "protected-mode", "cluster-bus-port-protected-mode"}


def safety_settings(kind: str) -> dict[str, str]:
    """Returns the directives of "cluster" or "group" that decide which failures it survives."""
    lines = (REPOSITORY / f"conf/production-{kind}.conf").read_text().splitlines()
    pairs = (line.split(" ", 1) for line in lines if line and not line.startswith("#"))
    return {name: value for name, value in pairs if name not in NOT_SHARED}
