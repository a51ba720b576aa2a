#!/usr/bin/python3
"""Renders the Helm chart, and checks the objects and the errors for bad values. Needs helm on PATH."""

import base64
import os
import re
import subprocess
import sys
import tempfile
import unittest

import yaml

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import server_binary  # noqa: E402
from testbed.servers import REPOSITORY  # noqa: E402

CHART = REPOSITORY / "packaging/helm/skein"
EVERYTHING = "tls.enabled=true,backup.enabled=true,backup.claimName=b,alerts.enabled=true,serviceMonitor.enabled=true,networkPolicy.enabled=true"


def run(*words, **options):
    return subprocess.run(words, capture_output=True, text=True, timeout=120, **options)


def template(settings, values=""):
    return run("helm", "template", "cart", CHART, "--namespace", "shop", "--set", settings, "--values", "-", input=values)


def render(settings="", values=""):
    """Returns the objects by their kind and the suffix of their name, such as Service-client."""
    done = template(settings, values)
    assert done.returncode == 0, done.stderr
    return {each["kind"] + each["metadata"]["name"].removeprefix("cart-skein"): each for each in yaml.safe_load_all(done.stdout) if each}


def pod(objects, kind="StatefulSet"):
    return objects[kind]["spec"]["template"]


def container(objects, kind="StatefulSet"):
    return pod(objects, kind)["spec"]["containers"][0]


class Chart(unittest.TestCase):
    def assert_succeeds(self, *words, **options):
        done = run(*words, **options)
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)
        return done.stdout

    def test_passes_the_linter(self):
        self.assert_succeeds("helm", "lint", "--strict", CHART, "--set", EVERYTHING)

    def test_the_plain_manifest_is_current(self):
        self.assert_succeeds(REPOSITORY / "scripts/generate-manifest.sh", "--check")

    def test_the_server_accepts_the_options_of_each_mode(self):
        values = "config: {save: ['900 1', '60 100'], maxmemory: 2000000000, appendonly: no, logfile: '', redis-compat-version: null, shutdown-timeout: 9}"
        for mode, pods in ("cluster", 6), ("group", 3), ("single", 1):
            for settings in EVERYTHING, "auth.enabled=false,persistence.enabled=false,configSecret=users,spread=required":
                with self.subTest(mode=mode, settings=settings), tempfile.TemporaryDirectory() as folder:
                    objects = render(f"mode={mode},{settings}", values)
                    self.assertEqual(pods, objects["StatefulSet"]["spec"]["replicas"])
                    for name, data in objects.get("Secret-tls", {}).get("data", {}).items():
                        with open(f"{folder}/{name}", "wb") as file:
                            file.write(base64.b64decode(data))
                    line = "\n".join(container(objects)["args"][2:])
                    for variable in container(objects)["env"]:
                        line = line.replace(f"$({variable['name']})", "" if variable["name"] == "ZONE" else "3")
                    self.assertNotRegex(line, r"\$|redis-compat-version|240")
                    self.assertIn("--maxmemory\n2000000000\n--save 900 1\n--save 60 100\n", line)
                    self.assert_succeeds(server_binary(), "--check-config", *re.sub(r"/etc/skein/\w+", folder, line).split("\n"), cwd=folder)

    def test_a_new_password_restarts_the_pods_but_a_new_shard_does_not(self):
        first, larger, changed = (pod(render(f"auth.internalSecret=own,auth.password={rest}")) for rest in ("a", "a,cluster.shards=5", "b"))
        self.assertEqual(first, larger)
        self.assertNotEqual(first, changed)

    def test_existing_secrets_replace_the_generated_ones(self):
        objects = render("auth.existingSecret=a,auth.internalSecret=b,tls.enabled=true,tls.existingSecret=c")
        self.assertEqual([], [name for name in objects if name.startswith("Secret")])
        self.assertEqual(["a", "b", "c"], [volume["secret"]["secretName"] for volume in pod(objects)["spec"]["volumes"] if "secret" in volume])

    def test_the_resize_job_recognizes_its_revision_despite_random_passwords(self):
        objects = render()
        self.assertIn({"name": "REVISION", "value": objects["ConfigMap"]["data"]["revision"]}, container(objects, "Job-resize")["env"])

    def test_a_failed_resize_stops_exactly_the_upgrades_that_remove_pods(self):
        programs = {"skein-server": "exit 1", "sleep": "", "getent": 'name=${2%%.*}; [ "${name#*-}" -lt "$RUNNING" ]'}
        with tempfile.TemporaryDirectory() as folder:
            for name, body in programs.items():
                with open(f"{folder}/{name}", "w") as file:
                    file.write(f"#!/bin/sh\n{body}\n")
                os.chmod(file.name, 0o755)
            for applied, running, wanted in (6, 6, 6), (6, 6, 10), (10, 10, 6), (6, 10, 6), (6, 10, 8), (6, 10, 10):
                variables = (f"NAME=skein DOMAIN=test NODE_PASSWORD=a STALL_SECONDS=1 APPLIED_REVISION=1 REVISION=2 RUNNING={running} "
                             f"APPLIED_PODS={applied} APPLIED_SHARDS={applied // 2} PODS={wanted} SHARDS={wanted // 2}")
                done = run("env", f"PATH={folder}:/usr/bin", *variables.split(), "sh", CHART / "files/resize.sh")
                self.assertEqual((int(wanted < running), ""), (done.returncode, done.stderr), variables)

    def test_an_empty_list_of_peers_closes_the_port(self):
        rules = render("networkPolicy.enabled=true", "networkPolicy: {clients: [], metrics: []}")["NetworkPolicy"]["spec"]["ingress"]
        self.assertEqual([[{"podSelector": {"matchLabels": {"app.kubernetes.io/name": name}}}] for name in ("cart-skein", "cart-skein-job")],
                         [rule["from"] for rule in rules])

    def test_the_alerts_are_the_shipped_ones_for_this_release(self):
        spec = render("alerts.enabled=true")["PrometheusRule"]["spec"]
        shipped = yaml.safe_load((REPOSITORY / "conf/prometheus-alerts.yml").read_text())
        for rule, original in zip(spec["groups"][0]["rules"], shipped["groups"][0]["rules"], strict=True):
            self.assertEqual(original["annotations"], rule["annotations"])
            self.assertEqual(len(re.findall(r"\b(up\b|redis_|skein_)", original["expr"])), rule["expr"].count('{job="cart-skein",namespace="shop"'))
            self.assertNotIn('job="skein"', rule["expr"])
        self.assert_succeeds("promtool", "check", "rules", "/dev/stdin", input=yaml.safe_dump(spec))

    def test_bad_values_get_a_clear_error(self):
        for settings, reason in {
            "mode=sentinel": "mode.*one of", "shards=5": "shards.*not allowed", "cluster.shards=0": "shards", "cluster.shards=many": "shards.*integer",
            "cluster.shards=1": "3 to 256 pods", "group.size=2": "size", "persistence.size=8GB": "size", "auth.password=1234": "password.*string",
            "cluster.replicas=0,persistence.enabled=false": "would lose its slots", "auth.password=a,auth.existingSecret=b": "cannot be combined",
            "auth.enabled=false,auth.password=a": "auth.enabled is false", "tls.existingSecret=a": "need tls.enabled",
            "backup.enabled=true": "needs backup.claimName", "backup.schedule=daily": "schedule", "backup.keep=0": "keep",
            "config.requirepass=a": "config.requirepass is not allowed", "config.cluster-shards=5": "config.cluster-shards is not allowed",
            "config.sync-replication=no": "cluster-quorum=primaries", "service.type=NodePort": "must be ClusterIP",
            "config.bind=127.0.0.1": "config.bind is not allowed", "config.replicaof=other 6379": "needs mode=single",
            "fullnameOverride=" + "x" * 46: "at most 45",
        }.items():
            with self.subTest(settings):
                done = template(settings)
                self.assertEqual(1, done.returncode)
                self.assertRegex(done.stderr, reason)


if __name__ == "__main__":
    unittest.main()
