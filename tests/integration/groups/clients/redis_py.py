"""Increments a key through redis-py, with the settings that the guide recommends."""

import json
import os
import sys
import time

import redis
from redis.backoff import NoBackoff
from redis.retry import Retry
from redis.sentinel import Sentinel

sentinels = [(each["host"], each["port"]) for each in json.loads(os.environ["SENTINELS"])]
discovery = Sentinel(sentinels, sentinel_kwargs={"socket_timeout": 0.5, "retry": Retry(NoBackoff(), 0)})
client = discovery.master_for("mymaster", socket_timeout=5, retry=Retry(NoBackoff(), 0), password=os.environ["PASSWORD"])
while True:
    try:
        client.incr("redis-py")
    except redis.RedisError as error:
        print(repr(error), file=sys.stderr)
    time.sleep(0.02)  # This limits the write rate.
