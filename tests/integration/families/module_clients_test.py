#!/usr/bin/python3
"""redis-py's own tests of JSON and Bloom filters, and node-redis and redis-om through failovers."""

import os
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from families.current_clients_test import FOLDER, Driver  # noqa: E402
from testbed import wait_until  # noqa: E402
from testbed.migration import MigrationTest  # noqa: E402
from testbed.modules import BOTH, ModuleTest  # noqa: E402
from testbed.packages import debian_packages, debian_source, node_packages  # noqa: E402
from testbed.waiting import patience  # noqa: E402

# These tests use the types of RedisBloom that Skein lacks. The first two create a key of every type.
OTHER_TYPES = "test_create or test_bf_reserve or test_cf_ or test_cms or test_topk or test_tdigest"


class RedisPy(ModuleTest):
    def test_its_own_tests_pass(self):
        debian_packages("python3-pytest", "python3-async-timeout", "python3-ujson")
        source = debian_source("python-redis", "trixie")
        url = f"redis://{self.server(redis_compat_version='7.4').address}/0"
        for protocol in ("2", "3"):
            done = subprocess.run([sys.executable, "-m", "pytest", "-q", "-rs", "-o", "filterwarnings=", "tests/test_json.py", "tests/test_bloom.py",
                                   "-k", f"not ({OTHER_TYPES})", "--redis-url", url, "--redis-mod-url", url, "--protocol", protocol],
                                  cwd=source, capture_output=True, text=True, timeout=patience(120))
            self.assertEqual(0, done.returncode, done.stdout + done.stderr)
            self.assertIn("51 passed, 2 skipped", done.stdout, "Redis 8.8 skips the same two")


class NodeClients(MigrationTest):
    def test_documents_survive_a_manual_failover_and_a_crash(self):
        packages = node_packages()
        self.start(builtin_modules=BOTH, sync_replication="yes", cluster_failback="no")
        client = Driver(["node", FOLDER / "module_clients.js"], {"NODE_PATH": str(packages)})
        self.addCleanup(client.stop)
        client.call("connect", [server.address for server in self.servers])
        documents = {}

        def store_and_fetch():
            for number in range(len(documents), len(documents) + 30):
                documents[str(number)] = document = {"name": f"émile {number}", "age": number + 0.5, "tags": ["a", "b"]}
                wait_until(lambda: client.call("store", str(number), document) is None, 60, "the client to find the primary")
            for name, document in documents.items():
                self.assertEqual([document, document, True], client.call("fetch", name, document["name"]))

        def wait_primary(server):
            wait_until(lambda: (info := server.info())["role"] == "master" and info.get("sync_replicas_in_sync") == "1", 60, "a healthy shard")

        first, second = self.source, self.replica_of[self.source]
        wait_primary(first)
        store_and_fetch()
        second.ask("CLUSTER", "FAILOVER")
        store_and_fetch()
        wait_primary(second)
        store_and_fetch()
        second.kill()
        wait_until(lambda: first.info()["role"] == "master", 60, "the automatic failover")
        store_and_fetch()


if __name__ == "__main__":
    unittest.main()
