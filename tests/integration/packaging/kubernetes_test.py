#!/usr/bin/python3
"""Runs the pods of packaging/kubernetes/skein.yaml as containers in network namespaces, without Kubernetes.

The test plays the controller, the kubelet and DNS. It takes the arguments, probes, pod management policy and DNS policy from the
manifest. A pod gets a new IP address whenever it is created, as it would in Kubernetes.
"""

import contextlib
import itertools
import os
import pathlib
import re
import shutil
import sys
import tempfile
import unittest

import yaml

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

import container_test  # noqa: E402
from testbed import Connection, wait_until  # noqa: E402
from testbed.metrics_port import get  # noqa: E402
from testbed.migration import Router  # noqa: E402
from testbed.namespaces import run_on_hosts  # noqa: E402
from testbed.servers import REPOSITORY  # noqa: E402

SERVICE_NAME = "skein.shop.svc.cluster.local"
KEYS = [f"key:{number}" for number in range(100)]


class Pod(container_test.Container):
    def __init__(self, spec, ordinal, host, folder):
        name = f"skein-{ordinal}"
        self.spec = spec
        self.worker = f"worker-{ordinal % 3}"  # A plan that ignored the workers would pair pods 0 and 3.
        fields = {"metadata.name": name, "metadata.namespace": "shop", "spec.nodeName": self.worker,
                  "status.podIP": container_test.HOSTS.address(host), "metadata.labels['topology.kubernetes.io/zone']": ""}
        variables = {each["name"]: fields[each["valueFrom"]["fieldRef"]["fieldPath"]] for each in spec["env"]}
        command = [re.sub(r"\$\((\w+)\)", lambda found: variables[found[1]], word) for word in spec["args"]]
        secret = next(mount["mountPath"] for mount in spec["volumeMounts"] if mount["name"] == "auth")
        super().__init__(host, name, command, folder, [(folder / "secret", secret)])

    def environment(self):
        return [*super().environment(), "RESOLV_MULTI=on"]  # A name in /etc/hosts then has all its addresses, as in DNS.

    def passes(self, probe):
        request = self.spec[probe]["httpGet"]
        port = next(port["containerPort"] for port in self.spec["ports"] if port["name"] == request["port"])
        with contextlib.suppress(OSError):
            return get(port, request["path"], host=self.address).status == 200
        return False

    def connect(self):
        connection = Connection(6379, self.address)
        connection.ask("AUTH", "secret")
        return connection

    def ask_text(self, *words):
        with self.connect() as connection:
            return connection.ask_text(*words)


class Endpoint:
    """Gives a pod the interface that Router needs."""

    def __init__(self, pod):
        self.address, self.connect = f"{pod.address}:6379", pod.connect


class Kubernetes(unittest.TestCase):
    def setUp(self):
        objects = yaml.safe_load_all((REPOSITORY / "packaging/kubernetes/skein.yaml").read_text())
        manifest = {each["kind"]: each["spec"] for each in objects if each["metadata"]["name"] == "skein"}
        self.service, self.set = manifest["Service"], manifest["StatefulSet"]
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skein-pods-")))
        (self.folder / "secret").mkdir()
        (self.folder / "secret" / "auth.conf").write_text("requirepass secret\nmasterauth secret\nrepl-diskless-sync-delay 0\n")
        (self.folder / "hosts").touch()
        self.hosts = itertools.cycle(range(1, container_test.HOSTS.count + 1))
        self.pods = {}
        self.addCleanup(lambda: [pod.kill() for pod in self.pods.values()])

    def reconcile(self):
        """Creates the missing pods that the policy allows, and updates DNS. Returns whether all pods are ready."""
        ready = {ordinal for ordinal, pod in self.pods.items() if pod.passes("readinessProbe")}
        for ordinal in range(self.set["replicas"]):
            if ordinal not in self.pods and (self.set.get("podManagementPolicy") == "Parallel" or ready >= set(range(ordinal))):
                self.pods[ordinal] = Pod(self.set["template"]["spec"]["containers"][0], ordinal, next(self.hosts), self.folder).start()
        listed = [pod for ordinal, pod in self.pods.items() if ordinal in ready or self.service.get("publishNotReadyAddresses")]
        records = "".join(f"{pod.address} {SERVICE_NAME}\n{pod.address} {pod.name}.{SERVICE_NAME}\n" for pod in listed)
        with open(self.folder / "hosts", "r+") as hosts:  # The pods have this very file mounted, and must never find it empty.
            hosts.write(records.ljust(2047) + "\n")
        return len(ready) == self.set["replicas"]

    def wait_ready(self):
        try:
            wait_until(self.reconcile, 60, "all pods to be ready")
        except AssertionError as error:
            logs = "".join(f"--- {log.name}\n{log.read_text()[-2000:]}" for log in sorted(self.folder.glob("*.log")))
            raise AssertionError(f"{error}\n{logs}") from None
        self.assertTrue(all(pod.passes("livenessProbe") for pod in self.pods.values()))

    def wait_healthy(self):
        """Waits until every pod serves, and lists exactly the six current pods as working."""
        def is_healthy():
            for pod in self.pods.values():
                rows = [line.split() for line in pod.ask_text("CLUSTER", "NODES").splitlines() if "fail" not in line.split()[2]]
                if sorted(row[1].split(":")[0] for row in rows) != sorted(each.address for each in self.pods.values()):
                    return False
            return all("cluster_state:ok" in pod.ask_text("CLUSTER", "INFO") for pod in self.pods.values())

        self.wait_ready()
        wait_until(is_healthy, 60, "the pods to agree")

    def create(self):
        self.wait_healthy()
        with self.router() as router:
            for key in KEYS:
                router.ask("SET", key, key)

    def router(self):
        return Router([Endpoint(pod) for pod in self.pods.values()])

    def assert_has_all_keys(self):
        self.wait_healthy()
        with self.router() as router:
            self.assertEqual(KEYS, [router.ask("GET", key).decode() for key in KEYS])

    def roll(self, keeps_volumes):
        for ordinal in reversed(range(self.set["replicas"])):
            pod = self.pods.pop(ordinal)
            self.assertEqual(0, pod.stop())
            if not keeps_volumes:
                shutil.rmtree(self.folder / pod.name)
            self.wait_ready()

    def assert_never_ready(self, finding):
        def is_stuck():
            self.assertFalse(self.reconcile())
            return self.pods[0].passes("livenessProbe") and re.search(finding, self.pods[0].ask_text("CLUSTER", "DOCTOR"))
        wait_until(is_stuck, 30, finding)


class WithVolumes(Kubernetes):
    def test_first_start_rolling_update_and_new_addresses_for_all(self):
        self.create()
        for pod in self.pods.values():
            self.assertNotRegex(pod.ask_text("CLUSTER", "DOCTOR"), "kSameHost|kMajorityOnOneHost")
            self.assertIn("redis_version:7.4.", pod.ask_text("INFO", "server"))
        self.roll(keeps_volumes=True)
        self.assert_has_all_keys()
        for pod in list(self.pods.values()):
            pod.kill()
        self.pods.clear()
        self.assert_has_all_keys()


class WithoutVolumes(Kubernetes):
    def test_rolling_update(self):
        self.create()
        self.roll(keeps_volumes=False)
        self.assert_has_all_keys()
        # A primary may use most of the grace period to wait for a replica, but needs the rest to save.
        grace_period = self.set["template"]["spec"]["terminationGracePeriodSeconds"]
        with self.pods[0].connect() as connection:
            self.assertIn(int(connection.ask("CONFIG", "GET", "shutdown-timeout")[1][1]), range(grace_period // 2, grace_period - 30))

    def test_the_cluster_cannot_form_without_parallel_pods(self):
        del self.set["podManagementPolicy"]
        self.assert_never_ready("1 of the 6 nodes")

    def test_the_cluster_cannot_form_without_the_addresses_of_unready_pods(self):
        del self.service["publishNotReadyAddresses"]
        self.assert_never_ready("resolve")


class ChartStartScript(Kubernetes):
    """Runs the script with which the Helm chart starts a server. The tests that need helm are in chart_checks.py."""

    def start(self, password, more_files=()):
        secrets = {"auth/password": password, "auth/additional-password": "next\n", "internal/node-password": 'n"ew old',
                   "internal/cluster-secret": f"{'a' * 16} {'b' * 16}", "internal/metrics-user": "metrics", "internal/metrics-password": "scrape"}
        mounted = self.folder / "secret"
        for name, value in (*secrets.items(), *more_files):
            (mounted / name).parent.mkdir(exist_ok=True)
            (mounted / name).write_text(value)
        shutil.copy(REPOSITORY / "packaging/helm/skein/files/start.sh", mounted)
        command = ["sh", "/etc/skein/start.sh", "--cluster-enabled", "yes"]
        self.pods[0] = container_test.Container(next(self.hosts), "skein-0", command, self.folder, [(mounted, "/etc/skein")]).start()
        return self.folder / "skein-0.log"

    def test_passwords_may_have_any_characters(self):
        password = """-a "b' $c * \\n #d"""
        log = self.start(password)
        wait_until(lambda: "Ready to accept" in log.read_text(), 30, "the server to start")
        with Connection(6379, self.pods[0].address) as client:
            self.assertRegex(client.request("PING"), b"NOAUTH")
            self.assertRegex(client.request("AUTH", ""), b"WRONGPASS")
            for login in [password], ["next"], ["skein-node", "old"], ["skein-node", 'n"ew']:
                self.assertEqual(b"+OK\r\n", client.request("AUTH", *login))
            self.assertEqual(b'n"ew', client.ask("CONFIG", "GET", "masterauth")[1][1])
            client.ask("AUTH", "metrics", "scrape")
            self.assertRegex(client.request("DBSIZE"), b"NOPERM")

    def test_warns_of_an_unused_key_and_refuses_a_single_server_on_a_cluster_volume(self):
        files = ("config/users.acl", ""), ("config/used.conf", ""), ("config/..data", ""), ("chart/mode", "single")
        log = self.start("secret", files)
        wait_until(lambda: "Ready to accept" in log.read_text(), 30, "the server to start")
        self.assertEqual(["users.acl"], re.findall(r"The key (\S+) of configSecret", log.read_text()))
        self.pods.pop(0).stop()
        self.start("secret", files)  # The first start has left a nodes.conf.
        self.assertEqual(1, self.pods[0].process.wait(30))
        self.assertIn("only one shard's keys", log.read_text())

    def test_an_empty_password_is_an_error(self):
        log = self.start("\n")
        wait_until(lambda: self.pods[0].process.poll() == 1, 30, "the script to fail")
        self.assertIn("needs a value for the key password", log.read_text())


def main(namespaces):
    container_test.HOSTS = namespaces
    return int(namespaces is not None and not unittest.main(verbosity=2, exit=False).result.wasSuccessful())


if __name__ == "__main__":
    with contextlib.ExitStack() as cleaning:
        if "SKEIN_MADE_IMAGE" not in os.environ:
            os.environ["SKEIN_MADE_IMAGE"] = str(container_test.make_image(None, cleaning))
        sys.exit(run_on_hosts(18, main))
