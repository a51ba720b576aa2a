"""What the measuring scripts share: the two servers as a user starts them, and the load generator."""

import json
import os
import pathlib
import re
import subprocess
import sys

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(REPOSITORY / "tests" / "integration"))

from testbed import Server, reference_binary, wait_until  # noqa: E402

BUILD = pathlib.Path(os.environ.get("SKEIN_BUILD", REPOSITORY / "build" / "release"))
SERVER_CORE, CLIENT_CORE = "0", "1"
# Seconds of load before a sample, in which TCP congestion control reaches a steady rate.
WARMUP = 0.7


def skein_binary():
    return os.environ.get("SKEIN_SERVER") or str(BUILD / "bin" / "skein-server")


def start(kind, cluster=False, binary=None, **directives):
    """A server with its default settings but without persistence, pinned to its core.

    `kind` is "skein", or anything for `binary` or redis-server. With `cluster` it is a cluster of one node that owns every slot.
    `directives` override the default settings.
    """
    options = {"appendonly": "no", **directives}
    if cluster:
        options["cluster-enabled"] = "yes"
    binary = skein_binary() if kind == "skein" else binary or reference_binary()
    server = Server(binary, prefix=["taskset", "-c", SERVER_CORE], **options).start()
    if cluster:
        server.ask("CLUSTER", "ADDSLOTSRANGE", "0", "16383")
        wait_until(lambda: "cluster_state:ok" in server.ask_text("CLUSTER", "INFO"), 10, "cluster_state:ok")
    return server


def server_name(binary: str) -> str:
    with Server(binary, appendonly="no") as server:
        info = server.info("server")
    # Skein and Valkey also report a redis_version, so that field is tried last.
    product = next(each for each in ("skein", "valkey", "redis") if f"{each}_version" in info)
    return f"{product.title()} {info[f'{product}_version']}"


def cpu_model() -> str:
    model = re.search(r"^model name\s*: (.*)", pathlib.Path("/proc/cpuinfo").read_text(), re.MULTILINE)
    return model[1] if model else os.uname().machine


def load(server, *arguments):
    """One run of the load generator on the client's core; its line of JSON."""
    words = ["taskset", "-c", CLIENT_CORE, str(BUILD / "bin" / "skein-loadgen"), "-h", server.host,
             "-p", str(server.port), "-i", str(server.pid), *(str(word) for word in arguments)]
    done = subprocess.run(words, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise SystemExit(f"{' '.join(words)}\n{done.stdout}{done.stderr}")
    return json.loads(done.stdout)
