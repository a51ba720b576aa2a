"""A small client for the test bed's API server. It takes its address and credentials only from the bed's directory."""

import http.client
import json
import ssl
import threading

from testbed.namespaces import NETWORK
from testbed.waiting import patience

GATEWAY = f"{NETWORK}.254"  # The bridge's address, where the API server and DNS listen.
PORT = 6443
GROUPS = {"endpointslices": "discovery.k8s.io", "networkpolicies": "networking.k8s.io", "statefulsets": "apps", "jobs": "batch",
          "cronjobs": "batch"}


class ApiError(OSError):
    def __init__(self, status, text):
        super().__init__(f"HTTP {status}: {text}")
        self.status = status


def path_of(resource, namespace=None, name=None):
    parts = [f"/apis/{GROUPS[resource]}/v1" if resource in GROUPS else "/api/v1", namespace and f"namespaces/{namespace}", resource, name]
    return "/".join(filter(None, parts))


class Api:
    def __init__(self, folder):
        self._tls = ssl.create_default_context(cafile=folder / "ca.crt")
        self._token = (folder / "tokens.csv").read_text().split(",")[0]

    def open(self, method, path, body=None):
        """Returns the response, which the caller must close."""
        connection = http.client.HTTPSConnection(GATEWAY, PORT, context=self._tls, timeout=patience(120))
        headers = {"Authorization": f"Bearer {self._token}", "Connection": "close",
                   "Content-Type": "application/strategic-merge-patch+json" if method == "PATCH" else "application/json"}
        connection.request(method, path, body and json.dumps(body), headers)
        response = connection.getresponse()
        if response.status >= 300:
            with response:
                raise ApiError(response.status, response.read().decode())
        return response

    def request(self, method, path, body=None):
        with self.open(method, path, body) as response:
            return json.load(response)

    def find(self, resource, namespace, name):
        """Returns the object, or None if it does not exist."""
        try:
            return self.request("GET", path_of(resource, namespace, name))
        except ApiError as error:
            if error.status != 404:
                raise
            return None

    def list(self, resource, namespace=None):
        return self.request("GET", path_of(resource, namespace))["items"]

    def create(self, resource, namespace, body):
        return self.request("POST", path_of(resource, namespace), body)


class Informer:
    """Keeps a copy of all objects of a resource by UID, and sets the event `changed` after each change."""

    def __init__(self, api, resource, changed):
        self._api, self._path, self._changed = api, path_of(resource), changed
        self.objects = {}  # It is replaced and never modified, so other threads need no lock.
        threading.Thread(target=self._run, daemon=True).start()

    def __iter__(self):
        return iter(self.objects.values())

    def _publish(self, objects):
        self.objects = objects
        self._changed.set()

    def _run(self):
        while True:
            listed = self._api.request("GET", self._path)
            self._publish({each["metadata"]["uid"]: each for each in listed["items"]})
            with self._api.open("GET", f"{self._path}?watch=1&timeoutSeconds=90&resourceVersion={listed['metadata']['resourceVersion']}") as lines:
                for event in map(json.loads, lines):
                    if event["type"] == "ERROR":
                        break
                    uid = event["object"]["metadata"]["uid"]
                    objects = self.objects | {uid: event["object"]}
                    if event["type"] == "DELETED":
                        del objects[uid]
                    self._publish(objects)
