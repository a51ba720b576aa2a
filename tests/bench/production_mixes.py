"""The application workloads of production.py. All keys have one hash tag, so one shard of a cluster serves them."""

import dataclasses
import hashlib

NUMBER = "__rand_int__"
KEYS = 10_000
TAG = "{b}"

ENQUEUE = """local id = redis.call('INCR', KEYS[1])
redis.call('HSET', ARGV[1] .. id, 'data', ARGV[2], 'attempts', 0)
redis.call('LPUSH', KEYS[2], id)
redis.call('XADD', KEYS[3], 'MAXLEN', '~', 1000, '*', 'event', 'waiting', 'job', id)
return id"""
COMPLETE = """local id = redis.call('RPOP', KEYS[1])
if not id then return 0 end
local data = redis.call('HGET', ARGV[1] .. id, 'data')
redis.call('DEL', ARGV[1] .. id)
redis.call('XADD', KEYS[2], 'MAXLEN', '~', 1000, '*', 'event', 'completed', 'job', id)
return data"""
STATUS = "return {redis.call('LLEN', KEYS[1]), redis.call('XLEN', KEYS[2])}"
SCRIPTS = (ENQUEUE, COMPLETE, STATUS)


def call(script: str, arguments: str) -> str:
    return f"EVALSHA {hashlib.sha1(script.encode()).hexdigest()} {arguments}"


@dataclasses.dataclass(frozen=True)
class Step:
    """A client sends the commands of a step together, and waits for all replies. A step counts as one request."""

    weight: int
    writes: bool
    commands: tuple[str, ...]


MIXES = {
    "cache": (Step(9, False, (f"GET {TAG}page:{NUMBER}",)),
              Step(1, True, (f"SET {TAG}page:{NUMBER} {'p' * 500} EX 600",))),
    "sessions": (Step(2, False, (f"HGETALL {TAG}session:{NUMBER}",)),
                 Step(1, True, (f"EXPIRE {TAG}session:{NUMBER} 1800",)),
                 Step(1, True, (f"HSET {TAG}session:{NUMBER} user {NUMBER} cart {'c' * 60}", f"EXPIRE {TAG}session:{NUMBER} 1800"))),
    "rate limiter": (Step(1, True, ("MULTI", f"INCR {TAG}rate:{NUMBER}", f"EXPIRE {TAG}rate:{NUMBER} 60", "EXEC")),),
    "job scripts": (Step(2, True, (call(ENQUEUE, f"3 {TAG}id {TAG}waiting {TAG}events {TAG}job: {'j' * 200}"),)),
                    Step(2, True, (call(COMPLETE, f"2 {TAG}waiting {TAG}events {TAG}job:"),)),
                    Step(1, False, (call(STATUS, f"2 {TAG}waiting {TAG}events"),))),
}
PLAIN_SET = (Step(1, True, (f"SET {TAG}key:{NUMBER} {'v' * 16}",)),)


def mix_file(steps: tuple[Step, ...], wait_for: int) -> str:
    """Returns the text for `skein-loadgen -M`. With `wait_for`, each write is followed by a WAIT for that many replicas."""
    wait = (f"WAIT {wait_for} 0",) if wait_for else ()
    return "".join(("\t".join(step.commands + (wait if step.writes else ())) + "\n") * step.weight for step in steps)
