"""Checks that an operation on a cluster does not disturb the clients that write to it."""

import contextlib

from .clusters import view
from .waiting import wait_until
from .writers import ClusterWriter


def roles(server):
    return {node: (master, epoch) for node, (_, _, master, epoch, _) in view(server).items()}


@contextlib.contextmanager
def unharmed(case, cluster):
    """Runs writers during the block and yields a function that waits for more writes.

    Afterwards, asserts that no write was refused or lost and that no failover happened.
    """
    before = roles(cluster.servers[0])
    writers = [ClusterWriter(cluster.servers, f"steady{number}").start() for number in range(2)]

    def wait_for_more_writes():
        counts = [len(writer.acknowledged) + 50 for writer in writers]
        wait_until(lambda: all(len(writer.acknowledged) > count for writer, count in zip(writers, counts)), 15, "writes")

    try:
        wait_for_more_writes()
        yield wait_for_more_writes
        wait_for_more_writes()
    finally:
        for writer in writers:
            writer.stop()
    case.assertEqual([(0, 0)] * 2, [(writer.refused, writer.unknown) for writer in writers])
    case.assertEqual(before, roles(cluster.servers[0]))
    cluster.wait_agreed()
    written = sum(len(writer.acknowledged) for writer in writers)
    for role in ("master", "slave"):
        holders = [server for server in cluster.servers if server.info("replication")["role"] == role]
        wait_until(lambda each=holders: sum(count_keys(server) for server in each) == written, 15, f"each {role}'s keys")


def count_keys(server):
    return len(server.ask("KEYS", "steady*"))
