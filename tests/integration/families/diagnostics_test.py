#!/usr/bin/python3
"""The newer commands that inspect clients, slots and traffic answer as Redis 8.8 and Valkey 9.1 do.

Each test runs in RESP2 and RESP3. IDs, addresses, cursors and measured times differ between servers, and are replaced
before a comparison. SKEIN_STEPS sets the number of random calls in each test (2000), and SKEIN_SEED the seed.
"""

import os
import random
import re
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from diffing.contents import ask_all, bare, pairs, replies_to  # noqa: E402
from diffing.grammar import disturb, expand, key, many, maybe, one, some, value, words  # noqa: E402
from testbed import parse_reply, wait_until  # noqa: E402
from testbed.clusters import info  # noqa: E402
from testbed.families import for_each  # noqa: E402
from testbed.replication import server_of  # noqa: E402

STEPS = int(os.environ.get("SKEIN_STEPS", 2000))
SEED = int(os.environ.get("SKEIN_SEED", 1))
# The slots of the hash tags a and b, and two slots without keys.
SLOT = one(b"15495", b"3300", b"0", b"16383", b"15495", b"3300", b"16384", b"-1", b"x")


class Pair:
    """Skein and the release, with one client for each."""

    def start(self, **options):
        self.servers = [self.enterContext(server_of("skein", redis_compat_version="7.4", **options)),
                        self.enterContext(self.release.server(**options))]
        self.clients = [self.enterContext(server.connect()) for server in self.servers]
        self.chance = random.Random(SEED)
        self.mismatches = []

    def start_cluster_nodes(self, **options):
        self.start(cluster_enabled="yes", **options)
        self.on_both("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
        wait_until(lambda: all(info(server)["cluster_state"] == "ok" for server in self.servers))

    def on_both(self, *command):
        return [client.ask(*command) for client in self.clients]

    def random_commands(self, *parts, count=STEPS):
        """Yields commands of which some are malformed, first for RESP2 and then for RESP3."""
        for protocol in (2, 3):
            self.on_both("HELLO", protocol)
            for _ in range(count // 2):
                yield disturb(expand(parts, self.chance), self.chance)

    def expect_equal(self, command, ours, theirs):
        if ours != theirs:
            self.mismatches.append(f"{command!r:.300}\n  Skein: {ours!r:.700}\n  {self.release}: {theirs!r:.700}")

    def compare(self, command, normalize=lambda reply: reply):
        """Errors must be equal byte for byte, and other replies after `normalize`."""
        replies = [parse_reply(client.request(*command)) for client in self.clients]
        self.expect_equal(command, *(reply if reply[0] == "-" else normalize(reply) for reply in replies))

    def tearDown(self):
        shown = "\n".join(sorted(self.mismatches, key=len)[:5])
        self.assertEqual(len(self.mismatches), 0, f"seed {SEED}, the shortest differences:\n{shown}")


def without_log_times(reply):
    """Keeps the size, the arguments and the client name of each entry of a command log."""
    kind, entries = reply
    return (kind, [(each[0], each[1][2:4], each[1][5:]) for each in entries]) if isinstance(entries, list) else reply


@for_each(["valkey-9.1"])
class CommandLog(Pair):
    def test_large_requests_and_replies(self):
        self.start(commandlog_request_larger_than=100, commandlog_reply_larger_than=60, commandlog_large_request_max_len=5,
                   commandlog_large_reply_max_len=7, commandlog_execution_slower_than=-1)
        self.on_both("CLIENT", "SETNAME", "tester")
        log = one("large-request", "large-reply", "large-request", "large-reply", "slow", b"other")
        traffic = one(words("SET", key, value), words("GET", key), words("MGET", many(1, 40, key)), words("ECHO", value))
        for command in self.random_commands("COMMANDLOG", one(words("GET", one(b"1", b"3", b"-1", b"0", b"-2", b"x"), log),
                                                              words("GET", b"-1", log), words("LEN", log), words("RESET", log))):
            self.on_both("CONFIG", "SET", "commandlog-reply-larger-than", 60)
            self.compare(traffic(self.chance))
            # The size of a reply to COMMANDLOG GET depends on the IDs and addresses in it.
            self.on_both("CONFIG", "SET", "commandlog-reply-larger-than", -1)
            self.compare(command, without_log_times)


# By client name: the commands that put the client into its state.
CLIENT_STATES = {
    b"plain": [],
    b"other-db": [["SELECT", 3], ["CLIENT", "SETINFO", "LIB-NAME", "one"], ["CLIENT", "SETINFO", "LIB-VER", "1"]],
    b"subscriber": [["CLIENT", "SETINFO", "LIB-NAME", "one"], ["SUBSCRIBE", "channel"]],
    b"transaction": [["CLIENT", "NO-EVICT", "ON"], ["MULTI"]],
    b"alice": [["AUTH", "alice", "any"], ["CLIENT", "CAPA", "redirect"], ["CLIENT", "SETINFO", "LIB-VER", "2"]],
    b"tracking": [["CLIENT", "TRACKING", "ON", "BCAST"], ["CLIENT", "NO-TOUCH", "ON"]],
}


def client_filter(name, *values):
    return words(one(name, "NOT-" + name), *values)


CLIENT_NAME = one(*CLIENT_STATES, b"admin")
FILTER_NAMES = b"ID ADDR LADDR TYPE USER NAME LIB-NAME LIB-VER DB FLAGS CAPA IP MAXAGE IDLE SKIPME".split()
CLIENT_FILTERS = [
    client_filter("ID", many(1, 3, lambda chance: [b"id:" + CLIENT_NAME(chance)[0]])),
    client_filter("ADDR", one(b"127.0.0.1:1", lambda chance: [b"addr:" + CLIENT_NAME(chance)[0]])),
    client_filter("LADDR", one(b"127.0.0.1:1", b"laddr:admin")),
    client_filter("TYPE", one("normal", "pubsub", "replica", "primary", "master", b"other")),
    client_filter("USER", one(b"default", b"alice", b"nobody")),
    client_filter("NAME", one(CLIENT_NAME, b"")),
    client_filter("LIB-NAME", one(b"one", b"two", b"")),
    client_filter("LIB-VER", one(b"1", b"2", b"")),
    client_filter("DB", one(b"0", b"3", b"16", b"-1", b"x")),
    client_filter("FLAGS", one(b"N", b"P", b"x", b"e", b"xe", b"tB", b"T", b"Px", b"S", b"z", b"")),
    client_filter("CAPA", one(b"r", b"z", b"")),
    client_filter("IP", one(b"127.0.0.1", b"127.0.0", b"::1")),
    words(one("MAXAGE", "IDLE"), one(b"100000", b"0", b"-1", b"x")),
]


def follows_redis(command):
    """Returns whether Redis 7.0 and Valkey read the ID filter of a command differently. Skein then follows Redis."""
    upper = [word.upper() for word in command]
    first_values = [after for word, after in zip(upper, upper[1:]) if word == b"ID"]
    # In Redis the last ID filter wins, and a value that is not a number has another error text.
    if upper.count(b"ID") > 1 or not all(word.startswith(b"ID:") for word in first_values):
        return True
    # CLIENT LIST ID without other filters lists a client as often as it is named.
    ids = upper[3:]
    has_other_filter = any(word.removeprefix(b"NOT-") in FILTER_NAMES for word in ids)
    is_plain = len(set(ids)) == len(ids) and all(word.startswith(b"ID:") for word in ids)
    return upper[1:3] == [b"LIST", b"ID"] and not has_other_filter and not is_plain


@for_each(["valkey-9.1"])
class ClientFilters(Pair):
    def setUp(self):
        self.start()
        self.on_both("ACL", "SETUSER", "alice", "on", "nopass", "+@all")
        self.on_both("CLIENT", "SETNAME", "admin")
        wait_until(lambda: all(len(self.list_clients(client)) == 1 for client in self.clients))

    @staticmethod
    def list_clients(client):
        lines = client.ask("CLIENT", "LIST").removeprefix(b"txt:").splitlines()
        return {fields[b"name"]: fields for fields in (dict(each.split(b"=", 1) for each in line.split()) for line in lines)}

    def run_filter(self, server, client, command):
        """Returns the reply, with names in place of client lines, and the names of the remaining clients."""
        for name in CLIENT_STATES.keys() - self.list_clients(client).keys():
            replies_to(self.enterContext(server.connect()), [["CLIENT", "SETNAME", name], *CLIENT_STATES[name]])
        # A word such as id:alice stands for that field of that client.
        actual = {field + b":" + name: fields[field] for name, fields in self.list_clients(client).items()
                  for field in (b"id", b"addr", b"laddr")}
        kind, payload = parse_reply(client.request(*(actual.get(word, word) for word in command)))
        if kind in "$=":
            payload = sorted(re.findall(rb" name=(\S*)", payload))
        return kind, payload, sorted(self.list_clients(client))

    def compare_filters(self, *parts):
        for command in filter(lambda command: not follows_redis(command), self.random_commands(*parts)):
            self.expect_equal(command, *(self.run_filter(*each, command) for each in zip(self.servers, self.clients)))

    def test_list(self):
        self.compare_filters("CLIENT", "LIST", many(1, 3, one(*CLIENT_FILTERS, words("SKIPME", one("yes", "no", b"x")))))

    def test_kill(self):
        self.compare_filters("CLIENT", "KILL", many(2, 3, one(*CLIENT_FILTERS)))


@for_each(["valkey-9.1"])
class ClusterScan(Pair):
    def setUp(self):
        self.start_cluster_nodes()
        writes = [*(["SET", f"{tag}key:{number}", 1] for tag in ("", "{a}", "{b}") for number in range(100)),
                  *(["RPUSH", f"{tag}list", 1] for tag in ("", "{a}", "{}")), ["SET", "", 1]]
        for client in self.clients:
            replies_to(client, writes)

    @staticmethod
    def scan_all(client, command):
        """Returns the keys of a whole iteration, or its error."""
        keys, command = set(), list(command)
        while True:
            reply = parse_reply(client.request(*command))
            if reply[0] == "-":
                return reply
            command[1], found = bare(reply)
            keys.update(found)
            if command[1] == b"0":
                return sorted(keys)

    def test_whole_iterations(self):
        options = some(words("MATCH", one(b"*", b"{a}*", b"{b}key:1?", b"key:[12]*", b"*{a}*", b"{[ab]}*", b"{}*", b"", b"key:7")),
                       words("TYPE", one("string", "list", "hash", b"other")), words("SLOT", SLOT),
                       words("COUNT", one(b"50", b"100000", b"0", b"x")))
        for command in self.random_commands("CLUSTERSCAN", b"0", "COUNT", b"1000", options, count=STEPS // 10):
            self.expect_equal(command, *(self.scan_all(client, command) for client in self.clients))

    def test_foreign_and_malformed_cursors(self):
        for cursor in ("0-{a}-0", "other-{b}-77", "1", "", "0-{b}-x", "0-{b}-", "-{b}-0", "0-{b}--1", "0-{b"):
            for options in ([], ["SLOT", 3300], ["MATCH", "{b}*"]):
                command = ["CLUSTERSCAN", cursor, "COUNT", 1000, *options]
                self.expect_equal(command, *(self.scan_all(client, command) for client in self.clients))


def without_measurements(reply):
    """Removes the memory figure of a slot, which Skein lacks, and blanks its CPU time."""
    return reply[0], [(slot, kind, [(name, name[1] == b"cpu-usec" or figure) for name, figure in zip(items[::2], items[1::2])
                                    if name[1] != b"memory-bytes"]) for _, (slot, (kind, items)) in reply[1]]


@for_each(["redis-8.8", "valkey-9.1"])
class SlotStats(Pair):
    def compare_random_calls(self, enabled):
        self.start_cluster_nodes(cluster_slot_stats_enabled=enabled)
        name = one(b"{a}1", b"{a}2", b"{a}3", b"{b}1", b"{b}2", b"c", b"d")
        traffic = one(words("SET", name, value), words("GET", name), words("DEL", name), words("LPOP", name), "PING")
        metric = one("key-count", "key-count", "network-bytes-in", "network-bytes-out", b"other")
        # Without LIMIT the reply has all 16,384 slots, which takes too long to parse in every call.
        limit = words("LIMIT", one(b"1", b"3", b"3", b"20", b"0", b"16385", b"x"))
        ordered = words("ORDERBY", metric, maybe(0.3, one("ASC", "DESC")), limit, maybe(0.4, some("ASC", "DESC", limit)))
        ranges = one(words(b"3299", b"3301"), words(b"15495", b"15495"), words(b"16380", SLOT), words(SLOT, b"2"))
        for command in self.random_commands("CLUSTER", "SLOT-STATS", one(ordered, words("SLOTSRANGE", ranges))):
            self.compare(traffic(self.chance))
            self.compare(command, without_measurements)
        self.compare(["CLUSTER", "SLOT-STATS", "ORDERBY", "key-count"], without_measurements)

    def test_key_counts(self):
        self.compare_random_calls("no")

    def test_traffic(self):
        self.compare_random_calls("yes")


def without_hot_key_measurements(reply):
    """Keeps the names of all fields of HOTKEYS GET, and the values of those that describe the settings."""
    if not isinstance(reply[1], list):
        return reply
    settings = (b"tracking-active", b"sample-ratio", b"selected-slots")
    return reply[0], [(kind, [(name, each if name[1] in settings else each[0]) for name, each in zip(items[::2], items[1::2])])
                      for kind, items in reply[1]]


@for_each(["redis-8.8"])
class HotKeys(Pair):
    def compare_random_calls(self):
        metrics = one(words(b"1", one("CPU", "NET")), words(b"2", "CPU", "NET"), words(b"2", "NET", "CPU"),
                      words(one(b"0", b"1", b"2", b"3"), many(1, 2, one("CPU", "NET", b"other"))))
        options = some(words("COUNT", one(b"1", b"10", b"64", b"65", b"0")), words("SAMPLE", one(b"1", b"3", b"0", b"-1")),
                       words("DURATION", one(b"10000", b"1000000", b"1000001", b"0")),
                       words("SLOTS", one(words(b"1", SLOT), words(b"3", b"1", SLOT, b"2"), words(b"0"))))
        start = words("START", "METRICS", metrics, options)
        for command in self.random_commands("HOTKEYS", one(start, start, "GET", "STOP", "RESET")):
            self.compare(command, without_hot_key_measurements)

    def test_options_without_a_cluster(self):
        self.start()
        self.compare_random_calls()

    def test_options_in_a_cluster(self):
        self.start_cluster_nodes()
        self.compare_random_calls()

    def test_the_keys_with_the_most_traffic(self):
        self.start()
        commands = [["HOTKEYS", "START", "METRICS", 1, "NET", "COUNT", 3],
                    *([name, f"key:{size}", *["x" * 100 * size][:name == "SET"]] for size in range(1, 7) for name in ("SET", "GET")),
                    ["MGET", "key:6", "key:5"], ["HOTKEYS", "STOP"], ["HOTKEYS", "GET"]]
        ours, theirs = (pairs(ask_all(client, commands)[-1][0])[b"by-net-bytes"] for client in self.clients)
        self.assertEqual(ours, theirs)
        self.assertEqual(ours[::2], [b"key:6", b"key:5", b"key:4"])


if __name__ == "__main__":
    unittest.main()
