"""Locates the Helm chart under test and that of the previous release."""

import pathlib

from .debian import run
from .servers import REPOSITORY

CHART = REPOSITORY / "packaging/helm/skein"


def released_chart(folder):
    """Unpacks the chart of 0.4.0 from the git history into `folder`, and returns its directory."""
    run("git", "-c", "safe.directory=*", "archive", f"--output={folder}/chart.tar", "901008ad", "conf", "packaging/helm", cwd=REPOSITORY)
    run("tar", "-xf", "chart.tar", cwd=folder)
    return pathlib.Path(folder) / CHART.relative_to(REPOSITORY)
