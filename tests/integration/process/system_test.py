#!/usr/bin/python3
"""Tests the server under seccomp filters, with failing system calls, with a signal during a save, and as PID 1."""

import errno
import os
import pathlib
import signal
import socket
import ssl
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Cluster, Server, beyond_redis, free_port, request_bytes, wait_until  # noqa: E402
from testbed.filters import DEBIANS_UNIT, under  # noqa: E402
from testbed.mounts import after, is_permitted, needs_mounts  # noqa: E402
from testbed.procfs import descriptors_of  # noqa: E402
from testbed.replication import follow, wait_caught_up  # noqa: E402
from testbed.resp import Closed  # noqa: E402
from testbed.sentinels import Sentinel, all_say  # noqa: E402
from testbed.tls import usual  # noqa: E402

# systemd units from before 2020 allow neither io_uring nor close_range.
OLD_UNIT = [*DEBIANS_UNIT, "io_uring_setup", "io_uring_enter", "io_uring_register", "close_range"]


def children(pid):
    """Returns {pid: process state} for the children of `pid`."""
    found = {}
    for path in pathlib.Path("/proc").glob("[0-9]*/stat"):
        try:
            state, parent = path.read_text().rpartition(")")[2].split()[:2]
        except OSError:
            continue
        if int(parent) == pid:
            found[int(path.parent.name)] = state
    return found


class SystemTest(unittest.TestCase):
    def start(self, server):
        self.addCleanup(server.stop)
        return server.start()

    def wait_saved(self, server):
        wait_until(lambda: server.info("persistence")["rdb_bgsave_in_progress"] == "0", 30, "the save")
        self.assertEqual("ok", server.info("persistence")["rdb_last_bgsave_status"])


class ContainerMemoryLimit(SystemTest):
    FILES = ["/sys/fs/cgroup/memory.max", "/sys/fs/cgroup/memory/memory.limit_in_bytes"]
    LIMIT, CEILING = 64 << 20, 32 << 20

    def start_limited(self, **options):
        limits = f"mount -t tmpfs none /sys/fs/cgroup && mkdir /sys/fs/cgroup/memory && echo {self.LIMIT} | tee {' '.join(self.FILES)} >/dev/null"
        return self.start(Server(prefix=after(limits), **options))

    def lift_limit(self, server):
        for file in self.FILES:
            pathlib.Path(f"/proc/{server.pid}/root{file}").write_text("max\n")
        wait_until(lambda: server.info()["container_memory_limit"] == "0")

    def write_beyond_the_ceiling(self, server):
        """Returns the first word of the last reply."""
        with server.connect() as client:
            return [client.request("SET", number, bytes(10_000)) for number in range(4000)][-1].split()[0]

    @needs_mounts
    def test_writes_are_refused_until_the_limit_is_lifted(self):
        server = self.start_limited()
        self.assertEqual([str(self.LIMIT), "0", str(self.CEILING)],
                         [server.info()[name] for name in ("container_memory_limit", "maxmemory", "maxmemory_effective")])
        self.assertEqual(b"-OOM", self.write_beyond_the_ceiling(server))
        self.assertIn(b"the container's memory limit of 64 MiB is nearly reached", server.ask("CLUSTER", "DOCTOR", "JSON"))
        self.assertIn("are refused (OOM). Raise that limit", server.log())
        self.lift_limit(server)
        self.assertEqual(b"+OK", self.write_beyond_the_ceiling(server))

    @needs_mounts
    def test_a_cache_evicts_below_a_higher_maxmemory(self):
        server = self.start_limited(maxmemory="1gb", maxmemory_policy="allkeys-lru")
        self.assertEqual(b"+OK", self.write_beyond_the_ceiling(server))
        self.assertGreater(int(server.info()["evicted_keys"]), 0)
        self.assertEqual(1, server.log().count("so keys are evicted"))

    @needs_mounts
    def test_refusals_of_large_writes_are_reported(self):
        server = self.start_limited()
        with server.connect() as client:
            for _ in range(3):
                self.assertRegex(client.request("SETRANGE", "key", self.CEILING, "x"), b"^-OOM")
            client.ask("SET", "small", "1")
        self.assertEqual(1, server.log().count("are refused (OOM). Raise that limit"))
        self.assertIn(b"kMemoryFull", server.ask("CLUSTER", "DOCTOR", "JSON"))
        self.lift_limit(server)
        self.assertNotIn(b"kMemoryFull", server.ask("CLUSTER", "DOCTOR", "JSON"))

    @needs_mounts
    def test_a_replica_keeps_all_keys_of_its_primary(self):
        primary, replica = self.start(Server(repl_diskless_sync_delay=0)), self.start_limited(maxmemory_policy="allkeys-lru")
        follow(replica, primary)
        self.write_beyond_the_ceiling(primary)
        wait_caught_up(primary, replica)
        self.assertEqual(4000, replica.ask("DBSIZE"))

    @needs_mounts
    def test_a_reply_must_fit_unless_a_hard_limit_is_configured(self):
        server = self.start_limited()
        server.ask("SADD", "set", bytes(1 << 20))
        with server.connect() as client:
            self.assertEqual(10, len(client.ask("SRANDMEMBER", "set", -10)))
            self.assertRaises(Closed, client.request, "SRANDMEMBER", "set", -40)
        self.assertIn("The container's free memory allows", server.log())
        server.ask("CONFIG", "SET", "client-output-buffer-limit", "normal 50mb 0 0")
        self.assertEqual(40, len(server.ask("SRANDMEMBER", "set", -40)))


class TaskLimit(SystemTest):
    # glibc falls back to clone, and passes these flags for a thread.
    NO_THREADS = [f"clone3:{errno.ENOSYS}", f"clone:{errno.EAGAIN}:0={0x3d0f00}"]

    @beyond_redis
    def test_a_server_that_cannot_start_threads_keeps_its_data(self):
        server = self.start(Server(prefix=["env", "SKEIN_TEST_IO_THREADS=2", *under(*self.NO_THREADS)], appendonly="yes", appendfsync="always"))
        self.assertIn("Running with fewer I/O threads than configured: cannot start a thread", server.log())
        server.ask("MSET", *(word for number in range(500) for word in (number, number)))
        with server.connect() as client:
            self.assertRegex(client.request("BGREWRITEAOF"), b"^-ERR Can't execute an AOF background rewriting")
            self.assertIn("Can't rewrite append only file in background: cannot start a thread", server.log())
            client.ask("SET", "after the refusal", 1)
            self.assertRegex(client.request("MIGRATE", "localhost", server.port, 0, 1, 5000), b"^-IOERR .* connecting")
        self.assertEqual(0, server.terminate())
        server.start()
        wait_until(lambda: server.ask("DBSIZE") == 501)
        server.ask("FLUSHALL", "ASYNC")
        wait_until(lambda: server.info()["lazyfree_pending_objects"] == "0")

    @beyond_redis
    def test_only_the_tls_connection_fails(self):
        port = free_port()
        server = self.start(Server(prefix=under(*self.NO_THREADS), tls_port=port, **usual().directives))
        with socket.create_connection((server.host, port), 10) as plain:
            self.assertRaises((ssl.SSLError, ConnectionError), usual().context().wrap_socket, plain, server_hostname=server.host)
        wait_until(lambda: "cannot start a thread" in server.log())
        self.assertEqual(b"PONG", server.ask("PING"))


class SeccompFilter(SystemTest):
    def serve_many(self, server):
        clients = [server.connect() for _ in range(10)]
        server.signal(signal.SIGSTOP)  # Make all requests arrive in one event loop iteration.
        for client in clients:
            client.send(request_bytes("PING"))
        server.signal(signal.SIGCONT)
        for client in clients:
            self.assertEqual(b"+PONG\r\n", client.read_reply())
            client.close()

    @beyond_redis
    def test_a_primary_and_its_replica(self):
        for rules in (DEBIANS_UNIT, OLD_UNIT):
            with self.subTest(len(rules)):
                servers = [Server(prefix=under(*rules), appendonly="yes", save="3600 1", repl_diskless_sync_delay=0, maxclients=5000) for _ in range(2)]
                for server in servers:
                    file = server.folder / "redis.conf"
                    file.write_text("".join(f"{whose}_cpulist 0\n" for whose in ("server", "bio", "bgsave", "aof_rewrite")))
                    if os.geteuid() == 0:
                        os.chown(file, 1, 1)
                    server.arguments = [file]
                primary, replica = map(self.start, servers)
                announced = primary.info()["io_uring_active"]
                self.serve_many(primary)
                if rules is OLD_UNIT:
                    self.assertEqual("0", announced)
                elif "io_uring" in str(descriptors_of(primary.pid)):
                    self.assertEqual("1", announced)
                follow(replica, primary)
                primary.ask("SET", "key", "value")
                primary.ask("BGSAVE")
                self.wait_saved(primary)
                primary.ask("BGREWRITEAOF")
                wait_until(lambda server=primary: "AOF rewrite finished successfully" in server.log(), 30, "the rewrite")
                wait_caught_up(primary, replica)
                self.assertIn("system call filter forbids it", primary.log())
                for server in (replica, primary):
                    server.ask("CONFIG", "REWRITE")
                    self.assertEqual(0, server.terminate())

    def test_a_cluster(self):
        with Cluster(prefix=under(*DEBIANS_UNIT), repl_diskless_sync_delay=0) as cluster:
            cluster.create()
            cluster.settle()
            self.assertEqual(0, cluster.servers[0].terminate())
            self.assertEqual(5, len(cluster.alive()))

    def test_a_sentinel(self):
        primary = self.start(Server(prefix=under(*DEBIANS_UNIT), repl_diskless_sync_delay=0))
        replica = self.start(Server(prefix=under(*DEBIANS_UNIT)))
        follow(replica, primary)
        text = (f"sentinel monitor shop 127.0.0.1 {primary.port} 1\nsentinel down-after-milliseconds shop 1000\n"
                "sentinel notification-script shop /bin/true\n")
        sentinel = self.start(Sentinel(text=text, prefix=under(*DEBIANS_UNIT)))
        wait_until(lambda: all_say([sentinel], num_slaves="1"), 20, "the replica to be known")
        primary.kill()
        wait_until(lambda: all_say([sentinel], port=str(replica.port)), 30, "the failover")
        self.assertEqual(0, sentinel.terminate())

    @beyond_redis
    @unittest.skipUnless(os.geteuid() == 0, "only root gives files away")
    def test_a_file_keeps_its_owner_where_the_filter_allows_that(self):
        server = Server(prefix=under("mbind"))
        file = server.folder / "redis.conf"
        file.write_text("")
        os.chown(file, 1, 1)
        server.arguments = [file]
        self.start(server).ask("CONFIG", "REWRITE")
        self.assertEqual((1, 1), (file.stat().st_uid, file.stat().st_gid))


@beyond_redis
class FailingSystemCalls(SystemTest):
    def test_without_close_range_a_debugging_child_keeps_only_its_own_socket(self):
        server = self.start(Server(prefix=under(f"close_range:{errno.ENOSYS}")))
        with server.connect(), server.connect() as client:
            client.ask("SCRIPT", "DEBUG", "YES")
            client.request("EVAL", "return 1", 0)
            child, = children(server.pid)
            held = [name for number, name in descriptors_of(child).items() if number > 2]
        self.assertEqual(1, sum(name.startswith("socket:") for name in held), held)

    def test_client_is_disconnected_if_epoll_ctl_fails(self):
        add, highest = 1, 60
        # The listeners have their own epoll set, which is registered in the clients' set.
        one_thread = ["env", "-u", "SKEIN_TEST_IO_THREADS"]  # Other threads have epoll sets of their own.
        with Server(prefix=one_thread) as alike:
            one, other = (str(number) for number, name in descriptors_of(alike.pid).items() if "eventpoll" in name)
            members = [line.split()[:2] for line in pathlib.Path(f"/proc/{alike.pid}/fdinfo/{one}").read_text().splitlines()]
            of_clients = one if ["tfd:", other] in members else other
        server = self.start(Server(prefix=[*one_thread, *under(f"epoll_ctl:{errno.ENOSPC}:0={of_clients}:1={add}:2>{highest}")]))
        clients, answers = [server.connect() for _ in range(highest + 10)], []
        for client in clients:
            try:
                answers.append(client.request("PING"))
            except (Closed, ConnectionError):
                answers.append(None)
        self.assertEqual({b"+PONG\r\n", None}, set(answers))
        self.assertIn("max_user_watches", server.log())
        self.assertEqual(answers.count(b"+PONG\r\n"), len(clients[0].ask("CLIENT", "LIST").splitlines()))
        for client in clients:
            client.close()


@beyond_redis
class Signals(SystemTest):
    def test_sigterm_cancels_a_background_save_and_saves_the_data(self):
        server = self.start(Server(save="3600 1000"))
        server.ask("MSET", *(word for number in range(20) for word in (f"key:{number}", number)))
        server.ask("CONFIG", "SET", "rdb-key-save-delay", 60_000_000)
        server.ask("BGSAVE")
        wait_until(lambda: list(server.folder.glob("temp-*")), 10, "the temporary RDB file")
        server.ask("CONFIG", "SET", "rdb-key-save-delay", 0)
        self.assertEqual(0, server.terminate())
        self.assertEqual([], list(server.folder.glob("temp-*")))
        self.assertEqual(20, server.start().ask("DBSIZE"))


@unittest.skipUnless(is_permitted("--pid", "--fork", "--mount-proc"), "namespaces of processes are not permitted here")
class RunningAsPid1(SystemTest):
    PREFIX = ["unshare", "--pid", "--fork", "--mount-proc", "--kill-child"]

    def leave_orphans(self, server):
        first = next(iter(children(server.pid)))
        self.addCleanup(server.kill)
        subprocess.run(["nsenter", "-t", str(first), "-p", "sh", "-c", "for i in 1 2 3 4 5; do (true &); done"], check=True)
        return first

    @beyond_redis
    def test_server_reaps_orphans_and_still_gets_bgsave_results(self):
        server = self.start(Server(prefix=self.PREFIX, hz=500))
        first = self.leave_orphans(server)
        for _ in range(50):
            server.ask("BGSAVE")
            self.wait_saved(server)
        wait_until(lambda: not children(first), 10, "no orphan to be left")

    def test_sentinel_reaps_orphans(self):
        first = self.leave_orphans(self.start(Sentinel(prefix=self.PREFIX)))
        wait_until(lambda: not children(first), 10, "no orphan to be left")


if __name__ == "__main__":
    unittest.main()
