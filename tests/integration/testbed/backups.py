"""Helpers for the tests of --backup and --restore."""

import contextlib
import re
import select
import socket
import subprocess
import threading

from .resp import request_bytes
from .servers import server_binary


def run_tool(task, address, path, *options, status=0, with_status=False):
    """Runs --backup or --restore, checks its exit status unless `status` is None, and returns its output."""
    done = subprocess.run([server_binary(), task, address, path, *map(str, options)],
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    assert status in (None, done.returncode), f"exit status {done.returncode}: {done.stdout}"
    return (done.stdout, done.returncode) if with_status else done.stdout


@contextlib.contextmanager
def load_balancer(servers, inspect=lambda data: None, edit_reply=lambda data: data):
    """Yields an address that leads each connection to the next of `servers`. `inspect` sees what clients send, before the server does,
    and `edit_reply` can change what the server sends."""
    def relay(client, server):
        with contextlib.suppress(OSError), client, socket.create_connection((server.host, server.port)) as node:
            while data := (source := select.select([client, node], [], [])[0][0]).recv(65536):
                if source is client:
                    inspect(data)
                    node.sendall(data)
                else:
                    client.sendall(edit_reply(data))

    def accept():
        with contextlib.suppress(OSError):
            for server in servers:
                threading.Thread(target=relay, args=(listener.accept()[0], server), daemon=True).start()

    with socket.create_server(("127.0.0.1", 0)) as listener:
        threading.Thread(target=accept, daemon=True).start()
        try:
            yield f"127.0.0.1:{listener.getsockname()[1]}"
        finally:
            listener.shutdown(socket.SHUT_RDWR)


def encode_commands(*commands):
    return b"".join(request_bytes(*command.split()) for command in commands)


def fill_stream(server, key, entries):
    """Creates a stream of 3 MB in which all entries are pending in one group. Some are trimmed, deleted, or released with XNACK."""
    server.ask("EVAL", """
        local key, count = KEYS[1], tonumber(ARGV[1])
        for i = 1, count do redis.call('XADD', key, i .. '-1', 'n', i, 'text', string.rep('x', 3e6 / count)) end
        for group, size in pairs({all = count / 2, few = 10, last = 5}) do
          redis.call('XGROUP', 'CREATE', key, group, 0)
          redis.call('XGROUP', 'CREATECONSUMER', key, group, 'idle')
          for consumer = 1, 2 do redis.call('XREADGROUP', 'GROUP', group, consumer, 'COUNT', size, 'STREAMS', key, '>') end
        end
        redis.call('XCLAIM', key, 'few', 2, 0, '3-1', 'TIME', 12345, 'RETRYCOUNT', 7)
        redis.call('XNACK', key, 'few', 'FAIL', 'IDS', 3, '19-1', '2-1', '17-1')
        redis.call('XTRIM', key, 'MINID', 8)
        redis.call('XDEL', key, '12-1', (count - 5) .. '-1', count .. '-1')
        """, 1, key, entries)


def stream_state(server, key, *ignored):
    """Returns XINFO STREAM FULL as text, without the `ignored` fields and those that describe the memory layout."""
    text = server.ask("EVAL_RO", "return cjson.encode(redis.call('XINFO', 'STREAM', KEYS[1], 'FULL', 'COUNT', 0))", 1, key).decode()
    return re.sub(rf'"({"|".join(("radix-tree-keys", "radix-tree-nodes", *ignored))})",\d+', "", text)
