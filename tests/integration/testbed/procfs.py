"""What /proc says of a process, which goes on meanwhile: it may close a file, or end, between two looks."""

import os
import pathlib


def descriptors_of(pid):
    """What each open descriptor stands for, by its number."""
    found = {}
    for number in os.listdir(f"/proc/{pid}/fd"):
        try:
            found[int(number)] = os.readlink(f"/proc/{pid}/fd/{number}")
        except FileNotFoundError:
            continue
    return found


def has_ended(pid):
    """Whether a process is no more, or waits for its parent to notice, which the machine's first process may be slow to."""
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] == "Z"
    except (FileNotFoundError, ProcessLookupError):
        return True
