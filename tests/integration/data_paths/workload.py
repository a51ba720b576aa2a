"""Generates writes until every write command of the server has changed some data.

In one long sequence, later writes would hide a wrong result. The writes therefore come in short episodes, each of which has
its own key prefix and ends with a chosen command.
"""

import collections
import functools
import os
import re
from random import Random

from diffing.commands import GROUPS
from diffing.contents import ask_all, pairs, replies_to
from diffing.expiring_fields import FIELD_ROWS
from diffing.grammar import expand, key, many, maybe, one, small, some, words
from diffing.newer_writes import LIBRARIES, NEWER_WRITES, VERSION_DEPENDENT_ROWS
from diffing.redis8 import DATA_ROWS
from diffing.streams import new_id, stream

from .ambiguous import AMBIGUOUS_ROWS, AMBIGUOUS_VALUES, PREFIX
from .module_values import MODULE_ROWS
from .values import LAST_STREAM_ID, create_value

TAGS = [b"%d" % number for number in range(6)]
DATABASES = [0, 0, 1, 15]
EPISODES_PER_ROW = int(os.environ.get("SKEIN_EPISODES", 1))
MOST_ATTEMPTS = 200
COPY_BY_DUMP = b"return redis.call('RESTORE', KEYS[2], ARGV[1], redis.call('DUMP', KEYS[1]), 'REPLACE')"
# Workload replaces these arguments.
SINK_PORT, PAYLOAD, LIBRARY_PAYLOAD = b"<port>", b"<payload>", b"<libraries>"

# The differential tests leave these out, mostly because two servers would give different results.
EXTRA_ROWS = [
    (1, "SPOP", key, maybe(0.6, small)),
    (1, "XADD", stream, b"*", b"f", small),
    (1, "SORT", key, "ALPHA", "BY", b"missing*", maybe(0.3, "LIMIT", b"0", b"2"), "STORE", key),
    (1, "SORT", key, one("ALPHA", words("BY", b"nosort")), "STORE", key),
    (1, "GEORADIUSBYMEMBER", key, one(b"p1", b"p2"), b"200", "km", maybe(0.4, "COUNT", b"2", "ANY"), one("STORE", "STOREDIST"), key),
    (1, "EVAL", COPY_BY_DUMP, b"2", key, key, one(b"0", b"100000000")),
    (1, one("RESTORE", "RESTORE-ASKING"), key, one(b"0", b"100000000"), PAYLOAD, "REPLACE"),
    (1, "MIGRATE", b"127.0.0.1", SINK_PORT, key, b"0", b"60000", "REPLACE", maybe(0.2, "COPY")),
    (1, "SWAPDB", many(2, 2, one(b"0", b"1", b"15"))),
    (1, one("FLUSHALL", "FLUSHDB"), some("ASYNC")),
    (1, "FUNCTION", one(words("RESTORE", LIBRARY_PAYLOAD, one("REPLACE", "FLUSH")), words("DELETE", b"two"))),
]
# These change data, although COMMAND does not flag them as writes.
INDIRECT_WRITES = {b"eval", b"fcall", b"pfcount"}
STANDALONE_ONLY = {b"move", b"swapdb"}
FLUSHES = {b"flushall", b"flushdb"}

Command = collections.namedtuple("Command", "group has_keys categories")
Episode = collections.namedtuple("Episode", "name db prefix commands")


def write_commands(client):
    """Returns the server's write commands and subcommands by name."""
    table = ask_all(client, [["COMMAND"]])[0]
    rows = [row for top in table for row in (top, *top[9]) if b"write" in row[2] or row[0] in INDIRECT_WRITES]
    docs = pairs(ask_all(client, [["COMMAND", "DOCS", *(row[0] for row in rows)]])[0])
    groups = {name: pairs(each).get(b"module") or pairs(each)[b"group"] for name, each in docs.items()}
    return {row[0]: Command(groups[row[0]], bool(row[8]), row[6]) for row in sorted(rows)}


def names_of(command):
    return command[0].lower(), b"|".join(command[:2]).lower()


@functools.cache
def rows_by_name():
    """Returns the generator's rows for each command. One row can generate several commands."""
    random, found = Random(0), collections.defaultdict(list)
    tables = (GROUPS, NEWER_WRITES, DATA_ROWS, VERSION_DEPENDENT_ROWS, {"": FIELD_ROWS + EXTRA_ROWS + AMBIGUOUS_ROWS + MODULE_ROWS})
    for row in (row for table in tables for rows in table.values() for row in rows):
        for name in {name for _ in range(40) for name in names_of(expand(row[1:3], random))}:
            found[name].append(row)
    return {name: list(dict.fromkeys(rows)) for name, rows in found.items()}


def count_changes(info):
    return int(re.search(rb"rdb_changes_since_last_save:(\d+)", info)[1])


class Workload:
    def __init__(self, random, sink, in_cluster, tick, groups=None):
        """`sink` is an empty server, which receives the keys of MIGRATE. `tick` advances the clock by a few milliseconds.
        `groups` limits the commands to those of some groups in COMMAND DOCS."""
        self.random, self.in_cluster, self.tick = random, in_cluster, tick
        with sink.connect() as client:
            self.commands = {name: each for name, each in write_commands(client).items()
                             if not (in_cluster and name in STANDALONE_ONLY) and (groups is None or each.group in groups)}
            replies = ask_all(client, [["RPUSH", "k", 1, "a"], ["DUMP", "k"], ["FUNCTION", "LOAD", LIBRARIES[0]], ["FUNCTION", "DUMP"]])
        self.arguments = {SINK_PORT: b"%d" % sink.port, PAYLOAD: replies[1], LIBRARY_PAYLOAD: replies[3]}
        missing = [name for name in self.commands if name not in rows_by_name()]
        assert not missing, f"The generator in tests/integration/diffing has no row for {missing}"
        self.scopes = collections.defaultdict(list)  # The databases and prefixes of earlier episodes, by command group.
        self.created = set()
        self.history = collections.defaultdict(list)  # The commands that were sent, by prefix.

    def new_prefix(self):
        return b"{%s}%08x:" % (self.random.choice(TAGS), self.random.getrandbits(32))

    def history_of(self, name):
        return self.history[name[:name.find(b":") + 1]]

    def flush(self, client):
        self._cover(client, sorted(FLUSHES))

    def write_without_keys(self, client):
        self._cover(client, [name for name, each in self.commands.items() if not each.has_keys and name not in FLUSHES])
        client.ask("FUNCTION", "LOAD", "REPLACE", LIBRARIES[0])  # FCALL needs a function.

    def write_keys(self, client):
        self._cover(client, [name for name, each in self.commands.items() if each.has_keys])

    def _cover(self, client, names):
        """Runs episodes for every row of the named commands, and repeats that for the commands that changed nothing."""
        for _ in range(MOST_ATTEMPTS):
            episodes = [self._episode(name, row) for name in names for row in rows_by_name()[name] * EPISODES_PER_ROW]
            self.random.shuffle(episodes)
            names = sorted(set(names) - set(self._run(client, episodes)))
            if not names:
                return
        raise AssertionError(f"The generated calls of {names} change no data")

    def _generate(self, name, row=None):
        row = row or self.random.choice(rows_by_name()[name])
        while True:
            command = expand(row[1:], self.random)
            if name in names_of(command):
                return [self.arguments.get(word, word) for word in command]

    def _episode(self, name, row):
        random, command = self.random, self.commands[name]
        scopes = self.scopes[command.group]
        if scopes and random.random() < 0.25:
            scope = random.choice(scopes)
        else:
            scope = (0 if self.in_cluster else random.choice(DATABASES), self.new_prefix())
            scopes.append(scope)
        related = [other for other, each in self.commands.items() if each[:2] == command[:2] and other not in FLUSHES]
        names = [b"set"] if name in FLUSHES else random.choices(related, k=random.choice([0, 0, 1, 4]))
        new_id.last = LAST_STREAM_ID
        return Episode(name, *scope, [*map(self._generate, names), self._generate(name, row)])

    def _run(self, client, episodes):
        """Returns the names of the episodes whose last command changed data."""
        found = iter(ask_all(client, [["COMMAND", "GETKEYS", *command] for each in episodes for command in each.commands]))
        setups, pipeline, spans = [], [], []
        for episode in episodes:
            setups.append(["SELECT", episode.db])
            pipeline.append(["SELECT", episode.db])
            for command in episode.commands:
                keys = next(found)
                setup, call = self._prepare(episode, command, keys if isinstance(keys, list) else [])
                self.history[episode.prefix] += setup + call
                setups += setup
                pipeline += call
            pipeline.insert(-len(call), ["INFO", "persistence"])
            pipeline.append(["INFO", "persistence"])
            spans.append((episode.name, len(pipeline) - len(call) - 2, len(pipeline) - 1))
        replies_to(client, [["DEBUG", "SET-ACTIVE-EXPIRE", 0], *setups])
        self.tick()
        replies = replies_to(client, [*pipeline, ["DEBUG", "SET-ACTIVE-EXPIRE", 1]])
        return [name for name, before, after in spans if count_changes(replies[before]) != count_changes(replies[after])]

    def _prepare(self, episode, command, keys):
        """Returns the commands that create the keys, and those that call `command` directly, in a transaction or in a script."""
        random, setup = self.random, []
        command = [episode.prefix + word if word in keys else word.replace(PREFIX, episode.prefix) for word in command]
        keys = [episode.prefix + each for each in keys]
        for each in keys:
            if create := AMBIGUOUS_VALUES.get(each.removeprefix(episode.prefix)):
                setup += [] if each in self.created else create(each, random)
            elif each not in self.created and random.random() < 0.8:
                setup += create_value(each, self.commands[episode.name].categories, random)
            self.created.add(each)
        form = random.random()
        if form < 0.1:
            return setup, [["MULTI"], command, ["EXEC"]]
        if form < 0.2:
            return setup, [["EVAL", "return redis.pcall(unpack(ARGV))", len(keys), *keys, *command]]
        return setup, [command]
