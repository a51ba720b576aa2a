"""Stand-ins for cluster DNS, kube-proxy and the network plugin's ingress policies. They read the real Services and EndpointSlices."""

import random
import socket
import struct
import subprocess
import threading
import time

from api import GATEWAY, Informer

DOMAIN = "cluster.local"
CACHE_SECONDS = 30  # CoreDNS caches for this long in a default installation, also that a name does not exist.


def resolv_conf(namespace):
    return f"nameserver {GATEWAY}\nsearch {namespace}.svc.{DOMAIN} svc.{DOMAIN} {DOMAIN}\noptions ndots:5\n"


def selects(selector, resource):
    labels = resource["metadata"].get("labels", {})

    def holds(key, operator, values=()):
        return {"In": labels.get(key) in values, "NotIn": labels.get(key) not in values,
                "Exists": key in labels, "DoesNotExist": key not in labels}[operator]

    return selector.get("matchLabels", {}).items() <= labels.items() and all(holds(**each) for each in selector.get("matchExpressions", []))


def port_number(containers, port):
    """Resolves a port that may be given by name. Returns None for an unknown name."""
    names = {each.get("name"): each["containerPort"] for container in containers for each in container.get("ports", [])}
    return port if isinstance(port, int) else names.get(port)


class Network:
    def __init__(self, api, pods, changed):
        self._pods = pods
        self._services, self._slices, self._policies, self._namespaces = (
            Informer(api, resource, changed) for resource in ("services", "endpointslices", "networkpolicies", "namespaces"))
        self._cache, self._rules = {}, None
        # These settings belong to the bed's network namespace.
        subprocess.run(["sysctl", "-qw", "net.ipv4.ip_forward=1", "net.bridge.bridge-nf-call-iptables=1"], check=True)
        subprocess.run(["ip", "route", "add", "10.96.0.0/16", "dev", "br0"], check=True)
        threading.Thread(target=self._serve_dns, daemon=True).start()

    def _endpoints(self, service):
        """Yields each ready endpoint with its ports by name."""
        for each in self._slices:
            owner = each["metadata"]["namespace"], each["metadata"]["labels"]["kubernetes.io/service-name"]
            if owner == (service["metadata"]["namespace"], service["metadata"]["name"]):
                ports = {port.get("name", ""): port["port"] for port in each["ports"] or []}
                yield from ((endpoint, ports) for endpoint in each["endpoints"] or [] if endpoint["conditions"]["ready"])

    def _records(self):
        for service in self._services:
            name = f"{service['metadata']['name']}.{service['metadata']['namespace']}.svc.{DOMAIN}"
            if service["spec"]["clusterIP"] != "None":
                yield name, service["spec"]["clusterIP"]
                continue
            for endpoint, _ in self._endpoints(service):
                yield name, endpoint["addresses"][0]
                if "hostname" in endpoint:
                    yield f"{endpoint['hostname']}.{name}", endpoint["addresses"][0]

    def _resolve(self, name):
        expiry, addresses = self._cache.get(name, (0, []))
        if expiry < time.monotonic():
            addresses = [address for each, address in self._records() if each == name]
            self._cache[name] = time.monotonic() + CACHE_SECONDS, addresses
        return random.sample(addresses, len(addresses))

    def _answer(self, query):
        labels, end = [], 12
        while length := query[end]:
            labels.append(query[end + 1:end + 1 + length].decode().lower())
            end += 1 + length
        addresses = self._resolve(".".join(labels))
        is_type_a = query[end + 1:end + 3] == b"\0\1"
        answers = [struct.pack("!HHHIH", 0xC00C, 1, 1, CACHE_SECONDS, 4) + socket.inet_aton(each) for each in addresses if is_type_a]
        flags = 0x8580 if addresses else 0x8583  # NOERROR or NXDOMAIN
        return query[:2] + struct.pack("!5H", flags, 1, len(answers), 0, 0) + query[12:end + 5] + b"".join(answers)

    def _serve_dns(self):
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as server:
            server.bind((GATEWAY, 53))
            while True:
                query, client = server.recvfrom(512)
                server.sendto(self._answer(query), client)

    def _service_rules(self):
        for service in (each for each in self._services if each["spec"]["clusterIP"] != "None"):
            for port in service["spec"]["ports"]:
                name = port.get("name", "")
                targets = [f"{endpoint['addresses'][0]}:{ports[name]}" for endpoint, ports in self._endpoints(service) if name in ports]
                for index, target in enumerate(targets):
                    yield (f"-A SERVICES -d {service['spec']['clusterIP']} -p tcp --dport {port['port']} "
                           f"-m statistic --mode random --probability {1 / (len(targets) - index)} -j DNAT --to {target}")

    def _running_pods(self, namespaces, selector):
        return [pod for pod in self._pods if pod["metadata"]["namespace"] in namespaces and selects(selector, pod)
                and "podIP" in pod["status"] and pod["status"]["phase"] in ("Pending", "Running")]

    def _sources(self, peer, namespace):
        if "ipBlock" in peer:
            return [peer["ipBlock"]["cidr"]]
        namespaces = [namespace]
        if "namespaceSelector" in peer:
            namespaces = [each["metadata"]["name"] for each in self._namespaces if selects(peer["namespaceSelector"], each)]
        return [pod["status"]["podIP"] for pod in self._running_pods(namespaces, peer.get("podSelector", {}))]

    def _policy_rules(self):
        """Filters connections between pods. The tests and the probes connect from the node, which Kubernetes always allows."""
        isolated = []
        for policy in (each for each in self._policies if "Ingress" in each["spec"]["policyTypes"]):
            namespace = policy["metadata"]["namespace"]
            for pod in self._running_pods([namespace], policy["spec"]["podSelector"]):
                match = f"-A FORWARD -d {pod['status']['podIP']} -p tcp --syn"
                isolated.append(f"{match} -j DROP")
                for rule in policy["spec"].get("ingress", []):
                    sources = [each for peer in rule["from"] for each in self._sources(peer, namespace)] if "from" in rule else ["0/0"]
                    ports = [port_number(pod["spec"]["containers"], each["port"]) for each in rule.get("ports", [])] or ["1:65535"]
                    yield from (f"{match} -s {source} --dport {port} -j ACCEPT" for source in sources for port in ports if port)
        yield from isolated

    def update(self):
        without_endpoints = [f"-A {chain} -d 10.96.0.0/16 -p tcp -j REJECT --reject-with tcp-reset" for chain in ("FORWARD", "OUTPUT")]
        rules = "\n".join(["*nat", ":SERVICES -", "-A PREROUTING -j SERVICES", "-A OUTPUT -j SERVICES", *self._service_rules(), "COMMIT",
                           "*filter", *without_endpoints, *self._policy_rules(), "COMMIT", ""])
        if rules != self._rules:
            subprocess.run(["iptables-restore", "-w"], input=rules, text=True, check=True, timeout=120)
            self._rules = rules
