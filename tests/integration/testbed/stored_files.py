"""The deployments in tests/data/releases, and how their state is read. The generator of those files and their test share this.

The servers have fixed ports, which their files name. Both programs therefore run in a private network namespace.
"""

import hashlib
import re

from .clusters import info, nodes, own_id
from .common_data import read_key
from .resp import parse_reply, texts
from .servers import REPOSITORY, Server
from .shared_settings import SHARING, as_map, listing, setting
from .sync import request

ARCHIVES = REPOSITORY / "tests/data/releases"
RELEASES = ("preview-1", "preview-2", "preview-3", "0.1.0", "0.2.0", "0.3.0", "0.4.0")
# This keeps the extended attributes and exact modification times, by which a server recognizes its own files.
TAR = ("tar", "--xz", "--format=posix", "--xattrs", "--xattrs-include=user.*")


class Deployments:
    """Returns servers for the directories under `root`, with the features that `release` has. It does not start them."""

    def __init__(self, release, root, binary=None):
        self.release, self.root, self.binary = release, root, binary
        self.servers = []
        self.has_aof = self.since("preview-2")

    def since(self, release):
        return RELEASES.index(self.release) >= RELEASES.index(release)

    def server(self, name, port, **options):
        (self.root / name).mkdir(parents=True, exist_ok=True)
        modules = ["json", "bloom"] if self.since("0.2.0") else None
        self.servers.append(Server(self.binary, port, folder=self.root / name, builtin_modules=modules, repl_diskless_sync_delay=0, **options))
        return self.servers[-1]

    def configured(self, name, port, *arguments):
        """Returns a server that takes all settings from its file."""
        server = self.server(name, port)
        server.options, server.arguments = {}, [server.folder / f"{name}.conf", *arguments]
        return server

    def standalone(self):
        return self.configured("standalone", 7000)

    def aof_of_commands(self):
        return self.server("aof-of-commands", 7001, appendonly="yes", appendfsync="always", aof_use_rdb_preamble="no")

    def cache(self):
        """Returns a replica without persistence, which has only the file of its full sync."""
        return self.server("cache", 7002, replicaof=["127.0.0.1", 7000])

    def sentinel(self):
        return self.configured("sentinel", 7003, "--sentinel")

    def cluster(self):
        """Returns the two nodes of the shard that has the data, and two primaries with one slot each."""
        options = {"cluster_enabled": "yes", "cluster_node_timeout": 600_000}
        options |= {"appendonly": "yes", "appendfsync": "always"} if self.has_aof else {"save": [3600, 1]}
        if self.since("0.1.0"):
            options |= {"sync_replication": "yes", "cluster_failback": "no"}
        if self.since("0.2.0"):
            options |= {"cluster_quorum": "nodes"} | SHARING
        return [self.server(f"cluster/{port}", port, **options) for port in range(7010, 7014)]

    def group(self):
        """Returns two data nodes and a witness."""
        seeds = [f"127.0.0.1:{port}" for port in range(7020, 7023)]
        return [self.server(f"group/{port}", port, group_name="shop", cluster_seeds=seeds, cluster_node_timeout=600_000, appendonly="yes",
                            group_discovery_port=port + 10, cluster_witness="yes" if port == 7022 else None, **SHARING)
                for port in range(7020, 7023)]

    def lone_node(self, name):
        """Returns the source or target of a backup."""
        return self.server(name, 7040, cluster_enabled="yes")

    def kill(self):
        for server in self.servers:
            if server.process:
                server.kill()


def read_value(client, key, field_expiries):
    kind = client.ask("TYPE", key)
    if kind == b"ReJSON-RL":
        return client.ask("JSON.GET", key), client.ask("PEXPIRETIME", key)
    if kind in (b"MBbloom--", b"bloomfltr"):
        return client.ask("BF.MEXISTS", key, *range(200)), client.ask("BF.INFO", key, "CAPACITY"), client.ask("BF.CARD", key)
    return read_key(client.ask, key, field_expiries)


def read_data(server, deployments):
    """Returns a digest of each key's type, value and expiry, and the code of the functions."""
    data = {}
    with server.connect() as client:
        for database in server.info("keyspace"):
            client.ask("SELECT", database[2:])
            for key in texts(client.ask("KEYS", "*")):
                value = read_value(client, key, deployments.since("preview-3"))
                data[f"{database} {key}"] = hashlib.sha256(repr(value).encode()).hexdigest()[:16]
        if deployments.since("preview-3"):
            data["functions"] = sorted(as_map(each)["library_code"] for each in texts(client.ask("FUNCTION", "LIST", "WITHCODE")))
    return data


def read_users(server):
    """Returns the users, and what `app` may do. The text of the rules is not compared, because it depends on the release."""
    with server.connect() as client:
        commands = ("AUTH app wrong", "AUTH app secret", "GET app:1", "GET other", "SET app:1 x", "KEYS *", "PUBLISH news.1 x", "PUBLISH other x")
        replies = {command: client.request(*command.split()) for command in commands}
    return sorted(texts(server.ask("ACL", "USERS"))), [command for command, reply in replies.items() if reply.startswith((b"-NOPERM", b"-WRONGPASS"))]


def read_settings(server):
    return {name: setting(server, name) for name in ("maxmemory", "masterauth", "slowlog-max-len", "client-output-buffer-limit")}


def read_node(server, deployments):
    """Returns what a node of a cluster or group keeps in nodes.conf and the files beside it."""
    fields = server.info()
    state = {"record": fields.get("sync_record"), "members": sorted(re.findall(r"id=\w+", str(
        [value for name, value in fields.items() if re.match(r"sync_node\d", name)])))}
    if not state["members"]:  # A shard that has yet to turn on reports record 0.
        state["record"] = None
    if "group_name" in fields:
        state["nodes"] = sorted(re.sub(",(health|ip)=[^,]*", "", value) for name, value in fields.items() if name.startswith("group_node"))
    else:
        state |= {"id": own_id(server), "epoch": info(server)["cluster_current_epoch"],
                  "nodes": {node: [row["address"], row["master"], row["slots"], row["slots"] and row["epoch"]] for node, row in nodes(server).items()}}
    if deployments.since("0.2.0"):
        shared = listing(server)
        state["shared"] = shared["version"], shared["names"], shared["deleted"], setting(server, "slowlog-max-len"), texts(server.ask("ACL", "USERS"))
    return state


def read_sentinel(server):
    def ask(subcommand):
        return texts(parse_reply(request(server, "SENTINEL", subcommand, "shop"))[1])

    primary = as_map(ask("MASTER"))
    return {"id": server.ask_text("SENTINEL", "MYID"),
            "primary": {name: primary[name] for name in ("ip", "port", "quorum", "config-epoch", "down-after-milliseconds", "failover-timeout")},
            "replicas": [as_map(each)["name"] for each in ask("REPLICAS")],
            "sentinels": [[as_map(each)[name] for name in ("runid", "port")] for each in ask("SENTINELS")]}
