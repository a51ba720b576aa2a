"""A stand-in for the kubelets of all workers and for a volume provisioner. A real kubelet would change the machine's kernel settings.

It runs each scheduled pod in a network namespace with a new address, reports its status, and completes its deletion. It applies no
resource limits and no seccomp profile. A persistent volume can be attached to any worker.
"""

import collections
import contextlib
import http.server
import random
import shutil
import ssl
import threading

from api import GATEWAY, ApiError, Informer, path_of
from containers import Container, timestamp
from control_plane import KUBELET_PORT
from network import DOMAIN, resolv_conf
from pod_inputs import NotStartable, prepare_volume
from testbed.namespaces import run_ip
from testbed.waiting import patience

SYNC_SECONDS = (60, 90)  # A kubelet refreshes mounted Secrets and ConfigMaps at this interval.


class Pod(threading.Thread):
    def __init__(self, kubelet, pod):
        super().__init__(daemon=True)
        self._kubelet, self.api, self.bed = kubelet, kubelet.api, kubelet.bed
        self._number = kubelet.free_hosts.popleft()
        self.address = kubelet.hosts.address(self._number)
        self.spec, self.name, self.namespace, self.uid = pod["spec"], *(pod["metadata"][key] for key in ("name", "namespace", "uid"))
        self.hostname = self.spec.get("hostname", self.name)
        self.folder = self.bed / "pods" / self.uid
        self.stopping, self._deleted, self._lock = threading.Event(), threading.Event(), threading.Lock()
        self._conditions = {}
        self._fixed_status = {"podIP": self.address, "hostIP": GATEWAY, "startTime": timestamp()}
        policy = self.spec["restartPolicy"]
        self.init_containers = [Container(self, each, policy.replace("Always", "OnFailure")) for each in self.spec.get("initContainers", [])]
        self.containers = [Container(self, each, policy) for each in self.spec["containers"]]
        self.grace_period = self.spec["terminationGracePeriodSeconds"]
        self.on_update(pod)

    def on_update(self, pod):
        self.object = pod | {"status": self._fixed_status}
        if "deletionTimestamp" in pod["metadata"]:
            self.delete(pod["metadata"]["deletionGracePeriodSeconds"])

    def delete(self, grace_period):
        self.grace_period = grace_period
        self.stopping.set()
        self._deleted.set()

    def inside(self, *words):
        return self._kubelet.hosts.inside(self._kubelet.hosts.host(self._number), *words)

    def refresh_volumes(self):
        with self._lock:
            self.volumes = {each["name"]: prepare_volume(self.api, self.object, each, self.folder / "volumes") for each in self.spec.get("volumes", [])}

    def _sync_volumes(self):
        while not self.stopping.wait(random.uniform(*SYNC_SECONDS)):
            with contextlib.suppress(NotStartable):
                self.refresh_volumes()

    def _send(self, method, suffix, body):
        """Ignores an error if the pod has been deleted or replaced meanwhile."""
        try:
            self.api.request(method, path_of("pods", self.namespace, self.name) + suffix, body)
        except ApiError:
            current = self.api.find("pods", self.namespace, self.name)
            if current and current["metadata"]["uid"] == self.uid:
                raise

    def report(self, final_phase=None):
        with self._lock:
            is_ready = all(each.status["ready"] for each in self.containers)
            is_initialized = all(each.exit_code == 0 for each in self.init_containers)
            for kind, holds in (("Initialized", is_initialized), ("ContainersReady", is_ready), ("Ready", is_ready)):
                if self._conditions.get(kind, {}).get("status") != str(holds):
                    self._conditions[kind] = {"type": kind, "status": str(holds), "lastTransitionTime": timestamp()}
            is_pending = any("waiting" in each.status["state"] and each.exit_code is None for each in self.containers)
            self._send("PATCH", "/status", {"metadata": {"uid": self.uid}, "status": self._fixed_status | {
                "phase": final_phase or ("Pending" if is_pending else "Running"), "conditions": list(self._conditions.values()),
                "initContainerStatuses": [each.status for each in self.init_containers],
                "containerStatuses": [each.status for each in self.containers]}})

    def _run_containers(self):
        for container in self.init_containers:
            container.run()
            if container.exit_code != 0:
                return
        threads = [threading.Thread(target=each.run, daemon=True) for each in self.containers]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()

    def run(self):
        hosts = self._kubelet.hosts
        qualified = f"{self.hostname}.{self.spec['subdomain']}.{self.namespace}.svc.{DOMAIN}" if "subdomain" in self.spec else ""
        (self.folder / "hosts").write_text(f"127.0.0.1 localhost\n{self.address} {qualified} {self.hostname}\n")
        (self.folder / "resolv.conf").write_text(resolv_conf(self.namespace))
        syncing = threading.Thread(target=self._sync_volumes, daemon=True)
        syncing.start()
        hosts.add_host(self._number)
        try:
            run_ip("-n", hosts.host(self._number), "route", "add", "default", "via", GATEWAY)
            self.report()
            self._run_containers()
        finally:
            self.stopping.set()
            hosts.remove_host(self._number)
            self._kubelet.free_hosts.append(self._number)
        syncing.join()
        self.report("Succeeded" if all(each.exit_code == 0 for each in self.containers) else "Failed")
        self._deleted.wait()
        self._send("DELETE", "", {"gracePeriodSeconds": 0, "preconditions": {"uid": self.uid}})
        shutil.rmtree(self.folder)


class LogHandler(http.server.BaseHTTPRequestHandler):
    """Serves `kubectl logs`, without its options."""

    def do_GET(self):
        wanted = self.path.partition("?")[0]
        logs = [container.log for pod in list(self.server.pods.values()) for container in pod.init_containers + pod.containers
                if wanted == f"/containerLogs/{pod.namespace}/{pod.name}/{container.status['name']}"]
        self.send_response_only(200 if logs else 404)
        self.end_headers()
        self.wfile.write(logs[-1].read_bytes() if logs else b"")


class Kubelet:
    def __init__(self, api, bed, hosts, changed):
        self.api, self.bed, self.hosts = api, bed, hosts
        self.free_hosts = collections.deque(random.sample(range(1, 254), 253))
        self.pod_objects, self._claims = Informer(api, "pods", changed), Informer(api, "persistentvolumeclaims", changed)
        self._pods = {}
        server = http.server.ThreadingHTTPServer((GATEWAY, KUBELET_PORT), LogHandler)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(bed / "tls.crt", bed / "tls.key")
        server.socket, server.pods = tls.wrap_socket(server.socket, server_side=True), self._pods
        threading.Thread(target=server.serve_forever, daemon=True).start()

    def _provision(self, claim):
        folder = self.bed / "volumes" / claim["metadata"]["uid"]
        if not folder.exists():
            (folder / "lost+found").mkdir(0o700, parents=True)
            self.api.create("persistentvolumes", None, {"metadata": {"name": f"pvc-{folder.name}"}, "spec": {
                "capacity": claim["spec"]["resources"]["requests"], "accessModes": claim["spec"]["accessModes"],
                "storageClassName": claim["spec"].get("storageClassName"), "hostPath": {"path": str(folder)},
                "claimRef": {key: claim["metadata"][key] for key in ("name", "namespace", "uid")}}})

    def update(self):
        for claim in self._claims:
            self._provision(claim)
        objects = self.pod_objects.objects
        for uid, pod in objects.items():
            if uid in self._pods:
                self._pods[uid].on_update(pod)
            elif "nodeName" in pod["spec"]:
                self._pods[uid] = Pod(self, pod)
                self._pods[uid].start()
        for uid in self._pods.keys() - objects.keys():
            self._pods[uid].delete(0)

    def stop(self):
        for pod in self._pods.values():
            pod.delete(0)
        for pod in self._pods.values():
            pod.join(patience(30))
