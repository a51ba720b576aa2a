"""Runs servers in private mount namespaces."""

import os
import subprocess
import unittest


def is_permitted(*words):
    return os.geteuid() == 0 and subprocess.run(["unshare", *words, "true"], check=False, capture_output=True).returncode == 0


needs_mounts = unittest.skipUnless(is_permitted("--mount"), "mounts are not permitted here")


def after(script):
    """Returns a Server command prefix that first runs `script` in a new mount namespace. The mounts last until the server exits."""
    return ["unshare", "--mount", "sh", "-c", script + ' && cd "$PWD" && exec "$@"', "-"]


def read_only(folder):
    return f"mount --bind {folder} {folder} && mount -o remount,ro,bind {folder}"
