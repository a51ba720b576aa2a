#!/usr/bin/python3
"""Runs a command against a real Kubernetes control plane, in a private network namespace. It needs root.

    bed.py DIRECTORY [COMMAND...]

DIRECTORY must not exist. It gets the kubeconfig and the volumes, and keeps the logs afterwards. Without a command, the bed creates three
workers and runs until it is interrupted; use it with `DIRECTORY/enter kubectl get pods`.

The image `skein` has the server under test, also with the chart's tag. `skein:previous` has SKEIN_PREVIOUS (0.4.0), if that is set.
The proxy's image has Debian's HAProxy.
"""

import contextlib
import os
import pathlib
import shlex
import shutil
import signal
import subprocess
import sys
import threading

import yaml

INTEGRATION = pathlib.Path(__file__).resolve().parents[1]
sys.path += [str(INTEGRATION), str(INTEGRATION / "packaging")]

import images  # noqa: E402
from control_plane import PROGRAMS, add_workers, start_control_plane  # noqa: E402
from kubelet import Kubelet  # noqa: E402
from network import Network, resolv_conf  # noqa: E402
from testbed.charts import CHART  # noqa: E402
from testbed.debian import run  # noqa: E402
from testbed.namespaces import run_on_hosts  # noqa: E402
from testbed.packages import debian_packages  # noqa: E402
from testbed.servers import REPOSITORY, server_binary  # noqa: E402


def isolate(folder):
    """Points DNS, kubectl and helm at the bed, so that they use nothing of the user's own clusters, and writes the script `enter`."""
    (folder / "resolv.conf").write_text(resolv_conf("default"))
    run("mount", "--bind", folder / "resolv.conf", "/etc/resolv.conf")  # `ip netns exec` has created a mount namespace.
    variables = {name: value for name, value in os.environ.items() if name in ("PATH", "TMPDIR") or name.startswith("SKEIN_")}
    variables |= {"HOME": str(folder), "KUBECONFIG": str(folder / "kubeconfig"), "SKEIN_KUBERNETES_BED": str(folder)}
    os.environ.clear()
    os.environ.update(variables)
    settings = shlex.join(map("=".join, variables.items()))
    (folder / "enter").write_text(f'#!/bin/sh\nexec nsenter --net --mount --target={os.getpid()} env -i --chdir="$PWD" {settings} "$@"\n')
    (folder / "enter").chmod(0o755)


def add_images(folder):
    images.make_base(folder)
    images.add_image(folder, "skein", server_binary())
    for chart in REPOSITORY.glob("packaging/helm/*/Chart.yaml"):
        images.image_path(folder, f"skein:{yaml.safe_load(chart.read_text())['appVersion']}").symlink_to("skein:latest")
    proxy = yaml.safe_load((CHART / "values.yaml").read_text())["primaryService"]["image"]
    images.add_haproxy(folder, f"{proxy['repository']}:{proxy['tag']}")
    if server := os.environ.get("SKEIN_PREVIOUS"):
        images.add_image(folder, "skein:previous", server)


def stop_command(process):
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGKILL)


def serve(hosts, folder, command, cleanup):
    """Returns the command's exit status, or 1 if the bed is interrupted or one of its threads fails."""
    changed, ended = threading.Event(), threading.Event()

    def on_thread_error(error):
        if not ended.is_set():
            threading.__excepthook__(error)
        ended.set()

    threading.excepthook = on_thread_error
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_: ended.set())
    api = start_control_plane(folder, cleanup)
    kubelet = Kubelet(api, folder, hosts, changed)
    cleanup.callback(kubelet.stop)
    cleanup.callback(ended.set)
    network = Network(api, kubelet.pod_objects, changed)
    if command:
        process = subprocess.Popen(command, start_new_session=True)
        cleanup.callback(stop_command, process)
    else:
        add_workers(api, "worker", 3)
        print(f"Ready. Run commands with {folder}/enter, and stop the bed with: kill {os.getpid()}", flush=True)
    while not ended.is_set():
        if command and process.poll() is not None:
            return process.returncode
        if changed.wait(1):
            changed.clear()
            network.update()
            kubelet.update()
    return 1


def main(hosts):
    if hosts is None:
        return 1
    folder = pathlib.Path(sys.argv[1]).resolve()
    os.umask(0o022)
    folder.mkdir(0o700, parents=True)
    (folder / "logs").mkdir()
    with contextlib.ExitStack() as cleanup:
        cleanup.callback(lambda: run("rm", "-rf", "--one-file-system", *(each for each in folder.iterdir() if each.name != "logs")))
        add_images(folder)
        isolate(folder)
        return serve(hosts, folder, sys.argv[2:], cleanup)


if __name__ == "__main__":
    if len(sys.argv) < 2 or sys.argv[1].startswith("-") or os.path.exists(sys.argv[1]):
        sys.exit(__doc__)
    if missing := [name for name in PROGRAMS if not shutil.which(name)]:
        sys.exit(f"These programs are not on the PATH: {' '.join(missing)}")
    debian_packages("haproxy")
    sys.exit(run_on_hosts(0, main))
