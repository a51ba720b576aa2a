#!/usr/bin/python3
"""Lets a release write its files, and archives them with the state that it reported. It needs root.

    make_files.py RELEASE SKEIN-SERVER
"""

import contextlib
import itertools
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
from collections.abc import Callable

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "integration"))

from testbed import Server, common_data, settle, wait_until  # noqa: E402
from testbed.clusters import info, own_id  # noqa: E402
from testbed.namespaces import run_on_hosts  # noqa: E402
from testbed.replication import wait_caught_up  # noqa: E402
from testbed.sentinels import Sentinel, all_say  # noqa: E402
from testbed.shared_settings import apply, library, wait_enabled  # noqa: E402
from testbed.stored_files import ARCHIVES, TAR, Deployments, read_data, read_node, read_sentinel, read_settings, read_users  # noqa: E402
from testbed.sync import OK, pause, wait_info, wait_reply  # noqa: E402

State = dict[str, object]
USER = ("app", "on", ">secret", "~app:*", "resetchannels", "&news.*", "+@read", "-keys", "+publish")
common_data.moment = lambda steps: 4102444800000 + steps * common_data.GRID  # The keys expire in the year 2100.


def fill(server: Server, deployments: Deployments, prefix: str, database: int = 0) -> None:
    """Writes small and large values of each type that the release has."""
    with server.connect() as client:
        def ask(*words: object) -> None:
            reply = client.request(*words)
            assert not reply.startswith(b"-") or b"unknown command" in reply and not deployments.since("preview-3"), (words, reply)

        ask("SELECT", database)
        common_data.fill_common(ask, prefix, deployments.since("preview-3"), large=140)
        if deployments.since("0.2.0"):
            ask("JSON.SET", f"{prefix}:json", "$", '{"name":"José","list":[1,2.5,null,true,{"a":"b"}]}')
            ask("JSON.ARRAPPEND", f"{prefix}:json", "$.list", '"more"')
            ask("PEXPIREAT", f"{prefix}:json", common_data.moment(0))
            ask("BF.RESERVE", f"{prefix}:bloom", 0.01, 30)
            ask("BF.MADD", f"{prefix}:bloom", *range(100))


def fill_aof(server: Server, deployments: Deployments, database: int = 0) -> None:
    """Leaves half of the data in the base AOF, and half in the incremental AOF, for which `database` is selected."""
    fill(server, deployments, "{a}base")
    if deployments.has_aof:
        server.wait_rewritten()
        server.ask("BGREWRITEAOF")
        server.wait_rewritten()
    fill(server, deployments, "{a}incr", database)


def load_function(server: Server, deployments: Deployments) -> None:
    if deployments.since("preview-3"):
        server.ask("FUNCTION", "LOAD", library("answer", 42))


def write_standalone(deployments: Deployments) -> State:
    server = deployments.standalone()
    (server.folder / "users.acl").touch()
    server.arguments[0].write_text("port 7000\nbind 127.0.0.1\nsave 3600 1\nrepl-diskless-sync-delay 0\n" +
                                   "appendonly yes\n" * deployments.has_aof +
                                   "aclfile users.acl\n" * deployments.since("preview-3") +
                                   "builtin-modules json bloom\n" * deployments.since("0.2.0"))
    load_function(server.start(), deployments)
    fill_aof(server, deployments, 9)
    server.ask("CONFIG", "SET", "maxmemory", "123mb", "client-output-buffer-limit", "pubsub 1mb 512kb 7", "masterauth", 'with "quotes" and\ta tab')
    server.ask("CONFIG", "REWRITE")
    state: State = {}
    if deployments.since("preview-3"):
        server.ask("ACL", "SETUSER", *USER)
        server.ask("ACL", "SAVE")
        state["users"] = read_users(server)
    cache = deployments.cache().start()
    wait_caught_up(server, cache)
    state["synced"] = read_data(server, deployments)
    server.ask("SET", "after-the-sync", 1)
    wait_caught_up(server, cache)
    cache.terminate()
    state |= {"data": read_data(server, deployments), "settings": read_settings(server)}
    assert server.terminate() == 0
    return state


def write_aof_of_commands(deployments: Deployments) -> State:
    server = deployments.aof_of_commands().start()
    load_function(server, deployments)
    fill_aof(server, deployments, 9)
    return {"data": read_data(server, deployments)}


def write_sentinel(deployments: Deployments) -> State:
    with contextlib.ExitStack() as stack:
        text = "sentinel monitor shop 127.0.0.1 7004 2\nsentinel down-after-milliseconds shop 4321\nsentinel failover-timeout shop 54321\n"
        primary = stack.enter_context(Server(deployments.binary, 7004))
        wait_caught_up(primary, stack.enter_context(Server(deployments.binary, 7005, replicaof=[primary.host, primary.port])))
        other = stack.enter_context(Sentinel(deployments.binary, text, port=7006))
        server = deployments.sentinel()
        server.arguments[0].write_text("port 7003\nbind 127.0.0.1\n" + text)
        server.start()
        wait_until(lambda: read_sentinel(server)["sentinels"] and all_say([other], num_other_sentinels="1"), 30)
        wait_reply(server, "SENTINEL FAILOVER shop", OK)
        wait_until(lambda: read_sentinel(server)["replicas"] == [primary.address], 60)
        state = read_sentinel(server)
        server.terminate()
        return state


def share_settings(servers: list[Server]) -> None:
    wait_enabled(servers)
    for change in (("ACL", "SETUSER", *USER), ("ACL", "SETUSER", "former", "on", ">secret"), ("ACL", "DELUSER", "former"),
                   ("CONFIG", "SET", "slowlog-max-len", 77), ("FUNCTION", "LOAD", library("shared", 7))):
        apply(servers[0], *change)


def write_cluster(deployments: Deployments) -> State:
    """A failover gives the data an earlier replication ID. Then all nodes crash together."""
    servers = former, primary, *voters = [server.start() for server in deployments.cluster()]
    former.ask("CLUSTER", "ADDSLOTS", *range(2, 16384))
    for slot, voter in enumerate(voters):
        voter.ask("CLUSTER", "ADDSLOTS", slot)
    for epoch, server in enumerate(servers, 1):
        server.ask("CLUSTER", "SET-CONFIG-EPOCH", epoch)
    for one, other in itertools.combinations(servers, 2):
        one.ask("CLUSTER", "MEET", other.host, other.port)
    wait_reply(primary, f"CLUSTER REPLICATE {own_id(former)}", OK)
    settle(servers)
    former.ask("SET", "{a}first", 1)
    earlier_id = former.info()["master_replid"]
    if deployments.has_aof:
        primary.wait_rewritten()
    primary.ask("CLUSTER", "FAILOVER")
    wait_info(former, role="slave")
    settle(servers)
    if deployments.since("0.2.0"):
        share_settings(servers)
    fill_aof(primary, deployments)
    wait_caught_up(primary, former)
    settle(servers)
    state = {"data": read_data(primary, deployments), "earlier_id": earlier_id}
    if deployments.since("0.2.0"):
        state["users"] = read_users(primary)
    for server in servers:
        server.ask("CLUSTER", "SAVECONFIG")
        if not deployments.has_aof:
            server.ask("SAVE")
    state["nodes"] = [read_node(server, deployments) for server in servers]
    pause(*servers)
    return state


def write_group(deployments: Deployments) -> State:
    """The nodes stop cleanly. The replica stops first and misses a write."""
    servers = [server.start() for server in deployments.group()]
    settle(servers)
    primary, replica = sorted(servers[:2], key=lambda server: server.info()["group_role"])
    share_settings(servers)
    fill_aof(primary, deployments, 9)
    wait_caught_up(primary, replica)
    replica.wait_rewritten()
    assert replica.terminate() == 0
    wait_reply(primary, "SET missed 1", OK)
    state = {"primary": servers.index(primary), "data": read_data(primary, deployments), "users": read_users(primary),
             "node": read_node(primary, deployments)}
    assert primary.terminate() == servers[2].terminate() == 0
    return state


def write_backup(deployments: Deployments) -> State:
    server = deployments.lone_node("source").start()
    server.ask("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
    wait_until(lambda: info(server)["cluster_state"] == "ok")
    load_function(server, deployments)
    fill(server, deployments, "key")
    subprocess.run([deployments.binary, "--backup", server.address, deployments.root / "backup"], check=True, stdout=subprocess.DEVNULL)
    state = {"data": read_data(server, deployments)}
    server.kill()
    subprocess.run(["rm", "-r", server.folder], check=True)
    return state


def main(release: str, binary: str) -> int:
    writers: dict[Callable[[Deployments], State], str] = {
        write_standalone: "preview-1", write_aof_of_commands: "preview-2", write_sentinel: "preview-2", write_cluster: "preview-1",
        write_backup: "0.1.0", write_group: "0.2.0"}
    with tempfile.TemporaryDirectory() as name:
        root, expected = pathlib.Path(name), {}
        for write, first_release in writers.items():
            deployments = Deployments(release, root, os.path.abspath(binary))
            try:
                if deployments.since(first_release):
                    expected[write.__name__.removeprefix("write_")] = write(deployments)
            finally:
                deployments.kill()
        for path in root.glob("s*/s*.conf"):
            path.write_text(re.sub(f"{name}/\\w+", ".", path.read_text()))
        (root / "expected.json").write_text(json.dumps(expected, indent=1))
        return subprocess.run([*TAR, "--exclude=server.log", "-cf", ARCHIVES / f"{release}.tar.xz", "-C", root, "."], check=False).returncode


if __name__ == "__main__":
    sys.exit(run_on_hosts(0, lambda namespaces: main(*sys.argv[1:]) if namespaces else 1))
