"""A Celery producer or worker. It prints the name of each job that was acknowledged or delivered."""

import itertools
import json
import os
import sys
import time

import celery
import kombu.exceptions
import redis

app = celery.Celery("jobs", broker=";".join(f"sentinel://{each['host']}:{each['port']}/{os.environ['DATABASE']}"
                                            for each in json.loads(os.environ["SENTINELS"])))
app.conf.broker_transport_options = {"master_name": "mymaster", "socket_timeout": 5, "sentinel_kwargs": {"socket_timeout": 0.5}}


def print_name(name: str) -> None:
    os.write(1, f"{name}\n".encode())


task = app.task(print_name, name="print", acks_late=True)

if sys.argv[1] == "produce":
    for number in itertools.count(int(os.environ["FIRST_JOB"])):
        try:
            task.apply_async([f"job-{number}"], queue="celery" if number % 2 else "backlog")
            print_name(f"job-{number}")
        except (kombu.exceptions.OperationalError, redis.RedisError) as error:
            print(repr(error), file=sys.stderr)
        time.sleep(float(os.environ["INTERVAL"]))
else:
    app.worker_main(["--quiet", "worker", "--pool=solo", "--without-gossip", "--without-mingle", "--without-heartbeat"])
