#!/usr/bin/python3
"""Random data and writes must give the same values, TTLs, consumer groups and functions at the end of every path.

SKEIN_SEED sets the seed (1), and SKEIN_CHAINS the number of random chains (4). SKEIN_EPISODES multiplies the writes (1).
SKEIN_FEATURE_PAIRS=1 adds the deep tests, which run every path with each pair of optional features.
To repeat one test, pass its name with -k and the same variables.
"""

import itertools
import os
import sys
import unittest
from random import Random

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from data_paths.dataset import read_encodings  # noqa: E402
from data_paths.paths import CLUSTER_PATHS, PATHS, aof_replay, atomic_migration, backup_and_restore, full_sync, restart  # noqa: E402
from data_paths.trial import FEATURES, Trial  # noqa: E402
from data_paths.values import declared_encodings  # noqa: E402
from testbed import deep, sized  # noqa: E402

SEED = int(os.environ.get("SKEIN_SEED", 1))


class Case(unittest.TestCase):
    @classmethod
    def add(cls, label, paths, **options):
        name = "_".join(["test", *label, "_then_".join(path.__name__ for path in paths)])
        setattr(cls, name, lambda self: self.follow(paths, **options))

    def shortDescription(self):
        return f"SKEIN_SEED={SEED}"

    def begin(self, trial):
        trial.begin()

    def follow(self, paths, expires, in_cluster=False, features=()):
        in_cluster = in_cluster or "sync" in features or any(path in CLUSTER_PATHS for path in paths)
        with Trial(f"{SEED} {self.id()}", in_cluster, expires, features) as trial:
            self.begin(trial)
            for number, path in enumerate(paths):
                if number > 0:
                    restart(trial)
                path(trial)


@deep
class EachPath(Case):
    def begin(self, trial):
        trial.begin(**{"redis-compat-version": "7.4"})
        for _ in range(5):
            found = read_encodings(trial.primary, trial.expected)
            if found == declared_encodings():
                return
            trial.write()
        self.assertEqual(found, declared_encodings(), "values.py must create every encoding")


class EachPathWithExpiry(Case):
    pass


class Chains(Case):
    pass


def add_tests():
    random = Random(SEED)
    for path in PATHS:
        EachPath.add([], [path], expires=False)
        EachPathWithExpiry.add([], [path], expires=True)
    Chains.add(["idle_timeout"], [atomic_migration], expires=True, features=["timeout"])
    Chains.add(["group"], [full_sync, aof_replay, backup_and_restore], expires=True, features=["group"])
    for number in range(int(os.environ.get("SKEIN_CHAINS", sized(1, 4)))):
        Chains.add([str(number)], random.choices(PATHS, k=random.randint(2, 3)), expires=random.random() < 0.7,
                   in_cluster=random.random() < 0.3)
    if os.environ.get("SKEIN_FEATURE_PAIRS"):
        for features in itertools.combinations(FEATURES, 2):
            if features == ("sync", "group"):  # A group is always synchronous.
                continue
            # Each pair has its own class, because SKEIN_SHARD divides classes among processes.
            name = "With" + "And".join(map(str.title, features))
            case = globals()[name] = type(name, (Case,), {})
            paths = Random(f"{SEED} {name}").sample(PATHS, len(PATHS))
            paths = [path for path in paths if "group" not in features or path not in CLUSTER_PATHS]
            for start in range(0, len(paths), 3):
                case.add([], paths[start:start + 3], expires=True, features=features)


if __name__ == "__main__":
    add_tests()
    unittest.main()
