#!/usr/bin/python3
"""Compares Skein with redis-server on random ACL rules and commands. Replies must match, and each must load the other's ACL file.

SKEIN_USERS sets the number of users (default 300), and SKEIN_SEED sets the random seed (default 1).
"""

import os
import pathlib
import random
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from diffing import commands  # noqa: E402
from diffing.grammar import expand  # noqa: E402
from diffing.may_differ import OWN_ADMIN_COMMANDS, OWN_COMMANDS, OWN_CONTAINERS  # noqa: E402
from testbed import Server, parse_reply, reference_binary, request_bytes  # noqa: E402

USERS = int(os.environ.get("SKEIN_USERS", "300"))
SEED = int(os.environ.get("SKEIN_SEED", "1"))
PATTERNS = [b"*", b"a", b"b", b"[ab]", b"?", b"{t}*", b"{t}1", b"{?}*", b"key:*", b"*1", b"x*x", b"", b"\\*star*", b"[^a]*"]
CHANNELS = [b"a", b"b", b"a*", b"ab", b"*", b"?"]
OTHER_RULES = [b"on", b"off", b"nopass", b"resetpass", b">one", b">two", b"<one", b"#" + b"0" * 64, b"!" + b"0" * 64, b"#0",
               b"sanitize-payload", b"skip-sanitize-payload", b"clearselectors", b"reset", b"", b"nosuch", b")", b"%", b"%~",
               b"%RR~a", b"+nosuch", b"+@nosuch", b"+get|", b"-get|a", b"+config|nosuch", b"+config|get|x", b"~a b"]
DATA_GROUPS = ["strings", "hashes", "sets", "lists", "zsets", "streams", "bitmaps", "hyperloglogs", "geo", "sort", "keys"]
ROWS = [row for group in DATA_GROUPS for row in commands.GROUPS[group]] + [row for row in commands.FOREIGN if row[1] != "nosuch"]


def plain(reply):
    kind, payload = reply
    return [plain(each) for each in payload] if isinstance(payload, list) else payload


def ask_all(connection, calls):
    connection.send(b"".join(request_bytes(*call) for call in calls))
    return [connection.read_reply() for _ in calls]


def redis_checks_wrong_keys(call):
    """Returns whether redis-server checks permissions on different keys than the command uses.

    It checks the first STORE and the first STOREDIST key but writes to the last one. It checks no key for a PFMERGE or ZUNIONSTORE
    without source keys.
    """
    if call[0].upper() in (b"ZUNIONSTORE", b"ZINTERSTORE", b"ZDIFFSTORE"):
        return call[2:3] == [b"0"]
    if call[0].upper() == b"PFMERGE":
        return len(call) == 2
    if call[0].upper() == b"SORT":
        # redis-server also parses the key after STORE as an option if the key has an option's name.
        words = [word.upper() for word in call]
        return any(one == b"STORE" and other in (b"STORE", b"GET", b"BY", b"LIMIT") for one, other in zip(words, words[1:]))
    return call[0].upper().startswith(b"GEORADIUS") and sum(word.upper().startswith(b"STORE") for word in call) > 1


class Compared(unittest.TestCase):
    def setUp(self):
        self.random = random.Random(SEED)
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.files = [pathlib.Path(folder.name, name) for name in ("skein.acl", "redis.acl")]
        self.servers = []
        for binary, path in zip((None, reference_binary()), self.files):
            path.touch()
            self.servers.append(self.enterContext(Server(binary, aclfile=path, enable_debug_command="yes")))
        self.admins = [self.enterContext(server.connect()) for server in self.servers]
        rows = plain(parse_reply(self.admins[1].request("COMMAND")))
        rows = sorted(rows + [sub for row in rows for sub in row[9]])
        self.names = [row[0] for row in rows]
        # Build one call with enough arguments for each command.
        self.samples = [(row[0].split(b"|") + [b"a"] * 9)[:abs(row[1])] for row in rows]
        self.samples = [call for call in self.samples if not redis_checks_wrong_keys(call)]
        self.categories = plain(parse_reply(self.admins[1].request("ACL", "CAT")))

    def selector_rule(self):
        choose = self.random.choice
        sign = choose([b"+", b"+", b"-"])
        return choose([sign + b"@" + choose(self.categories), sign + b"@" + choose(self.categories), sign + choose(self.names),
                       sign + choose(self.names).split(b"|")[0].upper(), b"+" + choose([b"select", b"get", b"debug"]) + b"|a",
                       choose([b"~", b"~", b"%R~", b"%W~", b"%rw~"]) + choose(PATTERNS[1:]), b"%R~*", b"~" + choose(PATTERNS),
                       b"&" + choose(CHANNELS), choose([b"+@all", b"+@all", b"-@all", b"allcommands", b"resetkeys", b"resetchannels"])])

    def rules(self):
        words = []
        for _ in range(self.random.randint(1, 4)):
            chance = self.random.random()
            if chance < 0.15:
                words.append(self.random.choice(OTHER_RULES))
            elif chance < 0.3:
                inside = b"(" + b" ".join(self.selector_rule() for _ in range(self.random.randint(0, 4))) + b")"
                words += self.random.choice([[inside], inside.split(b" ")])
            else:
                words.append(self.selector_rule())
        return words + [b"(+get"] * (self.random.random() < 0.02)

    def call(self):
        if self.random.random() < 0.1:
            name = self.random.choice([b"PUBLISH", b"SPUBLISH", b"SUBSCRIBE", b"PSUBSCRIBE", b"SSUBSCRIBE", b"UNSUBSCRIBE"])
            return [name, self.random.choice(CHANNELS), self.random.choice(CHANNELS)]
        call = expand(self.random.choice(ROWS)[1:], self.random)
        return self.call() if redis_checks_wrong_keys(call) else call

    def expect_the_same(self, connections, calls, user, normalize=lambda reply: reply):
        ours, theirs = (ask_all(connection, calls) for connection in connections)
        for call, one, other in zip(calls, ours, theirs):
            if normalize(one) != normalize(other):
                described = [admin.request("ACL", "GETUSER", user) for admin in self.admins]
                self.fail(f"seed {SEED}: {call}\nskein: {normalize(one) or one}\nredis: {normalize(other) or other}\n{described[0]}\n{described[1]}")
        return ours

    def make_user(self, name):
        calls = [[b"ACL", b"SETUSER", name, self.random.choice([b"+@all", b"-@all"])]]
        calls += [[b"ACL", b"SETUSER", name, *self.rules()] for _ in range(self.random.randint(1, 6))]
        self.expect_the_same(self.admins, calls, name)

    def dry_runs(self, name):
        return [[b"ACL", b"DRYRUN", name, *call] for call in self.samples + [self.call() for _ in range(150)]]

    def test_rules_mean_the_same(self):
        def without_command_rules(reply):
            """Drops the command rules, because redis-server regenerates their text. ACL DRYRUN compares their meaning instead."""
            user = plain(parse_reply(reply))
            return user[:4], user[6:10], [selector[2:] for selector in user[11]]

        for number in range(USERS):
            name = b"u%d" % number
            self.make_user(name)
            self.expect_the_same(self.admins, [[b"ACL", b"GETUSER", name]], name, without_command_rules)
            self.expect_the_same(self.admins, self.dry_runs(name), name)

    def test_each_server_loads_the_file_of_the_other(self):
        names = [b"u%d" % number for number in range(USERS // 5)]
        for name in names:
            self.make_user(name)
        calls = {name: self.dry_runs(name) for name in names}
        before = {name: ask_all(self.admins[0], calls[name]) for name in names}
        for admin in self.admins:
            admin.ask("ACL", "SAVE")
        texts = [path.read_bytes() for path in self.files]
        for path, text, admin in zip(self.files, reversed(texts), self.admins):
            path.write_bytes(text)
            admin.ask("ACL", "LOAD")
        for name in names:
            self.assertEqual(before[name], self.expect_the_same(self.admins, calls[name], name))

    def test_executed_commands_get_the_same_acl_errors(self):
        def refusal(reply):
            return reply if any(word in reply for word in (b"NOPERM", b"ACL permissions", b"The user executing")) else None

        def may_block(call):
            return call[0].upper() in (b"MIGRATE", b"BLPOP", b"BRPOP", b"BRPOPLPUSH", b"BLMOVE", b"BLMPOP", b"BZPOPMIN", b"BZPOPMAX",
                                       b"BZMPOP", b"XREAD", b"XREADGROUP") or call[0].upper().endswith(b"SUBSCRIBE")

        refused = 0
        for _ in range(USERS // 3):
            for admin in self.admins:
                ask_all(admin, [["ACL", "DELUSER", "u"], ["FLUSHALL"], ["ACL", "LOG", "RESET"]])
            self.make_user(b"u")
            self.expect_the_same(self.admins, [[b"ACL", b"SETUSER", b"u", b"on", b"nopass", b"+eval", b"+multi", b"+exec", b"+discard"]], b"u")
            calls = [[b"AUTH", b"u", b"x"]]
            for call in (self.call() for _ in range(100)):
                ways = [[[b"MULTI"], call, [b"DISCARD"]]]
                if not may_block(call):
                    ways += [[call], [[b"MULTI"], call, [b"EXEC"]], [[b"EVAL", b"return redis.pcall(unpack(ARGV))", b"0", *call]]]
                calls += self.random.choice(ways)
            with self.servers[0].connect() as ours, self.servers[1].connect() as theirs:
                refused += sum(map(bool, map(refusal, self.expect_the_same([ours, theirs], calls, b"u", refusal))))
            self.expect_the_same(self.admins, [[b"ACL", b"LOG", b"200"]], b"u", lambda reply: [entry[:10] for entry in plain(parse_reply(reply))])
        self.assertGreater(refused, USERS)

    def test_invalid_acl_files_get_the_same_errors(self):
        for text in ["; comment\n", "user\n", "USER a\n", "user a +x\nuser b ~* ~a\n\nuser c (+get\nuser a\nuser d (+x)\n", "user a\ton\n",
                     " user a  on \r\n", 'user a ">b c"\n', "user a +x +y foo\n", "user a foo bar\nuser a\n", "user a <secret\n",
                     "user a >a #b\n", "user a (+get\nfoo\n", "user a +@x", "user a on\t>b\n"]:
            replies = []
            for path, admin in zip(self.files, self.admins):
                path.write_text(text)
                replies.append(admin.request("ACL", "LOAD").replace(bytes(path), b"file"))
            self.assertEqual(replies[1], replies[0], text)

    def test_skein_specific_admin_commands_are_in_the_dangerous_category(self):
        ours, theirs = ({name for category in self.categories for name in plain(parse_reply(admin.request("ACL", "CAT", category)))}
                        for admin in self.admins)
        dangerous = set(plain(parse_reply(self.admins[0].request("ACL", "CAT", "dangerous"))))
        self.assertEqual(OWN_COMMANDS - OWN_ADMIN_COMMANDS - OWN_CONTAINERS, ours - theirs - dangerous)


if __name__ == "__main__":
    unittest.main()
