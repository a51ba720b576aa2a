"""The events that stalls.py measures. Each scenario runs several of them on one dataset, because loading it takes the most time."""

import pathlib
from typing import Any, Callable, Iterable

from bench_servers import wait_until
from stall_run import PATIENCE, Run, ask, wait_for

from testbed import request_bytes

FILL = """
for first = 1, ARGV[1], 100 do
  local members, scored = {}, {}
  for i = first, first + 99 do
    local name = string.format('member:%09d', i)
    table.insert(members, name) table.insert(scored, i) table.insert(scored, name)
    redis.call('XADD', 'stream', i, 'field', name)
  end
  redis.call('HSET', 'hash', unpack(scored)) redis.call('ZADD', 'zset', unpack(scored))
  redis.call('SADD', 'set', unpack(members)) redis.call('RPUSH', 'list', unpack(members))
end
redis.call('XGROUP', 'CREATE', 'stream', 'group', 0)
for i = 1, ARGV[1] / 500 do redis.call('XREADGROUP', 'GROUP', 'group', i % 2, 'COUNT', 100, 'STREAMS', 'stream', '>') end
"""


def send_all(server: Any, requests: Iterable[bytes]) -> None:
    """Sends each item after the previous one has been executed, and discards the replies."""
    with server.connect(PATIENCE) as client:
        for request in requests:
            client.send(b"CLIENT REPLY OFF\r\n" + request + b"CLIENT REPLY ON\r\n")
            client.read_reply()


def repeat(server: Any, template: bytes, count: int) -> None:
    send_all(server, (b"".join(template % i for i in range(first, first + 200)) for first in range(0, count, 200)))


def strings(run: Run) -> pathlib.Path:
    return run.dataset("strings", "DEBUG", "POPULATE", run.scaled(20_000_000), "strings", 64)


def keys(run: Run) -> None:
    count, file = run.scaled(20_000_000), strings(run)
    with run.event("Loading at startup"):
        primary = run.start(file, repl_backlog_size="1gb")
    with run.event("Full sync"):
        replica = run.start_replica()
    with run.event("Adding 10% more keys"):
        ask(primary, "DEBUG", "SET-ACTIVE-EXPIRE", 0)
        repeat(primary, b"SET new:%012d " + b"v" * 64 + b" PX 100\r\n", count // 10)
    with run.event("Expiry of those keys"):
        ask(primary, "DEBUG", "SET-ACTIVE-EXPIRE", 1)
        wait_until(lambda: ask(primary, "DBSIZE") < count * 1.01, PATIENCE)
    with run.event("Shrinking the backlog"):
        ask(primary, "CONFIG", "SET", "repl-backlog-size", "10mb")
    with run.event("Eviction of 2% of the keys"):
        ask(primary, "CONFIG", "SET", "maxmemory-policy", "allkeys-lru", "maxmemory", "1mb")
        wait_until(lambda: ask(primary, "DBSIZE") < count * 0.98, PATIENCE)
        ask(primary, "CONFIG", "SET", "maxmemory", 0)
    with run.event("Active defragmentation"), primary.connect() as client:
        run.is_supported = client.request("CONFIG", "SET", "activedefrag", "yes", "active-defrag-ignore-bytes", 1,
                                          "active-defrag-threshold-lower", 0, "active-defrag-cycle-min", 25) == b"+OK\r\n"
        wait_until(lambda: not run.is_supported or int(primary.info("stats")["active_defrag_misses"]) > count // 50, PATIENCE)
        client.ask("CONFIG", "SET", "activedefrag", "no")
    run.command("SWAPDB 0 1")
    with run.event("Starting an AOF rewrite"):
        ask(primary, "CONFIG", "SET", "appendonly", "yes")
        wait_until(lambda: sum(each.stat().st_size for each in primary.folder.rglob("temp-*")) > count * 20, PATIENCE)
    with run.event("Canceling it"):
        ask(primary, "CONFIG", "SET", "appendonly", "no")
    for server in (primary, replica):
        ask(server, "CONFIG", "SET", "save", "36000 1")
    run.command("FLUSHALL")


def cluster(run: Run) -> None:
    file = strings(run)
    with run.event("Loading in cluster mode"):
        node = run.start(file, cluster_enabled="yes")
    other = run.launch(cluster_enabled="yes").wait_ready()
    ask(other, "CLUSTER", "SET-CONFIG-EPOCH", 10)
    ask(other, "CLUSTER", "ADDSLOTSRANGE", 0, 99)
    with run.event("Losing 100 slots with their keys", is_linear=True):
        ask(other, "CLUSTER", "MEET", node.host, node.port)
        wait_until(lambda: ask(node, "CLUSTER", "COUNTKEYSINSLOT", 99) == 0, PATIENCE)
    with run.event("`FLUSHDB` in a transaction"):
        send_all(node, [b"MULTI\r\nFLUSHDB\r\nEXEC\r\n"])
        assert ask(node, "DBSIZE") == 0


def collections(run: Run) -> None:
    count = run.scaled(10_000_000)
    file = run.dataset("collections", "EVAL", FILL, 0, count)
    with run.event("Loading five collections"):
        primary = run.start(file)
    with run.event("Full sync of them"):
        run.start_replica()
    run.command(f"LTRIM list 0 {count // 2}", "`LTRIM` of half a list", is_linear=True)
    run.command("XGROUP DELCONSUMER stream group 0", "`XGROUP DELCONSUMER`, 10% pending", is_linear=True)
    run.command("XGROUP DESTROY stream group", "`XGROUP DESTROY`, 10% pending", is_linear=True)
    run.command(f"XTRIM stream MAXLEN {count // 2}", "`XTRIM` of half a stream", is_linear=True)
    run.command(f"ZREMRANGEBYRANK zset 0 {count // 10}", "`ZREMRANGEBYRANK` of 10%", is_linear=True)
    run.command("ZREMRANGEBYSCORE zset -inf +inf", "`ZREMRANGEBYSCORE` of the rest")
    run.command("DEL hash", "`DEL` of a hash")
    with run.event("Expiry of a set"):
        ask(primary, "PEXPIRE", "set", 10)
        wait_until(lambda: ask(primary, "DBSIZE") == 2, PATIENCE)
    run.command("SET list value", "`SET` over a list")
    run.command("RENAME list stream", "`RENAME` over a stream")


def other_data(run: Run) -> None:
    server = run.start()
    send_all(server, [request_bytes("SET", "string", b"v" * run.scaled(500_000_000))])
    run.command("UNLINK string", "`UNLINK` of a 500 MB string")
    repeat(server, b"SCRIPT LOAD 'return %d'\r\n", run.scaled(200_000))
    run.command("SCRIPT FLUSH ASYNC", "`SCRIPT FLUSH ASYNC` of 200,000 scripts")
    library = "#!lua name=library{0}\nredis.register_function('function{0}', function() return {0} end)"
    send_all(server, (request_bytes("FUNCTION", "LOAD", library.format(i)) for i in range(run.scaled(50_000))))
    run.command("FUNCTION FLUSH ASYNC", "`FUNCTION FLUSH ASYNC` of 50,000 libraries")


def clients(run: Run) -> None:
    count = run.scaled(10_000)
    server = run.start(maxclients=count + 100)
    crowd: list[Any] = []

    def send(request: str) -> None:
        for client in crowd:
            client.send(request.encode() + b"\r\n")

    def read() -> None:
        for client in crowd:
            client.read_reply()

    def connect() -> None:
        crowd[:] = [run.cleanup.enter_context(server.connect(PATIENCE)) for _ in range(count)]
        send("HELLO 3")
        read()

    def wake(title: str, request: str, *command: object, is_linear: bool = True) -> None:
        """A command must serve all clients that it unblocks before any other command runs."""
        send(request)
        wait_for(server, "blocked_clients", count)
        with run.event(title, is_linear):
            ask(server, *command)
            read()

    def push(title: str, request: str, *command: object) -> None:
        send(request)
        read()
        with run.event(title):
            ask(server, *command)
            read()

    def disconnect(title: str, *command: object) -> None:
        with run.event(title):
            if command:
                ask(server, *command)
            for client in crowd:
                if command:
                    client.read_until_closed()
                client.close()
            wait_for(server, "connected_clients", 1)

    with run.event("All clients connect"):
        connect()
    run.command("INFO")
    run.command("CLIENT LIST", is_linear=True)
    wake("`RPUSH` wakes all clients", "BLPOP list 0", "RPUSH", "list", *range(count))
    wake("`XADD` wakes all clients", "XREAD BLOCK 0 STREAMS stream $", "XADD", "stream", "*", "field", "value")
    ask(server, "CLIENT", "PAUSE", 600_000, "WRITE")
    wake("`CLIENT UNPAUSE` wakes all clients", "SET key value", "CLIENT", "UNPAUSE")
    wake("All blocked clients time out", "BLPOP list 3", "DEBUG", "SLEEP", 3, is_linear=False)
    push("Invalidation for all clients", "CLIENT TRACKING ON BCAST", "SET", "key", "new")
    push("`PUBLISH` of 10 kB to all clients", "SUBSCRIBE news", "PUBLISH", "news", "v" * 10_000)
    disconnect("`CLIENT KILL` of all clients", "CLIENT", "KILL", "TYPE", "pubsub")
    connect()
    disconnect("All clients disconnect")
    connect()
    disconnect("All idle clients time out", "CONFIG", "SET", "timeout", 1)


SCENARIOS: dict[str, Callable[[Run], None]] = {
    each.__name__: each for each in (keys, cluster, collections, other_data, clients)}
