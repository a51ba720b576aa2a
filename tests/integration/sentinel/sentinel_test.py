#!/usr/bin/python3
"""Tests that three Sentinels (Skein, Redis or a mix) discover each other and the replicas, and replace a failed primary.

Both kinds of Sentinel monitor Skein servers. Skein Sentinels also monitor Redis servers.
"""

import concurrent.futures
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

import redis  # noqa: E402
import redis.sentinel  # noqa: E402

from testbed import Server, server_binary, wait_until  # noqa: E402
from testbed.packages import node_packages  # noqa: E402
from testbed.resp import Closed, parse_reply  # noqa: E402
from testbed.sentinels import Sentinel, all_say  # noqa: E402

STOCK = "redis-server"
OURS = server_binary()
CONFIGURATION = """{before}sentinel monitor shop {host} {primary} 2
sentinel down-after-milliseconds shop 3000
sentinel failover-timeout shop 5000
{after}"""


class Watched:
    """Starts a primary, two replicas, and one Sentinel for each binary in `sentinels_of`."""

    servers = None
    sentinels_of = ()
    host = "127.0.0.1"  # The primary's host in sentinel.conf.
    options = {}
    links = "up"  # The replicas' expected initial master_link_status.
    before = after = ""  # Extra lines at the start and end of sentinel.conf.
    password = None  # The Sentinels' password.

    def setUp(self):
        self.primary = self.launch(**self.options)
        self.replicas = [self.launch(replicaof=f"{self.host} {self.primary.port}", **self.options) for _ in range(2)]
        wait_until(lambda: all(self.link(replica) == self.links for replica in self.replicas), 15, "the replicas' links")
        self.sentinels = [self.watch(binary) for binary in self.sentinels_of]

    def launch(self, **options):
        server = Server(self.servers, **options).start()
        self.addCleanup(server.stop)
        return server

    def watch(self, binary, **options):
        text = CONFIGURATION.format(primary=self.primary.port, host=self.host, before=self.before, after=self.after)
        sentinel = Sentinel(binary, text, password=self.password, **options)
        self.addCleanup(sentinel.stop)
        return sentinel.start()

    @staticmethod
    def again(ask):
        """Calls `ask` and retries on a disconnect, because a Sentinel kills the clients of each server that it reconfigures."""
        for _ in range(3):
            try:
                return ask()
            except (Closed, ConnectionError):
                pass
        return ask()

    def replication(self, server):
        """Returns the fields of the server's INFO replication."""
        return self.again(lambda: server.info("replication"))

    def heir(self):
        """Returns the replica that has been promoted, or None if there is none yet."""
        return next((each for each in self.replicas if self.replication(each)["role"] == "master"), None)

    def link(self, server):
        return self.replication(server).get("master_link_status", "up")

    def count(self):
        """Sends INCR to the primary until it fails, and returns the last acknowledged value."""
        count = 0
        try:
            with self.primary.connect() as client:
                while (reply := client.request("INCR", "count")).startswith(b":"):
                    count = int(reply[1:])
        except (OSError, Closed):  # The primary disconnects its clients after the handover.
            pass
        return count

    def all_say(self, **expected):
        return all_say(self.sentinels, **expected)


class DeadPrimary(Watched):
    def test_a_dead_primary_is_replaced(self):
        wait_until(lambda: self.all_say(num_slaves="2", num_other_sentinels="2"), 30, "the Sentinels to discover all instances")
        self.primary.ask("SET", "key", "kept")
        self.assertEqual(2, self.primary.ask("WAIT", "2", "5000"))
        self.primary.kill()
        roles = ["master", "slave"]
        wait_until(lambda: sorted(self.replication(replica)["role"] for replica in self.replicas) == roles, 40, "a new primary")
        promoted = self.heir()
        wait_until(lambda: self.all_say(port=str(promoted.port)), 20, "the Sentinels to report the new primary")
        self.assertEqual(b"kept", self.again(lambda: promoted.ask("GET", "key")))


class ManualFailover(Watched, unittest.TestCase):
    sentinels_of = [OURS] * 3

    def test_failover_keeps_all_acknowledged_writes(self):
        wait_until(lambda: self.all_say(num_slaves="2", num_other_sentinels="2"), 30, "the Sentinels to discover all instances")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            counted = pool.submit(self.count)
            wait_until(lambda: int(self.primary.ask("GET", "count") or 0) > 100, 10, "the INCR client to make progress")
            with self.sentinels[0].connect() as client:
                self.assertEqual(b"+OK\r\n", client.request("SENTINEL", "FAILOVER", "shop"))
            wait_until(lambda: self.replication(self.primary)["role"] == "slave", 20, "the primary to hand over")
            promoted = wait_until(self.heir, 20, "the new primary")
            wait_until(lambda: self.all_say(port=str(promoted.port)), 20, "the Sentinels to report the new primary")
            self.assertEqual(str(counted.result(10)).encode(), self.again(lambda: promoted.ask("GET", "count")))


class OldData(Watched, unittest.TestCase):
    """The primary restarts from a stale RDB file before any Sentinel marks it as down."""

    sentinels_of = [OURS] * 3

    @staticmethod
    def offsets(sentinel):
        """Returns the replication offsets that the Sentinel has recorded for the replicas."""
        with sentinel.connect() as client:
            reply = client.request("SENTINEL", "REPLICAS", "shop")
        return [int(offset) for offset in re.findall(rb"slave-repl-offset\r\n\$\d+\r\n(\d+)", reply)]

    def test_stale_primary_is_replaced_and_resynced(self):
        wait_until(lambda: self.all_say(num_slaves="2", num_other_sentinels="2"), 30, "the Sentinels to discover all instances")
        self.primary.ask("SET", "key", "old")
        self.primary.ask("SAVE")
        self.primary.ask("SET", "key", "new")
        self.assertEqual(2, self.primary.ask("WAIT", "2", "5000"))
        # Sentinels poll the replication offsets only periodically.
        written = int(self.replication(self.primary)["master_repl_offset"])
        wait_until(lambda: all(min(self.offsets(sentinel)) >= written for sentinel in self.sentinels), 30,
                   "the Sentinels to see the latest offsets")
        self.primary.kill()
        self.primary.start()
        self.assertEqual(b"old", self.primary.ask("GET", "key"))
        wait_until(lambda: not self.all_say(port=str(self.primary.port)), 20, "another primary")
        wait_until(lambda: self.replication(self.primary).get("master_link_status") == "up", 40, "the old primary to sync as a replica")
        self.assertEqual(b"new", self.primary.ask("GET", "key"))


class AfterAnOutage(Watched, unittest.TestCase):
    """All servers are unreachable for a few seconds, so a failover aborts. Later the primary fails."""

    sentinels_of = [OURS, STOCK, OURS]
    after = "sentinel failover-timeout shop 180000\n"

    def test_aborted_failover_does_not_delay_the_next_one(self):
        wait_until(lambda: self.all_say(num_slaves="2", num_other_sentinels="2"), 30, "the Sentinels to discover all instances")
        servers = [self.primary, *self.replicas]
        for server in servers:
            server.signal(signal.SIGSTOP)
        wait_until(lambda: any("-failover-abort" in sentinel.log() for sentinel in self.sentinels), 40, "the failover to abort")
        for server in servers:
            server.signal(signal.SIGCONT)
        wait_until(lambda: self.all_say(flags="master"), 60, "the Sentinels to see a healthy primary")
        self.primary.kill()
        wait_until(self.heir, 60, "a new primary before the 6-minute retry delay")


class TwoAddresses(Watched, unittest.TestCase):
    """The Sentinels know the replicas by one address, and the replicas then announce another."""

    sentinels_of = [OURS] * 3
    options = {"bind": ["127.0.0.1", "127.0.0.5"]}

    @staticmethod
    def replica_ips(sentinel):
        with sentinel.connect() as client:
            _, replicas = parse_reply(client.request("SENTINEL", "REPLICAS", "shop"))
        return {dict(zip(facts[::2], facts[1::2]))[("$", b"ip")][1] for _, facts in replicas}

    def test_replica_is_listed_once_and_never_replicates_from_itself(self):
        wait_until(lambda: self.all_say(num_slaves="2", num_other_sentinels="2"), 30, "the Sentinels to discover all instances")
        for replica in self.replicas:
            replica.ask("CONFIG", "SET", "replica-announce-ip", "127.0.0.5")
        self.primary.ask("CLIENT", "KILL", "TYPE", "replica")
        wait_until(lambda: all(self.replica_ips(sentinel) == {b"127.0.0.5"} for sentinel in self.sentinels), 60, "the new addresses")
        self.assertTrue(self.all_say(num_slaves="2"))
        self.primary.kill()
        promoted = wait_until(self.heir, 40, "a new primary")
        wait_until(lambda: self.all_say(port=str(promoted.port), flags="master", num_slaves="2"), 40, "the end of the failover")
        self.assertEqual(b"OK", self.again(lambda: promoted.ask("SET", "key", "taken")))


class NoSyncedReplica(Watched, unittest.TestCase):
    """The primary fails before any replica has completed a full sync."""

    sentinels_of = [OURS] * 3
    options = {"repl-diskless-sync-delay": 3600}
    links = "down"
    after = "sentinel failover-timeout shop 120000\n"

    def wait_for_data_awaited_finding(self):
        ours = [sentinel for sentinel in self.sentinels if sentinel.binary == OURS]
        wait_until(lambda: all(b"kDataAwaited" in sentinel.ask("SENTINEL", "DOCTOR") for sentinel in ours), 40,
                   "the sentinels to wait for the data")

    def fail_over(self):
        with self.sentinels[0].connect() as client:
            return client.request("SENTINEL", "FAILOVER", "shop")

    def test_sentinels_wait_for_the_primary_unless_failover_is_forced(self):
        wait_until(lambda: self.all_say(num_slaves="2", num_other_sentinels="2"), 30, "the Sentinels to discover all instances")
        # One replica has unrelated keys, which must not make it eligible for promotion.
        replica = self.replicas[0]
        replica.ask("REPLICAOF", "NO", "ONE")
        replica.ask("SET", "other", "data")
        replica.ask("REPLICAOF", "127.0.0.1", self.primary.port)
        self.primary.ask("SET", "key", "the only one")
        self.primary.ask("SAVE")
        # The primary does not hand over to a replica that lacks its data.
        self.assertEqual(b"+OK\r\n", self.fail_over())
        wait_until(lambda: "the primary did not hand over" in self.sentinels[0].log(), 20, "the handover to fail")
        self.primary.kill()
        self.wait_for_data_awaited_finding()
        self.primary.start()
        wait_until(lambda: self.all_say(port=str(self.primary.port), flags="master"), 30, "the primary to be reachable again")
        self.assertEqual(b"the only one", self.primary.ask("GET", "key"))
        self.assertIsNone(self.heir())
        # An operator can end the wait with SENTINEL FAILOVER.
        self.primary.kill()
        self.wait_for_data_awaited_finding()
        self.assertEqual(b"+OK\r\n", self.fail_over())
        wait_until(self.heir, 20, "a new primary")
        self.assertIn("without the primary's data. The primary is down", self.sentinels[0].log())


class NoSyncedReplicaWithRedis(NoSyncedReplica):
    """redis-sentinel would promote an empty replica immediately, so the Skein Sentinels do not vote for it."""

    servers = STOCK
    sentinels_of = [OURS, STOCK, OURS]

    def test_manual_failover_succeeds_while_redis_sentinel_requests_votes(self):
        wait_until(lambda: self.all_say(num_slaves="2", num_other_sentinels="2"), 30, "the Sentinels to discover all instances")
        self.primary.kill()
        wait_until(lambda: "+try-failover" in self.sentinels[1].log(), 20, "redis-sentinel to ask for votes")
        self.wait_for_data_awaited_finding()
        self.assertEqual(b"+OK\r\n", self.fail_over())
        wait_until(self.heir, 20, "a new primary")


# $P is replaced with the primary's port, and "" with an empty argument.
SAME = """
GET x | PING a b | ROLE | CONFIG GET port | SENTINEL | SENTINEL FOO | SENTINEL master | SENTINEL master nobody | SENTINEL slaves nobody
SENTINEL sentinels nobody | SENTINEL get-master-addr-by-name shop | SENTINEL get-master-addr-by-name nobody | SENTINEL myid x
SENTINEL ckquorum shop | SENTINEL ckquorum nobody | SENTINEL info-cache | SENTINEL info-cache nobody
SENTINEL is-master-down-by-addr 127.0.0.1 $P 0 * | SENTINEL is-master-down-by-addr 127.0.0.1 x 0 *
SENTINEL is-master-down-by-addr 127.0.0.1 $P 7 aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa
SENTINEL is-master-down-by-addr 127.0.0.1 $P 7 bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb | SENTINEL pending-scripts
SENTINEL monitor a 127.0.0.1 x 1 | SENTINEL monitor a 127.0.0.1 70000 1 | SENTINEL monitor a 127.0.0.1 6379 0
SENTINEL monitor a 127.0.0.1 6379 x | SENTINEL monitor a localhost 6379 1 | SENTINEL monitor shop 127.0.0.1 6379 1
SENTINEL monitor other 127.0.0.1 1 1 | SENTINEL set other down-after-milliseconds 100000 | SENTINEL set other quorum x
SENTINEL set other quorum 2 parallel-syncs 3 | SENTINEL set other nothing 2 | SENTINEL set other quorum
SENTINEL set other notification-script /bin/true | SENTINEL set other rename-command CONFIG "" | SENTINEL set nobody quorum 2
SENTINEL config get * | SENTINEL config get | SENTINEL config set announce-port 99999 | SENTINEL config set announce-port 1234
SENTINEL config set resolve-hostnames maybe | SENTINEL config set nothing yes | SENTINEL config foo | SENTINEL config get announce*
SENTINEL debug | SENTINEL debug info-period 5000 | SENTINEL debug info-period x | SENTINEL debug info-period | SENTINEL debug nothing 5
SENTINEL remove nobody | SENTINEL reset nobody | SENTINEL failover nobody | SENTINEL flushconfig
SENTINEL simulate-failure help | SENTINEL simulate-failure foo | PUBLISH a b | PUBLISH __sentinel__:hello b | SENTINEL remove other
INFO keyspace | COMMAND INFO ping role publish | ACL WHOAMI | CLIENT GETNAME | SPUBLISH a b | ECHO a | MULTI
"""


class SameReplies(Watched, unittest.TestCase):
    sentinels_of = [STOCK, OURS]
    # Even on a busy machine, no instance may be marked as down, because that would change the replies.
    after = "sentinel down-after-milliseconds shop 60000\n"

    @staticmethod
    def names(client, what):
        """Returns the field names of each instance in the reply to SENTINEL `what`."""
        _, instances = parse_reply(client.request("SENTINEL", what, "shop"))
        if what == "master":
            instances = [("*", instances)]
        return [[name for _, name in facts[::2]] for _, facts in instances]

    def test_skein_and_redis_sentinels_give_the_same_replies(self):
        wait_until(lambda: self.all_say(num_slaves="2", num_other_sentinels="1"), 30, "the Sentinels to discover all instances")
        with self.sentinels[0].connect() as stock, self.sentinels[1].connect() as ours:
            # These replies contain timings, so compare only their field names.
            for what in ("master", "replicas", "sentinels"):
                names = self.names(stock, what)
                self.assertGreater(len(names[0]), 10)
                self.assertEqual(names, self.names(ours, what))
            for call in SAME.replace("$P", str(self.primary.port)).replace("\n", "|").strip("|").split("|"):
                words = [word.replace('""', "") for word in call.split()]
                with self.subTest(call=call.strip()):
                    self.assertEqual(stock.request(*words), ours.request(*words))
            # A Sentinel that has stalled reports TILT mode for 30 seconds.
            wait_until(lambda: stock.request("INFO", "sentinel") == ours.request("INFO", "sentinel"), 30, "the same INFO")


class RedisSentinels(DeadPrimary, unittest.TestCase):
    sentinels_of = [STOCK] * 3


class MixedSentinels(DeadPrimary, unittest.TestCase):
    sentinels_of = [OURS, STOCK, OURS]


class SkeinSentinels(DeadPrimary, unittest.TestCase):
    sentinels_of = [OURS] * 3


class WithPasswords(DeadPrimary, unittest.TestCase):
    """The servers and the Sentinels use different passwords."""

    sentinels_of = [OURS, STOCK, OURS]
    options = {"password": "of the servers"}
    password = "of-the-sentinels"
    before = f"requirepass {password}\nsentinel sentinel-pass {password}\n"
    after = 'sentinel auth-pass shop "of the servers"\n'


class ByHostNames(DeadPrimary, unittest.TestCase):
    sentinels_of = [STOCK, OURS, OURS]
    host = "localhost"
    options = {"replica-announce-ip": "localhost"}
    before = "sentinel resolve-hostnames yes\nsentinel announce-hostnames yes\n"

    def test_a_dead_primary_is_replaced(self):
        super().test_a_dead_primary_is_replaced()
        wait_until(lambda: self.all_say(ip="localhost"), 10, "the Sentinels to report the host name")


class ClientLibraries(Watched, unittest.TestCase):
    """Client libraries get the primary's address from the Sentinels, and ask again after it fails."""

    sentinels_of = [OURS] * 3

    def test_clients_reconnect_to_the_new_primary(self):
        wait_until(lambda: self.all_say(num_slaves="2", num_other_sentinels="2"), 30, "the Sentinels to discover all instances")
        python = redis.sentinel.Sentinel([("127.0.0.1", sentinel.port) for sentinel in self.sentinels], socket_timeout=10)
        self.assertEqual(("127.0.0.1", self.primary.port), python.discover_master("shop"))
        self.assertEqual(sorted(("127.0.0.1", replica.port) for replica in self.replicas), sorted(python.discover_slaves("shop")))
        client = python.master_for("shop")
        client.set("by", "python")
        script = pathlib.Path(__file__).resolve().parent / "ioredis_sentinel.js"
        words = ["node", script, *(str(sentinel.port) for sentinel in self.sentinels)]
        with subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
                              env=os.environ | {"NODE_PATH": str(node_packages())}) as node:
            self.addCleanup(node.kill)
            self.assertEqual(f"{self.primary.port}\n", node.stdout.readline())
            wait_until(lambda: self.primary.ask("GET", "by:node"), 10, "the write from ioredis")
            self.primary.kill()

            def writes():
                try:
                    return client.set("by", "python, again")
                except redis.exceptions.RedisError:
                    return False

            wait_until(writes, 30, "a write on the new primary")
            promoted = self.heir()
            self.assertEqual(f"{promoted.port}\n", node.stdout.readline())
            node.stdin.close()
            self.assertEqual(0, node.wait(20))
        client.close()


class ReadOnlyConfigFile(Watched, unittest.TestCase):
    """sentinel.conf is mounted read-only, as is common in containers."""

    sentinels_of = [OURS]

    def setUp(self):
        folder = tempfile.gettempdir()
        if subprocess.run(["unshare", "--mount", "mount", "--bind", folder, folder], check=False, capture_output=True).returncode:
            self.skipTest("mounts are not permitted here")
        super().setUp()

    def watch(self, binary, **_):
        mount = 'mount --bind "$0" "$0" && mount -o remount,ro,bind "$0" && exec "$@"'
        sentinel = Sentinel(binary, prefix=["unshare", "--mount", "sh", "-c", mount])
        self.data = sentinel.folder
        sentinel.file = self.data / "mounted" / "sentinel.conf"
        sentinel.file.parent.mkdir()
        sentinel.prefix.append(str(sentinel.file.parent))
        sentinel.arguments[0] = sentinel.file
        sentinel.file.write_text(f"port {sentinel.port}\ndir {self.data}\n" + CONFIGURATION.format(
            primary=self.primary.port, host=self.host, before="", after=""))
        self.addCleanup(sentinel.stop)
        return sentinel.start()

    def restart(self):
        self.sentinels[0].terminate()
        self.sentinels[0].start()

    def test_sentinel_persists_its_state_in_a_separate_file(self):
        sentinel, = self.sentinels
        before = sentinel.file.read_text()
        wait_until(lambda: self.all_say(num_slaves="2"), 30, "the Sentinel to discover the replicas")
        identity = sentinel.ask("SENTINEL", "MYID")
        sentinel.ask("SENTINEL", "SET", "shop", "quorum", "3")
        self.assertIn(b"kConfigurationNotWritten", sentinel.ask("SENTINEL", "DOCTOR"))
        self.assertEqual(1, sentinel.log().count("The configuration file cannot be written"))
        self.assertEqual(0o600, (self.data / f"sentinel-{sentinel.port}.state").stat().st_mode & 0o777)
        self.restart()
        self.assertEqual(identity, sentinel.ask("SENTINEL", "MYID"))
        self.assertEqual("3", sentinel.facts()["quorum"])
        self.assertEqual(before, sentinel.file.read_text())
        # An edited line in sentinel.conf overrides the saved state.
        sentinel.file.write_text(before.replace("down-after-milliseconds shop 3000", "down-after-milliseconds shop 1234"))
        self.restart()
        facts = sentinel.facts()
        self.assertEqual(("1234", "3"), (facts["down-after-milliseconds"], facts["quorum"]))


class SkeinSentinelsWithRedisServers(DeadPrimary, unittest.TestCase):
    servers = STOCK
    sentinels_of = [OURS] * 3


if __name__ == "__main__":
    unittest.main()
