#!/usr/bin/python3
"""The strict serializability checker of the fault runner, on histories whose verdict is known."""

import collections
import itertools
import pathlib
import random
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "integration"))

from fault_runner.order import Append, KeyCount, Length, Status, Tail, Transaction, find_anomalies  # noqa: E402

X1, X2, X3, Y1 = Append("x", b"1"), Append("x", b"2"), Append("x", b"3"), Append("y", b"1")
NO_X, HAS_X, NO_Y, HAS_Y = Length("x", 0, 0), Length("x", 1, None), Length("y", 0, 0), Length("y", 1, None)


def ok(start, end, *steps, status=Status.OK):
    return Transaction(str(steps), start, end, steps, status)


def unknown(start, end, *steps):
    return ok(start, end, *steps, status=Status.UNKNOWN)


def lists_of(appends):
    lists = {}
    for key, token in appends:
        lists.setdefault(key, []).append(token)
    return lists


class Examples(unittest.TestCase):
    def expect(self, kind, surviving, *transactions):
        found = find_anomalies(transactions, lists_of(surviving), other_keys=10)
        self.assertEqual([kind] if kind else [], [each.kind for each in found], found)
        return found[0].explanation if found else None

    def test_a_concurrent_read_may_see_either_state(self):
        self.expect(None, [X1], ok(0, 5, X1), ok(1, 4, HAS_X), ok(2, 3, NO_X))

    def test_equal_times_count_as_concurrent(self):
        self.expect(None, [X1], ok(0, 1, X1), ok(1, 2, NO_X))

    def test_a_read_or_an_ineffective_write_that_misses_an_acknowledged_key(self):
        write, stale = ok(0, 1, X1), ok(2, 3, NO_X)
        explanation = self.expect("stale reply", [X1], write, stale)
        for part in (write, stale, "missed element 1 of x"):
            self.assertIn(str(part), explanation)

    def test_an_old_value(self):
        self.expect("stale reply", [X1, X2], ok(0, 1, X1), ok(2, 3, X2), ok(4, 5, Tail("x", [b"1"])))

    def test_writes_in_the_wrong_order(self):
        self.expect("effect before its request", [X2, X1], ok(0, 1, X1), ok(2, 3, X2))

    def test_an_unknown_write_may_happen_late_or_never(self):
        self.expect(None, [], unknown(0, 1, X1), ok(2, 3, NO_X))
        self.expect(None, [X1], unknown(0, 1, X1), ok(2, 3, NO_X), ok(4, 5, HAS_X))

    def test_an_unknown_write_must_stay_once_it_was_read(self):
        self.expect("real-time cycle", [X1], unknown(0, 1, X1), ok(2, 3, HAS_X), ok(4, 5, NO_X))
        self.expect("undone read", [X2], unknown(0, 1, X1), ok(2, 3, Tail("x", [b"1"])), ok(2, 5, X2))

    def test_wrong_final_data(self):
        self.expect("lost write", [], ok(0, 1, X1))
        self.expect("invented write", [X1])
        self.expect("repeated write", [X1, X1], ok(0, 1, X1))
        self.expect("refused write applied", [X1], ok(0, 1, X1, status=Status.REFUSED))
        self.expect("partial transaction", [X1], unknown(0, 1, X1, Y1))

    def test_a_read_of_half_a_transaction(self):
        self.expect("dependency cycle", [X1, Y1], ok(0, 9, X1, Y1), ok(0, 9, HAS_X, NO_Y))
        self.expect("dependency cycle", [X1, X2], ok(0, 9, X1, X2), ok(0, 9, Length("x", 1, 1)))

    def test_write_skew(self):
        self.expect("dependency cycle", [X1, Y1], ok(0, 9, NO_Y, X1), ok(0, 9, NO_X, Y1))

    def test_two_readers_that_disagree_on_the_order(self):
        self.expect("dependency cycle", [X1, Y1], ok(0, 9, X1), ok(0, 9, Y1), ok(0, 9, HAS_X, NO_Y), ok(0, 9, HAS_Y, NO_X))

    def test_each_key_is_linearizable_but_the_shard_is_not(self):
        self.expect("real-time cycle", [X1, Y1], ok(1, 2, X1), ok(3, 4, Y1), ok(0, 9, NO_X, HAS_Y))

    def test_a_write_inside_another_transaction(self):
        self.expect("not isolated", [X1, X2, X3], ok(0, 9, X1, X3), ok(0, 9, X2))

    def test_exec_runs_although_the_watched_key_has_changed(self):
        self.expect("not isolated", [X1, X2], ok(0, 9, NO_X, X1), ok(0, 9, NO_X, X2))

    def test_exec_aborts_for_a_write_that_is_undone(self):
        self.expect("undone read", [], unknown(0, 9, X1), ok(1, 2, HAS_X))

    def test_key_counts(self):
        for keys, kind in ((10, "wrong key count"), (11, None), (12, None), (13, "wrong key count")):
            self.expect(kind, [X1, Y1], ok(0, 1, X1), unknown(0, 1, Y1), ok(2, 3, KeyCount(keys)))

    def test_a_cycle_in_a_long_history_has_a_short_explanation(self):
        appends = [Append("y", b"%d" % number) for number in range(10_000)]
        between = [ok(4 + time, 4.5 + time, append) for time, append in enumerate(appends)]
        explanation = self.expect("real-time cycle", [X1, *appends], unknown(0, 1, X1), ok(2, 3, HAS_X), *between, ok(20_000, 20_001, NO_X))
        self.assertEqual(3, explanation.count("because"))


def is_valid_order(order, final):
    lists = {}
    for step in (step for each in order for step in each.steps):
        tokens = lists.get(step.key, [])
        if isinstance(step, Append):
            lists[step.key] = [*tokens, step.token]
        elif isinstance(step, Tail):
            if tokens[-len(step.tokens):] != step.tokens:
                return False
        elif len(tokens) < step.low or step.high is not None and len(tokens) > step.high:
            return False
    return lists == final and not any(b.status is Status.OK and b.end < a.start for a, b in itertools.combinations(order, 2))


def random_history(rng):
    """Runs four transactions with their steps sometimes interleaved or lost, and gives them rough times."""
    owners = sorted((rng.randrange(4) for _ in range(7)), key=lambda owner: owner + rng.uniform(0, 1.6))
    transactions = [Transaction("", start := owner + rng.randrange(4), start + rng.randrange(3), [],
                                rng.choice((Status.OK, Status.OK, Status.UNKNOWN))) for owner in range(4)]
    applied = []
    for number, owner in enumerate(owners):
        key = rng.choice("xy")
        tokens = lists_of(applied).get(key, [])
        reads = [Length(key, len(tokens), rng.choice((len(tokens), None))), *[Tail(key, tokens[-2:])] * bool(tokens)]
        step = rng.choice((Append(key, b"%d" % number), rng.choice(reads)))
        transactions[owner].steps.append(step)
        if isinstance(step, Append):
            applied.append(step)
    return transactions, lists_of(each for each in applied if rng.random() < 0.95)


class ExhaustiveSearch(unittest.TestCase):
    def test_the_checker_agrees_with_trying_every_order(self):
        verdicts = collections.Counter()
        for seed in range(2000):
            transactions, final = random_history(random.Random(seed))
            required = {each for each in transactions if each.status is Status.OK}
            is_valid = any(required <= set(order) and is_valid_order(order, final)
                           for size in range(5) for order in itertools.permutations(transactions, size))
            self.assertEqual(is_valid, not find_anomalies(transactions, final), f"seed {seed}")
            verdicts[is_valid] += 1
        self.assertGreater(min(verdicts[True], verdicts[False]), 400)


if __name__ == "__main__":
    unittest.main()
