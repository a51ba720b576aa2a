#!/usr/bin/python3
"""The discovery port of a replica group: its replies, events, logins and limits."""

import contextlib
import os
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Connection, Server, free_port, parse_reply, reference_binary, request_bytes, wait_until  # noqa: E402
from testbed.groups import NAME, Group  # noqa: E402
from testbed.mounts import is_permitted  # noqa: E402
from testbed.resp import Closed, texts  # noqa: E402
from testbed.sentinels import Sentinel, all_say  # noqa: E402
from testbed.sync import configure, pause, resume, wait_info, wait_log  # noqa: E402
from testbed.tls import usual  # noqa: E402
from testbed.waiting import patience  # noqa: E402

ADDRESS = f"SENTINEL get-master-addr-by-name {NAME}"
MASTER, REPLICAS, SLAVES, SENTINELS = (f"SENTINEL {name} {NAME}" for name in ("master", "replicas", "slaves", "sentinels"))
# The requests of the client libraries that discovery_clients_test.py does not run.
CONVERSATIONS = {
    "redis-client": ["HELLO 3", ADDRESS, SENTINELS, REPLICAS],
    "Predis": [ADDRESS, SLAVES, SENTINELS],
    "phpredis": ["PING", ADDRESS, MASTER, "SENTINEL masters", f"SENTINEL ckquorum {NAME}", "SENTINEL myid"],
    "go-redis": ["HELLO 3 SETNAME app", ADDRESS, SENTINELS, REPLICAS, "SUBSCRIBE +switch-master", "PING"],
    "Jedis": ["CLIENT SETNAME app", ADDRESS, "SUBSCRIBE +switch-master", "PING", "UNSUBSCRIBE"],
    "Lettuce": ["HELLO 3", ADDRESS, MASTER, REPLICAS, "PSUBSCRIBE *", "PUNSUBSCRIBE"],
    "StackExchange.Redis": ["CLIENT SETNAME app", "CLIENT ID", "CONFIG GET timeout", "SENTINEL MASTERS", "INFO replication",
                            "INFO server", "CLUSTER NODES", "ROLE", ADDRESS, REPLICAS, SENTINELS, "SUBSCRIBE +switch-master"],
    "mistakes": ["SENTINEL", "SENTINEL master", "SENTINEL nothing", "AUTH x", "SELECT 1",
                 *(f"SENTINEL {name} other" for name in ("get-master-addr-by-name", "master", "replicas", "ckquorum", "failover"))],
}


def connect(server, **options):
    return Connection(server.options["group-discovery-port"], **({"host": server.host} | options))


def ask(server, command, **options):
    with connect(server, **options) as client:
        return texts(client.ask(*command.split()))


def fields(words):
    return dict(zip(words[::2], words[1::2]))


def by_port(server, command):
    return {int(fields(each)["port"]): fields(each) for each in ask(server, command)}


def is_closed(server):
    with contextlib.suppress(Closed, ConnectionError), connect(server) as client:
        return not client.request("PING")
    return True


def shape(reply):
    """Returns a parsed reply without the numbers, IDs and INFO texts, which differ between any two servers."""
    kind, payload = reply
    if isinstance(payload, list):
        return kind, [shape(part) for part in payload]
    if kind in "$=" and payload is not None and any(character in b"0123456789" for character in payload):
        return kind, "number" if payload.isdigit() else "text"
    return kind, "number" if kind == ":" else payload


def wait_open(group):
    for server in group.servers:
        wait_info(server, group_discovery="open")
    return group


class DiscoveryTest(unittest.TestCase):
    def start(self, **options):
        return self.enterContext(Group(**options))

    def subscribe(self, server, **options):
        client = self.enterContext(connect(server, **options))
        client.ask("PSUBSCRIBE", "*")
        return client

    def wait_event(self, subscriber, channel, text):
        """Returns the channels of the events before the expected one."""
        skipped = []
        while (event := texts(parse_reply(subscriber.read_reply())[1])[2:]) != [channel, text]:
            skipped.append(event[0])
        return skipped


class StableGroup(DiscoveryTest):
    @classmethod
    def setUpClass(cls):
        cls.group = cls.enterClassContext(Group())
        cls.node = cls.group.primary
        for server in cls.group.servers:
            wait_until(lambda: [each["master-link-status"] for each in by_port(server, REPLICAS).values()] == ["ok"] * 2
                       and len(ask(server, SENTINELS)) == 2)

    def test_replies_have_the_shape_of_redis_sentinel(self):
        primary = self.enterContext(Server(reference_binary(), repl_diskless_sync_delay=0))
        for replica in [self.enterContext(Server(reference_binary(), replicaof=[primary.host, primary.port])) for _ in range(2)]:
            wait_info(replica, master_link_status="up")
        text = f"sentinel monitor {NAME} {primary.host} {primary.port} 2\n"
        sentinels = [self.enterContext(Sentinel(reference_binary(), text, NAME)) for _ in range(3)]
        wait_until(lambda: all_say(sentinels, num_other_sentinels="2", num_slaves="2"), 30)
        wait_until(lambda: str(sentinels[0].ask(*REPLICAS.split())).count("'ok'") == 2
                   and "disconnected" not in str(sentinels[0].ask(*SENTINELS.split())), 30)
        for name, commands in CONVERSATIONS.items():
            for protocol in (2, 3):
                with sentinels[0].connect() as theirs, connect(self.group.servers[protocol - 1]) as ours:
                    for command in [f"HELLO {protocol}", *commands]:
                        with self.subTest(name, protocol=protocol, command=command):
                            self.assertEqual(*(shape(parse_reply(each.request(*command.split()))) for each in (theirs, ours)))
        with connect(self.node) as ours:
            expected = sentinels[0].ask_text("INFO", "sentinel").replace(primary.address, self.node.address)
            self.assertEqual(expected, ours.ask_text("INFO", "sentinel"))

    def test_every_node_describes_the_group(self):
        address = [self.node.host, str(self.node.port)]
        for server in self.group.servers:
            self.assertEqual([address] * 2, [ask(server, ADDRESS), ask(server, ADDRESS.replace("get-master", "get-primary"))])
            expected = {"port": address[1], "flags": "master", "num-slaves": "2", "num-other-sentinels": "2", "quorum": "2"}
            for reply in (ask(server, MASTER), ask(server, f"SENTINEL PRIMARY {NAME}"), *ask(server, "SENTINEL PRIMARIES")):
                self.assertLessEqual(expected.items(), fields(reply).items())
            self.assertEqual({each.address for each in self.group.replicas}, {each["name"] for each in by_port(server, REPLICAS).values()})
            self.assertEqual({each.options["group-discovery-port"] for each in self.group.servers if each is not server},
                             set(by_port(server, SENTINELS)))
            with connect(server) as client:
                self.assertEqual(server.ask("CLUSTER", "MYID"), client.ask("SENTINEL", "MYID"))
                self.assertIn("redis_mode:sentinel\r\n", client.ask_text("INFO"))
                self.assertEqual(b"OK", client.ask("CLIENT", "SETINFO", "lib-name", "test"))

    def test_no_other_command_of_the_data_port_exists(self):
        self.node.ask("SET", "k", "v")
        offered = set(ask(self.node, "COMMAND LIST"))
        self.assertEqual(set("auth client command hello info ping psubscribe punsubscribe quit role sentinel subscribe unsubscribe".split()),
                         {name for name in offered if "|" not in name})
        self.assertFalse(offered & {"client|kill", "client|list", "client|pause", "client|tracking", "sentinel|set"})
        with connect(self.node) as client:
            for name in set(texts(self.node.ask("COMMAND", "LIST"))) - offered:
                for count in range(5):
                    self.assertRegex(client.request(*name.split("|"), *["k"] * count), rb"^-ERR unknown (sub)?command", name)
            self.assertNotRegex(client.ask_text("INFO", "everything"), "db0:|config_file|used_memory")
            self.assertTrue(client.ask("COMMAND", "DOCS"))
        self.assertEqual(b"v", self.node.ask("GET", "k"))

    def test_channels_are_separate(self):
        subscriber = self.subscribe(self.node)
        self.assertEqual(0, self.node.ask("PUBLISH", "+switch-master", "from the data port"))
        self.assertEqual(["pong", ""], texts(subscriber.ask("PING")))

    def test_it_answers_during_a_script(self):
        self.node.ask("CONFIG", "SET", "busy-reply-threshold", 1)
        with self.node.connect() as script, self.node.connect() as other:
            script.send(request_bytes("EVAL", "while true do end", 0))
            wait_until(lambda: other.request("PING").startswith(b"-BUSY"))
            self.assertEqual(str(self.node.port), ask(self.node, ADDRESS)[1])
            other.ask("SCRIPT", "KILL")
            script.read_reply()

    def test_requests_and_subscriptions_are_limited(self):
        for data in (b"*2\r\n$4\r\nPING\r\n$20000\r\n", b"*11\r\n"):
            with connect(self.node) as client:
                client.send(data)
                self.assertIn(b"Protocol error", client.read_until_closed())
        with connect(self.node) as client:
            self.assertIn(b"128 bytes", client.request("PSUBSCRIBE", "x" * 129))
            for number in range(64):
                client.ask("SUBSCRIBE", number)
            self.assertIn(b"64 subscriptions", client.request("SUBSCRIBE", "more"))

    def test_a_client_that_does_not_read_is_throttled_or_closed(self):
        with connect(self.node, timeout=0.5) as client:
            number = client.ask("CLIENT", "ID")
            with self.assertRaises((TimeoutError, ConnectionError)):
                for _ in range(4000):
                    client.send(request_bytes("PING", "x" * 16000))
            memory = self.node.ask_text("CLIENT", "LIST", "ID", number).partition("tot-mem=")[2].partition(" ")[0]
            self.assertLess(int(memory or 0), 1 << 20)

    def test_maxclients_counts_both_ports(self):
        with self.node.connect() as admin:
            limit = texts(admin.ask("CONFIG", "GET", "maxclients"))[1]
            admin.ask("CONFIG", "SET", "maxclients", 1)
            with connect(self.node) as client:
                refusal = client.read_until_closed()
            admin.ask("CONFIG", "SET", "maxclients", limit)
        self.assertIn(b"max number of clients", refusal)


class Failovers(DiscoveryTest):
    def test_events_of_a_crash_and_a_restart(self):
        group = self.start(data=2, witnesses=1)
        old, [new], [witness] = group.primary, group.replicas, group.witnesses
        self.assertEqual([new.port], list(by_port(old, REPLICAS)))
        subscribers = [self.subscribe(server) for server in (new, witness)]
        old.kill()
        demoted = f"slave {old.address} {old.host} {old.port} @ {NAME} {new.host} {new.port}"
        for subscriber in subscribers:
            self.wait_event(subscriber, "+switch-master", f"{NAME} {old.host} {old.port} {new.host} {new.port}")
            self.assertEqual([], self.wait_event(subscriber, "+slave", demoted))
            self.wait_event(subscriber, "+sdown", demoted)
        self.assertIn("s_down,slave", by_port(witness, REPLICAS)[old.port]["flags"])
        with connect(witness) as client:
            self.assertRegex(client.request("SENTINEL", "FAILOVER", NAME), b"^-NOGOODSLAVE")
        old.start()
        for subscriber in subscribers:
            self.wait_event(subscriber, "-sdown", demoted)

    def test_a_dead_primary_is_disconnected_before_it_is_down(self):
        group = self.start()
        configure(group.servers, "cluster-node-timeout", 600_000)
        configure(group.replicas, "cluster-replica-no-failover", "yes")
        group.primary.kill()
        for replica in group.replicas:
            wait_until(lambda replica=replica: fields(ask(replica, MASTER))["flags"] == "master,disconnected")
        group.primary.start()
        wait_until(lambda: fields(ask(group.replicas[0], MASTER))["flags"] == "master")

    def test_failover_through_a_primary_a_replica_and_a_witness(self):
        group = self.start(data=2, witnesses=1)
        subscribers = [self.subscribe(server) for server in group.servers]
        for server in (group.primary, group.primary, *group.witnesses):
            old, [new] = group.primary, group.replicas
            wait_until(lambda: by_port(server, REPLICAS)[new.port]["master-link-status"] == "ok")
            with connect(server) as client:
                client.send(request_bytes("SENTINEL", "FAILOVER", NAME) * 2)
                self.assertEqual(b"+OK\r\n", client.read_reply())
                self.assertRegex(client.read_reply(), b"^-INPROG")
            for subscriber in subscribers:
                self.wait_event(subscriber, "+switch-master", f"{NAME} {old.host} {old.port} {new.host} {new.port}")
            self.assertIs(new, group.wait_healthy())

    def test_a_node_that_is_cut_off_closes_connections_until_it_is_back(self):
        group = self.start(data=2, witnesses=1, cluster_node_timeout=2000)
        for server in group.servers:
            wait_open(group)
            others = [each for each in group.servers if each is not server]
            subscriber = self.subscribe(server)
            pause(*others)
            subscriber.read_until_closed()
            self.assertTrue(is_closed(server))
            self.assertEqual("cut-off", server.info()["group_discovery"])
            wait_log(server, "until this node reaches a majority")
            resume(*others)
            wait_until(lambda: not is_closed(server))
            group.wait_healthy()

    def test_a_node_outside_a_group_closes_connections(self):
        group = Group()
        self.addCleanup(group.stop)
        for server in (group.servers[0].start(), group.add(cluster_seeds=None).start()):
            wait_info(server, group_discovery="no-group")
            self.assertTrue(is_closed(server))


class Settings(DiscoveryTest):
    def check(self, server, *dialogue):
        with connect(server) as client:
            for command, start in dialogue:
                self.assertEqual(start, client.request(*command.split()).decode()[:len(start)], command)

    def test_passwords_and_users(self):
        group = self.start(password="data", replica_priority=0)
        node = group.primary
        node.ask("ACL", "SETUSER", "app", "on", ">a")
        node.ask("ACL", "SETUSER", "operator", "on", ">o", "+cluster|failover")
        refused, permitted = ((f"SENTINEL FAILOVER {NAME}", reply) for reply in ("-NOPERM", "-NOGOODSLAVE"))
        self.check(node, (ADDRESS, "*2"), refused, ("AUTH wrong", "-WRONGPASS"), ("AUTH data", "+OK"), permitted)
        self.assertIn("cluster|failover", str(node.ask("ACL", "LOG")))

        node.ask("CONFIG", "SET", "group-discovery-pass", "find")
        self.check(node, (ADDRESS, "-NOAUTH"), ("SUBSCRIBE x", "-NOAUTH"), ("AUTH operator find", "-WRONGPASS"), ("AUTH find", "+OK"), refused)
        self.check(node, ("HELLO 3", "-NOAUTH"), ("HELLO 3 AUTH default find", "%"), (ADDRESS, "*2"))
        self.check(node, ("AUTH app a", "+OK"), (ADDRESS, "*2"), refused, ("AUTH operator o", "+OK"), permitted)
        with Connection(node.port) as client:
            self.assertRegex(client.request("AUTH", "find"), b"^-WRONGPASS")
        with connect(node) as user, connect(node) as guest:
            user.ask("AUTH", "app", "a")
            guest.ask("AUTH", "find")
            node.ask("ACL", "DELUSER", "app")
            self.assertEqual((b"", b"PONG"), (user.read_until_closed(), guest.ask("PING")))

        node.ask("CONFIG", "SET", "requirepass", "")
        self.check(node, (ADDRESS, "-NOAUTH"), ("AUTH default wrong", "-WRONGPASS"), ("AUTH find", "+OK"), permitted)

    def test_ports_and_announced_addresses_change_at_runtime(self):
        group = self.start(cluster_preferred_endpoint_type="hostname")
        primary, (node, observer) = group.primary, group.replicas
        subscriber, dropped = self.subscribe(observer), self.subscribe(node)
        with self.assertRaisesRegex(AssertionError, "Unable to listen"):
            node.ask("CONFIG", "SET", "group-discovery-port", primary.port)
        self.assertFalse(is_closed(node))
        node.ask("CONFIG", "SET", "group-discovery-port", 0, "replica-announced", "no")
        dropped.read_until_closed()
        wait_until(lambda: len(ask(observer, SENTINELS)) == 1)
        self.assertEqual([observer.port], list(by_port(observer, REPLICAS)))

        node.options["group-discovery-port"] = free_port()
        node.ask("CONFIG", "SET", "group-discovery-port", node.options["group-discovery-port"], "group-announce-discovery-port", 1234)
        self.wait_event(subscriber, "+sentinel",
                        f"sentinel {node.ask_text('CLUSTER', 'MYID')} {node.host} 1234 @ {NAME} {primary.host} {primary.port}")
        primary.ask("CONFIG", "SET", "cluster-announce-client-ipv4", "127.0.0.5", "cluster-announce-client-port", 4321)
        wait_until(lambda: ask(node, ADDRESS) == ["127.0.0.5", "4321"])
        primary.ask("CONFIG", "SET", "cluster-announce-hostname", "localhost")
        wait_until(lambda: ask(node, ADDRESS) == ["localhost", "4321"])

    @unittest.skipUnless(is_permitted("--net"), "namespaces are not permitted here")
    def test_protected_mode_applies(self):
        """The test runs itself again in a private network, which has an address that does not count as loopback."""
        address = "10.9.9.9"
        if "SKEIN_PRIVATE_NETWORK" not in os.environ:
            setup = f'ip link set lo up && ip addr add {address}/32 dev lo && SKEIN_PRIVATE_NETWORK=1 exec "$@"'
            subprocess.run(["unshare", "--net", "sh", "-c", setup, "-", sys.executable, __file__, "-k", "protected_mode"],
                           check=True, timeout=patience(120))
            return
        node = self.start().primary
        node.ask("CONFIG", "SET", "bind", f"{node.host} {address}")
        with connect(node, host=address) as client:
            self.assertRegex(client.read_until_closed(), b"^-DENIED")
        node.ask("CONFIG", "SET", "requirepass", "data")
        self.assertEqual(str(node.port), ask(node, ADDRESS, host=address)[1])

    def test_tls_follows_tls_replication(self):
        group = Group(tls_replication="yes", **usual().directives)
        for server in group.servers:
            server.options["tls-port"] = free_port()
        node = wait_open(self.enterContext(group)).replicas[0]
        self.assertEqual(str(group.primary.options["tls-port"]), ask(node, ADDRESS, tls=usual().context())[1])
        with self.assertRaises((OSError, Closed)):
            ask(node, ADDRESS, tls=usual().context(shows_certificate=False))
        with connect(node) as client:
            client.send(request_bytes("PING"))
            self.assertNotIn(b"PONG", client.read_until_closed())
        node.ask("CONFIG", "SET", "tls-replication", "no")
        self.assertEqual(str(group.primary.port), ask(node, ADDRESS)[1])


if __name__ == "__main__":
    unittest.main()
