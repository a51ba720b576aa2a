#!/usr/bin/python3
"""The dashboard in headless Chromium. With SKEIN_SCREENSHOTS=<directory>, the tests save what they see."""

import http.server
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import threading
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, deep, wait_until  # noqa: E402
from testbed.clusters import nodes  # noqa: E402
from testbed.groups import Group  # noqa: E402
from testbed.metrics_port import get, open_metrics_port  # noqa: E402
from testbed.migration import MigrationTest, fill, own_slots, wait_rebalanced  # noqa: E402
from testbed.packages import debian_packages, node_packages  # noqa: E402
from testbed.replication import wait_link_up  # noqa: E402
from testbed.servers import REPOSITORY  # noqa: E402
from testbed.sync import configure, pause, resume  # noqa: E402

SOURCES = REPOSITORY / "src" / "server" / "monitoring" / "dashboard"
HOSTILE = "\"'><img src=x onerror=alert(1)>\n<script>alert(1)</script>"
ESLINT_CONFIG = ("module.exports = [require('@eslint/js').configs.recommended, {languageOptions: {globals: require('globals').browser},"
                 " rules: {'no-restricted-properties': ['error', {property: 'innerHTML'}, {property: 'insertAdjacentHTML'}]}}];")


def made_up_status(shards, hosts):
    """Returns the status of a healthy cluster in which each primary has one replica, on the next host."""
    def node(number):
        shard, is_replica = number % shards, number >= shards
        host = f"10.0.0.{(shard + is_replica) % hosts + 1}"
        history = [20_000 + (step * 37 + number * 11) % 23 * 400 for step in range(60)]
        summary = {"readiness": "ready", "memory": 700 << 20, "maxmemory": 1 << 30, "keys": 4_000_000, "requests": history[-1], "findings": [],
                   "request_history": history, "memory_history": [(640 + step) << 20 for step in range(60)], "replicas": []}
        return {"id": f"{number:040}", "address": f"{host}:{7000 + number}", "hostname": "", "host": host, "health": "up", "age_ms": 0,
                "is_replica": is_replica, "primary_id": f"{shard:040}" if is_replica else "", "problem": "",
                "slots": [] if is_replica else [[16384 * shard // shards, 16384 * (shard + 1) // shards - 1]],
                "summary": summary | ({"primary": {"address": "", "link": "up", "received": 0, "total": 0}} if is_replica else {})}

    return {"mode": "cluster", "version": "0", "self_id": "0" * 40, "serves": True, "stale_after_ms": 5000, "failovers": [],
            "loss": {kind: {"is_survived": True, "text": "", "lost": ""} for kind in ("host", "zone")},
            "nodes": [node(number) for number in range(2 * shards)]}


class InBrowser(MigrationTest):
    @classmethod
    def setUpClass(cls):
        debian_packages("chromium", "fonts-dejavu-core")
        cls.browser = cls.enterClassContext(subprocess.Popen(
            ["node", pathlib.Path(__file__).with_name("browser.js"), shutil.which("chromium")], text=True, stdin=subprocess.PIPE,
            stdout=subprocess.PIPE, env=os.environ | {"NODE_PATH": str(node_packages())}))
        cls.addClassCleanup(cls.browser.communicate)

    def call(self, *words):
        print(json.dumps(words), file=self.browser.stdin, flush=True)
        answer = json.loads(self.browser.stdout.readline())
        self.assertNotIn("error", answer)
        return answer["value"]

    def open(self, server, status=None, **options):
        self.port = server.options.get("metrics-port") or open_metrics_port(server)
        self.assertEqual(200, self.call("open", f"http://127.0.0.1:{self.port}/", options, status))

    def wait_text(self, selector, pattern):
        def text():
            return self.call("evaluate", f"document.querySelector({json.dumps(selector)})?.textContent ?? ''")
        try:
            wait_until(lambda: re.search(pattern, text()), 30)
        except AssertionError:
            self.fail(f"{selector} lacks {pattern!r}: {text()}")

    def drawn_slots(self):
        paths = self.call("evaluate", "[...document.querySelectorAll('#map [data-owner]')].map(p => [p.dataset.owner, p.getAttribute('d')])")
        return {owner: [slot for first, end in re.findall(r"M(\d+) 0H(\d+)", path) for slot in range(int(first), int(end))] for owner, path in paths}

    def check_appearance(self, name, variants=(("light", 1280), ("dark", 1280), ("light", 375), ("dark", 375))):
        for scheme, width in variants:
            self.call("appearance", scheme, width)
            self.assertEqual([], self.call("violations"), (scheme, width))
            self.assertEqual(width, self.call("evaluate", "document.documentElement.scrollWidth"))
            if directory := os.environ.get("SKEIN_SCREENSHOTS"):
                self.call("screenshot", f"{directory}/{name}-{scheme}-{width}.png")

    def test_a_live_cluster_through_a_rebalance_and_a_failover(self):
        self.start(hosts=("127.0.0.1", "127.0.0.2", "127.0.0.3"), password="secret", cluster_node_timeout=600_000)
        fill(self.source, 2)
        self.open(self.source, httpCredentials={"username": "default", "password": "secret"})
        self.wait_text("#verdict", r"Healthy.*Yes.*survive a fault\?Yes")
        for primary in self.primaries:
            self.wait_text(f'[data-node="{primary.address}"]', "Acknowledged writes survive any single fault")
        self.assertEqual({server.address: own_slots(server) for server in self.primaries}, self.drawn_slots())
        self.wait_text("#totals", r"Keys10\.9K")
        self.wait_text(f'[data-node="{self.replica_of[self.target].address}"]', f"Replica of {self.target.address} · 0 B behind")
        self.check_appearance("healthy")

        # Only an asynchronous shard waits for a paused replica before it hands over slots.
        configure(self.servers, "sync-replication", "no")
        self.cluster.settle()
        self.cluster.options["cluster-seeds"] = [server.address for server in self.primaries]
        added = [self.cluster.launch(host=host).wait_ready() for host in ("127.0.0.1", "127.0.0.2")]
        wait_until(lambda: all(len(nodes(server)) == 8 for server in self.servers), 30, "the new nodes to join")
        self.cluster.wait_agreed()
        pause(*self.replica_of.values())  # This holds the first job until the page has shown it.
        self.source.ask("CLUSTER", "REBALANCE")
        self.wait_text("#activity", "Rebalancing0 of 4096 slots moved.*Moving slots")
        resume(*self.servers)
        self.assertEqual("done", wait_rebalanced(self.source)["state"])
        owners = {server.address: own_slots(server) for server in self.primaries + added if own_slots(server)}
        wait_until(lambda: len(owners) == 4 and self.drawn_slots() == owners, 30, "the new slot map")

        configure(self.servers, "sync-replication", "auto")
        self.cluster.settle()
        configure(self.servers, "cluster-node-timeout", 8000)
        self.target.kill()
        self.wait_text(f'[data-node="{self.target.address}"]', "down.*figures are .* old")
        self.wait_text("#failovers", f"{self.replica_of[self.target].address} replaced {self.target.address}")
        self.wait_text("#verdict", f"needs attention.*Unreachable: {self.target.address}.*NoThe loss of another host")
        self.wait_text("#verdict", f"Not in . of 4 shardsNot on .*{self.replica_of[self.target].address}.*, because the primary has no replica")
        self.wait_text("#survival", "is unreachable .bring it back")
        self.wait_text("#findings", "^Findings(warning|critical)A host or node is unreachable.*Fix: .*Consequences.*A primary has no usable replica")
        self.check_appearance("failover")
        self.assertEqual([], self.call("errors"))
        self.source.kill()
        self.wait_text("#verdict", "Unknown.*Everything below is from")
        self.wait_text("#freshness", "Stale")
        self.check_appearance("stale", [("light", 1280)])

    def test_a_standalone_server_and_its_replica(self):
        server = self.enterContext(Server(repl_diskless_sync_delay=0))
        self.open(server)
        self.wait_text("#verdict", "Healthy.*This server has no replica")
        replica = self.enterContext(Server(replicaof=["127.0.0.1", server.port], replica_announce_ip="<b>bold</b>"))
        self.wait_text("#hosts", f"Replica <b>bold</b>:{replica.port} · 0 B behind")
        self.check_appearance("standalone", [("dark", 1280)])
        self.assertEqual([], self.call("errors"))

    def test_a_group_with_a_witness_through_a_failover(self):
        group = self.enterContext(Group(data=2, witnesses=1))
        for zone, server in zip("abc", group.servers):
            configure([server], "availability-zone", zone)
        self.open(group.witnesses[0])
        self.wait_text("#verdict", r"Is the group healthy\?Healthy.*Yes")
        self.wait_text(f'[data-node="{group.witnesses[0].address}"]', "Witness")
        self.assertNotRegex(self.call("evaluate", "document.body.innerText"), "(?i)slot|shard")
        self.check_appearance("group", [("light", 1280)])
        configure(group.witnesses, "availability-zone", group.primary.options["availability-zone"])
        self.wait_text("#verdict", "can stop this group, because too few votes would remain")
        group.primary.kill()
        self.wait_text("#failovers", f"{group.replicas[0].address} replaced {group.primary.address}")
        self.wait_text(f'[data-node="{group.primary.address}"]', "Former primary")
        self.assertEqual([], self.call("errors"))

    def test_the_answers_for_other_layouts(self):
        server = self.enterContext(Server())
        self.open(server, made_up_status(3, 3))
        self.wait_text("#verdict", "Healthy.*Yes")
        status = made_up_status(3, 3)
        status["nodes"][0]["slots"] = [[0, 99]]
        status["nodes"][1]["age_ms"] = 60_000
        status["nodes"][2]["summary"] = {"findings": 7}
        status["nodes"][3]["summary"]["primary"] |= {"link": "syncing", "received": 300 << 20, "total": 700 << 20}
        self.open(server, status)
        self.wait_text("#verdict", "Some requests fail5,361 slots without")
        self.wait_text("#activity", "Full sync of 10.0.0.2:7003300 MiB received")
        self.wait_text('[data-node="10.0.0.2:7001"]', "stale")
        self.wait_text('[data-node="10.0.0.3:7002"]', "unknown format")
        self.check_appearance("troubled", [("dark", 1280)])

    def test_a_memory_chart_is_full_only_at_the_limit(self):
        def share(selector):
            line = self.call("evaluate", f"[...document.querySelectorAll('{selector} .spark .line')].at(-1).getAttribute('d')")
            return round((19 - float(line.rpartition(",")[2])) / 17, 1)

        status = made_up_status(3, 3)
        for node, memory in zip(status["nodes"], (2 << 20, 1 << 30, 2 << 30, 0, 0, 0)):
            node["summary"]["memory_history"] = [memory] * 60
        self.open(server := self.enterContext(Server()), status)
        self.wait_text("#totals", "Memory")
        charts = ("#totals", *(f'[data-node="{node["address"]}"]' for node in status["nodes"][:3]))
        self.assertEqual([0.5, 0, 1, 1], [share(chart) for chart in charts])
        for node in status["nodes"]:
            node["summary"] |= {"maxmemory": 0, "memory_history": [2 << 20] * 60}
        self.open(server, status)
        self.wait_text("#hosts", "MiBmemory")
        self.assertEqual([0.5] * 4, [share(chart) for chart in charts])

    def test_shards_that_are_down_or_lack_a_quorum(self):
        status = made_up_status(3, 3)
        status["nodes"][1]["is_shard_down"] = status["nodes"][2]["lacks_quorum"] = True
        self.open(self.enterContext(Server()), status)
        self.wait_text("#verdict", "Some requests fail.*1 shard down: 10.0.0.2:7001.*1 shard without a quorum: 10.0.0.3:7002")
        self.wait_text('[data-node="10.0.0.2:7001"]', "shard down")
        self.wait_text('[data-node="10.0.0.3:7002"]', "no quorum")

    def test_the_guarantee_of_each_shard(self):
        server, status = self.enterContext(Server()), made_up_status(3, 3)
        for states, level, answer in ((("holds", "one-host", "holds"), "good", "If a process fails"),
                                      (("turned-off",) * 3, "unknown", "NoNot on 10.0.0.1:7000, 10.0.0.2:7001, 10.0.0.3:7002, because turned-off"),
                                      (("redis-node", "holds", "replica-out"), "warning", "Not in 2 of 3 shardsNot on 10.0.0.3:7002, because replica-out")):
            for node, state in zip(status["nodes"], states):
                node["guarantee"] = {"state": state, "reason": state}
            self.open(server, status)
            self.wait_text(f"#verdict .{level}:last-child", rf"survive a fault\?{answer}")
        self.wait_text('[data-node="10.0.0.1:7000"]', "A fault can lose acknowledged writes, because redis-node")
        self.check_appearance("guarantee", [("light", 1280), ("dark", 375)])

    def test_the_findings_of_all_nodes_are_merged_under_their_causes(self):
        def finding(key, severity="warning", caused_by=None, **more):
            return {"name": key, "key": key, "title": key[1:].lower(), "severity": severity, "text": "", "cure": f"fix {key}", "caused_by": caused_by} | more

        status = made_up_status(3, 3)
        lists = ([finding("kOther"), finding("kDisk", name="kOtherNodeFault", cure="quoted"), finding("kLag", caused_by=1)],
                 [finding("kDisk"), finding("kAof", caused_by=0)],
                 [finding("kAof"), finding("kDown", "critical", 0)],  # This node does not know the root cause.
                 [finding("kDisk"), finding("kLag", "notice", 99)])  # This one knows it, and lags for another reason.
        for node, findings in zip(status["nodes"], lists):
            node["summary"]["findings"] = findings
        self.open(self.enterContext(Server()), status)
        self.wait_text("#verdict", r"Needs action nowdisk\. 1 other problem\.")
        shown = self.call("evaluate", "[...document.querySelectorAll('#findings li')].map(li => [...li.querySelectorAll('[title], .fix')].map(e => e.textContent))")
        self.assertEqual([["disk", "Fix: fix kDisk", "down", "lag", "aof"], ["other", "Fix: fix kOther"], ["lag", "Fix: fix kLag"]], shown)

    def test_hosts_and_zones_are_judged_separately(self):
        status = made_up_status(3, 3)
        for node in status["nodes"]:
            node["zone"] = "b" if node["host"] == "10.0.0.3" else "a"
        status["loss"]["zone"] = {"is_survived": False, "text": "Too few votes would remain", "lost": "a"}
        self.open(self.enterContext(Server()), status)
        self.wait_text("#verdict", r"of a host\?Yes.*of a zone\?NoToo few votes would remain\. That applies to zone a\.")
        self.wait_text("#totals", "on 3 hosts in 2 zones")
        self.wait_text("#hosts", "10.0.0.3 · zone b")
        for node in status["nodes"]:
            node["health"] = "suspected" if node["zone"] == "b" else "up"
        self.call("open", f"http://127.0.0.1:{self.port}/", {}, status)
        self.wait_text("#verdict", r"Unreachable: host 10\.0\.0\.3\.")
        self.wait_text("#totals", "Nodes up4 of 6")

    @deep
    def test_200_nodes(self):
        self.open(self.enterContext(Server()), made_up_status(100, 20))
        self.wait_text("#totals", "200 of 200")
        self.assertEqual(list(range(16384)), sorted(slot for slots in self.drawn_slots().values() for slot in slots))
        self.assertEqual(200, self.call("evaluate", "document.querySelectorAll('[data-node]').length"))
        self.assertLess(self.call("evaluate", "document.body.scrollHeight"), 3000)
        self.call("evaluate", "document.querySelector('summary').click()")
        polls = "performance.getEntriesByType('resource').filter(({name}) => name.endsWith('status.json')).length"
        goal = self.call("evaluate", polls) + 2
        wait_until(lambda: self.call("evaluate", polls) >= goal, 30, "the page to be redrawn")
        self.assertEqual(10, self.call("evaluate", "document.querySelectorAll('details[open] [data-node]').length"))
        self.check_appearance("large", [("light", 1280)])

    def test_markup_in_any_text_stays_text(self):
        status = made_up_status(3, 3)
        status["failovers"] = [{"unix_ms": 0, "primary": HOSTILE, "former": HOSTILE}]
        status["nodes"][1]["problem"] = HOSTILE
        status["nodes"][0] |= dict.fromkeys(("address", "hostname", "host"), HOSTILE)
        status["nodes"][0]["guarantee"] = dict.fromkeys(("state", "reason"), HOSTILE)
        status["nodes"][0]["summary"] |= {"readiness": HOSTILE, "findings": [dict.fromkeys(("name", "key", "title", "severity", "text", "cure"), HOSTILE)],
                                          "migration": dict.fromkeys(("slots", "target", "state"), HOSTILE)}
        self.open(self.enterContext(Server()), status)
        for section in "#source", "#verdict", "#map", "#activity", "#findings", "#hosts", "#failovers":
            self.wait_text(section, re.escape(HOSTILE))
        self.assertEqual(0, self.call("evaluate", "document.querySelectorAll('main img, body script, [onerror]').length"))
        self.assertEqual([], self.call("errors"))

    def test_another_origin_cannot_read_the_port(self):
        server = self.enterContext(Server())
        port = open_metrics_port(server)
        self.assertEqual(421, self.call("open", f"http://rebound.example:{port}/status.json", {}, None))
        other = self.enterContext(SimpleSite())
        self.call("open", f"http://other.example:{other.port}/", {}, None)
        for path in "metrics", "status.json", "healthz":
            self.assertEqual(200, get(port, f"/{path}").status)
            for mode in "cors", "no-cors":
                fetch = f"fetch('http://127.0.0.1:{port}/{path}', {{mode: '{mode}'}}).then(() => 'read', () => 'blocked')"
                self.assertEqual("blocked", self.call("evaluate", fetch))
        self.assertEqual("read", self.call("evaluate", f"fetch('http://127.0.0.1:{other.port}/', {{mode: 'no-cors'}}).then(() => 'read')"))


class SimpleSite(http.server.ThreadingHTTPServer):
    """Serves an empty page without any security headers."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Type: text/html\r\n\r\n<p>other</p>")

    def __init__(self):
        super().__init__(("127.0.0.1", 0), self.Handler)
        self.port = self.server_address[1]
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()


class Requests(unittest.TestCase):
    def test_replication_is_not_counted(self):
        """`other` gets only REPLCONF, the command with which replicas acknowledge."""
        def summary(server):
            return json.loads(server.ask("CLUSTER", "SUMMARY"))

        def has_whole_sample():
            for _ in range(200):
                writer.ask("EVAL", "redis.call('set', 'a', 1) redis.call('set', 'b', 1)", 0)
                acknowledger.ask("REPLCONF", "capa", "eof")
            return min(len(summary(server)["request_history"]) for server in (primary, replica, other)) >= goal

        primary, other = self.enterContext(Server(repl_diskless_sync_delay=0)), self.enterContext(Server())
        replica = self.enterContext(Server(replicaof=[primary.host, primary.port]))
        wait_link_up(replica)
        writer, acknowledger = self.enterContext(primary.connect()), self.enterContext(other.connect())
        goal = len(summary(primary)["request_history"]) + 2
        wait_until(has_whole_sample, 60)
        rates = {server: (found["requests"], found["request_history"][-1]) for server in (primary, replica, other) for found in [summary(server)]}
        self.assertLess(20 * max(rates[replica] + rates[other]), min(rates[primary]))


class Script(unittest.TestCase):
    def test_it_passes_the_linter_and_the_type_checker(self):
        modules = node_packages()
        (modules.parent / "eslint.config.cjs").write_text(ESLINT_CONFIG)
        scripts = sorted(path.name for path in SOURCES.glob("*.js"))
        for command in (["eslint", "--config", modules.parent / "eslint.config.cjs", "--max-warnings", "0"],
                        ["tsc", "--noEmit", "--allowJs", "--checkJs", "--strict", "--target", "es2022", "--moduleResolution", "bundler"]):
            done = subprocess.run([modules / ".bin" / command[0], *command[1:], *scripts], cwd=SOURCES, capture_output=True, text=True, check=False)
            self.assertEqual(0, done.returncode, done.stdout + done.stderr)


if __name__ == "__main__":
    unittest.main()
