"""Reads the findings of CLUSTER DOCTOR."""

import json

from .clusters import told


def findings(server):
    """Returns the findings by name. Each has a description ("text") and a suggested fix ("cure")."""
    report = json.loads(told(server, "DOCTOR", "JSON"))
    return {finding["name"]: finding for finding in report["findings"]}
