"""Servers that see mounts of their own."""

import os
import subprocess
import unittest


def is_permitted(*words):
    return os.geteuid() == 0 and subprocess.run(["unshare", *words, "true"], check=False, capture_output=True).returncode == 0


needs_mounts = unittest.skipUnless(is_permitted("--mount"), "mounts are not permitted here")


def after(script):
    """A prefix for a Server: the shell runs `script` first, and what that mounts goes with the server."""
    return ["unshare", "--mount", "sh", "-c", script + ' && cd "$PWD" && exec "$@"', "-"]


def read_only(folder):
    return f"mount --bind {folder} {folder} && mount -o remount,ro,bind {folder}"
