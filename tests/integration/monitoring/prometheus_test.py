#!/usr/bin/python3
"""/metrics, the alert rules and the Grafana dashboard, checked with Debian's Prometheus, Alertmanager and redis_exporter."""

import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest
import urllib.parse

import yaml

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Cluster, Server, deep, free_port, wait_until  # noqa: E402
from testbed.groups import Group  # noqa: E402
from testbed.manual import indented_commands, prometheus_example_with_tls, script_of  # noqa: E402
from testbed.metrics_port import get, open_metrics_port, samples  # noqa: E402
from testbed.packages import debian_packages  # noqa: E402
from testbed.servers import REPOSITORY  # noqa: E402
from testbed.sync import OK, request, wait_info  # noqa: E402
from testbed.tls import usual  # noqa: E402

RULES = REPOSITORY / "conf" / "prometheus-alerts.yml"
INHIBITION = REPOSITORY / "conf" / "alertmanager-inhibit.yml"
DASHBOARD = REPOSITORY / "conf" / "grafana-dashboard.json"
# docs/reference/info.md#the-metrics-port lists these metrics of redis_exporter as missing or renamed.
NOT_EXPORTED = re.compile(
    r"redis_(exporter_|target_scrape_|last_key_groups_|module_fork_|cluster_stats_messages_|clients_in_timeout_table"
    r"|slave_expires_tracked_keys|dump_payload_sanitizations|cluster_(failback|replica_exchange)_state|cluster_write_lease(_left_ms)?$|\w+_duration_sec$"
    r'|db_keys(_expiring)?\{db="db(?!0")|\w+\{cmd="(client\|setname|config\|get|latency\|latest|slowlog\|(get|len))")')
# A scrape by the exporter changes these, or they change all the time. For the counters among them, only the order is checked.
VOLATILE = re.compile(r"redis_(mem|allocator_|client_recent_|connected_clients|latency_percentiles_|db_avg_ttl|start_time|uptime"
                      r"|master_last_io|connected_slave_lag|expired_stale|repl_backlog_history|master_repl_offset|slave_repl_offset"
                      r"|connected_slave_offset|last_slow_execution_)")
# For each alert, the series that trigger it with their values, and a change that must not trigger it.
ALERTS = {
    "SkeinDown": ({'up{job="skein"}': "0x90"}, "1x90"),
    "SkeinHostDown": ({'up{job="skein"}': "0x90"}, "1x90"),
    "SkeinNoNodeUp": ({'up{job="skein"}': "1 stale"}, "1x90"),
    "SkeinShardDown": ({"redis_cluster_shards_down{}": "1x90"}, "1 0x90"),
    "SkeinShardWithoutQuorum": ({"redis_cluster_shards_without_quorum{}": "1x90"}, "1 0x90"),
    "SkeinCriticalFinding": ({'skein_doctor_finding{name="kStateFail",severity="critical"}': "1x90"}, "1 stale"),
    "SkeinMonitoredPrimaryDown": ({'redis_sentinel_master_status{master_name="main"}': "0x90"}, "1x90"),
    "SkeinShardOnOneHost": ({'skein_doctor_finding{name="kShardOnOneHost",severity="warning"}': "1x90"}, "1 stale"),
    "SkeinGuaranteeLapsed": ({'skein_sync_guarantee{state="replica-out"}': "1x90", 'redis_instance_info{role="master"}': "1x90"}, "stale _x64 1x10"),
    "SkeinWarningFinding": ({'skein_doctor_finding{name="kNoReplica",severity="warning"}': "1x90"}, "stale _x64 1x10"),
    "SkeinMemoryAlmostFull": ({"skein_maxmemory_effective_bytes{}": "100x90", "redis_memory_max_bytes{}": "0x90", "redis_memory_used_bytes{}": "90x90",
                               'redis_instance_info{maxmemory_policy="noeviction"}': "1x90"}, "0x90"),
    "SkeinTooManyClients": ({"redis_connected_clients{}": "90x90", "redis_config_maxclients{}": "100x90"}, "70x90"),
    "SkeinRepeatedFullSyncs": ({"redis_replica_resyncs_full{}": "0+1x90"}, "9x90"),
    "SkeinWritesBlocked": ({"redis_cluster_write_lease_lapses{}": "0x65 1x25"}, "1x90"),
    "SkeinSlowDisk": ({"skein_aof_slow_syncs_total{}": "0+30x90"}, "0+1x90"),
    "SkeinCertificateExpires": ({'skein_certificate_expires_in_seconds{use="ca"}': "86400x90"}, "8640000x90"),
    "SkeinKeptCopies": ({"skein_kept_copies{}": "1x90"}, "0x90"),
}


def promtool(*words, given=""):
    done = subprocess.run(["promtool", *map(str, words)], input=given, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    assert done.returncode == 0, done.stdout


def api(port, path, **parameters):
    """Returns the reply of Prometheus or Alertmanager, or None while it starts."""
    response = get(port, f"{path}?{urllib.parse.urlencode(parameters)}")
    assert response.status in (200, 503), response.text
    return json.loads(response.text) if response.status == 200 else None


def query(port, expression):
    reply = api(port, "/api/v1/query", query=expression)
    return reply["data"]["result"] if reply else []


def values_of(port, expression):
    return [row["value"][1] for row in query(port, expression)]


class DaemonTest(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skein-test-")))

    def run_daemon(self, *words):
        process = self.enterContext(subprocess.Popen(list(map(str, words)), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
        self.addCleanup(process.kill)

    def run_prometheus(self, targets, rules=RULES, **more):
        """Returns its port."""
        config = {"global": {"scrape_interval": "1s", "evaluation_interval": "1s"}, "rule_files": [str(rules)],
                  "scrape_configs": [{"job_name": "skein", "basic_auth": {"username": "default", "password": "secret"},
                                      "static_configs": [{"targets": targets}]}]}
        (self.folder / "prometheus.yml").write_text(yaml.safe_dump(config | more))
        port = free_port(("127.0.0.1",))
        self.run_daemon("prometheus", "--config.file", self.folder / "prometheus.yml", "--storage.tsdb.path", self.folder / "data",
                        "--web.listen-address", f"127.0.0.1:{port}", "--rules.alert.resend-delay=1s")
        wait_until(lambda: values_of(port, "sum(up)") == [str(len(targets))], 60, "all nodes to be scraped")
        return port


class Prometheus(DaemonTest):
    @classmethod
    def setUpClass(cls):
        debian_packages("prometheus", "prometheus-redis-exporter")
        cls.cluster = cls.enterClassContext(Cluster(password="secret", appendonly="yes", sync_replication="yes", repl_diskless_sync_delay=0))
        cls.cluster.create()
        cls.cluster.settle()
        cls.ports = {server: open_metrics_port(server) for server in cls.cluster.servers}
        cls.primary = cls.cluster.servers[0]
        for words in (("SET", "b", 1, "EX", 10_000), ("GET", "b"), ("GET", "f"), ("LPUSH", "b", 1), ("GET", "a")):
            request(cls.primary, *words)
        wait_until(lambda: cls.primary.info()["sync_replicas_in_sync"] == "1", 30, "the replica to be in sync")

    def scrape(self, server):
        return get(self.ports[server], "/metrics", ":secret").text

    def test_promtool_accepts_the_metrics_even_with_hostile_labels(self):
        other = self.cluster.servers[1]
        for code in (b'A"B\\C', b"<b>\xff\x01", b"<b>\xfe\x01"):
            self.assertTrue(request(other, "EVAL", "return redis.error_reply(ARGV[1] .. ' text')", 0, code).startswith(b"-"))
        self.assertEqual(3, sum("redis_errors_total" in series and re.search("<b>|A.*B.*C", series) is not None
                                for series in samples(self.scrape(other))))
        for server in self.cluster.servers:
            promtool("check", "metrics", given=self.scrape(server))

    def test_skeins_own_metrics(self):
        page = samples(self.scrape(self.primary))
        self.assertEqual([1, 1, 1, 0], [page[name] for name in ("skein_ready", "skein_sync_replicas_in_sync",
                                                                'skein_slot_migration_state{state="none"}', "skein_hidden_keys")])
        buckets = [value for series, value in page.items() if series.startswith('skein_command_duration_seconds_bucket{cmd="get"')]
        self.assertEqual((sorted(buckets), 2), (buckets, buckets[-1]))
        self.assertEqual(1, sum(series.startswith("skein_replica_lag_bytes") for series in page))
        self.primary.ask("CONFIG", "SET", "min-replicas-to-write", 5)
        self.addCleanup(self.primary.ask, "CONFIG", "SET", "min-replicas-to-write", 0)
        self.assertEqual(1, samples(self.scrape(self.primary))['skein_doctor_finding{name="kTooFewReplicas",severity="critical"}'])

    def test_names_and_values_agree_with_redis_exporter(self):
        port = free_port(("127.0.0.1",))
        self.run_daemon("prometheus-redis-exporter", "-web.listen-address", f"127.0.0.1:{port}", "-redis.addr", "", "-redis.password", "secret")
        wait_until(lambda: get(port, "/health"))
        for server in self.primary, self.cluster.servers[3]:
            before = samples(self.scrape(server))
            theirs = samples(get(port, f"/scrape?target={server.address}").text)
            after = samples(self.scrape(server))
            theirs = {series: value for series, value in theirs.items() if series.startswith("redis_") and not NOT_EXPORTED.match(series)}
            self.assertEqual([], [series for series in theirs if series not in after])
            compared = {series: (before[series], value, after[series]) for series, value in theirs.items()
                        if series in before and not VOLATILE.match(series)}
            self.assertGreater(len(compared), 100)
            # INFO rounds times to microseconds.
            self.assertEqual({}, {series: values for series, values in compared.items()
                                  if not min(values[::2]) * 0.99 - 2e-6 <= values[1] <= max(values[::2]) * 1.01 + 2e-6 and len(set(values)) > 1})
            self.assertAlmostEqual(1, after["redis_memory_used_bytes"] / theirs["redis_memory_used_bytes"], delta=0.25)

    def test_the_names_that_newer_exporters_added(self):
        server = self.cluster.servers[2]
        server.ask("CONFIG", "SET", "latency-monitor-threshold", 1)
        server.ask("EVAL_RO", "for i = 1, 3000000 do end", 0)
        server.ask("CONFIG", "SET", "latency-monitor-threshold", 0)
        time, millis = (int(value) for _, value in server.ask("LATENCY", "HISTORY", "command")[-1][1])
        info, page = server.info(), samples(self.scrape(server))
        expected = {'latency_spike_last{event_name="command"}': time, 'latency_spike_duration_seconds{event_name="command"}': millis / 1000,
                    'commands_latencies_usec_bucket{cmd="eval_ro",le="264"}': 0, 'commands_latencies_usec_bucket{cmd="eval_ro",le="+Inf"}': 1,
                    'config_client_output_buffer_limit_bytes{class="pubsub",limit="hard"}': 32 << 20,
                    "max_clients": int(info["maxclients"]), "rdb_saves_total": int(info["rdb_saves"]), "evicted_clients_total": 0}
        self.assertEqual(expected, {name: page.get("redis_" + name) for name in expected})
        self.assertIn("redis_mem_total_replication_buffers_bytes", page)
        promtool("check", "metrics", given=self.scrape(server))

    def test_prometheus_scrapes_six_nodes(self):
        port = self.run_prometheus([f"127.0.0.1:{port}" for port in self.ports.values()])
        wait_until(lambda: values_of(port, "sum(up * redis_cluster_state)") == ["6"], 60, "all six nodes to report a working cluster")
        self.assertEqual(["3"], values_of(port, 'count(redis_instance_info{role="master"})'))

    def test_each_alert_fires_only_when_it_should(self):
        self.assertEqual(list(ALERTS), [rule["alert"] for rule in yaml.safe_load(RULES.read_text())["groups"][0]["rules"]])
        tests = []
        for alert, (series, harmless) in ALERTS.items():
            for values, expected in ((series, [{"labels": "{}", "value": 1}]), (series | {next(iter(series)): harmless}, [])):
                tests.append({"interval": "1m",
                              "input_series": [{"series": name.replace("{", '{instance="a",'), "values": text} for name, text in values.items()],
                              "promql_expr_test": [{"expr": f'count(ALERTS{{alertname="{alert}",alertstate="firing"}})', "eval_time": "70m",
                                                    "exp_samples": expected}]})
        (self.folder / "tests.yml").write_text(yaml.safe_dump({"rule_files": [str(RULES)], "tests": tests}))
        promtool("test", "rules", self.folder / "tests.yml")
        exported = {series.partition("{")[0] for series in samples(self.scrape(self.primary))}
        used = set(re.findall(r"\b(?:redis|skein)_\w+", RULES.read_text()))
        # Other tests cover the metrics that appear only with findings, TLS or Sentinel.
        self.assertLessEqual(used - exported, {"skein_doctor_finding", "skein_certificate_expires_in_seconds", "redis_sentinel_master_status"})


class Grafana(DaemonTest):
    """Sends the dashboard's queries to Prometheus, with the variables that Grafana would fill in."""

    def check_queries(self, servers, replica):
        debian_packages("prometheus")
        dashboard = json.loads(DASHBOARD.read_text())
        targets = {server: f"127.0.0.1:{open_metrics_port(server)}" for server in servers}
        port = self.run_prometheus(list(targets.values()))

        def fill_in(text):
            return text.replace("$job", "skein").replace("$instance", ".+").replace("$__rate_interval", "1m")

        choices = {}
        for variable in dashboard["templating"]["list"][1:]:
            series, label = re.fullmatch(r"label_values\((.+), (\w+)\)", fill_in(variable["query"])).groups()
            choices[variable["name"]] = {row["metric"][label] for row in query(port, series)}
        self.assertEqual({"job": {"skein"}, "instance": set(targets.values())}, choices)

        queries = [(panel["title"], target) for panel in dashboard["panels"] if panel["type"] != "row" for target in panel["targets"]]
        expressions = {title: fill_in(target["expr"]) for title, target in queries}
        self.assertEqual([], query(port, expressions["Failovers"]))
        replica.ask("CLUSTER", "FAILOVER")
        wait_info(replica, role="master")
        self.check_keys_and_network(port, replica, targets[replica], {(title, target["refId"]): fill_in(target["expr"]) for title, target in queries})
        replica.ask("CONFIG", "SET", "min-replicas-to-write", 5)  # This causes a finding.
        for title, target in queries:
            rows = wait_until(lambda: [row for row in query(port, fill_in(target["expr"])) if row["value"][1] != "NaN"], 30, f"data in {title!r}")
            for row in rows:
                self.assertLessEqual(set(re.findall(r"{{(\w+)}}", target.get("legendFormat", ""))), set(row["metric"]), title)
        self.assertEqual([targets[replica]], [row["metric"]["instance"] for row in query(port, expressions["Failovers"])])
        wait_until(lambda: values_of(port, expressions["Critical findings"]) == ["1"], 30, "the finding to be counted")
        self.assertEqual(["0"], values_of(port, expressions["Nodes down"]))
        replica.kill()
        wait_until(lambda: values_of(port, expressions["Nodes down"]) == ["1"], 30, "the killed node to be counted")

    def check_keys_and_network(self, port, primary, instance, expressions):
        def values(title, name="A"):
            """Uses the counters in place of their rates, which are estimates."""
            return {row["metric"]["instance"]: float(row["value"][1])
                    for row in query(port, re.sub(r"rate\((.*?)\[1m\]\)", r"\1", expressions[title, name]))}

        self.assertEqual({}, values("Hit rate"))
        key = wait_until(lambda: next((key for key in "abc" if request(primary, "SET", key, 1) == OK), None), 30, "a key of this shard")
        primary.ask("SET", key, "x" * 10_000_000, "EX", 10_000)
        primary.ask("SET", f"{{{key}}}lasting", 1)
        primary.ask("MGET", *[f"{{{key}}}lasting"] * 3, f"{{{key}}}missing")
        wait_until(lambda: values("Hit rate") == {instance: 0.75}, 30, "the hit rate")
        wait_until(lambda: [sum(values("Keys on primaries", name).values()) for name in "AB"] == [2, 1], 30, "each key to be counted once")
        copies = 2 if primary.info()["cluster_enabled"] == "1" else 3
        wait_until(lambda: [round(value / 1e7) for value in values("Network traffic").values() if value > 5e6] == [1] * copies, 30,
                   "each node of the shard to count the value once")

    def test_each_query_returns_data_for_a_group(self):
        group = self.enterContext(Group(password="secret", appendonly="yes", maxmemory="1gb"))
        self.check_queries(group.servers, group.replicas[0])

    def test_each_query_returns_data_for_a_cluster(self):
        cluster = self.enterContext(Cluster(password="secret", appendonly="yes", maxmemory="1gb", sync_replication="yes", repl_diskless_sync_delay=0))
        self.addCleanup(lambda: [server.kill() for server in cluster.servers])  # This skips the shutdown handovers.
        cluster.create()
        for server in cluster.servers:
            wait_info(server, sync_replicas_in_sync=1)
        self.check_queries(cluster.servers, cluster.servers[-1])


class GuideExample(DaemonTest):
    def setUp(self):
        super().setUp()
        self.job, = yaml.safe_load(script_of("monitoring", "Prometheus", language="yaml"))["scrape_configs"]

    def test_each_rate_of_the_dashboard_gets_four_samples(self):
        # Grafana assumes a scrape every 15 s, and makes $__rate_interval at least four times as long.
        self.assertLessEqual(int(self.job["scrape_interval"].removesuffix("s")), 15)
        self.assertEqual({"$__rate_interval"}, set(re.findall(r"\b(?:rate|increase)\([^[]*\[(.*?)\]", DASHBOARD.read_text())))

    def test_it_lists_every_node_of_the_production_cluster(self):
        offset = int(re.search(r"metrics-port port\+(\d+)", indented_commands("monitoring", "Prometheus"))[1])
        self.assertCountEqual([f"{host}:{int(port) + offset}" for host, port in re.findall(r"([\d.]+):(\d+)", script_of("production", "A cluster"))],
                              [target for each in self.job["static_configs"] for target in each["targets"]])

    @deep
    def test_it_scrapes_a_node_with_metrics_tls(self):
        debian_packages("prometheus")
        for heading in "TLS", "Moving a running cluster to TLS":
            self.assertIn("metrics-tls yes", indented_commands("security", heading))
        user = re.search(r"'user (.*?)'", indented_commands("monitoring", "Prometheus"))[1]
        server = self.enterContext(Server(password="another", user=user.split(), **usual().directives))
        targets = [f"127.0.0.1:{open_metrics_port(server)}"]
        server.ask("CONFIG", "SET", "metrics-tls", "yes")
        (self.folder / "ca.crt").symlink_to(usual().trusted)
        job, = yaml.safe_load(prometheus_example_with_tls())["scrape_configs"]
        port = self.run_prometheus(targets, scrape_configs=[job | {"scrape_interval": "1s", "static_configs": [{"targets": targets}]}])
        self.assertEqual(["1"], values_of(port, "skein_ready"))


class DefaultCluster(DaemonTest):
    def test_only_a_lapsed_guarantee_raises_its_alert(self):
        debian_packages("prometheus")
        cluster = self.enterContext(Cluster(password="secret", repl_diskless_sync_delay=0))
        self.addCleanup(lambda: [server.kill() for server in cluster.servers])  # This skips the shutdown handovers.
        cluster.create()
        cluster.settle()
        for server in cluster.servers:
            wait_info(server, sync_guarantee="one-host")
        targets = {server: f"127.0.0.1:{open_metrics_port(server)}" for server in cluster.servers}
        port = self.run_prometheus(list(targets.values()))
        # The expressions are asked directly, so that the test need not wait until the alerts fire.
        rules = {rule["alert"]: rule["expr"] for rule in yaml.safe_load(RULES.read_text())["groups"][0]["rules"]}

        def wait_lapsed(states, servers):
            wait_until(lambda: {row["metric"]["state"] for row in query(port, "skein_sync_guarantee and on (instance) up == 1")} == states
                       and {row["metric"]["instance"] for row in query(port, rules["SkeinGuaranteeLapsed"])} == {targets[each] for each in servers},
                       30, f"{states}, and an alert for {len(servers)} nodes")

        self.assertEqual([], [alert for alert, expression in rules.items() if query(port, expression)])
        first, second, third = cluster.servers[:3]
        replica_of = {primary: replica for replica in cluster.servers[3:] for primary in (first, second, third)
                      if replica.info()["master_port"] == str(primary.port)}
        for server in first, replica_of[first]:
            server.ask("CONFIG", "SET", "sync-replication", "no")
        replica_of[second].ask("CLUSTER", "RESET")
        wait_lapsed({"turned-off", "no-replica", "one-host"}, [])
        replica_of[second].ask("CLUSTER", "MEET", second.host, second.port)
        wait_until(lambda: request(replica_of[second], "CLUSTER", "REPLICATE", second.ask("CLUSTER", "MYID")) == OK, 30, "the replica to return")
        wait_lapsed({"turned-off", "one-host"}, [])
        cluster.settle()
        replica_of[second].kill()
        third.kill()
        wait_lapsed({"turned-off", "replica-out", "no-replica"}, [second, replica_of[third]])


class LostHost(DaemonTest):
    def test_one_alert_names_the_host_and_mutes_its_consequences(self):
        debian_packages("prometheus", "prometheus-alertmanager")
        hosts = ("127.0.0.1", "127.0.0.2", "127.0.0.3")
        cluster = self.enterContext(Cluster(hosts=hosts, password="secret", appendonly="yes", sync_replication="yes", cluster_quorum="nodes",
                                            repl_diskless_sync_delay=0))
        self.addCleanup(lambda: [server.kill() for server in cluster.servers])
        cluster.create()
        for server in cluster.servers:
            wait_info(server, sync_replicas_in_sync=1, sync_quorum="nodes")
            server.ask("CONFIG", "SET", "metrics-bind", server.host, "metrics-port", port := free_port(hosts))
            server.options["metrics-port"] = port
        targets = {server: f"{server.host}:{server.options['metrics-port']}" for server in cluster.servers}

        manager = free_port(("127.0.0.1",))
        (self.folder / "manager.yml").write_text(INHIBITION.read_text() + "route: {receiver: none}\nreceivers: [{name: none}]\n")
        self.run_daemon("prometheus-alertmanager", "--config.file", self.folder / "manager.yml", "--storage.path", self.folder / "manager",
                        "--web.listen-address", f"127.0.0.1:{manager}", "--cluster.listen-address=")
        alerting = yaml.safe_load("\n".join(re.findall(r"^#   (.*)", INHIBITION.read_text(), re.MULTILINE)))["alerting"]
        alerting["alertmanagers"] = [{"static_configs": [{"targets": [f"127.0.0.1:{manager}"]}]}]
        # The rules fire at once. Those about past events are left out, because the cluster has just formed.
        rules = yaml.safe_load(RULES.read_text())
        rules["groups"][0]["rules"] = [rule | {"for": "0s"} for rule in rules["groups"][0]["rules"] if "[" not in rule["expr"].replace("[0-9]", "")]
        (self.folder / "rules.yml").write_text(yaml.safe_dump(rules))
        self.run_prometheus(list(targets.values()), self.folder / "rules.yml", alerting=alerting)

        def alerts(state):
            return sorted((each["labels"]["alertname"], each["labels"].get("name") or each["labels"].get("instance") or each["labels"].get("host"))
                          for each in api(manager, "/api/v2/alerts") if each["status"]["state"] == state)

        def wait_alerts(is_expected):
            try:
                wait_until(is_expected, 60)
            except AssertionError:
                self.fail(f"active: {alerts('active')}, muted: {alerts('suppressed')}")

        lost = [server for server in cluster.servers if server.host == hosts[2]]
        for server in lost:
            server.kill()
        muted = {("SkeinDown", targets[server]) for server in lost} | {("SkeinWarningFinding", name) for name in ("kNodesUnreachable", "kNoReplica")}
        wait_alerts(lambda: alerts("active") == [("SkeinHostDown", hosts[2])] and muted <= set(alerts("suppressed")))

        # A single node on another host is not muted, and does not count as a lost host.
        cluster.servers[0].kill()
        wait_alerts(lambda: ("SkeinDown", targets[cluster.servers[0]]) in alerts("active"))
        self.assertEqual([hosts[2]], [host for name, host in alerts("active") if name == "SkeinHostDown"])


if __name__ == "__main__":
    unittest.main()
