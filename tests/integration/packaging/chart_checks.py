#!/usr/bin/python3
"""Renders the Helm chart, and checks the objects and the errors for bad values. Needs helm on PATH."""

import base64
import itertools
import os
import re
import shutil
import socketserver
import struct
import subprocess
import sys
import tempfile
import threading
import unittest

import yaml

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Connection, Server, free_port, server_binary, wait_until  # noqa: E402
from testbed.charts import CHART, released_chart  # noqa: E402
from testbed.metrics_port import open_metrics_port  # noqa: E402
from testbed.packages import debian_packages  # noqa: E402
from testbed.production import safety_settings  # noqa: E402
from testbed.resp import Closed  # noqa: E402
from testbed.servers import REPOSITORY  # noqa: E402

EVERYTHING = "tls.enabled=true,backup.enabled=true,backup.claimName=b,alerts.enabled=true,serviceMonitor.enabled=true,networkPolicy.enabled=true"
PROXY = "mode=group,primaryService.enabled=true"


def run(*words, **options):
    return subprocess.run(words, capture_output=True, text=True, timeout=120, **options)


def template(settings, values="", chart=CHART):
    return run("helm", "template", "cart", chart, "--namespace", "shop", "--set=allowRandomSecrets=true", "--set", settings, "--values", "-", input=values)


def render(settings="", values="", chart=CHART):
    """Returns the objects by their kind and the suffix of their name, such as Service-client."""
    done = template(settings, values, chart)
    assert done.returncode == 0, done.stderr
    return {each["kind"] + each["metadata"]["name"].removeprefix("cart-skein"): each for each in yaml.safe_load_all(done.stdout) if each}


def warnings(settings, values=""):
    done = run("helm", "install", "cart", CHART, "--dry-run=client", "--set=allowRandomSecrets=true", "--set", settings, "--values", "-", input=values)
    assert done.returncode == 0, done.stderr
    return re.findall(r"^WARNING: (.*)", done.stdout.partition("\nNOTES:")[2], re.MULTILINE)


def pod(objects, kind="StatefulSet"):
    return objects[kind]["spec"]["template"]


def container(objects, kind="StatefulSet"):
    return pod(objects, kind)["spec"]["containers"][0]


def directives(objects):
    words = list(itertools.dropwhile(lambda word: not word.startswith("--"), container(objects)["args"]))
    return {name.removeprefix("--"): value for name, value in zip(words[::2], words[1::2], strict=True)}


class Chart(unittest.TestCase):
    def assert_succeeds(self, *words, **options):
        done = run(*words, **options)
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)
        return done.stdout

    def test_passes_the_linter(self):
        self.assert_succeeds("helm", "lint", "--strict", CHART, "--set", EVERYTHING)
        self.assert_succeeds("helm", "lint", "--strict", CHART, "--set", f"{EVERYTHING},{PROXY}")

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
                        line = line.replace(f"$({variable['name']})", {"ZONE": "", "POD_IP": "127.0.0.1"}.get(variable["name"], "3"))
                    self.assertNotRegex(line, r"\$|redis-compat-version|240")
                    self.assertIn("--maxmemory\n2000000000\n--save 900 1\n--save 60 100\n", line)
                    self.assert_succeeds(server_binary(), "--check-config", *re.sub(r"/etc/skein/\w+", folder, line).split("\n"), cwd=folder)

    def test_has_the_production_settings(self):
        for mode in "cluster", "group":
            self.assertLessEqual(safety_settings(mode).items(), directives(render(f"mode={mode}")).items())
        self.assertLessEqual(safety_settings("cluster").items(), directives(render("plainManifest=true")).items())
        self.assertNotIn("appendonly", directives(render("config.appendonly=null")))

    def test_only_a_cache_replaces_nodes(self):
        for settings, expected in {"mode=cluster": "yes", "mode=group": "yes", "mode=single": None, "persistence.enabled=true": None}.items():
            self.assertEqual(expected, directives(render(f"persistence.enabled=false,{settings}")).get("cluster-replace-by-hostname"), settings)

    def test_a_new_pod_waits_for_dns_caches_only_if_clients_or_the_proxy_use_names(self):
        for settings, expected in {
            "": (32, "no"), "dnsCacheSeconds=60": (62, "no"), "dnsCacheSeconds=0": (None, "yes"),
            "mode=group": (32, None), "mode=single": (None, None), "config.cluster-quorum=primaries": (32, "yes"),
            "config.cluster-preferred-endpoint-type=ip": (None, "yes"), "tls.enabled=false,tls.existingSecret=": (None, "yes"),
            f"{PROXY},tls.enabled=false,tls.existingSecret=": (32, None), "mode=group,tls.enabled=false,tls.existingSecret=": (None, None),
        }.items():
            objects = render(f"tls.enabled=true,tls.existingSecret=a,{settings}")
            delay = container(objects)["readinessProbe"].get("initialDelaySeconds")
            self.assertEqual(expected, (delay, directives(objects).get("cluster-failback")), settings)

    def test_two_renderings_without_lookup_are_equal(self):
        settings = f"{EVERYTHING},allowRandomSecrets=false,auth.existingSecret=a,auth.internalSecret=b,tls.existingSecret=c"
        objects = render(settings)
        self.assertEqual(objects, render(settings))
        for job, hooks in ("Job-presync", "pre-upgrade,pre-rollback"), ("Job-resize", "post-upgrade,post-rollback"):
            self.assertEqual(hooks, objects[job]["metadata"]["annotations"]["helm.sh/hook"])
            self.assertEqual(job == "Job-presync", {"name": "PRESYNC", "value": "yes"} in container(objects, job)["env"])

    def test_an_upgrade_from_0_4_0_keeps_immutable_fields_and_may_reuse_its_values(self):
        with tempfile.TemporaryDirectory() as folder:
            old, reusing = released_chart(folder), shutil.copytree(CHART, f"{folder}/reusing")
            shutil.copy(old / "values.yaml", reusing)
            for mode in "mode=cluster", "mode=group", "mode=single", PROXY, "plainManifest=true":
                settings = f"{mode},{EVERYTHING},auth.password=a,auth.internalSecret=b,tls.existingSecret=c,image.tag=v"
                before, after = render(settings, chart=old), render(settings)
                self.assertEqual(after, render(settings, chart=reusing))
                for name, each in before.items():
                    for field in {"selector", "serviceName", "podManagementPolicy", "volumeClaimTemplates"} & each.get("spec", {}).keys():
                        self.assertEqual(each["spec"][field], after[name]["spec"][field])
                if mode != "plainManifest=true":
                    self.assertEqual(pod(before), pod(after), "the chart alone must restart no pod")

    def test_haproxy_accepts_its_configuration(self):
        debian_packages("haproxy")
        for settings, address, clients in ("group.size=5", "10.0.0.1", 10000), ("group.size=5,tls.enabled=true,config.maxclients=70", "fd00::1", 70):
            config = render(f"{PROXY},{settings}")["ConfigMap-primary"]["data"]["haproxy.cfg"]
            self.assertEqual([f"cart-skein-{number}.cart-skein.shop.svc.cluster.local:6379" for number in range(5)], re.findall(r" server \S+ (\S+:.*)", config))
            self.assertIn(f"maxconn {clients}\n", config)
            with tempfile.NamedTemporaryFile("w") as file:
                print(config, file=file, flush=True)
                self.assert_succeeds("/usr/sbin/haproxy", "-c", "-dW", "-f", file.name, env={"POD_IP": address})

    def test_the_proxy_has_its_own_label_and_restarts_only_for_its_own_settings(self):
        objects = render(f"{PROXY},primaryService.type=LoadBalancer,primaryService.annotations.scheme=internal")
        proxy, service = pod(objects, "Deployment-primary"), objects["Service-primary"]
        self.assertEqual(("LoadBalancer", {"scheme": "internal"}), (service["spec"]["type"], service["metadata"]["annotations"]))
        self.assertEqual(service["spec"]["selector"], proxy["metadata"]["labels"])
        self.assertEqual(service["spec"]["selector"], objects["PodDisruptionBudget-primary"]["spec"]["selector"]["matchLabels"])
        self.assertNotEqual(service["spec"]["selector"], objects["Service"]["spec"]["selector"])
        self.assertEqual(proxy, pod(render(f"{PROXY},image.tag=v,auth.password=a,config.hz=20"), "Deployment-primary"))
        self.assertNotEqual(proxy, pod(render(f"{PROXY},config.maxclients=70"), "Deployment-primary"))
        self.assertEqual([], [name for name in render(f"mode=group,{EVERYTHING}") if name.endswith("-primary")])

    def test_the_default_proxy_image_names_its_registry(self):
        for settings, expected in {
            "": "docker.io/library/haproxy", "global.imageRegistry=m.test": "m.test/haproxy", "primaryService.image.repository=mine": "mine",
            "global.imageRegistry=m.test,primaryService.image.repository=r.test/haproxy": "r.test/haproxy",
        }.items():
            self.assertEqual(f"{expected}:v", container(render(f"{PROXY},primaryService.image.tag=v,{settings}"), "Deployment-primary")["image"])

    def test_both_services_can_be_exposed_to_selected_networks(self):
        exposure = {"type": "LoadBalancer", "externalTrafficPolicy": "Local", "loadBalancerSourceRanges": ["192.0.2.0/24", "2001:db8::/32"]}
        for mode, value, name in (PROXY, "primaryService", "Service-primary"), ("mode=single", "service", "Service-client"):
            default = render(mode)[name]["spec"]
            self.assertEqual(({"type", "selector", "ports"}, [{"name": "redis", "port": 6379}]), (default.keys(), default["ports"]))
            self.assertEqual(default | exposure | {"ports": [{"name": "redis", "port": 6379, "nodePort": 30379}]},
                             render(mode, yaml.safe_dump({value: exposure | {"nodePort": 30379}}))[name]["spec"])

    def test_the_proxy_has_its_own_pod_annotations(self):
        default = pod(render(PROXY), "Deployment-primary")["metadata"]["annotations"]
        objects = render(PROXY, "{podAnnotations: {server: a}, primaryService: {podAnnotations: {mesh: 'false', checksum/config: b}}}")
        self.assertEqual(default | {"mesh": "false"}, pod(objects, "Deployment-primary")["metadata"]["annotations"])
        self.assertNotIn("mesh", pod(objects)["metadata"]["annotations"])

    def test_the_certificate_of_a_group_has_the_proxy_and_extra_names(self):
        secret = render("mode=group,tls.enabled=true,tls.extraNames={redis.example.test,192.0.2.1}")["Secret-tls"]
        names = self.assert_succeeds("openssl", "x509", "-noout", "-ext", "subjectAltName", input=base64.b64decode(secret["data"]["tls.crt"]).decode())
        self.assertLessEqual({"DNS:cart-skein-primary", "DNS:cart-skein-primary.shop.svc.cluster.local", "DNS:cart-skein-client",
                              "DNS:redis.example.test", "IP Address:192.0.2.1", "IP Address:127.0.0.1"}, set(re.split(r"[,\n] *", names)))

    def test_digests_the_registry_and_pull_secrets_apply_to_all_pods(self):
        first, second = (f"sha256:{digit * 64}" for digit in "ab")
        objects = render(f"{PROXY},{EVERYTHING},image.tag=v,image.digest={first},primaryService.image.tag=w,primaryService.image.digest={second}",
                         "{imagePullSecrets: [{name: a}], global: {imageRegistry: m.test, imagePullSecrets: [b, {name: c}, a]}}")
        pods = [each["spec"] for each in (pod(objects), pod(objects["CronJob-backup"]["spec"], "jobTemplate"), pod(objects, "Deployment-primary"))]
        self.assertEqual([f"m.test/skein:v@{first}"] * 2 + [f"m.test/haproxy:w@{second}"], [each["containers"][0]["image"] for each in pods])
        self.assertEqual([[{"name": name} for name in "abc"]] * 3, [each["imagePullSecrets"] for each in pods])
        self.assertEqual([{"name": "a"}], pod(render("global.imagePullSecrets=a"))["spec"]["imagePullSecrets"])

    def test_common_annotations_are_on_all_objects_and_yield_to_specific_ones(self):
        for mode in "mode=cluster", PROXY:
            objects = render(f"{mode},{EVERYTHING},serviceAccount.create=true,service.annotations.team=b", "commonAnnotations: {team: a, helm.sh/hook: test}")
            self.assertEqual(["Service-client"], [name for name, each in objects.items() if each["metadata"]["annotations"]["team"] != "a"])
            self.assertNotIn("test", [each["metadata"]["annotations"]["helm.sh/hook"] for name, each in objects.items() if name.startswith("Job")])

    def test_extra_volumes_and_containers(self):
        values = "{extraVolumes: [{name: v}], extraVolumeMounts: [{name: v, mountPath: /v}], initContainers: [{name: i}], sidecars: [{name: s}]}"
        spec = pod(render("persistence.enabled=false", values))["spec"]
        self.assertEqual([["i"], ["skein", "s"], ["auth", "internal", "chart", "v", "data"]],
                         [[each["name"] for each in spec[field]] for field in ("initContainers", "containers", "volumes")])
        self.assertIn({"name": "v", "mountPath": "/v"}, spec["containers"][0]["volumeMounts"])

    def test_spread_constraints_replace_only_the_one_with_their_key(self):
        def constraints(key, more=""):
            values = f"topologySpreadConstraints: [{{maxSkew: 2, topologyKey: {key}, whenUnsatisfiable: DoNotSchedule, {more}}}]"
            return [(each["maxSkew"], each["labelSelector"]) for each in pod(render("", values))["spec"]["topologySpreadConstraints"]]

        own = {"matchLabels": {"app.kubernetes.io/name": "cart-skein"}}
        self.assertEqual([(2, own), (1, own)], constraints("rack"))
        self.assertEqual([(2, {"matchLabels": {"a": "b"}})], constraints("kubernetes.io/hostname", "labelSelector: {matchLabels: {a: b}}"))

    def test_warns_of_an_ignored_storage_class(self):
        self.assertRegex("".join(warnings("global.storageClass=fast")), "^global.storageClass is ignored")
        for settings in "", "global.storageClass=fast,persistence.storageClass=fast", "global.storageClass=fast,persistence.enabled=false":
            self.assertEqual([], warnings(settings), settings)

    def test_passwords_in_config_appear_only_in_a_secret(self):
        values = r"config: {user: ['a on >hidden$$1', 'b on >hidden2'], tls-key-file-pass: '#hidden\', tls-client-key-file-pass: 12345678}"
        objects = render("auth.password=hidden,auth.internalSecret=b", values)
        self.assertNotRegex(str(objects), "hidden|12345678")
        self.assertNotIn("hidden", str(render("mode=group,config.group-discovery-pass=hidden")))
        self.assertNotEqual(pod(objects), pod(render("auth.password=hidden,auth.internalSecret=b", values.replace("hidden2", "new"))))
        with tempfile.NamedTemporaryFile(buffering=0) as file:
            file.write(base64.b64decode(objects["Secret-config-passwords"]["data"]["passwords.conf"]))
            with Server(include=file.name) as server:
                for name, value in ("tls-key-file-pass", b"#hidden\\"), ("tls-client-key-file-pass", b"12345678"):
                    self.assertEqual(value, server.ask("CONFIG", "GET", name)[1][1])
                self.assertEqual([b"OK", b"OK"], [server.ask("AUTH", "a", "hidden$1"), server.ask("AUTH", "b", "hidden2")])

    def test_labels_annotations_and_service_accounts(self):
        objects = render(f"{EVERYTHING},commonLabels.team=a,alerts.labels.team=b,jobLabels.mesh=off,jobAnnotations.note=c,"
                         "serviceAccount.create=true,serviceAccount.annotations.role=d")
        self.assertEqual(["PrometheusRule"], [name for name, each in objects.items() if each["metadata"]["labels"]["team"] != "a"])
        self.assertEqual({"role": "d"}, objects["ServiceAccount"]["metadata"]["annotations"])
        pods = pod(objects), pod(objects, "Job-resize"), pod(objects["CronJob-backup"]["spec"], "jobTemplate")
        self.assertEqual([("a", None, None, "cart-skein"), ("a", "off", "c", None), ("a", "off", "c", "cart-skein")],
                         [(*map(each["metadata"]["labels"].get, ("team", "mesh")), each["metadata"]["annotations"].get("note"),
                           each["spec"].get("serviceAccountName")) for each in pods])
        objects = render("serviceAccount.name=mine")
        self.assertNotIn("ServiceAccount", objects)
        self.assertEqual("mine", pod(objects, "Job-resize")["spec"]["serviceAccountName"])

    def test_name_override(self):
        self.assertIn("StatefulSetcart-queue", render("nameOverride=queue"))

    def test_the_global_registry_applies_only_to_a_repository_without_one(self):
        for name, prefix in {"skein": "m.test/", "team/skein.x": "m.test/", "r.test/skein": "", "r:5000/skein": "", "localhost/skein": ""}.items():
            self.assertEqual(f"{prefix}{name}:v", container(render(f"global.imageRegistry=m.test,image.repository={name},image.tag=v"))["image"])

    def test_openshift_can_assign_the_user(self):
        objects = render("", "podSecurityContext: {runAsUser: null, runAsGroup: null, fsGroup: null}")
        self.assertNotRegex(str(objects), r"runAsUser|runAsGroup|fsGroup\b")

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
            sizes = (6, 6, 6), (6, 6, 10), (10, 10, 6), (6, 10, 6), (6, 10, 8), (6, 10, 10)
            upgrades = itertools.product(["REVISION=2", "REVISION=2 PRESYNC=yes"], sizes)
            repairs = [("REVISION=1 PRESYNC=yes", (6, running, 6)) for running in (0, 2, 6, 10)]
            for job, (applied, running, wanted) in (*upgrades, *repairs):
                variables = (f"NAME=skein DOMAIN=test NODE_PASSWORD=a STALL_SECONDS=1 APPLIED_REVISION=1 {job} RUNNING={running} "
                             f"APPLIED_PODS={applied} APPLIED_SHARDS={applied // 2} PODS={wanted} SHARDS={wanted // 2}")
                done = run("env", f"PATH={folder}:/usr/bin", *variables.split(), "sh", CHART / "files/resize.sh")
                self.assertEqual((int(wanted < running), ""), (done.returncode, done.stderr), variables)

    def test_an_empty_list_of_peers_closes_the_port(self):
        rules = render("networkPolicy.enabled=true", "networkPolicy: {clients: [], metrics: []}")["NetworkPolicy"]["spec"]["ingress"]
        self.assertEqual([[{"podSelector": {"matchLabels": {"app.kubernetes.io/name": name}}}] for name in ("cart-skein", "cart-skein-job")],
                         [rule["from"] for rule in rules])
        policy = render(f"{PROXY},networkPolicy.enabled=true", "networkPolicy: {clients: []}")["NetworkPolicy-primary"]["spec"]
        self.assertEqual((["Ingress"], None), (policy["policyTypes"], policy.get("ingress")))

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
            "config.sync-replication=no": "cluster-quorum=primaries", "config.sync-replication=auto": "cluster-quorum=primaries",
            "service.type=NodePort": "must be ClusterIP",
            "config.bind=127.0.0.1": "config.bind is not allowed", "config.replicaof=other 6379": "needs mode=single",
            "auth.existingSecretPasswordKey=a": "needs auth.existingSecret", "extraEnv[0].name=POD_IP": "cannot set POD_IP",
            "extraEnv[0].name=A,config.user=app on >$(A)": "would not be expanded", r"commonLabels.app\.kubernetes\.io/name=a": "selects the pods",
            "allowRandomSecrets=false,auth.existingSecret=a": "Set auth.internalSecret;",
            "allowRandomSecrets=false,auth.internalSecret=a,tls.enabled=true": "Set auth.existingSecret and tls.existingSecret;",
            "fullnameOverride=" + "x" * 46: "at most 45", "primaryService.enabled=true": "needs mode=group",
            "mode=single,primaryService.enabled=true": "needs mode=group", f"{PROXY},primaryService.replicas=0": "replicas",
            "image.digest=abc": "digest", "tls.extraNames={a}": "needs tls.enabled", "extraVolumes[0].name=data": "the chart uses it",
            f"{PROXY},primaryService.nodePort=30379": "primaryService.nodePort needs primaryService.type=NodePort",
            "mode=single,service.externalTrafficPolicy=Local": "service.externalTrafficPolicy needs service.type=NodePort",
            "mode=single,service.type=NodePort,service.loadBalancerSourceRanges={192.0.2.0/24}": "needs service.type=LoadBalancer",
            f"{PROXY},primaryService.type=LoadBalancer,primaryService.loadBalancerSourceRanges={{192.0.2.1}}": "loadBalancerSourceRanges.*pattern",
            f"{PROXY},primaryService.type=NodePort,primaryService.externalTrafficPolicy=local": "externalTrafficPolicy.*one of",
            f"{PROXY},primaryService.type=NodePort,primaryService.nodePort=70000": "nodePort.*maximum",
            "primaryService.podAnnotations.a=1": "podAnnotations.*string",
            "dnsCacheSeconds=null": "missing.*dnsCacheSeconds", f"{PROXY},primaryService.image=null": "missing.*image",
        }.items():
            with self.subTest(settings):
                done = template(settings)
                self.assertEqual(1, done.returncode)
                self.assertRegex(done.stderr, reason)


class NameServer(socketserver.UDPServer):
    """Resolves the first pod's name to 127.0.0.1. During an outage, it sends the error `code`, or nothing if that is None."""

    def __init__(self, code):
        super().__init__(("127.0.0.1", 0), None)
        self.code, self.has_outage = code, False
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def finish_request(self, request, client_address):
        query, _ = request
        question = query[12:query.index(0, 12) + 5]
        code = self.code if self.has_outage else 0 if b"cart-skein-0" in question else 3
        is_answered = code == 0 and question[-3] == 1  # The query is for an IPv4 address.
        answer = struct.pack(">3HIH4B", 0xc00c, 1, 1, 5, 4, 127, 0, 0, 1) if is_answered else b""
        if code is not None:
            self.socket.sendto(query[:2] + struct.pack(">5H", 0x8580 | code, 1, is_answered, 0, 0) + question + answer, client_address)


class RunningProxy(unittest.TestCase):
    """Runs Debian's HAProxy with the chart's configuration, on local ports and in front of one server."""

    def setUp(self):
        debian_packages("haproxy")
        server = self.enterContext(Server())
        self.config = render(f"{PROXY},config.maxclients=70")["ConfigMap-primary"]["data"]["haproxy.cfg"]
        self.config = self.config.replace("local:6379", f"local:{server.port}").replace("port 9121", f"port {open_metrics_port(server)}")

    def start(self, config, code=None):
        """Returns the proxy's name server and its port."""
        dns, port = self.enterContext(NameServer(code)), free_port()
        self.addCleanup(dns.shutdown)
        file = self.enterContext(tempfile.NamedTemporaryFile("w"))
        print(config.replace("parse-resolv-conf", f"nameserver test 127.0.0.1:{dns.server_address[1]}").replace(":8404", f":{free_port()}")
              .replace('"${POD_IP}:6379"', f"127.0.0.1:{port}").replace("bind 127.0.0.1:6379", ""), file=file, flush=True)
        proxy = self.enterContext(subprocess.Popen(["/usr/sbin/haproxy", "-q", "-db", "-f", file.name], env={"POD_IP": "127.0.0.1"}))
        self.addCleanup(proxy.kill)
        wait_until(lambda: self.serves(port), 30, "the proxy to find the server")
        return dns, port

    def serves(self, port):
        try:
            with Connection(port) as client:
                return client.ask("PING") == b"PONG"
        except (OSError, Closed):
            return False

    def test_it_keeps_serving_during_a_dns_outage(self):
        codes = {"timeout": None, "refused": 5, "other": 2}
        proxies = {kind: self.start(self.config, code) for kind, code in codes.items()}
        clients = {kind: self.enterContext(Connection(port)) for kind, (_, port) in proxies.items()}
        # The outage lasts until proxies with a little more than HAProxy's default of 30 s have given up.
        controls = [self.start(re.sub(rf"hold {kind} .*", f"hold {kind} 35s", self.config), code) for kind, code in codes.items()]
        for dns, _ in *proxies.values(), *controls:
            dns.has_outage = True
        wait_until(lambda: not any(self.serves(port) for _, port in controls), 90, "the proxies with a short hold time to drop the server")
        for kind, (_, port) in proxies.items():
            self.assertEqual((True, b"PONG"), (self.serves(port), clients[kind].ask("PING")), kind)

    def test_it_sends_keepalives_to_an_idle_client(self):
        _, port = self.start(self.config)
        with Connection(port) as client:
            client.ask("PING")
            wait_until(lambda: re.search(r"keepalive,(\d+sec|1min),", run("ss", "-Htno", f"sport = :{port}").stdout), 10, "a keepalive timer")


if __name__ == "__main__":
    unittest.main()
