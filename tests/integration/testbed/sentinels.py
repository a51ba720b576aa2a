"""Runs Skein or Redis Sentinels, each with its own configuration file."""

from .resp import parse_reply
from .servers import Server


class Sentinel(Server):
    """`text` follows the port, bind and dir lines in sentinel.conf. `name` is the name of the monitored primary."""

    def __init__(self, binary=None, text="", name="shop", **options):
        super().__init__(binary, **options)
        self.name = name
        self.file = self.folder / "sentinel.conf"
        self.file.write_text(f"port {self.port}\nbind {self.host}\ndir {self.folder}\n{text}")
        self.options = {}
        self.arguments = [self.file, "--sentinel"]

    def facts(self):
        """Returns the fields of SENTINEL MASTER, or an empty dict if the Sentinel is unreachable."""
        try:
            with self.connect(timeout=4) as client:  # A restarted Sentinel can take 3 s to answer.
                _, parts = parse_reply(client.request("SENTINEL", "MASTER", self.name))
        except OSError:
            return {}
        words = [payload.decode() for _, payload in parts]
        return dict(zip(words[::2], words[1::2]))

    def primary(self):
        """Returns the primary's (host, port), or None if the Sentinel is unreachable."""
        facts = self.facts()
        return (facts["ip"], int(facts["port"])) if facts else None


def all_say(sentinels, **expected):
    """Returns whether every Sentinel reports these SENTINEL MASTER fields. Underscores in field names become dashes."""
    facts = [sentinel.facts() for sentinel in sentinels]
    return all(fact.get(name.replace("_", "-")) == value for fact in facts for name, value in expected.items())
