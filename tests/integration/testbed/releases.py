"""An earlier release of Skein, which the deep tests build from the git history."""

import os
import re
import subprocess

from .servers import REPOSITORY

PREVIOUS = os.environ.get("SKEIN_PREVIOUS", "")
# The defaults that have changed since that release, with their old and new values. CHANGELOG.md has an upgrade step for each.
CHANGED_DEFAULTS = {"acl-filter-keys": ("no", "yes"), "sync-replication": ("no", "auto"), "tls-verify-host": ("no", "auto")}


def file_of_release(binary, path):
    """Returns the text of a file in the commit from which `binary` was built."""
    commit = re.search(r"sha=(\w+)", subprocess.check_output([binary, "--version"], text=True))[1]
    return subprocess.check_output(["git", "-C", REPOSITORY, "show", f"{commit}:{path}"], text=True)
