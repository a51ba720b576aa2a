"""Clusters with cluster-settings, and the checks that the tests in shared_settings/ have in common."""

import contextlib
import unittest

from .clusters import Cluster
from .resp import Connection, texts
from .sync import request, wait_info
from .waiting import wait_until

BUS_SECRET = "bus-secret-of-the-tests"
SHARING = {"cluster_settings": "yes", "cluster_secret": BUS_SECRET}


def as_map(pairs):
    return dict(zip(pairs[::2], pairs[1::2]))


def apply(server, *words):
    """Runs CLUSTER APPLY, and returns the pending addresses."""
    return as_map(texts(server.ask("CLUSTER", "APPLY", *words)))["pending"]


def listing(server):
    """Returns CLUSTER SETTINGS LIST, with the nodes by address."""
    found = as_map(texts(server.ask("CLUSTER", "SETTINGS", "LIST")))
    return found | {"nodes": {node["address"]: node for node in map(as_map, found["nodes"])}}


def setting(server, name):
    return texts(server.ask("CONFIG", "GET", name))[1]


def accepts(server, user, password):
    with Connection(server.port, server.host) as client:
        return client.request("AUTH", user, password) == b"+OK\r\n"


def library(name, result, function=None):
    return (f"#!lua name={name}\nredis.register_function{{function_name='{function or name}', "
            f"callback=function() return {result} end, flags={{'no-writes'}}}}")


def wait_function(servers, name, result):
    """A `result` of None waits for the function to be gone."""
    wanted = b"-ERR Function not found\r\n" if result is None else b":%d\r\n" % result
    wait_until(lambda: all(request(server, "FCALL_RO", name, 0) == wanted for server in servers), what=f"{name} to give {result}")


def wait_enabled(servers):
    """Waits until all nodes know that all others take part, which the first change needs."""
    wait_until(lambda: all(sum(node["enabled"] for node in listing(server)["nodes"].values()) == len(servers) for server in servers))


@contextlib.contextmanager
def sharing_cluster(count=3, replicas=0, **options):
    """A cluster that has formed from seeds. Its first servers are the primaries."""
    cluster = Cluster(count=count, cluster_replicas=replicas, repl_diskless_sync_delay=0, **SHARING, **options)
    cluster.options["cluster-seeds"] = [f"127.0.0.1:{port}" for port in cluster.ports]
    try:
        for server in cluster.start().servers:
            wait_info(server, ready=1)
        cluster.settle()
        wait_enabled(cluster.servers)
        cluster.servers.sort(key=lambda server: server.info()["role"])
        yield cluster
    finally:
        for server in cluster.servers:
            server.kill()  # This skips the shutdown handovers.
        cluster.stop()


class SharingTest(unittest.TestCase):
    servers: list

    def change(self, *words, at=0):
        """Applies a change. On a busy machine a running node can be pending, and then this waits for it."""
        pending = apply(self.servers[at], *words)
        self.wait_current([server for server in self.servers if server.address in pending], at)
        return pending

    def wait_current(self, servers=None, at=0):
        def is_current():
            found = listing(self.servers[at])
            return all(found["nodes"][server.address]["version"] == found["version"]
                       for server in (self.servers if servers is None else servers) if server.running())
        if servers != []:
            wait_until(is_current, what="the running nodes to apply the change")

    def release(self, *names):
        self.servers[0].ask("CLUSTER", "SETTINGS", "RELEASE", *names)
        self.wait_current()

    def assert_error(self, reply, pattern):
        self.assertRegex(reply.decode(), f"^-.*(?:{pattern})")

    def assert_refused(self, pattern, *words, client=None):
        """Checks the error of a CLUSTER APPLY, and that there is no new version."""
        before = listing(self.servers[0])["version"]
        words = ("CLUSTER", "APPLY", *words)
        self.assert_error(client.request(*words) if client else request(self.servers[0], *words), pattern)
        self.assertEqual(before, listing(self.servers[0])["version"])

    def assert_locked(self, server, *words):
        self.assert_error(request(server, *words), "CLUSTER APPLY.*cluster-settings-ignore")

    def log_in(self, server, user, password):
        client = self.enterContext(Connection(server.port, server.host))
        client.ask("AUTH", user, password)
        return client
