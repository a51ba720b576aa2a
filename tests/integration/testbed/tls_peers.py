"""Simulates thousands of well-behaved or misbehaving TLS clients in one thread.

Raw TLS records are produced in memory buffers, and the caller sends them on the socket.
"""

import contextlib
import ctypes
import resource
import selectors
import socket
import ssl
import time

_SSL = ctypes.CDLL("libssl.so.3")
for _name in ("TLS_client_method", "SSL_CTX_new", "SSL_new", "BIO_s_mem", "BIO_new"):
    getattr(_SSL, _name).restype = ctypes.c_void_p
_FILETYPE_PEM = _UPDATE_REQUESTED = 1
READ, SHAKE, CONNECT = range(3)  # The connection states in connect_crowd, in reverse order.


def allow_many_descriptors():
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)


def hello_of(context):
    """Returns the bytes of a ClientHello."""
    outgoing = ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        context.wrap_bio(ssl.MemoryBIO(), outgoing).do_handshake()
    return outgoing.read()


class RawPeer:
    """This client calls OpenSSL directly, because Python's ssl module cannot send KeyUpdate. It returns records without sending them."""

    _contexts = {}

    def __init__(self, port, identity):
        if identity not in self._contexts:
            context = self._contexts[identity] = ctypes.c_void_p(_SSL.SSL_CTX_new(ctypes.c_void_p(_SSL.TLS_client_method())))
            _SSL.SSL_CTX_use_certificate_chain_file(context, bytes(identity.certificate))
            _SSL.SSL_CTX_use_PrivateKey_file(context, bytes(identity.key), _FILETYPE_PEM)
        self._ssl = ctypes.c_void_p(_SSL.SSL_new(self._contexts[identity]))
        self.socket = socket.create_connection(("127.0.0.1", port))
        _SSL.SSL_set_fd(self._ssl, self.socket.fileno())
        if _SSL.SSL_connect(self._ssl) != 1:
            raise AssertionError("no handshake")
        self._made = ctypes.c_void_p(_SSL.BIO_new(ctypes.c_void_p(_SSL.BIO_s_mem())))
        _SSL.SSL_set0_wbio(self._ssl, self._made)

    def _take(self):
        buffer = ctypes.create_string_buffer(1 << 15)
        return ctypes.string_at(buffer, max(_SSL.BIO_read(self._made, buffer, len(buffer)), 0))

    def record(self, data):
        _SSL.SSL_write(self._ssl, data, len(data))
        return self._take()

    def key_update(self):
        _SSL.SSL_key_update(self._ssl, _UPDATE_REQUESTED)
        _SSL.SSL_do_handshake(self._ssl)
        return self._take()

    def read(self):
        """Returns the data of the next record, or empty bytes once the connection is closed."""
        buffer = ctypes.create_string_buffer(1 << 14)
        return ctypes.string_at(buffer, max(_SSL.SSL_read(self._ssl, buffer, len(buffer)), 0))

    def close(self):
        _SSL.SSL_free(self._ssl)
        self.socket.close()


def connect_crowd(port, context, count, timeout, give_up):
    """Connects `count` clients at once. Each reconnects if its PING gets no reply within `timeout`.

    Returns the sockets and the total number of attempts. Real clients would each have their own CPU, so the time that a client waits for
    this thread does not count towards its timeout.
    """
    selector, connected, tries = selectors.DefaultSelector(), [], 0

    def connect():
        nonlocal tries
        tries += 1
        plain = socket.socket()
        plain.setblocking(False)
        plain.connect_ex(("127.0.0.1", port))
        selector.register(plain, selectors.EVENT_WRITE, {"until": time.monotonic() + timeout, "step": CONNECT})

    def reconnect(peer):
        selector.unregister(peer)
        peer.close()
        connect()

    def advance(peer, state):
        if state["step"] == CONNECT:
            selector.unregister(peer)
            peer = context.wrap_socket(peer, do_handshake_on_connect=False)
            selector.register(peer, selectors.EVENT_READ, state)
            state["step"] = SHAKE
        try:
            if state["step"] == SHAKE:
                peer.do_handshake()
                peer.send(b"PING\r\n")
                state["step"] = READ
            if peer.recv(100) != b"+PONG\r\n":
                return reconnect(peer)
        except ssl.SSLWantReadError:
            return None
        except OSError:
            return reconnect(peer)
        selector.unregister(peer)
        return connected.append(peer)

    for _ in range(count):
        connect()
    end = time.monotonic() + give_up
    while len(connected) < count and time.monotonic() < end:
        ready, now = [key for key, _ in selector.select(0.05)], time.monotonic()
        for key in ready:
            key.data.setdefault("ready", now)
        for key in [key for key in selector.get_map().values() if key.data["until"] < now and "ready" not in key.data]:
            reconnect(key.fileobj)
        # Newest first: on a busy machine, the server has already timed out the connections that waited longest for this thread.
        for key in sorted(ready, key=lambda each: (each.data["step"], -each.data["until"]))[:50]:
            key.data["until"] += time.monotonic() - key.data.pop("ready")
            advance(key.fileobj, key.data)
    for key in list(selector.get_map().values()):
        key.fileobj.close()
    selector.close()
    return connected, tries
