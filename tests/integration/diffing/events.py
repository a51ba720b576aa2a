"""Collects the keyspace notifications that a test step causes on both servers."""

from testbed.resp import Closed, Connection, parse_reply, request_bytes

# These flags enable every event class.
ALL = "AKEnm"


class Ears:
    """Holds one client per server that subscribes to all keyspace notifications."""

    def __init__(self, servers):
        self.servers = servers
        self.subscribers = []
        self.open()

    def open(self):
        self.close()
        self.subscribers = [Connection(server.port, server.host) for server in self.servers]
        for subscriber in self.subscribers:
            subscriber.request("AUTH", "sesame")
        self.have_all_told(self.subscribers)
        for subscriber in self.subscribers:
            subscriber.request("PSUBSCRIBE", "__key*")

    @staticmethod
    def have_all_told(sides):
        for side in sides:
            side.request("CONFIG", "SET", "notify-keyspace-events", ALL)

    def close(self):
        for subscriber in self.subscribers:
            subscriber.close()

    def hear(self, sides):
        """Returns a list of events per server since the last call. The connections in `sides` publish the end marker."""
        for side in sides:
            side.send(request_bytes("PUBLISH", "__key-end", "x"))
        for side in sides:
            side.read_reply()
        try:
            return [self._until_end(subscriber) for subscriber in self.subscribers]
        except Closed:  # CLIENT KILL also disconnects the subscribers.
            self.open()
            return [[], []]

    @staticmethod
    def _until_end(subscriber):
        received = []
        while True:
            _, parts = parse_reply(subscriber.read_reply())
            channel, message = parts[2][1], parts[3][1]
            if channel == b"__key-end":
                return received
            received.append((channel, message))


def without(name, events):
    return [event for event in events if _key_and_event(*event)[1] != name]


def has_expired(events):
    return any(_key_and_event(*event)[1] == b"expired" for event in events)


def all_expired(events):
    """Returns whether all events are `expired` events, or `keymiss` events for the same keys."""
    parsed = [_key_and_event(*event) for event in events]
    expired = {key for key, event in parsed if event == b"expired"}
    return all(key in expired and event in (b"expired", b"keymiss") for key, event in parsed)


def _key_and_event(channel, message):
    about, _, name = channel.partition(b":")
    return (name, message) if about.startswith(b"__keyspace") else (message, name)
