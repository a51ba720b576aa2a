"""Reads a fix from DOCTOR as an operator would who follows it literally. Does no I/O."""

import re
from collections.abc import Sequence

ADDRESS = r"\d[\d.]+:\d+"
# The instructions that need no further knowledge.
INSTRUCTION = re.compile("|".join((
    r"[Bb]ring back|\b[Ss]tart (?:it again|them|those|the others|the primary|the replicas)",
    r"start it in an empty one",
    rf"redis-cli --cluster fix {ADDRESS}(?: --[a-z-]+)*",
    rf"redis-cli (?:--cluster call {ADDRESS}|-h \S+ -p \d+) CLUSTER(?: [A-Z]+\b| [0-9a-f]{{40}})+",
    rf"CLUSTER MEET [\d.]+ \d+(?: \d+)?(?: on {ADDRESS})?",
    r"CLUSTER RESET HARD(?= here| and CLUSTER)|CLUSTER BOOTSTRAP COMMIT(?= here|$)",
)))


def find_instructions(cure: str, facts: Sequence[str]) -> list[str]:
    """Skips each sentence from its first condition on, unless that condition begins with one of `facts`."""
    found = []
    for sentence in re.split(r"\. (?=[A-Z])", cure):
        conditions = (each for each in re.finditer(r"(?i)\b(?:if|unless|only after) ", sentence) if not sentence.startswith(tuple(facts), each.end()))
        found += INSTRUCTION.findall(sentence[:next((each.start() for each in conditions), None)])
    return found
