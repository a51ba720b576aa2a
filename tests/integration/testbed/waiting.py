"""Waiting for a fact, never for a time."""

import os
import time


class Closed(Exception):
    """The server closed the connection; `rest` is what came before that and was no whole reply."""

    def __init__(self, rest=b""):
        super().__init__(f"connection closed after {rest!r}")
        self.rest = rest


def patience(timeout):
    """How long to wait for what takes `timeout` seconds at most with an ordinary build."""
    return timeout * float(os.environ.get("SKEIN_SLOWNESS", "1"))


def wait_until(fact, timeout=15.0, what=None):
    """Asks `fact` again and again until it gives something true, and returns that.

    A failed or closed connection counts as "not yet", because the server may be starting or changing its role.
    """
    timeout = patience(timeout)
    deadline = time.monotonic() + timeout
    pause = 0.002
    last_error = None
    while True:
        try:
            answer = fact()
            if answer:
                return answer
            last_error = None
        except (OSError, Closed) as error:
            last_error = error
        if time.monotonic() > deadline:
            subject = what or getattr(fact, "__name__", "the fact")
            raise AssertionError(f"waited {timeout} s in vain for {subject}" + (f": {last_error}" if last_error else ""))
        time.sleep(pause)
        pause = min(pause * 1.5, 0.1)
