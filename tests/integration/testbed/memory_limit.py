"""Runs servers under a container's memory limit, either simulated or enforced by the kernel."""

import contextlib
import os
import pathlib
import re
import unittest

from .mounts import after


def simulated_limit(limit):
    """Returns a Server command prefix that makes the server read `limit` from its cgroup. Nothing enforces it."""
    return after(f"mount -t tmpfs none /sys/fs/cgroup && mkdir /sys/fs/cgroup/memory && echo {limit} | "
                 "tee /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes >/dev/null")


@contextlib.contextmanager
def enforced_limit(limit):
    """Yields a Server command prefix that runs the server in a new child of this process's memory cgroup.

    The limits of the parent still apply, and the parent is not changed. The server must stop before the block ends.
    Skips the test if the child cannot be created, or if the parent does not delegate the memory controller.
    """
    groups = dict(line.split(":", 2)[1:] for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines())
    parent, file = (f"memory{groups['memory']}", "memory.limit_in_bytes") if "memory" in groups else (groups.get("", ""), "memory.max")
    child = pathlib.Path(f"/sys/fs/cgroup/{parent}/skein-test-{os.getpid()}")
    with contextlib.ExitStack() as cleanup:
        try:
            child.mkdir()
            cleanup.callback(child.rmdir)
            with open(child / file, "r+") as setting:
                setting.write(str(limit))
        except OSError as error:
            raise unittest.SkipTest(f"cannot create a memory cgroup: {error.strerror}") from None
        yield ["sh", "-c", 'echo $$ >"$0" && exec "$@"', str(child / "cgroup.procs")]


def peak_resident(server):
    """Returns the most memory that the server has had resident, in bytes, without the mapped files that the kernel can evict."""
    sizes = dict(re.findall(r"(\w+):\s*(\d+) kB", pathlib.Path(f"/proc/{server.pid}/status").read_text()))
    return 1024 * (int(sizes["VmHWM"]) - int(sizes["RssFile"]))
