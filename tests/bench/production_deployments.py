"""Starts the two production deployments, and Valkey with the same replicas, AOF and password."""

import contextlib
import dataclasses
import pathlib
from collections.abc import Iterator
from typing import Any

from bench_servers import REPOSITORY
from delayed_hosts import HOSTS
from production_mixes import SCRIPTS, TAG

from testbed import Server, redis_cli, wait_until
from testbed.ports import free_port
from testbed.tls import tls_server, usual

PASSWORD = "benchmark-password"
COPIES = {"group": 3, "cluster": 2}


@dataclasses.dataclass
class Deployment:
    """`primary` and `replicas` serve the keys of the workloads."""

    servers: list[Server]
    primary: Server
    replicas: list[Server]

    @property
    def client_options(self) -> list[str]:
        """The options for skein-loadgen."""
        options = ["-h", self.primary.host, "-p", str(self.primary.port), "-a", PASSWORD]
        if self.primary.tls:
            identity = pathlib.Path(self.primary.folder, "client.pem")
            identity.write_text(usual().certificate.read_text() + usual().key.read_text())
            options += ["-T", str(identity)]
        return options + [word for server in self.servers for word in ("-i", str(server.pid))]


def make_servers(binary: str, kind: str, tls: bool, options: dict[str, Any]) -> list[Server]:
    if tls:
        options = options | {"tls_replication": "yes", "tls_cluster": "yes"}
    make: Any = tls_server if tls else Server
    # Saves are off, because a sample is much shorter than the time between two of them.
    return [make(binary, host=host, password=PASSWORD, bind_source_addr=host, repl_diskless_sync_delay=0, auto_aof_rewrite_percentage=0,
                 **options) for host in HOSTS * (2 if kind == "cluster" else 1)]


def find_shard(servers: list[Server], copies: int, synchronous: bool) -> Deployment | None:
    for server in servers:
        with server.connect() as client:
            if not client.request("SET", TAG, "").startswith(b"+"):
                continue
        info = server.info()
        replicas = [other for other in servers if other.info("replication").items() >=
                    {"master_port": str(server.port), "master_host": server.host, "master_link_status": "up"}.items()]
        synchronous = synchronous or info.get("sync_replication_state", "off") != "off"
        if len(replicas) == copies - 1 and (not synchronous or info.get("sync_replicas_in_sync") == str(copies - 1)):
            return Deployment(servers, server, replicas)
    return None


@contextlib.contextmanager
def deploy(binary: str, kind: str, tls: bool = False, production: bool = True, aof: bool = True) -> Iterator[Deployment]:
    """With `production`, it starts Skein with the file in conf/. Otherwise it starts any server with its default replication,
    and without `aof` a cluster with its default node timeout too."""
    if production:
        servers = make_servers(binary, kind, tls, {"arguments": [str(REPOSITORY / f"conf/production-{kind}.conf")], "cluster_secret": PASSWORD})
        for server in servers:
            server.options["cluster-seeds"] = [each.address for each in servers]
            if kind == "group":
                server.options["group-discovery-port"] = free_port((server.host,))
    else:
        cluster = {"cluster_enabled": "yes", "cluster_node_timeout": 5000 if aof else None} if kind == "cluster" else {}
        servers = make_servers(binary, kind, tls, {"appendonly": "yes" if aof else None} | cluster)
        for server in servers[1:] if kind == "group" else ():
            server.options["replicaof"] = [servers[0].host, servers[0].port]
    with contextlib.ExitStack() as cleanup:
        for server in servers:
            cleanup.callback(server.stop)
            cleanup.callback(server.launch().kill)  # A graceful shutdown would wait for handovers.
        for server in servers:
            server.wait_ready()
        if kind == "cluster" and not production:
            redis_cli(*(usual().cli_words if tls else ()), "--cluster", "create", *(server.address for server in servers),
                      "--cluster-replicas", 1, "--cluster-yes", password=PASSWORD)
        deployment = wait_until(lambda: find_shard(servers, COPIES[kind], production), 60, "a primary with all replicas")
        for script in SCRIPTS:
            deployment.primary.ask("SCRIPT", "LOAD", script)
        yield deployment
