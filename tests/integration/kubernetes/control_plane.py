"""Starts a real etcd, API server, scheduler and controller manager, and creates namespaces and workers in them."""

import json
import secrets
import shutil
import subprocess

from api import GATEWAY, PORT, Api
from testbed import wait_until
from testbed.tls import Authority

PROGRAMS = ("etcd", "kube-apiserver", "kube-scheduler", "kube-controller-manager", "kubectl", "helm")
CONTROLLERS = ("statefulset,deployment,replicaset,job,cronjob,ttl-after-finished,disruption,endpointslice,serviceaccount,root-ca-cert-publisher,"
               "persistentvolume-binder,pvc-protection,pv-protection,garbagecollector,namespace")
API_SERVICE = "10.96.0.1"
KUBELET_PORT = 10250


def write_credentials(folder):
    identity = Authority("kubernetes").issue(hosts=f"IP:{GATEWAY},IP:{API_SERVICE},DNS:kubernetes.default.svc")
    for name, source in (("ca.crt", identity.trusted), ("tls.crt", identity.certificate), ("tls.key", identity.key)):
        shutil.copy(source, folder / name)
    token = secrets.token_hex()
    (folder / "tokens.csv").write_text(f"{token},admin,1,system:masters\n")
    (folder / "kubeconfig").touch(0o600)
    (folder / "kubeconfig").write_text(json.dumps({
        "apiVersion": "v1", "kind": "Config", "current-context": "bed",
        "clusters": [{"name": "bed", "cluster": {"server": f"https://{GATEWAY}:{PORT}", "certificate-authority": "ca.crt"}}],
        "users": [{"name": "admin", "user": {"token": token}}],
        "contexts": [{"name": "bed", "context": {"cluster": "bed", "user": "admin"}}]}))


def start_control_plane(folder, cleanup):
    """Returns a client once the API server is ready. `cleanup` is an ExitStack. The ports are fixed, so this needs a private network."""
    def start(program, *arguments):
        with open(folder / "logs" / f"{program}.log", "w") as log:
            # Less garbage collection saves CPU time.
            process = subprocess.Popen(["env", "GOGC=400", program, *arguments], cwd=folder, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                       start_new_session=True)
        cleanup.callback(process.wait, 60)
        cleanup.callback(process.kill)

    write_credentials(folder)
    start("etcd", "--data-dir=etcd", "--unsafe-no-fsync", "--heartbeat-interval=500", "--election-timeout=2500")
    start("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", f"--advertise-address={GATEWAY}", f"--secure-port={PORT}",
          "--tls-cert-file=tls.crt", "--tls-private-key-file=tls.key", "--token-auth-file=tokens.csv", "--authorization-mode=RBAC",
          "--service-account-key-file=tls.crt", "--service-account-signing-key-file=tls.key",
          "--service-account-issuer=https://kubernetes.default.svc", f"--service-cluster-ip-range={API_SERVICE}/16",
          "--disable-admission-plugins=TaintNodesByCondition", "--enable-admission-plugins=PodNodeSelector",
          "--feature-gates=PodTopologyLabelsAdmission=true", "--enable-priority-and-fairness=false")
    api = Api(folder)

    def is_ready():
        with api.open("GET", "/readyz"):
            return True

    wait_until(is_ready, 120, f"the API server, whose log is in {folder}/logs")
    common = ("--kubeconfig=kubeconfig", "--leader-elect=false", "--secure-port=0")
    start("kube-scheduler", *common)
    start("kube-controller-manager", *common, f"--controllers={CONTROLLERS}", "--root-ca-file=ca.crt")
    return api


def add_workers(api, pool, count, zones=0):
    """Creates the nodes POOL-0, POOL-1 and so on, and returns their names."""
    names = [f"{pool}-{number}" for number in range(count)]
    for number, name in enumerate(names):
        labels = {"kubernetes.io/hostname": name, "kubernetes.io/os": "linux", "pool": pool}
        if zones:
            labels["topology.kubernetes.io/zone"] = f"zone-{number % zones}"
        api.create("nodes", None, {"metadata": {"name": name, "labels": labels}, "status": {
            "capacity": {"cpu": "16", "memory": "64Gi", "ephemeral-storage": "100Gi", "pods": "110"},
            "conditions": [{"type": "Ready", "status": "True"}], "addresses": [{"type": "InternalIP", "address": GATEWAY}],
            "daemonEndpoints": {"kubeletEndpoint": {"Port": KUBELET_PORT}}}})
    return names


def add_namespace(api, name):
    """Creates a namespace whose pods must meet the restricted security standard, and run only on the pool of the same name."""
    api.create("namespaces", None, {"metadata": {"name": name, "labels": {"pod-security.kubernetes.io/enforce": "restricted"},
                                                 "annotations": {"scheduler.alpha.kubernetes.io/node-selector": f"pool={name}"}}})
    wait_until(lambda: api.find("serviceaccounts", name, "default"), 60, "the controller manager")
