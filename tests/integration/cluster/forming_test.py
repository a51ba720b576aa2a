#!/usr/bin/python3
"""Tests cluster formation with cluster-seeds and CLUSTER BOOTSTRAP."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Cluster, Server, free_ports, redis_cli, reference_binary, wait_until  # noqa: E402
from testbed.clusters import have_agreed, info, nodes, own_id  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.slots import tag_of_slot  # noqa: E402
from testbed.tls import TlsCluster  # noqa: E402

HOSTS = ("127.0.0.1", "127.0.0.2", "127.0.0.3")


def shards(server):
    """Maps each primary's address to the addresses of its replicas."""
    rows = nodes(server)
    return {row["address"]: sorted(each["address"] for each in rows.values() if each["master"] == node)
            for node, row in rows.items() if row["slots"]}


def not_formed_reason(server):
    return findings(server).get("kNotFormed", {}).get("text", "")


def raw_reply(server, *words):
    with server.connect() as client:
        return client.request(*words).decode()


class Forming(unittest.TestCase):
    def prepare(self, count=6, hosts=HOSTS[:1], kind=Cluster, is_named=True, **options):
        """Allocates the node addresses and sets the options, without starting any node."""
        self.cluster = kind(count=count, hosts=hosts, **options)
        self.addCleanup(self.cluster.stop)
        self.addresses = [(host, port) for port in self.cluster.ports for host in hosts][:count]
        self.seeds = [f"{host}:{port}" for host, port in self.addresses]
        if is_named:
            self.cluster.options["cluster-seeds"] = self.seeds

    def start(self, addresses):
        return [server.wait_ready() for server in [self.cluster.launch(None, *address) for address in addresses]]

    def wait_formed(self, primaries=3, replicas=1):
        def is_formed():
            servers = self.cluster.alive()
            return [len(each) for each in shards(servers[0]).values()] == [replicas] * primaries and have_agreed(servers)
        wait_until(is_formed, 15, "the cluster to form")


class AutomaticFormation(Forming):
    def test_replicas_are_not_placed_on_their_primarys_host(self):
        self.prepare(hosts=HOSTS, password="secret")
        first, *_ = self.start(self.addresses)
        self.wait_formed()
        for primary, (replica,) in shards(first).items():
            self.assertNotEqual(primary.split(":")[0], replica.split(":")[0])
        self.cluster.settle()
        self.assertIn("[OK] All 16384 slots covered.", self.cluster.cli("--cluster", "check", first.address))
        self.assertEqual("OK\n", self.cluster.cli("-c", "-p", first.port, "set", "k", "v"))
        wait_until(lambda: "form" not in (first.folder / "nodes.conf").read_text(), 30, "nodes.conf to drop the formation state")

    def test_over_tls_and_with_a_secret(self):
        self.prepare(3, kind=TlsCluster, **{"cluster-secret": "0123456789abcdef0123456789abcdef"})
        self.start(self.addresses)
        self.wait_formed(replicas=0)

    def test_repeated_queries_need_no_new_tls_handshakes(self):
        self.prepare(3, kind=TlsCluster, **{"cluster-node-timeout": 600000})
        first, second = self.start(self.addresses[:2])
        wait_until(lambda: all("1 of 3 seeds do not answer" in not_formed_reason(each) for each in (first, second)), 15, "the first replies")
        with first.connect() as client:
            def count(field, *command):
                return int(client.ask_text(*command).partition(field + ":")[2].split()[0])
            handshakes = count("tls_handshakes_made", "INFO")
            goal = count("ping_received", "CLUSTER", "INFO") + 4
            wait_until(lambda: count("ping_received", "CLUSTER", "INFO") >= goal, 15, "more queries")
            self.assertEqual(handshakes, count("tls_handshakes_made", "INFO"))
        second.kill()
        wait_until(lambda: "2 of 3 seeds do not answer" in not_formed_reason(first), 15, "the seed to be reported as down")

    def test_formation_waits_for_the_last_seed_and_reports_it(self):
        self.prepare()
        first, *_ = self.start(self.addresses[:5])
        reason = f"1 of 6 seeds do not answer at their bus port: {self.seeds[5]}"
        wait_until(lambda: reason in first.log(), 15, "the reason in the log")
        self.assertIn(reason, not_formed_reason(first))
        self.assertIn(reason, first.info("cluster")["cluster_forming_wait"])
        self.assertEqual("1", info(first)["cluster_known_nodes"])
        self.start(self.addresses[5:])
        self.wait_formed()

    def start_from_dumps(self, *dumps):
        """Starts all nodes. The last ones have a dump each, with the given keys."""
        servers = self.start(self.addresses[:-len(dumps)])
        for (_, port), keys in zip(self.addresses[-len(dumps):], dumps):
            used = Server(port=port, **self.cluster.options)
            self.cluster.servers.append(used)
            with Server() as former:
                former.ask("MSET", *(word for key in keys for word in (key, key)))
                former.ask("SAVE")
                (used.folder / "dump.rdb").write_bytes((former.folder / "dump.rdb").read_bytes())
            servers.append(used.start())
        return servers

    def test_seeds_with_disjoint_dumps_keep_their_keys(self):
        self.prepare()
        sparse = [f"{{{tag_of_slot(slot)}}}" for slot in range(4000, 14000, 10)]
        first, *_ = self.start_from_dumps(["a", "b"], ["c", *sparse])
        self.wait_formed()
        self.assertLess(len(first.ask("CLUSTER", "SLOTS")), 10)
        self.cluster.settle()
        self.assertEqual(["a\n", "b\n", "c\n"], [self.cluster.cli("-c", "-p", first.port, "get", key) for key in "abc"])
        self.assertEqual(2 * 1003, sum(server.ask("DBSIZE") for server in self.cluster.servers))

    def test_seeds_with_overlapping_dumps_are_named_and_keep_their_keys(self):
        self.prepare(3)
        first, kept, used = self.start_from_dumps(["a", "b"], ["b"])
        wait_until(lambda: "overlap" in not_formed_reason(first), 10, "the refusal")
        self.assertIn(used.address, not_formed_reason(first))
        self.assertIn("--restore", findings(first)["kNotFormed"]["cure"])
        self.assertNotIn("FLUSHALL", first.ask_text("CLUSTER", "DOCTOR") + used.ask_text("CLUSTER", "DOCTOR"))
        self.assertEqual((2, 1), (kept.ask("DBSIZE"), used.ask("DBSIZE")))
        used.ask("FLUSHALL")
        used.ask("CLUSTER", "RESET")
        self.wait_formed(replicas=0)

    def test_a_seed_that_owns_all_slots_says_why_it_waits(self):
        self.prepare(3)
        *others, used = self.start_from_dumps([f"{{{tag_of_slot(slot)}}}" for slot in range(16384)])

        def wait_for_reason(server, reason):
            wait_until(lambda: reason in not_formed_reason(server), 15, f"the finding: {reason}")
            self.assertIn(reason, server.info("cluster")["cluster_forming_wait"])

        for server in (used, *others):
            wait_for_reason(server, "leave no slots for the other shards")
        used.ask("CLUSTER", "DELSLOTSRANGE", 0, 16383)
        wait_for_reason(used, "this node has keys")
        used.ask("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
        used.ask("FLUSHALL")
        wait_for_reason(used, "has no keys, but still owns slots")
        wait_until(lambda: "still owns slots. Fix: CLUSTER RESET" in used.log(), 15, "the reason in the log")
        used.ask("CLUSTER", "RESET")
        self.wait_formed(replicas=0)
        wait_until(lambda: not any(map(not_formed_reason, self.cluster.servers)), 15, "the findings to clear")

    def test_a_seed_that_is_loading_says_so(self):
        self.prepare(3, **{"key-load-delay": 10000, "loading-process-events-interval-bytes": 1024})
        with Server() as former:
            former.ask("MSET", *(word for number in range(3000) for word in (f"{{a}}{number}", os.urandom(2000))))
            former.ask("SAVE")
            slow = Server(port=self.addresses[0][1], **self.cluster.options)
            self.cluster.servers.append(slow)
            (slow.folder / "dump.rdb").write_bytes((former.folder / "dump.rdb").read_bytes())
        slow.launch()
        wait_until(lambda: "this node is still loading" in slow.log(), 15, "the reason in the log")
        self.assertIn("still loading", slow.info("cluster")["cluster_forming_wait"])
        slow.ask("CONFIG", "SET", "key-load-delay", 0)
        wait_until(lambda: "do not answer" in slow.info("cluster")["cluster_forming_wait"], 15, "the next reason")

    def test_a_seed_of_another_cluster_is_left_alone(self):
        with Cluster(count=3) as other:
            other.create(replicas=0)
            self.prepare(3)
            self.seeds.append(other.servers[0].address)
            first, *_ = self.start(self.addresses)
            wait_until(lambda: f"a cluster with different seeds includes {self.seeds[3]}" in not_formed_reason(first), 10, "the refusal")
            self.assertEqual("3", info(other.servers[0])["cluster_known_nodes"])

    def test_new_nodes_replicate_primaries_that_lack_a_replica(self):
        self.prepare(3)
        first, *_ = self.start(self.addresses)
        self.wait_formed(replicas=0)
        later = self.start([(HOSTS[0], port) for port in free_ports(3)])
        self.wait_formed()
        # This node stays a spare until a replica is removed. The removed replica does not rejoin after a restart.
        spare, = self.start([(HOSTS[0], *free_ports(1))])
        wait_until(lambda: info(first)["cluster_known_nodes"] == "7", 10, "the spare to join")
        self.wait_formed()
        self.assertEqual("master", spare.info("replication")["role"])
        self.cluster.cli("--cluster", "del-node", first.address, own_id(later[0]))
        later[0].terminate()
        later[0].start()
        wait_until(lambda: any(spare.address in each for each in shards(first).values()), 15, "the spare to become a replica")
        self.assertIn("has left a cluster, so automatic joining is off", not_formed_reason(later[0]))

    def replace_primaries(self, count):
        """Replaces primaries with empty nodes at the same addresses before the node timeout. Returns (new node, replica) pairs."""
        self.prepare(**{"cluster-node-timeout": 4000, "repl-diskless-sync-delay": 0})
        servers = self.start(self.addresses)
        self.wait_formed()
        self.cluster.cli("-c", "-p", servers[0].port, given="".join(f"set k{number} v\n" for number in range(30)))
        self.cluster.settle()
        by_address = {server.address: server for server in servers}
        pairs = [(by_address[primary], by_address[replica]) for primary, (replica,) in shards(servers[0]).items()][:count]
        for primary, _ in pairs:
            primary.kill()
            (primary.folder / "nodes.conf").unlink()
            (primary.folder / "dump.rdb").unlink(missing_ok=True)
            primary.launch()
        return [(primary.wait_ready(), replica) for primary, replica in pairs]

    def assert_all_keys_are_served(self, server):
        wait_until(lambda: self.cluster.cli("-c", "-p", server.port, given="".join(f"get k{number}\n" for number in range(30)))
                   .split("\n").count("v") == 30, 15, "all keys")

    def test_replica_does_not_sync_from_a_new_node_at_its_primarys_address(self):
        (new, replica), = self.replace_primaries(1)
        wait_until(lambda: new.info("replication").get("master_link_status") == "up", 30, "the new node to sync as a replica")
        self.assertEqual(str(replica.port), new.info("replication")["master_port"])
        self.assert_all_keys_are_served(replica)

    def test_doctor_reports_where_the_keys_are_when_all_primaries_were_replaced(self):
        pairs = self.replace_primaries(3)
        wait_until(lambda: "their keys may be at" in findings(pairs[0][0]).get("kSlotsWithoutOwner", {}).get("text", ""), 15, "the finding")
        for _, replica in pairs:
            wait_until(lambda each=replica: "This server is not node" in each.log(), 15, "the refusal")
            replica.ask("CLUSTER", "FAILOVER", "TAKEOVER")
        self.assert_all_keys_are_served(pairs[0][1])

    def test_seed_that_lost_nodes_conf_does_not_form_a_second_cluster(self):
        self.prepare(1)
        seed, = self.start(self.addresses)
        late, = self.start([(HOSTS[0], *free_ports(1))])
        self.wait_formed(primaries=1)
        seed.kill()
        (seed.folder / "nodes.conf").unlink()
        wait_until(lambda: "disconnected" in late.ask_text("CLUSTER", "NODES"), 10, "the link to the seed to drop")
        seed.start()
        wait_until(lambda: f"{late.address} belongs to an existing cluster with these seeds" in seed.log(), 15, "the refusal")
        self.assertEqual("0", info(seed)["cluster_slots_assigned"])

    def test_planned_node_that_joined_another_cluster_gets_no_meet(self):
        with Cluster(count=3) as other:
            other.create(replicas=0)
            used = other.servers[0]
            self.prepare(1)
            self.seeds.append(used.address)
            node = Server(port=self.addresses[0][1], **self.cluster.options)
            self.cluster.servers.append(node)
            (node.folder / "nodes.conf").write_text(
                f"{'a' * 40} :0@0 myself,master - 0 0 9 connected 8192-16383\nvars currentEpoch 9 lastVoteEpoch 0 formStage planned "
                f"formPlan 8,2,{own_id(used)},{used.address},0,{'a' * 40},{node.address},1\n")
            node.start()
            wait_until(lambda: "in a cluster without this node" in node.log(), 15, "the reason")
            self.assertEqual("3", info(used)["cluster_known_nodes"])

    def test_node_joins_a_cluster_of_redis_servers(self):
        with Cluster([reference_binary()] * 3) as other:
            other.create(replicas=0)
            self.prepare(1, is_named=False, **{"cluster-seeds": [each.address for each in other.servers]})
            late, = self.start(self.addresses)
            wait_until(lambda: late.info("replication").get("master_link_status") == "up", 30, "the node to sync as a replica")

    def test_redis_server_loads_the_nodes_conf_of_a_spare(self):
        self.prepare(1, **{"cluster-replicas": 0})
        self.start(self.addresses)
        spare, = self.start([(HOSTS[0], *free_ports(1))])
        wait_until(lambda: "formStage spare" in (spare.folder / "nodes.conf").read_text(), 15, "the node to become a spare")
        spare.terminate()
        with Server(reference_binary(), port=spare.port, folder=spare.folder, cluster_enabled="yes") as redis:
            self.assertEqual("2", info(redis)["cluster_known_nodes"])

    def test_nodes_reconnect_through_seeds_after_all_ports_change(self):
        self.prepare(3)
        servers = self.start(self.addresses)
        self.wait_formed(replicas=0)
        ids = sorted(nodes(servers[0]))
        for server in servers:
            server.terminate()
        unrelated = Server(cluster_enabled="yes").start()
        self.addCleanup(unrelated.stop)
        ports = free_ports(3)
        for server, port in zip(servers, ports):
            server.port = server.options["port"] = port
            server.options["cluster-seeds"] = [unrelated.address, f"localhost:{ports[0]}"]
            server.start()
        self.wait_formed(replicas=0)
        self.assertEqual(ids, sorted(nodes(servers[0])))
        self.assertEqual("1", info(unrelated)["cluster_known_nodes"])


class BootstrapCommand(Forming):
    def test_plan_is_shown_and_then_applied_by_commit(self):
        self.prepare(hosts=HOSTS, is_named=False)
        servers = self.start(self.addresses)
        shown = servers[3].ask_text("CLUSTER", "BOOTSTRAP", "SEEDS", *self.seeds)
        self.assertIn(f"{min(self.seeds)} is the primary of slots 0-5460\n", shown)
        self.assertEqual([], [each.address for each in servers if "form" in (each.folder / "nodes.conf").read_text()])
        done = servers[3].ask_text("CLUSTER", "BOOTSTRAP", "SEEDS", *self.seeds, "COMMIT")
        self.assertEqual(shown.splitlines()[:-1], done.splitlines()[:-1])
        self.wait_formed()
        lines = [line.split()[0] for line in shown.splitlines()[:-1]]
        self.assertEqual({primary: [replica] for primary, replica in zip(lines[::2], lines[1::2])}, shards(servers[0]))
        self.assertIn("already", servers[0].ask_text("CLUSTER", "BOOTSTRAP", "COMMIT", "SEEDS", *self.seeds))

    def test_majority_option_needs_more_than_half_of_the_seeds(self):
        self.prepare()
        first, *_ = self.start(self.addresses[:3])
        self.assertIn("3 of 6 seeds do not answer", raw_reply(first, "CLUSTER", "BOOTSTRAP", "COMMIT", "MAJORITY"))
        self.start(self.addresses[3:4])
        self.assertIn("CLUSTER BOOTSTRAP MAJORITY shows a plan", raw_reply(first, "CLUSTER", "BOOTSTRAP", "COMMIT"))
        self.assertIn("have agreed", redis_cli("-p", first.port, "cluster", "bootstrap", "commit", "majority"))
        wait_until(lambda: info(first)["cluster_state"] == "ok", 15, "four nodes to serve")
        self.start(self.addresses[4:])
        self.wait_formed()

    def test_invalid_arguments_return_errors(self):
        self.prepare(1, is_named=False)
        node, = self.start(self.addresses)
        for words, error in ((), "No seeds are configured"), (("SEEDS",), "is not host:port"), (("SHARDS", "0"), "from 1 to 256"), \
                           (("SEEDS", "h:60000"), "has no bus port"), (("DRYRUN", "COMMIT"), "syntax error"), \
                           (("SEEDS", node.address, f"localhost:{node.port}"), "the same node id answers"), \
                           (("SHARDS", "2", "SEEDS", node.address), "cannot form 2 shards from 1 seeds"):
            self.assertIn(error, raw_reply(node, "CLUSTER", "BOOTSTRAP", *words))
        self.assertIn("is not host:port", raw_reply(node, "CONFIG", "SET", "cluster-seeds", "a:1 a"))

    def test_a_dry_run_joins_nothing(self):
        self.prepare(3)
        first, *_ = self.start(self.addresses)
        self.wait_formed(replicas=0)
        del self.cluster.options["cluster-seeds"]
        late, = self.start([(HOSTS[0], *free_ports(1))])
        for _ in range(2):
            self.assertIn("would join", late.ask_text("CLUSTER", "BOOTSTRAP", "SEEDS", *self.seeds))
        self.assertNotIn("form", (late.folder / "nodes.conf").read_text())
        self.assertEqual(["3", "1"], [info(each)["cluster_known_nodes"] for each in (first, late)])
        late.ask("CLUSTER", "BOOTSTRAP", "COMMIT", "SEEDS", *self.seeds)
        wait_until(lambda: late.info("replication")["role"] == "slave", 15, "the node to become a replica")


if __name__ == "__main__":
    unittest.main(verbosity=2)
