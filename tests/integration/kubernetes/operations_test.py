#!/usr/bin/python3
"""Operates the Helm chart and the plain manifest under a writer, which must lose no acknowledged write. Run it through bed.py."""

import json
import os
import re
import ssl
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from deployment import HEALING_PAUSE, RESTART_PAUSE, TIMEOUT, DeploymentTest, eventually, is_ready  # noqa: E402
from testbed import wait_until  # noqa: E402
from testbed.charts import CHART, released_chart  # noqa: E402
from testbed.counting_writer import Endpoint, Refused, missing_writes  # noqa: E402
from testbed.debian import run  # noqa: E402
from testbed.servers import REPOSITORY  # noqa: E402

MANIFEST = "packaging/kubernetes/skein.yaml"


class Operations(DeploymentTest):
    def deploy(self, *values, **client_options):
        self.install(*values)
        self.start_writer(self.endpoint_of(**client_options))
        self.verify("install")

    def change_a_directive(self):
        self.upgrade("config.slowlog-max-len=77")
        self.verify("upgrade")
        self.assertEqual({"77"}, eventually(lambda: self.setting("slowlog-max-len")))

    def undo_during_rollout(self):
        """Undoes the current rollout while its third pod is being replaced. The controller may then stop a second pod."""
        wait_until(lambda: not (pod := self.api.find("pods", self.namespace, "skein-3")) or not is_ready(pod), 300, "the third pod to stop")
        self.kubectl("rollout", "undo", "statefulset/skein")
        self.verify("undo during a rollout", RESTART_PAUSE)

    def drain_each_worker(self):
        for worker in self.workers:
            self.kubectl("drain", worker, "--delete-emptydir-data", TIMEOUT)
            self.assertNotIn(worker, [pod["spec"].get("nodeName") for pod in self.pods().values()])
            self.kubectl("uncordon", worker)
        self.verify("draining each worker")

    def lose_pods(self, step, names, keeps_data=True):
        """Force-deletes pods. Their processes are frozen first, so that none can hand over."""
        pods = self.pods()
        for name in names:
            self.enterContext(self.endpoint.connect(pods[name]["status"]["podIP"])).send(b"DEBUG SLEEP 600\r\n")
        self.kubectl("delete", "pod", *names, "--force")
        self.verify(step, HEALING_PAUSE, keeps_data)

    def resize(self, shards):
        self.upgrade(f"cluster.shards={shards}")
        self.verify(f"{shards} shards")
        eventually(lambda: self.assert_balanced(shards), 30)

    def assert_only_password(self, new, old):
        for pod in self.pods().values():
            Endpoint(pod["status"]["podIP"], [new]).connect().close()
            self.assertRaises(Refused, Endpoint(pod["status"]["podIP"], [old]).connect)

    def wait_for_job(self, prefix):
        """Returns the log of a pod of that job that has succeeded."""
        def find_pod():
            pods = [pod for pod in self.api.list("pods", self.namespace) if pod["metadata"]["name"].startswith(prefix)]
            by_phase = {pod["status"]["phase"]: pod["metadata"]["name"] for pod in pods}
            self.assertIn("Succeeded", by_phase)
            return by_phase["Succeeded"]
        return self.kubectl("logs", eventually(find_pod))

    def back_up_and_restore(self, *target_values, **client_options):
        """Restores a scheduled backup into a second release."""
        self.api.create("persistentvolumeclaims", self.namespace, {"metadata": {"name": "backups"}, "spec": {
            "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}})
        numbers, values = list(self.writer.acknowledged), ("backup.enabled=true", "backup.claimName=backups")
        self.upgrade(*values, "backup.schedule=* * * * *", "backup.keep=100")
        backup = self.wait_for_job("skein-backup-").split()[-1]
        self.install(*values, *target_values, release="skein-copy")
        target = self.endpoint_of("skein-copy", **client_options)
        self.assertEqual(numbers, missing_writes(target, numbers))
        job = json.loads(self.kubectl("create", "job", "restore", "--from=cronjob/skein-copy-backup", "--dry-run=client", "--output=json"))
        job["spec"]["template"]["spec"]["containers"][0]["env"].append({"name": "RESTORE", "value": backup})
        self.api.create("jobs", self.namespace, job)
        self.wait_for_job("restore-")
        self.assertEqual([], missing_writes(target, numbers))
        self.verify("backup and restore")


class Rollouts(Operations):
    def test_upgrade_undo_and_rollback_of_a_bad_directive(self):
        self.deploy()
        self.assert_balanced(3)
        self.assert_spread()
        self.change_a_directive()
        self.kubectl("rollout", "restart", "statefulset/skein")
        self.undo_during_rollout()
        with self.assertRaises(AssertionError):
            self.upgrade("config.no-such-directive=1", options=("--wait", "--timeout=60s"))
        self.writer.wait_for_all_keys()
        self.helm("rollback", "skein", "--wait", TIMEOUT)
        self.verify("rollback of a bad directive")
        eventually(self.assert_no_warnings)


class Drains(Operations):
    def test_no_shard_stays_on_one_worker(self):
        self.deploy()
        # The scheduler may happen to separate all shards in a drain, so first force a replica onto its primary's worker.
        (primary, replica), _ = self.shards()[0]
        others = set(self.workers) - {primary["spec"]["nodeName"]}
        self.kubectl("cordon", *others)
        self.kubectl("delete", "pod", replica["metadata"]["name"], TIMEOUT)
        eventually(self.assert_rolled_out)
        self.kubectl("uncordon", *others)
        self.assertEqual(primary["spec"]["nodeName"], self.pods()[replica["metadata"]["name"]]["spec"]["nodeName"])
        eventually(self.assert_spread)
        self.verify("exchange of replicas")
        self.drain_each_worker()
        eventually(lambda: (self.assert_spread(), self.assert_balanced(3)))
        self.verify("repair after the drains")


class Resizing(Operations):
    def test_three_to_five_to_three_shards(self):
        self.deploy("networkPolicy.enabled=true")
        first_pods = self.pod_uids()
        self.resize(5)
        self.resize(3)
        self.resize(5)  # The new pods get the volumes of the removed ones.
        self.helm("rollback", "skein", "1", "--wait", TIMEOUT)
        self.verify("rollback to 3 shards")
        eventually(lambda: (self.assert_balanced(3), self.assert_spread(), self.assert_no_warnings()))
        self.assertEqual(first_pods, self.pod_uids())


class Passwords(Operations):
    def test_a_change_in_one_step(self):
        self.deploy()
        old, = self.endpoint.passwords
        self.endpoint.passwords = [old, "second"]
        self.upgrade("auth.password=second")
        self.verify("password change")
        self.assert_only_password("second", old)

    def test_an_existing_secret_changes_without_a_failed_login(self):
        def store(password, additional=""):
            self.apply(json.dumps({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "mine"},
                                   "stringData": {"password": password, "additional-password": additional}}))

        old, new = "with \"quotes' and \\ $(POD_NAME)", "--größer #*"
        store(old)
        self.deploy("auth.existingSecret=mine", "mode=group", password=old, group="mymaster")
        store(old, new)
        self.upgrade()
        self.endpoint.passwords = [new]
        store(new)
        self.upgrade()
        self.verify("password change in two steps")
        self.assert_only_password(new, old)
        self.assertNotIn("WRONGPASS", self.writer.errors)


class NoVolumes(Operations):
    def test_upgrade_undo_drains_and_resizing(self):
        self.deploy("persistence.enabled=false")
        self.assertEqual([], self.api.list("persistentvolumeclaims", self.namespace))
        self.change_a_directive()
        self.kubectl("rollout", "restart", "statefulset/skein")
        self.undo_during_rollout()
        eventually(self.assert_no_warnings)
        self.drain_each_worker()
        eventually(self.assert_spread)
        self.resize(4)
        self.resize(3)


class LostPods(Operations):
    CACHE = "persistence.enabled=false", "config.enable-debug-command=yes"

    def test_a_cluster_heals(self):
        self.deploy(*self.CACHE)
        shards = [[pod["metadata"]["name"] for pod in pods] for pods, _ in self.shards()]
        self.lose_pods("loss of all primaries", [shard[0] for shard in shards])
        self.lose_pods("loss of a shard", [pod["metadata"]["name"] for pod in self.shards()[0][0]], keeps_data=False)
        eventually(lambda: self.assert_balanced(3))
        self.lose_pods("loss of all pods", list(self.pods()), keeps_data=False)

    def test_a_group_heals(self):
        self.deploy("mode=group", *self.CACHE, group="mymaster")
        for step, lost in ("loss of both replicas", slice(1, 3)), ("loss of the primary and a replica", slice(0, 2)):
            roles = {name: self.ask(pod, "ROLE")[0] for name, pod in self.pods().items()}
            self.lose_pods(step, sorted(roles, key=roles.get)[lost])


class Tls(Operations):
    WORKERS, ZONES = 4, 2

    def test_a_cluster_in_two_zones(self):
        self.install("tls.enabled=true", "networkPolicy.enabled=true")
        self.start_writer(self.endpoint_of(tls=ssl.create_default_context(cadata=self.secret("skein-tls", "ca.crt"))))
        self.verify("install")
        self.assertEqual({"0"}, eventually(lambda: self.setting("port")))
        for pods, _ in self.shards():
            self.assertEqual(2, len({pod["metadata"]["labels"]["topology.kubernetes.io/zone"] for pod in pods}))
        self.change_a_directive()
        self.resize(4)
        self.back_up_and_restore("cluster.replicas=0")


class Group(Operations):
    def test_upgrade_drains_and_backup(self):
        self.deploy("mode=group", "networkPolicy.enabled=true", group="mymaster")
        self.change_a_directive()
        self.drain_each_worker()
        self.back_up_and_restore("mode=group", group="mymaster")

    def test_without_volumes(self):
        self.deploy("mode=group", "persistence.enabled=false", group="mymaster")
        self.change_a_directive()
        eventually(self.assert_no_warnings)
        self.drain_each_worker()


class Single(Operations):
    PAUSE = RESTART_PAUSE

    def test_upgrade_drains_and_reinstallation(self):
        self.deploy("mode=single")
        self.change_a_directive()
        self.drain_each_worker()
        with self.assertRaisesRegex(AssertionError, "cannot change mode"):
            self.upgrade("mode=cluster")
        with self.assertRaisesRegex(AssertionError, "The Secret typo does not exist"):
            self.upgrade("auth.existingSecret=typo")
        with self.assertRaisesRegex(AssertionError, "Use a copy"):
            self.upgrade("auth.existingSecret=skein-auth")
        self.helm("uninstall", "skein", "--wait", "--cascade=foreground", TIMEOUT)
        self.install("mode=single")
        self.endpoint.passwords = self.endpoint_of().passwords
        self.verify("reinstallation")


class Values(Operations):
    def test_a_group_with_its_own_account_user_and_secrets(self):
        self.kubectl("create", "secret", "generic", "mine", "--from-literal=redis.password=secret", "--from-literal=a.conf=hz 17")
        values = "mode=group", "auth.existingSecret=mine", "auth.existingSecretPasswordKey=redis.password"
        self.helm("install", "other", CHART, "--namespace=absent", "--create-namespace", "--dry-run=server")
        self.deploy(*values, "configSecret=mine", "serviceAccount.create=true", "commonLabels.team=a",
                    "extraEnv[0].name=POLICY,extraEnv[0].value=volatile-ttl", "config.maxmemory-policy=$(POLICY)",
                    "podSecurityContext.runAsUser=1000660000,podSecurityContext.runAsGroup=null,podSecurityContext.fsGroup=1000660000",
                    password="secret", group="mymaster")
        self.assertEqual([{"17"}, {"volatile-ttl"}], [self.setting("hz"), self.setting("maxmemory-policy")])
        notes = self.helm("get", "notes", "skein")
        for text in notes, self.kubectl("logs", "skein-0"):
            self.assertEqual(["redis.password"], re.findall(r"The key (\S+) of configSecret", text))
        self.assertEqual("secret", run("sh", "-c", re.search(r"kubectl .* get secret .*", notes)[0]))
        primaries = eventually(lambda: [Endpoint(host, [], group="mymaster").first_host() for host in re.findall(r"(\S+):26379", notes)])
        self.assertEqual([self.endpoint.first_host()] * 4, primaries)

    def test_extra_containers_volumes_and_constraints(self):
        restricted = {"image": "skein", "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}},
                      "volumeMounts": [{"name": "shared", "mountPath": "/shared"}]}
        (self.folder / "values.json").write_text(json.dumps({
            "mode": "group", "extraVolumes": [{"name": "shared", "emptyDir": {}}], "extraVolumeMounts": restricted["volumeMounts"],
            "initContainers": [restricted | {"name": "prepare", "command": ["sh", "-c", "echo hz 19 >/shared/more.conf"]}],
            "sidecars": [restricted | {"name": "watch", "command": ["bash", "-c", "trap exit TERM; cat /shared/more.conf; sleep infinity & wait"]}],
            "topologySpreadConstraints": [{"maxSkew": 1, "topologyKey": "kubernetes.io/hostname", "whenUnsatisfiable": "DoNotSchedule"}],
            "config": {"include": "/shared/more.conf"}, "commonAnnotations": {"team": "a"}, "global": {"imagePullSecrets": ["registry"]}}))
        self.helm("install", "skein", CHART, "--wait", TIMEOUT, "--values", self.folder / "values.json")
        self.start_writer(self.endpoint_of(group="mymaster"))
        self.verify("install")
        self.assertEqual({"19"}, self.setting("hz"))
        self.assertEqual("hz 19\n", self.kubectl("logs", "skein-0", "--container=watch"))
        self.assertCountEqual(self.workers, [pod["spec"]["nodeName"] for pod in self.pods().values()])


class ReleasedChart(Operations):
    def test_upgrade_from_0_4_0_and_rollback(self):
        def lasting_state():
            return ([self.api.find("secrets", self.namespace, f"skein-{name}")["data"] for name in ("auth", "internal")],
                    {each["metadata"]["uid"] for kind in ("services", "statefulsets", "persistentvolumeclaims") for each in self.api.list(kind, self.namespace)},
                    [self.setting(name) for name in ("min-sync-replicas", "appendfsync", "maxmemory")],
                    {name: (self.ask(pod, "CLUSTER", "MYID"), self.ask(pod, "AUTH", "app", "hidden$1")) for name, pod in self.pods().items()})

        self.assertIn("SKEIN_PREVIOUS", list(os.environ), "bed.py needs the server of release 0.4.0")
        self.install("image.tag=previous", "config.maxmemory=500mb", "config.user=app on >hidden$$1", chart=released_chart(self.folder))
        self.start_writer(self.endpoint_of())
        self.verify("install of 0.4.0")
        before = lasting_state()
        self.upgrade("image.tag=latest", "serviceAccount.create=true")
        self.verify("upgrade")
        self.assertEqual(before, lasting_state())
        self.assertNotIn("hidden", json.dumps(self.pods()))
        eventually(self.assert_no_warnings)
        self.helm("rollback", "skein", "--wait", TIMEOUT)
        self.verify("rollback to 0.4.0")
        self.assertEqual(before, lasting_state())

    def test_a_cache_upgrades_from_0_4_0(self):
        self.install("image.tag=previous", "persistence.enabled=false", chart=released_chart(self.folder))
        self.start_writer(self.endpoint_of())
        self.upgrade("image.tag=latest")
        self.verify("upgrade of a cache")
        self.assertEqual({"yes"}, self.setting("cluster-replace-by-hostname"))


class PlainManifest(Operations):
    def test_upgrade_from_0_4_0_and_undo(self):
        def assert_quorum(quorum):
            for pod in self.pods().values():
                self.assertIn(f"sync_quorum:{quorum}", self.ask(pod, "INFO", "cluster").decode())

        self.assertIn("SKEIN_PREVIOUS", list(os.environ), "bed.py needs the server of release 0.4.0")
        old = run("git", "-c", "safe.directory=*", "show", f"901008ad:{MANIFEST}", cwd=REPOSITORY)
        self.kubectl("create", "secret", "generic", "skein", "--from-literal=auth.conf=requirepass secret\nmasterauth secret")
        self.apply(old.replace("skein:0.4.0", "skein:previous"))
        eventually(self.assert_rolled_out)
        self.start_writer(self.endpoint_of(password="secret"))
        self.verify("install of 0.4.0")
        self.apply((REPOSITORY / MANIFEST).read_text())
        self.verify("upgrade")
        eventually(lambda: (assert_quorum("nodes"), self.assert_balanced(3), self.assert_spread(), self.assert_no_warnings()))
        self.kubectl("rollout", "undo", "statefulset/skein")
        self.verify("undo")
        eventually(lambda: assert_quorum("primaries"))


if __name__ == "__main__":
    unittest.main()
