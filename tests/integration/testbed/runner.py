"""Configures unittest for every test that imports the testbed: skips are printed, and a file can be run in shards."""

import itertools
import os
import sys
import unittest


def report_skip(name, reason):
    """Prints the line that scripts/report-tests.py collects. Call it when a test leaves out checks without unittest."""
    print(f"\nSKIPPED {name}: {' '.join(str(reason).split())}", file=sys.stderr, flush=True)


class SkipReportingResult(unittest.TextTestResult):
    def addSkip(self, test, reason):
        super().addSkip(test, reason)
        report_skip(test.id().replace("__main__.", ""), reason)


def select_shard(loader, shard, shards):
    """Makes `loader` load every n-th test class. A class stays whole, because its tests may share servers."""
    load, turns = loader.loadTestsFromTestCase, itertools.cycle(range(1, shards + 1))

    def load_own(test_class):
        suite = load(test_class)
        return suite if suite.countTestCases() and next(turns) == shard else unittest.TestSuite()

    loader.loadTestsFromTestCase = load_own


unittest.TextTestRunner.resultclass = SkipReportingResult
select_shard(unittest.defaultTestLoader, *map(int, os.environ.get("SKEIN_SHARD", "1/1").split("/")))
