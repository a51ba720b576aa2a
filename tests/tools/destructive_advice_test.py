#!/usr/bin/python3
"""Every message and troubleshooting entry that names a destructive step also says what that step gives up.

This test reads the sources, so it covers findings that no other test provokes. When you add such advice, also check what the other
nodes advise at the same moment: an operator may follow all of it. lost_identity_test.py does that with real servers.
"""

import pathlib
import re
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]

DESTRUCTIVE = re.compile(
    r"--cluster (fix|del-node)|\b(FORCE|TAKEOVER|NOSAVE|REPLICAOF|FLUSHALL|FLUSHDB)\b|SHUTDOWN NOW|FUNCTION FLUSH|check-aof --fix"
    r"|CLUSTER (RESET|REPLICATE|FORGET(?!`? of)|SETSLOT|ADDSLOTS|DELSLOTS|FLUSHSLOTS|BUMPEPOCH)|SENTINEL FAILOVER"
    r"|appendonly no|validity.factor (of )?0|\b([Dd]elete|[Rr]emove) (th\w+|its) (\S+ )?(files?|directory|copy|nodes\.conf)")
CONSEQUENCE = re.compile(
    r"\b(loses?|losing|loss|discards?|deletes|gives? up|EMPTY)\b|\b(is|are|be) (then |otherwise )?lost|delete (its|their|those) keys"
    r"|replaces (its|the) (data|keys)|without (the|its) (data|keys)|even outdated|(not|no longer) need")

# These sources hold command syntax, help and Redis's own replies.
REFERENCE = ("src/commands/", "src/config/", "include/skein/services/long_calls.h")
# Parts of texts that need no warning, by reason.
REVIEWED = {
    "Redis has the same text": [
        "Invalid CLUSTER SETSLOT action", "DB must be empty to perform", "can't be called with master nodes", "configEpoch set to 0",
        "Master is down or failed"],
    "It reports an event or a refusal, and advises nothing": [
        "SENTINEL FAILOVER: asking", "received SENTINEL FAILOVER", "has been removed from",
        "the AOF has no FLUSHALL", "SENTINEL FAILOVER is disabled", "SENTINEL FAILOVER needs a login", "after CLUSTER RESET. A restart",
        "TAKEOVER requested by", "To add it again, run CLUSTER MEET", "and REPLICAOF changes it", "see FUNCTION LIST",
        "This also follows a `TAKEOVER`", "RDB file from before CLUSTER RESET", "FORCE was sent to a replica"],
    "It is combined with a text that has the warning": [
        "{} TAKEOVER. {}", "{} FORCE. {}", "CLUSTER FORGET {}", "REPLICAOF {} {}`", "REPLICAOF NO ONE at a replica, then"],
    "The step keeps all data in this situation": [
        "FORCE to drain this shard", "Retry when that has ended, or use FORCE", "cancels the plan on this node and keeps its data",
        "to direct clients to the promoted server", "but their shards may then need this node back", "delays its shutdown, because",
        "was lost before it took its slots", "command to retry immediately"],
    "The node is an empty spare": ["send CLUSTER REPLICATE to this node", "choose a primary yourself", "CLUSTER RESET here releases them"],
    "It names the loss in other words": ["along with all other libraries", "To truncate it at that offset"],
}
EXCEPTIONS = [part for parts in REVIEWED.values() for part in parts]


def messages_in(source):
    """Returns the string literals of more than two words, with adjacent literals joined."""
    tokens = re.finditer(r"""//.*|'(?:\\.|[^'\\])'|((?:"(?:\\.|[^"\\\n])*"\s*)+)""", source)
    texts = (re.sub(r'"\s+"', "", token[1].strip()) for token in tokens if token[1])
    return [text for text in texts if text.count(" ") >= 2]


def all_texts():
    for path in sorted([*ROOT.glob("src/**/*.cc"), *ROOT.glob("src/**/*.h"), *ROOT.glob("include/**/*.h")]):
        name = str(path.relative_to(ROOT))
        if not name.startswith(REFERENCE):
            yield from ((name, text) for text in messages_in(path.read_text()))
    for name, separator in (("docs/reference/doctor.md", r"\n#"), ("docs/reference/errors.md", r"\n[\n|]"),
                            ("docs/guide/troubleshooting.md", r"\n[\n|]")):
        yield from ((name, " ".join(entry.split())) for entry in re.split(separator, (ROOT / name).read_text()))


def lacks_warning(text):
    return bool(DESTRUCTIVE.search(text)) and not CONSEQUENCE.search(text)


class DestructiveAdvice(unittest.TestCase):
    def test_it_says_what_it_gives_up(self):
        bare = [f"{name}: {text}" for name, text in all_texts() if lacks_warning(text)]
        unreviewed = [text for text in bare if not any(part in text for part in EXCEPTIONS)]
        self.assertEqual(0, len(unreviewed), "Say what is lost, or add an entry to REVIEWED:\n" + "\n".join(unreviewed))
        self.assertEqual([], [part for part in EXCEPTIONS if not any(part in text for text in bare)], "unused entries")

    def test_the_scan_joins_literals_and_skips_comments(self):
        source = 'f("run CLUSTER "\n  "RESET here", "run CLUSTER RESET, which deletes the keys");  // "or use FORCE"'
        self.assertEqual([True, False], [lacks_warning(text) for text in messages_in(source)])


if __name__ == "__main__":
    unittest.main()
