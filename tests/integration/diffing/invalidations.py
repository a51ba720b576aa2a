"""Compares the CLIENT TRACKING invalidation messages of both servers.

A server may push an invalidation before or after a reply, so messages are compared per client and step, not by their position
among the replies.
"""

import select
import time

from testbed.resp import Closed, Connection, parse_reply, reply_end

BROKEN = b">2\r\n$21\r\ntracking-redir-broken\r\n"
PUSH_PREFIXES = (b">2\r\n$10\r\ninvalidate\r\n", BROKEN, b"*3\r\n$7\r\nmessage\r\n$20\r\n__redis__:invalidate\r\n")
# One server may send a message this many seconds later than the other.
MAX_DELAY = 3.0


class CachingConnection(Connection):
    """Separates invalidation messages from replies.

    A message may appear in the middle of a reply, because Redis does not defer messages to a REDIRECT target.
    """

    def __init__(self, server, timeout=20.0):
        super().__init__(server.port, server.host, timeout=timeout)
        self.told = []

    def read_reply(self):
        reply = b""
        while not reply:
            reply = super().read_reply()
            for prefix in PUSH_PREFIXES:
                while (start := reply.find(prefix)) >= 0:
                    end = reply_end(reply, start)
                    self.told.append(reply[start:end])
                    reply = reply[:start] + reply[end:]
        return reply

    def extract_invalidations(self):
        """Moves the invalidations that arrived after the last reply to `told`."""
        while self.data.startswith(PUSH_PREFIXES) and (end := reply_end(self.data)) is not None:
            self.told.append(bytes(self.data[:end]))
            del self.data[:end]

    def receive_available(self):
        """Reads from the socket, which must be readable. Returns False if the server has closed the connection."""
        try:
            self._receive()
        except Closed:
            return False
        return True


def listener_to_all(connection):
    connection.request("HELLO", "3")
    connection.request("CLIENT", "TRACKING", "ON", "BCAST")


def listener_to_some(connection):
    connection.request("HELLO", "3")
    connection.request("CLIENT", "TRACKING", "ON", "BCAST", "NOLOOP", "PREFIX", "{t}", "PREFIX", "a", "PREFIX", "key:")


def inbox(connection):
    connection.request("SUBSCRIBE", "__redis__:invalidate")


class Caches:
    """Holds three clients per server: one tracks all keys, one tracks some prefixes, and one is a REDIRECT target."""

    LISTENERS = (listener_to_all, listener_to_some, inbox)

    def __init__(self, servers):
        self.servers = servers
        self.listeners = {}
        self.inbox_ids = []
        self.open(self.LISTENERS)

    def open(self, listeners):
        for begin in listeners:
            for connection in self.listeners.get(begin, []):
                connection.close()
            pair = [CachingConnection(server) for server in self.servers]
            ids = [parse_reply(connection.request("CLIENT", "ID"))[1] for connection in pair]
            for connection in pair:
                begin(connection)
            self.listeners[begin] = pair
            if begin is inbox:
                self.inbox_ids = ids

    def close(self):
        for pair in self.listeners.values():
            for connection in pair:
                connection.close()

    def difference(self, clients, in_one_turn):
        """Returns the first client that got different invalidations from the two servers since the last call, with its messages.

        `clients` maps names to additional pairs of connections. Both servers must have finished their commands.
        """
        pairs = {begin.__name__: pair for begin, pair in self.listeners.items()} | clients
        connections = [connection for pair in pairs.values() for connection in pair]
        if not in_one_turn:
            self._catch_up()
        closed = self._poll(connections, 0)
        found = self._first_difference(pairs, closed, in_one_turn)
        give_up_at = time.monotonic() + MAX_DELAY
        while found and time.monotonic() < give_up_at:
            closed |= self._poll([each for each in connections if each not in closed], 0.05)
            found = self._first_difference(pairs, closed, in_one_turn)
        for connection in connections:
            connection.told.clear()
        if closed:  # CLIENT KILL also disconnects the tracking clients.
            self.open([begin for begin, pair in self.listeners.items() if not closed.isdisjoint(pair)])
        return found

    def _catch_up(self):
        """Drains pending messages with a PING, because two incomplete sets of messages could look equal."""
        for pair in self.listeners.values():
            for connection in pair:
                try:
                    connection.request("PING")
                except (Closed, OSError):
                    pass  # `_poll` detects the closed connection.

    @staticmethod
    def _poll(connections, max_wait):
        """Reads pending messages, and returns the connections that the server has closed."""
        by_socket = {connection.socket: connection for connection in connections}
        ready, _, _ = select.select(by_socket, [], [], max_wait)
        closed = {by_socket[socket] for socket in ready if not by_socket[socket].receive_available()}
        for connection in connections:
            if connection.data:
                connection.extract_invalidations()
        return closed

    @staticmethod
    def _first_difference(pairs, closed, in_one_turn):
        for name, pair in pairs.items():
            ours, theirs = (list(connection.told) for connection in pair)
            if ours == theirs or not closed.isdisjoint(pair):
                continue
            if normalize_messages(ours, in_one_turn) != normalize_messages(theirs, in_one_turn):
                return name, ours, theirs
        return None


def normalize_messages(told, in_one_turn):
    """Returns the messages in a form that ignores their order.

    BCAST invalidations are sent once per event loop iteration, and a pipeline takes an unpredictable number of iterations.
    Unless `in_one_turn` is set, the result therefore also ignores how often a key was invalidated.
    """
    if in_one_turn:
        return sorted(map(normalize_message, told))
    subjects = set()
    for message in map(normalize_message, told):
        subjects.update([message] if message in PUSH_PREFIXES else [key for _, key in parse_reply(message)[1][-1][1]])
    return subjects


def normalize_message(message):
    """Strips the client ID from tracking-redir-broken, and the null from a flush invalidation.

    Redis encodes that null in the tracking client's protocol, even if the REDIRECT target uses another one.
    """
    head = next(each for each in PUSH_PREFIXES if message.startswith(each))
    return head if head == BROKEN or message[len(head):] in (b"_\r\n", b"$-1\r\n") else message
