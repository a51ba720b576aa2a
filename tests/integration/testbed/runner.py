"""Configures unittest for every test that imports the testbed: skips are printed, and a file can be run in shards or in a short form."""

import itertools
import os
import sys
import unittest

# scripts/test.sh sets this for the quick level and for CI. `scripts/test-deep.sh long` runs everything without it.
IS_SHORT = bool(os.environ.get("SKEIN_SHORT"))


def deep(test):
    """Leaves a test method or class out of short runs. The subclasses of a class are not affected."""
    test.is_deep = True
    return test


def sized(short, full):
    """Returns the size or number of repetitions for this run."""
    return short if IS_SHORT else full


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


def omit_deep_tests(loader):
    find = loader.getTestCaseNames

    def find_short(test_class):
        return [] if "is_deep" in vars(test_class) else [name for name in find(test_class) if not hasattr(getattr(test_class, name), "is_deep")]

    loader.getTestCaseNames = find_short


if IS_SHORT:
    omit_deep_tests(unittest.defaultTestLoader)
unittest.TextTestRunner.resultclass = SkipReportingResult
select_shard(unittest.defaultTestLoader, *map(int, os.environ.get("SKEIN_SHARD", "1/1").split("/")))
