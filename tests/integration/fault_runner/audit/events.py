"""The table of single events. Each affects the first shard's primary, and ends with all nodes started."""

import random
import time
from collections.abc import Callable

from ..nodes import Kind, Node
from ..topology import log
from .site import KEYS_PER_SET, NODE_TIMEOUT, Site

FAULT_SECONDS = 6 * NODE_TIMEOUT
SECONDS_BETWEEN_CRASHES = 1.0
SYNC_SECONDS = 10  # An operator waits this long for a restarted replica.


def shut_down_host(site: Site, rng: random.Random) -> None:
    host = site.topology.primaries[0].machine
    nodes = site.topology.nodes_on(host)
    started = time.monotonic()
    site.stop(nodes, rng)
    host.disconnect()
    time.sleep(max(0, started + FAULT_SECONDS - time.monotonic()))
    site.start(nodes)


def restart_everything(site: Site, rng: random.Random) -> None:
    nodes = site.topology.nodes
    site.stop(nodes, rng)
    site.start(rng.sample(nodes, len(nodes)))


def restart_in_turn(site: Site, rng: random.Random) -> None:
    def has_returned(node: Node) -> bool:
        if node.kind is Kind.SENTINEL or not node.running():
            return True
        info = node.info()
        return info["loading"] == "0" and (info.get("master_link_status") == "up" or "state=online" in info.get("slave0", ""))

    for node in rng.sample(site.topology.nodes, len(site.topology.nodes)):
        site.stop([node], rng)
        site.start([node])
        site.topology.poll(lambda: has_returned(node), SYNC_SECONDS)


def crash_and_load_slowly(site: Site, lifetime: float) -> None:
    """The primary loads for FAULT_SECONDS, and is killed again after each `lifetime`."""
    node = site.topology.primaries[0]
    node.options["key-load-delay"] = round(FAULT_SECONDS / (2 * KEYS_PER_SET) * 1e6)
    for _ in range(round(FAULT_SECONDS / lifetime)):
        log(f"Killing and starting {node}")
        node.kill()
        node.launch()
        time.sleep(lifetime)
    del node.options["key-load-delay"]
    if lifetime < FAULT_SECONDS:
        node.kill()
        site.start([node])
    else:
        site.topology.wait(lambda: not node.running() or node.ask("CONFIG", "SET", "key-load-delay", 0), f"{node} to load")


EVENTS: dict[str, Callable[[Site, random.Random], None]] = {
    "host-shutdown": shut_down_host,
    "restart-everything": restart_everything,
    "rolling-restart": restart_in_turn,
    "slow-load": lambda site, _: crash_and_load_slowly(site, FAULT_SECONDS),
    "crash-loop": lambda site, _: crash_and_load_slowly(site, SECONDS_BETWEEN_CRASHES),
}
