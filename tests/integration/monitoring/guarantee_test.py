#!/usr/bin/python3
"""What INFO, the metrics, the dashboard's data, DOCTOR, the log and the probes say about the guarantee with `sync-replication auto`."""

import json
import os
import re
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import wait_until  # noqa: E402
from testbed.bus_relay import BusRelay  # noqa: E402
from testbed.clusters import own_id, told  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.metrics_port import get, open_metrics_port, samples  # noqa: E402
from testbed.servers import reference_binary  # noqa: E402
from testbed.sync import OK, SyncTest, configure, pause, resume, wait_finding, wait_info, wait_log, wait_reply  # noqa: E402

ASYNCHRONOUS = "Replication is asynchronous"


def problems(server):
    """Returns the names of the findings that are worse than notices. The voters of these tests have no replicas."""
    return {name for name, finding in findings(server).items() if finding["severity"] != "notice"} - {"kNoReplica"}


class GuaranteeTest(SyncTest):
    def launch(self, binaries, **options):
        super().launch(binaries, **({"sync_replication": None} | options))

    def metrics_port(self, server):
        return server.options.get("metrics-port") or open_metrics_port(server)

    def wait_shown(self, state, node=None, observers=None):
        """Waits until the primary's INFO and metrics have this state, and so have DOCTOR and the dashboard on the observers."""
        wait_info(self.primary, sync_guarantee=state)
        node_id, primary_id = node and self.ids[node], self.ids[self.primary]
        self.assertEqual(node and f"id={node_id},addr={node.address}", self.primary.info().get("sync_guarantee_node"))
        page = samples(get(self.metrics_port(self.primary), "/metrics").text)
        self.assertEqual({f'skein_sync_guarantee{{state="{state}"}}'}
                         | ({f'skein_sync_guarantee_node{{address="{node.address}",id="{node_id}"}}'} if node else set()),
                         {series for series in page if series.startswith("skein_sync_guarantee")})
        for server in observers or (self.primary, *self.voters[:1]):
            def reported():
                return {each["primary"]: (each["state"], each["node"]) for each in json.loads(told(server, "DOCTOR", "JSON"))["guarantees"]}

            wait_until(lambda: reported().get(primary_id) == (state, node_id), 30, f"{state} in DOCTOR at {server.address}")
            rows = json.loads(get(self.metrics_port(server), "/status.json").text)["nodes"]
            self.assertEqual([state], [row["guarantee"]["state"] for row in rows if row["id"] == primary_id])

    def form(self, bus_ports=None):
        self.ids = {server: own_id(server) for server in self.servers}
        super().form(bus_ports)

    def add_replica(self, replica, bus_port=None):
        self.ids[replica] = own_id(replica)
        for server in self.servers[:-1]:
            server.ask("CLUSTER", "MEET", replica.host, replica.port, *([bus_port] if bus_port else []))
        self.replicate(replica, self.primary)

    def follow(self, finding, pattern):
        """Runs the matching CONFIG SET of the fix on the node that the finding blames."""
        address = re.findall(r"[\d.]+:\d+", finding["text"])[-1]
        node, = (server for server in self.servers if server.address == address)
        node.ask(*re.search(f"CONFIG SET {pattern}.*?(?= and CONFIG REWRITE)", finding["cure"])[0].split())

    def wait_fixed(self):
        self.wait_shown("one-host")
        for server in self.primary, *self.voters:
            wait_until(lambda: "kSyncNotActive" not in findings(server) and not problems(server), 30, f"no finding at {server.address}")


class HealthyClusters(GuaranteeTest):
    def test_six_processes_get_no_warning_and_stay_ready_while_they_turn_on(self):
        self.launch([None] * 6)
        self.cluster.create()
        were_ready = set()

        def has_turned_on():
            infos = {server: server.info() for server in self.servers}
            for server, info in infos.items():
                if info.get("master_link_status") == "up" and info["ready"] == "1":
                    were_ready.add(server)
                self.assertTrue(info["ready"] == "1" or server not in were_ready, info.get("not_ready_reason"))
                self.assertNotEqual("replica-out", info["sync_guarantee"])
                self.assertFalse({"kSyncNotActive", "kSyncReplicaOut"} & set(findings(server)))
            return all(info["sync_guarantee"] == "one-host" for info in infos.values())

        wait_until(has_turned_on, 30, "every shard to turn on")
        self.cluster.settle()
        for server in self.servers:
            wait_until(lambda: not findings(server), 30, f"no finding at {server.address}")
            self.assertIn("It holds for the failure of a process, but not of a host, in every shard", told(server, "DOCTOR"))
            self.assertEqual("0", server.info()["sync_possible_losses"])
            self.assertNotRegex(server.log(), f"{ASYNCHRONOUS}|is not in sync")

    def test_three_hosts_through_an_objection_a_stopped_replica_and_a_rolling_restart(self):
        self.launch([None] * 6, hosts=("127.0.0.1", "127.0.0.2", "127.0.0.3"), save="3600 1")
        self.cluster.create()
        self.wait_all_in_sync()
        self.ids = {server: own_id(server) for server in self.servers}
        self.primary, *self.voters = self.servers[:3]
        replica, = (server for server in self.servers if (server.info().get("master_host") == self.primary.host))
        self.wait_shown("holds")
        wait_until(lambda: "It holds in every shard" in told(self.voters[0], "DOCTOR"), 30, "all shards to hold")
        self.assertRegex(told(self.voters[0], "DOCTOR"), "Nothing is wrong(?s:.*)with every acknowledged write, as long as")

        replica.ask("CONFIG", "SET", "replica-read-only", "no")
        wait_until(lambda: re.search(f"any one host, but can lose the latest writes, because a replica accepts writes.*{replica.address}",
                                     told(self.voters[0], "DOCTOR")), 30, "the reason in the prediction")
        replica.ask("CONFIG", "SET", "replica-read-only", "yes")
        self.wait_shown("holds")

        replica.terminate()
        self.wait_shown("replica-out", replica)
        self.assertIn("acknowledged writes may be lost", wait_finding(self.primary, "kSyncReplicaOut")["text"])
        self.assertRegex(told(self.voters[0], "DOCTOR"), f"It is absent in the shard of {self.primary.address} .*replica {replica.address} .* is not in sync")
        self.assertNotIn("with every acknowledged write", told(self.voters[0], "DOCTOR"))

        # A replica that is ready after its restart is in sync, so the next node can be restarted.
        for server in replica, self.primary:
            server.terminate()
            server.start()
            wait_until(lambda: get(self.metrics_port(server), "/readyz").status == 200 and server.info()["role"] == "slave", 30, "readiness")
            self.assertIn(f"addr={server.address},state=in-sync", str(server.info()))
        self.primary = replica
        self.wait_shown("holds")

    def test_a_cluster_without_replicas_and_one_with_no(self):
        self.launch([None] * 2)
        self.primary, self.replica = self.servers
        self.voters, self.ids = [], {self.primary: own_id(self.primary)}
        self.primary.ask("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
        self.wait_shown("no-replica")
        wait_info(self.primary, sync_replication_state="off", sync_possible_losses=0)

        configure(self.servers, "sync-replication", "no")
        self.add_replica(self.replica)
        self.cluster.settle()
        self.wait_shown("turned-off", self.primary, self.servers)
        self.assertFalse(any("kSyncNotActive" in findings(server) for server in self.servers))

        # This is also how an upgraded replica sees a primary of 0.4.0.
        configure([self.replica], "sync-replication", "auto")
        finding = wait_finding(self.replica, "kSyncNotActive")
        self.assertEqual("notice", finding["severity"])
        wait_log(self.replica, ASYNCHRONOUS)
        self.assertNotIn(ASYNCHRONOUS, self.primary.log())
        self.follow(finding, "sync-replication")
        self.wait_fixed()
        self.assertNotIn("kSyncNotActive", findings(self.replica))


class Objections(GuaranteeTest):
    def wait_objection(self, state, node, severity):
        """Returns the finding, as a node of another shard reports it."""
        self.wait_shown(state, node)
        for server in self.primary, self.voters[0]:
            finding = wait_finding(server, "kSyncNotActive")
            self.assertEqual(severity, finding["severity"])
            self.assertRegex(finding["text"], f"shard of {self.primary.address}.*because.*{node.address}")
        return finding

    def test_a_writable_replica_and_one_with_no(self):
        self.start(voters=2)
        self.replica.ask("CONFIG", "SET", "replica-read-only", "no")
        self.wait_objection("writable-replica", self.replica, "warning")
        wait_info(self.replica, ready=1, sync_replication_state="off")
        wait_log(self.primary, "CONFIG SET replica-read-only yes")

        self.replica.ask("CONFIG", "SET", "sync-replication", "no")
        finding = self.wait_objection("asynchronous-replica", self.replica, "notice")
        wait_log(self.primary, "CONFIG SET sync-replication auto")
        self.assertEqual(2, self.primary.log().count(ASYNCHRONOUS))
        self.follow(finding, "sync-replication")
        self.follow(self.wait_objection("writable-replica", self.replica, "warning"), "replica-read-only")
        self.wait_fixed()

    def test_a_far_replica_that_is_excluded_is_ready_and_no_problem(self):
        self.start(voters=2)
        far = self.cluster.launch().wait_ready()
        relay = BusRelay(self, far)
        relay.delay = 0.01
        self.add_replica(far, relay.ports[far])
        self.follow(self.wait_objection("far-replica", far, "warning"), "cluster-replica-no-failover")
        self.wait_fixed()
        wait_until(lambda: f"addr={far.address},state=asynchronous" in str(far.info()), 30, "the far replica to learn the record")
        self.assertEqual(200, get(self.metrics_port(far), "/readyz").status)
        self.assertFalse(json.loads(told(far, "SUMMARY"))["in_sync"])
        far.kill()
        wait_until(lambda: f"addr={far.address},state=down" in str(self.primary.info()), 30, "the far replica to be missed")
        self.assertNotIn("kSyncReplicaOut", findings(self.primary))

    def test_a_redis_replica_and_a_redis_primary(self):
        self.launch([None, reference_binary(), None, reference_binary()], save="3600 1", cluster_failback=None)
        self.form()
        for node in self.replica, self.voters[1]:
            self.assertRegex(self.wait_objection("redis-node", node, "notice")["cure"], f"^Replace {node.address} .* with this release of Skein")
            self.assertEqual(set(), problems(self.primary))
            node.terminate()
            node.binary = self.primary.binary
            node.start()
            wait_until(lambda: node.address not in self.primary.info().get("sync_guarantee_node", ""), 30, "the node to be replaced")
            wait_info(self.replica, master_link_status="up")
        self.wait_fixed()


class Faults(GuaranteeTest):
    def break_link(self):
        self.replica.ask("CONFIG", "SET", "masteruser", "unknown", "masterauth", "wrong")
        self.primary.ask("CLIENT", "KILL", "TYPE", "replica")
        wait_reply(self.primary, "SET key new", OK)
        wait_log(self.replica, "the replicas in sync are: none")

    def test_a_start_that_waits_for_a_node(self):
        self.launch([None] * 4, sync_replication="no")
        self.form()
        pause(self.voters[1])
        configure([self.primary, self.replica], "sync-replication", "auto")
        # For a moment, the primary also waits for the answers of the running nodes.
        wait_info(self.primary, sync_guarantee_node=f"id={self.ids[self.voters[1]]},addr={self.voters[1].address}")
        self.wait_shown("starting", self.voters[1], [self.primary])
        self.assertNotIn("kSyncNotActive", findings(self.primary))
        wait_info(self.replica, ready=1)
        finding = wait_finding(self.primary, "kSyncNotActive")
        self.assertEqual("notice", finding["severity"])
        wait_log(self.primary, f"waits for {self.voters[1].address}")
        resume(self.voters[1])
        self.wait_fixed()

    def test_a_primary_that_fails_without_a_replica_in_sync(self):
        self.start(voters=2)
        self.break_link()
        self.primary.kill()
        for server in self.replica, self.voters[0]:
            self.assertRegex(wait_finding(server, "kSyncNoPrimary")["cure"], "takes over by itself.*CLUSTER FAILOVER FORCE.*are lost")
        wait_info(self.replica, sync_guarantee="no-primary")
        self.replica.ask("CLUSTER", "FAILOVER", "FORCE")
        wait_info(self.replica, role="master", sync_guarantee="no-replica")
        self.assertEqual(1, samples(get(self.metrics_port(self.replica), "/metrics").text)["skein_sync_possible_losses_total"])
        self.assertNotIn("kSyncNoPrimary", findings(self.replica))

    def test_the_wait_for_a_member_has_a_limit_and_a_price(self):
        self.start(voters=2, appendonly="yes")
        pause(self.primary, self.replica)
        self.primary.kill()
        self.replica.kill()
        self.primary.start()
        wait_until(lambda: re.search(r"continues without it after \d+ ms, and the acknowledged writes .* are lost$",
                                     wait_finding(self.primary, "kSyncNoPrimary")["cure"]), 30, "the limit")

    def test_lost_acceptors_need_no_takeover_on_the_primary(self):
        self.start(voters=2)
        for voter in self.voters:
            voter.kill()
        self.assertRegex(wait_finding(self.primary, "kSyncNoQuorum")["cure"], "follow kMinority.*replaces the lost nodes by itself")


if __name__ == "__main__":
    unittest.main()
