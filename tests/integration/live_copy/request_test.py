#!/usr/bin/python3
"""Tests what holds up the cutover of --copy, and its terminal. The class Lapse takes minutes, and belongs to the deep suite."""

import os
import re
import sys
import time
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from live_copy.copy_test import Pair, fill, is_fenced  # noqa: E402
from testbed import Server, reference_binary, wait_until  # noqa: E402
from testbed.live_copy import Copy, TerminalCopy, assert_equal_data, pipeline, run_copy  # noqa: E402


class Waits(Pair):
    def assert_held(self, sign):
        """A sign that has ended holds up the cutover for only 5 s."""
        output = run_copy(self.source, self.target, "--fence", "--stall-timeout", 7, status=1)
        self.assertRegex(output, f"(?s){sign}.*waited for 7 s, because the workers have not stopped")
        self.assertFalse(is_fenced(self.source))

    def test_rule_7_pops_in_a_script(self):
        self.keep_running(("EVAL", "redis.call('RPOPLPUSH', KEYS[1], KEYS[1])", 1, "jobs"))
        self.assert_held("may have taken jobs: RPOPLPUSH")

    def test_rule_7_workers_in_long_jobs(self):
        self.source.ask("RPUSH", "jobs", 1)
        self.enterContext(self.source.connect()).ask("BRPOP", "jobs", 1)
        self.enterContext(self.source.connect()).ask("CLIENT", "SETNAME", "bull:am9icw==")
        self.assert_held(r'127.0.0.1:\d+ \(last command BRPOP\), 127.0.0.1:\d+ \(name "bull:am9icw=="')

    def test_the_remaining_writer_is_named(self):
        self.keep_running(("INCR", "provider:time"))
        self.assertRegex(run_copy(self.source, self.target, "--stall-timeout", 3, status=1),
                         '(?s)keep changing: "provider:time".*keep running: .*INCR.*waited for 3 s, because the writers')


class Terminal(Pair):
    def test_the_operator_types_cutover(self):
        copy = self.enterContext(TerminalCopy(self.source, self.target, "--fence"))
        copy.wait_for("type cutover.*state=following[^\n]*\n")
        copy.type("cut").wait_for(r"\ncut.*\x1b\[A.*\x1b\[A")
        self.assertEqual(copy.lines[-1], "cut")
        copy.type("over\n").finish()
        self.assertIn("cutover", copy.lines)
        self.assertNotIn("workers", copy.output)
        assert_equal_data([self.source], [self.target])

    def test_the_question_about_workers_and_force(self):
        self.enterContext(self.source.connect()).ask("LPOP", "jobs")
        copy = self.enterContext(TerminalCopy(self.source, self.target, "--fence")).following()
        for line, answer in (("stop", "Ctrl-C"), ("cutover", r"workers stopped\?"), ("no", "not requested"),
                             ("cutover", r"not requested.*workers stopped\?"), ("yes", "Type force.*last command LPOP")):
            copy.type(line + "\n").wait_for(answer)
            self.assertFalse(is_fenced(self.source))
        copy.type("force\n").finish()
        self.assertEqual([line for line in copy.lines if re.fullmatch(r"\w+", line)], ["Plan", "stop", "cutover", "no", "cutover", "yes", "force"])

    def test_a_background_job_leaves_the_terminal_alone(self):
        for redirection in ("", ">/dev/null"):
            self.target.ask("FLUSHALL")
            shell = f'set -m; "$@" {redirection} & read line; kill -USR1 $!; wait $!'
            with TerminalCopy(self.source, self.target, "--max-keys-per-second", 200, shell=shell) as copy:
                wait_until(lambda: self.target.ask("DBSIZE") == 301)
                self.assertEqual(copy.type("for the shell\n").wait(), 0)
                self.assertNotIn("\x1b", copy.output)


class Lapse(Pair):
    def test_a_slow_preparation_does_not_end_in_the_fence(self):
        # Each of these requests takes 8 s, which is less than the tool's timeout.
        steps = [(b"WITHCODE", lambda: None)] * 2 + [(text, lambda: time.sleep(8)) for text in [b"WITHCODE"] + [b"$4\r\nINFO", b"CLIENT"] + [b"CONFIG"] * 4 + [b"$4\r\nINFO"]]
        copy = self.start("--fence", source=self.intercept(self.source, *steps)).following().cut_over()
        copy.wait_for("lapsed after 60 s, because the copy has needed", 90)
        self.assertFalse(is_fenced(self.source))
        self.finish(copy)

    def test_a_request_lapses_whatever_delays_it(self):
        causes = {"the workers have not stopped": ["--fence"], "the writers have not stopped": [],
                  "the scan has not ended": ["--fence", "--max-keys-per-second", 4]}
        sources, targets = ([self.enterContext(Server(binary)) for _ in causes] for binary in (reference_binary(), None))
        worker = self.enterContext(sources[0].connect())
        worker.send(b"BRPOP jobs 0\r\n")
        fill(sources[2], 280)
        copies = [self.enterContext(Copy(*ends, *options)) for *ends, options in zip(sources, targets, causes.values())]
        for copy in copies:
            copy.wait_for("state=")
        sources[1].ask("INCR", "counter")
        wait_until(lambda: targets[1].ask("EXISTS", "counter") and sources[1].ask("INCR", "counter") > 20)
        for copy in copies:
            copy.cut_over()
        wait_until(lambda: sources[1].ask("INCR", "counter") and "lapsed" in copies[1].output, 70)
        worker.close()
        for source, target, copy, cause in zip(sources, targets, copies, causes):
            copy.wait_for(f"lapsed after 60 s, because {cause}" + "(?:.*?state=following){8}")
            pipeline(source, [("SET", "order", 1)])
            copy.cut_over().finish()
            assert_equal_data([source], [target])


if __name__ == "__main__":
    unittest.main()
