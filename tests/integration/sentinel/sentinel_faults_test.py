#!/usr/bin/python3
"""Injects a series of faults into three hosts that each run a server and a Sentinel.

    sentinel_faults_test.py --faults 20 --seed 5    cycles through the fault types, with random targets
    sentinel_faults_test.py --mixed                 runs one Redis Sentinel among Skein's

A fault kills or pauses one or two processes, or partitions a host. Within a minute after it ends, all Sentinels must agree on one
primary, and the other servers must replicate from it and have the same data. Persistence is off, but data that all servers had before
the fault must survive.
"""

import argparse
import os
import random
import signal
import sys
import time

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, reference_binary, wait_until  # noqa: E402
from testbed.namespaces import run_on_hosts  # noqa: E402
from testbed.replication import digest  # noqa: E402
from testbed.resp import Closed  # noqa: E402
from testbed.sentinels import Sentinel  # noqa: E402

HOSTS = 3
RECOVERY_TIMEOUT = 60
TEXT = """sentinel monitor shop {host} {port} 2
sentinel down-after-milliseconds shop 2000
sentinel failover-timeout shop 10000
"""
OPTIONS = {"protected-mode": "no", "enable-debug-command": "yes"}


class Deployment:
    """Holds the servers and their Sentinels. Server i and Sentinel i run on host i."""

    def __init__(self, namespaces, mixed):
        self.namespaces = namespaces
        self.rounds = 0
        first = None
        self.servers, self.sentinels = [], []
        for number in range(HOSTS):
            place = self.place(number, 6379)
            options = OPTIONS | ({"replicaof": f"{first.host} {first.port}"} if first else {})
            self.servers.append(Server(**place, **options).start())
            first = first or self.servers[0]
        for number in range(HOSTS):
            binary = reference_binary() if mixed and number == 0 else None
            self.sentinels.append(Sentinel(binary, TEXT.format(host=first.host, port=first.port), **self.place(number, 26379)).start())

    def place(self, number, port):
        if not self.namespaces:
            return {}
        return {"host": self.namespaces.address(number + 1), "port": port,
                "prefix": self.namespaces.inside(self.namespaces.host(number + 1))}

    def primary(self):
        """Returns the index of the primary, or None unless all Sentinels and servers agree on it."""
        said = {sentinel.primary() for sentinel in self.sentinels}
        if len(said) != 1 or any("down" in sentinel.facts().get("flags", "down") for sentinel in self.sentinels):
            return None
        place = said.pop()
        primary = next((number for number, server in enumerate(self.servers) if (server.host, server.port) == place), None)
        for number, server in enumerate(self.servers):
            try:
                facts = server.info("replication")
            except (OSError, Closed):
                return None
            if number == primary:
                if facts["role"] != "master":
                    return None
            elif (facts["role"], facts.get("master_host"), facts.get("master_port"), facts.get("master_link_status")) != \
                    ("slave", place[0], str(place[1]), "up"):
                return None
        return primary

    def wait_recovered(self):
        """Waits for recovery and checks the data. Returns the index of the primary and the elapsed seconds."""
        begun = time.monotonic()
        numbers = []

        def has_agreed_primary():
            number = self.primary()
            numbers.append(number)
            return number is not None

        wait_until(has_agreed_primary, RECOVERY_TIMEOUT, "all Sentinels and servers to agree on the primary")
        primary = numbers[-1]
        self.rounds += 1
        found = self.servers[primary].ask("INCR", "rounds")
        assert found == self.rounds, f"{found - 1} of {self.rounds - 1} rounds are left"
        expected = digest(self.servers[primary])
        wait_until(lambda: all(digest(server) == expected for server in self.servers), 20, "equal data")
        return primary, time.monotonic() - begun

    def stop(self):
        for process in self.sentinels + self.servers:
            process.stop()


class Faults:
    def __init__(self, shop, seed):
        self.shop = shop
        self.chance = random.Random(seed)
        self.kinds = [self.kill_primary, self.pause_primary, self.kill_sentinel, self.primary_and_a_sentinel, self.kill_replica,
                      self.primary_and_pause_a_sentinel]
        if shop.namespaces:
            self.kinds[1:1] = [self.cut_off_primary]
            self.kinds.append(self.cut_off_replica)

    def another(self, primary):
        return self.chance.choice([number for number in range(HOSTS) if number != primary])

    # Each of these methods injects a fault and returns a function that ends it.
    def kill(self, process):
        process.kill()
        return process.start

    def pause(self, process):
        process.signal(signal.SIGSTOP)
        return lambda: process.signal(signal.SIGCONT)

    def cut_off(self, number):
        self.shop.namespaces.pull(number + 1)
        return lambda: self.shop.namespaces.plug(number + 1)

    def kill_primary(self, primary):
        return [self.kill(self.shop.servers[primary])]

    def pause_primary(self, primary):
        return [self.pause(self.shop.servers[primary])]

    def kill_sentinel(self, _):
        return [self.kill(self.chance.choice(self.shop.sentinels))]

    def kill_replica(self, primary):
        return [self.kill(self.shop.servers[self.another(primary)])]

    def primary_and_a_sentinel(self, primary):
        return [self.kill(self.shop.sentinels[self.another(primary)]), self.kill(self.shop.servers[primary])]

    def primary_and_pause_a_sentinel(self, primary):
        return [self.pause(self.shop.sentinels[self.another(primary)]), self.kill(self.shop.servers[primary])]

    def cut_off_primary(self, primary):
        return [self.cut_off(primary)]

    def cut_off_replica(self, primary):
        return [self.cut_off(self.another(primary))]

    def run(self, number):
        before, _ = self.shop.wait_recovered()
        kind = self.kinds[number % len(self.kinds)]
        span = self.chance.uniform(1, 10)
        ends = kind(before)
        time.sleep(span)
        for end in ends:
            end()
        after, took = self.shop.wait_recovered()
        print(f"{number + 1}: {kind.__name__.replace('_', ' ')} for {span:.1f} s, "
              f"{'another primary' if after != before else 'the same primary'}, whole {took:.1f} s later", flush=True)


def run(args, namespaces):
    shop = Deployment(namespaces, args.mixed)
    try:
        faults = Faults(shop, args.seed)
        for number in range(args.faults):
            faults.run(number)
    except AssertionError as error:
        print(f"FAILED with --seed {args.seed}: {error}")
        for process in shop.sentinels + shop.servers:
            print(f"--- {process.address}\n{process.log()[-4000:]}")
        return 1
    finally:
        shop.stop()
    return 0


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--faults", type=int, default=20)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--mixed", action="store_true")
    args = parser.parse_args()
    return run_on_hosts(HOSTS, lambda namespaces: run(args, namespaces))


if __name__ == "__main__":
    sys.exit(main())
