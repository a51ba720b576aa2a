"""What keyspace notifications tell of a step, on both servers."""

from testbed.resp import Closed, Connection, parse_reply, request_bytes

# Every letter.
ALL = "AKEnm"


class Ears:
    """A client of each server that hears of everything that happens to keys, in order."""

    def __init__(self, servers):
        self.servers = servers
        self.ears = []
        self.open()

    def open(self):
        self.close()
        self.ears = [Connection(server.port, server.host) for server in self.servers]
        for ear in self.ears:
            ear.request("AUTH", "sesame")
        self.have_all_told(self.ears)
        for ear in self.ears:
            ear.request("PSUBSCRIBE", "__key*")

    @staticmethod
    def have_all_told(sides):
        for side in sides:
            side.request("CONFIG", "SET", "notify-keyspace-events", ALL)

    def close(self):
        for ear in self.ears:
            ear.close()

    def hear(self, sides):
        """What has been told since the last time: a list for each server. `sides` publish where it ends."""
        for side in sides:
            side.send(request_bytes("PUBLISH", "__key-end", "x"))
        for side in sides:
            side.read_reply()
        try:
            return [self._until_end(ear) for ear in self.ears]
        except Closed:  # CLIENT KILL means it as well
            self.open()
            return [[], []]

    @staticmethod
    def _until_end(ear):
        heard = []
        while True:
            _, parts = parse_reply(ear.read_reply())
            channel, message = parts[2][1], parts[3][1]
            if channel == b"__key-end":
                return heard
            heard.append((channel, message))


def without(name, events):
    return [event for event in events if _key_and_event(*event)[1] != name]


def has_expired(events):
    return any(_key_and_event(*event)[1] == b"expired" for event in events)


def all_expired(events):
    """Whether all of it is about keys found expired: that they were, and that who looked for them missed them."""
    told = [_key_and_event(*event) for event in events]
    expired = {key for key, event in told if event == b"expired"}
    return all(key in expired and event in (b"expired", b"keymiss") for key, event in told)


def _key_and_event(channel, message):
    about, _, name = channel.partition(b":")
    return (name, message) if about.startswith(b"__keyspace") else (message, name)
