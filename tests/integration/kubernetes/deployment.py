"""The base class of tests that run inside bed.py. Each test has its own namespace and workers, so several can share a bed."""

import base64
import collections
import json
import os
import pathlib
import re
import secrets
import time
import unittest

from api import Api
from control_plane import add_namespace, add_workers
from testbed.charts import CHART
from testbed.counting_writer import CountingWriter, Endpoint, missing_writes
from testbed.debian import run
from testbed.resp import Closed
from testbed.waiting import patience

# The longest time in seconds for which a key may refuse writes. The writer visits a key every 2 s, and waits 3 s for a deleted pod.
HANDOVER_PAUSE = 10
RESTART_PAUSE = 60  # If all pods of a shard stop, they must start again, and find each other through cached DNS.
HEALING_PAUSE = 75  # Lost pods must also be detected, and may first query addresses that no longer answer.
TIMEOUT = f"--timeout={patience(600):.0f}s"


def eventually(check, timeout=300):
    """Repeats `check` until its assertions hold, and returns its result. It polls slowly, because a check makes many requests."""
    deadline = time.monotonic() + patience(timeout)
    while True:
        try:
            return check()
        except (AssertionError, OSError, Closed):
            if time.monotonic() > deadline:
                raise
        time.sleep(2)


def is_ready(pod):
    conditions = {each["type"]: each["status"] for each in pod["status"].get("conditions", [])}
    return conditions.get("Ready") == "True" and "deletionTimestamp" not in pod["metadata"]


class DeploymentTest(unittest.TestCase):
    WORKERS, ZONES = 3, 0
    PAUSE = HANDOVER_PAUSE

    def setUp(self):
        self.assertIn("SKEIN_KUBERNETES_BED", list(os.environ), "run this test through bed.py")
        bed = pathlib.Path(os.environ["SKEIN_KUBERNETES_BED"])
        self.bed, self.api, self.namespace = bed, Api(bed), f"{type(self).__name__.lower()}-{secrets.token_hex(2)}"
        self.folder = bed / "logs" / self.namespace
        self.folder.mkdir()
        self._options = f"--kubeconfig={bed}/kubeconfig", f"--namespace={self.namespace}"
        self.workers = add_workers(self.api, self.namespace, self.WORKERS, self.ZONES)
        add_namespace(self.api, self.namespace)
        self.addCleanup(self.remove_pods)

    def remove_pods(self):
        (self.folder / "final-state.txt").write_text(self.kubectl("get", "pods,jobs,events", "--output=wide"))
        self.kubectl("delete", "statefulsets,deployments,cronjobs,jobs,pods", "--all", "--force", "--wait=false")

    def kubectl(self, *words):
        return run("kubectl", *self._options, *words)

    def helm(self, *words):
        return run("helm", *self._options, *words)

    def apply(self, manifest):
        (self.folder / "applied.yaml").write_text(manifest)
        self.kubectl("apply", "--filename", self.folder / "applied.yaml")

    def install(self, *values, release="skein", chart=CHART):
        self.helm("install", release, chart, "--wait", TIMEOUT, *(f"--set={each}" for each in values))

    def upgrade(self, *values, options=("--wait", TIMEOUT)):
        self.helm("upgrade", "skein", CHART, "--reuse-values", *options, *(f"--set={each}" for each in values))

    def secret(self, name, key):
        return base64.b64decode(self.api.find("secrets", self.namespace, name)["data"][key]).decode()

    def endpoint_of(self, release="skein", password=None, **options):
        host = f"{release}-client.{self.namespace}.svc.cluster.local"
        return Endpoint(host, [password or self.secret(f"{release}-auth", "password")], **options)

    def start_writer(self, endpoint):
        self.endpoint, self.writer = endpoint, CountingWriter(endpoint)
        self.writer.start()
        self.addCleanup(self.writer.stop)

    def pods(self, name="skein"):
        pods = self.api.list("pods", self.namespace)
        return {pod["metadata"]["name"]: pod for pod in pods if pod["metadata"].get("labels", {}).get("app.kubernetes.io/name") == name}

    def pod_uids(self, name="skein"):
        return {pod["metadata"]["uid"] for pod in self.pods(name).values()}

    def _server_folder(self, pod):
        return self.bed / "pods" / pod["metadata"]["uid"] / "containers/skein"

    def signal_server(self, pod, number):
        """Sends a signal to the server of a pod, without Kubernetes knowing."""
        os.kill(int((self._server_folder(pod) / "pid").read_text()), number)

    def inside(self, pod):
        """Returns the prefix that runs a command in the server's container."""
        return "sh", self._server_folder(pod) / "exec"

    def ask(self, pod, *words):
        host = f"{pod['metadata']['name']}.skein.{self.namespace}.svc.cluster.local" if self.endpoint.tls else pod["status"]["podIP"]
        with self.endpoint.connect(host) as connection:
            return connection.ask(*words)

    def setting(self, directive):
        """Returns the set of the pods' values."""
        return {self.ask(pod, "CONFIG", "GET", directive)[1][1].decode() for pod in self.pods().values()}

    def shards(self):
        """Returns the pods of each shard, with the primary first, and its number of slots. The live nodes must be exactly the pods."""
        pods = {pod["status"].get("podIP"): pod for pod in self.pods().values()}
        text = self.ask(next(iter(pods.values())), "CLUSTER", "NODES").decode()
        rows = sorted((line.split() for line in text.splitlines() if not re.search("fail|noaddr", line)), key=lambda row: "master" not in row[2])
        self.assertCountEqual(pods, [row[1].split(":")[0] for row in rows], text)
        members, slots = collections.defaultdict(list), collections.Counter()
        for row in rows:
            members[row[0] if "master" in row[2] else row[3]].append(pods[row[1].split(":")[0]])
            slots[row[0]] = sum(int(each.split("-")[-1]) - int(each.split("-")[0]) + 1 for each in row[8:])
        return [(members[primary], slots[primary]) for primary in members]

    def assert_rolled_out(self):
        stateful_set, pods = self.api.find("statefulsets", self.namespace, "skein"), self.pods()
        self.assertEqual(stateful_set["metadata"]["generation"], stateful_set["status"].get("observedGeneration"))
        self.assertEqual(stateful_set["spec"]["replicas"], len(pods))
        for name, pod in pods.items():
            self.assertTrue(is_ready(pod), f"{name} is not ready")
        self.assertEqual({stateful_set["status"]["updateRevision"]}, {pod["metadata"]["labels"]["controller-revision-hash"] for pod in pods.values()})

    def assert_balanced(self, count, copies=2):
        shards = self.shards()
        self.assertEqual([copies] * count, [len(pods) for pods, _ in shards])
        for _, slots in shards:
            self.assertAlmostEqual(16384 / count, slots, delta=0.02 * 16384 / count)

    def assert_spread(self):
        workers = [{pod["metadata"]["name"]: pod["spec"]["nodeName"] for pod in pods} for pods, _ in self.shards()]
        self.assertTrue(all(len(set(shard.values())) > 1 for shard in workers), f"a shard is on one worker: {workers}")

    def assert_no_warnings(self):
        for name, pod in self.pods().items():
            findings = json.loads(self.ask(pod, "CLUSTER", "DOCTOR", "JSON"))["findings"]
            self.assertFalse([each for each in findings if each["severity"] != "notice"], name)

    def verify(self, step, pause=None, keeps_data=True, crashed=()):
        """Waits for the rollout. Checks that only the pods in `crashed` have crashed, that no key was unwritable for long, and that no write is lost."""
        eventually(self.assert_rolled_out)
        self.assertCountEqual(crashed, [name for name, pod in self.pods().items() if pod["status"]["containerStatuses"][0]["restartCount"]], step)
        self.writer.wait_for_all_keys()
        numbers = list(self.writer.acknowledged)
        missing = missing_writes(self.endpoint, numbers)
        self.assertFalse(keeps_data and missing[:20], f"{step}: {len(missing)} of {len(numbers)} acknowledged writes are lost or duplicated")
        print(f"{time.strftime('%T')} {self.namespace}, {step}: {len(missing)} of {len(numbers)} writes lost, "
              f"longest outage {self.writer.longest_outage:.1f} s, errors so far {dict(self.writer.errors)}", flush=True)
        self.assertLess(self.writer.longest_outage, pause or self.PAUSE, step)
        self.writer.longest_outage = 0
