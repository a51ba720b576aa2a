"""Locates the Helm chart under test and those of earlier releases."""

import pathlib

from .debian import run
from .servers import REPOSITORY

CHART = REPOSITORY / "packaging/helm/skein"


def released_chart(folder, commit="55edf33c"):
    """Unpacks the chart of a release, by default 0.2.0, from the git history into `folder`, and returns its directory."""
    run("git", "-c", "safe.directory=*", "archive", f"--output={folder}/chart.tar", commit, "conf", "packaging/helm", cwd=REPOSITORY)
    run("tar", "-xf", "chart.tar", cwd=folder)
    return pathlib.Path(folder) / CHART.relative_to(REPOSITORY)
