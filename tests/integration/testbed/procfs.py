"""Reads process state from /proc. The process keeps running, so it may close a file or exit between two reads."""

import os
import pathlib


def descriptors_of(pid):
    """Returns {descriptor number: link target} for the open file descriptors of the process."""
    found = {}
    for number in os.listdir(f"/proc/{pid}/fd"):
        try:
            found[int(number)] = os.readlink(f"/proc/{pid}/fd/{number}")
        except FileNotFoundError:
            continue
    return found


def has_ended(pid):
    """Returns whether the process has exited. A zombie counts as exited, because PID 1 may be slow to reap it."""
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] == "Z"
    except (FileNotFoundError, ProcessLookupError):
        return True
