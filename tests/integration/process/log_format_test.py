#!/usr/bin/python3
"""log-format, log-timestamp-format, `loglevel nothing` and hide-user-data-from-log."""

import datetime
import json
import os
import shlex
import sys
import time
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server  # noqa: E402
from testbed.replication import follow, wait_caught_up  # noqa: E402
from testbed.sync import request, wait_log  # noqa: E402

FIELDS = ["pid", "role", "timestamp", "level", "message"]
AWKWARD_TEXTS = (b'","level":"forged', b"two\nlines\r", b"backslash\\", b"\0\x1b\x7f\xff\xc3", b'"' * 5000, "é".encode() * 5000)


def parse_logfmt(line):
    return dict(word.split("=", 1) for word in shlex.split(line))


def log_from_script(server, text):
    server.ask("EVAL", "redis.log(redis.LOG_WARNING, ARGV[1])", 0, text)


class Formats(unittest.TestCase):
    def test_every_line_parses(self):
        for name, parse in (("json", json.loads), ("logfmt", parse_logfmt)):
            with self.subTest(name), Server(log_format=name, loglevel="verbose") as server:
                for text in AWKWARD_TEXTS:
                    log_from_script(server, b"script: " + text)
                server.ask("BGSAVE")
                wait_log(server, "Background saving terminated with success")
                server.terminate()
                entries = [parse(line) for line in server.log_path.read_bytes().decode().removesuffix("\n").split("\n")]
                self.assertEqual([], [entry for entry in entries if list(entry) != FIELDS])
                logged = [entry for entry in entries if entry["message"].startswith("script: ")]
                self.assertEqual([(str(server.pid), "primary", "warning")] * len(AWKWARD_TEXTS),
                                 [(str(entry["pid"]), entry["role"], entry["level"]) for entry in logged])
                self.assertEqual('script: ","level":"forged', logged[0]["message"])

    def test_timestamps_and_changes_at_run_time(self):
        with Server(prefix=["env", "TZ=NST3:30"]) as server:
            def last_line(log_format, timestamps):
                server.ask("CONFIG", "SET", "log-format", log_format, "log-timestamp-format", timestamps)
                log_from_script(server, "probe")
                return [line for line in server.log().splitlines() if "probe" in line][-1]

            before = time.time()
            iso = datetime.datetime.fromisoformat(json.loads(last_line("json", "iso8601"))["timestamp"])
            millis = int(parse_logfmt(last_line("logfmt", "milliseconds"))["timestamp"])
            self.assertEqual(-datetime.timedelta(hours=3, minutes=30), iso.utcoffset())
            for seconds in (iso.timestamp(), millis / 1000):
                self.assertTrue(before - 1 <= seconds <= time.time() + 1, seconds)
            self.assertRegex(last_line("legacy", "milliseconds"), r"^\d+:M \d{13} # probe$")
            self.assertRegex(last_line("legacy", "legacy"), r"^\d+:M \d\d \w{3} \d{4} [\d:.]{12} # probe$")
            self.assertRegex(request(server, "CONFIG", "SET", "log-format", "xml"), b"^-ERR .*legacy, logfmt, json")

    def test_loglevel_nothing(self):
        with Server(loglevel="nothing") as server:
            log_from_script(server, "hidden")
            server.ask("SAVE")
            self.assertEqual("", server.log())
            server.ask("CONFIG", "SET", "loglevel", "warning")
            log_from_script(server, "shown")
            self.assertIn("shown", server.log())


class UserData(unittest.TestCase):
    def log_of_failures(self, hide):
        """Causes log lines about a user, a key, a client and a replicated command."""
        options = {"hide_user_data_from_log": hide, "repl_diskless_sync_delay": 0, "loglevel": "verbose"}
        with Server(**options) as primary, Server(replica_read_only="no", **options) as replica, primary.connect() as client:
            primary.ask("XGROUP", "CREATE", "private-stream", "private-group", 0, "MKSTREAM")
            follow(replica, primary)
            wait_caught_up(primary, replica)
            replica.ask("XGROUP", "DESTROY", "private-stream", "private-group")
            primary.ask("XGROUP", "CREATECONSUMER", "private-stream", "private-group", "consumer")
            wait_log(replica, "xgroup|createconsumer")

            client.ask("CLIENT", "SETNAME", "private-client")
            client.ask("ACL", "SETUSER", "private-user", "on", "nopass", "+get")
            client.ask("AUTH", "private-user", "any")
            client.request("GET", 'a"private-key')
            client.send(b"*1\r\nnot a bulk string\r\n")
            wait_log(primary, "Protocol error")
            return primary.log() + replica.log()

    def test_names_are_hidden_on_request(self):
        shown = self.log_of_failures("no")
        for name in ("stream", "group", "client", "user", "key"):
            self.assertIn(f"private-{name}", shown)
        self.assertEqual([], [line for line in self.log_of_failures("yes").splitlines() if "private-" in line])


if __name__ == "__main__":
    unittest.main()
