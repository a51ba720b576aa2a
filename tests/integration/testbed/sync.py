"""Small clusters with synchronous replication, and the checks that the tests in sync/ share."""

import contextlib
import itertools
import os
import select
import signal
import threading
import unittest

from .clusters import Cluster, nodes, own_id, unless_loading
from .findings import findings
from .resp import Closed, request_bytes
from .shards import find_shards, healthy_roles
from .waiting import wait_until

# The node timeout is longer than any wait in a test, so no test can pass or fail because it has expired.
DEFAULTS = {"sync_replication": "yes", "cluster_node_timeout": 600_000, "repl_diskless_sync_delay": 0,
            "cluster_failback": "no", "cluster_allow_replica_migration": "no"}
OK = b"+OK\r\n"


def pause(*servers):
    """Sends SIGSTOP, and returns when the processes have stopped."""
    for server in servers:
        server.signal(signal.SIGSTOP)
        os.waitid(os.P_PID, server.pid, os.WSTOPPED | os.WNOWAIT)


def resume(*servers):
    for server in servers:
        server.signal(signal.SIGCONT)


def configure(servers, name, value):
    """Changes a setting now and for later restarts."""
    for server in servers:
        server.ask("CONFIG", "SET", name, value)
        server.options[name] = value


def wait_info(server, **fields):
    wanted = {name: str(value) for name, value in fields.items()}
    wait_until(lambda: wanted.items() <= server.info().items(), 30, f"{fields} at {server.address}")


def wait_finding(server, name):
    return wait_until(lambda: findings(server).get(name), 30, f"{name} at {server.address}")


def wait_log(server, text):
    wait_until(lambda: text in server.log(), 30, f"'{text}' in the log of {server.address}")


def request(server, *words):
    """Returns the reply as bytes, even if it is an error."""
    with server.connect() as client:
        return client.request(*words)


def wait_reply(server, command, reply):
    wait_until(lambda: request(server, *command.split()).startswith(reply), 30, f"{reply} for {command} at {server.address}")


def has_input(client):
    return bool(client.data or select.select([client.socket], [], [], 0)[0])


class Counter:
    """Increments one key in a thread. It follows MOVED, and tries the next server after any failure."""

    def __init__(self, servers):
        self.values = []  # The acknowledged values. One that does not exceed its predecessor shows a lost write.
        self.errors = []
        self.disconnects = 0
        self._servers = servers
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def wait_progress(self):
        goal = len(self.values) + 10
        wait_until(lambda: len(self.values) >= goal, 30, "acknowledged writes")

    def stop(self):
        self._stop.set()
        self._thread.join()

    def _run(self):
        target = None
        for attempt in itertools.count():
            try:
                target = self._write_to(target or self._servers[attempt % len(self._servers)])
            except (OSError, Closed):
                self.disconnects += 1
                target = None
            if self._stop.wait(0.01):
                return

    def _write_to(self, server):
        """Writes until the first error reply, and returns the server that it redirects to, if any."""
        with server.connect() as client:
            while not self._stop.wait(0.002):  # The delay only saves CPU time.
                reply = client.request("INCR", "counter").decode()
                if reply.startswith("-MOVED"):
                    return next(each for each in self._servers if each.address == reply.split()[2])
                if reply.startswith("-"):
                    self.errors.append(reply)
                    break
                self.values.append(int(reply[1:]))
        return None


class SyncTest(unittest.TestCase):
    def launch(self, binaries, kind=Cluster, **options):
        """Starts a node for each binary, where None is the server under test. They do not know each other yet."""
        self.cluster = kind(binaries, **(DEFAULTS | options))
        self.servers = self.cluster.servers
        self.addCleanup(self.cluster.stop)
        self.addCleanup(lambda: [server.kill() for server in self.servers])  # This skips the shutdown handovers.
        self.cluster.start()

    def form(self, bus_ports=None):
        """Makes the first two nodes the shard under test. The others are primaries with one slot each."""
        self.primary, self.replica, *self.voters = self.servers
        self.primary.ask("CLUSTER", "ADDSLOTSRANGE", len(self.voters), 16383)
        for slot, voter in enumerate(self.voters):
            voter.ask("CLUSTER", "ADDSLOTS", slot)
        for epoch, server in enumerate(self.servers, 1):
            server.ask("CLUSTER", "SET-CONFIG-EPOCH", epoch)
        for one, other in itertools.combinations(self.servers, 2):
            one.ask("CLUSTER", "MEET", other.host, other.port, *([bus_ports[other]] if bus_ports else []))
        self.replicate(self.replica, self.primary)
        self.cluster.settle()

    def start(self, voters=0, **options):
        """Starts a shard with its replica in sync. It can fail over automatically only with two more voters."""
        self.launch([None] * (2 + voters), **options)
        self.form()
        self.wait_in_sync()

    def replicate(self, replica, primary):
        primary_id = own_id(primary)
        wait_until(lambda: primary_id in nodes(replica), 30, "the replica to know its primary")
        replica.ask("CLUSTER", "REPLICATE", primary_id)

    def wait_in_sync(self):
        """Waits until the shard is healthy, and updates self.primary and self.replica."""
        def roles():
            found = healthy_roles((self.primary, self.replica), True)
            return found and found.replica.info()["ready"] == "1" and found

        self.primary, self.replica = wait_until(lambda: unless_loading(roles), 30, "the replica to be in sync")
        self.cluster.wait_agreed()

    def create_three_shards(self, **options):
        self.launch([None] * 6, **options)
        self.cluster.create()
        wait_until(lambda: all(len(shard.servers) == 2 for shard in find_shards(self.servers)), 30, "a replica in each shard")
        self.wait_all_in_sync()

    def wait_all_in_sync(self):
        self.cluster.settle()
        shards = find_shards(self.servers)
        wait_until(lambda: all(healthy_roles(shard.servers, True) for shard in shards), 30, "every replica to be in sync")

    def fail_over(self):
        self.replica.ask("CLUSTER", "FAILOVER")
        self.primary, self.replica = self.replica, self.primary
        wait_info(self.primary, role="master")
        wait_info(self.replica, master_link_status="up")

    def kill_primary(self, pause_replica=False):
        """Kills the primary while its replica is in sync, and returns it."""
        # On a busy machine the replica could otherwise be removed as too slow just before the kill.
        self.primary.ask("CONFIG", "SET", "min-sync-replicas", 1)
        self.wait_in_sync()
        if pause_replica:
            pause(self.replica)
        self.primary.kill()
        return self.primary

    def send(self, *commands):
        """Sends a pipeline to the primary on a new connection. A command is a tuple, or a string to split."""
        client = self.enterContext(self.primary.connect())
        client.send(b"".join(request_bytes(*(each.split() if isinstance(each, str) else each)) for each in commands))
        return client

    def assert_held(self, *clients):
        """Checks that the primary holds the replies of exactly these clients, and has sent them nothing."""
        wait_until(lambda: any(map(has_input, clients)) or self.primary.info().get("sync_held_clients") == str(len(clients)),
                   15, f"{len(clients)} held clients")
        self.assertEqual({}, {index: client.socket.recv(100) for index, client in enumerate(clients) if has_input(client)},
                         "replies were sent before the commit")

    @contextlib.contextmanager
    def counting(self):
        """Runs a Counter before, during and after the block, and checks that no acknowledged write was lost."""
        counter = Counter(self.servers)
        try:
            counter.wait_progress()
            yield counter
            counter.wait_progress()
        finally:
            counter.stop()
        self.assertEqual([], [pair for pair in itertools.pairwise(counter.values) if pair[1] <= pair[0]], "lost writes")
