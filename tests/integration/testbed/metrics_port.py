"""Requests to a server's metrics-port."""

import base64
import http.client
import re
from typing import NamedTuple

from .ports import free_port
from .waiting import patience


class Response(NamedTuple):
    status: int
    headers: http.client.HTTPMessage
    text: str


def open_metrics_port(server):
    """Opens the port on a running server, and keeps it for restarts."""
    server.options["metrics-port"] = free_port(("127.0.0.1",))
    server.ask("CONFIG", "SET", "metrics-port", server.options["metrics-port"])
    return server.options["metrics-port"]


def get(port, path, login=None, host="127.0.0.1", headers=None, method="GET", tls=None):
    """`login` is "user:password"."""
    options = {"timeout": patience(10)}
    connection = http.client.HTTPSConnection(host, port, context=tls, **options) if tls else http.client.HTTPConnection(host, port, **options)
    authorization = {"Authorization": "Basic " + base64.b64encode(login.encode()).decode()} if login else {}
    try:
        connection.request(method, path, headers=authorization | (headers or {}))
        response = connection.getresponse()
        return Response(response.status, response.headers, response.read().decode())
    finally:
        connection.close()


def samples(page):
    """Returns the values by series, which is the name followed by the sorted labels."""
    found = {}
    for line in page.splitlines():
        if line.startswith("#"):
            continue
        name, labels, value = re.fullmatch(r"(\w+)(?:\{(.*)\})? (\S+)", line).groups()
        series = name + ("{" + ",".join(sorted(re.findall(r'\w+="(?:[^"\\]|\\.)*"', labels))) + "}" if labels else "")
        assert series not in found, series
        found[series] = float(value)
    return found
