"""Extracts shell commands from the manual."""

import re
import textwrap

from .servers import REPOSITORY

DOCS = REPOSITORY / "docs"


def script_of(page, section=None, folder="guide", language="sh"):
    """Returns the concatenated code blocks of a page, or of one of its sections."""
    text = (DOCS / folder / f"{page}.md").read_text()
    if section:
        text = text.split(f"\n## {section}\n")[1].split("\n## ")[0]
    return "".join(re.findall(rf"^```{language}\n(.*?)^```", text, flags=re.MULTILINE | re.DOTALL))


def steps_of(page, section):
    """Returns the `bash` blocks of a section, one for each step. They are commands for a production host."""
    text = (DOCS / "guide" / f"{page}.md").read_text().split(f"\n## {section}\n")[1].split("\n## ")[0]
    return [textwrap.dedent(block) for block in re.findall(r"^ *```bash\n(.*?)^ *```", text, flags=re.MULTILINE | re.DOTALL)]


def indented_commands(page, heading):
    """Returns the first indented code block below a heading of any level."""
    text = re.split(rf"\n#+ {re.escape(heading)}\n", (DOCS / "guide" / f"{page}.md").read_text())[1]
    return textwrap.dedent(re.search(r"(?<=\n\n)(?: {4}.*\n)+", text)[0])


def prometheus_example_with_tls():
    """Returns the guide's prometheus.yml with the commented settings for metrics-tls turned on."""
    return re.sub(r"# (\w+: )", r"\1", script_of("monitoring", "Prometheus", language="yaml"))


def quoted(page, command):
    """Returns a command after checking that the page has it."""
    assert command in (DOCS / "guide" / f"{page}.md").read_text(), f"{page}.md no longer has: {command}"
    return command
