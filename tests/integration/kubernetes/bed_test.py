#!/usr/bin/python3
"""Checks that the stand-ins restrict and stop a pod as Kubernetes would, because the other tests would also pass on a lenient bed."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from deployment import TIMEOUT, DeploymentTest  # noqa: E402

MANIFEST = """
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: one-port}
spec: {podSelector: {}, ingress: [{ports: [{port: 1}]}]}
---
apiVersion: v1
kind: Pod
metadata: {name: NAME}
spec:
  securityContext: {runAsNonRoot: true, runAsUser: 999, seccompProfile: {type: RuntimeDefault}}
  volumes: [{name: data, emptyDir: {}}]
  initContainers:
    - &container
      name: init
      image: skein
      command: [touch, /data/initialized]
      securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
      volumeMounts: [{name: data, mountPath: /data}, {name: data, mountPath: /read-only, readOnly: true}]
  containers:
    - <<: *container
      name: main
      readinessProbe: {exec: {command: [test, -e, ready]}, periodSeconds: 1, timeoutSeconds: 30}
      lifecycle: {preStop: {exec: {command: [touch, pre-stop]}}}
      command:
        - sh
        - -c
        - |
          exec 2>/dev/null
          id -u
          command -v python3
          for file in /tmp/file /read-only/file; do touch $file && echo wrote $file; done
          for port in 1 2; do timeout 10 redis-cli -h PEER -p $port ping; echo port $port: $?; done
          trap 'ls; exit' TERM
          touch ready
          sleep 1000 & wait
"""


class Bed(DeploymentTest):
    def test_restrictions_and_lifecycle(self):
        address = "127.0.0.1"
        for name in ("first", "second"):
            self.apply(MANIFEST.replace("NAME", name).replace("PEER", address))
            self.kubectl("wait", "--for=condition=Ready", f"pod/{name}", TIMEOUT)
            address = self.api.find("pods", self.namespace, name)["status"]["podIP"]
        self.kubectl("delete", "pod/second", TIMEOUT)
        log, = self.folder.glob("second.main.*.log")
        # The open port refuses the connection, and the filtered one times out.
        self.assertEqual(["999", "port 1: 1", "port 2: 124", "initialized", "pre-stop", "ready"], log.read_text().splitlines())


if __name__ == "__main__":
    unittest.main()
