#!/usr/bin/python3
"""A client without Sentinel support or timeouts writes to a replica group through the chart's proxy. Run it through bed.py."""

import os
import re
import signal
import ssl
import unittest

from operations_test import TIMEOUT, Operations, eventually, is_ready
from testbed import wait_until
from testbed.charts import released_chart
from testbed.counting_writer import Endpoint
from testbed.debian import run

NODE_TIMEOUT = 5  # As in conf/production-group.conf.
LONGEST_PAUSE = 1


class ProxyOperations(Operations):
    def proxy_endpoint(self, tls):
        return Endpoint(f"skein-primary.{self.namespace}.svc.cluster.local", [self.secret("skein-auth", "password")], tls=tls, timeout=60)

    def trust_release(self):
        return ssl.create_default_context(cadata=self.secret("skein-tls", "ca.crt"))

    def verify_pause(self, step, limit=LONGEST_PAUSE, **options):
        self.verify(step, **options)
        print(f"{self.namespace}, {step}: the longest pause was {self.writer.longest_pause:.2f} s", flush=True)
        self.assertLess(self.writer.longest_pause, limit, step)
        self.writer.longest_pause = 0

    def primary(self):
        """Waits until both replicas are in sync."""
        def find():
            primaries = [pod for pod in self.pods().values() if b"sync_replicas_in_sync:2" in self.ask(pod, "INFO", "cluster")
                         and self.ask(pod, "ROLE")[0][1] == b"master"]
            self.assertEqual(1, len(primaries))
            return primaries[0]
        return eventually(find)

    def assert_proxies_spread(self):
        proxies = self.pods("skein-primary").values()
        self.assertEqual([True, True], [is_ready(pod) for pod in proxies])
        self.assertEqual(2, len({pod["spec"]["nodeName"] for pod in proxies}))

    def can_reach_proxy(self, pod):
        return "connected" in run(*self.inside(pod), "timeout", "3", "bash", "-c", "</dev/tcp/skein-primary/6379 && echo connected", check=False)

    def check_all_events(self):
        self.verify_pause("install")
        self.assert_proxies_spread()
        self.kubectl("label", "pod", "skein-0", "client=allowed")
        wait_until(lambda: self.can_reach_proxy(self.pods()["skein-0"]), 30, "the network policy to admit a client")
        self.assertFalse(self.can_reach_proxy(self.pods()["skein-1"]))

        servers, proxies = self.pod_uids(), self.pod_uids("skein-primary")
        self.upgrade("config.maxclients=500")
        self.verify_pause("rollout of the servers and the proxies")
        eventually(self.assert_proxies_spread)
        self.assertFalse(servers & self.pod_uids() or proxies & self.pod_uids("skein-primary"))

        for worker in {self.primary()["spec"]["nodeName"], *(pod["spec"]["nodeName"] for pod in self.pods("skein-primary").values())}:
            self.kubectl("drain", worker, TIMEOUT)
            self.kubectl("uncordon", worker)
        self.verify_pause("drains")

        frozen = self.primary()
        self.signal_server(frozen, signal.SIGSTOP)
        self.writer.wait_for_all_keys()
        self.signal_server(frozen, signal.SIGCONT)
        self.assertNotEqual(frozen["metadata"]["name"], self.primary()["metadata"]["name"])
        self.verify_pause("a frozen primary", NODE_TIMEOUT + LONGEST_PAUSE)

        killed = self.primary()
        self.signal_server(killed, signal.SIGKILL)
        wait_until(lambda: self.pods()[killed["metadata"]["name"]]["status"]["containerStatuses"][0]["restartCount"], 60, "the restart")
        self.verify_pause("a killed primary", crashed=[killed["metadata"]["name"]])

    def install_with_proxy(self, *values):
        self.install("mode=group", "primaryService.enabled=true", "networkPolicy.enabled=true", "networkPolicy.clients[0].podSelector.matchLabels.client=allowed",
                     "networkPolicy.metrics[0].podSelector.matchLabels.app=prometheus", *values)


class OneAddress(ProxyOperations):
    def test_rollout_drains_freeze_and_kill(self):
        self.install_with_proxy()
        self.start_writer(self.proxy_endpoint(None))
        self.check_all_events()


class OneAddressWithTls(ProxyOperations):
    def test_rollout_drains_freeze_and_kill(self):
        self.install_with_proxy("tls.enabled=true", "tls.extraNames={redis.example.test}")
        self.start_writer(self.proxy_endpoint(self.trust_release()))
        self.check_all_events()
        self.assertNotIn("WARNING", self.helm("get", "notes", "skein"))


class ProxyAfterUpgrade(ProxyOperations):
    def test_a_group_of_0_4_0_gets_the_proxy_and_rolls_back(self):
        self.assertIn("SKEIN_PREVIOUS", list(os.environ), "bed.py needs the server of release 0.4.0")
        self.install("mode=group", "tls.enabled=true", "image.tag=previous", chart=released_chart(self.folder))
        self.start_writer(self.endpoint_of(group="mymaster", tls=self.trust_release()))
        servers = self.pod_uids()
        self.upgrade("commonAnnotations.team=a", "global.storageClass=fast")
        self.verify("upgrade of the chart")
        self.assertEqual(servers, self.pod_uids())

        self.upgrade("image.tag=latest", "primaryService.enabled=true", "tls.extraNames={redis.example.test}")
        self.verify("upgrade with the proxy")
        self.assertEqual(["redis.example.test"], re.findall(r"lacks the name (\S+)\.", self.helm("get", "notes", "skein")))
        with self.proxy_endpoint(self.trust_release()).connect() as client:
            self.assertEqual(b"OK", client.ask("SET", "key", "value"))

        self.helm("rollback", "skein", "1", "--wait", TIMEOUT)
        self.verify("rollback to 0.4.0")
        eventually(lambda: self.assertFalse(self.pods("skein-primary")))


if __name__ == "__main__":
    unittest.main()
