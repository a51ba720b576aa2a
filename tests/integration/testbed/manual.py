"""Extracts shell commands from the manual."""

import re

from .servers import REPOSITORY

DOCS = REPOSITORY / "docs"


def script_of(page, section=None, folder="guide"):
    """Returns the concatenated `sh` code blocks of a page, or of one of its sections."""
    text = (DOCS / folder / f"{page}.md").read_text()
    if section:
        text = text.split(f"\n## {section}\n")[1].split("\n## ")[0]
    return "".join(re.findall(r"^```sh\n(.*?)^```", text, flags=re.MULTILINE | re.DOTALL))
