"""What CLUSTER DOCTOR finds."""

import json

from .clusters import told


def findings(server):
    """By name, each with its text and its cure."""
    report = json.loads(told(server, "DOCTOR", "JSON"))
    return {finding["name"]: finding for finding in report["findings"]}
