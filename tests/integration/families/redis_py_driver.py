"""Runs redis-py's cluster client, with its client-side cache, for current_clients_test.py, which describes the protocol.

It is a separate process because the tests themselves import Debian's older redis-py.
"""

import json
import sys

import redis
from redis.cache import CacheConfig
from redis.cluster import ClusterNode, RedisCluster


class Driver:
    def connect(self, options):
        self.client = RedisCluster(startup_nodes=[ClusterNode(options["host"], options["port"])], protocol=3,
                                   cache_config=CacheConfig() if options["cache"] else None, decode_responses=True,
                                   socket_timeout=options["timeout_ms"] / 1000)
        return redis.__version__

    def get(self, key):
        return self.client.get(key)

    def set(self, key, value):
        self.client.set(key, value)


def main():
    driver = Driver()
    for line in sys.stdin:
        operation, *arguments = json.loads(line)
        try:
            reply = {"value": getattr(driver, operation)(*arguments)}
        except (redis.exceptions.RedisError, redis.exceptions.RedisClusterException) as error:
            reply = {"error": f"{type(error).__name__}: {error}"}
        print(json.dumps(reply), flush=True)


if __name__ == "__main__":
    main()
